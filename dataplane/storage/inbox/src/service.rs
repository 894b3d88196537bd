//! The service that a node calls.

mod abandoned;
mod acknowledge;
mod attach;
mod backup;
mod clients;
mod detach;
mod ended;
mod erase;
mod event_log;
mod handover;
mod insert;
mod integrations;
mod lock_out;
mod owner;
mod qos2_publishes;
mod queues;
mod remote;
mod shares;
mod subscriptions;
mod survey;
mod takeover;
mod tenant_facts;
mod upkeep;
mod wills;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use futures_util::future::try_join_all;
use parking_lot::Mutex;
use tessera_mqtt::{ClientId, Message};
use tessera_shard::{
    ChangeError, DiskState, Engine, Freshness, Layout, OpenError, PlacementGroups, Proposal,
    ProposeError, Query, ReadError, RowError, Rows, Shard, ShardId, ShardStatus, Store, StoreKind,
};
use tessera_store_base::fences::Fences;
use tessera_store_base::payloads::Payloads;
use tessera_store_base::{DueTenants, PartitionFigures, RecentRows, SessionIncarnation};
use tessera_tenancy::{ClusterLevel, PrincipalId, TenantId};
use tokio::sync::watch;

use crate::apply::Machine;
use crate::attached::SessionRef;
use crate::client_lock::ClientLocks;
use crate::command::{Command, PUT_PART_PREFIX};
use crate::directories::Directories;
use crate::incidents::{IncidentReport, Incidents};
use crate::keys::Row;
use crate::owners::{Owners, SessionKey};
use crate::query;
use crate::registration::{Nodes, Registration};
use crate::reply::Reply;
use crate::returns::Returns;
use crate::rows::SessionRow;
use crate::session::{LiveGrant, TenantFigures};
use crate::shared_members::SharedMembers;
use crate::tenant_bounds::TenantBounds;

use abandoned::Unreported;
use acknowledge::DelayedAcks;
use remote::NoticeHandler;
use upkeep::Round;

pub use backup::Backups;
pub use clients::Clients;
pub use ended::EndedSessions;
pub use event_log::{EventLogs, PendingDisconnect};
pub use integrations::Integrations;
pub use lock_out::LockOuts;
pub use queues::{Discarded, Dropped, Queues, Unpromised};
pub use shares::Shares;
pub use tenant_facts::TenantFacts;
pub use upkeep::Upkeep;
pub use wills::Wills;

/// How old the principal of a session may be on a node without a replica. It changes only with a new session.
const PRINCIPAL_AGE_MAX: Duration = Duration::from_secs(5);

/// What happened to a message that is not queued.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LiveOutcome {
    /// The connection got the message.
    Delivered,
    /// The client is not connected. QoS 0 messages are not kept.
    Offline,
    /// The client has another session now: remove the route.
    NoSubscription,
}

/// The sessions of clients: their owners, their subscriptions and their queues. Each further subject has a view of its own,
/// such as [`wills`](Self::wills). Cheap to clone.
#[derive(Clone)]
pub struct Inbox {
    inner: Arc<Inner>,
}

struct Inner {
    store: Store<Machine>,
    fences: Fences,
    recent: RecentRows<Machine>,
    figures: PartitionFigures<Machine, TenantFigures>,
    directories: Arc<Directories>,
    payloads: Payloads<Machine>,
    bounds_of: OnceLock<Box<dyn Fn(TenantId) -> TenantBounds + Send + Sync>>,
    incidents: Arc<Incidents>,
    owners: Arc<Owners>,
    /// Members of shared subscriptions that are connected here.
    shared_members: Arc<SharedMembers>,
    client_locks: ClientLocks,
    delayed_acks: DelayedAcks,
    transient_epoch: AtomicU64,
    unreported: Unreported,
    /// Tenants with sessions that expire.
    due: Arc<DueTenants>,
    /// Tenants with wills that wait for their time.
    wills_due: Arc<DueTenants>,
    returns: Arc<Returns>,
    /// Tenants with ended sessions that still have rows.
    ended: Arc<DueTenants>,
    /// Tenants whose event logs may need work.
    logs_due: Arc<DueTenants>,
    /// Tenants that this node leads, and whose integrations may have been deleted.
    integrations_due: DueTenants,
    /// A full scan of the rows is needed: memory does not know all that expires, or all abandoned
    /// sessions.
    full_scan_due: Arc<AtomicBool>,
    round: tokio::sync::Mutex<Round>,
    /// The other nodes; `None` if this one is alone.
    nodes: Option<Arc<dyn Nodes>>,
    /// Clients that are attaching here now and have meanwhile attached to another node, with the
    /// number of that registration.
    taken_elsewhere: Mutex<BTreeMap<SessionKey, Registration>>,
}

