//! The steps of a conversion from its switch on, and their repetition in a restored database that lacks them.

use serde_json::json;
use tessera_domain::backup_call::Conversion;
use tessera_store::{ConversionRow, IntegrationRow, StoreError, TenantRef, TenantRow, Tx, View};
use tessera_tenancy::{BackupId, OperationId, TenantId, TenantStatus};

use crate::app::App;
use crate::error::ApiError;
use crate::integrations::secrets::Secrets;
use crate::random::random_bytes;
use crate::request::audit::{Audit, Auditor};

/// Stands for the export of a repeated conversion, which copies nothing. A job finishes it, because no command does.
const NO_EXPORT: BackupId = BackupId::from_bytes([0; 16]);

/// Stores the conversion of a locked tenant, and suspends it.
pub(crate) async fn begin(
    tx: &mut Tx,
    auditor: &Auditor,
    tenant: &TenantRow,
    row: ConversionRow,
) -> Result<(), StoreError> {
    let auditor = auditor.for_operation("begin_spread");
    auditor.record(tx, audit_of(tenant, row.conversion)).await?;
    tx.add_conversion(tenant.id, row).await?;
    tx.set_statuses(&[(tenant, TenantStatus::Suspended)]).await
}

/// Gives a locked tenant its new id.
pub(crate) async fn switch(app: &App, tx: &mut Tx, row: ConversionRow) -> Result<(), ApiError> {
    let reseal = |integration: &IntegrationRow| {
        let secrets = Secrets::open(&app.server_key, integration)?;
        secrets.at_rest(app, row.conversion.to, integration.id).ok()
    };
    let operation = OperationId::from_bytes(random_bytes()?);
    Ok(Box::pin(tx.switch_tenant(row, operation, reseal)).await?)
}

/// Moves some credentials to a locked tenant that has switched, or ends its conversion. Returns whether there is more to do.
pub(crate) async fn move_credentials(
    tx: &mut Tx,
    auditor: &Auditor,
    tenant: &TenantRow,
) -> Result<bool, StoreError> {
    let row = tx.conversion(tenant.id).await?;
    let Some(row) = row.filter(|row| row.conversion.to == tenant.id) else {
        return Ok(false);
    };
    let has_more = tx.move_some_credentials(row.conversion).await?;
    if !has_more {
        tx.end_conversion(row.conversion).await?;
        let auditor = auditor.for_operation("finish_spread");
        auditor.record(tx, audit_of(tenant, row.conversion)).await?;
        tx.set_statuses(&[(tenant, row.status_after)]).await?;
    }
    Ok(has_more)
}

/// Switches a tenant again to the id under which a node reports its data. Every node reports it, and only the first one has an
/// effect. It begins and switches in one transaction, because a cancellation in between would erase the only copy.
pub(crate) async fn repeat(app: &App, from: TenantId, to: TenantId) -> Result<(), ApiError> {
    let mut tx = app.store.begin(View::Platform).await?;
    let Some(tenant) = tx.lock_tenant(from).await? else {
        return Ok(());
    };
    let is_taken = tx.was_deleted(to).await? || tx.tenant(&TenantRef::Id(to)).await?.is_some();
    if is_taken || !to.may_succeed(from) {
        return Ok(());
    }
    let row = ConversionRow {
        conversion: Conversion {
            from,
            to,
            backup: NO_EXPORT,
        },
        status_after: end_interruption(&mut tx, &tenant, to).await?,
    };
    begin(&mut tx, &Auditor::system("begin_spread"), &tenant, row).await?;
    switch(app, &mut tx, row).await?;
    let recorded = tx.recorded();
    tx.commit().await?;
    if let Some(change) = recorded {
        app.hub.note_commit(change);
    }
    tracing::warn!(tenant = %to, former_id = %from, "the database was older than the conversion of a tenant, which is spread again");
    Ok(())
}

/// One step of a repeated conversion. Returns whether there was one.
pub(crate) async fn finish_repeated(tx: &mut Tx) -> Result<bool, StoreError> {
    let Some(to) = tx.conversion_target(NO_EXPORT).await? else {
        return Ok(false);
    };
    if let Some(tenant) = tx.lock_tenant(to).await? {
        move_credentials(tx, &Auditor::system("finish_spread"), &tenant).await?;
    }
    Ok(true)
}

/// The database may be from the middle of a conversion or a restore. Returns the status that the tenant has without those.
async fn end_interruption(
    tx: &mut Tx,
    tenant: &TenantRow,
    to: TenantId,
) -> Result<TenantStatus, ApiError> {
    let Some(earlier) = tx.conversion(tenant.id).await? else {
        let restore = tx.unfinished_restore(tenant.id).await?;
        return Ok(restore.map_or(tenant.status, |row| row.status_after));
    };
    if earlier.conversion.to == to {
        tx.end_conversion(earlier.conversion).await?;
    } else {
        let operation = OperationId::from_bytes(random_bytes()?);
        tx.cancel_conversion(earlier.conversion, operation).await?;
    }
    Ok(earlier.status_after)
}

fn audit_of(tenant: &TenantRow, Conversion { from, to, .. }: Conversion) -> Audit {
    let audit = Audit::of("tenants", &tenant.slug).in_tenant(tenant);
    audit.before(&json!({"id": from})).after(&json!({"id": to}))
}
