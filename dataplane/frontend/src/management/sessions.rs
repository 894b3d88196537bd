//! Ends connections and sessions of clients, on behalf of the REST API or of the owner of their identifier.

use std::sync::Arc;

use tessera_inbox::{
    AttachLog, AttachRequest, LiveGrant, Owner, SessionError, SessionKind, WillEnd,
};
use tessera_mqtt::{ClientId, Message};
use tessera_tenancy::{PrincipalId, TenantId};

use crate::background::ended::deleted_session;
use crate::management::error::RequestError;
use crate::outbox::{EndReason, ListedClient};
use crate::state::FrontendState;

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

impl FrontendState {
    /// Ends the client's connection to this node, if there is one. When this returns, it handles no more packets.
    pub(crate) async fn disconnect(&self, tenant: TenantId, client: &ClientId) {
        let client = ListedClient::from(client.clone());
        if let Some(outbox) = self.connections.client(tenant, &client) {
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
        let clients = self.inbox.clients();
        let stored = clients.query(tenant, std::slice::from_ref(client));
        match stored.await?.pop() {
            Some(stored) => self.end_session(tenant, client, stored.principal).await,
            None => Ok(()),
        }
    }

    /// Does what a device of this principal does that connects with Clean Start and leaves at once.
    pub(crate) async fn end_session(
        &self,
        tenant: TenantId,
        client: &ClientId,
        principal: PrincipalId,
    ) -> Result<(), RequestError> {
        if !self.dist.is_in_contact(tenant) {
            return Err(RequestError::NoLease);
        }
        let is_logged = self.is_log_configured(tenant);
        let request = AttachRequest {
            tenant,
            client: Arc::new(client.clone()),
            principal,
            arrived_ms: self.environment.now_ms(),
            clean_start: true,
            kind: SessionKind::Transient,
            owner: Arc::new(NoConnection),
            will: None,
            log: match is_logged {
                true => AttachLog::Deletion,
                false => AttachLog::Nothing,
            },
        };
        let attached = self.inbox.attach(request).await?;
        if let Some(former) = &attached.former
            && let Some(tenant) = self.tenants.known(tenant)
        {
            // Whoever replaces a connection flushes for it.
            former.closed().await;
            let is_owner = || self.inbox.is_owner(&attached.session);
            self.flush(&tenant, client, is_owner).await;
            self.tenants.release(tenant);
        }
        let detaching = self.inbox.detach(&attached.session, None, WillEnd::Dropped);
        match detaching.await {
            // Stale: the device is back already, with a new session.
            Ok(_) | Err(SessionError::Stale) => {}
            Err(error) => return Err(error.into()),
        }
        let logs = self.inbox.event_log();
        let has_open_log = logs.is_open_for(&attached.session).unwrap_or(is_logged);
        if attached.ended.is_some() && !has_open_log {
            let date_ms = self.environment.date_ms();
            let event = deleted_session(client.as_bytes());
            self.events.report(tenant, date_ms, event);
        }
        Ok(())
    }
}
