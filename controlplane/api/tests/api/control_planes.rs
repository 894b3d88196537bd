//! Two control planes on one database.

use std::time::Duration;

use reqwest::Method;
use serde_json::json;
use sqlx::postgres::PgListener;
use tessera_domain::backup_call::BackupCall;
use tessera_store::{ForwardedRequest, NodeRow, Tx};
use tessera_tenancy::backup::{BackupRequest, BackupResponse, CHUNK_BYTES_MAX, Checksum};
use tessera_tenancy::{
    ClientRequest, ClusterLevel, ClusterRequest, Incarnation, NodeId, NodeRequest, NodeRequestId,
    NodeRequestKind, NodeResponse,
};
use tokio::sync::mpsc;

use crate::clients::{AnsweringNode, answer_from, be_live, connected};
use crate::postgres::Database;
use crate::pruning::{committed, store};
use crate::push::{Node, report_with};
use crate::rig::Rig;

const HOUR: Duration = Duration::from_secs(3_600);

#[tokio::test]
async fn two_that_start_at_once_work_as_one() {
    let database = Database::create().await;
    let planes = start_at_once(&database, &database.url()).await;
    work_as_one(&planes).await;
}

/// Starts two control planes on an empty database.
pub(crate) async fn start_at_once(database: &Database, url: &str) -> [Rig; 2] {
    let start = || Box::pin(Rig::start_at(database.clone(), url.to_owned()));
    tokio::join!(start(), start()).into()
}

/// Each one reaches the nodes that poll the other, or that respond to the other.
pub(crate) async fn work_as_one(planes: &[Rig; 2]) {
    let [first, second] = planes;
    let acme = first.tenant("acme").await;
    a_change_is_applied_through_the_other(first, second).await;

    let (seen, mut disconnects) = mpsc::channel(16);
    let _nodes = [
        AnsweringNode::start_between(first, second, 7, member(7, seen.clone())).await,
        AnsweringNode::start_between(second, first, 8, member(8, seen)).await,
    ];
    for rig in planes {
        // A request to one node may take long, so it comes first: it opens the connections to the database.
        for node in [7, 8] {
            be_live(rig, node, Some(ClusterLevel::LATEST)).await;
            a_whole_chunk_goes_there_and_back(rig, &acme.id, node).await;
        }
        for node in [7, 8] {
            be_live(rig, node, Some(ClusterLevel::LATEST)).await;
        }
        let page = rig.get("/v1/tenants/acme/clients").expect(200).await;
        let listed = ["/data/0/client_id", "/data/1/client_id", "/nodes_missing"];
        assert_eq!(listed.map(|at| page.field(at)), ["at-7", "at-8", "0"]);
        for node in [7, 8] {
            let path = format!("/v1/tenants/acme/clients/at-{node}/connection");
            rig.delete(&path).expect(204).await;
            assert_eq!(disconnects.try_recv(), Ok(node));
        }
        rig.delete("/v1/platform/cluster/key").expect(204).await;
        let foreign = rig.call(Method::GET, "/v1/tenants/other").by(&acme.admin);
        foreign.refused(404, "not_found").await;
    }
    assert!(disconnects.is_empty(), "a node got a request twice");
}

/// The node has its stream at `second`, and reports there.
async fn a_change_is_applied_through_the_other(first: &Rig, second: &Rig) {
    let mut node = Node::open(second, 7, None, 0).await;
    node.snapshot().await;
    while first.get("/v1/platform/nodes").expect(200).await.json()["data"] == json!([]) {}
    let body = json!({"slug": "other", "plan": "free"});
    let applying = async {
        node.change().await;
        report_with(second, &node, 1, json!({})).await
    };
    let (created, _) = tokio::join!(
        first.post("/v1/tenants?wait=applied", &body).expect(201),
        applying
    );
    assert_eq!(
        ["/applied/nodes", "/applied/of"].map(|at| created.number(at)),
        [1, 1]
    );
}

