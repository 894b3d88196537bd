//! Loads the rows of a backup. The tenant's own row is marked until the last step, as while it is erased.

use tessera_shard::{RowError, RowsMut};
use tessera_store_base::read_page;
use tessera_tenancy::TenantId;

use super::change::decoded;
use crate::keys::Row;
use crate::reply::Reply;
use crate::rows::TenantRow;

/// Stores the rows of a page. A tenant that is in use refuses them: the command is late.
pub(super) fn load(
    rows: &mut dyn RowsMut,
    tenant: TenantId,
    page: &[u8],
) -> Result<Reply, RowError> {
    let Some(page) = read_page(page) else {
        return Ok(Reply::Malformed);
    };
    let key_of = |rest: &[u8]| [tenant.as_bytes(), rest].concat();
    let is_first = |(rest, _): &(&[u8], &[u8])| key_of(rest) == Row::Tenant.key(tenant);
    let is_expected = match tenant_row(rows, tenant)? {
        Some(row) => row.is_erased,
        None => page.first().is_none_or(is_first),
    };
    if !is_expected {
        return Ok(Reply::Stale);
    }
    for (rest, value) in page {
        rows.put(&key_of(rest), value)?;
    }
    Ok(Reply::Done)
}

/// All rows are there: other commands are accepted again.
pub(super) fn finish(rows: &mut dyn RowsMut, tenant: TenantId) -> Result<Reply, RowError> {
    if let Some(mut row) = tenant_row(rows, tenant)? {
        row.is_erased = false;
        rows.put(&Row::Tenant.key(tenant), &row.encode())?;
    }
    Ok(Reply::Done)
}

fn tenant_row(rows: &dyn RowsMut, tenant: TenantId) -> Result<Option<TenantRow>, RowError> {
    let value = rows.get(&Row::Tenant.key(tenant))?;
    let row = value.map(|value| decoded(TenantRow::decode(&value), "tenant"));
    row.transpose()
}
