//! The messages that the target of an integration has refused. They wait in the queue of a session that the nodes keep.

use std::sync::Arc;

use axum::response::{IntoResponse, Json, Response};
use serde_json::json;
use tessera_api_types::worker::DeadLetterNote;
use tessera_api_types::{
    DeadLetter, DeadLetterResend, DroppedMessages, Page, QueuedMessage, StoredMessage,
};
use tessera_domain::Scope;
use tessera_tenancy::integration::dead_letter_client_id;
use tessera_tenancy::queues::QueueName;
use tessera_tenancy::stored::{StoredRequest, StoredResponse};
use utoipa_axum::router::OpenApiRouter;

use super::lookup::{Found, change, find};
use super::status::backlog;
use crate::error::ApiError;
use crate::events::event_requests::time_of;
use crate::input::extract::{At, NoBody, Params};
use crate::input::list::{ListParams, Paging};
use crate::integrations::opened::Opened;
use crate::integrations::quotes::WITHHELD_DETAILS;
use crate::nodes::stored::{no_response, shape};
use crate::request::audit::Audit;
use crate::request::outcome::Outcome;
use crate::request::read::Read;
use crate::request::write::Write;
use crate::routes::queues::DropParams;
use crate::routes::queues::reader::{QueueReader, QueuedPartParams};
use crate::routing::handler::routes;
use crate::routing::resource::Resource;
use crate::templates::managed::refuse_order_of_tenant;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(list_dead_letters, delete_dead_letters))
        .routes(routes!(get_dead_letter))
        .routes(routes!(resend_dead_letters));
    Resource::new(operations)
}

/// Lists the messages that the target of an integration has rejected, the oldest first.
///
/// A page ends early at 512 KiB, and may be empty and yet have a `next_cursor`. Each letter has the first 1 KiB of its
/// payload, and `get_dead_letter` has all of it.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/integrations/{integration}/dead-letters", tag = "integrations",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("integration" = String, Path, description = "Its name"), ListParams),
    responses((status = 200, body = Page<DeadLetter>, description = "A page")))]
async fn list_dead_letters(
    read: Read,
    At((tenant, name)): At<(String, String)>,
    Params(params): Params<ListParams>,
) -> Result<Response, ApiError> {
    let integration = find(&read, Scope::MessagesRead, &tenant, &name)
        .await?
        .integration;
    read.begin_reading_payloads(&tenant).await?;
    let row = &integration.row;
    let paging = Paging::new(&read.app, format!("dead letters of {}", row.id), params)?;
    let request = StoredRequest::ListQueue {
        client_id: dead_letter_client_id(row.id),
        from: paging.after.parse().unwrap_or(0),
        limit: paging.limit(),
    };
    let response = read.app.read_stored(row.tenant, request).await?;
    let StoredResponse::Queue { messages, next } = response else {
        expect_no_session(&response)?;
        return Ok(Json(paging.page_with_next(Vec::<DeadLetter>::new(), None)).into_response());
    };
    let data = messages.into_iter().map(|(sequence, message)| {
        let mut letter = dead_letter(&integration, sequence, shape(message));
        if integration.is_withheld_from(&read.caller) {
            WITHHELD_DETAILS.clone_into(&mut letter.error);
        }
        letter
    });
    let page = paging.page_with_next(data.collect(), next.map(|sequence| sequence.to_string()));
    Ok(Json(page).into_response())
}

/// Gets a dead letter with its properties, and up to 256 KiB of its payload.
///
/// Get the rest of a longer payload with `offset`. 409 `upgrade_needed`: the cluster's upgrade is not finished.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/integrations/{integration}/dead-letters/message", tag = "integrations",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("integration" = String, Path, description = "Its name"), QueuedPartParams),
    responses((status = 200, body = QueuedMessage, description = "The message")))]
async fn get_dead_letter(
    read: Read,
    At((tenant, name)): At<(String, String)>,
    Params(params): Params<QueuedPartParams>,
) -> Result<Response, ApiError> {
    let found = find(&read, Scope::MessagesRead, &tenant, &name).await?;
    let client_id = dead_letter_client_id(found.integration.row.id);
    read.begin_reading_payloads(&tenant).await?;
    let reader = QueueReader {
        app: &read.app,
        tenant: found.tenant.id,
        queue: QueueName::Session { client_id },
        integration: Some(found.integration).filter(|one| !one.is_withheld_from(&read.caller)),
    };
    Ok(Json(reader.part(params).await?).into_response())
}

