//! Templates as their organization sees them, and the tenants that have them.

mod recovery;
mod rollout;
mod sealing;
mod secrecy;

use reqwest::Method;
use serde_json::{Value, json};
use tessera_api_types::BACKEND_SCOPES;
use tessera_domain::{MemberRole, Role, Scope, Scopes};

use crate::integrations::body;
use crate::integrations::mock_worker::MockWorker;
use crate::postgres::wait_until;
use crate::rig::{Call, Organization, Rig, Tenant, TestResponse};

const TEMPLATE: &str = "/v1/organizations/corp/templates/standard";
const T: &str = "/v1/tenants/acme";
/// Stands in every address and secret of [`full`].
const MARK: &str = "marked4711";
/// A shared key of 36 bytes in Base64.
const KEY: &str = "marked4711marked4711marked4711marked4711marked47";

/// The organization `corp`, whose backend makes the calls.
struct Saas {
    rig: Rig,
    corp: Organization,
}

fn policy(topic: &str) -> Value {
    json!({"statements": [{"effect": "allow", "actions": ["publish"], "topics": [topic]}]})
}

/// A template with an entry of each kind.
fn full() -> Value {
    let headers = json!({"Authorization": format!("Bearer {MARK}")});
    let http = json!({"url": format!("https://{MARK}.example.com/in"), "headers": headers});
    let table = json!({"host": format!("{MARK}.example.com"), "password": MARK});
    json!({
        "settings": {"queue_overflow": "drop_newest"},
        "caps": {"connections": 5},
        "policies": {"device": policy("a/#")},
        "token_issuers": {"login": {"issuer": "saas", "algorithms": ["HS256"], "policy_name": "device",
            "keys": {"keys": [{"kty": "oct", "kid": MARK, "k": KEY}]}}},
        "event_webhooks": {"events": http},
        "integrations": {"hook": body("http", http), "table": body("postgresql", table)},
    })
}

/// [`full`] with another value at a pointer, or without that member if the value is null.
fn with(pointer: &str, value: Value) -> Value {
    let (mut template, (parent, name)) = (full(), pointer.rsplit_once('/').unwrap());
    let members = template.pointer_mut(parent).unwrap();
    let members = members.as_object_mut().unwrap();
    match value {
        Value::Null => members.remove(name),
        value => members.insert(name.to_owned(), value),
    };
    template
}

impl Saas {
    async fn start() -> Self {
        let rig = Rig::start().await;
        let corp = rig.organization("corp").await;
        Self { rig, corp }
    }

    /// With the template `standard`, and the tenant `acme` that has it.
    async fn with_tenant() -> (Self, Tenant) {
        let saas = Self::start().await;
        saas.put(TEMPLATE, &full()).expect(201).await;
        let acme = saas.rig.tenant_of(&saas.corp, "acme").await;
        saas.set_template("", json!("standard")).expect(200).await;
        (saas, acme)
    }

    fn call(&self, method: Method, path: &str) -> Call {
        self.rig.call(method, path).by(&self.corp.key)
    }

    fn put(&self, path: &str, body: &Value) -> Call {
        self.call(Method::PUT, path).json(body)
    }

    async fn get(&self, path: &str) -> TestResponse {
        self.call(Method::GET, path).expect(200).await
    }

    fn create(&self, slug: &str) -> Call {
        let new = json!({"slug": slug, "plan": "free", "template": "standard"});
        self.call(Method::POST, "/v1/tenants").json(&new)
    }

    fn set_template(&self, query: &str, template: Value) -> Call {
        let patch = self.call(Method::PATCH, &format!("{T}{query}"));
        patch.json(&json!({"template": template}))
    }

    async fn until(&self, condition: &'static str) {
        wait_until(&mut self.rig.database.owner().await, condition).await;
    }

    /// The status when no tenant is pending.
    async fn settled(&self) -> Value {
        self.until("select not exists (select from tenants join templates p using (template_id) where template_revision < p.revision)").await;
        self.get(&format!("{TEMPLATE}/status")).await.json()
    }

