//! The engine of one node.

pub(crate) mod local_network;
pub(crate) mod recover;

use std::fmt;
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::{BoxFuture, try_join_all};
use parking_lot::Mutex;
use tessera_tenancy::{Incarnation, NodeId};
use tokio::sync::{Semaphore, watch};

use crate::background::placement::{hand_over_all, keep_placed};
use crate::background::rebalance::Rebalancer;
use crate::background::scrub;
use crate::background::timekeeper::{TIME_REQUEST, keep_time, tell_time};
use crate::commands::payers::Payers;
use crate::disk::Storage;
use crate::disk::folder::Folder;
use crate::disk::local::{LocalStore, LocalStoreError};
use crate::disk::reserve::{Reserve, release_reserve};
use crate::disk::space::{Capacity, DiskState, KeptFree, SharedDiskGauge};
use crate::error::damage::DamageMonitor;
use crate::error::fence::{Fence, FenceCause};
use crate::error::{ChangeError, OpenError};
use crate::figures::{Figures, StoreFigures};
use crate::layout::{Layout, Reassignments};
use crate::log::{LogOptions, NodeLog};
use crate::machine::StateMachine;
use crate::network::link::{Loopback, NodeLink};
use crate::network::slowness::keep_pinging;
use crate::network::snapshot::TRANSFERS_MAX;
use crate::options::EngineOptions;
use crate::options::level::KnownLevel;
use crate::range::{ShardId, StoreKind};
use crate::replica::ReplicaSetup;
use crate::replica::status::ShardStatus;
use crate::running::open_engine::{OpenEngine, keep_measuring};
use crate::running::open_store::{OpenStore, recorded};
use crate::runtime::walks::Walks;
use crate::store::{Machines, Store};
use crate::transport::{MESSAGE_BYTES_MAX, Transport};
use crate::wire::{Refusal, refuse};

/// The engine that stores the data of one node. Cheap to clone.
#[derive(Clone)]
pub struct Engine(pub(crate) Arc<OpenEngine>);

impl fmt::Debug for Engine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Engine")
            .field("options", &self.0.setup.options)
            .finish_non_exhaustive()
    }
}

impl Engine {
    /// Opens the folder, and creates it if necessary. Blocks for file I/O. Must be called within a
    /// runtime.
    pub fn open(options: EngineOptions) -> Result<Self, OpenError> {
        let damage = options.damage.clone();
        Self::open_files(options).inspect_err(|error| error.report_to(&damage))
    }

    fn open_files(mut options: EngineOptions) -> Result<Self, OpenError> {
        let mut storage = options.environment.storage();
        let folder = match &storage {
            Storage::Files(_) => Some(open_folder(&options.folder)?),
            Storage::Other(_) => None,
        };
        let kept = kept(&options, &storage)?;
        if let Some(kept) = kept {
            options.checkpoint_bytes = usize::try_from(kept.unwritten).unwrap_or(usize::MAX);
        }
        let kept = kept.unwrap_or_default();
        let gauge = SharedDiskGauge::default();
        if options.has_reserve && folder.is_some() && kept.free > 0 {
            let reserve = Reserve::new(&options.folder, kept.free, Arc::clone(&gauge));
            storage = Storage::Files(reserve);
        }
        let fence = Fence::reporting_to(options.damage.clone());
        let (log_options, workers) = (LogOptions::of(&options), options.environment.workers);
        let log = NodeLog::open(
            &storage,
            &options.folder,
            log_options,
            workers,
            fence.clone(),
        )?;
        let link = Arc::new(NodeLink {
            cluster: options.cluster,
            node: options.node,
            transport: options.transport.clone(),
            workers,
            timing: options.timing,
            transfers: AtomicU64::new(0),
            send_permits: Arc::new(Semaphore::new(TRANSFERS_MAX)),
            receive_permits: Arc::new(Semaphore::new(TRANSFERS_MAX)),
            loopback: OnceLock::new(),
        });
        let setup = ReplicaSetup {
            options,
            storage,
            fence,
            log,
            link,
            gauge,
            figures: Figures::default(),
            generations: Arc::new(AtomicU64::new(1)),
            is_placed: Arc::default(),
            layouts: Arc::default(),
            payers: Payers::default(),
            pace: Arc::default(),
            applied_log_bytes: Arc::default(),
        };
        let engine = OpenEngine {
            walks: Walks::new(workers, setup.payers.clone()),
            setup,
            folder,
            slowness: Arc::default(),
            is_measured: AtomicBool::new(false),
            kept,
            opening: tokio::sync::Mutex::default(),
            stores: Mutex::default(),
        };
        match engine.claim() {
            Ok(()) => {
                let engine = Self(Arc::new(engine));
                let loopback = &engine.0.setup.link.loopback;
                loopback.get_or_init(|| Box::new(engine.downgrade()));
                Ok(engine)
            }
            Err(error) => {
                engine.abandon_log();
                Err(error)
            }
        }
    }

