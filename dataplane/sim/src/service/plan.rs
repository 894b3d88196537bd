//! What a seed chooses: nodes, clients and faults.

use std::time::Duration;

use tessera_shard::{NODES_PER_SLICE, RaftTiming};
use tessera_tenancy::{ClusterLevel, NodeId};

use crate::disk::DiskProfile;
use crate::net::NetFaults;
use crate::plan::{EngineChoices, net_faults};
use crate::rng::Rng;

use crate::service::topology::{Size, Topology};

/// The longest cut that ends. It outlasts every lease, and the time for which a caller waits for a store.
pub(crate) const CUT_MS_MAX: u64 = 12_000;
/// In a healthy cluster, a request may take as long as so many commits. It needs several, and waits for those of the
/// client's earlier requests.
const COMMITS_PER_ANSWER_MAX: u32 = 40;
/// A commit syncs the log, and may wait for the syncs of a checkpoint.
const SYNCS_PER_COMMIT_MAX: u32 = 5;
/// The time of a commit beyond its round trip and its syncs: pages are written, and timers end at full milliseconds.
const REST_OF_COMMIT: Duration = Duration::from_millis(5);
/// How many of the clusters that can have dedicated nodes get some.
const DEDICATED_PER_MILLE: u64 = 120;
/// A cache that holds everything that a run stores.
const CACHE_BYTES: usize = 4_000_000;

/// A fault, or a change of the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fault {
    Kill,
    CutPower,
    CutPowerMidWrite,
    CutPowerEverywhere,
    Restart,
    FailSync,
    FillDisk,
    SlowDisk,
    CutOneWay,
    CutBothWays,
    CutPair,
    Split,
    /// A node that runs is reported as gone, with or without a cut.
    ReportGone,
    /// The links of one node, or of all, have a round trip of up to 600 ms.
    SlowLinks,
}

impl Fault {
    const FIRST: [Self; 12] = [
        Self::Kill,
        Self::CutPower,
        Self::CutPowerMidWrite,
        Self::CutPowerEverywhere,
        Self::Restart,
        Self::FailSync,
        Self::FillDisk,
        Self::SlowDisk,
        Self::CutOneWay,
        Self::CutBothWays,
        Self::CutPair,
        Self::Split,
    ];

    /// Those that a seed may have. The last two have their own random numbers, so that recorded seeds keep their other choices.
    fn choose(seed: u64, rng: &mut Rng) -> Vec<Self> {
        let last = [(901, Self::ReportGone), (902, Self::SlowLinks)].into_iter();
        let last =
            last.filter_map(|(part, fault)| Rng::of_part(seed, part).chance(500).then_some(fault));
        let first = Self::FIRST.into_iter().filter(|_| rng.chance(500));
        first.chain(last).collect()
    }
}

/// How many of a thousand clusters have ephemeral nodes.
const EPHEMERAL_PER_MILLE: u64 = 400;

/// How many of a thousand runs have nodes that reassign slots.
const REASSIGNING_PER_MILLE: u64 = 40;

/// How many of a thousand runs have a spread tenant.
const SPREAD_PER_MILLE: u64 = 300;

/// How many of a thousand runs have idle tenants.
const IDLE_TENANTS_PER_MILLE: u64 = 100;

/// Two nodes that cannot reach each other, while both reach all others.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PairCut {
    pub(crate) from: NodeId,
    pub(crate) to: NodeId,
    /// Messages from `to` still reach `from`.
    pub(crate) is_one_way: bool,
    pub(crate) span: CutSpan,
}

/// When a pair is cut.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum CutSpan {
    /// From the start of the nodes to the end of the run.
    WholeRun,
    /// From the moment when faults begin to the end of the run.
    UntilEnd,
    /// From the same moment, for this time.
    For(Duration),
}

/// One seed's choices.
#[derive(Debug, Clone)]
pub(crate) struct Plan {
    pub(crate) seed: u64,
    pub(crate) topology: Topology,
    /// Whether the nodes move ranges as their layout wants. Otherwise each has a replica of every shard.
    pub(crate) is_placed: bool,
    /// If the cluster begins at the level of the last release: how long clients work before it is raised. No fault comes earlier.
    pub(crate) raises_level_after: Option<Duration>,
    /// Whether the tenants have an event log, so that the promise of presence is checked.
    pub(crate) has_event_log: bool,
    /// Whether one of the tenants is spread.
    pub(crate) has_spread_tenant: bool,
    /// Whether there are idle tenants too, of which each node keeps only one in memory.
    pub(crate) has_idle_tenants: bool,
    /// A cut that happens for certain, besides the random `faults`.
    pub(crate) pair_cut: Option<PairCut>,
    /// The nodes whose machines can have another wrong clock at each start.
    pub(crate) wrong_clocks: Vec<NodeId>,
    /// Ranges that each store begins with.
    pub(crate) ranges: usize,
    pub(crate) engine: EngineChoices,
    pub(crate) disk: DiskProfile,
    pub(crate) net: NetFaults,
    /// Those that may happen.
    pub(crate) faults: Vec<Fault>,
    /// Mean time between two faults.
    pub(crate) fault_gap: Duration,
    /// How long clients work and faults happen.
    pub(crate) work_for: Duration,
    /// Clients of each tenant.
    pub(crate) clients: u32,
    /// Mean pause of a client between two actions.
    pub(crate) pause: Duration,
    /// Most bytes that may be on their way between a client and its node; one of these.
    pub(crate) pipe_bytes: Vec<usize>,
}

