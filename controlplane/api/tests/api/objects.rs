//! Shared policies, token issuers, certificate authorities and webhooks.

use reqwest::Method;
use serde_json::{Value, json};
use tessera_tenancy::{ChangeBody, Policy, TenantObject};

use crate::push::Node;
use crate::rig::Rig;

const TENANT: &str = "/v1/tenants/acme";

fn rules(topic: &str) -> Value {
    json!({"statements": [{"effect": "allow", "actions": ["publish"], "topics": [topic]}]})
}

#[tokio::test]
async fn credentials_follow_the_policy_that_they_share() {
    let rig = Rig::start().await;
    let tenant = rig.tenant("acme").await;
    let mut node = Node::open(&rig, 7, None, 0).await;
    node.snapshot().await;
    let policy = format!("{TENANT}/policies/device");
    let own = |method, path: &str| rig.call(method, path).by(&tenant.admin);
    let created = own(Method::PUT, &policy)
        .json(&rules("up/{username}"))
        .expect(201)
        .await;
    assert_eq!(
        created.header("location").rsplit('/').next(),
        Some("device")
    );
    let ChangeBody::Object {
        id,
        object: TenantObject::Policy(_),
    } = node.change().await.body
    else {
        panic!("nodes are told of the policy")
    };
    let credentials = format!("{TENANT}/credentials");
    let body = json!({"username": "a", "policy_name": "device"});
    let credential = rig.post(&credentials, &body).expect(201).await;
    assert_eq!(credential.json()["policy"], rules("up/{username}"));
    assert_eq!(credential.field("/policy_name"), "device");
    match node.change().await.body {
        ChangeBody::Credential { record, .. } => assert_eq!(record.policy, Policy::Shared(id)),
        other => panic!("{other:?}"),
    }

    let changed = rig
        .put(&policy, &rules("all/#"))
        .header("if-match", created.header("etag"));
    changed.expect(200).await;
    let read = rig.get(&format!("{credentials}/a")).expect(200).await;
    assert_eq!(read.json()["policy"], rules("all/#"));
    let stale = rig
        .put(&policy, &rules("x"))
        .header("if-match", created.header("etag"));
    stale.refused(412, "stale_revision").await;
    let refused = rig.delete(&policy).refused(409, "policy_in_use").await;
    assert!(
        refused.field("/detail").contains("use this policy: 1;"),
        "{}",
        refused.text
    );

    let mut late = Node::open(&rig, 8, None, 0).await;
    let (_, entries) = late.snapshot().await;
    let is_policy =
        |body: &ChangeBody| matches!(body, ChangeBody::Object { id: named, .. } if *named == id);
    assert!(entries.iter().any(|entry| is_policy(&entry.body)));

    rig.delete(&format!("{credentials}/a")).expect(204).await;
    let judged = loop {
        if let ChangeBody::CredentialRemoved { former, .. } = node.change().await.body {
            break former;
        }
    };
    let last = serde_json::to_value(judged.unwrap().policy).unwrap();
    assert_eq!(
        last["statements"],
        rules("all/#")["statements"],
        "as it was at last"
    );
    rig.delete(&policy).expect(204).await;
    rig.get(&policy).refused(404, "not_found").await;
}

#[tokio::test]
async fn a_renamed_policy_keeps_its_id_and_its_users() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let policy = |name: &str| format!("{TENANT}/policies/{name}");
    let created = rig.put(&policy("old"), &rules("a")).expect(201).await;
    rig.put(&policy("other"), &rules("b")).expect(201).await;
    let credentials = format!("{TENANT}/credentials");
    let body = json!({"username": "a", "policy_name": "old"});
    rig.post(&credentials, &body).expect(201).await;

    let rename = |name: &str| rig.post(&policy("old/rename"), &json!({"name": name}));
    rename("other").refused(409, "slug_taken").await;
    rename("No name").refused(422, "validation_failed").await;
    rename("new")
        .header("if-match", "\"r0\"")
        .refused(412, "stale_revision")
        .await;
    rename("old").expect(200).await;
    rename("new").expect(200).await;
    rename("newer").refused(404, "not_found").await;

    let renamed = rig.get(&policy("new")).expect(200).await;
    assert_eq!(renamed.field("/id"), created.field("/id"));
    let user = rig.get(&format!("{credentials}/a")).expect(200).await;
    assert_eq!(user.field("/policy_name"), "new");
    assert_eq!(user.json()["policy"], rules("a"));
}

