//! `/v1/tenants/{tenant}/metrics` and `/v1/platform/metrics`

use std::time::Instant;

use axum::Extension;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use tessera_api_types::IntegrationStatus;
use tessera_domain::Scope;
use tessera_store::{IntegrationRow, TenantRow};
use tessera_tenancy::{ObjectId, ObjectName};
use utoipa_axum::router::OpenApiRouter;

use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::At;
use crate::integrations::backlogs::{add_backlog, backlogs};
use crate::integrations::opened::Opened;
use crate::integrations::quotes::Quotes;
use crate::nodes::node_requests::ALL_NODES_LIMIT;
use crate::request::read::Read;
use crate::routing::handler::routes;
use crate::routing::resource::Resource;
use crate::shape;
use crate::telemetry::metrics::{PlatformFigures, RequestTimes, tenant_page};

const PROMETHEUS_TEXT: &str = "text/plain; version=0.0.4; charset=utf-8";
/// No tenant may have more integrations.
const INTEGRATIONS_MAX: u32 = 1_000;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(get_tenant_metrics))
        .routes(routes!(get_platform_metrics));
    Resource::new(operations)
}

/// Gets a tenant's metrics, in the text format of Prometheus.
///
/// For each quota: its limit, what is used of it, and how often it was exceeded. Nodes report changes at least once a minute.
/// With the scope `tenants:read`, also the state and the backlog of each integration.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/metrics", tag = "metrics",
    params(("tenant" = String, Path, description = "Its id or slug")),
    responses((status = 200, content_type = "text/plain", body = String, description = "The metrics")))]
async fn get_tenant_metrics(read: Read, At(tenant): At<String>) -> Result<Response, ApiError> {
    let (mut tx, tenant) = read.begin_tenant(Scope::QuotasRead, &tenant).await?;
    let rows = tx.find_quotas(tenant.id).await?;
    let rows = rows.ok_or_else(|| ApiError::no_such("tenant", tenant.slug.as_str()))?;
    let usage = tx.usage(tenant.id).await?;
    let (mut integrations, mut workers) = (Vec::new(), Vec::new());
    let may_list = read
        .caller
        .require_in_tenant(&tenant, Scope::TenantsRead.into());
    if may_list.is_ok() && rows.integrations > 0 {
        integrations = tx.integrations(tenant.id, "", INTEGRATIONS_MAX).await?;
        workers = tx.worker_ids().await?;
    }
    tx.commit().await?;
    let statuses = statuses(&read.app, &tenant, integrations, &workers).await;
    answer(tenant_page(
        &tenant.slug,
        &shape::quotas(&rows, &usage),
        &statuses,
    ))
}

async fn statuses(
    app: &App,
    tenant: &TenantRow,
    rows: Vec<IntegrationRow>,
    workers: &[u64],
) -> Vec<(ObjectName, IntegrationStatus)> {
    let ids: Vec<ObjectId> = rows.iter().map(|row| row.id).collect();
    let backlogs = backlogs(app, tenant.id, &ids, ALL_NODES_LIMIT).await;
    let mut backlogs = backlogs.into_iter().flatten();
    let statuses = rows.into_iter().map(|row| {
        let integration = Opened::new(app, row);
        let mut status = integration.status(tenant, workers, Quotes::Hidden);
        if let Some(backlog) = backlogs.next() {
            add_backlog(&mut status, backlog, &integration.progress);
        }
        (integration.row.definition.name, status)
    });
    statuses.collect()
}

/// Gets the metrics of this control plane, and what all tenants have stored, in the text format of Prometheus.
#[utoipa::path(get, path = "/v1/platform/metrics", tag = "metrics",
    responses((status = 200, content_type = "text/plain", body = String, description = "The metrics")))]
async fn get_platform_metrics(
    read: Read,
    Extension(requests): Extension<RequestTimes>,
) -> Result<Response, ApiError> {
    let mut tx = read.begin(Scope::PlatformRead).await?;
    let figures = PlatformFigures {
        requests,
        propagation: read.app.propagation.clone(),
        newest: tx.config_head().await?.newest.revision,
        nodes: read.app.hub.nodes(),
        usage: tx.usage_of_all().await?,
        backup_age: tx.backup_age().await?,
        invoice_delay: tx.invoice_delay().await?,
        mail_attempts: read.app.mail_attempts.clone(),
        mail_backlog: tx.mail_backlog().await?,
        integrations: tx.count_integrations().await?,
        integration_workers: tx.workers().await?.len(),
    };
    tx.commit().await?;
    answer(figures.page(Instant::now()))
}

fn answer(page: Result<String, prometheus::Error>) -> Result<Response, ApiError> {
    let page = page.map_err(|error| {
        tracing::error!(%error, "metrics cannot be written");
        ApiError::internal()
    })?;
    Ok(([(header::CONTENT_TYPE, PROMETHEUS_TEXT)], page).into_response())
}
