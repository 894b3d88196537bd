//! The messages, connections, denials and drops of clients.

use serde::{Deserialize, Serialize};
use time::OffsetDateTime;
use utoipa::ToSchema;

/// A client's message counts, will, denials and drops, and why it last disconnected.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ClientActivity {
    /// The current connection; null if the client is offline.
    pub connection: Option<ClientConnection>,
    /// The will of the current connection; null if it has none.
    pub will: Option<ClientWill>,
    /// The last recorded disconnect, also if the client is online again; null if there is none.
    pub last_disconnect: Option<ClientDisconnect>,
    /// Its denials and drops by reason, the latest first. They add up across connections.
    pub drops: Vec<DropCount>,
    /// Live nodes that did not respond. If it is not 0, anything here may be incomplete.
    pub nodes_missing: u32,
}

/// The messages of one connection.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ClientConnection {
    /// When the client connected.
    #[serde(with = "time::serde::rfc3339")]
    pub connected_at: OffsetDateTime,
    /// The keep-alive interval in effect; 0 if it is off.
    pub keep_alive_seconds: u32,
    /// Messages from the client, including those that its policy denied.
    pub messages_published: u64,
    /// When it last published; null if it has not.
    #[serde(with = "time::serde::rfc3339::option")]
    pub last_published_at: Option<OffsetDateTime>,
    /// Messages sent to the client.
    pub messages_delivered: u64,
    /// When it was last sent a message; null if it has not been.
    #[serde(with = "time::serde::rfc3339::option")]
    pub last_delivered_at: Option<OffsetDateTime>,
}

impl ClientConnection {
    /// A connection without messages.
    #[must_use]
    pub const fn new(connected_at: OffsetDateTime, keep_alive_seconds: u32) -> Self {
        Self {
            connected_at,
            keep_alive_seconds,
            messages_published: 0,
            last_published_at: None,
            messages_delivered: 0,
            last_delivered_at: None,
        }
    }
}

/// The message that is published if a connection ends unexpectedly.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ClientWill {
    /// Its topic.
    pub topic: String,
    /// Its QoS.
    pub qos: u8,
    /// Whether it will be retained.
    pub retain: bool,
    /// The Will Delay Interval of MQTT 5.
    pub delay_seconds: u32,
    /// The length of the whole payload, in bytes.
    pub size: u64,
    /// With `will_payload=true`: the first 1 KiB of the payload, if it is text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub payload: Option<String>,
    /// The same in Base64, if it is not text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub payload_base64: Option<String>,
}

/// How a connection ended.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ClientDisconnect {
    /// When; null if that is not known.
    #[serde(with = "time::serde::rfc3339::option")]
    pub at: Option<OffsetDateTime>,
    /// A name for programs, as in events: for example `keep_alive_timeout` or `taken_over`. More may be added.
    pub cause: String,
    /// The cause in words.
    pub detail: String,
    /// The connection that ended; null if only the event log remembers it.
    pub connection: Option<ClientConnection>,
}

/// How often something was denied or dropped for one reason.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct DropCount {
    /// `publish` or `subscribe` if that was denied, `delivery` if an accepted message was dropped. More may be added.
    pub kind: String,
    /// A name for programs, such as `not_authorized` or `queue_full`. More may be added.
    pub reason: String,
    /// The reason in words.
    pub detail: String,
    /// How often.
    pub count: u64,
    /// The first occurrence that is counted.
    #[serde(with = "time::serde::rfc3339")]
    pub first_at: OffsetDateTime,
    /// The last occurrence.
    #[serde(with = "time::serde::rfc3339")]
    pub last_at: OffsetDateTime,
    /// The client of the last occurrence; null if it is not known.
    pub client_id: Option<String>,
    /// The topic or topic filter of the last occurrence, cut after 256 bytes; null if it is not known.
    pub topic: Option<String>,
}

impl DropCount {
    /// One occurrence, whose client and topic are not known.
    #[must_use]
    pub const fn new(kind: String, reason: String, detail: String, at: OffsetDateTime) -> Self {
        Self {
            kind,
            reason,
            detail,
            count: 1,
            first_at: at,
            last_at: at,
            client_id: None,
            topic: None,
        }
    }
}

/// The denials and drops of a tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct DropReport {
    /// At most 200 counts, the latest first.
    pub drops: Vec<DropCount>,
    /// Whether older counts are left out. A listed client may then have had more on another node: see its activity.
    pub truncated: bool,
    /// When the counts were read.
    #[serde(with = "time::serde::rfc3339")]
    pub as_of: OffsetDateTime,
    /// Live nodes that did not respond. If it is not 0, the counts may be too low.
    pub nodes_missing: u32,
}

impl DropReport {
    /// A complete report.
    #[must_use]
    pub const fn new(drops: Vec<DropCount>, as_of: OffsetDateTime) -> Self {
        Self {
            drops,
            truncated: false,
            as_of,
            nodes_missing: 0,
        }
    }
}
