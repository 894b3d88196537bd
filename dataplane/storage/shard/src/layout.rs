//! Which nodes should have which tenants. Every node computes the same from the same list of members.
//!
//! The slots are divided into equal **slices**, about one for each node. For each slice, three nodes vote
//! in each store. With equal roles these are the same three nodes. They are in different zones, as far as
//! there are enough.
//!
//! A tenant with dedicated nodes is **separated** from its slice. Those nodes come first for it, and the nodes of its slice
//! fill up to three.
//!
//! Nodes can give slots to each other, as `substitutes` describes.

mod groups;
mod leaders;
mod node;
mod ranking;
mod reassignment;
mod substitutes;

use std::collections::BTreeMap;
use std::num::NonZeroU32;
use std::sync::Arc;

use tessera_tenancy::{NodeId, TenantId};
use tokio::sync::watch;

pub use self::groups::{PlacementGroup, PlacementGroups};
pub use self::node::{NodePlacement, PlacementState, Role};
pub use self::ranking::NODES_PER_SLICE;
use self::ranking::{rank, spread};
pub use self::reassignment::Reassignments;
use self::substitutes::first_three;
use crate::range::slots::{SLOTS, Slot, Slots};

/// The present layout of the cluster.
pub(crate) type Layouts = watch::Receiver<Arc<Layout>>;

/// For each role, all nodes that take it, the most wanted first.
type Rankings = [Vec<NodeId>; Role::ALL.len()];

/// Says for each group which nodes have its replicas. It is computed from the list of
/// members.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Layout {
    placements: Vec<NodePlacement>,
    slots_per_slice: usize,
    /// For each role and slice, all nodes that take the role. The first three should have it.
    rankings: [Vec<Vec<NodeId>>; Role::ALL.len()],
    /// Those of the slots that have a substitute.
    reassigned: BTreeMap<Slot, Rankings>,
    /// Those of the separated tenants.
    separated: BTreeMap<TenantId, Rankings>,
}

impl Layout {
    /// `placements` are all nodes of the cluster.
    pub fn new(placements: Vec<NodePlacement>) -> Self {
        let common = || placements.iter().filter(|one| one.dedicated_to.is_none());
        let slices = match common().filter(|one| one.is_permanent_member()).count() {
            0..=NODES_PER_SLICE => 1,
            nodes => nodes.next_power_of_two().min(SLOTS),
        };
        let rankings = Role::ALL.map(|role| {
            let nodes = common().filter(|placement| placement.takes(role));
            rank(
                &nodes.map(NodePlacement::candidate).collect::<Vec<_>>(),
                slices,
            )
        });
        let mut layout = Self {
            placements,
            slots_per_slice: SLOTS / slices,
            rankings,
            reassigned: BTreeMap::new(),
            separated: BTreeMap::new(),
        };
        layout.reassigned = layout.rank_reassigned();
        let tenants = layout.placements.iter().filter_map(|one| one.dedicated_to);
        let ranked = |tenant| (tenant, Role::ALL.map(|role| layout.rank_for(tenant, role)));
        layout.separated = tenants.map(ranked).collect();
        layout
    }

    /// A tenant's dedicated nodes, and then the nodes of its slice. The first three are in different zones if possible.
    fn rank_for(&self, tenant: TenantId, role: Role) -> Vec<NodeId> {
        let is_own = |one: &&NodePlacement| one.dedicated_to == Some(tenant) && one.takes(role);
        let mut nodes = Vec::from_iter(self.placements.iter().filter(is_own));
        nodes.sort_by_key(|one| one.node);
        let of_slice = self.ranking(role, Slot::of(tenant).into()).iter();
        nodes.extend(of_slice.filter_map(|node| self.placement(*node)));
        let first = spread(&Vec::from_iter(nodes.iter().map(|one| one.candidate())));
        let rest = nodes
            .iter()
            .map(|one| one.node)
            .filter(|node| !first.contains(node));
        first.iter().copied().chain(rest).collect()
    }

