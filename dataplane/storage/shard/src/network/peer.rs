//! Sends Raft's requests to the replicas on other nodes.

mod replication;
mod schedule;

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use futures_util::stream::{BoxStream, Stream};
use openraft::alias::SnapshotOf;
use openraft::error::{
    NetworkError, RPCError, ReplicationClosed, StreamingError, Timeout, Unreachable,
};
use openraft::network::{Backoff, RPCOption, stream_append_sequential};
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::{OptionalSend, RPCTypes, RaftNetworkFactory, RaftNetworkV2, impls::EmptyNode};
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use tessera_outage::Pauses;
use tessera_tenancy::NodeId;
use tokio::time::{Instant, sleep_until};

use self::replication::{Response, replicate};
use crate::log::raft_formats::{AppendPositions, WireTransferResponse, WireVoteResponse};
use crate::log::raft_types::{LogId, Types, Vote};
use crate::network::link::{CallError, GroupLink};
use crate::network::snapshot::{SendError, Sender};
use crate::state::SnapshotData;
use crate::transport::TransportError;
use crate::wire::{Refusal, Request};

impl RaftNetworkFactory<Types> for GroupLink {
    type Network = Peer;

    async fn new_client(&mut self, target: u64, _node: &EmptyNode) -> Peer {
        Peer {
            target: NodeId(target),
            group: self.clone(),
            sender: None,
            failed_at: Arc::default(),
            is_for_heartbeats: false,
            acknowledged: None,
        }
    }

    async fn new_heartbeat_client(&mut self, target: u64, node: &EmptyNode) -> Peer {
        Peer {
            is_for_heartbeats: true,
            ..self.new_client(target, node).await
        }
    }
}

/// A replica on another node.
#[derive(Debug)]
pub(crate) struct Peer {
    target: NodeId,
    group: GroupLink,
    /// Has the permits for the next snapshot.
    sender: Option<Sender>,
    /// When the last call failed. `None`: the last one was answered.
    failed_at: Arc<Mutex<Option<Instant>>>,
    /// Raft sends only heartbeats through it, one at a time.
    is_for_heartbeats: bool,
    /// The last entry that the replica has said it has.
    acknowledged: Option<LogId>,
}

impl Peer {
    /// Raft suggests less than a heartbeat, but it also takes later answers. With its limit, a slow link would be a cut.
    fn answer_max(&self) -> Duration {
        self.group.node_link.timing.answer_max()
    }

    async fn call<T: DeserializeOwned>(
        &self,
        action: RPCTypes,
        request: Request,
        within: Duration,
    ) -> Result<T, RPCError<Types>> {
        // The time is for the whole call, also if the other node has to create its replica first.
        let to = self.target;
        let calling = self.group.call(to, &request, within);
        let called = tokio::time::timeout(within, calling).await;
        let called = called.unwrap_or_else(|_late| Err(TransportError::Timeout { to }.into()));
        *self.failed_at.lock() = called.is_err().then(Instant::now);
        called.map_err(|error| match error {
            CallError::Transport(TransportError::Timeout { .. }) => RPCError::Timeout(Timeout {
                action,
                id: self.group.node_link.node.0,
                target: self.target.0,
                timeout: within,
            }),
            CallError::Refused(Refusal::Malformed) => RPCError::Network(NetworkError::new(&error)),
            CallError::Transport(TransportError::Unreachable { .. }) | CallError::Refused(_) => {
                RPCError::Unreachable(Unreachable::new(&error))
            }
        })
    }
}

impl Peer {
    /// Raft calls this twice for each snapshot. The first call waits for the permits, and drops the snapshot meanwhile,
    /// because it keeps pages of the state file in use. Then it reports a timeout, after which Raft calls again at once, with
    /// the newest snapshot.
    async fn send_snapshot(
        &mut self,
        vote: Vote,
        snapshot: SnapshotOf<Types, SnapshotData>,
    ) -> Result<Vote, StreamingError<Types>> {
        let failed = |error: SendError| StreamingError::Unreachable(Unreachable::new(&error));
        if let Some(sender) = self.sender.take() {
            return sender.send(snapshot).await.map_err(failed);
        }
        drop(snapshot);
        let sender = Sender::with_permits(self.group.clone(), self.target, vote).await;
        self.sender = Some(sender.map_err(failed)?);
        Err(StreamingError::Timeout(Timeout {
            action: RPCTypes::InstallSnapshot,
            id: self.group.node_link.node.0,
            target: self.target.0,
            timeout: Duration::ZERO,
        }))
    }

