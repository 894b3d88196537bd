//! The rule, on ranges whose changes succeed at once.

mod leaders;

use bytes::Bytes;
use proptest::prelude::*;
use tessera_tenancy::TenantId;

use super::*;
use crate::{Members, PlacementGroups, ShardId};

/// Rounds after which nothing may change any more.
const ROUNDS_MAX: usize = 100;

#[derive(Debug, Clone)]
struct Cluster {
    ranges: Vec<ShardStatus>,
    placements: Vec<NodePlacement>,
}

/// The first voter leads.
fn range(start: u8, voters: &[u64], learners: &[u64]) -> ShardStatus {
    let ids = |nodes: &[u64]| {
        let ids: BTreeSet<_> = nodes.iter().copied().map(NodeId).collect();
        ids.into_iter().collect()
    };
    ShardStatus {
        id: ShardId::from_u64(start.into()),
        kind: StoreKind::Inbox,
        is_chosen_leader: false,
        has_joined: true,
        lag: crate::Lag::CaughtUp,
        term: 1,
        leader: voters.first().copied().map(NodeId),
        is_leader: true,
        last: None,
        committed: None,
        applied: None,
        purged: None,
        members: Members {
            voters: ids(voters),
            learners: ids(learners),
        },
        caught_up: Vec::new(),
        epoch: 1,
        start: Bytes::copy_from_slice(&[start]),
        end: Some(Bytes::copy_from_slice(&[start, 1])),
        live_bytes: None,
    }
}

fn active(node: u64) -> NodePlacement {
    NodePlacement::active(NodeId(node))
}

fn is_able(placement: &NodePlacement) -> bool {
    placement.takes(Role::Inbox)
}

impl Cluster {
    /// Every leader takes a step for each of its ranges. Returns whether there was one.
    fn take_steps(&mut self) -> bool {
        self.catch_up();
        let (before, layout) = (self.ranges.clone(), self.layout());
        let mut handed_over = BTreeSet::new();
        let mut has_changed = false;
        let mut children = Vec::new();
        for range in &mut self.ranges {
            let is_seen = |other: &&ShardStatus| other.members.contains(range.leader.unwrap());
            let seen: Vec<_> = before.iter().filter(is_seen).cloned().collect();
            let Some(step) = next_step(range, &seen, &layout) else {
                continue;
            };
            has_changed = true;
            if matches!(step, Step::HandOver(_)) && !handed_over.insert(range.leader) {
                continue;
            }
            if let Step::Separate(key) = step {
                let start = Bytes::copy_from_slice(&key);
                children.push(ShardStatus {
                    start: start.clone(),
                    ..range.clone()
                });
                range.end = Some(start);
                continue;
            }
            take(range, step);
        }
        self.ranges.extend(children);
        has_changed
    }

    fn layout(&self) -> Layout {
        Layout::new(self.placements.clone())
    }

    fn catch_up(&mut self) {
        let able = self.able();
        for range in &mut self.ranges {
            // A learner that leads and cannot hand over is replaced by an election in the end.
            let voters = &range.members.voters;
            if !voters.contains(&range.leader.unwrap())
                && !voters.iter().any(|voter| able.contains(voter))
            {
                range.leader = voters.first().copied();
            }
            let members = [&range.members.voters[..], &range.members.learners].concat();
            let is_there = |node: &NodeId| {
                let mut placements = self.placements.iter();
                placements.any(|placement| placement.node == *node && placement.is_reachable)
            };
            let others = members
                .into_iter()
                .filter(|node| Some(*node) != range.leader);
            range.caught_up = others.filter(is_there).collect();
        }
    }

    fn settle(&mut self) {
        // A node hands over one range in each round.
        let has_settled = (0..ROUNDS_MAX + self.ranges.len()).any(|_| !self.take_steps());
        assert!(has_settled, "it goes on for ever: {self:?}");
    }

    /// The nodes that should vote, and answer.
    fn able(&self) -> BTreeSet<NodeId> {
        let able = self.placements.iter();
        let able = able.filter(|placement| is_able(placement) && placement.is_reachable);
        able.map(|placement| placement.node).collect()
    }

