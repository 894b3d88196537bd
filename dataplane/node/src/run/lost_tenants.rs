//! Finishes a salvage: removes the rest of the data that it has given up.
//!
//! Sessions and routes refer to each other, and the log has been applied to both since. If either stayed, a device could be told
//! that its session is present, and then get no messages.

use std::error::Error;
use std::path::Path;

use tessera_frontend::Stores;
use tessera_shard::{LostTenants, ReadError, StoreKind};
use tessera_tenancy::TenantId;

/// Call it before any device is served. After a failure, the next start does it again.
pub(super) async fn erase_lost(shards: &Path, stores: &Stores) -> Result<(), Box<dyn Error>> {
    let Some(lost) = LostTenants::read(shards)? else {
        return Ok(());
    };
    let mut after = None;
    while let Some(id) = next_with_rows(stores, after)? {
        let tenant = id.whole();
        if lost.contains(StoreKind::Dist, tenant) || lost.contains(StoreKind::Inbox, tenant) {
            while stores.dist.erase(tenant).await?.more {}
            while stores.inbox.erase(tenant).await?.more {}
            tracing::warn!(%tenant, "the sessions of a tenant are removed, because a salvage has given them up");
        }
        after = Some(id);
    }
    Ok(LostTenants::clear(shards)?)
}

fn next_with_rows(stores: &Stores, after: Option<TenantId>) -> Result<Option<TenantId>, ReadError> {
    let next = [
        stores.dist.tenants(after, 1)?,
        stores.inbox.tenants(after, 1)?,
    ];
    Ok(next.into_iter().flatten().min())
}
