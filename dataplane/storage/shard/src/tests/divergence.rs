//! Replicas notice that they differ, and a member whose disk has gone back harms no other.

use std::sync::atomic::Ordering;
use std::time::Duration;

use tessera_tenancy::NodeId;
use tokio::time::sleep;

use super::cluster::{Cluster, until};
use super::kit::{FILL, count, tenant};
use crate::Scope;

async fn three_with_a_count(seed: u64) -> Cluster {
    let mut cluster = Cluster::simulated(seed);
    cluster.begin(&[1, 2, 3], 1).await;
    cluster.add(1, 7, b"a").await;
    cluster.assert_one_digest(7, b"a").await;
    cluster
}

fn damaged(cluster: &Cluster) -> Vec<u64> {
    let nodes = cluster.nodes.iter();
    let damaged = nodes.filter(|(_, node)| node.engine.damage().found().is_some());
    damaged.map(|(number, _)| *number).collect()
}

#[tokio::test(start_paused = true)]
async fn a_replica_that_an_old_disk_has_outvoted_stops_and_keeps_its_rows() {
    // So the term of the intact node is lower than that of the others, the same, or higher.
    for leaders in [&[][..], &[1], &[1, 2], &[1, 2, 1]] {
        outvote_the_intact_node(1, leaders, Absence::Stopped).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_replica_that_was_cut_off_gives_way_to_the_majority_whatever_its_term() {
    // It is cut off as the leader or as a follower.
    let histories = [&[][..], &[1], &[1, 2], &[1, 2, 1], &[1, 2, 1, 2, 1, 2]];
    for seed in 1..=4 {
        for leaders in histories {
            outvote_the_intact_node(seed, leaders, Absence::CutOff).await;
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Absence {
    Stopped,
    CutOff,
}

async fn let_lead(cluster: &Cluster, node: u64) {
    let (leader, shard) = cluster.led().await;
    if leader != node {
        shard.transfer_leader(NodeId(node)).await.unwrap();
    }
}

/// These nodes lead one after the other, after the snapshot was taken.
async fn outvote_the_intact_node(seed: u64, leaders: &[u64], absence: Absence) {
    let mut cluster = three_with_a_count(seed).await;
    let_lead(&cluster, 2).await;
    cluster.stop(3).await;
    let old = cluster.disk(2).after_power_cut();
    for node in leaders {
        let_lead(&cluster, *node).await;
    }
    for _ in 0..5 {
        cluster.add(1, 7, b"a").await;
    }
    for other in [2, 3] {
        cluster.network.cut(NodeId(1), NodeId(other));
        cluster.network.cut(NodeId(other), NodeId(1));
    }
    if absence == Absence::Stopped {
        cluster.stop(1).await;
    }
    cluster.stop(2).await;
    cluster.set_disk(2, old);
    for node in [2, 3] {
        cluster.start(node).await;
    }
    assert_eq!(cluster.count(3, 7, b"a").await, 1);
    cluster.add(3, 7, b"b").await;

    // The seed also decides when the intact node is back.
    sleep(Duration::from_millis(370 * seed)).await;
    cluster.network.heal();
    if absence == Absence::Stopped {
        cluster.start(1).await;
    }
    let found = until(|| cluster.nodes[&1].engine.damage().found()).await;
    assert!(found.contains("diverged"), "{found}");
    assert_eq!(cluster.add(3, 7, b"a").await, 2);
    assert_eq!(damaged(&cluster), [1]);
    for node in [1, 2, 3] {
        cluster.stop(node).await;
    }
    cluster.start(1).await;
    assert_eq!(count(&cluster.nodes[&1].store, tenant(7), b"a"), 6);
    cluster.end().await;
}

#[tokio::test(start_paused = true)]
async fn a_follower_that_has_lost_entries_gets_them_again_from_the_same_leader() {
    let mut cluster = three_with_a_count(2).await;
    let leader = cluster.leader(1, 7).await;
    let follower = leader % 3 + 1;
    let old = cluster.disk(follower).after_power_cut();
    cluster.add(leader, 7, b"a").await;
    cluster.assert_one_digest(7, b"a").await;
    cluster.stop(follower).await;
    cluster.set_disk(follower, old);
    cluster.start(follower).await;
    assert_eq!(cluster.count(follower, 7, b"a").await, 2);
    assert_eq!(cluster.add(leader, 7, b"a").await, 3);
    assert_eq!(cluster.leader(follower, 7).await, leader);
    cluster.end().await;
}

#[tokio::test(start_paused = true)]
async fn a_comparison_under_load_finds_the_replica_that_lacks_a_row_in_a_later_part() {
    for wrong in [1, 3] {
        let cluster = three_with_a_count(3).await;
        let shard = cluster.shard(1, 7).await;
        for name in 0..17_u64 {
            let command = [FILL, &name.to_be_bytes(), &vec![1; 256 * 1024]].concat();
            shard
                .propose(Scope::Tenant(tenant(7)), bytes::Bytes::from(command))
                .await
                .unwrap();
        }
        cluster.assert_one_digest(7, b"a").await;
        let shard = cluster.shard(wrong, 7).await;
        shard.machine().skips.store(1, Ordering::Relaxed);
        cluster.add(2, 7, b"z").await;
        for node in cluster.nodes.values() {
            node.engine.keep_scrubbing();
        }
        // The first part is compared during these commands, and the second one later.
        sleep(Duration::from_millis(19_990)).await;
        for _ in 0..20 {
            cluster.add(2, 7, b"a").await;
            sleep(Duration::from_millis(3)).await;
        }
        sleep(Duration::from_secs(3)).await;
        assert_eq!(damaged(&cluster), [0; 0]);
        sleep(Duration::from_secs(5)).await;
        assert_eq!(damaged(&cluster), [wrong]);
        cluster.end().await;
    }
}
