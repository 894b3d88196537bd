//! Changes the members of a group: learner → voter → removed. The leader makes one change at a
//! time.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use openraft::ChangeMembers;
use openraft::async_runtime::WatchReceiver as _;
use openraft::error::{ChangeMembershipError, ClientWriteError, RaftError};
use openraft::impls::EmptyNode;
use openraft::metrics::WaitError;
use tessera_tenancy::NodeId;

use crate::error::ChangeError;
use crate::log::raft_types::{LogId, Metrics, StoredMembership, Types};
use crate::network::link::CallError;
use crate::replica::Replica;
use crate::wire::Request;

/// How long a change of members may take. After that its outcome is reported as unknown: it may
/// still take effect.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(30);

/// The members of a group.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Members {
    /// The members that vote, ordered by id. During a change these are the old and the new voters.
    pub voters: Vec<NodeId>,
    /// The members that receive the log but do not vote.
    pub learners: Vec<NodeId>,
}

/// A change of the members.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Change {
    AddLearner(NodeId),
    Promote(NodeId),
    /// Replaces all voters. The former ones become learners.
    SetVoters(BTreeSet<NodeId>),
    Remove(NodeId),
}

impl Members {
    /// Whether a node is a voter or a learner.
    pub fn contains(&self, node: NodeId) -> bool {
        self.voters.contains(&node) || self.learners.contains(&node)
    }

    pub(crate) fn of(members: &StoredMembership) -> Self {
        Self {
            voters: members.voter_ids().map(NodeId).collect(),
            learners: members
                .membership()
                .non_write_voter_ids()
                .map(NodeId)
                .collect(),
        }
    }
}

impl Replica {
    /// The members, as far as this node knows.
    pub(crate) fn members(&self) -> Members {
        Members::of(&self.raft.metrics().borrow_watched().membership_config)
    }

    /// The latest change of members that this node has, applied or not.
    pub(crate) fn members_changed_at(&self) -> Option<LogId> {
        let in_log = *self
            .raft
            .metrics()
            .borrow_watched()
            .membership_config
            .log_id();
        let applied = *self.state.group.applied().1.log_id();
        in_log.max(applied)
    }

    pub(crate) async fn add_learner(&self, node: NodeId) -> Result<(), ChangeError> {
        self.change(Change::AddLearner(node)).await
    }

    pub(crate) async fn promote(&self, node: NodeId) -> Result<(), ChangeError> {
        if self.members().learners.contains(&node) {
            self.await_caught_up(node).await?;
        }
        self.change(Change::Promote(node)).await
    }

    /// Makes these members the voters, in one change. The former voters become learners. If this node
    /// is one of them, it goes on leading until it hands over.
    pub(crate) async fn set_voters(&self, voters: &BTreeSet<NodeId>) -> Result<(), ChangeError> {
        let (learners, own) = (
            self.members().learners.into_iter(),
            self.link.node_link.node,
        );
        for node in learners.filter(|node| voters.contains(node) && *node != own) {
            self.await_caught_up(node).await?;
        }
        self.change(Change::SetVoters(voters.clone())).await
    }

    /// Waits for a short time until a member has everything that this node has applied.
    async fn await_caught_up(&self, node: NodeId) -> Result<(), ChangeError> {
        let (applied, _) = self.state.group.applied();
        let wait = self.raft.wait(self.timing.election_max);
        let is_there = |metrics: &Metrics| {
            let Some(replication) = &metrics.replication else {
                // This node is not the leader. The change itself will report that.
                return true;
            };
            replication.get(&node.0).is_some_and(|at| *at >= applied)
        };
        match wait.metrics(is_there, "a member to catch up").await {
            Ok(_metrics) => Ok(()),
            Err(WaitError::Timeout(..)) => Err(ChangeError::NotCaughtUp { node }),
            Err(WaitError::ShuttingDown) => Err(self.stopped_change_error()),
        }
    }

