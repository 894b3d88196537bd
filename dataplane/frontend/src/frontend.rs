//! Starting and stopping the front end.

pub(crate) mod drain;
pub(crate) mod stores;

use std::num::NonZeroU32;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use tessera_config::{Config, ConfigChange, Listener};
use tessera_events::Events;
use tessera_login::{Login, LoginOptions, Peer};
use tessera_mqtt::DecodeLimits;
use tessera_store_base::MemoryBudgets;
use tessera_tenancy::{EventLog, ServerKey, TenantId, TenantRecord, TenantStatus};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::active_limits::ActiveLimits;
use crate::background::{Background, remove_integrations, remove_purged, resume, store_drops};
use crate::clock::{Clock, Environment};
use crate::cluster;
use crate::connected::credential_uses::CredentialUses;
use crate::connected::expiring::Expiring;
use crate::connected::index::ConnectionIndex;
use crate::connected::mailboxes::Mailboxes;
use crate::connection;
use crate::counts::{AllCounts, TenantCounts};
use crate::event_log::readers;
use crate::fairness::throttle::Throttle;
use crate::fairness::turns::TurnScheduler;
use crate::metrics::{DropReason, Metrics};
use crate::outbox::EndReason;
use crate::outbox::keep_alive::{TICK, Wheel};
use crate::peers::Request;
use crate::peers::{CatchUpRounds, Peers};
use crate::publish::{system_topics, will};
use crate::state::due_purges::DuePurges;
use crate::state::interruptions::Interruptions;
use crate::state::stamps::Stamper;
use crate::state::unheard_events::UnheardEvents;
use crate::state::{Admission, FrontendState};
use crate::store_bounds::{RECEIVED_PAYLOAD_BYTES_MAX, STORING_PAYLOAD_BYTES_MAX};
use crate::stream::DeviceStream;
use crate::tenant::Tenants;
use crate::tenant::connection_limits;
use crate::tenant::eviction::bounds_with_overdraft;
use crate::tenant::publisher_rights::PublisherRights;
use crate::usage::UsageMeter;
use crate::usage::event_counts;
use crate::usage::meter_reader::MeterReader;
use stores::Stores;

/// How long connections may take to end at shutdown.
const SHUTDOWN_MAX: Duration = Duration::from_secs(5);

/// What the front end uses.
#[derive(Debug)]
pub struct Services {
    /// The applied configuration.
    pub config: Config,
    /// Routes, sessions, retained messages.
    pub stores: Stores,
    /// The key under which device secrets are kept.
    pub server_key: ServerKey,
    /// How devices log in.
    pub login: LoginOptions,
    /// Who gets events.
    pub events: Events,
}

/// What one front end counts for a tenant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TenantLive {
    /// Connections with an accepted CONNECT.
    pub connections: u64,
    /// Subscriptions that only this node knows, because their sessions end with their connections. 0 if there are other
    /// nodes: `dist` has them then.
    pub subscriptions: usize,
    /// Bytes that wait for them, as the limit `memory_bytes` counts them.
    pub memory_bytes: u64,
    /// PUBLISH packets received since the tenant came into use here.
    pub received: u64,
    /// Messages written or queued for clients since then.
    pub delivered: u64,
    /// Messages dropped since then, by reason.
    pub dropped: [(DropReason, u64); DropReason::ALL.len()],
}

/// A running front end. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Frontend {
    pub(crate) state: Arc<FrontendState>,
}

impl Frontend {
    /// Starts on the current runtime. Devices are added with [`serve`](Self::serve). `environment`: what a simulation
    /// replaces.
    pub fn start(services: Services, environment: Environment) -> Self {
        let state = Arc::new(assemble(services, environment));
        let listener = Arc::new(ConfigListener(Arc::downgrade(&state)));
        state.config.subscribe(listener);
        state.tasks.spawn(resume::run(Arc::clone(&state)));
        state.tasks.spawn(turn_wheel(Arc::clone(&state)));
        state.tasks.spawn(watch_delays(Arc::clone(&state)));
        state.tasks.spawn(will::publish_due(Arc::clone(&state)));
        state.tasks.spawn(readers::run(Arc::clone(&state)));
        state
            .tasks
            .spawn(remove_integrations::run(Arc::clone(&state)));
        state.tasks.spawn(remove_purged::run(Arc::clone(&state)));
        state.tasks.spawn(store_drops::run(Arc::clone(&state)));
        state
            .tasks
            .spawn(system_topics::publish(Arc::clone(&state)));
        if !state.events.is_off() {
            state.tasks.spawn(event_counts::report(Arc::clone(&state)));
        }
        if let Some(peers) = state.peers.clone() {
            cluster::keep_sessions(&state, &peers);
            state
                .tasks
                .spawn(cluster::share_rates(Arc::clone(&state), peers));
        }
        Self { state }
    }

