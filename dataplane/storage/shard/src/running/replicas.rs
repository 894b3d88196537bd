//! The replicas of a store on this node, as requests find them.

mod reroute;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::{Mutex, RwLock};
use tokio::sync::Notify;

use crate::commands::rerouting::Rerouting;
use crate::error::fence::Fence;
use crate::proposer::Proposer;
use crate::range::{ShardId, StoreKind};
use crate::remote::RemoteStore;
use crate::replica::{Replica, ReplicaSetup};

/// Replicas by shard. `version` is increased when a replica or its range has changed.
#[derive(Debug)]
pub(crate) struct Replicas {
    by_shard: RwLock<BTreeMap<ShardId, Arc<Replica>>>,
    version: AtomicU64,
    /// The epoch of each replica when they were last compared.
    epochs: Mutex<Vec<(ShardId, u64)>>,
    rerouting: Arc<Rerouting>,
    fence: Fence,
    /// Set in a gateway, which has no replicas.
    remote: Option<Arc<RemoteStore>>,
    /// What a node of a cluster sends its commands through.
    gateway: Option<Arc<Self>>,
    /// Notified when a replica was added or removed, or its range has changed.
    pub(crate) changed: Notify,
}

impl Replicas {
    fn new(fence: Fence, remote: Option<Arc<RemoteStore>>) -> Self {
        let rerouting = remote.as_ref().map(|remote| Arc::clone(&remote.rerouting));
        Self {
            by_shard: RwLock::default(),
            version: AtomicU64::new(0),
            epochs: Mutex::default(),
            rerouting: rerouting.unwrap_or_default(),
            fence,
            remote,
            gateway: None,
            changed: Notify::new(),
        }
    }

    pub(crate) fn open(setup: &ReplicaSetup, kind: StoreKind, has_gateway: bool) -> Self {
        let gateway = has_gateway.then(|| {
            let remote = RemoteStore::open(setup.clone(), kind);
            Arc::new(Self::new(setup.fence.clone(), Some(remote)))
        });
        Self {
            gateway,
            ..Self::new(setup.fence.clone(), None)
        }
    }

    pub(crate) const fn gateway(&self) -> Option<&Arc<Self>> {
        self.gateway.as_ref()
    }

    /// Where the commands of this node go: to its gateway, or else to these replicas.
    pub(crate) fn for_commands(&self) -> &Self {
        self.gateway.as_deref().unwrap_or(self)
    }

    pub(crate) const fn remote(&self) -> Option<&Arc<RemoteStore>> {
        self.remote.as_ref()
    }

    /// The proposers of all ranges that this node uses.
    pub(crate) fn proposers(&self) -> Vec<Arc<Proposer>> {
        let Some(remote) = &self.remote else {
            let replicas = self.by_shard.read();
            let proposers = replicas.values().map(|one| Arc::clone(&one.proposer));
            return proposers.collect();
        };
        remote.proposers()
    }

    pub(crate) const fn rerouting(&self) -> &Arc<Rerouting> {
        &self.rerouting
    }

    pub(crate) const fn fence(&self) -> &Fence {
        &self.fence
    }

    pub(crate) fn get(&self, shard: ShardId) -> Option<Arc<Replica>> {
        self.by_shard.read().get(&shard).cloned()
    }

    pub(crate) fn all(&self) -> Vec<Arc<Replica>> {
        self.by_shard.read().values().cloned().collect()
    }

    pub(crate) fn count(&self) -> usize {
        self.by_shard.read().len()
    }

    pub(crate) fn version(&self) -> u64 {
        let version = self.remote().map_or(&self.version, |one| &one.version);
        version.load(Ordering::Acquire)
    }

    /// Increases `version` if a range has changed.
    pub(crate) fn note_epochs(&self) {
        let epoch = |replica: &Arc<Replica>| (replica.shard(), replica.state.group.extent().epoch);
        let epochs: Vec<_> = self.by_shard.read().values().map(epoch).collect();
        let mut known = self.epochs.lock();
        if *known != epochs {
            *known = epochs;
            self.version.fetch_add(1, Ordering::AcqRel);
            self.changed.notify_one();
        }
    }

    pub(crate) fn remove(&self, shard: ShardId) {
        self.by_shard.write().remove(&shard);
        if let Some(remote) = self.for_commands().remote() {
            remote.own_replicas.remove(shard);
        }
        self.version.fetch_add(1, Ordering::AcqRel);
        self.changed.notify_one();
    }

    pub(crate) fn add(&self, replica: Arc<Replica>) {
        if let Some(remote) = self.for_commands().remote() {
            remote.own_replicas.add(&replica.state.group);
        }
        self.by_shard.write().insert(replica.shard(), replica);
        self.version.fetch_add(1, Ordering::AcqRel);
        self.changed.notify_one();
    }
}
