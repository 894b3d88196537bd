//! Which nodes should have which tenants. Every node computes the same from the same list of members.
//!
//! The slots are divided into equal **slices**, about one for each node. For each slice, three nodes serve its devices,
//! and three vote in each store. With equal roles these are the same three nodes. They are in different zones, as far as
//! there are enough.

mod ranking;

use serde::{Deserialize, Serialize};
use tessera_tenancy::{NodeId, Zone};

pub use self::ranking::NODES_PER_SLICE;
use self::ranking::{Candidate, rank, spread};
use crate::range::StoreKind;
use crate::slots::{SLOTS, Slot, Slots};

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
pub struct NodePlacement {
    /// The node.
    pub node: NodeId,
    /// `None`: it shares a zone with no other node.
    pub zone: Option<Zone>,
    /// Whether it only serves devices, and loses its disk when it stops. Such a node serves all slots. It never votes, is a
    /// learner in all ranges of dist, and uses the other stores without a replica.
    pub is_ephemeral: bool,
    /// Whether it belongs to the cluster.
    pub state: PlacementState,
    /// Whether it answers. A node that does not answer keeps its replicas and its votes, but gets no more of them.
    pub is_reachable: bool,
    /// What it may do. Use none for a node that has been down for long: others replace it, if there are enough of them.
    pub roles: Vec<Role>,
    /// Whether it should lead ranges. Use `false` if its disk is slow or full.
    pub may_lead: bool,
    /// The slots for which it has all that it needs to serve devices and to lead.
    pub ready: Slots,
    /// The slots whose replicas it still uses. They stay, also if it should not have them any more.
    pub in_use: Slots,
}

impl NodePlacement {
    /// A node that answers, may do everything, and can give up any replica at once.
    pub fn active(node: NodeId) -> Self {
        Self {
            node,
            zone: None,
            is_ephemeral: false,
            state: PlacementState::Active,
            is_reachable: true,
            roles: Role::ALL.to_vec(),
            may_lead: true,
            ready: Slots::ALL,
            in_use: Slots::NONE,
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

    /// Whether it should get slices for this role.
    pub fn takes(&self, role: Role) -> bool {
        self.state == PlacementState::Active && !self.is_ephemeral && self.roles.contains(&role)
    }

    /// Whether it is an ephemeral node that should serve devices.
    pub fn is_active_ephemeral(&self) -> bool {
        self.state == PlacementState::Active && self.is_ephemeral
    }

    fn is_permanent_member(&self) -> bool {
        self.state != PlacementState::Removed && !self.is_ephemeral
    }

    const fn candidate(&self) -> Candidate<'_> {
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

/// Which nodes have a replica of a range.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Replication {
    /// All of them.
    Everywhere,
    /// Those that have a role for its slice.
    BySlice,
}

/// Says for each slot which nodes serve its devices, and which have its replicas. It is computed from the list of
/// members.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Layout {
    placements: Vec<NodePlacement>,
    replication: Replication,
    slots_per_slice: usize,
    /// For each role and slice, all nodes that take the role. The first three should have it.
    rankings: [Vec<Vec<NodeId>>; Role::ALL.len()],
}

impl Layout {
    /// `placements` are all nodes of the cluster.
    pub fn new(placements: Vec<NodePlacement>, replication: Replication) -> Self {
        let members = placements.iter().filter(|one| one.is_permanent_member());
        let slices = match members.count() {
            0..=NODES_PER_SLICE => 1,
            nodes => nodes.next_power_of_two().min(SLOTS),
        };
        let rankings = Role::ALL.map(|role| {
            let nodes = placements.iter().filter(|placement| placement.takes(role));
            rank(
                &nodes.map(NodePlacement::candidate).collect::<Vec<_>>(),
                slices,
            )
        });
        Self {
            placements,
            replication,
            slots_per_slice: SLOTS / slices,
            rankings,
        }
    }

    /// All nodes of the cluster.
    pub fn placements(&self) -> &[NodePlacement] {
        &self.placements
    }

    /// The nodes that were not removed, and are not ephemeral.
    pub fn permanent_members(&self) -> impl Iterator<Item = &NodePlacement> {
        let placements = self.placements.iter();
        placements.filter(|one| one.is_permanent_member())
    }

    /// One node of the cluster.
    pub fn placement(&self, node: NodeId) -> Option<&NodePlacement> {
        self.placements
            .iter()
            .find(|placement| placement.node == node)
    }

    /// The nodes that serve the devices of a slot now: those that should, as far as they are ready. Until one of them is,
    /// the nodes that did it before go on.
    pub fn servers(&self, slot: Slot) -> Vec<NodeId> {
        let able = self.placements.iter().filter(|placement| {
            placement.state != PlacementState::Removed
                && placement.is_reachable
                && placement.roles.contains(&Role::Devices)
                && placement.ready.contains(slot)
        });
        let wanted = self.wanted_servers(slot);
        let (wanted, former): (Vec<_>, _) = able
            .map(|placement| placement.node)
            .partition(|node| wanted.contains(node));
        if wanted.is_empty() { former } else { wanted }
    }

