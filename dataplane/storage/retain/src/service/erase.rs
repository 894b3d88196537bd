//! Removes the messages of deleted tenants in steps.

use tessera_shard::ReadError;
use tessera_store_base::{Erased, has_rows, tenants_after};
use tessera_tenancy::TenantId;

use super::Retain;
use crate::command::{Command, Reply};
use crate::error::ExpireError;

impl Retain {
    /// Removes some rows of a deleted tenant. Call it again while there are more.
    pub async fn erase(&self, tenant: TenantId) -> Result<Erased, ExpireError> {
        let submission = (&Command::Erase).into();
        let reply = self.store.submit(tenant, Vec::new(), submission).await?;
        match Reply::decode(&reply) {
            Some(Reply::Erased(erased)) => Ok(erased),
            Some(Reply::Malformed | Reply::Put(_) | Reply::PutAll(_) | Reply::Expired { .. })
            | None => Err(ExpireError::UnexpectedReply),
        }
    }

    /// Whether this node has any row of a tenant in this store, as far as this node has applied the log.
    pub fn has_data(&self, tenant: TenantId) -> Result<bool, ReadError> {
        if self.store.is_remote() {
            return Ok(false);
        }
        self.shard(tenant).read(|rows| has_rows(rows, tenant))
    }

    /// The next tenants with rows after the id `after`, sorted by id; at most `max`.
    pub fn tenants(&self, after: Option<TenantId>, max: usize) -> Result<Vec<TenantId>, ReadError> {
        let mut tenants = Vec::new();
        for shard in self.store.shards() {
            let left = max - tenants.len();
            tenants.extend(shard.read(|rows| tenants_after(rows, after, left))?);
        }
        Ok(tenants)
    }
}
