//! The replicas of a store on this node, as requests find them.

mod reroute;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::{Mutex, RwLock};

use crate::commands::rerouting::Rerouting;
use crate::error::fence::Fence;
use crate::proposer::Proposer;
use crate::range::{ShardId, StoreKind};
use crate::remote::{RemoteStore, RemoteUse};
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
    /// Set if this node uses the store without replicas. Then it never gets any.
    remote: Option<Arc<RemoteStore>>,
    /// The same store without replicas, through which a node that has some uses it for spread tenants.
    pub(crate) of_spread_tenants: Option<Arc<Self>>,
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
            of_spread_tenants: None,
        }
    }

    /// Dist has no partitions, and a node that is alone has all of them.
    pub(crate) fn open(
        setup: &ReplicaSetup,
        kind: StoreKind,
        remote: Option<Arc<RemoteStore>>,
    ) -> Self {
        let needs_other_nodes = kind.has_partitions() && setup.options.transport.is_some();
        let of_spread_tenants = (needs_other_nodes && remote.is_none()).then(|| {
            let remote = RemoteStore::open(setup.clone(), kind, RemoteUse::SpreadTenants);
            Arc::new(Self::new(setup.fence.clone(), Some(remote)))
        });
        Self {
            of_spread_tenants,
            ..Self::new(setup.fence.clone(), remote)
        }
    }

    /// What the node uses for spread tenants.
    pub(crate) fn for_spread(&self) -> &Self {
        self.of_spread_tenants.as_deref().unwrap_or(self)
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
        }
    }

    pub(crate) fn remove(&self, shard: ShardId) {
        self.by_shard.write().remove(&shard);
        if let Some(remote) = self.for_spread().remote() {
            remote.own_replicas.remove(shard);
        }
        self.version.fetch_add(1, Ordering::AcqRel);
    }

    pub(crate) fn add(&self, replica: Arc<Replica>) {
        if let Some(remote) = self.for_spread().remote() {
            remote.own_replicas.add(&replica.state.group);
        }
        self.by_shard.write().insert(replica.shard(), replica);
        self.version.fetch_add(1, Ordering::AcqRel);
    }
}
