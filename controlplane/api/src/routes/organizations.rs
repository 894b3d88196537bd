//! `/v1/organizations`

use axum::response::{IntoResponse, Json, Response};
use tessera_api_types::{
    ErrorCode, OrganizationCreate, OrganizationDetails, OrganizationPatch, Page,
};
use tessera_domain::text::{NAME_LEN_MAX, check_display, check_slug};
use tessera_domain::{OrganizationLimits, Scope};
use tessera_store::{CreateOrganizationError, OrganizationNew, OrganizationRow};
use tessera_tenancy::OrganizationId;
use utoipa_axum::router::OpenApiRouter;

use crate::error::ApiError;
use crate::input::extract::{At, Body, NoBody, Params};
use crate::input::list::SearchParams;
use crate::random::random_bytes;
use crate::request::audit::Audit;
use crate::request::outcome::Outcome;
use crate::request::read::{Read, with_etag};
use crate::request::write::{Write, WriteParams};
use crate::routes::collect;
use crate::routes::credit_limits::refuse_under_credit_limit;
use crate::routing::handler::routes;
use crate::routing::resource::{Resource, named_schema};
use crate::shape;
use crate::tenants::suspension::refuse_suspended_organization;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(create_organization, list_organizations))
        .routes(routes!(
            get_organization,
            patch_organization,
            delete_organization
        ));
    Resource::new(operations).with_path_part("organization", named_schema("OrganizationName"))
}

/// Creates an organization.
///
/// It may have 3 tenants on the plan `free`, and 10 members, until its limits are set.
#[utoipa::path(post, path = "/v1/organizations", tag = "organizations", params(WriteParams),
    request_body = OrganizationCreate, responses((status = 201, body = OrganizationDetails, description = "Created")))]
async fn create_organization(
    write: Write,
    body: Body<OrganizationCreate>,
) -> Result<Response, ApiError> {
    let new = checked(&body.value)?;
    write
        .on_platform(Scope::OrganizationsWrite, &body.bytes, |tx| {
            Box::pin(async move {
                let row = tx.create_organization(&new).await?;
                let config = tx.config_revision().await?;
                let location = format!("/v1/organizations/{}", row.id);
                let revision = row.revision;
                let audit = audit_of(&row).after(&shape::organization(row.clone(), None));
                let created = shape::organization(row, Some(config));
                Ok(Outcome::created(location, revision, &created, config).audited(audit))
            })
        })
        .await
}

/// Lists the organizations that the caller may see, by slug.
#[utoipa::path(get, path = "/v1/organizations", tag = "organizations", params(SearchParams),
    responses((status = 200, body = Page<OrganizationDetails>, description = "A page")))]
async fn list_organizations(
    read: Read,
    Params(params): Params<SearchParams>,
) -> Result<Response, ApiError> {
    let mut tx = read.begin_visible(Scope::OrganizationsRead).await?;
    let (paging, text) = params.read(&read.app, "organizations")?;
    let own = read.caller.reach.organizations();
    let rows = tx
        .organizations(&paging.after, paging.rows(), own.as_deref(), &text)
        .await?;
    tx.commit().await?;
    let page = paging.page(
        rows,
        |row| row.slug.clone(),
        |row| shape::organization(row, None),
    );
    Ok(Json(page).into_response())
}

/// Gets an organization.
#[utoipa::path(get, path = "/v1/organizations/{organization}", tag = "organizations",
    params(("organization" = String, Path, description = "Its id or slug")),
    responses((status = 200, body = OrganizationDetails, description = "The organization")))]
async fn get_organization(read: Read, At(name): At<String>) -> Result<Response, ApiError> {
    let (tx, row) = read
        .begin_organization(Scope::OrganizationsRead, &name)
        .await?;
    tx.commit().await?;
    Ok(with_etag(row.revision, shape::organization(row, None)))
}

