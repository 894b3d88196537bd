//! The **gateway**: a store as the nodes of a cluster use it. They propose, query and watch, even where they have a replica.
//! So no command or read depends on where replicas are at the moment, and every node can serve every tenant.
//!
//! - `map` knows which ranges there are and who leads them. Each has a proposer of the same kind as that of a replica, so
//!   commands are applied once and in order, also when a range is split or gets another leader.
//! - `query` gets copies of rows from a leader. Each answer names a log index, and each query names the largest one so far.
//!   So the node reads its own writes and never goes back in time, as with a replica. `query_permits` bounds the open ones.
//! - `watch` keeps one call open for each range, with which the leader sends its notices. `watch_positions` knows how
//!   far they have come for each key.
//! - `own_replicas` lets a replica on this node answer queries and watches, while it keeps up with the leader.

mod frozen;
mod map;
mod own_replicas;
mod query;
mod query_permits;
mod watch;
mod watch_positions;

use std::collections::BTreeSet;
use std::fmt;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, OnceLock};

use parking_lot::{Mutex, RwLock};
use tessera_tenancy::NodeId;
use tokio::task::JoinSet;

use crate::commands::rerouting::Rerouting;
use crate::disk::space::DiskState;
use crate::error::ProposeError;
use crate::machine::interests::Interests;
use crate::machine::notices::Watcher;
use crate::network::remote_range::{RemoteRange, StoreLink};
use crate::proposer::{Proposer, ProposerContext};
use crate::range::{KeyRange, ShardId, StoreKind};
use crate::replica::ReplicaSetup;
use crate::replica::status::RangeStatus;

pub(crate) use frozen::RemoteView;
use own_replicas::OwnReplicas;
use watch::Watch;
use watch_positions::WatchPositions;

/// All ranges of one store.
pub(crate) struct RemoteStore {
    setup: ReplicaSetup,
    link: StoreLink,
    pub(crate) rerouting: Arc<Rerouting>,
    watcher: OnceLock<Arc<dyn Watcher>>,
    pub(crate) watch_positions: Arc<WatchPositions>,
    pub(crate) interests: Arc<Interests>,
    pub(crate) own_replicas: Arc<OwnReplicas>,
    /// The voters of this node's replicas. Without a layout, they are the nodes that it knows.
    own_voters: Mutex<BTreeSet<NodeId>>,
    /// In the order of their first keys. Ranges never end, so none is removed.
    ranges: RwLock<Vec<UsedRange>>,
    /// Increased when the keys of a range have changed, before `ranges` is unlocked.
    pub(crate) version: AtomicU64,
    /// Full while the disk of any leader is.
    pub(crate) disk: tokio::sync::watch::Sender<DiskState>,
    query_permits: query_permits::QueryPermits,
    /// `None` after the store was closed.
    tasks: Mutex<Option<JoinSet<()>>>,
}

/// A range, and this node's proposer for it.
#[derive(Debug, Clone)]
pub(crate) struct UsedRange {
    pub(crate) range: Arc<RemoteRange>,
    pub(crate) proposer: Arc<Proposer>,
}

impl fmt::Debug for RemoteStore {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RemoteStore")
            .field("kind", &self.link.kind)
            .finish_non_exhaustive()
    }
}

impl RemoteStore {
    /// Begins to ask the nodes of the layout for their ranges.
    pub(crate) fn open(setup: ReplicaSetup, kind: StoreKind) -> Arc<Self> {
        let link = StoreLink {
            node_link: Arc::clone(&setup.link),
            kind,
            map_outdated: Arc::default(),
        };
        let store = Arc::new(Self {
            own_voters: Mutex::default(),
            setup,
            link: link.clone(),
            rerouting: Arc::default(),
            watcher: OnceLock::new(),
            watch_positions: Arc::default(),
            interests: Arc::default(),
            own_replicas: Arc::default(),
            ranges: RwLock::default(),
            version: AtomicU64::new(0),
            disk: tokio::sync::watch::Sender::default(),
            query_permits: query_permits::QueryPermits::default(),
            tasks: Mutex::new(Some(JoinSet::new())),
        });
        store.spawn(map::keep_current(Arc::downgrade(&store), link));
        store
    }

    /// Gives the notices of all ranges to the watcher. The first call counts.
    pub(crate) fn watch_with(&self, watcher: Arc<dyn Watcher>) {
        // While this is held, no range is added.
        let ranges = self.ranges.read();
        if self.watcher.set(watcher).is_ok() {
            ranges.iter().for_each(|used| self.start_watch(&used.range));
        }
    }

    fn start_watch(&self, range: &Arc<RemoteRange>) {
        if let Some(watcher) = self.watcher.get() {
            let watch = Watch {
                range: Arc::clone(range),
                watcher: Arc::clone(watcher),
                positions: Arc::clone(&self.watch_positions),
                interests: Arc::clone(&self.interests),
                own_replicas: Arc::clone(&self.own_replicas),
            };
            self.spawn(watch.run());
        }
    }

    /// The ranges whose keys are known, in their order.
    pub(crate) fn statuses(&self) -> Vec<RangeStatus> {
        let status = |UsedRange { range, .. }: &UsedRange| {
            let extent = range.extent();
            (*extent.range != KeyRange::EMPTY).then(|| RangeStatus {
                id: extent.shard,
                is_ready: self.watch_positions.of(extent.range.start()).is_some(),
                keys: extent.range,
                epoch: extent.epoch,
                term: range.term(),
                leader: range.leader(),
            })
        };
        let ranges = self.ranges.read().clone();
        ranges.iter().filter_map(status).collect()
    }

    pub(crate) fn proposers(&self) -> Vec<Arc<Proposer>> {
        let ranges = self.ranges.read();
        let proposers = ranges.iter().map(|used| Arc::clone(&used.proposer));
        proposers.collect()
    }

    /// Ends all work. Commands that are not answered yet fail.
    pub(crate) fn close(&self) {
        let tasks = self.tasks.lock().take();
        drop(tasks);
        for proposer in self.proposers() {
            proposer.end(&ProposeError::Closed);
        }
    }

    fn is_closed(&self) -> bool {
        self.tasks.lock().is_none()
    }

    /// Starts the proposer and the watch of a range that was not known.
    fn start_range(&self, shard: ShardId) -> UsedRange {
        let range = Arc::new(RemoteRange::new(self.link.clone(), shard));
        let rerouting = Arc::clone(&self.rerouting);
        let setup = self
            .setup
            .next_proposer(self.link.kind, rerouting, self.setup.options.node);
        let proposer = Arc::new(Proposer::of_remote(
            setup,
            Arc::clone(&range),
            Arc::clone(&self.setup.gauge),
        ));
        self.spawn(Arc::clone(&proposer).run(ProposerContext::new(&self.setup.options)));
        self.start_watch(&range);
        UsedRange { range, proposer }
    }

    /// Runs a task until the store is closed or dropped.
    fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        if let Some(tasks) = &mut *self.tasks.lock() {
            tasks.spawn(task);
        }
    }
}
