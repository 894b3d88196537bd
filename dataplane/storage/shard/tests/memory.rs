//! An idle engine holds little memory. This is a process of its own, so that tables which a library computes once for a
//! process are counted.

#![allow(clippy::unwrap_used, reason = "a test that fails says where")]

mod common;

use common::Cluster;

/// About twice what one engine with four groups holds.
const BYTES_MAX: i64 = 12 << 20;

#[test]
fn the_first_raft_groups_of_a_process_hold_little_memory() {
    // Allocations are counted for one thread, so the groups must run on it.
    let mut builder = tokio::runtime::Builder::new_current_thread();
    let runtime = builder.enable_all().build().unwrap();
    let mut cluster = None;
    let counted = allocation_counter::measure(|| {
        let opened = runtime.block_on(Cluster::open(1));
        runtime.block_on(opened.write());
        cluster = Some(opened);
    });
    assert!(counted.bytes_current < BYTES_MAX, "{counted:?}");

    let Cluster {
        engines,
        stores,
        network,
        folder,
    } = cluster.unwrap();
    drop((engines, stores, network, runtime));
    drop(folder);
}