impl Inbox {
    /// Opens the store. `ranges` is how many key ranges a new store of a node that is alone begins
    /// with, cut evenly by the first byte of the tenant; on return it leads them all. Several nodes have
    /// the ranges that [`Engine::init_store`] made, and every connection registers there, transient ones
    /// too.
    ///
    /// `nodes` is how it asks about the other nodes: `Some` if the engine has a
    /// [transport](Engine::transport).
    pub async fn open(
        engine: &Engine,
        ranges: usize,
        nodes: Option<Arc<dyn Nodes>>,
    ) -> Result<Self, OpenError> {
        debug_assert_eq!(nodes.is_some(), engine.transport().is_some());
        let memory = Memory {
            incidents: Arc::new(Incidents::since(engine.time_ms())),
            ..Memory::default()
        };
        let store = engine.open_or_join_store(
            StoreKind::Inbox,
            ranges,
            memory.maker(engine, nodes.is_some()),
        );
        Ok(Self::new(engine, store.await?, memory, nodes))
    }

    fn new(
        engine: &Engine,
        store: Store<Machine>,
        memory: Memory,
        nodes: Option<Arc<dyn Nodes>>,
    ) -> Self {
        // Clients that were online when the last process ended are offline now.
        memory.full_scan_due.store(true, Ordering::Release);
        store.watch_with(Arc::new(NoticeHandler::new(&memory)));
        let inner = Inner {
            payloads: Payloads::new(engine, store.clone(), PUT_PART_PREFIX),
            fences: Fences::new(store.clone()),
            recent: RecentRows::new(store.clone()),
            figures: PartitionFigures::new(store.clone()),
            directories: memory.directories,
            store,
            bounds_of: OnceLock::new(),
            incidents: memory.incidents,
            owners: memory.owners,
            shared_members: memory.shared_members,
            client_locks: ClientLocks::default(),
            delayed_acks: DelayedAcks::new(),
            transient_epoch: AtomicU64::new(1),
            unreported: Unreported::new(Arc::clone(&memory.full_scan_due)),
            due: memory.due,
            wills_due: memory.wills_due,
            returns: memory.returns,
            ended: memory.ended,
            logs_due: memory.logs_due,
            integrations_due: DueTenants::default(),
            full_scan_due: memory.full_scan_due,
            round: tokio::sync::Mutex::default(),
            nodes,
            taken_elsewhere: Mutex::default(),
        };
        Self {
            inner: Arc::new(inner),
        }
    }

