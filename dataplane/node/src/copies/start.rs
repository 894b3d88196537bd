//! What a new ephemeral node does instead of taking a snapshot.

use std::collections::BTreeSet;
use std::time::Duration;

use futures_util::future::join_all;
use serde::de::DeserializeOwned;
use tessera_config::AppliedPoint;
use tessera_outage::Outage;
use tessera_shard::{NodePlacement, PlacementState};
use tessera_tenancy::TenantId;
use tokio::time::{Instant, sleep};
use tracing::{info, warn};

use super::call::ask;
use super::copier::Copier;
use super::wire::{Fingerprints, Request, SourceStatus};
use crate::acceptance::{Acceptance, Verdict};

/// Pause before the permanent nodes are asked again.
const PAUSE: Duration = Duration::from_millis(100);
/// After this time without a starting point, a node that reaches the control plane takes a snapshot.
const SNAPSHOT_AFTER: Duration = Duration::from_secs(5);

/// Why the permanent nodes give a new node no starting point.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
enum NoStart {
    #[error("{answered} of {members} permanent nodes have answered, which is no majority")]
    NoMajority { answered: usize, members: usize },
    #[error(
        "the permanent nodes have different configurations, and none is known to be the newest"
    )]
    Disagreement,
    #[error("permanent nodes reach the control plane, but it has not accepted this node")]
    NotAccepted,
    #[error("no accepted permanent node has this node's server.key and push.key")]
    OtherKeys,
}

impl Copier {
    /// Returns when the push stream may be opened: at the point of the permanent nodes, or else for a snapshot.
    pub(crate) async fn find_starting_point(&self, acceptance: &Acceptance, keys: &Fingerprints) {
        acceptance
            .until(|verdict| *verdict != Verdict::Pending)
            .await;
        let (began, outage) = (Instant::now(), Outage::after(SNAPSHOT_AFTER));
        loop {
            let statuses = self
                .ask_all(|one| !one.is_ephemeral, &Request::Status)
                .await;
            let members = self.view.layout().permanent_members().count();
            let is_member = acceptance.verdict().is_member();
            let point = newest_point(&statuses, members).and_then(|point| match is_member {
                true => Ok(point),
                false => check_without_control_plane(&statuses, keys).map(|()| point),
            });
            match point {
                Ok(point) => return self.config.start_at(point),
                Err(why) if is_member && began.elapsed() > SNAPSHOT_AFTER => {
                    warn!(%why, "this node has to read a snapshot of the configuration");
                    return;
                }
                Err(why) if outage.note_failure() => {
                    warn!(%why, "this node waits for the control plane");
                }
                Err(_logged) => {}
            }
            sleep(PAUSE).await;
        }
    }

    /// Copies the large tenants that have devices on other nodes. One that fails is left to its first login.
    pub(crate) async fn copy_large_tenants(&self) {
        let lists: Vec<Vec<TenantId>> = self.ask_all(|_| true, &Request::LargeTenants).await;
        let tenants = BTreeSet::from_iter(lists.concat());
        for tenant in tenants {
            info!(%tenant, "copying a large tenant");
            self.copy_tenant(tenant).await;
        }
    }

    /// The responses of those other members that answer.
    async fn ask_all<T: DeserializeOwned>(
        &self,
        is_asked: fn(&NodePlacement) -> bool,
        request: &Request,
    ) -> Vec<T> {
        let mut calls = Vec::new();
        for one in self.view.layout().placements() {
            let is_other_member = one.node != self.node && one.state != PlacementState::Removed;
            if is_other_member && one.is_reachable && is_asked(one) {
                calls.push(ask::<T>(&self.link, one.node, request));
            }
        }
        join_all(calls).await.into_iter().flatten().collect()
    }
}

/// A single node may be behind, and lack a revocation.
fn newest_point(statuses: &[SourceStatus], members: usize) -> Result<AppliedPoint, NoStart> {
    let answered = statuses.len();
    if answered <= members / 2 {
        return Err(NoStart::NoMajority { answered, members });
    }
    let points = Vec::from_iter(statuses.iter().map(|status| &status.points[..]));
    AppliedPoint::newest(&points).ok_or(NoStart::Disagreement)
}

/// Takes the place of a check-in. A node with a wrong address or key would serve, and never learn of a revocation.
fn check_without_control_plane(
    statuses: &[SourceStatus],
    keys: &Fingerprints,
) -> Result<(), NoStart> {
    if !statuses.iter().all(|status| status.is_control_plane_down) {
        return Err(NoStart::NotAccepted);
    }
    let has_same_keys = statuses
        .iter()
        .any(|status| status.is_accepted && status.keys.overlap(keys));
    has_same_keys.then_some(()).ok_or(NoStart::OtherKeys)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn status(server_key: &str, push_key: &str) -> SourceStatus {
        let id = "11".repeat(16);
        let status = json!({
            "points": [{"timeline": id, "revision": 7, "change": id}],
            "is_accepted": true,
            "is_control_plane_down": true,
            "keys": {"server": [server_key], "push": [push_key]},
        });
        serde_json::from_str(&status.to_string()).unwrap()
    }

    #[test]
    fn a_starting_point_needs_a_majority() {
        let two = [status("a", "b"), status("a", "b")];
        assert_eq!(newest_point(&two, 3), Ok(two[0].points[0]));
        assert_eq!(
            newest_point(&two, 4),
            Err(NoStart::NoMajority {
                answered: 2,
                members: 4
            })
        );
    }

    #[test]
    fn a_node_with_a_wrong_address_or_key_does_not_start_without_the_control_plane() {
        let check = |other| check_without_control_plane(&[other], &status("a", "b").keys);
        assert_eq!(check(status("a", "b")), Ok(()));
        let refused = SourceStatus {
            is_accepted: false,
            ..status("a", "b")
        };
        for other in [status("x", "b"), status("a", "x"), refused] {
            assert_eq!(check(other), Err(NoStart::OtherKeys));
        }
        let connected = SourceStatus {
            is_control_plane_down: false,
            ..status("a", "b")
        };
        assert_eq!(check(connected), Err(NoStart::NotAccepted));
    }
}
