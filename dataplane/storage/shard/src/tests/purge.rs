//! How much of their logs followers keep.

use std::time::Duration;

use bytes::Bytes;
use tessera_tenancy::NodeId;
use tokio::time::sleep;

use super::cluster::Cluster;
use super::determinism::simulate;
use super::kit::{FILL, tenant};
use crate::Scope;

#[test]
fn a_follower_purges_what_all_replicas_have_and_keeps_what_one_lacks() {
    simulate(async {
        let mut cluster = Cluster::simulated(1);
        cluster.begin(&[1, 2, 3], 1).await;
        let (leader, shard) = cluster.led().await;
        let [follower, other] = [leader % 3 + 1, (leader + 1) % 3 + 1];
        let log = cluster.shard(follower, 7).await.replica().state.log.clone();
        let is_next_entry_purged = async || {
            let fill = Bytes::from([FILL, b"one name", &vec![1; 300_000]].concat());
            shard.propose(Scope::Tenant(tenant(7)), fill).await.unwrap();
            let index = shard.replica().state.group.applied_index();
            // Simulated time, in which each replica makes a checkpoint.
            sleep(Duration::from_secs(1)).await;
            log.purged() >= Some(index)
        };
        assert!(is_next_entry_purged().await);
        cluster.network.isolate(NodeId(other));
        assert!(!is_next_entry_purged().await);
    });
}
