//! Replicas that hear their leader, but get no entries.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tessera_tenancy::NodeId;

use super::cluster::{Cluster, until};
use super::delayed::LOST;
use super::determinism::simulate;
use super::kit::{Counters, key_of, tenant};
use crate::wire::Request;
use crate::{Lag, Shard};

const NOBODY: u64 = 0;

/// Three nodes. The node with the returned number gets heartbeats, but no entries and no snapshots.
async fn cluster_with_starved_node(seed: u64) -> (Cluster, Arc<AtomicU64>) {
    let (mut cluster, starved) = (Cluster::simulated(seed), Arc::new(AtomicU64::new(NOBODY)));
    let chosen = Arc::clone(&starved);
    cluster.delay = Some(Arc::new(move |_from, to, request| {
        let has_entries = matches!(request, Request::Append(append) if !append.entries.is_empty());
        let has_data = has_entries || matches!(request, Request::Snapshot(_));
        if has_data && to == chosen.load(Ordering::Relaxed) {
            LOST
        } else {
            Duration::ZERO
        }
    }));
    cluster.begin(&[1, 2, 3], 1).await;
    for node in 1..=3 {
        cluster.add(node, 7, b"a").await;
        until_lag(&cluster.shard(node, 7).await, Lag::CaughtUp).await;
    }
    (cluster, starved)
}

async fn until_lag(shard: &Shard<Counters>, lag: Lag) {
    until(|| (shard.status().lag == lag).then_some(())).await;
}

#[test]
fn a_restarted_replica_has_caught_up_only_when_it_has_what_it_missed() {
    simulate(async {
        let (mut cluster, starved) = cluster_with_starved_node(81).await;
        let (leader, _) = cluster.led().await;
        let follower = leader % 3 + 1;
        cluster.stop(follower).await;
        for _ in 0..3 {
            cluster.add(leader, 7, b"a").await;
        }
        // The leader prepares a request before it waits to try again. Those from before the new entries are gone after this.
        tokio::time::sleep(Duration::from_secs(1)).await;
        starved.store(follower, Ordering::Relaxed);
        cluster.start(follower).await;
        let shard = cluster.shard(follower, 7).await;
        assert_eq!(shard.status().lag, Lag::Unknown);
        tokio::time::sleep(Duration::from_secs(15)).await;
        assert!(matches!(
            shard.status().lag,
            Lag::CatchingUp { entries: 3.. }
        ));
        starved.store(NOBODY, Ordering::Relaxed);
        until_lag(&shard, Lag::CaughtUp).await;
        assert_eq!(
            shard.status().applied,
            cluster.shard(leader, 7).await.status().committed
        );

        starved.store(follower, Ordering::Relaxed);
        cluster.add(leader, 7, b"a").await;
        until_lag(&shard, Lag::FellBehind { entries: 1 }).await;
        cluster.end().await;
    });
}

#[test]
fn a_replica_without_a_quorum_says_that_it_has_no_leader_and_catches_up_when_one_is_elected() {
    simulate(async {
        let (mut cluster, _) = cluster_with_starved_node(82).await;
        for node in 1..=3 {
            cluster.stop(node).await;
        }
        cluster.start(1).await;
        until_lag(&cluster.shard(1, 7).await, Lag::NoLeader).await;
        cluster.start(2).await;
        for node in 1..=2 {
            until_lag(&cluster.shard(node, 7).await, Lag::CaughtUp).await;
        }
        cluster.end().await;
    });
}

#[test]
fn the_new_shard_of_a_split_has_caught_up_from_its_beginning() {
    simulate(async {
        let (cluster, _) = cluster_with_starved_node(83).await;
        let (leader, shard) = cluster.led().await;
        let engine = &cluster.nodes[&(leader % 3 + 1)].engine;
        let at = key_of(tenant(7), b"m");
        let watching = until(|| {
            let all = engine.shards();
            assert!(
                all.iter().all(|shard| shard.lag == Lag::CaughtUp),
                "{all:?}"
            );
            (all.len() == 2).then_some(())
        });
        let (split, ()) = tokio::join!(shard.split(&at), watching);
        split.unwrap();
        cluster.end().await;
    });
}

#[test]
fn a_leader_that_stops_hands_over_to_the_second_voter_if_the_first_is_behind() {
    simulate(async {
        let (cluster, starved) = cluster_with_starved_node(84).await;
        let (leader, shard) = cluster.led().await;
        let others: Vec<_> = (1..=3).filter(|node| *node != leader).collect();
        starved.store(others[0], Ordering::Relaxed);
        let count = cluster.add(leader, 7, b"a").await;
        cluster.nodes[&leader].engine.hand_over().await;
        let next = cluster.shard(others[1], 7).await;
        assert!(next.status().is_leader);
        assert!(!shard.status().is_leader);
        // The node still proposes, and does not take the range back.
        assert_eq!(cluster.add(leader, 7, b"a").await, count + 1);
        assert!(next.transfer_leader(NodeId(leader)).await.is_err());
        cluster.end().await;
    });
}
