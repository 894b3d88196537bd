//! `/v1/tenants`

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::State;
use axum::response::{IntoResponse, Json, Response};
use serde::{Deserialize, Deserializer};
use tessera_api_types::{
    ErrorCode, NewTenant, Page, TenantChange, TenantDefinition, TenantDetails,
    TenantStatus as StatusShape, WriteAccepted,
};
use tessera_domain::text::{
    check_label_count, check_label_key, check_label_value, check_plan, check_slug, member,
};
use tessera_domain::text_rule::{SLUG, id_pattern};
use tessera_domain::{Scope, Violation, setting};
use tessera_store::{CreateTenantError, TenantNew, TenantRef, TenantRow, TenantUpdate, Tx};
use tessera_tenancy::names::LABEL_LEN_MAX;
use tessera_tenancy::{NodeId, PlanSlug, SettingValues, TenantId, TenantSlug, TenantStatus};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::app::App;
use crate::error::ApiError;
use crate::extract::{At, Body, NoBody, Params};
use crate::list::{ListParams, Paging};
use crate::outcome::Outcome;
use crate::random::random_bytes;
use crate::read::{Read, with_etag};
use crate::resource::{Resource, text_schema};
use crate::routes::organizations::organization_ref;
use crate::routes::{collect, operations};
use crate::shape;
use crate::write::{Write, WriteParams};

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(create_tenant, list_tenants))
        .routes(routes!(
            get_tenant,
            ensure_tenant,
            patch_tenant,
            delete_tenant
        ))
        .routes(routes!(suspend_tenant))
        .routes(routes!(resume_tenant));
    let id_or_slug = format!("{}|{SLUG}", id_pattern(TenantId::PREFIX));
    Resource::new(operations)
        .with_path_part("tenant", text_schema(&id_or_slug, LABEL_LEN_MAX, "acme"))
}

/// Which tenants.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct TenantListParams {
    /// Items at most: 1 to 500, 50 unless given.
    #[param(minimum = 1, maximum = 500)]
    limit: Option<u32>,
    /// The `next_cursor` of the page before.
    cursor: Option<String>,
    /// Only those with this status.
    #[param(value_type = Option<String>)]
    status: Option<StatusShape>,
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
            (protects, Scope::TenantsManage),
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
}

impl CheckedTenant {
    /// A tenant without an owner and labels.
    pub(super) fn of(slug: &str, plan: &str) -> Result<Self, ApiError> {
        let mut definition = TenantDefinition::default();
        plan.clone_into(&mut definition.plan);
        checked(slug, definition)
    }
}

/// Creates a tenant.
#[utoipa::path(post, path = "/v1/tenants", tag = "tenants", params(WriteParams),
    request_body = NewTenant, responses((status = 201, body = TenantDetails, description = "Created"),
    (status = 202, body = TenantDetails, description = "Created; some node has not applied it yet")))]
async fn create_tenant(write: Write, body: Body<NewTenant>) -> Result<Response, ApiError> {
    let (slug, definition) = body.value.into_parts();
    let wanted = checked(&slug, definition)?;
    let id = TenantId::from_bytes(random_bytes()?);
    let about = write.caller.about.clone();
    write
        .on_platform(Scope::TenantsManage, &body.bytes, move |tx| {
            Box::pin(async move {
                let created = create(tx, id, wanted).await?;
                about.tenant(id);
                Ok(created)
            })
        })
        .await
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
    let (precondition, about) = (write.precondition(), write.caller.about.clone());
    write
        .on_platform(Scope::TenantsManage, &body.bytes, |tx| {
            Box::pin(async move {
                let reference = TenantRef::Slug(wanted.slug.clone());
                // Names in the body are checked also if the tenant exists.
                let id = TenantId::from_bytes(random_bytes()?);
                let new = resolved(tx, id, wanted).await?;
                if tx.tenant(&reference).await?.is_none() {
                    match tx.create_tenant(&new).await {
                        Ok(row) => {
                            about.tenant(row.id);
                            return Ok(created(row));
                        }
                        // Another request has created it since we looked.
                        Err(CreateTenantError::SlugTaken) => {}
                        Err(error) => return Err(error.into()),
                    }
                }
                let row = tx.tenant(&reference).await?;
                let row = row.ok_or_else(|| ApiError::no_such("tenant", &name))?;
                about.tenant(row.id);
                precondition.check(row.revision)?;
                Ok(unchanged(row))
            })
        })
        .await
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
        .in_tenant(&[Scope::TenantsManage], id, body, |tx, row| {
            Box::pin(async move {
                known_plan(tx, plan).await?;
                precondition.check(row.revision)?;
                Ok(unchanged(row))
            })
        })
        .await
}

