//! Passwords, client certificates and imports, beside generated secrets.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use reqwest::Method;
use serde_json::{Value, json};
use tessera_login_methods::password::password_matches;
use tessera_store::{CredentialNew, CredentialToImport, Store, StoreOptions, View};
use tessera_tenancy::{
    ChangeBody, CredentialId, CredentialRecord, DeviceUsername, Frame, Policy, PrincipalId,
    TenantId,
};

use crate::push::Node;
use crate::rig::{Rig, TestResponse};

const PATH: &str = "/v1/tenants/acme/credentials";
const BCRYPT: &str = "$2b$10$N9qo8uLOickgx2ZMRZoMyeIjZAgcfl7p92ldGxad68LJZdL17lhWy";

fn told(body: ChangeBody) -> CredentialRecord {
    match body {
        ChangeBody::Credential { record, .. } => record,
        other => panic!("a credential is told whole, not {other:?}"),
    }
}

fn count(answer: &TestResponse, member: &str) -> usize {
    answer.json()[member].as_array().unwrap().len()
}

#[tokio::test]
async fn a_chosen_password_is_hashed_and_ends_the_former_one() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let mut node = Node::open(&rig, 7, None, 0).await;
    node.snapshot().await;
    let body = json!({"username": "sensor", "password": "first password"});
    let created = rig.post(PATH, &body).expect(201).await;
    assert_eq!(created.field("/passwords/0/method"), "argon2id");
    assert_eq!(count(&created, "secrets"), 0, "it has a password already");
    assert!(created.json().get("secret").is_none());
    let record = told(node.change().await.body);
    assert!(password_matches(&record.passwords[0], b"first password"));

    let path = format!("{PATH}/sensor");
    let second = json!({"password": "second password"});
    let changed = rig.patch(&path, &second).expect(200).await;
    assert_eq!(count(&changed, "passwords"), 1);
    let record = told(node.change().await.body);
    assert!(password_matches(&record.passwords[0], b"second password"));
    assert_eq!(record.passwords.len(), 1);
    let repeated = rig.patch(&path, &second).expect(200).await;
    assert_eq!(
        repeated.header("etag"),
        changed.header("etag"),
        "it was set already"
    );

    let third = rig
        .patch(&path, &json!({"password_hash": BCRYPT}))
        .expect(200)
        .await;
    assert_eq!(third.field("/passwords/0/method"), "2b");
    let record = told(node.change().await.body);
    assert_eq!(record.passwords, [BCRYPT.parse().unwrap()]);
    // Version 0.5.0 kept the former one too. Setting the newest again ends it.
    let former = "insert into credential_passwords (tenant_id, credential_id, hash, generation)
        select tenant_id, credential_id, replace(hash, '$10$', '$11$'), generation - 1 from credential_passwords";
    rig.execute(former).await;
    let again = rig.patch(&path, &json!({"password_hash": BCRYPT}));
    assert_eq!(count(&again.expect(200).await, "passwords"), 1);
    assert_eq!(told(node.change().await.body), record);
    let ended = rig
        .patch(&path, &json!({"password": null}))
        .expect(200)
        .await;
    assert_eq!(count(&ended, "passwords"), 0);
    let mut owner = rig.database.owner().await;
    let rows: Vec<String> = sqlx::query_scalar("select c::text from config_changes c")
        .fetch_all(&mut owner)
        .await
        .unwrap();
    assert!(
        rows.iter().all(|row| !row.contains("password\"")),
        "none is stored in plain text"
    );
}

#[tokio::test]
async fn wrong_logins_are_refused_without_repeating_them() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let fingerprint = "ab".repeat(32);
    for (member, value, pointer, code) in [
        ("password", json!("hunter2"), "/password", "too_short"),
        (
            "password_hash",
            json!("$1$hunter2"),
            "/password_hash",
            "invalid_password_hash",
        ),
        (
            "certificates",
            json!(["hunter2"]),
            "/certificates/0",
            "invalid_certificate",
        ),
        (
            "certificates",
            json!(vec![fingerprint; 3]),
            "/certificates",
            "too_many_certificates",
        ),
        (
            "policy_name",
            json!("none"),
            "/policy_name",
            "unknown_policy",
        ),
        (
            "secret_form",
            json!("tiny"),
            "/secret_form",
            "unknown_value",
        ),
    ] {
        let mut body = json!({"username": "sensor"});
        body[member] = value;
        let refused = rig
            .post(PATH, &body)
            .refused(422, "validation_failed")
            .await;
        assert_eq!(refused.field("/errors/0/pointer"), pointer);
        assert_eq!(refused.field("/errors/0/code"), code);
        assert!(!refused.text.contains("hunter2"), "{}", refused.text);
    }
    let both = json!({"username": "x", "password": "long enough", "password_hash": BCRYPT});
    let refused = rig
        .post(PATH, &both)
        .refused(422, "validation_failed")
        .await;
    assert_eq!(refused.field("/errors/0/code"), "one_of_two");
}

