//! A store on this node, and the handle of one of its shards.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use parking_lot::{Mutex, RwLock};
use tessera_tenancy::{NodeId, TenantId};
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use crate::digest::StateDigest;
use crate::error::{ChangeError, ProposeError, ReadError, RowError};
use crate::extract::{Extract, Freshness, Query};
use crate::frozen::Frozen;
use crate::level::KnownLevel;
use crate::log::LogChecksum;
use crate::machine::{Rows, Scope, StateMachine};
use crate::members::Members;
use crate::open_engine::OpenEngine;
use crate::proposal::{Proposal, Responder};
use crate::proposer::Proposer;
use crate::raft::RunToCompletion;
use crate::range::{KeyRange, ShardId};
use crate::replica::Replica;
use crate::replicas::{MakeMachine, Replicas};
use crate::slots::Slots;
use crate::space::DiskState;
use crate::state::{Extent, View};
use crate::status::ShardStatus;
use crate::submission::{DiskUse, Submission};
use crate::walks::{StepBudget, Walks};

/// How long a read waits for its shard to have a leader: the time of a split or a hand-over, not that of an election.
const LEADER_WAIT: Duration = Duration::from_secs(1);
/// Pause before it looks again.
const LEADER_PAUSE: Duration = Duration::from_millis(20);

/// One store on this node: its replicas, or the ranges of other nodes if it is [remote](Self::is_remote). Cheap to clone.
/// Keeps its engine open.
pub struct Store<M>(Arc<Inner<M>>);

struct Inner<M> {
    engine: Arc<OpenEngine>,
    replicas: Arc<Replicas>,
    machines: Machines<M>,
    /// Maps keys to shards. Rebuilt when replicas or their ranges have changed.
    routes: RwLock<Routes<M>>,
}

struct Routes<M> {
    version: u64,
    /// In key order.
    routes: Arc<[Route<M>]>,
    /// A shard that this node has or had. It refuses all keys if the node has no replica any more.
    any: Option<Shard<M>>,
}

struct Route<M> {
    range: Arc<KeyRange>,
    shard: Shard<M>,
}

/// The state machines of a store by shard, with their concrete type.
pub(crate) struct Machines<M>(Arc<Mutex<BTreeMap<ShardId, Arc<M>>>>);

impl<M: StateMachine> Machines<M> {
    pub(crate) fn new() -> Self {
        Self(Arc::default())
    }

    /// Returns a function that creates state machines and remembers them here.
    pub(crate) fn maker(&self, make: impl Fn(ShardId) -> M + Send + Sync + 'static) -> MakeMachine {
        let machines = Arc::clone(&self.0);
        Box::new(move |shard| {
            let machine = Arc::new(make(shard));
            machines.lock().insert(shard, Arc::clone(&machine));
            machine
        })
    }
}

impl<M: StateMachine> Store<M> {
    pub(crate) fn new(
        engine: Arc<OpenEngine>,
        replicas: Arc<Replicas>,
        machines: Machines<M>,
    ) -> Self {
        let routes = Routes {
            version: 0,
            routes: Arc::new([]),
            any: None,
        };
        Self(Arc::new(Inner {
            engine,
            replicas,
            machines,
            routes: RwLock::new(routes),
        }))
    }

    /// The shard that has the key `tenant · key_rest`. If this node has no replica of that shard,
    /// returns another one, which refuses the key.
    ///
    /// # Panics
    /// If [`shards`](Self::shards) has never returned a shard.
    pub fn shard_for(&self, tenant: TenantId, key_rest: &[u8]) -> Shard<M> {
        let routes = self.routes();
        let tenant = tenant.as_bytes().as_slice();
        let begins_at_or_before =
            |route: &Route<M>| is_at_or_before(route.range.start(), tenant, key_rest);
        let after = routes.partition_point(begins_at_or_before);
        if routes.is_empty()
            && let Some(removed) = &self.0.routes.read().any
        {
            return removed.clone();
        }
        routes[after.saturating_sub(1)].shard.clone()
    }

    /// The shard that has the key `tenant · key_rest`, if it has a replica on this node.
    pub fn find_shard(&self, tenant: TenantId, key_rest: &[u8]) -> Option<Shard<M>> {
        let routes = self.routes();
        let tenant = tenant.as_bytes().as_slice();
        let is_before = |bound: &[u8]| is_at_or_before(bound, tenant, key_rest);
        let after = routes.partition_point(|route| is_before(route.range.start()));
        let route = routes.get(after.checked_sub(1)?)?;
        let is_behind = route.range.end().is_some_and(is_before);
        (!is_behind).then(|| route.shard.clone())
    }

