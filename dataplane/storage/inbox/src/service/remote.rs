//! The inbox as a node uses it without a replica: on nodes that keep no sessions, and for partitions. Notices take the place
//! of the commits that a replica would apply.

use std::sync::Arc;

use bytes::Bytes;
use tessera_shard::{Engine, KeyRange, Layout, OpenError, StoreKind, Watcher};
use tessera_tenancy::TenantId;
use tokio::sync::watch;

use super::{Inbox, Memory};
use crate::directories::Directories;
use crate::locator::ClientLocator;
use crate::notice::Notice;
use crate::owners::Owners;
use crate::registration::Nodes;
use crate::shared_members::SharedMembers;
use crate::wake::{wake_all, wake_readers};

/// Takes the notices for this node.
pub(super) struct NoticeHandler {
    /// Otherwise only partitions are remote.
    has_no_replicas: bool,
    owners: Arc<Owners>,
    shared_members: Arc<SharedMembers>,
    directories: Arc<Directories>,
}

impl Inbox {
    /// Opens the store on a node that never has a replica of it. The event log and background work are left to the others.
    pub async fn open_remote(
        engine: &Engine,
        layout: watch::Receiver<Arc<Layout>>,
        nodes: Arc<dyn Nodes>,
    ) -> Result<Self, OpenError> {
        let memory = Memory::default();
        let store =
            engine.open_remote_store(StoreKind::Inbox, memory.maker(engine, true), layout, None);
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

    /// What finds the nodes of the tenant's clients. `None`: [`owner_node`](Self::owner_node) reads them from a replica.
    pub fn locator(&self, tenant: TenantId) -> Option<ClientLocator> {
        let (store, directories) = (&self.inner.store, &self.inner.directories);
        self.is_remote(tenant)
            .then(|| ClientLocator::new(tenant, store.clone(), Arc::clone(directories)))
    }
}

impl NoticeHandler {
    pub(super) fn new(memory: &Memory, has_no_replicas: bool) -> Self {
        Self {
            has_no_replicas,
            owners: Arc::clone(&memory.owners),
            shared_members: Arc::clone(&memory.shared_members),
            directories: Arc::clone(&memory.directories),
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
                    self.directories.set(tenant, &client, session);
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
        self.directories.reload(is_in_range);
    }
}
