//! The stored forms of large payloads. They are the same in each store.
//!
//! ```text
//! tenant(16) · 20 · 01 · lease end ms(8) · id(24)   empty                a payload without references
//! tenant(16) · 20 · 02 · id(24)                     01 · references(4) · stored bytes(4) · lease end ms(8)
//! tenant(16) · 20 · 02 · id(24) · index(2)          the bytes of one part
//!
//! reference = id(24) · length(4)
//! command   = what the store puts first · id(24) · index(2) · the bytes of the part
//! ```

use tessera_tenancy::TenantId;

use crate::encoding::{Reader, Writer};

/// Bytes of each part but the last. With its key it fills a page of redb, whose sizes are powers of two.
pub(super) const PART_BYTES: usize = 255 * 1024;

/// No store uses this number for a kind of rows of its own.
const PAYLOAD: u8 = 0x20;
const DUE: u8 = 1;
const CONTENT: u8 = 2;
const HEAD_FORM: u8 = 1;
const ID_LEN: usize = 24;

/// Names a payload: the node that has submitted it, that node's incarnation, and a number.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct PayloadId([u8; ID_LEN]);

/// What a stored message has in place of a large payload.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct PayloadRef {
    pub(super) id: PayloadId,
    pub(super) bytes: u32,
}

/// The fields of the command that stores one part.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Part<'a> {
    pub(super) id: PayloadId,
    pub(super) index: u16,
    pub(super) bytes: &'a [u8],
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Row {
    Due { lease_end_ms: u64, id: PayloadId },
    Head(PayloadId),
    Part(PayloadId, u16),
}

/// The value of [`Row::Head`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(super) struct Head {
    pub(super) references: u32,
    pub(super) stored_bytes: u32,
    pub(super) lease_end_ms: u64,
}

/// Whether a key is that of a row of a large payload.
pub fn is_payload_key(key: &[u8]) -> bool {
    key.get(size_of::<TenantId>()) == Some(&PAYLOAD)
}

/// `from` and `until` of a scan of the payloads without references, in the order in which their leases end.
pub(super) fn due_span(tenant: TenantId) -> (Vec<u8>, Vec<u8>) {
    let start = |kind| [&tenant.as_bytes()[..], &[PAYLOAD, kind]].concat();
    (start(DUE), start(CONTENT))
}

impl PayloadId {
    pub(super) fn new(numbers: [u64; 3]) -> Self {
        let mut id = [0; ID_LEN];
        id.copy_from_slice(numbers.map(u64::to_be_bytes).as_flattened());
        Self(id)
    }

    fn read(reader: &mut Reader<'_>) -> Option<Self> {
        reader.take(ID_LEN)?.try_into().ok().map(Self)
    }
}

impl PayloadRef {
    /// The length of the payload.
    pub const fn bytes(self) -> usize {
        self.bytes as usize
    }

    /// The bytes that stand in place of the payload.
    pub fn encode(self) -> Vec<u8> {
        [&self.id.0[..], &self.bytes.to_be_bytes()].concat()
    }

    /// Reads what [`encode`](Self::encode) wrote, from the end of a stored message.
    pub fn at_end_of(message: &[u8]) -> Option<Self> {
        let mut reader = Reader::new(message.last_chunk::<{ ID_LEN + size_of::<u32>() }>()?);
        Some(Self {
            id: PayloadId::read(&mut reader)?,
            bytes: reader.u32()?,
        })
    }
}

impl<'a> Part<'a> {
    /// Writes the fields. They must be the end of the command.
    pub fn write(&self, out: &mut Writer) {
        out.raw(&self.id.0).u16(self.index).raw(self.bytes);
    }

    /// Reads all that is left.
    pub fn read(reader: &mut Reader<'a>) -> Option<Self> {
        Some(Self {
            id: PayloadId::read(reader)?,
            index: reader.u16()?,
            bytes: reader.take(reader.rest().len())?,
        })
    }
}

impl Row {
    pub(super) fn key(self, tenant: TenantId) -> Vec<u8> {
        let mut key = Writer::with_capacity(64);
        key.raw(tenant.as_bytes()).u8(PAYLOAD);
        match self {
            Self::Due { lease_end_ms, id } => key.u8(DUE).u64(lease_end_ms).raw(&id.0),
            Self::Head(id) => key.u8(CONTENT).raw(&id.0),
            Self::Part(id, index) => key.u8(CONTENT).raw(&id.0).u16(index),
        };
        key.finish()
    }

    pub(super) fn parse(key: &[u8]) -> Option<Self> {
        let mut reader = Reader::new(key);
        reader.id()?;
        let row = match (reader.u8()?, reader.u8()?) {
            (PAYLOAD, DUE) => Self::Due {
                lease_end_ms: reader.u64()?,
                id: PayloadId::read(&mut reader)?,
            },
            (PAYLOAD, CONTENT) => match PayloadId::read(&mut reader)? {
                id if reader.rest().is_empty() => Self::Head(id),
                id => Self::Part(id, reader.u16()?),
            },
            _ => return None,
        };
        reader.end(row)
    }
}

impl Head {
    pub(super) fn encode(self) -> Vec<u8> {
        let mut out = Writer::with_capacity(17);
        out.u8(HEAD_FORM)
            .u32(self.references)
            .u32(self.stored_bytes)
            .u64(self.lease_end_ms);
        out.finish()
    }

    pub(super) fn decode(value: &[u8]) -> Option<Self> {
        let mut reader = Reader::new(value.strip_prefix(&[HEAD_FORM])?);
        let head = Self {
            references: reader.u32()?,
            stored_bytes: reader.u32()?,
            lease_end_ms: reader.u64()?,
        };
        reader.end(head)
    }

    /// The row by which background work finds the payload, if no message refers to it.
    pub(super) fn due_row(self, id: PayloadId) -> Option<Row> {
        let lease_end_ms = self.lease_end_ms;
        (self.references == 0).then_some(Row::Due { lease_end_ms, id })
    }
}