    /// The name of each object and integration of `acme`, with the template that manages it.
    async fn belongings(&self) -> Value {
        let mut all = json!({});
        for list in [
            "policies",
            "token-issuers",
            "event-webhooks",
            "integrations",
        ] {
            let page = self.get(&format!("{T}/{list}")).await.json();
            for one in page["data"].as_array().unwrap() {
                all[one["name"].as_str().unwrap()] = one["managed_by"].clone();
            }
        }
        all
    }

    async fn connections_max(&self) -> u64 {
        let quotas = self.get(&format!("{T}/quotas")).await;
        quotas.number("/data/0/limit")
    }
}

fn all_copies() -> Value {
    json!({"device": "standard", "login": "standard", "events": "standard", "hook": "standard", "table": "standard"})
}

#[tokio::test]
async fn one_call_of_a_backends_key_gives_a_working_tenant() {
    let mut saas = Saas::start().await;
    let admin = saas.rig.member("corp", "admin").await;
    let key = saas
        .rig
        .call(Method::POST, "/v1/organizations/corp/api-keys");
    let key = key
        .by(&admin.cookie)
        .json(&json!({"name": "backend", "role": "backend"}));
    let key = key.expect(201).await;
    assert_eq!(key.field("/role"), "tenant-admin");
    saas.corp.key = key.field("/secret");
    let template = saas.put(TEMPLATE, &full()).expect(201).await;

    let mut worker = MockWorker::join(&saas.rig, 1).await;
    let new = json!({"slug": "acme", "plan": "free", "template": "standard", "settings": {"event_log": "off"}});
    let create = saas
        .call(Method::POST, "/v1/tenants?wait=applied")
        .json(&new);
    let created = worker.serve_during(&saas.rig, "", create.expect(201)).await;
    let hook = saas.get(&format!("{T}/integrations/hook/status")).await;
    assert_eq!(hook.field("/state"), "active");
    assert_eq!(created.field("/organization"), saas.corp.id);
    assert_eq!(created.field("/template"), "standard");
    assert_eq!(
        created.json()["managed_settings"],
        json!(["queue_overflow"])
    );
    assert_eq!(created.field("/settings/queue_overflow"), "drop_newest");
    assert_eq!(created.field("/settings/event_log"), "off");
    assert_eq!(created.header("etag"), saas.get(T).await.header("etag"));
    assert_eq!(saas.belongings().await, all_copies());
    assert_eq!(saas.connections_max().await, 5);
    let issuer = saas.get(&format!("{T}/token-issuers/login")).await;
    assert_eq!(issuer.field("/audience"), "tessera:acme");
    assert_eq!(issuer.field("/policy_name"), "device");

    saas.create("other").expect(201).await;
    let assigned = MockWorker::join(&saas.rig, 1).await.assignments;
    let hooks = Vec::from_iter(assigned.iter().filter(|one| one.name.as_str() == "hook"));
    for hook in &hooks {
        let secret = hook.signing_secret.as_ref().unwrap().expose();
        assert_eq!(secret, template.field("/integrations/hook/signing_secret"));
    }
    assert_eq!(hooks[0].target, hooks[1].target);
    assert_ne!(hooks[0].integration, hooks[1].integration);
    assert_ne!(hooks[0].login.password, hooks[1].login.password);
}

#[tokio::test]
async fn only_an_organization_has_backends_and_they_have_no_more_than_its_admins() {
    let names = Vec::from_iter(BACKEND_SCOPES.iter().map(ToString::to_string));
    let more = [
        Scope::OrganizationsRead,
        Scope::TenantsCreate,
        Scope::TenantsDelete,
        Scope::TenantsControl,
    ];
    let expected = Role::TenantAdmin.scopes().union(Scopes::of(&more));
    assert_eq!(Scopes::from_names(&names), expected);
    assert_eq!(MemberRole::Admin.scopes().first_missing(expected), None);

    let (saas, _) = Saas::with_tenant().await;
    for owner in [T, "/v1/platform"] {
        let key = json!({"name": "backend", "role": "backend"});
        let refused = saas.rig.post(&format!("{owner}/api-keys"), &key);
        assert_eq!(
            refused.expect(422).await.field("/errors/0/pointer"),
            "/role"
        );
    }
}

