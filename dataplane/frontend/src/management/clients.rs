//! What this node knows of a tenant's clients: those that are connected to it, and all stored sessions.

pub(super) mod reader;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::sync::Arc;

use tessera_config::{Config, MessageWriter};
use tessera_inbox::{StoredClient, StoredPresence};
use tessera_mqtt::{ClientId, ProtocolVersion};
use tessera_shard::{ReadError, StepBudget};
use tessera_tenancy::{
    CLIENT_ID_LEN_MAX, ClientPage, ClientState, CredentialId, NodeId, Presence, PrincipalId,
    TenantId,
};

use crate::frontend::Frontend;
use crate::outbox::{ListedClient, Outbox};

/// The user names of principals; `None`: the credential was deleted.
type Usernames = BTreeMap<PrincipalId, Option<String>>;

/// What this node knows of one client: its connection, its stored session, or both.
#[derive(Debug, Default)]
struct KnownClient {
    connected: Option<ClientState>,
    stored: Option<StoredClient>,
}

impl Frontend {
    /// The next clients of a tenant after the identifier `after`, shorter ones first; at most `max`.
    pub(crate) async fn clients(
        &self,
        tenant: TenantId,
        after: Option<ClientId>,
        max: usize,
    ) -> Result<ClientPage, ReadError> {
        let inbox = &self.state.inbox;
        let connected = self.connected_after(tenant, after.clone().map(ListedClient::from), max);
        let stored = if self.state.lists_stored_data(tenant) {
            inbox.clients().page(tenant, after.as_ref(), max).await?
        } else {
            // Other nodes list all other sessions.
            let own = connected.iter().map(|outbox| outbox.client().clone());
            inbox.clients().query(tenant, &Vec::from_iter(own)).await?
        };
        let mut known: BTreeMap<ListedClient, KnownClient> = BTreeMap::new();
        for stored in stored {
            let client = ListedClient::from(stored.client.clone());
            known.entry(client).or_default().stored = Some(stored);
        }
        for outbox in connected {
            let client = outbox.listed_client().clone();
            known.entry(client).or_default().connected = Some(connected_state(&outbox));
        }
        // Both lists have their first `max` clients, so the first `max` of both together have no gap.
        let more = known.len() >= max;
        let known = known.into_values().take(max).collect();
        let clients = self.described(tenant, known).await?;
        let page = ClientPage {
            clients,
            more,
            examined_until: None,
        };
        Ok(page.shortened())
    }

    /// One client of a tenant, if this node knows it.
    pub(crate) async fn client(
        &self,
        tenant: TenantId,
        client: ClientId,
    ) -> Result<ClientPage, ReadError> {
        let outbox = self
            .state
            .connections
            .client(tenant, &ListedClient::from(client.clone()));
        if outbox.is_none() && !self.state.lists_stored_data(tenant) {
            return Ok(ClientPage::default());
        }
        let clients = self.state.inbox.clients();
        let stored = clients.query(tenant, &[client]).await?.pop();
        let connected = outbox.map(|outbox| connected_state(&outbox));
        if stored.is_none() && connected.is_none() {
            return Ok(ClientPage::default());
        }
        let known = vec![KnownClient { connected, stored }];
        let clients = self.described(tenant, known).await?;
        Ok(ClientPage {
            clients,
            ..ClientPage::default()
        })
    }

    fn connected_after(
        &self,
        tenant: TenantId,
        mut after: Option<ListedClient>,
        max: usize,
    ) -> Vec<Arc<Outbox>> {
        let mut connected = Vec::new();
        while connected.len() < max {
            let next = self.state.connections.clients_after(tenant, after.as_ref());
            let Some(last) = next.last() else { break };
            after = Some(last.listed_client().clone());
            connected.extend(next);
        }
        // The longest ones come last.
        let is_listed =
            |outbox: &Arc<Outbox>| outbox.client().as_bytes().len() <= CLIENT_ID_LEN_MAX;
        connected.truncate(max.min(connected.partition_point(is_listed)));
        connected
    }

