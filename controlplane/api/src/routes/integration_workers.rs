//! `/v1/platform/integration-workers`, and the path that workers poll, which is not part of the API document.

use std::sync::Arc;

use axum::Router;
use axum::extract::{Request, State};
use axum::response::{IntoResponse, Json, Response};
use axum::routing::post;
use tessera_api_types::worker::{
    AssignmentPage, POLL_PATH, PollRequest, PollResponse, REQUEST_BYTES_MAX, RESPONSE_BYTES_MAX,
    STATUSES_MAX, TestOrder,
};
use tessera_api_types::{ErrorCode, IntegrationWorker, Page};
use tessera_domain::Scope;
use tessera_domain::integration::worker_of;
use tessera_store::{ActiveTenant, StoreError, Tx, View, WorkerRow};
use utoipa_axum::router::OpenApiRouter;

use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::{Params, read_body};
use crate::input::json::read_json;
use crate::input::list::{ListParams, Paging};
use crate::integrations::opened::Opened;
use crate::integrations::reports;
use crate::request::read::Read;
use crate::routing::handler::routes;
use crate::routing::resource::Resource;

/// Integrations that are examined for one page of assignments.
const PAGE_INTEGRATIONS_MAX: u32 = 200;
/// A page ends with the integration that takes it, or the definitions that are read for it, beyond so many bytes. With 16
/// consumers of that integration and 16 tests, each with the largest settings, a response still fits its bound.
const PAGE_BYTES: usize = RESPONSE_BYTES_MAX / 16;
/// Characters of a worker's name that are kept.
const NAME_LEN_MAX: usize = 128;

pub(crate) fn resource() -> Resource {
    Resource::new(OpenApiRouter::new().routes(routes!(list_integration_workers)))
}

pub(crate) fn router() -> Router<Arc<App>> {
    Router::new().route(POLL_PATH, post(take_poll))
}

/// Lists the workers that run integrations.
///
/// A worker that has been silent for five seconds leaves the list, and the others take over its consumers.
#[utoipa::path(get, path = "/v1/platform/integration-workers", tag = "platform", params(ListParams),
    responses((status = 200, body = Page<IntegrationWorker>, description = "A page")))]
async fn list_integration_workers(
    read: Read,
    Params(params): Params<ListParams>,
) -> Result<Response, ApiError> {
    let mut tx = read.begin(Scope::PlatformRead).await?;
    let paging = Paging::new(&read.app, "integration workers".to_owned(), params)?;
    let mut rows = tx.workers().await?;
    tx.commit().await?;
    let id_of = |row: &WorkerRow| format!("{:016x}", row.id);
    rows.retain(|row| id_of(row) > paging.after);
    rows.sort_by_key(|row| row.id);
    rows.truncate(paging.rows() as usize);
    let page = paging.page(rows, id_of, |row| {
        let mut shown = IntegrationWorker::new(id_of(&row), row.name, row.started_at);
        (shown.consumers, shown.last_seen_at) = (row.consumers, row.seen_at);
        shown
    });
    Ok(Json(page).into_response())
}

/// The edge has checked the worker's token.
async fn take_poll(
    State(app): State<Arc<App>>,
    request: Request,
) -> Result<Json<PollResponse>, ApiError> {
    let bytes = read_body(request, REQUEST_BYTES_MAX).await?;
    let poll: PollRequest = read_json(&bytes, |_| Vec::new())?;
    if !poll.accepts_copies {
        let detail = "this worker is too old for this control plane: upgrade it";
        return Err(ApiError::new(ErrorCode::UpgradeNeeded, detail));
    }
    let count = poll.statuses.len().max(poll.test_results.len());
    if count > STATUSES_MAX {
        return Err(ApiError::malformed(format!(
            "a poll may have {STATUSES_MAX} statuses or test results, has {count}"
        )));
    }
    let response = tokio::time::timeout(app.database_limit, Box::pin(respond(&app, &poll))).await;
    Ok(Json(response.map_err(|_| ApiError::unavailable())??))
}

