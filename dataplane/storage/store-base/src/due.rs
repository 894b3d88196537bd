//! Which tenants have something that expires, and when. It is only in memory. So a tenant with
//! nothing to expire costs background work nothing.

use std::collections::HashMap;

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

/// Every idle tenant with a session is here, so an index by time would more than double what such tenants cost. Instead, they
/// are divided into 256 buckets, and only those with a due tenant are searched.
#[derive(Debug, Default)]
struct Dues {
    buckets: HashMap<u8, Bucket>,
    first_ms: Option<u64>,
}

#[derive(Debug, Default)]
struct Bucket {
    due_ms: HashMap<TenantId, u64>,
    first_ms: Option<u64>,
}

impl DueTenants {
    /// Something of the tenant is due at `due_ms`.
    pub fn note(&self, tenant: TenantId, due_ms: u64) {
        let mut dues = self.dues.lock();
        let bucket = dues.buckets.entry(bucket_of(tenant)).or_default();
        let known_ms = bucket.due_ms.entry(tenant).or_insert(due_ms);
        *known_ms = due_ms.min(*known_ms);
        if lower(&mut bucket.first_ms, due_ms) && lower(&mut dues.first_ms, due_ms) {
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
        self.dues.lock().first_ms
    }

    /// Waits until [`first`](Self::first) is earlier than before. For one waiter. Cancel safe.
    pub async fn first_changed(&self) {
        self.first_changed.notified().await;
    }

    /// Removes and returns the tenants that are due by `now_ms`, the oldest time first.
    pub fn take(&self, now_ms: u64) -> Vec<TenantId> {
        let mut dues = self.dues.lock();
        let is_due = |first_ms: Option<u64>| first_ms.is_some_and(|due_ms| due_ms <= now_ms);
        if !is_due(dues.first_ms) {
            return Vec::new();
        }
        let mut taken = Vec::new();
        dues.buckets.retain(|_, bucket| {
            if is_due(bucket.first_ms) {
                taken.extend(bucket.due_ms.extract_if(|_, due_ms| *due_ms <= now_ms));
                bucket.first_ms = bucket.due_ms.values().copied().min();
            }
            bucket.first_ms.is_some()
        });
        dues.first_ms = dues
            .buckets
            .values()
            .filter_map(|bucket| bucket.first_ms)
            .min();
        drop(dues);
        taken.sort_unstable_by_key(|(tenant, due_ms)| (*due_ms, *tenant));
        taken.into_iter().map(|(tenant, _)| tenant).collect()
    }
}

/// All bytes count, because the ids of spread tenants and of their partitions share some.
fn bucket_of(tenant: TenantId) -> u8 {
    tenant.as_bytes().iter().fold(0, |sum, byte| sum ^ byte)
}

/// Sets `first_ms` if `due_ms` is earlier, and returns whether it was.
fn lower(first_ms: &mut Option<u64>, due_ms: u64) -> bool {
    let is_earlier = first_ms.is_none_or(|first_ms| due_ms < first_ms);
    if is_earlier {
        *first_ms = Some(due_ms);
    }
    is_earlier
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
    fn tenants_of_all_buckets_are_taken_in_the_order_of_their_times() {
        let due_at =
            |due_ms: u64| TenantId::from_bytes(u128::from(due_ms * 7 % 1_000).to_be_bytes());
        let dues = DueTenants::default();
        for delay_ms in [500, 0, 900] {
            for due_ms in 0..1_000 {
                dues.note(due_at(due_ms), due_ms + delay_ms);
            }
        }
        for from_ms in (0..1_000).step_by(100) {
            assert_eq!(dues.first(), Some(from_ms));
            let expected: Vec<_> = (from_ms..from_ms + 100).map(due_at).collect();
            assert_eq!(dues.take(from_ms + 99), expected);
        }
        assert_eq!(dues.first(), None);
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