    /// In how many zones these nodes are.
    fn zones_of<'a>(&self, nodes: impl Iterator<Item = &'a NodeId>) -> usize {
        let layout = self.layout();
        let zone = |node: &NodeId| layout.placement(*node).unwrap().zone.clone().ok_or(*node);
        nodes.map(zone).collect::<BTreeSet<_>>().len()
    }

    fn leads(&self, node: NodeId, voters: &[NodeId]) -> usize {
        let led = self
            .ranges
            .iter()
            .filter(|range| range.members.voters == voters);
        led.filter(|range| range.leader == Some(node)).count()
    }

    fn assert_placed(&self) {
        let (able, layout) = (self.able(), self.layout());
        for range in &self.ranges {
            let Members { voters, learners } = &range.members;
            assert!(layout.is_placed(range));
            for placement in &self.placements {
                let is_member =
                    voters.contains(&placement.node) || learners.contains(&placement.node);
                if layout.should_have(placement, Slot::of_key(&range.start)) {
                    assert!(
                        is_member || !placement.is_reachable,
                        "{placement:?} has no replica"
                    );
                } else {
                    assert!(!learners.contains(&placement.node), "{placement:?} is left");
                }
            }
            if able.len() >= NODES_PER_SLICE {
                assert_eq!(voters.len(), NODES_PER_SLICE);
                let all_able = self
                    .placements
                    .iter()
                    .filter(|placement| is_able(placement));
                let all_able: BTreeSet<_> = all_able.map(|placement| placement.node).collect();
                assert!(voters.iter().all(|voter| all_able.contains(voter)));
                let possible = self.zones_of(able.iter().chain(voters));
                assert_eq!(self.zones_of(voters.iter()), possible.min(NODES_PER_SLICE));
            }
        }
    }
}

fn take(range: &mut ShardStatus, step: Step) {
    let Members { voters, learners } = &mut range.members;
    match step {
        Step::Separate(_) => panic!("a split changes the list of ranges"),
        Step::Split(slot) => panic!("a range within one slot is split at {slot:?}"),
        Step::Forget(node) => panic!("node {node} is forgotten although it is in the layout"),
        Step::AddLearner(node) => {
            assert!(!voters.contains(&node) && !learners.contains(&node));
            learners.push(node);
        }
        Step::SetVoters(wanted) => {
            let is_fewer = wanted.len() < voters.len().min(NODES_PER_SLICE);
            assert!(!is_fewer && wanted.len() != 2, "{voters:?} -> {wanted:?}");
            learners.append(voters);
            assert!(
                wanted
                    .iter()
                    .all(|node| range.caught_up.contains(node) || learners.contains(node))
            );
            learners.retain(|node| !wanted.contains(node));
            *voters = wanted.into_iter().collect();
        }
        Step::Remove(node) => {
            assert!(learners.contains(&node) && range.leader != Some(node));
            learners.retain(|learner| *learner != node);
        }
        Step::HandOver(node) => {
            assert!(voters.contains(&node) && range.caught_up.contains(&node));
            range.leader = Some(node);
        }
    }
}

fn any_placement(node: u64) -> impl Strategy<Value = NodePlacement> {
    let state = prop_oneof![
        6 => Just(PlacementState::Active),
        1 => Just(PlacementState::Leaving),
        1 => Just(PlacementState::Removed),
    ];
    let (is_reachable, may_vote) = (prop::bool::weighted(0.8), prop::bool::weighted(0.8));
    let zone = prop::option::of("[a-d]".prop_map(|name| name.parse().unwrap()));
    (state, is_reachable, may_vote, zone).prop_map(move |(state, is_reachable, may_vote, zone)| {
        NodePlacement {
            zone,
            state,
            is_reachable,
            roles: if may_vote {
                Role::ALL.to_vec()
            } else {
                Vec::new()
            },
            ..active(node)
        }
    })
}

fn any_range() -> impl Strategy<Value = ShardStatus> {
    let members = Just((1..=7).collect::<Vec<u64>>()).prop_shuffle();
    (any::<u8>(), members, 1usize..=5, 0usize..=2).prop_map(|(start, nodes, voters, learners)| {
        let (voters, others) = nodes.split_at(voters);
        range(start, voters, &others[..learners])
    })
}