    /// Removes a member, then asks the node to delete its replica. If the node cannot be reached,
    /// it keeps its files until it is asked again.
    pub(crate) async fn remove(&self, node: NodeId) -> Result<(), ChangeError> {
        if node == self.link.node_link.node {
            return Err(ChangeError::Leads { node });
        }
        self.change(Change::Remove(node)).await?;
        self.notify_removed(node).await;
        Ok(())
    }

    /// Asks a node to delete its replica, if it is no member.
    pub(crate) async fn notify_removed(&self, node: NodeId) {
        let (_, members) = self.state.group.applied();
        let Some(since) = members
            .log_id()
            .filter(|_| !Members::of(&members).contains(node))
        else {
            return;
        };
        let told: Result<(), CallError> = self
            .link
            .call_member(
                node,
                &Request::RemoveReplica(since),
                self.timing.election_max,
            )
            .await;
        if let Err(error) = told {
            tracing::debug!(%node, %error, "a removed node could not be told to delete its replica");
        }
    }

    /// Lets a node that was removed from the group and added again start elections, once its log
    /// contains the removal. Until then it may know only old members: if it founded the group, itself
    /// as the only one.
    pub(crate) fn allow_elections(&self) {
        let last = self.raft.data_metrics().borrow_watched().last_log;
        if self.link.removed_at.is_some() && self.link.can_elect(last) {
            self.raft.allow_elections();
        }
    }

    /// Completes a change of members whose caller or leader has disappeared. Until then the group
    /// is in a joint configuration, in which the old and the new voters must both agree. The voters
    /// that it removes leave the group, or become learners. Does nothing unless this node is the
    /// leader.
    pub(crate) async fn finish_change(&self, keeps_former_voters: bool) {
        let (_, members) = self.state.group.applied();
        let [before, after] = members.membership().get_joint_config().as_slice() else {
            return;
        };
        let Ok(_changing) = self.change_lock.try_lock() else {
            return;
        };
        if !self.raft.is_leader() {
            return;
        }
        let nobody = ChangeMembers::AddVoterIds(BTreeSet::new());
        let ending = self.raft.call(move |raft| async move {
            raft.change_membership(nobody, keeps_former_voters).await
        });
        match tokio::time::timeout(self.timing.election_max, ending).await {
            Ok(Ok(_ended)) => {}
            Ok(Err(error)) => {
                tracing::info!(shard = %self.shard(), %error, "an unfinished change of members could not be completed");
                return;
            }
            Err(_late) => return,
        }
        for node in before.difference(after) {
            if !keeps_former_voters && *node != self.link.node_link.node.0 {
                self.notify_removed(NodeId(*node)).await;
            }
        }
    }

    async fn change(&self, change: Change) -> Result<(), ChangeError> {
        let Ok(_changing) = self.change_lock.try_lock() else {
            return Err(ChangeError::InProgress);
        };
        // openraft would first complete the unfinished change and then apply this one. But the
        // caller has seen both the old and the new voters, and could end up with one voter fewer
        // than intended.
        if self.is_in_joint_config() {
            return Err(ChangeError::InProgress);
        }
        let members = self.resolve(&change)?;
        let keeps_former_voters = matches!(change, Change::SetVoters(_));
        let changing = self.raft.call(move |raft| async move {
            raft.change_membership(members, keeps_former_voters).await
        });
        match tokio::time::timeout(CHANGE_TIMEOUT, changing).await {
            Ok(Ok(_done)) => Ok(()),
            Ok(Err(error)) => Err(self.change_error(error)),
            Err(_late) => Err(ChangeError::Unavailable),
        }
    }

    pub(crate) fn is_in_joint_config(&self) -> bool {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let configs = metrics.membership_config.membership().get_joint_config();
        configs.len() > 1
    }