#[tokio::test]
async fn a_refused_tenant_is_not_created_and_its_refusal_says_what_to_do() {
    let saas = Saas::start().await;
    let detail = async |call: Call, status| call.expect(status).await.field("/detail");
    assert!(
        detail(saas.create("acme"), 422)
            .await
            .starts_with("template:")
    );
    let three = with("/integrations/third", body("kafka", json!({})));
    saas.put(TEMPLATE, &three).expect(201).await;
    let too_many = detail(saas.create("acme"), 403).await;
    assert!(too_many.starts_with("integrations.") && too_many.contains("`integrations` of 2"));
    saas.put(TEMPLATE, &full()).expect(200).await;
    let contrary = json!({"plan": "free", "template": "standard", "settings": {"queue_overflow": "drop_oldest"}});
    saas.put(T, &contrary)
        .refused(409, "managed_by_template")
        .await;
    saas.call(Method::GET, T).expect(404).await;

    assert!(
        detail(saas.create("42"), 422)
            .await
            .contains("put a prefix")
    );
    let of_two = saas.rig.member("corp", "owner").await;
    saas.rig.organization("rival").await;
    saas.rig.add_member("rival", &of_two, "viewer").await;
    let unclear = saas.rig.call(Method::PUT, T).by(&of_two.cookie);
    let unclear = detail(unclear.json(&json!({"plan": "free"})), 422).await;
    assert!(unclear.starts_with("organization: is required"));
    let limits = json!({"tenants": 0});
    let limiting = saas
        .rig
        .put("/v1/platform/organizations/corp/limits", &limits);
    limiting.expect(200).await;
    let full = detail(saas.create("acme"), 403).await;
    assert!(full.contains("ask the operator") && full.contains("`tenants`"));
}

#[tokio::test]
async fn a_template_with_a_wrong_entry_is_refused_whole_and_the_entry_is_named() {
    let saas = Saas::start().await;
    let before = saas.put(TEMPLATE, &full()).expect(201).await;
    let webhooks = (0..9).map(|at| (format!("w{at}"), json!({"url": "https://example.com"})));
    for (pointer, value, inside) in [
        ("/settings/overflow", json!("drop_newest"), ""),
        ("/settings/queue_overflow", json!("drop_all"), ""),
        ("/caps/connections", json!(0), ""),
        ("/policies/Device", policy("a"), ""),
        (
            "/policies/device",
            policy("a/#/b"),
            "/statements/0/topics/0",
        ),
        ("/token_issuers/login/audience", json!("tessera:acme"), ""),
        ("/token_issuers/login/any_audience", json!(true), ""),
        ("/token_issuers/login/policy_name", json!("other"), ""),
        ("/event_webhooks", Value::Object(webhooks.collect()), ""),
        ("/event_webhooks/events/url", json!("ftp://example.com"), ""),
        ("/integrations/hook/filters", json!([]), ""),
        (
            "/integrations/hook/filters",
            json!(["a/".repeat(128)]),
            "/0",
        ),
        ("/integrations/hook/consumers", json!(2), ""),
        (
            "/integrations/bridge",
            body("mqtt", json!({})),
            "/target/mqtt",
        ),
        (
            "/integrations/table",
            body("postgresql", json!({})),
            "/target/postgresql/password",
        ),
        ("/certificate_authorities", json!({}), ""),
    ] {
        let refused = saas.put(TEMPLATE, &with(pointer, value)).expect(422).await;
        let expected = format!("{pointer}{inside}");
        assert_eq!(refused.field("/errors/0/pointer"), expected);
        let named = expected[1..].replace('/', ".");
        assert!(
            refused.field("/detail").starts_with(&named),
            "{}",
            refused.text
        );
    }
    let other_kind = with("/integrations/hook", body("kafka", json!({})));
    saas.put(TEMPLATE, &other_kind)
        .refused(409, "integration_conflict")
        .await;
    assert_eq!(
        saas.get(TEMPLATE).await.header("etag"),
        before.header("etag")
    );
}

