//! Events, the presence of clients, and how far an event webhook has got.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use time::OffsetDateTime;
use utoipa::ToSchema;

/// Something that happened in a tenant, in the form of `CloudEvents` 1.0. The body of a webhook's request is a list of these.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
#[schema(examples(json!({
    "specversion": "1.0", "id": "log-1798761600000042", "source": "/tenants/ten_01jd4m8x2k9v7c3n5q6r0t1w2y",
    "type": "tessera.client.connected.v1", "time": "2027-01-01T00:00:00Z", "subject": "sensor-7",
    "datacontenttype": "application/json", "cursor": "01a1b2c3d4000663f5c1a0002a",
    "data": {"client_id": "sensor-7", "username": "sensor-7", "address": "192.0.2.7", "protocol": "MQTT 5",
        "session_present": false, "sequence": 1_798_761_600_000_042_u64},
})))]
pub struct Event {
    /// Always `1.0`.
    pub specversion: String,
    /// Unique in the tenant. An event that comes again has the same id.
    pub id: String,
    /// `/tenants/` and the id of the tenant.
    pub source: String,
    /// What happened, such as `tessera.client.connected.v1`. More types may come.
    #[serde(rename = "type")]
    pub kind: String,
    /// When it happened.
    #[serde(with = "time::serde::rfc3339")]
    pub time: OffsetDateTime,
    /// The client identifier that it is about, if there is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub subject: Option<String>,
    /// Always `application/json`.
    pub datacontenttype: String,
    /// The details. Which fields it has depends on the type.
    pub data: EventData,
    /// In lists and streams: send it as `after` to go on behind this event. It is opaque, and does not expire.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub cursor: Option<String>,
}

/// The details of an event. Which fields it has depends on the event's type.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct EventData {
    /// The client identifier of the device.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub client_id: Option<String>,
    /// Its user name, without the tenant.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub username: Option<String>,
    /// Its IP address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub address: Option<String>,
    /// In events of the log: a number that rises with each event of the same client.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub sequence: Option<u64>,
    /// `client.connected`: the version of MQTT, such as `MQTT 5`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub protocol: Option<String>,
    /// `client.connected`: whether its former session goes on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub session_present: Option<bool>,
    /// `client.disconnected`: `client`, `server` or `network`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub ended_by: Option<String>,
    /// Why a connection has ended or was refused, or what is wrong with an integration, as a fixed code such as `taken_over`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub cause: Option<String>,
    /// Why something has ended, was refused or was dropped.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub reason: Option<String>,
    /// `connection.refused`, `limit.usage` and `integration.*`: what has happened, and what to do.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub explanation: Option<String>,
    /// `session.begun`: how long the session lasts without a connection. `session.expiring`: how long it still does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(format = Int64, nullable = false)]
    pub expiry_seconds: Option<u32>,
    /// `subscription.refused`: the topic filter.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub filter: Option<String>,
    /// How many messages, refusals or lost events this event stands for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub count: Option<u64>,
    /// `limit.reached` and `limit.usage`: the name of the limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub limit: Option<String>,
    /// The value of that limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub value: Option<u64>,
    /// `limit.usage`: how much of the limit is used.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub usage: Option<u64>,
    /// `limit.usage` of queues: the largest one. It is a client identifier, the filter of a shared subscription, or, with
    /// `integration`, `backlog` or `dead_letters`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub queue: Option<String>,
    /// `limit.usage` and `spend.reached`: the share that was reached.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub percent: Option<u16>,
    /// `spend.reached`: the month, such as `2027-01`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub month: Option<String>,
    /// `spend.reached`: whose limit it is, `tenant` or `organization`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub limit_of: Option<String>,
    /// `spend.reached`: whether the limit stops the tenant now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub stopped: Option<bool>,
    /// `integration.*` and `limit.usage`: the name of the integration.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub integration: Option<String>,
    /// `integration.*`: its id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub integration_id: Option<String>,
    /// `integration.*`: counts the events of this integration from 1. An event that comes again has the same number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub alert_number: Option<u64>,
}

