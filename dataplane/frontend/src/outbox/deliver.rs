//! How a publisher's task gives a message to the client.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::MutexGuard;
use tessera_mqtt::Message;
use tessera_session::{Delivery, Grant, LoanTerms};

use super::{Outbox, State, buffers};
use crate::diagnostics::{Affected, Loss};
use crate::metrics::DropReason;

impl Outbox {
    /// Encodes a message for the client, or queues it. After [`Delivery::WouldOverflow`] the caller must call
    /// [`hold`](Self::hold).
    pub(crate) fn deliver(
        &self,
        message: &Message,
        grant: &Grant<'_>,
        loan: Option<&Arc<LoanTerms>>,
        now: Duration,
    ) -> Delivery {
        self.deliver_locked(self.state.lock(), (message, grant), loan, now)
    }

    #[inline]
    pub(super) fn deliver_locked(
        &self,
        mut state: MutexGuard<'_, State>,
        (message, grant): (&Message, &Grant<'_>),
        loan: Option<&Arc<LoanTerms>>,
        now: Duration,
    ) -> Delivery {
        let delivery = self.encode_live(&mut state, (message, grant), loan, now);
        if delivery == Delivery::Written {
            self.wake_once(state);
        }
        delivery
    }

    #[inline(always)]
    pub(super) fn encode_live(
        &self,
        state: &mut State,
        (message, grant): (&Message, &Grant<'_>),
        loan: Option<&Arc<LoanTerms>>,
        now: Duration,
    ) -> Delivery {
        // A loan belongs to a shared subscription, which is never filtered and gets no retained messages.
        let is_checked = state.extras.is_some() && loan.is_none();
        if is_checked && !self.passes_filter(state, &message.topic) {
            let affected = Affected::new(self.client(), &message.topic);
            self.counts
                .diagnostics
                .trace_loss(Loss::Filtered, 1, affected);
            // The publisher has nothing to do about it.
            return Delivery::Known;
        }
        let delivery = self.encode(state, (message, grant), loan, now);
        if is_checked
            && matches!(
                delivery,
                Delivery::Written | Delivery::Queued | Delivery::WouldOverflow
            )
        {
            self.record(state, message, None);
        }
        delivery
    }

    #[inline(always)]
    pub(super) fn encode(
        &self,
        state: &mut State,
        (message, grant): (&Message, &Grant<'_>),
        loan: Option<&Arc<LoanTerms>>,
        now: Duration,
    ) -> Delivery {
        if state.ended {
            return Delivery::Closed;
        }
        self.check_memory(state);
        let State {
            outbound, buffer, ..
        } = state;
        if buffer.capacity() == 0 {
            *buffer = buffers::take_small();
        }
        let delivery = match loan {
            None => outbound.deliver(message, grant, now, buffer),
            Some(terms) => outbound.lend(message, grant, terms, now, buffer),
        };
        self.count_memory(state);
        match delivery {
            Delivery::Written => {
                if state.delivered == 0 {
                    self.wake.note_cause(now);
                }
                state.delivered += 1;
            }
            Delivery::DroppedTooLarge => self.note_dropped_message(DropReason::TooLarge, message),
            Delivery::DroppedFull => {
                self.note_dropped_message(DropReason::OutboxFull, message);
                self.note_no_room(state);
            }
            Delivery::WouldOverflow => self.note_no_room(state),
            Delivery::Expired => self.note_dropped_message(DropReason::Expired, message),
            // Counted when it leaves the queue.
            Delivery::Queued | Delivery::Known | Delivery::Closed => {}
        }
        delivery
    }

    #[cold]
    pub(super) fn note_dropped_message(&self, reason: DropReason, message: &Message) {
        let affected = Affected::new(self.client(), &message.topic);
        self.counts.add_dropped(reason, 1, affected);
    }
}
