//! What this node keeps in memory for each tenant that has connections here.
//!
//! - `local` holds the subscriptions of transient sessions, and `node_routes` records which of them the other nodes know.
//! - `connection_limits` holds the limits that a new connection is promised in its CONNACK.
//! - `store_batch` collects the messages of one read into one command for a store. `store_future` is what their
//!   acknowledgements wait for, and `future_slot` lets them begin to wait before the command is submitted.
//! - `retained_in_flight` tracks retained messages until they are stored, so that new subscribers miss none.
//! - `deduplication` keeps a repeated QoS 2 message or will from reaching a connection twice.
//! - `publisher_rights` checks whether the publisher of a stored message or will was purged, or may no longer publish it.
//! - `eviction` drops messages of abandoned sessions when the tenant's storage is full.
//! - `allowance` bounds how far a spread tenant can exceed its limits, and `backlogs` keeps its ordered groups in order.
//! - `leftovers` keeps the waiting messages of a connection that was taken over, for the client's next one.
//! - `response_locks` lets one HTTP request at a time take any message of a response topic.
//! - `rng` picks a random member of a shared subscription.

pub(crate) mod allowance;
pub(crate) mod backlogs;
pub(crate) mod connection_limits;
pub(crate) mod deduplication;
pub(crate) mod eviction;
mod future_slot;
pub(crate) mod leftovers;
pub(crate) mod local;
pub(crate) mod node_routes;
pub(crate) mod publisher_rights;
pub(crate) mod response_locks;
pub(crate) mod retained_in_flight;
pub(crate) mod rng;
pub(crate) mod room;
pub(crate) mod store_batch;
pub(crate) mod store_future;

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use tessera_dist::{Dist, LoadError, NodeSession, TenantRoutes};
use tessera_inbox::{ClientLocator, Inbox, InsertRequest};
use tessera_limits::TenantLimits;
use tessera_mqtt::FilterSpec;
use tessera_shard::{StepBudget, Walks};
use tessera_tenancy::{
    LimitCode, NodeId, PrincipalId, SharedSubscriptionStrategy, TenantId, WideSubscriptions,
};

use crate::clock::Environment;
use crate::counts::{AllCounts, TenantCounts};
use crate::fairness::line::Line;
use crate::metrics::Gauge;
use crate::outbox::DeferredWakeups;
use crate::peers::{NodeFigures, PeerStream, ReceivedStreams};
use crate::tenant::allowance::Allowances;
use crate::tenant::backlogs::Backlogs;
use crate::tenant::connection_limits::ConnectionLimits;
use crate::tenant::deduplication::DeliveredPublishes;
use crate::tenant::eviction::Eviction;
use crate::tenant::leftovers::OfferedLeftovers;
use crate::tenant::local::LocalMembers;
use crate::tenant::node_routes::NodeRoutes;
use crate::tenant::response_locks::ResponseLocks;
use crate::tenant::retained_in_flight::{RetainedInFlight, RetainedPut};
use crate::tenant::rng::Rng;
use crate::tenant::room::Room;
use crate::tenant::store_batch::StoreBatch;
use crate::tenant::store_future::DeliveryError;

/// What the connections of one tenant may read ahead on one node, unless its limit `memory_bytes` is lower.
const READ_AHEAD_BYTES_MAX: usize = 256 * 1024 * 1024;

