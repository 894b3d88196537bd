//! Reads all clients that this node knows, window by window and in no particular order.
//!
//! It takes one partition after the other, and then the connections without a stored session. The order of lists would need a
//! query to each partition of a spread tenant for every window.

use std::collections::BTreeSet;

use tessera_inbox::StoredClient;
use tessera_mqtt::ClientId;
use tessera_tenancy::{ClientState, TenantId};

use super::{KnownClient, connected_state, with_dates};
use crate::frontend::Frontend;
use crate::management::error::RequestError;
use crate::outbox::{ConnectionId, ListedClient};

/// Clients that are read at once.
const WINDOW_LEN: usize = 256;

#[derive(Debug)]
pub(crate) struct ClientReader<'a> {
    frontend: &'a Frontend,
    tenant: TenantId,
    /// Without the tenant's sessions, the node reads only those of its connections.
    has_sessions: bool,
    /// Those that are not read to their end.
    partitions: Vec<TenantId>,
    after: Option<ClientId>,
    /// The connections that were found with their stored sessions.
    seen: BTreeSet<ConnectionId>,
}

impl<'a> ClientReader<'a> {
    pub(crate) fn new(frontend: &'a Frontend, tenant: TenantId, has_sessions: bool) -> Self {
        Self {
            frontend,
            tenant,
            has_sessions,
            partitions: tenant.partitions().filter(|_| has_sessions).collect(),
            after: None,
            seen: BTreeSet::new(),
        }
    }

    /// The next window, which may be empty. `None`: all clients are read.
    pub(crate) async fn next_window(&mut self) -> Result<Option<Vec<ClientState>>, RequestError> {
        let (frontend, after) = (self.frontend, self.after.take());
        if let Some(partition) = self.partitions.last().copied() {
            let inbox = &frontend.state.inbox;
            let stored = inbox
                .clients()
                .page_of(partition, after.as_ref(), WINDOW_LEN)
                .await?;
            self.after = stored.get(WINDOW_LEN - 1).map(|last| last.client.clone());
            if self.after.is_none() {
                self.partitions.pop();
            }
            let known = Vec::from_iter(stored.into_iter().map(|one| self.add_connection(one)));
            return Ok(Some(frontend.described(self.tenant, known).await?));
        }
        if self.has_sessions {
            return Ok(self.unseen_connections(after));
        }
        let page = frontend.clients(self.tenant, after, WINDOW_LEN).await?;
        let Some(last) = page.clients.last() else {
            return Ok(None);
        };
        self.after = Some(ClientId::try_from(last.client_id.as_str())?);
        Ok(Some(page.clients))
    }

    fn add_connection(&mut self, stored: StoredClient) -> KnownClient {
        let client = ListedClient::from(stored.client.clone());
        let outbox = self.frontend.state.connections.client(self.tenant, &client);
        self.seen.extend(outbox.as_ref().map(|outbox| outbox.id()));
        KnownClient {
            connected: outbox.as_deref().map(connected_state),
            stored: Some(stored),
        }
    }

    fn unseen_connections(&mut self, after: Option<ClientId>) -> Option<Vec<ClientState>> {
        let (frontend, after) = (self.frontend, after.map(ListedClient::from));
        let outboxes = frontend.connected_after(self.tenant, after, WINDOW_LEN);
        self.after = Some(outboxes.last()?.client().clone());
        let ahead_ms = frontend.state.environment.date_ahead_ms();
        let unseen = outboxes.iter().filter(|of| !self.seen.contains(&of.id()));
        let clients = unseen.map(|of| with_dates(connected_state(of), ahead_ms));
        Some(clients.collect())
    }
}