/// Changes an organization's name or its address for bills.
#[utoipa::path(patch, path = "/v1/organizations/{organization}", tag = "organizations",
    params(("organization" = String, Path, description = "Its id or slug"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    request_body(content((OrganizationPatch = "application/json"), (OrganizationPatch = "application/merge-patch+json"))),
    responses((status = 200, body = OrganizationDetails, description = "Changed")))]
async fn patch_organization(
    write: Write,
    At(name): At<String>,
    body: Body<OrganizationPatch>,
) -> Result<Response, ApiError> {
    let (patch, precondition) = (body.value, write.precondition());
    write
        .in_organization(
            &[Scope::OrganizationsWrite],
            &name,
            &body.bytes,
            |tx, old| {
                Box::pin(async move {
                    precondition.check(old.revision)?;
                    let unchanged = old.clone();
                    let new = OrganizationRow {
                        name: patch.name.unwrap_or(unchanged.name),
                        billing_address: patch.billing_address.unwrap_or(unchanged.billing_address),
                        tax_id: patch.tax_id.unwrap_or(unchanged.tax_id),
                        ..unchanged
                    };
                    let row = tx.update_organization(&old, new).await?;
                    let config = tx.config_revision().await?;
                    let audit = audit_of(&row)
                        .before(&shape::organization(old, None))
                        .after(&shape::organization(row.clone(), None));
                    let shown = shape::organization(row, Some(config));
                    Ok(Outcome::ok(shown.revision, &shown, config).audited(audit))
                })
            },
        )
        .await
}

/// Deletes an organization with its API keys, memberships and invitations.
///
/// 409 `organization_not_empty` while it has tenants. A customer gets 403 `suspended` while it is suspended.
/// Only the platform deletes one that has a credit limit.
#[utoipa::path(delete, path = "/v1/organizations/{organization}", tag = "organizations",
    params(("organization" = String, Path, description = "Its id or slug"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    responses((status = 204, description = "Gone")))]
async fn delete_organization(
    write: Write,
    At(name): At<String>,
    body: NoBody,
) -> Result<Response, ApiError> {
    let precondition = write.precondition();
    let is_operator = write.caller.has_on_platform(Scope::OrganizationsWrite);
    write
        .in_organization(
            &[Scope::OrganizationsWrite],
            &name,
            &body.bytes,
            |tx, old| {
                Box::pin(async move {
                    precondition.check(old.revision)?;
                    if !is_operator {
                        refuse_suspended_organization(&old)?;
                    }
                    if tx.has_tenants(old.id, 1).await? {
                        let detail = format!("organization {} still has tenants", old.slug);
                        return Err(ApiError::new(ErrorCode::OrganizationNotEmpty, detail));
                    }
                    if !is_operator {
                        refuse_under_credit_limit(tx, &old).await?;
                    }
                    tx.delete_organization(old.id).await?;
                    let audit = audit_of(&old).before(&shape::organization(old, None));
                    Ok(Outcome::gone(tx.config_revision().await?).audited(audit))
                })
            },
        )
        .await
}

fn audit_of(row: &OrganizationRow) -> Audit {
    Audit::of("organizations", &row.slug).in_organization(row.id)
}

fn checked(body: &OrganizationCreate) -> Result<OrganizationNew, ApiError> {
    let mut violations = Vec::new();
    let slug = collect(&mut violations, check_slug("/slug", &body.slug));
    let name = body.name.as_deref().unwrap_or(&body.slug);
    collect(&mut violations, check_display("/name", name, NAME_LEN_MAX));
    match slug {
        Some(slug) if violations.is_empty() => {
            let id = OrganizationId::from_bytes(random_bytes()?);
            Ok(OrganizationNew {
                id,
                slug,
                name: name.to_owned(),
                limits: OrganizationLimits::default(),
            })
        }
        Some(_) | None => Err(ApiError::invalid(violations)),
    }
}

impl From<CreateOrganizationError> for ApiError {
    fn from(error: CreateOrganizationError) -> Self {
        match error {
            CreateOrganizationError::SlugTaken => {
                Self::taken(ErrorCode::SlugTaken, "/slug", "another organization")
            }
            CreateOrganizationError::Store(error) => error.into(),
        }
    }
}
