//! Removes the data of deleted tenants in steps.

use std::ops::ControlFlow;

use tessera_mqtt::ClientId;
use tessera_shard::{ReadError, Rows, StepBudget};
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
        let reply = self.propose(tenant, Command::Erase).await?;
        let Reply::Erased(erased) = reply else {
            return Err(SessionError::UnexpectedReply);
        };
        Ok(erased)
    }

    /// Whether this store has any row of a tenant, as far as this node has applied the log.
    pub fn has_data(&self, tenant: TenantId) -> Result<bool, ReadError> {
        if self.is_remote() {
            return Ok(false);
        }
        self.shard(tenant).read(|rows| has_rows(rows, tenant))
    }

    /// The next tenants with rows after the id `after`, sorted by id; at most `max`.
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
