//! Messages that are published over HTTP: through this API, or to the nodes, which read and write the same JSON.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::problem::ErrorCode;

/// A message to publish.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"topic": "v1/sensor-7/down/cmd", "payload": "reboot"})))]
#[non_exhaustive]
pub struct NewMessage {
    /// The topic name. It has no wildcard, and does not begin with `$SYS`.
    pub topic: String,
    /// The payload as text. Give either this or `payload_base64`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payload: Option<String>,
    /// The payload in Base64, with padding.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payload_base64: Option<String>,
    /// 0, 1 or 2; 1 unless given. QoS 2 needs an `Idempotency-Key`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(maximum = 2)]
    pub qos: Option<u8>,
    /// Whether it becomes the retained message of its topic.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retain: Option<bool>,
    /// After this time it is not delivered any more.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(format = Int64, minimum = 1, maximum = 4_294_967_295_u32)]
    pub expiry_seconds: Option<u32>,
    /// The Content Type of MQTT 5.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub content_type: Option<String>,
    /// The Response Topic of MQTT 5.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub response_topic: Option<String>,
    /// The Correlation Data of MQTT 5, as text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub correlation_data: Option<String>,
    /// The same in Base64, in place of `correlation_data`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub correlation_data_base64: Option<String>,
    /// Tells receivers that the payload is UTF-8: the Payload Format Indicator of MQTT 5.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payload_is_utf8: Option<bool>,
    /// The User Properties of MQTT 5, in their order. At most 128.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_items = 128)]
    pub user_properties: Option<Vec<UserProperty>>,
}

impl NewMessage {
    /// A text with QoS 1.
    pub fn new(topic: impl Into<String>, payload: impl Into<String>) -> Self {
        Self {
            topic: topic.into(),
            payload: Some(payload.into()),
            ..Self::default()
        }
    }
}

/// A User Property of MQTT 5.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct UserProperty {
    /// Its name, which others may have too.
    pub name: String,
    /// Its value.
    pub value: String,
}

impl UserProperty {
    /// With these fields.
    pub fn new(name: impl Into<String>, value: impl Into<String>) -> Self {
        Self {
            name: name.into(),
            value: value.into(),
        }
    }
}

/// Messages to publish in this order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"messages": [{"topic": "v1/sensor-7/down/cmd", "payload": "reboot"}]})))]
#[non_exhaustive]
pub struct MessageBatch {
    /// 1 to 100.
    #[schema(min_items = 1, max_items = 100)]
    pub messages: Vec<NewMessage>,
}

impl MessageBatch {
    /// These messages.
    pub const fn new(messages: Vec<NewMessage>) -> Self {
        Self { messages }
    }
}

/// What has become of a message.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct PublishResult {
    /// `accepted`, or `no_receivers` if it has QoS 1 and no subscription matches. In a batch also `refused`, and `unknown` if
    /// it may have been published.
    pub outcome: String,
    /// With `refused` and `unknown`: why.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<MessageError>,
}

impl PublishResult {
    /// The message is published.
    pub fn accepted() -> Self {
        Self::of("accepted", None)
    }

    /// No subscription matches the message.
    pub fn no_receivers() -> Self {
        Self::of("no_receivers", None)
    }

    /// The message was refused, or its outcome is not known.
    pub fn failed(error: MessageError) -> Self {
        match error.code == ErrorCode::OutcomeUnknown {
            true => Self::of("unknown", Some(error)),
            false => Self::of("refused", Some(error)),
        }
    }

    fn of(outcome: &str, error: Option<MessageError>) -> Self {
        Self {
            outcome: outcome.to_owned(),
            error,
        }
    }
}

/// Why one message of a batch has failed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct MessageError {
    /// The HTTP status that the message alone would have got.
    pub status: u16,
    /// A fixed code for programs.
    pub code: ErrorCode,
    /// The reason for people.
    pub detail: String,
    /// The name of the limit or setting that refuses it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limit: Option<String>,
    /// After this time, the limit would let it pass.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retry_after_seconds: Option<u32>,
}

impl MessageError {
    /// One that names no limit.
    pub const fn new(code: ErrorCode, detail: String) -> Self {
        Self {
            status: code.status(),
            code,
            detail,
            limit: None,
            retry_after_seconds: None,
        }
    }
}

/// What has become of the messages of a batch.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct BatchResults {
    /// One for each message, in their order.
    pub results: Vec<PublishResult>,
}

impl BatchResults {
    /// These results.
    pub const fn new(results: Vec<PublishResult>) -> Self {
        Self { results }
    }
}

/// A message to which a device is to respond. Only nodes take it, at `POST /v1/requests`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct NewRequest {
    /// The topic name to which the device subscribes.
    pub topic: String,
    /// The payload as text. Give either this or `payload_base64`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payload: Option<String>,
    /// The payload in Base64, with padding.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payload_base64: Option<String>,
    /// The topic name to which the device publishes its response.
    pub response_topic: String,
    /// How long to wait for the response: 1 to 30 seconds, 10 unless given. The message expires then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub timeout_seconds: Option<u32>,
    /// Which message is the response.
    #[serde(rename = "match", default, skip_serializing_if = "Option::is_none")]
    pub matching: Option<ResponseMatch>,
    /// 0 or 1; 1 unless given.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub qos: Option<u8>,
    /// The Content Type of MQTT 5.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub content_type: Option<String>,
    /// Tells receivers that the payload is UTF-8: the Payload Format Indicator of MQTT 5.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payload_is_utf8: Option<bool>,
    /// The User Properties of MQTT 5, in their order. At most 128.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user_properties: Option<Vec<UserProperty>>,
}

impl NewRequest {
    /// A text whose response has its Correlation Data.
    pub fn new(
        topic: impl Into<String>,
        payload: impl Into<String>,
        response_topic: impl Into<String>,
    ) -> Self {
        Self {
            topic: topic.into(),
            payload: Some(payload.into()),
            response_topic: response_topic.into(),
            ..Self::default()
        }
    }
}

/// Which message on the response topic is the response to a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum ResponseMatch {
    /// The one with the Correlation Data of the request.
    Correlation,
    /// The first one. MQTT 3 has no Correlation Data.
    Any,
}

/// The response of a device to a [`NewRequest`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ReceivedMessage {
    /// The response topic.
    pub topic: String,
    /// The payload, if it is UTF-8.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payload: Option<String>,
    /// Otherwise the payload in Base64.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payload_base64: Option<String>,
    /// The Content Type of MQTT 5.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub content_type: Option<String>,
    /// The User Properties of MQTT 5, in their order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub user_properties: Vec<UserProperty>,
}
