//! One node. It keeps its disk; its processes, each with the whole data plane, end and start again.

use std::net::SocketAddr;
use std::num::NonZeroU32;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use tessera_cluster::Service;
use tessera_config::{Config, MemoryDisk};
use tessera_frontend::{Events, Frontend, LoginOptions, Services, Stores};
use tessera_shard::{
    ClusterClock, Engine, EngineOptions, KnownLevel, LogPosition, ShardStatus, StoreKind, Workers,
};
use tessera_tenancy::{ClusterId, Incarnation, NodeId, TenantId};
use tokio::sync::mpsc;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use crate::contract;
use crate::disk::SimDisk;
use crate::invariants::{every_operation_ends, fenced_for_a_reason};
use crate::net::RequestHandler;
use crate::rng::Rng;
use crate::service::bills::Bills;
use crate::service::catch_up::{self, ConfigHandler};
use crate::service::clock::MachineClock;
use crate::service::environment::Environment;
use crate::service::log_reader::LogReader;
use crate::service::network::Link;
use crate::service::pipe::{CutHandle, ServerEnd};
use crate::service::placement::View;
use crate::service::tenants::{self, Refused};

/// Simulated time that a start or a shutdown may take.
const START_WITHIN: Duration = Duration::from_secs(60);
/// Most stop requests that wait at a node; more are dropped.
const STOP_REQUESTS_MAX: usize = 4;
/// Pause before a node that could not start tries again.
const RETRY_AFTER: Duration = Duration::from_millis(400);
const KINDS: [StoreKind; 3] = [StoreKind::Dist, StoreKind::Inbox, StoreKind::Retain];

/// A simulated node, whose disk outlives its processes.
#[derive(Debug)]
pub(crate) struct Node {
    pub(crate) id: NodeId,
    pub(crate) disk: SimDisk,
    config_disk: MemoryDisk,
    pub(crate) clock: MachineClock,
    lives: AtomicU64,
    is_founded: AtomicBool,
    /// Cancelled when the node leaves and takes no more devices.
    pub(crate) draining: CancellationToken,
    has_left: AtomicBool,
    process: Mutex<Option<Process>>,
    stop_requests: mpsc::Sender<StopRequest>,
    /// Moved to the task that starts and stops processes.
    stop_receiver: Mutex<Option<mpsc::Receiver<StopRequest>>>,
}

/// How a process ends, and for how long the node is down then.
#[derive(Debug, Clone, Copy)]
struct StopRequest {
    stop: Stop,
    down: Duration,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Stop {
    Kill,
    CutPower,
    Shutdown,
}

/// A process of a node that is running. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct Process {
    pub(crate) engine: Engine,
    clock: ClusterClock,
    /// `None` if ranges do not move in this run.
    pub(crate) view: Option<View>,
    pub(crate) frontend: Frontend,
    pub(crate) config: Config,
    pub(crate) stores: Stores,
    /// Only in runs with idle tenants.
    pub(crate) bills: Option<Bills>,
    cut_handles: Arc<Mutex<Vec<CutHandle>>>,
    /// Stops the background work.
    stop: CancellationToken,
}

impl Process {
    /// Serves a device.
    pub(crate) fn serve(&self, stream: ServerEnd, peer: SocketAddr) {
        let mut cut_handles = self.cut_handles.lock();
        cut_handles.retain(|cut_handle| !cut_handle.is_gone());
        cut_handles.push(stream.cut_handle());
        drop(cut_handles);
        self.frontend.serve(stream, peer);
    }

    fn replicas(&self) -> impl Iterator<Item = (&'static str, ShardStatus)> {
        let (dist, inbox, retain) = (
            self.stores.dist.shards(),
            self.stores.inbox.shards(),
            self.stores.retain.shards(),
        );
        let stores = [("dist", dist), ("inbox", inbox), ("retain", retain)];
        let stores = stores.into_iter();
        stores.flat_map(|(store, shards)| shards.into_iter().map(move |shard| (store, shard)))
    }

    /// Messages that came from and went to a tenant's clients.
    pub(crate) fn counted(&self, tenant: TenantId) -> Option<(u64, u64)> {
        if let Some(bill) = self.bills.as_ref().map(|bills| bills.of(tenant)) {
            // The counters of a tenant end when it is released, but its bill does not.
            return Some((bill.messages_in, bill.messages_out));
        }
        let live = self.frontend.tenant_live(tenant)?;
        Some((live.received, live.delivered))
    }

