//! The nodes. A node keeps its disk; its processes end and start again. After a repair it has another id.

mod gossip;
mod repair;

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tessera_shard::{
    DamageMonitor, Engine, EngineOptions, Environment, OpenError, Shard, ShardStatus, Store,
    StoreKind, Workers,
};
use tessera_tenancy::{ClusterId, NodeId};
use tokio::sync::{Notify, mpsc};
use tokio::time::{sleep, timeout};

use crate::damage::Planned;
use crate::disk::SimDisk;
use crate::history::History;
use crate::invariants::{
    every_operation_ends, fenced_for_a_reason, no_panic, recovers, repaired_for_a_reason,
};
use crate::journal::{FaultKind, Journal};
use crate::lives::{Lives, LivesCopy};
use crate::machine::Registers;
use crate::net::{NetFaults, SimNet};
use crate::observer::Observer;
use crate::plan::Plan;
use crate::register::Key;
use crate::rng::Rng;

const KIND: StoreKind = StoreKind::Inbox;
/// With so many shards no range is split any more, neither by the operator nor because of its size.
pub(crate) const SHARDS_MAX: usize = 8;
/// Simulated time that a start or a shutdown may take.
const START_WITHIN: Duration = Duration::from_secs(60);
/// Most stop requests that wait at a node; more are dropped.
const STOP_REQUESTS_MAX: usize = 4;
/// Pause before a node that could not start tries again.
const RETRY_AFTER: Duration = Duration::from_millis(400);
/// A repair adds this to the id of a node, so the last digits still name its machine.
const ID_STEP: u64 = 0x100;
const ARCHIVE_FILE: &str = "log.redb";

/// Everything in a run.
#[derive(Debug)]
pub(crate) struct World {
    pub(crate) plan: Plan,
    pub(crate) journal: Journal,
    pub(crate) net: SimNet,
    pub(crate) history: History,
    pub(crate) nodes: Vec<Arc<Node>>,
    observer: Arc<Observer>,
    /// The nodes that every Raft group should have as members.
    wanted: Mutex<BTreeSet<NodeId>>,
    is_healing: AtomicBool,
}

/// One node.
#[derive(Debug)]
pub(crate) struct Node {
    id: AtomicU64,
    pub(crate) disk: SimDisk,
    skew_ms: u64,
    phase: Mutex<Phase>,
    /// Counts the processes. No rollback changes it.
    starts: AtomicU64,
    pub(crate) lives: Lives,
    /// It happens before the next start. A rollback may wait for a later one.
    pub(crate) planned: Mutex<Option<Planned>>,
    /// The replicas when the last process ended. `None`: no process has opened this folder.
    last_replicas: Mutex<Option<Vec<ShardStatus>>>,
    is_founded: AtomicBool,
    process: Mutex<Option<Process>>,
    stop_requests: mpsc::Sender<StopRequest>,
    /// Moved to the task that starts and stops processes.
    stop_receiver: Mutex<Option<mpsc::Receiver<StopRequest>>>,
}

/// `Spare` → `Used` → `Gone`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Phase {
    /// It never ran.
    Spare,
    Used,
    /// Lost for ever.
    Gone,
}

/// How a process ends, and for how long the node is down then.
#[derive(Debug, Clone, Copy)]
pub(crate) struct StopRequest {
    pub(crate) stop: Stop,
    pub(crate) down: Duration,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Stop {
    Kill,
    CutPower,
    Shutdown,
    /// The node never starts again, and its disk is lost. Another node replaces it.
    Lose,
}

/// A process of a node that is running. Cheap to clone. Drop it once the process has ended.
#[derive(Clone)]
pub(crate) struct Process {
    engine: Engine,
    store: Store<Registers>,
    ended: Arc<Ended>,
}

impl std::fmt::Debug for Process {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Process")
    }
}

impl Process {
    /// The shard of a key, if there is a replica of it.
    pub(crate) fn shard(&self, key: Key) -> Option<Shard<Registers>> {
        self.store.find_shard(key.tenant_id(), &key.rest())
    }

    pub(crate) fn shards(&self) -> Vec<Shard<Registers>> {
        self.store.shards().collect()
    }

    /// The damage that the engine has found.
    pub(crate) fn damage(&self) -> Option<Arc<str>> {
        self.engine.damage().found()
    }

    /// Returns once the process has ended.
    pub(crate) async fn ended(&self) {
        self.ended.wait().await;
    }
}

