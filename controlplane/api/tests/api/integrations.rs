//! Integrations as their owners see them.

mod alerts;
mod certificates;
pub(crate) mod mock_worker;
mod secrets;
pub(crate) mod subscribing;
mod workers;

use reqwest::Method;
use serde_json::{Value, json};
use tessera_api_types::worker::DeadLetterNote;
use tessera_tenancy::integration::{self, Backlog};
use tessera_tenancy::stored::{StoredRequest, StoredResponse};
use tessera_tenancy::{
    ChangeBody, CredentialId, CredentialRecord, NodeRequest, NodeRequestKind, NodeResponse,
};

use self::mock_worker::MockWorker;
use crate::clients::{AnsweringNode, answer_from, connected};
use crate::push::Node;
use crate::rig::{Call, Rig};

const T: &str = "/v1/tenants/acme";
const ALL: &str = "/v1/tenants/acme/integrations";
const MAIN: &str = "/v1/tenants/acme/integrations/main";

/// With the tenant `acme`, which may have 200 integrations.
async fn start() -> Rig {
    let rig = Rig::start().await;
    rig.post("/v1/tenants", &json!({"slug": "acme", "plan": "dev"}))
        .expect(201)
        .await;
    rig
}

/// The body of a PUT with a target of this kind, which has `more` members than it needs, or other ones.
pub(crate) fn body(kind: &str, more: Value) -> Value {
    let mut target = match kind {
        "http" => json!({"url": "https://example.com/in"}),
        "postgresql" => json!({"host": "db.example.com", "database": "iot", "username": "writer"}),
        "kafka" => json!({"brokers": ["kafka.example.com:9093"], "topic": "iot"}),
        _ => json!({"url": "mqtts://mqtt.example.com"}),
    };
    target
        .as_object_mut()
        .unwrap()
        .extend(more.as_object().unwrap().clone());
    json!({"filters": ["a/#"], "target": {kind: target}})
}

fn http_with(member: &str, value: Value) -> Value {
    let mut body = body("http", json!({}));
    body[member] = value;
    body
}

fn act(rig: &Rig, action: &str) -> Call {
    rig.post(&format!("{MAIN}/{action}"), &json!({}))
}

async fn status(rig: &Rig) -> Value {
    rig.get(&format!("{MAIN}/status")).expect(200).await.json()
}

/// What a new node gets.
async fn pushed_credentials(rig: &Rig) -> Vec<(CredentialId, CredentialRecord)> {
    let (_, changes) = Node::open(rig, 7, None, 0).await.snapshot().await;
    let mut credentials = Vec::new();
    for change in changes {
        if let ChangeBody::Credential { id, record } = change.body {
            credentials.push((id, record));
        }
    }
    credentials
}

async fn usage(rig: &Rig, limit: &str) -> Value {
    let quotas = rig.get(&format!("{T}/quotas")).expect(200).await.json();
    quotas["data"]
        .as_array()
        .unwrap()
        .iter()
        .find(|quota| quota["name"] == limit)
        .unwrap()["usage"]
        .clone()
}

#[tokio::test]
async fn what_was_read_can_be_written_back_and_changes_nothing() {
    let rig = start().await;
    for (kind, member, default) in [
        ("http", "format", "batch"),
        ("postgresql", "port", "5432"),
        ("kafka", "tls", "true"),
        ("mqtt", "version", "5"),
    ] {
        let path = format!("{ALL}/{kind}");
        let created = rig.put(&path, &body(kind, json!({}))).expect(201).await;
        assert_eq!(created.field(&format!("/target/{kind}/{member}")), default);
        assert_eq!(created.json()["signing_secret"].is_string(), kind == "http");
        assert_eq!(
            created.json()["create_table_sql"].is_string(),
            kind == "postgresql"
        );
        let read = rig.get(created.header("location")).expect(200).await.json();
        let same = json!({"filters": read["filters"], "target": read["target"]});
        assert_eq!(
            rig.put(&path, &same)
                .header("if-match", created.header("etag"))
                .expect(200)
                .await
                .json(),
            read
        );
        rig.put(&path, &same)
            .header("if-none-match", "*")
            .expect(412)
            .await;
    }
    let first = rig.get(&format!("{ALL}?limit=3")).expect(200).await;
    assert_eq!(first.field("/data/0/state"), "no_worker");
    let rest = rig.get(&format!("{ALL}?cursor={}", first.field("/next_cursor")));
    assert_eq!(rest.expect(200).await.field("/data/0/name"), "postgresql");
    for (name, other) in [
        ("http", body("kafka", json!({}))),
        ("http", http_with("consumers", json!(2))),
        ("mqtt", body("mqtt", json!({"direction": "in"}))),
    ] {
        rig.put(&format!("{ALL}/{name}"), &other)
            .refused(409, "integration_conflict")
            .await;
    }
    rig.post(&format!("{ALL}/kafka/rotate"), &json!({}))
        .refused(409, "integration_conflict")
        .await;
}

