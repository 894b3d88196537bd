//! Messages that are published over HTTP: their JSON, and what becomes of them.
//!
//! Nodes read this JSON from customers and from the control plane. Only nodes check the values.

use serde::{Deserialize, Serialize};

/// What the client identifiers of inner connections begin with. Devices may not use it.
pub const HTTP_CLIENT_PREFIX: &str = "$http-";
/// Messages in one batch.
pub const BATCH_MESSAGES_MAX: usize = 100;

/// Whether a client is an inner connection: one that a node has opened for HTTP requests.
pub fn is_http_client(client_id: &[u8]) -> bool {
    client_id.starts_with(HTTP_CLIENT_PREFIX.as_bytes())
}

/// A message as a customer has written it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NewMessage {
    /// Its topic name.
    pub topic: String,
    /// Its payload as text.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub payload: Option<String>,
    /// Its payload in Base64, in place of `payload`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub payload_base64: Option<String>,
    /// Its QoS: 1 unless given.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub qos: Option<u8>,
    /// Whether it is retained.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub retain: Option<bool>,
    /// Its Message Expiry Interval.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expiry_seconds: Option<u32>,
    /// Its Content Type.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub content_type: Option<String>,
    /// Its Response Topic.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub response_topic: Option<String>,
    /// Its Correlation Data as text.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub correlation_data: Option<String>,
    /// Its Correlation Data in Base64, in place of `correlation_data`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub correlation_data_base64: Option<String>,
    /// Its Payload Format Indicator.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub payload_is_utf8: Option<bool>,
    /// Its User Properties, in their order.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub user_properties: Option<Vec<UserProperty>>,
}

/// A User Property of MQTT 5.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct UserProperty {
    /// Its name, which others may have too.
    pub name: String,
    /// Its value.
    pub value: String,
}

/// Messages that the control plane has a node publish, in this order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PublishRequest {
    /// At most [`BATCH_MESSAGES_MAX`].
    pub messages: Vec<NewMessage>,
    /// Needed for QoS 2, and allowed only then.
    pub idempotency_key: Option<String>,
}

/// A write of a retained message that depends on the one which its topic has.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RetainedWrite {
    /// Otherwise nothing is written, and no subscriber gets a message.
    pub expected: ExpectedRetained,
    /// What is written.
    pub change: RetainedChange,
}

/// What a writer expects of a topic.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ExpectedRetained {
    /// It may have a message, or none.
    Anything,
    /// It has no message.
    NoMessage,
    /// It has some message.
    AnyMessage,
    /// Its message has one of these versions.
    Versions(Vec<u64>),
}

/// How a retained message changes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RetainedChange {
    /// This one replaces it. An empty payload removes it.
    Set(Box<NewMessage>),
    /// A JSON object is merged into its payload (RFC 7396).
    Merge {
        /// The topic name.
        topic: String,
        /// The text of the object.
        patch: String,
    },
}

/// What has become of a message that was not refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PublishOutcome {
    /// The same as a PUBACK with success.
    Accepted,
    /// It had QoS 1 and was not retained, and no subscription matches it.
    NoReceivers,
}

/// What has become of one message.
pub type PublishResult = Result<PublishOutcome, MessageError>;

/// Why a message or a whole request was refused, or why its outcome is not known.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[error("{detail}")]
pub struct MessageError {
    /// The code for programs.
    pub code: MessageErrorCode,
    /// The reason for people.
    pub detail: String,
    /// The wrong member of the body (RFC 6901).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pointer: Option<String>,
    /// The name of the limit or setting that refuses it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<String>,
    /// After this time, the limit would let it pass.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub retry_after_seconds: Option<u32>,
}

impl MessageError {
    /// One that names no member and no limit.
    pub fn new(code: MessageErrorCode, detail: impl Into<String>) -> Self {
        Self {
            code,
            detail: detail.into(),
            pointer: None,
            limit: None,
            retry_after_seconds: None,
        }
    }

    /// A member of the body is wrong.
    pub fn invalid(pointer: impl Into<String>, detail: impl Into<String>) -> Self {
        Self {
            pointer: Some(pointer.into()),
            ..Self::new(MessageErrorCode::ValidationFailed, detail)
        }
    }
}

