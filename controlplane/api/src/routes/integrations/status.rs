//! Whether an integration works: its status, and a test of its target.

use std::sync::Arc;
use std::time::UNIX_EPOCH;

use axum::http::request::Parts;
use axum::response::{IntoResponse, Json, Response};
use serde_json::json;
use tessera_api_types::{ErrorCode, IntegrationStatus, IntegrationTest};
use tessera_domain::Scope;
use tessera_store::{IntegrationRow, StoreError, View};
use tessera_tenancy::integration::Backlog;
use tessera_tenancy::{NodeRequestKind, NodeResponse, TenantStatus};
use tokio::time::timeout;
use utoipa_axum::router::OpenApiRouter;

use super::lookup::{Found, find};
use crate::admission::fair_permits::Holder;
use crate::admission::permits::RequestPermits;
use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::{At, NoBody};
use crate::integrations::backlogs::add_backlog;
use crate::integrations::opened::Opened;
use crate::integrations::quotes::{Quotes, TestOutcome};
use crate::integrations::waiting::{self, Subscription, require_workers, test_target};
use crate::nodes::node_requests::ALL_NODES_LIMIT;
use crate::request::outcome::Outcome;
use crate::request::read::Read;
use crate::request::write::idempotency_key;
use crate::routing::handler::routes;
use crate::routing::resource::Resource;
use crate::templates::managed::refuse_order_of_tenant;

pub(crate) fn resource() -> Resource {
    Resource::new(
        OpenApiRouter::new()
            .routes(routes!(get_integration_status))
            .routes(routes!(test_integration)),
    )
}

/// Gets the state of an integration, with its backlog, its rate and its last error.
///
/// What was delivered is counted a few seconds later. Errors have the target's own words only with the scope `messages:read`.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/integrations/{integration}/status", tag = "integrations",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("integration" = String, Path, description = "Its name")),
    responses((status = 200, body = IntegrationStatus, description = "Its status")))]
async fn get_integration_status(
    read: Read,
    At((tenant, name)): At<(String, String)>,
) -> Result<Response, ApiError> {
    let Found {
        tenant,
        integration,
        workers,
    } = find(&read, Scope::TenantsRead, &tenant, &name).await?;
    let quotes = Quotes::for_caller(&read.caller, &tenant, &integration.row);
    let mut status = integration.status(&tenant, &workers, quotes);
    if let Some(backlog) = backlog(&read.app, &integration.row).await {
        // Metrics keep the workers' count, because a counter must not fall while no node responds.
        status.delivered = integration.progress.delivered_with(&backlog);
        add_backlog(&mut status, backlog, &integration.progress);
    }
    Ok(Json(status).into_response())
}

/// `None` if no node responds in time.
pub(super) async fn backlog(app: &App, row: &IntegrationRow) -> Option<Backlog> {
    let asking = app.request_serving_node(
        row.tenant,
        NodeRequestKind::Backlog {
            integration: row.id,
        },
    );
    let Ok(Ok(NodeResponse::Backlog(backlog))) = timeout(ALL_NODES_LIMIT, asking).await else {
        return None;
    };
    Some(backlog)
}

/// Tests the target of an integration, without delivering a message.
///
/// The status is 200 also if the test has failed: see `ok`. After a successful test the integration has subscribed, so it
/// gets every message that is published from then on. 429: too many tests are running. 503 `no_worker`: no worker is running.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/integrations/{integration}/test", tag = "integrations",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("integration" = String, Path, description = "Its name")),
    responses((status = 200, body = IntegrationTest, description = "The result")))]
async fn test_integration(
    read: Read,
    parts: Parts,
    At((tenant, name)): At<(String, String)>,
    _: NoBody,
) -> Result<Response, ApiError> {
    idempotency_key(&parts)?;
    let Found {
        tenant,
        integration,
        workers,
    } = find(&read, Scope::TenantsWrite, &tenant, &name).await?;
    refuse_order_of_tenant(&read.caller, &integration.row)?;
    let quotes = Quotes::for_caller(&read.caller, &tenant, &integration.row);
    if tenant.effective_status() == TenantStatus::Suspended {
        return Err(ApiError::new(
            ErrorCode::Suspended,
            "integrations do not run while their tenant is suspended",
        ));
    }
    require_workers(&workers)?;
    let permit = read
        .app
        .integration_tests
        .try_acquire(Holder::from(&tenant))?;
    read.record_order(integration.audit().in_tenant(&tenant))
        .await?;
    if let Some(permits) = parts.extensions.get::<RequestPermits>() {
        permits.release();
    }
    let (app, config) = (Arc::clone(&read.app), integration.row.config_revision);
    // A caller that hangs up does not end the test on the worker, so it must not free the permit.
    let testing = read.app.tasks.spawn(async move {
        let _permit = permit;
        run_test(&app, &integration).await
    });
    let outcome = testing.await.map_err(|_| ApiError::internal())??;
    let result = quotes.test(&outcome);
    Ok(Outcome::shown(&result, config).into_answer(None))
}

async fn run_test(app: &App, integration: &Opened) -> Result<TestOutcome, ApiError> {
    let (row, outcome) = (&integration.row, test_target(app, integration).await?);
    if integration.secrets_advice().is_some() {
        return Ok(outcome);
    }
    timeout(app.database_limit, record_test(app, row, &outcome))
        .await
        .map_err(|_| ApiError::unavailable())??;
    if outcome.result.ok
        && waiting::subscription(app, (row.tenant, TenantStatus::Active), row.id).await
            == Subscription::Missing
    {
        let message = "The target works, but the integration has not subscribed to its topics yet. Check its status.";
        return Ok(TestOutcome::failed(
            message.to_owned(),
            outcome.result.duration_ms,
        ));
    }
    Ok(outcome)
}

async fn record_test(
    app: &App,
    tested: &IntegrationRow,
    outcome: &TestOutcome,
) -> Result<(), StoreError> {
    let now_ms =
        u64::try_from(UNIX_EPOCH.elapsed().unwrap_or_default().as_millis()).unwrap_or_default();
    let mut tx = app.store.begin(View::Tenant(tested.tenant)).await?;
    if let Some(row) = tx.lock_integrations(&[tested.id]).await?.pop()
        && row.revision == tested.revision
    {
        let mut progress = Opened::new(app, row).progress;
        progress.take_test(tested.revision, outcome, now_ms);
        tx.set_integration_progress(vec![(tested.id, json!(progress))])
            .await?;
        tx.order_checks(&[(tested.id, 0)]).await?;
    }
    tx.commit().await
}
