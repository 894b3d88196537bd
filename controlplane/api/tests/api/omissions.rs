//! Leaving something out never widens access.
//!
//! The walk finds each optional field of each update in the API document. A field is either left out of one of the
//! [probes], or its operation is in [`NO_ACCESS`]. So a new field fails until somebody has decided what its absence means.

use std::collections::{BTreeMap, BTreeSet};

use reqwest::Method;
use serde_json::{Value, json};

use crate::document::{Operation, document, operations};
use crate::objects::authority;
use crate::rig::{Rig, TestResponse};

const TENANT: &str = "/v1/tenants/acme";
const BCRYPT: &str = "$2b$10$N9qo8uLOickgx2ZMRZoMyeIjZAgcfl7p92ldGxad68LJZdL17lhWy";
/// The name of every object here, also of each entry of a template.
const NAME: &str = "main";

/// The optional fields that say nothing of who gets in, or of what a login or key may do.
const NO_ACCESS: &[(&str, &str)] = &[
    // Names and texts. A password that is left out is not changed.
    ("update_me", "current_password name password"),
    ("patch_organization", "billing_address name tax_id"),
    (
        "put_branding",
        "documentation_url privacy_url support_url terms_url",
    ),
    ("put_seller", "address note tax_id"),
    ("put_ban", "reason"),
    ("put_identity_provider", "display_name"),
    // How much may be used.
    ("patch_organization_limits", "members plans tenants"),
    ("put_organization_limits", "members plans tenants"),
    ("put_plan_version", "version"),
    ("patch_quotas", "reason"),
    ("put_quotas", "reason"),
    ("put_template", "caps"),
    // It changes no tenant that exists.
    (
        "ensure_tenant",
        "deletion_protection labels organization settings spread template",
    ),
    // Messages and events, and their way to the tenant's own systems.
    ("put_event_webhook", "events format headers"),
    ("put_integration", "consumers paused"),
    (
        "put_retained_message",
        "content_type correlation_data correlation_data_base64 expiry_seconds payload payload_base64 payload_is_utf8 qos \
         response_topic user_properties",
    ),
    (
        "put_template",
        "event_webhooks event_webhooks/main/events event_webhooks/main/format event_webhooks/main/headers integrations \
         integrations/main/consumers integrations/main/paused",
    ),
    // Each tenant keeps the value of a setting that its template drops.
    ("put_template", "settings"),
];

/// The fields that are not kept, because their absence gives the least: a ban without an end, no trust, no login.
fn least(operation: &str, field: &str) -> Option<Value> {
    match (operation, field) {
        ("put_ban", "expires_at") => Some(Value::Null),
        ("put_identity_provider", "trust_email") | ("put_template", "adopt") => Some(json!(false)),
        ("put_template", "token_issuers" | "policies") => Some(json!({})),
        _ => None,
    }
}

fn rules() -> Value {
    json!({"statements": [{"effect": "allow", "actions": ["publish"], "topics": ["up/{username}"]}]})
}

fn shared_keys() -> Value {
    json!({"keys": [{"kty": "oct", "kid": "a", "k": "BwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwc"}]})
}

fn merged(base: &Value, more: &Value) -> Value {
    let mut all = base.as_object().unwrap().clone();
    all.extend(more.as_object().unwrap().clone());
    all.into()
}

/// A login with each way to give it a policy.
fn with_each_policy(login: &Value) -> Vec<Value> {
    let policies = [
        json!({"everything": true}),
        json!({"policy": rules()}),
        json!({"policy_name": NAME}),
    ];
    policies.iter().map(|one| merged(login, one)).collect()
}

fn issuers(audience: &str) -> Vec<Value> {
    let common = json!({"issuer": "shop", "any_audience": false, "username_claim": "device", "client_id_claim": "client",
        "policy_claim": "rights", "variable_claims": ["site"], "audience_claim": "app", "tenant_claim": "customer"});
    let inline = json!({"keys": shared_keys(), "algorithms": ["HS256"], "audience": audience});
    let fetched = json!({"keys_url": "https://login.example.com/keys", "algorithms": ["ES384"]});
    let both = [fetched, inline].map(|keys| with_each_policy(&merged(&common, &keys)));
    both.concat()
}

