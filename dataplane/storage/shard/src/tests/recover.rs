//! Two of three nodes are lost for ever, and the third one goes on alone.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use tessera_tenancy::NodeId;

use super::cluster::{Cluster, until};
use super::determinism::simulate;
use super::kit::{Blind, add, count, open, options, tenant};
use crate::disk::Storage;
use crate::engine::recover::ClosedEngine;
use crate::error::fence::Fence;
use crate::{
    Engine, Lost, Missing, OpenError, RecoverError, Recovered, StoreKind, Workers, recover_alone,
};

/// One tenant in each of two ranges.
const TENANTS: [u8; 2] = [7, 210];

impl Cluster {
    /// Lets a stopped node go on alone.
    async fn recover(&mut self, node: u64) -> Result<Recovered, RecoverError> {
        self.recover_without(node, Lost::AllOthers).await
    }

    async fn recover_without(
        &mut self,
        node: u64,
        lost: Lost<'_>,
    ) -> Result<Recovered, RecoverError> {
        let closed = ClosedEngine {
            folder: self.options(node).folder,
            storage: Storage::Other(Arc::new(self.disk(node))),
            workers: Workers::Tasks,
            fence: Fence::new(),
        };
        closed.recover_alone(&[StoreKind::Inbox], lost).await
    }

    async fn add_everywhere(&self, node: u64, names: std::ops::Range<u64>) {
        for tenant in TENANTS {
            for name in names.clone() {
                self.add(node, tenant, &name.to_le_bytes()).await;
            }
        }
    }

    async fn assert_has(&self, node: u64, names: std::ops::Range<u64>) {
        for tenant in TENANTS {
            for name in names.clone() {
                assert_eq!(self.count(node, tenant, &name.to_le_bytes()).await, 1);
            }
        }
    }

    /// Three nodes with 20 names, of which only node 3 is left.
    async fn with_one_left(seed: u64) -> Self {
        let mut cluster = Self::simulated(seed);
        cluster.begin(&[1, 2, 3], 2).await;
        cluster.add_everywhere(3, 0..20).await;
        for node in [1, 2, 3] {
            cluster.stop(node).await;
        }
        cluster
    }
}

fn missing(recovered: &Recovered) -> Vec<Missing> {
    recovered.ranges.iter().map(|range| range.missing).collect()
}

#[test]
fn the_last_of_three_nodes_goes_on_with_its_data_and_becomes_three_again() {
    simulate(async {
        let mut cluster = Cluster::with_one_left(81).await;
        let recovered = cluster.recover(3).await.unwrap();
        assert_eq!(recovered.node, NodeId(3));
        assert_eq!(missing(&recovered), [Missing::Latest; 2]);
        cluster.recover(3).await.unwrap();

        cluster.start(3).await;
        cluster.assert_has(3, 0..20).await;
        cluster.add_everywhere(3, 20..40).await;
        for node in [4, 5] {
            cluster.start(node).await;
            for tenant in TENANTS {
                let shard = cluster.shard(3, tenant).await;
                shard.add_learner(NodeId(node)).await.unwrap();
                shard.promote(NodeId(node)).await.unwrap();
                assert!(shard.members().learners.is_empty());
            }
        }
        cluster.stop(3).await;
        cluster.add_everywhere(4, 40..60).await;
        cluster.assert_has(5, 0..60).await;
        cluster.end().await;
    });
}

#[test]
fn with_named_nodes_lost_only_ranges_without_a_majority_go_on_alone() {
    simulate(async {
        let mut cluster = Cluster::with_one_left(89).await;
        for (lost, ranges) in [([1, 4], 0), ([1, 2], 2)] {
            let lost = lost.map(NodeId);
            let recovered = cluster.recover_without(3, Lost::Nodes(&lost)).await;
            assert_eq!(recovered.unwrap().ranges.len(), ranges);
        }
        cluster.start(3).await;
        cluster.assert_has(3, 0..20).await;
        cluster.end().await;
    });
}

