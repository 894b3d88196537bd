//! The usage that a node collects until it reports it, and its form on disk.

use std::collections::HashMap;

use tessera_store_base::{Reader, Writer};
use tessera_tenancy::{MeterReport, MeterSourceId, MeteredTenant, Meters, TenantId};

/// The first byte of a file.
const FORM: u8 = 1;

/// Usage of one window, which becomes one or more reports.
///
/// The report of a tenant is decided when the tenant is first added, and never changes. So an earlier state of a batch, as in a
/// copy of the data folder, has the same numbers as the final one and only a part of its usage: whichever arrives first, nothing
/// counts twice.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Batch {
    source: MeterSourceId,
    /// The number of its first report.
    first_number: u64,
    /// When its window began, in Unix seconds.
    pub(super) start: u64,
    /// In the order in which they were added.
    tenants: Vec<MeteredTenant>,
    positions: HashMap<TenantId, usize>,
}

impl Batch {
    /// The first batch of a process.
    pub(super) fn first(source: MeterSourceId) -> Self {
        Self::new(source, 1, 0)
    }

    fn new(source: MeterSourceId, first_number: u64, start: u64) -> Self {
        Self {
            source,
            first_number,
            start,
            tenants: Vec::new(),
            positions: HashMap::new(),
        }
    }

    /// The empty batch whose numbers follow those of this one.
    pub(super) fn successor(&self) -> Self {
        let reports = self.tenants.len().div_ceil(MeterReport::TENANTS_MAX);
        Self::new(self.source, self.first_number + reports as u64, self.start)
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.tenants.is_empty()
    }

    pub(super) fn add(&mut self, more: MeteredTenant) {
        let end = self.tenants.len();
        let position = *self.positions.entry(more.tenant).or_insert(end);
        match self.tenants.get_mut(position) {
            Some(known) => known.meters.merge(more.meters),
            None => self.tenants.push(more),
        }
    }

    /// Its reports, in the order in which they must be sent. The sender sets their `sent_at`.
    pub(super) fn reports(&self) -> Vec<MeterReport> {
        let parts = self.tenants.chunks(MeterReport::TENANTS_MAX);
        let report = |(tenants, number): (&[MeteredTenant], u64)| MeterReport {
            source: self.source,
            number,
            start: self.start,
            sent_at: 0,
            tenants: tenants.to_vec(),
        };
        parts.zip(self.first_number..).map(report).collect()
    }

    /// The content of its file. It ends with a checksum.
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut writer = Writer::default();
        writer.u8(FORM).raw(self.source.as_bytes());
        writer.varint(self.first_number).varint(self.start);
        for MeteredTenant { tenant, meters } in &self.tenants {
            writer
                .raw(tenant.as_bytes())
                .varint(meters.messages_in)
                .varint(meters.messages_out)
                .varint(meters.messages_dropped)
                .varint(meters.bytes_in)
                .varint(meters.bytes_out)
                .varint(meters.connection_seconds)
                .varint(meters.connections_peak)
                .varint(meters.stored_bytes_peak);
        }
        let mut bytes = writer.finish();
        bytes.extend(crc32fast::hash(&bytes).to_be_bytes());
        bytes
    }

    /// `None`: the bytes are damaged, or have a form that this version does not know.
    pub(super) fn decode(bytes: &[u8]) -> Option<Self> {
        let (content, checksum) = bytes.split_last_chunk()?;
        let mut reader = Reader::new(content);
        if crc32fast::hash(content) != u32::from_be_bytes(*checksum) || reader.u8()? != FORM {
            return None;
        }
        let source = MeterSourceId::from_bytes(reader.id()?);
        let mut batch = Self::new(source, reader.varint()?, reader.varint()?);
        while !reader.rest().is_empty() {
            let tenant = TenantId::from_bytes(reader.id()?);
            let meters = Meters {
                messages_in: reader.varint()?,
                messages_out: reader.varint()?,
                messages_dropped: reader.varint()?,
                bytes_in: reader.varint()?,
                bytes_out: reader.varint()?,
                connection_seconds: reader.varint()?,
                connections_peak: reader.varint()?,
                stored_bytes_peak: reader.varint()?,
            };
            batch.add(MeteredTenant { tenant, meters });
        }
        Some(batch)
    }
}

