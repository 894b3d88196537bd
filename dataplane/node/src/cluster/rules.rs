//! Which requests of operators a cluster refuses. No I/O.

use tessera_cluster::{MemberChange, MemberStatus};
use tessera_shard::{NODES_PER_SLICE, PlacementState, Role};
use tessera_tenancy::NodeId;

use super::layout::{level_of, placement_state};
use super::member_info::{ClusterLevel, MemberInfo};

/// Why a request is not carried out.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(super) enum Refused {
    #[error("the cluster has no member {0}")]
    NoMember(NodeId),
    #[error("node {0} was removed, and cannot come back")]
    Removed(NodeId),
    #[error("only {left} nodes would be left with the role {}: too few to keep everything when one of them fails. Add another node first", role.name())]
    TooFewNodes { role: Role, left: usize },
    #[error("the node answers: let it leave, so that it hands over what it has")]
    Answers,
    #[error("the cluster has level {}, and a level is never lowered", .0.0)]
    LevelIsHigher(ClusterLevel),
    #[error("node {node} can work at level {} at most: upgrade or remove it first", level_max.0)]
    LevelUnknown {
        node: NodeId,
        level_max: ClusterLevel,
    },
    #[error("the cluster has no range {0}")]
    NoRange(String),
    #[error("node {0} does not vote for this range, so it cannot lead it")]
    NoVoter(NodeId),
    #[error("the range has no leader that could hand it over")]
    NoLeader,
    #[error("node {0} does not answer. Repeat the order when it is back, or remove it")]
    NoAnswer(NodeId),
    #[error("{0}")]
    Failed(String),
}

impl Refused {
    pub(super) fn failed(error: impl std::fmt::Display) -> Self {
        Self::Failed(error.to_string())
    }
}

/// The members that were not removed, by id.
pub(super) fn present(members: &[MemberStatus]) -> impl Iterator<Item = &MemberStatus> {
    members
        .iter()
        .filter(|member| placement_state(member) != PlacementState::Removed)
}

/// `replicated`: the roles of which a range is known to have three voters.
pub(super) fn check_change(
    members: &[MemberStatus],
    replicated: &[Role],
    node: NodeId,
    change: MemberChange,
) -> Result<(), Refused> {
    let member = members.iter().find(|member| member.node == node);
    let member = member.ok_or(Refused::NoMember(node))?;
    match (change, placement_state(member)) {
        (MemberChange::Remove, PlacementState::Removed) => Ok(()),
        (MemberChange::Leave | MemberChange::Stay, PlacementState::Removed) => {
            Err(Refused::Removed(node))
        }
        (MemberChange::Remove | MemberChange::Stay, _) => Ok(()),
        (MemberChange::Leave, _) => {
            let MemberInfo {
                roles,
                dedicated_to,
                is_ephemeral,
                ..
            } = MemberInfo::of(&member.member);
            // A dedicated node takes over nothing of other tenants. An ephemeral one cannot answer the REST API's requests
            // about stored messages, so it replaces only another ephemeral one.
            let can_take_over = |other: &&MemberStatus| {
                let other = MemberInfo::of(&other.member);
                [None, dedicated_to].contains(&other.dedicated_to)
                    && (is_ephemeral || !other.is_ephemeral)
            };
            let peers = Vec::from_iter(members.iter().filter(can_take_over).cloned());
            roles
                .into_iter()
                .try_for_each(|role| check_others_take(&peers, node, role, replicated))
        }
    }
}

/// A role that three nodes have must stay with three, because voters never become fewer. A removed node keeps its vote until
/// another one takes its place.
fn check_others_take(
    members: &[MemberStatus],
    node: NodeId,
    role: Role,
    replicated: &[Role],
) -> Result<(), Refused> {
    let with_role =
        || present(members).filter(|member| MemberInfo::of(&member.member).roles.contains(&role));
    let takes_over = |other: &&MemberStatus| {
        other.node != node && other.is_reachable && placement_state(other) == PlacementState::Active
    };
    let left = with_role().filter(takes_over).count();
    let has_three_voters = replicated.contains(&role)
        || (role != Role::Devices && with_role().count() >= NODES_PER_SLICE);
    if left == 0 || (has_three_voters && left < NODES_PER_SLICE) {
        return Err(Refused::TooFewNodes { role, left });
    }
    Ok(())
}

