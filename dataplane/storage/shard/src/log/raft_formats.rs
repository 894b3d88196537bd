//! The formats in which Raft's values are sent and stored with postcard.
//!
//! They are ours, so that an update of openraft cannot change a byte. openraft is built without its `serde` feature, so its
//! types cannot be encoded by mistake. Only `convert` knows both. postcard writes fields and variants by their position: do not
//! reorder them.

mod convert;
#[cfg(test)]
mod golden;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

pub(crate) use self::convert::{AppendPositions, decode_membership, encode_membership};

/// The id of a log entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct WireLogId {
    term: u64,
    index: u64,
}

/// A vote for a node in a term.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct WireVote {
    term: u64,
    #[serde(with = "always_some")]
    node: u64,
    /// A majority has granted it.
    is_committed: bool,
}

/// The members of a group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct WireMembership {
    /// One set, or the old and the new one during a change.
    voters: Vec<BTreeSet<u64>>,
    /// The voters and the learners.
    nodes: BTreeSet<u64>,
}

/// The position and the members that a snapshot contains.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct WireSnapshotMeta {
    last: Option<WireLogId>,
    membership_id: Option<WireLogId>,
    membership: WireMembership,
    /// Always empty. The released format has this field.
    snapshot_id: String,
}

/// A request for a vote or a pre-vote.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct WireVoteRequest {
    vote: WireVote,
    last: Option<WireLogId>,
    /// The leader has asked the candidate to take over.
    is_transfer: bool,
}

/// The response to a [`WireVoteRequest`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct WireVoteResponse {
    vote: WireVote,
    is_granted: bool,
    last: Option<WireLogId>,
}

/// The response to an append.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum WireAppendResponse {
    Success,
    /// The entries up to this one were appended.
    PartialSuccess(Option<WireLogId>),
    Conflict,
    HigherVote(WireVote),
}

/// A leader asks the node `to` to take over, once its log has `last`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct WireTransferRequest {
    leader: WireVote,
    to: u64,
    last: Option<WireLogId>,
}

/// The response to a [`WireTransferRequest`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum WireTransferResponse {
    Accepted,
    Refused(WireTransferRefusal),
}

/// Why a node does not take over.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum WireTransferRefusal {
    VoteChanged {
        expected: WireVote,
        actual: WireVote,
    },
    LogNotFlushed {
        expected: Option<WireLogId>,
        actual: Option<WireLogId>,
    },
}

/// The released format writes the node of a vote as an optional value that is never missing.
mod always_some {
    use serde::de::Error as _;
    use serde::{Deserialize as _, Deserializer, Serializer};

    pub(super) fn serialize<S: Serializer>(node: &u64, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_some(node)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
        let node = Option::<u64>::deserialize(deserializer)?;
        node.ok_or_else(|| D::Error::custom("a vote names no node"))
    }
}