#[tokio::test]
async fn objects_are_bounded_and_their_names_checked() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    for name in ["A", "a_b", "-", "9"] {
        let path = format!("{TENANT}/policies/{name}");
        let refused = rig
            .put(&path, &rules("a"))
            .refused(422, "validation_failed")
            .await;
        assert_eq!(refused.field("/errors/0/code"), "invalid_name");
    }
    let put = |name: &str| rig.put(&format!("{TENANT}/policies/{name}"), &rules("a"));
    put("p0").expect(201).await;
    // Each request reads all policies of the tenant, so the next 254 are copied in the database.
    let copy = "insert into tenant_objects (tenant_id, object_id, type, name, body) \
                select tenant_id, decode(md5(n::text), 'hex'), type, 'p' || n::text, \
                       jsonb_set(body, '{name}', to_jsonb('p' || n::text)) \
                from tenant_objects, generate_series(1, 254) as n";
    let mut owner = rig.database.owner().await;
    let copied = sqlx::query(copy).execute(&mut owner).await.unwrap();
    assert_eq!(copied.rows_affected(), 254);
    put("p255").expect(201).await;
    put("last").refused(403, "quota_exceeded").await;
    rig.put(&format!("{TENANT}/policies/p0"), &rules("b"))
        .expect(200)
        .await;
    let page = rig
        .get(&format!("{TENANT}/policies?limit=2"))
        .expect(200)
        .await;
    assert_eq!(page.field("/data/1/name"), "p1");
}

#[tokio::test]
async fn a_webhook_shows_its_secret_once() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    for kind in ["login-webhooks", "event-webhooks"] {
        let path = format!("{TENANT}/{kind}/main");
        let body = json!({"url": "https://example.com/hook"});
        let created = rig.put(&path, &body).expect(201).await;
        let secret = created.field("/secret");
        assert!(secret.starts_with("whsec_"), "{secret}");
        let body = json!({"url": "https://example.com/other"});
        for answer in [
            rig.put(&path, &body),
            rig.get(&path),
            rig.get(&format!("{TENANT}/{kind}")),
        ] {
            assert!(!answer.expect(200).await.text.contains("whsec_"));
        }
        let rotated = rig
            .post(&format!("{path}/rotate"), &json!({}))
            .expect(200)
            .await;
        assert_ne!(rotated.field("/secret"), secret);
        assert_eq!(rotated.field("/url"), "https://example.com/other");
        for url in [
            "http://example.com/",
            "https://127.0.0.1/",
            "https://localhost/",
            "ftp://x",
            "x",
        ] {
            let refused = rig.put(&path, &json!({"url": url}));
            let refused = refused.refused(422, "validation_failed").await;
            assert_eq!(refused.field("/errors/0/code"), "url_forbidden");
        }
    }
}

#[tokio::test]
async fn a_policy_test_names_the_statement_that_decides() {
    let rig = Rig::start().await;
    let tenant = rig.tenant("acme").await;
    let policy = json!({"statements": [
        {"effect": "allow", "actions": ["publish"], "topics": ["v1/{username}/up/#"]},
        {"effect": "deny", "actions": ["will"], "topics": ["#"]},
        {"effect": "deny", "actions": ["connect"]},
    ]});
    let body = json!({"username": "sensor-7", "policy": policy});
    rig.post(&format!("{TENANT}/credentials"), &body)
        .expect(201)
        .await;
    let ask = async |test: Value| {
        let path = format!("{TENANT}/policies/test");
        let call = rig.call(Method::POST, &path).by(&tenant.viewer);
        call.json(&test).expect(200).await.json()
    };
    let topic = "v1/sensor-7/up/x";
    let test = |action: &str, topic: &str| json!({"credential": "sensor-7", "action": action, "topic": topic});
    let allowed = ask(test("publish_retained", topic)).await;
    assert_eq!(
        (&allowed["allowed"], &allowed["statement"]),
        (&json!(true), &policy["statements"][0])
    );
    let denied = ask(test("will", topic)).await;
    assert_eq!(
        (&denied["allowed"], &denied["statement"]),
        (&json!(false), &policy["statements"][1])
    );
    let missing = ask(test("publish", "v1/sensor-8/up/x")).await;
    assert_eq!(
        (&missing["allowed"], &missing["nearest"]),
        (&json!(false), &policy["statements"][0])
    );
    let connect = ask(json!({"credential": "sensor-7", "action": "connect"})).await;
    assert_eq!(connect["allowed"], false);

    rig.put(
        &format!("{TENANT}/policies/main"),
        &rules("{username}/{client_id}"),
    )
    .expect(201)
    .await;
    let mut shared =
        json!({"policy_name": "main", "username": "a", "client_id": "b", "action": "publish"});
    shared["topic"] = "a/b".into();
    assert_eq!(ask(shared.clone()).await["allowed"], true);

    let mut unsaved = test("publish", "other/sensor-7");
    unsaved["policy"] = rules("other/{username}");
    assert_eq!(ask(unsaved).await["allowed"], true);
    shared["policy"] = rules("a");
    let both = rig.post(&format!("{TENANT}/policies/test"), &shared);
    both.refused(422, "validation_failed").await;
}

