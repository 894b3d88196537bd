//! Raises a cluster with older data to [`ClusterLevel::FLOOR`], once all its members can work there.
//!
//! Until then this node serves, and stores no [form](tessera_tenancy::StoredForm) above the cluster's level. So neither
//! `--cluster-level-max` nor a lost member stops an upgrade. It waits only beside a running node of 0.3.0 or older, which
//! cannot read what it would send.

use std::time::Duration;

use tessera_cluster::{MemberStatus, Membership};
use tessera_tenancy::NodeId;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;
use tracing::warn;

use super::layout::level_of;
use super::member_info::{ClusterLevel, MemberInfo, OwnMemberInfo};
use super::rules::present;

/// Longer than members need to compare their lists. The stored list may lack a member's newest `--cluster-level-max`.
const LOOK_EVERY: Duration = Duration::from_secs(2);
/// All releases up to 0.3.0 call themselves so.
const OLD_VERSION: &str = "0.1.0";

/// Watches the members of a cluster below the floor. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct Floor {
    membership: Membership,
    /// Cancelled when this node may serve.
    passed: CancellationToken,
}

/// What keeps a cluster below the floor, the gravest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
enum Hold {
    #[error("node {0} runs release 0.3.0 or older: stop or upgrade it")]
    OldRelease(NodeId),
    #[error("node {0} has --cluster-level-max {level}", level = .1.0)]
    LevelMax(NodeId, ClusterLevel),
    #[error("node {0} does not answer")]
    Down(NodeId),
}

impl Floor {
    pub(super) fn new(membership: Membership) -> Self {
        let passed = CancellationToken::new();
        Self { membership, passed }
    }

    /// Whether this node may serve. Once it may, nothing here stops it again.
    pub(super) fn is_passed(&self) -> bool {
        self.passed.is_cancelled()
    }

    /// Why this node does not serve yet.
    pub(crate) fn obstacle(&self) -> Option<String> {
        self.problem().filter(|_| !self.is_passed())
    }

    /// For operators: why the cluster is not raised.
    pub(crate) fn problem(&self) -> Option<String> {
        let (level, hold) = (self.level_below()?.0, self.hold()?);
        Some(format!(
            "the cluster stays at level {level}, because {hold}"
        ))
    }

    /// Returns when the cluster has reached the floor.
    pub(super) async fn raise(self, info: OwnMemberInfo) {
        // The others forget an ephemeral member, and its level with it.
        let may_raise = !info.get().is_ephemeral;
        let (mut former, mut logged) = (self.hold(), None);
        while self.level_below().is_some() {
            sleep(LOOK_EVERY).await;
            let hold = self.hold();
            match (std::mem::replace(&mut former, hold), hold) {
                (None, None) if may_raise => {
                    info.change(|info| info.level = info.level.max(ClusterLevel::FLOOR));
                    let level = ClusterLevel::FLOOR.0;
                    warn!(level, "the cluster has raised its level");
                }
                (Some(_), None) | (_, Some(Hold::OldRelease(_))) => {}
                (None, None) | (_, Some(Hold::LevelMax(..) | Hold::Down(_))) => {
                    self.passed.cancel();
                }
            }
            if let Some(problem) = self.problem().filter(|_| hold != logged) {
                warn!("{problem}");
                logged = hold;
            }
        }
        self.passed.cancel();
    }

    /// The level of the cluster, if it is below the floor.
    fn level_below(&self) -> Option<ClusterLevel> {
        let level = level_of(&self.membership.members().borrow());
        (level < ClusterLevel::FLOOR).then_some(level)
    }

    fn hold(&self) -> Option<Hold> {
        hold_among(&self.membership.members().borrow())
    }
}

fn hold_among(members: &[MemberStatus]) -> Option<Hold> {
    present(members).filter_map(hold_by).min()
}

/// What a member that is down has said last may be outdated. An ephemeral one comes back only as a new member.
fn hold_by(status: &MemberStatus) -> Option<Hold> {
    let (node, info) = (status.node, MemberInfo::of(&status.member));
    if !status.is_reachable {
        return (!info.is_ephemeral).then_some(Hold::Down(node));
    }
    if info.level_max >= ClusterLevel::FLOOR {
        return None;
    }
    Some(match info.version.starts_with(OLD_VERSION) {
        true => Hold::OldRelease(node),
        false => Hold::LevelMax(node, info.level_max),
    })
}

#[cfg(test)]
mod tests {
    use tessera_cluster::Standing;

    use super::super::member_info::tests::members;
    use super::*;

    fn set(member: &mut MemberStatus, version: &str, level_max: u16, is_ephemeral: bool) {
        let info = MemberInfo {
            version: version.to_owned(),
            level_max: ClusterLevel(level_max),
            is_ephemeral,
            ..MemberInfo::default()
        };
        member.member.record.info = info.encode();
    }

    #[test]
    fn a_cluster_is_raised_only_if_each_member_answers_and_can_work_at_the_floor() {
        let (node, third, fourth) = (NodeId(2), "0.1.0 (911f9e46)", "0.4.0-dev (d0131bd2)");
        let by_flag = Hold::LevelMax(node, ClusterLevel(4));
        for (version, level_max, is_up, is_ephemeral, expected) in [
            (fourth, 5, true, false, None),
            (fourth, 5, false, false, Some(Hold::Down(node))),
            (fourth, 4, true, false, Some(by_flag)),
            (third, 4, true, false, Some(Hold::OldRelease(node))),
            (third, 4, true, true, Some(Hold::OldRelease(node))),
            (third, 4, false, false, Some(Hold::Down(node))),
            (third, 4, false, true, None),
        ] {
            let mut members = members(&[true, is_up]);
            set(&mut members[1], version, level_max, is_ephemeral);
            assert_eq!(hold_among(&members), expected, "{version} {level_max}");
            members[1].member.standing = Standing::Removed;
            assert_eq!(hold_among(&members), None);
        }
    }

    #[test]
    fn no_other_hold_hides_a_running_old_release() {
        let mut members = members(&[false, true, true]);
        set(&mut members[1], "0.5.0", 3, false);
        set(&mut members[2], "0.1.0 (3d58365)", 3, false);
        assert_eq!(hold_among(&members), Some(Hold::OldRelease(NodeId(3))));
    }
}
