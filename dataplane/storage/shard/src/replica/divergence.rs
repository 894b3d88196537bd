//! Notices a leader that lacks entries which this replica has committed.
//!
//! Raft rules that out as long as no disk forgets. But a member that returns from a disk snapshot can elect a leader together
//! with one that was behind. This replica then has the only copy of acknowledged entries, which the leader must not overwrite.
//!
//! The history whose leader a majority confirms goes on, whichever has the higher term: devices have gone on with it. A replica
//! of the other one stops. Until it has met that leader, the two sides refuse each other, because Raft would let the higher term
//! win. If the same node has led both in the same term, their positions are equal, and only a comparison of digests tells them apart.

use std::time::Duration;

use openraft::RaftState;
use openraft::async_runtime::WatchReceiver as _;
use openraft::raft::{AppendEntriesRequest, VoteRequest, VoteResponse};
use tessera_tenancy::NodeId;
use tokio::time::timeout;

use crate::log::raft_formats::WireVoteResponse;
use crate::log::raft_types::{LogId, Types, Vote};
use crate::replica::Replica;
use crate::wire::{Refusal, Request};

/// What a leader's request shows of its history.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum History {
    /// Nothing that Raft cannot handle.
    Compatible,
    /// It may lack committed entries, and no majority confirms its leader now.
    Unconfirmed,
    /// It lacks committed entries, and a majority goes on with it.
    Prevails,
}

impl Replica {
    /// Refuses a leader with another history. Fences the node if a majority follows that leader.
    pub(crate) async fn check_history(
        &self,
        append: &AppendEntriesRequest<Types>,
    ) -> Result<(), Refusal> {
        let (committed, known) = {
            let metrics = self.raft.metrics();
            let metrics = metrics.borrow_watched();
            (metrics.local_committed, metrics.vote)
        };
        // Most requests come from the leader whose entries this replica has committed last.
        let is_followed =
            |own: &LogId| append.vote == known && own.leader_id.term == known.leader_id.term;
        let Some(committed) = committed.filter(|own| !is_followed(own)) else {
            return Ok(());
        };
        Box::pin(self.check_rival(append.vote)).await?;
        match Box::pin(self.judge(append, committed)).await? {
            History::Compatible => return Ok(()),
            History::Unconfirmed => {}
            History::Prevails => {
                let what = format!(
                    "range {} has diverged: its leader lacks entries up to {} that were acknowledged, so another member was restored from an older copy of its disk",
                    self.shard(),
                    committed.index
                );
                self.fence.damage().report(&what);
                self.fence.trip("following a leader", &what);
            }
        }
        Err(Refusal::Unavailable)
    }

    /// Refuses another leader with the same or a later term while a majority still confirms the own one. Both are possible only
    /// if a member has forgotten its vote.
    pub(crate) async fn check_rival(&self, theirs: Vote) -> Result<(), Refusal> {
        if !self.hears_leader() {
            return Ok(());
        }
        let (own, theirs) = (self.vote().await?, theirs.leader_id);
        let is_rival = own.committed
            && theirs.term >= own.leader_id.term
            && theirs.voted_for != own.leader_id.voted_for;
        let (leader, within) = (NodeId(own.leader_id.voted_for), self.timing.heartbeat * 2);
        if is_rival && self.confirmed_index(leader, within).await.is_some() {
            return Err(Refusal::Unavailable);
        }
        Ok(())
    }

    async fn judge(
        &self,
        append: &AppendEntriesRequest<Types>,
        committed: LogId,
    ) -> Result<History, Refusal> {
        let (own, theirs) = (self.vote().await?.leader_id, append.vote.leader_id);
        let leader = NodeId(theirs.voted_for);
        let contradicts = |position| contradict(committed, position);
        let has_diverged = if theirs.term >= own.term && theirs.term > committed.leader_id.term {
            let entries = append.entries.iter().map(|entry| entry.log_id);
            let mut positions = entries
                .chain(append.prev_log_id)
                .chain(append.leader_commit);
            positions.any(contradicts)
        } else if theirs.term == own.term {
            theirs.voted_for != own.voted_for
        } else if self.hears_leader() {
            // This replica belongs to the history that goes on, and Raft tells the former leader so.
            false
        } else if append.leader_commit.is_some_and(contradicts) {
            // A former leader may have entries that were replaced since, so only what it has committed counts.
            true
        } else {
            return Ok(match self.leads_without(leader, committed).await {
                Some(true) => History::Prevails,
                // The later term would depose it, and this replica would win the next election.
                None if theirs.term < committed.leader_id.term => History::Unconfirmed,
                Some(false) | None => History::Compatible,
            });
        };
        if !has_diverged {
            return Ok(History::Compatible);
        }
        let confirmed = self.confirmed_index(leader, self.timing.heartbeat / 2);
        Ok(match confirmed.await {
            Some(_) => History::Prevails,
            None => History::Unconfirmed,
        })
    }

    /// Raft's metrics may have an older one.
    async fn vote(&self) -> Result<Vote, Refusal> {
        let vote = |state: &RaftState<Types>| *state.vote_ref();
        let vote = self
            .raft
            .call(move |raft| async move { raft.with_raft_state(vote).await });
        vote.await.map_err(|_ended| Refusal::Unavailable)
    }

    /// How far the log is committed, if a majority confirms this leader now.
    async fn confirmed_index(&self, leader: NodeId, within: Duration) -> Option<u64> {
        if leader == self.link.node_link.node {
            return timeout(within, self.read_index()).await.ok()?;
        }
        let asked = self.link.call_member(leader, &Request::ReadIndex, within);
        asked.await.ok()
    }

    /// Whether a majority confirms this leader now, although its term or its log ends before a committed entry. `None`: it is
    /// not confirmed, as is usual for a former leader.
    async fn leads_without(&self, leader: NodeId, committed: LogId) -> Option<bool> {
        let within = self.timing.heartbeat / 2;
        let index = self.confirmed_index(leader, within).await?;
        // This is never granted, and its response has the node's term, which was no higher when it confirmed the read.
        let request = Request::PreVote(VoteRequest::new(
            Vote::new(0, self.link.node_link.node.0),
            Some(committed),
        ));
        let response: WireVoteResponse =
            self.link.call_member(leader, &request, within).await.ok()?;
        let term = VoteResponse::from(response).vote.leader_id.term;
        Some(index < committed.index || term < committed.leader_id.term)
    }
}

/// Whether no log can have both positions, because terms never fall within a log.
fn contradict(a: LogId, b: LogId) -> bool {
    let (older, newer) = (a.min(b), a.max(b));
    older.leader_id.term < newer.leader_id.term && older.index >= newer.index
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::log::raft_types::log_id;

    #[test]
    fn a_higher_term_must_have_a_higher_index() {
        let with_term =
            |term| [9, 10, 11].map(|index| contradict(log_id(5, 10), log_id(term, index)));
        assert_eq!(with_term(4), [false, true, true]);
        assert_eq!(with_term(5), [false; 3]);
        assert_eq!(with_term(6), [true, true, false]);
    }
}
