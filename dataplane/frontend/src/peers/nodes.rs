//! What the inbox needs to know of the other nodes.

use std::sync::Arc;

use futures_util::future::BoxFuture;
use tessera_dist::{Dist, NodeSession};
use tessera_inbox::{Nodes, Registration};
use tessera_mqtt::ClientId;
use tessera_shard::Transport;
use tessera_tenancy::TenantId;

use super::Peers;
use super::wire::{Request, Response};

#[derive(Debug)]
struct ClusterNodes {
    dist: Dist,
    peers: Peers,
}

/// What the inbox asks of the cluster: who is live, as `dist` says, and takeovers, which are calls between
/// front ends.
pub(crate) fn cluster_nodes(dist: Dist, transport: Arc<dyn Transport>) -> Arc<dyn Nodes> {
    let peers = Peers::new(transport);
    Arc::new(ClusterNodes { dist, peers })
}

impl Nodes for ClusterNodes {
    fn own(&self, tenant: TenantId) -> NodeSession {
        self.dist.node_session(tenant)
    }

    fn is_live(&self, tenant: TenantId, owner: NodeSession) -> bool {
        self.dist.is_live(tenant, owner)
    }

    fn close_connection(
        &self,
        owner: NodeSession,
        tenant: TenantId,
        client: ClientId,
        registration: Registration,
    ) -> BoxFuture<'static, bool> {
        let peers = self.peers.clone();
        Box::pin(async move {
            let request = Request::Fence {
                tenant: tenant.into(),
                client: client.as_bytes().to_vec(),
                registration: registration.0,
            };
            let response = peers.call(owner.node, &request).await;
            matches!(response, Some(Response::Done))
        })
    }
}
