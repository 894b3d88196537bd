//! Where the replicas of a range should be, and the next step towards that.
//!
//! The [`Layout`] says which nodes should have a replica of a range. Three of them vote. The others are
//! learners: they receive the log, so that they can read, and can vote as soon as they are needed.
//!
//! Once a second, the leader of each range compares the members of its group with the layout, and takes
//! one step. No plan is stored: after a crash the next leader sees the same and continues. A step that is
//! based on outdated knowledge does no harm, because Raft refuses a change without a quorum.
//!
//! `groups` says which tenants move with a range. `keep` takes the steps. `forget` finds nodes whose rows can go.
//! `leave` hands over what a node leads when it stops.

mod forget;
mod groups;
mod keep;
mod leave;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use tessera_tenancy::NodeId;

pub(crate) use self::keep::keep_placed;
pub(crate) use self::leave::hand_over_all;
use crate::layout::{Layout, NODES_PER_SLICE, NodePlacement, PlacementGroup, PlacementState, Role};
use crate::range::StoreKind;
use crate::range::slots::Slot;
use crate::replica::status::ShardStatus;

/// What the leader of a range does next with its group.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Step {
    /// A new range begins with this slot.
    Split(Slot),
    /// A new range begins with this key, before or after a separated tenant.
    Separate([u8; 16]),
    AddLearner(NodeId),
    /// Makes these nodes the voters, in one change. The former voters become learners.
    SetVoters(BTreeSet<NodeId>),
    Remove(NodeId),
    HandOver(NodeId),
    /// Removes what the group remembers of a node that the members have forgotten.
    Forget(NodeId),
}

/// The next step for a range; `None` if nothing is to be done, or if this node does not lead the
/// range. `all` are all ranges of this node.
pub(crate) fn next_step(shard: &ShardStatus, all: &[ShardStatus], layout: &Layout) -> Option<Step> {
    let leader = shard.leader.filter(|_| shard.is_leader)?;
    let range = Range::new(shard, all, layout);
    range
        .split()
        .or_else(|| range.missing_learner())
        .or_else(|| range.change_of_voters(leader))
        .or_else(|| range.unused_learner(leader))
        .or_else(|| range.better_leader(leader))
}

impl Layout {
    /// Whether a range has exactly the members that it should have, as far as they answer.
    pub fn is_placed(&self, shard: &ShardStatus) -> bool {
        let range = Range::new(shard, &[], self);
        range.split().is_none()
            && range.missing_learner().is_none()
            && range.has_wanted_voters()
            && range.unwanted_learners().next().is_none()
    }
}

/// A range, as one of its replicas sees it.
struct Range<'a> {
    shard: &'a ShardStatus,
    all: &'a [ShardStatus],
    layout: &'a Layout,
    group: PlacementGroup,
    wanted_voters: BTreeSet<NodeId>,
}

impl<'a> Range<'a> {
    fn new(shard: &'a ShardStatus, all: &'a [ShardStatus], layout: &'a Layout) -> Self {
        Self {
            shard,
            all,
            layout,
            group: layout.group_of_range(shard),
            wanted_voters: wanted_voters(shard, layout),
        }
    }

    fn split(&self) -> Option<Step> {
        let of_slice = self.layout.boundary_within(self.shard.slots());
        let of_tenant = || {
            self.layout
                .separated_boundary_within(self.shard)
                .map(Step::Separate)
        };
        of_slice.map(Step::Split).or_else(of_tenant)
    }

    fn missing_learner(&self) -> Option<Step> {
        let mut missing = self.layout.placements().iter().filter(|placement| {
            self.wants(placement)
                && placement.is_reachable
                && !self.shard.members.contains(placement.node)
        });
        missing
            .next()
            .map(|placement| Step::AddLearner(placement.node))
    }

    fn change_of_voters(&self, leader: NodeId) -> Option<Step> {
        let (wanted, shard) = (&self.wanted_voters, self.shard);
        // The leader may be a learner that is wanted again.
        let is_ready = |node: &NodeId| {
            *node == leader || shard.members.voters.contains(node) || shard.caught_up.contains(node)
        };
        if !wanted.iter().all(is_ready) {
            return None;
        }
        // A leader that is not wanted hands over first. If no wanted node can lead yet, it does so after the change: Raft
        // lets a learner go on leading.
        let is_unwanted = !wanted.contains(&leader);
        match is_unwanted.then(|| self.next_leader(leader)).flatten() {
            Some(to) => Some(Step::HandOver(to)),
            None => (!self.has_wanted_voters()).then(|| Step::SetVoters(wanted.clone())),
        }
    }

    fn has_wanted_voters(&self) -> bool {
        self.wanted_voters.iter().eq(&self.shard.members.voters)
    }

    fn unused_learner(&self, leader: NodeId) -> Option<Step> {
        let unused = self.unwanted_learners().find(|one| one.node != leader);
        unused.map(|placement| Step::Remove(placement.node))
    }

