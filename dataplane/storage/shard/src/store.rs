//! A store on this node: where its shards are, and how commands reach them. `read` has the ways to read it, and `ranges`
//! what concerns a whole range.

pub(crate) mod handle;
mod ranges;
mod read;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::{Mutex, RwLock};
use tessera_tenancy::TenantId;
use tokio::sync::watch;

use self::handle::{Shard, ShardInner};
use crate::commands::payers::Payers;
use crate::commands::proposal::{Proposal, Responder};
use crate::error::ProposeError;
use crate::machine::interests::{Interest, Interests, Subject};
use crate::machine::notices::Watcher;
use crate::machine::{Scope, StateMachine};
use crate::options::level::KnownLevel;
use crate::proposer::Proposer;
use crate::range::{KeyRange, ShardId, StoreKind};
use crate::remote::RemoteStore;
use crate::replica::Replica;
use crate::replica::status::RangeStatus;
use crate::running::open_engine::OpenEngine;
use crate::running::open_store::MakeMachine;
use crate::running::replicas::Replicas;

use crate::commands::submission::{DiskUse, Submission};
use crate::disk::space::DiskState;
use crate::layout::{Layout, PlacementGroups};
use crate::runtime::walks::Walks;
use crate::state::Extent;

pub use read::SteppedRead;

/// One store on this node: its replicas, and in a cluster the way to [all ranges](Self::is_remote). Cheap to clone.
/// Keeps its engine open.
pub struct Store<M>(Arc<Inner<M>>);