/// Lists the tenants that the caller may see, by slug.
#[utoipa::path(get, path = "/v1/tenants", tag = "tenants", params(TenantListParams),
    responses((status = 200, body = Page<TenantDetails>, description = "A page")))]
async fn list_tenants(
    State(app): State<Arc<App>>,
    read: Read,
    Params(params): Params<TenantListParams>,
) -> Result<Response, ApiError> {
    let mut tx = read.begin(Scope::TenantsRead).await?;
    let TenantListParams {
        limit,
        cursor,
        status,
    } = params;
    let name = format!("tenants of {:?} with {status:?}", read.caller.tenant);
    let paging = Paging::new(&app, name, ListParams { limit, cursor })?;
    let status = status.map(status_of);
    let rows = tx.tenants(&paging.after, paging.rows(), status).await?;
    tx.commit().await?;
    Ok(Json(paging.page(rows, |row| row.slug.to_string(), shape::tenant)).into_response())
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
    let precondition = write.precondition();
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
                let plan = match plan {
                    Some(plan) => known_plan(tx, plan).await?,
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
                Ok(changed(row))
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
        .in_tenant(&[Scope::TenantsManage], &name, &body.bytes, |tx, old| {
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
                Ok(Outcome::gone(config).going_on(location))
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
                    Ok(changed(tx.update_tenant(&old, &update).await?))
                })
            },
        )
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
) -> Result<Outcome, ApiError> {
    let new = resolved(tx, id, wanted).await?;
    Ok(created(tx.create_tenant(&new).await?))
}

fn created(row: TenantRow) -> Outcome {
    let location = format!("/v1/tenants/{}", row.id);
    let (revision, config) = (row.revision, row.config_revision);
    Outcome::created(location, revision, &shape::tenant(row), config)
}

fn changed(row: TenantRow) -> Outcome {
    let (revision, config) = (row.revision, row.config_revision);
    Outcome::ok(revision, &shape::tenant(row), config)
}

fn unchanged(row: TenantRow) -> Outcome {
    changed(row)
}

fn checked(slug: &str, given: TenantDefinition) -> Result<CheckedTenant, ApiError> {
    let mut violations = Vec::new();
    let slug = collect(&mut violations, check_slug("/slug", slug));
    let plan = collect(&mut violations, check_plan("/plan", &given.plan));
    violations.extend(check_labels(&given.labels));
    match (slug, plan) {
        (Some(slug), Some(plan)) if violations.is_empty() => Ok(CheckedTenant {
            slug,
            plan,
            organization: given.organization,
            labels: given.labels,
            deletion_protection: given.deletion_protection,
        }),
        _ => Err(ApiError::invalid(violations)),
    }
}

fn check_labels(labels: &BTreeMap<String, String>) -> Vec<Violation> {
    let mut violations = Vec::new();
    collect(&mut violations, check_label_count("/labels", labels.len()));
    for (key, value) in labels {
        let pointer = member("/labels", key);
        collect(&mut violations, check_label_key(&pointer, key));
        collect(&mut violations, check_label_value(&pointer, value));
    }
    violations
}

fn merged(
    old: &BTreeMap<String, String>,
    patch: Patch,
) -> Result<BTreeMap<String, String>, ApiError> {
    let mut labels = old.clone();
    for (key, value) in patch {
        match value {
            Some(value) => labels.insert(key, value),
            None => labels.remove(&key),
        };
    }
    let violations = check_labels(&labels);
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
    let organization = match &wanted.organization {
        None => None,
        Some(name) => {
            let found = match organization_ref(name) {
                Some(reference) => tx.organization(&reference).await?,
                None => None,
            };
            let unknown = || {
                Violation::new(
                    "/organization",
                    "unknown_organization",
                    format!("there is no organization {name}"),
                )
            };
            Some(found.ok_or_else(unknown)?.id)
        }
    };
    Ok(TenantNew {
        id,
        slug: wanted.slug,
        plan: known_plan(tx, wanted.plan).await?,
        organization,
        labels: wanted.labels,
        deletion_protection: wanted.deletion_protection,
    })
}

async fn known_plan(tx: &mut Tx, slug: PlanSlug) -> Result<PlanSlug, ApiError> {
    match tx.plan(&slug).await? {
        Some(plan) => Ok(plan.slug),
        None => {
            let known = tx.plans().await?;
            let known: Vec<_> = known.iter().map(|plan| plan.slug.as_str()).collect();
            let detail = format!(
                "there is no plan {slug}; the plans are: {}",
                known.join(", ")
            );
            Err(Violation::new("/plan", "unknown_plan", detail).into())
        }
    }
}

const fn status_of(shape: StatusShape) -> TenantStatus {
    match shape {
        StatusShape::Active => TenantStatus::Active,
        StatusShape::Suspended => TenantStatus::Suspended,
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
