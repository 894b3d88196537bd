//! Errors. Each operation has its own enum.

pub(crate) mod damage;
pub(crate) mod fence;

use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;
use std::sync::Arc;

use tessera_tenancy::{ClusterId, Incarnation, NodeId};

use self::damage::DamageMonitor;
use crate::range::{ShardId, StoreKind};

/// Why rows could not be read or written. During `apply` such an error fences the node.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RowError {
    /// The storage failed.
    #[error("storage failed: {0}")]
    Storage(Arc<str>),
    /// Stored data is damaged: its checksum is wrong, or it cannot be decoded.
    #[error("stored data is damaged: {what}")]
    Corrupt {
        /// The kind of row.
        what: &'static str,
    },
    /// The scan took longer than the limit of 10 s. Read in smaller steps.
    #[error("the scan took too long")]
    TooSlow,
    /// The key does not belong to the shard.
    #[error("the key is outside the key range of shard {shard}")]
    OutsideRange {
        /// The shard.
        shard: ShardId,
    },
    /// A command tried to write rows outside its scope, for example of another tenant.
    #[error("the key is outside the scope of its command")]
    OutsideScope,
    /// A key is longer than [`KEY_BYTES_MAX`](crate::KEY_BYTES_MAX), or a value is longer than
    /// [`VALUE_BYTES_MAX`](crate::VALUE_BYTES_MAX).
    #[error("the key or value has {bytes} bytes, the limit is {limit_bytes}")]
    TooLarge {
        /// Its length.
        bytes: usize,
        /// The limit.
        limit_bytes: usize,
    },
}

impl RowError {
    /// The error for a row that has a correct checksum but cannot be decoded as `what`.
    pub const fn undecodable(what: &'static str) -> Self {
        Self::Corrupt { what }
    }

    pub(crate) fn storage(error: impl Into<redb::Error>) -> Self {
        let error = error.into();
        if shows_damage(&error) {
            return Self::undecodable("page of a database file");
        }
        Self::Storage(error.to_string().into())
    }
}

/// Runs calls of redb, which verifies no page that it reads, and panics on some damaged ones.
pub(crate) fn catch_damage<T>(call: impl FnOnce() -> Result<T, RowError>) -> Result<T, RowError> {
    catch_unwind(AssertUnwindSafe(call))
        .unwrap_or_else(|_panic| Err(RowError::undecodable("page of a database file")))
}

impl DamageMonitor {
    /// Runs calls of redb, and reports the damage that they meet. Otherwise each start would fail on it, without a repair.
    pub(crate) fn guard<T>(
        &self,
        call: impl FnOnce() -> Result<T, RowError>,
    ) -> Result<T, RowError> {
        catch_damage(call).inspect_err(|error| {
            if matches!(error, RowError::Corrupt { .. }) {
                self.report(error);
            }
        })
    }
}

/// Whether redb has found a file wrong or too short, as opposed to being unable to use it now.
pub(crate) fn shows_damage(error: &redb::Error) -> bool {
    if let redb::Error::Io(error) = error {
        return matches!(
            error.kind(),
            io::ErrorKind::InvalidData | io::ErrorKind::UnexpectedEof
        );
    }
    // All versions have the same tables, so a description that differs is damaged.
    matches!(
        error,
        redb::Error::Corrupted(_)
            | redb::Error::TableTypeMismatch(_)
            | redb::Error::TypeDefinitionChanged(_)
            | redb::Error::TableIsMultimap(_)
            | redb::Error::TableDoesNotExist(_)
            | redb::Error::UpgradeRequired(_)
    )
}

