//! Explanations, previews and traces: what is refused, and what becomes of the nodes' responses.

use std::sync::Mutex;
use std::sync::mpsc::channel;

use serde_json::{Value, json};
use tessera_tenancy::diagnosis::DiagnosisRequest;
use tessera_tenancy::{NodeRequest, NodeRequestKind, NodeResponse};

use crate::clients::AnsweringNode;
use crate::rig::Rig;

const EXPLAIN: &str = "/v1/tenants/acme/explain";
const PREVIEW: &str = "/v1/tenants/acme/policies/devices/preview";
const TRACE: &str = "/v1/tenants/acme/trace";

/// Responds as a node does that has one connection with the policy, one drop and one record, but not the client.
fn respond(request: &NodeRequest) -> NodeResponse {
    let NodeRequestKind::Diagnosis { request } = &request.kind else {
        return NodeResponse::Unavailable;
    };
    let response = match request {
        DiagnosisRequest::Inspect { .. } => {
            json!({"kind": "inspection", "is_serving": true, "is_retained": false,
            "drops": [{"at_ms": 1_000, "is_refusal": true, "topic": "t", "reason": "rate_limited", "detail": "d"}]})
        }
        DiagnosisRequest::Preview { .. } => {
            json!({"kind": "preview", "examined": 1, "disconnected": 1, "refused": 0,
            "filtered": 0, "not_examined": 4, "queues": {"is_complete": false, "denied": 7},
            "examples": [{"client_id": "c", "username": "u", "effect": "disconnected", "action": "connect"}]})
        }
        DiagnosisRequest::Clients { .. }
        | DiagnosisRequest::Activity { .. }
        | DiagnosisRequest::Losses { .. } => return NodeResponse::Unavailable,
        DiagnosisRequest::Trace { .. } | DiagnosisRequest::Unknown => {
            json!({"kind": "trace", "began_ms": 1, "total": 4,
            "records": [{"at_ms": 1_500, "kind": "sent", "client_id": "c", "packet": "PUBLISH", "topic": "t", "detail": "",
                "message": {"qos": 0, "retain": false, "payload": [104, 195], "payload_bytes": 300}}]})
        }
    };
    let response = serde_json::from_value(response).unwrap();
    NodeResponse::Diagnosis { response }
}

fn question() -> Value {
    json!({"topic": "t", "client_id": "c"})
}

fn no_statements() -> Value {
    json!({"statements": []})
}

async fn put_policy(rig: &Rig, tenant: &str) {
    let path = format!("/v1/tenants/{tenant}/policies/devices");
    rig.put(&path, &no_statements()).expect(201).await;
}

#[tokio::test]
async fn bad_input_is_refused_before_missing_or_old_nodes_are() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    for (member, value) in [
        ("topic", json!("a/+")),
        ("topic", json!("")),
        ("topic", json!("$share/g/a")),
        ("topic", json!("é".repeat(513))),
        ("client_id", json!("a\0")),
        ("client_id", json!("c".repeat(257))),
        ("publisher_client_id", json!("")),
        ("qos", json!(3)),
    ] {
        let mut body = question();
        body[member] = value;
        let refused = rig
            .post(EXPLAIN, &body)
            .refused(422, "validation_failed")
            .await;
        assert_eq!(refused.field("/errors/0/pointer"), format!("/{member}"));
    }
    let by_nobody = json!({"topic": "t", "client_id": "c", "publisher": "nobody"});
    rig.post(EXPLAIN, &by_nobody)
        .refused(404, "not_found")
        .await;
    rig.post(PREVIEW, &no_statements())
        .refused(404, "not_found")
        .await;
    put_policy(&rig, "acme").await;
    let wrong =
        json!({"statements": [{"effect": "allow", "actions": ["publish"], "topics": ["#/a"]}]});
    rig.post(PREVIEW, &wrong)
        .refused(422, "validation_failed")
        .await;
    for query in [
        "",
        "client_id=c&filter=t",
        "client_id=",
        "client_id=%00",
        "filter=a%23",
        "filter=$share/g/a",
        "filter=t&seconds=0",
        "filter=t&seconds=601",
    ] {
        rig.get(&format!("{TRACE}?{query}"))
            .refused(400, "invalid_parameter")
            .await;
    }
    rig.post(EXPLAIN, &question())
        .refused(503, "nodes_unavailable")
        .await;
    rig.post(PREVIEW, &no_statements())
        .refused(503, "nodes_unavailable")
        .await;
    rig.get(&format!("{TRACE}?filter=t"))
        .refused(503, "nodes_unavailable")
        .await;
}

