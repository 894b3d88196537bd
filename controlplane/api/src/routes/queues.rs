//! `/v1/tenants/{tenant}/clients/{client_id}/queue`

pub(crate) mod all;
mod name;
pub(crate) mod reader;

use axum::response::{IntoResponse, Json, Response};
use serde::Deserialize;
use tessera_api_types::{DroppedMessages, Page, QueuedMessage};
use tessera_domain::Scope;
use tessera_tenancy::NodeRequestKind;
use tessera_tenancy::queues::QueueName;
use tessera_tenancy::stored::{StoredRequest, StoredResponse};
use utoipa_axum::router::OpenApiRouter;

use self::reader::{QueueReader, QueuedPartParams};
use crate::error::ApiError;
use crate::input::extract::{At, Params};
use crate::input::list::{ListParams, Paging};
use crate::nodes::stored::{no_response, shape, stored_response};
use crate::request::audit::Audit;
use crate::request::read::Read;
use crate::routes::clients::{check_client_id, find_client};
use crate::routing::handler::routes;
use crate::routing::resource::Resource;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(list_queued_messages, drop_queued_messages))
        .routes(routes!(get_queued_message));
    Resource::new(operations)
}

/// Which messages are dropped.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct DropParams {
    /// The `sequence` of the last message to drop; that of the newest one unless given.
    pub(super) through: Option<u64>,
}

/// Lists the messages in a client's queue, the oldest first, each with the first 1 KiB of its payload.
///
/// These are the messages of QoS 1 and 2 that the client has not acknowledged. Listing them changes nothing. A page ends
/// early at 512 KiB, and may be empty and yet have a `next_cursor`. 404 if the client has no stored session.
/// `get_queued_message` has the rest of a longer payload.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/clients/{client_id}/queue", tag = "clients",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("client_id" = String, Path, description = "Its client identifier"), ListParams),
    responses((status = 200, body = Page<QueuedMessage>, description = "A page")))]
async fn list_queued_messages(
    read: Read,
    At((tenant, client_id)): At<(String, String)>,
    Params(params): Params<ListParams>,
) -> Result<Response, ApiError> {
    let tenant = read.begin_reading_payloads(&tenant).await?;
    check_client_id(&client_id)?;
    let paging = Paging::new(
        &read.app,
        format!("queue of {client_id} in {tenant}"),
        params,
    )?;
    let request = StoredRequest::ListQueue {
        client_id: client_id.clone(),
        from: paging.after.parse().unwrap_or(0),
        limit: paging.limit(),
    };
    let response = read.app.read_stored(tenant, request).await?;
    let StoredResponse::Queue { messages, next } = response else {
        return Err(refusal(&response, &client_id));
    };
    let data = messages
        .into_iter()
        .map(|(sequence, message)| QueuedMessage::new(sequence, shape(message)));
    let page = paging.page_with_next(data.collect(), next.map(|sequence| sequence.to_string()));
    Ok(Json(page).into_response())
}

/// Gets a message in a client's queue, with up to 256 KiB of its payload.
///
/// Get the rest of a longer payload with `offset`. 404 if the message has left the queue. 409 `upgrade_needed`: the cluster's
/// upgrade is not finished.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/clients/{client_id}/queue/message", tag = "clients",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("client_id" = String, Path, description = "Its client identifier"), QueuedPartParams),
    responses((status = 200, body = QueuedMessage, description = "The message")))]
async fn get_queued_message(
    read: Read,
    At((tenant, client_id)): At<(String, String)>,
    Params(params): Params<QueuedPartParams>,
) -> Result<Response, ApiError> {
    let tenant = read.begin_reading_payloads(&tenant).await?;
    check_client_id(&client_id)?;
    let reader = QueueReader {
        app: &read.app,
        tenant,
        queue: QueueName::Session { client_id },
        integration: None,
    };
    Ok(Json(reader.part(params).await?).into_response())
}

/// Drops up to 1,000 of the oldest messages in a client's queue. Its session and its connection stay.
///
/// A message that is already on its way may still arrive. While `more` is true, call again. 404 if the client has no stored
/// session.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/clients/{client_id}/queue", tag = "clients",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("client_id" = String, Path, description = "Its client identifier"), DropParams),
    responses((status = 200, body = DroppedMessages, description = "What was dropped")))]
async fn drop_queued_messages(
    read: Read,
    At((tenant, client_id)): At<(String, String)>,
    Params(DropParams { through }): Params<DropParams>,
) -> Result<Response, ApiError> {
    let (tx, tenant) = read.begin_tenant(Scope::MessagesWrite, &tenant).await?;
    tx.commit().await?;
    let client = find_client(&read.app, tenant.id, &client_id).await?;
    let audit = Audit::of("clients", format!("{client_id}/queue"));
    read.record_order(audit.in_tenant(&tenant)).await?;
    // The node with the connection knows which messages are in flight.
    let node = client.node.unwrap_or(client.told_by);
    let request = StoredRequest::DropQueued {
        client_id: client_id.clone(),
        through,
    };
    let kind = NodeRequestKind::Stored { request };
    let response = stored_response(read.app.request_node(Some(tenant.id), node, kind).await?)?;
    let StoredResponse::Dropped {
        dropped,
        remaining,
        more,
    } = response
    else {
        return Err(refusal(&response, &client_id));
    };
    let mut result = DroppedMessages::default();
    (result.dropped, result.remaining, result.more) = (dropped, remaining, more);
    Ok(Json(result).into_response())
}

fn refusal(response: &StoredResponse, client_id: &str) -> ApiError {
    match *response == StoredResponse::NoSession {
        true => ApiError::no_such("persistent session", client_id),
        false => no_response(),
    }
}