    /// Whether a node takes new connections of the tenants in a slot, as long as its ports are open.
    pub fn serves(&self, node: NodeId, slot: Slot) -> bool {
        // A node that leaves keeps its devices while its ports are open. They might only come back to it.
        let serves_all_it_can = |own: &NodePlacement| {
            (own.state == PlacementState::Leaving || own.is_active_ephemeral())
                && own.ready.contains(slot)
        };
        self.placement(node).is_some_and(serves_all_it_can) || self.servers(slot).contains(&node)
    }

    /// Whether a node takes the connections of spread tenants, once it has their routes.
    pub fn serves_spread_tenants(&self, node: NodeId) -> bool {
        self.placement(node).is_some_and(|own| {
            own.state != PlacementState::Removed && own.roles.contains(&Role::Devices)
        })
    }

    /// The nodes that should serve the devices of a slot, besides the ephemeral ones.
    pub fn wanted_servers(&self, slot: Slot) -> &[NodeId] {
        match self.replication {
            Replication::Everywhere => self.ranking(Role::Devices, slot),
            Replication::BySlice => self.chosen(Role::Devices, slot),
        }
    }

    /// Whether a node should have the replicas of a slot. One role is enough for those of all three stores: the leader of
    /// sessions needs routes and retained messages to publish wills. An ephemeral node has only those of dist.
    pub fn should_have(&self, placement: &NodePlacement, slot: Slot) -> bool {
        let is_chosen = |role: &Role| self.chosen(*role, slot).contains(&placement.node);
        match self.replication {
            Replication::Everywhere => placement.state == PlacementState::Active,
            Replication::BySlice => {
                placement.is_active_ephemeral() || Role::ALL.iter().any(is_chosen)
            }
        }
    }

    /// Where a range with these slots has to be split, because they belong to several slices.
    pub(crate) fn boundary_within(&self, slots: Slots) -> Option<Slot> {
        let begins_slice = |slot: &Slot| usize::from(slot.0).is_multiple_of(self.slots_per_slice);
        let boundaries: Vec<_> = slots.iter().skip(1).filter(begins_slice).collect();
        let middle = boundaries.get(boundaries.len() / 2).copied();
        middle.filter(|_| self.replication == Replication::BySlice)
    }

    /// Up to three of the nodes that take a role and are able: the most wanted for this slot, in different zones if possible.
    pub(crate) fn choose_among(
        &self,
        role: Role,
        slot: Slot,
        is_able: impl Fn(&NodePlacement) -> bool,
    ) -> Vec<NodeId> {
        let ranked = self.ranking(role, slot).iter();
        let able =
            ranked.filter_map(|node| self.placement(*node).filter(|placement| is_able(placement)));
        spread(&able.map(NodePlacement::candidate).collect::<Vec<_>>())
    }

    /// All nodes that take a role, the most wanted for this slot first.
    fn ranking(&self, role: Role, slot: Slot) -> &[NodeId] {
        &self.rankings[role as usize][usize::from(slot.0) / self.slots_per_slice]
    }

    fn chosen(&self, role: Role, slot: Slot) -> &[NodeId] {
        let ranking = self.ranking(role, slot);
        ranking.get(..NODES_PER_SLICE).unwrap_or(ranking)
    }
}

impl Default for Layout {
    /// No node is known.
    fn default() -> Self {
        Self::new(Vec::new(), Replication::Everywhere)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn sliced(nodes: impl IntoIterator<Item = u64>) -> Layout {
        let placements = nodes.into_iter().map(NodeId).map(NodePlacement::active);
        Layout::new(placements.collect(), Replication::BySlice)
    }

    fn slots_of(layout: &Layout, placement: &NodePlacement) -> Slots {
        Slot::all()
            .filter(|slot| layout.should_have(placement, *slot))
            .collect()
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(32))]

        #[test]
        fn each_slot_has_three_nodes_and_each_node_about_its_share(
            nodes in prop::collection::btree_set(any::<u64>(), 3..20),
        ) {
            let layout = sliced(nodes.iter().copied());
            for slot in Slot::all() {
                prop_assert_eq!(layout.servers(slot).len(), NODES_PER_SLICE);
            }
            let share = SLOTS * NODES_PER_SLICE / nodes.len();
            for placement in layout.placements() {
                let slots = slots_of(&layout, placement).iter().count();
                prop_assert!((1..=share + 2 * layout.slots_per_slice).contains(&slots));
            }
            prop_assert_eq!(&sliced(nodes.into_iter().rev()).rankings, &layout.rankings);
        }
    }

    #[test]
    fn most_replicas_stay_when_a_node_joins() {
        let (before, after) = (sliced(1..=10), sliced(1..=11));
        let kept = |placement| {
            (slots_of(&before, placement) & slots_of(&after, placement))
                .iter()
                .count()
        };
        let kept: usize = before.placements().iter().map(kept).sum();
        assert!(kept * 4 >= SLOTS * NODES_PER_SLICE * 3, "{kept}");
    }

    #[test]
    fn the_former_nodes_serve_a_slot_until_a_wanted_one_is_ready() {
        let (mut layout, slot) = (sliced(1..=4), Slot(0));
        let wanted = layout.servers(slot);
        for placement in layout
            .placements
            .iter_mut()
            .filter(|placement| wanted.contains(&placement.node))
        {
            placement.ready = Slots::NONE;
        }
        let former = (1..=4).map(NodeId).filter(|node| !wanted.contains(node));
        assert_eq!(layout.servers(slot), former.collect::<Vec<_>>());
    }
}
