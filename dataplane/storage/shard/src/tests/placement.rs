//! Engines that place their replicas by themselves, while nodes join and leave.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Deref, DerefMut};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt as _;
use tessera_tenancy::NodeId;
use tokio::sync::watch;
use tokio::time::Instant;

use super::cluster::{Cluster, until};
use super::determinism::simulate;
use super::kit::{open_store, tenant};
use crate::wire::{Envelope, Request};
use crate::{
    Engine, EngineOptions, Faults, Layout, Members, NodePlacement, PlacementState, Role,
    ShardStatus, Slot,
};

/// One tenant in each of four ranges.
const TENANTS: [u8; 4] = [7, 70, 140, 210];
const RANGES: usize = 4;

/// Nodes that keep their ranges placed.
struct PlacedCluster {
    cluster: Cluster,
    layout: watch::Sender<Arc<Layout>>,
}

impl Deref for PlacedCluster {
    type Target = Cluster;

    fn deref(&self) -> &Cluster {
        &self.cluster
    }
}

impl DerefMut for PlacedCluster {
    fn deref_mut(&mut self) -> &mut Cluster {
        &mut self.cluster
    }
}

impl PlacedCluster {
    /// Node 1, with one counter for each tenant.
    async fn begin(seed: u64) -> Self {
        Self::begin_in(Cluster::simulated(seed)).await
    }

    async fn begin_in(cluster: Cluster) -> Self {
        let mut placed = Self {
            cluster,
            layout: watch::Sender::default(),
        };
        placed.cluster.begin(&[1], RANGES).await;
        placed.keep(1);
        for tenant in TENANTS {
            placed.add(1, tenant, b"a").await;
        }
        placed
    }

    async fn join(&mut self, node: u64) {
        self.start(node).await;
        self.keep(node);
    }

    /// The node places the ranges that it leads, and belongs to the cluster.
    fn keep(&self, node: u64) {
        self.nodes[&node]
            .engine
            .keep_placed(self.layout.subscribe());
        self.set(node, PlacementState::Active);
    }

    fn set(&self, node: u64, state: PlacementState) {
        let node = NodeId(node);
        self.layout.send_modify(|layout| {
            let others = layout
                .placements()
                .iter()
                .filter(|placement| placement.node != node)
                .cloned();
            let changed = NodePlacement {
                state,
                is_reachable: state != PlacementState::Removed,
                ..NodePlacement::active(node)
            };
            *layout = Arc::new(Layout::new(others.chain([changed]).collect()));
        });
    }

    /// The ranges, as their leaders see them.
    fn led(&self) -> Vec<ShardStatus> {
        let shards = self.nodes.values().flat_map(|node| node.store.shards());
        let all = shards.map(|shard| shard.status());
        all.filter(|status| status.is_leader).collect()
    }

    /// Waits until all ranges have these members.
    async fn until_members(&self, voters: &[u64], learners: &[u64]) {
        let ids = |nodes: &[u64]| nodes.iter().copied().map(NodeId).collect();
        let expected = Members {
            voters: ids(voters),
            learners: ids(learners),
        };
        until(|| {
            let led = self.led();
            let is_there = led.iter().all(|status| status.members == expected);
            (led.len() == RANGES && is_there).then_some(())
        })
        .await;
    }

    /// Waits until each of these ranges has its three replicas, and no node has another one.
    async fn until_sliced(&self, ranges: usize) {
        until(|| {
            let (layout, led) = (self.layout.borrow(), self.led());
            let replicas = self.nodes.values().flat_map(|node| node.store.shards());
            let is_placed = led.len() == ranges && led.iter().all(|range| layout.is_placed(range));
            (is_placed && replicas.count() == 3 * ranges).then_some(())
        })
        .await;
    }

    /// Waits until no node leads two ranges more than another one.
    async fn until_spread(&self) {
        until(|| {
            let mut leads: BTreeMap<_, usize> =
                self.nodes.keys().map(|node| (NodeId(*node), 0)).collect();
            for status in self.led() {
                *leads.get_mut(&status.leader?)? += 1;
            }
            let (least, most) = (leads.values().min()?, leads.values().max()?);
            (leads.values().sum::<usize>() == RANGES && most - least < 2).then_some(())
        })
        .await;
    }

    /// Checks that all nodes have the same data, and that each of them serves it.
    async fn assert_served(&self, count: u64) {
        for tenant in TENANTS {
            self.assert_one_digest(tenant, b"").await;
            for node in self.nodes.keys() {
                assert_eq!(self.count(*node, tenant, b"a").await, count);
            }
        }
    }
}

#[test]
fn a_node_with_data_becomes_three_and_a_lost_one_is_replaced() {
    simulate(async {
        let mut cluster = PlacedCluster::begin(61).await;
        cluster.join(2).await;
        cluster.until_members(&[1], &[2]).await;
        cluster.join(3).await;
        cluster.until_members(&[1, 2, 3], &[]).await;
        cluster.until_spread().await;
        cluster.assert_served(1).await;

        cluster.stop(2).await;
        cluster.set(2, PlacementState::Removed);
        cluster.join(4).await;
        cluster.until_members(&[1, 3, 4], &[]).await;
        cluster.until_spread().await;
        for tenant in TENANTS {
            cluster.add(4, tenant, b"a").await;
        }
        cluster.assert_served(2).await;
        cluster.cluster.end().await;
    });
}

