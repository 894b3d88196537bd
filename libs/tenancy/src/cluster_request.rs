//! What operators want of a cluster of several nodes.

use serde::{Deserialize, Serialize};

use crate::ids::{NodeId, TenantId};

/// A request that any member carries out. Kinds may be added.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum ClusterRequest {
    /// Only answer. This finds a member that can take another request.
    Greet,
    /// Tell the state of all members and ranges.
    Status,
    /// Tell where a tenant is, and what it loads each node with.
    Placement {
        /// Which one.
        tenant: TenantId,
    },
    /// A node hands everything over, then leaves.
    Leave {
        /// Which one.
        node: NodeId,
    },
    /// A node does not leave after all.
    Stay {
        /// Which one.
        node: NodeId,
    },
    /// A node is gone for ever.
    Remove {
        /// Which one.
        node: NodeId,
    },
    /// Another voter leads a range.
    MoveLeader {
        /// The id of the range.
        range: u64,
        /// The new leader.
        node: NodeId,
    },
    /// The cluster begins to do what older versions do not know.
    RaiseLevel {
        /// The new level.
        level: u16,
    },
    /// All members get a new key, and stop accepting the old one.
    RotateKey,
    /// A kind that this version does not know.
    #[serde(other)]
    Unknown,
}
