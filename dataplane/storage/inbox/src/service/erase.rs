//! Removes the data of deleted tenants in steps.

use std::ops::ControlFlow;

use futures_util::future::try_join_all;
use tessera_mqtt::ClientId;
use tessera_shard::{Freshness, ReadError, Rows, StepBudget};
use tessera_store_base::{Erased, SessionIncarnation, has_rows, tenants_after};
use tessera_tenancy::TenantId;

use super::Inbox;
use crate::command::Command;
use crate::error::SessionError;
use crate::query;
use crate::reply::Reply;

impl Inbox {
    /// Removes some rows of a deleted tenant. Call it again while there are more. After the first
    /// step, other commands of the tenant are refused until the last step.
    pub async fn erase(&self, tenant: TenantId) -> Result<Erased, SessionError> {
        self.inner.figures.forget(tenant);
        let replies = tenant
            .with_partitions()
            .map(|id| self.propose(id, Command::Erase));
        let replies = try_join_all(replies).await?;
        replies
            .into_iter()
            .try_fold(Erased::default(), |all, reply| {
                let Reply::Erased(erased) = reply else {
                    return Err(SessionError::UnexpectedReply);
                };
                Ok(all + erased)
            })
    }

    /// Whether this store has any row of a tenant, as far as this node has applied the log.
    pub fn has_data(&self, tenant: TenantId) -> Result<bool, ReadError> {
        if self.has_no_replicas() {
            return Ok(false);
        }
        let has_rows = |found, id| Ok(found || self.shard(id).read(|rows| has_rows(rows, id))?);
        tenant.with_partitions().try_fold(false, has_rows)
    }

    /// The next tenants and partitions with rows after the id `after`, sorted by id; at most `max`.
    pub fn tenants(&self, after: Option<TenantId>, max: usize) -> Result<Vec<TenantId>, ReadError> {
        let mut tenants = Vec::new();
        for shard in self.inner.store.shards() {
            let left = max - tenants.len();
            tenants.extend(shard.read(|rows| tenants_after(rows, after, left))?);
        }
        Ok(tenants)
    }

    /// The stored session that each client has now, including ended ones that still have rows. It
    /// sees everything that was committed before the call. It reads in steps, on another thread.
    pub async fn incarnations(
        &self,
        tenant: TenantId,
        clients: Vec<ClientId>,
    ) -> Result<Vec<Option<SessionIncarnation>>, ReadError> {
        if tenant.is_spread() || self.has_no_replicas() {
            let rows = clients.iter().map(|client| {
                let client = client.as_bytes();
                self.session_row(tenant.partition_of(client), client, Freshness::Committed)
            });
            let rows = try_join_all(rows).await?.into_iter();
            return Ok(rows
                .map(|row| row.map(|row| SessionIncarnation(row.incarnation)))
                .collect());
        }
        let shard = self.inner.store.catch_up(tenant).await?;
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
        let found = self.inner.store.walk(tenant, step).await?;
        // Fails if the replica was removed meanwhile. Its successor may not have all sessions yet.
        shard.read(|_rows| Ok(found))
    }
}
