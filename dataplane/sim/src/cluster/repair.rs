//! A node repairs itself, in the steps and with the intervals of the module `repair` of the crate `node`.
//!
//! Nothing here knows which fault has happened. The engine reports damage, and [`Redundancy`] decides.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use serde_json::{Value, json};
use tessera_cluster::{Obstacle, Redundancy};
use tessera_shard::{CAUGHT_UP_WITHIN, DamageMonitor, ShardId, ShardStatus};
use tokio::time::{Instant, sleep};

use super::gossip::neighbours;
use super::{Node, Process, World};

const ASK_EVERY: Duration = Duration::from_secs(1);
const ASK_EVERY_WHILE_SERVING: Duration = Duration::from_secs(10);
const STOPPED_MAX: Duration = Duration::from_secs(20);
const ASK_AGAIN_AFTER: Duration = Duration::from_millis(100);

/// For each range, the replica that knows most.
type Newest = BTreeMap<ShardId, ShardStatus>;

/// Returns when a serving node has found damage, and may stop.
pub(super) async fn until_repairable(world: &World, node: &Node, damage: &DamageMonitor) {
    damage.until_found().await;
    sleep(ASK_EVERY).await;
    while let Err(obstacle) = ask(world, node)
        .await
        .and_then(|cluster| cluster.may_stop(node.id()))
    {
        world
            .journal
            .trace(|| format!("node {} may not stop: {obstacle}", node.id()));
        sleep(ASK_EVERY_WHILE_SERVING).await;
    }
}

/// Waits until a new member may take the place of a stopped one. After an error, the node tries its own data again.
pub(super) async fn until_replaceable(world: &World, node: &Node) -> Result<(), Obstacle> {
    let deadline = Instant::now() + STOPPED_MAX;
    loop {
        let cluster = ask(world, node).await;
        match cluster.and_then(|cluster| cluster.may_replace(node.id(), &address(node))) {
            Err(obstacle) if !obstacle.is_final() && Instant::now() < deadline => {
                sleep(ASK_EVERY).await;
            }
            decided => return decided,
        }
    }
}

fn address(node: &Node) -> String {
    format!("address of {}", node.id())
}

/// The status of the cluster, from the members that a node reaches.
async fn ask(world: &World, node: &Node) -> Result<Redundancy, Obstacle> {
    let committed = newest(&answering(world, node));
    let lacks_any = |process: &Process| is_behind(process, &committed);
    let deadline = Instant::now() + CAUGHT_UP_WITHIN;
    while answering(world, node).iter().any(lacks_any) && Instant::now() < deadline {
        sleep(ASK_AGAIN_AFTER).await;
    }
    let processes = answering(world, node);
    let member = |one: &Arc<Node>| {
        let process = processes
            .iter()
            .find(|process| process.engine.node() == one.id());
        let is_damaged = process.and_then(Process::damage).is_some();
        json!({
            "node": one.id().to_string(),
            "address": address(one),
            "is_reachable": process.is_some(),
            "is_behind": process.is_some_and(lacks_any),
            "disk": if is_damaged { "damaged" } else { "ok" },
        })
    };
    let members = Vec::from_iter(world.members().map(member));
    let ranges = Vec::from_iter(newest(&processes).values().map(range));
    serde_json::from_value(json!({ "members": members, "ranges": ranges }))
        .map_err(Obstacle::no_answer)
}

fn answering(world: &World, node: &Node) -> Vec<Process> {
    let others = neighbours(world, node).into_iter();
    others
        .filter_map(|other| other.process())
        .chain(node.process())
        .collect()
}

fn newest(processes: &[Process]) -> Newest {
    let mut replicas = Vec::from_iter(processes.iter().flat_map(|one| one.engine.shards()));
    replicas.sort_by_key(|one| (leads_a_majority(one), one.term, one.committed));
    replicas.into_iter().map(|one| (one.id, one)).collect()
}

fn is_behind(process: &Process, ranges: &Newest) -> bool {
    let replicas = process.engine.shards();
    ranges.values().any(|range| {
        let own = replicas.iter().find(|own| own.id == range.id);
        range.members.contains(process.engine.node())
            && own.and_then(|own| own.applied) < range.committed
    })
}

fn leads_a_majority(replica: &ShardStatus) -> bool {
    let voters = &replica.members.voters;
    let following = voters
        .iter()
        .filter(|voter| replica.caught_up.contains(voter));
    replica.is_leader && (1 + following.count()) * 2 > voters.len()
}

fn range(replica: &ShardStatus) -> Value {
    let leader = replica.leader.filter(|_| leads_a_majority(replica));
    json!({
        "id": replica.id.to_string(),
        "leader": leader.map(|node| node.to_string()),
        "voters": Vec::from_iter(replica.members.voters.iter().map(ToString::to_string)),
    })
}
