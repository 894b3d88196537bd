//! `/v1/tenants/{tenant}/quotas` and `/v1/platform/tenants/{tenant}/quotas`

use std::collections::BTreeMap;

use axum::response::{IntoResponse, Json, Response};
use tessera_api_types::{
    NearLimit, NewOverride, OverridesPatch, OverridesPut, Page, PlanMove, TenantQuotas,
};
use tessera_domain::quota::{check_end, check_name, check_observe, check_value};
use tessera_domain::text::{REASON_LEN_MAX, check_display};
use tessera_domain::{Override, Overrides, Scope};
use tessera_store::{QuotaRows, Tx};
use tessera_tenancy::{LimitCode, TenantId};
use utoipa_axum::router::OpenApiRouter;

use crate::error::ApiError;
use crate::input::extract::{At, Body, Params};
use crate::input::list::{ListParams, Paging, unix_now};
use crate::request::audit::Audit;
use crate::request::outcome::{Audited, Outcome};
use crate::request::read::{Read, with_etag};
use crate::request::write::{Write, WriteParams};
use crate::routes::collect;
use crate::routing::handler::routes;
use crate::routing::resource::Resource;
use crate::shape;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(get_quotas))
        .routes(routes!(list_near_limits))
        .routes(routes!(put_plan_version))
        .routes(routes!(get_quotas_of, put_quotas, patch_quotas));
    Resource::new(operations)
}

/// Gets a tenant's quotas, as they are in effect.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/quotas", tag = "quotas",
    params(("tenant" = String, Path, description = "Its id or slug")),
    responses((status = 200, body = TenantQuotas, description = "Every quota")))]
async fn get_quotas(read: Read, At(tenant): At<String>) -> Result<Response, ApiError> {
    quotas_of(read, Scope::QuotasRead, &tenant).await
}

/// Gets a tenant's quotas, as they are in effect.
#[utoipa::path(get, path = "/v1/platform/tenants/{tenant}/quotas", tag = "quotas",
    params(("tenant" = String, Path, description = "Its id or slug")),
    responses((status = 200, body = TenantQuotas, description = "Every quota")))]
async fn get_quotas_of(read: Read, At(tenant): At<String>) -> Result<Response, ApiError> {
    // A tenant's key has no business under this path, whatever the tenant.
    read.caller.require_platform(Scope::PlatformRead)?;
    quotas_of(read, Scope::QuotasRead, &tenant).await
}

/// Makes these all the overrides of a tenant's quotas. One that is not named falls back to the plan.
#[utoipa::path(put, path = "/v1/platform/tenants/{tenant}/quotas", tag = "quotas",
    params(("tenant" = String, Path, description = "Its id or slug"), WriteParams,
        ("If-Match" = String, Header, description = "The `ETag` that was read, or `*`")),
    request_body = OverridesPut, responses((status = 200, body = TenantQuotas, description = "Changed"),
    (status = 202, body = TenantQuotas, description = "Changed; some node has not applied it yet")))]
async fn put_quotas(
    write: Write,
    At(tenant): At<String>,
    body: Body<OverridesPut>,
) -> Result<Response, ApiError> {
    let OverridesPut { quotas, reason } = body.value;
    let quotas = quotas
        .into_iter()
        .map(|(name, to)| (name, Some(to)))
        .collect();
    let changes = checked(quotas, reason)?;
    change(write, &tenant, &body.bytes, changes, |_| {
        Overrides::default()
    })
    .await
}

/// Changes some overrides of a tenant's quotas.
///
/// A merge patch over the names of quotas: a name that is absent stays, `null` removes its override,
/// which gives the plan's value back, and `{"limit": null}` makes it unlimited.
#[utoipa::path(patch, path = "/v1/platform/tenants/{tenant}/quotas", tag = "quotas",
    params(("tenant" = String, Path, description = "Its id or slug"), WriteParams,
        ("If-Match" = String, Header, description = "The `ETag` that was read, or `*`")),
    request_body(content((OverridesPatch = "application/json"), (OverridesPatch = "application/merge-patch+json"))),
    responses((status = 200, body = TenantQuotas, description = "Changed"),
    (status = 202, body = TenantQuotas, description = "Changed; some node has not applied it yet")))]
async fn patch_quotas(
    write: Write,
    At(tenant): At<String>,
    body: Body<OverridesPatch>,
) -> Result<Response, ApiError> {
    let changes = checked(body.value.quotas, body.value.reason)?;
    change(write, &tenant, &body.bytes, changes, |present| present).await
}

/// Moves a tenant to another version of its plan. Its overrides stay.
#[utoipa::path(put, path = "/v1/platform/tenants/{tenant}/plan-version", tag = "quotas",
    params(("tenant" = String, Path, description = "Its id or slug"), WriteParams),
    request_body = PlanMove, responses((status = 200, body = TenantQuotas, description = "Moved"),
        (status = 202, body = TenantQuotas, description = "Moved; some node has not applied it yet")))]
