//! Credentials and their secrets.

use serde_json::{Value, json};
use tessera_tenancy::{CredentialUse, GeneratedSecret, Report, SecretKind};

use crate::deletions::report;
use crate::rig::Rig;

const PATH: &str = "/v1/tenants/acme/credentials";

#[tokio::test]
async fn a_secret_is_shown_once_and_never_stored() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let created = rig
        .post(PATH, &json!({"username": "sensor-7"}))
        .expect(201)
        .await;
    assert_eq!(created.field("/mqtt_username"), "acme.sensor-7");
    let secret = created.field("/secret");
    let parsed = GeneratedSecret::parse(SecretKind::Device, &secret).unwrap();
    assert_eq!(
        created.field("/secrets/0/key_id"),
        parsed.key_id().to_string()
    );
    for path in [PATH.to_owned(), format!("{PATH}/sensor-7")] {
        let answer = rig.get(&path).expect(200).await;
        assert!(!answer.text.contains(&secret));
        assert!(!answer.text.contains("digest"));
    }
    let mut owner = rig.database.owner().await;
    let dump: Vec<String> = sqlx::query_scalar(
        "select c::text from credential_secrets c union all select c::text from config_changes c",
    )
    .fetch_all(&mut owner)
    .await
    .unwrap();
    assert!(!dump.is_empty() && dump.iter().all(|row| !row.contains(&secret)));
}

#[tokio::test]
async fn rotation_keeps_the_secret_before_and_ends_the_one_before_that() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let created = rig
        .post(PATH, &json!({"username": "sensor"}))
        .expect(201)
        .await;
    let rotate = format!("{PATH}/{}/rotate", created.field("/id"));
    let key_id = |answer: &crate::rig::TestResponse, at: usize| {
        answer.field(&format!("/secrets/{at}/key_id"))
    };
    let second = rig.post(&rotate, &json!({})).expect(200).await;
    assert_eq!(key_id(&second, 1), key_id(&created, 0));
    assert_eq!(
        second.field("/id"),
        created.field("/id"),
        "its principal stays"
    );
    assert_ne!(second.header("etag"), created.header("etag"));
    let third = rig.post(&rotate, &json!({})).expect(200).await;
    assert_eq!(key_id(&third, 1), key_id(&second, 0));
    assert_eq!(third.json()["secrets"].as_array().unwrap().len(), 2);
    assert_ne!(third.field("/secret"), second.field("/secret"));
    assert_eq!(
        third.number("/config_revision"),
        created.number("/config_revision") + 2
    );
}

#[tokio::test]
async fn either_secret_is_revoked_alone() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let other = rig
        .post(PATH, &json!({"username": "other"}))
        .expect(201)
        .await;
    let foreign = other.field("/secrets/0/key_id");
    for (name, first, second) in [("newer", 0, 1), ("older", 1, 0)] {
        rig.post(PATH, &json!({"username": name})).expect(201).await;
        let path = format!("{PATH}/{name}");
        let both = rig
            .post(&format!("{path}/rotate"), &json!({}))
            .expect(200)
            .await;
        let key_id = |at: usize| both.field(&format!("/secrets/{at}/key_id"));
        let revoke = |key_id: &str| rig.delete(&format!("{path}/secrets/{key_id}"));
        revoke(&key_id(first)).expect(204).await;
        let left = rig.get(&path).expect(200).await;
        assert_eq!(
            left.json()["secrets"],
            json!([both.json()["secrets"][second]])
        );
        assert_eq!(
            left.number("/config_revision"),
            both.number("/config_revision") + 1,
            "nodes are told"
        );
        for unknown in [key_id(first).as_str(), foreign.as_str(), "x"] {
            revoke(unknown).refused(404, "not_found").await;
        }
        revoke(&key_id(second))
            .header("if-match", both.header("etag"))
            .expect(412)
            .await;
        let by_query = format!(
            "/v1/tenants/acme/credential/secret?username={name}&key_id={}",
            key_id(second)
        );
        rig.delete(&by_query).expect(204).await;
        assert_eq!(
            rig.get(&path).expect(200).await.json()["secrets"],
            json!([])
        );
    }
}

#[tokio::test]
async fn user_names_are_unique_in_their_tenant_only() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    rig.tenant("other").await;
    let body = json!({"username": "sensor"});
    rig.post(PATH, &body).expect(201).await;
    rig.post(PATH, &body).refused(409, "username_taken").await;
    rig.post("/v1/tenants/other/credentials", &body)
        .expect(201)
        .await;
    rig.delete(&format!("{PATH}/sensor")).expect(204).await;
    rig.delete(&format!("{PATH}/sensor"))
        .refused(404, "not_found")
        .await;
    rig.post(PATH, &body).expect(201).await;
}

#[tokio::test]
async fn a_tenants_administrator_manages_its_credentials() {
    let rig = Rig::start().await;
    let tenant = rig.tenant("acme").await;
    let own = |method| rig.call(method, PATH).by(&tenant.admin);
    own(reqwest::Method::POST)
        .json(&json!({"username": "a:b@c~d.e_f-g"}))
        .expect(201)
        .await;
    let listed = own(reqwest::Method::GET).expect(200).await;
    assert_eq!(listed.field("/data/0/username"), "a:b@c~d.e_f-g");
    let path = format!("{PATH}/a:b@c~d.e_f-g");
    rig.call(reqwest::Method::GET, &path)
        .by(&tenant.viewer)
        .expect(200)
        .await;
}