async fn a_whole_chunk_goes_there_and_back(rig: &Rig, tenant: &str, node: u64) {
    let base64 = "AAAA".repeat(CHUNK_BYTES_MAX / 3);
    let write = BackupRequest::Write {
        file: Checksum::of(b""),
        offset: 0,
        base64: base64.clone(),
    };
    let call = BackupCall::Forward(tenant.parse().unwrap(), NodeId(node), write);
    let answer = rig
        .post("/internal/v1/backups", &json!(call))
        .expect(200)
        .await;
    assert!(answer.json() == json!(BackupResponse::Chunk { base64 }));
}

/// Answers as a member of a cluster with one device. It tells of each disconnect, and returns each chunk.
fn member(
    node: u64,
    disconnects: mpsc::Sender<u64>,
) -> impl Fn(&NodeRequest) -> NodeResponse + Send + Sync {
    let about_clients = answer_from(vec![connected(&format!("at-{node}"))]);
    move |request| match &request.kind {
        NodeRequestKind::Client {
            request: ClientRequest::Disconnect,
            ..
        } => {
            disconnects.try_send(node).unwrap();
            NodeResponse::Done
        }
        NodeRequestKind::Cluster { .. } => NodeResponse::Cluster {
            status: json!(null),
        },
        NodeRequestKind::Backup {
            request: BackupRequest::Write { base64, .. },
        } => NodeResponse::Backup {
            response: BackupResponse::Chunk {
                base64: base64.clone(),
            },
        },
        _ => about_clients(request),
    }
}

#[tokio::test]
async fn a_forwarded_request_is_taken_once_in_time_and_within_the_bytes_of_a_batch() {
    let rig = Rig::start().await;
    let store = store(&rig).await;
    let small = NodeRequestKind::Cluster {
        request: ClusterRequest::Greet,
    };
    let large = NodeRequestKind::Client {
        client_id: "\0".repeat(100_000),
        request: ClientRequest::Describe,
    };
    let requests = [
        (1, 7, &large, HOUR),
        (2, 7, &large, HOUR),
        (3, 7, &small, HOUR),
        (4, 7, &small, Duration::ZERO),
        (5, 8, &small, HOUR),
    ];
    let requests = requests.map(|(id, node, kind, time_left)| ForwardedRequest {
        node: NodeId(node),
        request: NodeRequest {
            id: NodeRequestId::from_bytes([id; 16]),
            tenant: None,
            kind: kind.clone(),
        },
        time_left,
    });
    committed(&store, async |tx| tx.forward_requests(&requests).await).await;
    for expected in [&[1, 3][..], &[2], &[]] {
        let taken = committed(&store, async |tx| tx.take_requests(&[NodeId(7)]).await).await;
        let mut ids: Vec<u8> = taken
            .iter()
            .map(|one| one.request.id.as_bytes()[0])
            .collect();
        ids.sort_unstable();
        assert_eq!(ids, expected);
    }
    committed(&store, Tx::prune).await;
    let left = sqlx::query_scalar::<_, String>("select node_id from node_requests");
    assert_eq!(
        left.fetch_all(&mut rig.database.owner().await)
            .await
            .unwrap(),
        ["8"]
    );
}

#[tokio::test]
async fn the_progress_of_a_node_is_announced_and_a_mere_sign_of_life_is_not() {
    let rig = Rig::start().await;
    let store = store(&rig).await;
    let mut listener = PgListener::connect(&rig.database.url()).await.unwrap();
    listener.listen_all(["tessera_nodes", "end"]).await.unwrap();
    let mut owner = rig.database.owner().await;
    for (incarnation, revision, silent_seconds, is_announced) in [
        (1, 1, 600, true),
        (1, 1, 900, false),
        (1, 2, 900, true),
        (2, 2, 900, true),
        (2, 2, 0, true),
    ] {
        let report = json!({"node": 7, "incarnation": incarnation, "number": revision, "timeline": null, "revision": revision});
        let row = NodeRow {
            node: NodeId(7),
            incarnation: Incarnation(incarnation),
            report: Some(serde_json::from_value(report).unwrap()),
            silent_for: Duration::from_secs(silent_seconds),
        };
        store.save_node(&row).await.unwrap();
        sqlx::query("notify \"end\"")
            .execute(&mut owner)
            .await
            .unwrap();
        let mut announcements = 0;
        while listener.recv().await.unwrap().channel() != "end" {
            announcements += 1;
        }
        assert_eq!(announcements > 0, is_announced, "{row:?}");
    }
}
