//! Events that nobody has subscribed to.
//!
//! Most tenants read no topic below `$SYS/events/`. Storing how far their events were published would double the commits of a
//! connection. So that position is kept in memory for a while. If the node fails meanwhile, the next leader repeats only events
//! that nobody has got.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use tessera_inbox::LogState;
use tessera_tenancy::{EventCursor, TenantId};

/// Positions are stored at the multiples of this time, so that those of many tenants share a commit.
const STORED_EVERY_MS: u64 = 10_000;

/// For each log whose last events have reached nobody: the position after them, and when to store it.
#[derive(Debug, Default)]
pub(crate) struct UnheardEvents(Mutex<BTreeMap<TenantId, (EventCursor, u64)>>);

impl UnheardEvents {
    pub(crate) fn note(&self, tenant: TenantId, until: EventCursor, now_ms: u64) {
        let due_ms = (now_ms + 1).next_multiple_of(STORED_EVERY_MS);
        self.0.lock().entry(tenant).or_insert((until, due_ms)).0 = until;
    }

    /// Moves the log's position past these events, and returns when to store that. `None`: it is stored.
    pub(crate) fn skip(&self, tenant: TenantId, log: &mut LogState) -> Option<u64> {
        let mut all = self.0.lock();
        let &(until, due_ms) = all.get(&tenant)?;
        if until <= log.published || !log.is_open {
            all.remove(&tenant);
            return None;
        }
        log.published = until;
        Some(due_ms)
    }

    pub(crate) fn forget(&self, tenant: TenantId) {
        self.0.lock().remove(&tenant);
    }
}
