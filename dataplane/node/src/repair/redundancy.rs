//! Whether a cluster can do without one member's data.

use std::fmt::Display;
use std::path::Path;

use serde::Deserialize;
use tessera_shard::NODES_PER_SLICE;
use tessera_tenancy::{ClusterRequest, NodeId};

use crate::cluster::{Disk, request_cluster};

/// Why a member is not replaced.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(super) enum Obstacle {
    #[error("{0}")]
    NoAnswer(String),
    #[error("range {0} has no two other voters that answer and keep up")]
    NoMajority(String),
    #[error("several other members do not answer")]
    MembersDown,
    #[error("node {0} is damaged too, and is repaired first")]
    OtherFirst(String),
    #[error("it was removed from the cluster. Let it join again with an empty folder")]
    Removed,
    #[error(
        "the cluster knows another process as this node, at {0}. Let this one join with an empty folder"
    )]
    Elsewhere(String),
    #[error("{0}")]
    Files(String),
}

impl Obstacle {
    pub(super) fn no_answer(error: impl Display) -> Self {
        Self::NoAnswer(error.to_string())
    }

    pub(super) fn files(error: impl Display) -> Self {
        Self::Files(error.to_string())
    }

    /// Whether waiting does not help.
    pub(super) const fn is_final(&self) -> bool {
        matches!(self, Self::Removed | Self::Elsewhere(_) | Self::Files(_))
    }
}

/// The part of a cluster's status that decides it.
#[derive(Debug, Deserialize)]
pub(super) struct Redundancy {
    members: Vec<Member>,
    ranges: Vec<Range>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Member {
    node: String,
    address: String,
    state: String,
    is_reachable: bool,
    is_ephemeral: bool,
    is_behind: bool,
    disk: Disk,
}

#[derive(Debug, Deserialize)]
struct Range {
    id: String,
    leader: Option<String>,
    voters: Vec<String>,
}

impl Redundancy {
    pub(super) async fn ask(data_dir: &Path) -> Result<Self, Obstacle> {
        let status = request_cluster(data_dir, ClusterRequest::Status).await;
        serde_json::from_value(status.map_err(Obstacle::no_answer)?).map_err(Obstacle::no_answer)
    }

    /// Whether a damaged member that still serves may stop.
    pub(super) fn may_stop(&self, node: NodeId) -> Result<(), Obstacle> {
        let own = self.member(&node.to_string()).ok_or(Obstacle::Removed)?;
        let goes_first = |other: &&Member| {
            other.is_reachable && other.disk == Disk::Damaged && other.node < own.node
        };
        match self.present().find(goes_first) {
            Some(other) => Err(Obstacle::OtherFirst(other.node.clone())),
            None => self.check_others(own),
        }
    }

    /// Whether a new member at this address may take the place of one that has stopped.
    pub(super) fn may_replace(&self, node: NodeId, address: &str) -> Result<(), Obstacle> {
        let former = self.member(&node.to_string()).ok_or(Obstacle::Removed)?;
        if former.is_reachable || former.address != address {
            return Err(Obstacle::Elsewhere(former.address.clone()));
        }
        self.check_others(former)
    }

    fn check_others(&self, without: &Member) -> Result<(), Obstacle> {
        // The status lacks a range if none of its replicas answers.
        let down = self
            .present()
            .filter(|one| !one.is_reachable && one.address != without.address);
        if 1 + down.count() >= NODES_PER_SLICE || self.ranges.is_empty() {
            return Err(Obstacle::MembersDown);
        }
        let keeps_up = |voter: &&String| {
            **voter != without.node
                && self
                    .member(voter)
                    .is_some_and(|one| one.is_reachable && !one.is_behind)
        };
        let needs_it = |range: &&Range| {
            let has_majority =
                range.voters.iter().filter(keeps_up).count() * 2 > range.voters.len();
            range.voters.contains(&without.node) && !(has_majority && range.leader.is_some())
        };
        let needed = self.ranges.iter().find(needs_it);
        needed.map_or(Ok(()), |range| Err(Obstacle::NoMajority(range.id.clone())))
    }

    fn member(&self, node: &str) -> Option<&Member> {
        self.present().find(|one| one.node == node)
    }

    fn present(&self) -> impl Iterator<Item = &Member> {
        self.members
            .iter()
            .filter(|one| one.state != "removed" && !one.is_ephemeral)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Five members that answer. The first three vote.
    fn cluster(change: impl FnOnce(&mut Redundancy)) -> Redundancy {
        let name = |number| NodeId(number).to_string();
        let member = |number| Member {
            node: name(number),
            address: format!("host-{number}"),
            is_reachable: true,
            ..Member::default()
        };
        let range = Range {
            id: "r".to_owned(),
            leader: Some(name(1)),
            voters: (0..3).map(name).collect(),
        };
        let mut cluster = Redundancy {
            members: (0..5).map(member).collect(),
            ranges: vec![range],
        };
        change(&mut cluster);
        cluster
    }

    #[test]
    fn a_member_keeps_its_data_while_a_range_may_need_it() {
        assert_eq!(
            cluster(|it| it.members[4].is_reachable = false).may_stop(NodeId(0)),
            Ok(())
        );
        let needed: [fn(&mut Redundancy); 6] = [
            |it| it.members[2].is_reachable = false,
            |it| it.members[2].is_behind = true,
            |it| it.members[2].state = "removed".to_owned(),
            |it| it.ranges[0].leader = None,
            |it| it.ranges[0].voters.truncate(1),
            |it| {
                it.members[3..]
                    .iter_mut()
                    .for_each(|one| one.is_reachable = false);
            },
        ];
        for change in needed {
            assert!(!cluster(change).may_stop(NodeId(0)).unwrap_err().is_final());
        }
    }

    #[test]
    fn only_one_of_several_damaged_members_stops() {
        let all = cluster(|it| {
            it.members
                .iter_mut()
                .for_each(|one| one.disk = Disk::Damaged);
        });
        assert_eq!(
            (0..5)
                .filter(|node| all.may_stop(NodeId(*node)).is_ok())
                .count(),
            1
        );
    }

    #[test]
    fn a_clone_replaces_neither_a_running_original_nor_one_with_another_address() {
        assert!(
            cluster(|_| ())
                .may_replace(NodeId(0), "host-0")
                .unwrap_err()
                .is_final()
        );
        let down = cluster(|it| it.members[0].is_reachable = false);
        assert!(down.may_replace(NodeId(0), "clone").unwrap_err().is_final());
        assert_eq!(down.may_replace(NodeId(0), "host-0"), Ok(()));
    }
}