/// Why a command failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ProposeError {
    /// The shard's queue is full. The command was not accepted; try again later.
    #[error(
        "the shard's queue is full: {queued_bytes} bytes wait; the limit is {limit_bytes}, and half of it for one tenant"
    )]
    Busy {
        /// Bytes in the queue.
        queued_bytes: usize,
        /// The limit.
        limit_bytes: usize,
    },
    /// The command is too large for a log entry. It was not accepted.
    #[error("the command has {bytes} bytes, the limit is {limit_bytes}")]
    TooLarge {
        /// Its length.
        bytes: usize,
        /// The limit.
        limit_bytes: usize,
    },
    /// The tenant has no key in this shard's range. The command was not accepted.
    #[error("the tenant is outside the key range of shard {shard}")]
    OutsideRange {
        /// The shard.
        shard: ShardId,
    },
    /// The disk is full, and only commands that free space are accepted. The command was not
    /// accepted.
    #[error("the disk is full")]
    DiskFull,
    /// The shard answered nothing during the engine's
    /// [`propose_timeout`](crate::EngineOptions::propose_timeout), because it has no leader or
    /// cannot commit. The command may still take effect.
    #[error("the shard does not answer")]
    Unavailable,
    /// The shard's range has changed. Find the shard that has the key now. The command was not
    /// applied.
    #[error("the range of shard {shard} has changed")]
    RangeMoved {
        /// The shard.
        shard: ShardId,
    },
    /// The command was applied earlier, and its answer is no longer stored.
    #[error("the command was applied earlier, but its answer is no longer stored")]
    AnswerForgotten,
    /// The command was submitted under a node session that has ended, and the shard refuses that
    /// session. It was not applied.
    #[error("the node session has ended")]
    SessionEnded,
    /// The storage failed and the node is fenced. Only a restart shows whether the command took
    /// effect.
    #[error("the node is fenced after a storage failure")]
    Fenced,
    /// The engine was shut down. If the command was accepted, it may have taken effect.
    #[error("the engine is shut down")]
    Closed,
}

/// Why a shard could not be read.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    /// The rows could not be read.
    #[error(transparent)]
    Rows(#[from] RowError),
    /// The replica is installing a snapshot, or waits for its first one. Try again soon.
    #[error("the replica is installing a snapshot")]
    Installing,
    /// No leader confirmed the read, or the replica was removed from its group.
    #[error("no leader of the shard confirmed the read")]
    NotLeader {
        /// The current leader, as far as this node knows.
        leader: Option<NodeId>,
    },
    /// This node keeps no replica of the store. Use [`Store::query`](crate::Store::query).
    #[error("this node keeps no replica of the store")]
    NoReplica,
    /// The storage failed and the node is fenced.
    #[error("the node is fenced after a storage failure")]
    Fenced,
    /// The engine was shut down.
    #[error("the engine is shut down")]
    Closed,
}

impl ReadError {
    /// Whether the same read can succeed soon: the range is being split, is catching up, or is electing a leader.
    pub const fn is_temporary(&self) -> bool {
        matches!(
            self,
            Self::Installing | Self::NotLeader { .. } | Self::Rows(RowError::OutsideRange { .. })
        )
    }
}

/// Why the members of a group were not changed, or its range was not split.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ChangeError {
    /// This node does not lead the shard. Ask the leader.
    #[error("this node is not the leader of the shard")]
    NotLeader {
        /// The current leader, as far as this node knows.
        leader: Option<NodeId>,
    },
    /// Another change of the group is in progress.
    #[error("another change of the group is in progress")]
    InProgress,
    /// The leader cannot remove itself. Transfer leadership first.
    #[error("node {node} is the leader of the shard and cannot remove itself")]
    Leads {
        /// The node.
        node: NodeId,
    },
    /// The node is not a member, or not the kind of member that the change needs.
    #[error("node {node} is not a member, or not the kind of member that this change needs")]
    NotMember {
        /// The node.
        node: NodeId,
    },
    /// The learner does not have everything that was committed before the request. Try again later.
    /// A voter that misses committed entries could let them get lost.
    #[error("node {node} has not caught up with the log")]
    NotCaughtUp {
        /// The node.
        node: NodeId,
    },
    /// The range was not split: the key is not inside it, it was split in the meantime, or its
    /// members are changing.
    #[error("the range was not split")]
    NotSplit,
    /// The change was not confirmed in time, or the leader has changed. It may still take effect.
    #[error("the change was not confirmed in time and may still take effect")]
    Unavailable,
    /// The storage failed and the node is fenced.
    #[error("the node is fenced after a storage failure")]
    Fenced,
    /// The engine was shut down.
    #[error("the engine is shut down")]
    Closed,
}

