//! Elections after a report that the leader is gone.

use std::time::Duration;

use tessera_tenancy::NodeId;
use tokio::time::{Instant, sleep};

use super::cluster::Cluster;
use super::determinism::simulate;
use crate::RaftTiming;

/// Longer than any election takes.
const QUIET: Duration = Duration::from_secs(5);

/// Three nodes with the product's timeouts. Returns the leader, and the others.
async fn three_nodes(seed: u64) -> (Cluster, u64, [u64; 2]) {
    let mut cluster = Cluster::simulated(seed);
    cluster.timing = RaftTiming::default();
    cluster.begin(&[1, 2, 3], 1).await;
    cluster.add(1, 7, b"a").await;
    sleep(QUIET).await;
    let leader = cluster.leader(1, 7).await;
    (cluster, leader, [leader % 3 + 1, (leader + 1) % 3 + 1])
}

fn report(cluster: &Cluster, gone: u64, to: &[u64]) {
    for node in to {
        let transport = cluster.nodes[node].engine.transport().unwrap();
        transport.gone_nodes().unwrap().report(NodeId(gone), 1);
    }
}

async fn term(cluster: &Cluster, node: u64) -> u64 {
    cluster.shard(node, 7).await.status().term
}

#[test]
fn a_command_waits_only_for_the_turn_of_the_voter_with_the_longer_log() {
    for short in [0, 1] {
        simulate(async {
            let (mut cluster, leader, others) = three_nodes(81).await;
            cluster.network.cut(NodeId(leader), NodeId(others[short]));
            cluster.add(leader, 7, b"a").await;
            cluster.network.isolate(NodeId(leader));
            cluster.stop(leader).await;
            let killed = Instant::now();
            report(&cluster, leader, &others);
            // Its proposer has no leader for a while, and must be woken.
            assert_eq!(cluster.add(others[short], 7, b"a").await, 3);
            let waited = killed.elapsed();
            assert!(waited < Duration::from_millis(100), "{waited:?}");
            cluster.end().await;
        });
    }
}

#[test]
fn a_proposer_that_was_refused_does_not_wait_for_its_next_look() {
    simulate(async {
        let (mut cluster, leader, others) = three_nodes(82).await;
        cluster.stop(leader).await;
        let killed = Instant::now();
        let reporting = async {
            sleep(Duration::from_millis(10)).await;
            report(&cluster, leader, &others);
        };
        let adding = others.map(|node| cluster.add(node, 7, b"a"));
        tokio::join!(futures_util::future::join_all(adding), reporting);
        let waited = killed.elapsed();
        assert!(waited < Duration::from_millis(100), "{waited:?}");
        cluster.end().await;
    });
}

#[test]
fn a_report_to_one_voter_changes_no_term() {
    for told in [0, 1] {
        simulate(async {
            let (cluster, leader, others) = three_nodes(83).await;
            let before = term(&cluster, leader).await;
            report(&cluster, leader, &[others[told]]);
            sleep(QUIET).await;
            // Its lease is off now, and it hears nothing.
            cluster.network.cut(NodeId(leader), NodeId(others[told]));
            sleep(QUIET).await;
            for node in 1..=3 {
                assert_eq!(term(&cluster, node).await, before);
            }
            cluster.end().await;
        });
    }
}

#[test]
fn a_report_of_a_follower_changes_no_term() {
    simulate(async {
        let (cluster, leader, [gone, other]) = three_nodes(84).await;
        let before = term(&cluster, leader).await;
        report(&cluster, gone, &[leader, other]);
        sleep(QUIET).await;
        assert_eq!(term(&cluster, leader).await, before);
        cluster.end().await;
    });
}

#[test]
fn a_hundred_flaps_cause_one_early_election() {
    simulate(async {
        let (cluster, flapping, others) = three_nodes(85).await;
        let mut early_elections = 0;
        for _ in 0..100 {
            let before = term(&cluster, others[0]).await;
            report(&cluster, flapping, &others);
            sleep(Duration::from_millis(300)).await;
            early_elections += term(&cluster, others[0]).await - before;
            let leader = cluster.leader(others[0], 7).await;
            if leader != flapping {
                let shard = cluster.shard(leader, 7).await;
                shard.transfer_leader(NodeId(flapping)).await.unwrap();
                cluster.add(others[0], 7, b"a").await;
            }
        }
        assert_eq!(early_elections, 1);
        cluster.end().await;
    });
}
