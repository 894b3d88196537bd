//! Who may do what. `table` calls every operation of the API document as every kind of caller.

mod table;

use reqwest::Method;
use serde_json::{Value, json};

use crate::document::{Operation, operations};
use crate::rig::{Call, Rig, Tenant, TestResponse};

/// Whether a tenant's key never may do this, whatever the tenant.
fn is_for_the_platform_only(operation: &Operation) -> bool {
    operation.path.starts_with("/v1/platform/") || operation.id == "ensure_tenant"
}

/// What stands under a tenant, to be reached for.
struct Belongings {
    credential: String,
    api_key: String,
}

#[tokio::test]
async fn every_operation_is_refused_without_a_key() {
    let rig = Rig::start().await;
    let victim = rig.tenant("victim").await;
    let belongings = belongings(&rig, &victim).await;
    let (rest, last) = rig.admin.split_at(rig.admin.len() - 1);
    // The key is random, so it may already end with `x`.
    let typo = format!("{rest}{}", if last == "x" { 'y' } else { 'x' });
    let unknown =
        tessera_tenancy::GeneratedSecret::from_random(tessera_tenancy::SecretKind::ApiKey, [9; 38]);
    for operation in operations() {
        if operation.is_public() {
            continue;
        }
        let refused = call(&rig, &operation, &victim.slug, &belongings, None)
            .refused(401, "unauthenticated")
            .await;
        assert_eq!(refused.header("www-authenticate"), "Bearer");
        for key in [typo.as_str(), unknown.expose(), "tsk_", ""] {
            call(&rig, &operation, &victim.slug, &belongings, Some(key))
                .refused(401, "unauthenticated")
                .await;
        }
    }
}

#[tokio::test]
async fn another_tenant_looks_like_none_to_every_operation() {
    let rig = Rig::start().await;
    let victim = rig.tenant("victim").await;
    let attacker = rig.tenant("attacker").await;
    let belongings = belongings(&rig, &victim).await;
    let before = state_of(&rig, &victim).await;
    let unknown_id = tessera_tenancy::TenantId::from_bytes([1; 16]).to_string();
    for operation in operations()
        .iter()
        .filter(|operation| !operation.is_public())
    {
        for key in [&attacker.admin, &attacker.viewer] {
            if operation.names_tenant() {
                let by_slug = call(&rig, operation, &victim.slug, &belongings, Some(key))
                    .send()
                    .await;
                let by_id = call(&rig, operation, &victim.id, &belongings, Some(key))
                    .send()
                    .await;
                let absent = call(&rig, operation, "nobody", &belongings, Some(key))
                    .send()
                    .await;
                let no_id = call(&rig, operation, &unknown_id, &belongings, Some(key))
                    .send()
                    .await;
                let victims = [&victim.slug, &victim.id];
                let nobodys = ["nobody", &unknown_id];
                for (one, other) in [(&by_slug, &absent), (&by_id, &no_id)] {
                    if operation.id != "ensure_tenant" {
                        let told = without_name(one, victims[0], victims[1]);
                        assert_eq!(told, without_name(other, nobodys[0], nobodys[1]));
                    }
                }
                let expected = if is_for_the_platform_only(operation) {
                    403
                } else {
                    404
                };
                assert_eq!(
                    by_slug.status, expected,
                    "{}: {}",
                    operation.id, by_slug.text
                );
            } else {
                let answer = call(&rig, operation, &victim.slug, &belongings, Some(key))
                    .send()
                    .await;
                assert!(
                    [200, 403].contains(&answer.status),
                    "{}: {}",
                    operation.id,
                    answer.text
                );
                for secret in [
                    &victim.id,
                    &victim.slug,
                    &belongings.credential,
                    &belongings.api_key,
                ] {
                    // Without the path that was asked for, which a problem repeats.
                    let said = answer.essence().1.to_string();
                    assert!(!said.contains(secret.as_str()), "{}", operation.id);
                }
            }
        }
    }
    assert_eq!(
        state_of(&rig, &victim).await,
        before,
        "nothing of the victim changed"
    );
}

#[tokio::test]
async fn what_stands_under_another_tenant_is_not_found_under_ones_own() {
    let rig = Rig::start().await;
    let victim = rig.tenant("victim").await;
    let attacker = rig.tenant("attacker").await;
    let belongings = belongings(&rig, &victim).await;
    for operation in operations() {
        let reaches = operation.path.contains("{credential}")
            || (operation.path.contains("{api_key}") && operation.names_tenant());
        if reaches {
            call(
                &rig,
                &operation,
                &attacker.slug,
                &belongings,
                Some(&attacker.admin),
            )
            .refused(404, "not_found")
            .await;
        }
    }
}

