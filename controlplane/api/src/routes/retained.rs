//! `/v1/tenants/{tenant}/retained`: only the nodes have these messages.

use axum::http::request::Parts;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Json, Response};
use serde::Deserialize;
use tessera_api_types::headers::etag;
use tessera_api_types::{
    NewMessage, Page, PurgeResult, RetainedLevel, RetainedMessagePut, RetainedPatch, RetainedPurge,
    StoredMessage,
};
use tessera_domain::stored::{check_filter, check_topic, check_topic_prefix};
use tessera_domain::{Scope, Violation};
use tessera_tenancy::encoding::to_utf8;
use tessera_tenancy::message::{ExpectedRetained, RetainedChange, RetainedWrite};
use tessera_tenancy::stored::{MessageExcerpt, StoredRequest, StoredResponse};
use tessera_tenancy::{TenantId, encode_hex};
use utoipa_axum::router::OpenApiRouter;

use crate::app::App;
use crate::app::audit_sampling::Activity;
use crate::error::ApiError;
use crate::input::extract::{At, Body, Params};
use crate::input::list::{ListParams, Paging};
use crate::input::precondition::Precondition;
use crate::nodes::publish::to_node;
use crate::nodes::stored::{check_parameter, no_response, shape};
use crate::random::random_bytes;
use crate::request::audit::Audit;
use crate::request::read::Read;
use crate::request::write::idempotency_key;
use crate::routing::handler::routes;
use crate::routing::resource::Resource;

/// The longest body that sets a message, as for publishing.
const MESSAGE_BODY_LEN_MAX: usize = 256 * 1024;
/// No payload reaches this offset.
const BEYOND_PAYLOAD: u32 = u32::MAX;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(list_retained_messages))
        .routes(routes!(list_retained_levels))
        .routes(routes!(
            get_retained_message,
            put_retained_message,
            merge_retained_message,
            delete_retained_message
        ))
        .routes(routes!(purge_retained_messages));
    Resource::new(operations)
}

/// Which retained messages.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct RetainedListParams {
    /// Only those whose topic matches this filter; `#` unless given, which leaves out topics that begin with `$`.
    filter: Option<String>,
    /// Items at most: 1 to 500, 50 unless given.
    limit: Option<u32>,
    /// The `next_cursor` of the page before.
    cursor: Option<String>,
}

/// Which levels.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct LevelListParams {
    /// The levels before them, each with its `/`, such as `v1/sensor-7/`. Without it, the first levels are listed.
    topic_prefix: Option<String>,
    /// Items at most: 1 to 500, 50 unless given.
    limit: Option<u32>,
    /// The `next_cursor` of the page before.
    cursor: Option<String>,
}

/// Which topic.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct TopicParams {
    /// The topic name, without wildcards.
    pub(super) topic: String,
}

/// Which part of which message.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct PartParams {
    /// The topic name, without wildcards.
    topic: String,
    /// The first byte of the payload to return: 0 unless given, or the `next_offset` of the part before.
    offset: Option<u64>,
}

/// Lists a tenant's retained messages, each with the first 1 KiB of its payload.
///
/// Topics are sorted level by level, shorter levels first, so all topics below a level follow each other. A page ends early
/// at 512 KiB, and after about 20,000 topics were examined: it may be empty and yet have a `next_cursor`.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/retained", tag = "retained",
    params(("tenant" = String, Path, description = "Its id or slug"), RetainedListParams),
    responses((status = 200, body = Page<StoredMessage>, description = "A page")))]