    /// Opens a store whose shards exist only on this node. Creates its ranges if there are none
    /// yet: `initial_ranges` equal parts of the first key byte, ignored later. Replays the log, and
    /// returns when this node leads every shard that has no other members.
    pub async fn open_store<M: StateMachine>(
        &self,
        kind: StoreKind,
        initial_ranges: usize,
        make: impl Fn(ShardId) -> M + Send + Sync + 'static,
    ) -> Result<Store<M>, OpenError> {
        let _opening = self.0.opening.lock().await;
        self.0.check_open(kind)?;
        if recorded(&self.0.setup, kind)?.is_empty() {
            let alone = [self.0.setup.options.node];
            self.0.make_ranges(kind, initial_ranges, &alone).await?;
        }
        let (open, store) = self.open_recorded(kind, make, false).await?;
        // In parallel, so that they share fsyncs.
        let replicas = open.replicas().all();
        try_join_all(replicas.iter().map(|replica| replica.lead_if_alone())).await?;
        Ok(store)
    }

    /// Creates the ranges of a store whose groups start with these members. Call it once per
    /// cluster, on one of the members; then call [`join_store`](Self::join_store) on all of them.
    pub async fn init_store(
        &self,
        kind: StoreKind,
        initial_ranges: usize,
        members: &[NodeId],
    ) -> Result<(), OpenError> {
        let _opening = self.0.opening.lock().await;
        self.0.check_open(kind)?;
        let node = self.0.setup.options.node;
        if !members.contains(&node) {
            return Err(OpenError::NotFounder { node });
        }
        if self.has_ranges(kind)? {
            return Err(OpenError::HasRanges { kind });
        }
        self.0.make_ranges(kind, initial_ranges, members).await
    }

    /// Opens the replicas that are on this node; there may be none, because leaders create them
    /// later. Does not wait: a shard answers as soon as its group has a leader.
    pub async fn join_store<M: StateMachine>(
        &self,
        kind: StoreKind,
        make: impl Fn(ShardId) -> M + Send + Sync + 'static,
    ) -> Result<Store<M>, OpenError> {
        let _opening = self.0.opening.lock().await;
        self.0.check_open(kind)?;
        Ok(self.open_recorded(kind, make, false).await?.1)
    }

    /// Opens a store of a node that serves: [`open_store`](Self::open_store) if it is alone. One of several
    /// [joins](Self::join_store) it, and uses all ranges [remotely](Store::is_remote). So the store must keep all rows of a
    /// tenant in one shard.
    pub async fn open_or_join_store<M: StateMachine>(
        &self,
        kind: StoreKind,
        initial_ranges: usize,
        make: impl Fn(ShardId) -> M + Send + Sync + 'static,
    ) -> Result<Store<M>, OpenError> {
        if self.transport().is_none() {
            return self.open_store(kind, initial_ranges, make).await;
        }
        let _opening = self.0.opening.lock().await;
        self.0.check_open(kind)?;
        Ok(self.open_recorded(kind, make, true).await?.1)
    }