/// For each operation, bodies in which no field has its default.
async fn probes(rig: &Rig) -> BTreeMap<&'static str, Vec<Value>> {
    let ask = format!("{TENANT}/certificate-authorities/verification-code");
    let code = rig.post(&ask, &json!({})).expect(200).await.field("/code");
    let (certificate, verification) = authority(&code);
    let authority =
        json!({"certificate": certificate, "verification": verification, "username_from": "uri"});
    let webhook = json!({"url": "https://example.com/login", "cache_seconds": 1});
    let mut credentials = with_each_policy(&json!({"password_hash": BCRYPT, "secret": false,
        "certificates": ["ab".repeat(32)], "labels": {"site": "north"}}));
    credentials.push(json!({"password": "a chosen password"}));
    let template = |issuer: Value| json!({"adopt": true, "policies": {NAME: rules()}, "token_issuers": {NAME: issuer}});
    let templates = issuers("mqtt").into_iter().map(template);
    let ban = json!({"client_ids": ["a"], "usernames": ["b"], "addresses": ["192.0.2.0/24"],
        "expires_at": "9000-01-01T00:00:00Z"});
    let provider = json!({"issuer": "https://sso.example.com", "client_id": "a", "client_secret": "b",
        "organization": "corp", "hosted_domains": ["example.com"], "trust_email": true});
    let sign_up = json!({"enabled": false, "plan": "pro", "other_plans": ["free"], "mail_domains": ["example.com"],
        "sign_ups_per_day": 1});
    let tenant = json!({"deletion_protection": true, "labels": {"a": "b"}, "plan": "pro", "template": "empty",
        "settings": {"session_handover": "same_login"}});
    let user = json!({"blocked": true, "platform_role": "platform-viewer"});
    BTreeMap::from([
        ("put_token_issuer", issuers("mqtt")),
        ("put_certificate_authority", with_each_policy(&authority)),
        ("put_login_webhook", with_each_policy(&webhook)),
        ("patch_credential", credentials.clone()),
        ("patch_credential_by_query", credentials),
        ("put_template", templates.collect()),
        ("put_ban", vec![ban]),
        ("put_identity_provider", vec![provider]),
        ("put_sign_up_settings", vec![sign_up]),
        ("patch_tenant", vec![tenant]),
        ("update_member", vec![json!({"role": "viewer"})]),
        ("update_user", vec![user]),
    ])
}

/// The optional fields of a body, and those of its entries, which are bodies of other updates.
fn optional_fields(schema: &Value) -> Vec<String> {
    let Some(reference) = schema["$ref"].as_str() else {
        return Vec::new();
    };
    let schema = document().pointer(&reference[1..]).unwrap();
    let required = schema["required"].as_array().cloned().unwrap_or_default();
    let mut fields = Vec::new();
    for (name, member) in schema["properties"].as_object().into_iter().flatten() {
        fields.extend((!required.contains(&json!(name))).then(|| name.clone()));
        let inner = optional_fields(&member["additionalProperties"]).into_iter();
        fields.extend(inner.map(|field| format!("{name}/{NAME}/{field}")));
    }
    fields
}

/// The body without a field. In a `PUT`, also the body in which it is null, as clients send what they were not given.
fn without(body: &Value, field: &str, method: &str) -> Vec<Value> {
    let pointer = format!("/{field}");
    let (parent, name) = pointer.rsplit_once('/').unwrap();
    let (mut absent, mut null) = (body.clone(), body.clone());
    let members = absent.pointer_mut(parent).unwrap().as_object_mut();
    members.unwrap().remove(name);
    *null.pointer_mut(&pointer).unwrap() = Value::Null;
    let null = (method == "PUT").then_some(null);
    std::iter::once(absent).chain(null).collect()
}

/// What a response shows, without what changes with each write or is shown once.
fn state(mut shown: Value) -> Value {
    if let Some(members) = shown.as_object_mut() {
        let passing = ["revision", "config_revision", "updated_at", "secret"];
        members.retain(|name, _| !passing.contains(&name.as_str()));
        members
            .values_mut()
            .for_each(|one| *one = state(one.take()));
    }
    shown
}

