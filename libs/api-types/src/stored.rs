//! Retained messages, the queues of clients, and the receivers of a topic.

use serde::{Deserialize, Serialize};
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::messages::UserProperty;
use crate::queues::MessageOrigin;

/// A stored message with a part of its payload.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
#[schema(examples(json!({
    "topic": "v1/sensor-7/state", "qos": 1, "size": 4, "payload": "21.5", "next_offset": null, "version": "1798761600000",
    "stored_at": "2027-01-01T00:00:00Z", "expires_at": null,
})))]
pub struct StoredMessage {
    /// Its topic.
    pub topic: String,
    /// Its QoS. In a queue: the QoS with which it is delivered.
    pub qos: u8,
    /// The length of the whole payload, in bytes.
    pub size: u64,
    /// The part of the payload, if it is text: UTF-8 without control characters other than tabs and line breaks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub payload: Option<String>,
    /// Otherwise that part in Base64.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub payload_base64: Option<String>,
    /// The byte at which the rest of the payload begins; null if the payload ends here.
    pub next_offset: Option<u64>,
    /// An opaque text. If it differs between two parts of a payload, the message was replaced meanwhile. The `ETag` of a
    /// retained message is `"r<version>"`.
    pub version: String,
    /// When it was stored.
    #[serde(with = "time::serde::rfc3339")]
    pub stored_at: OffsetDateTime,
    /// When it expires; null if it never does.
    #[serde(with = "time::serde::rfc3339::option")]
    pub expires_at: Option<OffsetDateTime>,
    /// The Content Type of MQTT 5.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub content_type: Option<String>,
    /// The Response Topic of MQTT 5.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub response_topic: Option<String>,
    /// The Correlation Data of MQTT 5, if it is text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub correlation_data: Option<String>,
    /// Otherwise the Correlation Data in Base64.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub correlation_data_base64: Option<String>,
    /// Whether its publisher has marked the payload as UTF-8: the Payload Format Indicator of MQTT 5.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub payload_is_utf8: bool,
    /// The User Properties of MQTT 5, in their order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub user_properties: Vec<UserProperty>,
    /// Whether the properties of MQTT 5 are left out here, because they have more than 32 KiB.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub properties_omitted: bool,
}

impl StoredMessage {
    /// A message of which only the topic and the time are known.
    #[must_use]
    pub fn new(topic: String, stored_at: OffsetDateTime) -> Self {
        Self {
            topic,
            qos: 0,
            size: 0,
            payload: None,
            payload_base64: None,
            next_offset: None,
            version: String::new(),
            stored_at,
            expires_at: None,
            content_type: None,
            response_topic: None,
            correlation_data: None,
            correlation_data_base64: None,
            payload_is_utf8: false,
            user_properties: Vec::new(),
            properties_omitted: false,
        }
    }
}

/// One level in the tree of a tenant's retained topics.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
#[schema(examples(json!({"name": "sensor-7", "topic": "v1/sensor-7", "has_message": false, "has_children": true})))]
pub struct RetainedLevel {
    /// The text of the level. It may be empty, as between the slashes of `a//b`.
    pub name: String,
    /// The topic that ends with this level.
    pub topic: String,
    /// Whether that topic has a retained message.
    pub has_message: bool,
    /// Whether there are levels below it. List them with `topic` and a `/` as `topic_prefix`.
    pub has_children: bool,
}

/// `PATCH /v1/tenants/{tenant}/retained/message`: the changes to a JSON object (RFC 7396).
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct RetainedPatch(pub serde_json::Map<String, serde_json::Value>);

/// The derive would give the example to the names of the members.
#[cfg(feature = "openapi")]
impl utoipa::PartialSchema for RetainedPatch {
    fn schema() -> utoipa::openapi::RefOr<utoipa::openapi::Schema> {
        let description = "The changes to a JSON object (RFC 7396). Objects are merged member by member, null removes a member, \
            and any other value replaces it.";
        utoipa::openapi::ObjectBuilder::new()
            .description(Some(description))
            .additional_properties(Some(
                utoipa::openapi::schema::AdditionalProperties::FreeForm(true),
            ))
            .examples([serde_json::json!({"mode": "eco", "holiday": null})])
            .into()
    }
}

