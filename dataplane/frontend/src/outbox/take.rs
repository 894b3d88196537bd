//! How the connection's task takes the encoded messages.

use std::sync::Arc;

use bytes::BytesMut;
use parking_lot::MutexGuard;
use tessera_session::LeftQueue;

use super::{Outbox, Signals, State};
use crate::metrics::DropReason;
use crate::outbox::buffers;

impl Outbox {
    /// Moves the encoded messages to the end of `into`, and returns the signals since the last call.
    pub(crate) fn take(self: &Arc<Self>, into: &mut BytesMut) -> Signals {
        self.take_with_signals(self.state.lock(), into)
    }

    /// The same, unless the client's credential has changed. Then messages and signals stay until the new policy is checked.
    pub(crate) fn take_unless_changed(self: &Arc<Self>, into: &mut BytesMut) -> Option<Signals> {
        let mut state = self.state.lock();
        if state.signals.credential_changed {
            state.signalled = false;
            return None;
        }
        Some(self.take_with_signals(state, into))
    }

    fn take_with_signals(
        self: &Arc<Self>,
        mut state: MutexGuard<'_, State>,
        into: &mut BytesMut,
    ) -> Signals {
        let buffer = self.take_buffer(&mut state);
        let signals = std::mem::take(&mut state.signals);
        drop(state);
        append(buffer, into);
        signals
    }

    /// Whether the next [`take`](Self::take) signals a changed credential.
    pub(crate) fn has_credential_changed(&self) -> bool {
        self.state.lock().signals.credential_changed
    }

    /// Moves the encoded messages to the end of `into`. The signals stay for [`take`](Self::take).
    pub(crate) fn take_written(self: &Arc<Self>, into: &mut BytesMut) {
        let mut state = self.state.lock();
        if state.signals.credential_changed {
            // The messages wait until the connection's task has checked the new policy.
            state.signalled = false;
            return;
        }
        let buffer = self.take_buffer(&mut state);
        drop(state);
        append(buffer, into);
    }

    fn take_buffer(self: &Arc<Self>, state: &mut State) -> BytesMut {
        state.signalled = false;
        let delivered = std::mem::take(&mut state.delivered);
        if delivered > 0 {
            let now = self.counts.clock.now();
            state.traffic.add_delivered(delivered.into(), now);
            let waited = self.wake.since_cause(now);
            self.counts.add_delivered_after(delivered.into(), waited);
        }
        self.count_left(state);
        let buffer = match self.counts.limits.limits_sending() {
            true => self.take_within_rates(state),
            false => std::mem::take(&mut state.buffer),
        };
        if state.outbound.large_packet().is_some() {
            self.make_large_packet_due(state);
        }
        if state.outbound.queued_messages() > 0 && !state.ended {
            self.refill(state);
        }
        self.count_memory(state);
        buffer
    }

    /// Counts messages that left the queue.
    pub(super) fn count_left(&self, state: &mut State) {
        let left = state.outbound.take_left_queue();
        if left != LeftQueue::default() {
            state.held.note_taken();
        }
        if left.written > 0 {
            self.counts.add_delivered(left.written);
            let now = self.counts.clock.now();
            state.traffic.add_delivered(left.written, now);
        }
        self.note_dropped(DropReason::Expired, left.expired);
        self.note_dropped(DropReason::TooLarge, left.too_large);
    }

    /// The buffer has room again: queued messages are encoded into it.
    fn refill(&self, state: &mut State) {
        if self.flush(state) {
            // The connection's task must take them too.
            self.wake.set();
        }
        state.settle_held();
    }
}

fn append(buffer: BytesMut, into: &mut BytesMut) {
    if buffer.is_empty() || !into.is_empty() {
        into.extend_from_slice(&buffer);
        buffers::give_back(buffer);
    } else {
        buffers::give_back(std::mem::replace(into, buffer));
    }
}