#[tokio::test]
async fn a_template_keeps_the_secrets_that_a_write_omits_and_shows_new_ones_once() {
    let saas = Saas::start().await;
    let created = saas.put(TEMPLATE, &full()).expect(201).await;
    assert!(
        created
            .field("/event_webhooks/events/secret")
            .starts_with("whsec_")
    );
    let read = saas.get(TEMPLATE).await.json();
    let mut same = full();
    for entry in [
        "/token_issuers/login/keys",
        "/integrations/hook/target",
        "/integrations/table/target",
    ] {
        *same.pointer_mut(entry).unwrap() = read.pointer(entry).unwrap().clone();
    }
    same["token_issuers"]["login"]["audience"] = read["token_issuers"]["login"]["audience"].clone();
    same["event_webhooks"]["events"]["headers"] = Value::Null;
    assert!(!same.to_string().contains(KEY) && !same.to_string().contains("Bearer"));
    assert_eq!(saas.put(TEMPLATE, &same).expect(200).await.json(), read);
    assert!(!read.to_string().contains("whsec_"));
    let list = saas.get("/v1/organizations/corp/templates").await.json();
    assert_eq!(list["data"], json!([read]));
}

#[tokio::test]
async fn a_template_takes_the_scopes_of_what_it_has_or_had() {
    let (saas, acme) = Saas::with_tenant().await;
    let all = [
        "tenants:write",
        "credentials:write",
        "messages:read",
        "tenants:control",
    ];
    for missing in all {
        let scopes = Vec::from_iter(all.into_iter().filter(|scope| *scope != missing));
        let key = json!({"name": "narrow", "role": "tenant-admin", "scopes": scopes});
        let key = saas.rig.post("/v1/organizations/corp/api-keys", &key);
        let key = key.expect(201).await.field("/secret");
        for (method, path, body) in [
            (Method::PUT, format!("{TEMPLATE}-2"), full()),
            (Method::PUT, format!("{TEMPLATE}?force=true"), json!({})),
            (
                Method::POST,
                format!("{TEMPLATE}/integrations/hook/rotate"),
                json!({}),
            ),
            (Method::DELETE, TEMPLATE.to_owned(), json!({})),
            (
                Method::PATCH,
                format!("{T}?force=true"),
                json!({"template": null}),
            ),
        ] {
            let refused = saas.rig.call(method, &path).by(&key).json(&body);
            assert_eq!(refused.expect(403).await.field("/missing_scope"), missing);
        }
    }
    let by_itself = saas.rig.call(Method::PATCH, T).by(&acme.admin);
    by_itself
        .json(&json!({"template": null}))
        .refused(403, "forbidden")
        .await;

    let rival = saas.rig.organization("rival").await;
    let foreign = json!({"slug": "other", "plan": "free", "template": "standard"});
    let foreign = saas
        .rig
        .call(Method::POST, "/v1/tenants")
        .by(&rival.key)
        .json(&foreign);
    assert_eq!(
        foreign.expect(422).await.field("/errors/0/code"),
        "unknown_template"
    );
}

#[tokio::test]
async fn nobody_writes_a_copy_and_only_the_organization_gives_it_orders() {
    let (saas, acme) = Saas::with_tenant().await;
    let (template, none) = (full(), json!({}));
    let send = |key: &str, method: &Method, path: &str, body: &Value| {
        let call = saas.rig.call(method.clone(), &format!("{T}{path}"));
        call.by(key).json(body).refused(409, "managed_by_template")
    };
    for (method, path, body) in [
        (Method::PUT, "/policies/device", &policy("#")),
        (
            Method::POST,
            "/policies/device/rename",
            &json!({"name": "b"}),
        ),
        (Method::DELETE, "/policies/device", &none),
        (
            Method::PUT,
            "/token-issuers/login",
            &template["token_issuers"]["login"],
        ),
        (Method::DELETE, "/token-issuers/login", &none),
        (
            Method::PUT,
            "/event-webhooks/events",
            &template["event_webhooks"]["events"],
        ),
        (Method::POST, "/event-webhooks/events/rotate", &none),
        (
            Method::PUT,
            "/integrations/hook",
            &template["integrations"]["hook"],
        ),
        (Method::POST, "/integrations/hook/rotate", &none),
        (Method::DELETE, "/integrations/hook", &none),
        (
            Method::PATCH,
            "",
            &json!({"settings": {"queue_overflow": null}}),
        ),
    ] {
        send(&acme.admin, &method, path, body).await;
        send(&saas.corp.key, &method, path, body).await;
    }
    for (method, path) in [
        (Method::POST, "/integrations/hook/pause"),
        (Method::POST, "/integrations/hook/test"),
        (Method::DELETE, "/integrations/hook/dead-letters"),
        (Method::POST, "/event-webhooks/events/test"),
        (Method::POST, "/event-webhooks/events/resend"),
    ] {
        send(&acme.admin, &method, path, &none).await;
    }
    let same = json!({"settings": {"queue_overflow": "drop_newest", "event_log": "on"}});
    saas.call(Method::PATCH, T).json(&same).expect(200).await;

    let hook = format!("{T}/integrations/hook");
    saas.call(Method::POST, &format!("{hook}/pause"))
        .expect(200)
        .await;
    let wider = with("/integrations/hook/filters", json!(["#"]));
    saas.put(TEMPLATE, &wider).expect(200).await;
    saas.settled().await;
    let hook = saas.get(&hook).await.json();
    assert_eq!(
        (&hook["filters"], &hook["paused"]),
        (&json!(["#"]), &json!(true))
    );
}

