//! `/v1/organizations/{organization}/limits` and `/v1/platform/organizations/{organization}/limits`

use axum::response::Response;
use tessera_api_types::{OrganizationLimits, OrganizationLimitsPatch, OrganizationLimitsPut};
use tessera_domain::organization::{PLANS_MAX, check_limit};
use tessera_domain::{self as domain, Scope};
use tessera_store::{OrganizationRow, Tx};
use utoipa_axum::router::OpenApiRouter;

use crate::access::references::known_plans;
use crate::error::ApiError;
use crate::input::extract::{At, Body};
use crate::request::audit::Audit;
use crate::request::outcome::Outcome;
use crate::request::read::{Read, with_etag};
use crate::request::write::{Write, WriteParams};
use crate::routing::handler::routes;
use crate::routing::resource::Resource;
use crate::shape;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(get_organization_limits))
        .routes(routes!(put_organization_limits, patch_organization_limits));
    Resource::new(operations)
}

/// Gets how many tenants and members an organization may have, and which plans it may choose.
#[utoipa::path(get, path = "/v1/organizations/{organization}/limits", tag = "organizations",
    params(("organization" = String, Path, description = "Its id or slug")),
    responses((status = 200, body = OrganizationLimits, description = "The limits")))]
async fn get_organization_limits(read: Read, At(name): At<String>) -> Result<Response, ApiError> {
    let (tx, row) = read
        .begin_organization(Scope::OrganizationsRead, &name)
        .await?;
    tx.commit().await?;
    Ok(with_etag(
        row.revision,
        shape::organization_limits(row, None),
    ))
}

/// Replaces all limits of an organization.
///
/// A lower limit removes no tenant and no member, and a tenant keeps a plan that is no longer in the list.
#[utoipa::path(put, path = "/v1/platform/organizations/{organization}/limits", tag = "organizations",
    params(("organization" = String, Path, description = "Its id or slug"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    request_body = OrganizationLimitsPut,
    responses((status = 200, body = OrganizationLimits, description = "Set")))]
async fn put_organization_limits(
    write: Write,
    At(name): At<String>,
    body: Body<OrganizationLimitsPut>,
) -> Result<Response, ApiError> {
    let mut given = OrganizationLimitsPatch::default();
    (given.tenants, given.members) = (body.value.tenants, body.value.members);
    given.plans = body.value.plans;
    change(write, &name, &body.bytes, given, |_| {
        domain::OrganizationLimits::default()
    })
    .await
}

/// Changes some limits of an organization, and keeps the others.
///
/// A lower limit removes no tenant and no member, and a tenant keeps a plan that is no longer in the list.
#[utoipa::path(patch, path = "/v1/platform/organizations/{organization}/limits", tag = "organizations",
    params(("organization" = String, Path, description = "Its id or slug"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    request_body(content((OrganizationLimitsPatch = "application/json"), (OrganizationLimitsPatch = "application/merge-patch+json"))),
    responses((status = 200, body = OrganizationLimits, description = "Changed")))]
async fn patch_organization_limits(
    write: Write,
    At(name): At<String>,
    body: Body<OrganizationLimitsPatch>,
) -> Result<Response, ApiError> {
    change(write, &name, &body.bytes, body.value, Clone::clone).await
}

/// Lays changes over what `base` makes of the present limits.
async fn change(
    write: Write,
    name: &str,
    body: &[u8],
    given: OrganizationLimitsPatch,
    base: fn(&domain::OrganizationLimits) -> domain::OrganizationLimits,
) -> Result<Response, ApiError> {
    let precondition = write.precondition();
    write
        .in_organization(&[Scope::OrganizationsWrite], name, body, |tx, old| {
            Box::pin(async move {
                precondition.check(old.revision)?;
                let new = OrganizationRow {
                    limits: checked(tx, base(&old.limits), given).await?,
                    ..old.clone()
                };
                let row = tx.update_organization(&old, new).await?;
                let config = tx.config_revision().await?;
                let audit = Audit::named("limits")
                    .before(&shape::organization_limits(old, None))
                    .after(&shape::organization_limits(row.clone(), None));
                let shown = shape::organization_limits(row, Some(config));
                Ok(Outcome::ok(shown.revision, &shown, config).audited(audit))
            })
        })
        .await
}

async fn checked(
    tx: &mut Tx,
    mut limits: domain::OrganizationLimits,
    given: OrganizationLimitsPatch,
) -> Result<domain::OrganizationLimits, ApiError> {
    if let Some(tenants) = given.tenants {
        limits.tenants = check_limit("/tenants", tenants)?;
    }
    if let Some(members) = given.members {
        limits.members = check_limit("/members", members)?;
    }
    if let Some(plans) = given.plans {
        limits.plans = known_plans(tx, "/plans", &plans, PLANS_MAX).await?;
    }
    Ok(limits)
}
