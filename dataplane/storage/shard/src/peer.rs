//! Sends Raft's requests to the replicas on other nodes.

use std::future::Future;
use std::time::Duration;

use openraft::alias::SnapshotOf;
use openraft::error::{
    NetworkError, RPCError, ReplicationClosed, StreamingError, Timeout, Unreachable,
};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::{OptionalSend, RPCTypes, RaftNetworkFactory, RaftNetworkV2, impls::EmptyNode};
use serde::de::DeserializeOwned;
use tessera_tenancy::NodeId;

use crate::link::{CallError, GroupLink};
use crate::raft_types::{Types, Vote};
use crate::snapshot::send_snapshot;
use crate::state::SnapshotData;
use crate::transport::TransportError;
use crate::wire::{Refusal, Request};

impl RaftNetworkFactory<Types> for GroupLink {
    type Network = Peer;

    async fn new_client(&mut self, target: u64, _node: &EmptyNode) -> Peer {
        Peer {
            target: NodeId(target),
            group: self.clone(),
        }
    }
}

/// A replica on another node.
#[derive(Debug)]
pub(crate) struct Peer {
    target: NodeId,
    group: GroupLink,
}

impl Peer {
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
        option: RPCOption,
    ) -> Result<AppendEntriesResponse<Types>, RPCError<Types>> {
        // Raft drops a heartbeat at its hard timeout, without a reason: the soft one is shorter. It
        // does not drop entries, whose answer waits for a disk.
        let within = if request.entries.is_empty() {
            option.soft_ttl()
        } else {
            self.group.node_link.timing.disk_answer_max()
        };
        let request = Request::Append(request);
        self.call(RPCTypes::AppendEntries, request, within).await
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        self.check_candidate(&request)?;
        let request = Request::Vote(request);
        self.call(RPCTypes::Vote, request, option.soft_ttl()).await
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        self.check_candidate(&request)?;
        let request = Request::PreVote(request);
        self.call(RPCTypes::Vote, request, option.soft_ttl()).await
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Types>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<Types>, RPCError<Types>> {
        let request = Request::TransferLeader(request);
        self.call(RPCTypes::TransferLeader, request, option.soft_ttl())
            .await
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: SnapshotOf<Types, SnapshotData>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        let sending = send_snapshot(&self.group, self.target, vote, snapshot);
        tokio::select! {
            biased;
            closed = cancel => Err(closed.into()),
            sent = tokio::time::timeout(option.soft_ttl(), sending) => match sent {
                Ok(Ok(vote)) => Ok(SnapshotResponse::new(vote)),
                Ok(Err(error)) => Err(Unreachable::new(&error).into()),
                Err(late) => Err(Unreachable::new(&late).into()),
            },
        }
    }
}
