//! The inbox on a node that has no replica of it. Notices take the place of the commits that a replica would apply.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use parking_lot::{Mutex, RwLock};
use tessera_shard::{Engine, Freshness, Layout, OpenError, ReadError, Store, StoreKind, Watcher};
use tessera_store_base::NodeSession;
use tessera_tenancy::TenantId;
use tokio::sync::{OnceCell, watch};

use super::{Inbox, Memory};
use crate::apply::Machine;
use crate::directory::{Directory, Reading};
use crate::lookup::{Lookup, registrations};
use crate::notice::Notice;
use crate::owners::Owners;
use crate::registration::Nodes;
use crate::shared_members::SharedMembers;
use crate::wake::{wake_all, wake_readers};

/// Pause before registrations are read again after an error.
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// While this exists, [`Inbox::owner_node`] knows the clients of its tenant.
#[derive(Debug)]
pub struct FollowedTenant(#[expect(dead_code, reason = "keeps it")] Option<Arc<Followed>>);

/// The tenants whose registrations this node follows.
#[derive(Default)]
pub(super) struct FollowedTenants(RwLock<BTreeMap<TenantId, Weak<Followed>>>);

struct Followed {
    tenant: TenantId,
    store: Store<Machine>,
    directory: Mutex<Directory>,
    first_reading: OnceCell<()>,
    all: Arc<FollowedTenants>,
}

/// Takes the notices for this node.
struct NoticeHandler {
    owners: Arc<Owners>,
    shared_members: Arc<SharedMembers>,
    followed: Arc<FollowedTenants>,
}

impl Inbox {
    /// Opens the store on a node that never has a replica of it. Such a node can serve connections. Lists, backups and
    /// background work are left to the others.
    pub async fn open_remote(
        engine: &Engine,
        layout: watch::Receiver<Arc<Layout>>,
        nodes: Arc<dyn Nodes>,
    ) -> Result<Self, OpenError> {
        let memory = Memory::default();
        let handler: Arc<dyn Watcher> = Arc::new(NoticeHandler {
            owners: Arc::clone(&memory.owners),
            shared_members: Arc::clone(&memory.shared_members),
            followed: Arc::clone(&memory.followed),
        });
        let store =
            engine.open_remote_store(StoreKind::Inbox, memory.maker(), layout, Some(handler));
        Ok(Self::new(engine, store.await?, memory, Some(nodes)))
    }

    /// Whether this node uses the store without replicas.
    pub fn is_remote(&self) -> bool {
        self.inner.store.is_remote()
    }

    /// Call it before this node routes messages of a tenant. Without a replica, it reads the tenant's registrations.
    pub async fn follow(&self, tenant: TenantId) -> Result<FollowedTenant, ReadError> {
        if !self.is_remote() {
            return Ok(FollowedTenant(None));
        }
        let followed = self.inner.followed.ensure(tenant, &self.inner.store);
        let read = || {
            let reading = followed.directory.lock().begin_reading();
            followed.read(reading)
        };
        Box::pin(followed.first_reading.get_or_try_init(read)).await?;
        Ok(FollowedTenant(Some(followed)))
    }
}

impl FollowedTenants {
    pub(super) fn owner_node(&self, tenant: TenantId, client: &[u8]) -> Option<NodeSession> {
        self.get(tenant)?.directory.lock().get(client)
    }

    fn get(&self, tenant: TenantId) -> Option<Arc<Followed>> {
        self.0.read().get(&tenant)?.upgrade()
    }

    fn ensure(self: &Arc<Self>, tenant: TenantId, store: &Store<Machine>) -> Arc<Followed> {
        let mut all = self.0.write();
        all.get(&tenant).and_then(Weak::upgrade).unwrap_or_else(|| {
            let new = Arc::new(Followed {
                tenant,
                store: store.clone(),
                directory: Mutex::default(),
                first_reading: OnceCell::new(),
                all: Arc::clone(self),
            });
            all.insert(tenant, Arc::downgrade(&new));
            new
        })
    }
}

impl Followed {
    /// Reads all registrations, page by page.
    async fn read(&self, reading: Reading) -> Result<(), ReadError> {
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
            let mut directory = self.directory.lock();
            directory.add_page(reading, page.clients);
            if !page.has_more {
                directory.end_reading(reading);
                return Ok(());
            }
        }
    }
}

impl Drop for Followed {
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

impl fmt::Debug for Followed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the registrations of {}", self.tenant)
    }
}

/// Reads a tenant's registrations again, until that succeeds or is not needed any more.
async fn read_again(followed: Weak<Followed>, reading: Reading) {
    while let Some(followed) = followed.upgrade() {
        let is_latest = followed.directory.lock().is_latest(reading);
        if !is_latest
            || matches!(
                followed.read(reading).await,
                Ok(()) | Err(ReadError::Closed)
            )
        {
            return;
        }
        drop(followed);
        tokio::time::sleep(RETRY_PAUSE).await;
    }
}

impl Watcher for NoticeHandler {
    fn notify(&self, notices: &[Bytes]) {
        let mut changes = Vec::new();
        for (tenant, notice) in notices.iter().filter_map(Notice::decode) {
            match notice {
                Notice::QueueChange(change) => changes.push((tenant, change)),
                Notice::Registration(client, session) => {
                    if let Some(followed) = self.followed.get(tenant) {
                        followed.directory.lock().set(&client, session);
                    }
                }
            }
        }
        wake_readers(&self.owners, &self.shared_members, changes.into_iter());
    }

    fn note_lost(&self, start: &[u8], end: Option<&[u8]>) {
        let is_in_range = |tenant: TenantId| {
            let key = tenant.as_bytes().as_slice();
            start <= key && end.is_none_or(|end| key < end)
        };
        wake_all(&self.owners, &self.shared_members, is_in_range);
        let tenants: Vec<_> = self.followed.0.read().keys().copied().collect();
        let tenants = tenants.into_iter().filter(|tenant| is_in_range(*tenant));
        for followed in tenants.filter_map(|tenant| self.followed.get(tenant)) {
            let reading = followed.directory.lock().begin_reading();
            tokio::spawn(read_again(Arc::downgrade(&followed), reading));
        }
    }
}