/// Deletes up to 1,000 of the oldest dead letters of an integration.
///
/// While `more` is true, call again. It needs the scopes `messages:read` and `messages:write`.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/integrations/{integration}/dead-letters", tag = "integrations",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("integration" = String, Path, description = "Its name"), DropParams),
    responses((status = 200, body = DroppedMessages, description = "What was deleted")))]
async fn delete_dead_letters(
    read: Read,
    At((tenant, name)): At<(String, String)>,
    Params(params): Params<DropParams>,
) -> Result<Response, ApiError> {
    let Found {
        tenant,
        integration,
        ..
    } = find(&read, Scope::MessagesRead, &tenant, &name).await?;
    read.caller
        .require_in_tenant(&tenant, Scope::MessagesWrite.into())?;
    refuse_order_of_tenant(&read.caller, &integration.row)?;
    read.record_order(audit_of(&integration).in_tenant(&tenant))
        .await?;
    let request = StoredRequest::DropQueued {
        client_id: dead_letter_client_id(integration.row.id),
        through: params.through,
    };
    let response = read.app.request_stored(tenant.id, request).await?;
    let mut result = DroppedMessages::default();
    if let StoredResponse::Dropped {
        dropped,
        remaining,
        more,
    } = response
    {
        (result.dropped, result.remaining, result.more) = (dropped, remaining, more);
    } else {
        expect_no_session(&response)?;
    }
    Ok(Outcome::shown(&result, integration.row.config_revision).into_answer(None))
}

/// Sends the dead letters of an integration to its target again, with their former ids.
///
/// That happens in the background, once the integration runs. It needs the scopes `messages:read` and `tenants:write`.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/integrations/{integration}/dead-letters/resend", tag = "integrations",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("integration" = String, Path, description = "Its name")),
    responses((status = 200, body = DeadLetterResend, description = "They will be sent")))]
async fn resend_dead_letters(
    mut write: Write,
    At((tenant, name)): At<(String, String)>,
    body: NoBody,
) -> Result<Response, ApiError> {
    let read = Read {
        app: Arc::clone(&write.app),
        caller: write.caller.clone(),
    };
    let found = find(&read, Scope::MessagesRead, &tenant, &name).await?;
    let backlog = backlog(&read.app, &found.integration.row).await;
    write.renew_deadline();
    change(write, &tenant, name, body, move |_, tx, mut integration| {
        Box::pin(async move {
            let mut resend = DeadLetterResend::default();
            resend.messages = backlog.ok_or_else(no_response)?.dead_letters;
            if resend.messages > 0 {
                integration.progress.order_resend(resend.messages);
                tx.set_integration_progress(vec![(
                    integration.row.id,
                    json!(integration.progress),
                )])
                .await?;
                tx.renew_assignments(integration.row.tenant).await?;
            }
            Ok(Outcome::shown(&resend, integration.row.config_revision)
                .audited(audit_of(&integration).after(&resend)))
        })
    })
    .await
}

/// An integration that has never had a dead letter may lack the session for them.
fn expect_no_session(response: &StoredResponse) -> Result<(), ApiError> {
    matches!(response, StoredResponse::NoSession)
        .then_some(())
        .ok_or_else(no_response)
}

fn audit_of(integration: &Opened) -> Audit {
    Audit::of(
        "integrations",
        format!("{}/dead-letters", integration.row.definition.name),
    )
}

fn dead_letter(integration: &Opened, sequence: u64, message: StoredMessage) -> DeadLetter {
    let mut shown = DeadLetter::new(sequence, message.stored_at);
    (shown.size, shown.payload, shown.payload_base64) =
        (message.size, message.payload, message.payload_base64);
    // An earlier property of that name is the device's own.
    let note = message
        .user_properties
        .iter()
        .rfind(|property| property.name == DeadLetterNote::PROPERTY);
    let Some(Ok(note)) = note.map(|note| serde_json::from_str::<DeadLetterNote>(&note.value))
    else {
        shown.error.push_str(
            "The details cannot be shown, because the properties of this message are too large.",
        );
        return shown;
    };
    (shown.id, shown.time, shown.topic) = (note.id, time_of(note.time_ms), note.topic);
    (shown.client_id, shown.username) = (note.client_id, note.username);
    shown.error = integration.error_of_dead_letter(&note.error);
    shown
}
