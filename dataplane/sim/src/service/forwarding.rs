//! Runs the product's forwarding in a process, on the simulated streams.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;

use futures_util::future::BoxFuture;
use tessera_cluster::Relay;
use tessera_frontend::{ConnectionForwarder, Duplex, ForwardingNetwork, Frontend};
use tessera_shard::Layout;
use tessera_tenancy::{NodeId, TenantId};
use tokio_util::sync::CancellationToken;

use crate::contract::{Connection, Event, Node};
use crate::service::environment::Environment;
use crate::service::placement::View;

/// The surroundings of one process's forwarder.
#[derive(Debug)]
pub(crate) struct Forwarding {
    pub(crate) env: Arc<Environment>,
    pub(crate) view: View,
    pub(crate) relay: Relay,
    /// Cancelled when the process has ended.
    pub(crate) stop: CancellationToken,
}

impl Forwarding {
    /// Has the front end forward connections. The future takes those of other nodes.
    pub(crate) fn start(self, frontend: Frontend) -> impl Future<Output = ()> + Send {
        let (node, recorder) = (self.view.node, self.env.recorder.clone());
        let mut arrivals = self.env.streams.listen(node);
        let forwarder = ConnectionForwarder::start(Arc::new(self), &frontend);
        async move {
            while let Some((from, stream)) = arrivals.recv().await {
                let (forwarder, frontend, recorder) =
                    (Arc::clone(&forwarder), frontend.clone(), recorder.clone());
                tokio::spawn(async move {
                    let taken = forwarder.take(from, stream, &frontend).await;
                    if let (Ok(SocketAddr::V4(device)), Ok(to)) =
                        (taken, u16::try_from(node.0).map(Node))
                    {
                        let connection = Connection(device.ip().to_bits());
                        recorder.event(Event::Forwarded { connection, to });
                    }
                });
            }
        }
    }
}

impl ForwardingNetwork for Forwarding {
    fn layout(&self) -> Arc<Layout> {
        self.view.layout()
    }

    fn serves(&self, tenant: TenantId) -> bool {
        self.view.serves(tenant)
    }

    fn draining(&self) -> &CancellationToken {
        &self.view.draining
    }

    fn process_of(&self, node: NodeId) -> Option<u64> {
        self.env.members.starts_of(node, self.view.node)
    }

    fn is_neighbour(&self, node: NodeId) -> bool {
        self.relay.is_neighbour(node)
    }

    fn until_cut(&self, node: NodeId) -> BoxFuture<'_, ()> {
        Box::pin(self.relay.until_cut(node))
    }

    fn open(&self, node: NodeId) -> BoxFuture<'_, io::Result<Box<dyn Duplex>>> {
        Box::pin(async move {
            if self.stop.is_cancelled() || !self.env.is_linked(self.view.node, node) {
                std::future::pending::<()>().await;
            }
            let stream: Box<dyn Duplex> = Box::new(self.env.streams.open(self.view.node, node)?);
            Ok(stream)
        })
    }
}