/// An event that happens once. Wakes waiting tasks in the order in which they began to wait.
#[derive(Debug, Default)]
struct Ended {
    has: AtomicBool,
    notify: Notify,
}

impl Ended {
    fn set(&self) {
        self.has.store(true, Ordering::Release);
        self.notify.notify_waiters();
    }

    async fn wait(&self) {
        let notified = self.notify.notified();
        if !self.has.load(Ordering::Acquire) {
            notified.await;
        }
    }
}

impl World {
    pub(crate) fn new(plan: Plan, journal: Journal) -> Arc<Self> {
        let seed = plan.seed;
        let quiet = NetFaults::none(plan.net.usual_max);
        let observer = Arc::new(Observer::new(journal.clone()));
        let rng = Rng::of_part(seed, 2);
        let net = SimNet::new(quiet, rng, journal.clone(), Some(Arc::clone(&observer)));
        let nodes = (1..=plan.nodes + plan.spares).map(|id| {
            let rng = Rng::of_part(seed, 100 + id);
            let disk = SimDisk::new(id, plan.disk, rng, journal.clone());
            let skew_ms = Rng::of_part(seed, 200 + id).between(0, plan.engine.skew_ms_max);
            Arc::new(Node::new(NodeId(id), disk, skew_ms))
        });
        Arc::new(Self {
            nodes: nodes.collect(),
            observer,
            wanted: Mutex::new((1..=plan.nodes).map(NodeId).collect()),
            plan,
            journal,
            net,
            history: History::default(),
            is_healing: AtomicBool::new(false),
        })
    }

    pub(crate) fn observer(&self) -> &Observer {
        &self.observer
    }

    /// Starts the first members.
    pub(crate) fn start(self: &Arc<Self>) {
        for id in self.wanted() {
            self.start_node(id);
        }
    }

    pub(crate) fn node(&self, id: NodeId) -> Option<&Arc<Node>> {
        self.nodes.iter().find(|node| node.id() == id)
    }

    /// The nodes that every Raft group should have as members.
    pub(crate) fn wanted(&self) -> Vec<NodeId> {
        self.wanted.lock().iter().copied().collect()
    }

    /// The members of the cluster, with or without replicas.
    pub(crate) fn members(&self) -> impl Iterator<Item = &Arc<Node>> {
        self.nodes
            .iter()
            .filter(|node| *node.phase.lock() == Phase::Used)
    }

    /// The member whose data is damaged, or will be.
    pub(crate) fn damaged(&self) -> Option<&Arc<Node>> {
        self.members()
            .find(|node| node.disk.damage().is_some() || node.planned.lock().is_some())
    }

    /// Whether a node may be lost. Another one must be able to replace it, and no other node may have lost anything.
    pub(crate) fn can_lose_one(&self) -> bool {
        !self.idle().is_empty() && self.damaged().is_none() && self.has_all_copies()
    }

    /// Whether the ranges have several replicas, and no group still counts on a node that was lost or has set its data aside.
    pub(crate) fn has_all_copies(&self) -> bool {
        let is_gone = |id: &NodeId| {
            let node = self.node(*id);
            node.is_none_or(|node| *node.phase.lock() == Phase::Gone)
        };
        if self.plan.nodes == 1 {
            return false;
        }
        self.wanted().into_iter().all(|id| {
            let process = self.node(id).and_then(|node| node.process());
            process.is_some_and(|process| {
                let members = process.shards().into_iter().map(|shard| shard.members());
                let mut all =
                    members.flat_map(|members| [members.voters, members.learners].concat());
                !all.any(|member| is_gone(&member))
            })
        })
    }

    /// `new` replaces `old`, which keeps its data.
    pub(crate) fn swap(self: &Arc<Self>, old: NodeId, new: NodeId) {
        let mut wanted = self.wanted.lock();
        if wanted.contains(&old) && !wanted.contains(&new) {
            wanted.remove(&old);
            wanted.insert(new);
            drop(wanted);
            self.journal.note("swap", &[old.0, new.0]);
            self.start_node(new);
        }
    }

    /// Nodes that could run, and should not be members now.
    pub(crate) fn idle(&self) -> Vec<NodeId> {
        let wanted = self.wanted.lock();
        let is_idle =
            |node: &&Arc<Node>| !wanted.contains(&node.id()) && *node.phase.lock() != Phase::Gone;
        let idle = self.nodes.iter().filter(is_idle);
        idle.map(|node| node.id()).collect()
    }