/// The worker is noted in a transaction of its own, so that it stays alive while its reports wait for a lock.
async fn respond(app: &App, poll: &PollRequest) -> Result<PollResponse, StoreError> {
    let mut tx = app.store.begin(View::Platform).await?;
    if poll.leaving {
        tx.forget_worker(poll.worker).await?;
    } else {
        let name: String = poll
            .name
            .chars()
            .filter(|c| !c.is_control())
            .take(NAME_LEN_MAX)
            .collect();
        tx.note_worker(poll.worker, &name).await?;
        if let Some(consumers) = poll.consumers {
            tx.count_assigned(poll.worker, consumers, true).await?;
        }
    }
    tx.commit().await?;
    reports::take(app, poll).await?;
    let mut response = PollResponse::default();
    if poll.leaving {
        return Ok(response);
    }
    let mut tx = app.store.begin(View::Platform).await?;
    let version = tx.assignment_version().await?;
    if poll.after.is_some() || poll.version.as_ref() != Some(&version) {
        response.page = read_page(app, &mut tx, poll, version).await?;
    }
    response.tests = claim_tests(app, &mut tx).await?;
    tx.commit().await?;
    Ok(response)
}

/// `None` if the poll has taken so long that all workers count as silent. An empty list would stop every consumer.
async fn read_page(
    app: &App,
    tx: &mut Tx,
    poll: &PollRequest,
    version: String,
) -> Result<Option<AssignmentPage>, StoreError> {
    let workers = tx.worker_ids().await?;
    if workers.is_empty() {
        return Ok(None);
    }
    let only = match poll.version.as_ref().filter(|_| poll.accepts_changes) {
        Some(known) => tx.tenants_changed_between(known, &version).await?,
        None => None,
    };
    let bounds = (PAGE_INTEGRATIONS_MAX, PAGE_BYTES);
    let (rows, mut next) = tx
        .assignable_integrations(only.as_deref(), poll.after, bounds)
        .await?;
    let tenants = tx.active_tenants(&rows).await?;
    let (mut assignments, mut bytes) = (Vec::new(), 0);
    for row in rows {
        let is_own = |consumer: &u8| worker_of(&workers, row.id, *consumer) == Some(poll.worker);
        let own: Vec<u8> = row.definition.assigned_consumers().filter(is_own).collect();
        let Some(tenant) = tenants.get(&row.tenant).filter(|_| !own.is_empty()) else {
            continue;
        };
        let integration = Opened::new(app, row);
        for assignment in own
            .into_iter()
            .filter_map(|consumer| integration.assignment(tenant, consumer))
        {
            bytes += serde_json::to_vec(&assignment).map_or(0, |json| json.len());
            assignments.push(assignment);
        }
        if bytes > PAGE_BYTES {
            next = Some(integration.row.id);
            break;
        }
    }
    if only.is_none() {
        tx.count_assigned(poll.worker, assignments.len(), poll.after.is_none())
            .await?;
    }
    Ok(Some(AssignmentPage {
        version,
        only,
        assignments,
        next,
    }))
}

async fn claim_tests(app: &App, tx: &mut Tx) -> Result<Vec<TestOrder>, StoreError> {
    let mut orders = Vec::new();
    for id in tx.claim_tests().await? {
        let Some(row) = tx.tested_integration(id).await? else {
            continue;
        };
        let tenant = match tx.template_with_id(row.tenant.as_bytes()).await? {
            Some(template) => Some(ActiveTenant {
                slug: template.name.to_string(),
                organization: Some(template.organization),
            }),
            None => {
                let mut active = tx.active_tenants(std::slice::from_ref(&row)).await?;
                active.remove(&row.tenant)
            }
        };
        let assignment = tenant.and_then(|tenant| Opened::new(app, row).assignment(&tenant, 0));
        orders.extend(assignment.map(|assignment| TestOrder { id, assignment }));
    }
    Ok(orders)
}
