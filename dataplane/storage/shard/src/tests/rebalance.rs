//! Engines that move their ranges by load and size.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tessera_tenancy::NodeId;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use super::cluster::{Cluster, REBALANCING, until};
use super::determinism::simulate;
use super::kit::{FILL, key_of, tenant};
use crate::{Layout, NodePlacement, Reassignments, Role, Slot};

const NODES: [u64; 6] = [1, 2, 3, 4, 5, 6];
/// They are in the two halves of the first slice.
const TENANTS: [u8; 2] = [3, 19];

/// Six nodes that only store.
struct Stores {
    cluster: Cluster,
    layout: watch::Sender<Arc<Layout>>,
}

impl Stores {
    async fn start(seed: u64) -> Self {
        let placements = NODES.map(|node| NodePlacement {
            roles: vec![Role::Inbox],
            ..NodePlacement::active(NodeId(node))
        });
        let layout = Layout::new(placements.to_vec());
        let (mut cluster, layout) = (
            Cluster::simulated(seed),
            watch::Sender::new(Arc::new(layout)),
        );
        cluster.timing = crate::RaftTiming::default();
        cluster.begin(&[1], 1).await;
        for node in NODES {
            if node != 1 {
                cluster.start(node).await;
            }
            let (engine, all) = (&cluster.nodes[&node].engine, layout.clone());
            engine.keep_placed(layout.subscribe());
            let announce = move |new| announce(&all, NodeId(node), &new);
            engine.rebalance(layout.subscribe(), Box::new(announce));
        }
        let stores = Self { cluster, layout };
        until(|| stores.is_placed().then_some(())).await;
        assert_eq!(stores.holders(TENANTS[0]), stores.holders(TENANTS[1]));
        stores
    }

    fn is_placed(&self) -> bool {
        let layout = self.layout.borrow();
        self.cluster.nodes.values().all(|node| {
            let mut shards = node.engine.shards().into_iter();
            shards.all(|one| layout.is_placed(&one) && one.members.contains(node.engine.node()))
        })
    }

    /// The nodes that have a replica.
    fn holders(&self, number: u8) -> Vec<u64> {
        let has = |node: &u64| self.cluster.nodes[node].store.has(tenant(number));
        NODES.into_iter().filter(has).collect()
    }

    fn are_apart(&self) -> bool {
        let mut both = TENANTS.map(|number| self.holders(number)).concat();
        both.sort_unstable();
        both == NODES && self.is_placed()
    }

    /// Sends a command through a node that has the tenant. Returns whether it was acknowledged.
    async fn submit(&self, number: u8, command: Vec<u8>) -> bool {
        let layout = Arc::clone(&self.layout.borrow());
        let stays =
            |node: &u64| layout.should_have(layout.placement(NodeId(*node)).unwrap(), Slot(number));
        let node = until(|| self.holders(number).into_iter().find(stays)).await;
        let store = &self.cluster.nodes[&node].store;
        let answer = store.propose(tenant(number), b"", Bytes::from(command));
        answer.await.is_ok()
    }
}

fn announce(layout: &watch::Sender<Arc<Layout>>, owner: NodeId, new: &Reassignments) {
    layout.send_modify(|layout| {
        let mut placements = layout.placements().to_vec();
        let own = placements.iter_mut().find(|one| one.node == owner);
        own.unwrap().reassignments.clone_from(new);
        *layout = Arc::new(Layout::new(placements));
    });
}

#[test]
fn two_busy_tenants_of_one_range_get_different_nodes_and_lose_no_command() {
    simulate(async {
        let stores = Stores::start(71).await;
        let (begun, mut rounds) = (Instant::now(), 0);
        while !stores.are_apart() {
            assert!(begun.elapsed() < Duration::from_secs(60));
            for number in TENANTS {
                assert!(stores.submit(number, b"a".to_vec()).await);
            }
            rounds += 1;
            sleep(Duration::from_millis(50)).await;
        }
        for number in TENANTS {
            for node in stores.holders(number) {
                assert_eq!(stores.cluster.count(node, number, b"a").await, rounds);
            }
        }
        stores.cluster.end().await;
    });
}

#[test]
fn two_large_tenants_of_one_range_get_different_nodes_and_then_nothing_moves() {
    simulate(async {
        let stores = Stores::start(72).await;
        let (name, value) = (b"a large_", [7; 20_000]);
        for number in TENANTS {
            assert!(stores.submit(number, [FILL, name, &value].concat()).await);
        }
        until(|| stores.are_apart().then_some(())).await;
        let layouts = stores.layout.subscribe();
        sleep(REBALANCING.window * 3).await;
        assert!(!layouts.has_changed().unwrap());
        for number in TENANTS {
            for node in stores.holders(number) {
                let store = &stores.cluster.nodes[&node].store;
                let row = store.read(tenant(number), |rows| {
                    rows.get(&key_of(tenant(number), name))
                });
                assert_eq!(row.unwrap().as_deref(), Some(&value[..]));
            }
        }
        stores.cluster.end().await;
    });
}
