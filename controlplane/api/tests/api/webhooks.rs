//! What is special about webhooks: rotating their secrets, headers, formats, and the types of events.

use serde_json::{Value, json};
use tessera_tenancy::ChangeBody;
use tessera_tenancy::object::{EVENT_TYPES, WebhookSecret};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use crate::push::Node;
use crate::rig::{Rig, TestResponse};

const EVENTS: &str = "/v1/tenants/acme/event-webhooks/main";
const LOGINS: &str = "/v1/tenants/acme/login-webhooks/main";

fn webhook() -> Value {
    json!({"url": "https://example.com/"})
}

/// The secret in the next change that the node gets.
async fn pushed_secret(node: &mut Node) -> WebhookSecret {
    let ChangeBody::Object { mut object, .. } = node.change().await.body else {
        panic!("an object is pushed")
    };
    object.webhook_secret_mut().unwrap().clone()
}

async fn rotate(rig: &Rig, path: &str, query: &str) -> TestResponse {
    rig.post(&format!("{path}/rotate{query}"), &json!({}))
        .send()
        .await
}

#[tokio::test]
async fn after_a_rotation_nodes_sign_with_both_secrets_for_the_time_that_was_asked() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let mut node = Node::open(&rig, 7, None, 0).await;
    node.snapshot().await;
    for path in [EVENTS, LOGINS] {
        let mut former = rig.put(path, &webhook()).expect(201).await.field("/secret");
        pushed_secret(&mut node).await;
        for (query, seconds) in [("", 86_400), ("?overlap_seconds=600", 600)] {
            let before = OffsetDateTime::now_utc().unix_timestamp();
            let rotated = rotate(&rig, path, query).await;
            let after = OffsetDateTime::now_utc().unix_timestamp();
            let expires_at = rotated.field("/former_secret_expires_at");
            let expires_at = OffsetDateTime::parse(&expires_at, &Rfc3339)
                .unwrap()
                .unix_timestamp();
            assert!(
                (before..=after).contains(&(expires_at - seconds)),
                "{}",
                rotated.text
            );
            let (pushed, new) = (pushed_secret(&mut node).await, rotated.field("/secret"));
            let keys = |now: i64| {
                pushed
                    .signing_keys(now.try_into().unwrap())
                    .collect::<Vec<_>>()
            };
            assert_eq!(keys(expires_at - 1), [&new, &former]);
            assert_eq!(keys(expires_at), [&new]);
            former = new;
        }
        let replaced = rig.put(path, &webhook()).expect(200).await;
        assert!(replaced.json()["former_secret_expires_at"].is_string());
        assert!(!replaced.text.contains("whsec_"));
        assert_eq!(
            rotate(&rig, path, "?overlap_seconds=2592001").await.status,
            400
        );
        let leaked = rotate(&rig, path, "?overlap_seconds=0").await;
        assert_eq!(leaked.json().get("former_secret_expires_at"), None);
        assert_eq!(
            pushed_secret(&mut node).await,
            WebhookSecret::new(leaked.field("/secret"))
        );
    }
}

#[tokio::test]
async fn an_unknown_type_of_events_is_refused_with_the_known_ones() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let mut body = webhook();
    body["events"] = json!([EVENT_TYPES[0], "client.connected"]);
    let refused = rig
        .put(EVENTS, &body)
        .refused(422, "validation_failed")
        .await;
    assert_eq!(refused.field("/errors/0/pointer"), "/events/1");
    assert!(refused.field("/detail").contains(&EVENT_TYPES.join(", ")));
    body["events"] = json!(EVENT_TYPES);
    rig.put(EVENTS, &body).expect(201).await;
}

const TOKEN: &str = "Bearer do-not-show";

fn with_headers(headers: Value) -> Value {
    let mut body = webhook();
    body["headers"] = headers;
    body
}

async fn pushed_json(node: &mut Node) -> Value {
    let ChangeBody::Object { object, .. } = node.change().await.body else {
        panic!("an object is pushed")
    };
    json!(object)
}

#[tokio::test]
async fn headers_reach_only_the_nodes_and_do_not_follow_to_another_server() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let mut node = Node::open(&rig, 7, None, 0).await;
    node.snapshot().await;
    let headers = json!({"Authorization": TOKEN});
    let same_server = json!({"url": "https://EXAMPLE.com:443/other", "format": "single"});
    for shown in [
        rig.put(EVENTS, &with_headers(headers.clone()))
            .expect(201)
            .await,
        rig.put(EVENTS, &same_server).expect(200).await,
        rotate(&rig, EVENTS, "").await,
        rig.get(EVENTS).expect(200).await,
        rig.get("/v1/tenants/acme/event-webhooks").expect(200).await,
        rig.get("/v1/tenants/acme/audit-log").expect(200).await,
    ] {
        assert!(
            shown.text.contains("Authorization") && !shown.text.contains(TOKEN),
            "{}",
            shown.text
        );
    }
    for format in [None, Some("single"), Some("single")] {
        let pushed = pushed_json(&mut node).await;
        assert_eq!(
            (&pushed["headers"], pushed["format"].as_str()),
            (&headers, format)
        );
    }
    for url in ["https://other.example.com/", "https://example.com:8443/"] {
        let refused = rig.put(EVENTS, &json!({"url": url})).expect(422).await;
        assert_eq!(refused.field("/errors/0/code"), "headers_needed");
    }
    let moved = json!({"url": "https://other.example.com/", "headers": {}});
    rig.put(EVENTS, &moved).expect(200).await;
    assert_eq!(pushed_json(&mut node).await.get("headers"), None);
}

#[tokio::test]
async fn a_wrong_header_is_refused_without_repeating_its_value() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let line = format!("Authorization: {TOKEN}");
    let many = (0..17).map(|number| (format!("x-{number}"), TOKEN));
    for (headers, code) in [
        (json!(line), "invalid_type"),
        (json!([line]), "invalid_type"),
        (json!({line: "x"}), "invalid_header_name"),
        (json!({"Host": TOKEN}), "reserved_header"),
        (json!({"Content-Length": TOKEN}), "reserved_header"),
        (json!({"Webhook-Id": TOKEN}), "reserved_header"),
        (json!({"a": TOKEN, "A": TOKEN}), "repeated_header"),
        (
            json!({"a": format!("{TOKEN}\r\nb: c")}),
            "invalid_header_value",
        ),
        (json!({"a": ""}), "invalid_header_value"),
        (json!({"a": "x".repeat(8_192)}), "too_long"),
        (many.collect(), "too_many_headers"),
    ] {
        let refused = rig.put(EVENTS, &with_headers(headers)).expect(422).await;
        assert_eq!(refused.field("/errors/0/code"), code);
        assert!(!refused.text.contains(TOKEN), "{}", refused.text);
    }
    let longest = with_headers(json!({"a": "x".repeat(8_191)}));
    rig.put(EVENTS, &longest).expect(201).await;
}