    /// The event logs of tenants.
    pub fn event_log(&self) -> EventLogs<'_> {
        EventLogs { inbox: self }
    }

    /// The sessions of tenants on their way into a backup, or out of one.
    pub fn backups(&self) -> Backups<'_> {
        Backups { inbox: self }
    }

    /// The clients with stored sessions, whoever owns these.
    pub fn clients(&self) -> Clients<'_> {
        Clients { inbox: self }
    }

    /// The queues of sessions and shared subscriptions, seen from outside.
    pub fn queues(&self) -> Queues<'_> {
        Queues { inbox: self }
    }

    /// The shared subscriptions of stored sessions.
    pub fn shares(&self) -> Shares<'_> {
        Shares { inbox: self }
    }

    /// The stored wills of clients.
    pub fn wills(&self) -> Wills<'_> {
        Wills { inbox: self }
    }

    /// The sessions that have ended and still have rows.
    pub fn ended(&self) -> EndedSessions<'_> {
        EndedSessions { inbox: self }
    }

    /// The sessions and queues of integrations.
    pub fn integrations(&self) -> Integrations<'_> {
        Integrations { inbox: self }
    }

    /// The tenants whose devices cannot connect.
    pub fn lock_outs(&self) -> LockOuts<'_> {
        LockOuts { inbox: self }
    }

    /// The background work that ends sessions and sets them offline.
    pub fn upkeep(&self) -> Upkeep<'_> {
        Upkeep { inbox: self }
    }

    /// Whether this node has a replica of the tenant's sessions.
    pub fn has(&self, tenant: TenantId) -> bool {
        self.inner.store.has(tenant)
    }

    /// See [`Store::ready_groups`].
    pub fn ready_groups(&self, layout: &Layout) -> PlacementGroups {
        self.inner.store.ready_groups(layout)
    }

    /// Whether this node can queue more messages of the tenant without the risk that they are refused.
    pub fn accepts_more(&self, tenant: TenantId) -> bool {
        !self.is_renewing_figures(tenant) && self.inner.store.has_room(tenant)
    }

    /// Whether so many commands wait for the tenant's shard that only a caller who could wait should add more.
    pub fn is_congested(&self, tenant: TenantId) -> bool {
        !self.inner.store.has_room(tenant)
    }

    /// Call it before a bounded command that does not wait until [`accepts_more`](Self::accepts_more). It takes half a second at most.
    pub async fn renew_outdated_figures(&self, tenant: TenantId) {
        if self.is_renewing_figures(tenant) {
            self.inner.figures.until_recent(tenant).await;
        }
    }

    fn is_renewing_figures(&self, tenant: TenantId) -> bool {
        tenant.is_spread()
            && self.bounds_of(tenant).is_some()
            && self.inner.figures.is_renewing(tenant)
    }

    /// See [`Store::is_failing`].
    #[inline]
    pub fn is_failing(&self, tenant: TenantId) -> bool {
        self.inner.store.is_failing(tenant)
    }

    /// Whether backlogs overflow like other queues, and messages can be [discarded](Queues::discard).
    pub fn has_level_7(&self) -> bool {
        self.inner
            .store
            .level()
            .allows(ClusterLevel::KEEPS_ACKNOWLEDGED)
    }

    /// The fences of this store.
    pub fn fences(&self) -> &Fences {
        &self.inner.fences
    }

    /// Says where the limits of tenants are found. Until then they have none. The first call counts.
    pub fn limit_by(&self, bounds_of: impl Fn(TenantId) -> TenantBounds + Send + Sync + 'static) {
        self.inner.bounds_of.get_or_init(|| Box::new(bounds_of));
    }

    /// The queues that have filled up or lost messages since the last call, in the shards that this node leads.
    pub fn take_incidents(&self) -> Vec<IncidentReport> {
        self.inner.incidents.take(|id| self.leads_tenant(id))
    }

    /// Whether this node does the background work for a tenant.
    pub fn leads_tenant(&self, tenant: TenantId) -> bool {
        self.has(tenant) && self.leads(&self.shard(tenant))
    }

    /// The state of this node's replicas, in key order.
    pub fn shards(&self) -> Vec<ShardStatus> {
        self.inner
            .store
            .shards()
            .map(|shard| shard.status())
            .collect()
    }

    /// Splits a shard: the new shard has this tenant and those after it. Only on the node that
    /// leads the tenant's shard.
    pub async fn split_before(&self, tenant: TenantId) -> Result<ShardId, ChangeError> {
        let shard = self.shard(tenant);
        shard.split(tenant.as_bytes()).await
    }

    /// Who owns a stored session, as far as this node knows. `None`: it does not know the session.
    pub fn principal_of(
        &self,
        tenant: TenantId,
        client: &ClientId,
        incarnation: SessionIncarnation,
    ) -> Result<Option<PrincipalId>, ReadError> {
        let row = self.recent_session_row(tenant, client.as_bytes(), PRINCIPAL_AGE_MAX)?;
        let row = row.filter(|row| row.incarnation == incarnation.0);
        Ok(row.map(|row| row.principal))
    }

    /// Returns when this node's reads show everything that was committed for the tenant before the call.
    pub async fn catch_up_tenant(&self, tenant: TenantId) -> Result<(), ReadError> {
        let partitions = tenant
            .partitions()
            .map(|id| self.inner.store.until_current(id));
        try_join_all(partitions).await.map(drop)
    }

    fn has_owner(&self, key: &SessionKey) -> bool {
        self.inner
            .owners
            .with(key.tenant(), key.client(), |_| ())
            .is_some()
    }

    /// Takes the tenants that are due, and whose shard this node leads. For the others, `first_due` says whether their leader
    /// still has work.
    fn take_led(
        &self,
        dues: &DueTenants,
        now_ms: u64,
        first_due: impl Fn(&dyn Rows, TenantId) -> Result<Option<u64>, RowError>,
    ) -> Vec<TenantId> {
        let due = dues.take(now_ms).into_iter();
        let (led, followed): (Vec<_>, _) = due
            .filter(|tenant| self.has(*tenant))
            .partition(|tenant| self.leads(&self.shard(*tenant)));
        for tenant in followed {
            let first_due = self.shard(tenant).read(|rows| first_due(rows, tenant));
            dues.note_as_follower(tenant, first_due, now_ms);
        }
        led
    }

    /// Whether this node does the background work of a shard: it does if it leads the shard.
    fn leads(&self, shard: &Shard<Machine>) -> bool {
        self.inner.nodes.is_none() || shard.status().is_leader
    }

    /// See [`Store::disk_state`].
    pub fn disk_state(&self) -> watch::Receiver<DiskState> {
        self.inner.store.disk_state()
    }

    /// What the tenant has in this store, as far as this node knows. Without a replica, they are a recent copy.
    pub fn figures(&self, tenant: TenantId) -> Result<TenantFigures, ReadError> {
        self.inner.figures.total(tenant)
    }

    /// The same with all that was committed before the call. It fails if a partition does not respond.
    pub async fn committed_figures(&self, tenant: TenantId) -> Result<TenantFigures, ReadError> {
        self.inner.figures.committed(tenant).await
    }

    /// Makes the next [`figures`](Self::figures) show at least what this node has stored.
    pub async fn refresh_figures(&self, tenant: TenantId) {
        self.inner.figures.refresh(tenant).await;
    }

    /// Bytes of the tenant's queued messages in this node's replicas.
    pub fn bytes_in_replicas(&self, tenant: TenantId) -> u64 {
        self.inner.figures.in_replicas(tenant).queue_bytes
    }

    /// Delivers a QoS 0 message to a connected client with a persistent session. It does no I/O.
    /// Messages keep the order of the calls.
    pub fn deliver_live(
        &self,
        tenant: TenantId,
        client: &ClientId,
        incarnation: SessionIncarnation,
        message: &Message,
        grant: &LiveGrant<'_>,
    ) -> LiveOutcome {
        let found = self
            .inner
            .owners
            .with(tenant, client.as_bytes(), |registered| {
                (
                    Arc::clone(&registered.owner),
                    registered.ownership.incarnation,
                )
            });
        match found {
            None => LiveOutcome::Offline,
            Some((_, other)) if other != incarnation => LiveOutcome::NoSubscription,
            Some((owner, _)) if owner.deliver_live(message, grant) => LiveOutcome::Delivered,
            Some(_) => LiveOutcome::Offline,
        }
    }

    /// All keys of a tenant or a partition are in one shard: shards are split between these.
    fn shard(&self, tenant: TenantId) -> Shard<Machine> {
        self.inner.store.shard_for(tenant, &[])
    }

    /// The command with the limits of its tenant, if that has any. Those of a partition follow from recent figures.
    fn bounded<'a>(&self, partition: TenantId, command: Command<'a>) -> Command<'a> {
        match self.bounds_in(partition, &command) {
            Some(bounds) => Command::Bounded(Box::new((bounds, command))),
            None => command,
        }
    }

    fn bounds_in(&self, partition: TenantId, command: &Command<'_>) -> Option<TenantBounds> {
        let mut bounds = self.bounds_of(partition.whole())?;
        if partition.is_partition() {
            let (own, others) = self.inner.figures.own_and_others(partition);
            bounds = match matches!(command, Command::AttachHttp(_)) {
                true => bounds.of_partition(own.for_http(), others.for_http()),
                false => bounds.of_partition(own.for_devices(), others.for_devices()),
            };
        }
        Some(bounds)
    }

    fn bounds_of(&self, tenant: TenantId) -> Option<TenantBounds> {
        let bounds = self.inner.bounds_of.get().map(|of| of(tenant));
        bounds.filter(|bounds| *bounds != TenantBounds::default())
    }

    /// Commits one command of a tenant. If the answer cannot be read, it counts as `Malformed`.
    async fn propose(&self, tenant: TenantId, command: Command<'_>) -> Result<Reply, ProposeError> {
        let reply = self.submit(tenant, &command);
        Ok(Reply::decode(&reply.await?).unwrap_or(Reply::Malformed))
    }

    fn submit(&self, tenant: TenantId, command: &Command<'_>) -> Proposal {
        self.inner.store.submit(tenant, Vec::new(), command.into())
    }

    /// Reads rows of a tenant, on any node. They show at least what this node has seen. See [`Store::query`].
    fn query<'a, R: 'a>(
        &'a self,
        tenant: TenantId,
        query: impl FnOnce() -> Query + 'a,
        read: impl FnOnce(&dyn Rows) -> Result<R, RowError> + 'a,
    ) -> impl Future<Output = Result<R, ReadError>> + 'a {
        self.inner.store.query(tenant, Freshness::Seen, query, read)
    }

    /// The row of a session or a shared queue in a partition, on any node.
    async fn session_row(
        &self,
        tenant: TenantId,
        client: &[u8],
        freshness: Freshness,
    ) -> Result<Option<SessionRow>, ReadError> {
        let query = || Query::key(Row::Session { client }.key(tenant));
        let read = |rows: &dyn Rows| query::session(rows, tenant, client);
        self.inner.store.query(tenant, freshness, query, read).await
    }

    /// The same for a caller that cannot wait. See [`RecentRows::read`].
    fn recent_session_row(
        &self,
        tenant: TenantId,
        client: &[u8],
        age_max: Duration,
    ) -> Result<Option<SessionRow>, ReadError> {
        let tenant = tenant.partition_of(client);
        let row = (|| Row::Session { client }.key(tenant), age_max);
        let read = |rows: &dyn Rows| query::session(rows, tenant, client);
        self.inner.recent.read(tenant, row, read)
    }

    /// Reads rows at once, unless they are remote. See [`Store::read`].
    fn read<R>(
        &self,
        tenant: TenantId,
        read: impl FnOnce(&dyn Rows) -> Result<R, RowError>,
    ) -> Result<R, ReadError> {
        self.inner.store.read(tenant, read)
    }
}

