//! Neither a restore nor a conversion changes plan or bill.

use serde_json::{Value, json};
use tessera_domain::backup::{CredentialPage, SavedTenant};
use tessera_domain::backup_call::{Attempt, BackupCall, Restore, RestoreScope};
use tessera_tenancy::{BackupId, Meters, NodeId};
use time::OffsetDateTime;

use super::{
    ACME, BASE, CORP, add_version, change_plan, get, invoice, priced_rig, set_date, set_limit,
    suspended_for, until_enforced, use_messages,
};
use crate::conversions::convert;
use crate::rig::{Rig, Tenant};
use crate::usage::report;

pub(crate) async fn call(rig: &Rig, call: BackupCall) -> Value {
    rig.post("/internal/v1/backups", &json!(call))
        .expect(200)
        .await
        .json()
}

pub(crate) async fn back_up(rig: &Rig, tenant: &Tenant) -> SavedTenant {
    serde_json::from_value(call(rig, BackupCall::ReadTenant(tenant.id.parse().unwrap())).await)
        .unwrap()
}

/// Returns the id that the tenant has then.
pub(crate) async fn restore(rig: &Rig, saved: &SavedTenant) -> String {
    restore_with(rig, saved, &[]).await
}

/// The same with pages of credentials.
pub(crate) async fn restore_with(
    rig: &Rig,
    saved: &SavedTenant,
    pages: &[CredentialPage],
) -> String {
    let wanted = Restore {
        backup: BackupId::from_bytes([7; 16]),
        scope: RestoreScope::Tenant,
        tenant: saved.clone(),
    };
    let attempt = call(rig, BackupCall::Begin(Box::new(wanted), NodeId(1))).await;
    let attempt: Attempt = serde_json::from_value(attempt).unwrap();
    while call(rig, BackupCall::Clear(attempt)).await == true {}
    call(rig, BackupCall::SetTenant(attempt, Box::new(saved.clone()))).await;
    for page in pages {
        call(rig, BackupCall::AddCredentials(attempt, page.clone())).await;
    }
    call(rig, BackupCall::Finish(attempt)).await;
    attempt.tenant.to_string()
}

#[tokio::test]
async fn a_restored_tenant_goes_on_with_its_last_prices_and_limit() {
    let rig = priced_rig().await;
    let mut acme = rig.tenant_of(&rig.organization("corp").await, "acme").await;
    let saved = back_up(&rig, &acme).await;
    add_version(&rig, "pro", [50, 10, 2]).await;
    change_plan(&rig, "pro").await;
    add_version(&rig, "pro", [999, 0, 9]).await;
    set_limit(&rig, ACME, 100, "stop").await;
    use_messages(&rig, &acme, 40).await;

    set_date(&rig, "2100-04-15").await;
    restore(&rig, &saved).await;
    use_messages(&rig, &acme, 5).await;
    assert_eq!(invoice(&rig, CORP, "current").await, [70, 0, 120]);

    for (stop, usage) in [(Value::Null, 110), (json!("spend_limit"), 150)] {
        let before = invoice(&rig, CORP, "current").await;
        rig.delete(ACME).expect(204).await;
        acme.id = restore(&rig, &saved).await;
        until_enforced(&rig).await;
        assert_eq!(get(&rig, ACME).await["plan"], "pro");
        assert_eq!(suspended_for(&rig, "acme").await, stop);
        assert_eq!(invoice(&rig, CORP, "current").await, before);
        use_messages(&rig, &acme, 20).await;
        assert_eq!(
            invoice(&rig, CORP, "current").await,
            [usage, usage - 100, 150]
        );
    }
}

#[tokio::test]
async fn a_restored_tenant_without_an_owner_pays_base_price_and_storage_once() {
    let rig = priced_rig().await;
    let mut acme = rig.tenant("acme").await;
    let saved = back_up(&rig, &acme).await;
    let now = OffsetDateTime::now_utc().unix_timestamp().unsigned_abs();
    for (stored_bytes_peak, billed_bytes, base) in [(700, 700, BASE), (720, 20, 0)] {
        let meters = Meters {
            stored_bytes_peak,
            ..Meters::default()
        };
        report(&rig, now, &[(acme.id.parse().unwrap(), meters)]).await;
        let preview = get(&rig, &format!("{ACME}/invoices/current")).await;
        assert_eq!(preview["base_charges"], base);
        assert_eq!(preview["lines"][4]["used"], billed_bytes);
        rig.delete(ACME).expect(204).await;
        acme.id = restore(&rig, &saved).await;
    }
}

#[tokio::test]
async fn a_tenant_that_becomes_spread_goes_on_with_its_prices_and_limit() {
    let rig = priced_rig().await;
    add_version(&rig, "free", [50, 10, 2]).await;
    let mut acme = rig.tenant_of(&rig.organization("corp").await, "acme").await;
    add_version(&rig, "free", [999, 0, 9]).await;
    set_limit(&rig, ACME, 100, "stop").await;
    use_messages(&rig, &acme, 40).await;
    acme.id = convert(&rig, &acme).await;
    assert_eq!(invoice(&rig, CORP, "current").await, [60, 0, 110]);
    use_messages(&rig, &acme, 25).await;
    until_enforced(&rig).await;
    assert_eq!(invoice(&rig, CORP, "current").await, [110, 10, 150]);
    assert_eq!(suspended_for(&rig, "acme").await, "spend_limit");
}
