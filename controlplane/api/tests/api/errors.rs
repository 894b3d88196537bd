//! What a refusal says: which field, what is wrong with it, what would be right.

use reqwest::Method;
use serde_json::{Value, json};

use crate::rig::Rig;

#[tokio::test]
async fn all_wrong_fields_are_named_at_once() {
    let rig = Rig::start().await;
    for (path, body, places, detail) in [
        (
            "/v1/tenants",
            json!({}),
            ["/slug", "/plan"].as_slice(),
            "slug: is required; plan: is required",
        ),
        (
            "/v1/tenants",
            json!({"slug": "Bad Name", "plan": "free"}),
            &["/slug"],
            "slug: must not contain 'B' at position 1; allowed: a-z",
        ),
        (
            "/v1/tenants",
            json!({"slug": "acme", "plan": 5, "color": "red"}),
            &["/color", "/plan"],
            "color: is not a known field; the fields are: deletion_protection, labels, organization, plan, settings, slug, spread, template; \
             plan: must be a string; is 5",
        ),
        (
            "/v1/tenants",
            json!({"slug": "acme", "plan": "gold"}),
            &["/plan"],
            "plan: there is no plan gold; the plans are: dev, enterprise, free, pro",
        ),
        (
            "/v1/platform/api-keys",
            json!({"name": "", "role": "admin"}),
            &["/name", "/role"],
            "name: must not be empty; role: must be one of platform-admin, platform-viewer, \
             tenant-admin, tenant-viewer, backend; is the string \"admin\"",
        ),
    ] {
        let refused = rig
            .post(path, &body)
            .refused(422, "validation_failed")
            .await;
        let errors = refused.json()["errors"].as_array().unwrap().clone();
        let pointers: Vec<_> = errors
            .iter()
            .map(|error| error["pointer"].as_str().unwrap())
            .collect();
        assert_eq!(pointers, places, "{body}");
        let said = refused.field("/detail");
        assert!(said.starts_with(detail), "{said}");
    }
}

#[tokio::test]
async fn bounds_are_named_with_what_came() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let quota = |limit: Value| json!({"quotas": {"connections": {"limit": limit}}});
    for (body, detail) in [
        (
            quota(json!(0)),
            "quotas.connections.limit: must be at least 1",
        ),
        (
            quota(json!(10_000_001)),
            "quotas.connections.limit: must be at most 10000000, is 10000001",
        ),
        (
            quota(json!(-1)),
            "quotas.connections.limit: must be a whole number, not negative or null; is -1",
        ),
        (
            json!({"quotas": {"conections": null}}),
            "quotas.conections: is not a quota; the quotas are: connections",
        ),
    ] {
        let call = rig.patch("/v1/platform/tenants/acme/quotas", &body);
        let refused = call.header("if-match", "*");
        let said = refused
            .refused(422, "validation_failed")
            .await
            .field("/detail");
        assert!(said.starts_with(detail), "{said}");
    }
}

#[tokio::test]
async fn what_does_not_exist_is_named() {
    let rig = Rig::start().await;
    let tenant = rig.tenant("acme").await;
    for (path, detail) in [
        ("/v1/tenants/nobody", "tenant nobody does not exist"),
        (
            "/v1/tenants/nobody/credentials/x",
            "tenant nobody does not exist",
        ),
        (
            "/v1/tenants/acme/credentials/x",
            "credential x does not exist",
        ),
        ("/v1/tenants/acme/api-keys/x", "API key x does not exist"),
        ("/v1/organizations/x", "organization x does not exist"),
        ("/v1/plans/gold", "plan gold does not exist"),
        (
            "/v1/tenant",
            "the path /v1/tenant does not exist; GET /openapi.json lists those that do",
        ),
    ] {
        let refused = rig.get(path).refused(404, "not_found").await;
        assert_eq!(refused.field("/detail"), detail);
    }
    let foreign = rig
        .call(Method::GET, "/v1/tenants/nobody")
        .by(&tenant.admin);
    let said = foreign.refused(404, "not_found").await.field("/detail");
    assert_eq!(
        said,
        "tenant nobody does not exist, or this API key may not see it"
    );
}

#[tokio::test]
async fn requests_that_cannot_be_read_are_told_why() {
    let rig = Rig::start().await;
    let post = |media_type: &str, body: &'static str| {
        let call = rig.call(Method::POST, "/v1/tenants").by(&rig.admin);
        call.raw(media_type, body)
    };
    for (call, status, detail) in [
        (post("application/json", ""), 400, "the body is empty"),
        (
            post("application/json", "{'a':1}"),
            400,
            "the body is not valid JSON: key must be",
        ),
        (
            post("application/json", "[]"),
            422,
            "the body: must be a JSON object",
        ),
        (
            post("text/plain", "{}"),
            415,
            "the body is \"text/plain\", and only JSON is accepted",
        ),
        (
            rig.get("/v1/tenants?limit=0"),
            400,
            "`limit` must be a whole number from 1 to 500",
        ),
        (
            rig.get("/v1/tenants?sort=x"),
            400,
            "`sort` is not a parameter of this request",
        ),
        (
            rig.delete("/v1/plans"),
            405,
            "this path does not support DELETE, only GET",
        ),
    ] {
        let refused = call.send().await;
        refused.assert_problem();
        assert_eq!(refused.status, status, "{}", refused.text);
        let said = refused.field("/detail");
        assert!(said.starts_with(detail), "{said}");
    }
}

#[tokio::test]
async fn a_byte_order_mark_is_no_fault() {
    let rig = Rig::start().await;
    let body = "\u{feff}{\"slug\": \"acme\", \"plan\": \"free\"}";
    let call = rig.call(Method::POST, "/v1/tenants").by(&rig.admin);
    call.raw("application/json", body).expect(201).await;
}
