//! Publishing with an API key. The nodes are stand-ins, so this is about what they are asked and what their answers become.

use reqwest::Method;
use serde_json::{Value, json};
use tessera_tenancy::{
    MessageError, MessageErrorCode, NodeRequest, NodeRequestKind, NodeResponse, PublishOutcome,
};

use crate::clients::{AnsweringNode, be_live};
use crate::rig::Rig;

const ONE: &str = "/v1/tenants/acme/messages";
const BATCH: &str = "/v1/tenants/acme/messages/batch";

fn to(topic: &str) -> Value {
    json!({"topic": topic, "payload": "x"})
}

/// Each topic names the result of its message. A key comes back as the detail of a refusal.
pub(crate) fn serving(request: &NodeRequest) -> NodeResponse {
    let NodeRequestKind::Publish(publish) = &request.kind else {
        return NodeResponse::Done;
    };
    let results =
        publish.messages.iter().map(
            |message| match (&*message.topic, &publish.idempotency_key) {
                (_, Some(key)) => Ok(Err(MessageError::new(MessageErrorCode::Forbidden, key))),
                ("malformed", _) => Err(MessageError::invalid("/messages/0/topic", "is malformed")),
                ("nobody", _) => Ok(Ok(PublishOutcome::NoReceivers)),
                ("unknown", _) => Ok(Err(MessageError::new(
                    MessageErrorCode::OutcomeUnknown,
                    "lost",
                ))),
                ("fast", _) => Ok(Err(MessageError {
                    limit: Some("publishes_per_second".to_owned()),
                    retry_after_seconds: Some(2),
                    ..MessageError::new(MessageErrorCode::RateLimited, "too fast")
                })),
                _ => Ok(Ok(PublishOutcome::Accepted)),
            },
        );
    NodeResponse::Published {
        results: results.collect(),
    }
}

#[tokio::test]
async fn a_node_publishes_and_its_results_become_responses() {
    let rig = Rig::start().await;
    let acme = rig.tenant("acme").await;
    rig.post(ONE, &to("t"))
        .refused(503, "nodes_unavailable")
        .await;
    let _node = AnsweringNode::start(&rig, 1, serving).await;

    assert_eq!(
        rig.post(ONE, &to("t")).expect(200).await.json(),
        json!({"outcome": "accepted"})
    );
    let malformed = rig
        .post(ONE, &to("malformed"))
        .refused(422, "validation_failed")
        .await;
    assert_eq!(malformed.field("/errors/0/pointer"), "/topic");
    assert_eq!(
        rig.post(ONE, &to("fast"))
            .refused(429, "rate_limited")
            .await
            .header("retry-after"),
        "2"
    );
    rig.post(ONE, &to("unknown"))
        .refused(504, "outcome_unknown")
        .await;

    let batch = |messages: Vec<Value>| rig.post(BATCH, &json!({"messages": messages}));
    let fast = json!({"status": 429, "code": "rate_limited", "detail": "too fast", "limit": "publishes_per_second", "retry_after_seconds": 2});
    let results = json!({"results": [
        {"outcome": "no_receivers"},
        {"outcome": "refused", "error": fast},
        {"outcome": "unknown", "error": {"status": 504, "code": "outcome_unknown", "detail": "lost"}},
    ]});
    assert_eq!(
        batch(["nobody", "fast", "unknown"].map(to).into())
            .expect(200)
            .await
            .json(),
        results
    );
    let malformed = batch(vec![to("malformed")])
        .refused(422, "validation_failed")
        .await;
    assert_eq!(malformed.field("/errors/0/pointer"), "/messages/0/topic");
    for count in [0, 101] {
        batch(vec![to("t"); count])
            .refused(422, "validation_failed")
            .await;
    }
    batch(vec![to(&"t".repeat(3_000)); 100])
        .refused(413, "body_too_large")
        .await;

    // The same key of two callers is two keys.
    let key_of = async |caller: &str| {
        let call = rig.call(Method::POST, ONE).by(caller).json(&to("t"));
        let refused = call
            .header("Idempotency-Key", "k")
            .refused(403, "forbidden")
            .await;
        refused.field("/detail")
    };
    assert_eq!(key_of(&rig.admin).await, key_of(&rig.admin).await);
    assert_ne!(key_of(&rig.admin).await, key_of(&acme.admin).await);
}

#[tokio::test]
async fn a_node_that_is_silent_or_does_not_serve_the_tenant_is_passed_over() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    be_live(&rig, 1, Some(tessera_tenancy::ClusterLevel::LATEST)).await;
    let _other = AnsweringNode::start(&rig, 2, |_| NodeResponse::Absent).await;
    let _serving = AnsweringNode::start(&rig, 3, serving).await;
    assert_eq!(
        rig.post(ONE, &to("t")).expect(200).await.json(),
        json!({"outcome": "accepted"})
    );
}
