//! `/v1/tenants`

pub(super) mod create;
mod outcomes;
mod owner_suspension;
mod plan_change;
mod search;
mod settings;
mod undelivered;

use std::collections::BTreeMap;
use std::time::Duration;

use axum::response::Response;
use serde::{Deserialize, Deserializer};
use tessera_api_types::{
    ErrorCode, TenantChange, TenantDetails, TenantOrganizationPut, WriteAccepted,
};
use tessera_domain::text::check_plan;
use tessera_domain::text_rule::{SLUG, id_pattern};
use tessera_domain::{Scope, labels};
use tessera_store::{TenantUpdate, View};
use tessera_tenancy::names::LABEL_LEN_MAX;
use tessera_tenancy::{NodeId, TenantId, TenantStatus};
use utoipa_axum::router::OpenApiRouter;

use self::outcomes::{audit_of, changed, moved};
use self::settings::with_settings;
use self::undelivered::{Deletion, DeletionParams};
use crate::access::references::{known_organization, known_plan};
use crate::access::visible::organization_of;
use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::{At, Body, NoBody};
use crate::request::outcome::Outcome;
use crate::request::read::{Read, with_etag};
use crate::request::write::{Write, WriteParams};
use crate::restoring::{cancel_conversion, refuse_while_restoring};
use crate::routes::operations;
use crate::routing::handler::routes;
use crate::routing::resource::{Resource, text_schema};
use crate::shape;
use crate::templates::attaching;
use crate::templates::awaited_copies::AwaitedCopies;
use crate::templates::forced::{ForceParams, ForcedWrite};
use crate::templates::managed::refuse_managed_settings;
use crate::tenants::suspension::refuse_suspended_tenant;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .merge(create::operations())
        .merge(search::operations())
        .merge(plan_change::operations())
        .merge(owner_suspension::operations())
        .merge(undelivered::operations())
        .routes(routes!(get_tenant, patch_tenant, delete_tenant))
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
    #[serde(default, deserialize_with = "present")]
    template: Option<Option<String>>,
    deletion_protection: Option<bool>,
}

impl PatchRead {
    /// The scopes that it needs.
    fn scopes(&self) -> Vec<Scope> {
        let (assigns, protects) = (self.plan.is_some(), self.deletion_protection.is_some());
        let writes = self.labels.is_some()
            || self.settings.is_some()
            || self.template.is_some()
            || !(assigns || protects);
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

fn present<'de, T: Deserialize<'de>, D: Deserializer<'de>>(
    from: D,
) -> Result<Option<Option<T>>, D::Error> {
    Option::deserialize(from).map(Some)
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

/// Changes a tenant's plan, labels, settings, template or protection against deletion.
///
/// A merge patch: what is absent stays, a label that is null is removed, a setting that is null follows
/// its default. Changing the plan needs the scope `plans:assign`. Overrides of quotas stay.
/// A customer chooses among the plans of its organization, at most 10 times in 24 hours.
/// A changed setting applies to the next message of connected devices.
///
/// A `template` is applied at once, and needs the scopes for what the former and the new one contain. A tenant that leaves a
/// template keeps its policies and settings, and loses its caps and the other copies. 409 `template_conflict`: a name is taken,
/// or an integration would be deleted without `force`. 409 `managed_by_template`: the template has another value for a setting.
#[utoipa::path(patch, path = "/v1/tenants/{tenant}", tag = "tenants",
    params(("tenant" = String, Path, description = "Its id or slug"), ForceParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    request_body(content((TenantChange = "application/json"), (TenantChange = "application/merge-patch+json"))),
    responses((status = 200, body = TenantDetails, description = "Changed"),
    (status = 202, body = TenantDetails, description = "Changed; some node has not applied it yet")))]
async fn patch_tenant(
    ForcedWrite { write, backlogs }: ForcedWrite,
    At(name): At<String>,
    body: Body<PatchRead>,
) -> Result<Response, ApiError> {
    let scopes = body.value.scopes();
    let PatchRead {
        plan,
        labels,
        settings: patch,
        template,
        deletion_protection,
    } = body.value;
    let plan = plan.map(|plan| check_plan("/plan", &plan)).transpose()?;
    let (app, precondition) = (write.app.clone(), write.precondition());
    let is_operator = write.caller.has_on_platform(Scope::PlansAssign);
    let (caller, patch) = (write.caller.clone(), patch.unwrap_or_default());
    let awaited = AwaitedCopies::of(&write);
    let noted = awaited.clone();
    let response = write
        .in_tenant(&scopes, &name, &body.bytes, |tx, old| {
            Box::pin(async move {
                precondition.check(old.revision)?;
                let labels = match labels {
                    Some(Some(patch)) => merged(&old.labels, patch)?,
                    Some(None) => BTreeMap::new(),
                    None => old.labels.clone(),
                };
                let settings = with_settings(&old, &patch)?;
                let template = match template {
                    Some(name) => {
                        Some(attaching::prepare_change(&caller, tx, &old, name.as_deref()).await?)
                    }
                    None => refuse_managed_settings(&old, &patch).map(|()| None)?,
                };
                let plan = match plan {
                    Some(plan) if is_operator => known_plan(tx, "/plan", plan).await?,
                    Some(plan) => plan_change::admitted_plan(tx, &old, plan).await?,
                    None => old.plan.clone(),
                };
                let update = TenantUpdate {
                    status: old.status,
                    plan,
                    labels,
                    settings,
                    deletion_protection: deletion_protection.unwrap_or(old.deletion_protection),
                };
                let mut row = tx.update_tenant(&old, &update).await?;
                if let Some(template) = template {
                    row = attaching::attach(&app, tx, &row, template.as_ref(), backlogs).await?;
                    refuse_managed_settings(&row, &patch)?;
                    noted.note(&row);
                }
                Ok(changed(old, row))
            })
        })
        .await?;
    Ok(awaited.wait(response).await)
}

/// Deletes a tenant and everything in it.
///
/// At once and for good: its credentials, keys and quotas. Undelivered messages are discarded, unless `if_drained`
/// is set. The nodes refuse its devices at once, and then
/// remove its sessions, queues, retained messages and routes; `Location` names the operation that tells when
/// nothing is left. 409 `deletion_protected` while the tenant has `deletion_protection`.
/// A customer gets 403 `suspended` while the operator has suspended the tenant or its organization.
/// If devices could ever log in, its slug stays reserved for its organization.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}", tag = "tenants",
    params(("tenant" = String, Path, description = "Its id or slug"), DeletionParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    responses((status = 204, description = "Gone",
        headers(("Location" = String, description = "The operation that tells when the nodes have removed its data"))),
    (status = 202, body = WriteAccepted, description = "Gone; some node has not applied it yet",
        headers(("Location" = String, description = "The operation that tells when the nodes have removed its data")))))]
