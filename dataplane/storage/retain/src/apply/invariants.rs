//! What holds for a tenant's rows after every command. It reads all of them, so only tests and the simulation check it.

#![expect(
    clippy::unwrap_used,
    reason = "a row that cannot be decoded breaks an invariant"
)]

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use tessera_shard::{RowError, Rows};
use tessera_store_base::payloads::is_payload_key;
use tessera_store_base::tenant_span;
use tessera_tenancy::TenantId;

use super::{cost, read_figures};
use crate::body::{due_of, split_value};
use crate::keys::Row;
use crate::message::TenantFigures;

/// The figures are the sums of the rows, and each message that expires is found by its time.
pub(super) fn assert_invariants(rows: &dyn Rows, tenant: TenantId) -> Result<(), RowError> {
    let (mut sums, (from, until)) = (TenantFigures::default(), tenant_span(tenant, 0));
    let (mut expiring, mut found) = (BTreeSet::new(), BTreeSet::new());
    rows.scan(&from, &until, &mut |key, value| {
        if is_payload_key(key) {
            return ControlFlow::Continue(());
        }
        match Row::parse(key).unwrap().1 {
            Row::Message { path } => {
                sums.messages += 1;
                sums.bytes += cost(path, value);
                let (stored_at_ms, body) = split_value(value).unwrap();
                let due_ms = due_of(body, stored_at_ms).unwrap();
                expiring.extend(due_ms.map(|due_ms| (due_ms, path.to_vec())));
            }
            Row::Due { due_ms, path } => {
                found.insert((due_ms, path.to_vec()));
            }
            Row::Figures
            | Row::Publisher { .. }
            | Row::PublisherDue { .. }
            | Row::PublisherCount => {}
        }
        ControlFlow::Continue(())
    })?;
    let figures = read_figures(rows.get(&Row::Figures.key(tenant))?.as_deref())?;
    assert_eq!(figures, sums, "figures");
    assert_eq!(expiring, found, "rows that find messages by their time");
    Ok(())
}
