//! Names the members for which ranges without a quorum wait.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tessera_cluster::{MemberStatus, Membership};
use tessera_outage::Outage;
use tessera_shard::{Engine, Layout};
use tessera_tenancy::NodeId;
use tokio::time::sleep;
use tracing::warn;

use super::view::ClusterView;

const CHECK_EVERY: Duration = Duration::from_secs(1);
/// Members that start together are not all there at once.
const TOLERATED: Duration = Duration::from_secs(3);

/// Looks at the voters of this node's ranges, and at who serves the others. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct Quorums {
    membership: Membership,
    view: ClusterView,
    engine: Engine,
    is_lacking: Arc<AtomicBool>,
}

impl Quorums {
    pub(crate) fn new(membership: Membership, view: ClusterView, engine: Engine) -> Self {
        Self {
            membership,
            view,
            engine,
            is_lacking: Arc::default(),
        }
    }

    /// Whether a range has had no quorum for longer than is usual at a start. [`Self::keep_watching`] finds that out.
    pub(crate) fn is_lacking(&self) -> bool {
        self.is_lacking.load(Ordering::Relaxed)
    }

    /// For operators. `None`: each range of this node has a quorum.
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
            match self.problem().or_else(|| unserved(&self.view.layout())) {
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

/// Finds a range without a quorum of which this node has no replica, such as one whose dedicated nodes are all down.
fn unserved(layout: &Layout) -> Option<String> {
    let down = layout.permanent_members().filter(|one| !one.is_reachable);
    let down = Vec::from_iter(down.map(|one| one.node.to_string())).join(", ");
    let has_no_server = |group| layout.is_out_of_reach(group);
    (!down.is_empty() && layout.groups().any(has_no_server))
        .then(|| format!("no node serves some tenants, while the members {down} do not answer"))
}

#[cfg(test)]
mod tests {
    use tessera_shard::{NodePlacement, PlacementGroups, Slots};
    use tessera_tenancy::TenantId;

    use super::*;

    #[test]
    fn a_node_notices_that_the_dedicated_nodes_of_a_tenant_are_all_down() {
        let with_dedicated_down = |count: u64| {
            let common = (1..=3).map(|node| NodePlacement {
                ready: PlacementGroups {
                    separated: Slots::NONE,
                    ..PlacementGroups::ALL
                },
                ..NodePlacement::active(NodeId(node))
            });
            let dedicated = (4..=6).map(|node| NodePlacement {
                dedicated_to: Some(TenantId::from_bytes([7; 16])),
                is_reachable: node >= 4 + count,
                ..NodePlacement::active(NodeId(node))
            });
            let placements = common.chain(dedicated).collect();
            unserved(&Layout::new(placements))
        };
        assert_eq!(with_dedicated_down(1), None);
        let problem = with_dedicated_down(3).unwrap();
        assert!(problem.contains(&NodeId(6).to_string()), "{problem}");
    }
}
