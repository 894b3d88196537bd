//! Integrations, which move messages between a tenant and another system, with their status and their dead letters.

use serde::{Deserialize, Serialize};
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::integration_targets::IntegrationTarget;
use crate::messages::UserProperty;
use crate::objects::ObjectInfo;
use crate::secret::Secret;

/// `PUT /v1/tenants/{tenant}/integrations/{integration}`
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"filters": ["sensors/#"], "target": {"http": {"url": "https://example.com/messages"}}})))]
pub struct IntegrationPut {
    /// 1 to 16 topic filters that select the messages.
    #[schema(min_items = 1, max_items = 16)]
    pub filters: Vec<String>,
    /// How many consumers share the messages: 1 to 16; 1 if it is absent. Only a single consumer keeps their order.
    /// It cannot be changed between one and several.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 16)]
    pub consumers: Option<u8>,
    /// Whether messages wait in the backlog. If it is absent, a new integration runs, and another stays as it is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paused: Option<bool>,
    /// The system at the other end.
    pub target: IntegrationTarget,
}

/// Moves messages between a tenant and another system.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Integration {
    /// Its id, name and revisions.
    #[serde(flatten)]
    pub info: ObjectInfo,
    /// The topic filters that select the messages.
    pub filters: Vec<String>,
    /// How many consumers share the messages.
    pub consumers: u8,
    /// Whether messages wait in the backlog.
    pub paused: bool,
    /// Why it was paused, if that happened automatically. For people.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub paused_reason: Option<String>,
    /// What it does, as in its status. Only lists have it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub state: Option<IntegrationState>,
    /// The system at the other end, without its secrets.
    pub target: IntegrationTarget,
    /// The write-only fields of the target that have a value, such as `password`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub stored_secrets: Vec<String>,
    /// After a restore: the fields of the target that must be given again before it can run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub missing_secrets: Vec<String>,
    /// HTTP: the names of the headers that were given in `headers`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub header_names: Vec<String>,
    /// HTTP: signs the requests, `whsec_…`. Shown only when it is new.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub signing_secret: Option<Secret>,
    /// After a rotation: until when requests are also signed with the former secret.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        with = "time::serde::rfc3339::option"
    )]
    #[schema(nullable = false)]
    pub former_secret_expires_at: Option<OffsetDateTime>,
    /// PostgreSQL: the statement that creates the table.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub create_table_sql: Option<String>,
}

impl Integration {
    /// The integration that `put` describes.
    pub fn new(info: ObjectInfo, put: IntegrationPut) -> Self {
        Self {
            info,
            filters: put.filters,
            consumers: put.consumers.unwrap_or(1),
            paused: put.paused.unwrap_or(false),
            paused_reason: None,
            state: None,
            target: put.target,
            stored_secrets: Vec::new(),
            missing_secrets: Vec::new(),
            header_names: Vec::new(),
            signing_secret: None,
            former_secret_expires_at: None,
            create_table_sql: None,
        }
    }
}

/// What an integration does. `starting`: it has not subscribed with its present settings yet. `active`: it delivers.
/// `failing`: it tries again after an error. `paused`: messages wait. `no_worker`: no process runs integrations.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum IntegrationState {
    /// It has not subscribed with its present settings yet.
    #[default]
    Starting,
    /// It delivers.
    Active,
    /// It tries again after an error.
    Failing,
    /// Messages wait in the backlog.
    Paused,
    /// No process runs integrations.
    NoWorker,
}

/// How far an integration has got. The figures of its backlog are absent while the broker does not respond.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct IntegrationStatus {
    /// What it does.
    pub state: IntegrationState,
    /// How many messages wait.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub backlog_messages: Option<u64>,
    /// Their size in bytes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub backlog_bytes: Option<u64>,
    /// When the oldest of them was published.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        with = "time::serde::rfc3339::option"
    )]
    #[schema(nullable = false)]
    pub oldest_message_at: Option<OffsetDateTime>,
    /// How many messages were dropped from the backlog since the integration was created.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub dropped: Option<u64>,
    /// How many messages are kept because the target has refused them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub dead_letters: Option<u64>,
    /// How many messages its target has acknowledged. A bridge may lack the last seconds before the crash of its worker.
    pub delivered: u64,
    /// How many messages a bridge has not passed on, because they had come from its destination. Absent for other targets.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub looped: Option<u64>,
    /// How many retained messages an inbound bridge has copied. Absent for other integrations.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub retained_copied: Option<u64>,
    /// How many messages it has delivered per second lately.
    pub messages_per_second: f64,
    /// When it last delivered one.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        with = "time::serde::rfc3339::option"
    )]
    #[schema(nullable = false)]
    pub last_delivered_at: Option<OffsetDateTime>,
    /// Its latest error, which may be over.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub last_error: Option<IntegrationError>,
    /// The last time that an inbound bridge may have missed messages at the other broker, where nobody can count them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub possible_loss: Option<IntegrationError>,
    /// What else holds it back, and what to do. For people.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub notice: Option<String>,
}

/// An error of an integration.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct IntegrationError {
    /// When it happened.
    #[serde(with = "time::serde::rfc3339")]
    pub at: OffsetDateTime,
    /// What happened. For people. It has the target's own words only if the caller has the scope `messages:read`.
    pub message: String,
}