    /// Whether this node has replicas of a store on its disk.
    pub fn has_ranges(&self, kind: StoreKind) -> Result<bool, OpenError> {
        Ok(!recorded(&self.0.setup, kind)?.is_empty())
    }

    async fn open_recorded<M: StateMachine>(
        &self,
        kind: StoreKind,
        make: impl Fn(ShardId) -> M + Send + Sync + 'static,
        has_gateway: bool,
    ) -> Result<(Arc<OpenStore>, Store<M>), OpenError> {
        if !self.0.is_measured.swap(true, Ordering::AcqRel) {
            self.0.measure().await;
            let gauge = Arc::clone(&self.0.setup.gauge);
            tokio::spawn(keep_measuring(Arc::downgrade(&self.0), gauge));
        }
        let records = recorded(&self.0.setup, kind)?;
        let machines = Machines::new();
        let make = machines.maker(make);
        let open = OpenStore::open(self.0.setup.clone(), kind, records, make, has_gateway).await;
        let open = open.inspect_err(|error| error.report_to(self.damage()))?;
        let store = Store::new(
            kind,
            Arc::clone(&self.0),
            Arc::clone(open.replicas()),
            machines,
        );
        let is_shut_down = {
            let mut stores = self.0.stores.lock();
            stores.open.push(Arc::clone(&open));
            stores.is_shut_down
        };
        if is_shut_down {
            open.shutdown().await;
            return Err(OpenError::Closed);
        }
        Ok((open, store))
    }

    /// Moves replicas, votes and leadership to where the layout wants them. Call it once on each node: a
    /// node does this for the ranges that it leads, until its engine is closed. Do not change members
    /// by [`Shard`](crate::Shard) at the same time.
    pub fn keep_placed(&self, layout: watch::Receiver<Arc<Layout>>) {
        self.0.setup.is_placed.store(true, Ordering::Relaxed);
        self.0.setup.layouts.get_or_init(|| layout.clone());
        let (slowness, link) = (
            Arc::downgrade(&self.0.slowness),
            Arc::clone(&self.0.setup.link),
        );
        tokio::spawn(keep_pinging(slowness, link, layout.clone()));
        tokio::spawn(keep_placed(Arc::downgrade(&self.0), layout));
    }

    /// Whether this node has lately been slow to reach the others, while they were not. It should not
    /// [lead](crate::NodePlacement::may_lead) then.
    pub fn is_slow(&self) -> bool {
        self.0.slowness.is_slow()
    }

    /// Reassigns slots of this node to others when load or data are uneven, until the engine is closed. `announce` must put
    /// its argument into this node's [placement](crate::NodePlacement::reassignments) in the layouts of all members.
    pub fn rebalance(
        &self,
        layout: watch::Receiver<Arc<Layout>>,
        announce: Box<dyn Fn(Reassignments) + Send + Sync>,
    ) {
        tokio::spawn(Rebalancer::new(&self.0, layout).run(announce));
    }

    /// Sets the engine's [`ClusterClock`](crate::ClusterClock), and keeps it in step with those of the `members` until the
    /// engine is closed. Call it once, when all stores are open. The clock of a node that is alone is set on return.
    pub fn keep_time(&self, members: impl Fn() -> Vec<NodeId> + Send + Sync + 'static) {
        keep_time(&self.0, members);
    }

    /// Reads all rows slowly and compares them with those of the other replicas, again and again until the engine is closed.
    pub fn keep_scrubbing(&self) {
        scrub::start(&self.0);
    }

    /// Tells of damaged data.
    pub fn damage(&self) -> &DamageMonitor {
        self.0.setup.fence.damage()
    }

