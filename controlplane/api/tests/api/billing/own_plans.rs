//! Owners change plans, and see only their own.

use reqwest::Method;
use serde_json::{Value, json};
use tessera_domain::plan_change::PLAN_CHANGES;

use super::{ACME, add_version, change_plan, get, priced_rig};
use crate::rig::{Call, Rig};

fn choose(rig: &Rig, caller: &str, plan: &str) -> Call {
    rig.call(Method::PATCH, ACME)
        .by(caller)
        .json(&json!({"plan": plan}))
}

async fn read(rig: &Rig, caller: &str, path: &str) -> Value {
    rig.call(Method::GET, path)
        .by(caller)
        .expect(200)
        .await
        .json()
}

#[tokio::test]
async fn an_owner_chooses_among_the_plans_of_the_tenants_organization() {
    let rig = priced_rig().await;
    let acme = rig.tenant_of(&rig.organization("corp").await, "acme").await;
    let admin = rig.member("corp", "admin").await;
    for caller in [&admin.cookie, &acme.admin] {
        choose(&rig, caller, "pro").refused(403, "forbidden").await;
    }
    // Neither a second organization nor a role that reads the platform widens the choice.
    let owner = rig.platform_user("platform-viewer").await;
    rig.organization("other").await;
    rig.put(
        "/v1/platform/organizations/other/limits",
        &json!({"plans": ["enterprise"]}),
    )
    .expect(200)
    .await;
    for organization in ["corp", "other"] {
        rig.add_member(organization, &owner, "owner").await;
    }
    let refused = choose(&rig, &owner.cookie, "enterprise")
        .refused(422, "validation_failed")
        .await;
    assert_eq!(refused.field("/errors/0/code"), "plan_not_allowed");
    assert_eq!(
        choose(&rig, &owner.cookie, "pro")
            .expect(200)
            .await
            .field("/plan"),
        "pro"
    );
}

#[tokio::test]
async fn changes_are_bounded_for_the_customer_also_across_a_deletion() {
    let rig = priced_rig().await;
    let corp = rig.organization("corp").await;
    rig.tenant_of(&corp, "acme").await;
    for (_, plan) in (0..PLAN_CHANGES.count).zip(["pro", "free"].into_iter().cycle()) {
        choose(&rig, &corp.key, plan).expect(200).await;
    }
    rig.delete(ACME).expect(204).await;
    rig.tenant_of(&corp, "acme").await;
    choose(&rig, &corp.key, "pro")
        .refused(429, "rate_limited")
        .await;
    change_plan(&rig, "enterprise").await;
    // A declarative client repeats the plan that the tenant has.
    choose(&rig, &corp.key, "enterprise").expect(200).await;
}

#[tokio::test]
async fn a_preview_shows_prices_and_what_would_be_exceeded_and_overrides_stay() {
    let rig = priced_rig().await;
    let corp = rig.organization("corp").await;
    rig.tenant_of(&corp, "acme").await;
    change_plan(&rig, "pro").await;
    let quotas = |name: &str, limit: u64| json!({"quotas": {name: {"limit": limit}}});
    rig.post(
        "/v1/platform/plans/free/versions",
        &quotas("credentials", 1),
    )
    .expect(200)
    .await;
    let overriding = rig.put(
        "/v1/platform/tenants/acme/quotas",
        &quotas("connections", 7),
    );
    overriding.header("if-match", "*").expect(200).await;
    for username in ["pump", "valve"] {
        rig.post(
            &format!("{ACME}/credentials"),
            &json!({"username": username}),
        )
        .expect(201)
        .await;
    }
    rig.execute(
        "insert into quota_usage (tenant_id, name, usage) select tenant_id, name, 101
        from tenants, unnest(array['connections', 'publishes_per_second', 'retained_bytes']) name",
    )
    .await;

    let path = format!("{ACME}/plan-previews/free");
    let preview = read(&rig, &corp.key, &path).await;
    assert_eq!(preview["prices"]["messages"]["price"], 1);
    let lowered = preview["lowered_quotas"].as_array().unwrap().iter();
    let exceeded = lowered.filter(|quota| quota["would_exceed"] == true);
    let exceeded: Value = exceeded
        .map(|quota| json!([quota["name"], quota["usage"], quota["new_limit"]]))
        .collect();
    assert_eq!(
        exceeded,
        json!([["publishes_per_second", 101, 100], ["credentials", 2, 1]])
    );
    assert_eq!(preview["reversible"], true);
    add_version(&rig, "pro", [9, 0, 0]).await;
    assert_eq!(read(&rig, &corp.key, &path).await["reversible"], false);
    assert_eq!(get(&rig, ACME).await["plan"], "pro");

    choose(&rig, &corp.key, "free").expect(200).await;
    assert_eq!(
        get(&rig, &format!("{ACME}/quotas")).await["data"][0]["limit"],
        7
    );
}

#[tokio::test]
async fn a_plan_of_others_looks_like_none() {
    let rig = priced_rig().await;
    let corp = rig.organization("corp").await;
    let acme = rig.tenant_of(&corp, "acme").await;
    let responses = async || {
        let body = json!({"plan": "deal", "organization": "corp"});
        let mut calls = vec![
            choose(&rig, &corp.key, "deal"),
            choose(&rig, &corp.key, "none"),
        ];
        for tenant in ["acme", "new", acme.id.as_str()] {
            calls.push(
                rig.call(Method::PUT, &format!("/v1/tenants/{tenant}"))
                    .by(&corp.key)
                    .json(&body),
            );
        }
        for path in [
            "/v1/plans",
            "/v1/plans/deal",
            "/v1/plans/deal/prices",
            "/v1/tenants/acme/plan-previews/deal",
            "/v1/tenants/acme/invoices/current?plan=deal",
        ] {
            calls.extend([&corp.key, &acme.viewer].map(|key| rig.call(Method::GET, path).by(key)));
        }
        let mut responses = Vec::new();
        for call in calls {
            responses.push(call.send().await.essence());
        }
        responses
    };
    let before = responses().await;
    add_version(&rig, "deal", [1, 2, 3]).await;
    rig.organization("rival").await;
    rig.put(
        "/v1/platform/organizations/rival/limits",
        &json!({"plans": ["deal"]}),
    )
    .expect(200)
    .await;
    rig.post(
        "/v1/tenants",
        &json!({"slug": "theirs", "plan": "deal", "organization": "rival"}),
    )
    .expect(201)
    .await;
    assert_eq!(responses().await, before);

    let first = read(&rig, &corp.key, "/v1/plans?limit=1").await;
    let rest = format!(
        "/v1/plans?limit=1&cursor={}",
        first["next_cursor"].as_str().unwrap()
    );
    let rest = read(&rig, &corp.key, &rest).await;
    assert_eq!(
        [&first["data"][0]["slug"], &rest["data"][0]["slug"]],
        ["free", "pro"]
    );
    assert_eq!(first["data"][0]["prices"]["messages"]["price"], 1);
    assert_eq!(rest["next_cursor"], Value::Null);
}
