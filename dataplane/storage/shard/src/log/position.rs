//! The position and the checksum of a log entry.

use crate::log::raft_types::LogId;

/// The position of an entry in a group's log.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct LogPosition {
    /// The term of the leader that wrote the entry.
    pub term: u64,
    /// The index of the entry.
    pub index: u64,
}

impl LogPosition {
    pub(crate) const fn of(id: LogId) -> Self {
        Self {
            term: id.leader_id.term,
            index: id.index,
        }
    }
}

/// The checksum of an entry in a replica's log file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LogChecksum {
    /// The position of the entry.
    pub position: LogPosition,
    /// CRC32 of the stored entry. Equal on all replicas that have the entry.
    pub checksum: u32,
}
