//! The queues of a tenant: those of clients, of shared subscriptions and of integrations.

use serde::{Deserialize, Serialize};
use time::OffsetDateTime;
use utoipa::ToSchema;

/// A queue in which messages wait.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
#[schema(examples(json!({
    "id": "YzpzZW5zb3ItNw", "kind": "session", "client_id": "sensor-7", "messages": 3, "bytes": 180, "last_sequence": 41,
})))]
pub struct Queue {
    /// An opaque text that names it in paths.
    pub id: String,
    /// Whose it is.
    pub kind: QueueKind,
    /// The client identifier of a session.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub client_id: Option<String>,
    /// The filter of a shared subscription, such as `$share/workers/jobs/#`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub filter: Option<String>,
    /// The name of the integration that has this backlog or these dead letters. Absent if the tenant no longer has it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub integration: Option<String>,
    /// How many messages it has, including expired ones that are not removed yet.
    pub messages: u64,
    /// Their stored size.
    pub bytes: u64,
    /// The `sequence` of its newest message.
    pub last_sequence: u64,
}

impl Queue {
    /// One of which only the id and the kind are known.
    #[must_use]
    pub const fn new(id: String, kind: QueueKind) -> Self {
        Self {
            id,
            kind,
            client_id: None,
            filter: None,
            integration: None,
            messages: 0,
            bytes: 0,
            last_sequence: 0,
        }
    }
}

/// Whose a queue is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum QueueKind {
    /// The stored session of a client.
    Session,
    /// A shared subscription, whose members have not taken these messages yet. A spread tenant has several queues for each.
    SharedSubscription,
    /// An integration, which has not delivered these messages yet. It may have several such queues.
    Backlog,
    /// An integration, whose target has rejected these messages.
    DeadLetters,
    /// A kind that this version of the library does not know. The server never sends it.
    #[serde(other)]
    Unknown,
}

/// Where a message of an integration came from.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct MessageOrigin {
    /// The id that the target gets with the message.
    pub id: String,
    /// When it was published.
    #[serde(with = "time::serde::rfc3339")]
    pub time: OffsetDateTime,
    /// The client ID of its publisher.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub client_id: Option<String>,
    /// The username of its publisher.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub username: Option<String>,
}

impl MessageOrigin {
    /// That of a message whose publisher is not known.
    #[must_use]
    pub const fn new(id: String, time: OffsetDateTime) -> Self {
        Self {
            id,
            time,
            client_id: None,
            username: None,
        }
    }
}
