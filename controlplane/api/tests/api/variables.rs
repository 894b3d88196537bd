//! Labels and claims as the variables of policies.

use std::time::Duration;

use serde_json::{Value, json};
use sqlx::Executor as _;
use tessera_tenancy::ChangeBody;

use crate::push::Node;
use crate::rig::Rig;

const T: &str = "/v1/tenants/acme";
const CREDENTIALS: &str = "/v1/tenants/acme/credentials";
const GATEWAY: &str = "/v1/tenants/acme/credentials/gateway";
const SHARED: &str = "/v1/tenants/acme/policies/site";
const ISSUER: &str = "/v1/tenants/acme/token-issuers/main";
const HASH: &str = "$argon2id$v=19$m=19456,t=2,p=1$c2FsdHNhbHRzYWx0c2FsdA$aGFzaGhhc2hoYXNoaGFzaGhhc2hoYXNoaGFzaGhhc2g";

fn allowing(filter: &str) -> Value {
    json!({"statements": [{"effect": "allow", "actions": ["publish"], "topics": [filter]}]})
}

fn issuer(claims: Value, policy: Value) -> Value {
    json!({"issuer": "login", "audience": "mqtt", "keys_url": "https://example.com/keys",
        "variable_claims": claims, "policy": policy})
}

fn labels_in(body: ChangeBody) -> Value {
    match body {
        ChangeBody::Credential { record, .. }
        | ChangeBody::CredentialRemoved {
            former: Some(record),
            ..
        } => json!(record.labels),
        other => panic!("a credential was expected, not {other:?}"),
    }
}

/// The labels of the last credential that a new node gets.
async fn labels_in_snapshot(rig: &Rig) -> Value {
    let (_, mut changes) = Node::open(rig, 8, None, 0).await.snapshot().await;
    labels_in(changes.pop().unwrap().body)
}

async fn start() -> Rig {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    rig
}

#[tokio::test]
async fn the_labels_of_an_older_database_are_pushed_before_a_shared_policy_may_use_them() {
    let mut rig = start().await;
    rig.tenant("beta").await;
    let labels = json!({"site": "berlin", "note": "a/b"});
    let gateway = json!({"username": "gateway", "labels": labels});
    rig.post(CREDENTIALS, &gateway).expect(201).await;
    let policy = allowing("sites/{label.site}/#");

    // The job cannot push the labels while their tenant is locked, so a shared policy has to wait.
    let mut owner = rig.database.owner().await;
    let lock = "begin; select from tenants where slug = 'acme' for no key update";
    owner.execute(lock).await.unwrap();
    rig.execute("update credentials set pushed_labels = false")
        .await;
    rig.restart().await;
    let mut node = Node::open(&rig, 7, None, 0).await;
    let (_, mut changes) = node.snapshot().await;
    assert_eq!(labels_in(changes.pop().unwrap().body), json!({}));
    let refused = rig
        .put("/v1/tenants/beta/policies/site", &policy)
        .refused(409, "upgrade_needed")
        .await;
    assert!(refused.field("/detail").contains("existing labels"));
    owner.execute("commit").await.unwrap();

    assert_eq!(
        labels_in(node.change().await.body),
        json!({"site": "berlin"})
    );
    assert_eq!(labels_in_snapshot(&rig).await, json!({"site": "berlin"}));
    let accepted = async {
        while rig.put(SHARED, &policy).send().await.status != 201 {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(120), accepted)
        .await
        .unwrap();
}

#[tokio::test]
async fn nodes_follow_labels_and_keep_those_that_the_policy_of_a_deleted_credential_uses() {
    let rig = start().await;
    rig.put(SHARED, &allowing("sites/{label.site}/#"))
        .expect(201)
        .await;
    let mut node = Node::open(&rig, 7, None, 0).await;
    node.snapshot().await;
    let imported = json!({"credentials": [{"username": "gateway", "password_hash": HASH, "policy_name": "site",
        "labels": {"site": "berlin"}}]});
    let response = rig
        .post(&format!("{CREDENTIALS}/import"), &imported)
        .expect(200)
        .await;
    assert_eq!(response.number("/created"), 1, "{}", response.json());
    assert_eq!(
        labels_in(node.change().await.body),
        json!({"site": "berlin"})
    );
    assert_eq!(labels_in_snapshot(&rig).await, json!({"site": "berlin"}));
    let moved = json!({"site": "paris", "line": "7"});
    for (patch, expected) in [(&Value::Null, &json!({})), (&moved, &moved)] {
        rig.patch(GATEWAY, &json!({"labels": patch}))
            .expect(200)
            .await;
        assert_eq!(labels_in(node.change().await.body), *expected);
    }
    rig.delete(GATEWAY).expect(204).await;
    assert_eq!(
        labels_in(node.change().await.body),
        json!({"site": "paris"})
    );
    assert_eq!(labels_in_snapshot(&rig).await, json!({"site": "paris"}));
}

#[tokio::test]
async fn the_test_of_a_policy_shows_the_values() {
    let rig = start().await;
    let policy = allowing("sites/{label.site}/#");
    let gateway = json!({"username": "gateway", "labels": {"site": "berlin"}, "policy": policy});
    rig.post(CREDENTIALS, &gateway).expect(201).await;
    for (mut test, allowed, name, value) in [
        (
            json!({"credential": "gateway"}),
            true,
            "{label.site}",
            json!("berlin"),
        ),
        (
            json!({"credential": "gateway", "labels": {"site": "paris"}}),
            false,
            "{label.site}",
            json!("paris"),
        ),
        (
            json!({"policy": policy, "labels": {"site": "+"}}),
            false,
            "{label.site}",
            Value::Null,
        ),
        (
            json!({"policy": allowing("sites/{claim.site}/#"), "claims": {"site": "berlin"}}),
            true,
            "{claim.site}",
            json!("berlin"),
        ),
    ] {
        (test["action"], test["topic"]) = (json!("publish"), json!("sites/berlin/up"));
        let decision = rig
            .post(&format!("{T}/policies/test"), &test)
            .expect(200)
            .await
            .json();
        assert_eq!(decision["allowed"], allowed, "{decision}");
        assert_eq!(
            decision["variables"],
            json!([{"name": name, "value": value}])
        );
    }
}

#[tokio::test]
async fn an_issuer_lists_the_claims_that_its_policy_uses() {
    let rig = start().await;
    let policy = allowing("sites/{claim.site}/#");
    let listed = rig
        .put(ISSUER, &issuer(json!(["site"]), policy.clone()))
        .expect(201)
        .await
        .json();
    assert_eq!(
        (&listed["variable_claims"], &listed["warnings"]),
        (&json!(["site"]), &Value::Null)
    );
    let unlisted = rig
        .put(ISSUER, &issuer(json!([]), policy.clone()))
        .expect(200)
        .await;
    assert!(unlisted.field("/warnings/0").contains("`{claim.site}`"));
    let nine = json!(["a", "b", "c", "d", "e", "f", "g", "h", "i"]);
    for (claims, pointer) in [
        (json!(["a", "https://x/y"]), "/variable_claims/1"),
        (nine, "/variable_claims"),
    ] {
        let refused = rig
            .put(ISSUER, &issuer(claims, Value::Null))
            .expect(422)
            .await;
        assert_eq!(refused.field("/errors/0/pointer"), pointer);
    }
    let token = json!({"username": "app", "statements": policy["statements"]});
    let refused = rig.post(&format!("{T}/tokens"), &token).expect(422).await;
    assert_eq!(refused.field("/errors/0/pointer"), "/statements");
}
