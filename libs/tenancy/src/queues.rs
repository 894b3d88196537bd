//! The queues of a tenant as nodes name them: those of sessions, and those of shared subscriptions.

use serde::{Deserialize, Serialize};

use crate::ids::ObjectId;
use crate::integration::{is_dead_letter_client, owner_of};

/// One queue of a tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "of", rename_all = "snake_case")]
pub enum QueueName {
    /// That of a stored session, which may belong to an integration.
    Session {
        /// Its client.
        client_id: String,
    },
    /// That in which messages wait for a member of a shared subscription.
    Share {
        /// The filter, with its share name.
        filter: String,
        /// A spread tenant has such a queue in each of its partitions. For other tenants it is 0.
        partition: u8,
    },
}

impl QueueName {
    /// The integration whose backlog or dead letters are in this queue.
    pub fn integration(&self) -> Option<ObjectId> {
        match self {
            Self::Session { client_id } => owner_of(client_id.as_bytes()),
            Self::Share { filter, .. } => owner_of(filter.strip_prefix("$share/")?.as_bytes()),
        }
    }

    /// Whether it has the dead letters of an integration.
    pub fn has_dead_letters(&self) -> bool {
        matches!(self, Self::Session { client_id } if is_dead_letter_client(client_id.as_bytes()))
    }
}

/// A queue that is not empty.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct QueueSummary {
    /// Which one.
    pub name: QueueName,
    /// How many messages it has.
    pub messages: u64,
    /// Their stored size.
    pub bytes: u64,
    /// The sequence number of the newest one.
    pub last_sequence: u64,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::integration::{consumer_client_id, dead_letter_client_id, share_group};

    #[test]
    fn the_name_of_a_queue_tells_its_integration() {
        let id = ObjectId::from_bytes([9; 16]);
        let session = |client_id| QueueName::Session { client_id };
        let share = |group| QueueName::Share {
            filter: format!("$share/{group}/t"),
            partition: 0,
        };
        for (name, expected) in [
            (session(consumer_client_id(id, 0)), (Some(id), false)),
            (session(dead_letter_client_id(id)), (Some(id), true)),
            (share(share_group(id)), (Some(id), false)),
            (session("my-dead-letters".to_owned()), (None, false)),
            (share("g".to_owned()), (None, false)),
        ] {
            assert_eq!((name.integration(), name.has_dead_letters()), expected);
        }
    }
}
