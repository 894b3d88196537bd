//! The secrets of token issuers and webhooks are sealed wherever the control plane keeps them.

use serde_json::{Value, json};
use tessera_domain::sealed_secrets::UNREADABLE;
use tessera_tenancy::ChangeBody;

use super::{KEY, MARK, Saas, T, TEMPLATE, full};
use crate::billing::restores::{back_up, restore};
use crate::postgres::client_program;
use crate::push::Node;
use crate::rig::{Rig, Tenant};

/// Two rows as 0.5.0 has written them, and their changes.
const AS_RELEASED: &str = r#"
    with object as (
        insert into tenant_objects (tenant_id, object_id, type, name, body)
        select tenant_id, decode(md5(name), 'hex'), 'event_webhook', name, jsonb_build_object('type', 'event_webhook', 'name', name,
            'url', 'https://old.example.com', 'secret', 'whsec_c2VjcmV0', 'headers', '{"authorization": "marked4711"}'::jsonb)
        from tenants, unnest(array['old', 'older']) as name returning tenant_id, body),
    head as (update config_head set revision = revision + 2 returning revision)
    insert into config_changes (revision, tenant_id, earlier_bodies, body)
    select revision, tenant_id, change::text, change
    from head, (select tenant_id, jsonb_build_object('kind', 'object', 'object', body) as change from object limit 1) as one;
    insert into identity_providers (name, display_name, issuer, client_id, client_secret)
    values ('old', 'Old', 'https://old.example.com', 'tessera', 'marked4711')"#;

/// A tenant with an issuer and two webhooks of its own.
async fn tenant_with_secrets(rig: &Rig) -> Tenant {
    let acme = rig.tenant("acme").await;
    let keys = json!({"keys": [{"kty": "oct", "k": KEY}]});
    let url = format!("https://hooks.example.com/{MARK}");
    for (path, body) in [
        (
            "token-issuers/own",
            json!({"issuer": "own", "algorithms": ["HS256"], "keys": keys}),
        ),
        ("login-webhooks/own", json!({"url": url})),
        (
            "event-webhooks/own",
            json!({"url": url, "headers": {"Authorization": MARK}}),
        ),
    ] {
        rig.put(&format!("{T}/{path}"), &body).expect(201).await;
    }
    acme
}

fn assert_sealed(text: &str) {
    let shown = text
        .lines()
        .find(|line| line.contains(MARK) || line.contains("whsec_"));
    assert_eq!(shown, None);
}

async fn dump(rig: &Rig) -> String {
    let dumped = client_program("pg_dump", &rig.database.url(), &["--data-only"]).await;
    assert!(dumped.status.success(), "{dumped:?}");
    String::from_utf8(dumped.stdout).unwrap()
}

/// The objects in the snapshot of a new node.
async fn pushed(rig: &Rig) -> Vec<Value> {
    let (_, changes) = Node::open(rig, 7, None, 0).await.snapshot().await;
    let objects = changes.into_iter().filter_map(|change| {
        let ChangeBody::Object { object, .. } = change.body else {
            return None;
        };
        let mut object = json!(object);
        // The time of its registration is no part of a backup.
        object.as_object_mut()?.remove("precedence");
        Some(object)
    });
    objects.collect()
}

async fn restart_with_keys(rig: &mut Rig, bytes: &[&str]) {
    let lines = Vec::from_iter(bytes.iter().map(|byte| byte.repeat(32)));
    rig.write_server_key(&lines.join("\n"));
    let restart = rig.restart_with(|options| options.bootstrap_platform_key_file = None);
    restart.await;
}

async fn reseal(saas: &Saas) {
    let due = "update jobs set due_at = now() where name like 'reseal%'";
    saas.rig.execute(due).await;
    saas.until("select bool_and(due_at > now() + interval '30 seconds') from jobs where name like 'reseal%'")
        .await;
}

#[tokio::test]
async fn the_database_has_no_secret_of_a_tenant_a_template_or_a_former_release() {
    let saas = Saas::start().await;
    let rig = &saas.rig;
    tenant_with_secrets(rig).await;
    rig.execute(AS_RELEASED).await;
    let mut template = full();
    template["integrations"] = json!({});
    // The name of a key is no secret, and the audit log has it.
    template["token_issuers"]["login"]["keys"]["keys"][0]["kid"] = json!("first");
    template["event_webhooks"]["events"]["url"] = json!("https://hooks.example.com");
    saas.put(TEMPLATE, &template).expect(201).await;
    saas.create("initech").expect(201).await;
    let before = pushed(rig).await;
    assert_eq!(
        before
            .iter()
            .filter(|one| one.to_string().contains(MARK))
            .count(),
        7
    );

    reseal(&saas).await;
    assert_sealed(&dump(rig).await);
    assert_eq!(pushed(rig).await, before);
}

#[tokio::test]
async fn a_node_gets_a_change_with_its_secrets() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let mut node = Node::open(&rig, 7, None, 0).await;
    node.snapshot().await;
    let hook = json!({"url": "https://hooks.example.com", "headers": {"Authorization": MARK}});
    let created = rig.put(&format!("{T}/event-webhooks/own"), &hook);
    let secret = created.expect(201).await.field("/secret");
    let change = json!(node.change().await).to_string();
    assert!(
        change.contains(MARK) && change.contains(&secret),
        "{change}"
    );
}

#[tokio::test]
async fn a_backup_has_no_secret_and_a_restore_brings_them_back() {
    let rig = Rig::start().await;
    let acme = tenant_with_secrets(&rig).await;
    let (saved, before) = (back_up(&rig, &acme).await, pushed(&rig).await);
    assert_sealed(&json!(saved).to_string());
    rig.delete(&format!("{T}/event-webhooks/own"))
        .expect(204)
        .await;
    restore(&rig, &saved).await;
    assert_eq!(pushed(&rig).await, before);
}

#[tokio::test]
async fn secrets_outlive_their_server_key_and_a_lost_key_holds_up_no_push() {
    let mut saas = Saas::start().await;
    tenant_with_secrets(&saas.rig).await;
    let before = pushed(&saas.rig).await;

    restart_with_keys(&mut saas.rig, &["33"]).await;
    reseal(&saas).await;
    let unreadable = json!(pushed(&saas.rig).await).to_string();
    assert_sealed(&unreadable);
    assert_eq!(unreadable.matches(UNREADABLE).count(), 2);

    restart_with_keys(&mut saas.rig, &["33", "22"]).await;
    reseal(&saas).await;
    restart_with_keys(&mut saas.rig, &["33"]).await;
    assert_eq!(pushed(&saas.rig).await, before);
    saas.until(
        "select count(distinct sealed_under) = 1 from (
            select sealed_under from tenant_objects union select sealed_under from config_changes) as both_tables",
    )
    .await;
}
