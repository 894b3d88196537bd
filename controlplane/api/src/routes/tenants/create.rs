//! `POST /v1/tenants` and `PUT /v1/tenants/{tenant}`

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::response::Response;
use tessera_api_types::{ErrorCode, NewTenant, TenantDefinition, TenantDetails};
use tessera_domain::text::{check_plan, check_slug};
use tessera_domain::{Scope, Violation, labels};
use tessera_store::{
    CreateTenantError, OrganizationRow, TemplateRow, TenantNew, TenantRef, TenantRow, TenantUpdate,
    Tx, View,
};
use tessera_tenancy::{OrganizationId, PlanSlug, TenantId, TenantSlug};
use utoipa_axum::router::OpenApiRouter;

use super::outcomes::{created, unchanged};
use super::settings::with_settings;
use crate::access::references::{known_organization, known_plan, unknown_organization};
use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::{At, Body};
use crate::input::precondition::Precondition;
use crate::random::random_bytes;
use crate::request::outcome::Audited;
use crate::request::write::{Write, WriteParams};
use crate::routes::collect;
use crate::routing::handler::routes;
use crate::templates::attaching;
use crate::templates::awaited_copies::AwaitedCopies;
use crate::templates::forced::Backlogs;
use crate::templates::managed::refuse_managed_settings;
use crate::tenants::suspension::refuse_suspended_organization;

pub(super) fn operations() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new()
        .routes(routes!(create_tenant))
        .routes(routes!(ensure_tenant))
}

/// What a body says of a new tenant, once it is well formed.
pub(in crate::routes) struct CheckedTenant {
    slug: TenantSlug,
    plan: PlanSlug,
    organization: Option<String>,
    labels: BTreeMap<String, String>,
    deletion_protection: bool,
    is_spread: bool,
    setup: Setup,
}

/// What a tenant gets in the transaction that creates it.
#[derive(Default)]
struct Setup {
    template: Option<String>,
    settings: BTreeMap<String, Option<String>>,
}

impl CheckedTenant {
    /// A tenant without an owner and labels.
    pub(in crate::routes) fn of(slug: &str, plan: &str) -> Result<Self, ApiError> {
        let mut definition = TenantDefinition::default();
        plan.clone_into(&mut definition.plan);
        checked(slug, definition)
    }

    fn into_new(self, id: TenantId, organization: Option<OrganizationId>) -> TenantNew {
        TenantNew {
            id,
            slug: self.slug,
            plan: self.plan,
            organization,
            labels: self.labels,
            deletion_protection: self.deletion_protection,
            is_recovered: false,
        }
    }
}

/// Creates a tenant.
///
/// With a `template`, it works at once: the call waits up to eight seconds until its integrations have subscribed. Only
/// then does it accept tokens. If the template does not fit the plan's limits, no tenant is created.
///
/// A customer names a plan that its organization may choose. 403 `quota_exceeded` if the organization has as many
/// tenants or reserved slugs as it may have. 409 `slug_taken` also if the slug is reserved for another owner.
/// 403 `suspended` while the organization is suspended.
#[utoipa::path(post, path = "/v1/tenants", tag = "tenants", params(WriteParams),
    request_body = NewTenant, responses((status = 201, body = TenantDetails, description = "Created"),
    (status = 202, body = TenantDetails, description = "Created; some node has not applied it yet")))]
async fn create_tenant(write: Write, body: Body<NewTenant>) -> Result<Response, ApiError> {
    let (slug, definition) = body.value.into_parts();
    let wanted = checked(&slug, definition)?;
    write_new_tenant(write, &body.bytes, wanted, IfTaken::Refuse).await
}

/// Creates a tenant, or returns the one that has the slug, unchanged.
#[utoipa::path(put, path = "/v1/tenants/{tenant}", tag = "tenants",
    params(("tenant" = String, Path, description = "Its slug; its id, if it exists"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read"),
        ("If-None-Match" = Option<String>, Header, description = "With `*`, it is only created: 412 if it exists")),
    request_body = TenantDefinition, responses((status = 200, body = TenantDetails, description = "It was there"),
    (status = 201, body = TenantDetails, description = "Created"),
    (status = 202, body = TenantDetails, description = "Some node has not applied it yet")))]
async fn ensure_tenant(
    write: Write,
    At(name): At<String>,
    body: Body<TenantDefinition>,
) -> Result<Response, ApiError> {
    if name.parse::<TenantId>().is_ok() {
        let plan = check_plan("/plan", &body.value.plan)?;
        return tenant_with_id(write, &name, &body.bytes, plan).await;
    }
    let wanted = checked(&name, body.value)?;
    let if_taken = IfTaken::Return(write.precondition());
    write_new_tenant(write, &body.bytes, wanted, if_taken).await
}

/// What a request to create a tenant gets if its slug is taken by one that the caller sees.
enum IfTaken {
    Refuse,
    Return(Precondition),
}