#[tokio::test]
async fn a_user_name_may_be_given_in_the_query() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let path = "/v1/tenants/acme/credential";
    // The first is also the name of a route.
    for (username, encoded) in [("import", "import"), ("../a+b c", "../a%2Bb+c")] {
        rig.post(
            "/v1/tenants/acme/credentials",
            &json!({"username": username}),
        )
        .expect(201)
        .await;
        let named = format!("{path}?username={encoded}");
        assert_eq!(
            rig.get(&named).expect(200).await.field("/username"),
            username
        );
        let rotate = format!("{path}/rotate?secret_form=short&username={encoded}");
        assert_eq!(
            rig.post(&rotate, &json!({}))
                .expect(200)
                .await
                .field("/secret")
                .len(),
            32
        );
        let changed = rig
            .patch(&named, &json!({"secret": false}))
            .expect(200)
            .await;
        assert_eq!(changed.json()["secrets"], json!([]));
        rig.delete(&format!("{named}&purge=messages"))
            .expect(204)
            .await;
        rig.get(&named).refused(404, "not_found").await;
    }
}

#[tokio::test]
async fn labels_are_merged_and_nodes_are_told_of_each_change() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let body = json!({"username": "pump", "labels": {"site": "north", "model": "x1"}});
    let created = rig.post(PATH, &body).expect(201).await;
    assert_eq!(created.json()["labels"], body["labels"]);
    let (path, mut etag) = (format!("{PATH}/pump"), created.header("etag").to_owned());
    let merged = json!({"site": "north", "stage": "live"});
    let mut told = created.field("/config_revision");
    for (patch, expected, is_change) in [
        (
            json!({"labels": {"model": null, "stage": "live"}}),
            &merged,
            true,
        ),
        (json!({"labels": {"stage": "live"}}), &merged, false),
        (json!({}), &merged, false),
        (json!({"labels": null}), &json!({}), true),
    ] {
        let changed = rig.patch(&path, &patch).expect(200).await;
        assert_eq!(&changed.json()["labels"], expected, "{patch}");
        assert_eq!(changed.header("etag") != etag, is_change, "{patch}");
        let former = std::mem::replace(&mut told, changed.field("/config_revision"));
        assert_eq!(told != former, is_change, "{patch}");
        changed.header("etag").clone_into(&mut etag);
    }

    let labels = |count, len| -> Value {
        let label = |number| (format!("l{number}"), "x".repeat(len));
        (0..count).map(label).collect()
    };
    for (labels, pointer, code) in [
        (json!({"Site": "a"}), "/labels/Site", "invalid_label_key"),
        (json!({"site": "\0"}), "/labels/site", "invisible_character"),
        (labels(33, 1), "/labels", "too_many_labels"),
        (labels(9, 256), "/labels", "too_long"),
    ] {
        let hash = "$2b$10$N9qo8uLOickgx2ZMRZoMyeIjZAgcfl7p92ldGxad68LJZdL17lhWy";
        let new = json!({"username": "new", "password_hash": hash, "labels": labels});
        let import = json!({"credentials": [new]});
        let import = rig.post(&format!("{PATH}/import"), &import).expect(200);
        let patch = rig.patch(&path, &json!({"labels": labels})).expect(422);
        for refusal in [
            rig.post(PATH, &new).expect(422).await.json(),
            patch.await.json(),
            import.await.json()["results"][0].clone(),
        ] {
            let error = &refusal["errors"][0];
            assert_eq!([&error["pointer"], &error["code"]], [pointer, code]);
        }
    }
}

#[tokio::test]
async fn a_last_use_advances_by_the_hour_and_changes_nothing_else() {
    const HOUR_MS: u64 = 3_600_000;
    /// 2020-01-01, 00:00 UTC.
    const START_MS: u64 = 1_577_836_800_000;
    let rig = Rig::start().await;
    let (acme, other) = (rig.tenant("acme").await, rig.tenant("other").await);
    let created = rig
        .post(PATH, &json!({"username": "pump"}))
        .expect(201)
        .await;
    let mut owner = rig.database.owner().await;
    let age = sqlx::query("update credentials set created_at = '2020-01-01 00:00Z'");
    age.execute(&mut owner).await.unwrap();
    let path = format!("{PATH}/pump");
    let mut expected = rig.get(&path).expect(200).await.json();
    let head = rig.get("/v1/platform/config-revisions").expect(200).await;
    let mut number = 0;
    let mut use_at = async |tenant: &str, at_ms| {
        let uses = vec![CredentialUse {
            tenant: tenant.parse().unwrap(),
            credential: created.field("/id").parse().unwrap(),
            at_ms,
        }];
        number += 1;
        report(&rig, 1, number, Report::CredentialUses { uses }).await;
        rig.get(&path).expect(200).await
    };
    for (tenant, at_ms, last_used_at) in [
        (&other.id, START_MS, None),
        (&acme.id, 0, Some("2020-01-01T00:00:00Z")),
        (
            &acme.id,
            START_MS + HOUR_MS - 1,
            Some("2020-01-01T00:00:00Z"),
        ),
        (&acme.id, START_MS + HOUR_MS, Some("2020-01-01T01:00:00Z")),
        (&acme.id, START_MS, Some("2020-01-01T01:00:00Z")),
    ] {
        let shown = use_at(tenant, at_ms).await;
        expected["last_used_at"] = json!(last_used_at);
        assert_eq!(shown.json(), expected, "{at_ms}");
        assert_eq!(shown.header("etag"), created.header("etag"));
    }
    use_at(&acme.id, u64::MAX).await;
    let is_now = "select last_used_at between updated_at and now() from credentials";
    let is_now: bool = sqlx::query_scalar(is_now)
        .fetch_one(&mut owner)
        .await
        .unwrap();
    assert!(
        is_now,
        "a node with a wrong clock sets no time in the future"
    );
    let after = rig.get("/v1/platform/config-revisions").expect(200).await;
    assert_eq!(after.json(), head.json());
}
