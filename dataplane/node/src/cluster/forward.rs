//! Carries forwarded connections over the streams of the link.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use tessera_cluster::{Link, MemberStatus, Membership};
use tessera_frontend::{ConnectionForwarder, Duplex, ForwardingNetwork, Frontend};
use tessera_listeners::TlsDevice;
use tessera_shard::Layout;
use tessera_tenancy::{NodeId, TenantId};
use tokio::sync::{Semaphore, watch};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::view::ClusterView;
use crate::config_gate::ConfigGate;

/// How long the TLS handshake of a stream may take.
const HANDSHAKE_MAX: Duration = Duration::from_secs(2);
/// Streams whose handshakes run at once.
const OPENING_MAX: usize = 256;

/// Has the front end forward connections. The future takes those of other nodes, until it is dropped.
pub(super) fn start(
    view: ClusterView,
    gate: ConfigGate,
    link: Link,
    membership: &Membership,
    frontend: Frontend,
) -> impl Future<Output = ()> + Send + use<> {
    let (mut streams, members) = (link.streams(), membership.members());
    let network = Arc::new(LinkStreams {
        view,
        gate,
        link,
        members,
    });
    let forwarder = ConnectionForwarder::start(network, &frontend);
    let room = Arc::new(Semaphore::new(OPENING_MAX));
    async move {
        while let (Ok(permit), Some(stream)) = (
            Arc::clone(&room).acquire_owned().await,
            streams.recv().await,
        ) {
            let (forwarder, frontend) = (Arc::clone(&forwarder), frontend.clone());
            let taking = async move {
                let (from, stream) = timeout(HANDSHAKE_MAX, stream.accept()).await??;
                forwarder
                    .take(from, TlsDevice::new(stream), &frontend)
                    .await
            };
            tokio::spawn(async move {
                if let Err(error) = taking.await {
                    tracing::debug!(%error, "a connection that another node forwarded was not taken");
                }
                drop(permit);
            });
        }
    }
}

#[derive(Debug)]
struct LinkStreams {
    view: ClusterView,
    gate: ConfigGate,
    link: Link,
    members: watch::Receiver<Arc<[MemberStatus]>>,
}

impl ForwardingNetwork for LinkStreams {
    fn layout(&self) -> Arc<Layout> {
        self.view.layout()
    }

    fn serves(&self, tenant: TenantId) -> bool {
        // The layout shows a closed gate only a round later, and never for a spread tenant.
        self.gate.is_open() && self.view.serves(tenant)
    }

    fn draining(&self) -> &CancellationToken {
        &self.view.draining
    }

    fn process_of(&self, node: NodeId) -> Option<u64> {
        let members = self.members.borrow();
        let status = members.iter().find(|status| status.node == node)?;
        status
            .is_reachable
            .then_some(status.member.record.life.start)
    }

    fn is_neighbour(&self, node: NodeId) -> bool {
        self.view.relay.is_neighbour(node)
    }

    fn until_cut(&self, node: NodeId) -> BoxFuture<'_, ()> {
        Box::pin(self.view.relay.until_cut(node))
    }

    fn open(&self, node: NodeId) -> BoxFuture<'_, io::Result<Box<dyn Duplex>>> {
        Box::pin(async move {
            let stream: Box<dyn Duplex> = Box::new(self.link.open_stream(node).await?);
            Ok(stream)
        })
    }
}
