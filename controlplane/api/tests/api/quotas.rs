//! Quotas: the plan's, and what overrides them.

use reqwest::Method;
use serde_json::{Value, json};
use tessera_tenancy::LimitCode;

use crate::deletions::report;
use crate::push::Node;
use crate::registry::record;
use crate::rig::{Rig, TestResponse};

const PATH: &str = "/v1/platform/tenants/acme/quotas";

fn row(answer: &TestResponse, name: &str) -> Value {
    let rows = answer.json()["data"].as_array().unwrap().clone();
    rows.into_iter().find(|row| row["name"] == name).unwrap()
}

#[tokio::test]
async fn an_override_wins_is_unlimited_or_goes_back_to_the_plan() {
    let rig = Rig::start().await;
    let tenant = rig.tenant("acme").await;
    let read = rig.get("/v1/tenants/acme/quotas").expect(200).await;
    assert_eq!(row(&read, "connections")["source"], "plan");
    assert_eq!(row(&read, "connections")["limit"], 100);

    let body = json!({"quotas": {"connections": {"limit": 25_000}}, "reason": "launch"});
    let patched = rig
        .patch(PATH, &body)
        .header("if-match", read.header("etag"))
        .expect(200)
        .await;
    let connections = row(&patched, "connections");
    assert_eq!(connections["limit"], 25_000);
    assert_eq!(connections["source"], "override");
    assert_eq!(
        (&connections["plan_limit"], &connections["reason"]),
        (&json!(100), &json!("launch"))
    );
    assert!(patched.number("/config_revision") > read.number("/config_revision"));
    assert_ne!(patched.header("etag"), read.header("etag"));

    let unlimited = json!({"quotas": {"publishes_per_second": {"limit": null}}});
    let both = rig
        .patch(PATH, &unlimited)
        .header("if-match", "*")
        .expect(200)
        .await;
    assert_eq!(row(&both, "publishes_per_second")["limit"], Value::Null);
    assert_eq!(
        row(&both, "connections")["limit"],
        25_000,
        "what is not named stays"
    );

    let back = json!({"quotas": {"connections": null}});
    let back = rig
        .patch(PATH, &back)
        .header("if-match", "*")
        .expect(200)
        .await;
    assert_eq!(row(&back, "connections")["source"], "plan");

    let put = json!({"quotas": {"connections": {"limit": 7}}});
    let put = rig
        .put(PATH, &put)
        .header("if-match", "*")
        .expect(200)
        .await;
    assert_eq!(row(&put, "connections")["limit"], 7);
    assert_eq!(
        row(&put, "publishes_per_second")["source"],
        "plan",
        "what is not named goes back"
    );

    let own = rig
        .call(Method::GET, "/v1/tenants/acme/quotas")
        .by(&tenant.viewer);
    assert_eq!(own.expect(200).await.json(), put.json());
}

#[tokio::test]
async fn changing_quotas_needs_what_was_read() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let body = json!({"quotas": {"connections": {"limit": 7}}});
    let read = rig.get(PATH).expect(200).await;
    for call in [rig.put(PATH, &body), rig.patch(PATH, &body)] {
        call.refused(428, "precondition_required").await;
    }
    rig.patch(PATH, &body)
        .header("if-match", read.header("etag"))
        .expect(200)
        .await;
    let stale = rig
        .patch(PATH, &body)
        .header("if-match", read.header("etag"));
    stale.refused(412, "stale_revision").await;
    rig.patch(PATH, &body)
        .header("if-match", "nonsense")
        .refused(400, "malformed_request")
        .await;

    let read = rig.get(PATH).expect(200).await;
    rig.patch("/v1/tenants/acme", &json!({"plan": "pro"}))
        .expect(200)
        .await;
    let stale = rig
        .patch(PATH, &body)
        .header("if-match", read.header("etag"));
    stale.refused(412, "stale_revision").await;
}

#[tokio::test]
async fn values_that_no_quota_takes_are_refused_by_their_place() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    for (limit, code) in [
        ("0", "below_minimum"),
        ("-1", "invalid_value"),
        ("-0", "invalid_type"),
        ("1.5", "invalid_type"),
        ("\"7\"", "invalid_type"),
        ("9223372036854775808", "above_platform_maximum"),
        ("18446744073709551616", "invalid_type"),
    ] {
        let body = format!(r#"{{"quotas":{{"connections":{{"limit":{limit}}}}}}}"#);
        let call = rig
            .call(Method::PATCH, PATH)
            .by(&rig.admin)
            .header("if-match", "*");
        let call = call.raw("application/merge-patch+json", body);
        let refused = call.refused(422, "validation_failed").await;
        assert_eq!(
            refused.field("/errors/0/pointer"),
            "/quotas/connections/limit",
            "{limit}"
        );
        assert_eq!(refused.field("/errors/0/code"), code, "{limit}");
    }
    let unknown = json!({"quotas": {"conections": {"limit": 1}, "connections": {"limit": 0}}});
    let refused = rig.patch(PATH, &unknown).header("if-match", "*");
    let refused = refused.refused(422, "validation_failed").await;
    assert_eq!(refused.field("/errors/0/code"), "unknown_quota");
    assert_eq!(
        refused.field("/errors/1/code"),
        "below_minimum",
        "all faults at once"
    );
    let quotas = rig.get(PATH).expect(200).await;
    assert_eq!(
        row(&quotas, "connections")["source"],
        "plan",
        "nothing was changed"
    );
}

