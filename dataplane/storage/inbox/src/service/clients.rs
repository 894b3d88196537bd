//! Clients with stored sessions, for those who ask about devices.

use std::ops::ControlFlow;
use std::time::Duration;

use futures_util::future::try_join_all;
use tessera_mqtt::ClientId;
use tessera_shard::{Freshness, ReadError, Rows, StepBudget};
use tessera_store_base::{SessionIncarnation, by_partition, page_len_per_partition};
use tessera_tenancy::{CLIENT_ID_LEN_MAX, PrincipalId, TenantId};

use super::Inbox;
use crate::attached::SessionRef;
use crate::clients::{ClientWalk, StoredClient, stored_client};
use crate::lookup::{Lookup, SUBSCRIPTIONS_PER_QUERY};
use crate::query;
use crate::scan::armed_will;
use crate::session::StoredSubscription;
use crate::will::ArmedWill;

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
        let (tenant, client) = (session.partition(), session.client.as_bytes());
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
        let (mut found, each) = (
            Vec::<StoredClient>::new(),
            page_len_per_partition(tenant, max),
        );
        while found.len() < max {
            let after = found.last().map(|last| &last.client).or(after);
            let pages = tenant
                .partitions()
                .map(|id| self.clients_of(id, after, each));
            let (merged, has_more) = merge_clients(try_join_all(pages).await?, each);
            found.extend(merged);
            if !has_more {
                break;
            }
        }
        found.truncate(max);
        Ok(found)
    }

    /// The same for one of the tenant's [partitions](TenantId::partitions).
    pub async fn clients_of(
        &self,
        partition: TenantId,
        after: Option<&ClientId>,
        max: usize,
    ) -> Result<Vec<StoredClient>, ReadError> {
        let id_len_max = u16::try_from(CLIENT_ID_LEN_MAX).unwrap_or(u16::MAX);
        let walk = ClientWalk::new(partition, after.map(ClientId::as_bytes), id_len_max, max);
        self.inner
            .store
            .read_in_steps(partition, Freshness::Seen, walk)
            .await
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
        let tenant = tenant.partition_of(client.as_bytes());
        if self.is_remote(tenant) {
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

    /// The will of a client's open connection, also on a node without a replica.
    pub async fn armed_will(
        &self,
        tenant: TenantId,
        client: &ClientId,
    ) -> Result<Option<ArmedWill>, ReadError> {
        let client = client.as_bytes();
        let partition = tenant.partition_of(client);
        let lookup = || Lookup::Wills { client }.encode();
        let read = |rows: &dyn Rows| armed_will(rows, partition, client);
        self.query(partition, lookup, read).await
    }

    /// The stored sessions of those of these clients that have one, also on a node without a replica.
    pub async fn query_clients(
        &self,
        tenant: TenantId,
        clients: &[ClientId],
    ) -> Result<Vec<StoredClient>, ReadError> {
        let (mut found, name_at) = (Vec::new(), |at: &usize| clients[*at].as_bytes());
        let partitions = by_partition(tenant, clients.len(), |at| {
            tenant.partition_of(name_at(&at))
        });
        for (partition, positions) in Vec::from_iter(partitions) {
            for some in positions.chunks(CLIENTS_PER_QUERY) {
                let read = |rows: &dyn Rows| {
                    for at in some {
                        found.extend(stored_client(rows, partition, name_at(at))?);
                    }
                    Ok(())
                };
                let lookup = || Lookup::Clients(some.iter().map(name_at).collect()).encode();
                self.query(partition, lookup, read).await?;
            }
        }
        Ok(found)
    }

    /// The stored session of a client, as far as this node has applied the log. Not if it is [remote](Self::is_remote).
    pub fn client(
        &self,
        tenant: TenantId,
        client: &ClientId,
    ) -> Result<Option<StoredClient>, ReadError> {
        let tenant = tenant.partition_of(client.as_bytes());
        self.read(tenant, |rows| {
            stored_client(rows, tenant, client.as_bytes())
        })
    }
}

/// The clients of several pages in the order of lists, as far as no page may have left one out. A page with `page_len` clients
/// may have more, which the second value tells.
fn merge_clients(pages: Vec<Vec<StoredClient>>, page_len: usize) -> (Vec<StoredClient>, bool) {
    let order = |a: &ClientId, b: &ClientId| {
        (a.as_bytes().len(), a.as_bytes()).cmp(&(b.as_bytes().len(), b.as_bytes()))
    };
    let full = pages.iter().filter(|page| page.len() == page_len);
    let end = full
        .filter_map(|page| Some(page.last()?.client.clone()))
        .min_by(order);
    let mut merged = Vec::from_iter(pages.into_iter().flatten());
    merged.retain(|one| {
        end.as_ref()
            .is_none_or(|end| order(&one.client, end).is_le())
    });
    merged.sort_by(|a, b| order(&a.client, &b.client));
    (merged, end.is_some())
}
