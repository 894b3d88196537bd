//! A state file with its changes in memory, and the checkpoints that write them.
//!
//! ```text
//! change ─> in memory ── begin a checkpoint ─> set aside ── finish it ─> in the file, durable
//! ```
//! Beginning a checkpoint takes no time, and rows are changed while it is being finished. Locks are taken in this order:
//! `saving`, `unsaved`, `current`.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard, RwLock};
use redb::{Database, Durability, ReadableDatabase as _, WriteTransaction};
use tokio::sync::Notify;
use tokio::time::Instant;

use crate::disk::database::SharedDatabase;
use crate::disk::writeback::PauseBudget;
use crate::error::RowError;
use crate::error::fence::Fence;
use crate::runtime::workers::WorkQueue;
use crate::state::group::{Group, Progress};
use crate::state::rows::Tables;
use crate::state::table::{LOCAL, ROWS, Version};

/// Replaying a change of a row takes about as long as replaying this many bytes of the log.
const BYTES_PER_CHANGE: usize = 64;
/// A checkpoint stops pausing when the next one has one part in this many of its bytes, so that the journal has room for both.
const PAUSING_PART: usize = 3;
/// The journal has room for the entries of so many files between their checkpoints. If more are busy, each makes them earlier.
/// Otherwise entries would be written once more, to the archive, and every command would wait for that.
const FILES_IN_JOURNAL: usize = 2;
/// That is not worth it for a file with less than one part in this many of a checkpoint's bytes.
const EARLY_PART: usize = 8;

/// When to make a checkpoint.
#[derive(Debug, Clone, Default)]
pub(crate) struct CheckpointPolicy {
    pub(crate) interval: Duration,
    /// The bound for the changes in memory, and for the log that a restart has to replay.
    pub(crate) bytes: usize,
    /// Counts the bytes of the entries that all files of the node apply.
    pub(crate) node_log_bytes: Arc<AtomicU64>,
}

/// A state file, as its groups, readers and writers share it.
pub(super) struct StateFile {
    database: SharedDatabase,
    /// A checkpoint may pause for half of the time for which the file was idle before it. So a busy file never pauses.
    pauses: PauseBudget,
    idle_since: Mutex<Instant>,
    policy: CheckpointPolicy,
    pub(super) fence: Fence,
    pub(super) groups: Mutex<Vec<Arc<Group>>>,
    /// What readers see. `None` when the file is closed.
    current: RwLock<Option<Arc<Version>>>,
    /// Locked while rows are changed.
    unsaved: Mutex<Unsaved>,
    /// Locked while the file is written.
    saving: Mutex<Option<Saving>>,
    /// Wakes the writer of checkpoints when the next one is due earlier than it knows.
    checkpoint_writer: WorkQueue<()>,
    /// Notified after each checkpoint, because logs may then be purged.
    pub(super) checkpointed: Arc<Notify>,
}

/// What has happened since the last checkpoint began.
#[derive(Debug, Default)]
struct Unsaved {
    /// The time of the first change.
    since: Option<Instant>,
    /// [`CheckpointPolicy::node_log_bytes`] before it.
    node_log_bytes_before: u64,
    log_bytes: usize,
    changes: usize,
    /// The next checkpoint does not wait for the interval.
    is_due: bool,
    /// [`CheckpointPolicy::bytes`] is reached.
    is_full: bool,
}

/// Changes that were set aside and are not in the file yet.
enum Saving {
    /// They become durable. These groups were so far when they were set aside.
    Checkpoint(Vec<(Arc<Group>, Option<Progress>)>),
    /// They only leave the memory.
    Spill,
}

/// The right to change rows.
pub(super) struct ChangeLock<'f> {
    file: &'f StateFile,
    unsaved: MutexGuard<'f, Unsaved>,
}

impl StateFile {
    pub(super) fn new(
        database: SharedDatabase,
        pauses: PauseBudget,
        policy: CheckpointPolicy,
        fence: Fence,
        checkpoint_writer: WorkQueue<()>,
        checkpointed: Arc<Notify>,
    ) -> Result<Self, RowError> {
        let stored = read_stored(&*database.get_open()?, &fence)?;
        Ok(Self {
            database,
            pauses,
            idle_since: Mutex::new(Instant::now()),
            policy,
            fence,
            groups: Mutex::default(),
            current: RwLock::new(Some(Arc::new(stored))),
            unsaved: Mutex::default(),
            saving: Mutex::default(),
            checkpoint_writer,
            checkpointed,
        })
    }

    /// The rows with all changes so far. `None` when the file is closed.
    pub(super) fn current(&self) -> Option<Arc<Version>> {
        self.current.read().clone()
    }

    /// The same, for users that must end before the file is closed.
    pub(super) fn current_open(&self) -> Result<Arc<Version>, RowError> {
        self.current()
            .ok_or_else(|| RowError::Storage("the state is closed".into()))
    }