    fn unwanted_learners(&self) -> impl Iterator<Item = &NodePlacement> {
        let learners = self.shard.members.learners.iter();
        let learners = learners.filter_map(|node| self.layout.placement(*node));
        let serves_with_it = |one: &NodePlacement| {
            one.is_of_last_release
                && one.state != PlacementState::Removed
                && one.roles.contains(&Role::Devices)
        };
        learners.filter(move |placement| !self.wants(placement) && !serves_with_it(placement))
    }

    fn wants(&self, placement: &NodePlacement) -> bool {
        (self.layout.should_have(placement, self.group) && placement.keeps(self.shard.kind))
            || self.wanted_voters.contains(&placement.node)
    }

    fn better_leader(&self, leader: NodeId) -> Option<Step> {
        let (shard, own) = (self.shard, self.layout.placement(leader)?);
        // A new leader of routes gives every node session a full lease again. The devices of a dead voter wait for its end.
        // But a leader with a bad disk may be why a voter is behind: it cannot send a snapshot with a damaged row.
        let follows = |voter: &NodeId| *voter == leader || shard.caught_up.contains(voter);
        let has_voter_behind = !shard.members.voters.iter().all(follows);
        if shard.kind == StoreKind::Dist && has_voter_behind && own.may_lead {
            return None;
        }
        // Only the leader of sessions needs the other stores: it publishes wills.
        let lacks_stores = shard.kind == StoreKind::Inbox && !own.ready.contains(self.group);
        if lacks_stores || !self.should_lead(own) {
            return self.next_leader(leader).map(Step::HandOver);
        }
        let to = self.layout.placement(self.wanted_leader()?)?;
        let stays = shard.is_chosen_leader || self.has_restarting_voter() || to.is_of_last_release;
        (!stays && self.can_take_over(to.node, leader)).then_some(Step::HandOver(to.node))
    }

    /// It follows only from ranges with the same voters, because all voters must find the same.
    fn wanted_leader(&self) -> Option<NodeId> {
        let slice = |shard: &ShardStatus| self.layout.slice_of(Slot::of_key(&shard.start));
        let alike = || {
            self.alike()
                .filter(|other| slice(other) == slice(self.shard))
        };
        let place = alike()
            .filter(|other| other.start < self.shard.start)
            .count();
        self.layout
            .leader_of(self.shard.kind.into(), self.group, (place, alike().count()))
    }

    /// The ranges of the same store and the same voters, with this one.
    fn alike(&self) -> impl Iterator<Item = &ShardStatus> {
        let own = (self.shard.kind, &self.shard.members.voters);
        self.all
            .iter()
            .filter(move |other| (other.kind, &other.members.voters) == own)
    }

    /// Whether a voter is stopping or starting. Who leads how many ranges is about to change then.
    fn has_restarting_voter(&self) -> bool {
        let voters = self.shard.members.voters.iter();
        let mut placements = voters.filter_map(|voter| self.layout.placement(*voter));
        placements.any(|voter| voter.is_reachable && !voter.ready.contains(self.group))
    }

    /// The wanted leader. If that cannot take over, the voter that can, and leads the fewest ranges.
    fn next_leader(&self, leader: NodeId) -> Option<NodeId> {
        let wanted = self.wanted_leader();
        let voters = self.shard.members.voters.iter().copied();
        let able = voters.filter(|node| self.can_take_over(*node, leader));
        let leads = |node| {
            self.alike()
                .filter(|other| other.leader == Some(node))
                .count()
        };
        able.min_by_key(|node| (Some(*node) != wanted, leads(*node)))
    }

    fn can_take_over(&self, node: NodeId, leader: NodeId) -> bool {
        let is_fit = |one: &NodePlacement| {
            self.should_lead(one) && one.is_reachable && one.ready.contains(self.group)
        };
        node != leader
            && self.layout.placement(node).is_some_and(is_fit)
            && self.shard.members.voters.contains(&node)
            && self.shard.caught_up.contains(&node)
            && self.wanted_voters.contains(&node)
    }

    fn should_lead(&self, placement: &NodePlacement) -> bool {
        placement.takes(self.shard.kind.into()) && placement.may_lead
    }
}

/// The nodes that should vote for a range. A node that does not answer gets no new vote.
fn wanted_voters(shard: &ShardStatus, layout: &Layout) -> BTreeSet<NodeId> {
    let voters = shard.members.voters.as_slice();
    let is_able = |one: &NodePlacement| one.is_reachable || voters.contains(&one.node);
    let able = layout.choose_among(shard.kind.into(), layout.group_of_range(shard), is_able);
    let able = BTreeSet::from_iter(able);
    if able.len() == NODES_PER_SLICE {
        return able;
    }
    // The same node for all ranges: with two nodes that each vote alone for some ranges, either
    // failure would stop a part of the cluster.
    match (voters, able.first()) {
        ([alone], Some(other)) if !able.contains(alone) => BTreeSet::from([*other]),
        (voters, _) => voters.iter().copied().collect(),
    }
}