async fn list_retained_messages(
    read: Read,
    At(tenant): At<String>,
    Params(params): Params<RetainedListParams>,
) -> Result<Response, ApiError> {
    let tenant = read.begin_reading_payloads(&tenant).await?;
    let RetainedListParams {
        filter,
        limit,
        cursor,
    } = params;
    let filter = filter.unwrap_or_else(|| "#".to_owned());
    check_parameter("filter", check_filter(&filter))?;
    let list = format!("retained messages of {tenant} in {filter}");
    let paging = Paging::new(&read.app, list, ListParams { limit, cursor })?;
    let request = StoredRequest::ListRetained {
        filter,
        from: paging.start(),
        limit: paging.limit(),
    };
    let StoredResponse::Retained { messages, next } = read.app.read_stored(tenant, request).await?
    else {
        return Err(no_response());
    };
    let page = paging.page_with_next(messages.into_iter().map(shape).collect(), next);
    Ok(Json(page).into_response())
}

/// Lists the levels that follow a prefix in the topics of a tenant's retained messages.
///
/// Shorter levels come first, and those that begin with `$` are among them. The number of topics below a level does not slow the
/// list down. A page may be empty and yet have a `next_cursor`.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/retained/levels", tag = "retained",
    params(("tenant" = String, Path, description = "Its id or slug"), LevelListParams),
    responses((status = 200, body = Page<RetainedLevel>, description = "A page")))]
async fn list_retained_levels(
    read: Read,
    At(tenant): At<String>,
    Params(params): Params<LevelListParams>,
) -> Result<Response, ApiError> {
    let tenant = read.begin_reading_payloads(&tenant).await?;
    let (prefix, limit, cursor) = (
        params.topic_prefix.unwrap_or_default(),
        params.limit,
        params.cursor,
    );
    check_parameter("topic_prefix", check_topic_prefix(&prefix))?;
    let list = format!("retained levels of {tenant} after {prefix}");
    let paging = Paging::new(&read.app, list, ListParams { limit, cursor })?;
    let request = StoredRequest::ListRetainedLevels {
        prefix: prefix.clone(),
        from: paging.start(),
        limit: paging.limit(),
    };
    let StoredResponse::RetainedLevels { levels, next } =
        read.app.read_stored(tenant, request).await?
    else {
        return Err(no_response());
    };
    let levels = levels.into_iter().map(|level| {
        let mut shown = RetainedLevel::default();
        shown.topic = format!("{prefix}{}", level.name);
        (shown.name, shown.has_message, shown.has_children) =
            (level.name, level.has_message, level.has_children);
        shown
    });
    Ok(Json(paging.page_with_next(levels.collect(), next)).into_response())
}

/// Gets the retained message of a topic, with up to 256 KiB of its payload.
///
/// 404 if the topic has none. Get the rest of a longer payload with `offset`.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/retained/message", tag = "retained",
    params(("tenant" = String, Path, description = "Its id or slug"), PartParams),
    responses((status = 200, body = StoredMessage, description = "The message", headers(("ETag" = String)))))]
async fn get_retained_message(
    read: Read,
    At(tenant): At<String>,
    Params(params): Params<PartParams>,
) -> Result<Response, ApiError> {
    let tenant = read.begin_reading_payloads(&tenant).await?;
    let offset = params
        .offset
        .unwrap_or(0)
        .try_into()
        .unwrap_or(BEYOND_PAYLOAD);
    let message = find_retained(&read.app, tenant, &params.topic, offset).await?;
    let etag = [(header::ETAG, etag(message.version))];
    Ok((etag, Json(shape(message))).into_response())
}

/// Sets the retained message of a topic.
///
/// The message is published with RETAIN, so subscribers get it, and the tenant's limits apply. The body may have 256 KiB.
/// A write that its condition refuses reaches no subscriber.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/retained/message", tag = "retained",
    params(("tenant" = String, Path, description = "Its id or slug"), TopicParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read: 412 if the topic has another message, or none"),
        ("If-None-Match" = Option<String>, Header, description = "With `*`, 412 if the topic has a message")),
    request_body = RetainedMessagePut,
    responses((status = 204, description = "It is published")))]