    /// The level of the cluster, as far as this node has heard.
    pub fn level(&self) -> &KnownLevel {
        &self.0.engine.setup.options.level
    }

    /// Whether this node has a replica of the tenant's shard.
    pub fn has(&self, tenant: TenantId) -> bool {
        self.find_shard(tenant, &[]).is_some()
    }

    /// Whether the store was opened with [`Engine::open_remote_store`](crate::Engine::open_remote_store). Then it has no
    /// shards here, and only queries can read it.
    pub fn is_remote(&self) -> bool {
        self.0.replicas.remote().is_some()
    }

    /// The slots whose tenants this node can use the store for: its replicas have caught up since its start, or it knows
    /// the ranges of a remote store.
    pub fn ready_slots(&self) -> Slots {
        match self.0.replicas.remote() {
            Some(remote) => remote.known_slots(),
            None => {
                ShardStatus::ready_slots(&Vec::from_iter(self.shards().map(|one| one.status())))
            }
        }
    }

    /// The keys `start..end` of the range that has a tenant, as far as this node knows.
    pub fn keys_around(&self, tenant: TenantId) -> Option<(Bytes, Option<Bytes>)> {
        let keys = self.proposer_for(tenant, &[])?.0.extent().range;
        let (start, end) = (keys.start(), keys.end());
        keys.contains(tenant.as_bytes()).then(|| {
            (
                Bytes::copy_from_slice(start),
                end.map(Bytes::copy_from_slice),
            )
        })
    }

    /// Reads some of a tenant's rows, whether this node has a replica or not. `query` must name all rows that `read` needs;
    /// it is called only if the store is remote. Only for stores that keep all rows of a tenant in one shard.
    pub async fn query<R>(
        &self,
        tenant: TenantId,
        freshness: Freshness,
        query: impl FnOnce() -> Query,
        read: impl FnOnce(&dyn Rows) -> Result<R, RowError>,
    ) -> Result<R, ReadError> {
        if self.is_remote() {
            return Ok(read(&self.extract(tenant, freshness, query()).await?)?);
        }
        if freshness == Freshness::Committed {
            Box::pin(self.until_current(tenant)).await?;
        }
        self.read(tenant, read)
    }

