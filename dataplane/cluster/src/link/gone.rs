//! Finds out that the process of another node has ended: its last connection is closed, and its port refuses a new one.
//!
//! A machine without power, a frozen process and a living proxy refuse nothing, and are left to the timeouts.

use std::collections::HashMap;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tessera_tenancy::NodeId;
use tokio::io::AsyncReadExt as _;
use tokio::time::{Instant, sleep_until, timeout};

use super::Shared;
use super::dial::connect_from;

/// A process that ends closes its sockets one by one, so its port may still accept the first dials.
const DIALS_MAX: usize = 5;
/// The shortest time from one dial to the next.
const DIAL_TIME_MIN: Duration = Duration::from_millis(20);
/// The longest one. A connection that was accepted is kept for so long, because its reset tells when the port is closed.
const DIAL_TIME_MAX: Duration = Duration::from_millis(200);

/// The connections with each other node, in both directions.
#[derive(Debug, Default)]
pub(super) struct OpenConnections(Mutex<HashMap<NodeId, Peer>>);

#[derive(Debug, Default)]
struct Peer {
    open: usize,
    /// How many were ever opened.
    opened: u64,
    /// Where it was last reached. The name of a node that has died may lead elsewhere, or nowhere.
    address: Option<SocketAddr>,
}

impl OpenConnections {
    /// Both ends have agreed on a connection. It has an address if this node has dialed.
    pub(super) fn note_opened(&self, node: NodeId, address: Option<SocketAddr>) {
        let mut peers = self.0.lock();
        let peer = peers.entry(node).or_default();
        peer.open += 1;
        peer.opened += 1;
        peer.address = address.or(peer.address);
    }

    /// The node is no member any more.
    pub(super) fn forget(&self, node: NodeId) {
        self.0.lock().remove(&node);
    }

    /// If that was the last one, returns where to dial, and how many were opened so far.
    fn note_closed(&self, node: NodeId) -> Option<(SocketAddr, u64)> {
        let mut peers = self.0.lock();
        let peer = peers.get_mut(&node)?;
        peer.open = peer.open.saturating_sub(1);
        Some((peer.address.filter(|_| peer.open == 0)?, peer.opened))
    }

    fn opened(&self, node: NodeId) -> Option<u64> {
        self.0.lock().get(&node).map(|peer| peer.opened)
    }
}

impl Shared {
    /// A connection that was [opened](OpenConnections::note_opened) has ended.
    pub(super) fn note_closed(self: &Arc<Self>, node: NodeId) {
        let run = self.lives.get(node).start;
        let Some((address, opened)) = self.connections.note_closed(node) else {
            return;
        };
        if self.gone.has_reported(node, run) {
            return;
        }
        let shared = Arc::clone(self);
        self.spawn(async move {
            for _ in 0..DIALS_MAX {
                let began = Instant::now();
                let dialed = timeout(DIAL_TIME_MAX, is_refused(&shared, address)).await;
                if shared.connections.opened(node) != Some(opened) {
                    return;
                }
                if dialed == Ok(true) {
                    tracing::info!(%node, %address, "a member of the cluster has closed its port");
                    shared.gone.report(node, run);
                    return;
                }
                sleep_until(began + DIAL_TIME_MIN).await;
            }
        });
    }
}

/// If the port accepts, this returns when that connection ends.
async fn is_refused(shared: &Shared, address: SocketAddr) -> bool {
    match connect_from(shared.source(), &address.to_string()).await {
        Ok(mut stream) => {
            drop(stream.read_u8().await);
            false
        }
        Err(error) => error.kind() == io::ErrorKind::ConnectionRefused,
    }
}
