//! `/v1/tenants`

mod search;

use std::collections::BTreeMap;
use std::time::Duration;

use axum::response::Response;
use serde::{Deserialize, Deserializer};
use tessera_api_types::{
    ErrorCode, NewTenant, TenantChange, TenantDefinition, TenantDetails, TenantOrganizationPut,
    WriteAccepted,
};
use tessera_domain::text::{check_plan, check_slug};
use tessera_domain::text_rule::{SLUG, id_pattern};
use tessera_domain::{Scope, Violation, labels, setting};
use tessera_store::{
    CreateTenantError, OrganizationRow, TenantNew, TenantRef, TenantRow, TenantUpdate, Tx, View,
};
use tessera_tenancy::names::LABEL_LEN_MAX;
use tessera_tenancy::{
    EventLog, NodeId, OrganizationId, PlanSlug, SettingValues, TenantId, TenantSlug, TenantStatus,
};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::app::App;
use crate::audit::Audit;
use crate::error::ApiError;
use crate::extract::{At, Body, NoBody};
use crate::outcome::{Audited, Outcome};
use crate::precondition::Precondition;
use crate::random::random_bytes;
use crate::read::{Read, with_etag};
use crate::resource::{Resource, text_schema};
use crate::routes::{collect, operations};
use crate::shape;
use crate::visible::find_organization;
use crate::write::{Write, WriteParams};

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(create_tenant, search::list_tenants))
        .routes(routes!(
            get_tenant,
            ensure_tenant,
            patch_tenant,
            delete_tenant
        ))
        .routes(routes!(suspend_tenant))
        .routes(routes!(resume_tenant))
        .routes(routes!(put_tenant_organization));
    let id_or_slug = format!("{}|{SLUG}", id_pattern(TenantId::PREFIX));
    Resource::new(operations)
        .with_path_part("tenant", text_schema(&id_or_slug, LABEL_LEN_MAX, "acme"))
}

/// A deletion does not wait for a node that has been away for so long. If the node comes back, it
/// still removes the data.
const EXPECTED_FOR: Duration = Duration::from_secs(24 * 60 * 60);

/// [`TenantChange`] as it is read: it tells labels that are null, which removes them all, from absent ones.
#[derive(Deserialize)]
struct PatchRead {
    plan: Option<String>,
    #[serde(default, deserialize_with = "present")]
    labels: Option<Option<Patch>>,
    settings: Option<Patch>,
    deletion_protection: Option<bool>,
}

impl PatchRead {
    /// The scopes that it needs.
    fn scopes(&self) -> Vec<Scope> {
        let (assigns, protects) = (self.plan.is_some(), self.deletion_protection.is_some());
        let writes = self.labels.is_some() || self.settings.is_some() || !(assigns || protects);
        let scopes = [
            (assigns, Scope::PlansAssign),
            (protects, Scope::TenantsDelete),
            (writes, Scope::TenantsWrite),
        ];
        let needed = scopes.into_iter().filter(|(is_needed, _)| *is_needed);
        needed.map(|(_, scope)| scope).collect()
    }
}

/// Members to set; `None` removes one.
type Patch = BTreeMap<String, Option<String>>;

fn present<'de, D: Deserializer<'de>>(from: D) -> Result<Option<Option<Patch>>, D::Error> {
    Option::deserialize(from).map(Some)
}

/// What a body says of a new tenant, once it is well formed.
pub(super) struct CheckedTenant {
    slug: TenantSlug,
    plan: PlanSlug,
    organization: Option<String>,
    labels: BTreeMap<String, String>,
    deletion_protection: bool,
    is_spread: bool,
}

impl CheckedTenant {
    /// A tenant without an owner and labels.
    pub(super) fn of(slug: &str, plan: &str) -> Result<Self, ApiError> {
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
        }
    }
}

/// Creates a tenant.
///
/// A customer names its organization and a plan that it may choose. 403 `quota_exceeded` if the organization has as many
/// tenants as it may have.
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
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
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
    wanted: CheckedTenant,
    if_taken: IfTaken,
) -> Result<Response, ApiError> {
    let id = TenantId::new(random_bytes()?, wanted.is_spread);
    let about = write.caller.about.clone();
    if write.caller.has_on_platform(Scope::TenantsCreate) {
        if wanted.is_spread {
            write.app.require_upgraded_nodes("a spread tenant")?;
        }
        let writing = write.on_platform(Scope::TenantsCreate, body, move |tx| {
            Box::pin(async move {
                let new = resolved(tx, id, wanted).await?;
                let row = create_or_find(tx, &new, None, &if_taken).await?;
                about.tenant(row.id);
                Ok(created_or_unchanged(row, id))
            })
        });
        return writing.await;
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
            "is required: only the platform has tenants without one",
        )
    };
    let name = wanted.organization.clone().ok_or_else(required)?;
    let writing = write.in_organization(
        &[Scope::TenantsCreate],
        &name,
        body,
        move |tx, organization| {
            Box::pin(async move {
                let new = wanted.into_new(id, Some(organization.id));
                let row = create_or_find(tx, &new, Some(&organization), &if_taken).await?;
                about.tenant(row.id);
                Ok(created_or_unchanged(row, id))
            })
        },
    );
    // The organization stands in the body here, not in the path.
    writing.await.map_err(|error| {
        if error.refusal().code == ErrorCode::NotFound {
            return unknown_organization(&name).into();
        }
        error
    })
}

