//! The stores of a node: the one place where a node is put together.
//!
//! 1. Open the engine. [`EngineOptions::transport`](tessera_shard::EngineOptions) says whether there are other
//!    nodes; everything else asks the engine.
//! 2. Open the stores: [`Stores::open`].
//! 3. Start the front end on them: [`Frontend::start`](crate::Frontend::start).
//! 4. Run [`Frontend::background`](crate::Frontend::background).

use std::sync::Arc;

use tessera_dist::{Dist, DistOpenError};
use tessera_inbox::Inbox;
use tessera_retain::Retain;
use tessera_shard::{Engine, Layout, OpenError, PlacementGroups, Transport};

use crate::peers::cluster_nodes;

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
    /// uses those that [`Engine::init_store`] made on one of them, and finds those that it has no replica of through
    /// the layout of [`Engine::keep_placed`].
    pub async fn open(engine: &Engine, ranges: usize) -> Result<Self, StoresError> {
        let dist = Dist::open(engine, ranges).await?;
        let retain = Retain::open(engine, ranges).await?;
        let transport = engine.transport().cloned();
        let nodes = transport
            .clone()
            .map(|way| cluster_nodes(dist.clone(), retain.fences().clone(), way));
        let inbox = Inbox::open(engine, ranges, nodes).await?;
        if transport.is_some() {
            for fences in [dist.fences(), inbox.fences(), retain.fences()] {
                fences.stamp_with(dist.stamps());
            }
        }
        Ok(Self {
            dist,
            inbox,
            retain,
            transport,
        })
    }

    /// The groups whose tenants this node can serve now: it is in contact with their leaders, and has the replicas that it should have.
    pub fn ready_groups(&self, layout: &Layout) -> PlacementGroups {
        layout.groups_ready_in(&self.dist.shards_in_contact())
            & self.dist.ready_groups(layout)
            & self.inbox.ready_groups(layout)
            & self.retain.ready_groups(layout)
    }
}
