//! Everything in a run of the whole data plane.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicU16, AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tessera_shard::{Role, ShardId};

use crate::contract::Tenant;
use crate::devices::{self, Dialed, Phases, Recorder};
use crate::disk::SimDisk;
use crate::journal::Journal;
use crate::net::NetFaults;
use crate::rng::Rng;
use crate::service::environment::Environment;
use crate::service::node::{Node, Process, Stop};
use crate::service::pipe::{self, DeviceEnd};
use crate::service::plan::Plan;
use crate::service::tenants;

/// All nodes of one simulation of the data plane, with their environment.
#[derive(Debug)]
pub(crate) struct World {
    pub(crate) env: Arc<Environment>,
    pub(crate) phases: Phases,
    /// Also those that have not joined yet, or have left.
    pub(crate) nodes: Vec<Arc<Node>>,
    ports: AtomicU16,
    /// Mean pause of a client between two actions.
    pause_ms: AtomicU64,
    /// The term of each shard, when it was last looked at.
    terms: Mutex<BTreeMap<ShardId, u64>>,
}

impl World {
    pub(crate) fn new(plan: Plan, journal: Journal) -> Arc<Self> {
        let seed = plan.seed;
        let env = Environment::new(plan, journal);
        let plan = &env.plan;
        let nodes = plan.topology.0.iter().map(|node| {
            let id = node.id.0;
            let rng = Rng::of_part(seed, 100 + id);
            let disk = SimDisk::new(id, plan.disk, rng, env.journal.clone());
            let skew_ms = Rng::of_part(seed, 200 + id).between(0, plan.engine.skew_ms_max);
            Arc::new(Node::new(node.id, disk, skew_ms))
        });
        Arc::new(Self {
            nodes: nodes.collect(),
            phases: Phases::default(),
            pause_ms: AtomicU64::new(u64::try_from(plan.pause.as_millis()).unwrap_or(1)),
            terms: Mutex::default(),
            env,
            ports: AtomicU16::new(1),
        })
    }

    pub(crate) fn start(self: &Arc<Self>) {
        for node in self.members() {
            tokio::spawn(Arc::clone(node).supervise(Arc::clone(&self.env)));
        }
    }

    /// The nodes that have joined, and were not removed.
    pub(crate) fn members(&self) -> Vec<&Arc<Node>> {
        let nodes = self.nodes.iter();
        nodes.filter(|node| self.env.members.has(node.id)).collect()
    }

    /// From now on clients pause so many times longer.
    pub(crate) fn slow_down_clients(&self, factor: u64) {
        let pause_ms = self.pause_ms.load(Ordering::Relaxed);
        self.pause_ms.store(pause_ms * factor, Ordering::Relaxed);
    }

    pub(crate) fn set_net_faults(&self, faults: NetFaults) {
        self.env.shards.set_faults(faults);
        self.env.peers.set_faults(faults);
        self.env.relays.set_faults(faults);
        self.env.configs.set_faults(faults);
    }

    /// Lets no message and no work of a disk take longer than `latency_max`. `None`: they take as long as the plan says.
    /// Only while there are no faults.
    pub(crate) fn set_latency_max(&self, latency_max: Option<Duration>) {
        let usual_max = latency_max.unwrap_or(self.env.plan.net.usual_max);
        self.set_net_faults(NetFaults::none(usual_max));
        for node in &self.nodes {
            node.disk
                .set_latency_max(latency_max.unwrap_or(Duration::MAX));
        }
    }

    /// Ends all faults but cuts, each of which has its own end.
    pub(crate) fn heal(&self) {
        self.set_net_faults(NetFaults::none(self.env.plan.net.usual_max));
        for node in &self.nodes {
            node.disk.heal();
        }
    }

    /// Messages that came from and went to a tenant's clients, as all nodes that are up have counted.
    pub(crate) fn counted(&self, tenant: Tenant) -> (u64, u64) {
        let processes = self.nodes.iter().filter_map(|node| node.process());
        let counted = processes.filter_map(|process| process.counted(tenants::id(tenant)));
        counted.fold((0, 0), |sum, one| (sum.0 + one.0, sum.1 + one.1))
    }

    /// Writes the state of all replicas to the trace.
    pub(crate) fn say_standing(&self) {
        for node in &self.nodes {
            if let Some(process) = node.process() {
                self.env
                    .journal
                    .trace(|| format!("node {}: {}", node.id, process.standing()));
            }
        }
    }

    /// Ends the run. Nodes and networks refer to each other, so they must be separated to be freed.
    pub(crate) fn end(&self) {
        for node in &self.nodes {
            self.env.disconnect(node.id);
        }
    }

    /// All nodes lose power at once.
    pub(crate) fn cut_all_power(&self) {
        for node in &self.nodes {
            node.request_stop(Stop::CutPower, Duration::from_millis(100));
        }
    }

    /// Names a member that is down, or whose ranges are not yet where the layout wants them.
    pub(crate) fn unsettled(&self) -> Option<String> {
        self.members().into_iter().find_map(|node| {
            let Some(process) = node.process() else {
                return Some(format!("node {} is not up", node.id));
            };
            process.view.as_ref()?.unsettled(&process.engine)
        })
    }

    /// Names a shard whose replicas have applied different entries, or whose term has changed since the last call.
    fn unsteady(&self) -> Option<String> {
        let (mut applied, mut terms) = (BTreeMap::new(), self.terms.lock());
        let processes = self.nodes.iter().filter_map(|node| node.process());
        let mut unsteady = None;
        for shard in processes.flat_map(|process| process.engine.shards()) {
            let is_same = *applied.entry(shard.id).or_insert(shard.applied) == shard.applied;
            if terms.insert(shard.id, shard.term) != Some(shard.term) || !is_same {
                unsteady = Some(shard.id);
            }
        }
        unsteady.map(|shard| format!("the replicas of shard {shard} still change"))
    }

    /// Any node with open ports. `None`: it is down.
    fn entrance(&self, rng: &mut Rng) -> Option<(&Node, Process)> {
        let plans = self.env.plan.topology.0.iter().zip(&self.nodes);
        let open = plans.filter(|(plan, node)| {
            plan.roles.contains(&Role::Devices)
                && self.env.members.has(node.id)
                && !node.draining.is_cancelled()
        });
        let open: Vec<&Node> = open.map(|(_, node)| &**node).collect();
        let first = *open.get(rng.index(open.len()))?;
        Some((first, first.process()?))
    }
}

impl devices::World for World {
    type Wire = DeviceEnd;

    fn seed(&self) -> u64 {
        self.env.plan.seed
    }

    fn pause_ms(&self) -> u64 {
        self.pause_ms.load(Ordering::Relaxed)
    }

    fn recorder(&self) -> &Recorder {
        &self.env.recorder
    }

    fn phases(&self) -> &Phases {
        &self.phases
    }

    async fn dial(&self, rng: &mut Rng, tenant: Tenant) -> Option<Dialed<DeviceEnd>> {
        let (node, process) = self.entrance(rng)?;
        let capacity = rng.pick(&self.env.plan.pipe_bytes);
        let (wire, server) = pipe::connect(capacity);
        // Events name a connection only by its address.
        let address = Ipv4Addr::from_bits(self.env.recorder.next_connection().0);
        let port = self.ports.fetch_add(1, Ordering::Relaxed);
        process.serve(server, SocketAddr::from((address, port)));
        let (username, password) = tenants::access(tenant);
        Some(Dialed {
            wire,
            node: node.name(),
            username,
            password,
        })
    }

    fn still_changing(&self) -> Option<String> {
        self.unsettled().or_else(|| self.unsteady())
    }
}
