//! The operations that the writer of the log carries out.

use std::io;
use std::sync::Arc;

use openraft::storage::IOFlushed;
use tokio::sync::oneshot;

use crate::log::memory::LogMemory;
use crate::log::raft_types::{Entry, LogId, Types, Vote};
use crate::range::ShardId;

/// The key of a row in the meta table, and its new value.
pub(crate) type MetaChange = (Vec<u8>, Option<Vec<u8>>);

/// An operation on the log. Operations are written in the order of the queue.
pub(crate) enum Op {
    Append {
        shard: ShardId,
        memory: Arc<LogMemory>,
        /// See [`LogMemory::flushed`].
        epoch: u64,
        entries: Vec<Entry>,
        done: IOFlushed<Types>,
    },
    Truncate {
        shard: ShardId,
        from: u64,
        last: u64,
        done: oneshot::Sender<io::Result<()>>,
    },
    Purge {
        shard: ShardId,
        /// The first and the last purged entry that may be in the file.
        from: u64,
        last: u64,
        upto: LogId,
    },
    Vote {
        shard: ShardId,
        vote: Vote,
        done: oneshot::Sender<io::Result<()>>,
    },
    /// Written together with the next operation, because nobody waits for it.
    Committed { shard: ShardId, upto: LogId },
    Meta {
        rows: Vec<MetaChange>,
        done: oneshot::Sender<io::Result<()>>,
    },
    /// Deletes everything of a group, and changes rows of the meta table in the same transaction.
    DeleteGroup {
        shard: ShardId,
        rows: Vec<MetaChange>,
        done: oneshot::Sender<io::Result<()>>,
    },
}

impl Op {
    /// The entries that it appends.
    pub(super) fn entries(&self) -> &[Entry] {
        match self {
            Self::Append { entries, .. } => entries,
            Self::Truncate { .. }
            | Self::Purge { .. }
            | Self::Vote { .. }
            | Self::Committed { .. }
            | Self::Meta { .. }
            | Self::DeleteGroup { .. } => &[],
        }
    }

    /// Whether it changes the meta table.
    pub(super) const fn is_meta(&self) -> bool {
        match self {
            Self::Vote { .. }
            | Self::Purge { .. }
            | Self::Meta { .. }
            | Self::DeleteGroup { .. } => true,
            Self::Append { .. } | Self::Truncate { .. } | Self::Committed { .. } => false,
        }
    }

    /// Whether it is written only to the archive, and only together with all operations before it. A replay of the journal
    /// would bring back the entries that it removes.
    pub(super) const fn needs_whole_archive(&self) -> bool {
        match self {
            Self::Truncate { .. } | Self::DeleteGroup { .. } => true,
            Self::Append { .. }
            | Self::Purge { .. }
            | Self::Vote { .. }
            | Self::Committed { .. }
            | Self::Meta { .. } => false,
        }
    }

    /// Whether it concerns no entry, so that it can be written after the journal's record. Its caller waits for it, so no
    /// append of the same record depends on it.
    pub(super) const fn follows_record(&self) -> bool {
        match self {
            Self::Vote { .. } | Self::Meta { .. } => true,
            Self::Append { .. }
            | Self::Truncate { .. }
            | Self::Purge { .. }
            | Self::Committed { .. }
            | Self::DeleteGroup { .. } => false,
        }
    }

    pub(super) fn complete(self) {
        match self {
            Self::Append {
                memory,
                epoch,
                entries,
                done,
                ..
            } => {
                memory.flushed(epoch, &entries);
                done.io_completed(Ok(()));
            }
            // If this fails, nobody waits for the answer any more.
            Self::Truncate { done, .. }
            | Self::Vote { done, .. }
            | Self::Meta { done, .. }
            | Self::DeleteGroup { done, .. } => {
                drop(done.send(Ok(())));
            }
            Self::Purge { .. } | Self::Committed { .. } => {}
        }
    }

    pub(super) fn fail(self, text: &str) {
        let error = io::Error::other(text.to_owned());
        match self {
            Self::Append { done, .. } => done.io_completed(Err(error)),
            Self::Truncate { done, .. }
            | Self::Vote { done, .. }
            | Self::Meta { done, .. }
            | Self::DeleteGroup { done, .. } => {
                drop(done.send(Err(error)));
            }
            Self::Purge { .. } | Self::Committed { .. } => {}
        }
    }
}
