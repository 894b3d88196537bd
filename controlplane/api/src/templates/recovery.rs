//! Keeps templates working after the restore of a tenant, and after the server key was replaced.
//!
//! A backup names a tenant's copies, and has neither their addresses nor their secrets. The template supplies those.

use std::collections::BTreeSet;

use tessera_domain::backup::SavedTenant;
use tessera_store::{StoreError, TemplateRow, TenantRow, Tx, View};
use tessera_tenancy::{ObjectName, OrganizationId, encode_hex};

use super::rollout::try_tenant;
use crate::app::App;
use crate::error::ApiError;
use crate::integrations::secrets::Secrets;

/// Gives a locked and cleared tenant all that a backup has of it but its credentials. It gets the template of the backup, unless
/// that is gone or belongs to another organization.
pub(crate) async fn set_saved_tenant(
    tx: &mut Tx,
    tenant: &TenantRow,
    saved: &SavedTenant,
) -> Result<(), ApiError> {
    let (mut saved, mut copies) = (saved.clone(), BTreeSet::new());
    let mut template = None;
    if let (Some(organization), Some(marks)) = (tenant.organization, &saved.template) {
        let found = share(tx, tenant, organization, &marks.name).await?;
        template = found.filter(|row| row.id == marks.id);
    }
    if let Some(template) = &template {
        copies = saved.add_copies(&template.contents, &tenant.slug);
    }
    tx.set_saved_tenant(tenant, &saved).await?;
    if template.is_none() && tenant.template.is_none() {
        return Ok(());
    }
    let caps = template.as_ref().map(|row| row.contents.caps.clone());
    tx.set_template_caps(tenant.id, &caps.unwrap_or_default())
        .await?;
    tx.mark_copies(tenant.id, copies).await?;
    Ok(tx
        .set_restored_template(tenant.id, template.as_ref())
        .await?)
}

/// Brings a locked tenant up to date before its restore ends, so that its integrations run as soon as devices connect.
pub(crate) async fn finish_restore(
    app: &App,
    tx: &mut Tx,
    tenant: TenantRow,
) -> Result<TenantRow, StoreError> {
    let (Some(organization), Some(had)) = (tenant.organization, &tenant.template) else {
        return Ok(tenant);
    };
    if let Some(template) = share(tx, &tenant, organization, &had.name).await?
        && !try_tenant(app, tx, &tenant, &template).await?
    {
        tx.set_view(View::organization(organization)).await?;
        tx.start_rollout(organization).await?;
        tx.set_view(View::Tenant(tenant.id)).await?;
    }
    Ok(tx.lock_tenant(tenant.id).await?.unwrap_or(tenant))
}

/// The transaction has the view of the tenant before and after.
async fn share(
    tx: &mut Tx,
    tenant: &TenantRow,
    organization: OrganizationId,
    name: &ObjectName,
) -> Result<Option<TemplateRow>, StoreError> {
    tx.set_view(View::organization(organization)).await?;
    let found = tx.share_template(organization, name).await?;
    tx.set_view(View::Tenant(tenant.id)).await?;
    Ok(found)
}

/// Moves one template from a former server key, or from none, to the current one. Returns whether there may be more.
pub(crate) async fn reseal(tx: &mut Tx, app: &App) -> Result<bool, StoreError> {
    let outdated = tx.outdated_seals().await?;
    let Some(old) = tx.lock_template_under(&outdated).await? else {
        return Ok(false);
    };
    let (mut new, mut is_whole) = (old.clone(), true);
    for (id, entry) in &mut new.contents.integrations {
        let resealed = old.integration(*id).and_then(|row| {
            let secrets = Secrets::open(&app.server_key, &row)?;
            secrets.at_rest(app, row.tenant, row.id).ok()
        });
        let Some(resealed) = resealed else {
            tracing::warn!(template = %old.id, integration = %id, "the secrets of a template are damaged; save it again");
            is_whole = false;
            continue;
        };
        entry.sealed_secrets = encode_hex(&resealed.sealed);
        entry.sealed_under = resealed.sealed_under;
    }
    tx.reseal_template(&new).await?;
    Ok(is_whole)
}
