//! Removes the rows of a deleted tenant in bounded steps.

use tessera_shard::{RowError, RowsMut};
use tessera_store_base::{Erased, erase_span};
use tessera_tenancy::TenantId;

use super::change::decoded;
use crate::keys::{Row, to_erase};
use crate::rows::TenantRow;

/// Removes some rows of a tenant. Between two steps the remaining rows are not consistent. So the
/// tenant's own row is marked first and removed last.
pub(super) fn erase(rows: &mut dyn RowsMut, tenant: TenantId) -> Result<Erased, RowError> {
    let mut erased = Erased::default();
    for span in to_erase(tenant) {
        let step = erase_span(rows, &span)?;
        erased.rows += step.rows;
        if step.more {
            mark(rows, tenant)?;
            return Ok(Erased {
                more: true,
                ..erased
            });
        }
    }
    erased.rows += u64::from(rows.delete(&Row::Tenant.key(tenant))?);
    Ok(erased)
}

fn mark(rows: &mut dyn RowsMut, tenant: TenantId) -> Result<(), RowError> {
    let key = Row::Tenant.key(tenant);
    let figures = match rows.get(&key)? {
        None => TenantRow::default(),
        Some(value) => decoded(TenantRow::decode(&value), "tenant")?,
    };
    if figures.is_erased {
        return Ok(());
    }
    let marked = TenantRow {
        is_erased: true,
        ..figures
    };
    rows.put(&key, &marked.encode())
}
