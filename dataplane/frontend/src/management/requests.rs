//! Handles the requests of the control plane about a tenant's clients.

use std::net::Ipv4Addr;

use tessera_login::{Attempt, Peer};
use tessera_mqtt::ClientId;
use tessera_tenancy::integration::owner_of;
use tessera_tenancy::stored::StoredRequest;
use tessera_tenancy::{
    ClientPage, ClientRequest, NodeRequest, NodeRequestKind, NodeResponse, TenantId,
};

use super::error::RequestError;
use super::integrations::belongs_to_integration;
use crate::frontend::Frontend;

/// The most items of a list in one response.
const ITEMS_MAX: usize = 1_000;

impl Frontend {
    /// Carries out a request of the control plane about a tenant's clients.
    pub async fn respond(&self, request: NodeRequest) -> Result<NodeResponse, RequestError> {
        let Some(tenant) = request.tenant else {
            return Ok(NodeResponse::Unavailable);
        };
        if !self.can_respond(tenant, &request.kind) {
            return Ok(without_data(&request.kind));
        }
        match request.kind {
            // Its replica would still show the clients as online, and the broker as working.
            NodeRequestKind::Clients { .. } | NodeRequestKind::FindClients { .. }
                if self.state.dist.has_lost_lease(tenant) =>
            {
                Err(RequestError::NoLease)
            }
            NodeRequestKind::Clients { after, limit } => {
                let after = after.as_deref().map(ClientId::try_from).transpose()?;
                let page = self.clients(tenant, after, items(limit)).await?;
                Ok(NodeResponse::Clients(page))
            }
            NodeRequestKind::FindClients {
                after,
                limit,
                filter,
            } => {
                let page =
                    self.find_clients(tenant, &filter, after.unwrap_or_default(), items(limit));
                Ok(NodeResponse::Clients(page.await?))
            }
            NodeRequestKind::ConnectedCredentials { credentials } => {
                let credentials = self.connected_credentials(tenant, credentials);
                Ok(NodeResponse::ConnectedCredentials { credentials })
            }
            NodeRequestKind::Serves if self.state.serves(tenant) => Ok(NodeResponse::Done),
            NodeRequestKind::KeepsSessions if self.keeps_sessions(tenant) => Ok(NodeResponse::Done),
            NodeRequestKind::Serves | NodeRequestKind::KeepsSessions => Ok(NodeResponse::Absent),
            NodeRequestKind::TryLogin { username, password } => {
                Ok(self.try_login(&username, &password).await)
            }
            NodeRequestKind::Stored { request } => {
                let response = self.handle_stored_request(tenant, request).await?;
                Ok(NodeResponse::Stored { response })
            }
            NodeRequestKind::Backlog { integration } => self.backlog(tenant, integration).await,
            NodeRequestKind::Backlogs { integrations } => self.backlogs(tenant, integrations).await,
            NodeRequestKind::Undelivered => {
                let figures = self.state.inbox.committed_figures(tenant).await?;
                let (messages, bytes) = (figures.queue_messages, figures.queue_bytes);
                Ok(NodeResponse::Undelivered { messages, bytes })
            }
            NodeRequestKind::SubscribeIntegration(wanted) => {
                self.subscribe_integration(tenant, &wanted).await
            }
            NodeRequestKind::Diagnosis { request } => self.diagnose(tenant, request).await,
            NodeRequestKind::Client { client_id, request } => {
                let client = ClientId::try_from(client_id.as_str())?;
                self.handle_client_request(tenant, client, request).await
            }
            NodeRequestKind::Cluster { .. }
            | NodeRequestKind::Events { .. }
            | NodeRequestKind::Backup { .. }
            | NodeRequestKind::Publish(_)
            | NodeRequestKind::WriteRetained(_)
            | NodeRequestKind::Unknown => Ok(NodeResponse::Unavailable),
        }
    }

    /// A node that does not answer for what is stored tells only of its own connections.
    fn can_respond(&self, tenant: TenantId, kind: &NodeRequestKind) -> bool {
        let is_about_connections = matches!(
            kind,
            NodeRequestKind::Clients { .. }
                | NodeRequestKind::FindClients { .. }
                | NodeRequestKind::ConnectedCredentials { .. }
                | NodeRequestKind::Client { .. }
                | NodeRequestKind::SubscribeIntegration(_)
                | NodeRequestKind::Stored {
                    request: StoredRequest::DropQueued { .. } | StoredRequest::Receivers { .. }
                }
        );
        matches!(
            kind,
            NodeRequestKind::Diagnosis { .. } | NodeRequestKind::TryLogin { .. }
        ) || self.state.lists_stored_data(tenant)
            || is_about_connections
    }

