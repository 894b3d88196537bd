//! Forwards the connections of devices to nodes that serve their tenants, and takes those of other nodes.
//!
//! ```text
//! length u32, Introduction ──>
//!                          <── TAKEN, or the stream is closed
//!                     MQTT <─> MQTT
//! ```
//!
//! Neither a cut nor a machine that has lost its power closes a stream. So each end watches the other node (`loss`).

#[cfg(test)]
mod golden;
mod loss;

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use std::{fmt, io};

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use serde::{Deserialize, Serialize};
use tessera_login::Peer;
use tessera_shard::Layout;
use tessera_tenancy::{NodeId, TenantId};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use self::loss::{LossDetector, WatchedStream};
use crate::frontend::Frontend;
use crate::metrics::Metrics;
use crate::peers::forward::{Duplex, ForwardedConnection, Forwarder};
use crate::stream::DeviceStream;

/// How long it may take until a node has taken a connection.
const OPEN_MAX: Duration = Duration::from_secs(2);
/// TLS allows 64 KiB of certificates, and each byte takes up to four in JSON.
const INTRODUCTION_BYTES_MAX: u32 = 512 * 1024;
const TAKEN: u8 = 1;
/// A node that leaves ends a connection this often, …
const END_EVERY: Duration = Duration::from_millis(10);
/// … and all within so many of these pauses: a minute.
const END_PAUSES_MAX: u32 = 6_000;

/// What forwarding needs to know of the cluster, and the network that carries its streams.
pub trait ForwardingNetwork: fmt::Debug + Send + Sync + 'static {
    /// The present layout.
    fn layout(&self) -> Arc<Layout>;

    /// Whether this node takes new connections of a tenant itself.
    fn serves(&self, tenant: TenantId) -> bool;

    /// Cancelled when this node leaves and takes no more devices.
    fn draining(&self) -> &CancellationToken;

    /// A number that changes with each start of a member. `None`: the member is unreachable.
    fn process_of(&self, node: NodeId) -> Option<u64>;

    /// Whether this node reaches another one directly, as far as it knows.
    fn is_neighbour(&self, node: NodeId) -> bool;

    /// Ready when a member is alive, but cannot be reached directly.
    fn until_cut(&self, node: NodeId) -> BoxFuture<'_, ()>;

    /// Opens a stream, which the other node gives to [`ConnectionForwarder::take`]. The caller limits the time.
    fn open(&self, node: NodeId) -> BoxFuture<'_, io::Result<Box<dyn Duplex>>>;
}

/// What a node is told about a device. JSON, so that later versions can add fields.
#[derive(Debug, Serialize, Deserialize)]
struct Introduction {
    tenant: TenantId,
    peer: Peer,
}

/// Both ends of forwarded connections: opens streams to other nodes, and takes theirs.
#[derive(Debug)]
pub struct ConnectionForwarder {
    network: Arc<dyn ForwardingNetwork>,
    losses: LossDetector,
    metrics: Arc<Metrics>,
    /// Counts connections, so that the nodes of a tenant take turns.
    turn: AtomicUsize,
}

impl ConnectionForwarder {
    /// Has the front end forward connections from now on.
    pub fn start(network: Arc<dyn ForwardingNetwork>, frontend: &Frontend) -> Arc<Self> {
        let forwarder = Arc::new(Self {
            losses: LossDetector::new(Arc::clone(&network)),
            network,
            metrics: Arc::clone(frontend.metrics()),
            turn: AtomicUsize::new(0),
        });
        frontend.forward_to(Arc::<Self>::clone(&forwarder));
        forwarder
    }

    /// Has the front end serve the connection that the node `from` forwards on a stream. Returns the device's address.
    pub async fn take(
        &self,
        from: NodeId,
        mut stream: impl DeviceStream,
        frontend: &Frontend,
    ) -> io::Result<SocketAddr> {
        let peer = in_time(self.accept(&mut stream)).await?;
        let address = peer.address;
        frontend.serve(
            WatchedStream::new(stream, self.losses.until_lost(from)),
            peer,
        );
        Ok(address)
    }

    async fn accept(&self, stream: &mut impl Duplex) -> io::Result<Peer> {
        let len = stream.read_u32_le().await?.min(INTRODUCTION_BYTES_MAX);
        let mut introduction = vec![0; len as usize];
        stream.read_exact(&mut introduction).await?;
        let Introduction { tenant, mut peer } = serde_json::from_slice(&introduction)?;
        if !self.is_served_here(tenant) {
            return Err(io::Error::other("this node does not serve its tenant"));
        }
        stream.write_u8(TAKEN).await?;
        stream.flush().await?;
        peer.details.get_or_insert_default().is_passed_on = true;
        Ok(peer)
    }

    async fn forward(
        self: Arc<Self>,
        tenant: TenantId,
        peer: Peer,
    ) -> io::Result<ForwardedConnection> {
        let port = peer.address.port();
        let introduction = serde_json::to_vec(&Introduction { tenant, peer })?;
        let layout = self.network.layout();
        let mut nodes = layout.servers(layout.group_of(tenant));
        let turn = self.turn.fetch_add(1, Ordering::Relaxed);
        let first = turn.checked_rem(nodes.len()).unwrap_or(0);
        nodes.rotate_left(first);
        // A stream cannot be relayed. The order among the others stays.
        nodes.sort_by_cached_key(|node| !self.network.is_neighbour(*node));
        let mut failure = io::Error::other("no node serves this tenant now");
        for node in nodes {
            match in_time(self.open(node, &introduction)).await {
                Ok(stream) => {
                    return Ok(ForwardedConnection {
                        stream,
                        over: self.until_over(node, port).boxed(),
                    });
                }
                Err(error) => failure = error,
            }
        }
        Err(failure)
    }

    async fn open(&self, node: NodeId, introduction: &[u8]) -> io::Result<Box<dyn Duplex>> {
        let mut stream = self.network.open(node).await?;
        let len = u32::try_from(introduction.len()).map_err(io::Error::other)?;
        stream
            .write_all(&[&len.to_le_bytes(), introduction].concat())
            .await?;
        stream.flush().await?;
        match stream.read_u8().await? {
            TAKEN => Ok(stream),
            _ => Err(io::ErrorKind::InvalidData.into()),
        }
    }

    /// See [`ForwardedConnection::over`]. `port` is that of the device: it spreads the ends over time.
    async fn until_over(self: Arc<Self>, node: NodeId, port: u16) {
        let drained = async {
            self.network.draining().cancelled().await;
            let connections = u32::try_from(self.metrics.connections_forwarded.get()).unwrap_or(0);
            sleep(END_EVERY * (u32::from(port) % connections.clamp(1, END_PAUSES_MAX))).await;
        };
        tokio::select! {
            biased;
            () = self.losses.until_lost(node) => {}
            () = drained => {}
        }
    }
}

impl Forwarder for ConnectionForwarder {
    fn is_served_here(&self, tenant: TenantId) -> bool {
        self.network.serves(tenant)
    }

    fn connect(
        self: Arc<Self>,
        tenant: TenantId,
        peer: Peer,
    ) -> BoxFuture<'static, io::Result<ForwardedConnection>> {
        self.forward(tenant, peer).boxed()
    }
}

async fn in_time<T>(opening: impl Future<Output = io::Result<T>>) -> io::Result<T> {
    timeout(OPEN_MAX, opening).await?
}
