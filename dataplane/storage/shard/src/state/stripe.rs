//! A stripe: a state file and its writers.

use std::io;
use std::path::Path;
use std::sync::Arc;

use openraft::storage::EntryResponder;
use parking_lot::Mutex;
use tokio::sync::{Notify, oneshot};

use crate::disk::Storage;
use crate::disk::database::SharedDatabase;
use crate::disk::writeback::{PauseBudget, Writeback};
use crate::error::fence::Fence;
use crate::error::{OpenError, RowError};
use crate::log::raft_types::Types;
use crate::machine::StateMachine;
use crate::range::ShardId;
use crate::runtime::workers::{WorkQueue, Worker, Workers};
use crate::state::applier::{Applier, apply, is_light};
use crate::state::checkpoint::CheckpointWriter;
use crate::state::extent::{Extent, SplitChild};
use crate::state::extents::stored_extents;
use crate::state::file::{CheckpointPolicy, StateFile, make_tables};
use crate::state::group::Group;
use crate::state::install::{InstallMark, Installing};
use crate::state::jobs::{Job, ResultSender, StripeState};
use crate::state::rows::View;
use crate::state::snapshot_file::{SnapshotFile, SnapshotWriter};
use crate::state::table::Version;

/// A state file. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Stripe {
    pub(super) shared: Arc<StripeState>,
    /// Its length is limited, because each group sends one job at a time.
    queue: WorkQueue<Job>,
    checkpoint_queue: WorkQueue<()>,
    /// The applier and the writer of checkpoints.
    writers: Arc<[Worker; 2]>,
}

impl std::fmt::Debug for Stripe {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Stripe")
    }
}

impl Stripe {
    /// Opens a state file, creates it if necessary, and starts its writers. Blocks.
    pub(crate) fn open(
        storage: &Storage,
        path: &Path,
        cache_bytes: usize,
        policy: CheckpointPolicy,
        workers: Workers,
        fence: Fence,
        checkpointed: Arc<Notify>,
    ) -> Result<Self, OpenError> {
        let pauses = PauseBudget::default();
        let writeback = Writeback::InSteps(pauses.clone());
        let database = SharedDatabase::open(storage, path, cache_bytes, writeback, make_tables)?;
        let (queue, checkpoint_queue) = (WorkQueue::new(workers), WorkQueue::new(workers));
        let wakeups = checkpoint_queue.clone();
        let file = Arc::new(StateFile::new(
            database,
            pauses,
            policy,
            fence,
            wakeups,
            checkpointed,
        )?);
        let shared = Arc::new(StripeState {
            file: Arc::clone(&file),
            storage: storage.clone(),
            folder: path.parent().unwrap_or_else(|| Path::new("")).to_owned(),
            workers,
            children: Mutex::default(),
        });
        let failed = |source| OpenError::io(path, source);
        let applier = queue.start("tessera-state", storage, Applier::new(Arc::clone(&shared)));
        let applier = applier.map_err(failed)?;
        let checkpoint_writer = checkpoint_queue
            .start("tessera-checkpt", storage, CheckpointWriter(file))
            .inspect_err(|_| queue.begin_close())
            .map_err(failed)?;
        Ok(Self {
            shared,
            queue,
            checkpoint_queue,
            writers: Arc::new([applier, checkpoint_writer]),
        })
    }

    /// The rows with everything that was applied. `None` when the file is closed.
    pub(super) fn current(&self) -> Option<Arc<Version>> {
        self.shared.file.current()
    }

    /// Applies committed entries of a group, and answers their proposals.
    pub(super) async fn apply(
        &self,
        group: &Arc<Group>,
        entries: Vec<EntryResponder<Types>>,
    ) -> io::Result<()> {
        if is_light(group, &entries)
            && let Some(lock) = self.shared.file.try_lock()
        {
            return apply(&self.shared, lock, group, entries).map_err(io::Error::other);
        }
        let group = Arc::clone(group);
        self.ask(|done| Job::Apply {
            group,
            entries,
            done,
        })
        .await
    }