    async fn described(
        &self,
        tenant: TenantId,
        known: Vec<KnownClient>,
    ) -> Result<Vec<ClientState>, ReadError> {
        let offline = known.iter().filter(|known| known.connected.is_none());
        let principals = offline.filter_map(|known| Some(known.stored.as_ref()?.principal));
        let usernames = self.usernames(tenant, principals.collect()).await?;
        let own = self.state.dist.node();
        let date_ahead_ms = self.state.environment.date_ahead_ms();
        let described = known.into_iter();
        Ok(described
            .filter_map(|known| known.described(&usernames, own))
            .map(|client| with_dates(client, date_ahead_ms))
            .collect())
    }

    /// Looks them up on a thread that serves no sockets, because that may read the disk.
    async fn usernames(
        &self,
        tenant: TenantId,
        mut principals: BTreeSet<PrincipalId>,
    ) -> Result<Usernames, ReadError> {
        if principals.is_empty() {
            return Ok(Usernames::new());
        }
        let config = self.state.config.clone();
        let mut usernames = Usernames::new();
        let step = move |budget: &mut StepBudget| {
            while budget.take_row() {
                let Some(principal) = principals.pop_first() else {
                    return ControlFlow::Break(std::mem::take(&mut usernames));
                };
                usernames.insert(principal, username(&config, tenant, principal));
            }
            ControlFlow::Continue(())
        };
        let looked_up = self.state.dist.walks().run(tenant, step).await;
        looked_up.ok_or(ReadError::Closed)
    }
}

impl KnownClient {
    fn described(self, usernames: &Usernames, own: NodeId) -> Option<ClientState> {
        let Self { connected, stored } = self;
        let Some(stored) = stored else {
            return connected;
        };
        let Some(connected) = connected else {
            return Some(ClientState {
                client_id: stored.client.as_str().to_owned(),
                username: usernames.get(&stored.principal).cloned().flatten(),
                presence: presence_of(stored.presence, own),
                session_expiry_seconds: stored.expiry_seconds,
                subscriptions: stored.subscriptions,
                queued_messages: stored.queued_messages,
            });
        };
        Some(ClientState {
            session_expiry_seconds: stored.expiry_seconds,
            queued_messages: stored.queued_messages.max(connected.queued_messages),
            ..connected
        })
    }
}

fn connected_state(outbox: &Outbox) -> ClientState {
    let (version, queued) =
        outbox.inspect(|outbound, _| (outbound.version(), outbound.queued_messages()));
    let protocol = match version {
        ProtocolVersion::V31 => "3.1",
        ProtocolVersion::V311 => "3.1.1",
        ProtocolVersion::V5 => "5",
    };
    ClientState {
        client_id: outbox.client().as_str().to_owned(),
        username: Some(outbox.identity().username.to_string()),
        presence: Presence::Here {
            since_ms: outbox.id().unix_seconds() * 1_000,
            protocol: protocol.to_owned(),
            address: outbox.address(),
        },
        session_expiry_seconds: 0,
        subscriptions: outbox.subscriptions(),
        queued_messages: queued as u64,
    }
}

/// `own`: this node. It has the connection if it is alone, and for a moment when a connection begins or ends.
fn presence_of(presence: StoredPresence, own: NodeId) -> Presence {
    match presence {
        StoredPresence::Online(session) => Presence::Elsewhere {
            node: session.map_or(own, |session| session.node),
        },
        StoredPresence::Offline {
            since_ms,
            expires_ms,
        } => Presence::Offline {
            since_ms,
            expires_ms,
        },
    }
}

/// Turns the times of the stores into dates.
fn with_dates(mut client: ClientState, date_ahead_ms: i64) -> ClientState {
    let to_date = |time_ms: &mut u64| *time_ms = time_ms.saturating_add_signed(date_ahead_ms);
    match &mut client.presence {
        Presence::Here { since_ms, .. } => to_date(since_ms),
        Presence::Offline {
            since_ms,
            expires_ms,
        } => since_ms.iter_mut().chain(expires_ms).for_each(to_date),
        Presence::Elsewhere { .. } => {}
    }
    client
}

/// A device without a credential has a principal that no credential has.
fn username(config: &Config, tenant: TenantId, principal: PrincipalId) -> Option<String> {
    let credential = CredentialId::from_bytes(*principal.as_bytes());
    match config.message_writer(tenant, credential)? {
        MessageWriter::Present(record) | MessageWriter::Deleted(Some(record)) => {
            Some(record.username.to_string())
        }
        MessageWriter::Deleted(None) => None,
    }
}
