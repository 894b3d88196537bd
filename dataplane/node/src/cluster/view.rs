//! What the layout of the cluster means for this node.

use std::sync::Arc;

use tessera_cluster::Relay;
use tessera_shard::{Layout, NodePlacement, PlacementState, Slot, Slots};
use tessera_tenancy::NodeId;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

/// The present layout of the cluster, as this node sees it. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct ClusterView {
    pub(super) node: NodeId,
    pub(super) layouts: watch::Receiver<Arc<Layout>>,
    /// Knows which members this node reaches directly.
    pub(crate) relay: Relay,
    /// Cancelled when this node leaves and takes no more devices.
    pub(super) draining: CancellationToken,
}

impl ClusterView {
    /// Why load balancers should send no devices to this node.
    pub(crate) fn obstacle(&self) -> Option<&'static str> {
        if self.is_leaving() {
            return Some("the node leaves its cluster");
        }
        // If only some tenants have lost their nodes, every node must go on for the others.
        let is_ready = self.own_placement_is(|own| own.ready != Slots::NONE);
        (!is_ready).then_some("the majority of the cluster's nodes cannot be reached")
    }

    /// The present layout.
    pub(crate) fn layout(&self) -> Arc<Layout> {
        Arc::clone(&self.layouts.borrow())
    }

    /// Waits until the layout is as wanted.
    pub(super) async fn until(&self, mut is_wanted: impl FnMut(&Layout) -> bool) {
        // The sender lives as long as any receiver.
        drop(
            self.layouts
                .clone()
                .wait_for(|layout| is_wanted(layout))
                .await,
        );
    }

    pub(super) fn is_leaving(&self) -> bool {
        self.own_placement_is(|own| own.state == PlacementState::Leaving)
    }

    /// Whether this node takes new connections of the tenants in a slot.
    pub(super) fn serves(&self, slot: Slot) -> bool {
        !self.draining.is_cancelled() && self.layout().serves(self.node, slot)
    }

    pub(super) fn serves_spread_tenants(&self) -> bool {
        !self.draining.is_cancelled() && self.layout().serves_spread_tenants(self.node)
    }

    fn own_placement_is(&self, is: impl FnOnce(&NodePlacement) -> bool) -> bool {
        self.layout().placement(self.node).is_some_and(is)
    }
}
