//! The rule, on clusters whose ranges move at once.

use std::collections::BTreeSet;

use proptest::prelude::*;

use super::plan::PRESSURE_MAX;
use super::*;
use crate::layout::{PlacementState, Role};
use crate::range::slots::{SLOTS, Slot};

const BUSY: Weight = Weight {
    load: 10_000,
    bytes: 0,
};
const LARGE: Weight = Weight {
    load: 0,
    bytes: 10 << 30,
};

#[derive(Debug, Clone)]
struct Cluster {
    placements: Vec<NodePlacement>,
    slots: Vec<Weight>,
    full: Vec<NodeId>,
}

impl Cluster {
    /// So many nodes for stores, in so many zones.
    fn new(nodes: u64, zones: u64) -> Self {
        let placement = |node: u64| NodePlacement {
            roles: Role::STORES.to_vec(),
            zone: node
                .checked_rem(zones)
                .map(|zone| zone.to_string().parse().unwrap()),
            ..NodePlacement::active(NodeId(node))
        };
        Self {
            placements: (0..nodes).map(placement).collect(),
            slots: vec![Weight::default(); SLOTS],
            full: Vec::new(),
        }
    }

    /// Six nodes, on which these slots have a weight. The first 32 slots are one slice.
    fn with(weight: Weight, slots: &[usize]) -> Self {
        let mut cluster = Self::new(6, 3);
        slots.iter().for_each(|slot| cluster.slots[*slot] = weight);
        cluster
    }

    fn layout(&self) -> Layout {
        Layout::new(self.placements.clone())
    }

    fn plan<T>(&self, ask: impl FnOnce(&Planner<'_>, &[WeightedNode<'_>]) -> T) -> T {
        let layout = self.layout();
        let peers = layout.placements().iter().filter(|one| one.is_peer_of(one));
        let peers = Vec::from_iter(peers.map(|one| {
            let has_room = !self.full.contains(&one.node);
            WeightedNode::new(&layout, one, has_room, self.slots.iter().copied())
        }));
        ask(
            &Planner::new(&layout, &peers, Rebalancing::default()),
            &peers,
        )
    }

    fn pressure_max(&self) -> u64 {
        self.plan(|planner, peers| {
            let pressures = peers.iter().map(|peer| planner.pressure(peer.total));
            pressures.max().unwrap()
        })
    }

    /// Lets the nodes take turns until none changes anything. Returns how many changes there were.
    fn settle(&mut self) -> usize {
        for changes in 0..100 {
            let next = self.plan(|planner, _| {
                let mut owners = self.placements.iter().enumerate();
                owners.find_map(|(at, one)| Some((at, planner.next_reassignments(one.node)?)))
            });
            let Some((at, next)) = next else {
                return changes;
            };
            let before = self.pressure_max();
            self.placements[at].reassignments = next;
            assert!(self.pressure_max() <= before);
        }
        panic!("the moves do not end");
    }
}

#[test]
fn two_heavy_slots_of_one_slice_get_different_nodes_with_one_move_for_each_copy() {
    for weight in [BUSY, LARGE] {
        let mut cluster = Cluster::with(weight, &[0, 8]);
        assert_eq!(cluster.pressure_max(), 2_000);
        assert_eq!((cluster.settle(), cluster.pressure_max()), (3, 1_000));
    }
}

#[test]
fn nothing_moves_if_it_would_not_help_or_the_cluster_is_almost_idle_and_empty() {
    let light = Weight {
        load: 250,
        bytes: 100 << 20,
    };
    for (weight, slots) in [(BUSY, &[0][..]), (LARGE, &[0, 7]), (light, &[0, 8])] {
        assert_eq!(Cluster::with(weight, slots).settle(), 0, "{slots:?}");
    }
}

#[test]
fn slots_stay_when_their_load_ends_and_return_when_their_substitute_has_too_much() {
    let mut cluster = Cluster::with(BUSY, &[0, 8]);
    cluster.settle();
    let moved = cluster.layout();
    cluster.slots.fill(Weight::default());
    assert_eq!(cluster.settle(), 0);

    // Each substitute has one of the two slots. It gets as much load again in a slot that it owns.
    let (substitute, owned) = (moved.placements().iter())
        .filter(|one| moved.holder(one.node, Slot(0)).is_none())
        .find_map(|one| {
            let is_owned = |slot: &Slot| moved.holder(one.node, *slot).is_some();
            Some((one, Slot::all().find(is_owned)?))
        })
        .unwrap();
    let taken = [Slot(0), Slot(8)].into_iter();
    let taken = Vec::from_iter(taken.filter(|slot| moved.should_have(substitute, *slot)));
    for slot in [owned, taken[0]] {
        cluster.slots[usize::from(slot.0)] = BUSY;
    }
    assert!(cluster.settle() > 0 && cluster.pressure_max() <= PRESSURE_MAX);
}

#[test]
fn a_node_with_a_full_disk_gets_nothing_and_nodes_with_devices_take_part_too() {
    let mut cluster = Cluster::with(BUSY, &[0, 8]);
    cluster.full = (0..6).map(NodeId).collect();
    assert_eq!(cluster.settle(), 0);
    let with_devices = NodePlacement::active(NodeId(9));
    assert!(with_devices.is_peer_of(&with_devices));
}

#[test]
fn a_reassignment_is_dropped_when_its_substitute_leaves() {
    let mut cluster = Cluster::with(BUSY, &[0, 8]);
    cluster.settle();
    cluster.slots.fill(Weight::default());
    let owners = |cluster: &Cluster| {
        let placements = cluster.placements.iter();
        Vec::from_iter(placements.map(|one| !one.reassignments.is_empty()))
    };
    for (at, _) in owners(&cluster).iter().enumerate().filter(|(_, is)| !**is) {
        cluster.placements[at].state = PlacementState::Leaving;
    }
    assert_eq!((cluster.settle(), owners(&cluster)), (3, vec![false; 6]));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(16))]

    #[test]
    fn the_moves_end_and_keep_every_slot_in_its_zones_and_the_ranges_bounded(
        nodes in 4..10u64,
        zones in 0..5u64,
        heavy in prop::collection::vec((0..SLOTS, 0..20_000u64, 0..(20u64 << 30)), 1..12),
    ) {
        let mut cluster = Cluster::new(nodes, zones);
        for (slot, load, bytes) in heavy {
            cluster.slots[slot] = Weight { load, bytes };
        }
        let before = cluster.layout();
        cluster.settle();
        let after = cluster.layout();
        let nodes_and_zones = |layout: &Layout, slot: Slot| {
            let holders = layout.placements().iter().filter(|one| layout.should_have(one, slot));
            let zones = Vec::from_iter(holders.map(|one| one.zone.clone().ok_or(one.node)));
            (zones.len(), BTreeSet::from_iter(zones).len())
        };
        for slot in Slot::all() {
            prop_assert_eq!(nodes_and_zones(&after, slot), nodes_and_zones(&before, slot));
        }
        let quarter = after.slots_per_slice() / 4;
        for slots in Vec::from_iter(Slot::all()).chunks(quarter) {
            prop_assert_eq!(after.boundary_within(slots.iter().copied().collect()), None);
        }
    }
}
