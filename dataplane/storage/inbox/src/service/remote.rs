//! The inbox as a node uses it without a replica: on nodes that keep no sessions, and for partitions. Notices take the place
//! of the commits that a replica would apply.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::try_join_all;
use parking_lot::{Mutex, RwLock};
use tessera_shard::{
    Engine, Freshness, KeyRange, Layout, OpenError, ReadError, Store, StoreKind, Watcher,
};
use tessera_store_base::NodeSession;
use tessera_tenancy::TenantId;
use tokio::sync::{OnceCell, watch};
use tokio::time::sleep;

use super::{Inbox, Memory};
use crate::apply::Machine;
use crate::directory::{Directory, Scan};
use crate::lookup::{Lookup, registrations};
use crate::notice::Notice;
use crate::owners::Owners;
use crate::registration::Nodes;
use crate::shared_members::SharedMembers;
use crate::wake::{wake_all, wake_readers};

/// Pause before registrations are read again after an error.
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// A node without connections of a spread tenant still publishes its wills and events. It must not read all registrations
/// again for each of them.
const PARTITION_KEPT_MIN: Duration = Duration::from_mins(1);

/// While this exists, [`Inbox::owner_node`] knows the clients of its tenant.
#[derive(Debug)]
pub struct WatchedTenant(#[expect(dead_code, reason = "keeps it")] Vec<Arc<TenantDirectory>>);

/// The tenants and partitions whose registrations this node watches.
#[derive(Default)]
pub(super) struct WatchedTenants(RwLock<BTreeMap<TenantId, Weak<TenantDirectory>>>);

struct TenantDirectory {
    tenant: TenantId,
    store: Store<Machine>,
    directory: Mutex<Directory>,
    first_scan: OnceCell<()>,
    all: Arc<WatchedTenants>,
}

/// Takes the notices for this node.
pub(super) struct NoticeHandler {
    /// Otherwise only partitions are remote.
    has_no_replicas: bool,
    owners: Arc<Owners>,
    shared_members: Arc<SharedMembers>,
    watched: Arc<WatchedTenants>,
}

impl Inbox {
    /// Opens the store on a node that never has a replica of it. The event log and background work are left to the others.
    pub async fn open_remote(
        engine: &Engine,
        layout: watch::Receiver<Arc<Layout>>,
        nodes: Arc<dyn Nodes>,
    ) -> Result<Self, OpenError> {
        let memory = Memory::default();
        let store = engine.open_remote_store(StoreKind::Inbox, memory.maker(true), layout, None);
        Ok(Self::new(engine, store.await?, memory, Some(nodes)))
    }

    /// Whether this node never has a replica of the store.
    pub fn has_no_replicas(&self) -> bool {
        self.inner.store.has_no_replicas()
    }

    /// Whether this node reads the tenant's sessions with queries.
    pub fn is_remote(&self, tenant: TenantId) -> bool {
        tenant.partitions().any(|id| self.inner.store.is_remote(id))
    }

    /// Call it before this node routes messages of a tenant. Without a replica, it reads the tenant's registrations.
    pub async fn watch_tenant(&self, tenant: TenantId) -> Result<WatchedTenant, ReadError> {
        let partitions = tenant.partitions().filter(|_| self.is_remote(tenant));
        let all =
            Vec::from_iter(partitions.map(|id| self.inner.watched.ensure(id, &self.inner.store)));
        if !all.is_empty() {
            Box::pin(try_join_all(all.iter().map(TenantDirectory::until_scanned))).await?;
        }
        Ok(WatchedTenant(all))
    }
}

impl WatchedTenants {
    pub(super) fn owner_node(&self, tenant: TenantId, client: &[u8]) -> Option<NodeSession> {
        self.get(tenant)?.directory.lock().get(client)
    }

    fn get(&self, tenant: TenantId) -> Option<Arc<TenantDirectory>> {
        self.0.read().get(&tenant)?.upgrade()
    }

    fn ensure(self: &Arc<Self>, tenant: TenantId, store: &Store<Machine>) -> Arc<TenantDirectory> {
        let mut all = self.0.write();
        all.get(&tenant).and_then(Weak::upgrade).unwrap_or_else(|| {
            let new = Arc::new(TenantDirectory {
                tenant,
                store: store.clone(),
                directory: Mutex::default(),
                first_scan: OnceCell::new(),
                all: Arc::clone(self),
            });
            all.insert(tenant, Arc::downgrade(&new));
            new
        })
    }
}

impl TenantDirectory {
    async fn until_scanned(self: &Arc<Self>) -> Result<(), ReadError> {
        let first_scan = async || {
            let scan = self.directory.lock().begin_scan();
            self.read(scan).await?;
            if self.tenant.is_partition() {
                tokio::spawn(keep_for_a_while(Arc::clone(self)));
            }
            Ok(())
        };
        self.first_scan.get_or_try_init(first_scan).await.copied()
    }

    /// Reads all registrations, page by page.
    async fn read(&self, scan: Scan) -> Result<(), ReadError> {
        let mut after: Option<Box<[u8]>> = None;
        loop {
            let query = Lookup::Registrations {
                after: after.as_deref(),
            };
            let rows = self
                .store
                .extract(self.tenant, Freshness::Seen, query.encode());
            let page = registrations(&rows.await?, self.tenant, after.as_deref())?;
            after = page.clients.last().map(|(client, _)| client.clone());
            self.directory.lock().add_page(scan, page.clients);
            if !page.has_more {
                break;
            }
        }
        while self.directory.lock().end_scan(scan) {
            tokio::task::yield_now().await;
        }
        Ok(())
    }
}

impl Drop for TenantDirectory {
    fn drop(&mut self) {
        let mut all = self.all.0.write();
        if all
            .get(&self.tenant)
            .is_some_and(|one| one.strong_count() == 0)
        {
            all.remove(&self.tenant);
        }
    }
}

impl fmt::Debug for TenantDirectory {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the registrations of {}", self.tenant)
    }
}