async fn set(rig: &Rig, quotas: Value) -> TestResponse {
    let patch = rig.patch(PATH, &json!({"quotas": quotas}));
    patch.header("if-match", "*").send().await
}

#[tokio::test]
async fn an_override_may_end_or_only_observe() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let mut node = Node::open(&rig, 7, None, 0).await;
    node.snapshot().await;
    let quotas = json!({
        "connections": {"limit": 7, "ends_after_seconds": 1},
        "sessions": {"limit": 5, "observe": true, "ends_after_seconds": 3_600},
    });
    let changed = set(&rig, quotas).await;
    assert!(row(&changed, "connections")["ends_at"].is_string());
    assert_eq!(row(&changed, "sessions")["observe"], true);
    assert_eq!(row(&changed, "sessions")["limit"], 5);
    for connections in [7, 100] {
        let told = record(node.change().await.body).limits;
        assert_eq!(told.get(LimitCode::Connections), Some(connections));
        assert_eq!(told.get(LimitCode::Sessions), None);
        assert_eq!(told.observed(LimitCode::Sessions), Some(5));
    }
    let ended = rig
        .get("/v1/tenants/acme/audit-log?actor=system")
        .expect(200)
        .await;
    assert_eq!(ended.field("/data/0/operation"), "end_overrides");
    let entry = &ended.json()["data"][0];
    let overrides = |state: &str| entry[state]["data"].as_array().unwrap().len();
    assert_eq!((overrides("before"), overrides("after")), (2, 1));
    for (quotas, code) in [
        (
            json!({"packet_bytes_max": {"limit": 5, "observe": true}}),
            "not_observable",
        ),
        (
            json!({"sessions": {"limit": 5, "ends_after_seconds": 0}}),
            "invalid_value",
        ),
        (json!({"sessions": {"observe": true}}), "missing"),
    ] {
        assert_eq!(set(&rig, quotas).await.field("/errors/0/code"), code);
    }
}

#[tokio::test]
async fn usage_is_the_last_report_and_the_platform_sees_who_is_near_a_limit() {
    let rig = Rig::start().await;
    let (acme, _other) = (rig.tenant("acme").await, rig.tenant("other").await);
    let used = |usage| json!({"connections": {"usage": usage, "percent": usage}});
    for (number, used, [usage, peak, exceeded]) in [
        (1, used(90), [90, 90, 2]),
        (1, used(90), [90, 90, 2]),
        (2, Value::Null, [90, 90, 4]),
        (3, used(79), [79, 90, 6]),
        (4, json!({}), [0, 90, 8]),
    ] {
        let counts = json!({"connections": 2, "rooms": 1});
        let of_acme = json!({"tenant": acme.id, "used": used, "exceeded": counts});
        let told = serde_json::from_value(json!({"kind": "usage", "tenants": [of_acme]}));
        report(&rig, 1, number, told.unwrap()).await;
        let shown = row(&rig.get(PATH).expect(200).await, "connections");
        assert_eq!(
            ["usage", "peak", "exceeded"].map(|name| shown[name].clone()),
            [usage, peak, exceeded]
        );
        let near = rig.get("/v1/platform/near-limits").expect(200).await.json();
        let expected = json!({"tenant": "acme", "name": "connections", "usage": 90, "percent": 90});
        assert_eq!(near["data"].get(0), (usage >= 80).then_some(&expected));
    }
    let other = rig.get("/v1/tenants/other/quotas").expect(200).await;
    assert_eq!(row(&other, "connections")["peak"], 0);
    assert_eq!(row(&other, "topic_bytes_max")["usage"], Value::Null);
}

#[tokio::test]
async fn a_tenant_has_no_more_credentials_than_its_quota() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    for (limit, name, status) in [
        (2, "a", 201),
        (2, "b", 201),
        (2, "c", 403),
        (3, "c", 201),
        (1, "d", 403),
    ] {
        set(&rig, json!({"credentials": {"limit": limit}})).await;
        rig.post("/v1/tenants/acme/credentials", &json!({"username": name}))
            .expect(status)
            .await;
    }
    assert_eq!(
        row(&rig.get(PATH).expect(200).await, "credentials")["usage"],
        3
    );
}

#[tokio::test]
async fn requests_above_the_rate_are_refused_for_this_tenant_only() {
    let rig = Rig::start().await;
    let (acme, other) = (rig.tenant("acme").await, rig.tenant("other").await);
    let ask = |key: &str| rig.call(Method::GET, "/v1/whoami").by(key);
    set(&rig, json!({"api_requests_per_second": {"limit": 1}})).await;
    ask(&acme.viewer).expect(200).await;
    let answers = futures_util::future::join_all((0..20).map(|_| ask(&acme.admin).send())).await;
    let refused = answers.iter().find(|answer| answer.status == 429).unwrap();
    assert_eq!(
        refused.field("/detail"),
        "api_requests_per_second 1 reached"
    );
    assert_eq!(refused.header("retry-after"), "1");
    ask(&other.admin).expect(200).await;
    set(&rig, json!({"api_requests_per_second": null})).await;
    ask(&acme.admin).expect(200).await;
}
