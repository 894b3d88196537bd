//! Links of one cluster, in one process.

use std::net::SocketAddr;
use std::sync::Arc;

use tessera_cluster::{ClusterKey, Handler, Life, Link, LinkOptions, Service};
use tessera_tenancy::{ClusterId, Incarnation, NodeId};
use tokio::net::TcpListener;
use tokio::runtime::Handle;

pub(crate) const CLUSTER: ClusterId = ClusterId::from_bytes([9; 16]);

pub(crate) fn options(node: u64, key: &Arc<ClusterKey>) -> LinkOptions {
    LinkOptions {
        node: NodeId(node),
        cluster: CLUSTER,
        life: Life::new(Incarnation(1), 1),
        keys: Arc::clone(key).into(),
    }
}

/// Starts a link that others can reach at the returned address.
pub(crate) async fn listening(options: LinkOptions) -> (Link, SocketAddr) {
    let link = Link::start(options).unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    link.listen(listener);
    (link, address)
}

pub(crate) fn serve(link: &Link, service: Service, handler: Handler) {
    link.serve(service, Handle::current(), handler);
}