async fn delete_tenant(
    mut deletion: Deletion,
    At(name): At<String>,
    body: NoBody,
) -> Result<Response, ApiError> {
    let drain = Box::pin(deletion.count(&name)).await;
    let write = deletion.write;
    let precondition = write.precondition();
    let (operation, location) = operations::begin()?;
    let nodes = expected_nodes(&write.app);
    let is_operator = write.caller.has_on_platform(Scope::TenantsDelete);
    write
        .in_tenant(&[Scope::TenantsDelete], &name, &body.bytes, |tx, old| {
            Box::pin(async move {
                precondition.check(old.revision)?;
                if !is_operator {
                    refuse_suspended_tenant(&old, &organization_of(tx, &old).await?)?;
                }
                if old.deletion_protection {
                    let detail = format!(
                        "tenant {} has `deletion_protection`: set it to false first",
                        old.slug
                    );
                    return Err(ApiError::new(ErrorCode::DeletionProtected, detail));
                }
                drain.check(old.id)?;
                cancel_conversion(tx, old.id).await?;
                let config = tx.delete_tenant(old.id, operation, &nodes).await?;
                if let Some(organization) = old.organization {
                    tx.pass_budgets_on(old.id, organization).await?;
                }
                let audit = audit_of(&old).before(&shape::tenant(old));
                Ok(Outcome::gone(config).going_on(location).audited(audit))
            })
        })
        .await
}

/// Suspends a tenant: its devices are refused and disconnected; what it stored is kept.
///
/// Only the operator may. An organization uses `put_owner_suspension`.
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
///
/// It lifts only the operator's suspension. An organization uses `delete_owner_suspension`.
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
                    refuse_while_restoring(tx, old.id).await?;
                    cancel_conversion(tx, old.id).await?;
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
/// 409 `template_conflict` while it has a template.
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
                if let Some(template) = old.template.as_ref().filter(|_| owner != old.organization) {
                    let detail = format!(
                        "tenant {} has the template {} of its organization; set its `template` to null first",
                        old.slug, template.name
                    );
                    return Err(ApiError::new(ErrorCode::TemplateConflict, detail));
                }
                let row = tx.move_tenant(&old, owner).await?;
                Ok(moved(old, row))
            })
        })
        .await
}

/// The nodes that are to report that they removed the data of a tenant.
pub(super) fn expected_nodes(app: &App) -> Vec<NodeId> {
    let views = app.hub.nodes().into_iter();
    views
        .filter(|view| view.last_seen_at.elapsed() < EXPECTED_FOR)
        .map(|view| view.node)
        .collect()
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
