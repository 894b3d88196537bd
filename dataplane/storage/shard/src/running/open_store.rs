//! An open store: it starts, creates and removes the replicas on this node, with their files and tasks.

mod removal;
mod report;
mod tasks;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::task::JoinHandle;

use crate::commands::dedupe::second_sender;
use crate::disk::Storage;
use crate::disk::folder::stripe_path;
use crate::disk::measure::MeasuredFile;
use crate::disk::space::SharedDiskGauge;
use crate::error::{OpenError, ProposeError, RowError};
use crate::log::{self, NodeLog};
use crate::machine::StateMachine;
use crate::options::EngineOptions;
use crate::proposer::ProposerContext;
use crate::range::{RangeRecord, STRIPES_MAX, ShardId, StoreKind};
use crate::replica::{Replica, ReplicaSetup};
use crate::running::replicas::Replicas;
use crate::state::frozen_views::FrozenViews;
use crate::state::{CheckpointPolicy, Extent, SplitChild, Stripe};
use crate::wire::Refusal;

/// How long a shutdown waits for proposals in flight.
const DRAIN_WAIT: Duration = Duration::from_secs(10);

/// Creates the state machine of a shard.
pub(crate) type MakeMachine = Box<dyn Fn(ShardId) -> Arc<dyn StateMachine> + Send + Sync>;

/// An open store on this node.
pub(crate) struct OpenStore {
    kind: StoreKind,
    setup: ReplicaSetup,
    make: MakeMachine,
    replicas: Arc<Replicas>,
    /// Locked while a replica is created or removed.
    pub(crate) creating: tokio::sync::Mutex<()>,
    stripes: Mutex<BTreeMap<u8, Stripe>>,
    tasks: Mutex<Tasks>,
    /// Notified after each checkpoint.
    checkpointed: Arc<Notify>,
    pub(crate) frozen: FrozenViews,
}

#[derive(Debug, Default)]
struct Tasks {
    proposers: Vec<JoinHandle<()>>,
    background: Vec<JoinHandle<()>>,
}

impl std::fmt::Debug for OpenStore {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("OpenStore")
            .field("kind", &self.kind)
            .finish_non_exhaustive()
    }
}

