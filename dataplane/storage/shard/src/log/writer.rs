//! Writes the queued operations of all groups in one transaction.

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use openraft::storage::IOFlushed;
use parking_lot::Mutex;
use redb::{Durability, WriteTransaction};
use tokio::sync::oneshot;
use tokio::time::Instant;

use crate::checksum::{SealedTable, Tag, insert_sealed};
use crate::database::SharedDatabase;
use crate::disk::Storage;
use crate::error::{OpenError, RowError};
use crate::fence::Fence;
use crate::log::memory::LogMemory;
use crate::log::rows::{
    ENTRIES, META, MetaKind, committed_key, encode_log_id, encode_vote, entry_key, insert_entry,
    meta_key,
};
use crate::raft_types::{Entry, LogId, Types, Vote};
use crate::range::ShardId;
use crate::workers::{Work, WorkQueue, Worker, Workers};

/// How many purged entries are deleted in one transaction. Deleting costs as much as inserting, so
/// a large purge is divided, to keep appends fast.
const SWEEP_ROWS: u64 = 1024;

/// An operation on the log file. Operations are written in the order of the queue.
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

/// The log file and its writer. Cheap to clone.
#[derive(Clone)]
pub(crate) struct NodeLog {
    database: SharedDatabase,
    fence: Fence,
    workers: Workers,
    /// Its length is limited by what all proposers together may have in flight.
    queue: WorkQueue<Op>,
    worker: Arc<Worker>,
    writing_since: WritingSince,
}

/// When the write in progress began.
type WritingSince = Arc<Mutex<Option<Instant>>>;

impl std::fmt::Debug for NodeLog {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("NodeLog")
    }
}

impl NodeLog {
    /// Opens the log file, creates it if necessary, and starts its writer.
    pub(crate) fn open(
        storage: &Storage,
        path: &Path,
        cache_bytes: usize,
        workers: Workers,
        fence: Fence,
    ) -> Result<Self, OpenError> {
        let database = SharedDatabase::open(storage, path, cache_bytes, make_tables)?;
        let queue = WorkQueue::new(workers);
        let writing_since = WritingSince::default();
        let writer = Writer {
            writing_since: Arc::clone(&writing_since),
            database: database.clone(),
            fence: fence.clone(),
            sweeps: VecDeque::new(),
        };
        let worker = queue
            .start("tessera-log", storage, writer)
            .map_err(|source| OpenError::io(path, source))?;
        Ok(Self {
            database,
            fence,
            workers,
            queue,
            worker: Arc::new(worker),
            writing_since,
        })
    }

    pub(crate) const fn database(&self) -> &SharedDatabase {
        &self.database
    }

    pub(crate) const fn workers(&self) -> Workers {
        self.workers
    }

    /// For how long the write in progress has lasted.
    pub(crate) fn disk_wait(&self) -> Duration {
        let since = *self.writing_since.lock();
        since.map_or(Duration::ZERO, |since| since.elapsed())
    }

    /// Queues an operation. If the log has failed or is closed, the operation gets an error.
    pub(super) fn push(&self, op: Op) {
        let is_urgent = !matches!(op, Op::Committed { .. });
        if let Err(op) = self.queue.push(op, is_urgent) {
            op.fail("the log is closed");
        }
    }

    /// Writes rows of the meta table; `None` removes a row. Durable when this returns.
    pub(crate) async fn write_meta(&self, rows: Vec<MetaChange>) -> io::Result<()> {
        let (done, answer) = oneshot::channel();
        self.push(Op::Meta { rows, done });
        answer
            .await
            .unwrap_or_else(|_| Err(io::Error::other("the writer of the log has ended")))
    }

    /// Deletes everything of a group, and changes rows of the meta table in the same transaction.
    /// Durable when this returns.
    pub(crate) async fn delete_group(
        &self,
        shard: ShardId,
        rows: Vec<MetaChange>,
    ) -> io::Result<()> {
        let (done, answer) = oneshot::channel();
        self.push(Op::DeleteGroup { shard, rows, done });
        answer
            .await
            .unwrap_or_else(|_| Err(io::Error::other("the writer of the log has ended")))
    }

