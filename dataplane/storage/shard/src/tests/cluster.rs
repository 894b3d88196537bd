//! Three engines in one process. Commands are sent to each of them, while nodes are isolated,
//! stopped and reconnected.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use tempfile::TempDir;
use tessera_tenancy::NodeId;
use tokio::time::Instant;

use super::delayed::{Delay, delayed};
use super::disk::TestDisk;
use super::kit::{Counters, key_of, options, tenant};
use crate::{
    Capacity, Engine, EngineOptions, Environment, Faults, LocalNetwork, OpenError, ProposeError,
    RaftTiming, Random, ReadError, Rebalancing, Scope, Shard, StateDigest, Store, StoreKind,
    Workers,
};

/// Short timeouts, so that elections are fast.
const TIMING: RaftTiming = RaftTiming {
    heartbeat: Duration::from_millis(60),
    election_min: Duration::from_millis(250),
    election_max: Duration::from_millis(500),
};

/// Short windows, and little load or data is enough.
pub(super) const REBALANCING: Rebalancing = Rebalancing {
    window: Duration::from_secs(2),
    load_min: 10,
    bytes_min: 10_000,
};

/// Returns a new number in each call. The same seed returns the same numbers.
pub(super) fn seeded(seed: u64) -> Random {
    let state = AtomicU64::new(seed);
    Arc::new(move || {
        let mut z = state.fetch_add(0x9e37_79b9_7f4a_7c15, Ordering::Relaxed);
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    })
}

/// Several nodes in one process.
pub(super) struct Cluster {
    folder: TempDir,
    pub(super) network: LocalNetwork,
    pub(super) nodes: BTreeMap<u64, Node>,
    pub(super) incarnation: u64,
    simulated: Option<Simulated>,
    pub(super) laggard_log_bytes_max: u64,
    pub(super) capacity: Capacity,
    pub(super) range_bytes_max: Option<u64>,
    pub(super) ranges_max: usize,
    pub(super) stripes: usize,
    pub(super) timing: RaftTiming,
    /// Delays the requests of the nodes that start afterwards.
    pub(super) delay: Option<Delay>,
    /// Whether they use the store through gateways.
    pub(super) has_gateways: bool,
}

/// What a simulated cluster uses instead of the real machine.
struct Simulated {
    random: Random,
    begun: Instant,
    disks: BTreeMap<u64, TestDisk>,
}

pub(super) struct Node {
    pub(super) engine: Engine,
    pub(super) store: Store<Counters>,
}

impl Cluster {
    pub(super) fn new(seed: u64) -> Self {
        Self {
            folder: tempfile::tempdir().unwrap(),
            network: LocalNetwork::new(seeded(seed)),
            nodes: BTreeMap::new(),
            incarnation: 0,
            simulated: None,
            laggard_log_bytes_max: 1 << 30,
            capacity: Capacity::Measured,
            range_bytes_max: None,
            ranges_max: 64,
            stripes: 2,
            timing: TIMING,
            delay: None,
            has_gateways: false,
        }
    }

    /// Nodes on simulated disks, for a runtime with one thread and paused time.
    pub(super) fn simulated(seed: u64) -> Self {
        let random = seeded(seed);
        Self {
            network: LocalNetwork::new(Arc::clone(&random)),
            simulated: Some(Simulated {
                random,
                begun: Instant::now(),
                disks: BTreeMap::new(),
            }),
            ..Self::new(seed)
        }
    }

    /// The disk of a node. Created when it is first used.
    pub(super) fn disk(&mut self, node: u64) -> TestDisk {
        let simulated = self.simulated.as_mut().unwrap();
        simulated
            .disks
            .entry(node)
            .or_insert_with(TestDisk::new)
            .clone()
    }

    pub(super) fn set_disk(&mut self, node: u64, disk: TestDisk) {
        self.simulated.as_mut().unwrap().disks.insert(node, disk);
    }

    /// Nodes 1, 2 and 3. The first one creates the ranges.
    pub(super) async fn of_three(seed: u64, ranges: usize) -> Self {
        let mut cluster = Self::new(seed);
        cluster.begin(&[1, 2, 3], ranges).await;
        cluster
    }

    /// Starts nodes. The first one creates the ranges.
    pub(super) async fn begin(&mut self, nodes: &[u64], ranges: usize) {
        let members: Vec<_> = nodes.iter().copied().map(NodeId).collect();
        self.found(nodes[0], &members, ranges).await;
        for node in &nodes[1..] {
            self.start(*node).await;
        }
    }

