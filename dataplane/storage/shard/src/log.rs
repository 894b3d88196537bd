//! The log of the node: one file for all groups, written by one thread.
//!
//! ```text
//! groups ── append, vote, truncate, purge ──> queue ── writer thread ──> one transaction, fsynced
//!    ^                                                                          │
//!    └── entries are readable at once ── callbacks and answers only after ──────┘
//! ```
//!
//! While a transaction is being written, the next operations of all groups are collected, and are
//! then written in one transaction (group commit). Operations of one group are written in the order
//! of their calls, so a vote never overtakes an append.

mod folder_info;
mod group;
mod memory;
mod position;
mod rows;
mod sizes;
mod writer;
mod written;

pub(crate) use folder_info::{read_owner, read_ranges, read_removal, write_owner};
pub(crate) use group::{GroupLog, LogEnd, LogHandle, write_alone};
pub(crate) use memory::payload_bytes;
pub use position::{LogChecksum, LogPosition};
pub(crate) use rows::{encode_vote, read_vote};
pub(crate) use writer::NodeLog;
pub(crate) use written::WrittenBatches;