    /// A node is lost: another node replaces it.
    fn replace(self: &Arc<Self>, old: &Node) {
        *old.phase.lock() = Phase::Gone;
        self.journal.count(FaultKind::NodeReplaced);
        self.journal.trace(|| format!("node {} is lost", old.id()));
        if let Some(new) = self.idle().first() {
            self.swap(old.id(), *new);
        }
    }

    fn start_node(self: &Arc<Self>, id: NodeId) {
        let Some(node) = self.node(id) else {
            return;
        };
        let was = std::mem::replace(&mut *node.phase.lock(), Phase::Used);
        if was == Phase::Spare {
            gossip::admit(self, node);
            tokio::spawn(Arc::clone(node).supervise(Arc::clone(self)));
        }
    }

    /// Ends all faults.
    pub(crate) fn heal(&self) {
        self.is_healing.store(true, Ordering::Release);
        self.net
            .set_faults(NetFaults::none(self.plan.net.usual_max));
        self.net.mend_all();
        for node in &self.nodes {
            node.disk.heal();
        }
    }

    pub(crate) fn is_healing(&self) -> bool {
        self.is_healing.load(Ordering::Acquire)
    }
}

impl Node {
    fn new(id: NodeId, disk: SimDisk, skew_ms: u64) -> Self {
        let (stop_requests, stop_receiver) = mpsc::channel(STOP_REQUESTS_MAX);
        Self {
            id: AtomicU64::new(id.0),
            disk,
            skew_ms,
            phase: Mutex::new(Phase::Spare),
            starts: AtomicU64::new(0),
            lives: Lives::default(),
            planned: Mutex::default(),
            last_replicas: Mutex::default(),
            is_founded: AtomicBool::new(false),
            process: Mutex::default(),
            stop_requests,
            stop_receiver: Mutex::new(Some(stop_receiver)),
        }
    }

    pub(crate) fn id(&self) -> NodeId {
        NodeId(self.id.load(Ordering::Relaxed))
    }

    /// The process, if the node is running.
    pub(crate) fn process(&self) -> Option<Process> {
        self.process.lock().clone()
    }

    /// Asks the process to end. `false`: too many requests wait, and this one is dropped.
    pub(crate) fn request_stop(&self, stop: Stop, down: Duration) -> bool {
        self.stop_requests
            .try_send(StopRequest { stop, down })
            .is_ok()
    }

    /// Starts processes, and ends them on request.
    pub(crate) async fn supervise(self: Arc<Self>, world: Arc<World>) {
        let Some(mut stop_requests) = self.stop_receiver.lock().take() else {
            return;
        };
        while *self.phase.lock() != Phase::Gone {
            self.suffer_planned(&world);
            let damage = DamageMonitor::default();
            let Some(process) = self.start(&world, &damage).await else {
                self.repair_if_needed(&world, &damage).await;
                sleep(RETRY_AFTER).await;
                continue;
            };
            let down = self.live(&world, process, &mut stop_requests).await;
            sleep(down).await;
            // Requests that arrived meanwhile were for the process that has ended.
            while stop_requests.try_recv().is_ok() {}
        }
    }

    fn suffer_planned(&self, world: &World) {
        let Some(planned) = self.planned.lock().take() else {
            return;
        };
        if let Planned::Rollback(_, copy) = &planned
            && !world.plan.has_any_rollback
            && world.members().any(|other| self.could_mislead(other, copy))
        {
            world
                .journal
                .trace(|| format!("node {} is not rolled back yet", self.id()));
            *self.planned.lock() = Some(planned);
            return;
        }
        planned.happen(&self.disk, &self.lives);
    }

    /// Whether another member may lack entries that this node has stored, and has heard nothing that tells the copy from the
    /// present disk. The two could elect a leader, and neither could know what they lack.
    fn could_mislead(&self, other: &Self, copy: &LivesCopy) -> bool {
        if other.id() == self.id() || other.lives.has_heard_since(self.id(), copy) {
            return false;
        }
        let theirs = other.process().map(|process| process.engine.shards());
        let is_there = |own: &ShardStatus| {
            theirs
                .iter()
                .flatten()
                .any(|one| one.id == own.id && one.term >= own.term && one.applied >= own.last)
        };
        !self.last_replicas.lock().iter().flatten().all(is_there)
    }

