//! What nodes know and do for one event webhook: its status, sending events again, and a test.

use std::cmp::Reverse;

use axum::http::StatusCode;
use axum::http::request::Parts;
use axum::response::{IntoResponse, Json, Response};
use tessera_api_types::{
    EventResend, EventWebhook, EventWebhookStatus, WebhookAttempt, WebhookAttemptRequest,
    WebhookAttemptResponse,
};
use tessera_domain::{Scope, Violation};
use tessera_store::{ObjectRow, TenantRow};
use tessera_tenancy::event_request::{
    self as told, ATTEMPTS_KEPT, EventRequest, EventResponse, ResendStart,
};
use tessera_tenancy::{EventLog, NodeRequestKind, NodeResponse};
use utoipa_axum::router::OpenApiRouter;

use super::objects::{self, ObjectResource as _};
use crate::admission::fair_permits::Holder;
use crate::error::ApiError;
use crate::events::event_requests::{parse_cursor, time_of, unexpected_response};
use crate::input::extract::{At, Body, NoBody};
use crate::integrations::quotes::WITHHELD_DETAILS;
use crate::request::audit::Audit;
use crate::request::read::Read;
use crate::request::write::idempotency_key;
use crate::routing::handler::routes;
use crate::routing::resource::Resource;
use crate::templates::managed::refuse_copied_object;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(get_event_webhook_status))
        .routes(routes!(resend_events))
        .routes(routes!(test_event_webhook));
    Resource::new(operations)
}

/// Tells how far an event webhook has got in the event log, and how its last requests went.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/event-webhooks/{event_webhook}/status", tag = "events",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("event_webhook" = String, Path, description = "Its name")),
    responses((status = 200, body = EventWebhookStatus, description = "Its status")))]
async fn get_event_webhook_status(
    read: Read,
    At((tenant, name)): At<(String, String)>,
) -> Result<Response, ApiError> {
    let (tenant, webhook) = find_webhook(&read, EventWebhook::READ, &tenant, &name).await?;
    // Each node sends the events that are not in the log, so each has attempts of its own.
    let request = EventRequest::WebhookStatus {
        webhook: webhook.id,
    };
    let kind = NodeRequestKind::Events { request };
    let all = read
        .app
        .request_all_nodes(Some(tenant.id), kind, as_status)
        .await?;
    let mut status = merge(
        all.responses
            .into_iter()
            .map(|(_, status)| status)
            .collect(),
    );
    for attempt in &mut status.attempts {
        hide_bodies(&read, &tenant, webhook.is_copy, attempt);
    }
    status.nodes_missing = all.nodes_missing;
    let expects_log = tenant.settings.effective().event_log == EventLog::On;
    if expects_log && !status.event_log && status.nodes_missing > 0 {
        return Err(unexpected_response());
    }
    Ok(Json(status).into_response())
}

/// Makes an event webhook go on at another position of the event log: an earlier one, or a later one.
///
/// Events that it gets again have their former `id`. A pause after failures ends at once. 409 `event_log_off`: the tenant has
/// no log. 410 `events_gone`: the position is outside the log.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/event-webhooks/{event_webhook}/resend", tag = "events",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("event_webhook" = String, Path, description = "Its name")),
    request_body = EventResend,
    responses((status = 204, description = "It goes on there")))]
async fn resend_events(
    read: Read,
    parts: Parts,
    At((tenant, name)): At<(String, String)>,
    body: Body<EventResend>,
) -> Result<StatusCode, ApiError> {
    idempotency_key(&parts)?;
    let (tenant, webhook) = find_webhook(&read, EventWebhook::WRITE, &tenant, &name).await?;
    let start = start_of(&body.value)?;
    read.record_order(audit_of(&tenant, &name).after(&body.value))
        .await?;
    let request = EventRequest::Resend {
        webhook: webhook.id,
        start,
    };
    read.app.order_events(tenant.id, request).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Sends one event of the type `tessera.webhook.test.v1` to an event webhook, and tells what became of it.
///
/// The status is 200 also if the webhook has failed: see `accepted`. 429: another test of the tenant is running.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/event-webhooks/{event_webhook}/test", tag = "events",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("event_webhook" = String, Path, description = "Its name")),
    responses((status = 200, body = WebhookAttempt, description = "The attempt")))]