async fn keep_for_a_while(_watched: Arc<TenantDirectory>) {
    sleep(PARTITION_KEPT_MIN).await;
}

/// Reads a tenant's registrations again, until that succeeds or is not needed any more.
async fn read_again(watched: Weak<TenantDirectory>, scan: Scan) {
    while let Some(watched) = watched.upgrade() {
        let is_latest = watched.directory.lock().is_latest(scan);
        if !is_latest || matches!(watched.read(scan).await, Ok(()) | Err(ReadError::Closed)) {
            return;
        }
        drop(watched);
        sleep(RETRY_PAUSE).await;
    }
}

impl NoticeHandler {
    pub(super) fn new(memory: &Memory, has_no_replicas: bool) -> Self {
        Self {
            has_no_replicas,
            owners: Arc::clone(&memory.owners),
            shared_members: Arc::clone(&memory.shared_members),
            watched: Arc::clone(&memory.watched),
        }
    }

    /// Whether no replica of this node wakes the readers of these rows.
    fn relies_on_notices(&self, id: TenantId) -> bool {
        self.has_no_replicas || id.is_partition()
    }
}

impl Watcher for NoticeHandler {
    fn notify(&self, _keys: &KeyRange, notices: &[Bytes]) {
        let mut changes = Vec::new();
        for (tenant, notice) in notices.iter().filter_map(Notice::decode) {
            match notice {
                _ if !self.relies_on_notices(tenant) => {}
                Notice::QueueChange(change) => changes.push((tenant, change)),
                Notice::Registration(client, session) => {
                    if let Some(watched) = self.watched.get(tenant) {
                        watched.directory.lock().set(&client, session);
                    }
                }
            }
        }
        wake_readers(&self.owners, &self.shared_members, changes.into_iter());
    }

    fn note_lost(&self, keys: &KeyRange, _summary: Option<&[u8]>) {
        let is_in_range =
            |tenant: TenantId| self.relies_on_notices(tenant) && keys.contains(tenant.as_bytes());
        let has_rows_in_range = |tenant: TenantId| tenant.partitions().any(is_in_range);
        wake_all(&self.owners, &self.shared_members, has_rows_in_range);
        let tenants: Vec<_> = self.watched.0.read().keys().copied().collect();
        let tenants = tenants.into_iter().filter(|tenant| is_in_range(*tenant));
        for watched in tenants.filter_map(|tenant| self.watched.get(tenant)) {
            let scan = watched.directory.lock().begin_scan();
            tokio::spawn(read_again(Arc::downgrade(&watched), scan));
        }
    }
}
