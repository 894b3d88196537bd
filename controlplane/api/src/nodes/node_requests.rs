//! Sends requests to the nodes: about a tenant's devices, about their cluster, and for backups.

use std::time::{Duration, Instant};

use futures_util::FutureExt as _;
use tessera_api_types::ErrorCode;
use tessera_push::{NodeResponses, SendError};
use tessera_tenancy::event_request::EventRequest;
use tessera_tenancy::stored::StoredRequest;
use tessera_tenancy::{
    ClientRequest, NodeId, NodeRequest, NodeRequestId, NodeRequestKind, NodeResponse, TenantId,
};

use crate::app::App;
use crate::error::ApiError;
use crate::random::random_bytes;
use crate::restoring::refuse_if_copied;

/// How long nodes have to answer. A REST request that reads may take little longer.
pub(crate) const ALL_NODES_LIMIT: Duration = Duration::from_millis(1_300);

/// How long a node has to do something: longer than a lost node keeps its connections.
pub(crate) const ONE_NODE_LIMIT: Duration = Duration::from_secs(10);

/// The responses of those nodes that could carry out a request.
#[derive(Debug)]
pub(crate) struct CollectedResponses<T> {
    pub(crate) responses: Vec<(NodeId, T)>,
    /// Live nodes that did not answer, or could not.
    pub(crate) nodes_missing: u32,
}

impl App {
    /// Has one node do something for a client.
    pub(crate) async fn request_for_client(
        &self,
        tenant: TenantId,
        node: NodeId,
        (client_id, request): (String, ClientRequest),
    ) -> Result<NodeResponse, ApiError> {
        self.request_node(
            Some(tenant),
            node,
            NodeRequestKind::Client { client_id, request },
        )
        .await
    }

    /// Has one of the nodes that serve a tenant do something.
    pub(crate) async fn request_serving_node(
        &self,
        tenant: TenantId,
        kind: NodeRequestKind,
    ) -> Result<NodeResponse, ApiError> {
        let node = self.find_node(tenant, NodeRequestKind::Serves).await?;
        self.request_node(Some(tenant), node, kind).await
    }

    /// The first node that says yes to a question about the tenant. A node that was just killed still counts as live, and a
    /// request to it could not be repeated.
    pub(crate) async fn find_node(
        &self,
        tenant: TenantId,
        question: NodeRequestKind,
    ) -> Result<NodeId, ApiError> {
        let live = self.live_nodes();
        if let [only] = live[..] {
            return Ok(only);
        }
        let request = NodeRequest {
            id: NodeRequestId::from_bytes(random_bytes()?),
            tenant: Some(tenant),
            kind: question,
        };
        let is_yes = |response: &NodeResponse| *response == NodeResponse::Done;
        let asked = self
            .node_requests
            .send_until(&request, &live, ALL_NODES_LIMIT, is_yes);
        let mut responses = asked.await?.responses.into_iter();
        let found = responses.find(|(_, response)| is_yes(response));
        found.map(|(node, _)| node).ok_or_else(|| {
            let detail = "the broker did not respond; nothing was done";
            ApiError::new(ErrorCode::NodesUnavailable, detail)
        })
    }

    pub(crate) fn live_nodes(&self) -> Vec<NodeId> {
        let (nodes, now) = (self.hub.nodes().into_iter(), Instant::now());
        let live = nodes.filter(|node| node.is_live(now));
        live.map(|node| node.node).collect()
    }

    /// Has one node do something, and waits until it is done. A change that a conversion could undo is refused.
    pub(crate) async fn request_node(
        &self,
        tenant: Option<TenantId>,
        node: NodeId,
        kind: NodeRequestKind,
    ) -> Result<NodeResponse, ApiError> {
        let Some(changed) = tenant.filter(|id| !id.is_spread() && changes_data(&kind)) else {
            return self.send_to_node(tenant, node, kind).await;
        };
        refuse_if_copied(&self.store, changed).boxed().await?;
        let response = self.send_to_node(tenant, node, kind).await?;
        // A conversion that has begun meanwhile may have exported the data without the change.
        refuse_if_copied(&self.store, changed).boxed().await?;
        Ok(response)
    }

    async fn send_to_node(
        &self,
        tenant: Option<TenantId>,
        node: NodeId,
        kind: NodeRequestKind,
    ) -> Result<NodeResponse, ApiError> {
        let id = NodeRequestId::from_bytes(random_bytes()?);
        let request = NodeRequest { id, tenant, kind };
        let responses = self
            .node_requests
            .send(&request, &[node], ONE_NODE_LIMIT)
            .await?;
        match responses.responses.into_iter().next() {
            Some((_, NodeResponse::Unavailable | NodeResponse::Unknown)) | None => {
                let detail =
                    format!("node {node} is unavailable, or did not confirm the operation");
                Err(ApiError::new(ErrorCode::NodesUnavailable, detail))
            }
            Some((_, response)) => Ok(response),
        }
    }

    /// Sends a request to all live nodes. `read` takes the responses that belong to the request. Fails if there is none.
    pub(crate) async fn request_all_nodes<T>(
        &self,
        tenant: Option<TenantId>,
        kind: NodeRequestKind,
        read: impl Fn(NodeResponse) -> Option<T>,
    ) -> Result<CollectedResponses<T>, ApiError> {
        self.request_all_nodes_within(ALL_NODES_LIMIT, tenant, kind, read)
            .await
    }

    /// The same for a request that nodes may need longer for.
    pub(crate) async fn request_all_nodes_within<T>(
        &self,
        limit: Duration,
        tenant: Option<TenantId>,
        kind: NodeRequestKind,
        read: impl Fn(NodeResponse) -> Option<T>,
    ) -> Result<CollectedResponses<T>, ApiError> {
        let id = NodeRequestId::from_bytes(random_bytes()?);
        let request = NodeRequest { id, tenant, kind };
        let live = self.live_nodes();
        let NodeResponses { responses, missing } =
            self.node_requests.send(&request, &live, limit).await?;
        let count = responses.len();
        let read = |(node, response)| Some((node, read(response)?));
        let responses: Vec<_> = responses.into_iter().filter_map(read).collect();
        if responses.is_empty() {
            let detail = format!(
                "the broker did not respond ({} nodes online); devices may be unable to connect",
                live.len()
            );
            return Err(ApiError::new(ErrorCode::NodesUnavailable, detail));
        }
        let unable = u32::try_from(count - responses.len()).unwrap_or(u32::MAX);
        Ok(CollectedResponses {
            responses,
            nodes_missing: missing.saturating_add(unable),
        })
    }
}

/// Whether a request changes stored data, even of a suspended tenant. Publishes and subscriptions need a connection, and a
/// conversion waits for the end of those.
const fn changes_data(kind: &NodeRequestKind) -> bool {
    matches!(
        kind,
        NodeRequestKind::Client {
            request: ClientRequest::DeleteSession,
            ..
        } | NodeRequestKind::Stored {
            request: StoredRequest::DropQueued { .. }
                | StoredRequest::PurgeRetained { dry_run: false, .. }
        } | NodeRequestKind::Events {
            request: EventRequest::Resend { .. }
                | EventRequest::ReportSpend(_)
                | EventRequest::ReportIntegration { .. }
        }
    )
}

impl From<SendError> for ApiError {
    fn from(error: SendError) -> Self {
        Self::new(ErrorCode::Overloaded, error.to_string())
    }
}