impl Plan {
    /// What the seed chooses.
    pub(crate) fn of(seed: u64) -> Self {
        let rng = &mut Rng::of_part(seed, 7);
        let size = Size::choose(rng);
        let reassigns = Rng::of_part(seed, 11).chance(REASSIGNING_PER_MILLE);
        let mut plan = match reassigns {
            true => Self::with_reassignments(seed),
            false => Self::of_size(seed, size),
        };
        let initial = u64::try_from(plan.topology.initial().count()).unwrap_or(0);
        if initial > 1 && rng.chance(300) {
            plan.pair_cut = Some(PairCut::choose(initial, rng));
        }
        // A pair cut or a change of size has a bound for answers only if nothing else is wrong.
        if (plan.pair_cut.is_some() || plan.topology.changes()) && rng.chance(500) {
            plan = plan.without_random_faults();
        }
        // Relays work alike at all levels, so runs that need one throughout have the latest.
        let needs_relay = plan.is_cut_for(CutSpan::WholeRun);
        if plan.is_cluster() && !needs_relay && !reassigns && rng.chance(200) {
            plan.raises_level_after = Some(rng.millis(0, 500));
        }
        if rng.chance(400) {
            let nodes = &plan.topology.0;
            plan.wrong_clocks = vec![nodes[rng.index(nodes.len())].id];
        }
        plan.has_event_log = rng.chance(500);
        if plan.is_cluster() && rng.chance(EPHEMERAL_PER_MILLE) {
            plan.topology.add_ephemeral(rng);
        }
        plan.has_idle_tenants = Rng::of_part(seed, 900).chance(IDLE_TENANTS_PER_MILLE);
        plan.has_spread_tenant = rng.chance(SPREAD_PER_MILLE);
        if initial >= NODES_PER_SLICE as u64 && rng.chance(DEDICATED_PER_MILLE) {
            plan.topology.add_dedicated(rng);
        }
        plan
    }

    /// How many bytes of notices replicas keep. In some runs they are so few that nodes without a replica often lose notices.
    pub(crate) fn notice_bytes_max(&self) -> usize {
        Rng::of_part(self.seed, 13).pick(&[1_000, 8_000_000, 8_000_000])
    }

    /// What the seed chooses for a cluster of this size, at the latest level and without a planned cut.
    pub(crate) fn of_size(seed: u64, size: Size) -> Self {
        let topology = Topology::choose(size, &mut Rng::of_part(seed, 8));
        let rng = &mut Rng::of_part(seed, 1);
        let mut engine = EngineChoices::of(rng);
        engine.skew_ms_max = rng.pick(&[0, 50]);
        engine.in_flight_bytes_max = engine.in_flight_bytes_max.max(100_000);
        // Without a cache, redb is most of the work. The simulation of the engine has more of such seeds.
        if rng.chance(750) {
            engine.cache_bytes = CACHE_BYTES;
        }
        let is_large = topology.0.len() > NODES_PER_SLICE;
        if is_large {
            engine = for_many_ranges(engine);
        }
        Self {
            seed,
            is_placed: topology.0.len() > 1,
            topology,
            raises_level_after: None,
            has_event_log: false,
            has_spread_tenant: false,
            has_idle_tenants: false,
            pair_cut: None,
            wrong_clocks: Vec::new(),
            ranges: rng.pick(&[1, 1, 2]),
            engine,
            disk: DiskProfile {
                sector: rng.pick(&[512, 4096]),
                sync: rng.micros(100, 4_000),
            },
            net: net_faults(rng),
            faults: Fault::choose(seed, rng),
            fault_gap: rng.millis(500, 2_500),
            work_for: rng.millis(2_000, 7_000),
            clients: u32::try_from(rng.between(4, 7)).unwrap_or(4),
            pause: rng.millis(if is_large { 40 } else { 10 }, 60),
            pipe_bytes: vec![200, 4_000, 100_000],
        }
    }

