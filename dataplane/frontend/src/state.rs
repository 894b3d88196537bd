//! The state that all connections and tasks of a front end have in common.

mod bans;
pub(crate) mod config_lag;
pub(crate) mod due_purges;
pub(crate) mod interruptions;
pub(crate) mod stamps;
pub(crate) mod sweep;
pub(crate) mod unheard_events;

use std::collections::BTreeSet;
use std::fmt;
use std::future::Future;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use parking_lot::Mutex;
use tessera_config::Config;
use tessera_dist::{Dist, LoadError, NodeSession, Receiver, Route};
use tessera_events::Events;
use tessera_inbox::Inbox;
use tessera_limits::TenantLimits;
use tessera_login::Login;
use tessera_mqtt::{DecodeLimits, TopicName};
use tessera_retain::Retain;
use tessera_session::{AuthMethods, ServerLimits};
use tessera_store_base::MemoryBudgets;
use tessera_tenancy::TenantId;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::active_limits::ActiveLimits;
use crate::clock::{Clock, Environment};
use crate::connected::credential_uses::CredentialUses;
use crate::connected::expiring::Expiring;
use crate::connected::index::ConnectionIndex;
use crate::connected::mailboxes::Mailboxes;
use crate::counts::AllCounts;
use crate::fairness::throttle::Throttle;
use crate::fairness::turns::TurnScheduler;
use crate::metrics::Metrics;
use crate::outbox::keep_alive::Wheel;
use crate::outbox::{ConnectionId, Outbox};
use crate::peers::{BatchSender, CatchUpRounds, OneWayWindow, PeerStream, Peers};
use crate::state::unheard_events::UnheardEvents;
use crate::tenant::publisher_rights::PublisherRights;
use crate::tenant::{Tenant, Tenants};

/// What all connections and tasks of one front end use: stores, configuration, per-tenant state and metrics.
#[derive(Debug)]
pub(crate) struct FrontendState {
    pub(crate) config: Config,
    pub(crate) limits: Arc<ActiveLimits>,
    pub(crate) dist: Dist,
    pub(crate) inbox: Inbox,
    pub(crate) retain: Retain,
    /// See [`Frontend::set_quarantined`](crate::Frontend::set_quarantined).
    pub(crate) is_quarantined: AtomicBool,
    /// `None`: this node is alone.
    pub(crate) peers: Option<Peers>,
    pub(crate) catch_up_rounds: CatchUpRounds,
    /// While it is not set, this node admits devices.
    pub(crate) admission: OnceLock<Admission>,
    pub(crate) login: Arc<Login>,
    pub(crate) publisher_rights: PublisherRights,
    pub(crate) due_purges: due_purges::DuePurges,
    pub(crate) interruptions: interruptions::Interruptions,
    pub(crate) stamper: stamps::Stamper,
    pub(crate) session_limits: Arc<ServerLimits>,
    pub(crate) decode_limits: DecodeLimits,
    /// The memory for large payloads that clients send.
    pub(crate) received_payloads: MemoryBudgets,
    /// The same for those that are being stored.
    pub(crate) storing_payloads: MemoryBudgets,
    pub(crate) methods: Arc<AuthMethods>,
    pub(crate) tenants: Tenants,
    /// Tenants that may have spent something of their rates since the other nodes were told, even if no connection is left.
    pub(crate) spending_tenants: Mutex<BTreeSet<TenantId>>,
    pub(crate) connections: ConnectionIndex,
    pub(crate) mailboxes: Mailboxes,
    pub(crate) expiring: Expiring,
    pub(crate) credential_uses: CredentialUses,
    pub(crate) turns: TurnScheduler,
    pub(crate) throttle: Throttle,
    pub(crate) wheel: Wheel<Outbox>,
    pub(crate) metrics: Arc<Metrics>,
    pub(crate) counts: AllCounts,
    pub(crate) events: Events,
    pub(crate) unheard_events: UnheardEvents,
    pub(crate) clock: Clock,
    pub(crate) environment: Environment,
    /// The tasks of connections, and what they still have to do after the connection ended.
    pub(crate) tasks: TaskTracker,
    /// Where they run. A thread of the engine needs it to start one.
    pub(crate) runtime: tokio::runtime::Handle,
    pub(crate) shutdown: CancellationToken,
    pub(crate) next_connection: AtomicU64,
    /// The number of the next stream of batches to another node.
    pub(crate) next_stream: AtomicU64,
}

/// See [`Frontend::admit_while`](crate::Frontend::admit_while).
pub(crate) struct Admission(pub(crate) Box<dyn Fn() -> bool + Send + Sync>);