#[tokio::test]
async fn a_tenant_is_deleted_with_a_policy_that_is_in_use() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    rig.put(&format!("{TENANT}/policies/main"), &rules("a"))
        .expect(201)
        .await;
    let body = json!({"username": "a", "policy_name": "main", "password": "long enough"});
    rig.post(&format!("{TENANT}/credentials"), &body)
        .expect(201)
        .await;
    rig.delete(TENANT).expect(204).await;
}

/// An authority, and a certificate that it issued for a common name.
pub(crate) fn authority(code: &str) -> (String, String) {
    authority_until(code, 4_000)
}

/// The same for an authority that expires at the beginning of a year.
fn authority_until(code: &str, year: i32) -> (String, String) {
    let key = rcgen::KeyPair::generate().unwrap();
    let mut params = rcgen::CertificateParams::default();
    params.not_after = rcgen::date_time_ymd(year, 1, 1);
    params.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
    let own = params.self_signed(&key).unwrap();
    let issuer = rcgen::Issuer::new(params, key);
    let mut issued = rcgen::CertificateParams::default();
    issued.distinguished_name = rcgen::DistinguishedName::new();
    issued
        .distinguished_name
        .push(rcgen::DnType::CommonName, code);
    let device = rcgen::KeyPair::generate().unwrap();
    let issued = issued.signed_by(&device, &issuer).unwrap();
    (own.pem(), issued.pem())
}

#[tokio::test]
async fn a_resource_may_have_the_name_of_an_action() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let policy = format!("{TENANT}/policies/test");
    rig.put(&policy, &rules("up/#")).expect(201).await;
    let question =
        json!({"policy_name": "test", "username": "a", "action": "publish", "topic": "up/1"});
    let decision = rig.post(&policy, &question).expect(200).await;
    assert_eq!(decision.json()["allowed"], true);

    let credentials = format!("{TENANT}/credentials");
    let credential = json!({"username": "import", "everything": true});
    rig.post(&credentials, &credential).expect(201).await;

    let authority = format!("{TENANT}/certificate-authorities/verification-code");
    let code = rig.post(&authority, &json!({})).expect(200).await;
    let (own, issued) = self::authority(&code.field("/code"));
    let body = json!({"certificate": own, "verification": issued, "everything": true});
    rig.put(&authority, &body).expect(201).await;

    for path in [policy, format!("{credentials}/import"), authority] {
        rig.get(&path).expect(200).await;
        let deleting = rig.delete(&format!("{path}?wait=applied"));
        deleting.expect(204).await;
        rig.get(&path).refused(404, "not_found").await;
    }
}

#[tokio::test]
async fn an_authority_is_taken_from_its_owner_only() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    rig.tenant("other").await;
    let authorities = format!("{TENANT}/certificate-authorities");
    let ask = format!("{authorities}/verification-code");
    let code = rig.post(&ask, &json!({})).expect(200).await.field("/code");
    let path = format!("{authorities}/main");
    let (own, issued) = authority(&code);
    let (_, of_another) = authority(&code);
    let (_, without_code) = authority("sensor-7");
    for verification in [
        Value::Null,
        json!(of_another),
        json!(without_code),
        json!(own),
    ] {
        let body = json!({"certificate": own, "verification": verification});
        let refused = rig.put(&path, &body).refused(422, "validation_failed");
        let code = refused.await.field("/errors/0/code");
        assert_eq!(code, "possession_not_proven");
    }
    let body = json!({"certificate": own, "verification": issued});
    let elsewhere = path.replace("acme", "other");
    let refused = rig.put(&elsewhere, &body);
    refused.refused(422, "validation_failed").await;
    let created = rig.put(&path, &body).expect(201).await;
    assert_eq!(created.field("/username_from"), "common_name");
    let changed = json!({"certificate": own, "username_from": "uri"});
    rig.put(&path, &changed).expect(200).await;
    let refused = rig.put(&path, &json!({"certificate": issued}));
    let refused = refused.refused(422, "validation_failed").await;
    assert_eq!(refused.field("/errors/0/code"), "invalid_authority");

    let device = json!({"username": "sensor-7", "certificates": [without_code]});
    let created = rig.post(&format!("{TENANT}/credentials"), &device);
    let fingerprint = created
        .expect(201)
        .await
        .field("/certificates/0/fingerprint");
    assert_eq!(fingerprint.len(), 64);
}

