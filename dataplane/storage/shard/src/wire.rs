//! The format of the messages between nodes.
//!
//! ```text
//! request:  form u8 | cluster [16] | kind u8 | shard u64 | epoch u64 | tag u8 | body
//! answer:   form u8 | 0 | body          or   form u8 | error code u8
//! append:   vote [17] | previous id? | committed id? | count u32 | (term u64 | index u64 | kind u8 | part)…
//! ```
//!
//! `?` marks an optional value: a byte 0 or 1, and the value if the byte is 1. A part is preceded
//! by its length. Votes, leadership transfers and answers are encoded with postcard, in the
//! formats of `raft_formats`.

mod append;
mod compare;
#[cfg(test)]
mod golden;
mod remote;
mod request;

pub(crate) use compare::{CompareRequest, PartDigest, RowCursor};
pub(crate) use remote::{
    BatchTiming, Extracted, FrozenView, NoticesAfter, Proposed, RangeReport, RangeReports,
    RemoteRequest, WatchOptions, Watched, WeightReport,
};
pub(crate) use request::{
    Envelope, ForwardOutcome, Refusal, Request, SnapshotEnd, SnapshotPart, answer, read_answer,
    refuse,
};
