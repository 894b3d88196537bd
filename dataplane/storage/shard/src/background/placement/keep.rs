//! Takes the steps for all ranges that this node leads.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use tessera_tenancy::NodeId;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::Instant;

use super::forget::MissingNodes;
use super::{Layout, Step, next_step};
use crate::commands::dedupe::ForgetNode;
use crate::commands::submission::{DiskUse, Submission};
use crate::error::ChangeError;
use crate::machine::Scope;
use crate::range::ShardId;
use crate::replica::Replica;
use crate::replica::status::ShardStatus;
use crate::running::open_engine::OpenEngine;

/// How often a range gets its next step.
const STEP_INTERVAL: Duration = Duration::from_secs(1);

/// Takes steps until the engine is closed or fenced.
pub(crate) async fn keep_placed(engine: Weak<OpenEngine>, layouts: watch::Receiver<Arc<Layout>>) {
    // Each range takes its steps by itself, so that a slow one does not delay the others.
    let mut steps = BTreeMap::new();
    let mut missing = MissingNodes::default();
    for round in 0.. {
        tokio::time::sleep(STEP_INTERVAL).await;
        let Some(engine) = engine.upgrade() else {
            return;
        };
        if engine.stores.lock().is_stopping || engine.setup.fence.is_tripped() {
            return;
        }
        let layout = Arc::clone(&layouts.borrow());
        steps.retain(|_, step: &mut JoinHandle<()>| !step.is_finished());
        begin_steps(&engine.replicas(), &layout, round, &mut steps, &mut missing);
    }
}

/// Begins a step for each range that has none in progress. It hands over at most one range, unless this node may not lead.
fn begin_steps(
    replicas: &[Arc<Replica>],
    layout: &Layout,
    round: usize,
    steps: &mut BTreeMap<ShardId, JoinHandle<()>>,
    missing: &mut MissingNodes,
) {
    let all: Vec<_> = replicas.iter().map(|replica| replica.status()).collect();
    let mut can_hand_over = true;
    for (replica, status) in replicas.iter().zip(&all) {
        let shard = replica.shard();
        if steps.contains_key(&shard) || replica.is_in_joint_config() {
            continue;
        }
        let forgets = || {
            let proposers = status
                .is_leader
                .then(|| replica.state.group.proposing_nodes())?;
            missing.next_step(status, &proposers, layout, Instant::now())
        };
        let Some(step) = next_step(status, &all, layout).or_else(forgets) else {
            // A node that was down when it was removed from the group still has its replica.
            if let Some(node) = outsider(status, layout, round) {
                let replica = Arc::clone(replica);
                steps.insert(
                    shard,
                    tokio::spawn(async move { replica.notify_removed(node).await }),
                );
            }
            continue;
        };
        let leader = status.leader.and_then(|leader| layout.placement(leader));
        let can_wait =
            matches!(step, Step::HandOver(_)) && leader.is_none_or(|leader| leader.may_lead);
        if can_wait && !std::mem::take(&mut can_hand_over) {
            continue;
        }
        steps.insert(shard, tokio::spawn(take(Arc::clone(replica), step)));
    }
}

/// A node that is no member of a range that this node leads. All such nodes take turns.
fn outsider(shard: &ShardStatus, layout: &Layout, round: usize) -> Option<NodeId> {
    let placements = layout.placements();
    let placement = placements.get(round.checked_rem(placements.len())?)?;
    let is_outside = placement.is_reachable && !shard.members.contains(placement.node);
    (shard.is_leader && is_outside).then_some(placement.node)
}

async fn take(replica: Arc<Replica>, step: Step) {
    let shard = replica.shard();
    match take_step(&replica, &step).await {
        Ok(()) => {
            tracing::info!(%shard, ?step, "the members or the leader of a range were changed");
        }
        Err(error) => {
            tracing::info!(%shard, ?step, %error, "a range keeps its members and its leader for now");
        }
    }
}

async fn take_step(replica: &Replica, step: &Step) -> Result<(), ChangeError> {
    match step {
        Step::Split(slot) => replica.split_at(&[slot.0]).await.map(drop),
        Step::Separate(key) => replica.split_at(key).await.map(drop),
        Step::AddLearner(node) => {
            // After a recovery, a former replica may have entries that the group has lost.
            replica.notify_removed(*node).await;
            replica.add_learner(*node).await
        }
        Step::SetVoters(voters) => replica.set_voters(voters).await,
        Step::Remove(node) => replica.remove(*node).await,
        Step::HandOver(node) => replica.transfer_leader(*node).await,
        Step::Forget(node) => {
            let (proposer, command) = (&replica.proposer, ForgetNode(*node).encode());
            let command = Submission::new(command, DiskUse::Frees);
            // If it fails, the group still remembers the node, so the step is taken again.
            if let Ok(proposal) = proposer.submit(proposer.extent().epoch, Scope::Group, &command) {
                drop(proposal.await);
            }
            Ok(())
        }
    }
}