    pub(super) fn options(&self, node: u64) -> EngineOptions {
        let folder = self.folder.path().join(node.to_string());
        let mut options = options(&folder, self.incarnation);
        options.node = NodeId(node);
        let transport = self.network.transport_of(NodeId(node));
        options.transport = Some(delayed(node, transport, self.delay.clone()));
        options.timing = self.timing;
        options.checkpoint_interval = Duration::from_millis(50);
        options.laggard_log_bytes_max = self.laggard_log_bytes_max;
        options.capacity = self.capacity;
        options.range_bytes_max = self.range_bytes_max;
        options.ranges_max = self.ranges_max;
        options.rebalancing = REBALANCING;
        options.stripes = self.stripes;
        if let Some(simulated) = &self.simulated {
            options.propose_timeout = Duration::from_secs(2);
            let begun = simulated.begun;
            options.clock = Arc::new(move || u64::try_from(begun.elapsed().as_millis()).unwrap());
            options.environment = Environment {
                workers: Workers::Tasks,
                asserts_invariants: true,
                disk: Some(Arc::new(simulated.disks[&node].clone())),
                random: Some(Arc::clone(&simulated.random)),
            };
        }
        options
    }

    pub(super) async fn found(&mut self, node: u64, members: &[NodeId], ranges: usize) {
        self.prepare(node);
        let engine = Engine::open(self.options(node)).unwrap();
        let founded = engine.init_store(StoreKind::Inbox, ranges, members).await;
        founded.unwrap();
        self.join(node, engine).await;
    }

    /// A start of a node needs this first.
    pub(super) fn prepare(&mut self, node: u64) {
        self.incarnation += 1;
        if self.simulated.is_some() {
            self.disk(node);
        }
    }

    pub(super) async fn start(&mut self, node: u64) {
        self.prepare(node);
        let engine = Engine::open(self.options(node)).unwrap();
        self.join(node, engine).await;
    }

    async fn join(&mut self, node: u64, engine: Engine) {
        let (kind, make) = (StoreKind::Inbox, |_| Counters::default());
        let store = match self.has_gateways {
            true => engine.open_or_join_store(kind, 1, make).await.unwrap(),
            false => engine.join_store(kind, make).await.unwrap(),
        };
        self.network.connect(NodeId(node), engine.downgrade());
        self.nodes.insert(node, Node { engine, store });
    }

    /// Stops a node without telling the others.
    pub(super) async fn stop(&mut self, node: u64) {
        self.network.disconnect(NodeId(node));
        let Node { engine, store } = self.nodes.remove(&node).unwrap();
        drop(store);
        engine.shutdown().await;
    }

