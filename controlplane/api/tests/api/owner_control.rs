//! An organization suspends, caps and deletes its own tenants.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use reqwest::Method;
use serde_json::{Value, json};
use tessera_tenancy::{
    ChangeBody, LimitCode, NodeRequestKind, NodeResponse, Report, ReportedRefusal, TenantRecord,
    TenantStatus,
};

use crate::billing::restores::{back_up, restore};
use crate::clients::AnsweringNode;
use crate::conversions::convert;
use crate::deletions::report;
use crate::postgres::wait_until;
use crate::push::Node;
use crate::rig::{Organization, Rig, Tenant};

const T: &str = "/v1/tenants/acme";
const SUSPENSION: &str = "/v1/tenants/acme/owner-suspension";
const CAPS: &str = "/v1/tenants/acme/caps";

async fn start() -> (Rig, Organization, Tenant) {
    let rig = Rig::start().await;
    let corp = rig.organization("corp").await;
    let acme = rig.tenant_of(&corp, "acme").await;
    (rig, corp, acme)
}

/// The response to the owner's request.
async fn set_suspension(rig: &Rig, corp: &Organization, method: Method) -> Value {
    let call = rig.call(method, SUSPENSION).by(&corp.key);
    call.expect(200).await.json()
}

async fn set_caps(rig: &Rig, corp: &Organization, caps: Value) {
    let call = rig.call(Method::PUT, CAPS).json(&json!({"caps": caps}));
    call.by(&corp.key).expect(200).await;
}

fn record_of(body: ChangeBody) -> TenantRecord {
    let ChangeBody::Tenant(record) = body else {
        panic!("{body:?}");
    };
    record
}

/// What a new node gets.
async fn in_snapshot(rig: &Rig) -> TenantRecord {
    let (_, mut changes) = Node::open(rig, 7, None, 0).await.snapshot().await;
    record_of(changes.remove(0).body)
}

/// The limit of connections, on which REST and a snapshot agree.
async fn connections(rig: &Rig) -> Option<u64> {
    let quotas = rig.get(&format!("{T}/quotas")).expect(200).await.json();
    let pushed = in_snapshot(rig).await.limits.get(LimitCode::Connections);
    assert_eq!(quotas["data"][0]["limit"].as_u64(), pushed);
    pushed
}

#[tokio::test]
async fn an_owner_suspends_and_resumes_but_never_lifts_the_operators_suspension() {
    let (rig, corp, _) = start().await;
    let mut node = Node::open(&rig, 1, None, 0).await;
    node.snapshot().await;
    for _ in 0..2 {
        let suspended = set_suspension(&rig, &corp, Method::PUT).await;
        assert_eq!(suspended["suspended_for"], "owner");
    }
    assert_eq!(
        record_of(node.change().await.body).status,
        TenantStatus::Suspended
    );
    assert_eq!(in_snapshot(&rig).await.status, TenantStatus::Suspended);
    let listed = rig.get("/v1/tenants?status=suspended").expect(200).await;
    assert_eq!(listed.field("/data/0/slug"), "acme");
    let resumed = set_suspension(&rig, &corp, Method::DELETE).await;
    assert_eq!(resumed["status"], "active");
    assert_eq!(
        record_of(node.change().await.body).status,
        TenantStatus::Active
    );

    let corp_path = "/v1/platform/organizations/corp";
    for (path, body, cause) in [
        (T, json!({}), "operator"),
        (
            corp_path,
            json!({"reason": "unpaid"}),
            "organization_suspended",
        ),
    ] {
        rig.post(&format!("{path}/suspend"), &body)
            .expect(200)
            .await;
        for method in [Method::PUT, Method::DELETE] {
            let tenant = set_suspension(&rig, &corp, method.clone()).await;
            assert_eq!(tenant["suspended_for"], cause);
            assert_eq!(tenant["suspended_by_owner"] == true, method == Method::PUT);
            assert_eq!(in_snapshot(&rig).await.status, TenantStatus::Suspended);
        }
        // Nor does the operator lift the owner's by accident.
        set_suspension(&rig, &corp, Method::PUT).await;
        rig.post(&format!("{path}/resume"), &json!({}))
            .expect(200)
            .await;
        let no_stop_is_pending = "select not exists (select from pending_stops)";
        wait_until(&mut rig.database.owner().await, no_stop_is_pending).await;
        assert_eq!(
            rig.get(T).expect(200).await.field("/suspended_for"),
            "owner"
        );
    }
}

#[tokio::test]
async fn the_job_of_spend_limits_leaves_the_owners_suspension_and_finishes() {
    let (rig, corp, _) = start().await;
    set_suspension(&rig, &corp, Method::PUT).await;
    rig.execute("insert into pending_stops (subject_id) select tenant_id from tenants")
        .await;
    let no_stop_is_pending = "select not exists (select from pending_stops)";
    wait_until(&mut rig.database.owner().await, no_stop_is_pending).await;
    assert_eq!(in_snapshot(&rig).await.status, TenantStatus::Suspended);
}

