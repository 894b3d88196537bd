//! What the layout of the cluster means for this node.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use tessera_cluster::{FrameCounter, Relay};
use tessera_shard::{Layout, NodePlacement, PlacementGroups, PlacementState, Role};
use tessera_tenancy::{NodeId, TenantId};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

/// The present layout of the cluster, as this node sees it. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct ClusterView {
    pub(super) node: NodeId,
    pub(super) layouts: watch::Receiver<Arc<Layout>>,
    /// Knows which members this node reaches directly.
    pub(crate) relay: Relay,
    pub(crate) frames_sent: FrameCounter,
    /// Cancelled when this node leaves and takes no more devices.
    pub(super) draining: CancellationToken,
    /// Its disk is so slow that it leaves its devices to the other nodes.
    pub(super) is_quarantined: Arc<AtomicBool>,
}

impl ClusterView {
    /// Why load balancers should send no devices to this node.
    pub(crate) fn obstacle(&self) -> Option<&'static str> {
        if self.is_leaving() {
            return Some("the node leaves its cluster");
        }
        if self.is_quarantined.load(Ordering::Relaxed) {
            return Some("the node is in quarantine, because its disk is slow");
        }
        // If only some tenants have lost their nodes, every node must go on for the others.
        let is_ready = self.own_placement_is(|own| own.ready != PlacementGroups::NONE);
        (!is_ready).then_some("the majority of the cluster's nodes cannot be reached")
    }

    /// The present layout.
    pub(crate) fn layout(&self) -> Arc<Layout> {
        Arc::clone(&self.layouts.borrow())
    }

    pub(super) fn is_leaving(&self) -> bool {
        self.own_placement_is(|own| own.state == PlacementState::Leaving)
    }

    /// Whether this node takes new connections, as far as the cluster is concerned.
    pub(super) fn admits_devices(&self) -> bool {
        !self.draining.is_cancelled() && !self.is_quarantined.load(Ordering::Relaxed)
    }

    /// Whether a device of the tenant could connect to this node now.
    pub(super) fn serves(&self, tenant: TenantId) -> bool {
        let group = self.layout().group_of(tenant);
        let is_open =
            |own: &NodePlacement| own.roles.contains(&Role::Devices) && own.ready.contains(group);
        self.admits_devices() && self.own_placement_is(is_open)
    }

    fn own_placement_is(&self, is: impl FnOnce(&NodePlacement) -> bool) -> bool {
        self.layout().placement(self.node).is_some_and(is)
    }
}