async fn put_retained_message(
    read: Read,
    parts: Parts,
    At(tenant): At<String>,
    Params(TopicParams { topic }): Params<TopicParams>,
    body: Body<RetainedMessagePut, MESSAGE_BODY_LEN_MAX>,
) -> Result<StatusCode, ApiError> {
    let (tenant, audit) = begin_change(&read, &tenant, &topic).await?;
    check_parameter("topic", check_topic(&topic))?;
    let expected = Precondition::read(&parts)?.for_retained();
    publish(
        &read,
        tenant,
        (message_of(topic, body.value)?, expected),
        audit,
    )
    .await
}

/// Merges a JSON object into the retained message of a topic.
///
/// Writers of different members lose no update. The result is published with RETAIN and QoS 1, and may have 256 KiB. It keeps
/// the properties of the former message, and its expiry begins anew. A topic without a message gets one. 422 if its message is no JSON object.
#[utoipa::path(patch, path = "/v1/tenants/{tenant}/retained/message", tag = "retained",
    params(("tenant" = String, Path, description = "Its id or slug"), TopicParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read: 412 if the topic has another message, or none"),
        ("If-None-Match" = Option<String>, Header, description = "With `*`, 412 if the topic has a message")),
    request_body(content((RetainedPatch = "application/json"), (RetainedPatch = "application/merge-patch+json"))),
    responses((status = 204, description = "It is published")))]
async fn merge_retained_message(
    read: Read,
    parts: Parts,
    At(tenant): At<String>,
    Params(TopicParams { topic }): Params<TopicParams>,
    body: Body<RetainedPatch, MESSAGE_BODY_LEN_MAX>,
) -> Result<StatusCode, ApiError> {
    let (tenant, audit) = begin_change(&read, &tenant, &topic).await?;
    check_parameter("topic", check_topic(&topic))?;
    // The text, because the parsed value has rounded its numbers.
    let patch = String::from_utf8_lossy(&to_utf8(&body.bytes)).into_owned();
    let write = RetainedWrite {
        expected: Precondition::read(&parts)?.for_retained(),
        change: RetainedChange::Merge { topic, patch },
    };
    admit(&read, tenant, audit).await?;
    read.app.write_retained(tenant, write).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Removes the retained message of a topic.
///
/// An empty message is published with RETAIN, so subscribers learn of it. 404 if the topic has no retained message.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/retained/message", tag = "retained",
    params(("tenant" = String, Path, description = "Its id or slug"), TopicParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read: 412 if the topic has another message, or none")),
    responses((status = 204, description = "It is removed")))]
async fn delete_retained_message(
    read: Read,
    parts: Parts,
    At(tenant): At<String>,
    Params(TopicParams { topic }): Params<TopicParams>,
) -> Result<StatusCode, ApiError> {
    let (tenant, audit) = begin_change(&read, &tenant, &topic).await?;
    find_retained(&read.app, tenant, &topic, BEYOND_PAYLOAD).await?;
    let expected = Precondition::read(&parts)?.for_retained();
    publish(&read, tenant, (NewMessage::new(topic, ""), expected), audit).await
}

/// Removes up to 1,000 retained messages that a filter matches, and tells no subscriber.
///
/// While `more` is true, call again with `next_cursor`. A call may remove fewer, or none, and yet have `more`.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/retained/purge", tag = "retained",
    params(("tenant" = String, Path, description = "Its id or slug")),
    request_body = RetainedPurge,
    responses((status = 200, body = PurgeResult, description = "What was removed")))]
