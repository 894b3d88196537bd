use tessera_tenancy::{Incarnation, NodeProfile};

use super::*;

const TIMELINE: TimelineId = TimelineId::from_bytes([7; 16]);
const FIRST: ClusterId = ClusterId::from_bytes([1; 16]);
const SECOND: ClusterId = ClusterId::from_bytes([2; 16]);

fn ids(nodes: &[u64]) -> BTreeSet<NodeId> {
    nodes.iter().copied().map(NodeId).collect()
}

/// Of the first of these members, which is new.
fn check_in(cluster: ClusterId, members: &[u64]) -> CheckIn {
    CheckIn {
        nonce: String::new(),
        node: NodeId(members[0]),
        incarnation: Incarnation(1),
        profile: NodeProfile {
            cluster,
            server_keys: Vec::new(),
            push_keys: Vec::new(),
            problem: None,
            resources: None,
            level: None,
            lacks_quorum: false,
        },
        is_configured: false,
        accepted: None,
        members: ids(members),
        removed: BTreeSet::new(),
    }
}

fn seen(node: u64, cluster: Option<ClusterId>, silent_seconds: u64) -> Sighting {
    Sighting {
        node: NodeId(node),
        cluster,
        silent_for: Duration::from_secs(silent_seconds),
        regular_for: Duration::from_secs(600),
    }
}

fn decide(stored: Option<&Roster>, check_in: &CheckIn, sightings: &[Sighting]) -> Decision {
    Applicant {
        check_in,
        timeline: TIMELINE,
        sightings,
    }
    .decide(stored.cloned())
}

fn accepted(decision: Decision) -> Roster {
    assert_eq!(decision.refusal, None);
    decision.roster.unwrap()
}

/// Has the members 1, 2 and 3.
fn first_roster() -> Roster {
    accepted(decide(None, &check_in(FIRST, &[1, 2, 3]), &[]))
}

fn order(
    roster: &Roster,
    cluster: ClusterId,
    awaits_restore: bool,
    sightings: &[Sighting],
) -> Result<Roster, OrderRefused> {
    let order = ClusterOrder {
        cluster,
        awaits_restore,
    };
    Clusters::of(TIMELINE, Some(roster), sightings).carry_out(order, Some(roster.clone()), 0)
}

#[test]
fn a_second_cluster_is_accepted_only_by_an_order_after_the_first_was_silent_while_a_control_plane_listened()
 {
    let (roster, second) = (first_roster(), check_in(SECOND, &[9]));
    for (other, regular_seconds, is_accepted) in [
        (seen(2, Some(FIRST), 9), 600, false),
        (seen(2, None, 9), 600, false),
        (seen(2, Some(FIRST), 600), 9, false),
        (seen(2, Some(FIRST), 10), 10, true),
        // A third cluster is refused itself, and serves nobody.
        (seen(8, Some(ClusterId::from_bytes([3; 16])), 0), 10, true),
    ] {
        let applicant = Sighting {
            regular_for: Duration::from_secs(regular_seconds),
            ..seen(9, Some(SECOND), 0)
        };
        let sightings = [seen(1, Some(FIRST), 600), applicant, other];
        let decision = decide(Some(&roster), &second, &sightings);
        assert!(decision.refusal.is_some());
        assert_eq!(decision.roster.as_ref(), Some(&roster));
        let ordered = order(&roster, SECOND, false, &sightings);
        assert_eq!(ordered.is_ok(), is_accepted, "{other:?}");
    }
    let stopped = [seen(1, Some(FIRST), 600), seen(9, Some(SECOND), 600)];
    assert_eq!(
        order(&roster, SECOND, false, &stopped),
        Err(OrderRefused::NotWaiting(SECOND))
    );
}

#[test]
fn a_cluster_awaits_its_restore_until_a_further_order_and_never_again_after_that() {
    let sightings = [seen(1, Some(FIRST), 600), seen(9, Some(SECOND), 0)];
    let mut roster = first_roster();
    for (awaits_restore, expected) in [
        (true, (2, true)),
        (true, (2, true)),
        (false, (3, false)),
        (true, (3, false)),
    ] {
        roster = order(&roster, SECOND, awaits_restore, &sightings).unwrap();
        assert_eq!(
            (roster.accepted.generation, roster.accepted.awaits_restore),
            expected
        );
    }
}