    /// Gets the rows of a query from another node, to read them later. Only if the store is remote.
    pub fn extract(
        &self,
        tenant: TenantId,
        freshness: Freshness,
        query: Query,
    ) -> BoxFuture<'_, Result<Extract, ReadError>> {
        // Boxed, so that the futures of callers are small on nodes with replicas.
        Box::pin(async move {
            let remote = self.0.replicas.remote().ok_or(ReadError::Closed)?;
            remote.query(tenant, freshness, query).await
        })
    }

    /// Returns when reads and queries of this node show everything that was committed for the tenant before the call. At
    /// once if the node is alone.
    pub async fn until_current(&self, tenant: TenantId) -> Result<(), ReadError> {
        if self.is_remote() {
            let nothing = Query::Keys(Vec::new());
            self.extract(tenant, Freshness::Committed, nothing).await?;
        } else if self.0.engine.setup.options.transport.is_some() {
            self.catch_up(tenant).await?;
        }
        Ok(())
    }

    /// Reads a tenant's rows, as far as this node has applied the log. Only for stores that keep all rows of a tenant in one
    /// shard.
    ///
    /// It fails while no shard here has the tenant, as just after a split. A scan would find nothing then, which looks like
    /// a tenant without rows.
    pub fn read<R>(
        &self,
        tenant: TenantId,
        read: impl FnOnce(&dyn Rows) -> Result<R, RowError>,
    ) -> Result<R, ReadError> {
        self.expect_replicas()?;
        let shard = self.shard_for(tenant, &[]);
        shard.read(|rows| {
            if !rows.covers(tenant.as_bytes()) {
                return Err(RowError::OutsideRange { shard: shard.id() });
            }
            read(rows)
        })
    }

    /// Returns the tenant's shard, when this node has applied everything that was committed for the tenant before the
    /// call. Only for stores that keep all rows of a tenant in one shard.
    pub async fn catch_up(&self, tenant: TenantId) -> Result<Shard<M>, ReadError> {
        self.expect_replicas()?;
        let begun = Instant::now();
        while begun.elapsed() < LEADER_WAIT {
            if let Some(shard) = self.find_shard(tenant, &[]) {
                match shard
                    .read_linearizable(|rows| Ok(rows.covers(tenant.as_bytes())))
                    .await
                {
                    Ok(true) => return Ok(shard),
                    Ok(false) | Err(ReadError::NotLeader { .. }) => {}
                    Err(error) => return Err(error),
                }
            }
            sleep(LEADER_PAUSE).await;
        }
        Err(ReadError::NotLeader { leader: None })
    }

    /// Every shard that has a replica on this node, in key order.
    pub fn shards(&self) -> impl Iterator<Item = Shard<M>> + use<M> {
        let routes = self.routes();
        let shards: Vec<_> = routes.iter().map(|route| route.shard.clone()).collect();
        shards.into_iter()
    }

    /// Submits a command as [`submit`](Self::submit) does, and waits for its answer.
    pub async fn propose(
        &self,
        tenant: TenantId,
        key_rest: &[u8],
        command: impl Into<Submission>,
    ) -> Result<Bytes, ProposeError> {
        self.submit(tenant, key_rest.to_vec(), command.into()).await
    }

    /// Submits a command to the shard that has the key `tenant · key_rest`. If the range moves before the
    /// command is applied, the command is sent to the shard that has the key then. Commands of one tenant
    /// are applied in the order of the calls.
    pub fn submit(&self, tenant: TenantId, key_rest: Vec<u8>, submission: Submission) -> Proposal {
        let replicas = &self.0.replicas;
        // Look up the shard first. If the range is split after that, the shard refuses the command.
        let found = self.proposer_for(tenant, &key_rest);
        let (responder, proposal) = Responder::new(Some(key_rest), replicas.fence());
        let submitted = match found.filter(|_| replicas.can_submit(tenant)) {
            Some((proposer, epoch)) => {
                proposer.submit_for(epoch, Scope::Tenant(tenant), &submission, responder)
            }
            None => Err(responder),
        };
        if let Err(responder) = submitted {
            replicas.rerouting().add_new(tenant, responder, submission);
        }
        proposal
    }

    /// Returns when each command that was submitted for the tenant before the call is applied, or
    /// never will be. That includes commands whose callers were told that the shard does not answer.
    ///
    /// If there may be such commands, an empty one is sent behind them. The state machine must answer
    /// it without a change. Only for stores that keep all rows of a tenant in one shard.
    pub async fn flush(&self, tenant: TenantId) -> Result<(), ProposeError> {
        let replicas = &self.0.replicas;
        // In the order in which a command passes these places when its range is split.
        let is_flushed = |(proposer, _): (Arc<Proposer>, u64)| {
            replicas.can_submit(tenant)
                && !replicas.rerouting().has_waiting(tenant)
                && !proposer.has_unfinished(Scope::Tenant(tenant))
        };
        if self.proposer_for(tenant, &[]).is_some_and(is_flushed) {
            return Ok(());
        }
        let empty = Submission::new(Bytes::new(), DiskUse::Frees);
        self.propose(tenant, &[], empty).await.map(drop)
    }

    /// Whether the queue of the tenant's shard has room to spare. A caller that can wait does so
    /// while it has none, so that its commands are not refused as [`ProposeError::Busy`].
    pub fn has_room(&self, tenant: TenantId) -> bool {
        let found = self.proposer_for(tenant, &[]);
        found.is_some_and(|(proposer, _)| proposer.has_room(Scope::Tenant(tenant)))
            && !self.0.replicas.rerouting().has_waiting(tenant)
    }

    /// Reads rows of a tenant for as long as needed, without blocking the caller's thread and in
    /// turns with other tenants. Calls `step` until it returns `Break` with the answer. Each step
    /// sees the current rows, and must call [`StepBudget::take_row`] for each row that it reads.
    /// Only for stores that keep all rows of a tenant in one shard.
    pub async fn walk<T: Send + 'static>(
        &self,
        tenant: TenantId,
        mut step: impl FnMut(&dyn Rows, &mut StepBudget) -> Result<ControlFlow<T>, RowError>
        + Send
        + 'static,
    ) -> Result<T, ReadError> {
        let store = self.clone();
        let walk = move |budget: &mut StepBudget| {
            // The range may have been split since the previous step.
            match store.read(tenant, |rows| step(rows, budget)) {
                Ok(ControlFlow::Continue(())) => ControlFlow::Continue(()),
                Ok(ControlFlow::Break(found)) => ControlFlow::Break(Ok(found)),
                Err(error) => ControlFlow::Break(Err(error)),
            }
        };
        let walked = self.walks().run(tenant, walk).await;
        walked.ok_or(ReadError::Closed)?
    }

    /// The rows of a tenant at one moment, with everything that was committed before the call. Only
    /// for stores that keep all rows of a tenant in one shard.
    pub async fn freeze(&self, tenant: TenantId) -> Result<Frozen, ReadError> {
        let shard = self.catch_up(tenant).await?;
        let view = shard.0.replica.state.view(View::new)?;
        if !view.covers(tenant.as_bytes()) {
            return Err(RowError::OutsideRange { shard: shard.id() }.into());
        }
        Ok(Frozen {
            tenant,
            view: Arc::new(view),
            walks: self.walks().clone(),
        })
    }

    /// Runs the long reads of all stores of this node.
    pub fn walks(&self) -> &Walks {
        &self.0.engine.walks
    }

    /// How full the disk of this node is. For a remote store: whether that of any leader is full.
    pub fn disk_state(&self) -> watch::Receiver<DiskState> {
        match self.0.replicas.remote() {
            Some(remote) => remote.disk.subscribe(),
            None => self.0.engine.setup.gauge.subscribe(),
        }
    }

    fn expect_replicas(&self) -> Result<(), ReadError> {
        match self.is_remote() {
            true => Err(ReadError::NoReplica),
            false => Ok(()),
        }
    }

    /// The proposer for the key `tenant · key_rest`, and the epoch in which its range has that key.
    fn proposer_for(&self, tenant: TenantId, key_rest: &[u8]) -> Option<(Arc<Proposer>, u64)> {
        if let Some(remote) = self.0.replicas.remote() {
            let (used, extent) = remote.find(tenant)?;
            return Some((used.proposer, extent.epoch));
        }
        let shard = self.find_shard(tenant, key_rest)?;
        Some((Arc::clone(&shard.0.replica.proposer), shard.0.epoch))
    }

    fn routes(&self) -> Arc<[Route<M>]> {
        let version = self.0.replicas.version();
        {
            let routes = self.0.routes.read();
            if routes.version == version {
                return Arc::clone(&routes.routes);
            }
        }
        let fresh = self.fresh_routes();
        let mut routes = self.0.routes.write();
        if let Some(first) = fresh.first() {
            routes.any = Some(first.shard.clone());
        }
        if routes.version < version {
            routes.version = version;
            routes.routes = Arc::clone(&fresh);
        }
        fresh
    }

    fn fresh_routes(&self) -> Arc<[Route<M>]> {
        let machines = self.0.machines.0.lock();
        let route = |replica: Arc<Replica>| {
            let machine = Arc::clone(machines.get(&replica.shard())?);
            let Extent { range, epoch, .. } = replica.state.group.extent();
            let engine = Arc::clone(&self.0.engine);
            let shard = Shard(Arc::new(ShardInner {
                replica,
                machine,
                epoch,
                engine,
            }));
            Some(Route { range, shard })
        };
        let replicas = self.0.replicas.all().into_iter();
        let mut routes: Vec<_> = replicas.filter_map(route).collect();
        routes.sort_by(|a, b| a.range.start().cmp(b.range.start()));
        routes.into()
    }
}