#[tokio::test]
async fn a_certificate_belongs_to_one_credential() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let (one, other) = ("ab".repeat(32), "cd".repeat(32));
    let body = json!({"username": "a", "certificates": [one]});
    let created = rig.post(PATH, &body).expect(201).await;
    assert_eq!(created.field("/certificates/0/fingerprint"), one);
    let taken = json!({"username": "b", "certificates": [other, one]});
    rig.post(PATH, &taken)
        .refused(409, "certificate_taken")
        .await;
    rig.get(&format!("{PATH}/b"))
        .refused(404, "not_found")
        .await;
    let change = json!({"certificates": [other]});
    let changed = rig.patch(&format!("{PATH}/a"), &change).expect(200).await;
    assert_eq!(changed.field("/certificates/0/fingerprint"), other);
    let body = json!({"username": "b", "certificates": [one], "secret": true});
    let created = rig.post(PATH, &body).expect(201).await;
    assert_eq!(count(&created, "secrets"), 1, "it was asked for");
    let ended = rig
        .patch(&format!("{PATH}/b"), &json!({"secret": false}))
        .expect(200)
        .await;
    assert_eq!(count(&ended, "secrets"), 0);
}

#[tokio::test]
async fn small_devices_get_short_secrets() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let body = json!({"username": "tiny", "secret_form": "short"});
    let created = rig.post(PATH, &body).expect(201).await;
    assert_eq!(created.field("/secret").len(), 32);
    let rotate = format!("{PATH}/tiny/rotate");
    let rotated = rig
        .post(&format!("{rotate}?secret_form=short"), &json!({}))
        .expect(200)
        .await;
    assert_eq!(rotated.field("/secret").len(), 32);
    assert_eq!(
        rig.post(&rotate, &json!({}))
            .expect(200)
            .await
            .field("/secret")
            .len(),
        62
    );
}

#[tokio::test]
async fn an_import_tells_what_became_of_each() {
    let rig = Rig::start().await;
    let tenant = rig.tenant("acme").await;
    rig.post(PATH, &json!({"username": "known"}))
        .expect(201)
        .await;
    let policy =
        json!({"statements": [{"effect": "allow", "actions": ["publish"], "topics": ["a"]}]});
    rig.put("/v1/tenants/acme/policies/device", &policy)
        .expect(201)
        .await;
    let one = |username: &str| json!({"username": username, "password_hash": BCRYPT, "policy_name": "device"});
    let with = |username: &str, member: &str, value: Value| {
        let mut one = one(username);
        one[member] = value;
        one
    };
    let credentials = json!({"credentials": [
        one("first"), one("known"), one("a\nb"), with("x", "password_hash", json!("plain")),
        with("y", "policy_name", json!("none")), with("z", "policy_name", json!("device")), one("first"),
    ]});
    let path = format!("{PATH}/import");
    let call = rig.call(Method::POST, &path).by(&tenant.admin);
    let done = call.json(&credentials).expect(200).await.json();
    assert_eq!(done["created"], 2);
    let codes = done["results"].as_array().unwrap().iter();
    let codes: Vec<&str> = codes
        .map(|result| result["errors"][0]["code"].as_str().unwrap_or("created"))
        .collect();
    let expected = [
        "created",
        "taken",
        "invalid_character",
        "invalid_password_hash",
        "unknown_policy",
    ];
    assert_eq!(codes, [&expected[..], &["created", "taken"]].concat());
    let created = rig.get(&format!("{PATH}/z")).expect(200).await;
    assert_eq!(
        (created.field("/policy_name"), &created.json()["policy"]),
        ("device".into(), &policy)
    );
    for wrong in [json!([]), json!(vec![one("a"); 1_001])] {
        let body = json!({"credentials": wrong});
        let refused = rig
            .post(&path, &body)
            .refused(422, "validation_failed")
            .await;
        assert_eq!(refused.field("/errors/0/code"), "invalid_count");
    }
}

