//! What all nodes and clients of a run share.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use parking_lot::Mutex;
use tessera_tenancy::NodeId;

use crate::devices::Recorder;
use crate::invariants::TimeNeverJumps;
use crate::journal::Journal;
use crate::net::{NetFaults, SimNet};
use crate::rng::Rng;
use crate::service::log_reader::LogReader;
use crate::service::members::Members;
use crate::service::plan::Plan;

/// The plan of a run, and the simulated surroundings that all its nodes and clients share.
#[derive(Debug)]
pub(crate) struct Environment {
    pub(crate) plan: Plan,
    pub(crate) journal: Journal,
    pub(crate) recorder: Recorder,
    pub(crate) log_reader: Arc<LogReader>,
    /// Between engines.
    pub(crate) shards: SimNet,
    /// Between front ends.
    pub(crate) peers: SimNet,
    /// Between relays.
    pub(crate) relays: SimNet,
    /// Between the configurations of nodes.
    pub(crate) configs: SimNet,
    /// While it is set, a node that starts has only its peers to catch up with.
    pub(crate) is_control_plane_down: AtomicBool,
    pub(crate) members: Members,
    pub(crate) time: TimeNeverJumps,
    /// How many cuts keep the messages of the first node from the second.
    cuts: Mutex<BTreeMap<(NodeId, NodeId), u32>>,
}

impl Environment {
    pub(crate) fn new(plan: Plan, journal: Journal) -> Arc<Self> {
        let seed = plan.seed;
        let quiet = NetFaults::none(plan.net.usual_max);
        let net = |part| SimNet::new(quiet, Rng::of_part(seed, part), journal.clone(), None);
        let recorder = Recorder::new(Some(journal.clone()));
        Arc::new(Self {
            recorder,
            log_reader: Arc::default(),
            shards: net(2),
            peers: net(3),
            relays: net(20),
            configs: net(29),
            is_control_plane_down: AtomicBool::new(false),
            members: Members::new(&plan.topology, plan.first_level()),
            time: TimeNeverJumps::default(),
            cuts: Mutex::default(),
            plan,
            journal,
        })
    }

    /// The process of a node has ended: it sends and receives nothing any more.
    pub(crate) fn disconnect(&self, node: NodeId) {
        self.shards.disconnect(node);
        self.peers.disconnect(node);
        self.relays.disconnect(node);
        self.configs.disconnect(node);
        self.members.stop(node);
    }

    /// Messages of one node no longer reach another, until each such call has had its [`mend`](Self::mend).
    pub(crate) fn cut(&self, from: NodeId, to: NodeId) {
        *self.cuts.lock().entry((from, to)).or_default() += 1;
        self.shards.cut(from, to);
        self.peers.cut(from, to);
        self.relays.cut(from, to);
        self.configs.cut(from, to);
    }

    pub(crate) fn mend(&self, from: NodeId, to: NodeId) {
        let mut cuts = self.cuts.lock();
        if let Some(count @ 2..) = cuts.remove(&(from, to)) {
            cuts.insert((from, to), count - 1);
        } else {
            self.shards.mend(from, to);
            self.peers.mend(from, to);
            self.relays.mend(from, to);
            self.configs.mend(from, to);
        }
    }

    /// See [`SimNet::slow_down`].
    pub(crate) fn slow_down(&self, node: NodeId, round_trip: Duration) {
        for net in [&self.shards, &self.peers, &self.relays, &self.configs] {
            net.slow_down(node, round_trip);
        }
    }

    /// Whether messages pass between two nodes, in both directions.
    pub(crate) fn is_linked(&self, a: NodeId, b: NodeId) -> bool {
        let cuts = self.cuts.lock();
        !cuts.contains_key(&(a, b)) && !cuts.contains_key(&(b, a))
    }
}