    /// Whether it still has connections or votes, and so cannot leave yet.
    pub(crate) fn has_work(&self) -> bool {
        self.frontend.metrics().connections.get() > 0 || !self.engine.voting_shards().is_empty()
    }

    /// The state of its replicas, as text.
    pub(crate) fn standing(&self) -> String {
        let index = |position: Option<LogPosition>| position.map_or(0, |at| at.index);
        let told = self.replicas().map(|(store, shard)| {
            let leader = shard.leader.map_or(0, |leader| leader.0);
            let (last, committed) = (index(shard.last), index(shard.committed));
            let applied = index(shard.applied);
            format!(
                "{store} from {:?}: node {leader} leads in term {}, entries {last}, committed \
                 {committed}, applied {applied}",
                shard.start, shard.term
            )
        });
        let told: Vec<String> = told.collect();
        told.join("; ")
    }

    /// Cuts off all devices.
    fn cut_all_devices(&self) {
        for cut_handle in self.cut_handles.lock().drain(..) {
            cut_handle.cut();
        }
    }

    /// Ends the process as a kill does. Its tasks get errors, and end.
    fn vanish(self) {
        self.stop.cancel();
        self.cut_all_devices();
        tokio::spawn(async move { self.frontend.shutdown().await });
    }
}

/// Answers the requests of other front ends.
struct PeerHandler(Frontend);

impl RequestHandler for PeerHandler {
    fn answer(&self, _from: NodeId, request: Bytes) -> Option<BoxFuture<'static, Bytes>> {
        let frontend = self.0.clone();
        Some(async move { frontend.handle_peer(request).await }.boxed())
    }
}

impl Node {
    pub(crate) fn new(id: NodeId, disk: SimDisk, skew_ms: u64) -> Self {
        let (stop_requests, stop_receiver) = mpsc::channel(STOP_REQUESTS_MAX);
        Self {
            id,
            disk,
            config_disk: MemoryDisk::new(),
            clock: MachineClock::new(id, skew_ms),
            lives: AtomicU64::new(0),
            is_founded: AtomicBool::new(false),
            draining: CancellationToken::new(),
            has_left: AtomicBool::new(false),
            process: Mutex::default(),
            stop_requests,
            stop_receiver: Mutex::new(Some(stop_receiver)),
        }
    }

    /// The node's name in the history of clients.
    pub(crate) fn name(&self) -> Option<contract::Node> {
        u16::try_from(self.id.0).ok().map(contract::Node)
    }

    /// The process, if the node is running.
    pub(crate) fn process(&self) -> Option<Process> {
        self.process.lock().clone()
    }

    /// Asks the process to end. `false`: the node is down, or too many requests wait.
    pub(crate) fn request_stop(&self, stop: Stop, down: Duration) -> bool {
        let is_up = self.process.lock().is_some();
        is_up
            && self
                .stop_requests
                .try_send(StopRequest { stop, down })
                .is_ok()
    }

    /// Ends the process, and starts no other.
    pub(crate) fn shut_down_for_ever(&self) {
        self.has_left.store(true, Ordering::Relaxed);
        self.request_stop(Stop::Shutdown, Duration::ZERO);
    }

    /// Starts processes, and ends them on request.
    pub(crate) async fn supervise(self: Arc<Self>, env: Arc<Environment>) {
        let Some(mut stop_requests) = self.stop_receiver.lock().take() else {
            return;
        };
        while !self.has_left.load(Ordering::Relaxed) {
            let Some(process) = self.start(&env).await else {
                sleep(RETRY_AFTER).await;
                continue;
            };
            let down = self.live(&env, process, &mut stop_requests).await;
            sleep(down).await;
            // Requests that arrived meanwhile were for the process that has ended.
            while stop_requests.try_recv().is_ok() {}
        }
    }

