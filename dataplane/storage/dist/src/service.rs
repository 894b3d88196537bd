//! The service that a node calls: opens the store, adds and removes routes, and gives readers the
//! routes of a tenant. `sessions`, `leases` and `fences` have the node sessions, and `remote` what only a node of a
//! cluster does.

mod fences;
mod lease_length;
mod leases;
mod remote;
mod sessions;

use std::ops::ControlFlow;
use std::sync::Arc;

use tessera_mqtt::FilterSpec;
use tessera_shard::{
    ChangeError, Engine, KEY_BYTES_MAX, Layout, OpenError, Payers, PlacementGroups, ProposeError,
    ReadError, RowError, ShardId, ShardStatus, StepBudget, Store, StoreKind, Submission, Walks,
};
use tessera_store_base::OwnerEpoch;
use tessera_store_base::fences::{Fences, StampedProposal};
use tessera_tenancy::{Incarnation, NodeId, TenantId};

use crate::apply::Routes;
use crate::command::{Command, ROWS_PER_COMMAND_MAX, Refusal, Reply, RouteName};
use crate::keys::{DecodeError, Identity, route_key};
use crate::mirror::Mirror;
use crate::nodes::Generation;
use crate::own_sessions::OwnSessions;
use crate::route::{Receiver, RouteOptions};
use crate::tries::{Memory, TenantRoutes};

use leases::Leases;
pub use leases::{RENEW_EVERY, Renewal, RenewalOutcome};
use remote::Remote;

/// Bytes of routes in one command, so that long filters do not delay other commands.
const ROUTE_BYTES_MAX: usize = 256 * 1024;

/// Which subscribers get the messages of which filter. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Dist {
    pub(crate) store: Store<Routes>,
    fences: Fences,
    node: NodeId,
    /// This life of its process: larger at each start.
    incarnation: Incarnation,
    own: Arc<OwnSessions>,
    /// Grows with each change of node sessions in any shard.
    generation: Arc<Generation>,
    /// The tries of the tenants in use.
    memory: Arc<Memory>,
    /// `None`: this node is alone, and nobody ends its session.
    leases: Option<Arc<Leases>>,
    /// The same.
    remote: Option<Arc<Remote>>,
}

