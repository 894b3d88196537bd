//! `/v1/tenants/{tenant}/caps`

use axum::response::Response;
use tessera_api_types::{CapsPatch, CapsPut, TenantCaps};
use tessera_domain::{Caps, Scope, Violation};
use tessera_store::QuotaRows;
use utoipa_axum::router::OpenApiRouter;

use crate::error::ApiError;
use crate::input::extract::{At, Body};
use crate::request::audit::Audit;
use crate::request::outcome::Outcome;
use crate::request::read::{Read, with_etag};
use crate::request::write::{Write, WriteParams};
use crate::routing::handler::routes;
use crate::routing::resource::Resource;

pub(crate) fn resource() -> Resource {
    Resource::new(OpenApiRouter::new().routes(routes!(get_caps, put_caps, patch_caps)))
}

/// Gets the caps that an organization has put on a tenant's limits.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/caps", tag = "quotas",
    params(("tenant" = String, Path, description = "Its id or slug")),
    responses((status = 200, body = TenantCaps, description = "Its caps")))]
async fn get_caps(read: Read, At(name): At<String>) -> Result<Response, ApiError> {
    let (mut tx, tenant) = read.begin_tenant(Scope::QuotasRead, &name).await?;
    let rows = tx.find_quotas(tenant.id).await?;
    tx.commit().await?;
    let rows = rows.ok_or_else(|| read.caller.does_not_see("tenant", &name))?;
    Ok(with_etag(rows.revision, shown(&rows)))
}

/// Replaces a tenant's own caps.
///
/// The lowest of the quota, the template's cap and this cap applies, so a cap above the quota has no effect. Caps stay when
/// the plan changes, and they change no price. It needs the scope `tenants:control`, which no key of a tenant has.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/caps", tag = "quotas",
    params(("tenant" = String, Path, description = "Its id or slug"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    request_body = CapsPut, responses((status = 200, body = TenantCaps, description = "Changed"),
    (status = 202, body = TenantCaps, description = "Changed; some node has not applied it yet")))]
async fn put_caps(
    write: Write,
    At(name): At<String>,
    body: Body<CapsPut>,
) -> Result<Response, ApiError> {
    let given = body.value.caps;
    change(write, &name, &body.bytes, move |_| {
        Caps::checked("/caps", &given)
    })
    .await
}

/// Sets or removes some of a tenant's own caps, and keeps the others.
///
/// It needs the scope `tenants:control`, which no key of a tenant has.
#[utoipa::path(patch, path = "/v1/tenants/{tenant}/caps", tag = "quotas",
    params(("tenant" = String, Path, description = "Its id or slug"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    request_body(content((CapsPatch = "application/json"), (CapsPatch = "application/merge-patch+json"))),
    responses((status = 200, body = TenantCaps, description = "Changed"),
    (status = 202, body = TenantCaps, description = "Changed; some node has not applied it yet")))]
async fn patch_caps(
    write: Write,
    At(name): At<String>,
    body: Body<CapsPatch>,
) -> Result<Response, ApiError> {
    let given = body.value.caps;
    change(write, &name, &body.bytes, move |caps| {
        caps.patched("/caps", given)
    })
    .await
}

/// Gives a tenant what `next` makes of its caps.
async fn change(
    write: Write,
    name: &str,
    body: &[u8],
    next: impl FnOnce(Caps) -> Result<Caps, Vec<Violation>> + Send + 'static,
) -> Result<Response, ApiError> {
    let precondition = write.precondition();
    write
        .in_tenant(&[Scope::TenantsControl], name, body, |tx, tenant| {
            Box::pin(async move {
                let old = tx.quotas(tenant.id).await?;
                precondition.check(old.revision)?;
                let caps = next(old.caps.clone()).map_err(ApiError::invalid)?;
                tx.set_caps(tenant.id, &caps).await?;
                let rows = tx.quotas(tenant.id).await?;
                let after = shown(&rows);
                let audit = Audit::named("caps").before(&shown(&old)).after(&after);
                Ok(Outcome::ok(rows.revision, &after, rows.config_revision).audited(audit))
            })
        })
        .await
}

fn shown(rows: &QuotaRows) -> TenantCaps {
    let mut shown = TenantCaps::default();
    (shown.caps, shown.template_caps) = (rows.caps.to_map(), rows.template_caps.to_map());
    (shown.revision, shown.config_revision) = (rows.revision, rows.config_revision.0);
    shown
}