    /// Serves a device until it or the server ends the connection.
    pub fn serve(&self, stream: impl DeviceStream, peer: impl Into<Peer>) {
        self.serve_boxed(Box::new(stream), peer.into());
    }

    fn serve_boxed(&self, stream: Box<dyn DeviceStream>, peer: Peer) {
        let connection = connection::run(Arc::clone(&self.state), stream, peer);
        // Boxed, because a task takes memory in steps of 128 bytes.
        let tracked = self.state.tasks.track_future(connection);
        tokio::spawn(Box::pin(tracked));
    }

    /// Answers a request of another front end: one of its
    /// [`Transport::call_frontend`](tessera_shard::Transport::call_frontend).
    pub async fn handle_peer(&self, request: Bytes) -> Bytes {
        cluster::handle(&self.state, &request).await
    }

    /// Whether a request of another front end must not wait behind devices. Its answer takes little work.
    pub fn is_urgent(request: &[u8]) -> bool {
        Request::is_renewal(request)
    }

    /// From now on, a device that has logged in is told to try another node unless `admits` is true. Only the first call counts.
    pub fn admit_while(&self, admits: impl Fn() -> bool + Send + Sync + 'static) {
        self.state
            .admission
            .get_or_init(|| Admission(Box::new(admits)));
    }

    /// Ends all connections, so that their devices go to other nodes.
    pub fn end_connections(&self) {
        for tenant in self.connected_tenants() {
            self.state
                .connections
                .end_part(tenant, 0, 1, EndReason::ShuttingDown);
        }
    }

    /// Ends one of `parts` equal parts of all connections, because this node is overloaded and another one has room for them.
    /// It visits every connection, so call it on a thread that serves no sockets.
    pub fn shed_connections(&self, part: u64, parts: u64) {
        for tenant in self.connected_tenants() {
            let connections = &self.state.connections;
            connections.end_part(tenant, part, parts, EndReason::Overloaded);
        }
    }

    /// A quarantined front end renews no lease and opens no node session. When its leases have run out, it disconnects its
    /// devices, and no other node waits for it any more.
    pub fn set_quarantined(&self, is_quarantined: bool) {
        self.state
            .is_quarantined
            .store(is_quarantined, Ordering::Relaxed);
    }

    /// Says how many nodes serve devices. Each may always spend an equal part of a tenant's rates.
    pub fn share_limits(&self, nodes: NonZeroU32) {
        self.state.limits.directory().share(nodes);
    }

    /// The work that no client waits for. Run it beside the front end.
    pub fn background(&self) -> Background {
        let state = &self.state;
        Background {
            dist: state.dist.clone(),
            inbox: state.inbox.clone(),
            retain: state.retain.clone(),
            limits: Arc::downgrade(&state.limits),
            events: state.events.clone(),
            environment: state.environment.clone(),
        }
    }

    /// Measures what tenants use of their limits. A node needs one.
    pub fn usage_meter(&self) -> UsageMeter {
        UsageMeter::new(Arc::clone(&self.state))
    }

    /// Reads what tenants have used. A node needs one.
    pub fn meter_reader(&self) -> MeterReader {
        MeterReader::new(Arc::clone(&self.state))
    }

    /// The counters of this front end.
    pub fn metrics(&self) -> &Arc<Metrics> {
        &self.state.metrics
    }