#[cfg(feature = "openapi")]
impl ToSchema for RetainedPatch {}

/// `PUT /v1/tenants/{tenant}/retained/message`
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"payload": "21.5"})))]
#[non_exhaustive]
pub struct RetainedMessagePut {
    /// The payload as text; not empty. Give either this or `payload_base64`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1)]
    pub payload: Option<String>,
    /// The payload in Base64, with padding.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1)]
    pub payload_base64: Option<String>,
    /// 0, 1 or 2; 1 unless given. With 0, the response does not wait until the message is stored.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(maximum = 2)]
    pub qos: Option<u8>,
    /// After this time it is removed.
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

/// `POST /v1/tenants/{tenant}/retained/purge`
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"filter": "v1/sensor-7/#"})))]
#[non_exhaustive]
pub struct RetainedPurge {
    /// The topic filter, of at most 1,900 bytes. `#` does not match topics that begin with `$`.
    #[schema(min_length = 1, max_length = 1900)]
    pub filter: String,
    /// Only count the messages.
    #[serde(default)]
    pub dry_run: bool,
    /// The `next_cursor` of the call before, which had the same `filter` and `dry_run`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cursor: Option<String>,
}

impl RetainedPurge {
    /// The first call for this filter.
    pub fn new(filter: impl Into<String>) -> Self {
        Self {
            filter: filter.into(),
            ..Self::default()
        }
    }
}

/// What one call of a purge has done.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct PurgeResult {
    /// How many messages it has removed, or with `dry_run` would remove: at most 1,000.
    pub count: u32,
    /// Whether further topics may match. Then call again with `next_cursor`.
    pub more: bool,
    /// With `more`: send it as `cursor`. Valid for one day.
    pub next_cursor: Option<String>,
}

/// A message that waits in a queue, or that its receiver has not acknowledged.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct QueuedMessage {
    /// Its number in the queue. Later messages have higher ones.
    pub sequence: u64,
    /// The message.
    #[serde(flatten)]
    pub message: StoredMessage,
    /// Whether it is delivered with the RETAIN flag. Absent in the list of a client's queue.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub retain: Option<bool>,
    /// In a backlog and among dead letters: where it came from.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub origin: Option<MessageOrigin>,
    /// Among dead letters: why the target has rejected it. For people.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub error: Option<String>,
}

impl QueuedMessage {
    /// The message with this number.
    #[must_use]
    pub const fn new(sequence: u64, message: StoredMessage) -> Self {
        Self {
            sequence,
            message,
            retain: None,
            origin: None,
            error: None,
        }
    }
}

/// What one call has dropped from a queue.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct DroppedMessages {
    /// How many messages it has dropped: at most 1,000.
    pub dropped: u64,
    /// How many the queue still has.
    pub remaining: u64,
    /// Whether some of those were to be dropped too. Then call again.
    pub more: bool,
}

/// The clients whose subscriptions match a topic.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Receivers {
    /// How many there are. Each counts once, however many of its subscriptions match.
    pub clients: u64,
    /// How many of them are connected.
    pub online: u64,
    /// How many are not. Their sessions keep messages of QoS 1 and 2 for them.
    pub offline: u64,
    /// How many shared subscriptions match. One member of each gets a message.
    pub groups: u64,
    /// False if more than 100,000 subscriptions match on a node. Then there are more receivers than these.
    pub complete: bool,
    /// Live nodes that did not answer. If it is not 0, clients with a transient session may be missing here.
    pub nodes_missing: u32,
    /// The first 100: shorter identifiers first.
    pub data: Vec<Receiver>,
}

/// A client whose subscriptions match a topic.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Receiver {
    /// Its client identifier.
    pub client_id: String,
    /// Whether it is connected.
    pub online: bool,
    /// The highest QoS of those subscriptions.
    pub qos: u8,
    /// Whether one of them is not shared, so that it gets every message.
    pub direct: bool,
    /// The shared ones, such as `$share/workers/jobs/#`; at most 16.
    pub groups: Vec<String>,
}
