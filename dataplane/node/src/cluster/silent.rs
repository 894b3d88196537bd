//! Removes ephemeral members that have ended without leaving.
//!
//! A removal wins over every other news. If a minority could remove members, it would end all those of the majority when the
//! network is repaired. So only the leader of the first range of dist does it, and only after the member's lease there has ended.

use std::collections::BTreeMap;
use std::time::Duration;

use tessera_cluster::{MemberChange, Membership};
use tessera_dist::Dist;
use tessera_shard::{Layout, PlacementState};
use tessera_tenancy::{NodeId, TenantId};
use tokio::time::{Instant, sleep};

use super::view::ClusterView;

/// For how long a member must have been silent. Its devices were released after a few seconds already.
const REMOVED_AFTER: Duration = Duration::from_mins(1);
/// How often the members are looked at.
const LOOK_EVERY: Duration = Duration::from_secs(1);
/// It lies in the first range.
const FIRST_TENANT: TenantId = TenantId::from_bytes([0; 16]);

/// Runs until it is dropped.
pub(super) async fn remove_silent(view: ClusterView, dist: Dist, membership: Membership) {
    let mut silent = SilentMembers::default();
    loop {
        sleep(LOOK_EVERY).await;
        let overdue = silent.overdue(&view.layout(), Instant::now());
        let leads = || {
            dist.shards()
                .iter()
                .any(|one| one.is_leader && one.has(FIRST_TENANT))
        };
        // This read succeeds only with a majority.
        if overdue.is_empty() || !leads() || dist.catch_up(FIRST_TENANT).await.is_err() {
            continue;
        }
        let Some(live) = dist.live_sessions(FIRST_TENANT) else {
            continue;
        };
        for node in overdue {
            if !live.iter().any(|session| session.node == node) {
                tracing::info!(%node, "an ephemeral node is removed because it does not answer");
                membership.change(node, MemberChange::Remove);
            }
        }
    }
}

/// Since when ephemeral members are silent.
#[derive(Debug, Default)]
struct SilentMembers(BTreeMap<NodeId, Instant>);

impl SilentMembers {
    /// Those that have been silent at every look for [`REMOVED_AFTER`].
    fn overdue(&mut self, layout: &Layout, now: Instant) -> Vec<NodeId> {
        let silent = layout.placements().iter().filter(|one| {
            one.is_ephemeral && one.state != PlacementState::Removed && !one.is_reachable
        });
        let since = |node| self.0.get(&node).copied().unwrap_or(now);
        self.0 = silent.map(|one| (one.node, since(one.node))).collect();
        let overdue = self
            .0
            .iter()
            .filter(|(_, since)| now - **since >= REMOVED_AFTER);
        overdue.map(|(node, _)| *node).collect()
    }
}

#[cfg(test)]
mod tests {
    use tessera_shard::NodePlacement;

    use super::*;

    fn layout(answers: bool) -> Layout {
        let members = [
            NodePlacement::active(NodeId(1)),
            NodePlacement::ephemeral(NodeId(2)),
        ];
        let members = members.map(|member| NodePlacement {
            is_reachable: answers,
            ..member
        });
        Layout::new(members.into())
    }

    #[test]
    fn only_an_ephemeral_member_is_removed_and_only_after_a_minute_without_any_answer() {
        let (mut silent, start) = (SilentMembers::default(), Instant::now());
        assert_eq!(silent.overdue(&layout(false), start), []);
        assert_eq!(silent.overdue(&layout(true), start + REMOVED_AFTER / 2), []);
        assert_eq!(silent.overdue(&layout(false), start + REMOVED_AFTER), []);
        let overdue = silent.overdue(&layout(false), start + REMOVED_AFTER * 2);
        assert_eq!(overdue, [NodeId(2)]);
    }
}
