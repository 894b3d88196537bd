//! Names the members for which ranges without a quorum wait.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tessera_cluster::{MemberStatus, Membership};
use tessera_outage::Outage;
use tessera_shard::Engine;
use tessera_tenancy::NodeId;
use tokio::time::sleep;
use tracing::warn;

const CHECK_EVERY: Duration = Duration::from_secs(1);
/// Members that start together are not all there at once.
const TOLERATED: Duration = Duration::from_secs(3);

/// Looks at the voters of this node's ranges. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct Quorums {
    membership: Membership,
    engine: Engine,
    is_lacking: Arc<AtomicBool>,
}

impl Quorums {
    pub(crate) fn new(membership: Membership, engine: Engine) -> Self {
        Self {
            membership,
            engine,
            is_lacking: Arc::default(),
        }
    }

    /// Whether a range has had no quorum for longer than is usual at a start. [`Self::keep_watching`] finds that out.
    pub(crate) fn is_lacking(&self) -> bool {
        self.is_lacking.load(Ordering::Relaxed)
    }

    /// For operators. `None`: each range has a quorum.
    pub(crate) fn problem(&self) -> Option<String> {
        let members = self.membership.members().borrow().clone();
        if members.iter().all(|member| member.is_reachable) {
            return None;
        }
        let shards = self.engine.shards();
        problem(
            shards.iter().map(|shard| &shard.members.voters[..]),
            &members,
        )
    }

    /// Runs until it is dropped.
    pub(crate) async fn keep_watching(self) {
        let (outage, mut logged) = (Outage::after(TOLERATED), None);
        loop {
            sleep(CHECK_EVERY).await;
            match self.problem() {
                Some(problem) => {
                    let has_changed = logged.as_ref().is_some_and(|logged| *logged != problem);
                    if outage.note_failure() || has_changed {
                        warn!("{problem}");
                        logged = Some(problem);
                    }
                }
                None => {
                    if let Some(lasted) = outage.note_success() {
                        warn!(?lasted, "each range has a quorum again");
                        logged = None;
                    }
                }
            }
            self.is_lacking.store(logged.is_some(), Ordering::Relaxed);
        }
    }
}

fn problem<'a>(
    voters_of_ranges: impl Iterator<Item = &'a [NodeId]>,
    members: &[MemberStatus],
) -> Option<String> {
    let status = |node: NodeId| members.iter().find(|member| member.node == node);
    let mut awaited = BTreeSet::new();
    for voters in voters_of_ranges {
        let is_down = |voter: &NodeId| !status(*voter).is_some_and(|member| member.is_reachable);
        let down = Vec::from_iter(voters.iter().copied().filter(is_down));
        if down.len() * 2 >= voters.len() {
            awaited.extend(down);
        }
    }
    let name = |node: &NodeId| match status(*node) {
        Some(status) => format!("{node} at {}", status.member.record.address),
        None => node.to_string(),
    };
    let names = Vec::from_iter(awaited.iter().map(name)).join(", ");
    (!awaited.is_empty())
        .then(|| format!("ranges have no quorum, and wait for the members {names}"))
}
