//! The phases of a connection, from its CONNACK until nothing of it can take effect any more.

use std::sync::Arc;

use parking_lot::MutexGuard;
use tessera_session::Loan;

use super::{EndReason, Outbox, State, buffers};

/// How far the connection's task has come, from CONNECT to its end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Phase {
    /// CONNACK is not ready, which can take seconds. A message that was encoded now could expire before it is written.
    Connecting,
    Open,
    /// It handles no more packets of the client.
    Closed,
    /// Also, none of its commands and messages can take effect later.
    Flushed,
}

impl Outbox {
    /// Ends the connection. The outbox accepts no more messages. The first reason counts. If the session was taken over,
    /// nothing is written to this client either after this returns.
    pub(crate) fn end(&self, reason: EndReason) {
        if reason.fences() {
            self.fence.lock().get_or_insert(reason);
        }
        let mut state = self.state.lock();
        if state.ended {
            return;
        }
        state.ended = true;
        state.signals.end = Some(reason);
        if reason.fences() || reason == EndReason::SubscriptionDenied {
            // The client must not get the messages that are still here: another connection has the session, or the
            // policy does not allow them any more.
            buffers::give_back(std::mem::take(&mut state.buffer));
        }
        state.held.release();
        drop(state);
        // Also if the task was woken before: it may be waiting for the network.
        self.wake.set();
    }

    /// Runs `write`, which writes to the client without waiting. Refuses if another connection has, or may have, the
    /// session.
    pub(crate) fn write_if_owner<R>(&self, write: impl FnOnce() -> R) -> Result<R, EndReason> {
        let fence = self.fence.lock();
        match *fence {
            None => Ok(write()),
            Some(reason) => Err(reason),
        }
    }

    /// Why [`write_if_owner`](Self::write_if_owner) refuses, or `None` if it does not.
    pub(crate) fn fenced(&self) -> Option<EndReason> {
        *self.fence.lock()
    }

    /// Messages of shared subscriptions that the client did not acknowledge. The outbox accepts no more messages.
    pub(crate) fn take_loans(&self) -> Vec<Loan> {
        let mut state = self.state.lock();
        state.ended = true;
        state.outbound.take_loans()
    }

    /// CONNACK is about to be written. From now on, a stored session gets messages of QoS 0.
    pub(crate) fn open(&self) {
        self.state.lock().phase = Phase::Open;
    }

    /// The connection's task handles no more packets. The outbox accepts no more messages.
    pub(crate) fn close(&self) {
        let mut state = self.state.lock();
        state.ended = true;
        state.outbound.close();
        state.held.release();
        buffers::give_back(std::mem::take(&mut state.buffer));
        self.enter(state, Phase::Closed);
    }

    /// After [`close`](Self::close): none of the connection's commands and messages can take effect later.
    pub(crate) fn note_flushed(&self) {
        self.enter(self.state.lock(), Phase::Flushed);
    }

    fn enter(&self, mut state: MutexGuard<'_, State>, phase: Phase) {
        state.phase = phase;
        let mut extras = self.free_memory(&mut state);
        // The last packets are written after the close.
        if let Some(kept) = extras
            .as_mut()
            .and_then(|all| all.unwritten_to_integration.take())
        {
            state
                .extras
                .get_or_insert_default()
                .unwritten_to_integration = Some(kept);
        }
        drop(state);
        if let Some(closed) = extras.and_then(|extras| extras.closed) {
            closed.notify_waiters();
        }
    }

    /// Waits until the connection's task has come so far. Cancel safe.
    pub(super) async fn wait_for(&self, phase: Phase) {
        self.wait_until(|state| state.phase >= phase).await;
    }

    /// Waits for something of which the connection's task [tells](super::Extras::closed). Cancel safe.
    pub(super) async fn wait_until(&self, is_so: impl Fn(&State) -> bool) {
        loop {
            let changed = {
                let mut state = self.state.lock();
                if is_so(&state) {
                    return;
                }
                // Made under the lock, so that no change is missed.
                let closed = &mut state.extras.get_or_insert_default().closed;
                Arc::clone(closed.get_or_insert_default()).notified_owned()
            };
            changed.await;
        }
    }

    /// The reason if the connection must end. Changes nothing.
    pub(crate) fn end_reason(&self) -> Option<EndReason> {
        self.state.lock().signals.end
    }
}
