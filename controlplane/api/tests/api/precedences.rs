//! What nodes and writers are told if several organizations register the same, and the issuers that name tenants by a claim.

use serde_json::{Value, json};
use tessera_tenancy::{ChangeBody, ClusterLevel, Precedence};

use crate::check_ins::be_at_level;
use crate::push::Node;
use crate::rig::Rig;

fn issuer(more: &Value) -> Value {
    let mut body = json!({"issuer": "https://login.example.com", "keys_url": "https://login.example.com/keys"});
    let more = more.as_object().unwrap().clone();
    body.as_object_mut().unwrap().extend(more);
    body
}

fn precedence(body: &ChangeBody) -> Option<Precedence> {
    if let ChangeBody::Credential { record, .. } = body {
        return record.precedences.values().next().copied();
    }
    let ChangeBody::Object { object, .. } = body else {
        return None;
    };
    object.precedence()
}

/// `acme` and `beta` are of one organization, and `other` of another.
async fn start() -> (Rig, Node) {
    let rig = Rig::start().await;
    be_at_level(&rig, ClusterLevel::LATEST).await;
    let corp = rig.organization("corp").await;
    for slug in ["acme", "beta"] {
        rig.tenant_of(&corp, slug).await;
    }
    rig.tenant_of(&rig.organization("rival").await, "other")
        .await;
    let mut node = Node::open(&rig, 7, None, 0).await;
    node.snapshot().await;
    (rig, node)
}

#[tokio::test]
async fn nodes_learn_who_was_first_and_a_later_organization_is_told() {
    let (rig, mut node) = start().await;
    let (mut pushed, mut organizations) = (Vec::new(), Vec::new());
    for (slug, is_later) in [("acme", false), ("other", true), ("beta", false)] {
        let (tenant, expected) = (
            format!("/v1/tenants/{slug}"),
            json!(is_later.then_some(true)),
        );
        let credential = json!({"username": "pump", "certificates": ["ab".repeat(32)]});
        let created = rig
            .post(&format!("{tenant}/credentials"), &credential)
            .expect(201)
            .await;
        assert_eq!(created.json()["needs_server_name"], expected, "{slug}");
        let body = issuer(&json!({"audience": "shop"}));
        let created = rig
            .put(&format!("{tenant}/token-issuers/app"), &body)
            .expect(201)
            .await;
        assert_eq!(created.json()["needs_server_name"], expected, "{slug}");
        for _ in 0..2 {
            pushed.push(precedence(&node.change().await.body).unwrap());
        }
        organizations.push(pushed[pushed.len() - 1].organization.unwrap());
    }
    assert!(pushed.is_sorted_by(|one, next| one.since < next.since));
    assert!(organizations[0] == organizations[2] && organizations[0] != organizations[1]);

    let snapshot = Node::open(&rig, 8, None, 0).await.snapshot().await;
    let mut listed = Vec::from_iter(snapshot.1.iter().filter_map(|one| precedence(&one.body)));
    listed.sort_by_key(|one| one.since);
    assert_eq!(listed, pushed);
}

#[tokio::test]
async fn only_a_change_that_reaches_for_other_devices_loses_its_place() {
    let (rig, mut node) = start().await;
    let (path, mut times) = ("/v1/tenants/acme/token-issuers/app", Vec::new());
    for (change, status) in [
        (json!({"audience": "shop"}), 201),
        (json!({"keys_url": "https://login.example.com/other"}), 200),
        (json!({"any_audience": true}), 200),
    ] {
        rig.put(path, &issuer(&change)).expect(status).await;
        times.push(precedence(&node.change().await.body).unwrap().since);
    }
    assert!(times[0] == times[1] && times[1] < times[2], "{times:?}");
}

