//! Reads a range of a stored payload, for those who look at messages without receiving them.

use std::ops::Range;

use tessera_shard::{RowError, Rows};
use tessera_tenancy::TenantId;

use super::form::{PART_BYTES, PayloadRef, Row};

/// A copy of some bytes of a payload.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Excerpt {
    /// Where they begin.
    pub offset: usize,
    /// Those of the wanted range that the payload has.
    pub bytes: Vec<u8>,
    /// The length of the whole payload.
    pub payload_len: usize,
}

impl Excerpt {
    /// Reads a range of a message's payload: of `large` if it is stored in parts, otherwise of `inline`. Only the parts in
    /// the range are read. `None`: the large payload was removed.
    pub fn read(
        rows: &dyn Rows,
        tenant: TenantId,
        (inline, large): (&[u8], Option<PayloadRef>),
        range: &Range<usize>,
    ) -> Result<Option<Self>, RowError> {
        let payload_len = large.map_or(inline.len(), |large| large.bytes());
        let end = range.end.min(payload_len);
        let offset = range.start.min(end);
        let bytes = match large {
            None => Some(inline[offset..end].to_vec()),
            Some(large) => read_parts(rows, tenant, large, offset..end)?,
        };
        Ok(bytes.map(|bytes| Self {
            offset,
            bytes,
            payload_len,
        }))
    }
}

fn read_parts(
    rows: &dyn Rows,
    tenant: TenantId,
    payload: PayloadRef,
    range: Range<usize>,
) -> Result<Option<Vec<u8>>, RowError> {
    let mut bytes = Vec::with_capacity(range.len());
    while bytes.len() < range.len() {
        let at = range.start + bytes.len();
        let index = u16::try_from(at / PART_BYTES).unwrap_or(u16::MAX);
        let part = rows.get(&Row::Part(payload.id, index).key(tenant))?;
        let start = at % PART_BYTES;
        let wanted = start..PART_BYTES.min(start + range.end - at);
        let Some(read) = part.as_deref().and_then(|part| part.get(wanted)) else {
            return Ok(None);
        };
        bytes.extend_from_slice(read);
    }
    Ok(Some(bytes))
}