    /// Starts a process. `None` if it could not.
    async fn start(&self, world: &Arc<World>, damage: &DamageMonitor) -> Option<Process> {
        if self.lives.is_outdated() {
            return None;
        }
        // As `tessera_shard::check_log_exists`, which needs real files.
        if self.last_replicas.lock().is_some() && self.disk.lacks(ARCHIVE_FILE) {
            damage.report(&"the log is missing or empty");
            return None;
        }
        let life = self.starts.fetch_add(1, Ordering::Relaxed) + 1;
        let mut options = self.options(world, life);
        options.damage = damage.clone();
        world.journal.note("start", &[self.id().0, life]);
        let opening = timeout(START_WITHIN, self.open(world, options));
        let opened = tokio::select! {
            biased;
            () = self.disk.until_cut() => None,
            opened = opening => Some(opened),
        };
        let why = match opened {
            Some(Ok(Ok(process))) => {
                let guarded = gossip::Guarded {
                    world: Arc::downgrade(world),
                    node: self.id(),
                    engine: process.engine.downgrade(),
                };
                world.net.connect(self.id(), life, Arc::new(guarded));
                *self.process.lock() = Some(process.clone());
                return Some(process);
            }
            Some(Ok(Err(error))) => Some(error.to_string()),
            Some(Err(_late)) => Some("the start did not end".to_owned()),
            None => None,
        };
        world.net.disconnect(self.id());
        if let Some(why) = why
            && self.disk.is_on()
        {
            self.failed(world, &why);
        }
        self.disk.end_life();
        None
    }

    async fn open(&self, world: &World, options: EngineOptions) -> Result<Process, OpenError> {
        let engine = Engine::open(options)?;
        if self.id() == NodeId(1) && !self.is_founded.load(Ordering::Relaxed) {
            let members = (1..=world.plan.nodes).map(NodeId).collect::<Vec<_>>();
            engine.init_store(KIND, world.plan.ranges, &members).await?;
            self.is_founded.store(true, Ordering::Relaxed);
        }
        let (node, observer) = (self.id().0, Arc::clone(&world.observer));
        let filler_rows = world.plan.filler_rows;
        let make = move |shard| Registers {
            node,
            number: observer.number_machine(),
            shard,
            filler_rows,
            observer: Arc::clone(&observer),
        };
        let store = engine.join_store(KIND, make).await?;
        engine.keep_scrubbing();
        Ok(Process {
            engine,
            store,
            ended: Arc::default(),
        })
    }

    fn options(&self, world: &World, life: u64) -> EngineOptions {
        let (choices, journal) = (world.plan.engine, world.journal.clone());
        let skew_ms = self.skew_ms;
        let clock = move || date_ms(&journal, skew_ms);
        let cluster = ClusterId::from_bytes([7; 16]);
        let mut options = EngineOptions::new(
            Path::new(""),
            self.id(),
            cluster,
            self.lives.begin(life),
            Arc::new(clock),
        );
        options.transport = Some(world.net.line(self.id(), life));
        options.timing = choices.timing;
        options.propose_timeout = choices.propose_timeout;
        options.queue_bytes_max = choices.queue_bytes_max;
        options.in_flight_bytes_max = choices.in_flight_bytes_max;
        options.checkpoint_interval = choices.checkpoint_interval;
        options.checkpoint_bytes = choices.checkpoint_bytes;
        options.laggard_log_bytes_max = choices.laggard_log_bytes_max;
        options.range_bytes_max = world.plan.range_bytes_max;
        options.ranges_max = SHARDS_MAX;
        options.stripes = choices.stripes;
        options.state_cache_bytes = choices.cache_bytes;
        options.log_cache_bytes = choices.cache_bytes;
        let random = Rng::of_part(world.plan.seed, (life << 16) | self.id().0);
        options.environment = Environment {
            workers: Workers::Tasks,
            asserts_invariants: true,
            disk: Some(self.disk.begin_life()),
            random: Some(random.into_random()),
        };
        options
    }

