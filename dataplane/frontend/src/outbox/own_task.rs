//! What the connection's own task does with [`Outbound`].

use std::time::Duration;

use bytes::BytesMut;
use tessera_session::{AckKind, AckOutcome, ClientAck, Outbound, Violation};

use super::signs::Sign;
use super::{Outbox, State};
use crate::outbox::buffers;

impl Outbox {
    /// Uses [`Outbound`] and the buffer that is written next.
    pub(crate) fn with<R>(&self, act: impl FnOnce(&mut Outbound, &mut BytesMut) -> R) -> R {
        let mut state = self.state.lock();
        let State {
            outbound, buffer, ..
        } = &mut *state;
        if buffer.capacity() == 0 {
            *buffer = buffers::take_small();
        }
        let result = act(outbound, buffer);
        self.note_if_ready(outbound);
        if buffer.is_empty() {
            // An idle connection holds no buffer.
            buffers::give_back(std::mem::take(buffer));
        }
        self.count_memory(&mut state);
        state.settle_held();
        result
    }

    /// Handles an acknowledgement, and encodes the messages that have waited for it.
    pub(crate) fn handle_ack(
        &self,
        ack: ClientAck,
        now: Duration,
    ) -> Result<AckOutcome, Violation> {
        let mut state = self.state.lock();
        // A PUBACK writes nothing if no message waits, so it needs no buffer.
        if ack.kind == AckKind::PubAck && state.outbound.queued_messages() == 0 {
            let State {
                outbound, buffer, ..
            } = &mut *state;
            let outcome = outbound.handle_ack(ack, now, buffer);
            self.note_if_ready(outbound);
            // It may have freed a message of a shared subscription.
            if state.extras.is_some() {
                self.count_memory(&mut state);
            }
            return outcome;
        }
        drop(state);
        self.with(|outbound, out| outbound.handle_ack(ack, now, out))
    }

    /// The same for several PUBACKs under one lock. Returns how many were handled: it stops before one that breaks the protocol.
    pub(crate) fn handle_pubacks(
        &self,
        acks: impl Iterator<Item = ClientAck>,
        now: Duration,
    ) -> usize {
        self.with(|outbound, out| {
            let handled = acks.take_while(|ack| outbound.handle_ack(*ack, now, out).is_ok());
            handled.count()
        })
    }

    /// Call it under the lock, after acknowledgements.
    #[inline]
    fn note_if_ready(&self, outbound: &Outbound) {
        if self.signs.has(Sign::Busy) && !outbound.is_busy_until_ack() {
            self.signs.take(Sign::Busy);
        }
    }
}