/// While node 3 was away, the others elected leaders and stored more.
#[test]
fn a_lost_node_that_comes_back_changes_nothing() {
    simulate(async {
        let mut cluster = Cluster::simulated(82);
        cluster.begin(&[1, 2, 3], 2).await;
        cluster.add_everywhere(3, 0..20).await;
        cluster.stop(3).await;
        for node in [1, 2, 1] {
            cluster.stop(node).await;
            cluster.start(node).await;
            cluster.add_everywhere(node, 20..30).await;
        }
        let lost_term = cluster.shard(1, 7).await.status().term;
        cluster.stop(1).await;
        cluster.stop(2).await;

        cluster.recover(3).await.unwrap();
        cluster.start(3).await;
        cluster.add_everywhere(3, 40..50).await;
        let term = cluster.shard(3, 7).await.status().term;
        assert!(term > lost_term, "no two leaders have the same term");
        cluster.start(1).await;
        tokio::time::sleep(Duration::from_secs(10)).await;
        for tenant in TENANTS {
            assert!(cluster.shard(3, tenant).await.status().is_leader);
            assert!(!cluster.shard(1, tenant).await.status().is_leader);
        }
        cluster.assert_has(3, 0..20).await;
        cluster.assert_has(3, 40..50).await;
        // Also when the node has to be elected again.
        cluster.stop(3).await;
        cluster.start(3).await;
        cluster.assert_has(3, 40..50).await;
        cluster.end().await;
    });
}

#[test]
fn a_split_that_was_not_applied_yet_creates_a_shard_that_goes_on_alone_too() {
    simulate(async {
        let mut cluster = Cluster::simulated(83);
        cluster.begin(&[1, 2, 3], 1).await;
        cluster.add_everywhere(3, 0..20).await;
        if cluster.leader(3, 7).await == 3 {
            let shard = cluster.shard(3, 7).await;
            shard.transfer_leader(NodeId(1)).await.unwrap();
        }
        let (leader, shard) = cluster.led().await;
        // Node 3 receives the split, but nobody hears that.
        cluster.network.isolate(NodeId(3 - leader));
        cluster.network.cut(NodeId(3), NodeId(leader));
        let last = cluster.shard(3, 7).await.status().last;
        let splitting = tokio::time::timeout(Duration::from_millis(200), shard.split(b"\x80"));
        assert!(splitting.await.is_err());
        let behind = cluster.shard(3, 7).await;
        assert!(behind.status().last > last && behind.status().epoch == 1);
        drop((shard, behind));
        for node in [3, 1, 2] {
            cluster.stop(node).await;
        }
        cluster.network.heal();

        assert_eq!(cluster.recover(3).await.unwrap().ranges.len(), 1);
        cluster.start(3).await;
        until(|| (cluster.nodes[&3].store.shards().count() == 2).then_some(())).await;
        cluster.assert_has(3, 0..20).await;
        cluster.add_everywhere(3, 20..30).await;
        cluster.start(4).await;
        for tenant in TENANTS {
            let shard = cluster.shard(3, tenant).await;
            shard.add_learner(NodeId(4)).await.unwrap();
        }
        cluster.assert_has(4, 0..30).await;
        for tenant in TENANTS {
            cluster.assert_one_digest(tenant, b"").await;
        }
        cluster.end().await;
    });
}

/// Such a node takes part in no election before its log contains its removal.
#[test]
fn a_learner_that_was_removed_earlier_goes_on_alone() {
    simulate(async {
        let mut cluster = Cluster::simulated(84);
        cluster.begin(&[1, 2, 3], 1).await;
        cluster.add_everywhere(3, 0..20).await;
        if cluster.leader(3, 7).await == 3 {
            let shard = cluster.shard(3, 7).await;
            shard.transfer_leader(NodeId(1)).await.unwrap();
        }
        let (_, shard) = cluster.led().await;
        shard.remove(NodeId(3)).await.unwrap();
        shard.add_learner(NodeId(3)).await.unwrap();
        cluster.assert_has(3, 0..20).await;
        drop(shard);
        for node in [1, 2, 3] {
            cluster.stop(node).await;
        }
        let recovered = cluster.recover(3).await.unwrap();
        assert_eq!(missing(&recovered), [Missing::Unknown]);
        cluster.start(3).await;
        cluster.assert_has(3, 0..20).await;
        cluster.add_everywhere(3, 20..30).await;
        cluster.end().await;
    });
}