impl OpenStore {
    /// Opens the replicas that are on disk. Does not wait for them to have a leader.
    ///
    /// Boxed: an async function is compiled again in each crate that calls it, and with this one all of openraft.
    pub(crate) fn open(
        setup: ReplicaSetup,
        kind: StoreKind,
        records: Vec<RangeRecord>,
        make: MakeMachine,
        has_gateway: bool,
    ) -> BoxFuture<'static, Result<Arc<Self>, OpenError>> {
        let store = Arc::new(Self {
            kind,
            make,
            replicas: Arc::new(Replicas::open(&setup, kind, has_gateway)),
            frozen: FrozenViews::default(),
            setup,
            creating: tokio::sync::Mutex::default(),
            stripes: Mutex::default(),
            tasks: Mutex::default(),
            checkpointed: Arc::default(),
        });
        Box::pin(async move {
            if let Err(error) = store.start(records).await {
                store.shutdown().await;
                return Err(error);
            }
            store.tell_gateway();
            store.tasks.lock().background = tasks::start(&store);
            Ok(store)
        })
    }

    pub(crate) const fn kind(&self) -> StoreKind {
        self.kind
    }

    pub(crate) const fn options(&self) -> &EngineOptions {
        &self.setup.options
    }

    pub(crate) const fn gauge(&self) -> &SharedDiskGauge {
        &self.setup.gauge
    }

    /// Whether the engine changes the members of groups by itself.
    fn is_placed(&self) -> bool {
        self.setup.is_placed.load(Ordering::Relaxed)
    }

    pub(crate) const fn replicas(&self) -> &Arc<Replicas> {
        &self.replicas
    }

    async fn start(&self, mut records: Vec<RangeRecord>) -> Result<(), OpenError> {
        let folder = &self.setup.options.folder;
        for stripe in stripes_in(&self.setup.storage, folder, self.kind, &records)? {
            for child in self.unrecorded_children(stripe, &records).await? {
                self.record(&child).await?;
                records.push(child);
            }
        }
        let synced = self.setup.storage.sync_names(folder);
        synced.map_err(|source| OpenError::io(folder, source))?;
        // Each one replays its log, so the state files do that side by side.
        let starts = records.iter().map(|record| self.start_replica(record));
        let started = futures_util::future::join_all(starts).await;
        let replicas = started.into_iter().collect::<Result<Vec<_>, _>>()?;
        check_no_overlap(&replicas)?;
        for replica in replicas {
            self.add(replica);
        }
        self.finish_removals().await
    }

    /// Creates an empty replica of a range that exists on other nodes, if there is none here.
    /// `since` is the log index of the membership that the leader knows. If this node was removed
    /// from the group later than that, it does not create the replica.
    pub(crate) async fn create_replica(
        &self,
        mut record: RangeRecord,
        since: u64,
    ) -> Result<(), Refusal> {
        let _creating = self.creating.lock().await;
        if self.replicas.get(record.shard).is_some() {
            return Ok(());
        }
        let left = self.removed_at(record.shard);
        let left = left.map_err(|_failed| Refusal::Unavailable)?;
        if left.is_some_and(|left| left.index >= since) {
            return Err(Refusal::Removed);
        }
        let replicas = self.replicas.all();
        // In this order, because a split lists its child before the range of the parent shrinks.
        let mut taken = Vec::from_iter(replicas.iter().map(|one| one.state.group.extent()));
        taken.extend(
            self.waiting_children()
                .into_iter()
                .map(|(_, child)| child.extent),
        );
        if taken.iter().any(|one| one.range.overlaps(&record.range)) {
            return Err(Refusal::Overlap);
        }
        let stripes = self.setup.options.stripes.max(1);
        record.stripe = u8::try_from(replicas.len() % stripes).unwrap_or(0);
        record.initial_members.clear();
        match self.record_and_start(&record).await {
            Ok(()) => Ok(()),
            Err(error) => {
                tracing::error!(shard = %record.shard, %error, "a replica could not be created");
                // The leader would otherwise ask again without end, and the node would never repair itself.
                error.report_to(self.setup.fence.damage());
                Err(Refusal::Unavailable)
            }
        }
    }

    /// Finds shards that were created by a split but not recorded before the process ended. Only
    /// the state file knows them.
    async fn unrecorded_children(
        &self,
        stripe: u8,
        records: &[RangeRecord],
    ) -> Result<Vec<RangeRecord>, OpenError> {
        let file = self.stripe(stripe).await?;
        let read = self
            .setup
            .workers()
            .run(move || file.stored_extents())
            .await;
        let extents = read.ok_or(OpenError::Fenced)??;
        Ok(unrecorded(&extents, stripe, records, &self.setup.log)?)
    }

    /// The groups that splits have created and that are not started yet, each with its stripe.
    fn waiting_children(&self) -> Vec<(u8, SplitChild)> {
        let mut all = Vec::new();
        for (id, stripe) in &*self.stripes.lock() {
            all.extend(
                stripe
                    .waiting_children()
                    .into_iter()
                    .map(|child| (*id, child)),
            );
        }
        all
    }

    /// Starts the replicas that splits have created.
    async fn start_children(&self) {
        for (stripe, split) in self.waiting_children() {
            if let Err(error) = self.start_child(&split, stripe).await {
                let shard = split.extent.shard;
                tracing::error!(%shard, %error, "the new shard of a split could not be started");
                error.report_to(self.setup.fence.damage());
            }
        }
        self.replicas.note_epochs();
    }

    async fn start_child(&self, split: &SplitChild, stripe: u8) -> Result<(), OpenError> {
        let _creating = self.creating.lock().await;
        if let Some(started) = self.replicas.get(split.extent.shard) {
            self.stripe(stripe).await?.note_started(started.shard());
            return Ok(());
        }
        let record = split.extent.to_record(stripe);
        self.record(&record).await?;
        let child = self.start_replica(&record).await?;
        child.state.stripe.note_started(record.shard);
        let parent = self.replicas.get(split.parent);
        if let Some(parent) = &parent {
            let lag = parent.lag.lock().for_child();
            *child.lag.lock() = lag;
        }
        self.add(Arc::clone(&child));
        if parent.is_some_and(|parent| parent.raft.is_leader()) {
            self.tasks
                .lock()
                .proposers
                .push(tokio::spawn(child.campaign()));
        }
        Ok(())
    }

    async fn record(&self, record: &RangeRecord) -> Result<(), OpenError> {
        let records = std::slice::from_ref(record);
        let written = self.setup.log.write_ranges(self.kind, records).await;
        written.map_err(|_failed| OpenError::Fenced)
    }

    async fn record_and_start(&self, record: &RangeRecord) -> Result<(), OpenError> {
        let stripe = self.stripe(record.stripe).await?;
        let folder = &self.setup.options.folder;
        let synced = self.setup.storage.sync_names(folder);
        synced.map_err(|source| OpenError::io(folder, source))?;
        // Delete rows that an earlier replica may have left.
        let cleared = stripe.clear(Extent::from_record(record)).await;
        cleared.map_err(|_failed| OpenError::Fenced)?;
        self.record(record).await?;
        let replica = self.start_replica(record).await?;
        self.add(replica);
        Ok(())
    }

    async fn start_replica(&self, record: &RangeRecord) -> Result<Arc<Replica>, OpenError> {
        let stripe = self.stripe(record.stripe).await?;
        let machine = (self.make)(record.shard);
        let rerouting = Arc::clone(self.replicas.rerouting());
        let sender = match self.replicas.gateway() {
            Some(_) => second_sender(self.setup.options.node),
            None => self.setup.options.node,
        };
        let replica = Replica::start(
            &self.setup,
            self.kind,
            stripe,
            record,
            machine,
            (rerouting, sender),
        );
        Ok(Arc::new(replica.await?))
    }

    /// Starts the replica's proposer, and makes the replica visible to requests.
    fn add(&self, replica: Arc<Replica>) {
        let run = Arc::clone(&replica.proposer).run(ProposerContext::new(&self.setup.options));
        self.tasks.lock().proposers.push(tokio::spawn(run));
        let machine = Arc::clone(&replica.state.group.machine);
        self.replicas.add(replica);
        machine.became_readable();
    }

    /// A state file. Opened, and created if necessary, when it is first needed.
    async fn stripe(&self, stripe: u8) -> Result<Stripe, OpenError> {
        if let Some(open) = self.stripes.lock().get(&stripe) {
            return Ok(open.clone());
        }
        let (setup, checkpointed) = (self.setup.clone(), Arc::clone(&self.checkpointed));
        let path = stripe_path(&setup.options.folder, self.kind, stripe);
        let cache_bytes = setup.options.cache_bytes_of(self.kind);
        let runtime = tokio::runtime::Handle::current();
        let open = move || {
            // In a simulation the writer is a task, which needs the runtime.
            let _entered = runtime.enter();
            let policy = CheckpointPolicy {
                interval: setup.options.checkpoint_interval,
                bytes: setup.options.checkpoint_bytes,
                node_log_bytes: setup.applied_log_bytes,
            };
            Stripe::open(
                &setup.storage,
                &path,
                cache_bytes,
                policy,
                setup.options.environment.workers,
                setup.fence.clone(),
                checkpointed,
            )
        };
        let opened = self.setup.workers().run(open).await;
        let opened = opened.ok_or(OpenError::Fenced)??;
        self.stripes.lock().insert(stripe, opened.clone());
        Ok(opened)
    }

    /// The state files and the size of their rows.
    pub(crate) fn files(&self) -> Vec<MeasuredFile> {
        let stripes = self.stripes.lock();
        let counted = |(id, stripe): (&u8, &Stripe)| MeasuredFile {
            path: stripe_path(&self.setup.options.folder, self.kind, *id),
            row_bytes: stripe.row_bytes(),
        };
        stripes.iter().map(counted).collect()
    }

    /// Accepts no more proposals, finishes those in flight, stops Raft and makes the state durable.
    pub(crate) async fn shutdown(&self) {
        // No replica may be created during and after the shutdown.
        let _creating = self.creating.lock().await;
        if let Some(remote) = self.replicas.for_commands().remote() {
            remote.close();
        }
        self.frozen.clear();
        let replicas = self.replicas.all();
        for replica in &replicas {
            replica.proposer.close();
        }
        let Tasks {
            proposers,
            background,
        } = std::mem::take(&mut *self.tasks.lock());
        let drained = tokio::time::timeout(DRAIN_WAIT, join_all(proposers)).await;
        if drained.is_err() {
            tracing::warn!(kind = %self.kind, "proposals were still in flight when the shutdown timed out");
        }
        background.iter().for_each(JoinHandle::abort);
        self.replicas.rerouting().end(&ProposeError::Closed);
        self.replicas
            .for_commands()
            .rerouting()
            .end(&ProposeError::Closed);
        for replica in &replicas {
            replica.stop().await;
        }
        let stripes = std::mem::take(&mut *self.stripes.lock());
        for stripe in stripes.values() {
            stripe.close().await;
        }
    }
}