#[tokio::test]
async fn the_responses_of_all_nodes_are_put_together_and_a_missing_node_leaves_doubt() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    put_policy(&rig, "acme").await;
    let _one = AnsweringNode::start(&rig, 1, respond).await;
    let explained = rig.post(EXPLAIN, &question()).expect(200).await;
    assert_eq!(explained.field("/verdict"), "not_delivered");
    let drop = json!({"at": "1970-01-01T00:00:01Z", "node": "1", "refused": true, "client_id": null, "topic": "t",
        "reason": "rate_limited", "detail": "d"});
    assert_eq!(explained.json()["drops"], json!([drop]));

    let _two = AnsweringNode::start(&rig, 2, respond).await;
    let _unable = AnsweringNode::start(&rig, 3, |_| NodeResponse::Unavailable).await;
    let explained = rig.post(EXPLAIN, &question()).expect(200).await;
    assert_eq!(
        (
            &*explained.field("/verdict"),
            explained.number("/nodes_missing")
        ),
        ("unknown", 1)
    );
    let previewed = rig.post(PREVIEW, &no_statements()).expect(200).await;
    let counts = [
        "/examined",
        "/disconnected",
        "/not_examined",
        "/nodes_missing",
    ];
    assert_eq!(counts.map(|count| previewed.number(count)), [2, 2, 8, 1]);
    assert_eq!(previewed.field("/examples/1/action"), "connect");
    // Two nodes that both believe that they lead have judged the same messages.
    assert_eq!(previewed.number("/queued_denied"), 7);
    assert_eq!(previewed.json()["queued_incomplete"], true);
}

#[tokio::test]
async fn a_trace_ends_by_itself_and_a_tenant_has_two() {
    let rig = Rig::start().await;
    let (acme, other) = (rig.tenant("acme").await, rig.tenant("other").await);
    let _node = AnsweringNode::start(&rig, 1, respond).await;
    let endless = format!("{TRACE}?client_id=c");
    let _both = (
        rig.stream(&acme.admin, &endless, None).await,
        rig.stream(&acme.admin, &endless, None).await,
    );
    rig.get(&endless).refused(429, "rate_limited").await;

    let short = "/v1/tenants/other/trace?filter=%23&seconds=1";
    let (mut stream, mut frames) = (rig.stream(&other.admin, short, None).await, Vec::new());
    while let Some(frame) = stream.next_frame().await {
        frames.push(frame);
    }
    assert_eq!(frames[0].data["kind"], "started");
    // The payload was cut within a character.
    let sent = json!({"kind": "sent", "at": "1970-01-01T00:00:01.5Z", "detail": "", "node": "1", "client_id": "c",
        "packet": "PUBLISH", "topic": "t", "qos": 0, "retain": false, "payload": "h", "payload_bytes": 300});
    assert_eq!(frames[1].data, sent);
    assert_eq!(
        (&frames[2].data["kind"], &frames[2].data["count"]),
        (&json!("skipped"), &json!(3))
    );
    assert_eq!(frames.pop().unwrap().event.as_deref(), Some("end"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_tenant_has_one_preview_at_a_time() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    put_policy(&rig, "acme").await;
    let ((asked, mut was_asked), (go_on, may_go_on)) =
        (tokio::sync::mpsc::channel(2), channel::<()>());
    let may_go_on = Mutex::new(may_go_on);
    let slow = move |request: &NodeRequest| {
        asked.try_send(()).unwrap();
        tokio::task::block_in_place(|| may_go_on.lock().unwrap().recv().unwrap_or(()));
        respond(request)
    };
    let _node = AnsweringNode::start(&rig, 1, slow).await;
    let second = async {
        was_asked.recv().await.unwrap();
        rig.post(PREVIEW, &no_statements())
            .refused(429, "rate_limited")
            .await;
        drop(go_on);
    };
    tokio::join!(rig.post(PREVIEW, &no_statements()).expect(200), second);
    rig.post(PREVIEW, &no_statements()).expect(200).await;
}
