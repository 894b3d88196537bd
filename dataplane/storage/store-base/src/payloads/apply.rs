//! What committed commands do to the rows of large payloads.

use std::ops::ControlFlow;

use tessera_shard::{RowError, Rows, RowsMut};
use tessera_tenancy::TenantId;

use super::form::{Head, PART_BYTES, Part, PayloadId, PayloadRef, Row, due_span};

/// How long a payload without references is kept. A publisher does not wait so long for its message to be stored.
pub(super) const LEASE_MS: u64 = 30_000;
/// Parts that one command removes. Removing a row reads it.
pub(super) const REMOVED_PARTS_MAX: usize = 4;

/// The large payloads of one tenant, as one command changes them.
#[expect(missing_debug_implementations, reason = "rows cannot be shown")]
pub struct PayloadRows<'a> {
    /// The rows of the shard.
    pub rows: &'a mut dyn RowsMut,
    /// The tenant of the command.
    pub tenant: TenantId,
    /// The group's time.
    pub now_ms: u64,
    /// When the store must next call [`remove_due`](Self::remove_due) at the latest. The methods bring it forward.
    pub due_ms: &'a mut Option<u64>,
}

impl PayloadRows<'_> {
    /// Stores a part if it follows those that are there. Otherwise an earlier one was refused, and the payload stays
    /// incomplete.
    pub fn put_part(&mut self, part: &Part<'_>) -> Result<(), RowError> {
        let before = self.head(part.id)?;
        let head = before.unwrap_or_default();
        let offset = usize::from(part.index) * PART_BYTES;
        let is_next =
            offset == head.stored_bytes as usize && (1..=PART_BYTES).contains(&part.bytes.len());
        let (true, Ok(stored_bytes)) = (is_next, u32::try_from(offset + part.bytes.len())) else {
            return Ok(());
        };
        self.rows
            .put(&Row::Part(part.id, part.index).key(self.tenant), part.bytes)?;
        let after = self.renewed(Head {
            stored_bytes,
            ..head
        });
        self.replace(part.id, before, Some(after))
    }

    /// Renews the lease. `false`: the payload is not complete, so no message may refer to it.
    pub fn renew(&mut self, payload: PayloadRef) -> Result<bool, RowError> {
        let head = self.head(payload.id)?;
        let Some(head) = head.filter(|head| head.stored_bytes == payload.bytes) else {
            return Ok(false);
        };
        self.replace(payload.id, Some(head), Some(self.renewed(head)))?;
        Ok(true)
    }

    /// A stored message refers to a payload whose lease the same command has renewed.
    pub fn add_reference(&mut self, payload: PayloadRef) -> Result<(), RowError> {
        self.count_references(payload.id, 1)
    }

    /// A message that referred to the payload is removed.
    pub fn remove_reference(&mut self, payload: PayloadRef) -> Result<(), RowError> {
        self.count_references(payload.id, -1)
    }

    /// Removes the last parts of one payload whose lease has ended. `false`: there is no such payload.
    pub fn remove_due(&mut self) -> Result<bool, RowError> {
        let first = first_due(self.rows, self.tenant)?;
        let Some((lease_end_ms, id)) = first.filter(|(end_ms, _)| *end_ms <= self.now_ms) else {
            return Ok(false);
        };
        let due = Row::Due { lease_end_ms, id };
        let Some(head) = self.head(id)?.filter(|head| head.due_row(id) == Some(due)) else {
            return self.rows.delete(&due.key(self.tenant));
        };
        let parts = (head.stored_bytes as usize).div_ceil(PART_BYTES);
        let kept = parts.saturating_sub(REMOVED_PARTS_MAX);
        for index in (kept..parts).filter_map(|index| u16::try_from(index).ok()) {
            self.rows.delete(&Row::Part(id, index).key(self.tenant))?;
        }
        let stored_bytes = u32::try_from(kept * PART_BYTES)
            .ok()
            .filter(|bytes| *bytes > 0);
        let after = stored_bytes.map(|stored_bytes| Head {
            stored_bytes,
            ..head
        });
        self.replace(id, Some(head), after)?;
        Ok(true)
    }

    fn count_references(&mut self, id: PayloadId, more: i32) -> Result<(), RowError> {
        let before = self.head(id)?;
        let after = before.map(|head| Head {
            references: head.references.saturating_add_signed(more),
            ..head
        });
        self.replace(id, before, after)
    }

    const fn renewed(&self, head: Head) -> Head {
        let lease_end_ms = self.now_ms.saturating_add(LEASE_MS);
        Head {
            lease_end_ms,
            ..head
        }
    }

    fn head(&self, id: PayloadId) -> Result<Option<Head>, RowError> {
        let value = self.rows.get(&Row::Head(id).key(self.tenant))?;
        let decode = |value: &[u8]| Head::decode(value).ok_or(RowError::undecodable("payload"));
        value.as_deref().map(decode).transpose()
    }

    /// Writes the head of a payload, together with the row by which background work finds it.
    fn replace(
        &mut self,
        id: PayloadId,
        before: Option<Head>,
        after: Option<Head>,
    ) -> Result<(), RowError> {
        if let Some(due) = before.and_then(|head| head.due_row(id)) {
            self.rows.delete(&due.key(self.tenant))?;
        }
        let key = Row::Head(id).key(self.tenant);
        let Some(head) = after else {
            return self.rows.delete(&key).map(drop);
        };
        if let Some(due) = head.due_row(id) {
            self.rows.put(&due.key(self.tenant), &[])?;
            *self.due_ms = Some(self.due_ms.unwrap_or(u64::MAX).min(head.lease_end_ms));
        }
        self.rows.put(&key, &head.encode())
    }
}

/// When the first lease ends among the payloads of a tenant that have no references.
pub fn first_payload_due(rows: &dyn Rows, tenant: TenantId) -> Result<Option<u64>, RowError> {
    Ok(first_due(rows, tenant)?.map(|(lease_end_ms, _)| lease_end_ms))
}

fn first_due(rows: &dyn Rows, tenant: TenantId) -> Result<Option<(u64, PayloadId)>, RowError> {
    let ((from, until), mut first) = (due_span(tenant), None);
    rows.scan(&from, &until, &mut |key, _| {
        if let Some(Row::Due { lease_end_ms, id }) = Row::parse(key) {
            first = Some((lease_end_ms, id));
        }
        ControlFlow::Break(())
    })?;
    Ok(first)
}
