//! Live traces of a client or a topic filter.

use serde::{Deserialize, Serialize};
use time::OffsetDateTime;
use utoipa::ToSchema;

/// One thing that a trace shows. Fields that do not apply are absent.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(examples(json!({
    "kind": "received", "at": "2027-01-01T00:00:01.25Z", "detail": "", "node": "1234567890", "client_id": "sensor-7",
    "packet": "PUBLISH", "packet_id": 1, "topic": "sensors/7", "qos": 1, "retain": false, "payload": "21.5", "payload_bytes": 4,
})))]
#[non_exhaustive]
pub struct TraceRecord {
    /// `started` (always the first), `received` (a packet from the client), `sent` (one to it), `refused` (a login or a
    /// message), `dropped` (a message), `closed` (a connection) or `skipped` (records are missing). More may be added.
    pub kind: String,
    /// When, by the clock of its node.
    #[serde(with = "time::serde::rfc3339")]
    pub at: OffsetDateTime,
    /// What else there is to say, for people. It may be empty.
    pub detail: String,
    /// The node: a number of 64 bits, as text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    /// The client.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_id: Option<String>,
    /// The type of the packet, such as `PUBLISH`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub packet: Option<String>,
    /// Its packet identifier.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub packet_id: Option<u16>,
    /// The topic of the message. One of more than 1,024 bytes is cut, and ends with `…`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub topic: Option<String>,
    /// The QoS of the message.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub qos: Option<u8>,
    /// Its retain flag.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retain: Option<bool>,
    /// The first 256 bytes of its payload, if they are UTF-8.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payload: Option<String>,
    /// The same in Base64, if they are not.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payload_base64: Option<String>,
    /// The length of the whole payload.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payload_bytes: Option<u64>,
    /// Why, for programs: the name of a reason code, or of the cause of a refusal, drop or close.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// With `skipped`: how many records are missing at most, if that is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub count: Option<u64>,
}

impl TraceRecord {
    /// A record that says no more than `detail`.
    pub fn new(kind: impl Into<String>, at: OffsetDateTime, detail: String) -> Self {
        Self {
            kind: kind.into(),
            at,
            detail,
            node: None,
            client_id: None,
            packet: None,
            packet_id: None,
            topic: None,
            qos: None,
            retain: None,
            payload: None,
            payload_base64: None,
            payload_bytes: None,
            reason: None,
            count: None,
        }
    }
}
