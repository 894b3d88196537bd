//! What only the partitions of a spread tenant store: transfers between shared queues, and reviews of rows that depend on
//! something outside the partition.

use tessera_store_base::{Reader, Writer};
use tessera_tenancy::{Partition, TenantId};

const FORM: u8 = 1;

/// The bits of a number below those that name its partition.
const COUNTER_BITS: u32 = 44;

/// The numbers of a partition's sessions, wills and registrations follow this one. So they are unique in the tenant.
pub(crate) fn numbers_start(tenant: TenantId) -> u64 {
    tenant.partition().map_or(0, start_of)
}

/// What a number of an ordinary tenant becomes in a partition. `None`: it is too large.
pub(crate) fn number_in(partition: Partition, number: u64) -> Option<u64> {
    (number >> COUNTER_BITS == 0).then(|| start_of(partition) + number)
}

fn start_of(partition: Partition) -> u64 {
    (u64::from(partition.index()) + 1) << COUNTER_BITS
}

/// The partition of a tenant that has given out a number. For other numbers and tenants it is `tenant` itself.
pub(crate) fn partition_of_number(tenant: TenantId, number: u64) -> TenantId {
    let index = u8::try_from(number >> COUNTER_BITS)
        .ok()
        .and_then(|number| number.checked_sub(1));
    index
        .and_then(Partition::new)
        .map_or(tenant, |partition| tenant.in_partition(partition))
}

/// Whether another partition has given out a number.
pub(crate) fn is_foreign(partition: TenantId, number: u64) -> bool {
    partition.is_partition() && partition_of_number(partition, number) != partition
}

/// The first messages of a shared queue, on their way to the queue of another partition. No member takes them here.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct TransferRow {
    pub(crate) to: Partition,
    /// The sequence number after the last of them.
    pub(crate) below: u64,
    /// When a node was last told to carry it out.
    pub(crate) assigned_ms: u64,
}

impl TransferRow {
    pub(crate) fn encode(self) -> Vec<u8> {
        let mut row = Writer::with_capacity(20);
        row.u8(FORM)
            .u8(self.to.index())
            .varint(self.below)
            .varint(self.assigned_ms);
        row.finish()
    }

    pub(crate) fn decode(value: &[u8]) -> Option<Self> {
        let mut row = Reader::new(value.strip_prefix(&[FORM])?);
        let decoded = Self {
            to: Partition::new(row.u8()?)?,
            below: row.varint()?,
            assigned_ms: row.varint()?,
        };
        row.end(decoded)
    }
}

/// A transfer, as the node that carries it out knows it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Transfer {
    pub(crate) to: Partition,
    /// That of the queue which has the messages.
    pub(crate) incarnation: u64,
    /// Their sequence numbers are `from..below`.
    pub(crate) from: u64,
    pub(crate) below: u64,
}

impl Transfer {
    pub(crate) fn write(self, out: &mut Writer) {
        out.u8(self.to.index()).varint(self.incarnation);
        out.varint(self.from).varint(self.below);
    }

    pub(crate) fn read(reader: &mut Reader<'_>) -> Option<Self> {
        Some(Self {
            to: Partition::new(reader.u8()?)?,
            incarnation: reader.varint()?,
            from: reader.varint()?,
            below: reader.varint()?,
        })
    }
}

/// The key of a review: at this time, the leader finds out whether a row is still needed. That row is a shared queue without
/// members in this partition, or the record of a publisher that belongs to another one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Review<'a> {
    pub(crate) due_ms: u64,
    /// The name of the queue, or the publisher's.
    pub(crate) name: &'a [u8],
    /// It says which of the two it is: see [`is_foreign`].
    pub(crate) incarnation: u64,
}

impl<'a> Review<'a> {
    /// The value of its row, unless the review before has found that the publisher is gone.
    pub(crate) const FIRST: [u8; 2] = [FORM, 0];
    /// The value otherwise.
    pub(crate) const LAST: [u8; 2] = [FORM, 1];

    pub(crate) fn write(self, out: &mut Writer) -> &mut Writer {
        out.u64(self.due_ms).name(self.name).u64(self.incarnation)
    }

    pub(crate) fn read(reader: &mut Reader<'a>) -> Option<Self> {
        Some(Self {
            due_ms: reader.u64()?,
            name: reader.name()?,
            incarnation: reader.u64()?,
        })
    }
}

/// What a review has found.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Finding {
    /// The row is needed, or that is not known.
    Needed,
    /// The publisher's session, will or queue has ended. Or the shared subscription has had no member at some moment after
    /// its queue had this next sequence number.
    Unneeded { next: u64 },
}
