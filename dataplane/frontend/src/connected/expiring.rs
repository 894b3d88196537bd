//! Connections that end at a time of their own: when their token expires.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use tessera_login::Identity;

use crate::outbox::{ConnectionId, EndReason, Outbox};

/// Connections that are ended in one go.
const ENDED_AT_ONCE_MAX: usize = 1_024;

/// The connections that must end when their token expires, ordered by that time.
#[derive(Debug, Default)]
pub(crate) struct Expiring {
    /// By the time of their end, in Unix time.
    connections: Mutex<BTreeMap<(u64, ConnectionId), Weak<Outbox>>>,
}

impl Expiring {
    pub(crate) fn add(&self, identity: &Identity, outbox: &Arc<Outbox>) {
        if let Some(token) = &identity.token {
            let at = (token.expires_at_seconds, outbox.id());
            self.connections.lock().insert(at, Arc::downgrade(outbox));
        }
    }

    /// The connection has ended.
    pub(crate) fn remove(&self, identity: &Identity, connection: ConnectionId) {
        if let Some(token) = &identity.token {
            let at = (token.expires_at_seconds, connection);
            self.connections.lock().remove(&at);
        }
    }

    /// Ends those whose time has come. If there are very many, the rest follows with the next call.
    pub(crate) fn end_due(&self, now_seconds: u64) {
        for _ in 0..ENDED_AT_ONCE_MAX {
            let Some(outbox) = self.take_due(now_seconds) else {
                return;
            };
            if let Some(outbox) = outbox.upgrade() {
                outbox.end(EndReason::TokenExpired);
            }
        }
    }

    fn take_due(&self, now_seconds: u64) -> Option<Weak<Outbox>> {
        let mut connections = self.connections.lock();
        let first = connections.first_entry()?;
        let (at, _) = *first.key();
        (at <= now_seconds).then(|| first.remove())
    }
}