    /// Checks that all replicas of a counter's shard have the same digest at the same log index.
    pub(super) async fn assert_one_digest(&self, number: u8, name: &[u8]) {
        loop {
            let mut digests = Vec::new();
            for node in self.nodes.values() {
                if let Some(shard) = node.store.find_shard(tenant(number), name) {
                    digests.extend(shard.digest().await.unwrap());
                }
            }
            let is_at_one = |digest: &StateDigest| digest.index == digests[0].index;
            if digests.len() == self.nodes.len() && digests.iter().all(is_at_one) {
                assert!(
                    digests.iter().all(|digest| *digest == digests[0]),
                    "{digests:?}"
                );
                return;
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }

    pub(super) async fn end(mut self) {
        for node in std::mem::take(&mut self.nodes).into_values() {
            node.engine.shutdown().await;
        }
    }

    /// The shard of a tenant's counters on `node`. Waits until the node has a replica.
    pub(super) async fn shard(&self, node: u64, number: u8) -> Shard<Counters> {
        let store = &self.nodes[&node].store;
        until(|| store.find_shard(tenant(number), b"")).await
    }

    /// The leader of a tenant's shard. Waits until `asked` knows it.
    pub(super) async fn leader(&self, asked: u64, number: u8) -> u64 {
        let shard = self.shard(asked, number).await;
        loop {
            if let Some(leader) = shard.leader() {
                return leader.0;
            }
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    }

    /// Adds one to a tenant's counter through `node`. Repeats this until the result is known.
    pub(super) async fn add(&self, node: u64, number: u8, name: &[u8]) -> u64 {
        let shard = self.shard(node, number).await;
        let command = Bytes::copy_from_slice(name);
        let answer = shard.propose(Scope::Tenant(tenant(number)), command).await;
        u64::from_le_bytes(answer.unwrap()[..].try_into().unwrap())
    }

    /// Reads a counter through `node` with a linearizable read.
    pub(super) async fn count(&self, node: u64, number: u8, name: &[u8]) -> u64 {
        let shard = self.shard(node, number).await;
        loop {
            let key = key_of(tenant(number), name);
            match shard.read_linearizable(|rows| rows.get(&key)).await {
                Ok(row) => {
                    return row.map_or(0, |row| u64::from_le_bytes(row[..].try_into().unwrap()));
                }
                Err(ReadError::NotLeader { .. } | ReadError::Installing) => {
                    tokio::time::sleep(Duration::from_millis(20)).await;
                }
                Err(error) => panic!("{error}"),
            }
        }
    }
}

/// Waits until `look` returns something.
pub(crate) async fn until<T>(mut look: impl FnMut() -> Option<T>) -> T {
    let looking = async {
        loop {
            if let Some(found) = look() {
                return found;
            }
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), looking)
        .await
        .expect("it does not come")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn commands_through_any_node_are_visible_through_all_nodes() {
    let cluster = Cluster::of_three(1, 4).await;
    let mut expected = 0;
    for round in 0..10 {
        for node in 1..=3 {
            expected += 1;
            assert_eq!(cluster.add(node, 7, b"a").await, expected, "round {round}");
        }
    }
    for node in 1..=3 {
        assert_eq!(cluster.count(node, 7, b"a").await, expected);
    }
    cluster.end().await;
}

/// Adds `count` new names to a tenant's counters through `node`. Each one is acknowledged, or its
/// result is unknown because the shard was unavailable.
async fn add_names(
    cluster: &Cluster,
    node: u64,
    names: impl Iterator<Item = String>,
) -> (Vec<String>, Vec<String>) {
    let shard = cluster.shard(node, 7).await;
    let (mut acknowledged, mut unknown) = (Vec::new(), Vec::new());
    let proposals = names.map(|name| {
        let command = Bytes::from(name.clone().into_bytes());
        let proposal = shard.submit(Scope::Tenant(tenant(7)), command).unwrap();
        async move { (name, proposal.await) }
    });
    for (name, answer) in join_all(proposals).await {
        match answer {
            Ok(count) => {
                assert_eq!(count[..], 1u64.to_le_bytes(), "{name} was applied once");
                acknowledged.push(name);
            }
            Err(ProposeError::Unavailable) => unknown.push(name),
            Err(error) => panic!("{name}: {error}"),
        }
    }
    (acknowledged, unknown)
}

async fn assert_once(cluster: &Cluster, node: u64, acknowledged: &[String], unknown: &[String]) {
    for name in acknowledged {
        assert_eq!(cluster.count(node, 7, name.as_bytes()).await, 1, "{name}");
    }
    for name in unknown {
        let count = cluster.count(node, 7, name.as_bytes()).await;
        assert!(count <= 1, "{name} was applied {count} times");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_acknowledged_command_is_lost_or_repeated_when_the_leader_is_isolated_for_a_while() {
    let cluster = Cluster::of_three(2, 1).await;
    for round in 0..3 {
        let leader = cluster.leader(1, 7).await;
        let other = leader % 3 + 1;
        cluster.add(other, 7, b"warm").await;
        let names = |node: u64| (0..40).map(move |i| format!("{round}/{node}/{i}"));
        let writing = async {
            tokio::join!(
                add_names(&cluster, leader, names(leader)),
                add_names(&cluster, other, names(other)),
            )
        };
        let cutting = async {
            cluster.network.isolate(NodeId(leader));
            let shard = cluster.shard(other, 7).await;
            loop {
                if shard.leader().is_some_and(|now| now.0 != leader) {
                    break;
                }
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
            // The other nodes continue without it.
            cluster.add(other, 7, b"without").await;
            cluster.network.heal();
        };
        let (((mut acknowledged, mut unknown), more), ()) = tokio::join!(writing, cutting);
        acknowledged.extend(more.0);
        unknown.extend(more.1);
        assert_once(&cluster, leader, &acknowledged, &unknown).await;
        assert_once(&cluster, other, &acknowledged, &unknown).await;
    }
    cluster.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stopped_leader_is_replaced_and_gets_the_missing_entries_after_its_restart() {
    let mut cluster = Cluster::of_three(3, 2).await;
    let mut expected = 0;
    for _ in 0..3 {
        let leader = cluster
            .leader(*cluster.nodes.keys().next().unwrap(), 7)
            .await;
        expected += 1;
        assert_eq!(cluster.add(leader, 7, b"a").await, expected);
        cluster.stop(leader).await;
        let other = leader % 3 + 1;
        expected += 1;
        assert_eq!(cluster.add(other, 7, b"a").await, expected);
        cluster.start(leader).await;
        expected += 1;
        assert_eq!(cluster.add(leader, 7, b"a").await, expected);
        assert_eq!(cluster.count(leader, 7, b"a").await, expected);
    }
    cluster.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lost_repeated_and_reordered_messages_change_nothing() {
    let cluster = Cluster::of_three(4, 1).await;
    cluster.add(1, 7, b"warm").await;
    cluster.network.set_faults(Faults {
        lost_per_mille: 50,
        doubled_per_mille: 200,
        delay_max: Duration::from_millis(20),
    });
    let names = |node: u64| (0..200).map(move |i| format!("{node}/{i}"));
    let (a, b, c) = tokio::join!(
        add_names(&cluster, 1, names(1)),
        add_names(&cluster, 2, names(2)),
        add_names(&cluster, 3, names(3)),
    );
    cluster.network.set_faults(Faults::default());
    let acknowledged = [a.0, b.0, c.0].concat();
    let unknown = [a.1, b.1, c.1].concat();
    assert_eq!(acknowledged.len() + unknown.len(), 600);
    assert_once(&cluster, 2, &acknowledged, &unknown).await;
    cluster.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn without_a_quorum_proposals_fail_after_the_timeout_and_reads_are_refused() {
    let mut cluster = Cluster::new(5);
    cluster.incarnation += 1;
    let mut options = cluster.options(1);
    options.propose_timeout = Duration::from_millis(400);
    let engine = Engine::open(options).unwrap();
    let members = [1, 2, 3].map(NodeId);
    engine
        .init_store(StoreKind::Inbox, 1, &members)
        .await
        .unwrap();
    cluster.join(1, engine).await;
    let shard = cluster.shard(1, 7).await;
    let lonely = shard.propose(Scope::Tenant(tenant(7)), Bytes::from_static(b"a"));
    assert_eq!(lonely.await, Err(ProposeError::Unavailable));
    let read = shard.read_linearizable(|_| Ok(())).await;
    assert!(matches!(read, Err(ReadError::NotLeader { .. })), "{read:?}");
    // The batch number is still used: when there is a quorum again, the command with the unknown
    // result is applied first.
    cluster.start(2).await;
    let mut unknown = 1;
    let count = loop {
        match shard
            .propose(Scope::Tenant(tenant(7)), Bytes::from_static(b"a"))
            .await
        {
            Ok(count) => break count,
            Err(ProposeError::Unavailable) => unknown += 1,
            Err(error) => panic!("{error}"),
        }
    };
    assert_eq!(count[..], u64::to_le_bytes(unknown + 1));
    cluster.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ranges_are_created_once_by_a_member_and_other_clusters_are_refused() {
    let mut cluster = Cluster::of_three(6, 2).await;
    let stranger = Engine::open(EngineOptions {
        node: NodeId(9),
        ..cluster.options(9)
    });
    let stranger = stranger.unwrap();
    let not_founder = stranger.init_store(StoreKind::Inbox, 2, &[NodeId(1)]).await;
    assert!(matches!(
        not_founder,
        Err(OpenError::NotFounder { node: NodeId(9) })
    ));
    stranger.shutdown().await;

    cluster.add(2, 7, b"a").await;
    cluster.stop(2).await;
    cluster.incarnation += 1;
    let engine = Engine::open(cluster.options(2)).unwrap();
    let again = engine.init_store(StoreKind::Inbox, 2, &[NodeId(2)]).await;
    assert!(matches!(
        again,
        Err(OpenError::HasRanges {
            kind: StoreKind::Inbox
        })
    ));
    cluster.join(2, engine).await;
    assert_eq!(cluster.add(2, 7, b"a").await, 2);

    let foreign = crate::wire::Request::ReadIndex.encode(&crate::wire::Envelope {
        cluster: tessera_tenancy::ClusterId::from_bytes([1; 16]),
        kind: StoreKind::Inbox,
        shard: cluster.shard(2, 7).await.id(),
        epoch: 1,
    });
    let answer = cluster.nodes[&2]
        .engine
        .handle_request(NodeId(1), foreign.unwrap())
        .await;
    let answer: Result<u64, _> = crate::wire::read_answer(&answer);
    assert_eq!(answer, Err(crate::wire::Refusal::OtherCluster));
    cluster.end().await;
}