    /// Waits until the process ends. Returns how long the node is down then.
    async fn live(
        &self,
        world: &Arc<World>,
        process: Process,
        stop_requests: &mut mpsc::Receiver<StopRequest>,
    ) -> Duration {
        let mut fenced = process.engine.fenced();
        let fence = async {
            let cause = fenced.wait_for(Option::is_some).await;
            cause.map_or_else(|_| None, |cause| cause.clone())
        };
        let damage = process.engine.damage().clone();
        let briefly = |stop| StopRequest {
            stop,
            down: RETRY_AFTER,
        };
        // A process that is ended from outside forgets the damage that it has found.
        let (request, is_own_decision) = tokio::select! {
            biased;
            () = self.disk.until_cut() => (briefly(Stop::CutPower), false),
            cause = fence => {
                if self.disk.is_on() {
                    let why = cause.map_or_else(String::new, |cause| cause.to_string());
                    self.failed(world, &format!("fenced while {why}"));
                }
                (briefly(Stop::Kill), self.disk.is_on())
            }
            () = self.lives.until_outdated() => (briefly(Stop::Kill), true),
            request = stop_requests.recv() => (request.unwrap_or_else(|| briefly(Stop::Kill)), false),
            () = repair::until_repairable(world, self, &damage) => (briefly(Stop::Shutdown), true),
            never = gossip::run(world, self, &process.engine) => match never {},
        };
        self.end(world, process, request.stop).await;
        if is_own_decision {
            self.repair_if_needed(world, &damage).await;
        }
        request.down
    }

    async fn end(&self, world: &Arc<World>, process: Process, stop: Stop) {
        world.journal.note("stop", &[self.id().0]);
        world
            .journal
            .trace(|| format!("node {} stops: {stop:?}", self.id()));
        // An engine that was shut down lists no replicas.
        let shards = process.shards();
        match stop {
            Stop::Kill => {}
            Stop::CutPower => self.disk.cut_power(),
            Stop::Shutdown => {
                // A node still writes while it shuts down, and announces that.
                let shutdown = tokio::select! {
                    biased;
                    shutdown = timeout(START_WITHIN, process.engine.shutdown()) => shutdown,
                    never = gossip::run(world, self, &process.engine) => match never {},
                };
                if shutdown.is_err() {
                    let detail = format!("the shutdown of node {} did not end", self.id());
                    world.journal.violated(every_operation_ends::NAME, detail);
                }
            }
            Stop::Lose => {
                self.disk.end_life();
                world.replace(self);
            }
        }
        if matches!(stop, Stop::Kill | Stop::Shutdown) {
            world.net.close_port(self.id());
        }
        self.disk.end_life();
        world.net.disconnect(self.id());
        *self.last_replicas.lock() = Some(shards.iter().map(Shard::status).collect());
        *self.process.lock() = None;
        process.ended.set();
    }

    /// The process stopped by itself.
    fn failed(&self, world: &Arc<World>, why: &str) {
        world
            .journal
            .trace(|| format!("node {} failed: {why}", self.id()));
        let held = fenced_for_a_reason::check(self.id().0, self.disk.has_reported_errors(), why);
        world.journal.check(fenced_for_a_reason::NAME, held);
    }

    /// Replaces the member, if its process has ended because of its data and the others can do without that.
    async fn repair_if_needed(&self, world: &World, damage: &DamageMonitor) {
        let outdated = self
            .lives
            .is_outdated()
            .then(|| Arc::from("the others know a later run"));
        let Some(what) = damage.found().or(outdated) else {
            return;
        };
        let (id, journal) = (self.id(), &world.journal);
        journal.trace(|| format!("node {id} has found damage: {what}"));
        let held = repaired_for_a_reason::check(id.0, self.disk.damage().is_some(), &what);
        journal.check(repaired_for_a_reason::NAME, held);
        no_panic::excuse_redb();
        match repair::until_replaceable(world, self).await {
            Ok(()) => self.become_new_member(world),
            Err(obstacle) if obstacle.is_final() => {
                journal.violated(
                    recovers::NAME,
                    format!("node {id} needs an operator: {obstacle}"),
                );
            }
            Err(obstacle) => journal.trace(|| format!("node {id} is not repaired now: {obstacle}")),
        }
    }

    fn become_new_member(&self, world: &World) {
        if let Some(damage) = self.disk.set_aside() {
            world.journal.count(damage.repaired());
        }
        *self.planned.lock() = None;
        *self.last_replicas.lock() = None;
        self.lives.restore(LivesCopy::default());
        let former = NodeId(self.id.fetch_add(ID_STEP, Ordering::Relaxed));
        world.journal.note("repair", &[former.0, self.id().0]);
        gossip::admit(world, self);
        let mut wanted = world.wanted.lock();
        if wanted.remove(&former) {
            wanted.insert(self.id());
        }
    }
}

/// What the clock of a node shows.
fn date_ms(journal: &Journal, skew_ms: u64) -> u64 {
    let elapsed = u64::try_from(journal.elapsed().as_millis()).unwrap_or(u64::MAX);
    1_000_000 + skew_ms + elapsed
}
