//! Keeps integrations working after the restore of a tenant, and after the server key was replaced.

use tessera_domain::backup::CredentialPage;
use tessera_domain::integration::Pause;
use tessera_domain::second_factor::former_fingerprints;
use tessera_store::{IntegrationNew, StoreError, TenantRow, Tx};

use super::secrets::Secrets;
use crate::app::App;
use crate::error::ApiError;

/// Adds the integrations of a page that a locked tenant does not have yet. Each keeps its id and that of its credential,
/// and so finds its sessions and its backlog. It gets a new login, and is paused.
pub(crate) async fn restore(
    app: &App,
    tx: &mut Tx,
    tenant: &TenantRow,
    page: &CredentialPage,
) -> Result<(), ApiError> {
    let (template, tenant) = (tenant.template.as_ref().map(|had| had.id), tenant.id);
    for credential in page.live() {
        let Some(saved) = &credential.integration else {
            continue;
        };
        let mut new = IntegrationNew {
            id: saved.id,
            credential: credential.id,
            template: template.filter(|_| saved.is_copy),
            policy: credential.record.policy.clone(),
            definition: saved.definition.clone(),
            secrets: Secrets::generate()?.at_rest(app, tenant, saved.id)?,
            created_at: Some(credential.created_at.0),
        };
        new.definition.pause.get_or_insert(Pause::Restored);
        tx.create_integration(tenant, &new).await?;
    }
    Ok(())
}

/// Moves one integration from a former server key to the current one. Returns whether there may be more.
///
/// Its password stays the same, so workers notice nothing.
pub(crate) async fn reseal(tx: &mut Tx, app: &App) -> Result<bool, StoreError> {
    let former = former_fingerprints(&app.server_key);
    // A node that lacks the current key would refuse the login.
    if former.is_empty() || app.device_secret_key.position() != 0 {
        return Ok(false);
    }
    let Some(due) = tx.integration_under(&former).await? else {
        return Ok(false);
    };
    tx.lock_tenant(due.tenant).await?;
    let Some(row) = tx.lock_integrations(&[due.id]).await?.pop() else {
        return Ok(true);
    };
    let secrets = Secrets::open(&app.server_key, &row);
    let Some(Ok(secrets)) = secrets.map(|secrets| secrets.at_rest(app, row.tenant, row.id)) else {
        tracing::warn!(tenant = %row.tenant, integration = %row.id, "the secrets of an integration are damaged; save it again");
        return Ok(false);
    };
    tx.set_integration_secrets(&row, &secrets).await?;
    Ok(true)
}