    /// How often any replica has appended to its log since the engine was opened.
    pub fn appends(&self) -> u64 {
        self.0.setup.log.appends()
    }

    /// How often the log was synced to disk since the engine was opened. One sync can cover many appends.
    pub fn log_syncs(&self) -> u64 {
        self.0.setup.log.syncs()
    }

    /// Lets `leader` lead a shard, and keep it while it runs and is fit to lead. Call it on all members of the
    /// shard: the one that leads it hands it over.
    pub async fn choose_leader(&self, shard: ShardId, leader: NodeId) -> Result<(), ChangeError> {
        let mut replicas = self.0.replicas().into_iter();
        let Some(replica) = replicas.find(|replica| replica.shard() == shard) else {
            return Ok(());
        };
        let is_chosen = leader == self.node();
        replica.is_chosen_leader.store(is_chosen, Ordering::Relaxed);
        if is_chosen || !replica.raft.is_leader() {
            return Ok(());
        }
        replica.transfer_leader(leader).await
    }

    /// The state of all replicas on this node.
    pub fn shards(&self) -> Vec<ShardStatus> {
        let replicas = self.0.replicas().into_iter();
        replicas.map(|replica| replica.status()).collect()
    }

    /// The replicas that vote or lead, in any store.
    pub fn voting_shards(&self) -> Vec<ShardStatus> {
        let mut shards = self.shards();
        shards.retain(|shard| shard.is_leader || shard.members.voters.contains(&self.node()));
        shards
    }

    /// What the replicas of a store have counted.
    pub fn figures(&self, kind: StoreKind) -> &StoreFigures {
        self.0.setup.figures.of(kind)
    }

    /// For how long the log has been waiting for the disk; zero if nothing is being written.
    pub fn disk_wait(&self) -> Duration {
        self.0.setup.log.disk_wait()
    }

    /// Handles a request that another node sent with [`Transport::call`](crate::Transport::call).
    /// It may wait for the disk, or for a forwarded command to be applied. Drop the future when
    /// nobody needs the answer any more.
    pub fn handle_request(&self, _from: NodeId, request: Bytes) -> BoxFuture<'_, Bytes> {
        // Boxed, so that the crates that call this do not compile openraft again.
        Box::pin(async move {
            if request.len() > MESSAGE_BYTES_MAX {
                return refuse(Refusal::Malformed);
            }
            if request == TIME_REQUEST {
                return tell_time(self.0.setup.options.cluster_clock.as_ref());
            }
            self.0.serve(&request).await.unwrap_or_else(refuse)
        })
    }

    /// How the other nodes of the cluster are reached; `None` if this node is alone.
    pub fn transport(&self) -> Option<&Arc<dyn Transport>> {
        self.0.setup.options.transport.as_ref()
    }

    /// The level of the cluster, as far as this node has heard.
    pub fn level(&self) -> &KnownLevel {
        &self.0.setup.options.level
    }

    /// See [`Environment::asserts_invariants`](crate::Environment::asserts_invariants).
    pub fn asserts_invariants(&self) -> bool {
        self.0.setup.options.environment.asserts_invariants
    }

    /// The id of this node.
    pub fn node(&self) -> NodeId {
        self.0.setup.options.node
    }

    /// Identifies this run of the process.
    pub fn incarnation(&self) -> Incarnation {
        self.0.setup.options.incarnation
    }

    /// Runs the long reads of all stores of this node.
    pub fn walks(&self) -> &Walks {
        &self.0.walks
    }

    /// Opens a small file of rows that is not replicated, on the engine's disk, and creates it if
    /// necessary. Blocks.
    pub fn open_local_store(&self, path: &Path) -> Result<LocalStore, LocalStoreError> {
        LocalStore::open_on(&self.0.setup.storage, path)
    }

    /// Returns a handle that does not keep the engine open.
    pub fn downgrade(&self) -> WeakEngine {
        WeakEngine(Arc::downgrade(&self.0))
    }

    /// Becomes `Some` when storage has failed. From then on nothing is acknowledged, and the
    /// process should restart to verify what is on disk.
    pub fn fenced(&self) -> watch::Receiver<Option<FenceCause>> {
        self.0.setup.fence.subscribe()
    }

    /// How full the disk is. Measured every 2 s, and earlier if much is stored.
    pub fn disk_state(&self) -> watch::Receiver<DiskState> {
        self.0.setup.gauge.subscribe()
    }

    /// The latest group time of all open shards: the largest time of any batch that they ever
    /// applied.
    pub fn time_ms(&self) -> u64 {
        self.0.time_ms()
    }

    /// The first step of a planned stop: hands the ranges that this node leads to other nodes, and takes no new ranges or
    /// leaderships. The node still proposes and reads.
    pub async fn hand_over(&self) {
        self.0.stores.lock().is_stopping = true;
        if !self.0.setup.fence.is_tripped() {
            hand_over_all(&self.0.replicas()).await;
        }
    }

    /// Hands the ranges that this node leads to other nodes, accepts no more proposals, finishes those
    /// in flight, makes the state durable and closes the files. After that the folder can be opened
    /// again. Stores that still exist return the error that the engine is shut down.
    pub async fn shutdown(&self) {
        self.0.stores.lock().is_shut_down = true;
        self.hand_over().await;
        let stores = std::mem::take(&mut self.0.stores.lock().open);
        for store in stores {
            store.shutdown().await;
        }
        self.0.setup.log.close().await;
        self.0.setup.log.database().close();
        if let Some(folder) = &self.0.folder {
            folder.release();
        }
    }
}

