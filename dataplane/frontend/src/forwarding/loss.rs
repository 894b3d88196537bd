//! Notices that the node at the other end of forwarded connections is lost: it is unreachable, cut off, or has restarted.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::{Arc, Weak};
use std::task::{Context, Poll, ready};
use std::time::Duration;
use std::{fmt, io};

use futures_util::FutureExt as _;
use futures_util::future::{BoxFuture, MaybeDone, maybe_done};
use parking_lot::Mutex;
use tessera_tenancy::NodeId;
use tokio::io::{AsyncRead, AsyncWrite, Interest, ReadBuf, Ready};
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use super::ForwardingNetwork;
use crate::stream::DeviceStream;

/// How often the list of members is looked at.
const LOOK_EVERY: Duration = Duration::from_millis(200);
/// A node that has just come back may open streams for this long before it counts as reachable.
const REACHABLE_WITHIN: Duration = Duration::from_secs(5);
/// The serving node waits this much longer than the forwarding one, so that no will comes while its device is connected.
const SERVED_LONGER: Duration = Duration::from_secs(1);

/// Has one task for each node with which this one shares connections.
#[derive(Debug)]
pub(super) struct LossDetector {
    network: Arc<dyn ForwardingNetwork>,
    watches: Mutex<BTreeMap<NodeId, Weak<NodeWatch>>>,
}

/// Shared by the connections of one node. Its task ends with the last of them.
#[derive(Debug, Default)]
struct NodeWatch {
    ended: CancellationToken,
}

impl Drop for NodeWatch {
    fn drop(&mut self) {
        self.ended.cancel();
    }
}

impl LossDetector {
    pub(super) fn new(network: Arc<dyn ForwardingNetwork>) -> Self {
        Self {
            network,
            watches: Mutex::default(),
        }
    }

    /// Ready when the present process of a node is lost.
    pub(super) fn until_lost(&self, node: NodeId) -> impl Future<Output = ()> + Send + use<> {
        let watch = self.watch(node);
        async move { watch.ended.cancelled().await }
    }

    fn watch(&self, node: NodeId) -> Arc<NodeWatch> {
        let mut watches = self.watches.lock();
        let known = watches.get(&node).and_then(Weak::upgrade);
        if let Some(watch) = known.filter(|watch| !watch.ended.is_cancelled()) {
            return watch;
        }
        let watch = Arc::<NodeWatch>::default();
        watches.retain(|_, other| other.strong_count() > 0);
        watches.insert(node, Arc::downgrade(&watch));
        let (network, ended) = (Arc::clone(&self.network), watch.ended.clone());
        tokio::spawn(async move {
            tokio::select! {
                biased;
                () = ended.cancelled() => {}
                () = network.until_cut(node) => {}
                () = until_process_is_gone(&*network, node) => {}
            }
            ended.cancel();
        });
        watch
    }
}

async fn until_process_is_gone(network: &dyn ForwardingNetwork, node: NodeId) {
    let deadline = Instant::now() + REACHABLE_WITHIN;
    while network.process_of(node).is_none() && Instant::now() < deadline {
        sleep(LOOK_EVERY).await;
    }
    let process = network.process_of(node);
    while process.is_some() && network.process_of(node) == process {
        sleep(LOOK_EVERY).await;
    }
}

/// The stream from a forwarding node. When that node is lost, it fails instead of waiting.
pub(super) struct WatchedStream<S> {
    stream: S,
    lost: Mutex<MaybeDone<BoxFuture<'static, ()>>>,
}

impl<S> WatchedStream<S> {
    pub(super) fn new(stream: S, lost: impl Future<Output = ()> + Send + 'static) -> Self {
        let lost = lost.then(|()| sleep(SERVED_LONGER)).boxed();
        Self {
            stream,
            lost: Mutex::new(maybe_done(lost)),
        }
    }

    fn or_lost<T>(&self, cx: &mut Context<'_>, polled: Poll<io::Result<T>>) -> Poll<io::Result<T>> {
        if polled.is_ready() {
            return polled;
        }
        ready!(self.lost.lock().poll_unpin(cx));
        Poll::Ready(Err(io::ErrorKind::ConnectionReset.into()))
    }
}

impl<S: fmt::Debug> fmt::Debug for WatchedStream<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.stream.fmt(f)
    }
}

impl<S: DeviceStream> DeviceStream for WatchedStream<S> {
    fn has_buffered_input(&self) -> bool {
        self.stream.has_buffered_input()
    }

    fn has_buffered_output(&self) -> bool {
        self.stream.has_buffered_output()
    }

    fn poll_network_ready(
        &self,
        cx: &mut Context<'_>,
        interest: Interest,
    ) -> Poll<io::Result<Ready>> {
        let polled = self.stream.poll_network_ready(cx, interest);
        self.or_lost(cx, polled)
    }
}

impl<S: DeviceStream> AsyncRead for WatchedStream<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let polled = Pin::new(&mut self.stream).poll_read(cx, buffer);
        self.or_lost(cx, polled)
    }
}

impl<S: DeviceStream> AsyncWrite for WatchedStream<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let polled = Pin::new(&mut self.stream).poll_write(cx, bytes);
        self.or_lost(cx, polled)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let polled = Pin::new(&mut self.stream).poll_flush(cx);
        self.or_lost(cx, polled)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let polled = Pin::new(&mut self.stream).poll_shutdown(cx);
        self.or_lost(cx, polled)
    }
}
