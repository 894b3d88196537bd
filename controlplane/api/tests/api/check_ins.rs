//! Which nodes belong: one cluster is accepted, and nothing waits for a node that is gone.

use std::collections::BTreeSet;

use futures_util::future::join_all;
use reqwest::Method;
use serde_json::{Value, json};
use sqlx::AssertSqlSafe;
use tessera_domain::backup_call::BackupCall;
use tessera_domain::roster::ClusterOrder;
use tessera_store::{StoreError, View};
use tessera_tenancy::{
    BackupId, CheckIn, CheckInResponse, ClusterId, ClusterLevel, Incarnation, NodeId, NodeProfile,
    ServerKey,
};

use crate::clients::be_live;
use crate::pruning::store;
use crate::push::Node;
use crate::rig::Rig;

const PATH: &str = "/internal/v1/check-in";

/// Of the first of these members, which is new.
fn check_in(cluster: u8, members: &[u64]) -> CheckIn {
    CheckIn {
        nonce: "n".to_owned(),
        node: NodeId(members[0]),
        incarnation: Incarnation(1),
        profile: NodeProfile {
            cluster: ClusterId::from_bytes([cluster; 16]),
            server_keys: ServerKey::from_bytes([0x22; 32]).short_fingerprints(),
            push_keys: Rig::push_key().short_fingerprints(),
            problem: None,
            resources: None,
            level: None,
            lacks_quorum: false,
        },
        is_configured: false,
        accepted: None,
        members: members.iter().copied().map(NodeId).collect(),
        removed: BTreeSet::new(),
    }
}

async fn send(rig: &Rig, check_in: &CheckIn) -> CheckInResponse {
    let body = serde_json::to_string(check_in).unwrap();
    let answer = rig.post_as_node(PATH, body).expect(200).await;
    assert!(Rig::push_key().verifies(answer.text.as_bytes(), answer.header("x-tessera-signature")));
    serde_json::from_str(&answer.text).unwrap()
}

/// Node 1 is accepted, and live.
pub(crate) async fn be_checked_in(rig: &Rig) {
    assert_eq!(send(rig, &check_in(1, &[1])).await.refusal, None);
    be_live(rig, 1, Some(ClusterLevel::LATEST)).await;
}

/// The cluster of node 1 has this level.
pub(crate) async fn be_at_level(rig: &Rig, level: ClusterLevel) {
    let mut check_in = check_in(1, &[1]);
    check_in.profile.level = Some(level);
    assert_eq!(send(rig, &check_in).await.refusal, None);
}

/// Makes a node's last check-in, and its first one without a gap, so many minutes old. A negative age keeps a node live
/// however slow the test is.
async fn set_ages(rig: &Rig, node: u64, last: i32, first: i32) {
    let statement = format!(
        "update node_check_ins set checked_in_at = now() - make_interval(mins => {last}),
            regular_since = now() - make_interval(mins => {first}) where node_id = '{node}'"
    );
    let mut owner = rig.database.owner().await;
    let done = sqlx::query(AssertSqlSafe(statement))
        .execute(&mut owner)
        .await;
    assert_eq!(done.unwrap().rows_affected(), 1);
}

async fn listed(rig: &Rig, node: u64) -> Value {
    let page = rig.get("/v1/platform/nodes").expect(200).await.json();
    let id = node.to_string();
    let mut nodes = page["data"].as_array().unwrap().iter();
    nodes.find(|found| found["id"] == id).unwrap().clone()
}