fn any_cluster() -> impl Strategy<Value = Cluster> {
    let placements: Vec<_> = (1..=7).map(any_placement).collect();
    let ranges = prop::collection::vec(any_range(), 1..20);
    (ranges, placements).prop_map(|(ranges, placements)| Cluster { ranges, placements })
}

proptest! {
    /// `take` checks that no range ever gets two voters, or fewer than it has.
    #[test]
    fn the_steps_lead_to_the_wanted_members_from_any_start(cluster in any_cluster()) {
        let mut cluster = cluster;
        cluster.settle();
        cluster.assert_placed();
    }

    #[test]
    fn the_steps_continue_when_the_nodes_change_on_the_way(
        cluster in any_cluster(),
        changes in prop::collection::vec((1u64..=7).prop_flat_map(any_placement), 1..10),
    ) {
        let mut cluster = cluster;
        for placement in changes {
            cluster.take_steps();
            let at = cluster.placements.iter().position(|old| old.node == placement.node);
            cluster.placements[at.unwrap()] = placement;
        }
        cluster.settle();
        cluster.assert_placed();
    }
}

#[test]
fn with_two_nodes_the_first_votes_alone_until_it_leaves() {
    let mut cluster = Cluster {
        ranges: (0..8).map(|start| range(start * 32, &[5], &[])).collect(),
        placements: vec![active(4), active(5)],
    };
    cluster.settle();
    for range in &cluster.ranges {
        assert_eq!(range.members.voters, [NodeId(5)]);
        assert_eq!(range.members.learners, [NodeId(4)]);
    }
    cluster.placements[1].state = PlacementState::Leaving;
    cluster.settle();
    for range in &cluster.ranges {
        assert_eq!(range.members.voters, [NodeId(4)]);
        assert_eq!(range.members.learners, []);
    }
}

#[test]
fn each_node_votes_for_about_as_many_ranges_as_the_others() {
    let mut cluster = Cluster {
        ranges: (0..=255).map(|start| range(start, &[1], &[])).collect(),
        placements: (1..=8).map(active).collect(),
    };
    cluster.settle();
    for node in (1..=8).map(NodeId) {
        let votes = |range: &&ShardStatus| range.members.voters.contains(&node);
        let voted = cluster.ranges.iter().filter(votes).count();
        assert!(
            (70..=122).contains(&voted),
            "{node} votes for {voted} of 256"
        );
    }
}

#[test]
fn a_voter_that_is_down_is_replaced_only_when_it_should_not_vote() {
    let mut cluster = Cluster {
        ranges: vec![range(0, &[1], &[])],
        placements: (1..=4).map(active).collect(),
    };
    cluster.settle();
    let before = cluster.ranges[0].members.clone();
    let leader = cluster.ranges[0].leader;
    let down = before.voters.iter().find(|voter| Some(**voter) != leader);
    let down = *down.unwrap();
    let at = cluster
        .placements
        .iter()
        .position(|placement| placement.node == down);
    let at = at.unwrap();
    cluster.placements[at].is_reachable = false;
    cluster.settle();
    assert_eq!(cluster.ranges[0].members, before);
    cluster.placements[at].roles.clear();
    cluster.settle();
    assert!(!cluster.ranges[0].members.voters.contains(&down));
    assert_eq!(cluster.ranges[0].members.voters.len(), NODES_PER_SLICE);
}

#[test]
fn a_voter_keeps_its_zone_in_the_range_while_its_successor_does_not_answer() {
    let in_zone = |node: u64| NodePlacement {
        zone: Some((node % 3).to_string().parse().unwrap()),
        is_reachable: node != 6,
        ..active(node)
    };
    let mut cluster = Cluster {
        ranges: (0..8)
            .map(|start| range(start * 32, &[1, 2, 3], &[]))
            .collect(),
        placements: (1..=6).map(in_zone).collect(),
    };
    cluster.settle();
    for range in &cluster.ranges {
        assert_eq!(cluster.zones_of(range.members.voters.iter()), 3);
        assert!(range.members.voters.contains(&NodeId(3)));
    }
}