impl<M> Clone for Store<M> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

impl<M: StateMachine> fmt::Debug for Store<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.shards()).finish()
    }
}

/// One shard. Cheap to clone. Keeps its engine open.
pub struct Shard<M>(Arc<ShardInner<M>>);

struct ShardInner<M> {
    replica: Arc<Replica>,
    machine: Arc<M>,
    /// The epoch of the range when this handle was created. The handle is only valid for the keys
    /// that the shard had then.
    epoch: u64,
    #[expect(dead_code, reason = "keeps the engine alive")]
    engine: Arc<OpenEngine>,
}

impl<M: StateMachine> Shard<M> {
    /// The id of the shard.
    pub fn id(&self) -> ShardId {
        self.0.replica.shard()
    }

    /// The state machine, to read what it keeps in memory.
    pub fn machine(&self) -> &M {
        &self.0.machine
    }

    /// The node that leads the shard, as far as this node knows.
    pub fn leader(&self) -> Option<NodeId> {
        self.0.replica.raft.leader()
    }

    /// The members of the group, as far as this node knows.
    pub fn members(&self) -> Members {
        self.0.replica.members()
    }

    /// Adds a node as a learner: it receives the state and the log but does not vote. Only on the
    /// leader.
    pub async fn add_learner(&self, node: NodeId) -> Result<(), ChangeError> {
        self.0.replica.add_learner(node).await
    }