#[test]
fn nodes_that_do_not_check_in_keep_a_new_cluster_out_but_not_their_own() {
    let former_version = [seen(1, None, 0), seen(2, None, 0)];
    assert!(
        decide(None, &check_in(SECOND, &[9]), &former_version)
            .refusal
            .is_some()
    );
    accepted(decide(None, &check_in(FIRST, &[3, 1, 2]), &former_version));
    let upgraded = CheckIn {
        is_configured: true,
        ..check_in(FIRST, &[1])
    };
    accepted(decide(None, &upgraded, &former_version));
}

#[test]
fn a_restored_database_learns_the_later_cluster_from_any_node() {
    let restored = first_roster();
    let later = order(&restored, SECOND, true, &[seen(9, Some(SECOND), 0)])
        .unwrap()
        .accepted;
    for stored in [Some(&restored), None] {
        for (cluster, node) in [(SECOND, 9), (FIRST, 1)] {
            let told = CheckIn {
                accepted: Some(later),
                is_configured: true,
                ..check_in(cluster, &[node])
            };
            let decision = decide(stored, &told, &[seen(1, Some(FIRST), 0)]);
            assert_eq!(decision.roster.unwrap().accepted, later);
            assert_eq!(decision.refusal.is_none(), cluster == SECOND);
        }
    }
    let timeline = TimelineId::from_bytes([8; 16]);
    let of_another_database = CheckIn {
        accepted: Some(AcceptedCluster { timeline, ..later }),
        ..check_in(SECOND, &[9])
    };
    assert_eq!(
        decide(Some(&restored), &of_another_database, &[]).roster,
        Some(restored)
    );
}

#[test]
fn nodes_that_a_recovery_has_removed_are_refused_until_an_order() {
    let survivor = CheckIn {
        removed: ids(&[2, 3]),
        ..check_in(FIRST, &[1])
    };
    let roster = accepted(decide(Some(&first_roster()), &survivor, &[]));
    let unaware = check_in(FIRST, &[2, 1, 3]);
    let sightings = |survivor| [seen(1, Some(FIRST), survivor), seen(2, Some(FIRST), 0)];
    let refusal = decide(Some(&roster), &unaware, &sightings(0))
        .refusal
        .unwrap();
    assert!(refusal.contains("was removed"), "{refusal}");
    let roster = order(&roster, FIRST, false, &sightings(10)).unwrap();
    let roster = accepted(decide(Some(&roster), &unaware, &sightings(10)));
    assert_eq!(roster.gone_nodes(&sightings(10)), ids(&[]));
}

#[test]
fn only_a_check_in_without_news_is_confirmed() {
    let roster = first_roster();
    let usual = |members: &[u64]| CheckIn {
        accepted: Some(roster.accepted),
        ..check_in(FIRST, members)
    };
    assert!(roster.confirms(&usual(&[2, 1, 3])));
    assert!(!roster.confirms(&usual(&[2, 1])), "3 may be gone");
    assert!(!roster.confirms(&usual(&[2, 1, 3, 4])));
    assert!(!roster.confirms(&CheckIn {
        removed: ids(&[3]),
        ..usual(&[2, 1, 3])
    }));
    assert!(!roster.confirms(&CheckIn {
        profile: check_in(SECOND, &[2]).profile,
        ..usual(&[2, 1, 3])
    }));
}

#[test]
fn a_node_is_gone_if_it_was_removed_or_is_no_member() {
    let news = CheckIn {
        removed: ids(&[3]),
        ..check_in(FIRST, &[1, 2])
    };
    let roster = accepted(decide(Some(&first_roster()), &news, &[]));
    let roster = accepted(decide(Some(&roster), &check_in(FIRST, &[2, 1, 3]), &[]));
    let gone = |last_check_in| {
        let others = [
            seen(2, None, 600),
            seen(7, None, 600),
            seen(8, None, 0),
            seen(9, Some(SECOND), 0),
        ];
        roster.gone_nodes(&[&[seen(1, Some(FIRST), last_check_in)], &others[..]].concat())
    };
    assert_eq!(gone(0), ids(&[3, 7, 8, 9]));
    assert_eq!(gone(60), ids(&[3, 7, 9]), "8 may have joined since");
}
