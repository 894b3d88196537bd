//! How this front end calls the others of the cluster, and sends them messages for their connections.
//!
//! A call may be lost, come twice, or arrive after a later one. So every request can be repeated, and messages
//! travel in numbered batches. `cluster` handles the calls that arrive.
//!
//! - `wire` defines the requests and responses, and `golden` tests that their bytes do not change.
//! - `peer_stream` sends one tenant's messages to one node, and `received` recognizes batches that arrive twice.
//! - `backlog` chooses the messages of each batch, and `one_way` the batches that need no response.
//! - `held` lets publishers wait for full queues on the other node.
//! - `parts` splits large payloads and reassembles them.
//! - `shared_rounds` lets concurrent callers share their requests.
//! - `nodes` lets the inbox check other nodes' leases, close their connections, and fence sessions that have ended.

mod backlog;
#[cfg(test)]
mod golden;
mod held;
mod nodes;
mod one_way;
mod parts;
mod peer_stream;
mod received;
mod shared_rounds;
mod wire;

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use tessera_config::LastChange;
use tessera_dist::{Dist, NodeSession};
use tessera_shard::{GoneReports, ReadError, Transport};
use tessera_tenancy::{NodeId, TenantId};

pub(crate) use backlog::Publisher;
pub(crate) use held::Arrival;
pub(crate) use nodes::cluster_nodes;
pub(crate) use one_way::OneWayWindow;
pub(crate) use peer_stream::{BatchSender, PeerStream, PeerStreamError};
pub(crate) use received::{
    BatchKind, BatchState, LastBatch, ReceivedStreams, forget_ended_senders,
};
use shared_rounds::SharedRounds;
pub(crate) use wire::{
    Batch, Clocks, Copies, Item, ItemId, NodeFigures, Request, Response, TenantDemand, WireMessage,
    WireOrigin, WireOwner, client_id, subscription_ids,
};

/// How long a call may take before it is made again.
pub(crate) const CALL_TIMEOUT: Duration = Duration::from_secs(2);
/// Pause before a front end that has not caught up is asked again.
const CATCH_UP_PAUSE: Duration = Duration::from_millis(50);

/// The rounds of requests that SUBACKs, UNSUBACKs (`cluster::catch_up`) and denials wait for.
#[derive(Debug, Default)]
pub(crate) struct CatchUpRounds {
    pub(crate) for_suback: SharedRounds<Result<(), ReadError>>,
    pub(crate) for_unsuback: SharedRounds<()>,
    /// Those in which this node asks all others, also for their subscribers.
    pub(crate) to_all_nodes: SharedRounds<()>,
    /// Those that ask for the tenant's last changes (`config_lag`).
    pub(crate) for_config: SharedRounds<Arc<[LastChange]>>,
}

/// Calls to other front ends.
#[derive(Debug, Clone)]
pub(crate) struct Peers {
    transport: Arc<dyn Transport>,
}

impl Peers {
    pub(crate) fn new(transport: Arc<dyn Transport>) -> Self {
        Self { transport }
    }

    /// The nodes whose process seems to end from now on. `None`: the transport cannot tell.
    pub(crate) fn gone_reports(&self) -> Option<GoneReports> {
        Some(self.transport.gone_nodes()?.reports())
    }

    /// Sends a request to another front end. Returns `None` if no response came in time, or it could not be decoded.
    pub(crate) async fn call(&self, to: NodeId, request: &Request) -> Option<Response> {
        let lane = request.lane();
        let request = postcard::to_vec(request).ok()?;
        let response = self.transport.call_frontend(to, lane, request.into());
        let response = tokio::time::timeout(CALL_TIMEOUT, response).await;
        postcard::from_bytes(&response.ok()?.ok()?).ok()
    }

    /// Sends a request that gets no response. `false`: it was not sent.
    fn send_one_way(&self, to: NodeId, request: &Request) -> bool {
        postcard::to_vec(request).is_ok_and(|bytes| self.transport.send_one_way(to, bytes.into()))
    }

    /// Sends a request, and returns whether the response is [`Response::Done`].
    pub(crate) async fn is_done(&self, to: NodeId, request: &Request) -> bool {
        matches!(self.call(to, request).await, Some(Response::Done))
    }

    /// Sends a request once to each other front end that may serve the tenant, and returns their responses. `None`: this node
    /// does not know them now.
    pub(crate) async fn call_others(
        &self,
        dist: &Dist,
        tenant: TenantId,
        request: &Request,
    ) -> Option<Vec<(NodeId, Option<Response>)>> {
        let nodes = dist
            .live_sessions(tenant)?
            .into_iter()
            .map(|session| session.node);
        let others = nodes.filter(|node| *node != dist.node());
        let call = async |node: NodeId| (node, self.call(node, request).await);
        Some(join_all(others.map(call)).await)
    }

    /// Returns once the other front ends among these node sessions have caught up, or their sessions have ended. With a log index,
    /// they need not ask the leader for one.
    pub(crate) async fn ask_to_catch_up(
        &self,
        dist: &Dist,
        tenant: TenantId,
        sessions: Vec<NodeSession>,
        index: Option<u64>,
    ) {
        let request = match index {
            Some(index) => Request::CatchUpTo {
                tenant: tenant.into(),
                index,
            },
            None => Request::CatchUp {
                tenant: tenant.into(),
            },
        };
        let ask = async |session: NodeSession| {
            while dist.is_live(tenant, session) && !self.is_done(session.node, &request).await {
                tokio::time::sleep(CATCH_UP_PAUSE).await;
            }
        };
        let own = dist.node_session(tenant);
        let others = sessions.into_iter().filter(|session| *session != own);
        join_all(others.map(ask)).await;
    }

    /// The last changes of the tenant's configuration that the other front ends have. It waits for each until its session ends.
    pub(crate) async fn last_changes(&self, dist: &Dist, tenant: TenantId) -> Arc<[LastChange]> {
        let sessions = loop {
            match dist.live_sessions(tenant) {
                Some(sessions) => break sessions,
                None => tokio::time::sleep(CATCH_UP_PAUSE).await,
            }
        };
        let request = Request::LastChange {
            tenant: tenant.into(),
        };
        let ask = async |session: NodeSession| {
            while dist.is_live(tenant, session) {
                if let Some(Response::LastChange(last)) = self.call(session.node, &request).await {
                    return last;
                }
                tokio::time::sleep(CATCH_UP_PAUSE).await;
            }
            None
        };
        let others = sessions
            .into_iter()
            .filter(|other| other.node != dist.node());
        let changes = join_all(others.map(ask)).await;
        changes.into_iter().flatten().collect()
    }
}
