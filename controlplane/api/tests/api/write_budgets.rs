//! What a customer can make the database keep is bounded, and a flood costs no entry of a change.

use reqwest::Method;
use serde_json::{Value, json};
use tessera_store::Tx;

use crate::clients::AnsweringNode;
use crate::messages::serving;
use crate::people_rig::PASSWORD;
use crate::pruning::{committed, store};
use crate::rig::{Call, Rig};
use crate::row_security::count;

fn post(rig: &Rig, caller: &str, path: &str, body: &Value) -> Call {
    rig.call(Method::POST, &format!("/v1/tenants{path}"))
        .by(caller)
        .json(body)
}

fn create_credential(rig: &Rig, caller: &str, tenant: &str, username: &str) -> Call {
    post(
        rig,
        caller,
        &format!("/{tenant}/credentials"),
        &json!({"username": username}),
    )
}

async fn rows(rig: &Rig, table: &str) -> i64 {
    count(&mut rig.database.owner().await, table).await
}

/// Leaves nothing of the budgets of this kind that have paid for something, for the next hour.
async fn use_up(rig: &Rig, kind: &str) {
    rig.execute(&format!(
        "update write_budgets set full_at = now() + interval '769 hours' where kind = '{kind}'"
    ))
    .await;
}

#[tokio::test]
async fn only_the_first_publishes_of_each_actor_have_entries() {
    let rig = Rig::start().await;
    let corp = rig.organization("corp").await;
    let acme = rig.tenant_of(&corp, "acme").await;
    let _node = AnsweringNode::start(&rig, 1, serving).await;
    let publish = |caller: &str| {
        post(
            &rig,
            caller,
            "/acme/messages",
            &json!({"topic": "a", "payload": "x"}),
        )
    };
    let before = rows(&rig, "audit_entries").await;
    for _ in 0..15 {
        publish(&acme.admin).expect(200).await;
        let retain = rig.call(Method::PUT, "/v1/tenants/acme/retained/message?topic=a");
        retain
            .by(&acme.admin)
            .json(&json!({"payload": "x"}))
            .expect(204)
            .await;
    }
    publish(&corp.key).expect(200).await;
    assert_eq!(rows(&rig, "audit_entries").await, before + 21);

    use_up(&rig, "routine").await;
    publish(&corp.key).expect(200).await;
    let unchanged = rig.call(Method::PATCH, "/v1/tenants/acme").by(&acme.admin);
    unchanged.json(&json!({})).expect(200).await;
    assert_eq!(rows(&rig, "audit_entries").await, before + 21);
    create_credential(&rig, &acme.admin, "acme", "a")
        .expect(201)
        .await;
    assert_eq!(rows(&rig, "audit_entries").await, before + 22);
}

#[tokio::test]
async fn a_flood_of_changes_is_refused_and_access_can_still_be_ended() {
    let rig = Rig::start().await;
    let corp = rig.organization("corp").await;
    let acme = rig.tenant_of(&corp, "acme").await;
    rig.tenant_of(&corp, "beta").await;
    create_credential(&rig, &acme.admin, "acme", "first")
        .expect(201)
        .await;
    // What is left is the gain of 15 minutes: 11 KiB.
    rig.execute("update write_budgets set full_at = now() + interval '767 hours 45 minutes'")
        .await;
    for n in 0..20 {
        create_credential(&rig, &acme.admin, "acme", &format!("c{n}"))
            .send()
            .await;
    }
    let created = rows(&rig, "credentials").await;
    assert!((5..15).contains(&created), "{created}");
    assert_eq!(
        rows(&rig, "audit_entries where operation = 'create_credential'").await,
        created
    );

    use_up(&rig, "changes").await;
    let again =
        || create_credential(&rig, &corp.key, "acme", "later").header("idempotency-key", "a");
    let refused = again().refused(429, "rate_limited").await;
    assert!(
        refused
            .field("/detail")
            .contains("1024 KiB of audit log a day")
    );
    assert!((3_000..=3_600).contains(&refused.header("retry-after").parse::<u32>().unwrap()));
    let delete = rig.call(Method::DELETE, "/v1/tenants/acme/credentials/first");
    delete.by(&acme.admin).expect(204).await;
    assert_eq!(
        rows(&rig, "audit_entries where operation = 'delete_credential'").await,
        1
    );
    create_credential(&rig, &corp.key, "beta", "of-a-sibling")
        .expect(201)
        .await;
    create_credential(&rig, &rig.admin, "acme", "by-the-platform")
        .expect(201)
        .await;

    rig.patch("/v1/tenants/acme", &json!({"plan": "pro"}))
        .expect(200)
        .await;
    again().expect(201).await;
}

