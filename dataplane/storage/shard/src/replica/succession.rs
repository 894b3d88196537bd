//! Elects another leader as soon as the present one is [gone](crate::GoneNodes), without waiting for the end of its lease.
//!
//! Each replica that has the report stops refusing other candidates, and the voters ask for pre-votes in turn. So the term changes
//! only if a majority has the report. A wrong one costs an election, and nothing else: no read relies on a leader's lease.

use openraft::RaftState;
use openraft::async_runtime::WatchReceiver as _;
use openraft::raft::TransferLeaderRequest;
use tessera_tenancy::NodeId;
use tokio::time::{Instant, sleep_until};

use crate::log::raft_types::{Types, Vote};
use crate::raft::Inner;
use crate::range::ShardId;
use crate::replica::Replica;

/// A turn is this part of a heartbeat. Two voters that ask at the same moment would split the vote.
const TURNS_PER_HEARTBEAT: u32 = 5;
/// After so many turns, Raft's own timeouts are near.
const TURNS_MAX: u32 = 20;

impl Replica {
    /// Does nothing unless this replica follows that node. Returns when an election has begun, or its turns are over.
    pub(crate) async fn replace_leader(&self, gone: NodeId) {
        let (node, began) = (self.link.node_link.node, Instant::now());
        let Some((vote, voters)) = self.vote_and_voters().await else {
            return;
        };
        if gone == node || !vote.committed || vote.leader_id.voted_for != gone.0 {
            return;
        }
        // Raft drops the lease of a leader that hands over. The successor named here is never this node, so nothing else happens.
        // The lease stays off for the rest of the term, and then only the pre-vote protects a leader that lives.
        let transfer = TransferLeaderRequest::new(vote, gone.0, None);
        let dropping = |raft: Inner| async move { raft.handle_transfer_leader(transfer).await };
        drop(self.raft.call(dropping).await);
        let turn = self.timing.heartbeat / TURNS_PER_HEARTBEAT;
        for number in turns(node, gone, &voters, self.shard()) {
            sleep_until(began + turn * number).await;
            let last = self.raft.data_metrics().borrow_watched().last_log;
            let present = self.vote_and_voters().await.map(|(present, _)| present);
            if present != Some(vote) || !self.link.can_elect(last) {
                return;
            }
            let asking = self
                .raft
                .call(|raft| async move { raft.trigger().elect(true).await });
            drop(asking.await);
        }
    }

    /// `None`: Raft has stopped.
    async fn vote_and_voters(&self) -> Option<(Vote, Vec<NodeId>)> {
        let read = |state: &RaftState<Types>| {
            let voters = state.membership_state.effective().voter_ids();
            (*state.vote_ref(), voters.map(NodeId).collect())
        };
        let asked = self
            .raft
            .call(|raft| async move { raft.with_raft_state(read).await });
        asked.await.ok()
    }
}

/// The turns in which `node` asks for pre-votes. Every voter that is left has some, because only a longest log can win. Who begins
/// depends on the shard, so that one node does not get all ranges.
fn turns(node: NodeId, gone: NodeId, voters: &[NodeId], shard: ShardId) -> Vec<u32> {
    let left: Vec<_> = voters.iter().filter(|voter| **voter != gone).collect();
    let Some(position) = left.iter().position(|voter| **voter == node) else {
        return Vec::new();
    };
    let count = left.len() as u64;
    let rank = (position as u64 + shard.as_u64() % count) % count;
    // One turn of each round stays free, because the voters do not get their reports at the same moment.
    let is_own = |turn: &u32| u64::from(*turn) % (count + 1) == rank;
    (0..TURNS_MAX).filter(is_own).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_voters_that_are_left_take_turns_and_the_shard_decides_who_begins() {
        let voters = [1, 2, 3].map(NodeId);
        let first_turns = |node, shard| {
            let turns = turns(NodeId(node), NodeId(2), &voters, ShardId::from_u64(shard));
            Vec::from_iter(turns.into_iter().take(3))
        };
        assert_eq!(
            [first_turns(1, 8), first_turns(3, 8)],
            [[0, 3, 6], [1, 4, 7]]
        );
        assert_eq!(
            [first_turns(1, 9), first_turns(3, 9)],
            [[1, 4, 7], [0, 3, 6]]
        );
        assert!(first_turns(4, 8).is_empty(), "a learner");
    }
}