#[test]
fn a_node_that_leaves_gives_everything_away_also_if_it_voted_alone() {
    simulate(async {
        let mut cluster = PlacedCluster::begin(62).await;
        cluster.join(2).await;
        cluster.until_members(&[1], &[2]).await;
        cluster.set(1, PlacementState::Leaving);
        cluster.until_members(&[2], &[]).await;
        let left = &cluster.nodes[&1].store;
        until(|| (left.shards().count() == 0).then_some(())).await;
        cluster.stop(1).await;
        cluster.assert_served(1).await;
        cluster.cluster.end().await;
    });
}

#[test]
fn a_node_that_has_led_a_range_and_lost_its_replica_finds_the_leader_without_a_pause() {
    simulate(async {
        let mut cluster = Cluster::simulated(63);
        cluster.has_gateways = true;
        let mut cluster = PlacedCluster::begin_in(cluster).await;
        cluster.join(2).await;
        cluster.until_members(&[1], &[2]).await;
        let store = cluster.nodes[&1].store.clone();
        let propose = || store.propose(tenant(TENANTS[0]), &[], Bytes::from_static(b"a"));
        propose().await.unwrap();
        cluster.set(1, PlacementState::Leaving);
        until(|| (store.shards().count() == 0).then_some(())).await;
        // The gateway asks for the leaders once a second.
        tokio::time::sleep(Duration::from_secs(2)).await;
        let began = Instant::now();
        propose().await.unwrap();
        let pause = cluster.options(1).timing.heartbeat / 2;
        assert!(began.elapsed() < pause, "{:?}", began.elapsed());
        drop(store);
        cluster.cluster.end().await;
    });
}

#[test]
fn with_more_nodes_each_has_fewer_ranges_also_one_that_was_down_meanwhile() {
    simulate(async {
        let mut cluster = PlacedCluster::begin(68).await;
        for node in 2..=3 {
            cluster.join(node).await;
        }
        cluster.until_sliced(RANGES).await;
        cluster.stop(3).await;
        for node in 4..=6 {
            cluster.join(node).await;
        }
        let is_without_it = |range: &ShardStatus| !range.members.contains(NodeId(3));
        until(|| cluster.led().iter().any(is_without_it).then_some(())).await;
        cluster.join(3).await;
        cluster.until_sliced(8).await;
        for tenant in TENANTS {
            let layout = Arc::clone(&cluster.layout.borrow());
            for node in layout.choose_among(Role::Inbox, Slot(tenant).into(), |_| true) {
                assert_eq!(cluster.count(node.0, tenant, b"a").await, 1);
            }
        }
        cluster.cluster.end().await;
    });
}

#[test]
fn a_replica_is_created_whole_also_if_the_leader_does_not_wait_for_it() {
    simulate(async {
        let mut cluster = Cluster::simulated(69);
        cluster.begin(&[1], 1).await;
        cluster.start(2).await;
        let (_, shard) = cluster.led().await;
        let (status, record) = (
            shard.status(),
            shard.replica().state.group.extent().to_record(0),
        );
        let envelope = Envelope {
            cluster: cluster.options(2).cluster,
            kind: status.kind,
            shard: status.id,
            epoch: status.epoch,
        };
        let request = Request::CreateReplica(record, 0).encode(&envelope).unwrap();
        let node = &cluster.nodes[&2];
        assert_eq!(
            node.engine
                .handle_request(NodeId(1), request)
                .now_or_never(),
            None
        );
        until(|| node.store.shards().next()).await;
        cluster.end().await;
    });
}

#[test]
fn ranges_that_splits_create_are_placed_too() {
    simulate(async {
        let mut cluster = PlacedCluster::begin(63).await;
        let shard = cluster.shard(1, 7).await;
        shard.split(b"\x08").await.unwrap();
        cluster.join(2).await;
        cluster.join(3).await;
        until(|| {
            let led = cluster.led();
            let is_placed = |status: &ShardStatus| status.members.voters.len() == 3;
            (led.len() == RANGES + 1 && led.iter().all(is_placed)).then_some(())
        })
        .await;
        cluster.cluster.end().await;
    });
}