async fn purge_retained_messages(
    read: Read,
    parts: Parts,
    At(tenant): At<String>,
    body: Body<RetainedPurge>,
) -> Result<Response, ApiError> {
    idempotency_key(&parts)?;
    let RetainedPurge {
        filter,
        dry_run,
        cursor,
        ..
    } = body.value;
    let (tenant, audit) = begin_change(&read, &tenant, &filter).await?;
    check_filter(&filter).map_err(|fault| Violation::new("/filter", "invalid_value", fault))?;
    // With the cursor of a dry run, a purge would skip all that was counted.
    let list = format!("purge of {tenant} with dry run {dry_run} in {filter}");
    let paging = Paging::new(
        &read.app,
        list,
        ListParams {
            limit: None,
            cursor,
        },
    )?;
    if !dry_run {
        read.record_order(audit).await?;
    }
    let request = StoredRequest::PurgeRetained {
        filter,
        from: paging.start(),
        dry_run,
    };
    let StoredResponse::Purged { count, next } = read.app.request_stored(tenant, request).await?
    else {
        return Err(no_response());
    };
    let mut result = PurgeResult::default();
    (result.count, result.more) = (count, next.is_some());
    result.next_cursor = next.map(|topic| paging.cursor_of(&topic));
    Ok(Json(result).into_response())
}

async fn find_retained(
    app: &App,
    tenant: TenantId,
    topic: &str,
    offset: u32,
) -> Result<MessageExcerpt, ApiError> {
    check_parameter("topic", check_topic(topic))?;
    let request = StoredRequest::GetRetained {
        topic: topic.to_owned(),
        offset,
    };
    let StoredResponse::Retained { messages, .. } = app.read_stored(tenant, request).await? else {
        return Err(no_response());
    };
    let message = messages.into_iter().next();
    message.ok_or_else(|| ApiError::no_such("retained message", topic))
}

/// Finds the tenant in which the caller may change messages, and begins the entry of the audit log. That has no payload.
async fn begin_change(
    read: &Read,
    tenant: &str,
    topics: &str,
) -> Result<(TenantId, Audit), ApiError> {
    let (tx, tenant) = read.begin_tenant(Scope::MessagesWrite, tenant).await?;
    tx.commit().await?;
    Ok((tenant.id, Audit::of("retained", topics).in_tenant(&tenant)))
}

async fn admit(read: &Read, tenant: TenantId, audit: Audit) -> Result<(), ApiError> {
    read.app.admit_publish(tenant)?;
    read.record_sampled(Activity::Retain, tenant, audit).await
}

async fn publish(
    read: &Read,
    tenant: TenantId,
    (mut message, expected): (NewMessage, ExpectedRetained),
    audit: Audit,
) -> Result<StatusCode, ApiError> {
    message.retain = Some(true);
    admit(read, tenant, audit).await?;
    if expected != ExpectedRetained::Anything {
        let change = RetainedChange::Set(Box::new(to_node(message)));
        let write = RetainedWrite { expected, change };
        read.app.write_retained(tenant, write).await?;
        return Ok(StatusCode::NO_CONTENT);
    }
    // Nodes need a key for QoS 2. A repeated PUT must set the message again, so each one has a new key.
    let key = match message.qos {
        Some(2) => Some(encode_hex(&random_bytes::<16>()?)),
        Some(_) | None => None,
    };
    read.app.publish_one(tenant, to_node(message), key).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// The node checks the other members.
fn message_of(topic: String, put: RetainedMessagePut) -> Result<NewMessage, Violation> {
    for (pointer, payload) in [
        ("/payload", &put.payload),
        ("/payload_base64", &put.payload_base64),
    ] {
        if payload.as_deref() == Some("") {
            let detail = "must not be empty: use DELETE to remove a retained message";
            return Err(Violation::new(pointer, "empty", detail));
        }
    }
    let mut message = NewMessage::new(topic, "");
    message.payload = put.payload;
    message.payload_base64 = put.payload_base64;
    message.qos = put.qos;
    message.expiry_seconds = put.expiry_seconds;
    message.content_type = put.content_type;
    message.response_topic = put.response_topic;
    message.correlation_data = put.correlation_data;
    message.correlation_data_base64 = put.correlation_data_base64;
    message.payload_is_utf8 = put.payload_is_utf8;
    message.user_properties = put.user_properties;
    Ok(message)
}
