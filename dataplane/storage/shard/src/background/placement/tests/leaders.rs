//! Who leads the ranges.

use super::*;

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    /// A cluster that has shrunk has several ranges in each slice.
    #[test]
    fn no_node_leads_more_than_its_share_of_each_store(
        nodes in prop::collection::btree_set(any::<u64>(), 3..=12),
        halvings in 0..2,
    ) {
        let count = nodes.len().next_power_of_two() << halvings;
        let founder = [*nodes.first().unwrap()];
        let ranges = [StoreKind::Dist, StoreKind::Inbox].map(|kind| {
            let starts = (0..=255).step_by(256 / count);
            starts.map(move |start| ShardStatus { kind, ..range(start, &founder, &[]) })
        });
        let mut cluster = Cluster {
            ranges: ranges.into_iter().flatten().collect(),
            placements: nodes.iter().copied().map(active).collect(),
        };
        cluster.settle();
        for of_store in cluster.ranges.chunks(count) {
            for node in &nodes {
                let led = of_store.iter().filter(|range| range.leader == Some(NodeId(*node)));
                prop_assert!(led.count() <= count.div_ceil(nodes.len()));
            }
        }
    }
}

#[test]
fn a_node_that_may_not_lead_gives_up_only_its_own_ranges_and_gets_them_back() {
    let mut cluster = ranges_of_first(6, StoreKind::Inbox);
    let mut leaders_if = |may_lead| {
        cluster.placements[0].may_lead = may_lead;
        cluster.settle();
        Vec::from_iter(cluster.ranges.iter().map(|range| range.leader.unwrap().0))
    };
    let (before, meanwhile) = (leaders_if(true), leaders_if(false));
    let mut pairs = before.iter().zip(&meanwhile);
    assert!(pairs.all(|(before, now)| (before == now) == (*before != 1)));
    assert_eq!(meanwhile.iter().filter(|node| **node == 2).count(), 3);
    assert_eq!(leaders_if(true), before);
}

#[test]
fn a_node_of_the_last_release_gets_no_range_that_it_would_hand_back() {
    let mut cluster = ranges_of_first(3, StoreKind::Inbox);
    cluster.placements[2].is_of_last_release = true;
    cluster.settle();
    let leads = [1, 2, 3].map(|node| cluster.leads(NodeId(node), &[1, 2, 3].map(NodeId)));
    assert_eq!(leads, [2, 1, 0]);
}

/// Three nodes, of which the first leads all ranges.
fn ranges_of_first(count: u8, kind: StoreKind) -> Cluster {
    let of_kind = |start| ShardStatus {
        kind,
        ..range(start, &[1, 2, 3], &[])
    };
    Cluster {
        ranges: (0..count).map(of_kind).collect(),
        placements: (1..=3).map(active).collect(),
    }
}

#[test]
fn leaders_are_not_balanced_while_a_voter_stops_or_starts() {
    let mut cluster = ranges_of_first(4, StoreKind::Inbox);
    cluster.placements[2].ready = PlacementGroups::NONE;
    for (is_reachable, leads) in [(true, 4), (false, 2)] {
        cluster.placements[2].is_reachable = is_reachable;
        cluster.settle();
        assert_eq!(cluster.leads(NodeId(1), &[1, 2, 3].map(NodeId)), leads);
    }
}

#[test]
fn a_chosen_leader_keeps_its_ranges_unless_it_is_not_fit_to_lead() {
    let mut cluster = one_range((1..=3).map(active).collect());
    cluster.ranges[0].is_chosen_leader = true;
    cluster.ranges = vec![cluster.ranges[0].clone(); 3];
    for (may_lead, leads) in [(true, 3), (false, 0)] {
        cluster.placements[0].may_lead = may_lead;
        cluster.settle();
        assert_eq!(cluster.leads(NodeId(1), &[1, 2, 3].map(NodeId)), leads);
    }
}

#[test]
fn the_leader_of_routes_stays_while_a_voter_is_down() {
    let mut cluster = ranges_of_first(3, StoreKind::Dist);
    for (is_reachable, leads) in [(false, 3), (true, 1)] {
        cluster.placements[2].is_reachable = is_reachable;
        cluster.settle();
        assert_eq!(cluster.leads(NodeId(1), &[1, 2, 3].map(NodeId)), leads);
    }
}

#[test]
fn a_leader_of_routes_with_a_bad_disk_hands_over_also_while_a_voter_is_behind() {
    let mut cluster = one_range((1..=3).map(active).collect());
    cluster.ranges[0].kind = StoreKind::Dist;
    cluster.placements[0].may_lead = false;
    cluster.placements[2].is_reachable = false;
    cluster.settle();
    assert_eq!(cluster.leads(NodeId(2), &[1, 2, 3].map(NodeId)), 1);
}