    /// What this front end counts for a tenant. `None`: there is no such tenant.
    pub fn tenant_live(&self, tenant: TenantId) -> Option<TenantLive> {
        let limits = self.state.limits.peek(tenant)?;
        let counts = self.state.counts.get(tenant);
        let counts = counts.as_deref();
        let dropped = |reason| counts.map_or(0, |counts| counts.dropped(reason));
        Some(TenantLive {
            connections: limits.connections(),
            subscriptions: self.state.own_subscriptions(tenant),
            memory_bytes: limits.memory(),
            received: counts.map_or(0, TenantCounts::received),
            delivered: counts.map_or(0, TenantCounts::delivered),
            dropped: DropReason::ALL.map(|reason| (reason, dropped(reason))),
        })
    }

    /// The tenants that have connections here.
    pub fn connected_tenants(&self) -> Vec<TenantId> {
        self.state.tenants.ids()
    }

    /// Whether the tenant has connections here, also if they are still ending.
    pub fn has_connections(&self, tenant: TenantId) -> bool {
        self.state.tenants.known(tenant).is_some()
    }

    /// Ends all connections with a DISCONNECT, and waits until their sessions are detached.
    pub async fn shutdown(&self) {
        self.state.shutdown.cancel();
        self.state.connections.end_all(EndReason::ShuttingDown);
        self.state.tasks.close();
        if tokio::time::timeout(SHUTDOWN_MAX, self.state.tasks.wait())
            .await
            .is_err()
        {
            tracing::warn!("some connections have not ended within {SHUTDOWN_MAX:?}");
        }
        store_drops::store_last(&self.state).await;
        if self.state.peers.is_some() {
            cluster::end_own_sessions(&self.state).await;
        }
    }
}

fn assemble(services: Services, environment: Environment) -> FrontendState {
    let metrics = Arc::<Metrics>::default();
    let Stores {
        dist,
        inbox,
        retain,
        transport,
    } = services.stores;
    let limits = Arc::new(ActiveLimits::new(services.config.clone()));
    // The inbox may outlive the front end, and must not keep the configuration's file open.
    let active = Arc::downgrade(&limits);
    inbox.limit_by(move |tenant| {
        let limits = active.upgrade().and_then(|active| active.peek(tenant));
        limits
            .map(|limits| bounds_with_overdraft(&limits))
            .unwrap_or_default()
    });
    let directory = Arc::clone(limits.directory());
    dist.payers()
        .find_with(move |tenant| directory.payer(tenant));
    let clock = Clock::start();
    FrontendState {
        publisher_rights: PublisherRights::new(services.config.clone()),
        login: Arc::new(Login::new(
            services.config.clone(),
            services.server_key,
            services.login,
        )),
        due_purges: DuePurges::default(),
        interruptions: Interruptions::default(),
        stamper: Stamper::new(environment.seed()),
        config: services.config,
        limits,
        dist,
        inbox,
        retain,
        received_payloads: MemoryBudgets::new(RECEIVED_PAYLOAD_BYTES_MAX),
        storing_payloads: MemoryBudgets::new(STORING_PAYLOAD_BYTES_MAX),
        peers: transport.map(Peers::new),
        catch_up_rounds: CatchUpRounds::default(),
        admission: OnceLock::new(),
        is_quarantined: AtomicBool::new(false),
        session_limits: Arc::new(connection_limits::before_login()),
        decode_limits: DecodeLimits::default(),
        methods: Arc::default(),
        tenants: Tenants::default(),
        spending_tenants: Mutex::default(),
        connections: ConnectionIndex::default(),
        mailboxes: Mailboxes::default(),
        expiring: Expiring::default(),
        credential_uses: CredentialUses::default(),
        turns: TurnScheduler::new(),
        throttle: Throttle::default(),
        wheel: Wheel::new(),
        counts: AllCounts::new(Arc::clone(&metrics), services.events.clone(), clock),
        events: services.events,
        unheard_events: UnheardEvents::default(),
        metrics,
        clock,
        environment,
        tasks: TaskTracker::new(),
        runtime: tokio::runtime::Handle::current(),
        shutdown: CancellationToken::new(),
        next_connection: AtomicU64::new(1),
        next_stream: AtomicU64::new(1),
    }
}

