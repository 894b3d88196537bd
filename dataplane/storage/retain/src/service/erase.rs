//! Removes the messages of deleted tenants in steps.

use futures_util::future::try_join_all;
use tessera_shard::ReadError;
use tessera_store_base::{Erased, has_rows, tenants_after};
use tessera_tenancy::TenantId;

use super::Retain;
use crate::command::{Command, Reply};
use crate::error::ExpireError;

impl Retain {
    /// Removes some rows of a deleted tenant. Call it again while there are more.
    pub async fn erase(&self, tenant: TenantId) -> Result<Erased, ExpireError> {
        self.figures.forget(tenant);
        let erase = |id| self.store.submit(id, Vec::new(), (&Command::Erase).into());
        let replies = try_join_all(tenant.partitions().map(erase)).await?;
        replies
            .iter()
            .try_fold(Erased::default(), |all, reply| match Reply::decode(reply) {
                Some(Reply::Erased(erased)) => Ok(all + erased),
                Some(_) | None => Err(ExpireError::UnexpectedReply),
            })
    }

    /// Whether this node has any row of a tenant in this store, as far as this node has applied the log.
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
        for shard in self.store.shards() {
            let left = max - tenants.len();
            tenants.extend(shard.read(|rows| tenants_after(rows, after, left))?);
        }
        Ok(tenants)
    }
}
