//! Raises the level of the cluster: to [`ClusterLevel::FLOOR`] when older data opens, and further a day after an upgrade.

use std::sync::Arc;
use std::time::Duration;

use tessera_cluster::{Member, MemberStatus, Membership, Standing};
use tessera_tenancy::NodeId;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};
use tracing::{info, warn};

use super::ClusterError;
use super::layout::level_of;
use super::member_info::{ClusterLevel, MemberInfo, OwnMemberInfo, highest_level};
use super::rules::present;

/// For so long after the last node was upgraded, the operator can go back to the former release.
const HOURS_UNTIL_RAISED: u8 = 24;

/// How long a node with older data waits for a majority. Then the others are taken for lost.
pub(super) const MAJORITY_WAIT_MAX: Duration = Duration::from_mins(1);
const ASK_EVERY: Duration = Duration::from_millis(500);

/// Fails if a running member could not read what this version writes. Such a member stops when it learns of the level. So a majority
/// must answer first: one that only stalls would take the cluster down.
pub(super) async fn raise_to_floor(
    membership: &Membership,
    info: &OwnMemberInfo,
    wait_max: Duration,
) -> Result<(), ClusterError> {
    info!("this node has older data, and asks the other members for their versions");
    let deadline = Instant::now() + wait_max;
    loop {
        let answered = membership.compare_with_all().await;
        for status in &answered {
            check_member(status.node, &status.member)?;
        }
        let permanent = |members: &[MemberStatus]| {
            present(members)
                .filter(|status| !status.member.is_ephemeral())
                .count()
        };
        let votes = permanent(&answered) + usize::from(!info.get().is_ephemeral);
        if 2 * votes > permanent(&membership.members().borrow()) || Instant::now() >= deadline {
            raise(info, ClusterLevel::FLOOR);
            return Ok(());
        }
        sleep(ASK_EVERY).await;
    }
}

/// Fails if a new node could not work with the members that have admitted it. It must not announce itself then, or they would wait
/// for it.
pub(super) fn check_may_join(members: &[(NodeId, Member)]) -> Result<(), ClusterError> {
    if highest_level(members.iter().map(|(_, member)| member)) >= Some(ClusterLevel::FLOOR) {
        return Ok(());
    }
    let mut present = members
        .iter()
        .filter(|(_, member)| member.standing != Standing::Removed);
    present.try_for_each(|(node, member)| check_member(*node, member))
}

fn check_member(node: NodeId, member: &Member) -> Result<(), ClusterError> {
    let MemberInfo {
        version, level_max, ..
    } = MemberInfo::of(member);
    match level_max >= ClusterLevel::FLOOR {
        true => Ok(()),
        false => Err(ClusterError::MemberTooOld {
            node,
            version,
            level_max,
        }),
    }
}

/// Runs until this node knows no higher level than its cluster has. It counts the hours in which it runs, so that neither a wrong
/// clock nor a day without power shortens the wait.
pub(super) async fn raise_when_due(
    members: watch::Receiver<Arc<[MemberStatus]>>,
    info: OwnMemberInfo,
) {
    // The others forget an ephemeral member, and its level with it.
    while !info.get().is_ephemeral && level_of(&members.borrow()) < info.get().level_max {
        sleep(Duration::from_hours(1)).await;
        info.change(|info| {
            let hours = info.hours_at_level_max.unwrap_or_default();
            info.hours_at_level_max = Some(hours.saturating_add(1).min(HOURS_UNTIL_RAISED));
        });
        let due = due_level(&members.borrow());
        if let Some(level) = due {
            raise(&info, level);
        }
    }
}

fn raise(info: &OwnMemberInfo, level: ClusterLevel) {
    info.change(|info| info.level = info.level.max(level));
    warn!(level = level.0, "the cluster has raised its level");
}

/// A higher level that all members know, and with which each permanent one has run for long enough.
fn due_level(members: &[MemberStatus]) -> Option<ClusterLevel> {
    let levels = present(members).map(|status| {
        let info = MemberInfo::of(&status.member);
        // A member that is down may come back with the former release. An ephemeral one is new at each start.
        let has_waited = status.is_reachable && info.hours_at_level_max >= Some(HOURS_UNTIL_RAISED);
        (info.is_ephemeral || has_waited).then_some(info.level_max)
    });
    levels.min()?.filter(|level| *level > level_of(members))
}

#[cfg(test)]
mod tests;
