use serde_json::json;
use tessera_shard::NodePlacement;

use super::super::member_info::tests::members;
use super::*;

/// A report in the form of release 3d58365. Node 1 leads the only range.
fn report(node: NodeId, committed: u64, applied: u64) -> MemberReport {
    let range = json!({
        "id": "1", "store": "inbox", "first_key": "", "leader": (node == NodeId(1)).then_some("1"),
        "voters": ["1", "2", "3"], "learners": [], "bytes": 4, "is_placed": true,
    });
    let replica = json!({"range": range, "end_key": "", "term": 1, "committed": committed, "applied": applied});
    let report = json!({"connections": 0, "connections_passed_on": 0, "replicas": [replica]});
    serde_json::from_value(report).unwrap()
}

/// Whether the cluster is settled, and who is behind. `third` makes the report of node 3 from the committed index.
async fn status_with(
    entries_per_ms: u64,
    third: impl Fn(u64) -> MemberReport,
) -> (bool, Vec<String>) {
    let begun = Instant::now();
    let ask = |node| {
        let elapsed_ms = u64::try_from(begun.elapsed().as_millis()).unwrap();
        let committed = 1_000_000 + entries_per_ms * elapsed_ms;
        std::future::ready(Some(match node {
            NodeId(3) => third(committed),
            node => report(node, committed, committed),
        }))
    };
    let nodes = [1, 2, 3].map(NodeId);
    let reports = Reports::collect(nodes.to_vec(), ask).await;
    let layout = Layout::new(nodes.map(NodePlacement::active).to_vec());
    let status = Status::new(&members(&[true; 3]), &reports, &layout);
    let behind = status.members.into_iter().filter(|member| member.is_behind);
    (
        status.is_settled,
        behind.map(|member| member.node).collect(),
    )
}

fn lacking(entries: u64) -> impl Fn(u64) -> MemberReport {
    move |committed| report(NodeId(3), committed - entries, committed - entries)
}

#[tokio::test(start_paused = true)]
async fn a_cluster_is_settled_if_its_members_lack_only_what_they_apply_within_a_second() {
    assert_eq!(status_with(0, lacking(0)).await, (true, vec![]));
    assert_eq!(status_with(100, lacking(50_000)).await, (true, vec![]));
}

#[tokio::test(start_paused = true)]
async fn a_member_that_needs_longer_is_named_however_few_entries_it_lacks() {
    let third_is_behind = (false, vec!["3".to_owned()]);
    assert_eq!(status_with(0, lacking(1)).await, third_is_behind);
    assert_eq!(status_with(100, lacking(200_000)).await, third_is_behind);
    let without_replica = |_committed| MemberReport::default();
    assert_eq!(status_with(0, without_replica).await, third_is_behind);
}

#[tokio::test(start_paused = true)]
async fn the_reports_of_others_tell_which_stores_have_three_voters() {
    let ask = |node| std::future::ready(Some(report(node, 1, 1)));
    let reports = Reports::collect(vec![NodeId(1), NodeId(2)], ask).await;
    let status = Status::new(&members(&[true, true, false]), &reports, &Layout::default());
    assert_eq!(status.replicated_roles(), [Role::Inbox]);
}

/// Each store has two ranges, for which nodes 1 to 3 vote. `change` gets the replicas of node 1, which leads them.
fn reports_of(answering: &[u64], change: fn(&mut Vec<ReplicaReport>)) -> Reports {
    let mut replicas = Vec::new();
    for store in StoreKind::ALL {
        for (first, end) in [("", "80"), ("80", "")] {
            let mut one = report(NodeId(1), 1, 1).replicas.remove(0);
            (one.range.id, one.range.store) = (format!("{store}{first}"), store.to_string());
            (one.range.first_key, one.end_key) = (first.to_owned(), end.to_owned());
            replicas.push(one);
        }
    }
    change(&mut replicas);
    let mut reports = Reports::default();
    for node in answering {
        reports.latest.entry(NodeId(*node)).or_default();
    }
    reports.latest.entry(NodeId(1)).or_default().replicas = replicas;
    reports
}

#[test]
fn a_member_that_is_down_does_not_unsettle_a_cluster_whose_ranges_do_not_have_it() {
    let placements = [1, 2, 3, 4].map(|node| NodePlacement {
        is_reachable: node != 4,
        ..NodePlacement::active(NodeId(node))
    });
    let layout = Layout::new(placements.into());
    let reports = reports_of(&[1, 2, 3], |_| ());
    let is_settled = |are_up: &[bool]| Status::new(&members(are_up), &reports, &layout).is_settled;
    assert!(is_settled(&[true, true, true, false]));
    assert!(!is_settled(&[true; 4]), "the fourth one is starting");
}

#[test]
fn a_permanent_member_is_not_dispensable_while_any_range_may_have_it() {
    let mut members = members(&[true, true, true, false, false]);
    members[4].member.record.info = br#"{"ephemeral":true}"#.into();
    let doubts: [fn(&mut Vec<ReplicaReport>); 7] = [
        |all| all[3].range.voters.push("4".to_owned()),
        |all| all[3].range.learners.push("4".to_owned()),
        |all| all[3].range.leader = None,
        |all| all[3].end_key = "01".to_owned(),
        |all| drop(all.remove(0)),
        |all| all.truncate(5),
        |all| all.truncate(4),
    ];
    for doubt in doubts {
        assert_eq!(
            reports_of(&[1, 2, 3], doubt).dispensable(&members),
            [NodeId(5)].into()
        );
    }
    assert!(
        reports_of(&[1, 2, 3, 4, 5], |_| ())
            .dispensable(&members)
            .is_empty()
    );
}

#[test]
fn a_range_with_several_voters_is_at_risk_when_it_has_none_to_spare() {
    let at_risk = |answering: &[u64]| {
        let reports = reports_of(answering, |all| all[0].range.voters.truncate(1));
        Status::new(&members(&[true; 4]), &reports, &Layout::default()).ranges_at_risk
    };
    assert_eq!([at_risk(&[1, 2, 3]), at_risk(&[1, 2, 4])], [0, 5]);
}