    async fn try_login(&self, username: &str, password: &str) -> NodeResponse {
        let peer = Peer {
            address: (Ipv4Addr::LOCALHOST, 0).into(),
            details: None,
        };
        let attempt = Attempt {
            peer: &peer,
            username: Some(username),
            password: Some(password.as_bytes()),
            client_id: None,
            now_seconds: self.state.environment.date_seconds(),
        };
        match Box::pin(self.state.login.log_in(&attempt)).await {
            Ok(_) => NodeResponse::Done,
            Err(refused) => NodeResponse::Refused {
                reason: refused.cause.to_string(),
            },
        }
    }

    /// Whether this node has a complete replica of the tenant's sessions, and reaches the others.
    fn keeps_sessions(&self, tenant: TenantId) -> bool {
        let mut shards = self.state.inbox.shards().into_iter();
        shards.any(|shard| shard.has(tenant) && shard.is_ready())
            && self.state.dist.is_in_contact(tenant)
    }

    async fn handle_client_request(
        &self,
        tenant: TenantId,
        client: ClientId,
        request: ClientRequest,
    ) -> Result<NodeResponse, RequestError> {
        match request {
            ClientRequest::Describe => {
                let page = self.client(tenant, client).await?;
                return Ok(NodeResponse::Clients(page));
            }
            ClientRequest::Subscribe { .. } | ClientRequest::Unsubscribe { .. }
                if owner_of(client.as_bytes()).is_some() =>
            {
                return Ok(belongs_to_integration());
            }
            ClientRequest::Disconnect => self.state.disconnect(tenant, &client).await,
            ClientRequest::DeleteSession => match owner_of(client.as_bytes()) {
                Some(integration) => {
                    return self.remove_unknown_integration(tenant, integration).await;
                }
                None => self.state.delete_session(tenant, &client).await?,
            },
            ClientRequest::Subscriptions { after, limit } => {
                let page = self.subscriptions(tenant, client, after, items(limit));
                return Ok(page
                    .await?
                    .map_or(NodeResponse::Absent, NodeResponse::Subscriptions));
            }
            ClientRequest::Subscribe { filter, qos } => {
                return Ok(self.subscribe(tenant, client, &filter, qos).await);
            }
            ClientRequest::Unsubscribe { filter } => {
                return Ok(self.unsubscribe(tenant, client, &filter).await);
            }
            ClientRequest::Unknown => return Ok(NodeResponse::Unavailable),
        }
        Ok(NodeResponse::Done)
    }
}

/// The response of a node that does not have the tenant.
fn without_data(kind: &NodeRequestKind) -> NodeResponse {
    match kind {
        NodeRequestKind::ConnectedCredentials { .. } => NodeResponse::ConnectedCredentials {
            credentials: Vec::new(),
        },
        NodeRequestKind::Clients { .. }
        | NodeRequestKind::FindClients { .. }
        | NodeRequestKind::Client {
            request: ClientRequest::Describe,
            ..
        } => NodeResponse::Clients(ClientPage::default()),
        NodeRequestKind::Client {
            request: ClientRequest::Subscriptions { .. },
            ..
        }
        | NodeRequestKind::Stored { .. }
        | NodeRequestKind::Backlog { .. }
        | NodeRequestKind::Backlogs { .. }
        | NodeRequestKind::Undelivered
        | NodeRequestKind::SubscribeIntegration(_)
        | NodeRequestKind::Serves
        | NodeRequestKind::TryLogin { .. }
        | NodeRequestKind::KeepsSessions => NodeResponse::Absent,
        NodeRequestKind::Client { .. }
        | NodeRequestKind::Cluster { .. }
        | NodeRequestKind::Events { .. }
        | NodeRequestKind::Backup { .. }
        | NodeRequestKind::Publish(_)
        | NodeRequestKind::WriteRetained(_)
        | NodeRequestKind::Diagnosis { .. }
        | NodeRequestKind::Unknown => NodeResponse::Unavailable,
    }
}

fn items(limit: u32) -> usize {
    usize::try_from(limit).map_or(ITEMS_MAX, |limit| limit.min(ITEMS_MAX))
}