struct Walk {
    rig: Rig,
    user: String,
}

impl Walk {
    async fn start() -> Self {
        let rig = Rig::start().await;
        let corp = rig.organization("corp").await;
        rig.tenant_of(&corp, "acme").await;
        let (credentials, credential) =
            (format!("{TENANT}/credentials"), json!({"username": NAME}));
        rig.post(&credentials, &credential).expect(201).await;
        let policy = format!("{TENANT}/policies/{NAME}");
        rig.put(&policy, &rules()).expect(201).await;
        let template = rig.put("/v1/organizations/corp/templates/empty", &json!({}));
        template.expect(201).await;
        let user = rig.member(&corp.id, "developer").await.id;
        Self { rig, user }
    }

    async fn send(&self, operation: &Operation, body: &Value) -> TestResponse {
        let parts = operation.path.split('/').map(|part| match part {
            "{tenant}" => "acme",
            "{organization}" => "corp",
            "{user}" => &self.user,
            "credential" => "credential?username=main",
            other if other.starts_with('{') => NAME,
            other => other,
        });
        let path = parts.collect::<Vec<_>>().join("/");
        let method: Method = operation.method.parse().unwrap();
        let call = self.rig.call(method, &path).by(&self.rig.admin);
        call.json(body).send().await
    }

    /// Writes a whole body, and then the same without one field. That must change nothing, give the least, or be refused.
    async fn leave_out(&self, operation: &Operation, body: &Value, field: &str) {
        for less in without(body, field, &operation.method) {
            let whole = self.send(operation, body).await;
            assert!(whole.status < 300, "{}: {}", operation.id, whole.text);
            let after = self.send(operation, &less).await;
            if after.status == 422 {
                // Null may be no value of a field, and an issuer may still need a policy.
                let is_null = less.pointer(&format!("/{field}")).is_some();
                assert!(is_null || field == "policies", "{less}: {}", after.text);
                continue;
            }
            let mut expected = whole.json();
            if let Some(least) = least(&operation.id, field) {
                expected[field] = least;
            }
            let (found, expected) = (state(after.json()), state(expected));
            assert_eq!(found, expected, "{} without {field}: {less}", operation.id);
        }
    }
}

#[tokio::test]
async fn no_update_widens_access_by_what_it_leaves_out() {
    let walk = Walk::start().await;
    let probes = probes(&walk.rig).await;
    let (mut fields, mut covered) = (BTreeSet::new(), BTreeSet::new());
    for operation in operations() {
        let id = operation.id.as_str();
        if !["PUT", "PATCH"].contains(&operation.method.as_str()) {
            continue;
        }
        let schema = &operation.body["requestBody"]["content"]["application/json"]["schema"];
        let optional = optional_fields(schema);
        fields.extend(optional.iter().map(|field| format!("{id} {field}")));
        for body in probes.get(id).into_iter().flatten() {
            let is_given = |field: &&String| body.pointer(&format!("/{field}")).is_some();
            for field in optional.iter().filter(is_given) {
                walk.leave_out(&operation, body, field).await;
                covered.insert(format!("{id} {field}"));
            }
        }
    }
    for (id, listed) in NO_ACCESS {
        covered.extend(listed.split(' ').map(|field| format!("{id} {field}")));
    }
    let undecided = &fields ^ &covered;
    assert!(undecided.is_empty(), "add or remove: {undecided:#?}");
}

