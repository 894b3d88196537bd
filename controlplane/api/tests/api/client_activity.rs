//! Sorted lists of clients, their activity and their drops, from the responses of several nodes.

use reqwest::Method;
use serde_json::{Value, json};
use tessera_tenancy::client_list::{ClientQuery, SortedClients};
use tessera_tenancy::diagnosis::DiagnosisRequest;
use tessera_tenancy::stored::ShownBytes;
use tessera_tenancy::{ClientState, NodeRequestKind, NodeResponse};

use crate::clients::{AnsweringNode, connected, offline};
use crate::rig::Rig;

const CLIENTS: &str = "/v1/tenants/acme/clients";
const ACTIVITY: &str = "/v1/tenants/acme/client/activity?client_id=..";
const DROPS: &str = "/v1/tenants/acme/drops";

async fn start_node(
    rig: &Rig,
    node: u64,
    respond: impl Fn(&DiagnosisRequest) -> Value + Send + Sync + 'static,
) -> AnsweringNode {
    AnsweringNode::start(rig, node, move |request| {
        let NodeRequestKind::Diagnosis { request } = &request.kind else {
            return NodeResponse::Unavailable;
        };
        let response = serde_json::from_value(respond(request)).unwrap();
        NodeResponse::Diagnosis { response }
    })
    .await
}

fn query_of(request: &DiagnosisRequest) -> &ClientQuery {
    let DiagnosisRequest::Clients { query } = request else {
        panic!("{request:?} asks for no list")
    };
    query
}

/// At most two clients, as if no more fitted the response.
fn share(query: &ClientQuery, mut clients: Vec<ClientState>) -> SortedClients {
    clients.retain(|client| query.matches(client));
    let total = clients.len() as u64;
    clients.retain(|client| !query.has_passed(client));
    clients.sort_by(|a, b| query.order.compare(a.sort_key(), b.sort_key()));
    let more = clients.len() > 2;
    clients.truncate(2);
    SortedClients {
        clients,
        more,
        total,
    }
}

fn listing(request: &DiagnosisRequest, online: &str, has_sessions: bool) -> Value {
    let (query, mut stored) = (
        query_of(request),
        ["p:10", "p:9", "backend", "meter"].map(offline),
    );
    stored[0].queued_messages = 7;
    let stored = has_sessions.then(|| share(query, stored.into()));
    let online = share(query, vec![connected(online)]);
    json!({"kind": "clients", "listing": {"state": "ready", "online": online, "offline": stored, "age_ms": 0}})
}

#[tokio::test]
async fn pages_have_each_client_once_in_order_with_the_total() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let _one = start_node(&rig, 1, |request| listing(request, "P:2", false)).await;
    let _two = start_node(&rig, 2, |request| listing(request, "z", true)).await;
    let _three = start_node(&rig, 3, |request| listing(request, "cam", true)).await;
    for (query, expected) in [
        ("sort=natural", "backend cam meter P:2 p:9 p:10 z"),
        (
            "sort=longest_queue&limit=1",
            "p:10 backend cam meter P:2 p:9 z",
        ),
        ("sort=natural&online=true", "cam P:2 z"),
        ("q=M", "cam meter"),
    ] {
        let (mut path, mut found) = (format!("{CLIENTS}?{query}"), Vec::new());
        loop {
            let page = rig.get(&path).expect(200).await.json();
            assert_eq!(page["total"], expected.split(' ').count());
            let clients = page["data"].as_array().unwrap().iter();
            found.extend(clients.map(|of| of["client_id"].as_str().unwrap().to_owned()));
            let Some(cursor) = page["next_cursor"].as_str() else {
                break;
            };
            let other_list = rig.get(&format!("{CLIENTS}?q=other&cursor={cursor}"));
            other_list.refused(400, "invalid_cursor").await;
            path = format!("{CLIENTS}?{query}&cursor={cursor}");
        }
        assert_eq!(found.join(" "), expected);
    }
}

