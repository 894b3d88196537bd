//! What becomes of copies with restores, conversions and new server keys.

use reqwest::Method;
use serde_json::{Value, json};
use tessera_api_types::worker::Assignment;
use tessera_domain::backup::{CredentialPage, CredentialsAfter, SavedTenant};
use tessera_domain::backup_call::BackupCall;

use super::{MARK, Saas, T, TEMPLATE, all_copies, full, policy, with};
use crate::billing::restores::{self, call, restore_with};
use crate::conversions::convert;
use crate::integrations::body;
use crate::integrations::mock_worker::MockWorker;
use crate::rig::Tenant;

async fn back_up(saas: &Saas, tenant: &Tenant) -> (SavedTenant, [CredentialPage; 1]) {
    let read =
        BackupCall::ReadCredentials(tenant.id.parse().unwrap(), CredentialsAfter::Live(None));
    let page = serde_json::from_value(call(&saas.rig, read).await).unwrap();
    (restores::back_up(&saas.rig, tenant).await, [page])
}

/// Sessions, backlogs and positions in the event log depend on these.
async fn ids(saas: &Saas) -> Vec<String> {
    let mut ids = Vec::new();
    for path in [
        "policies/device",
        "token-issuers/login",
        "event-webhooks/events",
        "integrations/hook",
    ] {
        ids.push(saas.get(&format!("{T}/{path}")).await.field("/id"));
    }
    ids
}

async fn assigned_hook(saas: &Saas) -> Assignment {
    let mut assigned = MockWorker::join(&saas.rig, 1).await.assignments.into_iter();
    assigned.find(|one| one.name.as_str() == "hook").unwrap()
}

#[tokio::test]
async fn a_backup_has_no_target_and_a_restore_takes_the_present_one_from_the_template() {
    let (saas, acme) = Saas::with_tenant().await;
    let (before, hook) = (ids(&saas).await, assigned_hook(&saas).await);
    let (saved, pages) = back_up(&saas, &acme).await;
    let backup = json!([saved, pages]).to_string();
    assert!(
        !backup.contains(MARK) && !backup.contains("whsec_"),
        "{backup}"
    );
    let next = with("/policies/device", policy("b/#"));
    saas.put(TEMPLATE, &next).expect(200).await;
    for is_deleted in [false, true] {
        if is_deleted {
            saas.call(Method::DELETE, T).expect(204).await;
        }
        restore_with(&saas.rig, &saved, &pages).await;
        assert_eq!(
            saas.get(&format!("{TEMPLATE}/status"))
                .await
                .number("/applied"),
            1
        );
        assert_eq!(
            (saas.belongings().await, ids(&saas).await),
            (all_copies(), before.clone())
        );
        assert_eq!(saas.connections_max().await, 5);
        let device = saas.get(&format!("{T}/policies/device")).await;
        assert_eq!(device.field("/statements/0/topics/0"), "b/#");
        let restored = assigned_hook(&saas).await;
        assert_eq!((restored.paused, &restored.target), (false, &hook.target));
        assert_eq!(restored.signing_secret, hook.signing_secret);
    }
}

#[tokio::test]
async fn a_restore_without_its_template_detaches_the_tenant_and_keeps_the_backlogs() {
    let (saas, acme) = Saas::with_tenant().await;
    let hook = assigned_hook(&saas).await.integration;
    let (saved, pages) = back_up(&saas, &acme).await;
    saas.set_template("?force=true", json!(null))
        .expect(200)
        .await;
    saas.rig.organization("rival").await;
    let namesake = saas
        .rig
        .put("/v1/organizations/rival/templates/standard", &full());
    namesake.expect(201).await;
    let owner = json!({"organization": "rival"});
    let moving = saas
        .rig
        .put("/v1/platform/tenants/acme/organization", &owner);
    moving.expect(200).await;

    restore_with(&saas.rig, &saved, &pages).await;
    let get = async |path: &str| saas.rig.get(&format!("{T}{path}")).expect(200).await;
    assert_eq!(get("").await.json()["template"], Value::Null);
    assert_eq!(get("/token-issuers").await.field("/data"), "[]");
    assert_eq!(
        get("/policies/device").await.json()["managed_by"],
        Value::Null
    );
    let paused = get("/integrations/hook").await;
    assert!(paused.json()["paused"] == true && !paused.text.contains(MARK));
    let own = body("http", json!({"headers": {}}));
    saas.rig
        .put(&format!("{T}/integrations/hook"), &own)
        .expect(200)
        .await;
    let resumed = assigned_hook(&saas).await;
    assert_eq!((resumed.integration, resumed.paused), (hook, false));
}

