//! The slug of a deleted tenant stays with its owner.

use reqwest::Method;
use serde_json::{Value, json};
use tessera_domain::backup_call::{BackupCall, Restore, RestoreScope};
use tessera_tenancy::{BackupId, NodeId, TenantId};

use crate::deletions::{report, unknown};
use crate::rig::{Call, Organization, Rig};

const ACME: &str = "/v1/tenants/acme";
const RESERVED: &str = "/v1/platform/reserved-slugs";

/// `corp` has the tenant `acme`, which has a credential.
async fn start() -> (Rig, Organization, Organization) {
    let rig = Rig::start().await;
    let (corp, rival) = (
        rig.organization("corp").await,
        rig.organization("rival").await,
    );
    create(&rig, &corp, "acme").expect(201).await;
    rig.post(&format!("{ACME}/credentials"), &json!({"username": "lock"}))
        .expect(201)
        .await;
    (rig, corp, rival)
}

fn create(rig: &Rig, owner: &Organization, slug: &str) -> Call {
    let body = json!({"slug": slug, "plan": "free", "organization": owner.id});
    rig.call(Method::POST, "/v1/tenants")
        .by(&owner.key)
        .json(&body)
}

async fn assert_reserved(call: Call) {
    let refused = call.refused(409, "slug_taken").await;
    assert!(refused.field("/detail").contains("stays reserved"));
}

#[tokio::test]
async fn only_the_owner_gets_the_slug_until_the_platform_releases_it() {
    let (rig, corp, rival) = start().await;
    rig.delete(&format!("{ACME}/credentials/lock"))
        .expect(204)
        .await;
    rig.delete(ACME).expect(204).await;
    assert_reserved(create(&rig, &rival, "acme").header("idempotency-key", "a")).await;
    for owner in [json!("rival"), Value::Null] {
        assert_reserved(rig.put(ACME, &json!({"plan": "free", "organization": owner}))).await;
    }

    // Neither a successor without devices nor the end of the organization frees it.
    let successor = create(&rig, &corp, "acme").expect(201).await;
    assert_eq!(rig.get(RESERVED).expect(200).await.field("/data"), "[]");
    rig.delete(ACME).expect(204).await;
    rig.delete("/v1/organizations/corp").expect(204).await;
    assert_reserved(create(&rig, &rig.organization("corp").await, "acme")).await;
    let listed = rig.get(RESERVED).expect(200).await;
    assert_eq!(listed.field("/data/0/organization"), corp.id);
    assert_eq!(listed.field("/data/0/tenant"), successor.field("/id"));

    rig.delete(&format!("{RESERVED}/acme")).expect(204).await;
    rig.delete(&format!("{RESERVED}/acme")).expect(404).await;
    create(&rig, &rival, "acme").expect(201).await;
}

#[tokio::test]
async fn a_slug_is_reserved_only_if_a_device_could_log_in() {
    let (rig, corp, rival) = start().await;
    for (kind, status) in [("event-webhooks", 201), ("login-webhooks", 409)] {
        create(&rig, &corp, kind).expect(201).await;
        let tenant = format!("/v1/tenants/{kind}");
        rig.put(
            &format!("{tenant}/{kind}/main"),
            &json!({"url": "https://example.com"}),
        )
        .expect(201)
        .await;
        rig.delete(&tenant).expect(204).await;
        create(&rig, &rival, kind).expect(status).await;
    }
}

#[tokio::test]
async fn a_request_that_waits_for_the_deletion_does_not_get_the_slug() {
    let (rig, _, rival) = start().await;
    let response = rig
        .overtaken(create(&rig, &rival, "acme"), "delete from tenants")
        .await;
    assert_eq!(response.field("/code"), "slug_taken");
}

#[tokio::test]
async fn the_last_owner_counts_also_for_a_restore_and_an_adoption() {
    let (rig, corp, rival) = start().await;
    let call = |call: BackupCall| rig.post("/internal/v1/backups", &json!(call));
    let id = rig
        .get(ACME)
        .expect(200)
        .await
        .field("/id")
        .parse()
        .unwrap();
    let later_restore = async || {
        let saved = call(BackupCall::ReadTenant(id)).expect(200).await.json();
        let restore = Restore {
            backup: BackupId::from_bytes([7; 16]),
            scope: RestoreScope::Tenant,
            tenant: serde_json::from_value(saved).unwrap(),
        };
        call(BackupCall::Begin(Box::new(restore), NodeId(1)))
    };
    let for_corp = later_restore().await;
    rig.put(
        "/v1/platform/tenants/acme/organization",
        &json!({"organization": rival.id}),
    )
    .expect(200)
    .await;
    let for_rival = later_restore().await;
    let deleted = rig.delete(ACME).expect(204).await;
    assert_reserved(create(&rig, &corp, "acme")).await;
    assert_reserved(for_corp).await;

    let (found, head) = (
        TenantId::from_bytes([1; 16]),
        deleted.header("tessera-config-revision"),
    );
    report(&rig, 1, 1, unknown(found, head.parse().unwrap())).await;
    let adopt = |slug: &str| {
        rig.post(
            &format!("/v1/platform/unknown-tenants/{found}/adopt"),
            &json!({"slug": slug, "plan": "free"}),
        )
    };
    assert_reserved(adopt("acme")).await;
    assert_eq!(
        adopt("found")
            .expect(201)
            .await
            .field("/settings/over_rate"),
        "wait"
    );
    rig.delete("/v1/tenants/found").expect(204).await;
    assert_reserved(create(&rig, &corp, "found")).await;
    rig.tenant("found").await;
    for_rival.expect(200).await;
}

#[tokio::test]
async fn an_organization_reserves_a_bounded_number_of_slugs() {
    let (rig, corp, _) = start().await;
    rig.execute(
        "update organizations set tenants_max = 3;
        insert into reserved_slugs select 'old-' || n, tenant_id, organization_id from tenants, generate_series(1, 102) n",
    )
    .await;
    create(&rig, &corp, "second").expect(201).await;
    rig.delete(ACME).expect(204).await;
    let refused = create(&rig, &corp, "third")
        .refused(403, "quota_exceeded")
        .await;
    assert!(refused.field("/detail").contains("103 reserved slugs"));
    create(&rig, &corp, "old-1").expect(201).await;
}

#[tokio::test]
async fn an_upgrade_reserves_the_slugs_of_tenants_that_were_deleted_before() {
    let stored = r#"insert into plans (slug) values ('free');
        insert into tenants (tenant_id, slug, plan) values ('0000000000000000', 'acme', 'free');
        insert into former_tenants values ('0000000000000001', null, 'acme', 'free', 1),
            ('0000000000000002', null, 'twice', 'free', 1), ('0000000000000003', null, 'twice', 'free', 1);
        insert into config_changes values (1, '0000000000000004', '{"kind": "tenant", "slug": "older"}');
        update config_head set revision = 1;
        insert into deleted_tenants
            select id, id, 1, to_timestamp(n), now() from generate_series(1, 4) n, cast('000000000000000' || n as bytea) id"#;
    let rig = Rig::start_upgraded_from(35, stored).await;
    let listed = rig.get(RESERVED).expect(200).await;
    let shown = ["/data/0/slug", "/data/1/slug", "/data/1/reserved_at"].map(|at| listed.field(at));
    assert_eq!(shown, ["older", "twice", "1970-01-01T00:00:03Z"]);
    rig.delete(ACME).expect(204).await;
    assert_reserved(create(&rig, &rig.organization("rival").await, "acme")).await;
}
