//! The steps in the database by which an ordinary tenant becomes spread. Until the switch, its data is only read.

use tessera_api_types::ErrorCode;
use tessera_domain::backup_call::Conversion;
use tessera_store::{ConversionRow, TenantRow, Tx, View};
use tessera_tenancy::{BackupId, OperationId, TenantId};

use crate::app::App;
use crate::converting;
use crate::error::ApiError;
use crate::random::random_bytes;
use crate::request::audit::Auditor;
use crate::restoring::{commit, refuse_while_restoring};
use crate::time_limits::WAIT_LIMIT;

pub(super) async fn begin(
    app: &App,
    auditor: &Auditor,
    from: TenantId,
) -> Result<Conversion, ApiError> {
    let mut tx = app.store.begin(View::Platform).await?;
    let tenant = lock(&mut tx, from).await?;
    if from.is_spread() {
        let detail = format!("tenant {} is spread already", tenant.slug);
        return Err(ApiError::new(ErrorCode::ValidationFailed, detail));
    }
    refuse_while_restoring(&mut tx, from).await?;
    let (backup, status_after) = match tx.conversion(from).await? {
        Some(earlier) => {
            let operation = OperationId::from_bytes(random_bytes()?);
            tx.cancel_conversion(earlier.conversion, operation).await?;
            (earlier.conversion.backup, earlier.status_after)
        }
        None => (BackupId::from_bytes(random_bytes()?), tenant.status),
    };
    let to = from.spread_successor(random_bytes()?);
    let conversion = Conversion { from, to, backup };
    let row = ConversionRow {
        conversion,
        status_after,
    };
    converting::begin(&mut tx, auditor, &tenant, row).await?;
    commit(app, tx).await?;
    Ok(conversion)
}

/// A node cannot tell whether an id that it does not know is free.
pub(super) async fn check_load(app: &App, to: TenantId) -> Result<(), ApiError> {
    let mut tx = app.store.begin(View::Platform).await?;
    let may_load = tx.is_copy_target(to).await?;
    tx.commit().await?;
    may_load.then_some(()).ok_or_else(cancelled)
}

pub(super) async fn switch(app: &App, wanted: Conversion) -> Result<(), ApiError> {
    let Conversion { from, to, .. } = wanted;
    let mut tx = app.store.begin(View::Platform).await?;
    if tx.lock_tenant(from).await?.is_none() {
        let is_repeated = tx
            .converted_tenant(from)
            .await?
            .is_some_and(|tenant| tenant.id == to);
        return is_repeated.then_some(()).ok_or_else(cancelled);
    }
    let row = tx
        .conversion(from)
        .await?
        .filter(|row| row.conversion == wanted);
    converting::switch(app, &mut tx, row.ok_or_else(cancelled)?).await?;
    commit(app, tx).await?;
    tracing::info!(tenant = %to, former_id = %from, "a tenant has become spread");
    Ok(())
}

/// Returns whether there is more to do.
pub(super) async fn move_credentials(
    app: &App,
    auditor: &Auditor,
    to: TenantId,
) -> Result<bool, ApiError> {
    let mut tx = app.store.begin(View::Platform).await?;
    let tenant = lock(&mut tx, to).await?;
    let has_more = converting::move_credentials(&mut tx, auditor, &tenant).await?;
    let resumed = tx.recorded().filter(|_| !has_more);
    commit(app, tx).await?;
    if let Some(change) = resumed {
        app.hub
            .wait_applied(&app.push_source(), change, WAIT_LIMIT)
            .await;
    }
    Ok(has_more)
}

async fn lock(tx: &mut Tx, id: TenantId) -> Result<TenantRow, ApiError> {
    let tenant = tx.lock_tenant(id).await?;
    tenant.ok_or_else(|| ApiError::no_such("tenant", &id.to_string()))
}

fn cancelled() -> ApiError {
    let detail = "the conversion was cancelled, or another command has taken it over";
    ApiError::new(ErrorCode::RestoreInProgress, detail)
}