impl fmt::Debug for Inbox {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Inbox")
            .field("owners", &self.inner.owners)
            .finish_non_exhaustive()
    }
}

/// What the service and the state machines of all shards share.
#[derive(Default)]
struct Memory {
    incidents: Arc<Incidents>,
    owners: Arc<Owners>,
    shared_members: Arc<SharedMembers>,
    due: Arc<DueTenants>,
    wills_due: Arc<DueTenants>,
    returns: Arc<Returns>,
    ended: Arc<DueTenants>,
    logs_due: Arc<DueTenants>,
    full_scan_due: Arc<AtomicBool>,
    directories: Arc<Directories>,
}

impl Memory {
    fn maker(
        &self,
        engine: &Engine,
        is_in_cluster: bool,
    ) -> impl Fn(ShardId) -> Machine + Send + Sync + use<> {
        let (owners, shared_members) = (Arc::clone(&self.owners), Arc::clone(&self.shared_members));
        let dues = [&self.due, &self.wills_due, &self.ended, &self.logs_due].map(Arc::clone);
        let full_scan_due = Arc::clone(&self.full_scan_due);
        let incidents = Arc::clone(&self.incidents);
        let returns = Arc::clone(&self.returns);
        let asserts_invariants = engine.asserts_invariants();
        move |_shard| {
            Machine::new(
                Arc::clone(&owners),
                Arc::clone(&shared_members),
                dues.clone(),
                Arc::clone(&full_scan_due),
            )
            .in_cluster(is_in_cluster)
            .asserting_invariants(asserts_invariants)
            .reporting_to(Arc::clone(&incidents))
            .counting_in(Arc::clone(&returns))
        }
    }
}

fn key_of(session: &SessionRef) -> SessionKey {
    SessionKey::new(session.tenant, &session.client)
}
