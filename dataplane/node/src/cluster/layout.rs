//! Turns the list of members into the layout of the cluster.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use tessera_cluster::{MemberStatus, Membership, Standing};
use tessera_shard::{KnownLevel, Layout, NodePlacement, PlacementState};
use tessera_tenancy::NodeId;
use tokio::sync::watch;
use tokio::time::{Instant, interval};

use super::member_info::{ClusterLevel, Disk, MemberInfo, highest_level};

/// A member that is down for this time loses its votes to others. Most are back earlier.
const REPLACED_AFTER: Duration = Duration::from_mins(15);
/// How often the time that members are down is looked at.
const LOOK_EVERY: Duration = Duration::from_mins(1);

/// Whether a member stays in the cluster.
pub(super) const fn placement_state(member: &MemberStatus) -> PlacementState {
    match member.member.standing {
        Standing::Member {
            is_leaving: false, ..
        } => PlacementState::Active,
        Standing::Member { .. } => PlacementState::Leaving,
        Standing::Removed => PlacementState::Removed,
    }
}

/// Since when permanent members are down.
#[derive(Debug, Default)]
struct DownTimes(HashMap<NodeId, Instant>);

impl DownTimes {
    /// Where replicas may be.
    fn placements(&mut self, members: &[MemberStatus], now: Instant) -> Vec<NodePlacement> {
        let is_down = |member: &&MemberStatus| {
            member.member.standing != Standing::Removed
                && !member.is_reachable
                && !member.member.is_ephemeral()
        };
        let down = members.iter().filter(is_down);
        let former = std::mem::take(&mut self.0);
        self.0 = down
            .map(|member| (member.node, *former.get(&member.node).unwrap_or(&now)))
            .collect();
        // If so many are down, it is more likely that the network is.
        let present = members
            .iter()
            .filter(|member| placement_state(member) != PlacementState::Removed)
            .filter(|member| !member.member.is_ephemeral());
        let are_replaced = self.0.len() * 3 <= present.count();
        // This node may have started after they failed, or more may be down by now.
        let answering = members.iter().filter(|member| member.is_reachable);
        let replaced =
            Vec::from_iter(answering.flat_map(|one| MemberInfo::of(&one.member).replaced));
        let placements = members.iter().map(|member| {
            let down = self.0.get(&member.node);
            let is_down_for_long = down.is_some_and(|since| now - *since >= REPLACED_AFTER);
            let (info, state) = (MemberInfo::of(&member.member), placement_state(member));
            let is_gone = state == PlacementState::Removed
                || (is_down_for_long && are_replaced)
                || (down.is_some() && replaced.contains(&member.node));
            let (ready, is_of_last_release) = (info.ready_groups(), info.is_of_last_release());
            NodePlacement {
                node: member.node,
                dedicated_to: info.dedicated_to,
                zone: info.zone,
                is_ephemeral: info.is_ephemeral,
                reassignments: info.reassignments,
                state,
                is_reachable: member.is_reachable,
                roles: if is_gone { Vec::new() } else { info.roles },
                may_lead: matches!(info.disk, Disk::Ok | Disk::NearlyFull) && !info.is_slow,
                is_of_last_release,
                ready,
            }
        });
        placements.collect()
    }
}

/// The level of the cluster with these members.
pub(crate) fn level_of(members: &[MemberStatus]) -> ClusterLevel {
    highest_level(members.iter().map(|status| &status.member)).unwrap_or_default()
}

/// Keeps the level and the layout up to date, for as long as anybody wants to know the layout.
pub(super) async fn announce(
    membership: Membership,
    level: KnownLevel,
    layout: watch::Sender<Arc<Layout>>,
) {
    let mut members = membership.members();
    let mut down = DownTimes::default();
    let mut look = interval(LOOK_EVERY);
    loop {
        let current = members.borrow_and_update().clone();
        level.raise(level_of(&current));
        let placements = down.placements(&current, Instant::now());
        layout.send_replace(Arc::new(Layout::new(placements)));
        tokio::select! {
            changed = members.changed() => if changed.is_err() { return },
            _at = look.tick() => {}
            () = layout.closed() => return,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::member_info::tests::members;
    use super::*;

    fn without_vote(placements: &[NodePlacement]) -> Vec<u64> {
        let placements = placements
            .iter()
            .filter(|placement| placement.roles.is_empty());
        placements.map(|placement| placement.node.0).collect()
    }

    #[tokio::test(start_paused = true)]
    async fn a_member_loses_its_votes_when_it_is_down_for_long_and_most_others_are_not() {
        let mut down = DownTimes::default();
        let one_down = members(&[true, true, false]);
        let start = Instant::now();
        assert!(without_vote(&down.placements(&one_down, start)).is_empty());
        let late = start + REPLACED_AFTER;
        assert_eq!(without_vote(&down.placements(&one_down, late)), [3]);
        let two_down = members(&[true, false, false]);
        assert!(without_vote(&down.placements(&two_down, late)).is_empty());
        // The time counts from the last time that it was down.
        down.placements(&members(&[true; 3]), late);
        assert!(without_vote(&down.placements(&one_down, late)).is_empty());
    }

    #[test]
    fn a_member_stays_replaced_for_one_that_starts_and_while_another_is_down() {
        for (are_up, expected) in [
            ([true, false], &[5][..]),
            ([false, false], &[5]),
            ([true, true], &[]),
        ] {
            let mut members = members(&[true, true, true, are_up[0], are_up[1]]);
            members[0].member.record.info = MemberInfo {
                replaced: vec![NodeId(5)],
                ..MemberInfo::of(&members[0].member)
            }
            .encode();
            let placements = DownTimes::default().placements(&members, Instant::now());
            assert_eq!(without_vote(&placements), expected);
        }
    }
}