    /// For each linearizable read, Raft sends a heartbeat to all members, although only the voters confirm the leader. All nodes
    /// renew their leases with such reads, so these heartbeats would grow with the square of the nodes. Raft sends none to a
    /// member while it waits for the last one's response, so a learner's response is delayed.
    async fn delay_next_heartbeat(&self, sent_at: Instant) {
        if self.is_for_heartbeats && self.group.group.is_learner(self.target) {
            sleep_until(sent_at + self.group.node_link.timing.heartbeat / 2).await;
        }
    }

    fn warn_if_forgotten(&mut self, result: &AppendResult<Types>) {
        match result {
            Ok(last) => self.acknowledged = self.acknowledged.max(*last),
            Err(AppendError::Conflict { log_id, .. }) if Some(*log_id) <= self.acknowledged => {
                self.acknowledged = None;
                let (node, range) = (self.target, self.group.group.shard());
                tracing::warn!(%node, %range, "a member has lost entries that it had acknowledged: its disk is damaged or was restored. It gets them again");
            }
            Err(_) => {}
        }
    }

    fn check_candidate(&self, request: &VoteRequest<Types>) -> Result<(), RPCError<Types>> {
        if self.group.can_elect(request.last_log_id) {
            return Ok(());
        }
        let to = self.target;
        let unasked = Unreachable::new(&TransportError::Unreachable { to });
        Err(RPCError::Unreachable(unasked))
    }
}

impl RaftNetworkV2<Types> for Peer {
    type SnapshotData = SnapshotData;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _option: RPCOption,
    ) -> Result<AppendResult<Types>, RPCError<Types>> {
        // The answer to entries waits for a disk, and that to a heartbeat does not.
        let within = if request.entries.is_empty() {
            self.answer_max()
        } else {
            self.group.node_link.timing.disk_answer_max()
        };
        let positions = AppendPositions::of(&request);
        let (request, sent_at) = (Request::Append(request), Instant::now());
        let response = self.call(RPCTypes::AppendEntries, request, within).await?;
        self.delay_next_heartbeat(sent_at).await;
        let malformed = || NetworkError::new(&CallError::Refused(Refusal::Malformed)).into();
        let result = positions
            .result(response)
            .inspect(|result| self.warn_if_forgotten(result));
        result.ok_or_else(malformed)
    }

    fn stream_append<'s, S>(
        &'s mut self,
        requests: S,
        option: RPCOption,
    ) -> BoxFuture<'s, Result<BoxStream<'s, Response>, RPCError<Types>>>
    where
        S: Stream<Item = AppendEntriesRequest<Types>> + OptionalSend + Unpin + 'static,
    {
        if self.is_for_heartbeats {
            return stream_append_sequential::<Types, _, _>(self, requests, option);
        }
        let responses = replicate(self, Box::pin(requests), option);
        Box::pin(std::future::ready(Ok(responses)))
    }

    /// Each pause counts from the failure. Raft begins it only when it has something to send, which may be long after the node
    /// has returned.
    fn backoff(&self) -> Option<Backoff> {
        let (timing, failed_at) = (self.group.node_link.timing, Arc::clone(&self.failed_at));
        let mut pauses = Pauses::new(timing.heartbeat / 2, timing.election_min);
        Some(Backoff::new(std::iter::repeat_with(move || {
            let passed = failed_at.lock().map_or(Duration::ZERO, |at| at.elapsed());
            pauses.next_pause().saturating_sub(passed)
        })))
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        _option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        self.check_candidate(&request)?;
        let request = Request::Vote(request);
        let response = self.call(RPCTypes::Vote, request, self.answer_max()).await;
        response.map(WireVoteResponse::into)
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<Types>,
        _option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        self.check_candidate(&request)?;
        let request = Request::PreVote(request);
        let response = self.call(RPCTypes::Vote, request, self.answer_max()).await;
        response.map(WireVoteResponse::into)
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Types>,
        _option: RPCOption,
    ) -> Result<TransferLeaderResponse<Types>, RPCError<Types>> {
        if let Some(last) = request.last_log_id() {
            // The next leader waits for the whole log.
            self.group.group.followers.hurry(last.index);
        }
        let request = Request::TransferLeader(request);
        let response = self
            .call(RPCTypes::TransferLeader, request, self.answer_max())
            .await;
        response.map(WireTransferResponse::into)
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: SnapshotOf<Types, SnapshotData>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        // The option's time limit is not used: a transfer takes as long as it makes progress.
        tokio::select! {
            biased;
            closed = cancel => Err(closed.into()),
            sent = self.send_snapshot(vote, snapshot) => sent.map(SnapshotResponse::new),
        }
    }
}
