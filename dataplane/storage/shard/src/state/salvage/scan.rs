//! Reads all rows of a table that can be read, and finds out whose rows cannot.

use std::ops::RangeInclusive;
use std::panic::{AssertUnwindSafe, catch_unwind};

use redb::{ReadOnlyTable, ReadTransaction, ReadableTable as _, ReadableTableMetadata as _};
use tessera_tenancy::TenantId;

use crate::disk::checksum::{Definition, Tag, correct_one_bit, unseal};
use crate::error::RowError;

pub(super) type TenantSpan = RangeInclusive<TenantId>;
type Visit<'v> = dyn FnMut(&[u8], &[u8]) -> Result<(), RowError> + 'v;
type Table = ReadOnlyTable<&'static [u8], &'static [u8]>;

const LAST_TENANT: TenantId = TenantId::from_bytes([u8::MAX; 16]);

#[derive(Debug, Default)]
pub(super) struct Findings {
    pub(super) corrected_rows: u64,
    pub(super) lost: Vec<TenantSpan>,
}

/// What is missing since the last intact row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Gap {
    None,
    /// Rows with a wrong checksum, whose keys all name this tenant.
    Of(TenantId),
    Unknown,
}

struct Scan {
    tag: Tag,
    last_key: Vec<u8>,
    gap: Gap,
    rows: u64,
    findings: Findings,
}

/// Visits the intact and the corrected rows in the order of their keys.
pub(super) fn scan(
    txn: &ReadTransaction,
    table: Definition,
    tag: Tag,
    visit: &mut Visit<'_>,
) -> Result<Findings, RowError> {
    let table = guarded(|| txn.open_table(table).ok()).ok_or(RowError::undecodable("table"))?;
    let mut scan = Scan {
        tag,
        last_key: Vec::new(),
        gap: Gap::None,
        rows: 0,
        findings: Findings::default(),
    };
    let mut from = Some(Vec::new());
    while let Some(start) = from {
        if let Some(ended) = guarded(|| scan.read_from(&table, &start, visit)) {
            ended?;
            break;
        }
        scan.gap = Gap::Unknown;
        from = next_intact_key(&table, tag, scan.last_key.as_slice().max(start.as_slice()));
    }
    scan.close_gap(LAST_TENANT);
    // A damaged page can hide rows without a trace of whose they were.
    if scan.findings.lost.is_empty() && scan.rows != table.len().map_err(RowError::storage)? {
        return Err(RowError::undecodable("number of rows"));
    }
    Ok(scan.findings)
}

impl Scan {
    /// `None`: a page cannot be read.
    fn read_from(
        &mut self,
        table: &Table,
        from: &[u8],
        visit: &mut Visit<'_>,
    ) -> Option<Result<(), RowError>> {
        for row in table.range(from..).ok()? {
            let (key, stored) = row.ok()?;
            if let Err(error) = self.read_row(key.value(), stored.value(), visit) {
                return Some(Err(error));
            }
        }
        Some(Ok(()))
    }

    fn read_row(
        &mut self,
        key: &[u8],
        stored: &[u8],
        visit: &mut Visit<'_>,
    ) -> Result<(), RowError> {
        if let Some(value) = unseal(self.tag, key, stored) {
            return self.keep(key, value, visit);
        }
        if let Some((key, value)) = correct_one_bit(self.tag, key, stored) {
            self.findings.corrected_rows += 1;
            return self.keep(&key, &value, visit);
        }
        let gap = Gap::Of(tenant_of(key));
        self.gap = if [Gap::None, gap].contains(&self.gap) {
            gap
        } else {
            Gap::Unknown
        };
        Ok(())
    }

    fn keep(&mut self, key: &[u8], value: &[u8], visit: &mut Visit<'_>) -> Result<(), RowError> {
        // A damaged branch has led to a page that does not belong here.
        if key <= self.last_key.as_slice() {
            return Err(RowError::undecodable("order of rows"));
        }
        self.close_gap(tenant_of(key));
        key.clone_into(&mut self.last_key);
        self.rows += 1;
        visit(key, value)
    }

    fn close_gap(&mut self, next: TenantId) {
        let last = tenant_of(&self.last_key);
        let span = match std::mem::replace(&mut self.gap, Gap::None) {
            Gap::None => return,
            // The damage may be in the key, so an intact row must confirm the tenant.
            Gap::Of(tenant) if tenant == last || tenant == next => tenant..=tenant,
            Gap::Of(_) | Gap::Unknown => last..=next,
        };
        if self.findings.lost.last() != Some(&span) {
            self.findings.lost.push(span);
        }
    }
}

/// The first row behind a damaged page. It jumps ever further ahead, and walks back from the first place that can be read.
fn next_intact_key(table: &Table, tag: Tag, after: &[u8]) -> Option<Vec<u8>> {
    let tenant = u128::from_be_bytes(*tenant_of(after).as_bytes());
    let jumps = (0..u128::BITS).map(|bits| tenant.saturating_add(1 << bits));
    jumps.chain([u128::MAX]).find_map(|until| {
        let mut first = None;
        guarded(|| {
            for row in table.range(..until.to_be_bytes().as_slice()).ok()?.rev() {
                let (key, stored) = row.ok()?;
                unseal(tag, key.value(), stored.value()).filter(|_| key.value() > after)?;
                first = Some(key.value().to_vec());
            }
            Some(())
        });
        first
    })
}

/// redb verifies no page that it reads, and panics on some damaged ones.
fn guarded<T>(read: impl FnOnce() -> Option<T>) -> Option<T> {
    catch_unwind(AssertUnwindSafe(read)).ok().flatten()
}

/// The first tenant, for a key that is too short to name any.
pub(super) fn tenant_of(key: &[u8]) -> TenantId {
    TenantId::from_bytes(key.first_chunk().copied().unwrap_or_default())
}
