//! Commands that a follower forwards to the leader.

use std::time::Duration;

use bytes::Bytes;
use futures_util::future::try_join_all;
use tessera_tenancy::NodeId;
use tokio::time::{Instant, sleep};

use super::cluster::Cluster;
use super::determinism::simulate;
use super::kit::{ECHO, tenant};
use crate::Scope;

/// The parts of a large message are such a burst. The time is simulated, so it passes only while a task waits for a timer.
#[test]
fn a_burst_of_many_windows_waits_for_no_timer_on_any_node() {
    simulate(async {
        let mut cluster = Cluster::simulated(73);
        cluster.begin(&[1, 2, 3], 1).await;
        cluster.leader(1, 7).await;
        let command = Bytes::from([ECHO, &vec![0; 100_000]].concat());
        for node in 1..=3 {
            cluster.add(node, 7, b"finds the leader").await;
            let (shard, began) = (cluster.shard(node, 7).await, Instant::now());
            let propose = |_| shard.propose(Scope::Tenant(tenant(7)), command.clone());
            try_join_all((0..10).map(propose)).await.unwrap();
            let took = began.elapsed();
            assert!(took < Duration::from_millis(500), "node {node}: {took:?}");
        }
        cluster.end().await;
    });
}

#[test]
fn a_command_that_is_redirected_to_the_new_leader_waits_for_no_timer() {
    simulate(async {
        let mut cluster = Cluster::simulated(74);
        cluster.begin(&[1, 2, 3], 1).await;
        let former = cluster.leader(1, 7).await;
        let (next, follower) = (former % 3 + 1, (former + 1) % 3 + 1);
        cluster.add(follower, 7, b"finds the leader").await;
        let shard = cluster.shard(former, 7).await;
        shard.transfer_leader(NodeId(next)).await.unwrap();
        sleep(Duration::from_secs(1)).await;

        let began = Instant::now();
        cluster.add(follower, 7, b"goes to the former leader").await;
        let took = began.elapsed();
        assert!(took < Duration::from_millis(50), "{took:?}");
        cluster.end().await;
    });
}
