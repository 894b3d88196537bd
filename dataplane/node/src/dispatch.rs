//! Gives each request of the control plane to the part of the node that carries it out.

use std::sync::Arc;

use tessera_frontend::Frontend;
use tessera_tenancy::{ClusterRequest, NodeId, NodeRequest, NodeRequestKind, NodeResponse};
use tracing::debug;

use crate::backup::Backups;
use crate::cluster::OperatorRequests;
use crate::control_plane::RequestHandler;

/// The parts of a node that carry out requests: about devices, about the cluster, and for backups. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct Dispatcher {
    pub(crate) node: NodeId,
    pub(crate) frontend: Frontend,
    /// `None`: the node is alone.
    pub(crate) operator_requests: Option<Arc<OperatorRequests>>,
    pub(crate) backups: Arc<Backups>,
}

impl RequestHandler for Dispatcher {
    async fn handle(&self, request: NodeRequest) -> NodeResponse {
        match request.kind {
            NodeRequestKind::Cluster { request } => self.handle_cluster_request(request).await,
            NodeRequestKind::Backup { request: step } => match request.tenant {
                Some(tenant) => Arc::clone(&self.backups).respond(tenant, step).await,
                None => NodeResponse::Unavailable,
            },
            NodeRequestKind::Clients { .. }
            | NodeRequestKind::FindClients { .. }
            | NodeRequestKind::ConnectedCredentials { .. }
            | NodeRequestKind::Client { .. }
            | NodeRequestKind::Diagnosis { .. }
            | NodeRequestKind::Unknown => {
                self.frontend
                    .respond(request)
                    .await
                    .unwrap_or_else(|error| {
                        debug!(node = %self.node, %error, "a request is not carried out");
                        NodeResponse::Unavailable
                    })
            }
        }
    }
}

impl Dispatcher {
    async fn handle_cluster_request(&self, request: ClusterRequest) -> NodeResponse {
        let Some(operator_requests) = &self.operator_requests else {
            return NodeResponse::Absent;
        };
        match operator_requests.respond(request).await {
            Ok(status) => NodeResponse::Cluster { status },
            Err(reason) => NodeResponse::Refused { reason },
        }
    }
}
