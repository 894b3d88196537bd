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
    /// Whether it only serves devices, and loses its disk when it stops. It never has a replica.
    pub is_ephemeral: bool,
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
    /// Whether it runs 0.5.0. It needs all its replicas to serve devices then, and balances leaders by another rule.
    pub is_of_last_release: bool,
    /// The groups that it can serve, and whose replicas it has if it should.
    pub ready: PlacementGroups,
    /// The slots that other nodes have in its place.
    pub reassignments: Reassignments,
}

impl NodePlacement {
    /// A node that answers, and may do everything.
    pub fn active(node: NodeId) -> Self {
        Self {
            node,
            zone: None,
            is_ephemeral: false,
            dedicated_to: None,
            state: PlacementState::Active,
            is_reachable: true,
            roles: Role::ALL.to_vec(),
            may_lead: true,
            is_of_last_release: false,
            ready: PlacementGroups::ALL,
            reassignments: Reassignments::default(),
        }
    }

    /// An ephemeral node that answers.
    pub fn ephemeral(node: NodeId) -> Self {
        Self {
            is_ephemeral: true,
            roles: vec![Role::Devices],
            ..Self::active(node)
        }
    }

    /// Whether it should get tenants for this role.
    pub fn takes(&self, role: Role) -> bool {
        self.state == PlacementState::Active && !self.is_ephemeral && self.roles.contains(&role)
    }

    /// Whether it can have replicas of this store. Routes are small, so each role of a store brings them along.
    pub fn keeps(&self, kind: StoreKind) -> bool {
        !self.is_ephemeral && (kind == StoreKind::Dist || self.roles.contains(&kind.into()))
    }

    /// Whether it is an ephemeral node that should serve devices.
    pub fn is_active_ephemeral(&self) -> bool {
        self.state == PlacementState::Active && self.is_ephemeral
    }

    /// Whether the two can reassign slots to each other: they are common nodes that store, and have the same roles.
    pub(crate) fn is_peer_of(&self, other: &Self) -> bool {
        let stores = |one: &Self| {
            one.dedicated_to.is_none() && Role::STORES.iter().any(|role| one.takes(*role))
        };
        stores(self) && stores(other) && self.roles == other.roles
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
