//! Three engines whose system clocks differ. The group time shows what their batches carried.

use std::sync::Arc;
use std::time::Duration;

use tessera_tenancy::NodeId;
use tokio::time::{Instant, sleep};

use super::cluster::{Cluster, Node};
use super::kit::{Counters, add, tenant};
use crate::clock::millis;
use crate::{ClusterClock, Engine, SavedClock, StoreKind};

const HOUR_MS: u64 = 3_600_000;
const BEGUN_MS: u64 = 1_000 * HOUR_MS;
const MEMBERS: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];

struct Machines {
    cluster: Cluster,
    begun: Instant,
}

impl Machines {
    /// All three run with right clocks, and have stored a batch.
    async fn new() -> Self {
        let mut machines = Self {
            cluster: Cluster::simulated(1),
            begun: Instant::now(),
        };
        for node in 1..=3 {
            machines.start(node, BEGUN_MS).await;
        }
        machines.assert_right_time(&[1, 2, 3]).await;
        machines
    }

    /// Starts a node whose system clock showed `begun_ms` when the test began.
    async fn start(&mut self, node: u64, begun_ms: u64) -> ClusterClock {
        let (cluster, begun) = (&mut self.cluster, self.begun);
        let system = Arc::new(move || begun_ms + millis(begun.elapsed()));
        let clock = ClusterClock::new(system, SavedClock::default());
        cluster.prepare(node);
        let engine = Engine::open(cluster.options(node).with_cluster_clock(&clock)).unwrap();
        if cluster.incarnation == 1 {
            engine
                .init_store(StoreKind::Inbox, 1, &MEMBERS)
                .await
                .unwrap();
        }
        let store = engine.join_store(StoreKind::Inbox, |_| Counters::default());
        let store = store.await.unwrap();
        engine.keep_time(|| MEMBERS.to_vec());
        cluster.network.connect(NodeId(node), engine.downgrade());
        cluster.nodes.insert(node, Node { engine, store });
        clock
    }

    /// Proposes through each of these nodes. Its batch must have the true time.
    async fn assert_right_time(&self, nodes: &[u64]) {
        let true_ms = || BEGUN_MS + millis(self.begun.elapsed());
        for node in nodes {
            let Node { engine, store } = &self.cluster.nodes[node];
            while engine.shards().iter().all(|shard| shard.leader.is_none()) {
                sleep(Duration::from_millis(100)).await;
            }
            let before_ms = true_ms();
            add(store, tenant(1), b"n").await;
            let times = self
                .cluster
                .nodes
                .values()
                .map(|node| node.engine.time_ms());
            let time_ms = times.max().unwrap();
            assert!(
                (before_ms..=true_ms()).contains(&time_ms),
                "node {node}: {time_ms}, not {before_ms}"
            );
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_node_that_restarts_with_a_wrong_clock_proposes_with_the_time_of_the_others() {
    let mut machines = Machines::new().await;
    for (begun_ms, difference_ms) in [
        (BEGUN_MS + HOUR_MS, 3_600_000),
        (BEGUN_MS - HOUR_MS, -3_600_000),
    ] {
        machines.cluster.stop(3).await;
        sleep(Duration::from_secs(5)).await;
        let clock = machines.start(3, begun_ms).await;
        machines.assert_right_time(&[3, 1, 2]).await;
        assert_eq!(clock.status().difference_ms, difference_ms);
    }
}

#[tokio::test(start_paused = true)]
async fn a_long_outage_counts_when_a_second_node_confirms_it_and_the_first_has_a_fast_clock() {
    let mut machines = Machines::new().await;
    for node in 1..=3 {
        machines.cluster.stop(node).await;
    }
    tokio::time::advance(Duration::from_millis(HOUR_MS)).await;
    let first = machines.start(3, BEGUN_MS + HOUR_MS).await;
    sleep(Duration::from_secs(10)).await;
    assert!(!first.is_running());
    machines.start(2, BEGUN_MS).await;
    sleep(Duration::from_secs(2)).await;
    machines.assert_right_time(&[3, 2]).await;
}