#[tokio::test]
async fn the_lowest_of_plan_override_and_both_caps_applies() {
    let (rig, corp, acme) = start().await;
    let free = connections(&rig).await.unwrap();
    let mut node = Node::open(&rig, 1, None, 0).await;
    node.snapshot().await;
    set_caps(&rig, &corp, json!({"connections": 5, "sessions": 6})).await;
    let pushed = record_of(node.change().await.body).limits;
    assert_eq!(pushed.get(LimitCode::Connections), Some(5));
    let quotas = rig
        .call(Method::GET, &format!("{T}/quotas"))
        .by(&acme.viewer)
        .expect(200)
        .await;
    assert_eq!(quotas.json()["data"][0]["capped"], true);
    assert_eq!(quotas.number("/data/0/uncapped_limit"), free);

    let patch = json!({"caps": {"connections": free + 1}});
    let patched = rig
        .call(Method::PATCH, CAPS)
        .json(&patch)
        .by(&corp.key)
        .expect(200)
        .await;
    assert_eq!(
        patched.json()["caps"],
        json!({"connections": free + 1, "sessions": 6})
    );
    assert_eq!(connections(&rig).await, Some(free));
    rig.call(Method::PATCH, T)
        .json(&json!({"plan": "pro"}))
        .by(&corp.key)
        .expect(200)
        .await;
    assert_eq!(connections(&rig).await, Some(free + 1));

    let observed = json!({"quotas": {"connections": {"limit": 3, "observe": true}}});
    let overriding = rig.patch("/v1/platform/tenants/acme/quotas", &observed);
    overriding.header("if-match", "*").expect(200).await;
    assert_eq!(connections(&rig).await, Some(free + 1));
    rig.execute(r#"update tenants set template_caps = '{"connections": 4}'"#)
        .await;
    assert_eq!(connections(&rig).await, Some(4));
    set_caps(&rig, &corp, json!({"connections": 2})).await;
    assert_eq!(connections(&rig).await, Some(2));

    let removal = json!({"caps": {"connections": null}});
    let stale = rig
        .patch(CAPS, &removal)
        .header("if-match", patched.header("etag"));
    stale.refused(412, "stale_revision").await;
    assert_eq!(
        rig.patch(CAPS, &removal).expect(200).await.json()["caps"],
        json!({})
    );
    assert_eq!(connections(&rig).await, Some(4));
}

#[tokio::test]
async fn a_cap_binds_the_limits_that_the_control_plane_enforces() {
    let (rig, corp, acme) = start().await;
    set_caps(&rig, &corp, json!({"credentials": 1})).await;
    let create = |name: &str| {
        rig.call(Method::POST, &format!("{T}/credentials"))
            .json(&json!({"username": name}))
            .by(&acme.admin)
    };
    create("first").expect(201).await;
    create("second").refused(403, "quota_exceeded").await;
}

#[tokio::test]
async fn a_tenant_that_uses_up_its_rate_and_its_budget_can_still_be_suspended() {
    let (rig, corp, acme) = start().await;
    let label = |value: &str| {
        let call = rig.call(Method::PATCH, T).by(&acme.admin);
        call.json(&json!({"labels": {"a": value}}))
    };
    let use_up = |kind: &str| {
        format!(
            "update write_budgets set full_at = now() + interval '769 hours' where kind = '{kind}'"
        )
    };
    label("1").expect(200).await;
    rig.execute(&use_up("changes")).await;
    label("2").refused(429, "rate_limited").await;
    set_caps(&rig, &corp, json!({"api_requests_per_second": 1})).await;
    for method in [Method::PUT, Method::DELETE].into_iter().cycle().take(9) {
        set_suspension(&rig, &corp, method).await;
    }
    // Unlike other deletions, this one can be repeated at will, so it is bounded too.
    rig.execute(&use_up("control")).await;
    let lifting = rig.call(Method::DELETE, SUSPENSION).by(&corp.key);
    lifting.refused(429, "rate_limited").await;
}

#[tokio::test]
async fn wrong_caps_are_refused_by_name() {
    let (rig, ..) = start().await;
    for (name, cap, code) in [
        ("conections", json!(1), "unknown_quota"),
        ("connections", json!(0), "below_minimum"),
        (
            "connections",
            json!(u64::MAX >> 1),
            "above_platform_maximum",
        ),
        ("connections", json!("5"), "invalid_type"),
    ] {
        let body = json!({"caps": {name: cap}});
        for call in [rig.put(CAPS, &body), rig.patch(CAPS, &body)] {
            let refused = call.refused(422, "validation_failed").await;
            assert_eq!(refused.field("/errors/0/pointer"), format!("/caps/{name}"));
            assert_eq!(refused.field("/errors/0/code"), code);
        }
    }
}

#[tokio::test]
async fn caps_and_the_owners_suspension_survive_restores_and_a_conversion() {
    let (rig, corp, mut acme) = start().await;
    let before = back_up(&rig, &acme).await;
    set_caps(&rig, &corp, json!({"connections": 5})).await;
    set_suspension(&rig, &corp, Method::PUT).await;
    let after = back_up(&rig, &acme).await;
    let assert_imposed = async || {
        assert_eq!(
            rig.get(T).expect(200).await.field("/suspended_for"),
            "owner"
        );
        assert_eq!(connections(&rig).await, Some(5));
    };
    restore(&rig, &before).await;
    assert_imposed().await;
    rig.call(Method::DELETE, T).by(&corp.key).expect(204).await;
    acme.id = restore(&rig, &after).await;
    assert_imposed().await;
    acme.id = convert(&rig, &acme).await;
    assert_imposed().await;

    // A customer who has paid since the backup stays active.
    set_suspension(&rig, &corp, Method::DELETE).await;
    let mut saved = back_up(&rig, &acme).await;
    saved.suspended_by_owner = true;
    restore(&rig, &saved).await;
    assert_eq!(rig.get(T).expect(200).await.field("/status"), "active");
}

#[tokio::test]
async fn a_refused_device_is_explained_by_what_suspends_its_tenant_now() {
    let (rig, corp, acme) = start().await;
    let now = std::time::UNIX_EPOCH.elapsed().unwrap().as_secs() * 1_000;
    let refusals = vec![ReportedRefusal {
        tenant: acme.id.parse().unwrap(),
        id: "a".into(),
        first_ms: now,
        last_ms: now,
        count: 1,
        client_id: "c-1".into(),
        username: "sensor-7".into(),
        address: "192.0.2.7".into(),
        cause: "tenant_suspended".into(),
        explanation: "The words of a node.".into(),
    }];
    report(&rig, 1, 1, Report::RefusedConnections { refusals }).await;
    let assert_advice = async |words: &str| {
        let listed = rig.get(&format!("{T}/connect-attempts")).expect(200).await;
        assert!(
            listed.field("/data/0/explanation").contains(words),
            "{}",
            listed.text
        );
    };
    assert_advice("can connect again").await;
    rig.execute("update tenants set stopped_by_own_limit = true")
        .await;
    assert_advice("Raise or remove the spend limit").await;
    set_suspension(&rig, &corp, Method::PUT).await;
    assert_advice("`tessera tenant resume acme`").await;
    rig.post(&format!("{T}/suspend"), &json!({}))
        .expect(200)
        .await;
    assert_advice("Only an operator").await;
}

#[tokio::test]
async fn if_drained_deletes_only_a_tenant_that_is_known_to_have_no_undelivered_message() {
    let (rig, corp, _) = start().await;
    let delete = |slug: &str| {
        rig.call(
            Method::DELETE,
            &format!("/v1/tenants/{slug}?if_drained=true"),
        )
        .by(&corp.key)
    };
    delete("acme").refused(503, "nodes_unavailable").await;
    delete("nobody").refused(404, "not_found").await;

    let waiting = Arc::new(AtomicU64::new(u64::MAX));
    let counted = Arc::clone(&waiting);
    let _node = AnsweringNode::start(&rig, 1, move |request| {
        match (&request.kind, counted.load(Ordering::SeqCst)) {
            (NodeRequestKind::Undelivered, messages) if messages < u64::MAX => {
                NodeResponse::Undelivered {
                    messages,
                    bytes: 50,
                }
            }
            // As a node of the last release does.
            _ => NodeResponse::Unavailable,
        }
    })
    .await;
    delete("acme").refused(503, "nodes_unavailable").await;
    waiting.store(5, Ordering::SeqCst);
    let count = rig.get(&format!("{T}/undelivered")).expect(200).await;
    assert_eq!(count.json(), json!({"messages": 5, "bytes": 50}));
    let refused = delete("acme").refused(409, "not_drained").await;
    assert!(refused.field("/detail").contains("5 undelivered messages"));

    rig.tenant_of(&corp, "other").await;
    rig.delete("/v1/tenants/other?if_drained=false")
        .expect(204)
        .await;
    waiting.store(0, Ordering::SeqCst);
    delete("acme").expect(204).await;
}

#[tokio::test]
async fn the_operator_changes_one_limit_of_an_organization_and_keeps_the_others() {
    let (rig, ..) = start().await;
    let path = "/v1/platform/organizations/corp/limits";
    let limits = async |patch: Value| {
        let limits = rig.patch(path, &patch).expect(200).await.json();
        json!([limits["tenants"], limits["members"], limits["plans"]])
    };
    assert_eq!(
        limits(json!({"tenants": 100})).await,
        json!([100, null, ["free", "pro"]])
    );
    assert_eq!(
        limits(json!({"members": 7, "plans": ["pro"]})).await,
        json!([100, 7, ["pro"]])
    );
    assert_eq!(
        limits(json!({"tenants": null})).await,
        json!([null, 7, ["pro"]])
    );
    let unknown = rig.patch(path, &json!({"plans": ["gold"]}));
    unknown.refused(422, "validation_failed").await;
}
