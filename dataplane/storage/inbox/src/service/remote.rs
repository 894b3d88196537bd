//! The inbox as the nodes of a cluster use it: notices wake the readers, and not the commits of a replica.

use std::sync::Arc;

use bytes::Bytes;
use tessera_shard::{KeyRange, Watcher};
use tessera_tenancy::TenantId;

use super::{Inbox, Memory};
use crate::directories::Directories;
use crate::locator::ClientLocator;
use crate::notice::Notice;
use crate::owners::Owners;
use crate::shared_members::SharedMembers;
use crate::wake::{wake_all, wake_readers};

/// Takes the notices for this node.
pub(super) struct NoticeHandler {
    owners: Arc<Owners>,
    shared_members: Arc<SharedMembers>,
    directories: Arc<Directories>,
}

impl Inbox {
    /// See [`Store::has_no_replicas`](tessera_shard::Store::has_no_replicas).
    pub fn has_no_replicas(&self) -> bool {
        self.inner.store.has_no_replicas()
    }

    /// See [`Store::is_remote`](tessera_shard::Store::is_remote).
    pub fn is_remote(&self) -> bool {
        self.inner.store.is_remote()
    }

    /// Whether [`figures`](Self::figures) come from a copy, which may be old.
    pub fn has_copied_figures(&self, tenant: TenantId) -> bool {
        tenant.is_spread() || !self.inner.store.has_recent_replica(tenant)
    }

    /// What finds the nodes of the tenant's clients. `None`: this node is alone.
    pub fn locator(&self, tenant: TenantId) -> Option<ClientLocator> {
        let (store, directories) = (&self.inner.store, &self.inner.directories);
        self.is_remote()
            .then(|| ClientLocator::new(tenant, store.clone(), Arc::clone(directories)))
    }
}

impl NoticeHandler {
    pub(super) fn new(memory: &Memory) -> Self {
        Self {
            owners: Arc::clone(&memory.owners),
            shared_members: Arc::clone(&memory.shared_members),
            directories: Arc::clone(&memory.directories),
        }
    }
}

impl Watcher for NoticeHandler {
    fn notify(&self, _keys: &KeyRange, notices: &[Bytes]) {
        let mut changes = Vec::new();
        for (tenant, notice) in notices.iter().filter_map(Notice::decode) {
            match notice {
                Notice::QueueChange(change) => changes.push((tenant, change)),
                Notice::Registration(client, session) => {
                    self.directories.set(tenant, &client, session);
                }
            }
        }
        wake_readers(&self.owners, &self.shared_members, changes.into_iter());
    }

    fn note_lost(&self, keys: &KeyRange, _summary: Option<&[u8]>) {
        let is_in_range = |tenant: TenantId| keys.contains(tenant.as_bytes());
        let has_rows_in_range = |tenant: TenantId| tenant.partitions().any(is_in_range);
        wake_all(&self.owners, &self.shared_members, has_rows_in_range);
        self.directories.reload(is_in_range);
    }
}