/// What this node keeps in memory for one tenant. It is freed with the tenant's last connection.
#[derive(Debug)]
pub(crate) struct Tenant {
    pub(crate) id: TenantId,
    pub(crate) limits: Arc<TenantLimits>,
    pub(crate) connection_limits: ConnectionLimits,
    /// For each credential, the number of connections that have passed its limit and are not in the connection index
    /// yet.
    pub(crate) connecting: Mutex<BTreeMap<PrincipalId, usize>>,
    pub(crate) routes: Arc<TenantRoutes>,
    /// `None`: this node has a replica of its sessions.
    pub(crate) locator: Option<ClientLocator>,
    /// The transient sessions on this node.
    pub(crate) local: LocalMembers,
    /// What the other nodes know of them.
    pub(crate) node_routes: tokio::sync::Mutex<NodeRoutes>,
    pub(crate) counts: Arc<TenantCounts>,
    /// Publishes that may come again, and who has them already.
    pub(crate) delivered_publishes: DeliveredPublishes,
    /// Retained messages that are being stored.
    pub(crate) retained_in_flight: Arc<RetainedInFlight>,
    /// Messages for stored queues that the inbox does not have yet.
    pub(crate) inserts: StoreBatch<InsertRequest, Result<(), DeliveryError>>,
    /// Retained messages that their store does not have yet.
    pub(crate) puts: StoreBatch<RetainedPut, Result<(), DeliveryError>>,
    /// Receivers that have messages of a burst, and are woken at its end.
    pub(crate) deferred_wakeups: Arc<DeferredWakeups>,
    pub(crate) eviction: Eviction,
    pub(crate) room: Room,
    pub(crate) allowances: Allowances,
    pub(crate) backlogs: Backlogs,
    /// The connections whose next PUBLISH waits for a rate of the tenant.
    pub(crate) publish_line: Line,
    /// What its connections have read behind packets that wait for a rate.
    pub(crate) read_ahead_bytes: Arc<AtomicUsize>,
    pub(crate) leftovers: OfferedLeftovers,
    /// The batches that other nodes sent.
    pub(crate) received: ReceivedStreams,
    /// Messages that wait for other nodes.
    peer_streams: Mutex<BTreeMap<NodeSession, Arc<PeerStream>>>,
    dist: Dist,
    share_turn: AtomicUsize,
    /// For shared subscriptions whose members are chosen at random.
    pub(crate) rng: Rng,
    /// Stored sessions whose client is connected to this node.
    pub(crate) stored_online: Gauge,
    pub(crate) integration_connections: Gauge,
    /// What the other nodes have counted when they last answered. It is empty until somebody subscribes to `$SYS/broker/`.
    pub(crate) figures_of_others: Mutex<BTreeMap<NodeId, NodeFigures>>,
    pub(crate) response_locks: ResponseLocks,
}

impl Tenant {
    /// Whether integrations are connected here, and nobody else. A prepared tenant stays so for months.
    pub(crate) fn has_only_integrations(&self) -> bool {
        self.integration_connections.get() > 0 && self.limits.connections() == 0
    }

    /// The bound of [`read_ahead_bytes`](Self::read_ahead_bytes).
    pub(crate) fn read_ahead_bytes_max(&self) -> usize {
        let limit = self.limits.limit(LimitCode::MemoryBytes);
        let limit = limit.and_then(|bytes| usize::try_from(bytes).ok());
        limit.unwrap_or(usize::MAX).min(READ_AHEAD_BYTES_MAX)
    }

    pub(crate) fn has_room_to_read_ahead(&self) -> bool {
        self.read_ahead_bytes.load(Ordering::Relaxed) < self.read_ahead_bytes_max()
    }

    /// Which member of a shared subscription is next.
    pub(crate) fn next_share_turn(&self) -> usize {
        self.share_turn.fetch_add(1, Ordering::Relaxed)
    }

    /// How the members of a shared subscription share its messages. It follows the tenant's setting. In an ordered
    /// shared subscription, all messages of one publisher always go to the same member.
    pub(crate) fn spread_of(&self, filter: &FilterSpec) -> Spread {
        if filter.share.as_ref().is_some_and(|share| share.ordered) {
            return Spread::ByPublisher;
        }
        match self.strategy() {
            SharedSubscriptionStrategy::Random => Spread::AtRandom,
            SharedSubscriptionStrategy::RoundRobin => Spread::InTurns,
            SharedSubscriptionStrategy::Sticky => Spread::ByPublisher,
        }
    }

