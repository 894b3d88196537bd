//! The database is restored under a running control plane, and the nodes' configuration is compared with it.

use std::time::{Duration, Instant};

use serde_json::{Value, json};
use tessera_tenancy::{ChangeBody, Frame};

use crate::postgres::{Database, wait_until};
use crate::push::{Node, report_with};
use crate::rig::Rig;

const CREDENTIALS: &str = "/v1/tenants/acme/credentials";

/// A control plane with a tenant and the credential `sensor`, and a node that applied all of it.
async fn followed() -> (Rig, Node) {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let sensor = json!({"username": "sensor"});
    rig.post(CREDENTIALS, &sensor).expect(201).await;
    let mut node = Node::open(&rig, 7, None, 0).await;
    node.snapshot().await;
    assert_eq!(report_with(&rig, &node, 1, json!({})).await.status, 204);
    (rig, node)
}

fn applied(nodes: u32) -> Value {
    json!({"nodes": nodes, "of": 1})
}

/// The tests below restore while a control plane works, so any of its transactions can be the other side of this deadlock.
#[tokio::test]
async fn a_restore_is_not_the_victim_of_a_deadlock() {
    let database = Database::create().await;
    let (mut other, mut watcher) = (database.owner().await, database.owner().await);
    let tables = sqlx::raw_sql("create table a (); create table b ()");
    tables.execute(&mut other).await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    let dump = folder.path().join("dump");
    database.dump(&dump).await;

    // The restore drops `b` first.
    let reading = sqlx::raw_sql("begin; select from a");
    reading.execute(&mut other).await.unwrap();
    let closing_the_cycle = async {
        let is_waiting = "select exists (select from pg_locks where not granted \
            and database = (select oid from pg_database where datname = current_database()))";
        wait_until(&mut watcher, is_waiting).await;
        sqlx::raw_sql("select from b").execute(&mut other).await
    };
    let ((), read) = tokio::join!(database.restore(&dump), closing_the_cycle);
    let error = read.unwrap_err().to_string();
    assert!(error.contains("deadlock detected"), "{error}");
}

#[tokio::test]
async fn a_restored_database_that_lost_nothing_goes_on() {
    let (rig, node) = followed().await;
    let folder = tempfile::tempdir().unwrap();
    rig.database.dump(&folder.path().join("dump")).await;
    rig.database.restore(&folder.path().join("dump")).await;
    let mut node = node.open_again(&rig, 7).await;
    assert!(matches!(node.frame().await, Frame::Hello { .. }));
    let path = format!("{CREDENTIALS}/sensor?wait=applied");
    let deleting = rig.delete(&path);
    let applying = async {
        let change = node.change().await;
        assert!(matches!(change.body, ChangeBody::CredentialRemoved { .. }));
        report_with(&rig, &node, 2, json!({})).await
    };
    let (_, reported) = tokio::join!(deleting.expect(204), applying);
    assert_eq!(reported.status, 204);
}

#[tokio::test]
async fn a_change_that_the_restored_database_makes_again_is_not_applied_before_it_is() {
    let (rig, mut node) = followed().await;
    let folder = tempfile::tempdir().unwrap();
    rig.database.dump(&folder.path().join("dump")).await;
    // The node applies more than the restored database will have for a while.
    rig.delete(&format!("{CREDENTIALS}/sensor"))
        .expect(204)
        .await;
    for name in ["b", "c", "d"] {
        let body = json!({"username": name});
        rig.post(CREDENTIALS, &body).expect(201).await;
    }
    for _ in 0..4 {
        node.change().await;
    }
    assert_eq!(report_with(&rig, &node, 2, json!({})).await.status, 204);

    rig.database.restore(&folder.path().join("dump")).await;
    let path = format!("{CREDENTIALS}/sensor?wait=applied");
    let revoked = rig.delete(&path).expect(202).await;
    assert_eq!(
        revoked.json()["applied"],
        applied(0),
        "the node is elsewhere"
    );

    node.ended().await;
    let mut node = node.open_again(&rig, 7).await;
    assert!(matches!(node.frame().await, Frame::Hello { .. }));
    let begin = node.frame().await;
    assert!(
        matches!(
            begin,
            Frame::SnapshotBegin {
                other_history: true,
                ..
            }
        ),
        "{begin:?}"
    );
    while !matches!(node.frame().await, Frame::SnapshotEnd { .. }) {}
    let body = json!({"username": "e"});
    let creating = rig.post(&format!("{CREDENTIALS}?wait=applied"), &body);
    let applying = async {
        node.change().await;
        report_with(&rig, &node, 3, json!({})).await
    };
    let (created, _) = tokio::join!(creating.expect(201), applying);
    assert_eq!(created.json()["applied"], applied(1));
}

#[tokio::test]
async fn a_node_that_had_no_time_to_come_after_a_restart_is_waited_for() {
    let (mut rig, node) = followed().await;
    let mut owner = rig.database.owner().await;
    // Nobody wrote for an hour: the control plane was down, or the backup is that old.
    let saved =
        "update nodes set last_seen_at = now() - interval '1 hour' where report is not null";
    let deadline = Instant::now() + Duration::from_secs(60);
    while sqlx::query(saved)
        .execute(&mut owner)
        .await
        .unwrap()
        .rows_affected()
        == 0
    {
        assert!(Instant::now() < deadline, "reports are saved");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    drop(node);
    rig.stop().await;
    sqlx::query(saved).execute(&mut owner).await.unwrap();
    rig.restart().await;
    let path = format!("{CREDENTIALS}/sensor?wait=applied");
    let revoked = rig.delete(&path).expect(202).await;
    assert_eq!(revoked.json()["applied"], applied(0));
}

#[tokio::test]
async fn an_operator_sees_a_node_that_refuses_and_allows_an_empty_database() {
    let rig = Rig::start().await;
    let head = "/v1/platform/config-revisions";
    let mut node = Node::open(&rig, 7, None, 0).await;
    let allowed = async |node: &mut Node| {
        assert!(matches!(node.frame().await, Frame::Hello { .. }));
        match node.frame().await {
            Frame::SnapshotBegin { empty_allowed, .. } => empty_allowed,
            other => panic!("{other:?}"),
        }
    };
    assert!(!allowed(&mut node).await);
    let refusal = json!({"problem": "no tenant", "timeline": null});
    assert_eq!(report_with(&rig, &node, 1, refusal).await.status, 204);
    let nodes = rig.get("/v1/platform/nodes").expect(200).await;
    assert_eq!(nodes.field("/data/0/problem"), "no tenant");

    let allow = format!("{head}/allow-empty");
    let answer = rig.post(&allow, &json!({})).expect(200).await;
    assert_eq!(answer.field("/empty_allowed"), "true");
    assert!(allowed(&mut node.open_again(&rig, 7).await).await);
    rig.tenant("acme").await;
    let now = rig.get(head).expect(200).await;
    assert_eq!(
        now.field("/empty_allowed"),
        "false",
        "only until it changes"
    );
}
