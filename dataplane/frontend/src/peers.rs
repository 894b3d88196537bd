//! How this front end calls the others of the cluster, and sends them messages for their connections.
//!
//! A call may be lost, come twice, or arrive after a later one. So every request can be repeated, and messages
//! travel in numbered batches. `cluster` answers the calls.

pub(crate) mod forward;
#[cfg(test)]
mod golden;
mod link;
mod nodes;
mod parts;
mod received;
mod wire;

use std::sync::Arc;
use std::time::Duration;

use tessera_shard::Transport;
use tessera_tenancy::NodeId;

pub(crate) use link::{LinkError, LinkSender, PeerStream};
pub(crate) use nodes::cluster_nodes;
pub(crate) use received::{BatchState, ReceivedStreams};
pub(crate) use wire::{
    Batch, Clocks, Copies, Item, Request, Response, TenantDemand, WireMessage, WireOrigin,
    client_id, subscription_ids,
};

/// How long a call may take before it is made again.
const CALL_TIMEOUT: Duration = Duration::from_secs(2);

/// Calls to other front ends.
#[derive(Debug, Clone)]
pub(crate) struct Peers {
    transport: Arc<dyn Transport>,
}

impl Peers {
    pub(crate) fn new(transport: Arc<dyn Transport>) -> Self {
        Self { transport }
    }

    /// `None`: no answer came in time, or it could not be decoded.
    pub(crate) async fn call(&self, to: NodeId, request: &Request) -> Option<Response> {
        let lane = request.lane();
        let request = postcard::to_stdvec(request).ok()?;
        let answer = self.transport.call_frontend(to, lane, request.into());
        let answer = tokio::time::timeout(CALL_TIMEOUT, answer).await;
        postcard::from_bytes(&answer.ok()?.ok()?).ok()
    }
}