async fn put_plan_version(
    write: Write,
    At(tenant): At<String>,
    body: Body<PlanMove>,
) -> Result<Response, ApiError> {
    let asked = body.value.version;
    write
        .in_tenant(&[Scope::PlansAssign], &tenant, &body.bytes, |tx, tenant| {
            Box::pin(async move {
                let newest = tx.plan(&tenant.plan).await?.map_or(0, |plan| plan.version);
                let version = asked.map_or(newest, u64::from);
                if !(1..=newest).contains(&version) {
                    return Err(ApiError::no_such("plan version", &version.to_string()));
                }
                let old = tx.quotas(tenant.id).await?;
                let rows = tx.set_plan_version(tenant.id, version).await?;
                written(tx, tenant.id, &old, &rows).await
            })
        })
        .await
}

/// Lists the quotas of which tenants use 80 percent or more, by tenant and name.
#[utoipa::path(get, path = "/v1/platform/near-limits", tag = "quotas", params(ListParams),
    responses((status = 200, body = Page<NearLimit>, description = "A page")))]
async fn list_near_limits(
    read: Read,
    Params(params): Params<ListParams>,
) -> Result<Response, ApiError> {
    let mut tx = read.begin(Scope::PlatformRead).await?;
    let paging = Paging::new(&read.app, "near-limits".into(), params)?;
    let after = paging.after.split_once('/').unwrap_or_default();
    let rows = tx.near_limits(after, paging.rows()).await?;
    tx.commit().await?;
    let page = paging.page(
        rows,
        |row| format!("{}/{}", row.tenant, row.name),
        |row| NearLimit::new(row.tenant, row.name, row.usage, row.percent),
    );
    Ok(Json(page).into_response())
}

/// Overrides to set, or to remove where there is none.
type Changes = Vec<(LimitCode, Option<Override>)>;

async fn quotas_of(read: Read, scope: Scope, tenant: &str) -> Result<Response, ApiError> {
    let (mut tx, tenant) = read.begin_tenant(scope, tenant).await?;
    let rows = tx.find_quotas(tenant.id).await?;
    let rows = rows.ok_or_else(|| ApiError::no_such("tenant", tenant.slug.as_str()))?;
    let usage = tx.usage(tenant.id).await?;
    tx.commit().await?;
    Ok(with_etag(rows.revision, shape::quotas(&rows, &usage)))
}

async fn written(
    tx: &mut Tx,
    tenant: TenantId,
    old: &QuotaRows,
    rows: &QuotaRows,
) -> Result<Audited, ApiError> {
    let quotas = shape::quotas(rows, &tx.usage(tenant).await?);
    let outcome = Outcome::ok(rows.revision, &quotas, rows.config_revision);
    Ok(outcome.audited(Audit::of_quotas(old, rows)))
}

/// Lays changes over what `base` makes of the present overrides.
async fn change(
    write: Write,
    tenant: &str,
    body: &[u8],
    changes: Changes,
    base: fn(Overrides) -> Overrides,
) -> Result<Response, ApiError> {
    let precondition = write.precondition();
    write
        .in_tenant(&[Scope::QuotasWrite], tenant, body, |tx, tenant| {
            Box::pin(async move {
                let old = tx.quotas(tenant.id).await?;
                precondition.require(old.revision)?;
                let mut overrides = base(old.overrides.clone());
                for (code, to) in changes {
                    match to {
                        Some(to) => overrides.set(code, to),
                        None => overrides.remove(code),
                    }
                }
                let rows = if overrides == old.overrides {
                    old.clone()
                } else {
                    tx.set_overrides(&tenant, &overrides).await?
                };
                written(tx, tenant.id, &old, &rows).await
            })
        })
        .await
}

fn checked(
    quotas: BTreeMap<String, Option<NewOverride>>,
    reason: Option<String>,
) -> Result<Changes, ApiError> {
    let mut violations = Vec::new();
    if let Some(reason) = &reason {
        collect(
            &mut violations,
            check_display("/reason", reason, REASON_LEN_MAX),
        );
    }
    let mut changes = Vec::new();
    for (name, to) in quotas {
        let Some(code) = collect(&mut violations, check_name(&name)) else {
            continue;
        };
        if let Some(to) = to {
            collect(&mut violations, check_value(code, to.limit));
            collect(&mut violations, check_observe(code, to.observe));
            collect(&mut violations, check_end(code, to.ends_after_seconds));
        }
        let to = to.map(|to| Override {
            limit: to.limit,
            reason: reason.clone(),
            observe: to.observe,
            ends_at: to
                .ends_after_seconds
                .map(|seconds| unix_now().saturating_add(seconds)),
        });
        changes.push((code, to));
    }
    if violations.is_empty() {
        Ok(changes)
    } else {
        Err(ApiError::invalid(violations))
    }
}
