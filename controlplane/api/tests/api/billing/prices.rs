//! Prices belong to the versions of plans.

use reqwest::Method;
use serde_json::json;

use super::{get, priced_rig, set_prices};

#[tokio::test]
async fn prices_stay_until_a_version_replaces_or_removes_them() {
    let rig = priced_rig().await;
    let versions = "/v1/platform/plans/gold/versions";
    let prices = json!({"currency": "EUR", "traffic_gib": {"included": 5, "price": 90_000}});
    for (change, version, price) in [
        (json!({"prices": prices}), 1, json!(90_000)),
        (json!({"prices": prices}), 1, json!(90_000)),
        (
            json!({"quotas": {"connections": {"limit": 7}}}),
            2,
            json!(90_000),
        ),
        (json!({"prices": null}), 3, json!(null)),
    ] {
        let created = rig.post(versions, &change).expect(200).await.json();
        let read = get(&rig, "/v1/plans/gold/prices").await;
        assert_eq!(
            (&created["version"], &read["version"]),
            (&json!(version), &json!(version))
        );
        assert_eq!(created["prices"], read["prices"]);
        assert_eq!(read["prices"]["traffic_gib"]["price"], price);
    }
    let second = get(&rig, "/v1/plans/gold/prices?version=2").await;
    assert_eq!(
        second["prices"]["traffic_gib"],
        json!({"included": 5, "price": 90_000, "per": 1})
    );
    assert_eq!(
        second["prices"],
        get(&rig, versions).await["data"][1]["prices"]
    );
    for version in [0, 4] {
        let path = format!("/v1/plans/gold/prices?version={version}");
        rig.get(&path).refused(404, "not_found").await;
    }

    let dollars = json!({"prices": {"currency": "USD"}});
    rig.post(versions, &dollars)
        .refused(409, "currency_mismatch")
        .await;
    for (wrong, pointer) in [
        (json!({"currency": "eur"}), "currency"),
        (json!({"currency": "EUR", "base": u64::MAX}), "base"),
        (
            json!({"currency": "EUR", "message": {"price": 1}}),
            "message",
        ),
        (
            json!({"currency": "EUR", "messages": {"price": -1}}),
            "messages/price",
        ),
        (
            json!({"currency": "EUR", "messages": {"price": 1, "per": 0}}),
            "messages/per",
        ),
    ] {
        let request = rig.post(versions, &json!({"prices": wrong}));
        let refusal = request.refused(422, "validation_failed").await;
        assert_eq!(
            refusal.field("/errors/0/pointer"),
            format!("/prices/{pointer}")
        );
    }
}

#[tokio::test]
async fn a_customer_sees_the_prices_of_plans_that_it_has_or_may_choose() {
    let rig = priced_rig().await;
    let corp = rig.organization("corp").await;
    let acme = rig.tenant_of(&corp, "acme").await;
    for plan in ["pro", "bespoke", "of-others"] {
        set_prices(&rig, plan, 2).await;
    }
    let bespoke = json!({"plan": "bespoke"});
    rig.patch("/v1/tenants/acme", &bespoke).expect(200).await;
    let read = |path: String, key: &str| rig.call(Method::GET, &path).by(key);
    for (plan, for_organization, for_tenant) in [
        ("bespoke", 200, 200),
        ("pro", 200, 404),
        ("of-others", 404, 404),
    ] {
        let prices = format!("/v1/plans/{plan}/prices");
        read(prices.clone(), &corp.key)
            .expect(for_organization)
            .await;
        read(prices, &acme.viewer).expect(for_tenant).await;
        for owner in ["tenants/acme", "organizations/corp"] {
            let preview = format!("/v1/{owner}/invoices/current?plan={plan}");
            read(preview, &corp.key).expect(for_organization).await;
        }
    }
    let plans = read("/v1/plans".into(), &corp.key).expect(200).await;
    assert!(plans.text.contains("bespoke") && !plans.text.contains("of-others"));
}
