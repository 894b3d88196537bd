//! Single rows that a caller cannot wait for, and that may be a little out of date.
//!
//! A node with a replica simply reads them. A node without one answers from the copy that it got last, and gets a new
//! copy in the background.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use tessera_shard::{Extract, Freshness, Query, ReadError, RowError, Rows, StateMachine, Store};
use tessera_tenancy::TenantId;
use tokio::time::Instant;

/// Copies that are kept for one tenant, and keys that wait for theirs.
const ROWS_MAX: usize = 4_096;
/// Rows with longer keys get no copy.
const KEY_BYTES_MAX: usize = 1_024;
/// Rows of one query.
const ROWS_PER_QUERY: usize = 256;
/// Copies of this age are removed.
const KEPT_FOR: Duration = Duration::from_mins(1);

/// The recent rows of one store. Cheap to clone.
pub struct RecentRows<M> {
    store: Store<M>,
    copies: Arc<Mutex<Copies>>,
}

struct Copies {
    by_tenant: BTreeMap<TenantId, TenantCopies>,
    swept_at: Instant,
}

#[derive(Default)]
struct TenantCopies {
    /// Each with the time of its query.
    rows: BTreeMap<Bytes, (Instant, Arc<Extract>)>,
    wanted: BTreeSet<Bytes>,
    /// A task gets the wanted rows.
    is_querying: bool,
}

impl<M: StateMachine> RecentRows<M> {
    /// No copy is made until a row is read.
    pub fn new(store: Store<M>) -> Self {
        let copies = Copies {
            by_tenant: BTreeMap::new(),
            swept_at: Instant::now(),
        };
        let copies = Arc::new(Mutex::new(copies));
        Self { store, copies }
    }

    /// Reads the row with this key. A copy that is older than `age_max` is still used, but replaced.
    /// [`ReadError::NoReplica`]: there is no copy yet.
    pub fn read<R>(
        &self,
        tenant: TenantId,
        (key, age_max): (impl FnOnce() -> Vec<u8>, Duration),
        read: impl FnOnce(&dyn Rows) -> Result<R, RowError>,
    ) -> Result<R, ReadError> {
        if self.store.has_recent_replica(tenant) {
            return self.store.read_replica(tenant, read);
        }
        let copy = self.copy_of(tenant, key().into(), age_max);
        Ok(read(&*copy.ok_or(ReadError::NoReplica)?)?)
    }

    /// Gets a new copy of a row now, if this node needs copies. After an error, the former one stays.
    pub async fn refresh(&self, tenant: TenantId, key: Vec<u8>) {
        if !self.store.has_recent_replica(tenant) {
            self.query(tenant, vec![key.into()]).await;
        }
    }

    fn copy_of(&self, tenant: TenantId, key: Bytes, age_max: Duration) -> Option<Arc<Extract>> {
        let mut copies = self.copies.lock();
        let own = copies.by_tenant.entry(tenant).or_default();
        let copy = own.rows.get(&key).cloned();
        let is_old = copy.as_ref().is_none_or(|(at, _)| at.elapsed() > age_max);
        if is_old && key.len() <= KEY_BYTES_MAX && own.wanted.len() < ROWS_MAX {
            own.wanted.insert(key);
            if !std::mem::replace(&mut own.is_querying, true) {
                tokio::spawn(self.clone().query_wanted(tenant));
            }
        }
        copy.map(|(_, extract)| extract)
    }

    async fn query_wanted(self, tenant: TenantId) {
        while let Some(keys) = self.take_wanted(tenant) {
            self.query(tenant, keys).await;
        }
    }

    /// `None`: no row is wanted, and the task must end.
    fn take_wanted(&self, tenant: TenantId) -> Option<Vec<Bytes>> {
        let mut copies = self.copies.lock();
        let own = copies.by_tenant.get_mut(&tenant)?;
        let wanted = std::iter::from_fn(|| own.wanted.pop_first());
        let keys: Vec<_> = wanted.take(ROWS_PER_QUERY).collect();
        own.is_querying = !keys.is_empty();
        own.is_querying.then_some(keys)
    }

    async fn query(&self, tenant: TenantId, keys: Vec<Bytes>) {
        let (at, query) = (Instant::now(), Query::Keys(keys.clone()));
        let extract = self.store.extract(tenant, Freshness::Seen, query).await;
        let mut copies = self.copies.lock();
        copies.sweep();
        let Ok(extract) = extract.map(Arc::new) else {
            return;
        };
        let own = copies.by_tenant.entry(tenant).or_default();
        if own.rows.len() + keys.len() > ROWS_MAX {
            own.rows.clear();
        }
        for key in keys {
            own.wanted.remove(&key);
            own.rows.insert(key, (at, Arc::clone(&extract)));
        }
    }
}

impl Copies {
    /// Removes old copies, at most once in the time that they are kept.
    fn sweep(&mut self) {
        if self.swept_at.elapsed() < KEPT_FOR {
            return;
        }
        self.swept_at = Instant::now();
        self.by_tenant.retain(|_, own| {
            own.rows.retain(|_, (at, _)| at.elapsed() < KEPT_FOR);
            own.is_querying || !own.rows.is_empty()
        });
    }
}

impl<M> Clone for RecentRows<M> {
    fn clone(&self) -> Self {
        Self {
            store: self.store.clone(),
            copies: Arc::clone(&self.copies),
        }
    }
}

impl<M> fmt::Debug for RecentRows<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RecentRows").finish_non_exhaustive()
    }
}