#[tokio::test]
async fn an_import_takes_credentials_with_only_certificates_or_without_any_secret() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let [known, first, second] = ["aa", "bb", "cc"].map(|byte| byte.repeat(32));
    let stored = json!({"username": "known", "certificates": [known]});
    rig.post(PATH, &stored).expect(201).await;
    let mut node = Node::open(&rig, 7, None, 0).await;
    node.snapshot().await;
    let body = json!({"credentials": [
        {"username": "a", "certificates": [first, second]}, {"username": "b", "certificates": [second]},
        {"username": "c", "certificates": [known]}, stored, {"username": "d", "certificates": ["none"]},
        {"username": "b"}, {"username": "e", "password_hash": BCRYPT},
    ]});
    let done = rig.post(&format!("{PATH}/import"), &body).expect(200).await;
    assert_eq!(done.number("/created"), 3);
    for (at, code) in [
        (1, "certificate_taken"),
        (2, "certificate_taken"),
        (3, "taken"),
    ] {
        assert_eq!(done.field(&format!("/results/{at}/errors/0/code")), code);
    }
    assert_eq!(done.field("/results/4/errors/0/pointer"), "/certificates/0");
    for (name, certificates, passwords) in [("a", 2, 0), ("b", 0, 0), ("e", 0, 1)] {
        let shown = rig.get(&format!("{PATH}/{name}")).expect(200).await;
        let counts = ["certificates", "passwords", "secrets"].map(|member| count(&shown, member));
        assert_eq!(counts, [certificates, passwords, 0], "{name}");
    }
    let pushed = loop {
        if let Frame::Changes { mut changes, .. } = node.frame().await {
            break told(changes.remove(0).body);
        }
    };
    assert_eq!(json!(pushed.certificates), json!([first, second]));
}

#[tokio::test]
async fn an_imported_credential_is_pushed_as_it_is_stored_and_counts_for_the_quota() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let mut node = Node::open(&rig, 7, None, 0).await;
    let (before, _) = node.snapshot().await;
    let policy =
        json!({"statements": [{"effect": "allow", "actions": ["publish"], "topics": ["a"]}]});
    let one = |name: &str| json!({"username": name, "password_hash": BCRYPT, "policy": policy});
    let (path, body) = (
        format!("{PATH}/import"),
        json!({"credentials": [one("b"), one("b"), one("a")]}),
    );
    let done = rig.post(&path, &body).expect(200).await;
    assert_eq!(
        done.header("tessera-config-revision"),
        (before.0 + 2).to_string()
    );
    let pushed = loop {
        if let Frame::Changes { changes, .. } = node.frame().await {
            break changes;
        }
    };
    let (_, stored) = Node::open(&rig, 8, None, 0).await.snapshot().await;
    assert_eq!(pushed.len(), 2);
    for (change, name) in pushed.iter().zip(["b", "a"]) {
        assert!(
            stored.iter().any(|entry| entry.body == change.body),
            "{name}"
        );
        let shown = rig.get(&format!("{PATH}/{name}")).expect(200).await;
        assert_eq!(shown.number("/config_revision"), change.revision.0);
    }
    let too_many: Vec<Value> = (0..999).map(|at| one(&format!("u{at}"))).collect();
    let body = json!({"credentials": too_many});
    rig.post(&path, &body).refused(403, "quota_exceeded").await;
    assert_eq!(count(&rig.get(PATH).expect(200).await, "data"), 2);
}