    /// Waits until nobody else changes rows.
    pub(super) fn lock(&self) -> ChangeLock<'_> {
        let unsaved = self.unsaved.lock();
        ChangeLock {
            file: self,
            unsaved,
        }
    }

    /// `None` if rows cannot be changed without a wait, now or afterwards.
    pub(super) fn try_lock(&self) -> Option<ChangeLock<'_>> {
        let unsaved = self.unsaved.try_lock()?;
        (!unsaved.is_full && self.current.read().is_some()).then_some(ChangeLock {
            file: self,
            unsaved,
        })
    }

    /// When [`advance_checkpoint`](Self::advance_checkpoint) has something to do.
    pub(super) fn checkpoint_at(&self) -> Option<Instant> {
        if self.fence.is_tripped() {
            return None;
        }
        match *self.saving.lock() {
            Some(_) => Some(Instant::now()),
            None => self.next_checkpoint_at(),
        }
    }

    /// Finishes the checkpoint that has begun, or else begins one if it is due. Blocks.
    pub(super) fn advance_checkpoint(&self) -> Result<(), RowError> {
        let mut saving = self.saving.lock();
        let is_due = |at| at <= Instant::now();
        if saving.is_none() && self.next_checkpoint_at().is_some_and(is_due) {
            return self.begin_checkpoint(&mut saving);
        }
        self.finish(&mut saving)
    }

    /// Begins a checkpoint if too much is unsaved. Waits for the checkpoint before, which bounds the memory.
    pub(super) fn make_room(&self) -> Result<(), RowError> {
        if !self.unsaved.lock().is_full {
            return Ok(());
        }
        let mut saving = self.saving.lock();
        // The writer of checkpoints may have begun one meanwhile.
        if self.unsaved.lock().is_full {
            self.begin_checkpoint(&mut saving)?;
            self.wake_checkpoint_writer();
        }
        Ok(())
    }

    /// Makes all changes so far durable. Blocks.
    pub(super) fn checkpoint(&self) -> Result<(), RowError> {
        self.end_pauses();
        let mut saving = self.saving.lock();
        if self.unsaved.lock().since.is_some() {
            self.begin_checkpoint(&mut saving)?;
        }
        self.end_pauses();
        self.finish(&mut saving)
    }

    /// Moves all changes so far from memory to the file, where they are durable after the next checkpoint. Blocks.
    pub(super) fn spill(&self) -> Result<(), RowError> {
        self.end_pauses();
        let mut saving = self.saving.lock();
        self.finish(&mut saving)?;
        self.lock().set_aside()?;
        *saving = Some(Saving::Spill);
        self.finish(&mut saving)
    }

    /// Runs `work`. An error or a panic fences the node. Fails if the node is fenced already.
    pub(super) fn guarded<T>(
        &self,
        during: &'static str,
        work: impl FnOnce() -> Result<T, RowError>,
    ) -> Result<T, RowError> {
        self.check_fence()?;
        let worked = catch_unwind(AssertUnwindSafe(work))
            .unwrap_or_else(|_panic| Err(RowError::Storage("a panic".into())));
        if let Err(error) = &worked {
            self.fence.trip(during, error);
        }
        worked
    }

    /// Closes the file when its last reader has ended.
    pub(super) fn close(&self) {
        for group in self.groups.lock().drain(..) {
            group.checkpoint.lock().take();
            group.pinned.release();
        }
        self.saving.lock().take();
        self.current.write().take();
        self.database.close();
    }

    fn check_fence(&self) -> Result<(), RowError> {
        match self.fence.is_tripped() {
            true => Err(RowError::Storage("the node is fenced".into())),
            false => Ok(()),
        }
    }

    fn next_checkpoint_at(&self) -> Option<Instant> {
        let unsaved = self.unsaved.lock();
        match unsaved.is_due {
            true => unsaved.since,
            false => Some(unsaved.since? + self.policy.interval),
        }
    }

    /// Lets the checkpoint that has begun go on at full speed.
    fn end_pauses(&self) {
        self.pauses.set(Duration::ZERO);
    }

    fn wake_checkpoint_writer(&self) {
        // If the writer has ended, the file is being closed, which makes a checkpoint too.
        let _closed = self.checkpoint_writer.push((), true);
    }

    fn begin_checkpoint(&self, saving: &mut Option<Saving>) -> Result<(), RowError> {
        self.finish(saving)?;
        let mut lock = self.lock();
        lock.set_aside()?;
        *lock.unsaved = Unsaved::default();
        self.pauses.set(self.idle_since.lock().elapsed() / 2);
        let groups = self.groups.lock();
        let progress = |group: &Arc<Group>| (Arc::clone(group), group.progress());
        *saving = Some(Saving::Checkpoint(groups.iter().map(progress).collect()));
        Ok(())
    }

    /// Writes the changes that were set aside, if there are any. After an error they stay set aside, so that no later
    /// changes are written without them.
    fn finish(&self, saving: &mut Option<Saving>) -> Result<(), RowError> {
        let Some(purpose) = saving else {
            return Ok(());
        };
        let database = self.database.get_open()?;
        let txn = database.begin_write().map_err(RowError::storage)?;
        self.current_open()?.save(&txn)?;
        match purpose {
            Saving::Spill => {
                self.fence
                    .damage()
                    .guard(|| commit(txn, Durability::None))?;
                self.read_anew(&database, &[])?;
            }
            Saving::Checkpoint(groups) => {
                self.fence
                    .damage()
                    .guard(|| commit(txn, Durability::Immediate))?;
                self.read_anew(&database, groups)?;
                free_replaced_pages(&database)?;
                self.read_anew(&database, groups)?;
                self.checkpointed.notify_one();
            }
        }
        *saving = None;
        *self.idle_since.lock() = Instant::now();
        Ok(())
    }

    /// Lets readers and the checkpoints of these groups use the last commit, and no earlier one.
    fn read_anew(
        &self,
        database: &Database,
        groups: &[(Arc<Group>, Option<Progress>)],
    ) -> Result<(), RowError> {
        let stored = Arc::new(read_stored(database, &self.fence)?);
        for (group, progress) in groups {
            group.set_checkpoint(progress.clone(), &stored);
        }
        let lock = self.lock();
        let former = self.current_open()?;
        lock.publish(former.on_top_of(&stored));
        // Freeing the saved changes takes a while, so others must not wait for it.
        drop(lock);
        drop(former);
        Ok(())
    }
}