/// Its log begins with itself as the only member.
#[test]
fn a_node_that_was_alone_does_not_lead_alone_after_the_group_has_grown() {
    simulate(async {
        let mut cluster = PlacedCluster {
            cluster: Cluster::simulated(64),
            layout: watch::Sender::default(),
        };
        cluster.prepare(1);
        let alone = Engine::open(EngineOptions {
            transport: None,
            ..cluster.options(1)
        });
        let alone = alone.unwrap();
        drop(open_store(&alone).await);
        alone.shutdown().await;
        for node in 1..=3 {
            cluster.join(node).await;
        }
        cluster.until_members(&[1, 2, 3], &[]).await;

        let disk = cluster.disk(1).after_power_cut();
        cluster.stop(1).await;
        cluster.set_disk(1, disk);
        cluster.start(1).await;
        cluster.network.isolate(NodeId(1));
        tokio::time::sleep(Duration::from_secs(10)).await;
        let leads = |node: u64| {
            let shards = cluster.nodes[&node].store.shards();
            shards.filter(|shard| shard.status().is_leader).count()
        };
        assert_eq!((leads(1), leads(2) + leads(3)), (0, RANGES));
        cluster.network.heal();
        for tenant in TENANTS {
            cluster.add(1, tenant, b"a").await;
        }
        cluster.assert_served(1).await;
        cluster.cluster.end().await;
    });
}

/// It has deleted its log. The first entries that it gets again name it as the only member.
#[test]
fn a_founder_that_was_removed_and_added_again_does_not_elect_itself_with_the_first_members() {
    simulate(async {
        let mut cluster = Cluster::simulated(65);
        cluster.begin(&[1], 1).await;
        let (_, shard) = cluster.led().await;
        // Node 4 never runs. For it the others keep their whole log.
        shard.add_learner(NodeId(4)).await.unwrap();
        for name in 0..400u64 {
            cluster.add(1, 7, &name.to_le_bytes()).await;
        }
        for node in [2, 3] {
            cluster.start(node).await;
            shard.add_learner(NodeId(node)).await.unwrap();
        }
        let voters = BTreeSet::from([1, 2, 3].map(NodeId));
        until(|| (shard.status().caught_up.len() == 2).then_some(())).await;
        shard.replica().set_voters(&voters).await.unwrap();
        shard.transfer_leader(NodeId(2)).await.unwrap();
        let shard = cluster.shard(2, 7).await;
        shard.remove(NodeId(1)).await.unwrap();

        cluster.network.set_faults(Faults {
            delay_max: Duration::from_millis(40),
            ..Faults::default()
        });
        shard.add_learner(NodeId(1)).await.unwrap();
        let store = &cluster.nodes[&1].store;
        let again = until(|| {
            let shard = store.shards().next()?;
            shard.status().last.map(|_| shard)
        })
        .await;
        cluster.network.isolate(NodeId(1));
        tokio::time::sleep(Duration::from_secs(5)).await;
        let alone = Members {
            voters: vec![NodeId(1)],
            learners: vec![NodeId(4)],
        };
        assert_eq!(again.members(), alone);
        assert!(!again.status().is_leader);
        drop(again);
        cluster.stop(1).await;
        cluster.start(1).await;
        cluster.network.isolate(NodeId(1));
        tokio::time::sleep(Duration::from_secs(5)).await;
        assert!(!cluster.shard(1, 7).await.status().is_leader);

        cluster.network.heal();
        cluster.network.set_faults(Faults::default());
        let again = cluster.shard(1, 7).await;
        until(|| (again.status().last == shard.status().last).then_some(())).await;
        shard.promote(NodeId(1)).await.unwrap();
        shard.transfer_leader(NodeId(1)).await.unwrap();
        cluster.end().await;
    });
}

/// An election takes three quarters of a second at least.
#[test]
fn a_node_that_is_shut_down_hands_over_its_ranges_without_an_election() {
    simulate(async {
        let mut cluster = PlacedCluster::begin(66).await;
        cluster.join(2).await;
        cluster.join(3).await;
        cluster.until_members(&[1, 2, 3], &[]).await;
        cluster.until_spread().await;
        for node in 1..=2 {
            cluster.nodes[&node].engine.shutdown().await;
            let stopped = Instant::now();
            cluster.stop(node).await;
            cluster.join(node).await;
            for tenant in TENANTS {
                cluster.add(3, tenant, b"a").await;
            }
            assert!(stopped.elapsed() < Duration::from_millis(100), "{node}");
            cluster.until_spread().await;
        }
        cluster.assert_served(3).await;
        cluster.cluster.end().await;
    });
}

/// The followers hear the leader, and vote for nobody else as long as they do.
#[test]
fn a_leader_that_hears_nobody_is_replaced() {
    simulate(async {
        let mut cluster = Cluster::simulated(67);
        cluster.begin(&[1, 2, 3], 1).await;
        let (leader, shard) = cluster.led().await;
        let others = [leader % 3 + 1, (leader + 1) % 3 + 1];
        cluster.add(others[0], 7, b"a").await;
        for other in others {
            cluster.network.cut(NodeId(other), NodeId(leader));
        }
        until(|| {
            let led = |node: u64| cluster.nodes[&node].store.shards().next()?.leader();
            (led(others[0])? != NodeId(leader)).then_some(())
        })
        .await;
        cluster.add(others[0], 7, b"a").await;
        drop(shard);
        cluster.end().await;
    });
}