/// Locks the folder, and frees the space that is reserved in it.
pub(crate) fn open_folder(path: &Path) -> Result<Folder, OpenError> {
    let folder = Folder::open(path)?;
    release_reserve(path).map_err(|source| OpenError::io(path, source))?;
    Ok(folder)
}

/// How much space to keep free on a real disk.
fn kept(options: &EngineOptions, storage: &Storage) -> Result<Option<KeptFree>, OpenError> {
    if options.capacity != Capacity::Measured {
        return Ok(None);
    }
    let space = storage.space(&options.folder);
    let space = space.map_err(|source| OpenError::io(&options.folder, source))?;
    let unwritten = u64::try_from(options.checkpoint_bytes).unwrap_or(u64::MAX);
    let files = u64::try_from(options.stripes * StoreKind::COUNT).unwrap_or(u64::MAX);
    Ok(space.map(|(_free, total)| KeptFree::on(total, files, unwritten)))
}

/// A handle that does not keep the engine open.
#[derive(Clone)]
pub struct WeakEngine(Weak<OpenEngine>);

impl fmt::Debug for WeakEngine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("WeakEngine")
    }
}

impl WeakEngine {
    /// The engine, if it still exists.
    pub fn upgrade(&self) -> Option<Engine> {
        self.0.upgrade().map(Engine)
    }
}

impl Loopback for WeakEngine {
    fn call(&self, request: Bytes) -> BoxFuture<'static, Bytes> {
        let engine = self.upgrade();
        Box::pin(async move {
            match engine {
                Some(engine) => engine.handle_request(engine.node(), request).await,
                None => refuse(Refusal::Unavailable),
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_disk_is_measured_even_if_no_space_can_be_reserved() {
        let temp = tempfile::tempdir().unwrap();
        let mut options = crate::tests::kit::options(temp.path(), 1);
        options.has_reserve = true;
        let engine = Engine::open(options).unwrap();
        // Then the reserve's file cannot be created.
        std::fs::create_dir(temp.path().join("reserve")).unwrap();
        engine.0.setup.gauge.set_full();
        engine.0.measure().await;
        assert_ne!(*engine.disk_state().borrow(), DiskState::Full);
        engine.shutdown().await;
    }
}
