//! Removes the data of deleted tenants in steps.

use futures_util::future::try_join_all;
use tessera_shard::ReadError;
use tessera_store_base::{Erased, has_rows, tenants_after};
use tessera_tenancy::TenantId;

use super::Inbox;
use crate::command::Command;
use crate::error::SessionError;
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
}
