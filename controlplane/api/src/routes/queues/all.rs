//! `/v1/tenants/{tenant}/queues`: every queue of a tenant, whoever owns it. These routes only read.

use std::collections::{BTreeMap, BTreeSet};

use axum::response::{IntoResponse, Json, Response};
use tessera_api_types::{Page, Queue, QueueKind, QueuedMessage};
use tessera_domain::Scope;
use tessera_store::{IntegrationRow, Tx};
use tessera_tenancy::queues::{QueueName, QueueSummary};
use tessera_tenancy::stored::{StoredRequest, StoredResponse};
use tessera_tenancy::{ObjectId, TenantId};
use utoipa_axum::router::OpenApiRouter;

use super::name::{ID_LEN_MAX, id_of, name_in};
use super::reader::{QueueReader, QueuedPartParams, read_queues};
use crate::error::ApiError;
use crate::input::extract::{At, Params};
use crate::input::list::{ListParams, Paging};
use crate::integrations::opened::Opened;
use crate::nodes::stored::no_response;
use crate::request::read::Read;
use crate::routes::clients::find_tenant;
use crate::routing::handler::routes;
use crate::routing::resource::{Resource, text_schema};

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(list_queues))
        .routes(routes!(list_messages_in_queue))
        .routes(routes!(get_message_in_queue));
    let queue = text_schema("[0-9A-Za-z_-]+", ID_LEN_MAX, "YzpzZW5zb3ItNw");
    Resource::new(operations).with_path_part("queue", queue)
}

/// Lists the queues of a tenant in which messages wait.
///
/// They belong to sessions, to shared subscriptions, and to integrations. A node examines 5,000 sessions for one page, so a
/// page may be empty and yet have a `next_cursor`. 409 `upgrade_needed`: the cluster's upgrade is not finished.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/queues", tag = "clients",
    params(("tenant" = String, Path, description = "Its id or slug"), ListParams),
    responses((status = 200, body = Page<Queue>, description = "A page")))]
async fn list_queues(
    read: Read,
    At(name): At<String>,
    Params(params): Params<ListParams>,
) -> Result<Response, ApiError> {
    let tenant = find_tenant(&read, Scope::MessagesRead, &name).await?;
    let paging = Paging::new(&read.app, format!("queues of {tenant}"), params)?;
    let request = StoredRequest::ListQueues {
        after: paging.start(),
        limit: paging.limit(),
    };
    let StoredResponse::Queues { queues, next } = read_queues(&read.app, tenant, request).await?
    else {
        return Err(no_response());
    };
    let owners = queues.iter().filter_map(|queue| queue.name.integration());
    let names = integration_names(&read, &name, owners.collect()).await?;
    let data = queues.into_iter().map(|queue| shape(queue, &names));
    Ok(Json(paging.page_with_next(data.collect(), next)).into_response())
}

/// Lists the messages in any queue, the oldest first, each with up to 256 KiB of its payload.
///
/// Listing them changes nothing. A page ends early at 512 KiB, and may be empty and yet have a `next_cursor`. 404 if the queue
/// has ended. 409 `upgrade_needed`: the cluster's upgrade is not finished.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/queues/{queue}/messages", tag = "clients",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("queue" = String, Path, description = "Its `id` in the list of queues"), ListParams),
    responses((status = 200, body = Page<QueuedMessage>, description = "A page")))]
async fn list_messages_in_queue(
    read: Read,
    At((tenant, id)): At<(String, String)>,
    Params(params): Params<ListParams>,
) -> Result<Response, ApiError> {
    let reader = open(&read, &tenant, &id).await?;
    let paging = Paging::new(&read.app, format!("{id} in {}", reader.tenant), params)?;
    let page = reader.read(paging.after.parse().unwrap_or(0), paging.limit(), 0);
    let (data, next) = page.await?.ok_or_else(|| ApiError::no_such("queue", &id))?;
    let next = next.map(|sequence| sequence.to_string());
    Ok(Json(paging.page_with_next(data, next)).into_response())
}

/// Gets a message in any queue, with up to 256 KiB of its payload.
///
/// Get the rest of a longer payload with `offset`. 404 if the message has left the queue. 409 `upgrade_needed`: the cluster's
/// upgrade is not finished.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/queues/{queue}/message", tag = "clients",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("queue" = String, Path, description = "Its `id` in the list of queues"), QueuedPartParams),
    responses((status = 200, body = QueuedMessage, description = "The message")))]
async fn get_message_in_queue(
    read: Read,
    At((tenant, id)): At<(String, String)>,
    Params(params): Params<QueuedPartParams>,
) -> Result<Response, ApiError> {
    let reader = open(&read, &tenant, &id).await?;
    Ok(Json(reader.part(params).await?).into_response())
}

async fn open<'a>(read: &'a Read, name: &str, id: &str) -> Result<QueueReader<'a>, ApiError> {
    let tenant = read.begin_reading_payloads(name).await?;
    let queue = name_in(id).ok_or_else(|| ApiError::no_such("queue", id))?;
    let mut integration = None;
    if let Some(owner) = queue.integration().filter(|_| queue.has_dead_letters()) {
        let (mut tx, _) = read.begin_tenant(Scope::MessagesRead, name).await?;
        let row = integration_in(&mut tx, tenant, owner).await?;
        tx.commit().await?;
        let owner = row.map(|row| Opened::new(&read.app, row));
        integration = owner.filter(|owner| !owner.is_withheld_from(&read.caller));
    }
    Ok(QueueReader {
        app: &read.app,
        tenant,
        queue,
        integration,
    })
}

/// One statement for each, because many integrations together may be too large to be read at once.
async fn integration_names(
    read: &Read,
    tenant: &str,
    ids: BTreeSet<ObjectId>,
) -> Result<BTreeMap<ObjectId, String>, ApiError> {
    let mut names = BTreeMap::new();
    if ids.is_empty() {
        return Ok(names);
    }
    let (mut tx, tenant) = read.begin_tenant(Scope::MessagesRead, tenant).await?;
    for id in ids {
        let row = integration_in(&mut tx, tenant.id, id).await?;
        names.extend(row.map(|row| (id, row.definition.name.to_string())));
    }
    tx.commit().await?;
    Ok(names)
}

/// The id comes from the name of a queue, so it may be that of another tenant's integration.
async fn integration_in(
    tx: &mut Tx,
    tenant: TenantId,
    id: ObjectId,
) -> Result<Option<IntegrationRow>, ApiError> {
    let row = tx.integration_with_id(id).await?;
    Ok(row.filter(|row| row.tenant == tenant))
}

fn shape(queue: QueueSummary, integrations: &BTreeMap<ObjectId, String>) -> Queue {
    let (id, owner) = (id_of(&queue.name), queue.name.integration());
    let mut shown = Queue::new(id, QueueKind::Backlog);
    shown.integration = owner.and_then(|id| integrations.get(&id).cloned());
    match queue.name {
        name if name.has_dead_letters() => shown.kind = QueueKind::DeadLetters,
        _ if owner.is_some() => {}
        QueueName::Session { client_id } => {
            (shown.kind, shown.client_id) = (QueueKind::Session, Some(client_id));
        }
        QueueName::Share { filter, .. } => {
            (shown.kind, shown.filter) = (QueueKind::SharedSubscription, Some(filter));
        }
    }
    (shown.messages, shown.bytes) = (queue.messages, queue.bytes);
    shown.last_sequence = queue.last_sequence;
    shown
}