/// `limited_by`: the locked organization of a customer.
async fn create_or_find(
    tx: &mut Tx,
    new: &TenantNew,
    limited_by: Option<&OrganizationRow>,
    if_taken: &IfTaken,
) -> Result<TenantRow, ApiError> {
    if let Some(row) = existing(tx, &new.slug, if_taken).await? {
        return Ok(row);
    }
    let created = match limited_by {
        None => tx.create_tenant(new).await,
        Some(organization) => {
            check_limits(tx, organization, &new.plan).await?;
            // A new tenant has rows inside it, which the view of an organization cannot write.
            tx.set_view(View::Tenant(new.id)).await?;
            let created = tx.create_tenant(new).await;
            if let Err(CreateTenantError::Store(error)) = created {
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
    Ok(created?)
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
        let detail = format!(
            "organization {} has reached its limit of {limit} tenants",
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
    write
        .in_tenant(&[Scope::TenantsCreate], id, body, |tx, row| {
            Box::pin(async move {
                known_plan(tx, "/plan", plan).await?;
                precondition.check(row.revision)?;
                Ok(unchanged(row))
            })
        })
        .await
}

/// Gets a tenant.
#[utoipa::path(get, path = "/v1/tenants/{tenant}", tag = "tenants",
    params(("tenant" = String, Path, description = "Its id or slug")),
    responses((status = 200, body = TenantDetails, description = "The tenant")))]
async fn get_tenant(read: Read, At(name): At<String>) -> Result<Response, ApiError> {
    let (tx, row) = read.begin_tenant(Scope::TenantsRead, &name).await?;
    tx.commit().await?;
    Ok(with_etag(row.revision, shape::tenant(row)))
}

/// Changes a tenant's plan, labels, settings or protection against deletion.
///
/// A merge patch: what is absent stays, a label that is null is removed, a setting that is null goes
/// back to its default. Changing the plan needs the scope `plans:assign`. Overrides of quotas stay.
/// A changed setting applies to the next message of connected devices.
#[utoipa::path(patch, path = "/v1/tenants/{tenant}", tag = "tenants",
    params(("tenant" = String, Path, description = "Its id or slug"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    request_body(content((TenantChange = "application/json"), (TenantChange = "application/merge-patch+json"))),
    responses((status = 200, body = TenantDetails, description = "Changed"),
    (status = 202, body = TenantDetails, description = "Changed; some node has not applied it yet")))]
async fn patch_tenant(
    write: Write,
    At(name): At<String>,
    body: Body<PatchRead>,
) -> Result<Response, ApiError> {
    let scopes = body.value.scopes();
    let PatchRead {
        plan,
        labels,
        settings,
        deletion_protection,
    } = body.value;
    let plan = plan.map(|plan| check_plan("/plan", &plan)).transpose()?;
    let (app, precondition) = (write.app.clone(), write.precondition());
    write
        .in_tenant(&scopes, &name, &body.bytes, |tx, old| {
            Box::pin(async move {
                precondition.check(old.revision)?;
                let labels = match labels {
                    Some(Some(patch)) => merged(&old.labels, patch)?,
                    Some(None) => BTreeMap::new(),
                    None => old.labels.clone(),
                };
                let settings = with_settings(old.settings.clone(), settings.unwrap_or_default())?;
                let logs = [&old.settings, &settings].map(|of| of.effective().event_log);
                if logs == [EventLog::Off, EventLog::On] {
                    app.require_upgraded_nodes("the event log")?;
                }
                let plan = match plan {
                    Some(plan) => known_plan(tx, "/plan", plan).await?,
                    None => old.plan.clone(),
                };
                let update = TenantUpdate {
                    status: old.status,
                    plan,
                    labels,
                    settings,
                    deletion_protection: deletion_protection.unwrap_or(old.deletion_protection),
                };
                let row = tx.update_tenant(&old, &update).await?;
                Ok(changed(old, row))
            })
        })
        .await
}

/// Deletes a tenant and everything in it.
///
/// At once and for good: its credentials, keys and quotas. The nodes refuse its devices at once, and then
/// remove its sessions, queues, retained messages and routes; `Location` names the operation that tells when
/// nothing is left. 409 `deletion_protected` while the tenant has `deletion_protection`.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}", tag = "tenants",
    params(("tenant" = String, Path, description = "Its id or slug"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    responses((status = 204, description = "Gone",
        headers(("Location" = String, description = "The operation that tells when the nodes have removed its data"))),
    (status = 202, body = WriteAccepted, description = "Gone; some node has not applied it yet",
        headers(("Location" = String, description = "The operation that tells when the nodes have removed its data")))))]
async fn delete_tenant(
    write: Write,
    At(name): At<String>,
    body: NoBody,
) -> Result<Response, ApiError> {
    let precondition = write.precondition();
    let (operation, location) = operations::begin()?;
    let nodes = expected_nodes(&write.app);
    write
        .in_tenant(&[Scope::TenantsDelete], &name, &body.bytes, |tx, old| {
            Box::pin(async move {
                precondition.check(old.revision)?;
                if old.deletion_protection {
                    let detail = format!(
                        "tenant {} has `deletion_protection`: set it to false first",
                        old.slug
                    );
                    return Err(ApiError::new(ErrorCode::DeletionProtected, detail));
                }
                let config = tx.delete_tenant(old.id, operation, &nodes).await?;
                let audit = audit_of(&old).before(&shape::tenant(old));
                Ok(Outcome::gone(config).going_on(location).audited(audit))
            })
        })
        .await
}

/// Suspends a tenant: its devices are refused and disconnected; what it stored is kept.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/suspend", tag = "tenants",
    params(("tenant" = String, Path, description = "Its id or slug"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    responses((status = 200, body = TenantDetails, description = "Suspended"),
    (status = 202, body = TenantDetails, description = "Suspended; some node has not applied it yet")))]
async fn suspend_tenant(
    write: Write,
    At(name): At<String>,
    body: NoBody,
) -> Result<Response, ApiError> {
    set_status(write, &name, body, TenantStatus::Suspended).await
}

/// Resumes a suspended tenant.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/resume", tag = "tenants",
    params(("tenant" = String, Path, description = "Its id or slug"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    responses((status = 200, body = TenantDetails, description = "Active"),
    (status = 202, body = TenantDetails, description = "Active; some node has not applied it yet")))]
async fn resume_tenant(
    write: Write,
    At(name): At<String>,
    body: NoBody,
) -> Result<Response, ApiError> {
    set_status(write, &name, body, TenantStatus::Active).await
}

async fn set_status(
    write: Write,
    name: &str,
    body: NoBody,
    status: TenantStatus,
) -> Result<Response, ApiError> {
    let precondition = write.precondition();
    write
        .in_tenant(
            &[Scope::TenantsManage],
            name,
            &body.bytes,
            move |tx, old| {
                Box::pin(async move {
                    precondition.check(old.revision)?;
                    super::backups::refuse_while_restoring(tx, old.id).await?;
                    let update = TenantUpdate {
                        status,
                        ..old.as_update()
                    };
                    let row = tx.update_tenant(&old, &update).await?;
                    Ok(changed(old, row))
                })
            },
        )
        .await
}

/// Gives a tenant to an organization, or takes it from one.
///
/// The limits of the organization do not apply. The tenant keeps its own API keys and credentials.
#[utoipa::path(put, path = "/v1/platform/tenants/{tenant}/organization", tag = "tenants",
    params(("tenant" = String, Path, description = "Its id or slug"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    request_body = TenantOrganizationPut,
    responses((status = 200, body = TenantDetails, description = "Moved"),
    (status = 202, body = TenantDetails, description = "Moved; some node has not applied it yet")))]
async fn put_tenant_organization(
    write: Write,
    At(name): At<String>,
    body: Body<TenantOrganizationPut>,
) -> Result<Response, ApiError> {
    let (owner, precondition) = (body.value.organization, write.precondition());
    write
        .in_tenant(&[Scope::TenantsManage], &name, &body.bytes, |tx, old| {
            Box::pin(async move {
                precondition.check(old.revision)?;
                // The view of a tenant sees no organization.
                tx.set_view(View::Platform).await?;
                let owner = known_organization(tx, owner.as_deref()).await?;
                let row = tx.move_tenant(&old, owner).await?;
                Ok(moved(old, row))
            })
        })
        .await
}

/// The nodes that are to report that they removed the data of a tenant.
fn expected_nodes(app: &App) -> Vec<NodeId> {
    let views = app.hub.nodes().into_iter();
    views
        .filter(|view| view.last_seen_at.elapsed() < EXPECTED_FOR)
        .map(|view| view.node)
        .collect()
}

/// Creates a tenant with that id.
pub(super) async fn create(
    tx: &mut Tx,
    id: TenantId,
    wanted: CheckedTenant,
) -> Result<Audited, ApiError> {
    let new = resolved(tx, id, wanted).await?;
    Ok(created(tx.create_tenant(&new).await?))
}

fn created(row: TenantRow) -> Audited {
    let (location, audit) = (format!("/v1/tenants/{}", row.id), audit_of(&row));
    let (revision, config) = (row.revision, row.config_revision);
    let shown = shape::tenant(row);
    Outcome::created(location, revision, &shown, config).audited(audit.after(&shown))
}

fn changed(old: TenantRow, row: TenantRow) -> Audited {
    with_state_after(audit_of(&row).before(&shape::tenant(old)), row)
}

fn unchanged(row: TenantRow) -> Audited {
    changed(row.clone(), row)
}

/// Both organizations get an entry, and neither learns of the other.
fn moved(old: TenantRow, row: TenantRow) -> Audited {
    if old.organization.is_none() || old.organization == row.organization {
        return changed(old, row);
    }
    let left = audit_of(&old).before(&shape::tenant(old));
    let mut audited = with_state_after(audit_of(&row), row);
    audited.audits.insert(0, left);
    audited
}

fn with_state_after(audit: Audit, row: TenantRow) -> Audited {
    let (revision, config) = (row.revision, row.config_revision);
    let shown = shape::tenant(row);
    Outcome::ok(revision, &shown, config).audited(audit.after(&shown))
}

fn audit_of(row: &TenantRow) -> Audit {
    Audit::of("tenants", &row.slug).in_tenant(row)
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
        }),
        _ => Err(ApiError::invalid(violations)),
    }
}

