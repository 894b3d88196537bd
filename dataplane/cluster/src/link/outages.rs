//! Logs once that another node cannot be reached, with the cause, and once that it can be reached again.

use std::collections::HashMap;
use std::time::Duration;

use parking_lot::Mutex;
use tessera_outage::Outage;
use tessera_tenancy::NodeId;

use crate::pump::ConnectionError;

/// Nodes that start together do not open their ports at the same moment.
const TOLERATED: Duration = Duration::from_secs(1);

/// The members to which connections have failed lately.
#[derive(Debug, Default)]
pub(super) struct PeerOutages(Mutex<HashMap<NodeId, Peer>>);

#[derive(Debug)]
struct Peer {
    outage: Outage,
    /// Whether the last attempt to connect has succeeded.
    is_connected: bool,
}

impl PeerOutages {
    /// A connection to this node could not be opened.
    pub(super) fn note_failure(&self, node: NodeId, address: &str, error: &ConnectionError) {
        let mut peers = self.0.lock();
        let peer = peers.entry(node).or_insert_with(|| Peer {
            outage: Outage::after(TOLERATED),
            is_connected: false,
        });
        peer.is_connected = false;
        if peer.outage.note_failure() {
            tracing::warn!(%node, %address, %error, "a member of the cluster cannot be reached");
        }
    }

    /// A connection to this node is open.
    pub(super) fn note_connected(&self, node: NodeId) {
        if let Some(peer) = self.0.lock().get_mut(&node) {
            peer.is_connected = true;
        }
    }

    /// Ends the outages that are over. A timer calls this, because no further connection may be opened for days.
    pub(super) fn handle_timeout(&self) {
        self.0.lock().retain(|node, peer| {
            if peer.is_connected
                && let Some(lasted) = peer.outage.note_success()
            {
                tracing::warn!(%node, ?lasted, "a member of the cluster can be reached again");
            }
            peer.outage.is_failing()
        });
    }

    /// The node is no member any more.
    pub(super) fn forget(&self, node: NodeId) {
        self.0.lock().remove(&node);
    }
}