#[cfg(test)]
pub(super) mod tests {
    use tessera_tenancy::encode_hex;

    use super::*;

    pub(crate) const SOURCE: MeterSourceId = MeterSourceId::from_bytes([0xaa; 16]);

    /// A tenant has published so many messages.
    pub(crate) fn published(tenant: u128, messages_in: u64) -> MeteredTenant {
        MeteredTenant {
            tenant: TenantId::from_bytes(tenant.to_be_bytes()),
            meters: Meters {
                messages_in,
                ..Meters::default()
            },
        }
    }

    /// The messages of each tenant that a control plane counts if these reports of one source arrive in this order.
    fn counted(reports: impl IntoIterator<Item = MeterReport>) -> HashMap<TenantId, u64> {
        let (mut last, mut counted) = (0, HashMap::new());
        for report in reports {
            if report.number > last {
                last = report.number;
                for MeteredTenant { tenant, meters } in report.tenants {
                    *counted.entry(tenant).or_default() += meters.messages_in;
                }
            }
        }
        counted
    }

    #[test]
    fn a_batch_has_each_tenant_once_and_its_successor_continues_its_numbers() {
        let mut batch = Batch::first(SOURCE);
        for tenant in (0..1_001).chain(0..1_001) {
            batch.add(published(tenant, 2));
        }
        let mut next = batch.successor().successor();
        next.add(published(0, 1));
        let reports = [batch.reports(), next.reports()].concat();
        let sizes: Vec<_> = reports
            .iter()
            .map(|of| (of.number, of.tenants.len()))
            .collect();
        assert_eq!(sizes, [(1, 500), (2, 500), (3, 1), (4, 1)]);
        assert_eq!(reports[2].tenants, [published(1_000, 4)]);
    }

    #[test]
    fn an_earlier_copy_of_a_batch_counts_nothing_twice_in_either_order() {
        let mut batch = Batch::first(SOURCE);
        (600..1_200).for_each(|tenant| batch.add(published(tenant, 1)));
        let copy = Batch::decode(&batch.encode()).unwrap();
        (0..1_200).for_each(|tenant| batch.add(published(tenant, 1)));
        let truth = counted(batch.reports());
        assert_eq!(counted([batch.reports(), copy.reports()].concat()), truth);
        let copy_first = counted([copy.reports(), batch.reports()].concat());
        assert_eq!(copy_first.len(), 800);
        assert!(copy_first.values().all(|messages| *messages == 1));
    }

    #[test]
    fn the_stored_form_is_golden_and_any_damage_is_noticed() {
        let mut batch = Batch::new(SOURCE, 9, 300);
        batch.add(MeteredTenant {
            tenant: TenantId::from_bytes([0xbb; 16]),
            meters: Meters {
                messages_in: 1,
                messages_out: 2,
                messages_dropped: 3,
                bytes_in: 4,
                bytes_out: 5,
                connection_seconds: 6,
                connections_peak: 7,
                stored_bytes_peak: 128,
            },
        });
        let bytes = batch.encode();
        let golden = concat!(
            "01aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa09ac02",
            "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb010203040506078001",
            "08630bcd"
        );
        assert_eq!(encode_hex(&bytes), golden);
        assert_eq!(Batch::decode(&bytes), Some(batch));
        for at in 0..bytes.len() {
            let mut damaged = bytes.clone();
            damaged[at] ^= 1;
            assert_eq!(Batch::decode(&damaged), None);
            assert_eq!(Batch::decode(&bytes[..at]), None);
        }
    }
}
