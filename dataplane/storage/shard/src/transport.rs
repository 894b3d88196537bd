//! How nodes reach each other: the engine sends a request in bytes and gets an answer in bytes.
//!
//! A transport (for example gRPC, or channels in one process) does not need to understand the
//! bytes.

pub(crate) mod gone;

use std::fmt;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use tessera_tenancy::NodeId;

use self::gone::GoneNodes;

/// Largest request or answer in bytes: a batch with the largest command, and some reserve.
pub const MESSAGE_BYTES_MAX: usize = 32 * 1024 * 1024;

/// What a request to another node is for. Requests of one lane may wait for each other. Those of
/// different lanes should not, so that a heartbeat never waits until a snapshot has been sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Lane {
    /// Short requests that must arrive quickly: heartbeats, votes, leases.
    Urgent,
    /// Log entries.
    Log,
    /// Messages for the devices of the other node.
    Messages,
    /// Parts of snapshots.
    Bulk,
}

/// Carries requests to other nodes.
///
/// Requests may be lost, delayed, repeated or reordered: the engine handles that. A request must
/// not be changed, and must not reach another node than `to`. The engine sets its own timeouts, and
/// drops a call that it no longer needs.
pub trait Transport: fmt::Debug + Send + Sync + 'static {
    /// Sends `request` to the node `to`, which passes it to
    /// [`Engine::handle_request`](crate::Engine::handle_request). Returns the answer.
    fn call(
        &self,
        to: NodeId,
        lane: Lane,
        request: Bytes,
    ) -> BoxFuture<'static, Result<Bytes, TransportError>>;

    /// Brings `request` to the front end of the node `to`, and its answer back. The engine does not
    /// use it. Default: nodes have no front ends.
    fn call_frontend(
        &self,
        to: NodeId,
        _lane: Lane,
        _request: Bytes,
    ) -> BoxFuture<'static, Result<Bytes, TransportError>> {
        Box::pin(std::future::ready(Err(TransportError::Unreachable { to })))
    }

    /// The same on [`Lane::Messages`] without an answer, so the caller does not learn whether the request has arrived.
    /// `false`: that is not possible now, and nothing was sent.
    fn send_one_way(&self, _to: NodeId, _request: Bytes) -> bool {
        false
    }

    /// Where it reports the nodes whose process seems to have ended. Default: it cannot tell.
    fn gone_nodes(&self) -> Option<GoneNodes> {
        None
    }
}

/// Why a call was not answered. In both cases the request may have arrived.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TransportError {
    /// The node cannot be reached.
    #[error("node {to} cannot be reached")]
    Unreachable {
        /// The node.
        to: NodeId,
    },
    /// The node did not answer in time.
    #[error("node {to} did not answer in time")]
    Timeout {
        /// The node.
        to: NodeId,
    },
}
