//! Refuses what would disturb a restore that has begun and is not finished.

use tessera_api_types::ErrorCode;
use tessera_domain::backup_call::RestoreScope;
use tessera_store::{RestoreRow, TenantRow, Tx};
use tessera_tenancy::{TenantId, TenantStatus};

use crate::error::ApiError;

/// Refuses what needs a whole tenant.
pub(crate) async fn refuse_while_restoring(tx: &mut Tx, tenant: TenantId) -> Result<(), ApiError> {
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
    let restore = tx.unfinished_restore(tenant.id).await?;
    refuse_during(
        tenant.id,
        restore.filter(|row| row.scope == RestoreScope::Tenant),
    )
}

fn refuse_during(tenant: TenantId, restore: Option<RestoreRow>) -> Result<(), ApiError> {
    let Some(RestoreRow { backup, .. }) = restore else {
        return Ok(());
    };
    let detail = format!("the restore of tenant {tenant} from backup {backup} is not finished");
    Err(ApiError::new(ErrorCode::RestoreInProgress, detail))
}