/// Node 2 gets snapshots. Its machine loses power at any moment.
#[test]
fn a_node_that_has_not_received_everything_is_refused_and_can_still_join() {
    simulate(async {
        let mut cluster = Cluster::simulated(85);
        cluster.laggard_log_bytes_max = 0;
        cluster.begin(&[1], 2).await;
        let names = cluster.add_until_purged().await;
        let disk = cluster.disk(2);
        disk.record(5);
        cluster.start(2).await;
        for tenant in TENANTS {
            let shard = cluster.shard(1, tenant).await;
            shard.add_learner(NodeId(2)).await.unwrap();
        }
        cluster.assert_same(2, names).await;
        cluster.stop(2).await;
        cluster.stop(1).await;

        let (mut refused, mut complete) = (Vec::new(), 0);
        for image in disk.recorded() {
            cluster.set_disk(2, image.clone());
            match cluster.recover(2).await {
                Ok(recovered) => {
                    assert_eq!(missing(&recovered), [Missing::Unknown; 2]);
                    cluster.start(2).await;
                    for name in 0..10u64 {
                        assert_eq!(cluster.count(2, 7, &name.to_le_bytes()).await, 1);
                    }
                    cluster.stop(2).await;
                    complete += 1;
                }
                Err(RecoverError::Incomplete { .. } | RecoverError::Empty { .. }) => {
                    refused.push(image);
                }
                Err(error) => panic!("{error}"),
            }
        }
        assert!(complete > 0 && refused.len() > 5, "{complete}, {refused:?}");
        for image in refused {
            cluster.set_disk(2, image);
            cluster.start(1).await;
            cluster.start(2).await;
            cluster.assert_same(2, names).await;
            cluster.stop(2).await;
            cluster.stop(1).await;
        }
        cluster.end().await;
    });
}

/// Opens a node with all stores.
async fn open_whole(
    folder: &Path,
    incarnation: u64,
) -> (Engine, crate::Store<super::kit::Counters>) {
    let (engine, store) = open(folder, incarnation).await;
    for kind in [StoreKind::Dist, StoreKind::Retain] {
        drop(engine.open_store(kind, 1, |_| Blind).await.unwrap());
    }
    (engine, store)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_a_closed_engine_with_data_can_be_recovered() {
    let temp = tempfile::tempdir().unwrap();
    let nothing = recover_alone(temp.path(), Lost::AllOthers).await;
    assert!(matches!(nothing, Err(RecoverError::Empty { .. })));
    assert_eq!(std::fs::read_dir(temp.path()).unwrap().count(), 0);

    let (engine, store) = open_whole(temp.path(), 1).await;
    assert_eq!(add(&store, tenant(1), b"a").await, 1);
    let running = recover_alone(temp.path(), Lost::AllOthers).await;
    assert!(matches!(
        running,
        Err(RecoverError::Open(OpenError::Locked { .. }))
    ));
    assert_eq!(add(&store, tenant(1), b"a").await, 2);
    drop(store);
    engine.shutdown().await;

    let recovered = recover_alone(temp.path(), Lost::AllOthers).await.unwrap();
    assert_eq!(recovered.node, options(temp.path(), 1).node);
    assert_eq!(missing(&recovered), [Missing::Nothing; 6]);
    let (engine, store) = open_whole(temp.path(), 2).await;
    assert_eq!(count(&store, tenant(1), b"a"), 2);
    assert_eq!(add(&store, tenant(1), b"a").await, 3);
    engine.shutdown().await;
}