#[tokio::test]
async fn a_tenant_changes_or_leaves_its_template_and_loses_a_backlog_only_by_force() {
    let (saas, _) = Saas::with_tenant().await;
    let hook = saas
        .get(&format!("{T}/integrations/hook"))
        .await
        .field("/id");
    saas.rig.organization("rival").await;
    let moving = || {
        saas.rig.put(
            "/v1/platform/tenants/acme/organization",
            &json!({"organization": "rival"}),
        )
    };
    let small = json!({"integrations": {"hook": body("http", json!({}))}});
    saas.put(&format!("{TEMPLATE}-2"), &small).expect(201).await;
    for refused in [
        moving(),
        saas.call(Method::DELETE, TEMPLATE),
        saas.set_template("", json!(null)),
        saas.set_template("?force=false", json!("standard-2")),
    ] {
        refused.refused(409, "template_conflict").await;
    }
    assert_eq!(saas.belongings().await, all_copies());

    saas.set_template("?force=true", json!("standard-2"))
        .expect(200)
        .await;
    assert_eq!(
        saas.belongings().await,
        json!({"device": null, "hook": "standard-2"})
    );
    let kept = saas.get(&format!("{T}/integrations/hook")).await;
    assert_eq!(
        (kept.field("/id"), kept.json()["header_names"].clone()),
        (hook, Value::Null)
    );
    assert!(saas.connections_max().await > 5);

    let left = saas
        .set_template("?force=true", json!(null))
        .expect(200)
        .await
        .json();
    assert_eq!(
        (&left["template"], &left["managed_settings"]),
        (&Value::Null, &Value::Null)
    );
    assert_eq!(left["settings"]["queue_overflow"], "drop_newest");
    assert_eq!(saas.belongings().await, json!({"device": null}));
    saas.call(Method::DELETE, TEMPLATE).expect(204).await;
    moving().expect(200).await;
    saas.rig.delete("/v1/organizations/corp").expect(204).await;
}

#[tokio::test]
async fn a_tenant_that_has_left_its_template_gets_it_again() {
    let (saas, _) = Saas::with_tenant().await;
    for template in [json!(null), json!("standard")] {
        saas.set_template("?force=true", template).expect(200).await;
    }
    assert_eq!(saas.belongings().await, all_copies());
}

#[tokio::test]
async fn a_target_is_tested_before_any_tenant_has_it() {
    let saas = Saas::start().await;
    saas.put(TEMPLATE, &full()).expect(201).await;
    let test = |name: &str| {
        saas.call(
            Method::POST,
            &format!("{TEMPLATE}/integrations/{name}/test"),
        )
    };
    test("nothing").refused(404, "not_found").await;
    test("table").refused(503, "no_worker").await;
    let mut worker = MockWorker::join(&saas.rig, 1).await;
    let echo = format!("logged in with {MARK}");
    let tested = worker.serve_during(&saas.rig, &echo, test("table").expect(200));
    let expected = json!({"ok": true, "message": "logged in with [redacted]", "duration_ms": 7});
    assert_eq!(tested.await.json(), expected);
}