impl IntegrationError {
    /// With these fields.
    pub const fn new(at: OffsetDateTime, message: String) -> Self {
        Self { at, message }
    }
}

/// The result of trying an integration's target.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct IntegrationTest {
    /// Whether it worked.
    pub ok: bool,
    /// What worked, or what is wrong. For people. It has the target's own words only if the caller has the scope
    /// `messages:read`.
    pub message: String,
    /// How long it took, in milliseconds.
    pub duration_ms: u64,
}

impl IntegrationTest {
    /// With these fields.
    pub const fn new(ok: bool, message: String, duration_ms: u64) -> Self {
        Self {
            ok,
            message,
            duration_ms,
        }
    }
}

/// A message that the target of an integration has refused, with the first 1 KiB of its payload.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct DeadLetter {
    /// The id of the message. A resend keeps it.
    pub id: String,
    /// Its place among the dead letters.
    pub sequence: u64,
    /// When it was published.
    #[serde(with = "time::serde::rfc3339")]
    pub time: OffsetDateTime,
    /// Its topic.
    pub topic: String,
    /// Why it was refused, with the beginning of the target's response. For people.
    pub error: String,
    /// The length of the whole payload, in bytes.
    pub size: u64,
    /// The beginning of the payload, if it is text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub payload: Option<String>,
    /// Otherwise that beginning in Base64.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub payload_base64: Option<String>,
    /// The client ID of its publisher.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub client_id: Option<String>,
    /// The username of its publisher.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub username: Option<String>,
}

impl DeadLetter {
    /// One of which only the place and the time are known.
    pub const fn new(sequence: u64, time: OffsetDateTime) -> Self {
        Self {
            id: String::new(),
            sequence,
            time,
            topic: String::new(),
            error: String::new(),
            size: 0,
            payload: None,
            payload_base64: None,
            client_id: None,
            username: None,
        }
    }
}

/// An accepted order to send dead letters again.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct DeadLetterResend {
    /// How many will be sent. Those that are refused again stay dead letters.
    pub messages: u64,
}

/// A message as an HTTP target gets it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct IntegrationMessage {
    /// Its id, which is the same if it is delivered again.
    pub id: String,
    /// The slug of its tenant. Only workers before 0.5.0 leave it out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub tenant: Option<String>,
    /// The id of its tenant. Only workers before 0.5.0 leave it out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub tenant_id: Option<String>,
    /// When it was published.
    #[serde(with = "time::serde::rfc3339")]
    pub time: OffsetDateTime,
    /// Its topic.
    pub topic: String,
    /// Its QoS.
    pub qos: u8,
    /// Whether it was published as a retained message.
    pub retain: bool,
    /// The client ID of its publisher.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub client_id: Option<String>,
    /// The username of its publisher.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub username: Option<String>,
    /// The payload, if it is UTF-8.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub payload: Option<String>,
    /// Otherwise the payload in Base64.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub payload_base64: Option<String>,
    /// The Content Type of MQTT 5.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub content_type: Option<String>,
    /// The Response Topic of MQTT 5.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub response_topic: Option<String>,
    /// The Correlation Data of MQTT 5, in Base64.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub correlation_data_base64: Option<String>,
    /// The User Properties of MQTT 5, in their order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub user_properties: Vec<UserProperty>,
}

impl IntegrationMessage {
    /// A message of QoS 0 that has nothing else.
    pub const fn new(id: String, time: OffsetDateTime, topic: String) -> Self {
        Self {
            id,
            tenant: None,
            tenant_id: None,
            time,
            topic,
            qos: 0,
            retain: false,
            client_id: None,
            username: None,
            payload: None,
            payload_base64: None,
            content_type: None,
            response_topic: None,
            correlation_data_base64: None,
            user_properties: Vec::new(),
        }
    }
}

/// The body of a request to an HTTP target with the format `batch`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct IntegrationBatch {
    /// The slug of the tenant. It is empty for a template's integration, whose batches have the messages of many tenants.
    pub tenant: String,
    /// The name of the integration.
    pub integration: String,
    /// The messages, the oldest first.
    pub messages: Vec<IntegrationMessage>,
}

impl IntegrationBatch {
    /// With these fields.
    pub const fn new(
        tenant: String,
        integration: String,
        messages: Vec<IntegrationMessage>,
    ) -> Self {
        Self {
            tenant,
            integration,
            messages,
        }
    }
}

/// A running process of `tessera integrate`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct IntegrationWorker {
    /// Its id, which is new at each start.
    pub id: String,
    /// The name that it gives itself.
    pub name: String,
    /// How many consumers it runs.
    pub consumers: u64,
    /// When it first asked for work.
    #[serde(with = "time::serde::rfc3339")]
    pub started_at: OffsetDateTime,
    /// When it last did.
    #[serde(with = "time::serde::rfc3339")]
    pub last_seen_at: OffsetDateTime,
}

impl IntegrationWorker {
    /// One that has just started.
    pub const fn new(id: String, name: String, started_at: OffsetDateTime) -> Self {
        Self {
            id,
            name,
            consumers: 0,
            started_at,
            last_seen_at: started_at,
        }
    }
}