/// The platform creates any tenant. A customer does so inside its organization, and within its limits.
async fn write_new_tenant(
    write: Write,
    body: &[u8],
    mut wanted: CheckedTenant,
    if_taken: IfTaken,
) -> Result<Response, ApiError> {
    let id = TenantId::new(random_bytes()?, wanted.is_spread);
    let (app, about) = (write.app.clone(), write.caller.about.clone());
    let (setup, awaited) = (std::mem::take(&mut wanted.setup), AwaitedCopies::of(&write));
    let noted = awaited.clone();
    if write.caller.has_on_platform(Scope::TenantsCreate) {
        let writing = write.on_platform(Scope::TenantsCreate, body, move |tx| {
            Box::pin(async move {
                let new = resolved(tx, id, wanted).await?;
                let row = create_or_find(&app, tx, (&new, &setup), None, &if_taken).await?;
                about.tenant(row.id);
                noted.note(&row);
                Ok(created_or_unchanged(row, id))
            })
        });
        return Ok(awaited.wait(writing.await?).await);
    }
    write.caller.require_anywhere(Scope::TenantsCreate)?;
    if wanted.is_spread {
        return Err(ApiError::new(
            ErrorCode::Forbidden,
            "only the platform creates spread tenants",
        ));
    }
    let required = || {
        Violation::new(
            "/organization",
            "missing",
            "is required, unless the caller belongs to exactly one organization",
        )
    };
    let only = || write.caller.only_organization().map(|id| id.to_string());
    let name = wanted
        .organization
        .clone()
        .or_else(only)
        .ok_or_else(required)?;
    let writing = write.in_organization(
        &[Scope::TenantsCreate],
        &name,
        body,
        move |tx, organization| {
            Box::pin(async move {
                let new = wanted.into_new(id, Some(organization.id));
                let row = create_or_find(&app, tx, (&new, &setup), Some(&organization), &if_taken)
                    .await?;
                about.tenant(row.id);
                noted.note(&row);
                Ok(created_or_unchanged(row, id))
            })
        },
    );
    // The organization stands in the body here, not in the path.
    let response = writing.await.map_err(|error| {
        if error.refusal().code == ErrorCode::NotFound {
            return unknown_organization(&name).into();
        }
        error
    })?;
    Ok(awaited.wait(response).await)
}

/// `limited_by`: the locked organization of a customer.
async fn create_or_find(
    app: &App,
    tx: &mut Tx,
    (new, setup): (&TenantNew, &Setup),
    limited_by: Option<&OrganizationRow>,
    if_taken: &IfTaken,
) -> Result<TenantRow, ApiError> {
    if let Some(row) = existing(tx, &new.slug, if_taken).await? {
        return Ok(row);
    }
    let template = match &setup.template {
        Some(name) => Some(attaching::find(tx, new.organization, name).await?),
        None => None,
    };
    let created = match limited_by {
        None => tx.create_tenant(new).await,
        Some(organization) => {
            refuse_suspended_organization(organization)?;
            check_limits(tx, organization, &new.plan).await?;
            check_reserved_slugs(tx, organization, &new.slug).await?;
            // A new tenant has rows inside it, which the view of an organization cannot write.
            tx.set_view(View::Tenant(new.id)).await?;
            let created = tx.create_tenant(new).await;
            if let Err(error @ (CreateTenantError::SlugReserved | CreateTenantError::Store(_))) =
                created
            {
                return Err(error.into());
            }
            tx.set_view(View::organization(organization.id)).await?;
            created
        }
    };
    // Another request may have created it since we looked.
    if let Err(CreateTenantError::SlugTaken) = created
        && let Some(row) = existing(tx, &new.slug, if_taken).await?
    {
        return Ok(row);
    }
    let mut row = created?;
    if template.is_some() || !setup.settings.is_empty() {
        tx.set_view(View::Tenant(row.id)).await?;
        row = set_up(app, tx, &row, template.as_ref(), setup).await?;
        let owner = limited_by.map(|organization| View::organization(organization.id));
        tx.set_view(owner.unwrap_or(View::Platform)).await?;
    }
    Ok(row)
}

async fn set_up(
    app: &App,
    tx: &mut Tx,
    new: &TenantRow,
    template: Option<&TemplateRow>,
    setup: &Setup,
) -> Result<TenantRow, ApiError> {
    let update = TenantUpdate {
        settings: with_settings(new, &setup.settings)?,
        ..new.as_update()
    };
    let mut row = tx.update_tenant(new, &update).await?;
    if template.is_some() {
        row = attaching::attach(app, tx, &row, template, Backlogs::Keep).await?;
        refuse_managed_settings(&row, &setup.settings)?;
    }
    Ok(row)
}

