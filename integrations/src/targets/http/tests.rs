//! The HTTP target against a server on loopback.

use std::sync::Arc;
use std::time::Instant;

use serde_json::{Value, json};
use tessera_egress::testing::{TestReaction, TestServer};

use super::*;
use crate::targets::fixtures::{
    PASSWORD, SIGNING_SECRET, Tripwire, assert_unavailable, assignment, egress, record,
};

fn target(url: &str, format: &str, egress: &Egress) -> HttpTarget {
    let assignment = assignment(
        &json!({"http": {"url": url, "format": format, "headers": {"x-key": PASSWORD}}}),
    );
    HttpTarget::new(
        assignment.target.http.as_ref().unwrap(),
        &assignment,
        egress,
    )
}

async fn start(host: &str, format: &str, reaction: TestReaction) -> (TestServer, HttpTarget) {
    let server = TestServer::start(host, move |_| reaction.clone()).await;
    let url = format!("https://{host}:{}/?key={PASSWORD}", server.port());
    let target = target(&url, format, &egress(&[server.certificate().to_vec()]));
    (server, target)
}

fn status(status: u16) -> TestReaction {
    TestReaction::Response(status, PASSWORD.into())
}

#[tokio::test]
async fn a_batch_is_signed_and_has_text_or_base64() {
    let (mut server, mut target) = start("localhost", "batch", status(200)).await;
    target
        .write(&[&record("1", "a/\"", b"on"), &record("2", "b", b"\xff")])
        .await
        .unwrap();
    let request = server.next_request().await;
    let body: Value = serde_json::from_slice(&request.body).unwrap();
    let first = json!({
        "id": "1", "time": "1970-01-01T00:00:01.5Z", "topic": "a/\"", "qos": 0, "retain": false,
        "tenant": "acme", "tenant_id": "ten_1", "client_id": "door", "payload": "on", "user_properties": [{"name": "id", "value": "forged"}],
    });
    assert_eq!(body["messages"][0], first);
    assert_eq!(body["messages"][1]["payload_base64"], "/w==");
    let (headers, key) = (&request.headers, SigningKey::parse(SIGNING_SECRET).unwrap());
    let seconds = headers["webhook-timestamp"].parse().unwrap();
    assert_eq!(
        headers["webhook-signature"],
        key.sign(&headers["webhook-id"], seconds, &request.body)
    );
    assert_eq!(headers["x-key"], PASSWORD);
    assert_eq!(target.notice(), None);
}

#[tokio::test]
async fn a_single_message_is_the_whole_body() {
    let (mut server, mut target) = start("localhost", "single", status(200)).await;
    assert_eq!(target.batch_messages_max(), 1);
    target.write(&[&record("1", "a", b"on")]).await.unwrap();
    let body: Value = serde_json::from_slice(&server.next_request().await.body).unwrap();
    assert_eq!(body["payload"], "on");
}

#[test]
fn only_equal_batches_have_equal_ids() {
    let id = |ids: [&str; 3]| batch_id(&ids.map(|id| record(id, "a", b"")).each_ref());
    assert_eq!(id(["1", "2", "4"]), id(["1", "2", "4"]));
    assert_ne!(id(["1", "2", "4"]), id(["1", "3", "4"]));
}

#[tokio::test]
async fn only_three_statuses_blame_the_content() {
    for status in 300..600 {
        let is_refused = check_status(status, None).unwrap_err().cause == Cause::Content;
        assert_eq!(is_refused, [400, 413, 422].contains(&status));
    }
    let (_server, mut target) = start("localhost", "batch", status(401)).await;
    assert_unavailable(target.test().await, "status 401");
    let (_server, mut target) = start(
        "localhost",
        "batch",
        TestReaction::RetryAfter(429, u64::MAX),
    )
    .await;
    assert!(matches!(
        target.test().await,
        Err(Failure {
            retry_after: Some(RETRY_AFTER_MAX),
            ..
        })
    ));
}

#[tokio::test]
async fn a_refusal_has_the_response_but_no_secret_that_it_repeats() {
    let body = format!("21.5 is too warm\n{PASSWORD} {SIGNING_SECRET}");
    let reaction = TestReaction::Response(422, body.into());
    let (_server, mut target) = start("localhost", "batch", reaction).await;
    let failure = target
        .write(&[&record("1", "a", b"21.5")])
        .await
        .unwrap_err();
    assert_eq!(failure.response.unwrap(), "21.5 is too warm *** ***");
    assert!(!failure.summary.contains("21.5"));
    assert_eq!(basic_password("YWRhOnBpbg==").unwrap(), "pin");
}

#[tokio::test]
async fn an_unconfirmed_host_is_paced_across_integrations() {
    let server = TestServer::start("hooks.example.com", |_| status(200)).await;
    let egress = Egress {
        https: Arc::new(server.client()),
        ..egress(&[])
    };
    let start = Instant::now();
    for _ in 0..=UNCONFIRMED_REQUESTS_PER_SECOND {
        let said = target("https://hooks.example.com", "batch", &egress)
            .test()
            .await;
        assert!(said.unwrap().contains("WebHook-Allowed-Origin"));
    }
    assert!(start.elapsed() >= Duration::from_secs(1));
}

#[tokio::test]
async fn a_forbidden_address_is_not_reached_directly_or_by_redirect() {
    let forbidden = Tripwire::forbidden(0);
    let url = format!("https://{}/", forbidden.address());
    assert_unavailable(
        target(&url, "batch", &egress(&[])).test().await,
        "operator allows",
    );
    let (_server, mut target) = start("localhost", "batch", TestReaction::Redirect(url)).await;
    assert_unavailable(target.test().await, "redirects are not followed");
    forbidden.assert_untouched();
}

#[tokio::test]
async fn a_forbidden_address_is_not_reached_by_a_changed_name() {
    let (server, mut target) = start("hooks.example.com", "batch", status(200)).await;
    let forbidden = Tripwire::forbidden(server.port());
    target.test().await.unwrap();
    assert_unavailable(target.test().await, "was not found");
    forbidden.assert_untouched();
}