struct Inner<M> {
    kind: StoreKind,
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
        kind: StoreKind,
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
            kind,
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
    #[expect(
        clippy::expect_used,
        reason = "callers know that this node has had a replica"
    )]
    pub fn shard_for(&self, tenant: TenantId, key_rest: &[u8]) -> Shard<M> {
        self.any_shard_for(tenant, key_rest)
            .expect("this node has had a replica of the store")
    }

    /// The same. `None`: this node has never had a replica.
    fn any_shard_for(&self, tenant: TenantId, key_rest: &[u8]) -> Option<Shard<M>> {
        let routes = self.routes();
        let tenant = tenant.as_bytes().as_slice();
        let after =
            routes.partition_point(|route| is_at_or_before(route.range.start(), tenant, key_rest));
        match routes.get(after.saturating_sub(1)) {
            Some(route) => Some(route.shard.clone()),
            None => self.0.routes.read().any.clone(),
        }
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

    /// Which store it is.
    pub fn kind(&self) -> StoreKind {
        self.0.kind
    }

    /// Whether this node has no replica of the store at the moment.
    pub fn has_no_replicas(&self) -> bool {
        self.0.replicas.count() == 0
    }

    /// Whether this node reads with queries, and learns of commits by notices. Every node of a cluster does so for all tenants,
    /// also where its own replica can answer.
    #[inline]
    pub fn is_remote(&self) -> bool {
        self.0.replicas.gateway().is_some()
    }

    /// Gives the notices of a [remote](Self::is_remote) store to the watcher. The first call counts.
    pub fn watch_with(&self, watcher: Arc<dyn Watcher>) {
        if let Some(remote) = self.remote() {
            remote.watch_with(watcher);
        }
    }

    /// Asks for the notices [about](crate::NewNotices::add_about) a subject. They are sure to come only after
    /// [`until_in_force`](Self::until_in_force).
    pub fn declare_interest(&self, subject: Subject) -> Interest {
        match self.remote() {
            Some(remote) => remote.interests.declare(subject),
            None => Arc::<Interests>::default().declare(subject),
        }
    }

    /// Returns when the watch of a tenant or a partition has this interest. From then on, each commit is either shown by
    /// new queries, or its notices about the subject reach the watcher. This waits for as long as the range is not known.
    pub async fn until_in_force(&self, tenant: TenantId, interest: &Interest) {
        if let Some(remote) = self.remote() {
            remote.until_in_force(tenant.as_bytes(), interest).await;
        }
    }

    /// Where commands go.
    #[inline]
    fn for_commands(&self) -> &Replicas {
        self.0.replicas.for_commands()
    }

    #[inline]
    fn remote(&self) -> Option<&Arc<RemoteStore>> {
        self.for_commands().remote()
    }

    /// The groups whose ranges this node knows. The replicas that it should have of them must have caught up since its start.
    pub fn ready_groups(&self, layout: &Layout) -> PlacementGroups {
        let replicas = Vec::from_iter(
            self.shards()
                .map(|shard| RangeStatus::from(&shard.status())),
        );
        let caught_up = layout.groups_ready_in(&replicas);
        let Some(remote) = self.remote() else {
            return caught_up;
        };
        let own = layout.placement(self.0.engine.setup.options.node);
        let own = own.filter(|own| own.keeps(self.0.kind));
        let unwanted =
            layout.groups_where(|group| own.is_none_or(|own| !layout.should_have(own, group)));
        PlacementGroups::of_slots(remote.known_slots()) & (caught_up | unwanted)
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
        let replicas = self.for_commands();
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

    /// Says that the caller has new work for a command of the tenant. Returns whether that command would wait for the next batch
    /// of its shard. Then the caller may [defer](Self::defer_submit) it, and add more work meanwhile.
    ///
    /// Only for stores that keep all rows of a tenant in one shard. The work of a spread tenant is never deferred.
    pub fn announce_command(&self, tenant: TenantId) -> bool {
        let announce = |(proposer, _): (Arc<Proposer>, u64)| proposer.announce_command();
        !tenant.is_spread() && self.proposer_for(tenant, &[]).is_some_and(announce)
    }

    /// Calls `submit` just before the tenant's shard forms its next batch, or at once if commands do not wait for that.
    ///
    /// `submit` may run on a thread of the engine, so it must be short. It must not keep the store open. A caller has at most
    /// one for each tenant at a time.
    pub fn defer_submit(&self, tenant: TenantId, submit: impl FnOnce() + Send + 'static) {
        match self.proposer_for(tenant, &[]) {
            Some((proposer, _)) => proposer.defer_submit(Box::new(submit)),
            None => submit(),
        }
    }

    /// Returns when each command that was submitted for the tenant before the call is applied, or
    /// never will be. That includes commands whose callers were told that the shard does not answer.
    ///
    /// If there may be such commands, an empty one is sent behind them. The state machine must answer
    /// it without a change. Only for stores that keep all rows of a tenant in one shard.
    pub async fn flush(&self, tenant: TenantId) -> Result<(), ProposeError> {
        let replicas = self.for_commands();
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
        if tenant.is_spread() && self.0.kind.has_partitions() {
            return self.for_commands().all_have_room(tenant);
        }
        let found = self.proposer_for(tenant, &[]);
        found.is_some_and(|(proposer, _)| proposer.has_room(Scope::Tenant(tenant)))
            && !self.for_commands().rerouting().has_waiting(tenant)
    }

    /// Whether commands of the tenant are about to fail, or have just failed. A caller that needs its commands in order
    /// then waits for the outcome of earlier ones before it submits more.
    #[inline]
    pub fn is_failing(&self, tenant: TenantId) -> bool {
        self.for_commands().rerouting().failing.has(tenant)
    }

    /// Finds the payers of tenants, for all stores of this node.
    pub fn payers(&self) -> &Payers {
        &self.0.engine.setup.payers
    }

    /// Runs the long reads of all stores of this node.
    pub fn walks(&self) -> &Walks {
        &self.0.engine.walks
    }

    /// Runs long work that belongs to no tenant, without blocking the caller's thread. Returns `None` if it panicked.
    pub async fn run_blocking<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Option<T> {
        self.0.engine.setup.link.workers.run(work).await
    }

    /// How full the disk of this node is. For a remote store: whether that of any leader is full.
    pub fn disk_state(&self) -> watch::Receiver<DiskState> {
        match self.remote() {
            Some(remote) => remote.disk.subscribe(),
            None => self.0.engine.setup.gauge.subscribe(),
        }
    }

    /// The proposer for the key `tenant · key_rest`, and the epoch in which its range has that key.
    fn proposer_for(&self, tenant: TenantId, key_rest: &[u8]) -> Option<(Arc<Proposer>, u64)> {
        if let Some(remote) = self.remote() {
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

/// Whether `start <= tenant · rest`, without joining the two parts.
fn is_at_or_before(start: &[u8], tenant: &[u8], rest: &[u8]) -> bool {
    start.iter().le(tenant.iter().chain(rest))
}