    /// Accepts nothing more. The writer writes what is queued and ends.
    pub(crate) fn begin_close(&self) {
        self.queue.begin_close();
    }

    /// Writes what is queued and ends the writer. Readers can still use the file.
    pub(crate) async fn close(&self) {
        self.begin_close();
        if let Err(panicked) = self.worker.join().await {
            self.fence.trip("ending the log writer", &panicked);
        }
    }
}

/// The key of a row in the meta table, and its new value.
pub(crate) type MetaChange = (Vec<u8>, Option<Vec<u8>>);

struct Writer {
    writing_since: WritingSince,
    database: SharedDatabase,
    fence: Fence,
    /// Purged entries that still have to be deleted: shard, next index, last index.
    sweeps: VecDeque<(ShardId, u64, u64)>,
}

impl Work for Writer {
    type Item = Op;
    /// The operations, and the error if they failed.
    type Done = (Vec<Op>, Result<(), String>);

    fn due_at(&self) -> Option<Instant> {
        (!self.sweeps.is_empty()).then(Instant::now)
    }

    fn work(&mut self, ops: Vec<Op>) -> Self::Done {
        if self.fence.is_tripped() {
            self.sweeps.clear();
            return (ops, Err("the node is fenced".into()));
        }
        *self.writing_since.lock() = Some(Instant::now());
        let written = catch_unwind(AssertUnwindSafe(|| self.write(&ops)));
        *self.writing_since.lock() = None;
        let written = match written {
            Ok(written) => written.map_err(|error| error.to_string()),
            Err(_panic) => Err("a panic".into()),
        };
        if let Err(error) = &written {
            self.fence.trip("writing the log", error);
        }
        (ops, written)
    }

    fn finish(&mut self, (ops, written): Self::Done) {
        match written {
            Ok(()) => ops.into_iter().for_each(Op::complete),
            Err(text) => ops.into_iter().for_each(|op| op.fail(&text)),
        }
    }
}

impl Writer {
    fn write(&mut self, ops: &[Op]) -> Result<(), RowError> {
        let database = self.database.get_open()?;
        let mut txn = database.begin_write().map_err(RowError::storage)?;
        txn.set_durability(Durability::Immediate)
            .map_err(RowError::storage)?;
        self.write_entries(&txn, ops)?;
        if ops.iter().any(Op::is_meta) {
            write_meta(&txn, ops)?;
        }
        txn.commit().map_err(RowError::storage)
    }

    fn write_entries(&mut self, txn: &WriteTransaction, ops: &[Op]) -> Result<(), RowError> {
        let mut table = txn.open_table(ENTRIES).map_err(RowError::storage)?;
        for op in ops {
            match op {
                Op::Append { shard, entries, .. } => {
                    for entry in entries {
                        insert_entry(&mut table, *shard, entry)?;
                    }
                }
                Op::Truncate { shard, from, last } => {
                    remove_entries(&mut table, *shard, *from, *last)?;
                }
                Op::Purge {
                    shard, from, last, ..
                } => {
                    self.sweeps.push_back((*shard, *from, *last));
                }
                Op::DeleteGroup { shard, .. } => {
                    self.sweeps.retain(|(swept, ..)| swept != shard);
                    remove_entries(&mut table, *shard, 0, u64::MAX)?;
                }
                Op::Vote { .. } | Op::Committed { .. } | Op::Meta { .. } => {}
            }
        }
        write_committed(&mut table, ops)?;
        self.sweep(&mut table)
    }

    fn sweep(&mut self, table: &mut SealedTable<'_>) -> Result<(), RowError> {
        let Some((shard, from, last)) = self.sweeps.pop_front() else {
            return Ok(());
        };
        let upto = last.min(from.saturating_add(SWEEP_ROWS - 1));
        remove_entries(table, shard, from, upto)?;
        if upto < last {
            self.sweeps.push_front((shard, upto + 1, last));
        }
        Ok(())
    }
}

