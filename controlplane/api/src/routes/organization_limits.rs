//! `/v1/organizations/{organization}/limits` and `/v1/platform/organizations/{organization}/limits`

use axum::response::Response;
use tessera_api_types::{OrganizationLimits, OrganizationLimitsPut};
use tessera_domain::organization::{PLANS_MAX, check_limit};
use tessera_domain::{self as domain, Scope};
use tessera_store::{OrganizationRow, Tx};
use utoipa_axum::router::OpenApiRouter;

use crate::audit::Audit;
use crate::error::ApiError;
use crate::extract::{At, Body};
use crate::handler::routes;
use crate::outcome::Outcome;
use crate::read::{Read, with_etag};
use crate::references::known_plans;
use crate::resource::Resource;
use crate::shape;
use crate::write::{Write, WriteParams};

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(get_organization_limits))
        .routes(routes!(put_organization_limits));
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

/// Sets the limits of an organization.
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
    let (given, precondition) = (body.value, write.precondition());
    write
        .in_organization(
            &[Scope::OrganizationsWrite],
            &name,
            &body.bytes,
            |tx, old| {
                Box::pin(async move {
                    precondition.check(old.revision)?;
                    let new = OrganizationRow {
                        limits: checked(tx, given).await?,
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
            },
        )
        .await
}

async fn checked(
    tx: &mut Tx,
    given: OrganizationLimitsPut,
) -> Result<domain::OrganizationLimits, ApiError> {
    let mut limits = domain::OrganizationLimits::default();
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