pub(super) fn check_level(members: &[MemberStatus], level: ClusterLevel) -> Result<(), Refused> {
    if level < level_of(members) {
        return Err(Refused::LevelIsHigher(level_of(members)));
    }
    let mut highest =
        present(members).map(|status| (status.node, MemberInfo::of(&status.member).level_max));
    match highest.find(|(_, level_max)| *level_max < level) {
        Some((node, level_max)) => Err(Refused::LevelUnknown { node, level_max }),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::super::member_info::tests::members;
    use super::*;

    fn change(member: &mut MemberStatus, change: impl FnOnce(&mut MemberInfo)) {
        let mut info = MemberInfo::of(&member.member);
        change(&mut info);
        member.member.record.info = info.encode();
    }

    #[test]
    fn a_node_may_leave_only_if_others_can_take_each_of_its_roles() {
        let leave =
            |members: &[MemberStatus]| check_change(members, &[], NodeId(1), MemberChange::Leave);
        let may_leave = [1, 2, 3, 4].map(|count| leave(&members(&vec![true; count])).is_ok());
        assert_eq!(may_leave, [false, true, false, true]);
        assert!(leave(&members(&[true, true, false])).is_err());
        let mut four = members(&[true; 4]);
        change(&mut four[3], |info| {
            info.roles.retain(|role| *role != Role::Inbox);
        });
        assert_eq!(
            leave(&four),
            Err(Refused::TooFewNodes {
                role: Role::Inbox,
                left: 2
            })
        );
    }

    #[test]
    fn a_dedicated_node_may_leave_but_replaces_no_common_one() {
        let mut members = members(&[true; 4]);
        change(&mut members[3], |info| {
            info.dedicated_to = Some(tessera_tenancy::TenantId::from_bytes([7; 16]));
        });
        let may_leave = [1, 4]
            .map(|node| check_change(&members, &[], NodeId(node), MemberChange::Leave).is_ok());
        assert_eq!(may_leave, [false, true]);
    }

    #[test]
    fn the_level_rises_only_if_every_member_knows_it_also_one_that_is_down() {
        let mut members = members(&[true, false]);
        assert_eq!(check_level(&members, ClusterLevel::LATEST), Ok(()));
        assert!(check_level(&members, ClusterLevel(0)).is_err());
        change(&mut members[1], |info| {
            info.level_max = ClusterLevel(ClusterLevel::LATEST.0 - 1);
        });
        assert!(check_level(&members, ClusterLevel::LATEST).is_err());
    }

    #[test]
    fn one_of_two_nodes_may_not_leave_while_a_removed_one_has_the_third_vote() {
        let mut members = members(&[true, true, false]);
        members[2].member.standing = tessera_cluster::Standing::Removed;
        let leave = |replicated| check_change(&members, replicated, NodeId(1), MemberChange::Leave);
        assert!(leave(&Role::STORES).is_err());
        assert_eq!(leave(&[]), Ok(()), "a single voter moves on");
    }

    #[test]
    fn an_ephemeral_node_does_not_replace_the_last_permanent_one_for_devices() {
        let mut members = members(&[true; 5]);
        for (at, member) in members.iter_mut().enumerate() {
            change(member, |info| {
                info.is_ephemeral = at == 1;
                info.roles
                    .retain(|role| (*role == Role::Devices) == (at < 2));
            });
        }
        let leave = |node| check_change(&members, &Role::STORES, NodeId(node), MemberChange::Leave);
        let (role, left) = (Role::Devices, 0);
        assert_eq!(leave(1), Err(Refused::TooFewNodes { role, left }));
        assert_eq!(leave(2), Ok(()));
    }
}
