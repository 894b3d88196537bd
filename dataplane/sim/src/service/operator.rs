//! What an operator does on purpose: adds nodes, lets nodes leave, and raises the level. Slots are reassigned here too, at
//! random, because the load of a run is too even for nodes to do it by themselves.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use tessera_shard::{PlacementState, Reassignments, Role, Slot};
use tessera_tenancy::ClusterLevel;
use tokio::time::{sleep, timeout};

use crate::journal::FaultKind;
use crate::service::node::Node;
use crate::service::tenants;
use crate::service::world::World;

/// For how long a node that leaves keeps its ports open. Real nodes give load balancers more time.
const NOTICE: Duration = Duration::from_secs(1);
/// How often the operator looks how far a change is.
const LOOK_EVERY: Duration = Duration::from_millis(250);
/// Longest wait for all ranges to move. Faults can prevent that until they end.
const MOVED_WITHIN: Duration = Duration::from_secs(15);

/// Raises the level at the time of the plan, if the cluster has begun with a lower one.
pub(crate) async fn raise_level(world: &World) {
    if let Some(after) = world.env.plan.raises_level_after {
        sleep(after).await;
        world.env.journal.note("raise level", &[]);
        world.env.members.raise_level(ClusterLevel::LATEST);
    }
}

/// Makes nodes join, reassign slots and leave at the times of the plan. Then waits for a limited time until the ranges have moved.
pub(crate) async fn resize(world: &Arc<World>) {
    let topology = &world.env.plan.topology;
    if !topology.changes() {
        return;
    }
    let changes = topology
        .0
        .iter()
        .zip(&world.nodes)
        .map(async |(plan, node)| {
            if let Some(after) = plan.joins_after {
                sleep(after).await;
                note(world, "join", node);
                world.env.members.join(plan);
                tokio::spawn(Arc::clone(node).supervise(Arc::clone(&world.env)));
            }
            let reassigning = plan.reassigns_after.iter().map(async |after| {
                sleep(*after).await;
                reassign(world, node);
            });
            join_all(reassigning).await;
            if let Some(after) = plan.leaves_after {
                sleep(after).await;
                note(world, "leave", node);
                tokio::spawn(leave(Arc::clone(world), Arc::clone(node)));
            }
        });
    join_all(changes).await;
    let moved = async {
        sleep(NOTICE).await;
        while world.unsettled().is_some() {
            sleep(LOOK_EVERY).await;
        }
    };
    timeout(MOVED_WITHIN, moved).await.unwrap_or_default();
}

/// The node names a peer that does not have them for the slots of the tenants. That may be itself, or a node that another
/// owner has just named.
fn reassign(world: &World, node: &Node) {
    let Some(view) = node.process().and_then(|process| process.view) else {
        return;
    };
    let layout = view.layout();
    let slots = Vec::from_iter(tenants::all(&world.env.plan).map(|one| Slot::of(tenants::id(one))));
    let substitute = |slot: Slot| {
        let mut peers = layout
            .placements()
            .iter()
            .filter(|one| one.roles == Role::STORES);
        let free = peers.find(|one| slots.contains(&slot) && !layout.should_have(one, slot))?;
        (free.node != node.id).then_some(free.node)
    };
    let new = Reassignments::from_fn(substitute).unwrap_or_default();
    note(world, "reassign", node);
    world
        .env
        .members
        .change(node.id, |own| own.reassignments = new);
}

/// The node hands over its devices and its votes, shuts down, and is removed.
async fn leave(world: Arc<World>, node: Arc<Node>) {
    // The simulated process cannot end while it waits for its first replicas, as the real one does.
    while node.process().is_none() {
        sleep(LOOK_EVERY).await;
    }
    let members = &world.env.members;
    members.change(node.id, |own| own.state = PlacementState::Leaving);
    sleep(NOTICE).await;
    node.draining.cancel();
    while node.process().is_none_or(|process| process.has_work()) {
        sleep(LOOK_EVERY).await;
    }
    node.shut_down_for_ever();
    while node.disk.is_on() {
        sleep(LOOK_EVERY).await;
    }
    members.remove(node.id);
    world.env.journal.note("removed", &[node.id.0]);
}

fn note(world: &World, change: &'static str, node: &Node) {
    world.env.journal.note(change, &[node.id.0]);
    world.env.journal.count(FaultKind::MembersChanged);
}
