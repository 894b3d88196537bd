//! A stripe: a state file and its writer.

use std::io;
use std::path::Path;
use std::sync::Arc;

use parking_lot::Mutex;
use redb::Durability;
use tokio::sync::{Notify, oneshot};

use crate::database::SharedDatabase;
use crate::disk::Storage;
use crate::error::{OpenError, RowError};
use crate::fence::Fence;
use crate::machine::StateMachine;
use crate::range::ShardId;
use crate::state::applier::Applier;
use crate::state::checkpoint::make_durable;
use crate::state::extent::{Extent, SplitChild};
use crate::state::extents::stored_extents;
use crate::state::group::Group;
use crate::state::install::{InstallMark, Installing};
use crate::state::jobs::{CheckpointPolicy, Job, ResultSender, StripeState};
use crate::state::rows::{LOCAL, ROWS};
use crate::state::snapshot_file::{SnapshotFile, SnapshotWriter};
use crate::workers::{WorkQueue, Worker, Workers};

/// A state file. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Stripe {
    shared: Arc<StripeState>,
    /// Its length is limited, because each group sends one job at a time.
    queue: WorkQueue<Job>,
    worker: Arc<Worker>,
}

impl std::fmt::Debug for Stripe {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Stripe")
    }
}

impl Stripe {
    /// Opens a state file, creates it if necessary, and starts its writer. Blocks.
    pub(crate) fn open(
        storage: &Storage,
        path: &Path,
        cache_bytes: usize,
        policy: CheckpointPolicy,
        workers: Workers,
        fence: Fence,
        checkpointed: Arc<Notify>,
    ) -> Result<Self, OpenError> {
        let database = SharedDatabase::open(storage, path, cache_bytes, make_tables)?;
        let shared = Arc::new(StripeState {
            database,
            storage: storage.clone(),
            folder: path.parent().unwrap_or_else(|| Path::new("")).to_owned(),
            workers,
            fence,
            groups: Mutex::default(),
            children: Mutex::default(),
            checkpointed,
        });
        let applier = Applier::new(Arc::clone(&shared), policy);
        let queue = WorkQueue::new(workers);
        let worker = queue
            .start("tessera-state", storage, applier)
            .map_err(|source| OpenError::io(path, source))?;
        Ok(Self {
            shared,
            queue,
            worker: Arc::new(worker),
        })
    }

    pub(crate) fn database(&self) -> &SharedDatabase {
        &self.shared.database
    }

    /// Bytes of all rows in the file; `None` while those of a group are unknown.
    pub(crate) fn row_bytes(&self) -> Option<u64> {
        let groups = self.shared.groups.lock();
        groups.iter().map(|group| group.live_bytes()).sum()
    }

    /// Loads a group from the file. Finishes the installation of a snapshot that was interrupted.
    /// Must be called before anything is applied to the group. Blocks.
    pub(crate) fn add_group(
        &self,
        extent: Extent,
        machine: Arc<dyn StateMachine>,
    ) -> Result<Arc<Group>, OpenError> {
        let txn = self.shared.begin_read()?;
        let mut group = Arc::new(Group::load(extent, Arc::clone(&machine), Arc::clone(&txn))?);
        match InstallMark::find(&group, &txn)? {
            None => group.open_machine(&txn)?,
            Some(mark) => {
                drop(txn);
                self.finish_install(&group, mark)?;
                let txn = self.shared.begin_read()?;
                group = Arc::new(Group::load(group.extent(), machine, txn)?);
            }
        }
        self.shared.groups.lock().push(Arc::clone(&group));
        Ok(group)
    }

    fn finish_install(&self, group: &Arc<Group>, mark: InstallMark) -> Result<(), OpenError> {
        let shard = group.shard();
        let (path, storage) = (self.shared.snapshot_path(shard), &self.shared.storage);
        let snapshot_file = SnapshotFile::reopen(storage, &path, mark.len, mark.check)
            .map_err(|source| OpenError::io(&path, source))?
            .ok_or(OpenError::InterruptedInstall { shard })?;
        let others = self.shared.other_ranges(shard);
        let mut installing = Installing::new(Arc::clone(group), mark.meta, snapshot_file, &others)?;
        let database = self.shared.database.get_open()?;
        while !installing.step(&database)? {}
        installing.adopt(&database)?;
        let removed = installing.into_file().remove(storage);
        removed.map_err(|source| OpenError::io(path, source))
    }

    /// Takes the groups that splits have created since the last call.
    pub(crate) fn take_children(&self) -> Vec<SplitChild> {
        std::mem::take(&mut *self.shared.children.lock())
    }

    /// The extents that are stored in the file: those of groups that were split, created by a
    /// split, or replaced by a snapshot. Blocks.
    pub(crate) fn stored_extents(&self) -> Result<Vec<Extent>, RowError> {
        stored_extents(&*self.shared.begin_read()?)
    }

    /// Removes a group and deletes its rows, except those that other groups own. Durable when this
    /// returns.
    pub(crate) async fn clear(&self, extent: Extent) -> io::Result<()> {
        self.shared
            .groups
            .lock()
            .retain(|group| group.shard() != extent.shard);
        self.ask(|done| Job::Clear { extent, done }).await
    }

    /// Creates the file for a snapshot of `shard` that is being received. Blocks.
    pub(crate) fn begin_snapshot_file(&self, shard: ShardId) -> io::Result<SnapshotWriter> {
        SnapshotWriter::begin(&self.shared.storage, &self.shared.snapshot_path(shard))
    }

    /// Makes a received snapshot durable. Blocks.
    pub(crate) fn finish_snapshot_file(&self, writer: SnapshotWriter) -> io::Result<SnapshotFile> {
        writer.finish(&self.shared.storage)
    }

    /// Deletes the file of a snapshot that will not be installed. Blocks.
    pub(crate) fn remove_snapshot_file(&self, shard: ShardId) -> io::Result<()> {
        self.shared
            .storage
            .remove(&self.shared.snapshot_path(shard))
    }

    pub(crate) fn workers(&self) -> Workers {
        self.shared.workers
    }

    /// Sends a job to the writer, and waits for the answer.
    pub(super) async fn ask<T>(&self, job: impl FnOnce(ResultSender<T>) -> Job) -> io::Result<T> {
        let (done, answer) = oneshot::channel();
        self.push(job(done));
        answer
            .await
            .unwrap_or_else(|_| Err(io::Error::other("the writer of the state has ended")))
    }

    fn push(&self, job: Job) {
        if let Err(job) = self.queue.push(job, true) {
            job.fail("the state is closed");
        }
    }

    /// Accepts nothing more. The writer does what is queued, makes a checkpoint and ends.
    pub(crate) fn begin_close(&self) {
        self.queue.begin_close();
    }

    /// Does what is queued, makes a checkpoint, ends the writer and closes the file.
    pub(crate) async fn close(&self) {
        self.begin_close();
        if let Err(panicked) = self.worker.join().await {
            self.shared
                .fence
                .trip("ending the state's writer", &panicked);
        }
        for group in self.shared.groups.lock().drain(..) {
            group.checkpoint.lock().take();
        }
        self.shared.database.close();
    }
}

fn make_tables(database: &SharedDatabase) -> Result<(), RowError> {
    let database = database.get_open()?;
    let mut txn = database.begin_write().map_err(RowError::storage)?;
    txn.set_durability(Durability::None)
        .map_err(RowError::storage)?;
    txn.open_table(ROWS).map_err(RowError::storage)?;
    txn.open_table(LOCAL).map_err(RowError::storage)?;
    txn.commit().map_err(RowError::storage)?;
    make_durable(&database)
}
