//! The stores of a node: the one place where a node is put together.
//!
//! 1. Open the engine. [`EngineOptions::transport`](tessera_shard::EngineOptions) says whether there are other
//!    nodes; everything else asks the engine.
//! 2. Open the stores: [`Stores::open`].
//! 3. Start the front end on them: [`Frontend::start`](crate::Frontend::start).
//! 4. Run [`Frontend::background`](crate::Frontend::background).

use std::sync::Arc;
use std::time::Duration;

use tessera_dist::{Dist, DistOpenError};
use tessera_inbox::Inbox;
use tessera_retain::Retain;
use tessera_shard::{Engine, KnownLevel, OpenError, ShardStatus, Slots, Transport};
use tokio::time::sleep;

use crate::peers::cluster_nodes;

/// Pause before a new node looks again whether it has its first replicas.
const FIRST_REPLICA_PAUSE: Duration = Duration::from_millis(20);

/// The three stores of a node. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Stores {
    /// Routes.
    pub dist: Dist,
    /// Sessions.
    pub inbox: Inbox,
    /// Retained messages.
    pub retain: Retain,
    /// How the other nodes are reached; `None` if this one is alone.
    pub(crate) transport: Option<Arc<dyn Transport>>,
    pub(crate) level: KnownLevel,
}

/// Why the stores could not be opened.
#[derive(Debug, thiserror::Error)]
pub enum StoresError {
    /// The store of routes.
    #[error(transparent)]
    Dist(#[from] DistOpenError),
    /// Another store.
    #[error(transparent)]
    Store(#[from] OpenError),
}

impl Stores {
    /// Opens the stores.
    ///
    /// A node that is alone makes `ranges` key ranges in each store that has none yet. One of several
    /// uses those that [`Engine::init_store`] made on one of them, and waits until it has a replica in
    /// each store; other nodes must be able to reach the engine before the call.
    pub async fn open(engine: &Engine, ranges: usize) -> Result<Self, StoresError> {
        let transport = engine.transport().cloned();
        let dist = Dist::open(engine, ranges).await?;
        let retain = Retain::open(engine, ranges).await?;
        let nodes = transport
            .clone()
            .map(|way| cluster_nodes(dist.clone(), retain.fences().clone(), way));
        let inbox = Inbox::open(engine, ranges, nodes).await?;
        if transport.is_some() {
            for fences in [dist.fences(), inbox.fences(), retain.fences()] {
                fences.stamp_with(dist.stamps());
            }
        }
        let stores = Self {
            inbox,
            retain,
            dist,
            transport,
            level: engine.level().clone(),
        };
        while stores.dist.shards().is_empty()
            || stores.inbox.shards().is_empty()
            || stores.retain.shards().is_empty()
        {
            sleep(FIRST_REPLICA_PAUSE).await;
        }
        Ok(stores)
    }

    /// The slots whose tenants this node can serve now: it has their data in all stores, has caught up since its start,
    /// and has its lease.
    pub fn ready_slots(&self) -> Slots {
        let covered = |shards: Vec<ShardStatus>| {
            let joined = shards
                .iter()
                .filter(|shard| shard.has_joined && !shard.lag.is_starting());
            Slots::covered_by(joined.map(|shard| (&shard.start[..], shard.end.as_deref())))
        };
        covered(self.dist.leased_shards())
            & covered(self.inbox.shards())
            & covered(self.retain.shards())
    }
}
