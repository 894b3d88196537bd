//! Short reads: the figures of a tenant, and what expires.

use std::ops::ControlFlow;

use tessera_shard::{RowError, Rows};
use tessera_store_base::payloads::first_payload_due;
use tessera_store_base::{Figures, first_tenant, next_tenant};
use tessera_tenancy::TenantId;

use crate::apply::read_figures;
use crate::keys::{Row, due_until};
use crate::message::TenantFigures;

/// Tenants that one step of a full scan visits.
const TENANTS_MAX: usize = 256;

/// What a tenant has.
pub(crate) fn figures(rows: &dyn Rows, tenant: TenantId) -> Result<TenantFigures, RowError> {
    read_figures(rows.get(&Row::Figures.key(tenant))?.as_deref())
}

/// When the first message of a tenant expires, its first publisher is forgotten, or its first large payload is removed.
pub(crate) fn first_due(rows: &dyn Rows, tenant: TenantId) -> Result<Option<u64>, RowError> {
    let mut first = None;
    let (from, until) = due_until(tenant, u64::MAX);
    rows.scan(&from, &until, &mut |key, _| {
        if let Some((_, Row::Due { due_ms, .. } | Row::PublisherDue { due_ms, .. })) =
            Row::parse(key)
        {
            first = Some(due_ms);
        }
        BREAK
    })?;
    Ok(first
        .into_iter()
        .chain(first_payload_due(rows, tenant)?)
        .min())
}

/// What one step of a full scan found.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Scanned {
    /// When something of each tenant expires first.
    pub(crate) dues: Vec<(TenantId, u64)>,
    /// The tenant that the next step starts with; `None`: the whole shard was read.
    pub(crate) next: Option<[u8; 16]>,
}

/// One step of a full scan, from the tenant `from` on.
pub(crate) fn full_scan(rows: &dyn Rows, from: [u8; 16]) -> Result<Scanned, RowError> {
    let mut scanned = Scanned::default();
    let mut from = from;
    for _ in 0..TENANTS_MAX {
        let Some(tenant) = first_tenant(rows, &from)? else {
            return Ok(scanned);
        };
        let due = first_due(rows, tenant)?;
        scanned.dues.extend(due.map(|due_ms| (tenant, due_ms)));
        let Some(next) = next_tenant(tenant) else {
            return Ok(scanned);
        };
        from = next;
    }
    scanned.next = Some(from);
    Ok(scanned)
}

const BREAK: ControlFlow<()> = ControlFlow::Break(());

impl Figures for TenantFigures {
    fn key(tenant: TenantId) -> Vec<u8> {
        Row::Figures.key(tenant)
    }

    fn read(rows: &dyn Rows, tenant: TenantId) -> Result<Self, RowError> {
        figures(rows, tenant)
    }
}
