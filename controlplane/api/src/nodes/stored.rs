//! Asks nodes about stored messages, and gives their responses the form of the API.

use std::time::Duration;

use tessera_api_types::{ErrorCode, StoredMessage, UserProperty};
use tessera_tenancy::stored::{MessageExcerpt, ShownBytes, StoredRequest, StoredResponse};
use tessera_tenancy::{NodeRequestKind, NodeResponse, TenantId};
use time::OffsetDateTime;

use crate::app::App;
use crate::error::ApiError;

/// How long a node has for a read. The whole request may take little longer, and would then blame the database.
const READ_LIMIT: Duration = Duration::from_millis(1_600);

impl App {
    /// Has one of the nodes that serve the tenant read something.
    pub(crate) async fn read_stored(
        &self,
        tenant: TenantId,
        request: StoredRequest,
    ) -> Result<StoredResponse, ApiError> {
        let response = tokio::time::timeout(READ_LIMIT, self.request_stored(tenant, request)).await;
        response.unwrap_or_else(|_| Err(no_response()))
    }

    /// Has one of them do something that may take longer.
    pub(crate) async fn request_stored(
        &self,
        tenant: TenantId,
        request: StoredRequest,
    ) -> Result<StoredResponse, ApiError> {
        let kind = NodeRequestKind::Stored { request };
        stored_response(self.request_serving_node(tenant, kind).await?)
    }
}

pub(crate) fn stored_response(response: NodeResponse) -> Result<StoredResponse, ApiError> {
    let NodeResponse::Stored { response } = response else {
        return Err(no_response());
    };
    Ok(response)
}

/// No node has sent a response that belongs to the request.
pub(crate) fn no_response() -> ApiError {
    ApiError::new(ErrorCode::NodesUnavailable, "the broker did not respond")
}

/// Refuses a parameter of the query whose check has found a fault.
pub(crate) fn check_parameter(name: &str, checked: Result<(), String>) -> Result<(), ApiError> {
    checked.map_err(|fault| ApiError::new(ErrorCode::InvalidParameter, format!("`{name}` {fault}")))
}

pub(crate) fn shape(excerpt: MessageExcerpt) -> StoredMessage {
    let time = |unix_ms: u64| {
        OffsetDateTime::UNIX_EPOCH.saturating_add(time::Duration::milliseconds(
            unix_ms.try_into().unwrap_or(i64::MAX),
        ))
    };
    let mut shown = StoredMessage::new(excerpt.topic, time(excerpt.stored_at_ms));
    shown.qos = excerpt.qos;
    shown.size = excerpt.size;
    (shown.payload, shown.payload_base64) = text_or_base64(Some(excerpt.payload));
    shown.next_offset = excerpt.next_offset;
    shown.version = excerpt.version.to_string();
    shown.expires_at = excerpt.expires_at_ms.map(time);
    shown.properties_omitted = excerpt.properties.is_none();
    let properties = excerpt.properties.unwrap_or_default();
    shown.content_type = properties.content_type;
    shown.response_topic = properties.response_topic;
    (shown.correlation_data, shown.correlation_data_base64) =
        text_or_base64(properties.correlation_data);
    shown.payload_is_utf8 = properties.payload_is_utf8;
    let user_properties = properties.user_properties.into_iter();
    shown.user_properties = user_properties
        .map(|(name, value)| UserProperty::new(name, value))
        .collect();
    shown
}

pub(crate) fn text_or_base64(bytes: Option<ShownBytes>) -> (Option<String>, Option<String>) {
    match bytes {
        None => (None, None),
        Some(ShownBytes::Text(text)) => (Some(text), None),
        Some(ShownBytes::Base64(text)) => (None, Some(text)),
    }
}
