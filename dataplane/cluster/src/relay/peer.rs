//! The path to one other node, shared between the tasks that call it.

use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use tessera_shard::{Lane, TransportError};
use tessera_tenancy::NodeId;
use tokio::sync::Notify;

use super::selector::{Path, PathSelector};

#[derive(Debug)]
pub(super) struct Peer {
    node: NodeId,
    pub(super) selector: Mutex<PathSelector>,
    /// Notified when the open calls must be sent again.
    pub(super) switched: Arc<Notify>,
    /// Notified at each tick while the direct path is cut.
    pub(super) cut: Notify,
    /// What the log has said last.
    logged: Mutex<Status>,
}

#[derive(Debug, Clone, Copy, Default)]
struct Status {
    path: Path,
    is_one_way: bool,
}

/// A call that waits for its response, for as long as this value exists.
#[derive(Debug)]
pub(super) struct OpenCall(Arc<Peer>);

impl Peer {
    pub(super) fn new(node: NodeId) -> Self {
        Self {
            node,
            selector: Mutex::default(),
            switched: Arc::default(),
            cut: Notify::new(),
            logged: Mutex::default(),
        }
    }

    /// Returns the path that the call has to take.
    pub(super) fn begin_call(self: Arc<Self>) -> (OpenCall, Path) {
        let path = {
            let mut selector = self.selector.lock();
            selector.handle_call_begun();
            selector.path()
        };
        (OpenCall(self), path)
    }

    /// Returns the paths to ping.
    pub(super) fn handle_tick(&self, neighbours: &[NodeId]) -> Vec<Path> {
        let mut selector = self.selector.lock();
        let (effects, is_cut) = (selector.handle_tick(neighbours), selector.is_cut());
        let status = Status {
            path: selector.path(),
            is_one_way: selector.is_one_way(),
        };
        drop(selector);
        if effects.must_repeat_calls {
            self.switched.notify_waiters();
        }
        if is_cut {
            self.cut.notify_waiters();
        }
        self.log(status);
        effects.pings
    }

    fn log(&self, status: Status) {
        let (node, former) = (
            self.node,
            std::mem::replace(&mut *self.logged.lock(), status),
        );
        match (former.path, status.path) {
            (Path::Direct, Path::Through(relay)) => tracing::warn!(%node, %relay,
                "a member cannot be reached directly, so another one relays the calls: check the network between the two"),
            (Path::Through(_), Path::Direct) => {
                tracing::info!(%node, "the calls to a member are not relayed any more");
            }
            (Path::Direct, Path::Direct) | (Path::Through(_), Path::Through(_)) => {}
        }
        match (former.is_one_way, status.is_one_way) {
            (false, true) => tracing::warn!(%node,
                "a member calls this node, but cannot be called, so it is refused: check its firewall and its --cluster-advertise"),
            (true, false) => {
                tracing::info!(%node, "a member can be called again, and is not refused any more");
            }
            (false, false) | (true, true) => {}
        }
    }
}

impl OpenCall {
    pub(super) fn peer(&self) -> &Peer {
        &self.0
    }

    /// Ends the call, which went on this path and lane.
    pub(super) fn end(self, path: Path, lane: Lane, outcome: &Result<Bytes, TransportError>) {
        let mut selector = self.0.selector.lock();
        match outcome {
            Ok(_response) => selector.handle_response(path, lane),
            Err(TransportError::Unreachable { .. }) => selector.handle_failure(path, lane),
            // The peer may only be busy.
            Err(TransportError::Timeout { .. }) => {}
        }
    }
}

impl Drop for OpenCall {
    fn drop(&mut self) {
        self.0.selector.lock().handle_call_ended();
    }
}
