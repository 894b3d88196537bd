//! What clients should do now.

use parking_lot::Mutex;
use tokio::sync::Notify;

/// A stage of a run, which says what the clients should do.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Phase {
    /// Clients start nothing new, and finish what they have begun.
    #[default]
    Settle,
    /// Clients do random actions.
    Work,
    /// Clients end.
    Over,
}

/// The present phase. When it changes, waiting tasks wake in the order in which they began to wait.
#[derive(Debug, Default)]
pub struct Phases {
    now: Mutex<Phase>,
    changed: Notify,
}

impl Phases {
    pub(crate) fn now(&self) -> Phase {
        *self.now.lock()
    }

    /// Changes the phase, and wakes all clients.
    pub fn set(&self, phase: Phase) {
        *self.now.lock() = phase;
        self.changed.notify_waiters();
    }

    /// Waits until the phase is not `known`. Cancel safe.
    pub(crate) async fn other_than(&self, known: Phase) {
        loop {
            let changed = self.changed.notified();
            if self.now() != known {
                return;
            }
            changed.await;
        }
    }
}
