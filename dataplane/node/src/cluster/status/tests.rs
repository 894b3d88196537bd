use serde_json::json;
use tessera_shard::{NodePlacement, Replication};

use super::super::member_info::tests::members;
use super::*;

/// A report in the form of release 3d58365. Node 1 leads the only range.
fn report(node: NodeId, committed: u64, applied: u64) -> MemberReport {
    let range = json!({
        "id": "1", "store": "inbox", "first_key": "", "leader": (node == NodeId(1)).then_some("1"),
        "voters": ["1", "2", "3"], "learners": [], "bytes": 4, "is_placed": true,
    });
    let replica = json!({"range": range, "term": 1, "committed": committed, "applied": applied});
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
    let layout = Layout::new(
        nodes.map(NodePlacement::active).to_vec(),
        Replication::Everywhere,
    );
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
