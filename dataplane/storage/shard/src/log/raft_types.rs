//! The types that openraft is used with.

use std::fmt;

use bytes::Bytes;
use openraft::impls::{BoxedErrorSource, ChangeMembers, EmptyNode, InlineBatch};
use openraft::raft::responder::Responder;
use openraft::vote::leader_id_std;
use openraft::{EntryPayload, OptionalSend, RaftTypeConfig};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::commands::batch::EncodedBatch;

/// Leader ids as in the Raft paper: one leader per term, so that a term can be used as a fencing
/// token.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Types;

impl RaftTypeConfig for Types {
    type D = EncodedBatch;
    type R = BatchReply;
    type NodeId = u64;
    type Node = EmptyNode;
    type Term = u64;
    type LeaderId = leader_id_std::LeaderId<u64, u64>;
    type Vote = openraft::Vote<Self::LeaderId>;
    type Membership = Membership;
    type MembershipEdit = ChangeMembers<u64, EmptyNode>;
    type Payload = EntryPayload<EncodedBatch, Membership>;
    type Entry = openraft::Entry<leader_id_std::CommittedLeaderId<u64>, Self::Payload>;
    type AsyncRuntime = crate::runtime::Runtime;
    type Responder<T>
        = OnComplete<T>
    where
        T: OptionalSend + 'static;
    type Batch<T>
        = InlineBatch<T>
    where
        T: OptionalSend + 'static;
    type ErrorSource = BoxedErrorSource;
}

pub(crate) type LogId = openraft::alias::LogIdOf<Types>;
// Not `VoteOf<Types>`: other crates could not tell which type an `impl From` for that projection is for.
pub(crate) type Vote = openraft::Vote<leader_id_std::LeaderId<u64, u64>>;
pub(crate) type Entry = openraft::alias::EntryOf<Types>;
pub(crate) type Membership = openraft::Membership<u64, EmptyNode>;
pub(crate) type StoredMembership = openraft::alias::StoredMembershipOf<Types>;
pub(crate) type SnapshotMeta = openraft::alias::SnapshotMetaOf<Types>;
pub(crate) type Metrics = openraft::RaftMetrics<Types>;
pub(crate) type WriteResult = openraft::raft::ClientWriteResult<Types>;

pub(crate) const fn log_id(term: u64, index: u64) -> LogId {
    LogId {
        leader_id: leader_id_std::CommittedLeaderId { term },
        index,
    }
}

/// The result of applying a log entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum BatchReply {
    /// The batch was applied, now or earlier. One answer for each command.
    Answers(Vec<Bytes>),
    /// The batch was applied earlier, and its answers are no longer stored.
    Forgotten,
    /// Not applied: a batch before it is missing.
    Gap { expected: u64 },
    /// Not applied: a newer proposer of the same node has sent batches since.
    Stale,
    /// Not applied, and never will be: the batch was sent for another epoch of the range.
    Moved,
    /// The range was split. This is the id of the new shard.
    Split(u64),
    /// The range was not split: it has another epoch, the key is not inside it, or its members are
    /// changing.
    NotSplit,
    /// An entry without commands.
    Nothing,
}

/// The form in which a reply is sent to another node.
#[derive(Serialize, Deserialize)]
enum WireReply {
    Answers(Vec<Vec<u8>>),
    Forgotten,
    Gap(u64),
    Stale,
    Nothing,
    Moved,
    Split(u64),
    NotSplit,
}

impl Serialize for BatchReply {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let wire = match self {
            Self::Answers(answers) => {
                WireReply::Answers(answers.iter().map(|answer| answer.to_vec()).collect())
            }
            Self::Forgotten => WireReply::Forgotten,
            Self::Gap { expected } => WireReply::Gap(*expected),
            Self::Stale => WireReply::Stale,
            Self::Nothing => WireReply::Nothing,
            Self::Moved => WireReply::Moved,
            Self::Split(child) => WireReply::Split(*child),
            Self::NotSplit => WireReply::NotSplit,
        };
        wire.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for BatchReply {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(match WireReply::deserialize(deserializer)? {
            WireReply::Answers(answers) => {
                Self::Answers(answers.into_iter().map(Bytes::from).collect())
            }
            WireReply::Forgotten => Self::Forgotten,
            WireReply::Gap(expected) => Self::Gap { expected },
            WireReply::Stale => Self::Stale,
            WireReply::Nothing => Self::Nothing,
            WireReply::Moved => Self::Moved,
            WireReply::Split(child) => Self::Split(child),
            WireReply::NotSplit => Self::NotSplit,
        })
    }
}

/// Calls a function with the result, on the thread that has the result.
pub(crate) struct OnComplete<T>(Box<dyn FnOnce(T) + Send>);

impl<T> OnComplete<T> {
    pub(crate) fn new(call: impl FnOnce(T) + Send + 'static) -> Self {
        Self(Box::new(call))
    }
}

impl<T> fmt::Debug for OnComplete<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("OnComplete")
    }
}

impl<T: Send + 'static> Responder<Types, T> for OnComplete<T> {
    fn on_complete(self, result: T) {
        (self.0)(result);
    }
}
