//! Whether a cluster can do without one member's data. Pure, so that the simulation decides as a node does.

use std::fmt::Display;

use serde::Deserialize;
use tessera_shard::NODES_PER_SLICE;
use tessera_tenancy::{ClusterLevel, NodeId};

/// What the status says of the disk of a member that has found damage.
const DAMAGED: &str = "damaged";

/// Why a member is not replaced.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Obstacle {
    /// The cluster could not be asked.
    #[error("{0}")]
    NoAnswer(String),
    /// This range needs the member.
    #[error("range {0} has no two other voters that answer and keep up")]
    NoMajority(String),
    /// A range that needs the member may be missing from the status.
    #[error("several other members do not answer")]
    MembersDown,
    /// Only one damaged member stops at a time.
    #[error("node {0} is damaged too, and is repaired first")]
    OtherFirst(String),
    /// It is no member any more.
    #[error("it was removed from the cluster. Let it join again with an empty folder")]
    Removed,
    /// This folder is a copy of the member at that address.
    #[error(
        "the cluster knows another process as this node, at {0}. Let this one join with an empty folder"
    )]
    Elsewhere(String),
    /// The copy would not fit beside the data that is set aside.
    #[error(
        "a new copy of its data needs {} MiB on its disk, and {} MiB are free. Enlarge the disk",
        needed_bytes >> 20,
        free_bytes >> 20
    )]
    NoRoom {
        /// For the copy, and so that the disk is not nearly full afterwards.
        needed_bytes: u64,
        /// What the disk has.
        free_bytes: u64,
    },
    /// Its files may be intact, and have a form that only a later version knows.
    #[error("the cluster has level {0}, at which this node does not work. Start a newer version")]
    LevelTooHigh(u16),
    /// Its data cannot be set aside.
    #[error("{0}")]
    Files(String),
}

impl Obstacle {
    /// A request to the cluster has failed.
    pub fn no_answer(error: impl Display) -> Self {
        Self::NoAnswer(error.to_string())
    }

    /// An operation on the data folder has failed.
    pub fn files(error: impl Display) -> Self {
        Self::Files(error.to_string())
    }

    /// Whether waiting does not help.
    pub const fn is_final(&self) -> bool {
        matches!(
            self,
            Self::Removed | Self::Elsewhere(_) | Self::LevelTooHigh(_) | Self::Files(_)
        )
    }
}

/// The part of a cluster's status that decides whether it can do without one member's data.
#[derive(Debug, Deserialize)]
pub struct Redundancy {
    #[serde(default)]
    level: u16,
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
    disk: String,
}

#[derive(Debug, Deserialize)]
struct Range {
    id: String,
    leader: Option<String>,
    voters: Vec<String>,
    #[serde(default)]
    learners: Vec<String>,
    bytes: Option<u64>,
}

impl Redundancy {
    /// Whether a damaged member that still serves may stop.
    pub fn may_stop(&self, node: NodeId) -> Result<(), Obstacle> {
        let own = self.member(&node.to_string()).ok_or(Obstacle::Removed)?;
        let goes_first =
            |other: &&Member| other.is_reachable && other.disk == DAMAGED && other.node < own.node;
        match self.present().find(goes_first) {
            Some(other) => Err(Obstacle::OtherFirst(other.node.clone())),
            None => self.check_others(own),
        }
    }

    /// Whether a new member at this address may take the place of one that has stopped.
    pub fn may_replace(&self, node: NodeId, address: &str) -> Result<(), Obstacle> {
        let former = self.member(&node.to_string()).ok_or(Obstacle::Removed)?;
        if former.is_reachable || former.address != address {
            return Err(Obstacle::Elsewhere(former.address.clone()));
        }
        self.check_others(former)
    }

    /// Whether a node that works at this level at most could join again.
    pub const fn may_join(&self, level_max: ClusterLevel) -> Result<(), Obstacle> {
        if self.level > level_max.0 {
            return Err(Obstacle::LevelTooHigh(self.level));
        }
        Ok(())
    }

    /// The bytes of the rows in each range of a member. `None` while a range is not counted, as after a split.
    pub fn range_bytes(&self, node: NodeId) -> Option<Vec<u64>> {
        let node = node.to_string();
        let is_own =
            |range: &&Range| range.voters.contains(&node) || range.learners.contains(&node);
        let own = self.ranges.iter().filter(is_own);
        own.map(|range| range.bytes).collect()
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
            learners: Vec::new(),
            bytes: None,
        };
        let mut cluster = Redundancy {
            level: 5,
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
                .for_each(|one| one.disk = DAMAGED.to_owned());
        });
        assert_eq!(
            (0..5)
                .filter(|node| all.may_stop(NodeId(*node)).is_ok())
                .count(),
            1
        );
    }

    #[test]
    fn an_older_version_does_not_take_the_files_of_a_newer_one_for_damaged() {
        let cluster = cluster(|_| ());
        assert_eq!(cluster.may_join(ClusterLevel(5)), Ok(()));
        assert!(cluster.may_join(ClusterLevel(4)).unwrap_err().is_final());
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
