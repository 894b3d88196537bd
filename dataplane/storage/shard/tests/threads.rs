//! The threads of an engine end with it. This is a process of its own, so that no other test has
//! such threads.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    reason = "a test that fails says where"
)]

mod common;

use std::time::{Duration, Instant};

use bytes::Bytes;
use common::Cluster;
use tessera_shard::Scope;
use tokio::runtime::Runtime;

/// How long the threads may take to end. Each one commits once more.
const ENDING_MAX: Duration = Duration::from_secs(20);

impl Cluster {
    /// Sends proposals and does not wait for their answers.
    fn leave_some_in_flight(&self) {
        for shard in self.stores[0].shards() {
            for _ in 0..100 {
                drop(shard.submit(Scope::Group, Bytes::new()).unwrap());
            }
        }
    }
}

/// Counts the engine's threads in this process, by their names.
fn engine_threads() -> usize {
    let tasks = std::fs::read_dir("/proc/self/task").unwrap();
    tasks
        .filter_map(|task| std::fs::read_to_string(task.unwrap().path().join("comm")).ok())
        .filter(|name| name.starts_with("tessera-"))
        .count()
}

fn check_all_end() {
    let until = Instant::now() + ENDING_MAX;
    while engine_threads() > 0 {
        assert!(Instant::now() < until, "{} are left", engine_threads());
        std::thread::yield_now();
    }
}

#[test]
fn without_a_shutdown_the_threads_of_an_engine_end_with_its_last_handle() {
    for nodes in [1, 3] {
        // The runtime continues, with the tasks that the engines have left.
        let runtime = Runtime::new().unwrap();
        runtime.block_on(async {
            let cluster = Cluster::open(nodes).await;
            cluster.write().await;
            assert!(engine_threads() >= 2, "a log and a state file at least");
            cluster.leave_some_in_flight();
        });
        check_all_end();
        // The runtime is dropped first, with all its tasks.
        let ending = Runtime::new().unwrap();
        let cluster = ending.block_on(Cluster::open(nodes));
        ending.block_on(cluster.write());
        cluster.leave_some_in_flight();
        drop(ending);
        assert!(engine_threads() >= 2);
        let Cluster {
            engines,
            stores,
            network,
            folder,
        } = cluster;
        drop((engines, stores, network));
        check_all_end();
        drop(folder);
    }
}
