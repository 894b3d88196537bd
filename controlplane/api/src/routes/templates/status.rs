//! How far the last change of a template has reached its tenants.

use std::sync::Arc;

use axum::response::{IntoResponse, Json, Response};
use tessera_api_types::{Page, TemplateFailure, TemplateStatus};
use tessera_domain::Scope;
use tessera_store::TemplateFailureRow;
use utoipa_axum::router::OpenApiRouter;

use super::lookup;
use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::{At, Params};
use crate::input::list::{ListParams, Paging};
use crate::request::read::Read;
use crate::routing::handler::routes;

/// Failed tenants that a status names.
const FAILURES_MAX: u32 = 20;

pub(super) fn operations() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new()
        .routes(routes!(get_template_status))
        .routes(routes!(list_template_failures))
}

/// Tells how many tenants have the last change of a template, and why others could not take it.
///
/// The change is everywhere when `pending` and `failed` are 0. A failed tenant is tried again after as long as it has been
/// failing, and at least every 15 minutes.
#[utoipa::path(get, path = "/v1/organizations/{organization}/templates/{template}/status", tag = "templates",
    params(("organization" = String, Path, description = "Its id or slug"),
        ("template" = String, Path, description = "Its name")),
    responses((status = 200, body = TemplateStatus, description = "Its status")))]
async fn get_template_status(
    read: Read,
    At((organization, name)): At<(String, String)>,
) -> Result<Response, ApiError> {
    let (mut tx, row) = lookup::begin(&read, Scope::TenantsRead, &organization, &name).await?;
    let counts = tx.rollout_counts(&row).await?;
    let failures = tx.template_failures(&row, "", FAILURES_MAX).await?;
    tx.commit().await?;
    let mut status = TemplateStatus::default();
    status.revision = row.revision;
    (status.applied, status.pending) = (counts.applied, counts.pending);
    status.failed = counts.failed;
    status.failures = failures.into_iter().map(shape).collect();
    Ok(Json(status).into_response())
}

/// Lists the tenants that could not take the last change of a template, by slug, each with the reason.
#[utoipa::path(get, path = "/v1/organizations/{organization}/templates/{template}/failures", tag = "templates",
    params(("organization" = String, Path, description = "Its id or slug"),
        ("template" = String, Path, description = "Its name"), ListParams),
    responses((status = 200, body = Page<TemplateFailure>, description = "A page")))]
async fn list_template_failures(
    read: Read,
    At((organization, name)): At<(String, String)>,
    Params(params): Params<ListParams>,
) -> Result<Response, ApiError> {
    let (mut tx, row) = lookup::begin(&read, Scope::TenantsRead, &organization, &name).await?;
    let paging = Paging::new(&read.app, format!("failures of {}", row.id), params)?;
    let rows = tx
        .template_failures(&row, &paging.after, paging.rows())
        .await?;
    tx.commit().await?;
    let slug_of = |row: &TemplateFailureRow| row.slug.to_string();
    Ok(Json(paging.page(rows, slug_of, shape)).into_response())
}

fn shape(row: TemplateFailureRow) -> TemplateFailure {
    let mut shown = TemplateFailure::new(row.slug, row.tenant, row.reason, row.failed_at);
    shown.retry_at = row.retry_at;
    shown
}
