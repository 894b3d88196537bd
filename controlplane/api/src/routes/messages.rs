//! `/v1/tenants/{tenant}/messages`: a node publishes them.

use axum::Json;
use axum::http::header::HeaderName;
use axum::http::request::Parts;
use serde_json::json;
use tessera_api_types::headers::IDEMPOTENCY_KEY;
use tessera_api_types::{BatchResults, MessageBatch, MessageError, NewMessage, PublishResult};
use tessera_domain::{Scope, Violation};
use tessera_tenancy::message::BATCH_MESSAGES_MAX;
use tessera_tenancy::{PublishOutcome, PublishRequest, TenantId};
use utoipa_axum::router::OpenApiRouter;

use crate::app::audit_sampling::Activity;
use crate::error::ApiError;
use crate::input::extract::{At, Body, single};
use crate::nodes::publish::{code_of, to_node};
use crate::quote::shortened;
use crate::request::audit::Audit;
use crate::request::read::Read;
use crate::request::write::idempotency_key;
use crate::routing::handler::routes;
use crate::routing::resource::Resource;

/// Bytes of a body with messages.
const MESSAGES_LEN_MAX: usize = 256 * 1024;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(publish_message))
        .routes(routes!(publish_batch));
    Resource::new(operations)
}

/// Publishes a message.
///
/// It is for scripts: a body has at most 256 KiB, and a tenant may send 100 a second. Backends send the same to the nodes.
/// QoS 2 needs an `Idempotency-Key`, and no other QoS may have one. Such a request can be repeated for 60 seconds.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/messages", tag = "messages",
    params(("tenant" = String, Path, description = "Its id or slug")),
    request_body = NewMessage,
    extensions(("x-repeatable" = json!(false))),
    responses((status = 200, body = PublishResult, description = "It is published")))]
async fn publish_message(
    read: Read,
    At(tenant): At<String>,
    parts: Parts,
    body: Body<NewMessage, MESSAGES_LEN_MAX>,
) -> Result<Json<PublishResult>, ApiError> {
    let (tenant, key) = begin(&read, &tenant, &parts, std::slice::from_ref(&body.value)).await?;
    let outcome = read
        .app
        .publish_one(tenant, to_node(body.value), key)
        .await?;
    Ok(Json(shape(Ok(outcome))))
}

/// Publishes up to 100 messages in their order.
///
/// They are no transaction: each has its own result. If one is malformed, none is sent. With an `Idempotency-Key`, all
/// must have QoS 2.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/messages/batch", tag = "messages",
    params(("tenant" = String, Path, description = "Its id or slug")),
    request_body = MessageBatch,
    extensions(("x-repeatable" = json!(false))),
    responses((status = 200, body = BatchResults, description = "A result for each message")))]
async fn publish_batch(
    read: Read,
    At(tenant): At<String>,
    parts: Parts,
    body: Body<MessageBatch, MESSAGES_LEN_MAX>,
) -> Result<Json<BatchResults>, ApiError> {
    let messages = body.value.messages;
    let (tenant, idempotency_key) = begin(&read, &tenant, &parts, &messages).await?;
    let request = PublishRequest {
        messages: messages.into_iter().map(to_node).collect(),
        idempotency_key,
    };
    let results = read.app.publish_all(tenant, request).await?;
    Ok(Json(BatchResults::new(
        results.into_iter().map(shape).collect(),
    )))
}

/// Finds the tenant and writes the entry of the audit log, which has no payload. Returns also the idempotency key, made
/// different from the same key of every other caller.
async fn begin(
    read: &Read,
    tenant: &str,
    parts: &Parts,
    messages: &[NewMessage],
) -> Result<(TenantId, Option<String>), ApiError> {
    let (tx, tenant) = read.begin_tenant(Scope::MessagesWrite, tenant).await?;
    tx.commit().await?;
    idempotency_key(parts)?;
    let key = single(parts, &HeaderName::from_static(IDEMPOTENCY_KEY))?;
    let Some(first) = messages
        .first()
        .filter(|_| messages.len() <= BATCH_MESSAGES_MAX)
    else {
        let detail = format!("must have 1 to {BATCH_MESSAGES_MAX} messages");
        return Err(Violation::new("/messages", "invalid_value", detail).into());
    };
    read.app.admit_publish(tenant.id)?;
    let sent = json!({"count": messages.len(), "first_topic": shortened(&first.topic)});
    let audit = Audit::named("messages").after(&sent);
    read.record_sampled(Activity::Publish, tenant.id, audit.in_tenant(&tenant))
        .await?;
    let key = key.map(|key| format!("{} {key}", read.caller.actor));
    Ok((tenant.id, key))
}

fn shape(result: tessera_tenancy::PublishResult) -> PublishResult {
    match result {
        Ok(PublishOutcome::Accepted) => PublishResult::accepted(),
        Ok(PublishOutcome::NoReceivers) => PublishResult::no_receivers(),
        Err(error) => {
            let mut shown = MessageError::new(code_of(error.code), error.detail);
            (shown.limit, shown.retry_after_seconds) = (error.limit, error.retry_after_seconds);
            PublishResult::failed(shown)
        }
    }
}
