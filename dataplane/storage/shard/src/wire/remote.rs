//! What nodes without a replica ask, and what they are answered. Encoded with postcard.

use bytes::Bytes;
use serde::{Deserialize, Deserializer, Serialize};

use super::ForwardOutcome;
use crate::commands::batch::EncodedBatch;
use crate::disk::space::DiskRoom;
use crate::machine::extract::{Extract, Query};
use crate::machine::interests::SubjectFilter;

/// A request for which its sender needs no replica.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum RemoteRequest {
    /// Answered with [`RangeReports`]. It is about no shard.
    Ranges,
    /// Batches of a proposer, in order. Answered with [`Proposed`].
    Propose(Vec<Bytes>),
    /// Answered with [`Extracted`].
    Query {
        tenant: [u8; 16],
        /// The log index that the rows must show. `None`: everything that is committed.
        at_least: Option<u64>,
        query: Query,
    },
    /// Answered with [`Watched`], when there are notices or after a second.
    Watch {
        node: u64,
        after: Option<u64>,
        /// A request may end before them.
        #[serde(skip_serializing_if = "is_default", deserialize_with = "or_default")]
        options: WatchOptions,
    },
    /// Keeps the tenant's rows as they are with everything that is committed. Answered with [`FrozenView`].
    Freeze { tenant: [u8; 16] },
    /// Answered with an [`Extract`] of those rows. It is about no shard.
    ReadFrozen {
        tenant: [u8; 16],
        view: FrozenView,
        query: Query,
    },
    /// Answered with a [`WeightReport`]. It is about all stores.
    Weights,
    /// Answered with [`NoticesAfter`], as soon as the replica has applied enough.
    HasNotices {
        node: u64,
        after: u64,
        /// As in a query.
        at_least: Option<u64>,
    },
    /// [`Propose`](Self::Propose) for batches that are [paced](BatchTiming::Paced).
    ProposePaced(Vec<Bytes>),
    /// Answered with whether the receiver has lately had a quick answer from any node. It is about no store.
    Ping,
}

impl RemoteRequest {
    pub(crate) fn propose(batches: &[EncodedBatch], timing: BatchTiming) -> Self {
        let batches = Vec::from_iter(batches.iter().map(|batch| batch.part(batch.as_bytes())));
        match timing {
            BatchTiming::AtOnce => Self::Propose(batches),
            BatchTiming::Paced => Self::ProposePaced(batches),
        }
    }
}

/// When a leader commits a batch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum BatchTiming {
    AtOnce,
    /// Together with others, a few milliseconds after its last such commit.
    Paced,
}

/// What a watch asks for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct WatchOptions {
    pub(crate) interests: SubjectFilter,
    /// Whether the response waits for notices.
    pub(crate) waits: bool,
}

impl Default for WatchOptions {
    fn default() -> Self {
        Self {
            interests: SubjectFilter::ALL,
            waits: true,
        }
    }
}

fn is_default(options: &WatchOptions) -> bool {
    *options == WatchOptions::default()
}

#[expect(clippy::unnecessary_wraps, reason = "serde needs this signature")]
fn or_default<'de, D: Deserializer<'de>>(rest: D) -> Result<WatchOptions, D::Error> {
    Ok(WatchOptions::deserialize(rest).unwrap_or_default())
}

/// Names rows of one moment that a node keeps.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct FrozenView {
    pub(crate) node: u64,
    /// The next life of its process uses the same numbers.
    pub(crate) incarnation: u64,
    pub(crate) number: u64,
}

/// The ranges of a store of which a node has replicas.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RangeReports {
    pub(crate) ranges: Vec<RangeReport>,
    pub(crate) disk: DiskRoom,
}

/// A range, as one replica knows it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RangeReport {
    pub(crate) shard: u64,
    pub(crate) epoch: u64,
    pub(crate) start: Bytes,
    pub(crate) end: Option<Bytes>,
    pub(crate) term: u64,
    pub(crate) leader: Option<u64>,
    pub(crate) applied: u64,
}

/// What each slot weighs on a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct WeightReport {
    /// The next life of its process counts from zero.
    pub(crate) incarnation: u64,
    /// Whether its disk has room for more ranges.
    pub(crate) has_room: bool,
    /// The [work](crate::figures::work) so far, in the order of the slots.
    pub(crate) work: Vec<u64>,
    /// The bytes of keys and values, in the same order.
    pub(crate) bytes: Vec<u64>,
}

/// The outcomes of batches.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Proposed {
    pub(crate) outcomes: Vec<ForwardOutcome>,
    /// Those that were applied have this log index or a smaller one.
    pub(crate) index: u64,
    pub(crate) disk: DiskRoom,
}

/// The rows of a query.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Extracted {
    pub(crate) extract: Extract,
    /// They show no entry after this log index.
    pub(crate) index: u64,
}

/// The notices for a node up to a log index.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Watched {
    Notices {
        index: u64,
        notices: Vec<Bytes>,
    },
    /// Some are not kept. The range has the keys `start..end` now.
    Lost {
        index: u64,
        start: Bytes,
        end: Option<Bytes>,
        /// See [`StateMachine::summary`](crate::StateMachine::summary).
        summary: Option<Bytes>,
    },
}

impl Watched {
    pub(crate) const fn index(&self) -> u64 {
        let (Self::Notices { index, .. } | Self::Lost { index, .. }) = self;
        *index
    }
}

/// Whether there are notices for a node after the log index that it has named.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum NoticesAfter {
    NoneUpTo(u64),
    SomeUpTo(u64),
    Lost,
}
