//! Handles the requests of other nodes.

mod remote;

use std::sync::Arc;

use bytes::Bytes;
use openraft::error::RaftError;
use openraft::raft::{VoteRequest, VoteResponse};
use serde::Serialize;

use crate::log::raft_formats::{AppendPositions, WireTransferResponse, WireVote, WireVoteResponse};
use crate::log::raft_types::Types;
use crate::raft::{Inner, RunToCompletion};
use crate::range::ShardId;
use crate::running::open_store::OpenStore;
use crate::runtime::walks::Walks;
use crate::wire::{BatchTiming, Refusal, Request, answer};

pub(crate) async fn serve(
    store: Arc<OpenStore>,
    walks: &Walks,
    shard: ShardId,
    request: Request,
) -> Result<Bytes, Refusal> {
    match request {
        // Both go on if the caller gives up. Half of the work would leave a file open that nobody can use.
        Request::CreateReplica(record, since) => {
            let creating =
                RunToCompletion::new(async move { store.create_replica(record, since).await });
            creating.await.map(|()| answer(&()))
        }
        Request::RemoveReplica(since) => {
            let removing =
                RunToCompletion::new(async move { store.remove_replica(shard, since).await });
            removing.await.map(|()| answer(&()))
        }
        Request::Remote(request) => remote::serve(&store, walks, shard, request).await,
        Request::Append(_)
        | Request::Vote(_)
        | Request::PreVote(_)
        | Request::TransferLeader(_)
        | Request::Forward(_)
        | Request::ReadIndex
        | Request::ReplicatedIndex
        | Request::Compare(_)
        | Request::Snapshot(_) => serve_replica(&store, shard, request).await,
    }
}

async fn serve_replica(
    store: &OpenStore,
    shard: ShardId,
    request: Request,
) -> Result<Bytes, Refusal> {
    let replica = store.replicas().get(shard);
    let replica = replica.ok_or(Refusal::UnknownShard)?;
    let raft = &replica.raft;
    if let Request::Vote(vote) | Request::PreVote(vote) = &request
        && !replica.link.can_elect(vote.last_log_id)
    {
        return Err(Refusal::Unavailable);
    }
    match request {
        Request::Append(append) => {
            replica.check_history(&append).await?;
            replica.note_append(&append);
            let is_beginning = append.prev_log_id.is_none() && !append.entries.is_empty();
            if is_beginning && replica.state.group.needs_snapshot() {
                return Err(Refusal::Unavailable);
            }
            let positions = AppendPositions::of(&append);
            let call = |raft: Inner| async move { raft.append_entries(append).await };
            raft_answer(
                raft.call(call)
                    .await
                    .map(|result| positions.response(result)),
            )
        }
        Request::Vote(vote) => {
            let call = |raft| handle_vote(raft, vote);
            raft_answer(raft.call(call).await.map(WireVoteResponse::from))
        }
        Request::PreVote(vote) => {
            let call = |raft: Inner| async move { raft.pre_vote(vote).await };
            raft_answer(raft.call(call).await.map(WireVoteResponse::from))
        }
        Request::TransferLeader(transfer) => {
            let call = |raft: Inner| async move { raft.handle_transfer_leader(transfer).await };
            raft_answer(raft.call(call).await.map(WireTransferResponse::from))
        }
        Request::Forward(batches) => {
            Ok(answer(&replica.forward(batches, BatchTiming::AtOnce).await))
        }
        Request::ReadIndex => {
            let index = replica.read_index().await.ok_or(Refusal::Unavailable)?;
            // The caller now waits until its replica has applied this index.
            replica.state.group.followers.hurry(index);
            Ok(answer(&index))
        }
        Request::ReplicatedIndex => Ok(answer(&replica.replicated_index())),
        Request::Compare(request) => Ok(answer(&replica.answer_comparison(request).await)),
        Request::Snapshot(part) => {
            Box::pin(replica.check_rival(part.vote)).await?;
            let received = replica.receiver.receive(raft, part).await;
            received.map(|vote| answer(&WireVote::from(vote)))
        }
        // Handled above.
        Request::CreateReplica(..) | Request::RemoveReplica(_) | Request::Remote(_) => {
            Err(Refusal::Malformed)
        }
    }
}

/// An election that a leader has asked for does not wait for the end of a lease. That is safe, because no read relies on one.
async fn handle_vote(
    raft: Inner,
    mut request: VoteRequest<Types>,
) -> Result<VoteResponse<Types>, RaftError<Types>> {
    if let Some(leader) = &mut request.leadership_transfer_from {
        *leader = raft.with_raft_state(|state| *state.vote_ref()).await?;
    }
    raft.vote(request).await
}

/// An error means that Raft has stopped.
fn raft_answer<T: Serialize, E>(answered: Result<T, E>) -> Result<Bytes, Refusal> {
    answered
        .map(|answered| answer(&answered))
        .map_err(|_ended| Refusal::Unavailable)
}
