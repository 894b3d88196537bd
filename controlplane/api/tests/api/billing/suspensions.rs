//! The operator suspends organizations and tenants, and no customer undoes that.

use reqwest::Method;
use serde_json::{Value, json};
use tessera_tenancy::TenantStatus;

use super::restores::{back_up, restore};
use super::{
    ACME, CORP, get, move_tenant, priced_rig, set_limit, suspended_for, until_enforced,
    use_messages,
};
use crate::push::Node;
use crate::registry::record;
use crate::rig::Rig;

const SUSPEND: &str = "/v1/platform/organizations/corp/suspend";
const RESUME: &str = "/v1/platform/organizations/corp/resume";
const REASON: &str = "The invoice for March is overdue.";

async fn suspend(rig: &Rig) {
    rig.post(SUSPEND, &json!({"reason": REASON}))
        .expect(200)
        .await;
    until_enforced(rig).await;
}

async fn resume(rig: &Rig) {
    rig.post(RESUME, &json!({})).expect(200).await;
    until_enforced(rig).await;
}

#[tokio::test]
async fn a_suspended_organization_stops_serving_and_can_still_read() {
    let rig = priced_rig().await;
    rig.tenant_of(&rig.organization("corp").await, "acme").await;
    let owner = rig.member("corp", "owner").await;
    let own = |method: Method, path: &str| rig.call(method, path).by(&owner.cookie);
    for reason in [String::new(), "a\nb".to_owned(), "x".repeat(257)] {
        rig.post(SUSPEND, &json!({"reason": reason}))
            .refused(422, "validation_failed")
            .await;
    }
    let mut node = Node::open(&rig, 7, None, 0).await;
    node.snapshot().await;
    suspend(&rig).await;
    assert_eq!(
        record(node.change().await.body).status,
        TenantStatus::Suspended
    );

    let new = json!({"slug": "new", "plan": "free", "organization": "corp"});
    for call in [
        own(Method::POST, "/v1/tenants").json(&new),
        own(Method::PUT, "/v1/tenants/new").json(&json!({"plan": "free", "organization": "corp"})),
        own(Method::PATCH, ACME).json(&json!({"plan": "pro"})),
        own(Method::DELETE, ACME),
        own(Method::DELETE, CORP),
    ] {
        assert!(call.refused(403, "suspended").await.text.contains(REASON));
    }
    own(Method::POST, RESUME).refused(403, "forbidden").await;
    own(Method::PATCH, CORP)
        .json(&json!({"name": "Corp"}))
        .expect(200)
        .await;
    own(Method::GET, &format!("{CORP}/invoices/current"))
        .expect(200)
        .await;
    assert_eq!(
        own(Method::GET, CORP)
            .expect(200)
            .await
            .field("/suspension_reason"),
        REASON
    );

    resume(&rig).await;
    assert_eq!(
        record(node.change().await.body).status,
        TenantStatus::Active
    );
    own(Method::POST, "/v1/tenants")
        .json(&new)
        .expect(201)
        .await;
}

#[tokio::test]
async fn a_suspension_and_other_stops_end_apart() {
    let rig = priced_rig().await;
    let corp = rig.organization("corp").await;
    let acme = rig.tenant_of(&corp, "acme").await;
    rig.tenant_of(&corp, "abuser").await;
    rig.tenant_of(&corp, "plain").await;
    rig.post("/v1/tenants/abuser/suspend", &json!({}))
        .expect(200)
        .await;
    for owner in [ACME, CORP] {
        set_limit(&rig, owner, 10, "stop").await;
    }
    use_messages(&rig, &acme, 100).await;
    until_enforced(&rig).await;
    suspend(&rig).await;
    resume(&rig).await;
    assert_eq!(
        suspended_for(&rig, "plain").await,
        "organization_spend_limit"
    );

    suspend(&rig).await;
    rig.delete(&format!("{CORP}/spend-limit")).expect(204).await;
    rig.post("/v1/tenants/plain/resume", &json!({}))
        .expect(200)
        .await;
    until_enforced(&rig).await;
    for slug in ["acme", "plain"] {
        assert_eq!(suspended_for(&rig, slug).await, "organization_suspended");
    }
    resume(&rig).await;
    assert_eq!(suspended_for(&rig, "abuser").await, "operator");
    assert_eq!(suspended_for(&rig, "acme").await, "spend_limit");
    assert_eq!(suspended_for(&rig, "plain").await, Value::Null);
}

#[tokio::test]
async fn a_suspension_covers_many_tenants_and_those_that_come_later() {
    let rig = priced_rig().await;
    let corp = rig.organization("corp").await;
    rig.organization("other").await;
    let saved = back_up(&rig, &rig.tenant_of(&corp, "acme").await).await;
    rig.execute(
        "insert into tenants (tenant_id, slug, plan, organization_id)
        select decode(md5(n::text), 'hex'), 't' || n, 'free', organization_id
        from organizations, generate_series(1, 70) n where slug = 'corp'",
    )
    .await;
    suspend(&rig).await;
    rig.delete(ACME).expect(204).await;
    restore(&rig, &saved).await;
    rig.tenant_of(&corp, "created").await;
    rig.tenant("moved").await;
    move_tenant(&rig, "moved", "corp").await;
    assert_eq!(
        get(&rig, "/v1/tenants?status=active").await["data"],
        json!([])
    );
    move_tenant(&rig, "moved", "other").await;
    assert_eq!(suspended_for(&rig, "moved").await, Value::Null);
    resume(&rig).await;
    assert_eq!(
        get(&rig, "/v1/tenants?status=suspended").await["data"],
        json!([])
    );
}

#[tokio::test]
async fn an_owner_cannot_replace_a_tenant_that_the_operator_has_suspended() {
    let rig = priced_rig().await;
    let corp = rig.organization("corp").await;
    let acme = rig.tenant_of(&corp, "acme").await;
    let delete = || rig.call(Method::DELETE, ACME).by(&corp.key);
    rig.post(&format!("{ACME}/suspend"), &json!({}))
        .expect(200)
        .await;
    delete().refused(403, "suspended").await;
    rig.post(&format!("{ACME}/resume"), &json!({}))
        .expect(200)
        .await;

    set_limit(&rig, ACME, 10, "stop").await;
    use_messages(&rig, &acme, 100).await;
    until_enforced(&rig).await;
    delete().expect(204).await;
}