#[tokio::test]
async fn a_wrong_field_is_named() {
    let rig = start().await;
    let refused_at = async |body: Value| {
        rig.put(MAIN, &body)
            .expect(422)
            .await
            .field("/errors/0/pointer")
    };
    for (member, value) in [
        ("filters", json!([])),
        ("filters", json!(["a/#/b"])),
        ("filters", json!(["a", "a"])),
        ("filters", json!(["a\0"])),
        ("filters", json!(["$share/g/a"])),
        ("filters", json!(["$integration-x/#"])),
        ("filters", json!(["a".repeat(1_025)])),
        ("consumers", json!(0)),
        ("consumers", json!(17)),
        ("target", json!({})),
        ("target", json!({"s3": {}})),
    ] {
        assert!(
            refused_at(http_with(member, value))
                .await
                .starts_with(&format!("/{member}"))
        );
    }
    for (kind, more, member) in [
        ("http", json!({"url": "https://127.0.0.1/"}), "url"),
        (
            "http",
            json!({"url": "https://example.com/[redacted]"}),
            "url",
        ),
        ("http", json!({"headers": {"X": "a\r\nb"}}), "headers/X"),
        ("postgresql", json!({"host": "localhost"}), "host"),
        ("postgresql", json!({"tls": false}), "host"),
        ("postgresql", json!({"port": 0}), "port"),
        ("postgresql", json!({"table": "a\"; --"}), "table"),
        ("postgresql", json!({"username": "a\0b"}), "username"),
        ("postgresql", json!({"pasword": "x"}), "pasword"),
        (
            "postgresql",
            json!({"ca_certificate": "x"}),
            "ca_certificate",
        ),
        ("kafka", json!({"brokers": ["example.com"]}), "brokers/0"),
        ("kafka", json!({"topic": "a/b"}), "topic"),
        ("kafka", json!({"username": "u"}), "password"),
        ("kafka", json!({"password": "p"}), "username"),
        ("mqtt", json!({"url": "mqtts://u:p@example.com"}), "url"),
        ("mqtt", json!({"url": "mqtts://[::1]"}), "url"),
        ("mqtt", json!({"version": "4"}), "version"),
        ("mqtt", json!({"client_key": "x"}), "client_key"),
    ] {
        assert_eq!(
            refused_at(body(kind, more)).await,
            format!("/target/{kind}/{member}")
        );
    }
    assert!(pushed_credentials(&rig).await.is_empty());
}

#[tokio::test]
async fn an_integration_gives_no_more_than_its_creator_may() {
    let rig = start().await;
    for (scopes, direction, missing) in [
        (json!(["tenants:write"]), "out", "messages:read"),
        (
            json!(["tenants:write", "messages:read"]),
            "in",
            "messages:write",
        ),
    ] {
        let key = json!({"name": "narrow", "role": "tenant-admin", "scopes": scopes});
        let key = rig
            .post(&format!("{T}/api-keys"), &key)
            .expect(201)
            .await
            .field("/secret");
        let put = rig
            .call(Method::PUT, MAIN)
            .by(&key)
            .json(&body("mqtt", json!({"direction": direction})));
        assert_eq!(
            put.refused(403, "forbidden").await.field("/missing_scope"),
            missing
        );
    }
}

