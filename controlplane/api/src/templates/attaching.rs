//! Gives a tenant the template that a request names, in the transaction of that request.

use tessera_api_types::ErrorCode;
use tessera_domain::Violation;
use tessera_store::{StoreError, TemplateRow, TenantRow, Tx, View};
use tessera_tenancy::OrganizationId;

use super::copying;
use super::forced::Backlogs;
use crate::access::caller::Caller;
use crate::app::App;
use crate::error::ApiError;
use crate::restoring::refuse_while_restoring_logins;

/// Finds and holds the template that a body names. The transaction sees the organization.
pub(crate) async fn find(
    tx: &mut Tx,
    organization: Option<OrganizationId>,
    name: &str,
) -> Result<TemplateRow, ApiError> {
    let found = match (organization, name.parse()) {
        (Some(organization), Ok(name)) => tx.share_template(organization, &name).await?,
        (None, _) | (_, Err(_)) => None,
    };
    let detail = "is not the name of a template of the tenant's organization";
    found.ok_or_else(|| Violation::new("/template", "unknown_template", detail).into())
}

/// Takes the locks for giving a locked tenant another template or none, and returns that template. The caller needs the
/// scopes for what the tenant loses and for what it gets.
pub(crate) async fn prepare_change(
    caller: &Caller,
    tx: &mut Tx,
    tenant: &TenantRow,
    name: Option<&str>,
) -> Result<Option<TemplateRow>, ApiError> {
    if caller.is_tenant_key() {
        let detail = "a key of a tenant cannot change `template`; use a key of its organization";
        return Err(ApiError::new(ErrorCode::Forbidden, detail));
    }
    refuse_while_restoring_logins(tx, tenant).await?;
    let owner = Vec::from_iter(tenant.organization);
    tx.set_view(View::Organizations(owner)).await?;
    let former = match (tenant.organization, &tenant.template) {
        (Some(organization), Some(had)) => tx.template(organization, &had.name).await?,
        (None, _) | (_, None) => None,
    };
    let wanted = match name {
        Some(name) => Some(find(tx, tenant.organization, name).await?),
        None => None,
    };
    tx.set_view(View::Tenant(tenant.id)).await?;
    for template in former.iter().chain(&wanted) {
        caller.require_in_tenant(tenant, template.contents.scopes())?;
        tx.lock_copies(tenant.id, &template.contents).await?;
    }
    Ok(wanted)
}

/// Gives a locked tenant this template, or none. Returns what the tenant is then.
pub(crate) async fn attach(
    app: &App,
    tx: &mut Tx,
    tenant: &TenantRow,
    template: Option<&TemplateRow>,
    backlogs: Backlogs,
) -> Result<TenantRow, ApiError> {
    Box::pin(copying::apply(app, tx, tenant, template, backlogs)).await?;
    let row = tx.lock_tenant(tenant.id).await?;
    Ok(row.ok_or(StoreError::Corrupt("tenant that this transaction wrote"))?)
}