#[tokio::test]
async fn a_list_that_would_be_wrong_is_refused() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let _node = start_node(&rig, 1, |request| match &*query_of(request).text {
        "" => listing(request, "z", false),
        state => json!({"kind": "clients", "listing": {"state": state}}),
    })
    .await;
    let too_long = format!("q={}", "x".repeat(257));
    for (query, status, code) in [
        ("sort=natural", 503, "nodes_unavailable"),
        ("q=pending", 503, "list_not_ready"),
        ("q=too_many", 409, "too_many_clients"),
        ("sort=size", 400, "invalid_parameter"),
        (too_long.as_str(), 400, "invalid_parameter"),
    ] {
        rig.get(&format!("{CLIENTS}?{query}"))
            .refused(status, code)
            .await;
    }
}

/// All that a node reports has happened at the second of its number. The log of the client `crashed` has a later end.
fn counted(request: &DiagnosisRequest, node: u64) -> Value {
    let (at_ms, name) = (node * 1_000, format!("n{node}"));
    let losses = json!([{"kind": "publish", "reason": "not_authorized", "detail": "d", "count": node,
        "first_ms": at_ms, "last_ms": at_ms, "client_id": name, "topic": name}]);
    let DiagnosisRequest::Activity {
        client_id,
        with_payload,
    } = request
    else {
        return json!({"kind": "losses", "counts": losses, "is_truncated": false});
    };
    let payload = with_payload.then(|| ShownBytes::of(b"gone"));
    let logged_ms = if client_id == "crashed" {
        60_000
    } else {
        2_010
    };
    json!({"kind": "activity", "losses": losses,
        "connection": {"connected_ms": at_ms, "keep_alive_seconds": 60, "published": node, "delivered": 0},
        "will": {"topic": name, "qos": 1, "retain": false, "delay_seconds": 0, "size": 4, "payload": payload},
        "ended": {"ended_ms": at_ms, "cause": "taken_over", "detail": name},
        "logged_end": {"ended_ms": logged_ms, "cause": "taken_over", "detail": "logged"}})
}

#[tokio::test]
async fn drops_add_up_the_latest_connection_counts_and_a_payload_needs_its_scope() {
    let rig = Rig::start().await;
    let acme = rig.tenant("acme").await;
    let _one = start_node(&rig, 1, |request| counted(request, 1)).await;
    let _two = start_node(&rig, 2, |request| counted(request, 2)).await;
    let found = rig
        .call(Method::GET, ACTIVITY)
        .by(&acme.viewer)
        .expect(200)
        .await
        .json();
    assert_eq!(found["connection"]["messages_published"], 2);
    assert_eq!(found["last_disconnect"]["detail"], "n2");
    assert_eq!(
        found["will"],
        json!({"topic": "n2", "qos": 1, "retain": false, "delay_seconds": 0, "size": 4})
    );
    let drops = json!([{"kind": "publish", "reason": "not_authorized", "detail": "d", "count": 3,
        "first_at": "1970-01-01T00:00:01Z", "last_at": "1970-01-01T00:00:02Z", "client_id": "n2", "topic": "n2"}]);
    assert_eq!(found["drops"], drops);
    assert_eq!(rig.get(DROPS).expect(200).await.json()["drops"], drops);
    let apart = rig
        .get(&format!("{DROPS}?by_client=true"))
        .expect(200)
        .await;
    assert_eq!(
        [
            apart.number("/drops/0/count"),
            apart.number("/drops/1/count")
        ],
        [2, 1]
    );
    let crashed = rig
        .get(&format!("{CLIENTS}/crashed/activity"))
        .expect(200)
        .await;
    assert_eq!(crashed.field("/last_disconnect/detail"), "logged");

    let path = format!("{ACTIVITY}&will_payload=true");
    rig.call(Method::GET, &path)
        .by(&acme.viewer)
        .expect(403)
        .await;
    let shown = rig
        .call(Method::GET, &path)
        .by(&acme.admin)
        .expect(200)
        .await;
    assert_eq!(shown.field("/will/payload"), "gone");
}