fn merged(
    old: &BTreeMap<String, String>,
    patch: Patch,
) -> Result<BTreeMap<String, String>, ApiError> {
    let labels = labels::merged(old.clone(), patch);
    let violations = labels::violations(&labels);
    if violations.is_empty() {
        Ok(labels)
    } else {
        Err(ApiError::invalid(violations))
    }
}

fn with_settings(mut settings: SettingValues, patch: Patch) -> Result<SettingValues, ApiError> {
    let mut violations = Vec::new();
    for (name, value) in patch {
        let changed = setting::set(&mut settings, &name, value.as_deref());
        collect(&mut violations, changed);
    }
    if violations.is_empty() {
        Ok(settings)
    } else {
        Err(ApiError::invalid(violations))
    }
}

/// What a body names, found.
async fn resolved(tx: &mut Tx, id: TenantId, wanted: CheckedTenant) -> Result<TenantNew, ApiError> {
    let organization = known_organization(tx, wanted.organization.as_deref()).await?;
    known_plan(tx, "/plan", wanted.plan.clone()).await?;
    Ok(wanted.into_new(id, organization))
}

pub(super) async fn known_organization(
    tx: &mut Tx,
    name: Option<&str>,
) -> Result<Option<OrganizationId>, ApiError> {
    let Some(name) = name else {
        return Ok(None);
    };
    let found = find_organization(tx, name).await?;
    Ok(Some(found.ok_or_else(|| unknown_organization(name))?.id))
}

fn unknown_organization(name: &str) -> Violation {
    let detail = format!("there is no organization {name}");
    Violation::new("/organization", "unknown_organization", detail)
}

pub(super) async fn known_plan(
    tx: &mut Tx,
    pointer: &str,
    slug: PlanSlug,
) -> Result<PlanSlug, ApiError> {
    match tx.plan(&slug).await? {
        Some(plan) => Ok(plan.slug),
        None => {
            let known = tx.plans().await?;
            let known: Vec<_> = known.iter().map(|plan| plan.slug.as_str()).collect();
            let detail = format!(
                "there is no plan {slug}; the plans are: {}",
                known.join(", ")
            );
            Err(Violation::new(pointer, "unknown_plan", detail).into())
        }
    }
}

impl From<CreateTenantError> for ApiError {
    fn from(error: CreateTenantError) -> Self {
        match error {
            CreateTenantError::SlugTaken => {
                Self::taken(ErrorCode::SlugTaken, "/slug", "another tenant")
            }
            CreateTenantError::Store(error) => error.into(),
        }
    }
}