#[tokio::test]
async fn a_tenants_administrator_does_not_reach_its_plan_quotas_or_existence() {
    let rig = Rig::start().await;
    let tenant = rig.tenant("acme").await;
    let path = "/v1/tenants/acme";
    let own = |method, path: &str| rig.call(method, path).by(&tenant.admin);
    own(Method::PATCH, path)
        .json(&json!({"plan": "pro"}))
        .refused(403, "forbidden")
        .await;
    own(Method::DELETE, path).refused(403, "forbidden").await;
    own(Method::POST, "/v1/tenants/acme/suspend")
        .refused(403, "forbidden")
        .await;
    own(Method::PATCH, path)
        .json(&json!({"labels": {"env": "test"}}))
        .expect(200)
        .await;
    own(Method::PATCH, path)
        .json(&json!({"labels": {"env": "prod"}, "plan": "pro"}))
        .refused(403, "forbidden")
        .await;
}

#[tokio::test]
async fn a_deleted_key_opens_nothing() {
    let rig = Rig::start().await;
    let tenant = rig.tenant("acme").await;
    let whoami = rig
        .call(Method::GET, "/v1/whoami")
        .by(&tenant.viewer)
        .expect(200)
        .await;
    assert_eq!(whoami.field("/tenant/slug"), "acme");
    assert_eq!(whoami.field("/role"), "tenant-viewer");
    let path = format!("/v1/tenants/acme/api-keys/{}", whoami.field("/api_key"));
    rig.delete(&path).expect(204).await;
    rig.call(Method::GET, "/v1/whoami")
        .by(&tenant.viewer)
        .refused(401, "unauthenticated")
        .await;
    rig.delete(&path).refused(404, "not_found").await;
}

#[tokio::test]
async fn roles_belong_to_their_owners_paths() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    for (path, role) in [
        ("/v1/tenants/acme/api-keys", "platform-admin"),
        ("/v1/platform/api-keys", "tenant-admin"),
    ] {
        let body = json!({"name": "x", "role": role});
        let refused = rig
            .post(path, &body)
            .refused(422, "validation_failed")
            .await;
        assert_eq!(refused.field("/errors/0/pointer"), "/role");
    }
}

async fn belongings(rig: &Rig, tenant: &Tenant) -> Belongings {
    let base = format!("/v1/tenants/{}", tenant.slug);
    let credential = rig
        .post(
            &format!("{base}/credentials"),
            &json!({"username": "sensor-of-victim"}),
        )
        .expect(201)
        .await;
    let keys = rig.get(&format!("{base}/api-keys")).expect(200).await;
    Belongings {
        credential: credential.field("/id"),
        api_key: keys.field("/data/0/id"),
    }
}

/// An answer without the name that was asked for, which a refusal repeats.
fn without_name(answer: &TestResponse, slug: &str, id: &str) -> (u16, String) {
    let (status, body) = answer.essence();
    let text = body.to_string();
    (status, text.replace(slug, "NAME").replace(id, "NAME"))
}

/// All that REST shows of a tenant.
async fn state_of(rig: &Rig, tenant: &Tenant) -> Vec<Value> {
    let base = format!("/v1/tenants/{}", tenant.slug);
    let mut state = Vec::new();
    for path in ["", "/credentials", "/api-keys", "/quotas"] {
        state.push(rig.get(&format!("{base}{path}")).expect(200).await.json());
    }
    state
}

/// A call of an operation that would pass for a platform administrator: with the examples of the document where
/// it names nothing of the tenant.
fn call(
    rig: &Rig,
    operation: &Operation,
    tenant: &str,
    belongings: &Belongings,
    key: Option<&str>,
) -> Call {
    let names = [
        ("tenant", tenant),
        ("credential", &belongings.credential),
        ("api_key", &belongings.api_key),
    ];
    let call = with_if_match(request(rig, operation, &names), operation, "*");
    match key {
        Some(key) => call.by(key),
        None => call,
    }
}

/// A request without a caller. `names` are parts of its path; all else is from the examples of the document.
pub(crate) fn request(rig: &Rig, operation: &Operation, names: &[(&str, &str)]) -> Call {
    let examples = operation.path_examples();
    let examples = examples
        .iter()
        .map(|(part, example)| (part.as_str(), example.as_str()));
    let mut path = operation.path.clone();
    for (part, name) in names.iter().copied().chain(examples) {
        path = path.replace(&format!("{{{part}}}"), name);
    }
    assert!(!path.contains('{'), "{path}: a part without an example");
    let path = format!("{path}?{}", operation.query_example());
    let call = rig.call(operation.method.parse().unwrap(), &path);
    let Some(mut body) = operation.body_example() else {
        return call;
    };
    let organization = names.iter().find(|(part, _)| *part == "organization");
    if let ("create_tenant" | "ensure_tenant", Some((_, name))) =
        (operation.id.as_str(), organization)
    {
        body["organization"] = (*name).into();
    }
    call.json(&body)
}

/// An operation that takes no `If-Match` refuses it, whoever calls.
fn with_if_match(call: Call, operation: &Operation, etag: &str) -> Call {
    match operation.parameters().any(|name| name == "If-Match") {
        true => call.header("if-match", etag),
        false => call,
    }
}
