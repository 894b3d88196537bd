//! Gives each request of the control plane to the part of the node that carries it out.

use std::sync::Arc;

use tessera_config::TenantName;
use tessera_events::Webhooks;
use tessera_frontend::{Frontend, TenantCopier as _};
use tessera_http::Publisher;
use tessera_tenancy::{
    ClusterRequest, NodeId, NodeRequest, NodeRequestKind, NodeResponse, TenantId,
};
use tracing::debug;

use crate::acceptance::Acceptance;
use crate::backup::Backups;
use crate::cluster::OperatorRequests;
use crate::control_plane::RequestHandler;
use crate::copies::Copier;
use crate::event_requests::EventRequests;

/// The parts of a node that carry out requests: about devices and events, about the cluster, and for backups. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct Dispatcher {
    pub(crate) node: NodeId,
    pub(crate) frontend: Frontend,
    pub(crate) publisher: Arc<Publisher>,
    pub(crate) webhooks: Webhooks,
    /// `None`: the node is alone.
    pub(crate) operator_requests: Option<Arc<OperatorRequests>>,
    pub(crate) backups: Arc<Backups>,
    pub(crate) acceptance: Acceptance,
    /// `None`: the configuration has all tenants.
    pub(crate) copier: Option<Copier>,
}

impl RequestHandler for Dispatcher {
    async fn handle(&self, request: NodeRequest) -> NodeResponse {
        if let Some((copier, tenant)) = self.copier.as_ref().zip(request.tenant)
            && needs_configuration(&request.kind)
            && !copier.copy(vec![TenantName::Id(tenant)]).await
        {
            return NodeResponse::Unavailable;
        }
        match request.kind {
            // A restore would erase what was acknowledged.
            NodeRequestKind::Publish(_)
            | NodeRequestKind::WriteRetained(_)
            | NodeRequestKind::TryLogin { .. }
                if self.acceptance.verdict().awaits_operator() =>
            {
                NodeResponse::Unavailable
            }
            NodeRequestKind::Cluster { request } => self.handle_cluster_request(request).await,
            NodeRequestKind::Publish(messages) => match request.tenant {
                Some(tenant) => NodeResponse::Published {
                    results: self.publisher.publish_for_api(tenant, messages).await,
                },
                None => NodeResponse::Unavailable,
            },
            NodeRequestKind::WriteRetained(write) => match request.tenant {
                Some(tenant) => {
                    let result = self.publisher.write_retained_for_api(tenant, write).await;
                    let results = Ok(vec![result]);
                    NodeResponse::Published { results }
                }
                None => NodeResponse::Unavailable,
            },
            NodeRequestKind::Backup { request: step } => match request.tenant {
                Some(tenant) => Arc::clone(&self.backups).respond(tenant, step).await,
                None => NodeResponse::Unavailable,
            },
            NodeRequestKind::Events { request: about } => match request.tenant {
                Some(tenant) => self.events_of(tenant).respond(about).await,
                None => NodeResponse::Unavailable,
            },
            // An empty answer would say that the tenant has no such clients.
            NodeRequestKind::Clients { .. }
            | NodeRequestKind::FindClients { .. }
            | NodeRequestKind::Client { .. }
                if self.is_out_of_reach(request.tenant) =>
            {
                NodeResponse::Unavailable
            }
            NodeRequestKind::Clients { .. }
            | NodeRequestKind::FindClients { .. }
            | NodeRequestKind::ConnectedCredentials { .. }
            | NodeRequestKind::Client { .. }
            | NodeRequestKind::Stored { .. }
            | NodeRequestKind::Backlog { .. }
            | NodeRequestKind::Backlogs { .. }
            | NodeRequestKind::Undelivered
            | NodeRequestKind::SubscribeIntegration(_)
            | NodeRequestKind::Serves
            | NodeRequestKind::KeepsSessions
            | NodeRequestKind::TryLogin { .. }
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
    fn is_out_of_reach(&self, tenant: Option<TenantId>) -> bool {
        let member = self.operator_requests.as_ref().zip(tenant);
        member.is_some_and(|(member, tenant)| member.is_out_of_reach(tenant))
    }

    const fn events_of(&self, tenant: TenantId) -> EventRequests<'_> {
        EventRequests {
            tenant,
            frontend: &self.frontend,
            webhooks: &self.webhooks,
        }
    }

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

/// Other requests ask an ephemeral node only about its own connections, or log in first.
const fn needs_configuration(kind: &NodeRequestKind) -> bool {
    matches!(
        kind,
        NodeRequestKind::Backup { .. }
            | NodeRequestKind::Client { .. }
            | NodeRequestKind::Diagnosis { .. }
            | NodeRequestKind::Events { .. }
    )
}
