//! What the layout knows of each node.

use serde::{Deserialize, Serialize};
use tessera_tenancy::{NodeId, TenantId, Zone};

use super::groups::PlacementGroups;
use super::ranking::Candidate;
use super::reassignment::Reassignments;
use crate::range::StoreKind;

/// What a node may do for tenants.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    /// It serves devices.
    Devices,
    /// It votes for routes.
    Dist,
    /// It votes for sessions.
    Inbox,
    /// It votes for retained messages.
    Retain,
}

impl Role {
    /// Every role.
    pub const ALL: [Self; 4] = [Self::Devices, Self::Dist, Self::Inbox, Self::Retain];
    /// Those of the three stores.
    pub const STORES: [Self; 3] = [Self::Dist, Self::Inbox, Self::Retain];

    /// The name in options and messages.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Devices => "devices",
            Self::Dist => "dist",
            Self::Inbox => "inbox",
            Self::Retain => "retain",
        }
    }
}

impl From<StoreKind> for Role {
    fn from(kind: StoreKind) -> Self {
        match kind {
            StoreKind::Dist => Self::Dist,
            StoreKind::Inbox => Self::Inbox,
            StoreKind::Retain => Self::Retain,
        }
    }
}

/// A node of the cluster, and whether it may have replicas.
#[derive(Debug, Clone, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub struct NodePlacement {
    /// The node.
    pub node: NodeId,
    /// `None`: it shares a zone with no other node.
    pub zone: Option<Zone>,
    /// Whether it only serves devices, and loses its disk when it stops. Such a node serves all slots. It never has a
    /// replica.
    pub is_ephemeral: bool,
    /// The stores that it uses without a replica. It must not have their roles.
    pub remote_stores: Vec<StoreKind>,
    /// The only tenant that it has. `None`: it is a common node, which has slices.
    pub dedicated_to: Option<TenantId>,
    /// Whether it belongs to the cluster.
    pub state: PlacementState,
    /// Whether it answers. A node that does not answer keeps its replicas and its votes, but gets no more of them.
    pub is_reachable: bool,
    /// What it may do. Use none for a node that has been down for long: others replace it, if there are enough of them.
    pub roles: Vec<Role>,
    /// Whether it should lead ranges. Use `false` if it is slow, or its disk is slow or full.
    pub may_lead: bool,
    /// Whether it keeps the ranges that the layout wants it to lead. A node of 0.5.0 would hand them back.
    pub leads_by_layout: bool,
    /// The groups for which it has all that it needs to serve devices and to lead.
    pub ready: PlacementGroups,
    /// The groups whose replicas it still uses. They stay, also if it should not have them any more.
    pub in_use: PlacementGroups,
    /// The slots that other nodes have in its place.
    pub reassignments: Reassignments,
}

impl NodePlacement {
    /// A node that answers, may do everything, and can give up any replica at once.
    pub fn active(node: NodeId) -> Self {
        Self {
            node,
            zone: None,
            is_ephemeral: false,
            remote_stores: Vec::new(),
            dedicated_to: None,
            state: PlacementState::Active,
            is_reachable: true,
            roles: Role::ALL.to_vec(),
            may_lead: true,
            leads_by_layout: true,
            ready: PlacementGroups::ALL,
            in_use: PlacementGroups::NONE,
            reassignments: Reassignments::default(),
        }
    }

    /// An ephemeral node that answers.
    pub fn ephemeral(node: NodeId) -> Self {
        Self {
            is_ephemeral: true,
            remote_stores: StoreKind::ALL.to_vec(),
            roles: vec![Role::Devices],
            ..Self::active(node)
        }
    }

    /// Whether it should get tenants for this role.
    pub fn takes(&self, role: Role) -> bool {
        self.state == PlacementState::Active && !self.is_ephemeral && self.roles.contains(&role)
    }

    /// Whether it can have replicas of this store.
    pub fn keeps(&self, kind: StoreKind) -> bool {
        !self.remote_stores.contains(&kind)
    }

    /// Whether it is an ephemeral node that should serve devices.
    pub fn is_active_ephemeral(&self) -> bool {
        self.state == PlacementState::Active && self.is_ephemeral
    }

    /// Whether the two can reassign slots to each other: they are common nodes with the same roles, and serve no devices. A node
    /// that served devices would have to keep its replicas, or disconnect them.
    pub(crate) fn is_peer_of(&self, other: &Self) -> bool {
        let only_stores = |one: &Self| {
            one.dedicated_to.is_none()
                && !one.roles.contains(&Role::Devices)
                && Role::STORES.iter().any(|role| one.takes(*role))
        };
        only_stores(self) && only_stores(other) && self.roles == other.roles
    }

    pub(super) fn is_permanent_member(&self) -> bool {
        self.state != PlacementState::Removed && !self.is_ephemeral
    }

    pub(super) const fn candidate(&self) -> Candidate<'_> {
        Candidate {
            node: self.node,
            zone: self.zone.as_ref(),
        }
    }
}

/// Whether a node belongs to the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PlacementState {
    /// It has replicas.
    Active,
    /// It gives its replicas away, and then has none.
    Leaving,
    /// It never comes back. Its replicas are replaced.
    Removed,
}
