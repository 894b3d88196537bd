//! Forwards the connections of devices to nodes that serve their tenants, and takes those of other nodes.
//!
//! ```text
//! length u32, Introduction ──>
//!                          <── TAKEN, or the stream is closed
//!                     MQTT <─> MQTT
//! ```

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use serde::{Deserialize, Serialize};
use tessera_cluster::{ArrivedStream, Link};
use tessera_frontend::{Duplex, ForwardedConnection, Forwarder, Frontend, Metrics, Peer};
use tessera_listeners::TlsDevice;

use tessera_tenancy::{NodeId, TenantId};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::sync::Semaphore;
use tokio::time::{sleep, timeout};

use super::view::ClusterView;

/// How long it may take until a node has taken a connection.
const OPEN_MAX: Duration = Duration::from_secs(2);
/// Streams whose handshakes run at once.
const OPENING_MAX: usize = 256;
/// TLS allows 64 KiB of certificates, and each byte takes up to four in JSON.
const INTRODUCTION_BYTES_MAX: u32 = 512 * 1024;
pub(super) const TAKEN: u8 = 1;
/// A node that leaves ends a connection this often, …
const END_EVERY: Duration = Duration::from_millis(10);
/// … and all within so many of these pauses: a minute.
const END_PAUSES_MAX: u32 = 6_000;

/// What a node is told about a device. JSON, so that later versions can add fields.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Introduction {
    tenant: TenantId,
    peer: Peer,
}

/// Both ends of forwarded connections: opens streams to other nodes, and takes theirs.
#[derive(Debug)]
pub(super) struct ConnectionForwarder {
    view: ClusterView,
    link: Link,
    metrics: Arc<Metrics>,
    /// Counts connections, so that the nodes of a tenant take turns.
    turn: AtomicUsize,
}

impl ConnectionForwarder {
    /// Has the front end forward connections. The future takes those of other nodes, until it is dropped.
    pub(super) fn start(
        view: ClusterView,
        link: Link,
        frontend: Frontend,
    ) -> impl Future<Output = ()> + Send {
        let (mut streams, metrics) = (link.streams(), Arc::clone(frontend.metrics()));
        let forwarder = Arc::new(Self {
            view,
            link,
            metrics,
            turn: AtomicUsize::new(0),
        });
        frontend.forward_to(Arc::<Self>::clone(&forwarder));
        let room = Arc::new(Semaphore::new(OPENING_MAX));
        async move {
            while let (Ok(permit), Some(stream)) = (
                Arc::clone(&room).acquire_owned().await,
                streams.recv().await,
            ) {
                let (forwarder, frontend) = (Arc::clone(&forwarder), frontend.clone());
                tokio::spawn(async move {
                    if let Err(error) = in_time(forwarder.take(stream, &frontend)).await {
                        tracing::debug!(%error, "a connection that another node forwarded was not taken");
                    }
                    drop(permit);
                });
            }
        }
    }

    async fn take(&self, stream: ArrivedStream, frontend: &Frontend) -> io::Result<()> {
        let mut stream = stream.accept().await?;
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
        frontend.serve(TlsDevice::new(stream), peer);
        Ok(())
    }

    async fn forward(
        self: Arc<Self>,
        tenant: TenantId,
        peer: Peer,
    ) -> io::Result<ForwardedConnection> {
        let port = peer.address.port();
        let introduction = serde_json::to_vec(&Introduction { tenant, peer })?;
        let layout = self.view.layout();
        let mut nodes = layout.servers(layout.group_of(tenant));
        let turn = self.turn.fetch_add(1, Ordering::Relaxed);
        let first = turn.checked_rem(nodes.len()).unwrap_or(0);
        nodes.rotate_left(first);
        // A stream cannot be relayed. The order among the others stays.
        nodes.sort_by_cached_key(|node| !self.view.relay.is_neighbour(*node));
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
        let mut stream = self.link.open_stream(node).await?;
        let len = u32::try_from(introduction.len()).map_err(io::Error::other)?;
        stream
            .write_all(&[&len.to_le_bytes(), introduction].concat())
            .await?;
        stream.flush().await?;
        match stream.read_u8().await? {
            TAKEN => Ok(Box::new(stream)),
            _ => Err(io::ErrorKind::InvalidData.into()),
        }
    }

    /// See [`ForwardedConnection::over`]. Neither a machine that has lost its power nor a cut closes a connection. `port` is that of the device: it
    /// spreads the ends over time.
    async fn until_over(self: Arc<Self>, node: NodeId, port: u16) {
        let gone = self.view.until(|layout| {
            !layout
                .placement(node)
                .is_some_and(|placement| placement.is_reachable)
        });
        let drained = async {
            self.view.draining.cancelled().await;
            let connections = u32::try_from(self.metrics.connections_forwarded.get()).unwrap_or(0);
            sleep(END_EVERY * (u32::from(port) % connections.clamp(1, END_PAUSES_MAX))).await;
        };
        tokio::select! {
            () = gone => {}
            () = self.view.relay.until_cut(node) => {}
            () = drained => {}
        }
    }
}

impl Forwarder for ConnectionForwarder {
    fn is_served_here(&self, tenant: TenantId) -> bool {
        self.view.serves(tenant)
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