    /// The same for four nodes that only store and reassign slots, and two for devices.
    pub(crate) fn with_reassignments(seed: u64) -> Self {
        let mut plan = Self::of_size(seed, Size::new(6, 0, 0));
        plan.topology.separate_stores(&mut Rng::of_part(seed, 12));
        plan
    }

    /// So many nodes with the product's own timing, fast disks and no faults.
    pub(crate) fn plain(seed: u64, nodes: u64) -> Self {
        let plan = Self::of_size(seed, Size::new(1, 0, 0));
        let fast = Duration::from_micros(500);
        Self {
            topology: Topology::fixed(nodes),
            is_placed: false,
            ranges: 1,
            engine: EngineChoices {
                stripes: 1,
                checkpoint_interval: Duration::from_secs(5),
                checkpoint_bytes: 4_000_000,
                cache_bytes: CACHE_BYTES,
                in_flight_bytes_max: 4_000_000,
                propose_timeout: Duration::from_secs(10),
                laggard_log_bytes_max: 1 << 30,
                timing: RaftTiming::default(),
                ..plan.engine
            },
            disk: DiskProfile {
                sector: 4096,
                sync: fast,
            },
            net: NetFaults::none(fast),
            faults: Vec::new(),
            ..plan
        }
    }

    /// The same in a third of the time.
    pub(crate) fn briefly(mut self) -> Self {
        self.work_for /= 3;
        self
    }

    /// The same without faults, except the power cut of all nodes at the end.
    pub(crate) fn without_faults(mut self) -> Self {
        self.pair_cut = None;
        self.without_random_faults()
    }

    pub(crate) fn without_random_faults(mut self) -> Self {
        self.net = NetFaults::none(self.net.usual_max);
        self.faults.clear();
        self
    }

    pub(crate) fn has_random_faults(&self) -> bool {
        let net = self.net;
        let net_faults = net.lost_per_mille + net.doubled_per_mille + net.delayed_per_mille;
        !self.faults.is_empty() || net_faults > 0
    }

    /// Whether the run has several nodes.
    pub(crate) const fn is_cluster(&self) -> bool {
        self.topology.0.len() > 1
    }

    pub(crate) fn is_cut_for(&self, span: CutSpan) -> bool {
        self.pair_cut.is_some_and(|cut| cut.span == span)
    }

    /// The nodes that vote for the first ranges.
    pub(crate) fn founders(&self) -> Vec<NodeId> {
        let most = if self.is_placed {
            NODES_PER_SLICE
        } else {
            usize::MAX
        };
        self.topology
            .initial()
            .filter(|node| !node.is_ephemeral)
            .take(most)
            .map(|node| node.id)
            .collect()
    }

    /// The level at which the cluster begins.
    pub(crate) fn first_level(&self) -> ClusterLevel {
        match self.raises_level_after {
            Some(_) => ClusterLevel::FLOOR,
            None => ClusterLevel::LATEST,
        }
    }

    /// The longest wait for an answer while nothing is wrong. It follows from the speed of network and disks alone.
    pub(crate) fn answer_within(&self) -> Duration {
        let round_trip = self.net.usual_max * 2 * u32::from(self.is_cluster());
        (round_trip + self.disk.sync * SYNCS_PER_COMMIT_MAX + REST_OF_COMMIT)
            * COMMITS_PER_ANSWER_MAX
    }
}

/// With 12 or 24 ranges, fast heartbeats and frequent checkpoints would be most of the work.
fn for_many_ranges(engine: EngineChoices) -> EngineChoices {
    EngineChoices {
        stripes: 1,
        checkpoint_interval: engine.checkpoint_interval.max(Duration::from_secs(1)),
        checkpoint_bytes: engine.checkpoint_bytes.max(100_000),
        cache_bytes: CACHE_BYTES,
        timing: RaftTiming::default(),
        ..engine
    }
}

impl PairCut {
    /// Between two of the first `nodes`.
    fn choose(nodes: u64, rng: &mut Rng) -> Self {
        let from = rng.below(nodes);
        let to = (from + rng.between(1, nodes - 1)) % nodes;
        let lasts = rng.millis(1_000, CUT_MS_MAX);
        Self {
            from: NodeId(from + 1),
            to: NodeId(to + 1),
            is_one_way: rng.chance(300),
            span: rng.pick(&[CutSpan::WholeRun, CutSpan::UntilEnd, CutSpan::For(lasts)]),
        }
    }

    /// The directions in which no message passes.
    pub(crate) fn ways(self) -> Vec<(NodeId, NodeId)> {
        let back = (!self.is_one_way).then_some((self.to, self.from));
        [(self.from, self.to)].into_iter().chain(back).collect()
    }
}