    /// The group with which a tenant moves.
    pub fn group_of(&self, tenant: TenantId) -> PlacementGroup {
        match self.separated.contains_key(&tenant) {
            true => PlacementGroup::Separated(tenant),
            false => PlacementGroup::Slot(Slot::of(tenant)),
        }
    }

    /// The tenants that have a dedicated node, or have had one.
    pub fn separated_tenants(&self) -> impl Iterator<Item = TenantId> {
        self.separated.keys().copied()
    }

    /// All groups.
    pub fn groups(&self) -> impl Iterator<Item = PlacementGroup> {
        let separated = self.separated_tenants();
        Slot::all()
            .map(PlacementGroup::Slot)
            .chain(separated.map(PlacementGroup::Separated))
    }

    /// The groups for which something is so.
    pub fn groups_where(&self, is_so: impl Fn(PlacementGroup) -> bool) -> PlacementGroups {
        let slots: Slots = Slot::all().filter(|slot| is_so((*slot).into())).collect();
        let tenants = || self.separated_tenants();
        let with_separated: Slots = tenants().map(Slot::of).collect();
        let found = tenants().filter(|tenant| is_so(PlacementGroup::Separated(*tenant)));
        let separated = (slots & !with_separated) | found.map(Slot::of).collect();
        PlacementGroups { slots, separated }
    }

