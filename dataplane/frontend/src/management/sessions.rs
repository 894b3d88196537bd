//! Ends connections and sessions of clients, on behalf of the REST API.

use std::sync::Arc;

use tessera_inbox::{
    AttachLog, AttachRequest, LiveGrant, Owner, SessionError, SessionKind, StoredClient, WillEnd,
};
use tessera_mqtt::{ClientId, Message};
use tessera_tenancy::TenantId;

use crate::background::ended::deleted_session;
use crate::frontend::Frontend;
use crate::management::error::RequestError;
use crate::outbox::{EndReason, ListedClient};

/// Owns a session for the moment in which it is changed.
#[derive(Debug)]
pub(super) struct NoConnection;

impl Owner for NoConnection {
    fn taken_over(&self) {}

    fn is_connection(&self) -> bool {
        false
    }

    fn available(&self) {}

    fn room(&self) -> usize {
        0
    }

    fn notify_shared(&self) -> bool {
        false
    }

    fn deliver_live(&self, _message: &Message, _grant: &LiveGrant<'_>) -> bool {
        false
    }
}

impl Frontend {
    /// Ends the client's connection to this node, if there is one. When this returns, it handles no more packets.
    pub(crate) async fn disconnect(&self, tenant: TenantId, client: &ClientId) {
        let client = ListedClient::from(client.clone());
        if let Some(outbox) = self.state.connections.client(tenant, &client) {
            outbox.end(EndReason::EndedByOperator);
            outbox.closed().await;
        }
    }

    /// Ends the client's connection and its stored session, with its subscriptions and queue.
    pub(crate) async fn delete_session(
        &self,
        tenant: TenantId,
        client: &ClientId,
    ) -> Result<(), RequestError> {
        self.disconnect(tenant, client).await;
        let clients = self.state.inbox.clients();
        let stored = clients.query(tenant, std::slice::from_ref(client));
        match stored.await?.pop() {
            Some(stored) => self.end_stored(tenant, stored).await,
            None => Ok(()),
        }
    }

    /// Does what a device does that connects with Clean Start and leaves at once.
    async fn end_stored(&self, tenant: TenantId, stored: StoredClient) -> Result<(), RequestError> {
        if !self.state.dist.is_in_contact(tenant) {
            return Err(RequestError::NoLease);
        }
        let is_logged = self.state.is_log_configured(tenant);
        let request = AttachRequest {
            tenant,
            client: Arc::new(stored.client.clone()),
            principal: stored.principal,
            arrived_ms: self.state.environment.now_ms(),
            clean_start: true,
            kind: SessionKind::Transient,
            owner: Arc::new(NoConnection),
            will: None,
            log: match is_logged {
                true => AttachLog::Deletion,
                false => AttachLog::Nothing,
            },
        };
        let attached = self.state.inbox.attach(request).await?;
        if let Some(former) = &attached.former
            && let Some(tenant) = self.state.tenants.known(tenant)
        {
            // Whoever replaces a connection flushes for it.
            former.closed().await;
            let is_owner = || self.state.inbox.is_owner(&attached.session);
            self.state.flush(&tenant, &stored.client, is_owner).await;
            self.state.tenants.release(tenant);
        }
        let detaching = self
            .state
            .inbox
            .detach(&attached.session, None, WillEnd::Dropped);
        match detaching.await {
            // Stale: the device is back already, with a new session.
            Ok(_) | Err(SessionError::Stale) => {}
            Err(error) => return Err(error.into()),
        }
        let logs = self.state.inbox.event_log();
        let has_open_log = logs.is_open_for(&attached.session).unwrap_or(is_logged);
        if attached.ended.is_some() && !has_open_log {
            let date_ms = self.state.environment.date_ms();
            let event = deleted_session(stored.client.as_bytes());
            self.state.events.report(tenant, date_ms, event);
        }
        Ok(())
    }
}