#[tokio::test]
async fn once_a_tenant_has_a_policy_a_new_login_must_name_one_or_everything() {
    let walk = Walk::start().await;
    let mut probes = probes(&walk.rig).await;
    probes.insert(
        "create_credential",
        vec![json!({"username": "new", "everything": true})],
    );
    let creating = [
        "create_credential",
        "put_token_issuer",
        "put_certificate_authority",
        "put_login_webhook",
        "put_template",
    ];
    for id in creating {
        let operation = operations().into_iter().find(|one| one.id == id).unwrap();
        let body = &probes[id][0];
        let login = if id == "put_template" {
            "token_issuers/main/"
        } else {
            ""
        };
        let mut forgotten = without(body, &format!("{login}everything"), "POST").remove(0);
        let mut both = body.clone();
        let at = format!("/{login}");
        let at = at.trim_end_matches('/');
        both.pointer_mut(at).unwrap()["policy"] = rules();
        let refused = walk.send(&operation, &both).await;
        assert_eq!(refused.field("/errors/0/code"), "one_of_two", "{id}");
        for _absent_then_null in 0..2 {
            let refused = walk.send(&operation, &forgotten).await;
            assert_eq!(refused.field("/errors/0/code"), "policy_needed", "{id}");
            assert!(refused.field("/errors/0/detail").contains("--everything"));
            forgotten.pointer_mut(at).unwrap()["policy"] = Value::Null;
        }
        let created = walk.send(&operation, body).await;
        assert_eq!(created.status, 201, "{}", created.text);
        assert_eq!(created.field(&format!("{at}/policy")), "null");
    }
    // The credential of before the first policy keeps its rights.
    let stored = walk.rig.get(&format!("{TENANT}/credentials/{NAME}"));
    assert_eq!(stored.expect(200).await.field("/policy"), "null");
}

#[tokio::test]
async fn the_own_policy_of_an_issuer_counts_as_a_policy_of_its_tenant_also_in_an_import() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let issuer =
        json!({"issuer": "shop", "keys_url": "https://login.example.com/keys", "policy": rules()});
    let path = format!("{TENANT}/token-issuers/main");
    rig.put(&path, &issuer).expect(201).await;
    let import = json!({"credentials": [{"username": "a"}, {"username": "b", "everything": true}]});
    let path = format!("{TENANT}/credentials/import");
    let done = rig.post(&path, &import).expect(200).await;
    assert_eq!(done.field("/results/0/errors/0/code"), "policy_needed");
    assert_eq!(done.number("/created"), 1);
}

#[tokio::test]
async fn the_own_policy_of_a_credential_counts_as_a_policy_of_its_tenant_only() {
    let rig = Rig::start().await;
    let path = format!("{TENANT}/credentials");
    for (slug, status) in [("acme", 422), ("other", 201)] {
        rig.tenant(slug).await;
        if slug == "acme" {
            rig.post(&path, &json!({"username": "a", "policy": rules()}))
                .expect(201)
                .await;
        }
        let path = path.replace("acme", slug);
        rig.post(&path, &json!({"username": "b"}))
            .expect(status)
            .await;
    }
}

#[tokio::test]
async fn an_authority_without_a_policy_gives_no_rights_where_only_credentials_have_one() {
    let walk = Walk::start().await;
    let rig = &walk.rig;
    rig.delete(&format!("{TENANT}/policies/{NAME}"))
        .expect(204)
        .await;
    let credential = json!({"username": "pump", "policy": rules()});
    let path = format!("{TENANT}/credentials");
    rig.post(&path, &credential).expect(201).await;
    let body = &probes(rig).await["put_certificate_authority"][0];
    let forgotten = without(body, "everything", "POST").remove(0);
    let path = format!("{TENANT}/certificate-authorities/{NAME}");
    let created = rig.put(&path, &forgotten).expect(201).await;
    assert_eq!(created.field("/policy/statements"), "[]");
}

#[tokio::test]
async fn only_an_explicit_order_removes_what_limits_an_issuer() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let path = format!("{TENANT}/token-issuers/main");
    let limited = json!({"issuer": "shop", "keys": shared_keys(), "algorithms": ["HS256"], "audience": "mqtt",
        "client_id_claim": "client", "policy_claim": "rights", "variable_claims": ["site"], "policy": rules()});
    rig.put(&path, &limited).expect(201).await;
    let order = json!({"issuer": "shop", "audience": "", "client_id_claim": "", "policy_claim": "",
        "variable_claims": [], "everything": true});
    let lifted = rig.put(&path, &order).expect(200).await.json();
    for field in [
        "audience",
        "client_id_claim",
        "policy_claim",
        "variable_claims",
        "policy",
    ] {
        assert_eq!(lifted[field], Value::Null, "{field}");
    }
    assert_eq!(lifted["any_audience"], false);
}