    /// Bytes of all rows in the file; `None` while those of a group are unknown.
    pub(crate) fn row_bytes(&self) -> Option<u64> {
        let groups = self.shared.file.groups.lock();
        groups.iter().map(|group| group.live_bytes()).sum()
    }

    /// Loads a group from the file. Finishes the installation of a snapshot that was interrupted.
    /// Must be called before anything is applied to the group. Blocks.
    pub(crate) fn add_group(
        &self,
        extent: Extent,
        machine: Arc<dyn StateMachine>,
    ) -> Result<Arc<Group>, OpenError> {
        let file = &self.shared.file;
        let view = View::new(file.current_open()?, extent);
        let mut group = Arc::new(Group::load(&view, Arc::clone(&machine))?);
        match InstallMark::find(&view)? {
            // Its tenants have rows, although it has none. So what is known of them in memory must stay.
            None if group.needs_snapshot() => {}
            None => group
                .machine
                .opened(&View::new(view.version, group.extent()))?,
            Some(mark) => {
                drop(view);
                self.finish_install(&group, mark)?;
                let view = View::new(file.current_open()?, group.extent());
                group = Arc::new(Group::load(&view, machine)?);
            }
        }
        file.groups.lock().push(Arc::clone(&group));
        Ok(group)
    }

    fn finish_install(&self, group: &Arc<Group>, mark: InstallMark) -> Result<(), OpenError> {
        let shard = group.shard();
        let (path, storage) = (self.shared.snapshot_path(shard), &self.shared.storage);
        let snapshot_file = SnapshotFile::reopen(storage, &path, mark.len, mark.check)
            .map_err(|source| OpenError::io(&path, source))?
            .ok_or(OpenError::InterruptedInstall { shard })?;
        // The other groups may not be loaded yet. And if an earlier version began the installation, this group has lost its
        // extent, so its range includes those that were split from it.
        let epoch = group.extent().epoch;
        let newer = self.stored_extents()?.into_iter();
        let newer = newer.filter(|extent| extent.epoch > epoch);
        let others: Vec<_> = newer.map(|extent| extent.range).collect();
        let mut installing = Installing::new(Arc::clone(group), mark.meta, snapshot_file, &others)?;
        while !installing.step(&self.shared.file)? {}
        installing.adopt(&self.shared.file)?;
        Ok(installing.remove_file(storage)?)
    }

    /// The groups that splits have created, and that are not started yet. They own their rows already.
    pub(crate) fn waiting_children(&self) -> Vec<SplitChild> {
        self.shared.children.lock().clone()
    }

    /// Such a group is started now.
    pub(crate) fn note_started(&self, child: ShardId) {
        let mut children = self.shared.children.lock();
        children.retain(|waiting| waiting.extent.shard != child);
    }

    /// The extents that are stored in the file: those of groups that were split, created by a
    /// split, or replaced by a snapshot. Blocks.
    pub(crate) fn stored_extents(&self) -> Result<Vec<Extent>, RowError> {
        stored_extents(&*self.shared.file.current_open()?)
    }

    /// The rows of an extent, also if no group has it.
    #[cfg(test)]
    pub(crate) fn view_of(&self, extent: &Extent) -> View {
        View::new(self.current().unwrap(), extent.clone())
    }

    /// Removes a group and deletes its rows, except those that other groups own. Durable when this
    /// returns.
    pub(crate) async fn clear(&self, extent: Extent) -> io::Result<()> {
        self.shared
            .file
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

    /// Sends a job to the applier, and waits for the answer.
    pub(super) async fn ask(&self, job: impl FnOnce(ResultSender) -> Job) -> io::Result<()> {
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

    /// Accepts nothing more. The writers do what is queued, make a checkpoint and end.
    pub(crate) fn begin_close(&self) {
        self.queue.begin_close();
        self.checkpoint_queue.begin_close();
    }

    /// Does what is queued, makes a checkpoint, ends the writers and closes the file.
    pub(crate) async fn close(&self) {
        self.begin_close();
        let file = &self.shared.file;
        for writer in &*self.writers {
            if let Err(panicked) = writer.join().await {
                file.fence.trip("ending the state's writer", &panicked);
            }
        }
        file.close();
    }
}