async fn watch_delays(state: Arc<FrontendState>) {
    let watching = state
        .throttle
        .watch(&state.metrics.tenants_throttled, |tenant| {
            state.limits.directory().payer(tenant)
        });
    state.shutdown.run_until_cancelled(watching).await;
}

async fn turn_wheel(state: Arc<FrontendState>) {
    let mut ticks = tokio::time::interval(TICK);
    // If this task was late, connections could not be read either, so their time must not run faster now.
    ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    loop {
        tokio::select! {
            biased;
            () = state.shutdown.cancelled() => return,
            _ = ticks.tick() => {
                state.wheel.turn();
                state.expiring.end_due(state.environment.date_seconds());
            }
        }
    }
}

/// Applies changes of the configuration to limits and connections. The configuration holds this listener, and the
/// front end holds the configuration. So the listener has only a weak reference to the front end.
#[derive(Debug)]
struct ConfigListener(Weak<FrontendState>);

impl Listener for ConfigListener {
    fn applied(&self, change: ConfigChange<'_>) {
        let Some(state) = self.0.upgrade() else {
            return;
        };
        let FrontendState {
            limits,
            connections,
            counts,
            events,
            ..
        } = &*state;
        events.forget_answers();
        match change {
            ConfigChange::TenantSet {
                tenant,
                former,
                record,
            } => set_tenant(&state, tenant, former.map(Arc::as_ref), record),
            ConfigChange::TenantRemoved { tenant } | ConfigChange::TenantUnknown { tenant } => {
                state.interruptions.end(tenant, state.environment.now_ms());
                limits.remove(tenant);
                if matches!(change, ConfigChange::TenantUnknown { .. }) {
                    state.note_lock_out_changed(tenant);
                }
                counts.forget(tenant);
                connections.end_tenant(tenant, EndReason::TenantClosed);
            }
            ConfigChange::CredentialSet { tenant, id, record } => {
                connections.end_old_secrets(tenant, id, record);
                connections.rights_changed(tenant, id.into());
                for principal in state.login.namesakes(tenant, record) {
                    connections.rights_changed(tenant, principal);
                }
            }
            ConfigChange::CredentialRemoved { tenant, id } => {
                connections.end_credential(tenant, id);
                for partition in tenant.partitions() {
                    state.inbox.integrations().recheck(partition, 0);
                }
                if state
                    .config
                    .message_writer(tenant, id)
                    .is_none_or(|writer| writer.is_purged())
                {
                    state.due_purges.add(tenant);
                }
            }
            ConfigChange::ObjectsChanged { tenant } => {
                state.end_banned(tenant);
                if state.is_log_configured(tenant) {
                    state.inbox.event_log().note_due(tenant, 0);
                }
                connections.objects_changed(tenant);
            }
        }
    }
}

/// It loads nothing of an idle tenant, because a change of a plan sets all of its tenants.
fn set_tenant(
    state: &FrontendState,
    tenant: TenantId,
    former: Option<&TenantRecord>,
    record: &TenantRecord,
) {
    let (before, settings) = (
        former.map(|former| former.settings.effective()),
        record.settings.effective(),
    );
    if former.is_none() {
        // The tenant may have been here before, with a purge that did not end.
        state.due_purges.add(tenant);
    }
    match record.is_converting {
        true => state.interruptions.begin(tenant),
        false => state.interruptions.end(tenant, state.environment.now_ms()),
    }
    state.limits.change(tenant, record);
    if settings.event_log == EventLog::On {
        state.inbox.event_log().note_due(tenant, 0);
    } else if before.is_some_and(|before| before.event_log == EventLog::On) {
        state.close_log(tenant);
    }
    if before.map(|before| before.wide_subscriptions) != Some(settings.wide_subscriptions) {
        // Each connection checks its subscriptions again.
        state.connections.objects_changed(tenant);
    }
    if former.map_or(TenantStatus::Active, |former| former.status) != record.status {
        state.note_lock_out_changed(tenant);
        will::note_status_changed(state, tenant);
    }
    if record.status == TenantStatus::Suspended {
        state
            .connections
            .end_tenant(tenant, EndReason::TenantClosed);
    }
}
