//! A store on a node that has no replica of it. The node proposes, queries and watches instead.
//!
//! - `map` knows which ranges there are and who leads them. Each has a proposer of the same kind as that of a replica, so
//!   commands are applied once and in order, also when a range is split or gets another leader.
//! - `query` gets copies of rows from a leader. Each answer names a log index, and each query names the largest one so far.
//!   So the node reads its own writes and never goes back in time, as with a replica.
//! - `watch` keeps one call open for each range, with which the leader sends its notices.

mod map;
mod query;
mod watch;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Weak};

use parking_lot::{Mutex, RwLock};
use tessera_tenancy::TenantId;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;

use crate::error::ProposeError;
use crate::notices::Watcher;
use crate::proposer::{Proposer, ProposerContext};
use crate::range::{ShardId, StoreKind};
use crate::remote_range::{RemoteRange, StoreLink};
use crate::replica::ReplicaSetup;
use crate::rerouting::Rerouting;
use crate::space::DiskState;

pub(crate) use map::Layouts;

/// All ranges of one store.
pub(crate) struct RemoteStore {
    setup: ReplicaSetup,
    link: StoreLink,
    pub(crate) rerouting: Arc<Rerouting>,
    watcher: Option<Arc<dyn Watcher>>,
    /// In the order of their first keys. Ranges never end, so none is removed.
    ranges: RwLock<Vec<UsedRange>>,
    /// Increased when the keys of a range have changed, before `ranges` is unlocked.
    pub(crate) version: AtomicU64,
    /// Full while the disk of any leader is.
    pub(crate) disk: tokio::sync::watch::Sender<DiskState>,
    /// Bounds the open queries of each tenant that has any.
    query_permits: Mutex<BTreeMap<TenantId, Weak<Semaphore>>>,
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
    pub(crate) fn open(
        setup: ReplicaSetup,
        kind: StoreKind,
        layouts: Layouts,
        watcher: Option<Arc<dyn Watcher>>,
    ) -> Arc<Self> {
        let link = StoreLink {
            node_link: Arc::clone(&setup.link),
            kind,
            map_outdated: Arc::default(),
        };
        let store = Arc::new(Self {
            setup,
            link: link.clone(),
            rerouting: Arc::default(),
            watcher,
            ranges: RwLock::default(),
            version: AtomicU64::new(0),
            disk: tokio::sync::watch::Sender::default(),
            query_permits: Mutex::default(),
            tasks: Mutex::new(Some(JoinSet::new())),
        });
        store.spawn(map::keep_current(Arc::downgrade(&store), link, layouts));
        store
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
        let setup = self.setup.next_proposer(self.link.kind, rerouting);
        let proposer = Arc::new(Proposer::of_remote(setup, Arc::clone(&range)));
        self.spawn(Arc::clone(&proposer).run(ProposerContext::new(&self.setup.options)));
        if let Some(watcher) = &self.watcher {
            self.spawn(watch::watch(Arc::clone(&range), Arc::clone(watcher)));
        }
        UsedRange { range, proposer }
    }

    /// Runs a task until the store is closed or dropped.
    fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        if let Some(tasks) = &mut *self.tasks.lock() {
            tasks.spawn(task);
        }
    }
}