/// With the plans of before, each imported password would scan all credentials, and the statement would time out.
#[tokio::test]
async fn an_import_does_not_use_plans_that_were_made_for_few_credentials() {
    let rig = Rig::start().await;
    let tenant: TenantId = rig.tenant("acme").await.id.parse().unwrap();
    let mut owner = rig.database.owner().await;
    let small = "alter table credentials set (autovacuum_enabled = false); analyze credentials";
    sqlx::raw_sql(small).execute(&mut owner).await.unwrap();
    let options = StoreOptions {
        url: rig.database.url(),
        connections_max: 1,
        timeout: Duration::from_secs(60),
        server_key: Rig::server_key(),
    };
    let store = Store::open(options).await.unwrap();
    let name = |number: u32| format!("u{number}").parse::<DeviceUsername>().unwrap();
    let mut tx = store.begin(View::Tenant(tenant)).await.unwrap();
    // PostgreSQL keeps a plan from the sixth time on.
    for number in 0..10 {
        let new = CredentialNew {
            id: CredentialId::new([0; 6], &name(number)),
            username: name(number),
            policy: Policy::AllowAll,
            secret: None,
            password: BCRYPT.parse().ok(),
            certificates: Vec::new(),
            labels: BTreeMap::new(),
        };
        tx.create_credential(tenant, &new).await.unwrap();
    }
    tx.commit().await.unwrap();
    let grow = "insert into credentials (tenant_id, credential_id, username)
        select tenant_id, '\\x0000000000000000'::bytea || int8send(n), 'f' || n from tenants, generate_series(1, 40000) n";
    sqlx::raw_sql(grow).execute(&mut owner).await.unwrap();
    let to_import = |number| CredentialToImport {
        id: CredentialId::new([1; 6], &name(number)),
        username: name(number),
        policy: Policy::AllowAll,
        password: BCRYPT.parse().ok(),
        certificates: Vec::new(),
        labels: BTreeMap::new(),
    };
    let all: Vec<_> = (0..1_000).map(to_import).collect();
    let all: Vec<_> = all.iter().collect();
    let mut tx = store.begin(View::Tenant(tenant)).await.unwrap();
    assert_eq!(tx.import_credentials(tenant, &all).await.unwrap().len(), 10);
}

/// 100,000 users take a hundred requests: minutes, not hours.
#[tokio::test]
async fn a_thousand_credentials_are_imported_at_once() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let one = |at| json!({"username": format!("sensor-{at}"), "password_hash": BCRYPT});
    let credentials: Vec<Value> = (0..1_000).map(one).collect();
    let started = Instant::now();
    let body = json!({"credentials": credentials});
    let done = rig.post(&format!("{PATH}/import"), &body).expect(200).await;
    println!("1,000 credentials in {:?}", started.elapsed());
    assert_eq!(done.number("/created"), 1_000);
    let mut node = Node::open(&rig, 7, None, 0).await;
    let (_, entries) = node.snapshot().await;
    let is_imported = |body: &ChangeBody| match body {
        ChangeBody::Credential { record, .. } => record.passwords[0].as_str() == BCRYPT,
        _ => false,
    };
    let imported = entries.iter().filter(|entry| is_imported(&entry.body));
    assert_eq!(imported.count(), 1_000);
}

#[tokio::test]
async fn a_hash_with_any_salt_position_is_accepted() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    rig.post(PATH, &json!({"username": "a"})).expect(201).await;
    let hash = "$salted-md5$p=any$cGVwcGVyMTI$QY2f1rcHounNziyVE2XWIg";
    let new = |name: &str| json!({"username": name, "password_hash": hash});
    let (one, import) = (format!("{PATH}/a"), format!("{PATH}/import"));
    rig.post(PATH, &new("b")).expect(201).await;
    let patch = rig.patch(&one, &json!({"password_hash": hash}));
    patch.expect(200).await;
    let importing = rig.post(&import, &json!({"credentials": [new("c")]}));
    importing.expect(200).await;
}

#[tokio::test]
async fn user_names_that_others_chose_are_accepted() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let mut node = Node::open(&rig, 7, None, 0).await;
    node.snapshot().await;
    let import_path = format!("{PATH}/import");
    let import = json!({"credentials": [{"username": "living room", "password_hash": BCRYPT}]});
    let long = "\u{1f600}".repeat(256);
    let names = [
        "auth0|5f7c",
        "jane+iot@example.com",
        "site/1?a=%2F#",
        "küche",
        &long,
    ];
    for name in names {
        let created = rig.post(PATH, &json!({"username": name})).expect(201).await;
        let record = told(node.change().await.body);
        assert_eq!(record.username.as_str(), name);
        let id: CredentialId = created.field("/id").parse().unwrap();
        assert!(PrincipalId::from(id).has_username(&record.username));
        let encoded: Vec<_> = name.bytes().map(|byte| format!("%{byte:02X}")).collect();
        let read = rig
            .get(&format!("{PATH}/{}", encoded.concat()))
            .expect(200)
            .await;
        assert_eq!(read.field("/id"), created.field("/id"));
    }
    let imported = rig.post(&import_path, &import).expect(200).await;
    assert_eq!(imported.json()["created"], 1);
}