impl Drop for OpenStore {
    fn drop(&mut self) {
        let tasks = self.tasks.get_mut();
        tasks
            .proposers
            .drain(..)
            .chain(tasks.background.drain(..))
            .for_each(|task| task.abort());
        self.stripes
            .get_mut()
            .values()
            .for_each(Stripe::begin_close);
    }
}

/// Records for those shards of a state file that have none. `extents` are all that are stored in the
/// file.
pub(crate) fn unrecorded(
    extents: &[Extent],
    stripe: u8,
    records: &[RangeRecord],
    log: &NodeLog,
) -> Result<Vec<RangeRecord>, RowError> {
    let database = log.database().get_open()?;
    let mut found = Vec::new();
    for extent in extents {
        let is_recorded = records.iter().any(|record| record.shard == extent.shard);
        // Rows of a removed replica, if the process ended before they were deleted.
        let is_removed = log::read_removal(&database, extent.shard)?.is_some();
        // An earlier version could overlook a shard, and then take a replica of one that was split from it.
        let is_superseded = |record: &RangeRecord| {
            record.epoch > extent.epoch && record.range.overlaps(&extent.range)
        };
        if !is_recorded && !is_removed && !records.iter().any(is_superseded) {
            found.push(extent.to_record(stripe));
        }
    }
    Ok(found)
}