#[tokio::test]
async fn with_a_tenant_claim_the_copies_of_an_issuer_keep_its_audience() {
    let (rig, _node) = start().await;
    let path = "/v1/organizations/corp/templates/customer";
    let template = |more: Value| json!({"token_issuers": {"app": issuer(&more)}});
    let fixed = template(json!({"audience": "shop", "tenant_claim": "app.tenant"}));
    rig.put(path, &fixed).expect(201).await;
    let tenant =
        json!({"slug": "gamma", "plan": "free", "organization": "corp", "template": "customer"});
    rig.post("/v1/tenants", &tenant).expect(201).await;
    let copy = rig
        .get("/v1/tenants/gamma/token-issuers/app")
        .expect(200)
        .await;
    assert_eq!(copy.field("/audience"), "shop");
    assert_eq!(copy.field("/tenant_claim"), "app.tenant");
    // The audience that it keeps would open every tenant.
    let without_claim = template(json!({"tenant_claim": ""}));
    rig.put(path, &without_claim)
        .refused(422, "validation_failed")
        .await;
}

#[tokio::test]
async fn a_policy_test_says_whether_the_credential_or_the_login_gives_the_rights() {
    let (rig, _node) = start().await;
    let tenant = "/v1/tenants/acme";
    let rules = |topic| json!({"statements": [{"effect": "allow", "actions": ["publish"], "topics": [topic]}]});
    let body = issuer(&json!({"policy": rules("users")}));
    rig.put(&format!("{tenant}/token-issuers/app"), &body)
        .expect(201)
        .await;
    for (username, has_secret) in [("ada", false), ("backend", true)] {
        let body = json!({"username": username, "secret": has_secret, "policy": rules("staff")});
        rig.post(&format!("{tenant}/credentials"), &body)
            .expect(201)
            .await;
    }
    for (username, own) in [("ada", "staff"), ("backend", "users"), ("bob", "users")] {
        for topic in ["staff", "users"] {
            let test =
                json!({"login": "app", "username": username, "action": "publish", "topic": topic});
            let decision = rig
                .post(&format!("{tenant}/policies/test"), &test)
                .expect(200)
                .await;
            assert_eq!(
                decision.json()["allowed"],
                topic == own,
                "{username} {topic}"
            );
        }
    }
}

#[tokio::test]
async fn nodes_get_nothing_new_until_the_level_has_risen() {
    let (rig, mut node) = start().await;
    be_at_level(&rig, ClusterLevel::FLOOR).await;
    let (policy, path) = (
        "/v1/tenants/acme/policies/bound",
        "/v1/tenants/acme/token-issuers/app",
    );
    let bound = json!({"statements": [{"effect": "allow", "actions": ["connect"], "topics": ["{username}"]}]});
    let claiming = issuer(&json!({"tenant_claim": "tenant"}));
    rig.put(policy, &bound).refused(409, "upgrade_needed").await;
    rig.put(path, &claiming)
        .refused(409, "upgrade_needed")
        .await;
    rig.put(path, &issuer(&json!({}))).expect(201).await;
    assert_eq!(precedence(&node.change().await.body), None);

    be_at_level(&rig, ClusterLevel::LOGIN_RULES).await;
    rig.put(path, &claiming).expect(200).await;
    assert_eq!(precedence(&node.change().await.body).unwrap().since, 0);
    rig.put(policy, &bound).expect(201).await;
}

#[tokio::test]
async fn nodes_learn_the_organization_of_a_tenant_as_soon_as_they_can_store_it() {
    let rig = Rig::start().await;
    be_at_level(&rig, ClusterLevel::FLOOR).await;
    rig.tenant_of(&rig.organization("corp").await, "acme").await;
    let organization = |body| crate::registry::record(body).organization;
    let mut node = Node::open(&rig, 7, None, 0).await;
    assert_eq!(organization(node.snapshot().await.1.remove(0).body), None);

    be_at_level(&rig, ClusterLevel::FAIR_ORGANIZATIONS).await;
    let told = organization(node.change().await.body);
    assert!(told.is_some());
    let (_, mut snapshot) = Node::open(&rig, 8, None, 0).await.snapshot().await;
    assert_eq!(organization(snapshot.remove(0).body), told);
}