#[tokio::test]
async fn orders_have_a_budget_of_their_own() {
    let rig = Rig::start().await;
    let acme = rig.tenant("acme").await;
    let purge = || {
        post(
            &rig,
            &acme.admin,
            "/acme/retained/purge",
            &json!({"filter": "#"}),
        )
    };
    purge().refused(503, "nodes_unavailable").await;
    use_up(&rig, "orders").await;
    purge().refused(429, "rate_limited").await;
    create_credential(&rig, &acme.admin, "acme", "a")
        .expect(201)
        .await;
}

#[tokio::test]
async fn beyond_their_budget_only_the_responses_of_changes_are_stored() {
    let rig = Rig::start().await;
    let acme = rig.tenant("acme").await;
    let create = |username: &str, key: &str| {
        create_credential(&rig, &acme.admin, "acme", username).header("idempotency-key", key)
    };
    create("a", "1").expect(201).await;
    create("a", "2").expect(409).await;
    use_up(&rig, "responses").await;
    create("a", "3").expect(409).await;
    assert_eq!(rows(&rig, "idempotent_answers").await, 2);
    assert_eq!(
        create("b", "4").expect(201).await.text,
        create("b", "4").expect(201).await.text
    );
}

#[tokio::test]
async fn deleting_a_tenant_does_not_renew_its_budget() {
    let mut rig = Rig::start().await;
    let corp = rig.organization("corp").await;
    rig.tenant_of(&corp, "acme").await;
    rig.execute("update organizations set tenants_max = 1")
        .await;
    create_credential(&rig, &corp.key, "acme", "a")
        .expect(201)
        .await;
    use_up(&rig, "changes").await;
    rig.call(Method::DELETE, "/v1/tenants/acme")
        .by(&corp.key)
        .expect(204)
        .await;
    let body = json!({"slug": "acme", "plan": "free", "organization": "corp"});
    post(&rig, &corp.key, "", &body)
        .refused(429, "rate_limited")
        .await;

    // Its job would prune too.
    rig.stop().await;
    let store = store(&rig).await;
    assert_eq!(committed(&store, Tx::prune_budgets).await, 0);
    rig.execute("update write_budgets set full_at = full_at - interval '34 days'")
        .await;
    assert_eq!(committed(&store, Tx::prune_budgets).await, 2);
}

#[tokio::test]
async fn a_user_has_budgets_for_the_account_and_for_signing_in() {
    let rig = Rig::start().await;
    let ada = rig.user("ada@example.com").await;
    let rename = |name: &str| {
        rig.call(Method::PATCH, "/v1/me")
            .by(&ada.cookie)
            .json(&json!({"name": name}))
    };
    let sign_in = || {
        rig.visit(
            "/v1/login",
            &json!({"email": ada.email, "password": PASSWORD}),
        )
    };
    rename("A").expect(200).await;
    use_up(&rig, "changes").await;
    rename("B").refused(429, "rate_limited").await;
    sign_in().expect(200).await;
    use_up(&rig, "sign-ins").await;
    sign_in().refused(429, "rate_limited").await;
    rig.call(Method::POST, "/v1/logout")
        .by(&ada.cookie)
        .expect(204)
        .await;
}