/// The stripes that have a record or a file. A file may have nothing but the new shard of a split, whose parent is gone.
pub(crate) fn stripes_in(
    storage: &Storage,
    folder: &Path,
    kind: StoreKind,
    records: &[RangeRecord],
) -> Result<BTreeSet<u8>, OpenError> {
    let mut stripes = BTreeSet::from_iter(records.iter().map(|record| record.stripe));
    for stripe in (0..).take(STRIPES_MAX) {
        let path = stripe_path(folder, kind, stripe);
        if storage
            .exists(&path)
            .map_err(|source| OpenError::io(&path, source))?
        {
            stripes.insert(stripe);
        }
    }
    Ok(stripes)
}

/// Checks that no key has two replicas on this node.
fn check_no_overlap(replicas: &[Arc<Replica>]) -> Result<(), OpenError> {
    let ranges: Vec<_> = replicas
        .iter()
        .map(|replica| replica.state.group.extent().range)
        .collect();
    for (i, range) in ranges.iter().enumerate() {
        if ranges.iter().skip(i + 1).any(|other| other.overlaps(range)) {
            return Err(RowError::undecodable("key ranges: two overlap").into());
        }
    }
    Ok(())
}

async fn join_all(tasks: Vec<JoinHandle<()>>) {
    for task in tasks {
        if let Err(error) = task.await {
            tracing::error!(%error, "a proposer panicked");
        }
    }
}

/// The recorded ranges of a store on this node.
pub(crate) fn recorded(
    setup: &ReplicaSetup,
    kind: StoreKind,
) -> Result<Vec<RangeRecord>, OpenError> {
    let database = setup.log.database().get_open()?;
    Ok(setup
        .fence
        .damage()
        .guard(|| log::read_ranges(&database, kind))?)
}
