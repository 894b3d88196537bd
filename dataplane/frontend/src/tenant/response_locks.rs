//! The response topics that the inner connections of this node have locked (protocols/messages.md, Response locks).

use std::collections::BTreeMap;

use parking_lot::Mutex;

use crate::outbox::ConnectionId;

/// An inner connection takes a lock by subscribing to a name that begins with this, and releases it by unsubscribing.
pub const RESPONSE_LOCK_PREFIX: &str = "$http-lock-";

/// The holder of each lock. Each belongs to an HTTP request, so the bound on those is the bound on these.
#[derive(Debug, Default)]
pub(crate) struct ResponseLocks(Mutex<BTreeMap<Vec<u8>, ConnectionId>>);

impl ResponseLocks {
    /// `false`: another connection has it.
    pub(crate) fn try_lock(&self, name: &[u8], holder: ConnectionId) -> bool {
        *self.0.lock().entry(name.to_vec()).or_insert(holder) == holder
    }

    pub(crate) fn is_locked(&self, name: &[u8]) -> bool {
        self.0.lock().contains_key(name)
    }

    /// Does nothing if another connection has it.
    pub(crate) fn unlock(&self, name: &[u8], holder: ConnectionId) {
        let mut locks = self.0.lock();
        if locks.get(name) == Some(&holder) {
            locks.remove(name);
        }
    }

    pub(crate) fn unlock_all(&self, holder: ConnectionId) {
        self.0.lock().retain(|_, other| *other != holder);
    }
}
