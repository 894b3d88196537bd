//! Clients with stored sessions, for those who ask about devices.

use std::ops::ControlFlow;

use futures_util::future::try_join_all;
use tessera_mqtt::ClientId;
use tessera_shard::{Freshness, ReadError, Rows, StepBudget};
use tessera_store_base::{SessionIncarnation, by_partition, page_len_per_partition};
use tessera_tenancy::{CLIENT_ID_LEN_MAX, TenantId};

use super::Inbox;
use crate::clients::{ClientWalk, StoredClient, stored_client};
use crate::lookup::{Lookup, SUBSCRIPTIONS_PER_QUERY};
use crate::query;
use crate::session::StoredSubscription;

/// Clients of one query.
const CLIENTS_PER_QUERY: usize = 128;

/// The clients with stored sessions, whoever owns these. See [`Inbox::clients`].
#[derive(Debug, Clone, Copy)]
pub struct Clients<'a> {
    pub(super) inbox: &'a Inbox,
}

impl Clients<'_> {
    /// The next clients with a stored session after the client `after`, as far as this node has applied the log: shorter
    /// identifiers first. Fewer than `max`: there are no more. Identifiers over [`CLIENT_ID_LEN_MAX`] are left out. It
    /// reads in steps, on another thread.
    pub async fn page(
        self,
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
            let pages = tenant.partitions().map(|id| self.page_of(id, after, each));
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
    pub async fn page_of(
        self,
        partition: TenantId,
        after: Option<&ClientId>,
        max: usize,
    ) -> Result<Vec<StoredClient>, ReadError> {
        let id_len_max = u16::try_from(CLIENT_ID_LEN_MAX).unwrap_or(u16::MAX);
        let walk = ClientWalk::new(partition, after.map(ClientId::as_bytes), id_len_max, max);
        let store = &self.inbox.inner.store;
        store.read_in_steps(partition, Freshness::Seen, walk).await
    }

    /// The next subscriptions of a client's stored session after the filter `after`, shorter ones first; at most `max`.
    /// `None`: it has no stored session. Who owns the session does not matter. It reads on another thread.
    pub async fn subscriptions(
        self,
        tenant: TenantId,
        client: &ClientId,
        after: Option<&str>,
        max: usize,
    ) -> Result<Option<Vec<StoredSubscription>>, ReadError> {
        let tenant = tenant.partition_of(client.as_bytes());
        if self.inbox.is_remote() {
            return self.query_subscriptions(tenant, client, after, max).await;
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
        self.inbox.inner.store.walk(tenant, step).await
    }

    async fn query_subscriptions(
        self,
        tenant: TenantId,
        client: &ClientId,
        after: Option<&str>,
        max: usize,
    ) -> Result<Option<Vec<StoredSubscription>>, ReadError> {
        let mut found: Vec<StoredSubscription> = Vec::new();
        loop {
            let last = found.last().map(|last| last.filter.to_string());
            let page = self
                .inbox
                .query_subscriptions(tenant, client, last.as_deref().or(after));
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
    pub async fn query(
        self,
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
                self.inbox.query(partition, lookup, read).await?;
            }
        }
        Ok(found)
    }

    /// The stored session of a client, as far as this node has applied the log. Not if it is [remote](crate::Inbox::is_remote).
    pub fn get(
        self,
        tenant: TenantId,
        client: &ClientId,
    ) -> Result<Option<StoredClient>, ReadError> {
        let tenant = tenant.partition_of(client.as_bytes());
        self.inbox.read(tenant, |rows| {
            stored_client(rows, tenant, client.as_bytes())
        })
    }

    /// The stored session that each client has now, including ended ones that still have rows. It
    /// sees everything that was committed before the call. It reads in steps, on another thread.
    pub async fn incarnations(
        self,
        tenant: TenantId,
        clients: Vec<ClientId>,
    ) -> Result<Vec<Option<SessionIncarnation>>, ReadError> {
        if tenant.is_spread() || !self.inbox.has(tenant) {
            let rows = clients.iter().map(|client| {
                let client = client.as_bytes();
                self.inbox
                    .session_row(tenant.partition_of(client), client, Freshness::Committed)
            });
            let rows = try_join_all(rows).await?.into_iter();
            return Ok(rows
                .map(|row| row.map(|row| SessionIncarnation(row.incarnation)))
                .collect());
        }
        let shard = self.inbox.inner.store.catch_up(tenant).await?;
        let mut found = Vec::with_capacity(clients.len());
        let step = move |rows: &dyn Rows, budget: &mut StepBudget| {
            while let Some(client) = clients.get(found.len()) {
                if !budget.take_row() {
                    return Ok(ControlFlow::Continue(()));
                }
                let row = query::session(rows, tenant, client.as_bytes())?;
                found.push(row.map(|row| SessionIncarnation(row.incarnation)));
            }
            Ok(ControlFlow::Break(std::mem::take(&mut found)))
        };
        let found = self.inbox.inner.store.walk(tenant, step).await?;
        // Fails if the replica was removed meanwhile. Its successor may not have all sessions yet.
        shard.read(|_rows| Ok(found))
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