impl Op {
    /// Whether it changes the meta table.
    const fn is_meta(&self) -> bool {
        match self {
            Self::Vote { .. }
            | Self::Purge { .. }
            | Self::Meta { .. }
            | Self::DeleteGroup { .. } => true,
            Self::Append { .. } | Self::Truncate { .. } | Self::Committed { .. } => false,
        }
    }

    fn complete(self) {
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
            Self::Vote { done, .. } | Self::Meta { done, .. } | Self::DeleteGroup { done, .. } => {
                drop(done.send(Ok(())));
            }
            Self::Truncate { .. } | Self::Purge { .. } | Self::Committed { .. } => {}
        }
    }

    fn fail(self, text: &str) {
        let error = io::Error::other(text.to_owned());
        match self {
            Self::Append { done, .. } => done.io_completed(Err(error)),
            Self::Vote { done, .. } | Self::Meta { done, .. } | Self::DeleteGroup { done, .. } => {
                drop(done.send(Err(error)));
            }
            Self::Truncate { .. } | Self::Purge { .. } | Self::Committed { .. } => {}
        }
    }
}

fn write_committed(table: &mut SealedTable<'_>, ops: &[Op]) -> Result<(), RowError> {
    // Only the last position of each group has to be written.
    let mut committed = BTreeMap::new();
    for op in ops {
        match op {
            Op::Committed { shard, upto } => {
                committed.insert(*shard, *upto);
            }
            Op::DeleteGroup { shard, .. } => {
                committed.remove(shard);
            }
            Op::Append { .. }
            | Op::Truncate { .. }
            | Op::Purge { .. }
            | Op::Vote { .. }
            | Op::Meta { .. } => {}
        }
    }
    for (shard, upto) in committed {
        let (key, value) = (committed_key(shard), encode_log_id(&upto));
        insert_sealed(table, Tag::Meta, &key, &[&value]).map_err(RowError::storage)?;
    }
    Ok(())
}

fn write_meta(txn: &WriteTransaction, ops: &[Op]) -> Result<(), RowError> {
    let mut table = txn.open_table(META).map_err(RowError::storage)?;
    let mut insert = |key: &[u8], value: &[u8]| {
        insert_sealed(&mut table, Tag::Meta, key, &[value]).map_err(RowError::storage)
    };
    let (mut removed, mut deleted) = (Vec::new(), Vec::new());
    for op in ops {
        match op {
            Op::Vote { shard, vote, .. } => {
                insert(&meta_key(MetaKind::Vote, *shard), &encode_vote(vote))?;
            }
            Op::Purge { shard, upto, .. } => {
                insert(&meta_key(MetaKind::Purged, *shard), &encode_log_id(upto))?;
            }
            Op::Meta { rows, .. } | Op::DeleteGroup { rows, .. } => {
                if let Op::DeleteGroup { shard, .. } = op {
                    deleted.push(*shard);
                }
                for (key, value) in rows {
                    match value {
                        Some(value) => insert(key, value)?,
                        None => removed.push(key),
                    }
                }
            }
            Op::Append { .. } | Op::Truncate { .. } | Op::Committed { .. } => {}
        }
    }
    for key in removed {
        table.remove(key.as_slice()).map_err(RowError::storage)?;
    }
    for shard in deleted {
        for kind in [MetaKind::Vote, MetaKind::Purged] {
            let key = meta_key(kind, shard);
            table.remove(key.as_slice()).map_err(RowError::storage)?;
        }
    }
    Ok(())
}

pub(super) fn remove_entries(
    table: &mut SealedTable<'_>,
    shard: ShardId,
    from: u64,
    last: u64,
) -> Result<(), RowError> {
    if from > last {
        return Ok(());
    }
    let (from, last) = (entry_key(shard, from), entry_key(shard, last));
    table
        .retain_in(from.as_slice()..=last.as_slice(), |_, _| false)
        .map_err(RowError::storage)
}

fn make_tables(database: &SharedDatabase) -> Result<(), RowError> {
    let txn = database
        .get_open()?
        .begin_write()
        .map_err(RowError::storage)?;
    txn.open_table(ENTRIES).map_err(RowError::storage)?;
    txn.open_table(META).map_err(RowError::storage)?;
    txn.commit().map_err(RowError::storage)
}
