//! How this front end calls the others of the cluster, and sends them messages for their connections.
//!
//! A call may be lost, come twice, or arrive after a later one. So every request can be repeated, and messages
//! travel in numbered batches. `cluster` handles the calls that arrive.
//!
//! - `wire` defines the requests and responses, and `golden` tests that their bytes do not change.
//! - `peer_stream` sends one tenant's messages to one node, and `received` recognizes batches that arrive twice.
//! - `parts` splits large payloads and reassembles them.
//! - `nodes` lets the inbox check other nodes' leases, close their connections, and fence sessions that have ended.
//! - `forward` carries the bytes of a device whose tenant another node serves.

pub(crate) mod forward;
#[cfg(test)]
mod golden;
mod nodes;
mod parts;
mod peer_stream;
mod received;
mod wire;

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use tessera_dist::{Dist, NodeSession};
use tessera_shard::Transport;
use tessera_tenancy::{NodeId, TenantId};

pub(crate) use nodes::cluster_nodes;
pub(crate) use peer_stream::{BatchSender, PeerStream, PeerStreamError};
pub(crate) use received::{BatchState, ReceivedStreams};
pub(crate) use wire::{
    Batch, Clocks, Copies, Item, Request, Response, TenantDemand, WireMessage, WireOrigin,
    client_id, subscription_ids,
};

/// How long a call may take before it is made again.
const CALL_TIMEOUT: Duration = Duration::from_secs(2);
/// Pause before a front end that has not caught up is asked again.
const CATCH_UP_PAUSE: Duration = Duration::from_millis(50);

/// Calls to other front ends.
#[derive(Debug, Clone)]
pub(crate) struct Peers {
    transport: Arc<dyn Transport>,
}

impl Peers {
    pub(crate) fn new(transport: Arc<dyn Transport>) -> Self {
        Self { transport }
    }

    /// Sends a request to another front end. Returns `None` if no response came in time, or it could not be decoded.
    pub(crate) async fn call(&self, to: NodeId, request: &Request) -> Option<Response> {
        let lane = request.lane();
        let request = postcard::to_stdvec(request).ok()?;
        let response = self.transport.call_frontend(to, lane, request.into());
        let response = tokio::time::timeout(CALL_TIMEOUT, response).await;
        postcard::from_bytes(&response.ok()?.ok()?).ok()
    }

    /// Returns once each other front end that this node knows of has answered [`Request::CatchUp`], or its node session
    /// has ended.
    pub(crate) async fn catch_up(&self, dist: &Dist, tenant: TenantId) {
        let own = dist.node_session(tenant);
        let others = dist.live_sessions(tenant).into_iter();
        let asked = others
            .filter(|session| *session != own)
            .map(|session| self.catch_up_one(dist, tenant, session));
        join_all(asked).await;
    }

    async fn catch_up_one(&self, dist: &Dist, tenant: TenantId, session: NodeSession) {
        let request = Request::CatchUp {
            tenant: tenant.into(),
        };
        while dist.is_live(tenant, session) {
            if let Some(Response::Done) = self.call(session.node, &request).await {
                return;
            }
            tokio::time::sleep(CATCH_UP_PAUSE).await;
        }
    }
}