    /// Starts a process. `None` if it could not.
    async fn start(&self, env: &Arc<Environment>) -> Option<Process> {
        let life = self.lives.fetch_add(1, Ordering::Relaxed) + 1;
        env.journal.note("start", &[self.id.0, life]);
        let clock = self.clock.start(env, self.rng(env, life, 2));
        let options = self.options(env, &clock, life);
        let opening = timeout(START_WITHIN, self.open(env, options, clock, life));
        let opened = tokio::select! {
            biased;
            () = self.disk.until_cut() => None,
            opened = opening => Some(opened),
        };
        let why = match opened {
            Some(Ok(Ok(process))) => {
                env.journal.note("up", &[self.id.0, life]);
                *self.process.lock() = Some(process.clone());
                return Some(process);
            }
            Some(Ok(Err(Refused(why)))) => Some(why),
            Some(Err(_late)) => Some("the start did not end".to_owned()),
            None => None,
        };
        env.disconnect(self.id);
        if let Some(why) = why
            && self.disk.is_on()
        {
            self.failed(env, &why);
        }
        self.disk.end_life();
        None
    }

    async fn open(
        &self,
        env: &Arc<Environment>,
        mut options: EngineOptions,
        clock: ClusterClock,
        life: u64,
    ) -> Result<Process, Refused> {
        let stop = CancellationToken::new();
        let stops_unless_open = stop.clone().drop_guard();
        let link = Link::new(env, self.id, life);
        if env.plan.is_cluster() {
            options.transport = Some(Arc::new(link.relay.clone()));
            spawn_until(&stop, link.relay.clone().run());
        }
        let engine = Engine::open(options)?;
        let view = env.plan.is_placed.then(|| {
            let (view, gossip) = View::start(env, &engine, self.draining.clone());
            spawn_until(&stop, gossip);
            view
        });
        let stores = tokio::select! {
            biased;
            cause = fenced(&engine) => return Err(Refused(cause)),
            stores = self.open_stores(env, &engine, &link) => stores?,
        };
        let (shared, id) = (Arc::clone(env), self.id);
        engine.keep_time(move || shared.members.present(id));
        engine.keep_scrubbing();
        let config = tenants::config(&self.config_disk, &env.plan)?;
        link.serve(Service::Config, ConfigHandler(config.clone()));
        if env.is_control_plane_down.load(Ordering::Relaxed) {
            catch_up::with_peers(env, self.id, &link.relay, &config).await?;
        }
        let frontend_environment = tessera_frontend::Environment {
            random: Some(self.rng(env, life, 1).into_random()),
            ..tessera_frontend::Environment::of(&clock)
        };
        let services = Services {
            config: config.clone(),
            stores: stores.clone(),
            server_key: tenants::server_key(),
            login: LoginOptions::default(),
            events: Events::with_log_readers(Vec::new(), Arc::<LogReader>::clone(&env.log_reader)),
        };
        let frontend = Frontend::start(services, frontend_environment);
        if let Some(view) = view.clone() {
            let draining = self.draining.clone();
            frontend.admit_while(move || !draining.is_cancelled());
            let parts = (engine.clone(), stores.clone(), frontend.clone());
            spawn_until(&stop, view.follow(Arc::clone(env), parts));
        } else {
            let nodes = u32::try_from(env.plan.topology.0.len())?;
            frontend.share_limits(NonZeroU32::try_from(nodes)?);
        }
        link.serve(Service::Frontend, PeerHandler(frontend.clone()));
        tokio::spawn(frontend.background().run(stop.clone()));
        let bills = env.plan.has_idle_tenants.then(|| Bills::new(&frontend));
        if let Some(bills) = bills.clone() {
            spawn_until(&stop, bills.keep_measuring(frontend.usage_meter()));
        }
        stops_unless_open.disarm();
        Ok(Process {
            engine,
            clock,
            view,
            frontend,
            config,
            stores,
            bills,
            cut_handles: Arc::default(),
            stop,
        })
    }

    async fn open_stores(
        &self,
        env: &Environment,
        engine: &Engine,
        link: &Link,
    ) -> Result<Stores, Refused> {
        if env.plan.is_cluster() {
            self.found(env, engine).await?;
            link.serve(Service::Engine, engine.downgrade());
        }
        Ok(Stores::open(engine, env.plan.ranges).await?)
    }

    /// The first node makes the key ranges of all stores, once.
    async fn found(&self, env: &Environment, engine: &Engine) -> Result<(), Refused> {
        if self.id != NodeId(1) || self.is_founded.load(Ordering::Relaxed) {
            return Ok(());
        }
        let members = env.plan.founders();
        for kind in KINDS {
            engine.init_store(kind, env.plan.ranges, &members).await?;
        }
        self.is_founded.store(true, Ordering::Relaxed);
        Ok(())
    }

