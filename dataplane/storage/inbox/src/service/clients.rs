//! Clients with stored sessions, for those who ask about devices.

use std::ops::ControlFlow;

use tessera_mqtt::ClientId;
use tessera_shard::{ReadError, Rows, StepBudget};
use tessera_store_base::SessionIncarnation;
use tessera_tenancy::{CLIENT_ID_LEN_MAX, PrincipalId, TenantId};

use super::Inbox;
use crate::clients::{ClientWalk, StoredClient, stored_client};
use crate::query;
use crate::session::{SessionRef, StoredSubscription};

impl Inbox {
    /// Who owns a stored session, as far as this node has applied the log. `None`: it does not know the session.
    pub fn principal_of(
        &self,
        tenant: TenantId,
        client: &ClientId,
        incarnation: SessionIncarnation,
    ) -> Result<Option<PrincipalId>, ReadError> {
        let row = self.read(tenant, |rows| {
            query::session(rows, tenant, client.as_bytes())
        })?;
        let row = row.filter(|row| row.incarnation == incarnation.0);
        Ok(row.map(|row| row.principal))
    }

    /// The sequence number of the next message that a session's queue gets. All messages that were queued before the call,
    /// through any node, have smaller ones.
    pub async fn queue_end(&self, session: &SessionRef) -> Result<u64, ReadError> {
        let (tenant, client) = (session.tenant, session.client.as_bytes());
        self.catch_up_tenant(tenant).await?;
        let row = self.read(tenant, |rows| query::session(rows, tenant, client))?;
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
