//! `/v1/tenants/{tenant}/clients/{client_id}/activity` and `/v1/tenants/{tenant}/drops`: what the nodes have counted.

use axum::response::Json;
use serde::Deserialize;
use tessera_api_types::{
    ClientActivity, ClientConnection, ClientDisconnect, ClientWill, DropCount, DropReport,
};
use tessera_domain::Scope;
use tessera_domain::client_activity::KnownActivity;
use tessera_tenancy::client_activity::{
    Activity, ConnectionCounts, EndedConnection, LossCount, LossCounts, WillExcerpt,
};
use tessera_tenancy::diagnosis::{DiagnosisRequest, DiagnosisResponse};
use time::OffsetDateTime;
use utoipa_axum::router::OpenApiRouter;

use super::clients::{check_client_id, find_tenant};
use crate::error::ApiError;
use crate::events::event_requests::time_of;
use crate::input::extract::{At, Params};
use crate::nodes::node_requests::ALL_NODES_LIMIT;
use crate::nodes::stored::text_or_base64;
use crate::request::read::Read;
use crate::routing::handler::routes;
use crate::routing::resource::Resource;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(get_client_activity))
        .routes(routes!(get_drops));
    Resource::new(operations)
}

/// How much of a client's will is shown.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ActivityParams {
    /// Includes the payload of the will. This requires the scope `messages:read`, and is recorded in the audit log.
    will_payload: Option<bool>,
}

/// Returns a client's message counts, keep-alive, will, denials and drops, and why it last disconnected.
///
/// It needs no event log, and also works after the session has ended. Nodes keep these records in memory until they restart.
/// The response is empty for a client without any.
///
/// A node remembers about twice as many clients as the tenant has had connections there, at least 1,024 and at most 131,072.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/clients/{client_id}/activity", tag = "clients",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("client_id" = String, Path, description = "Its client ID"), ActivityParams),
    responses((status = 200, body = ClientActivity, description = "The client's activity")))]
async fn get_client_activity(
    read: Read,
    At((name, client_id)): At<(String, String)>,
    Params(params): Params<ActivityParams>,
) -> Result<Json<ClientActivity>, ApiError> {
    let mut tenant = find_tenant(&read, Scope::CredentialsRead, &name).await?;
    check_client_id(&client_id)?;
    let with_payload = params.will_payload.unwrap_or(false);
    if with_payload {
        tenant = read.begin_reading_payloads(&name).await?;
    }
    let app = &read.app;
    let request = DiagnosisRequest::Activity {
        client_id,
        with_payload,
    };
    let collected = app
        .request_diagnosis(tenant, (request, ALL_NODES_LIMIT), activity_of)
        .await?;
    let nodes = Vec::from_iter(collected.responses.into_iter().map(|(_, of)| of));
    let known = KnownActivity::of_nodes(&nodes);
    let mut shown = ClientActivity::default();
    shown.connection = known.connection.map(shape_connection);
    shown.will = known.will.map(shape_will);
    shown.last_disconnect = known.ended.map(shape_end);
    shown.drops = known.losses.into_iter().map(shape_loss).collect();
    shown.nodes_missing = collected.nodes_missing;
    Ok(Json(shown))
}

/// How drops are grouped.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct DropParams {
    /// Returns a count for each client and reason. Default: one for each reason.
    by_client: Option<bool>,
}

/// Counts a tenant's denied publishes, denied subscriptions and dropped messages, by reason.
///
/// Every occurrence is counted. Nodes keep the counts in memory until they restart.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/drops", tag = "diagnosis",
    params(("tenant" = String, Path, description = "Its id or slug"), DropParams),
    responses((status = 200, body = DropReport, description = "The counts")))]
async fn get_drops(
    read: Read,
    At(tenant): At<String>,
    Params(params): Params<DropParams>,
) -> Result<Json<DropReport>, ApiError> {
    let tenant = find_tenant(&read, Scope::CredentialsRead, &tenant).await?;
    let (app, by_client) = (&read.app, params.by_client.unwrap_or(false));
    let request = (DiagnosisRequest::Losses { by_client }, ALL_NODES_LIMIT);
    let collected = app.request_diagnosis(tenant, request, losses_of).await?;
    let is_truncated = collected.responses.iter().any(|(_, of)| of.is_truncated);
    let counts = collected
        .responses
        .into_iter()
        .flat_map(|(_, of)| of.counts);
    let sum = LossCounts::sum(counts, by_client);
    let drops = sum.counts.into_iter().map(shape_loss).collect();
    let mut report = DropReport::new(drops, OffsetDateTime::now_utc());
    report.truncated = is_truncated || sum.is_truncated;
    report.nodes_missing = collected.nodes_missing;
    Ok(Json(report))
}

fn activity_of(response: DiagnosisResponse) -> Option<Activity> {
    let DiagnosisResponse::Activity(activity) = response else {
        return None;
    };
    Some(*activity)
}

fn losses_of(response: DiagnosisResponse) -> Option<LossCounts> {
    let DiagnosisResponse::Losses(losses) = response else {
        return None;
    };
    Some(losses)
}

fn shape_connection(counts: ConnectionCounts) -> ClientConnection {
    let mut shown = ClientConnection::new(
        time_of(counts.connected_ms),
        counts.keep_alive_seconds.into(),
    );
    shown.messages_published = counts.published;
    shown.last_published_at = counts.last_published_ms.map(time_of);
    shown.messages_delivered = counts.delivered;
    shown.last_delivered_at = counts.last_delivered_ms.map(time_of);
    shown
}

fn shape_will(will: WillExcerpt) -> ClientWill {
    let mut shown = ClientWill::default();
    (shown.topic, shown.qos, shown.retain) = (will.topic, will.qos, will.retain);
    (shown.delay_seconds, shown.size) = (will.delay_seconds, will.size);
    (shown.payload, shown.payload_base64) = text_or_base64(will.payload);
    shown
}

fn shape_end(ended: EndedConnection) -> ClientDisconnect {
    let mut shown = ClientDisconnect::default();
    (shown.cause, shown.detail) = (ended.cause, ended.detail);
    shown.at = ended.ended_ms.map(time_of);
    shown.connection = ended.counts.map(shape_connection);
    shown
}

fn shape_loss(loss: LossCount) -> DropCount {
    let kind = loss.kind.as_str().to_owned();
    let mut shown = DropCount::new(kind, loss.reason, loss.detail, time_of(loss.last_ms));
    (shown.count, shown.first_at) = (loss.count, time_of(loss.first_ms));
    (shown.client_id, shown.topic) = (loss.client_id, loss.topic);
    shown
}