fn one_range(placements: Vec<NodePlacement>) -> Cluster {
    let ranges = vec![range(0, &[1, 2, 3], &[])];
    Cluster { ranges, placements }
}

#[test]
fn nodes_vote_only_in_their_roles_and_those_with_only_devices_have_no_replica() {
    let with_role = |node| NodePlacement {
        roles: vec![if node <= 3 {
            Role::Devices
        } else {
            Role::Inbox
        }],
        ..active(node)
    };
    let mut cluster = one_range((1..=6).map(with_role).collect());
    cluster.settle();
    let Members { voters, learners } = &cluster.ranges[0].members;
    assert_eq!(voters, &[4, 5, 6].map(NodeId));
    assert_eq!(learners, &[]);
}

#[test]
fn a_learner_that_leads_gets_its_vote_back_when_it_is_wanted_again() {
    let mut cluster = one_range((1..=4).map(active).collect());
    cluster.placements[3].state = PlacementState::Leaving;
    cluster.ranges[0] = ShardStatus {
        leader: Some(NodeId(1)),
        ..range(0, &[2, 3, 4], &[1])
    };
    cluster.settle();
    assert_eq!(cluster.ranges[0].members.voters, [1, 2, 3].map(NodeId));
}

#[test]
fn a_tenant_gets_a_range_of_its_own_that_moves_to_its_dedicated_nodes_and_back() {
    let tenant = TenantId::from_bytes([7; 16]);
    let dedicated = |node| NodePlacement {
        dedicated_to: Some(tenant),
        ..active(node)
    };
    let mut cluster = one_range((1..=3).map(active).chain((4..=6).map(dedicated)).collect());
    (cluster.ranges[0].start, cluster.ranges[0].end) = (Bytes::new(), None);
    let members = |cluster: &Cluster, has_tenant: bool| {
        let ranges = cluster
            .ranges
            .iter()
            .filter(|range| range.has(tenant) == has_tenant);
        Vec::from_iter(
            ranges.map(|range| (range.members.voters.clone(), range.members.learners.len())),
        )
    };
    let (common, own) = (
        [1, 2, 3].map(NodeId).to_vec(),
        [4, 5, 6].map(NodeId).to_vec(),
    );
    cluster.settle();
    assert_eq!(members(&cluster, true), [(own, 0)]);
    assert_eq!(
        members(&cluster, false),
        [(common.clone(), 0), (common.clone(), 0)]
    );

    // The common nodes are ready for all other tenants of the slot.
    let layout = cluster.layout();
    let others = cluster.ranges.iter().filter(|range| !range.has(tenant));
    let ready = layout.groups_ready_in(&Vec::from_iter(others.map(Into::into)));
    assert!(ready.contains(Slot::of(tenant)) && !ready.contains(layout.group_of(tenant)));

    for placement in &mut cluster.placements[3..] {
        placement.state = PlacementState::Leaving;
    }
    cluster.settle();
    assert_eq!(members(&cluster, true), [(common, 0)]);
}

#[test]
fn a_node_keeps_no_replica_of_a_store_whose_role_it_lacks() {
    let mut placements = Vec::from_iter((1..=5).map(active));
    for placement in &mut placements[3..] {
        placement.roles = vec![Role::Devices, Role::Retain];
    }
    for placement in &mut placements[..3] {
        placement.roles = vec![Role::Inbox];
    }
    let mut cluster = one_range(placements);
    cluster.ranges[0].members.learners = vec![NodeId(4)];
    cluster.settle();
    let Members { voters, learners } = &cluster.ranges[0].members;
    assert_eq!(
        (&voters[..], &learners[..]),
        (&[1, 2, 3].map(NodeId)[..], &[][..])
    );
}

#[test]
fn a_replica_stays_while_its_node_runs_the_last_release_and_may_serve_devices_with_it() {
    let mut cluster = one_range((1..=4).map(active).collect());
    cluster.placements[0].state = PlacementState::Leaving;
    for (is_of_last_release, learners) in [(true, &[NodeId(1)][..]), (false, &[])] {
        cluster.placements[0].is_of_last_release = is_of_last_release;
        cluster.settle();
        assert_eq!(cluster.ranges[0].members.learners, learners);
    }
}