async fn test_event_webhook(
    read: Read,
    parts: Parts,
    At((tenant, name)): At<(String, String)>,
    _: NoBody,
) -> Result<Response, ApiError> {
    idempotency_key(&parts)?;
    let (tenant, webhook) = find_webhook(&read, EventWebhook::WRITE, &tenant, &name).await?;
    let permit = read.app.webhook_tests.try_acquire(Holder::from(&tenant))?;
    read.record_order(audit_of(&tenant, &name)).await?;
    // A caller that hangs up does not end the test on the node, so it must not free the permit.
    let (app, id, is_copy) = (read.app.clone(), tenant.id, webhook.is_copy);
    let testing = read.app.tasks.spawn(async move {
        let _permit = permit;
        app.request_events(
            id,
            EventRequest::TestWebhook {
                webhook: webhook.id,
            },
        )
        .await
    });
    let EventResponse::Attempt(attempt) = testing.await.map_err(|_| ApiError::internal())?? else {
        return Err(unexpected_response());
    };
    let mut attempt = shape(attempt);
    hide_bodies(&read, &tenant, is_copy, &mut attempt);
    Ok(Json(attempt).into_response())
}

/// Removes what the caller may not read. A request has events, and a response may repeat them, or the webhook's URL.
fn hide_bodies(read: &Read, tenant: &TenantRow, is_copy: bool, attempt: &mut WebhookAttempt) {
    if is_copy && read.caller.is_tenant_key() {
        (attempt.request, attempt.response) = (None, None);
        attempt.error = attempt.error.as_ref().map(|_| WITHHELD_DETAILS.to_owned());
    }
    let lacks = |scope: Scope| read.caller.require_in_tenant(tenant, scope.into()).is_err();
    if lacks(Scope::EventsRead) {
        attempt.request = None;
    }
    if lacks(Scope::EventsRead) || lacks(EventWebhook::WRITE) {
        attempt.response = None;
    }
}

/// Ends the transaction before nodes are asked, so that its connection is free meanwhile. Only the organization gives orders
/// to a copy.
async fn find_webhook(
    read: &Read,
    scope: Scope,
    tenant: &str,
    name: &str,
) -> Result<(TenantRow, ObjectRow), ApiError> {
    let (mut tx, tenant) = read.begin_tenant(scope, tenant).await?;
    let row = objects::found::<EventWebhook>(&mut tx, tenant.id, name).await?;
    tx.commit().await?;
    if scope == EventWebhook::WRITE && read.caller.is_tenant_key() {
        refuse_copied_object(&tenant, &row)?;
    }
    Ok((tenant, row))
}

fn audit_of(tenant: &TenantRow, name: &str) -> Audit {
    Audit::of("event-webhooks", name).in_tenant(tenant)
}

fn start_of(resend: &EventResend) -> Result<ResendStart, ApiError> {
    match (&resend.after, resend.from_time) {
        (None, None) => Ok(ResendStart::Oldest),
        (Some(cursor), None) => parse_cursor("after", cursor).map(ResendStart::At),
        (None, Some(time)) => {
            let unix_ms = u64::try_from(time.unix_timestamp_nanos() / 1_000_000);
            Ok(ResendStart::FromMs(unix_ms.unwrap_or(0)))
        }
        (Some(_), Some(_)) => {
            let detail = "cannot be given together with `after`";
            Err(Violation::new("/from_time", "invalid_value", detail).into())
        }
    }
}

fn as_status(response: NodeResponse) -> Option<told::WebhookStatus> {
    let NodeResponse::Events {
        response: EventResponse::WebhookStatus(status),
    } = response
    else {
        return None;
    };
    Some(status)
}

fn merge(of_nodes: Vec<told::WebhookStatus>) -> EventWebhookStatus {
    let mut status = EventWebhookStatus::default();
    let positions = of_nodes.iter().filter_map(|of_node| of_node.progress);
    if let Some(progress) = positions.max_by_key(|progress| progress.cursor) {
        status.event_log = true;
        status.cursor = Some(progress.cursor.to_string());
        status.backlog = progress.backlog;
    }
    let mut attempts: Vec<_> = of_nodes
        .into_iter()
        .flat_map(|of_node| of_node.attempts)
        .collect();
    attempts.sort_by_key(|attempt| Reverse(attempt.at_ms));
    status.attempts = attempts
        .into_iter()
        .take(ATTEMPTS_KEPT)
        .map(shape)
        .collect();
    status
}

fn shape(attempt: told::WebhookAttempt) -> WebhookAttempt {
    let mut shown = WebhookAttempt::new(
        time_of(attempt.at_ms),
        attempt.events,
        attempt.status,
        attempt.error,
    );
    shown.duration_ms = attempt.duration_ms;
    if let Some(exchange) = attempt.exchange {
        let request = shown.request.insert(WebhookAttemptRequest::default());
        request.headers = exchange.headers;
        request.body = exchange.request.text;
        request.truncated = exchange.request.is_truncated;
        if let Some(body) = exchange.response {
            let response = shown.response.insert(WebhookAttemptResponse::default());
            response.body = body.text;
            response.truncated = body.is_truncated;
        }
    }
    shown
}
