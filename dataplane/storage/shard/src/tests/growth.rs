//! The bytes of ranges are counted, and ranges that are too large are split.

use std::ops::ControlFlow;
use std::time::Duration;

use bytes::Bytes;
use tessera_tenancy::NodeId;

use super::cluster::{Cluster, until};
use super::determinism::simulate;
use super::kit::{Counters, ERASE, FILL, tenant};
use crate::{ReadError, Shard};

/// Counts the bytes of all keys and values of a shard on a node.
fn weigh(shard: &Shard<Counters>) -> Result<u64, ReadError> {
    shard.read(|rows| {
        let mut bytes = 0;
        rows.scan(&[], &[], &mut |key, value| {
            bytes += u64::try_from(key.len() + value.len()).unwrap();
            ControlFlow::Continue(())
        })?;
        Ok(bytes)
    })
}

/// Writes a value with this many bytes under a name of tenant 7, or removes it.
async fn put(cluster: &Cluster, name: u64, value_len: Option<usize>) {
    let (what, value) = match value_len {
        Some(len) => (FILL, vec![7; len]),
        None => (ERASE, Vec::new()),
    };
    let name = name.to_be_bytes();
    let command = Bytes::from([what, &name, &value].concat());
    let store = &cluster.nodes.values().next().unwrap().store;
    store.propose(tenant(7), &name, command).await.unwrap();
}

#[test]
fn every_replica_counts_the_bytes_of_its_range_correctly() {
    simulate(async {
        let mut cluster = Cluster::simulated(41);
        cluster.begin(&[1, 2, 3], 1).await;
        for name in 1..61 {
            put(&cluster, name, Some(100)).await;
        }
        for name in 1..21 {
            put(&cluster, name, Some(300)).await;
            put(&cluster, name + 10, Some(1)).await;
            put(&cluster, name + 30, None).await;
            put(&cluster, name + 30, None).await;
        }
        // The following changes are partly in the log only, and partly in the state.
        cluster.stop(2).await;
        put(&cluster, 70, Some(1000)).await;
        cluster.start(2).await;
        cluster.add_until_purged().await;
        cluster.start(4).await;
        let (_, shard) = cluster.led().await;
        shard.add_learner(NodeId(4)).await.unwrap();
        let expected = weigh(&shard).unwrap();
        assert_eq!(shard.status().live_bytes, Some(expected));
        for node in 1..=4 {
            let shard = cluster.shard(node, 7).await;
            until(|| (weigh(&shard) == Ok(expected)).then_some(())).await;
            assert_eq!(shard.status().live_bytes, Some(expected), "node {node}");
        }
        cluster.end().await;
    });
}

#[test]
fn a_large_range_is_split_repeatedly_but_not_while_a_learner_is_far_behind() {
    simulate(async {
        let mut cluster = Cluster::simulated(42);
        cluster.range_bytes_max = Some(10_000);
        cluster.begin(&[1, 2], 1).await;
        let (_, shard) = cluster.led().await;
        shard.add_learner(NodeId(3)).await.unwrap();
        for name in 0..80 {
            put(&cluster, name, Some(400)).await;
        }
        // Enough time for many checks.
        tokio::time::sleep(Duration::from_secs(20)).await;
        assert_eq!(cluster.nodes[&1].store.shards().count(), 1);
        cluster.start(3).await;
        for node in 1..=3 {
            let store = &cluster.nodes[&node].store;
            until(|| {
                let weighed: Option<Vec<u64>> =
                    store.shards().map(|shard| weigh(&shard).ok()).collect();
                let weighed = weighed?;
                let is_small = weighed.iter().all(|bytes| *bytes <= 10_000);
                (is_small && weighed.iter().sum::<u64>() == 80 * 424).then_some(())
            })
            .await;
            // 34 kB are divided into four parts, or into up to eight if the parts are not equal.
            assert!((4..8).contains(&store.shards().count()));
        }
        cluster.end().await;
    });
}

#[test]
fn a_node_with_many_ranges_does_not_split_them_because_of_their_size() {
    simulate(async {
        let mut cluster = Cluster::simulated(43);
        cluster.range_bytes_max = Some(1_000);
        cluster.ranges_max = 3;
        cluster.begin(&[1], 1).await;
        for name in 0..80 {
            put(&cluster, name, Some(400)).await;
        }
        let store = &cluster.nodes[&1].store;
        until(|| (store.shards().count() == 3).then_some(())).await;
        tokio::time::sleep(Duration::from_secs(20)).await;
        assert_eq!(store.shards().count(), 3);
        cluster.end().await;
    });
}