#[tokio::test]
async fn a_second_cluster_is_refused_until_an_order_replaces_the_lost_first_and_then_the_first_is()
{
    let rig = Rig::start().await;
    let (first, mut second) = (check_in(1, &[1]), check_in(2, &[2]));
    let response = send(&rig, &first).await;
    assert_eq!(response.refusal, None);
    assert_eq!(response.server_keys, first.profile.server_keys);
    let _stream = Node::open(&rig, 1, None, 0).await.snapshot().await;
    rig.tenant("acme").await;
    let deletion = rig.delete("/v1/tenants/acme").expect(204).await;
    let state = async || {
        rig.get(deletion.header("location"))
            .expect(200)
            .await
            .field("/state")
    };

    second.profile.problem = send(&rig, &second).await.refusal;
    set_ages(&rig, 1, -60, 60).await;
    set_ages(&rig, 2, -60, 60).await;
    let refusal = send(&rig, &second).await.refusal.unwrap();
    assert!(
        refusal.contains(&first.profile.cluster.to_string()),
        "{refusal}"
    );
    let shown = listed(&rig, 2).await;
    assert_eq!(
        (&shown["problem"], &shown["gone"]),
        (&json!(refusal), &json!(true))
    );
    assert_eq!(shown["cluster"], json!(second.profile.cluster));
    assert_eq!(
        shown["server_key_fingerprints"],
        json!(second.profile.server_keys)
    );
    assert_eq!(
        shown["push_key_fingerprints"],
        json!(second.profile.push_keys)
    );

    // Nobody could check in for half an hour, so the silence of the first proves nothing.
    set_ages(&rig, 1, 30, 60).await;
    set_ages(&rig, 2, 30, 60).await;
    assert!(send(&rig, &second).await.refusal.is_some());
    let order = ClusterOrder {
        cluster: second.profile.cluster,
        awaits_restore: true,
    };
    let call = |call| rig.post("/internal/v1/backups", &json!(call));
    set_ages(&rig, 2, -60, -60).await;
    call(BackupCall::AcceptCluster(order))
        .refused(422, "validation_failed")
        .await;
    assert_eq!(state().await, "running");

    set_ages(&rig, 2, -60, 60).await;
    assert!(
        send(&rig, &second).await.refusal.is_some(),
        "time alone decides nothing"
    );
    set_ages(&rig, 2, -60, 60).await;
    call(BackupCall::AcceptCluster(order)).expect(200).await;
    let response = send(&rig, &second).await;
    assert!(response.refusal.is_none() && response.accepted.unwrap().awaits_restore);
    let save = BackupCall::SaveSmall(BackupId::from_bytes([1; 16]), NodeId(2), Vec::new());
    call(save).refused(409, "restore_in_progress").await;
    assert_eq!(state().await, "finished");
    assert!(send(&rig, &first).await.refusal.is_some());
    assert_eq!(listed(&rig, 1).await["gone"], true);
}

#[tokio::test]
async fn of_clusters_that_check_in_at_once_one_is_accepted() {
    let rig = Rig::start().await;
    let store = store(&rig).await;
    let accepted = join_all((1..=4).map(async |number| {
        let check_in = check_in(number, &[number.into()]);
        // Like a node, it asks again if the database was busy.
        loop {
            match store.check_in(&check_in).await {
                Ok(checked_in) => break checked_in.decision.refusal.is_none(),
                Err(StoreError::Conflict(_) | StoreError::Unavailable(_)) => {}
                Err(error) => panic!("{error}"),
            }
        }
    }));
    assert_eq!(accepted.await.iter().filter(|is_so| **is_so).count(), 1);
}

#[tokio::test]
async fn a_removed_node_is_forgotten_a_day_after_its_cluster_has_stopped_naming_it() {
    let rig = Rig::start().await;
    let mut member = check_in(1, &[1]);
    member.removed = [2, 3, 4].map(NodeId).into();
    for node in [2, 3, 4] {
        send(&rig, &check_in(1, &[node, 1])).await;
    }
    send(&rig, &member).await;
    for (node, hours) in [(2, 25), (3, 25), (4, 23)] {
        set_ages(&rig, node, hours * 60, hours * 60).await;
    }

    member.removed = [NodeId(2)].into();
    member.members.insert(NodeId(5));
    send(&rig, &member).await;
    let mut tx = store(&rig).await.begin(View::Platform).await.unwrap();
    assert_eq!(tx.gone_nodes().await.unwrap(), [2, 4].map(NodeId).into());
    let rows = tx.check_ins().await.unwrap().into_iter();
    let nodes: BTreeSet<_> = rows.map(|row| row.node.0).collect();
    assert_eq!(nodes, [1, 2, 4].into());
}

#[tokio::test]
async fn nothing_waits_for_a_node_that_was_removed() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    // It keeps its stream open, and applies nothing.
    let mut lost = Node::open(&rig, 2, None, 0).await;
    lost.snapshot().await;
    let mut member = check_in(1, &[1, 2]);
    assert_eq!(send(&rig, &member).await.refusal, None);
    let deletion = rig.delete("/v1/tenants/acme").expect(204).await;
    let state = async || {
        rig.get(deletion.header("location"))
            .expect(200)
            .await
            .field("/state")
    };
    assert_eq!(state().await, "running");
    assert_eq!(listed(&rig, 2).await["gone"], false);

    member.removed = member.members.split_off(&NodeId(2));
    send(&rig, &member).await;
    assert_eq!(state().await, "finished");
    assert_eq!(listed(&rig, 2).await["gone"], true);
    let tenant = json!({"slug": "other", "plan": "free"});
    let created = rig
        .post("/v1/tenants?wait=applied", &tenant)
        .expect(201)
        .await;
    assert_eq!(created.number("/applied/of"), 0);
    let clients = rig
        .get("/v1/tenants/other/clients")
        .refused(503, "nodes_unavailable")
        .await;
    assert!(
        clients.text.contains("(0 nodes online)"),
        "{}",
        clients.text
    );
}

