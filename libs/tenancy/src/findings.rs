//! What nodes find in a tenant that its owners must know, because messages are missing or soon will be.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::ids::{ObjectId, TenantId};
use crate::names::escape;
use crate::registry::LimitCode;

/// One finding about one tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TenantFinding {
    /// Which one.
    pub tenant: TenantId,
    /// It replaces the last one about the same thing.
    pub finding: Finding,
}

/// What a node has found. Kinds may be added: an older version reads a new one as [`Finding::Unknown`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "of", rename_all = "snake_case")]
pub enum Finding {
    /// What is wrong with the stored messages. The node that leads the tenant's sessions reports it.
    Storage(Storage),
    /// Sessions have just expired with messages.
    Expired(EndingSessions),
    /// How the last request to an event webhook went.
    Webhook {
        /// Its id.
        id: ObjectId,
        /// Its name.
        name: String,
        /// Whether the request has failed.
        is_failing: bool,
    },
    /// A kind that this version does not know.
    #[serde(other)]
    Unknown,
}

/// What is wrong with a tenant's stored messages. The default says that nothing is.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Storage {
    /// The limits of which [`Fill::PERCENT_MIN`] or more are used, the fullest first.
    pub fills: Vec<Fill>,
    /// The dead letters that remain.
    pub dead_letters: Option<DeadLetters>,
    /// The backlog with the oldest message, if that has waited for long.
    pub oldest_backlog: Option<OldBacklog>,
    /// Offline sessions with messages that expire within a day.
    pub expiring: Option<EndingSessions>,
}

/// A limit on stored messages that is nearly or fully used.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fill {
    /// Its name.
    pub limit: String,
    /// Its value.
    pub value: u64,
    /// What is used of it.
    pub usage: u64,
    /// The queue that uses most of it. `None` for retained messages.
    pub queue: Option<NamedQueue>,
    /// What the tenant has chosen.
    pub when_full: WhenFull,
}

/// What becomes of a message for which there is no room.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WhenFull {
    /// Its publisher waits.
    Waits,
    /// Its publisher is refused.
    Refuses,
    /// It is dropped, or older ones are.
    Drops,
}

/// A queue, by the name that its tenant knows.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum NamedQueue {
    /// That of the session with this client identifier.
    Session(String),
    /// That of the shared subscription with this filter.
    Share(String),
    /// The backlog of the integration with this name.
    Backlog(String),
    /// The dead letters of the integration with this name.
    DeadLetters(String),
}

/// The dead letters of a tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeadLetters {
    /// The name of the integration that has most.
    pub integration: String,
    /// How many it has.
    pub messages: u64,
    /// How many other integrations have some.
    pub others: u64,
}

/// A backlog whose oldest message has waited for long.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OldBacklog {
    /// The name of its integration.
    pub integration: String,
    /// When that message was stored, in Unix milliseconds.
    pub since_ms: u64,
}

/// Offline sessions that expire with messages in their queues.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EndingSessions {
    /// The client identifier of the first.
    pub client_id: String,
    /// How many messages it has.
    pub messages: u64,
    /// When it ends, in Unix milliseconds.
    pub at_ms: u64,
    /// How many others there are, at least.
    pub others: u64,
}

impl Fill {
    /// Below the share at which owners are warned, so that usage around that share causes one warning.
    pub const PERCENT_MIN: u64 = 75;

    /// The share of the limit that is used.
    pub fn percent(&self) -> u64 {
        self.usage.saturating_mul(100) / self.value.max(1)
    }

    /// Whether the limit is one on retained messages.
    pub fn is_of_retained(&self) -> bool {
        let code = LimitCode::named(&self.limit);
        matches!(
            code,
            Some(LimitCode::RetainedBytes | LimitCode::RetainedMessages)
        )
    }

    /// Sentences that name the largest queue, and say what happens at the limit.
    pub fn outlook(&self) -> String {
        let largest = self.queue.as_ref();
        let largest = largest.map(|queue| format!("The largest queue is {queue}. "));
        let outcome = match (self.when_full, self.is_of_retained()) {
            (WhenFull::Waits, false) => "publishers will wait until there is room",
            (WhenFull::Waits, true) => {
                "publishers of new retained topics will wait until there is room"
            }
            (WhenFull::Refuses, _) => {
                "publishers will be refused, as the setting `queue_overflow` says"
            }
            (WhenFull::Drops, false) => {
                "messages will be dropped, as the setting `queue_overflow` says"
            }
            (WhenFull::Drops, true) => {
                "retained messages of new topics will be dropped, as the setting `queue_overflow` says"
            }
        };
        format!("{}At the limit, {outcome}.", largest.unwrap_or_default())
    }
}

impl NamedQueue {
    /// The name of the integration that it belongs to.
    pub fn integration(&self) -> Option<&str> {
        match self {
            Self::Backlog(name) | Self::DeadLetters(name) => Some(name),
            Self::Session(_) | Self::Share(_) => None,
        }
    }
}

/// The words that follow "the queue is".
impl fmt::Display for NamedQueue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (what, name) = match self {
            Self::Session(name) => ("that of the client", name),
            Self::Share(name) => ("that of the shared subscription", name),
            Self::Backlog(name) => ("the backlog of the integration", name),
            Self::DeadLetters(name) => ("that of the dead letters of the integration", name),
        };
        write!(f, "{what} `{}`", escape(name))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_wire_form_is_golden() {
        let sessions = json!({"client_id": "c", "messages": 1, "at_ms": 2, "others": 3});
        let mut expired = sessions.clone();
        expired["of"] = json!("expired");
        let golden = json!([
            {
                "of": "storage",
                "fills": [{"limit": "session_bytes", "value": 10, "usage": 8, "queue": {"backlog": "db"}, "when_full": "waits"}],
                "dead_letters": {"integration": "db", "messages": 4, "others": 0},
                "oldest_backlog": {"integration": "db", "since_ms": 5},
                "expiring": sessions,
            },
            expired,
            {"of": "webhook", "id": ObjectId::from_bytes([2; 16]), "name": "w", "is_failing": true},
        ]);
        let findings: Vec<Finding> = serde_json::from_value(golden.clone()).unwrap();
        assert_eq!(json!(findings), golden);
        let later = serde_json::from_value::<Finding>(json!({"of": "later", "count": 1}));
        assert_eq!(later.unwrap(), Finding::Unknown);
    }
}