impl fmt::Debug for Admission {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Admission")
    }
}

impl FrontendState {
    pub(crate) fn admits_devices(&self) -> bool {
        self.admission.get().is_none_or(|admission| admission.0())
    }

    /// Whether this node would take a new connection of a tenant.
    pub(crate) fn serves(&self, tenant: TenantId) -> bool {
        self.admits_devices() && self.dist.is_in_contact(tenant)
    }

    /// What this node keeps in memory for a tenant. Creates it for the tenant's first connection.
    pub(crate) async fn tenant(
        &self,
        id: TenantId,
        limits: Arc<TenantLimits>,
    ) -> Result<Arc<Tenant>, LoadError> {
        self.note_spending(id);
        self.tenants
            .ensure(
                id,
                limits,
                (&self.dist, &self.inbox),
                (&self.counts, &self.environment),
            )
            .await
    }

    /// The other nodes are told in the next round what the tenant has spent of its rates, even if it has no device here.
    pub(crate) fn note_spending(&self, tenant: TenantId) {
        if self.peers.is_some() {
            self.spending_tenants.lock().insert(tenant);
        }
    }

    /// Whether this node lists all that the tenant has stored. Those do that have a replica of its sessions.
    pub(crate) fn lists_stored_data(&self, tenant: TenantId) -> bool {
        self.peers.is_none() || self.inbox.has(tenant)
    }

    /// Subscriptions of the tenant for which `dist` has no route, because this node is alone.
    pub(crate) fn own_subscriptions(&self, tenant: TenantId) -> usize {
        let is_alone = self.peers.is_none();
        let Some(tenant) = self.tenants.known(tenant).filter(|_| is_alone) else {
            return 0;
        };
        let subscriptions = tenant.local.len();
        self.tenants.release(tenant);
        subscriptions
    }

    /// Opens a stream for one tenant's messages to another node. Returns `None` if this node is alone.
    pub(crate) fn open_peer_stream(&self, tenant: TenantId, to: NodeSession) -> Option<PeerStream> {
        let sender = BatchSender {
            peers: self.peers.clone()?,
            limits: Arc::clone(self.limits.directory()),
            dist: self.dist.clone(),
            clock: self.clock,
            shutdown: self.shutdown.clone(),
            tenant,
            from: self.dist.node_session(tenant),
            to,
            stream: self.next_stream.fetch_add(1, Ordering::Relaxed),
            sequence: 0,
            one_way: OneWayWindow::default(),
        };
        Some(PeerStream::begin(&self.tasks, sender))
    }

    /// A number that no other connection of this process has.
    pub(crate) fn connection_id(&self) -> ConnectionId {
        let count = self.next_connection.fetch_add(1, Ordering::Relaxed);
        ConnectionId::new(self.environment.now_ms() / 1_000, count)
    }

    /// Runs work that continues when the connection ends.
    pub(crate) fn detach(&self, work: impl Future<Output = ()> + Send + 'static) {
        self.tasks.spawn(work);
    }

    /// Removes routes that lead to ended sessions. Usually they are removed together with the rest of the session.
    /// Some may be left from a race between two commands, or from an older version.
    pub(crate) fn remove_dead_routes(
        self: &Arc<Self>,
        tenant: TenantId,
        topic: TopicName,
        mut gone: Vec<Receiver>,
    ) {
        gone.retain(|receiver| !self.is_being_removed(tenant, receiver));
        if gone.is_empty() {
            return;
        }
        let state = Arc::clone(self);
        self.detach(async move {
            let Ok(routes) = state.dist.tenant(tenant).await else {
                return;
            };
            let mut dead: Vec<Route> = Vec::new();
            routes.snapshot().for_each_match(&topic, &mut |route| {
                if gone.contains(&route.receiver) {
                    dead.push(route.clone());
                }
            });
            for Route {
                filter, receiver, ..
            } in dead
            {
                let removed = state.dist.remove_route(tenant, &filter, &receiver).await;
                if let Err(error) = removed {
                    // It is tried again when the route gets its next message.
                    tracing::debug!(%tenant, %error, "the route of an ended session was not removed");
                }
            }
        });
    }

    fn is_being_removed(&self, tenant: TenantId, receiver: &Receiver) -> bool {
        let Receiver::Persistent { incarnation, .. } = receiver else {
            return false;
        };
        let removed = self.inbox.ended().is_being_removed(tenant, *incarnation);
        removed.unwrap_or(true)
    }
}
