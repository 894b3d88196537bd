//! How long a shard accepts no commands after the machine of its leader has died.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use tessera_shard::RaftTiming;
use tokio::time::{Instant, sleep};

use crate::client::probe;
use crate::cluster::{Node, Stop, World};
use crate::journal::Journal;
use crate::plan::Plan;
use crate::register::Key;
use crate::rng::Rng;

/// Pause between two attempts to write.
const RETRY_AFTER: Duration = Duration::from_millis(10);
/// The leader dies within this time after the first write, at any moment between two heartbeats.
const DIES_WITHIN_MS: u64 = 2_000;
/// The node does not come back during the run.
const DOWN: Duration = Duration::from_secs(600);
const KEY: Key = Key {
    tenant: 0,
    register: 0,
};

/// The leader of a shard with three voters and the default time-outs dies: from then on it answers nothing. Returns the simulated time until another
/// node acknowledges a write. An error if there is no runtime to run it on.
pub fn measure_failover(seed: u64) -> io::Result<Duration> {
    let mut builder = tokio::runtime::Builder::new_current_thread();
    let runtime = builder.enable_time().start_paused(true).build()?;
    Ok(runtime.block_on(async {
        let world = World::new(plan(seed), Journal::new(false));
        world.start();
        let rng = &mut Rng::of_part(seed, 3);
        while !probe(&world, &world.nodes[0], KEY).await {
            sleep(RETRY_AFTER).await;
        }
        sleep(rng.millis(0, DIES_WITHIN_MS)).await;
        let (leader, other) = leader_and_other(&world).await;
        for node in &world.nodes {
            world.net.cut(node.id(), leader.id());
        }
        leader.request_stop(Stop::CutPower, DOWN);
        let died = Instant::now();
        while !probe(&world, &other, KEY).await {
            sleep(RETRY_AFTER).await;
        }
        died.elapsed()
    }))
}

fn plan(seed: u64) -> Plan {
    let mut plan = Plan::of(seed).without_faults();
    (plan.nodes, plan.spares, plan.ranges) = (3, 0, 1);
    plan.engine.timing = RaftTiming::default();
    plan.range_bytes_max = None;
    plan
}

async fn leader_and_other(world: &World) -> (Arc<Node>, Arc<Node>) {
    loop {
        let leads = |node: &&Arc<Node>| {
            let shards = node.process().map(|process| process.shards());
            let mut shards = shards.into_iter().flatten();
            shards.any(|shard| shard.status().is_leader)
        };
        let leader = world.nodes.iter().find(leads);
        let other = world.nodes.iter().find(|node| !leads(node));
        if let (Some(leader), Some(other)) = (leader, other) {
            return (Arc::clone(leader), Arc::clone(other));
        }
        sleep(RETRY_AFTER).await;
    }
}