    /// The tenant's current setting for shared subscriptions.
    pub(crate) fn strategy(&self) -> SharedSubscriptionStrategy {
        self.limits.settings().shared_subscription_strategy
    }

    /// Whether subscriptions may be wider than the policy, so that each message has to be checked.
    pub(crate) fn filters_messages(&self) -> bool {
        self.limits.settings().wide_subscriptions == WideSubscriptions::Filter
    }

    /// Whether a node session is this front end's own.
    pub(crate) fn is_own(&self, session: NodeSession) -> bool {
        session == self.dist.node_session(self.id)
    }

    /// Whether a node session has not ended.
    pub(crate) fn is_live(&self, session: NodeSession) -> bool {
        self.dist.is_live(self.id, session)
    }

    /// Runs long searches on threads that serve no connections.
    pub(crate) fn walks(&self) -> &Walks {
        self.dist.walks()
    }

    /// Runs work that cannot be divided into steps on those threads. `None`: the front end is shutting down.
    pub(crate) async fn run_long<T: Send + 'static>(
        self: &Arc<Self>,
        work: impl FnOnce(&Self) -> T + Send + 'static,
    ) -> Option<T> {
        let (tenant, mut work) = (Arc::clone(self), Some(work));
        let step =
            move |_: &mut StepBudget| ControlFlow::Break(work.take().map(|work| work(&tenant)));
        self.walks().run(self.id, step).await?
    }

    /// Changes whenever the answers of [`is_live`](Self::is_live) may change.
    pub(crate) fn sessions_generation(&self) -> u64 {
        self.dist.sessions_generation()
    }

    /// The queues of messages for all other nodes.
    pub(crate) fn peer_streams(&self) -> Vec<Arc<PeerStream>> {
        self.peer_streams.lock().values().cloned().collect()
    }

    /// The queue of messages for the tenant's connections on another node. If there is none, `begin` creates it.
    pub(crate) fn peer_stream(
        &self,
        to: NodeSession,
        begin: impl FnOnce() -> Option<PeerStream>,
    ) -> Option<Arc<PeerStream>> {
        let mut peer_streams = self.peer_streams.lock();
        if let Some(peer_stream) = peer_streams.get(&to) {
            return Some(Arc::clone(peer_stream));
        }
        peer_streams.retain(|session, _| self.is_live(*session));
        let peer_stream = Arc::new(begin()?);
        peer_streams.insert(to, Arc::clone(&peer_stream));
        Some(peer_stream)
    }
}

/// How the members of a shared subscription share its messages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Spread {
    /// One after the other.
    InTurns,
    /// At random.
    AtRandom,
    /// All messages of a publisher go to the same member, so that they stay in order. Each publisher has its own
    /// order of preference (rendezvous hashing), which hardly changes when members come or leave.
    ByPublisher,
}

/// The memory of all tenants that have connections here.
#[derive(Debug, Default)]
pub(crate) struct Tenants {
    /// Ordered, so that connections of several tenants end in the same order in every run of a simulation.
    known: Mutex<BTreeMap<TenantId, Weak<Tenant>>>,
}

