//! Which tenants have something that expires, and when. It is only in memory. So a tenant with
//! nothing to expire costs background work nothing.

use std::collections::{BTreeSet, HashMap};

use parking_lot::Mutex;
use tessera_shard::ReadError;
use tessera_tenancy::TenantId;
use tokio::sync::Notify;

use crate::round::NOT_LEADER_PAUSE_MS;

/// The first due time of each tenant that has one. It may be too early, but never too late.
#[derive(Debug, Default)]
pub struct DueTenants {
    dues: Mutex<Dues>,
    /// Notified when the first due time of all tenants is earlier than before.
    first_changed: Notify,
}

#[derive(Debug, Default)]
struct Dues {
    earliest: HashMap<TenantId, u64>,
    order: BTreeSet<(u64, TenantId)>,
}

impl DueTenants {
    /// Something of the tenant is due at `due_ms`.
    pub fn note(&self, tenant: TenantId, due_ms: u64) {
        let mut dues = self.dues.lock();
        if let Some(known) = dues.earliest.get(&tenant).copied() {
            if known <= due_ms {
                return;
            }
            dues.order.remove(&(known, tenant));
        }
        dues.earliest.insert(tenant, due_ms);
        dues.order.insert((due_ms, tenant));
        if dues.order.first() == Some(&(due_ms, tenant)) {
            self.first_changed.notify_one();
        }
    }

    /// The tenant's work is that of another node. This one may become the leader, so it looks again, but only while its own
    /// rows have something due. `first_due` is read from them.
    pub fn note_as_follower(
        &self,
        tenant: TenantId,
        first_due: Result<Option<u64>, ReadError>,
        now_ms: u64,
    ) {
        if let Some(due_ms) = first_due.unwrap_or(Some(0)) {
            self.note(tenant, due_ms.max(now_ms + NOT_LEADER_PAUSE_MS));
        }
    }

    /// The first due time of all tenants.
    pub fn first(&self) -> Option<u64> {
        self.dues.lock().order.first().map(|(due_ms, _)| *due_ms)
    }

    /// Waits until [`first`](Self::first) is earlier than before. For one waiter. Cancel safe.
    pub async fn first_changed(&self) {
        self.first_changed.notified().await;
    }

    /// Removes and returns the tenants that are due by `now_ms`, the oldest time first.
    pub fn take(&self, now_ms: u64) -> Vec<TenantId> {
        let mut dues = self.dues.lock();
        let mut taken = Vec::new();
        while let Some((due_ms, tenant)) = dues.order.first().copied() {
            if due_ms > now_ms {
                break;
            }
            dues.order.pop_first();
            dues.earliest.remove(&tenant);
            taken.push(tenant);
        }
        taken
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tenant_is_taken_at_its_earliest_time_and_once() {
        let [a, b] = [1, 2].map(|byte| TenantId::from_bytes([byte; 16]));
        let dues = DueTenants::default();
        for (tenant, due_ms) in [(a, 30), (a, 10), (a, 20), (b, 5)] {
            dues.note(tenant, due_ms);
        }
        assert_eq!(dues.take(4), []);
        assert_eq!(dues.take(9), [b]);
        assert_eq!(dues.take(10), [a]);
        assert_eq!(dues.take(u64::MAX), []);
    }

    #[test]
    fn a_follower_looks_again_unless_its_rows_show_that_nothing_is_due() {
        let first_dues = [
            Ok(None),
            Ok(Some(5)),
            Ok(Some(9_000)),
            Err(ReadError::Closed),
        ];
        let next = first_dues.map(|first_due| {
            let dues = DueTenants::default();
            dues.note_as_follower(TenantId::from_bytes([1; 16]), first_due, 10);
            dues.first()
        });
        assert_eq!(next, [None, Some(1_010), Some(9_000), Some(1_010)]);
    }

    #[test]
    fn an_earlier_first_due_time_is_announced() {
        use futures_util::FutureExt as _;
        let [a, b] = [1, 2].map(|byte| TenantId::from_bytes([byte; 16]));
        let dues = DueTenants::default();
        let calls = || dues.first_changed().now_or_never().is_some();
        assert_eq!((dues.first(), calls()), (None, false));
        dues.note(a, 20);
        assert_eq!((dues.first(), calls()), (Some(20), true));
        dues.note(b, 30);
        assert_eq!((dues.first(), calls()), (Some(20), false));
        dues.note(b, 10);
        assert_eq!((dues.first(), calls()), (Some(10), true));
    }
}
