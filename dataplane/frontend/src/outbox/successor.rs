//! The client's next connection waits for the last packets of this one (protocols/devices.md, Taking a session over).
//!
//! A client that publishes, sends DISCONNECT and connects again at once has sent all of that before its next CONNECT. But the
//! two connections have different tasks, so the CONNECT may be handled first.

use std::time::Duration;

use tokio::time::timeout;

use super::Outbox;
use super::signs::Sign;

/// The longest wait, because a client may never stop sending. With the wait for the flush, it fits into one call between nodes.
const WAIT_MAX: Duration = Duration::from_millis(750);

impl Outbox {
    /// See [`tessera_inbox::Owner::handle_arrived`].
    pub(super) async fn until_arrived_are_handled(&self) {
        if self.fenced().is_some() {
            return;
        }
        self.signs.set(Sign::HasSuccessor);
        self.wake.set();
        let handled = self.wait_until(|_| !self.has_successor() || self.signs.has(Sign::Settled));
        timeout(WAIT_MAX, handled).await.unwrap_or_default();
    }

    /// Whether the client's next connection waits for [`note_arrived_handled`](Self::note_arrived_handled).
    #[inline]
    pub(crate) fn has_successor(&self) -> bool {
        self.signs.has(Sign::HasSuccessor)
    }

    /// The connection has handled all packets that it can handle now.
    pub(crate) fn note_arrived_handled(&self) {
        self.signs.take(Sign::HasSuccessor);
        self.wake_successor();
    }

    /// The connection has ended, and a takeover would not change what becomes of its will.
    pub(crate) fn note_settled(&self) {
        self.signs.set(Sign::Settled);
        self.wake_successor();
    }

    fn wake_successor(&self) {
        let mut state = self.state.lock();
        let waiting = state
            .extras
            .as_mut()
            .and_then(|extras| extras.closed.take());
        drop(state);
        if let Some(waiting) = waiting {
            waiting.notify_waiters();
        }
    }
}
