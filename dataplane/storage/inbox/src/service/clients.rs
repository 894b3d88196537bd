//! Clients with stored sessions, for those who ask about devices.

use std::ops::ControlFlow;
use std::time::Duration;

use tessera_mqtt::ClientId;
use tessera_shard::{Freshness, ReadError, Rows, StepBudget};
use tessera_store_base::SessionIncarnation;
use tessera_tenancy::{CLIENT_ID_LEN_MAX, PrincipalId, TenantId};

use super::Inbox;
use crate::clients::{ClientWalk, StoredClient, stored_client};
use crate::lookup::{Lookup, SUBSCRIPTIONS_PER_QUERY};
use crate::query;
use crate::session::{SessionRef, StoredSubscription};

/// How old the principal of a session may be on a node without a replica. It changes only with a new session.
const PRINCIPAL_AGE_MAX: Duration = Duration::from_secs(5);
/// Clients of one query.
const CLIENTS_PER_QUERY: usize = 128;

impl Inbox {
    /// Who owns a stored session, as far as this node knows. `None`: it does not know the session.
    pub fn principal_of(
        &self,
        tenant: TenantId,
        client: &ClientId,
        incarnation: SessionIncarnation,
    ) -> Result<Option<PrincipalId>, ReadError> {
        let row = self.recent_session_row(tenant, client.as_bytes(), PRINCIPAL_AGE_MAX)?;
        let row = row.filter(|row| row.incarnation == incarnation.0);
        Ok(row.map(|row| row.principal))
    }

    /// The sequence number of the next message that a session's queue gets. All messages that were queued before the call,
    /// through any node, have smaller ones.
    pub async fn queue_end(&self, session: &SessionRef) -> Result<u64, ReadError> {
        let (tenant, client) = (session.tenant, session.client.as_bytes());
        let row = self
            .session_row(tenant, client, Freshness::Committed)
            .await?;
        let row = row.filter(|row| row.incarnation == session.incarnation.0);
        Ok(row.map_or(0, |row| row.next))
    }

    /// The next clients with a stored session after the client `after`, as far as this node has applied the log: shorter
    /// identifiers first. Fewer than `max`: there are no more. Identifiers over [`CLIENT_ID_LEN_MAX`] are left out. It
    /// reads in steps, on another thread.
    pub async fn clients(
        &self,
        tenant: TenantId,
        after: Option<&ClientId>,
        max: usize,
    ) -> Result<Vec<StoredClient>, ReadError> {
        let id_len_max = u16::try_from(CLIENT_ID_LEN_MAX).unwrap_or(u16::MAX);
        let mut walk = ClientWalk::new(tenant, after, id_len_max, max);
        let step = move |rows: &dyn Rows, budget: &mut StepBudget| walk.step(rows, budget);
        self.inner.store.walk(tenant, step).await
    }

    /// The next subscriptions of a client's stored session after the filter `after`, shorter ones first; at most `max`.
    /// `None`: it has no stored session. Who owns the session does not matter. It reads on another thread.
    pub async fn stored_subscriptions(
        &self,
        tenant: TenantId,
        client: &ClientId,
        after: Option<&str>,
        max: usize,
    ) -> Result<Option<Vec<StoredSubscription>>, ReadError> {
        if self.is_remote() {
            return self
                .query_stored_subscriptions(tenant, client, after, max)
                .await;
        }
        let (client, after) = (client.clone(), after.map(str::to_owned));
        let step = move |rows: &dyn Rows, _: &mut StepBudget| {
            let client = client.as_bytes();
            let Some(row) = query::session(rows, tenant, client)? else {
                return Ok(ControlFlow::Break(None));
            };
            let after = after.as_deref().map(str::as_bytes);
            let found = query::subscriptions(rows, tenant, row.prefix(client), after, max);
            Ok(ControlFlow::Break(Some(found?)))
        };
        self.inner.store.walk(tenant, step).await
    }

    async fn query_stored_subscriptions(
        &self,
        tenant: TenantId,
        client: &ClientId,
        after: Option<&str>,
        max: usize,
    ) -> Result<Option<Vec<StoredSubscription>>, ReadError> {
        let mut found: Vec<StoredSubscription> = Vec::new();
        loop {
            let last = found.last().map(|last| last.filter.to_string());
            let page = self.query_subscriptions(tenant, client, last.as_deref().or(after));
            let Some((_, page)) = page.await? else {
                return Ok(None);
            };
            let is_last = page.len() < SUBSCRIPTIONS_PER_QUERY;
            found.extend(page);
            if is_last || found.len() >= max {
                found.truncate(max);
                return Ok(Some(found));
            }
        }
    }

    /// The stored sessions of those of these clients that have one, also on a node without a replica.
    pub async fn query_clients(
        &self,
        tenant: TenantId,
        clients: &[ClientId],
    ) -> Result<Vec<StoredClient>, ReadError> {
        let mut found = Vec::new();
        for some in clients.chunks(CLIENTS_PER_QUERY) {
            let read = |rows: &dyn Rows| {
                for client in some {
                    found.extend(stored_client(rows, tenant, client.as_bytes())?);
                }
                Ok(())
            };
            let lookup = || Lookup::Clients(some.iter().map(ClientId::as_bytes).collect()).encode();
            self.query(tenant, lookup, read).await?;
        }
        Ok(found)
    }

    /// The stored session of a client, as far as this node has applied the log.
    pub fn client(
        &self,
        tenant: TenantId,
        client: &ClientId,
    ) -> Result<Option<StoredClient>, ReadError> {
        self.read(tenant, |rows| {
            stored_client(rows, tenant, client.as_bytes())
        })
    }
}