macro_rules! message_error_codes {
    ($($name:ident = $code:literal, $status:literal, $title:literal;)*) => {
        /// The fixed code of a [`MessageError`]. The REST API has the same codes, with the same statuses.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
        pub enum MessageErrorCode {
            $(#[doc = $title] #[serde(rename = $code)] $name,)*
        }

        impl MessageErrorCode {
            /// Every code.
            pub const ALL: &[Self] = &[$(Self::$name),*];

            /// The word as it stands in JSON.
            pub const fn as_str(self) -> &'static str {
                match self { $(Self::$name => $code,)* }
            }

            /// The HTTP status that it comes with.
            pub const fn status(self) -> u16 {
                match self { $(Self::$name => $status,)* }
            }

            /// The code in words.
            pub const fn title(self) -> &'static str {
                match self { $(Self::$name => $title,)* }
            }
        }
    };
}

message_error_codes! {
    MalformedRequest = "malformed_request", 400, "Malformed request";
    MalformedJson = "malformed_json", 400, "Malformed JSON";
    InvalidParameter = "invalid_parameter", 400, "Invalid parameter";
    Unauthenticated = "unauthenticated", 401, "Unauthenticated";
    Forbidden = "forbidden", 403, "Forbidden";
    NotFound = "not_found", 404, "Not found";
    MethodNotAllowed = "method_not_allowed", 405, "Method not allowed";
    RequestTimeout = "request_timeout", 408, "Request timeout";
    NoReceivers = "no_receivers", 409, "No receivers";
    StaleRevision = "stale_revision", 412, "Stale revision";
    AlreadyExists = "already_exists", 412, "Already exists";
    BodyTooLarge = "body_too_large", 413, "Body too large";
    UnsupportedMediaType = "unsupported_media_type", 415, "Unsupported media type";
    ValidationFailed = "validation_failed", 422, "Validation failed";
    RateLimited = "rate_limited", 429, "Rate limited";
    LimitReached = "limit_reached", 429, "Limit reached";
    NodesUnavailable = "nodes_unavailable", 503, "Nodes unavailable";
    Overloaded = "overloaded", 503, "Overloaded";
    OutcomeUnknown = "outcome_unknown", 504, "Outcome unknown";
    NoResponse = "no_response", 504, "No response";
}

#[cfg(test)]
mod tests {
    use crate::{NodeRequestKind, NodeResponse};

    #[test]
    fn the_wire_form_of_publishes_is_golden() {
        let publish = concat!(
            r#"{"kind":"publish","messages":[{"topic":"a","payload":""},{"topic":"b","payload_base64":"AA==","qos":2,"#,
            r#""retain":true,"expiry_seconds":5,"content_type":"c","response_topic":"r","correlation_data":"d","#,
            r#""correlation_data_base64":"AQ==","payload_is_utf8":true,"user_properties":[{"name":"n","value":"v"}]}],"#,
            r#""idempotency_key":"k"}"#
        );
        let set = r#"{"kind":"write_retained","expected":{"versions":[7]},"change":{"set":{"topic":"a","payload":""}}}"#;
        let merge = r#"{"kind":"write_retained","expected":"anything","change":{"merge":{"topic":"a","patch":"{}"}}}"#;
        for golden in [publish, set, merge, r#"{"kind":"serves"}"#] {
            let kind: NodeRequestKind = serde_json::from_str(golden).unwrap();
            assert_eq!(serde_json::to_string(&kind).unwrap(), golden);
        }
        let results = concat!(
            r#"{"kind":"published","results":{"Ok":[{"Ok":"accepted"},{"Ok":"no_receivers"},"#,
            r#"{"Err":{"code":"rate_limited","detail":"d","limit":"l","retry_after_seconds":1}}]}}"#
        );
        let refused = r#"{"kind":"published","results":{"Err":{"code":"validation_failed","detail":"d","pointer":"/p"}}}"#;
        for golden in [results, refused] {
            let response: NodeResponse = serde_json::from_str(golden).unwrap();
            assert_eq!(serde_json::to_string(&response).unwrap(), golden);
        }
    }
}