#[tokio::test]
async fn joined_certificates_work_and_an_expired_authority_is_named() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let ask = format!("{TENANT}/certificate-authorities/verification-code");
    let code = rig.post(&ask, &json!({})).expect(200).await.field("/code");
    let path = format!("{TENANT}/certificate-authorities/main");

    let (expired, issued) = authority_until(&code, 2_021);
    let body = json!({"certificate": expired, "verification": issued});
    let refused = rig.put(&path, &body).refused(422, "validation_failed");
    let detail = refused.await.field("/errors/0/detail");
    assert!(
        detail.contains("expired on Jan  1 00:00:00 2021"),
        "{detail}"
    );

    // The authority that issued the verification certificate is registered, in a form that released nodes read.
    let ((own, issued), (other, _)) = (authority(&code), authority(&code));
    let joined = format!("\u{feff}{}{own}", other.trim());
    let body = json!({"certificate": joined, "verification": issued});
    let created = rig.put(&path, &body).expect(201).await;
    assert_eq!(created.field("/certificate"), own);
    let again = json!({"certificate": joined, "username_from": "uri"});
    let changed = rig.put(&path, &again).expect(200).await;
    assert_eq!(changed.field("/certificate"), own);

    let device = json!({"username": "sensor", "certificates": [format!("{}{issued}", own.trim())]});
    let created = rig.post(&format!("{TENANT}/credentials"), &device);
    created.expect(201).await;
    let same = json!({"username": "other", "certificates": [issued]});
    let refused = rig.post(&format!("{TENANT}/credentials"), &same);
    refused.refused(409, "certificate_taken").await;
}

#[tokio::test]
async fn the_keys_of_a_token_issuer_are_checked_and_secret_ones_not_shown() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let path = format!("{TENANT}/token-issuers/main");
    let secret = "c2VjcmV0LXNlY3JldC1zZWNyZXQtc2VjcmV0LXNlY3JldC0";
    let keys = json!({"keys": [{"kty": "oct", "kid": "a", "k": secret}]});
    let body = json!({"issuer": "shop", "keys": keys, "algorithms": ["HS256"]});
    let created = rig.put(&path, &body).expect(201).await;
    assert_eq!(created.field("/keys/keys/0/kid"), "a");
    assert!(!created.text.contains(secret));
    // An update would keep the keys and the algorithms.
    let path = format!("{TENANT}/token-issuers/new");
    let with = |member: &str, value: Value| {
        let mut body = json!({"issuer": "shop", "keys_url": "https://login.example.com/keys"});
        body[member] = value;
        body
    };
    for (body, pointer, code) in [
        (json!({"issuer": "shop"}), "/keys", "missing"),
        (
            json!({"issuer": "shop", "keys": keys}),
            "/keys",
            "invalid_keys",
        ),
        (with("keys", keys.clone()), "/keys_url", "one_of_two"),
        (
            with("keys_url", json!("http://x")),
            "/keys_url",
            "url_forbidden",
        ),
        (with("issuer", json!(" ")), "/issuer", "empty"),
        (
            with("algorithms", json!(["none"])),
            "/algorithms/0",
            "unknown_value",
        ),
        (
            with("algorithms", json!(["HS256"])),
            "/algorithms",
            "algorithm_forbidden",
        ),
    ] {
        let refused = rig.put(&path, &body);
        let refused = refused.refused(422, "validation_failed").await;
        assert_eq!(refused.field("/errors/0/pointer"), pointer);
        assert_eq!(refused.field("/errors/0/code"), code);
    }
    let body = with("policy", rules("up/{username}"));
    let created = rig.put(&path, &body).expect(201).await;
    assert_eq!(created.json()["algorithms"], json!(["RS256", "ES256"]));
    assert_eq!(created.field("/username_claim"), "sub");
}
