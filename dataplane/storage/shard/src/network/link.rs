//! How a node sends requests to other nodes.

use std::fmt;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use serde::de::DeserializeOwned;
use tessera_tenancy::{ClusterId, NodeId};
use tokio::sync::Semaphore;

use crate::log::GroupLog;
use crate::log::raft_types::LogId;
use crate::options::RaftTiming;
use crate::range::{RangeRecord, ShardId, StoreKind};
use crate::runtime::workers::Workers;
use crate::state::Group;
use crate::transport::{Transport, TransportError};
use crate::wire::{Envelope, Refusal, RemoteRequest, Request, read_answer};

/// Sends requests to all other nodes.
#[derive(Debug)]
pub(crate) struct NodeLink {
    pub(crate) cluster: ClusterId,
    pub(crate) node: NodeId,
    pub(crate) transport: Option<Arc<dyn Transport>>,
    pub(crate) workers: Workers,
    pub(crate) timing: RaftTiming,
    /// The number of the next snapshot transfer.
    pub(crate) transfers: AtomicU64,
    /// Bounds the snapshots that this node sends at once.
    pub(crate) send_permits: Arc<Semaphore>,
    /// Bounds those that it receives.
    pub(crate) receive_permits: Arc<Semaphore>,
    /// Handles the requests that this node sends to itself.
    pub(crate) loopback: OnceLock<Box<dyn Loopback>>,
}

/// The engine of this node, as the receiver of a request.
pub(crate) trait Loopback: fmt::Debug + Send + Sync {
    fn call(&self, request: Bytes) -> BoxFuture<'static, Bytes>;
}

/// Why a request to another node failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum CallError {
    #[error(transparent)]
    Transport(#[from] TransportError),
    #[error("the node refused the request: {0:?}")]
    Refused(Refusal),
}

impl NodeLink {
    pub(crate) async fn call<T: DeserializeOwned>(
        &self,
        to: NodeId,
        envelope: &Envelope,
        request: &Request,
        within: Duration,
    ) -> Result<T, CallError> {
        let Some(transport) = &self.transport else {
            return Err(TransportError::Unreachable { to }.into());
        };
        let lane = request.lane();
        let request = request.encode(envelope);
        let request = request.ok_or(CallError::Refused(Refusal::Malformed))?;
        let called = async {
            match self.loopback.get().filter(|_| to == self.node) {
                Some(loopback) => Ok(loopback.call(request).await),
                None => transport.call(to, lane, request).await,
            }
        };
        let answered = tokio::time::timeout(within, called).await;
        let answer = answered.map_err(|_elapsed| TransportError::Timeout { to })??;
        read_answer(&answer).map_err(CallError::Refused)
    }

    /// Sends a request for which this node needs no replica of the shard.
    pub(crate) async fn call_remote<T: DeserializeOwned>(
        &self,
        to: NodeId,
        (kind, shard): (StoreKind, ShardId),
        request: RemoteRequest,
        within: Duration,
    ) -> Result<T, CallError> {
        let envelope = Envelope {
            cluster: self.cluster,
            kind,
            shard,
            // Batches have their own epoch, and a query fails if its tenant is not in the range.
            epoch: 0,
        };
        self.call(to, &envelope, &Request::Remote(request), within)
            .await
    }
}

/// Sends requests to the other replicas of one group.
#[derive(Debug, Clone)]
pub(crate) struct GroupLink {
    pub(crate) node_link: Arc<NodeLink>,
    pub(crate) kind: StoreKind,
    pub(crate) group: Arc<Group>,
    pub(crate) log: Arc<GroupLog>,
    /// Set if this node was removed from the group and then added again: the change of members that
    /// removed it. Its old vote and log are deleted. Until its new log contains that change, the
    /// node knows only old members, so it must not vote and must not become a candidate.
    pub(crate) removed_at: Option<LogId>,
}

impl GroupLink {
    /// Whether a candidate with this last log entry may get this node's vote. Also used when this
    /// node is the candidate.
    pub(crate) fn can_elect(&self, last: Option<LogId>) -> bool {
        self.removed_at.is_none() || last >= self.removed_at
    }

    /// Sends a request to the replica on `to`, if the node has one.
    pub(crate) async fn call_member<T: DeserializeOwned>(
        &self,
        to: NodeId,
        request: &Request,
        within: Duration,
    ) -> Result<T, CallError> {
        self.node_link
            .call(to, &self.envelope(), request, within)
            .await
    }

    /// Sends a request to the replica on `to`. If the node has none, asks it to create one, then
    /// sends the request again.
    pub(crate) async fn call<T: DeserializeOwned>(
        &self,
        to: NodeId,
        request: &Request,
        within: Duration,
    ) -> Result<T, CallError> {
        let envelope = self.envelope();
        let answered = self.node_link.call(to, &envelope, request, within).await;
        match answered {
            Err(CallError::Refused(Refusal::UnknownShard)) => {
                self.ensure_replica(to, within).await?;
                self.node_link.call(to, &envelope, request, within).await
            }
            Ok(_) | Err(_) => answered,
        }
    }

    /// Asks `to` to create its replica, if it has none. Fails if the node is being shut down.
    pub(crate) async fn ensure_replica(
        &self,
        to: NodeId,
        within: Duration,
    ) -> Result<(), CallError> {
        let create = Request::CreateReplica(self.record(), self.members_since());
        self.node_link
            .call(to, &self.envelope(), &create, within)
            .await
    }

    fn envelope(&self) -> Envelope {
        let extent = self.group.extent();
        Envelope {
            cluster: self.node_link.cluster,
            kind: self.kind,
            shard: extent.shard,
            epoch: extent.epoch,
        }
    }

    /// The log index of the membership that this node has applied.
    fn members_since(&self) -> u64 {
        let (_, members) = self.group.applied();
        members.log_id().as_ref().map_or(0, |id| id.index)
    }

    fn record(&self) -> RangeRecord {
        // The node that creates the replica chooses the stripe.
        self.group.extent().to_record(0)
    }
}