    /// Makes a learner a voter. Fails with [`ChangeError::NotCaughtUp`] if the learner does not
    /// have everything that was committed. Returns when the old and the new voters have agreed.
    /// Only on the leader.
    pub async fn promote(&self, node: NodeId) -> Result<(), ChangeError> {
        self.0.replica.promote(node).await
    }

    /// Removes a voter or learner, and tells the node to delete its replica. Only on the leader,
    /// which cannot remove itself. Continues in the background if the caller drops the future.
    pub async fn remove(&self, node: NodeId) -> Result<(), ChangeError> {
        let replica = Arc::clone(&self.0.replica);
        RunToCompletion::new(async move { replica.remove(node).await }).await
    }

    /// Transfers leadership to a voter that has the whole log. Only on the leader.
    pub async fn transfer_leader(&self, to: NodeId) -> Result<(), ChangeError> {
        self.0.replica.transfer_leader(to).await
    }

    /// Splits the range at a key. A new shard on the same nodes gets this key and all later ones;
    /// no data is moved. Only on the leader. Older handles of the shard then return
    /// [`ProposeError::RangeMoved`].
    pub async fn split(&self, at: &[u8]) -> Result<ShardId, ChangeError> {
        self.0.replica.split_at(at).await
    }

    /// Splits the range near the middle of its bytes, if it has more than `bytes` and the state
    /// machine allows a split there. Only on the leader. Reads the whole range, without blocking
    /// the caller's thread.
    pub async fn split_if_larger(&self, bytes: u64) -> Result<Option<ShardId>, ChangeError> {
        self.0.replica.split_if_larger(bytes).await
    }

    /// Queues a command. Commands of one scope are applied in the order of the calls. The command
    /// is accepted or refused at once; the future returns its answer.
    pub fn submit(
        &self,
        scope: Scope,
        command: impl Into<Submission>,
    ) -> Result<Proposal, ProposeError> {
        let proposer = &self.0.replica.proposer;
        proposer.submit(self.0.epoch, scope, &command.into())
    }

    /// Submits a command, and returns when it is durable and applied.
    pub async fn propose(
        &self,
        scope: Scope,
        command: impl Into<Submission>,
    ) -> Result<Bytes, ProposeError> {
        self.submit(scope, command)?.await
    }

    /// The state of this node's replica. It may be out of date.
    pub fn status(&self) -> ShardStatus {
        self.0.replica.status()
    }

    /// Checksums of the log entries `from..=upto` that are on this node's disk, at most 4,096. Each
    /// entry is verified. Does not block the caller's thread.
    pub async fn log_checksums(&self, from: u64, upto: u64) -> Result<Vec<LogChecksum>, ReadError> {
        self.0.replica.log_checksums(from, upto).await
    }

    /// A digest of what this node has applied, which may be out of date; `None` if it has applied
    /// nothing. Reads the whole range, without blocking the caller's thread.
    pub async fn digest(&self) -> Result<Option<StateDigest>, ReadError> {
        self.0.replica.digest().await
    }

    /// Reads what this node has applied. The rows may be out of date, so do not use them for
    /// decisions that must hold in the whole cluster. Runs on the caller's thread: do not run long
    /// scans on a thread of the async runtime.
    pub fn read<R>(
        &self,
        read: impl FnOnce(&dyn Rows) -> Result<R, RowError>,
    ) -> Result<R, ReadError> {
        self.0.replica.read(read)
    }

    /// Runs a long read without blocking the caller's thread. Returns `None` if it panicked.
    pub async fn run_blocking<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Option<T> {
        self.0.replica.link.node_link.workers.run(work).await
    }

    /// Reads everything that was committed before the call: confirms the leader (read index), waits
    /// until this node has applied it, then reads.
    pub async fn read_linearizable<R>(
        &self,
        read: impl FnOnce(&dyn Rows) -> Result<R, RowError>,
    ) -> Result<R, ReadError> {
        self.0.replica.confirm().await?;
        self.0.replica.read(read)
    }

    #[cfg(test)]
    pub(crate) fn replica(&self) -> &Replica {
        &self.0.replica
    }
}

impl<M> Clone for Shard<M> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

impl<M> fmt::Debug for Shard<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "shard {}", self.0.replica.shard())
    }
}

/// Whether `start <= tenant · rest`, without joining the two parts.
fn is_at_or_before(start: &[u8], tenant: &[u8], rest: &[u8]) -> bool {
    start.iter().le(tenant.iter().chain(rest))
}
