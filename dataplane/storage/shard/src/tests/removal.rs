//! A node loses power while its replica is removed.

use std::sync::Arc;
use std::time::Duration;

use tessera_tenancy::NodeId;

use super::cluster::Cluster;
use super::determinism::simulate;
use super::kit::{key_of, tenant};
use crate::disk::Storage;
use crate::disk::folder::stripe_path;
use crate::error::fence::Fence;
use crate::machine::Rows as _;
use crate::state::{CheckpointPolicy, Extent, Stripe};
use crate::{StoreKind, Workers};

/// Whether a state file of a stopped node has the counter of a tenant.
async fn has_row(cluster: &mut Cluster, node: u64, extent: &Extent, number: u8) -> bool {
    let storage = Storage::Other(Arc::new(cluster.disk(node)));
    let path = stripe_path(&cluster.options(node).folder, StoreKind::Inbox, 0);
    let policy = CheckpointPolicy {
        interval: Duration::from_secs(3_600),
        bytes: 1 << 20,
        node_log_bytes: Arc::default(),
    };
    let (workers, fence) = (Workers::Tasks, Fence::new());
    let opened = Stripe::open(
        &storage,
        &path,
        1 << 20,
        policy,
        workers,
        fence,
        Arc::default(),
    );
    let stripe = opened.unwrap();
    let view = stripe.view_of(extent);
    let has_row = view.get(&key_of(tenant(number), b"a")).unwrap().is_some();
    drop(view);
    stripe.close().await;
    has_row
}

#[test]
fn a_restart_deletes_the_rows_of_a_replica_whose_removal_was_interrupted_and_no_others() {
    simulate(async {
        let mut cluster = Cluster::simulated(21);
        // The ranges share a state file.
        cluster.stripes = 1;
        cluster.begin(&[1, 2, 3], 3).await;
        let (removed, kept) = (7, 250);
        for number in [removed, kept] {
            cluster.add(1, number, b"a").await;
        }
        let (leader, shard) = cluster.led().await;
        let node = leader % 3 + 1;
        let mut extents = Vec::new();
        for number in [removed, kept] {
            assert_eq!(cluster.count(node, number, b"a").await, 1);
            let shard = cluster.shard(node, number).await;
            extents.push(shard.replica().state.group.extent());
        }
        cluster.stop(node).await;
        cluster.start(node).await;
        let disk = cluster.disk(node);
        disk.record(5);
        shard.remove(NodeId(node)).await.unwrap();
        let images = disk.recorded();
        drop(shard);
        for node in 1..=3 {
            cluster.stop(node).await;
        }
        let mut outcomes = Vec::new();
        for image in images {
            cluster.set_disk(node, image);
            cluster.start(node).await;
            let store = &cluster.nodes[&node].store;
            let has_replica = store.find_shard(tenant(removed), b"").is_some();
            cluster.stop(node).await;
            assert!(has_row(&mut cluster, node, &extents[1], kept).await);
            let has_rows = has_row(&mut cluster, node, &extents[0], removed).await;
            outcomes.push((has_replica, has_rows));
        }
        outcomes.sort_unstable();
        outcomes.dedup();
        assert_eq!(outcomes, [(false, false), (true, true)]);
    });
}
