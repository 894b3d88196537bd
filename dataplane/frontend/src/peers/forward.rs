//! Forwards the connections of tenants that other nodes serve. This node only copies their bytes, in both directions.

use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io};

use futures_util::future::BoxFuture;
use tessera_login::Peer;
use tessera_tenancy::TenantId;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, split};
use tokio::time::timeout;

/// The size of the buffer for each direction. Every forwarded connection holds two.
const BUFFER_BYTES: usize = 4 * 1024;
/// The connection is closed if the device takes no bytes for this long. Its node has given up by then.
const DEVICE_WRITE_MAX: Duration = Duration::from_mins(1);
/// After one side has closed, the other one has this time to do the same.
const CLOSE_MAX: Duration = Duration::from_secs(5);

/// Connects devices to the nodes that serve their tenants, for the tenants that this node does not serve.
pub trait Forwarder: fmt::Debug + Send + Sync {
    /// Whether this node takes new connections of a tenant itself.
    fn is_served_here(&self, tenant: TenantId) -> bool;

    /// Connects to a node that serves the tenant, for this device.
    fn connect(
        self: Arc<Self>,
        tenant: TenantId,
        peer: Peer,
    ) -> BoxFuture<'static, io::Result<ForwardedConnection>>;
}

/// Carries bytes in both directions.
pub trait Duplex: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Duplex for T {}

/// The connection to the node that serves a device.
pub struct ForwardedConnection {
    /// Carries the bytes of MQTT.
    pub stream: Box<dyn Duplex>,
    /// Ready when the device must connect anew: the other node is gone, or this one leaves.
    pub over: BoxFuture<'static, ()>,
}

impl fmt::Debug for ForwardedConnection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ForwardedConnection")
    }
}

impl ForwardedConnection {
    /// Forwards bytes until one side closes. `received` is what the device has sent so far.
    pub(crate) async fn run(self, device: impl Duplex, received: &[u8]) {
        let ((from_device, to_device), (from_node, to_node)) = (split(device), split(self.stream));
        // The node may rightly read nothing for a long time: that is how it slows a publisher down.
        let up = copy(received.chain(from_device), to_node, Duration::MAX);
        let down = copy(from_node, to_device, DEVICE_WRITE_MAX);
        tokio::pin!(up, down);
        tokio::select! {
            biased;
            () = self.over => {}
            () = &mut up => timeout(CLOSE_MAX, down).await.unwrap_or_default(),
            () = &mut down => timeout(CLOSE_MAX, up).await.unwrap_or_default(),
        }
    }
}

/// Copies until `from` ends or either side fails. Then closes `to`.
async fn copy(
    mut from: impl AsyncRead + Unpin,
    mut to: impl AsyncWrite + Unpin,
    write_max: Duration,
) {
    let mut buffer = vec![0; BUFFER_BYTES];
    while let Ok(len @ 1..) = from.read(&mut buffer).await {
        let write = async {
            to.write_all(&buffer[..len]).await?;
            to.flush().await
        };
        if !matches!(timeout(write_max, write).await, Ok(Ok(()))) {
            return;
        }
    }
    // If this fails, it is closed already.
    drop(timeout(CLOSE_MAX, to.shutdown()).await);
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;
    use tokio::io::{DuplexStream, duplex};
    use tokio::task::JoinHandle;

    use super::*;

    /// Returns the ends of the device and of the other node.
    fn start() -> (DuplexStream, DuplexStream, JoinHandle<()>) {
        let ((device, here), (stream, node)) = (duplex(16), duplex(16));
        let forwarded = ForwardedConnection {
            stream: Box::new(stream),
            over: std::future::pending().boxed(),
        };
        (device, node, tokio::spawn(forwarded.run(here, b"connect ")))
    }

    async fn read_all(stream: &mut DuplexStream) -> String {
        let mut text = String::new();
        stream.read_to_string(&mut text).await.unwrap();
        text
    }

    #[tokio::test(start_paused = true)]
    async fn all_bytes_arrive_also_after_one_side_has_closed() {
        let (mut device, mut node, passing) = start();
        device.write_all(b"publish").await.unwrap();
        device.shutdown().await.unwrap();
        assert_eq!(read_all(&mut node).await, "connect publish");
        node.write_all(b"puback").await.unwrap();
        drop(node);
        assert_eq!(read_all(&mut device).await, "puback");
        passing.await.unwrap();
    }

    #[tokio::test(start_paused = true)]
    async fn it_ends_if_the_device_neither_reads_nor_closes() {
        let (_device, mut node, passing) = start();
        node.write_all(&[0; 32]).await.unwrap();
        timeout(DEVICE_WRITE_MAX * 2, passing)
            .await
            .unwrap()
            .unwrap();
    }
}