#[tokio::test]
async fn a_node_that_does_not_know_the_lowest_level_is_listed_with_that_problem() {
    let rig = Rig::start().await;
    for level_max in [None, Some(ClusterLevel(ClusterLevel::FLOOR.0 - 1))] {
        be_live(&rig, 1, level_max).await;
        let problem = listed(&rig, 1).await["problem"].to_string();
        assert!(
            problem.contains("too old for this control plane"),
            "{problem}"
        );
    }
    be_live(&rig, 1, Some(ClusterLevel::FLOOR)).await;
    assert!(listed(&rig, 1).await["problem"].is_null());
}

#[tokio::test]
async fn a_check_in_needs_the_signature_of_a_node() {
    let rig = Rig::start().await;
    let unsigned = rig.call(Method::POST, PATH).json(&json!(check_in(1, &[1])));
    unsigned.refused(401, "unauthenticated").await;
}

#[tokio::test]
async fn nothing_waits_for_a_node_whose_removal_no_control_plane_has_heard_of() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let accepted = send(&rig, &check_in(1, &[2, 1])).await.accepted;
    let _stream = Node::open(&rig, 2, None, 0).await.snapshot().await;
    let deletion = rig.delete("/v1/tenants/acme").expect(204).await;
    let without_it = CheckIn {
        accepted,
        ..check_in(1, &[1])
    };
    for (silent_minutes, state) in [(10, "running"), (20, "finished")] {
        set_ages(&rig, 2, silent_minutes, silent_minutes).await;
        send(&rig, &without_it).await;
        let operation = rig.get(deletion.header("location")).expect(200).await;
        assert_eq!(operation.field("/state"), state);
    }
    assert_eq!(listed(&rig, 2).await["gone"], true);
    send(&rig, &check_in(1, &[1, 2])).await;
    assert_eq!(listed(&rig, 2).await["gone"], false);
}

#[tokio::test]
async fn new_secrets_of_devices_are_stored_under_the_first_key_that_all_live_nodes_have() {
    let mut rig = Rig::start().await;
    rig.tenant("acme").await;
    let file = format!("{}\n{}\n", "33".repeat(32), "22".repeat(32));
    rig.write_server_key(&file);
    let (mut restarted, waiting) = (check_in(1, &[1, 2]), check_in(1, &[2, 1]));
    restarted.profile.server_keys = file.parse::<ServerKey>().unwrap().short_fingerprints();
    send(&rig, &restarted).await;
    send(&rig, &waiting).await;
    set_ages(&rig, 1, 10, 60).await;
    for (silent_minutes, key) in [(10, 0x22), (60, 0x33)] {
        set_ages(&rig, 2, silent_minutes, 60).await;
        rig.restart().await;
        let body = json!({"username": format!("sensor-{key}")});
        let created = rig
            .post("/v1/tenants/acme/credentials", &body)
            .expect(201)
            .await;
        let digest = ServerKey::from_bytes([key; 32]).digest(created.field("/secret").as_bytes());
        let newest = sqlx::query_scalar(
            "select digest from credential_secrets order by created_at desc limit 1",
        );
        let stored: Vec<u8> = newest
            .fetch_one(&mut rig.database.owner().await)
            .await
            .unwrap();
        assert_eq!(stored, digest.as_bytes(), "{key:x}");
    }
}

#[tokio::test]
async fn resources_are_listed_only_while_the_node_reports_them() {
    let rig = Rig::start().await;
    let resources = json!({"cpu_millicores": {"used": 250, "total": 2_000}, "disk_bytes": {"used": 1, "total": 9}});
    let (of_older_version, mut measured) = (check_in(1, &[1]), check_in(1, &[1]));
    measured.profile.resources = serde_json::from_value(resources.clone()).unwrap();
    send(&rig, &measured).await;
    let mut stream = Node::open(&rig, 1, None, 0).await;
    stream.snapshot().await;
    for (check_in, minutes, expected) in [
        (&measured, -60, Some(&resources)),
        (&measured, 1, None),
        (&of_older_version, -60, None),
    ] {
        send(&rig, check_in).await;
        set_ages(&rig, 1, minutes, 60).await;
        assert_eq!(listed(&rig, 1).await.get("resources"), expected);
    }
}

#[tokio::test]
async fn the_open_stream_of_a_node_that_has_stopped_checking_in_does_not_keep_it_live() {
    let rig = Rig::start().await;
    send(&rig, &check_in(1, &[1])).await;
    set_ages(&rig, 1, -60, 60).await;
    let mut stream = Node::open(&rig, 1, None, 0).await;
    stream.snapshot().await;
    assert_eq!(listed(&rig, 1).await["live"], true);
    set_ages(&rig, 1, 1, 60).await;
    // A heartbeat comes once a second.
    for _ in 0..60 {
        stream.frame().await;
        if listed(&rig, 1).await["live"] == false {
            return;
        }
    }
    panic!("the node is still live");
}