impl Tenants {
    /// The memory of a tenant. Creates it for the tenant's first connection.
    pub(crate) async fn ensure(
        &self,
        id: TenantId,
        limits: Arc<TenantLimits>,
        (dist, inbox): (&Dist, &Inbox),
        (counts, environment): (&AllCounts, &Environment),
    ) -> Result<Arc<Tenant>, LoadError> {
        if let Some(tenant) = self.live(id, &limits) {
            return Ok(tenant);
        }
        let routes = dist.tenant(id).await?;
        let mut known = self.known.lock();
        // Another connection may have created it meanwhile. All connections of a tenant must use the same one.
        if let Some(tenant) = live_in(&known, id, &limits) {
            return Ok(tenant);
        }
        let tenant = Arc::new(Tenant {
            id,
            counts: counts.ensure(&limits),
            limits,
            routes,
            locator: inbox.locator(id),
            connection_limits: ConnectionLimits::default(),
            connecting: Mutex::default(),
            local: LocalMembers::default(),
            node_routes: tokio::sync::Mutex::default(),
            delivered_publishes: DeliveredPublishes::default(),
            retained_in_flight: Arc::default(),
            inserts: StoreBatch::default(),
            puts: StoreBatch::default(),
            deferred_wakeups: Arc::default(),
            eviction: Eviction::default(),
            room: Room::default(),
            allowances: Allowances::default(),
            backlogs: Backlogs::default(),
            publish_line: Line::default(),
            read_ahead_bytes: Arc::default(),
            leftovers: OfferedLeftovers::default(),
            received: ReceivedStreams::default(),
            peer_streams: Mutex::default(),
            dist: dist.clone(),
            share_turn: AtomicUsize::new(0),
            rng: Rng::new(environment.seed()),
            stored_online: Gauge::default(),
            integration_connections: Gauge::default(),
            figures_of_others: Mutex::default(),
            response_locks: ResponseLocks::default(),
        });
        known.insert(id, Arc::downgrade(&tenant));
        Ok(tenant)
    }

    /// The memory of a tenant, if it has connections here.
    pub(crate) fn known(&self, id: TenantId) -> Option<Arc<Tenant>> {
        self.known.lock().get(&id).and_then(Weak::upgrade)
    }

    /// Reads the memory of a tenant, if it has connections here.
    pub(crate) fn read<T>(&self, id: TenantId, read: impl FnOnce(&Tenant) -> T) -> Option<T> {
        let tenant = self.known(id)?;
        let value = read(&tenant);
        self.release(tenant);
        Some(value)
    }

    /// Whether a tenant has connections here.
    pub(crate) fn has(&self, id: TenantId) -> bool {
        self.known
            .lock()
            .get(&id)
            .is_some_and(|tenant| tenant.strong_count() > 0)
    }

    /// The tenants that have connections here.
    pub(crate) fn ids(&self) -> Vec<TenantId> {
        let known = self.known.lock();
        let held = known.iter().filter(|(_, tenant)| tenant.strong_count() > 0);
        held.map(|(id, _)| *id).collect()
    }

    /// The same without those that have only integrations here.
    pub(crate) fn ids_with_devices(&self) -> Vec<TenantId> {
        let known = self.known.lock();
        let held = known.values().filter_map(Weak::upgrade);
        let with_devices = held.filter(|tenant| !tenant.has_only_integrations());
        with_devices.map(|tenant| tenant.id).collect()
    }

    /// The memory of all tenants. The caller must [`release`](Self::release) each.
    pub(crate) fn all(&self) -> Vec<Arc<Tenant>> {
        let known = self.known.lock();
        known.values().filter_map(Weak::upgrade).collect()
    }

    fn live(&self, id: TenantId, limits: &Arc<TenantLimits>) -> Option<Arc<Tenant>> {
        live_in(&self.known.lock(), id, limits)
    }

    /// Drops a reference, and removes the entry if it was the last one.
    pub(crate) fn release(&self, tenant: Arc<Tenant>) {
        let id = tenant.id;
        let mut known = self.known.lock();
        drop(tenant);
        if known.get(&id).is_some_and(|weak| weak.strong_count() == 0) {
            known.remove(&id);
        }
    }
}

/// Memory with other limits belongs to a deleted tenant that had the same id. Its connections are ending, and new
/// ones must not share it.
fn live_in(
    known: &BTreeMap<TenantId, Weak<Tenant>>,
    id: TenantId,
    limits: &Arc<TenantLimits>,
) -> Option<Arc<Tenant>> {
    known
        .get(&id)
        .and_then(Weak::upgrade)
        .filter(|tenant| Arc::ptr_eq(&tenant.limits, limits))
}
