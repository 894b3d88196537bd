//! Refuses what would disturb a restore or a conversion that is not finished.

use tessera_api_types::ErrorCode;
use tessera_domain::backup_call::RestoreScope;
use tessera_store::{RestoreRow, Store, TenantRow, Tx, View};
use tessera_tenancy::{OperationId, TenantId, TenantStatus};

use crate::app::App;
use crate::error::ApiError;
use crate::random::random_bytes;

/// Refuses what needs a whole tenant.
pub(crate) async fn refuse_while_restoring(tx: &mut Tx, tenant: TenantId) -> Result<(), ApiError> {
    refuse_while_moving_credentials(tx, tenant).await?;
    refuse_during(tenant, tx.unfinished_restore(tenant).await?)
}

/// Refuses to change the logins of a locked tenant while they are being replaced. A new credential would take the place of
/// the saved one with its name, and a deleted policy would keep the saved ones from ever being added.
pub(crate) async fn refuse_while_restoring_logins(
    tx: &mut Tx,
    tenant: &TenantRow,
) -> Result<(), ApiError> {
    // A restore suspends its tenant, so the others need no query.
    if tenant.status != TenantStatus::Suspended {
        return Ok(());
    }
    refuse_while_moving_credentials(tx, tenant.id).await?;
    let restore = tx.unfinished_restore(tenant.id).await?;
    refuse_during(
        tenant.id,
        restore.filter(|row| row.scope == RestoreScope::Tenant),
    )
}

/// Refuses while the tenant is being converted into a spread one.
pub(crate) async fn refuse_while_converting(tx: &mut Tx, tenant: TenantId) -> Result<(), ApiError> {
    if tx.conversion(tenant).await?.is_none() {
        return Ok(());
    }
    let detail = format!(
        "tenant {tenant} is becoming spread; if `tessera tenant spread` was interrupted, run it again"
    );
    Err(ApiError::new(ErrorCode::RestoreInProgress, detail))
}

/// Refuses while a conversion copies the data under this ordinary id, and after it has switched to the copy.
pub(crate) async fn refuse_if_copied(store: &Store, tenant: TenantId) -> Result<(), ApiError> {
    let mut tx = store.begin(View::Platform).await?;
    // In this order, a switch between the two statements is noticed.
    refuse_while_converting(&mut tx, tenant).await?;
    if tx.converted_tenant(tenant).await?.is_some() {
        let detail = format!("tenant {tenant} has just become spread; send the request again");
        return Err(ApiError::new(ErrorCode::RestoreInProgress, detail));
    }
    Ok(tx.commit().await?)
}

/// Gives up the conversion of a locked tenant, unless that has switched already. The transaction has the tenant's view.
pub(crate) async fn cancel_conversion(tx: &mut Tx, tenant: TenantId) -> Result<(), ApiError> {
    if let Some(row) = tx
        .conversion(tenant)
        .await?
        .filter(|row| row.conversion.from == tenant)
    {
        let operation = OperationId::from_bytes(random_bytes()?);
        tx.set_view(View::Platform).await?;
        tx.cancel_conversion(row.conversion, operation).await?;
        tx.set_view(View::Tenant(tenant)).await?;
        tx.announce_tenant(tenant).await?;
    }
    Ok(())
}

/// Commits, and tells the streams of what was recorded.
pub(crate) async fn commit(app: &App, tx: Tx) -> Result<(), ApiError> {
    let recorded = tx.recorded();
    tx.commit().await?;
    if let Some(change) = recorded {
        app.hub.note_commit(change);
    }
    Ok(())
}

/// Until its switch, a tenant is whole under its ordinary id.
async fn refuse_while_moving_credentials(tx: &mut Tx, tenant: TenantId) -> Result<(), ApiError> {
    match tenant.is_spread() {
        true => refuse_while_converting(tx, tenant).await,
        false => Ok(()),
    }
}

fn refuse_during(tenant: TenantId, restore: Option<RestoreRow>) -> Result<(), ApiError> {
    let Some(RestoreRow { backup, .. }) = restore else {
        return Ok(());
    };
    let detail = format!("the restore of tenant {tenant} from backup {backup} is not finished");
    Err(ApiError::new(ErrorCode::RestoreInProgress, detail))
}