    fn options(&self, env: &Environment, clock: &ClusterClock, life: u64) -> EngineOptions {
        let choices = env.plan.engine;
        let mut options = EngineOptions::new(
            Path::new(""),
            self.id,
            ClusterId::from_bytes([7; 16]),
            Incarnation(life),
            clock.time(),
        )
        .with_cluster_clock(clock);
        options.level = KnownLevel::new(env.members.level(self.id));
        options.timing = choices.timing;
        options.propose_timeout = choices.propose_timeout;
        options.in_flight_bytes_max = choices.in_flight_bytes_max;
        options.checkpoint_interval = choices.checkpoint_interval;
        options.checkpoint_bytes = choices.checkpoint_bytes;
        options.laggard_log_bytes_max = choices.laggard_log_bytes_max;
        options.notice_bytes_max = env.plan.notice_bytes_max();
        options.stripes = choices.stripes;
        options.state_cache_bytes = choices.cache_bytes;
        options.log_cache_bytes = choices.cache_bytes;
        options.environment = tessera_shard::Environment {
            workers: Workers::Tasks,
            asserts_invariants: true,
            disk: Some(self.disk.begin_life()),
            random: Some(self.rng(env, life, 0).into_random()),
        };
        options
    }

    fn rng(&self, env: &Environment, life: u64, part: u64) -> Rng {
        Rng::of_part(env.plan.seed, (life << 16) | (part << 8) | self.id.0)
    }

    /// Waits until the process ends. Returns how long the node is down then.
    async fn live(
        &self,
        env: &Arc<Environment>,
        process: Process,
        stop_requests: &mut mpsc::Receiver<StopRequest>,
    ) -> Duration {
        let killed = StopRequest {
            stop: Stop::Kill,
            down: RETRY_AFTER,
        };
        let request = tokio::select! {
            biased;
            () = self.disk.until_cut() => StopRequest { stop: Stop::CutPower, ..killed },
            cause = fenced(&process.engine) => {
                if self.disk.is_on() {
                    self.failed(env, &format!("fenced while {cause}"));
                }
                killed
            }
            what = process.engine.damage().until_found() => {
                if self.disk.is_on() {
                    self.failed(env, &format!("found damage: {what}"));
                }
                killed
            }
            request = stop_requests.recv() => request.unwrap_or(killed),
        };
        self.end(env, process, request.stop).await;
        request.down
    }

    async fn end(&self, env: &Arc<Environment>, process: Process, stop: Stop) {
        env.journal.note("stop", &[self.id.0]);
        env.journal
            .trace(|| format!("node {} stops: {stop:?}", self.id));
        *self.process.lock() = None;
        env.recorder.node_ends(self.name());
        match stop {
            Stop::Kill => {}
            Stop::CutPower => self.disk.cut_power(),
            Stop::Shutdown => {
                process.frontend.shutdown().await;
                process.stop.cancel();
                if timeout(START_WITHIN, process.engine.shutdown())
                    .await
                    .is_err()
                {
                    let detail = format!("the shutdown of node {} did not end", self.id);
                    env.journal.violated(every_operation_ends::NAME, detail);
                }
            }
        }
        if !matches!(stop, Stop::CutPower) {
            env.shards.close_port(self.id);
        }
        self.disk.end_life();
        env.disconnect(self.id);
        self.clock.stop(env, &process.clock);
        process.vanish();
    }

    /// The process stopped by itself.
    fn failed(&self, env: &Environment, why: &str) {
        env.journal
            .trace(|| format!("node {} failed: {why}", self.id));
        let held = fenced_for_a_reason::check(self.id.0, self.disk.has_reported_errors(), why);
        env.journal.check(fenced_for_a_reason::NAME, held);
    }
}

/// Runs work of a process until that ends.
fn spawn_until(stop: &CancellationToken, work: impl Future<Output = ()> + Send + 'static) {
    let stop = stop.clone();
    tokio::spawn(async move {
        tokio::select! {
            biased;
            () = stop.cancelled() => {}
            () = work => {}
        }
    });
}

/// Waits until the engine is fenced. Returns the reason.
async fn fenced(engine: &Engine) -> String {
    let mut fenced = engine.fenced();
    let cause = fenced.wait_for(Option::is_some).await;
    match cause.map(|cause| cause.clone()) {
        Ok(Some(cause)) => cause.to_string(),
        Ok(None) | Err(_) => "the engine has ended".to_owned(),
    }
}
