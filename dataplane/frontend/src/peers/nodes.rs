//! What the inbox needs to know of the other nodes.

use std::sync::Arc;

use futures_util::future::{BoxFuture, join_all};
use tessera_dist::{Dist, NodeSession};
use tessera_inbox::{Nodes, Registration};
use tessera_mqtt::ClientId;
use tessera_shard::Transport;
use tessera_store_base::fences::{Fences, SessionStamp};
use tessera_tenancy::TenantId;

use super::Peers;
use super::shared_rounds::SharedRounds;
use super::wire::Request;

#[derive(Debug)]
struct ClusterNodes {
    dist: Dist,
    retain: Fences,
    peers: Peers,
    /// The outcome of a round is the stamp that it has tried to fence, and whether that has worked.
    fence_rounds: SharedRounds<(SessionStamp, bool)>,
}

/// What the inbox asks of the cluster: who is live, as `dist` says, and takeovers, which are calls between
/// front ends.
pub(crate) fn cluster_nodes(
    dist: Dist,
    retain: Fences,
    transport: Arc<dyn Transport>,
) -> Arc<dyn Nodes> {
    let peers = Peers::new(transport);
    Arc::new(ClusterNodes {
        dist,
        retain,
        peers,
        fence_rounds: SharedRounds::default(),
    })
}

impl Nodes for ClusterNodes {
    fn own(&self, tenant: TenantId) -> NodeSession {
        self.dist.node_session(tenant)
    }

    fn is_live(&self, tenant: TenantId, owner: NodeSession) -> bool {
        self.dist.is_live(tenant, owner)
    }

    fn until_ended(&self, tenant: TenantId, owner: NodeSession) -> BoxFuture<'_, ()> {
        Box::pin(self.dist.until_ended(tenant, owner))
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
            peers.is_done(owner.node, &request).await
        })
    }

    fn interrupt(
        &self,
        owner: NodeSession,
        tenant: TenantId,
        client: &ClientId,
    ) -> BoxFuture<'_, ()> {
        let request = Request::Interrupt {
            tenant: tenant.into(),
            client: client.as_bytes().to_vec(),
        };
        Box::pin(async move { drop(self.peers.call(owner.node, &request).await) })
    }

    fn fence<'a>(
        &'a self,
        tenant: TenantId,
        ended: NodeSession,
        inbox: &'a Fences,
    ) -> BoxFuture<'a, bool> {
        Box::pin(self.fence_all(tenant, ended, inbox))
    }
}

impl ClusterNodes {
    /// All devices of a dead node come here at the same moment, so they share the work.
    async fn fence_all(&self, tenant: TenantId, ended: NodeSession, inbox: &Fences) -> bool {
        let Some(up_to) = self.dist.ended_stamp(tenant, ended) else {
            return self.dist.is_forgotten(tenant, ended);
        };
        if self.unfenced(tenant, up_to, inbox).is_empty() {
            return true;
        }
        let fence = || Box::pin(self.fence_stores(tenant, up_to, inbox));
        let round = async { (up_to, fence().await) };
        match self.fence_rounds.run(tenant, round).await {
            (tried, is_fenced) if tried == up_to => is_fenced,
            _another_session => fence().await,
        }
    }

    fn unfenced<'a>(
        &'a self,
        tenant: TenantId,
        up_to: SessionStamp,
        inbox: &'a Fences,
    ) -> Vec<&'a Fences> {
        let mut stores = vec![self.dist.fences(), inbox, &self.retain];
        stores.retain(|store| !store.is_fenced(tenant, up_to));
        stores
    }

    /// The other front ends refuse the session's messages once they show its end. They are asked first, so a fence in a
    /// store proves that this is done, for all tenants that it covers.
    async fn fence_stores(&self, tenant: TenantId, up_to: SessionStamp, inbox: &Fences) -> bool {
        let unfenced = self.unfenced(tenant, up_to, inbox);
        if unfenced.is_empty() {
            return true;
        }
        let Some(sessions) = self.dist.live_sessions(tenant) else {
            return false;
        };
        self.peers
            .ask_to_catch_up(&self.dist, tenant, sessions, None)
            .await;
        let Some(fence) = self.dist.fence_up_to(tenant, up_to) else {
            return false;
        };
        let mut fencing = Vec::new();
        for store in unfenced {
            fencing.push(store.fence(tenant, &fence));
        }
        join_all(fencing).await.iter().all(Result::is_ok)
    }
}
