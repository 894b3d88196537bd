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
use tessera_shard::{Engine, Layout, OpenError, PlacementGroups, StoreKind, Transport};
use tokio::sync::watch;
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
}

/// Stores that may still lack their first replicas, and cannot be used until they have them.
#[derive(Debug)]
pub struct OpeningStores(Stores);

impl OpeningStores {
    /// Waits until this node has a replica in each store that is not remote. A node that leaves gets none any more.
    pub async fn until_first_replicas(self) -> Stores {
        while self.awaits_first_replica() {
            sleep(FIRST_REPLICA_PAUSE).await;
        }
        self.0
    }

    fn awaits_first_replica(&self) -> bool {
        let Stores {
            dist,
            inbox,
            retain,
            ..
        } = &self.0;
        (!dist.has_no_replicas() && dist.shards().is_empty())
            || (!inbox.has_no_replicas() && inbox.shards().is_empty())
            || (!retain.has_no_replicas() && retain.shards().is_empty())
    }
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
    /// A store was to be remote for an engine without a transport.
    #[error("a node without replicas needs other nodes")]
    Alone,
}

impl Stores {
    /// Opens the stores.
    ///
    /// A node that is alone makes `ranges` key ranges in each store that has none yet. One of several
    /// uses those that [`Engine::init_store`] made on one of them, and waits until it has a replica in
    /// each store; other nodes must be able to reach the engine before the call.
    pub async fn open(engine: &Engine, ranges: usize) -> Result<Self, StoresError> {
        let opening = Self::open_some(engine, ranges, |_| None).await?;
        Ok(opening.until_first_replicas().await)
    }

    /// The same for one of several nodes that has no replicas of the `remote` stores. It uses those on the nodes of the `layout`.
    pub async fn open_with_remote(
        engine: &Engine,
        remote: &[StoreKind],
        layout: watch::Receiver<Arc<Layout>>,
    ) -> Result<OpeningStores, StoresError> {
        Self::open_some(engine, 1, |kind| {
            remote.contains(&kind).then(|| layout.clone())
        })
        .await
    }

    /// `layout_if_remote` gives the layout for each store that is remote.
    async fn open_some(
        engine: &Engine,
        ranges: usize,
        layout_if_remote: impl Fn(StoreKind) -> Option<watch::Receiver<Arc<Layout>>>,
    ) -> Result<OpeningStores, StoresError> {
        let dist = match layout_if_remote(StoreKind::Dist) {
            Some(layout) => Dist::open_remote(engine, layout).await?,
            None => Dist::open(engine, ranges).await?,
        };
        let retain = match layout_if_remote(StoreKind::Retain) {
            Some(layout) => Retain::open_remote(engine, layout).await?,
            None => Retain::open(engine, ranges).await?,
        };
        let transport = engine.transport().cloned();
        let nodes = transport.map(|way| cluster_nodes(dist.clone(), retain.fences().clone(), way));
        let inbox = match layout_if_remote(StoreKind::Inbox) {
            Some(layout) => {
                Inbox::open_remote(engine, layout, nodes.ok_or(StoresError::Alone)?).await?
            }
            None => Inbox::open(engine, ranges, nodes).await?,
        };
        Ok(OpeningStores(Self::new(engine, dist, inbox, retain)))
    }

    fn new(engine: &Engine, dist: Dist, inbox: Inbox, retain: Retain) -> Self {
        let transport = engine.transport().cloned();
        if transport.is_some() {
            for fences in [dist.fences(), inbox.fences(), retain.fences()] {
                fences.stamp_with(dist.stamps());
            }
        }
        Self {
            inbox,
            retain,
            dist,
            transport,
        }
    }

    /// The groups whose tenants this node can serve now: it can use all stores for them, and is in contact with their leaders.
    pub fn ready_groups(&self, layout: &Layout) -> PlacementGroups {
        layout.groups_ready_in(&self.dist.shards_in_contact())
            & self.inbox.ready_groups(layout)
            & self.retain.ready_groups(layout)
    }
}
