//! Nodes and the head of the configuration, for programs that were written for 0.1.0.

use serde::{Deserialize, Serialize};
use time::OffsetDateTime;
use utoipa::ToSchema;

use super::{ConfigStatus, NodeStatus};

/// A data node, as the control plane knows it. [`NodeStatus`] tells more.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Node {
    /// A number of 64 bits, as text, since JSON readers round such numbers.
    pub id: String,
    /// Larger at each start of its process.
    pub incarnation: u64,
    /// The newest configuration revision that it reported; null if none yet.
    pub applied_revision: Option<u64>,
    /// Whether it was heard from in the last ten seconds.
    pub live: bool,
    /// When it was last heard from.
    #[serde(with = "time::serde::rfc3339")]
    pub last_seen_at: OffsetDateTime,
}

impl From<Node> for NodeStatus {
    fn from(node: Node) -> Self {
        Self {
            id: node.id,
            incarnation: node.incarnation,
            applied_revision: node.applied_revision,
            problem: None,
            cluster: None,
            server_key_fingerprints: Vec::new(),
            push_key_fingerprints: Vec::new(),
            gone: false,
            resources: None,
            live: node.live,
            last_seen_at: node.last_seen_at,
        }
    }
}

/// The head of the configuration. [`ConfigStatus`] tells more.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ConfigHead {
    /// The database that the revision belongs to. A restored copy and a standby have the same one.
    pub timeline: String,
    /// The newest committed revision.
    pub revision: u64,
    /// The oldest change that is kept; a node that is further behind gets a snapshot.
    pub oldest_change: Option<u64>,
}

impl From<ConfigHead> for ConfigStatus {
    fn from(head: ConfigHead) -> Self {
        Self {
            timeline: head.timeline,
            revision: head.revision,
            oldest_change: head.oldest_change,
            empty_allowed: false,
        }
    }
}
