//! Reads the tenants of a bank from the disk.

use std::ops::ControlFlow;
use std::sync::Arc;

use tessera_tenancy::{TenantId, TenantRecord};

use crate::disk::{Disk, DiskError};
use crate::keys::{self, Bank, Kind, NOBODY};
use crate::provided::ProvidedValues;
use crate::rows;

/// What holds for a tenant, if there is one.
pub(crate) fn read(
    disk: &dyn Disk,
    bank: Bank,
    tenant: TenantId,
) -> Result<Option<Arc<TenantRecord>>, DiskError> {
    let row = disk.get(&keys::tenant(bank, tenant))?;
    row.map(|row| effective(disk, tenant, rows::decode_tenant(&row)?))
        .transpose()
}

/// A pushed record, with the values that the node's provider of settings gives instead.
pub(crate) fn effective(
    disk: &dyn Disk,
    tenant: TenantId,
    pushed: TenantRecord,
) -> Result<Arc<TenantRecord>, DiskError> {
    let Some(row) = disk.get(&keys::provided(tenant))? else {
        return Ok(Arc::new(pushed));
    };
    let values =
        ProvidedValues::read(&row).map_err(|_not_values| rows::damaged("provided settings"))?;
    Ok(Arc::new(values.instead_of(&pushed)))
}

/// The next tenants after the id `after`, sorted by id; at most `max`.
pub(crate) fn ids(
    disk: &dyn Disk,
    bank: Bank,
    after: Option<TenantId>,
    max: usize,
) -> Result<Vec<TenantId>, DiskError> {
    ids_under(disk, &keys::kind(NOBODY, bank, Kind::Tenant), after, max)
}

/// The same for any kind of row whose key is a prefix and a tenant.
pub(crate) fn ids_under(
    disk: &dyn Disk,
    prefix: &[u8],
    after: Option<TenantId>,
    max: usize,
) -> Result<Vec<TenantId>, DiskError> {
    let mut from = prefix.to_vec();
    if let Some(after) = after {
        from.extend_from_slice(after.as_bytes());
        from.push(0);
    }
    let mut ids = Vec::new();
    disk.scan_from(prefix, &from, &mut |key, _| {
        if ids.len() == max {
            return ControlFlow::Break(());
        }
        ids.push(keys::id_at_end(key).map(TenantId::from_bytes));
        ControlFlow::Continue(())
    })?;
    let ids: Option<Vec<TenantId>> = ids.into_iter().collect();
    ids.ok_or_else(|| rows::damaged("tenant"))
}
