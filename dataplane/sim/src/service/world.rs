//! Everything in a run of the whole data plane.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicU16, Ordering};
use std::time::Duration;

use tessera_tenancy::NodeId;

use crate::contract::Tenant;
use crate::devices::{self, Dialed, Phases, Recorder};
use crate::disk::SimDisk;
use crate::journal::Journal;
use crate::net::NetFaults;
use crate::rng::Rng;
use crate::service::environment::Environment;
use crate::service::node::{Node, Stop};
use crate::service::pipe::{self, DeviceEnd};
use crate::service::plan::Plan;
use crate::service::tenants;

/// All nodes of one simulation of the data plane, with their environment.
#[derive(Debug)]
pub(crate) struct World {
    pub(crate) env: Arc<Environment>,
    pub(crate) phases: Phases,
    pub(crate) nodes: Vec<Arc<Node>>,
    ports: AtomicU16,
}

impl World {
    pub(crate) fn new(plan: Plan, journal: Journal) -> Arc<Self> {
        let seed = plan.seed;
        let env = Environment::new(plan, journal);
        let plan = &env.plan;
        let nodes = (1..=plan.nodes).map(|id| {
            let rng = Rng::of_part(seed, 100 + id);
            let disk = SimDisk::new(id, plan.disk, rng, env.journal.clone());
            let skew_ms = Rng::of_part(seed, 200 + id).between(0, plan.engine.skew_ms_max);
            Arc::new(Node::new(NodeId(id), disk, skew_ms))
        });
        Arc::new(Self {
            nodes: nodes.collect(),
            phases: Phases::default(),
            env,
            ports: AtomicU16::new(1),
        })
    }

    pub(crate) fn start(self: &Arc<Self>) {
        for node in &self.nodes {
            tokio::spawn(Arc::clone(node).supervise(Arc::clone(&self.env)));
        }
    }

    pub(crate) fn set_net_faults(&self, faults: NetFaults) {
        self.env.shards.set_faults(faults);
        self.env.peers.set_faults(faults);
    }

    pub(crate) fn cut(&self, from: NodeId, to: NodeId) {
        self.env.shards.cut(from, to);
        self.env.peers.cut(from, to);
    }

    pub(crate) fn mend(&self, from: NodeId, to: NodeId) {
        self.env.shards.mend(from, to);
        self.env.peers.mend(from, to);
    }

    /// Ends all faults.
    pub(crate) fn heal(&self) {
        self.set_net_faults(NetFaults::none(self.env.plan.net.usual_max));
        self.env.shards.mend_all();
        self.env.peers.mend_all();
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
            self.env.shards.disconnect(node.id);
            self.env.peers.disconnect(node.id);
        }
    }

    /// All nodes lose power at once.
    pub(crate) fn cut_all_power(&self) {
        for node in &self.nodes {
            node.request_stop(Stop::CutPower, Duration::from_millis(100));
        }
    }
}

impl devices::World for World {
    type Wire = DeviceEnd;

    fn seed(&self) -> u64 {
        self.env.plan.seed
    }

    fn pause_ms(&self) -> u64 {
        u64::try_from(self.env.plan.pause.as_millis()).unwrap_or(1)
    }

    fn recorder(&self) -> &Recorder {
        &self.env.recorder
    }

    fn phases(&self) -> &Phases {
        &self.phases
    }

    /// To any node that is up.
    async fn dial(&self, rng: &mut Rng, tenant: Tenant) -> Option<Dialed<DeviceEnd>> {
        let node = &self.nodes[rng.index(self.nodes.len())];
        let process = node.process()?;
        let capacity = rng.pick(&self.env.plan.pipe_bytes);
        let (wire, server) = pipe::connect(capacity);
        let port = self.ports.fetch_add(1, Ordering::Relaxed);
        process.serve(server, SocketAddr::from((Ipv4Addr::LOCALHOST, port)));
        let (username, password) = tenants::access(tenant);
        Some(Dialed {
            wire,
            node: node.name(),
            username,
            password,
        })
    }

    /// Names a node that is down, or that has applied other entries than the first one.
    fn still_changing(&self) -> Option<String> {
        let mut first = None;
        for node in &self.nodes {
            let Some(process) = node.process() else {
                return Some(format!("node {} is not up", node.id));
            };
            let applied = process.applied();
            if *first.get_or_insert_with(|| applied.clone()) != applied {
                return Some(format!("node {} has applied other entries", node.id));
            }
        }
        None
    }
}
