//! Policies: what the devices of a credential may do, said by its tenant's owner and told to the nodes.

use reqwest::Method;
use serde_json::{Value, json};
use tessera_tenancy::{ChangeBody, Policy};

use crate::push::Node;
use crate::rig::Rig;

const PATH: &str = "/v1/tenants/acme/credentials";

fn device_policy() -> Value {
    json!({"statements": [
        {"effect": "allow", "actions": ["publish"], "topics": ["v1/{username}/up/#"]},
        {"effect": "deny", "actions": ["publish", "subscribe"], "topics": ["v1/+/secret"]},
    ]})
}

/// The same with one member of its second statement changed.
fn with(member: &str, value: Value) -> Value {
    let mut policy = device_policy();
    policy["statements"][1][member] = value;
    policy
}

/// What nodes are told: the same words.
fn told(body: ChangeBody) -> Policy {
    match body {
        ChangeBody::Credential { record, .. } => record.policy,
        other => panic!("a credential is told whole, not {other:?}"),
    }
}

fn meant(policy: Value) -> Policy {
    serde_json::from_value(policy).unwrap()
}

#[tokio::test]
async fn an_owner_says_what_a_credential_may_do_and_nodes_are_told() {
    let rig = Rig::start().await;
    let tenant = rig.tenant("acme").await;
    let mut node = Node::open(&rig, 7, None, 0).await;
    node.snapshot().await;
    let created = rig
        .post(PATH, &json!({"username": "free"}))
        .expect(201)
        .await;
    assert_eq!(created.json()["policy"], Value::Null);
    assert_eq!(told(node.change().await.body), Policy::AllowAll);
    let body = json!({"username": "bound", "policy": device_policy()});
    let created = rig.post(PATH, &body).expect(201).await;
    assert_eq!(created.json()["policy"], device_policy());
    assert_eq!(told(node.change().await.body), meant(device_policy()));

    let path = format!("{PATH}/bound");
    let owners = |body: &Value| rig.call(Method::PATCH, &path).by(&tenant.admin).json(body);
    let nothing = json!({"statements": []});
    let patched = owners(&json!({"policy": nothing}))
        .header("if-match", created.header("etag"))
        .expect(200)
        .await;
    assert_eq!(patched.json()["policy"], nothing);
    let change = node.change().await;
    assert_eq!(change.revision.0, patched.number("/config_revision"));
    assert_eq!(told(change.body), meant(nothing.clone()));
    let stale = owners(&json!({"policy": null})).header("if-match", created.header("etag"));
    stale.refused(412, "stale_revision").await;

    let rotated = rig
        .post(&format!("{path}/rotate"), &json!({}))
        .expect(200)
        .await;
    assert_eq!(
        rotated.json()["policy"],
        nothing,
        "a new secret may do the same"
    );
    assert_eq!(told(node.change().await.body), meant(nothing.clone()));
    for same in [json!({}), json!({"policy": nothing})] {
        let answer = owners(&same).expect(200).await;
        assert_eq!(answer.header("etag"), rotated.header("etag"));
    }
    let mut late = Node::open(&rig, 8, None, 0).await;
    let (_, entries) = late.snapshot().await;
    let policies = entries.into_iter().skip(1).map(|entry| told(entry.body));
    let policies: Vec<Policy> = policies.collect();
    assert!(policies.contains(&Policy::AllowAll) && policies.contains(&meant(nothing)));

    let free = owners(&json!({"policy": null})).expect(200).await;
    assert_eq!(free.json()["policy"], Value::Null);
    assert_eq!(told(node.change().await.body), Policy::AllowAll);
}

#[tokio::test]
async fn policies_are_refused_to_those_who_may_not() {
    let rig = Rig::start().await;
    let tenant = rig.tenant("acme").await;
    let other = rig.tenant("beta").await;
    rig.post(PATH, &json!({"username": "sensor"}))
        .expect(201)
        .await;
    let path = format!("{PATH}/sensor");
    let body = json!({"policy": device_policy()});
    let by = |key: &str| rig.call(Method::PATCH, &path).by(key).json(&body);
    by(&tenant.viewer).refused(403, "forbidden").await;
    by(&other.admin).refused(404, "not_found").await;
    let read = rig.get(&path).expect(200).await;
    assert_eq!(read.json()["policy"], Value::Null, "nothing was changed");
}

#[tokio::test]
async fn policies_are_refused_by_their_place_and_with_their_bound() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    rig.post(PATH, &json!({"username": "sensor"}))
        .expect(201)
        .await;
    let path = format!("{PATH}/sensor");
    let many = json!({"statements": vec![device_policy()["statements"][0].clone(); 17]});
    for (policy, pointer, code, detail) in [
        (
            with("topics", json!(["a", "b#"])),
            "/1/topics/1",
            "invalid_topic_filter",
            "whole last",
        ),
        (
            with("topics", json!(["{user}"])),
            "/1/topics/0",
            "unknown_variable",
            "{username}",
        ),
        (
            with("topics", json!([])),
            "/1/topics",
            "invalid_topic_count",
            "1 to 16",
        ),
        (
            with("topics", json!(["a".repeat(1_024)])),
            "",
            "too_long",
            "at most 1024 bytes",
        ),
        (
            with("actions", json!([])),
            "/1/actions",
            "empty",
            "at least one",
        ),
        (
            with("actions", json!(["fly"])),
            "/1/actions/0",
            "unknown_value",
            "publish",
        ),
        (
            with("effect", json!("permit")),
            "/1/effect",
            "unknown_value",
            "allow",
        ),
        (many, "", "too_many_statements", "at most 16"),
    ] {
        let pointer = format!("/policy/statements{pointer}");
        let create = json!({"username": "another", "policy": policy});
        for call in [
            rig.patch(&path, &json!({"policy": policy})),
            rig.post(PATH, &create),
        ] {
            let refused = call.refused(422, "validation_failed").await;
            assert_eq!(refused.field("/errors/0/pointer"), pointer);
            assert_eq!(refused.field("/errors/0/code"), code);
            assert!(
                refused.field("/errors/0/detail").contains(detail),
                "{}",
                refused.text
            );
        }
    }
    let both = json!({"username": "a\nb", "policy": with("actions", json!([]))});
    let refused = rig
        .post(PATH, &both)
        .refused(422, "validation_failed")
        .await;
    assert_eq!(refused.json()["errors"].as_array().unwrap().len(), 2);
    let read = rig.get(&path).expect(200).await;
    assert_eq!(read.json()["policy"], Value::Null, "nothing was changed");
}

#[tokio::test]
async fn to_connect_stands_alone_and_may_name_client_ids() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let policy = with("actions", json!(["connect", "publish"]));
    let body = json!({"username": "sensor", "policy": policy});
    let refused = rig.post(PATH, &body).refused(422, "validation_failed");
    assert_eq!(refused.await.field("/errors/0/code"), "connect_alone");
    let policy = json!({"statements": [{"effect": "deny", "actions": ["connect"]},
        {"effect": "allow", "actions": ["connect"], "topics": ["{username}"]}]});
    let body = json!({"username": "sensor", "policy": policy});
    rig.post(PATH, &body).expect(201).await;
}