#[tokio::test]
async fn only_nodes_know_the_managed_credential_and_its_sessions() {
    let rig = start().await;
    let id = rig
        .put(MAIN, &body("http", json!({})))
        .expect(201)
        .await
        .field("/id")
        .parse()
        .unwrap();
    let pushed = pushed_credentials(&rig).await;
    let (credential, record) = &pushed[0];
    assert_eq!(integration::manager_of(record), Some(id));
    assert_eq!(
        [
            usage(&rig, "credentials").await,
            usage(&rig, "integrations").await
        ],
        [0, 1]
    );
    let credentials = format!("{T}/credentials");
    assert_eq!(rig.get(&credentials).expect(200).await.field("/data"), "[]");
    for name in [credential.to_string(), record.username.to_string()] {
        let path = format!("{credentials}/{name}");
        let rotate = rig.post(&format!("{path}/rotate"), &json!({}));
        for call in [
            rig.get(&path),
            rig.patch(&path, &json!({"policy": null})),
            rotate,
            rig.delete(&path),
        ] {
            call.refused(404, "not_found").await;
        }
    }
    let twin = json!({"username": record.username, "password_hash": "$2b$10$N9qo8uLOickgx2ZMRZoMyeIjZAgcfl7p92ldGxad68LJZdL17lhWy"});
    rig.post(&credentials, &twin)
        .refused(409, "username_taken")
        .await;
    rig.post(
        &format!("{credentials}/import"),
        &json!({"credentials": [twin]}),
    )
    .expect(200)
    .await;
    assert_eq!(pushed_credentials(&rig).await, pushed);

    let consumer = integration::consumer_client_id(id, 0);
    let _node = AnsweringNode::start(&rig, 7, answer_from(vec![connected(&consumer)])).await;
    assert_eq!(
        rig.get(&format!("{T}/clients"))
            .expect(200)
            .await
            .field("/data"),
        "[]"
    );
    for part in ["", "/connection", "/queue", "/subscriptions/a"] {
        rig.delete(&format!("{T}/clients/{consumer}{part}"))
            .refused(404, "not_found")
            .await;
    }
    rig.delete(MAIN).expect(204).await;
    assert!(pushed_credentials(&rig).await.is_empty());
    // A node that was away removes the backlog only for this record.
    let (_, changes) = Node::open(&rig, 7, None, 0).await.snapshot().await;
    let is_record = |body: &ChangeBody| matches!(body, ChangeBody::CredentialRemoved { id, former: Some(_) } if *id == pushed[0].0);
    assert!(changes.iter().any(|change| is_record(&change.body)));
    rig.post(&credentials, &twin).expect(201).await;
    rig.put(MAIN, &body("http", json!({})))
        .refused(409, "username_taken")
        .await;
}

fn node_with_a_dead_letter(request: &NodeRequest) -> NodeResponse {
    let NodeRequestKind::Stored { request } = &request.kind else {
        return NodeResponse::Backlog(Backlog {
            messages: 5,
            bytes: 50,
            oldest_ms: Some(1_000),
            dropped: 3,
            dead_letters: 1,
            ..Backlog::default()
        });
    };
    let mut response = crate::stored::respond(request);
    if let NodeResponse::Stored {
        response: StoredResponse::Queue { messages, .. },
    } = &mut response
    {
        assert!(
            matches!(request, StoredRequest::ListQueue { client_id, .. } if client_id.ends_with("-dead-letters"))
        );
        let notes = ["of the device", "of the worker, to the-secret-key"].map(|error| {
            let note = json!({"id": "m-1", "time_ms": 2_000, "topic": "a/b", "qos": 1, "retain": false, "error": error});
            (DeadLetterNote::PROPERTY.to_owned(), note.to_string())
        });
        messages[0].1.properties.as_mut().unwrap().user_properties = notes.into();
    }
    response
}

#[tokio::test]
async fn dead_letters_are_listed_resent_and_deleted() {
    let rig = start().await;
    let headers = json!({"headers": {"Authorization": "Bearer the-secret-key"}});
    rig.put(MAIN, &body("http", headers)).expect(201).await;
    let _node = AnsweringNode::start(&rig, 1, node_with_a_dead_letter).await;
    let path = format!("{MAIN}/dead-letters");
    let expected = json!([{"id": "m-1", "sequence": 0, "time": "1970-01-01T00:00:02Z", "topic": "a/b",
        "error": "of the worker, to [redacted]", "size": 9, "payload_base64": "AP8="}]);
    assert_eq!(rig.get(&path).expect(200).await.json()["data"], expected);

    let mut worker = MockWorker::join(&rig, 1).await;
    for number in [1, 2] {
        assert_eq!(
            act(&rig, "dead-letters/resend")
                .expect(200)
                .await
                .number("/messages"),
            1
        );
        worker
            .report(&rig, |status| status.resent = number - 1)
            .await;
        assert_eq!(worker.assignments[0].resend.unwrap().number, number);
    }
    worker
        .report(&rig, |status| (status.resent, status.dropped) = (2, 4))
        .await;
    assert_eq!(worker.assignments[0].resend, None);
    let status = status(&rig).await;
    assert_eq!(
        ["backlog_messages", "dropped", "dead_letters"].map(|name| status[name].clone()),
        [5, 7, 1]
    );
    assert_eq!(rig.delete(&path).expect(200).await.number("/dropped"), 1);
}
