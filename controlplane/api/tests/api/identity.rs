//! A name may come again; what was said of its former holder does not hold for the new one.

use reqwest::Method;
use serde_json::json;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use crate::rig::Rig;

#[tokio::test]
async fn an_etag_does_not_fit_a_successor_of_the_same_name() {
    let rig = Rig::start().await;
    let quotas = "/v1/platform/tenants/acme/quotas";
    let credential = "/v1/tenants/acme/credentials/sensor";
    let mut tags = Vec::new();
    for _ in 0..2 {
        rig.tenant("acme").await;
        let body = json!({"username": "sensor"});
        rig.post("/v1/tenants/acme/credentials", &body)
            .expect(201)
            .await;
        for path in ["/v1/tenants/acme", quotas, credential] {
            let read = rig.get(path).expect(200).await;
            tags.push(read.header("etag").to_owned());
        }
        if tags.len() == 3 {
            rig.delete("/v1/tenants/acme").expect(204).await;
        }
    }
    let (former, present) = tags.split_at(3);
    for (tags, status) in [(former, 412), (present, 200)] {
        let labels = json!({"labels": {"env": "prod"}});
        let limit = json!({"quotas": {"connections": {"limit": 7}}});
        for (path, body, tag) in [
            ("/v1/tenants/acme", &labels, &tags[0]),
            (quotas, &limit, &tags[1]),
            (credential, &json!({"policy": null}), &tags[2]),
        ] {
            let patch = rig.patch(path, body).header("if-match", tag);
            patch.expect(status).await;
        }
    }
}

#[tokio::test]
async fn api_keys_are_deleted_only_as_they_were_read() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    for (path, role) in [
        ("/v1/tenants/acme/api-keys", "tenant-viewer"),
        ("/v1/platform/api-keys", "platform-viewer"),
    ] {
        let body = json!({"name": "ci", "role": role});
        let created = rig.post(path, &body).expect(201).await;
        let key = format!("{path}/{}", created.field("/id"));
        let delete = |tag: &str| rig.delete(&key).header("if-match", tag);
        delete("\"r999999\"").refused(412, "stale_revision").await;
        delete(created.header("etag")).expect(204).await;
    }
}

#[tokio::test]
async fn a_deleted_platform_key_stays_dead_when_the_process_starts_again() {
    let mut rig = Rig::start().await;
    let own = rig.get("/v1/whoami").expect(200).await.field("/api_key");
    let path = format!("/v1/platform/api-keys/{own}");
    let refused = rig.delete(&path).refused(409, "last_platform_key").await;
    assert!(refused.field("/detail").contains("last API key"));

    let viewer = json!({"name": "viewer", "role": "platform-viewer"});
    rig.post("/v1/platform/api-keys", &viewer).expect(201).await;
    rig.delete(&path).refused(409, "last_platform_key").await;

    let body = json!({"name": "ops", "role": "platform-admin"});
    let other = rig.post("/v1/platform/api-keys", &body).expect(201).await;
    rig.delete(&path).expect(204).await;
    rig.restart().await;
    rig.get("/v1/whoami").refused(401, "unauthenticated").await;
    let by_other = rig
        .call(Method::GET, "/v1/whoami")
        .by(&other.field("/secret"));
    by_other.expect(200).await;
}

#[tokio::test]
async fn of_two_administrators_that_delete_each_other_one_stays() {
    let rig = Rig::start().await;
    let first = rig.get("/v1/whoami").expect(200).await.field("/api_key");
    let body = json!({"name": "ops", "role": "platform-admin"});
    let second = rig.post("/v1/platform/api-keys", &body).expect(201).await;
    let path = |id: &str| format!("/v1/platform/api-keys/{id}");
    let by_second = rig
        .call(Method::DELETE, &path(&first))
        .by(&second.field("/secret"));
    let (one, other) = tokio::join!(
        rig.delete(&path(&second.field("/id"))).send(),
        by_second.send()
    );
    let deleted = [one.status, other.status].map(|status| status == 204);
    assert_eq!(deleted.iter().filter(|deleted| **deleted).count(), 1);
}

#[tokio::test]
async fn a_new_server_key_locks_nobody_out() {
    let mut rig = Rig::start().await;
    let tenant = rig.tenant("acme").await;
    rig.write_server_key(&format!("{}\n{}\n", "33".repeat(32), "22".repeat(32)));
    rig.restart().await;
    let whoami = rig.call(Method::GET, "/v1/whoami");
    whoami.by(&tenant.admin).expect(200).await;
    rig.tenant("beta").await;
}

#[tokio::test]
async fn an_operator_learns_how_many_secrets_may_need_a_former_server_key() {
    let rig = Rig::start().await;
    let tenant = rig.tenant("acme").await;
    let credentials = format!("/v1/tenants/{}/credentials", tenant.id);
    let sensor = json!({"username": "sensor"});
    rig.post(&credentials, &sensor).expect(201).await;
    let moment = OffsetDateTime::now_utc().format(&Rfc3339).unwrap();
    let path = format!("/v1/platform/older-secrets?created_before={moment}");
    let older = || rig.get(&path);
    // The keys of the rig: one of the platform, two of the tenant.
    let counts = json!({"credential_secrets": 1, "api_keys": 3, "second_factors": 0});
    assert_eq!(older().expect(200).await.json(), counts);

    rig.tenant("beta").await;
    assert_eq!(older().expect(200).await.json(), counts, "those are newer");
    let sensor = format!("{credentials}/sensor");
    for _ in 0..2 {
        let rotate = rig.post(&format!("{sensor}/rotate"), &json!({}));
        rotate.expect(200).await;
    }
    assert_eq!(older().expect(200).await.number("/credential_secrets"), 0);
    let by_tenant = rig.call(Method::GET, &path).by(&tenant.admin);
    by_tenant.refused(403, "forbidden").await;
    let all = rig.get("/v1/platform/older-secrets").expect(200).await;
    assert_eq!(all.number("/api_keys"), 5);
    let no_time = rig.get("/v1/platform/older-secrets?created_before=yesterday");
    no_time.refused(400, "invalid_parameter").await;
}
