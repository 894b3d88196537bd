//! The log of the node: two files for all groups, written by one thread.
//!
//! ```text
//! groups ── append ───────────────> queue ── writer thread ──> journal: one record, fsynced
//!    ^  └── vote, truncate, purge ──┘                    └───> archive: one transaction, fsynced
//!    └── entries are readable at once; callbacks and answers come only after the fsync
//! ```
//!
//! While one write is in progress, the next operations of all groups are collected, and are then written together (group
//! commit). A vote never overtakes an append.
//!
//! New entries go to the `journal`, a ring, and stay in memory too. Most are purged there. The others move to the `archive`, a
//! redb file, before the ring reaches them again. So the journal is read only at a start, and its size bounds both that work and
//! the memory, however long a group keeps its log.

mod anew;
mod archive;
mod folder_info;
mod group;
mod journal;
mod memory;
mod node_log;
mod op;
mod position;
pub(crate) mod raft_formats;
pub(crate) mod raft_types;
mod rows;
mod salvage;
mod sizes;
mod unarchived;
mod writer;
mod written;

pub(crate) use anew::{begin_store_anew, purged_indexes};
pub(crate) use folder_info::{
    read_owner, read_ranges, read_ranges_to_clear, read_removal, write_owner,
};
pub(crate) use group::{GroupLog, LogEnd, LogHandle, write_alone};
pub(crate) use memory::payload_bytes;
pub(crate) use node_log::{LogOptions, NodeLog};
pub use position::{LogChecksum, LogPosition};
pub(crate) use rows::{encode_vote, read_vote};
pub use salvage::{SalvagedJournal, salvage_identity, salvage_journal};
pub(crate) use written::WrittenBatches;