/// Why the store could not be opened.
#[derive(Debug, thiserror::Error)]
pub enum DistOpenError {
    /// The store could not be opened.
    #[error(transparent)]
    Store(#[from] OpenError),
    /// This node's session could not be opened, or its former ones could not be ended.
    #[error("node session: {0}")]
    NodeSession(#[from] EnterError),
}

/// Why this node has no session yet.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum EnterError {
    /// The session could not be opened, or the former ones could not be ended.
    #[error(transparent)]
    Open(#[from] RouteError),
    /// The session is open, but this node has not applied yet what was committed before.
    #[error("this node has not applied yet what the other nodes know: {0}")]
    Behind(#[from] ReadError),
    /// The session is open, but the routes in use are still those of the session before.
    #[error("this node has not read the routes again yet: {0}")]
    Outdated(#[from] LoadError),
}

/// Why a route was not added or removed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RouteError {
    /// The shard did not answer. If it accepted the command, the change may still happen.
    #[error(transparent)]
    Propose(#[from] ProposeError),
    /// The shard refused. Nothing has changed.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// The shard's answer does not belong to this command.
    #[error("the shard's answer does not belong to this command")]
    UnexpectedReply,
}

/// Why the routes of a tenant could not be read.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum LoadError {
    /// The shard could not be read.
    #[error(transparent)]
    Read(#[from] ReadError),
    /// The shard has not agreed to tell this node of changes.
    #[error(transparent)]
    Watch(#[from] RouteError),
    /// The process is shutting down.
    #[error("the runtime is shutting down")]
    Stopped,
}

impl Dist {
    /// Opens the store. `ranges` (1 to 256) is how many key ranges a new store of a node that is alone
    /// begins with; several nodes have those that [`Engine::init_store`] made.
    ///
    /// A node that is alone has its session when this returns (see [`enter`](Self::enter)). For one of
    /// several, see [`shards_to_enter`](Self::shards_to_enter).
    pub async fn open(engine: &Engine, ranges: usize) -> Result<Self, DistOpenError> {
        let (generation, memory) = (Arc::<Generation>::default(), Arc::<Memory>::default());
        let remote = engine
            .transport()
            .map(|_| Arc::new(Remote::new(&generation, &memory)));
        // In a cluster, notices keep the tries current, and the replicas have none.
        let of_replicas = match remote {
            Some(_) => Default::default(),
            None => (Arc::clone(&generation), Arc::clone(&memory)),
        };
        let make = move |_shard| Routes::new(of_replicas.clone());
        let store = engine
            .open_or_join_store(StoreKind::Dist, ranges, make)
            .await?;
        let dist = Self {
            fences: Fences::new(store.clone()),
            store,
            node: engine.node(),
            incarnation: engine.incarnation(),
            own: Arc::default(),
            generation,
            memory,
            leases: engine.transport().map(|_| Arc::default()),
            remote,
        };
        match &dist.remote {
            Some(remote) => dist.store.watch_with(Arc::<Mirror>::clone(&remote.mirror)),
            None => dist.enter().await?,
        }
        Ok(dist)
    }

    /// This node.
    pub const fn node(&self) -> NodeId {
        self.node
    }

    /// See [`Store::is_remote`].
    pub const fn is_remote(&self) -> bool {
        self.remote.is_some()
    }

    /// Returns when this node shows everything that was committed for the tenant before the call. The result is a log index
    /// with which other nodes can [catch up as far](Self::catch_up_to).
    pub async fn catch_up(&self, tenant: TenantId) -> Result<u64, LoadError> {
        let index = self.store.catch_up_for_index(tenant).await?;
        self.reload_if_outdated(tenant).await.map(|()| index)
    }

    /// Returns when this node shows the tenant's log up to an index.
    pub async fn catch_up_to(&self, tenant: TenantId, index: u64) -> Result<(), LoadError> {
        self.store.catch_up_to(tenant, index).await?;
        self.reload_if_outdated(tenant).await
    }

    /// The node that leads the shard of a tenant, as far as this node knows.
    pub fn leader(&self, tenant: TenantId) -> Option<NodeId> {
        self.store.leader(tenant)
    }

    /// The routes of a tenant. If they are not in memory, they are read first: O(routes), on
    /// another thread, in turns with other tenants, and once for all callers. As long as anybody
    /// holds the result, it stays in memory and shows every change.
    pub async fn tenant(&self, tenant: TenantId) -> Result<Arc<TenantRoutes>, LoadError> {
        let routes = self.memory.tenant(tenant);
        if self.is_remote() {
            Box::pin(self.load_pages(&routes)).await?;
        } else if !routes.is_loaded() {
            load_once(&self.store, &routes).await?;
        }
        Ok(routes)
    }

    /// Adds routes to a receiver, or replaces their options. Repeating it changes nothing. It is
    /// one command, or a few if one would touch too many rows. The commands are in line when this
    /// returns, before the future is polled, in the order of the calls for one tenant. When the
    /// future is done, the routes are on disk and in every later snapshot on this node.
    ///
    /// A route that a later owner of the receiver's session has set is not changed, and this is no
    /// error. If the shard refuses, no route of that command is added.
    pub fn add_routes(
        &self,
        tenant: TenantId,
        receiver: &Receiver,
        routes: &[(&FilterSpec, RouteOptions)],
        owner: OwnerEpoch,
    ) -> impl Future<Output = Result<(), RouteError>> + Send + use<> {
        let routes = routes.iter();
        let routes = routes.map(|(filter, options)| (RouteName::new(filter, receiver), *options));
        let cuts = cut(routes.collect(), |(route, _)| route).into_iter();
        let commands = cuts.map(|routes| Command::AddRoutes { routes, owner });
        self.change_routes(tenant, owner, &commands.collect::<Vec<_>>())
    }

    /// Removes one route, whoever has set it: see [`remove_routes`](Self::remove_routes).
    pub fn remove_route(
        &self,
        tenant: TenantId,
        filter: &FilterSpec,
        receiver: &Receiver,
    ) -> impl Future<Output = Result<(), RouteError>> + Send + use<> {
        let filters = std::slice::from_ref(filter);
        self.remove_routes(tenant, receiver, filters, OwnerEpoch::LAST)
    }

    /// Removes routes to a receiver. It is no error if they do not exist. Otherwise like
    /// [`add_routes`](Self::add_routes).
    pub fn remove_routes(
        &self,
        tenant: TenantId,
        receiver: &Receiver,
        filters: &[FilterSpec],
        owner: OwnerEpoch,
    ) -> impl Future<Output = Result<(), RouteError>> + Send + use<> {
        let routes = filters.iter();
        let routes = routes.map(|filter| RouteName::new(filter, receiver));
        let cuts = cut(routes.collect(), |route| route).into_iter();
        let commands = cuts.map(|routes| Command::RemoveRoutes { routes, owner });
        self.change_routes(tenant, owner, &commands.collect::<Vec<_>>())
    }

    /// Whether this route can be stored. If filter and client identifier are very long, its key is
    /// too long.
    pub fn can_have(&self, filter: &FilterSpec, receiver: &Receiver) -> bool {
        let identity = Identity::new(filter, receiver);
        route_key(TenantId::from_bytes([0; 16]), identity.as_bytes()).len() <= KEY_BYTES_MAX
    }

    /// Whether this node has a replica of the tenant's routes.
    pub fn has(&self, tenant: TenantId) -> bool {
        self.store.has(tenant)
    }

    /// The state of this node's replicas, in key order.
    pub fn shards(&self) -> Vec<ShardStatus> {
        self.store.shards().map(|shard| shard.status()).collect()
    }

    /// Splits a shard: the new shard has this tenant and those after it. Only on the node that
    /// leads the tenant's shard.
    pub async fn split_before(&self, tenant: TenantId) -> Result<ShardId, ChangeError> {
        let shard = self.store.shard_for(tenant, &[]);
        shard.split(tenant.as_bytes()).await
    }

    /// Removes tries from memory that nobody holds: empty ones, and those that nobody has asked for
    /// since the last call. They are read again when they are needed. Call it regularly. It costs
    /// O(tenants in memory); the memory is freed on another thread.
    pub async fn evict_idle(&self) {
        if self
            .remote
            .as_ref()
            .is_some_and(|remote| !remote.begin_eviction())
        {
            return;
        }
        let evicted = self.memory.evict_idle();
        if self.is_remote() {
            evicted.iter().for_each(|routes| self.unwatch(routes));
        }
        if !evicted.is_empty() {
            // `None`: the process is shutting down.
            let freeing = self.store.run_blocking(move || drop(evicted));
            freeing.await.unwrap_or_default();
        }
    }

    /// See [`Store::ready_groups`].
    pub fn ready_groups(&self, layout: &Layout) -> PlacementGroups {
        self.store.ready_groups(layout)
    }

    /// See [`Store::payers`].
    pub fn payers(&self) -> &Payers {
        self.store.payers()
    }

    /// Runs the long reads of this node.
    pub fn walks(&self) -> &Walks {
        self.store.walks()
    }

    /// How many tenants have their routes in memory.
    pub fn tenants_loaded(&self) -> usize {
        self.memory.len()
    }

    fn change_routes(
        &self,
        tenant: TenantId,
        owner: OwnerEpoch,
        commands: &[Command],
    ) -> impl Future<Output = Result<(), RouteError>> + Send + use<> {
        // Only a connection's changes must not come late. A transient route names its node session itself.
        let is_of_connection = ![OwnerEpoch::NONE, OwnerEpoch::LAST].contains(&owner);
        let submit = |command| match is_of_connection {
            true => self.fences.submit(tenant, Submission::from(command)),
            false => self
                .store
                .submit(tenant, Vec::new(), Submission::from(command))
                .into(),
        };
        all_done(commands.iter().map(submit).collect())
    }
}

/// Reads the rows on another thread, unless another caller has done it meanwhile.
async fn load_once(store: &Store<Routes>, routes: &Arc<TenantRoutes>) -> Result<(), LoadError> {
    let _turn = routes.turn_to_load().await;
    if routes.is_loaded() {
        return Ok(());
    }
    let (tenant, walks) = (routes.tenant(), store.walks());
    let (store, routes) = (store.clone(), Arc::clone(routes));
    let step = move |_: &mut StepBudget| match load_step(&store, &routes) {
        Ok(false) => ControlFlow::Continue(()),
        Ok(true) => ControlFlow::Break(Ok(())),
        Err(error) => ControlFlow::Break(Err(error)),
    };
    let loaded = walks.run(tenant, step).await;
    Ok(loaded.ok_or(LoadError::Stopped)??)
}

/// Reads some rows from the shard that has the tenant now. `true`: all rows are read.
fn load_step(store: &Store<Routes>, routes: &TenantRoutes) -> Result<bool, ReadError> {
    let shard = store.shard_for(routes.tenant(), &[]);
    let of = shard.id();
    let tries = shard.machine().tries();
    tries.load_step(routes, |from, until, visit| {
        shard.read(|rows| {
            if rows.covers(from) {
                rows.scan(from, until, visit)
            } else {
                Err(RowError::OutsideRange { shard: of })
            }
        })
    })
}

/// Splits routes so that each part fits into one command.
fn cut<T>(routes: Vec<T>, name: impl Fn(&T) -> &RouteName) -> Vec<Vec<T>> {
    let mut cuts: Vec<Vec<T>> = Vec::new();
    let (mut rows, mut bytes) = (0, 0);
    for route in routes {
        let (own_rows, own_bytes) = (name(&route).rows(), name(&route).identity.as_bytes().len());
        rows += own_rows;
        bytes += own_bytes;
        match cuts.last_mut() {
            Some(cut) if rows <= ROWS_PER_COMMAND_MAX && bytes <= ROUTE_BYTES_MAX => {
                cut.push(route);
            }
            Some(_) | None => {
                cuts.push(vec![route]);
                (rows, bytes) = (own_rows, own_bytes);
            }
        }
    }
    cuts
}

async fn all_done(submitted: Vec<StampedProposal>) -> Result<(), RouteError> {
    for proposal in submitted {
        done(&proposal.await?)?;
    }
    Ok(())
}

/// Whether the shard did what the command asked.
fn done(answer: &[u8]) -> Result<(), RouteError> {
    match read_reply(answer)? {
        Reply::Done => Ok(()),
        Reply::Opened { .. } | Reply::Removed { .. } | Reply::Refused(_) => {
            Err(RouteError::UnexpectedReply)
        }
    }
}

fn read_reply(answer: &[u8]) -> Result<Reply, RouteError> {
    match Reply::decode(answer).map_err(|DecodeError(_)| RouteError::UnexpectedReply)? {
        Reply::Refused(refusal) => Err(refusal.into()),
        reply @ (Reply::Done | Reply::Opened { .. } | Reply::Removed { .. }) => Ok(reply),
    }
}
