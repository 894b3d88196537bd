//! Finds the tenant or the organization that a request names, among those that its caller may see.
//!
//! What belongs to others is answered like what does not exist. So scopes are checked only after it was found.

use tessera_domain::{Reach, Scope, Scopes};
use tessera_store::{OrganizationRef, OrganizationRow, StoreError, TenantRef, TenantRow, Tx, View};
use tessera_tenancy::{OrganizationId, TenantSlug};

use crate::access::caller::Caller;
use crate::admission::fair_permits::Holder;
use crate::app::App;
use crate::error::ApiError;

/// Begins a transaction that sees only the tenant of this name, in which the caller has all these scopes.
pub(crate) async fn open_tenant(
    app: &App,
    caller: &Caller,
    scopes: Scopes,
    name: &str,
) -> Result<(Tx, TenantRow), ApiError> {
    let (mut tx, tenant) = open_tenant_uncounted(app, caller, scopes, name).await?;
    // A key of the tenant was counted when it was admitted. Its requests must not keep the owner from suspending or capping it.
    if matches!(caller.reach, Reach::Organizations(_)) && scopes != Scope::TenantsControl.into() {
        let head = app.hub.head().newest;
        tx = app.request_rates.count_in(tx, head, tenant.id).await?;
    }
    Ok((tx, tenant))
}

/// The same for a check that the server makes by itself, which does not count for the tenant's rate of requests.
pub(crate) async fn open_tenant_uncounted(
    app: &App,
    caller: &Caller,
    scopes: Scopes,
    name: &str,
) -> Result<(Tx, TenantRow), ApiError> {
    caller.require_for_path(scopes)?;
    let mut tx = app.store.begin(caller.view_for_lookup()).await?;
    let found = match tenant_ref(name) {
        Some(reference) => find_tenant(&mut tx, &reference).await?,
        None => None,
    };
    let tenant = found.ok_or_else(|| caller.does_not_see("tenant", name))?;
    caller.about.tenant(tenant.id);
    refuse_if_withheld(caller, tenant.organization)?;
    caller.require_in_tenant(&tenant, scopes)?;
    caller.about.set_holder(Holder::from(&tenant));
    tx.set_view(View::Tenant(tenant.id)).await?;
    Ok((tx, tenant))
}

/// Begins a transaction that sees only the organization of this name, in which the caller has all these scopes.
pub(crate) async fn open_organization(
    app: &App,
    caller: &Caller,
    scopes: Scopes,
    name: &str,
) -> Result<(Tx, OrganizationRow), ApiError> {
    caller.require_for_path(scopes)?;
    // This refusal is the same for every name, so it tells nothing.
    caller.refuse_key_of_tenant(scopes)?;
    let mut tx = app.store.begin(caller.view_for_lookup()).await?;
    let found = find_organization(&mut tx, name).await?;
    let organization = found.ok_or_else(|| caller.does_not_see("organization", name))?;
    refuse_if_withheld(caller, Some(organization.id))?;
    caller.require_in_organization(organization.id, scopes)?;
    caller
        .about
        .set_holder(Holder::Organization(organization.id));
    tx.set_view(View::organization(organization.id)).await?;
    Ok((tx, organization))
}

/// Refuses what only the view for lookups has shown, even if the request needs no scope.
fn refuse_if_withheld(
    caller: &Caller,
    organization: Option<OrganizationId>,
) -> Result<(), ApiError> {
    let refusal = caller
        .unmet_in(organization)
        .filter(|_| !caller.reach.is_platform());
    refusal.map_or(Ok(()), Err)
}

/// The organization with this id or slug, among those that the transaction sees.
pub(crate) async fn find_organization(
    tx: &mut Tx,
    name: &str,
) -> Result<Option<OrganizationRow>, StoreError> {
    let slug = || name.parse().map(|slug: TenantSlug| slug.to_string());
    let id = name.parse().map(OrganizationRef::Id);
    match id.or_else(|_| slug().map(OrganizationRef::Slug)) {
        Ok(reference) => tx.organization(&reference).await,
        Err(_) => Ok(None),
    }
}

/// A tenant that has become spread is also found by its former id, which backends may have stored.
async fn find_tenant(tx: &mut Tx, reference: &TenantRef) -> Result<Option<TenantRow>, StoreError> {
    match (tx.tenant(reference).await?, reference) {
        (None, TenantRef::Id(former)) => tx.converted_tenant(*former).await,
        (found, _) => Ok(found),
    }
}

/// Reads the id or slug of a tenant; `None` if the text is neither.
fn tenant_ref(name: &str) -> Option<TenantRef> {
    let id = name.parse().map(TenantRef::Id);
    id.or_else(|_| name.parse().map(TenantRef::Slug)).ok()
}

/// The organization through which a customer has reached a tenant. The transaction has the view of that tenant before and after.
pub(crate) async fn organization_of(
    tx: &mut Tx,
    tenant: &TenantRow,
) -> Result<OrganizationRow, ApiError> {
    let gone = || ApiError::no_such("tenant", tenant.slug.as_str());
    let id = tenant.organization.ok_or_else(gone)?;
    tx.set_view(View::organization(id)).await?;
    let found = tx.organization(&OrganizationRef::Id(id)).await?;
    tx.set_view(View::Tenant(tenant.id)).await?;
    found.ok_or_else(gone)
}
