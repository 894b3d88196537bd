//! Notices a leader that lacks entries which this replica has committed.
//!
//! Raft rules that out as long as no disk forgets. But a member that returns from a disk snapshot can elect a leader together
//! with one that was behind. This replica then has the only copy of acknowledged entries, which the leader must not overwrite.
//!
//! The replica that returns stops, whichever history has the higher term: devices have gone on with the other one. If the same
//! node has led both in the same term, their positions are equal, and only a comparison of digests tells them apart.

use openraft::RaftState;
use openraft::async_runtime::WatchReceiver as _;
use openraft::raft::{AppendEntriesRequest, VoteRequest, VoteResponse};
use tessera_tenancy::NodeId;

use crate::log::raft_formats::WireVoteResponse;
use crate::log::raft_types::{LogId, Types, Vote};
use crate::replica::Replica;
use crate::replica::lag::Lag;
use crate::wire::{Refusal, Request};

impl Replica {
    /// Fences the node if the request shows that the leader has another history.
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
        if !Box::pin(self.has_diverged(append, committed)).await? {
            return Ok(());
        }
        let what = format!(
            "range {} has diverged: its leader lacks entries up to {} that were acknowledged, so another member was restored from an older copy of its disk",
            self.shard(),
            committed.index
        );
        self.fence.damage().report(&what);
        self.fence.trip("following a leader", &what);
        Err(Refusal::Unavailable)
    }

    async fn has_diverged(
        &self,
        append: &AppendEntriesRequest<Types>,
        committed: LogId,
    ) -> Result<bool, Refusal> {
        let vote = |state: &RaftState<Types>| *state.vote_ref();
        let vote = self
            .raft
            .call(move |raft| async move { raft.with_raft_state(vote).await });
        let (own, theirs) = (
            vote.await.map_err(|_ended| Refusal::Unavailable)?.leader_id,
            append.vote.leader_id,
        );
        if theirs.term >= own.term && theirs.term > committed.leader_id.term {
            let entries = append.entries.iter().map(|entry| entry.log_id);
            let mut positions = entries
                .chain(append.prev_log_id)
                .chain(append.leader_commit);
            return Ok(positions.any(|position| contradict(committed, position)));
        }
        // A replica that has heard its own leader belongs to the history that goes on.
        if !matches!(self.status().lag, Lag::Unknown | Lag::NoLeader) {
            return Ok(false);
        }
        if theirs.term == own.term {
            return Ok(theirs.voted_for != own.voted_for);
        }
        // A former leader may have entries that were replaced since, so only what it has committed counts.
        let is_contradicted = append
            .leader_commit
            .is_some_and(|position| contradict(committed, position));
        Ok(is_contradicted
            || self
                .leads_without(NodeId(theirs.voted_for), committed)
                .await
                == Some(true))
    }

    /// Whether a majority confirms this leader now, although its term or its log ends before a committed entry. `None`: it is
    /// not confirmed, as is usual for a former leader.
    async fn leads_without(&self, leader: NodeId, committed: LogId) -> Option<bool> {
        let within = self.timing.heartbeat / 2;
        let index: u64 = self
            .link
            .call_member(leader, &Request::ReadIndex, within)
            .await
            .ok()?;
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