async fn existing(
    tx: &mut Tx,
    slug: &TenantSlug,
    if_taken: &IfTaken,
) -> Result<Option<TenantRow>, ApiError> {
    let IfTaken::Return(precondition) = if_taken else {
        return Ok(None);
    };
    let found = tx.tenant(&TenantRef::Slug(slug.clone())).await?;
    if let Some(row) = &found {
        precondition.check(row.revision)?;
    }
    Ok(found)
}

async fn check_limits(
    tx: &mut Tx,
    organization: &OrganizationRow,
    plan: &PlanSlug,
) -> Result<(), ApiError> {
    organization.limits.check_plan("/plan", plan)?;
    if let Some(limit) = organization.limits.tenants
        && tx.has_tenants(organization.id, limit).await?
    {
        let support = tx.branding().await?.branding.support_url;
        let detail = format!(
            "organization {} has reached its limit of {limit} tenants; delete one, or ask the operator of this service to \
             raise the organization's limit `tenants`{}",
            organization.slug,
            support.map(|url| format!(": {url}")).unwrap_or_default()
        );
        return Err(ApiError::new(ErrorCode::QuotaExceeded, detail));
    }
    Ok(())
}

/// Otherwise a customer could take any number of slugs from all others, by creating and deleting tenants.
async fn check_reserved_slugs(
    tx: &mut Tx,
    organization: &OrganizationRow,
    slug: &TenantSlug,
) -> Result<(), ApiError> {
    if let Some(max) = organization.limits.reserved_slugs_max()
        && tx.has_reserved_slugs(organization.id, max).await?
        && !tx.is_slug_reserved_for(slug, organization.id).await?
    {
        let detail = format!(
            "organization {} has reached its limit of {max} reserved slugs of deleted tenants; use one of them again, or ask \
             the operator to release some",
            organization.slug
        );
        return Err(ApiError::new(ErrorCode::QuotaExceeded, detail));
    }
    Ok(())
}

fn created_or_unchanged(row: TenantRow, new_id: TenantId) -> Audited {
    if row.id == new_id {
        created(row)
    } else {
        unchanged(row)
    }
}

/// An id names a tenant that exists: a new one gets its id from the server.
async fn tenant_with_id(
    write: Write,
    id: &str,
    body: &[u8],
    plan: PlanSlug,
) -> Result<Response, ApiError> {
    let precondition = write.precondition();
    let is_operator = write.caller.has_on_platform(Scope::TenantsCreate);
    write
        .in_tenant(&[Scope::TenantsCreate], id, body, |tx, row| {
            Box::pin(async move {
                // A customer must not learn which plans exist.
                if is_operator {
                    known_plan(tx, "/plan", plan).await?;
                }
                precondition.check(row.revision)?;
                Ok(unchanged(row))
            })
        })
        .await
}

/// Creates a tenant that nodes have data of.
pub(in crate::routes) async fn adopt(
    tx: &mut Tx,
    id: TenantId,
    wanted: CheckedTenant,
) -> Result<Audited, ApiError> {
    let new = TenantNew {
        is_recovered: true,
        ..resolved(tx, id, wanted).await?
    };
    let row = tx.create_tenant(&new).await?;
    Ok(created(row))
}

fn checked(slug: &str, given: TenantDefinition) -> Result<CheckedTenant, ApiError> {
    let mut violations = Vec::new();
    let slug = collect(&mut violations, check_slug("/slug", slug));
    let plan = collect(&mut violations, check_plan("/plan", &given.plan));
    violations.extend(labels::violations(&given.labels));
    match (slug, plan) {
        (Some(slug), Some(plan)) if violations.is_empty() => Ok(CheckedTenant {
            slug,
            plan,
            organization: given.organization,
            labels: given.labels,
            deletion_protection: given.deletion_protection,
            is_spread: given.spread,
            setup: Setup {
                template: given.template,
                settings: given
                    .settings
                    .into_iter()
                    .map(|(name, value)| (name, Some(value)))
                    .collect(),
            },
        }),
        _ => Err(ApiError::invalid(violations)),
    }
}

/// Checks that the organization and the plan exist.
async fn resolved(tx: &mut Tx, id: TenantId, wanted: CheckedTenant) -> Result<TenantNew, ApiError> {
    let organization = known_organization(tx, wanted.organization.as_deref()).await?;
    known_plan(tx, "/plan", wanted.plan.clone()).await?;
    Ok(wanted.into_new(id, organization))
}

impl From<CreateTenantError> for ApiError {
    fn from(error: CreateTenantError) -> Self {
        match error {
            CreateTenantError::SlugTaken => {
                Self::taken(ErrorCode::SlugTaken, "/slug", "another tenant")
            }
            CreateTenantError::SlugReserved => {
                let by = "a deleted tenant, and stays reserved for its owner until the operator releases it";
                Self::taken(ErrorCode::SlugTaken, "/slug", by)
            }
            CreateTenantError::Store(error) => error.into(),
        }
    }
}
