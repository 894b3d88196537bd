//! Reads the status of every replica regularly, and passes it to the observer.

use std::sync::Arc;
use std::time::Duration;

use tessera_shard::{ReadError, Shard, ShardStatus};
use tokio::time::sleep;

use crate::client::note_damage;
use crate::cluster::{Node, Process, World};
use crate::invariants::one_owner_per_epoch::Owned;
use crate::machine::Registers;
use crate::register::Digest;

/// Simulated time between two rounds.
const LOOK_EVERY: Duration = Duration::from_millis(100);
/// Each so many rounds, whole logs and ranges are read.
const READ_EVERY: u64 = 5;

/// Runs until it is aborted.
pub(crate) async fn run(world: Arc<World>) {
    for look in 1..u64::MAX {
        sleep(LOOK_EVERY).await;
        for node in &world.nodes {
            if let Some(process) = node.process() {
                look_at(&world, node, &process, look % READ_EVERY == 0).await;
            }
        }
    }
}

/// Reads the status of every replica of a node; with `is_thorough` also their logs and ranges.
pub(crate) async fn look_at(world: &World, node: &Node, process: &Process, is_thorough: bool) {
    let observer = world.observer();
    for shard in process.shards() {
        let (number, status) = (shard.id().as_u64(), shard.status());
        observer.note_status(node.id().0, number, &status);
        if let Ok(digest) = shard.read(|rows| Digest::read(rows)) {
            observer.note_digest(node.id().0, number, &digest);
        }
        if is_thorough {
            read_log(world, node, &shard, &status).await;
            if let Ok(Some(digest)) = shard.digest().await {
                observer.note_engine_digest(node.id().0, number, &digest);
            }
        }
    }
}

async fn read_log(world: &World, node: &Node, shard: &Shard<Registers>, status: &ShardStatus) {
    match shard.log_checksums(0, u64::MAX).await {
        Ok(entries) => {
            // Until the committed entry is on disk, the disk may still have entries of a former leader, which the replica has
            // replaced in memory. They are judged at a later look.
            let is_on_disk = entries
                .iter()
                .any(|entry| Some(entry.position) == status.committed);
            let committed = if is_on_disk {
                status.committed
            } else {
                status.applied
            };
            let number = shard.id().as_u64();
            let observer = world.observer();
            observer.note_log(node.id().0, number, committed, &entries);
        }
        Err(error @ ReadError::Rows(_)) => note_damage(world, node, Some(error)),
        Err(
            ReadError::Installing
            | ReadError::NotLeader { .. }
            | ReadError::NoReplica
            | ReadError::Fenced
            | ReadError::Closed,
        ) => {}
    }
}

/// The ranges of all shards of a node.
pub(crate) fn owned(process: &Process) -> Vec<Owned> {
    let shards = process.shards().into_iter();
    shards.map(|shard| Owned::of(&shard.status())).collect()
}
