//! Finds the tenants that have rows, and removes all rows of one in bounded steps.

use std::ops::{Add, ControlFlow};

use tessera_shard::{RowError, Rows, RowsMut};
use tessera_tenancy::TenantId;

/// Rows that one step removes at most. This takes about a millisecond, and other commands wait for
/// it.
const ERASED_ROWS_MAX: usize = 200;

/// A step ends after so many bytes of rows, because it reads what it removes.
const ERASED_BYTES_MAX: usize = 1 << 20;

/// What one step removed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Erased {
    /// How many rows.
    pub rows: u64,
    /// Whether there are more.
    pub more: bool,
}

impl Add for Erased {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self {
            rows: self.rows + other.rows,
            more: self.more || other.more,
        }
    }
}

/// The keys of a tenant, from this kind of rows on: `from` and `until` of a scan.
pub fn tenant_span(tenant: TenantId, kind: u8) -> (Vec<u8>, Vec<u8>) {
    let from = [tenant.as_bytes(), &[kind][..]].concat();
    let until = next_tenant(tenant).map_or_else(Vec::new, |next| next.to_vec());
    (from, until)
}

/// The first keys of a span, as many as one step removes, and whether there are more.
pub fn keys_to_erase(
    rows: &dyn Rows,
    (from, until): &(Vec<u8>, Vec<u8>),
) -> Result<(Vec<Vec<u8>>, bool), RowError> {
    let (mut keys, mut bytes, mut more) = (Vec::new(), 0, false);
    rows.scan(from, until, &mut |key, value| {
        more = keys.len() >= ERASED_ROWS_MAX || bytes >= ERASED_BYTES_MAX;
        if more {
            return ControlFlow::Break(());
        }
        bytes += key.len() + value.len();
        keys.push(key.to_vec());
        ControlFlow::Continue(())
    })?;
    Ok((keys, more))
}

/// Removes the first rows of a span.
pub fn erase_span(rows: &mut dyn RowsMut, span: &(Vec<u8>, Vec<u8>)) -> Result<Erased, RowError> {
    let (keys, more) = keys_to_erase(rows, span)?;
    let mut erased = Erased { rows: 0, more };
    for key in keys {
        erased.rows += u64::from(rows.delete(&key)?);
    }
    Ok(erased)
}

/// The next tenants with rows after the id `after`, sorted by id; at most `max`. Each needs one
/// seek.
pub fn tenants_after(
    rows: &dyn Rows,
    after: Option<TenantId>,
    max: usize,
) -> Result<Vec<TenantId>, RowError> {
    let mut tenants = Vec::new();
    let mut from = after.map_or(Some([0; 16]), next_tenant);
    while let Some(start) = from.filter(|_| tenants.len() < max) {
        let found = first_tenant(rows, &start)?;
        tenants.extend(found);
        from = found.and_then(next_tenant);
    }
    Ok(tenants)
}

/// The first tenant with rows whose id is `from` or larger.
pub fn first_tenant(rows: &dyn Rows, from: &[u8; 16]) -> Result<Option<TenantId>, RowError> {
    let mut found = None;
    rows.scan(from, &[], &mut |key, _| {
        found = key.first_chunk().copied().map(TenantId::from_bytes);
        ControlFlow::Break(())
    })?;
    Ok(found)
}

/// Whether a tenant has any row.
pub fn has_rows(rows: &dyn Rows, tenant: TenantId) -> Result<bool, RowError> {
    let (from, until) = tenant_span(tenant, 0);
    let mut found = false;
    rows.scan(&from, &until, &mut |_, _| {
        found = true;
        ControlFlow::Break(())
    })?;
    Ok(found)
}

/// The id that follows a tenant's. `None` after the largest id.
pub fn next_tenant(tenant: TenantId) -> Option<[u8; 16]> {
    let next = u128::from_be_bytes(*tenant.as_bytes()).checked_add(1)?;
    Some(next.to_be_bytes())
}

#[cfg(all(test, feature = "memory"))]
mod tests {
    use super::*;
    use crate::MemoryRows;

    fn tenant(byte: u8) -> TenantId {
        TenantId::from_bytes([byte; 16])
    }

    fn rows(of: &[(u8, usize)]) -> MemoryRows {
        let mut rows = MemoryRows::default();
        for (byte, count) in of {
            for number in 0..*count {
                let key = [&tenant(*byte).as_bytes()[..], &number.to_be_bytes()].concat();
                rows.0.insert(key, b"value".to_vec());
            }
        }
        rows
    }

    #[test]
    fn a_tenant_is_removed_in_steps_and_other_tenants_stay() {
        for (erased, others) in [(2, [1, 3]), (0xFF, [1, 3])] {
            let count = ERASED_ROWS_MAX + 1;
            let mut rows = rows(&[(others[0], 1), (erased, count), (others[1], 1)]);
            let span = tenant_span(tenant(erased), 0);
            let first = erase_span(&mut rows, &span).unwrap();
            let last = erase_span(&mut rows, &span).unwrap();
            let max = u64::try_from(ERASED_ROWS_MAX).unwrap();
            assert_eq!((first.rows, first.more), (max, true));
            assert_eq!((last.rows, last.more), (1, false));
            let left = tenants_after(&rows, None, 9).unwrap();
            assert_eq!(left, others.map(tenant));
        }
    }

    #[test]
    fn large_rows_end_a_step_sooner() {
        let mut rows = rows(&[(1, 3)]);
        rows.0
            .values_mut()
            .for_each(|value| value.resize(ERASED_BYTES_MAX, 0));
        let erased = erase_span(&mut rows, &tenant_span(tenant(1), 0)).unwrap();
        assert_eq!((erased.rows, erased.more), (1, true));
    }

    #[test]
    fn tenants_are_found_in_pages() {
        let rows = rows(&[(1, 2), (2, 1), (0xFF, 3)]);
        let first = tenants_after(&rows, None, 2).unwrap();
        assert_eq!(first, [1, 2].map(tenant));
        assert_eq!(
            tenants_after(&rows, Some(tenant(2)), 2).unwrap(),
            [tenant(0xFF)]
        );
        assert_eq!(tenants_after(&rows, Some(tenant(0xFF)), 2).unwrap(), []);
    }
}