impl ChangeLock<'_> {
    /// Changes rows. Readers see all changes when this returns, and after an error none.
    pub(super) fn change<T>(
        mut self,
        during: &'static str,
        work: impl FnOnce(&mut Tables) -> Result<T, RowError>,
    ) -> Result<T, RowError> {
        let file = self.file;
        // After an error a group may be ahead of its rows. So the node is fenced before a checkpoint can get the lock.
        file.guarded(during, || {
            let mut tables = Tables::new(Version::clone(&*file.current_open()?));
            let worked = work(&mut tables)?;
            self.count(&tables);
            self.publish(tables.version);
            Ok(worked)
        })
    }

    fn count(&mut self, tables: &Tables) {
        let (unsaved, policy) = (&mut *self.unsaved, &self.file.policy);
        let before = (unsaved.since, unsaved.is_due);
        let added = tables.log_bytes as u64;
        let of_node = policy.node_log_bytes.fetch_add(added, Ordering::Relaxed);
        if unsaved.since.is_none() {
            (unsaved.since, unsaved.node_log_bytes_before) = (Some(Instant::now()), of_node);
        }
        unsaved.log_bytes += tables.log_bytes;
        unsaved.changes += tables.changes;
        let to_replay = unsaved.log_bytes.max(unsaved.changes * BYTES_PER_CHANGE);
        let bytes = to_replay.max(tables.version.cost());
        unsaved.is_full = bytes >= policy.bytes;
        let in_journal = match unsaved.log_bytes >= policy.bytes / EARLY_PART {
            true => of_node + added - unsaved.node_log_bytes_before,
            false => 0,
        };
        let bytes = bytes.max(usize::try_from(in_journal).unwrap_or(usize::MAX) / FILES_IN_JOURNAL);
        if bytes >= policy.bytes / PAUSING_PART {
            self.file.end_pauses();
        }
        unsaved.is_due = bytes >= policy.bytes;
        if (unsaved.since, unsaved.is_due) != before {
            self.file.wake_checkpoint_writer();
        }
    }

    fn set_aside(&self) -> Result<(), RowError> {
        self.file.check_fence()?;
        self.publish(self.file.current_open()?.with_changes_saving());
        Ok(())
    }

    fn publish(&self, version: Version) {
        let version = Arc::new(version);
        let mut current = self.file.current.write();
        let former = current
            .as_mut()
            .map(|open| std::mem::replace(open, version));
        // Readers must not wait while the former version is freed.
        drop(current);
        drop(former);
    }
}

/// Creates the tables of a state file, if it has none.
pub(super) fn make_tables(database: &SharedDatabase) -> Result<(), RowError> {
    let database = database.get_open()?;
    let txn = database.begin_write().map_err(RowError::storage)?;
    txn.open_table(ROWS).map_err(RowError::storage)?;
    txn.open_table(LOCAL).map_err(RowError::storage)?;
    commit(txn, Durability::Immediate)?;
    free_replaced_pages(&database)
}

fn read_stored(database: &Database, fence: &Fence) -> Result<Version, RowError> {
    Version::stored(
        &database.begin_read().map_err(RowError::storage)?,
        fence.damage(),
    )
}

/// A durable commit uses quick-repair, so that the file opens quickly after a crash.
fn commit(mut txn: WriteTransaction, durability: Durability) -> Result<(), RowError> {
    txn.set_quick_repair(matches!(durability, Durability::Immediate));
    txn.set_durability(durability).map_err(RowError::storage)?;
    txn.commit().map_err(RowError::storage)
}

/// A commit cannot free the pages that it replaces while they are read, and a state file always has readers. Without
/// this empty commit, the next checkpoint could not use those pages, and the file would grow.
fn free_replaced_pages(database: &Database) -> Result<(), RowError> {
    let txn = database.begin_write().map_err(RowError::storage)?;
    commit(txn, Durability::Immediate)
}

#[cfg(test)]
mod tests;