    /// Whether a node is ready for all groups that it should have. One without a disk has to be for all.
    pub fn is_ready(&self, placement: &NodePlacement) -> bool {
        let is_wanted =
            |group: &_| placement.is_active_ephemeral() || self.should_have(placement, *group);
        let mut wanted = self.groups().filter(is_wanted);
        wanted.all(|group| placement.is_reachable && placement.ready.contains(group))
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

    /// Whether no member that answers is ready for a group, as when its ranges have no quorum.
    pub fn is_out_of_reach(&self, group: impl Into<PlacementGroup>) -> bool {
        let group = group.into();
        !self
            .permanent_members()
            .any(|one| one.is_reachable && one.ready.contains(group))
    }

    /// How many nodes that answer serve devices. They share the rates of each tenant.
    pub fn count_device_nodes(&self) -> NonZeroU32 {
        let serves = |one: &&NodePlacement| {
            one.is_reachable
                && one.state == PlacementState::Active
                && one.roles.contains(&Role::Devices)
        };
        let count = u32::try_from(self.placements.iter().filter(serves).count());
        count
            .ok()
            .and_then(NonZeroU32::new)
            .unwrap_or(NonZeroU32::MIN)
    }

    /// One node of the cluster.
    pub fn placement(&self, node: NodeId) -> Option<&NodePlacement> {
        self.placements
            .iter()
            .find(|placement| placement.node == node)
    }

    /// Whether a node should have the replicas of a group. One role is enough for those of all stores that it
    /// [keeps](NodePlacement::keeps): so one node can back up, bill and list all that a tenant has stored.
    pub fn should_have(&self, placement: &NodePlacement, group: impl Into<PlacementGroup>) -> bool {
        let group = group.into();
        let is_chosen = |role: &Role| self.chosen(*role, group).contains(&placement.node);
        // A dedicated node beyond the first three is a spare.
        let is_dedicated = placement.state == PlacementState::Active
            && placement.dedicated_to.map(PlacementGroup::Separated) == Some(group);
        is_dedicated || Role::STORES.iter().any(is_chosen)
    }

    /// Whether both want every slot on the same nodes.
    pub(crate) fn has_same_rankings(&self, other: &Self) -> bool {
        self.rankings == other.rankings && self.reassigned == other.reassigned
    }

    pub(crate) const fn slots_per_slice(&self) -> usize {
        self.slots_per_slice
    }

    /// The number of a slot's slice.
    pub(crate) fn slice_of(&self, slot: Slot) -> usize {
        usize::from(slot.0) / self.slots_per_slice
    }

    /// Where a range with these slots has to be split, because they belong to several slices, or have different substitutes.
    pub(crate) fn boundary_within(&self, slots: Slots) -> Option<Slot> {
        let is_boundary = |(before, slot): &(Slot, Slot)| {
            usize::from(slot.0).is_multiple_of(self.slots_per_slice)
                || self.reassigned.get(before) != self.reassigned.get(slot)
        };
        let neighbours = slots.iter().zip(slots.iter().skip(1));
        let boundaries: Vec<_> = neighbours.filter(is_boundary).collect();
        boundaries.get(boundaries.len() / 2).map(|(_, slot)| *slot)
    }

    /// Up to three of the nodes that take a role and are able: the most wanted for this group, in different zones if possible.
    pub(crate) fn choose_among(
        &self,
        role: Role,
        group: PlacementGroup,
        is_able: impl Fn(&NodePlacement) -> bool,
    ) -> Vec<NodeId> {
        let ranked = self.ranking(role, group).iter();
        let able =
            ranked.filter_map(|node| self.placement(*node).filter(|placement| is_able(placement)));
        spread(&able.map(NodePlacement::candidate).collect::<Vec<_>>())
    }

    /// All nodes that take a role, the most wanted for this group first.
    fn ranking(&self, role: Role, group: PlacementGroup) -> &[NodeId] {
        if let PlacementGroup::Separated(tenant) = group
            && let Some(own) = self.separated.get(&tenant)
        {
            return &own[role as usize];
        }
        match self.reassigned.get(&group.slot()) {
            Some(rankings) => &rankings[role as usize],
            None => self.slice_ranking(role, group.slot()),
        }
    }

    /// The same without any exception.
    fn slice_ranking(&self, role: Role, slot: Slot) -> &[NodeId] {
        &self.rankings[role as usize][self.slice_of(slot)]
    }

    fn chosen(&self, role: Role, group: PlacementGroup) -> &[NodeId] {
        first_three(self.ranking(role, group))
    }
}

impl Default for Layout {
    /// No node is known.
    fn default() -> Self {
        Self::new(Vec::new())
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn sliced(nodes: impl IntoIterator<Item = u64>) -> Layout {
        let placements = nodes.into_iter().map(NodeId).map(NodePlacement::active);
        Layout::new(placements.collect())
    }

    fn holders(layout: &Layout, group: impl Into<PlacementGroup> + Copy) -> Vec<NodeId> {
        let placements = layout.placements().iter();
        placements
            .filter(|one| layout.should_have(one, group))
            .map(|one| one.node)
            .collect()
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
                prop_assert_eq!(holders(&layout, slot).len(), NODES_PER_SLICE);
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
    fn dedicated_nodes_take_their_tenant_and_change_nothing_for_others() {
        let (tenant, before) = (TenantId::from_bytes([7; 16]), sliced(1..=4));
        let dedicated = |node| NodePlacement {
            dedicated_to: Some(tenant),
            ready: PlacementGroups {
                slots: Slots::NONE,
                separated: Slots::from_iter([Slot(7)]),
            },
            ..NodePlacement::active(NodeId(node))
        };
        for own in 1..=4 {
            let placements = before
                .placements()
                .iter()
                .cloned()
                .chain((11..11 + own).map(dedicated));
            let layout = Layout::new(placements.collect());
            let voters = layout.chosen(Role::Inbox, layout.group_of(tenant));
            let of_own = voters.iter().filter(|node| node.0 > 10).count();
            assert_eq!((voters.len(), of_own as u64), (3, own.min(3)));
            assert!(Slot::all().all(|slot| holders(&layout, slot) == holders(&before, slot)));
            assert_eq!(slots_of(&layout, &dedicated(11)), Slots::NONE);
            assert!(layout.is_ready(&dedicated(10 + own)));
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
    fn a_slot_is_out_of_reach_when_no_node_that_answers_is_ready_for_it() {
        let mut layout = sliced(1..=4);
        for one in &mut layout.placements[1..] {
            one.ready = PlacementGroups::NONE;
        }
        assert!(!layout.is_out_of_reach(Slot(7)));
        layout.placements[0].is_reachable = false;
        assert!(layout.is_out_of_reach(Slot(7)));
    }
}
