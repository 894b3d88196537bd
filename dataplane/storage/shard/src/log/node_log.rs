//! The log of all groups of a node, as the rest of the engine uses it.

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::sync::oneshot;

use crate::disk::database::SharedDatabase;
use crate::disk::folder::{ARCHIVE_FILE, JOURNAL_FILE};
use crate::disk::space::{Capacity, JOURNAL_CHECKPOINTS};
use crate::disk::writeback::Writeback;
use crate::disk::{BLOCK_BYTES_MIN, Storage};
use crate::error::damage::DamageMonitor;
use crate::error::fence::Fence;
use crate::error::{OpenError, RowError};
use crate::log::archive::take_over_journal;
use crate::log::journal::{self, Contents, Journal, JournalStart, SECTOR_BYTES};
use crate::log::op::{MetaChange, Op};
use crate::log::writer::{Writer, WritingSince};
use crate::options::EngineOptions;
use crate::range::ShardId;
use crate::runtime::Random;
use crate::runtime::workers::{WorkQueue, Worker, Workers};

/// The journal takes at most one part in this many of [`Capacity::Bytes`].
const CAPACITY_PART: u64 = 16;

/// The options of a log.
#[derive(Clone)]
pub(crate) struct LogOptions {
    pub(crate) cache_bytes: usize,
    /// The size of the journal. As many bytes of entries may be kept in memory.
    pub(crate) journal_bytes: usize,
    /// No two records of the journal share a block of this size.
    pub(crate) block_bytes_min: usize,
    /// Whether the journal gets its whole length before its first record.
    pub(crate) is_preallocated: bool,
    pub(crate) random: Option<Random>,
}

impl LogOptions {
    pub(crate) fn of(options: &EngineOptions) -> Self {
        let allowed = match options.capacity {
            Capacity::Measured => u64::MAX,
            Capacity::Bytes(total) => total / CAPACITY_PART,
        };
        let wanted = options.checkpoint_bytes.saturating_mul(JOURNAL_CHECKPOINTS);
        Self {
            cache_bytes: options.log_cache_bytes,
            journal_bytes: wanted.min(usize::try_from(allowed).unwrap_or(usize::MAX)),
            block_bytes_min: match options.has_power_loss_protection {
                true => BLOCK_BYTES_MIN,
                false => SECTOR_BYTES,
            },
            is_preallocated: options.has_reserve,
            random: options.environment.random.clone(),
        }
    }

    /// For a log without an engine.
    pub(crate) fn with_bytes(bytes: usize) -> Self {
        Self {
            cache_bytes: bytes,
            journal_bytes: bytes,
            block_bytes_min: SECTOR_BYTES,
            is_preallocated: false,
            random: None,
        }
    }
}

/// The files of the log and their writer. Cheap to clone.
#[derive(Clone)]
pub(crate) struct NodeLog {
    database: SharedDatabase,
    fence: Fence,
    workers: Workers,
    /// Its length is limited by what all proposers together may have in flight.
    queue: WorkQueue<Op>,
    worker: Arc<Worker>,
    writing_since: WritingSince,
    appends: Arc<AtomicU64>,
    syncs: Arc<AtomicU64>,
}

impl std::fmt::Debug for NodeLog {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("NodeLog")
    }
}

impl NodeLog {
    /// Opens the log in a folder, creates it if necessary, and starts its writer. Then the archive has everything.
    pub(crate) fn open(
        storage: &Storage,
        folder: &Path,
        options: LogOptions,
        workers: Workers,
        fence: Fence,
    ) -> Result<Self, OpenError> {
        let (path, journal_path) = (&folder.join(ARCHIVE_FILE), folder.join(JOURNAL_FILE));
        let mut start = JournalStart::new(0);
        let database = SharedDatabase::open(
            storage,
            path,
            options.cache_bytes,
            Writeback::AtCommit,
            |database| {
                let journal =
                    journal::read_file(storage, &journal_path).map_err(RowError::storage)?;
                let first_nonce = || {
                    options
                        .random
                        .as_ref()
                        .map_or_else(rand::random, |random| random())
                };
                start = take_over_journal(
                    &*database.get_open()?,
                    &journal,
                    first_nonce,
                    accept_if_whole,
                )?;
                Ok(())
            },
        )?;
        let mut journal = Journal::new(
            storage.clone(),
            journal_path,
            options.journal_bytes,
            options.block_bytes_min,
            start,
        );
        if options.is_preallocated {
            journal.preallocate();
        }
        let writer = Writer::new(database.clone(), journal, fence.clone());
        let (queue, writing_since) = (WorkQueue::new(workers), writer.writing_since());
        let syncs = writer.syncs();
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
            appends: Arc::default(),
            syncs,
        })
    }

    pub(crate) const fn database(&self) -> &SharedDatabase {
        &self.database
    }

    pub(crate) const fn workers(&self) -> Workers {
        self.workers
    }

    pub(super) fn damage(&self) -> &DamageMonitor {
        self.fence.damage()
    }

    pub(crate) fn appends(&self) -> u64 {
        self.appends.load(Ordering::Relaxed)
    }

    pub(crate) fn syncs(&self) -> u64 {
        self.syncs.load(Ordering::Relaxed)
    }

    /// For how long the write in progress has lasted.
    pub(crate) fn disk_wait(&self) -> Duration {
        let since = *self.writing_since.lock();
        since.map_or(Duration::ZERO, |since| since.elapsed())
    }

    /// Queues an operation. If the log has failed or is closed, the operation gets an error.
    pub(super) fn push(&self, op: Op) {
        if matches!(op, Op::Append { .. }) {
            self.appends.fetch_add(1, Ordering::Relaxed);
        }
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

fn accept_if_whole(journal: &Contents<'_>) -> Result<(), RowError> {
    journal.check()?;
    if let Some(offset) = journal.discarded_at {
        tracing::warn!(
            offset,
            "the journal ends with bytes that are no complete record, and they are discarded. After a crash that is normal. On a failing disk, they may have been the last acknowledged write"
        );
    }
    Ok(())
}