#[tokio::test]
async fn a_restored_tenant_that_cannot_take_its_template_is_tried_again() {
    let (saas, acme) = Saas::with_tenant().await;
    let own = format!("{T}/policies/new");
    saas.put(&own, &policy("own")).expect(201).await;
    let (saved, pages) = back_up(&saas, &acme).await;
    saas.call(Method::DELETE, &own).expect(204).await;
    saas.put(TEMPLATE, &with("/policies/new", policy("b")))
        .expect(200)
        .await;
    let has_ended = "select not exists (select from template_rollouts)";
    saas.until(has_ended).await;

    restore_with(&saas.rig, &saved, &pages).await;
    assert_eq!(saas.settled().await["failed"], 1);
    assert_eq!(saas.belongings().await["login"], "standard");
    saas.call(Method::DELETE, &own).expect(204).await;
    saas.until(has_ended).await;
    assert!(!assigned_hook(&saas).await.paused);
}

#[tokio::test]
async fn a_tenant_that_has_become_spread_keeps_its_copies_and_follows_its_template() {
    let (saas, acme) = Saas::with_tenant().await;
    let before = ids(&saas).await;
    let spread = convert(&saas.rig, &acme).await;
    let wider = with("/integrations/hook/filters", json!(["#"]));
    saas.put(TEMPLATE, &wider).expect(200).await;
    assert_eq!(saas.settled().await["applied"], 1);
    assert_eq!(
        (saas.belongings().await, ids(&saas).await),
        (all_copies(), before)
    );
    let hook = assigned_hook(&saas).await;
    assert_eq!(
        (hook.tenant.to_string(), hook.filters),
        (spread, vec!["#".to_owned()])
    );
}

#[tokio::test]
async fn the_secrets_of_a_template_outlive_their_server_key() {
    let mut saas = Saas::start().await;
    let created = saas.put(TEMPLATE, &full()).expect(201).await;
    saas.rig
        .execute("create table before as select sealed_under from templates")
        .await;
    let [old, new] = ["22", "33"].map(|byte| byte.repeat(32));
    saas.rig
        .execute("update jobs set due_at = 'infinity' where name = 'reseal_templates'")
        .await;
    saas.rig.write_server_key(&format!("{new}\n{old}"));
    saas.rig.restart().await;
    let older = saas.rig.get("/v1/platform/older-secrets").expect(200).await;
    assert_eq!(older.number("/credential_secrets"), 1);
    saas.rig
        .execute("update jobs set due_at = now() where name = 'reseal_templates'")
        .await;
    saas.until("select not exists (select from templates natural join before)")
        .await;
    let key = json!({"name": "backend", "role": "backend"});
    let key = saas.rig.post("/v1/organizations/corp/api-keys", &key);
    saas.corp.key = key.expect(201).await.field("/secret");
    saas.rig.write_server_key(&new);
    let restart = saas
        .rig
        .restart_with(|options| options.bootstrap_platform_key_file = None);
    restart.await;

    assert_eq!(
        saas.get(TEMPLATE).await.header("etag"),
        created.header("etag")
    );
    saas.create("acme").expect(201).await;
    let signing = assigned_hook(&saas).await.signing_secret.unwrap();
    assert_eq!(
        signing.expose(),
        created.field("/integrations/hook/signing_secret")
    );
}
