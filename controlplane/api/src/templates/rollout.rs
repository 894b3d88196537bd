//! The job that takes a change of a template to its tenants.
//!
//! A step does one tenant, and notes the revision in the same transaction. So a crash loses nothing, and the revision counter,
//! for which all other changes wait, is held only briefly. Organizations take turns.

use serde_json::json;
use tessera_api_types::ErrorCode;
use tessera_store::{StoreError, TemplateRow, TenantRow, Tx, View};
use tessera_tenancy::TenantId;

use super::copying::{self, Copied};
use super::forced::Backlogs;
use crate::app::App;
use crate::error::ApiError;
use crate::request::audit::{Audit, Auditor};
use crate::restoring::refuse_while_restoring_logins;

/// About what the entry of one tenant in the audit log costs.
pub(crate) const ENTRY_BYTES: u64 = 1_400;

/// Takes one turn. Returns whether there was one.
pub(crate) async fn step(tx: &mut Tx, app: &App) -> Result<bool, StoreError> {
    let Some(organization) = tx.take_rollout_turn().await? else {
        return Ok(false);
    };
    let Some(tenant) = tx.lock_outdated_tenant(organization).await? else {
        return Ok(true);
    };
    // The tenant may have left its organization since it was chosen.
    if tenant.organization == Some(organization) {
        take_turn(app, tx, &tenant).await?;
    }
    Ok(true)
}

/// Gives a tenant the part of its template that has waited for nodes. The job would do the same, but a request may wait for it.
pub(crate) async fn finish(app: &App, tenant: TenantId) -> Result<(), StoreError> {
    let mut tx = app.store.begin_in_background().await?;
    if let Some(tenant) = tx.lock_tenant(tenant).await?
        && tx.has_part_of_template(tenant.id).await?
    {
        take_turn(app, &mut tx, &tenant).await?;
    }
    tx.commit().await
}

/// The tenant is locked.
async fn take_turn(app: &App, tx: &mut Tx, tenant: &TenantRow) -> Result<(), StoreError> {
    let template = match (tenant.organization, &tenant.template) {
        (Some(owner), Some(had)) => tx.template(owner, &had.name).await?,
        _ => None,
    };
    let Some(template) = template else {
        return Ok(());
    };
    tx.set_view(View::Tenant(tenant.id)).await?;
    match refuse_while_restoring_logins(tx, tenant).await {
        Ok(()) => try_tenant(app, tx, tenant, &template).await.map(drop),
        Err(error) => note_failure(tx, tenant, &template, &error).await,
    }
}

/// Gives a locked tenant the present revision of its template. If that fails, it stays as it was. Returns whether it worked.
pub(super) async fn try_tenant(
    app: &App,
    tx: &mut Tx,
    tenant: &TenantRow,
    template: &TemplateRow,
) -> Result<bool, StoreError> {
    let savepoint = tx.savepoint().await?;
    match Box::pin(copying::apply(
        app,
        tx,
        tenant,
        Some(template),
        Backlogs::MayDiscard,
    ))
    .await
    {
        Ok(Copied::All) => {}
        // The turn that brings the rest writes the entry.
        Ok(Copied::Integrations) => return Ok(true),
        Err(error) => {
            tx.roll_back_to(savepoint).await?;
            note_failure(tx, tenant, template, &error).await?;
            return Ok(false);
        }
    }
    let state = json!({"name": template.name, "revision": template.revision});
    let audit = Audit::of("templates", &template.name).in_tenant(tenant);
    let auditor = Auditor::system("apply_template");
    auditor.record(tx, audit.after(&state)).await?;
    Ok(true)
}

/// A tenant that has only waited too long for a lock stays pending.
async fn note_failure(
    tx: &mut Tx,
    tenant: &TenantRow,
    template: &TemplateRow,
    error: &ApiError,
) -> Result<(), StoreError> {
    let refusal = error.refusal();
    if refusal.code == ErrorCode::StoreUnavailable {
        return Ok(());
    }
    tx.set_template_error(tenant.id, template.revision, &refusal.detail)
        .await
}