/// Whether a client is connected, and when it was last seen.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
#[schema(examples(json!({
    "client_id": "sensor-7", "online": false, "since": "2027-01-01T00:00:00Z", "username": "sensor-7",
    "address": "192.0.2.7", "cause": "server_failed",
})))]
pub struct ClientPresence {
    /// Its client identifier.
    pub client_id: String,
    /// Whether it is connected.
    pub online: bool,
    /// When it connected or, if it is offline, when its connection ended.
    #[serde(with = "time::serde::rfc3339")]
    pub since: OffsetDateTime,
    /// The user name of its last connection, without the tenant.
    pub username: String,
    /// The IP address of its last connection.
    pub address: String,
    /// Why that connection ended, as in its event `client.disconnected`. Null while it is online.
    pub cause: Option<String>,
}

impl ClientPresence {
    /// A client that is connected.
    #[must_use]
    pub const fn online(
        client_id: String,
        since: OffsetDateTime,
        username: String,
        address: String,
    ) -> Self {
        Self {
            client_id,
            online: true,
            since,
            username,
            address,
            cause: None,
        }
    }
}

/// How far an event webhook has got, and how its last requests went.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct EventWebhookStatus {
    /// Whether the tenant has an event log. Without it, events can be lost.
    pub event_log: bool,
    /// The position in the log after which it goes on, as `after` takes it. Null without a log.
    pub cursor: Option<String>,
    /// Events of the log that it has not got past yet, also those of types that it does not want.
    pub backlog: u64,
    /// Its last 20 requests, the newest first. A node forgets its own when it restarts.
    pub attempts: Vec<WebhookAttempt>,
    /// Live nodes that did not answer. If it is not 0, attempts may be missing.
    pub nodes_missing: u32,
}

/// One request to a webhook.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
#[schema(examples(json!({
    "time": "2027-01-01T00:00:00Z", "events": 3, "accepted": false, "status": 500, "error": "the status is 500",
})))]
pub struct WebhookAttempt {
    /// When it was sent.
    #[serde(with = "time::serde::rfc3339")]
    pub time: OffsetDateTime,
    /// How many events it had.
    pub events: u32,
    /// Whether the status of the response was 200 to 299.
    pub accepted: bool,
    /// The status of the response; null if there was none.
    pub status: Option<u16>,
    /// Why it has failed; null if it was accepted.
    pub error: Option<String>,
    /// How long it took, in milliseconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub duration_ms: Option<u32>,
    /// What was sent. Missing without the scope `events:read`, or if the node no longer has it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub request: Option<WebhookAttemptRequest>,
    /// What the receiver responded. It also needs the scope `tenants:write`. Missing if there was no response, or if it was
    /// longer than 256 KiB or came from a private network.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub response: Option<WebhookAttemptResponse>,
}

/// The `POST` request that was sent to a webhook.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct WebhookAttemptRequest {
    /// Its headers, by name. The signature and the values of custom headers are `[redacted]`.
    pub headers: BTreeMap<String, String>,
    /// The first 4 KiB of its body.
    pub body: String,
    /// Whether the body was longer.
    pub truncated: bool,
}

/// The response of a webhook's receiver.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct WebhookAttemptResponse {
    /// The first 1 KiB of its body, as text. Secrets of the webhook that it repeats are `[redacted]`.
    pub body: String,
    /// Whether the body was longer.
    pub truncated: bool,
}

impl WebhookAttempt {
    /// An attempt, which was accepted if it has no error.
    #[must_use]
    pub const fn new(
        time: OffsetDateTime,
        events: u32,
        status: Option<u16>,
        error: Option<String>,
    ) -> Self {
        Self {
            time,
            events,
            accepted: error.is_none(),
            status,
            error,
            duration_ms: None,
            request: None,
            response: None,
        }
    }
}

/// Where in the event log a webhook is to go on. It has one field at most; without any, that is the oldest event.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
#[schema(examples(json!({"from_time": "2027-01-01T00:00:00Z"})))]
pub struct EventResend {
    /// Behind the event with this `cursor`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub after: Option<String>,
    /// At the first event of this time or later.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        with = "time::serde::rfc3339::option"
    )]
    #[schema(nullable = false)]
    pub from_time: Option<OffsetDateTime>,
}
