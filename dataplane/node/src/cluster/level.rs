//! Raises the level of the cluster: to [`ClusterLevel::FLOOR`] when older data opens, and further a day after an upgrade.

use std::sync::Arc;
use std::time::Duration;

use tessera_cluster::{MemberStatus, Membership};
use tokio::sync::watch;
use tokio::time::sleep;
use tracing::warn;

use super::ClusterError;
use super::layout::level_of;
use super::member_info::{ClusterLevel, MemberInfo, OwnMemberInfo};
use super::rules::present;

/// For so long after the last node was upgraded, the operator can go back to the former release.
const HOURS_UNTIL_RAISED: u8 = 24;

/// Fails if a running member could not read what this version writes. A member that is down holds nothing back: it learns of the
/// level when it returns, and stops if it is too old.
pub(super) async fn raise_to_floor(
    membership: &Membership,
    info: &OwnMemberInfo,
) -> Result<(), ClusterError> {
    if info.get().level >= ClusterLevel::FLOOR {
        return Ok(());
    }
    for status in membership.compare_with_all().await {
        let MemberInfo {
            version, level_max, ..
        } = MemberInfo::of(&status.member);
        if level_max < ClusterLevel::FLOOR {
            return Err(ClusterError::MemberTooOld {
                node: status.node,
                version,
                level_max,
            });
        }
    }
    raise(info, ClusterLevel::FLOOR);
    Ok(())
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