    fn resolve(&self, change: &Change) -> Result<ChangeMembers<u64, EmptyNode>, ChangeError> {
        let members = self.members();
        match change {
            Change::AddLearner(node) => {
                let nodes = BTreeMap::from([(node.0, EmptyNode {})]);
                Ok(ChangeMembers::AddNodes(nodes))
            }
            Change::Promote(node) => Ok(ChangeMembers::AddVoterIds(BTreeSet::from([node.0]))),
            Change::SetVoters(nodes) => {
                let nodes = nodes.iter().map(|node| node.0).collect();
                Ok(ChangeMembers::ReplaceAllVoters(nodes))
            }
            Change::Remove(node) if members.voters.contains(node) => {
                Ok(ChangeMembers::RemoveVoters(BTreeSet::from([node.0])))
            }
            Change::Remove(node) if members.learners.contains(node) => {
                Ok(ChangeMembers::RemoveNodes(BTreeSet::from([node.0])))
            }
            Change::Remove(node) => Err(ChangeError::NotMember { node: *node }),
        }
    }

    fn change_error(&self, error: RaftError<Types, ClientWriteError<Types>>) -> ChangeError {
        match error {
            RaftError::Fatal(_ended) => self.stopped_change_error(),
            RaftError::APIError(ClientWriteError::ForwardToLeader(forward)) => {
                ChangeError::NotLeader {
                    leader: forward.leader_id.map(NodeId),
                }
            }
            RaftError::APIError(ClientWriteError::ChangeMembershipError(error)) => match error {
                ChangeMembershipError::InProgress(_)
                | ChangeMembershipError::UncommittedLeaderLog(_) => ChangeError::InProgress,
                ChangeMembershipError::LearnerNotFound(missing) => ChangeError::NotMember {
                    node: NodeId(missing.node_id),
                },
                ChangeMembershipError::EmptyMembership(_)
                | ChangeMembershipError::UnsupportedMembershipTransition(_)
                | ChangeMembershipError::UnprovenReadWriteIntersection(_)
                | ChangeMembershipError::WriteVoterWithoutReceiveLogs(_)
                | ChangeMembershipError::UserDefined(_)
                | ChangeMembershipError::NodeMetadataChanged(_) => ChangeError::Unavailable,
            },
            RaftError::APIError(
                ClientWriteError::LogEntryDiscarded(_) | ClientWriteError::PreconditionFailed(_),
            ) => ChangeError::Unavailable,
        }
    }

    pub(crate) fn stopped_change_error(&self) -> ChangeError {
        if self.fence.is_tripped() {
            ChangeError::Fenced
        } else {
            ChangeError::Closed
        }
    }

    /// Transfers leadership to another voter, and waits until it leads.
    pub(crate) async fn transfer_leader(&self, to: NodeId) -> Result<(), ChangeError> {
        let leader = self.raft.leader();
        if leader != Some(self.link.node_link.node) {
            return Err(ChangeError::NotLeader { leader });
        }
        if !self.members().voters.contains(&to) {
            return Err(ChangeError::NotMember { node: to });
        }
        // While a leader hands over it refuses commands, so the other node must be able to take over
        // at once, and must not be about to stop.
        self.await_caught_up(to).await?;
        let within = self.timing.election_max;
        let is_there = self.link.ensure_replica(to, within).await;
        is_there.map_err(|_refused| ChangeError::Unavailable)?;
        let triggered = self
            .raft
            .call(|raft| async move { raft.trigger().transfer_leader(to.0).await })
            .await;
        triggered.map_err(|_ended| self.stopped_change_error())?;
        // The new leader is ready when it confirms a read.
        let within = self.timing.confirmation_max();
        let asked = async {
            loop {
                let confirmed: Result<u64, CallError> =
                    self.link.call(to, &Request::ReadIndex, within).await;
                if confirmed.is_ok() {
                    return;
                }
                tokio::time::sleep(self.timing.heartbeat / 2).await;
            }
        };
        let led = tokio::time::timeout(within + self.timing.answer_max(), asked).await;
        led.map_err(|_late| ChangeError::Unavailable)
    }
}