/// Why the engine or a store could not be opened.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// A file or folder cannot be used.
    #[error("{}: {source}", path.display())]
    Io {
        /// The file or folder.
        path: PathBuf,
        /// The cause.
        source: io::Error,
    },
    /// Another process uses the folder.
    #[error("{} is in use by another process", folder.display())]
    Locked {
        /// The folder.
        folder: PathBuf,
    },
    /// The folder was written by a newer version.
    #[error(
        "{} has storage format {found}, this version reads up to {supported}: use the newer version",
        folder.display()
    )]
    NewerFormat {
        /// The folder.
        folder: PathBuf,
        /// Its format.
        found: u32,
        /// The newest format that this version reads.
        supported: u32,
    },
    /// The folder belongs to another node or cluster.
    #[error("the folder belongs to node {node} of cluster {cluster}")]
    Foreign {
        /// The owner of the folder.
        node: NodeId,
        /// The owner's cluster.
        cluster: ClusterId,
    },
    /// The incarnation was used before. Each start needs a larger one.
    #[error("incarnation {given} is too low: the folder was last used by incarnation {last}")]
    StaleIncarnation {
        /// The incarnation in the options.
        given: Incarnation,
        /// The last incarnation that used the folder.
        last: Incarnation,
    },
    /// This engine has opened the store already.
    #[error("the store {kind} is already open")]
    AlreadyOpen {
        /// The store.
        kind: StoreKind,
    },
    /// The store has ranges already. They are created only once.
    #[error("the store {kind} already has ranges")]
    HasRanges {
        /// The store.
        kind: StoreKind,
    },
    /// This node is not among the first members of the store.
    #[error("node {node} is not among the first members of the store")]
    NotFounder {
        /// This node.
        node: NodeId,
    },
    /// The number of initial ranges is not between 1 and 256.
    #[error("a store starts with 1 to 256 ranges, not {given}")]
    RangeCount {
        /// The requested number.
        given: usize,
    },
    /// Log entries are missing: the log begins after the last entry that the state contains.
    #[error(
        "log entries of shard {shard} are missing: its state ends at {applied}, its log begins after {purged}"
    )]
    StateBehindLog {
        /// The shard.
        shard: ShardId,
        /// The last log index that the state contains.
        applied: u64,
        /// The last log index that was purged.
        purged: u64,
    },
    /// There are state files of the store, but the log file does not contain the store. The log was
    /// lost, and with it the latest acknowledged data.
    #[error("{} exists, but the log does not contain the store {kind}: was the log deleted?", path.display())]
    LogLost {
        /// The store.
        kind: StoreKind,
        /// One of its state files.
        path: PathBuf,
    },
    /// The process ended while it installed a snapshot, and the file of the snapshot is missing or
    /// damaged. The rows of the shard are incomplete.
    #[error(
        "shard {shard} is incomplete: the process ended while it installed a snapshot, and the snapshot's file is missing or damaged"
    )]
    InterruptedInstall {
        /// The shard.
        shard: ShardId,
    },
    /// Stored data is damaged or could not be read.
    #[error(transparent)]
    Rows(#[from] RowError),
    /// A file is damaged, too short or missing.
    #[error("{} is damaged: {text}", path.display())]
    Damaged {
        /// The file.
        path: PathBuf,
        /// What is wrong with it.
        text: String,
    },
    /// A database file cannot be opened.
    #[error("{}: {text}", path.display())]
    Database {
        /// The file.
        path: PathBuf,
        /// The cause.
        text: String,
    },
    /// Raft cannot start.
    #[error("shard {shard} cannot start: {text}")]
    Raft {
        /// The shard.
        shard: ShardId,
        /// The cause.
        text: String,
    },
    /// The storage failed while it was opened.
    #[error("the node is fenced after a storage failure")]
    Fenced,
    /// The engine was shut down.
    #[error("the engine is shut down")]
    Closed,
}

impl OpenError {
    /// Reports the error if it shows damaged data.
    pub fn report_to(&self, damage: &DamageMonitor) {
        let is_damage = matches!(
            self,
            Self::Damaged { .. }
                | Self::Rows(RowError::Corrupt { .. })
                | Self::StateBehindLog { .. }
                | Self::LogLost { .. }
                | Self::InterruptedInstall { .. }
        );
        if is_damage {
            damage.report(self);
        }
    }

    pub(crate) fn damaged(path: impl Into<PathBuf>, text: impl ToString) -> Self {
        Self::Damaged {
            path: path.into(),
            text: text.to_string(),
        }
    }

    pub(crate) fn io(path: impl Into<PathBuf>, source: io::Error) -> Self {
        Self::Io {
            path: path.into(),
            source,
        }
    }
}
