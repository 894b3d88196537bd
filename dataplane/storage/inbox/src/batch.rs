//! A batch: the messages that one log entry put into one queue, as references to their bodies.
//!
//! ```text
//! 01 · log index(8) · stored at ms(8) · references(4) · block of the last one(4) · reference…
//! reference = block · offset · length · flags(1) · [identifiers · identifier…]     (numbers)
//!             · [len(2) share · published flags(1)] · [will]
//! ```
//! The key of a batch has its last sequence number. Each reference is one sequence number, without
//! gaps. So a message that is discarded from the middle of a queue leaves a reference without a body, of length [`DISCARDED_LEN`].

use smallvec::SmallVec;
use tessera_mqtt::{Qos, SubscriptionId, SubscriptionIds};
use tessera_store_base::{Reader, Writer};

use crate::keys::BlockId;
use crate::will::WillNumber;

/// References in one batch. Adding a message rewrites the batch, so this bounds what it costs. More
/// messages of the same entry start another batch.
pub(crate) const BATCH_REFERENCES_MAX: u32 = 256;

/// A batch of this size takes no more references. They are large if the names of shares are long.
const BATCH_BYTES_MAX: usize = 16 * 1024;

/// What a discarded message still counts for, so that such references are bounded too. Every body is longer.
pub(crate) const DISCARDED_LEN: u32 = 16;

const FORM: u8 = 1;
/// Where the header has the number of references.
const COUNT_AT: usize = 17;
/// Where it has the block of the last one.
const LAST_CHUNK_AT: usize = 21;
const HEADER_LEN: usize = 25;

const FLAG_QOS: u8 = 0b0000_0011;
const FLAG_RETAIN: u8 = 0b0000_0100;
const FLAG_IDS: u8 = 0b0000_1000;
const FLAG_SHARE: u8 = 0b0001_0000;
const FLAG_WILL: u8 = 0b0010_0000;

/// How a queued message is delivered.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Delivery {
    /// At least 1.
    pub(crate) qos: Qos,
    pub(crate) retain: bool,
    pub(crate) subscription_ids: SubscriptionIds,
    /// Set if the client has the message through a shared subscription.
    pub(crate) share: Option<Share>,
    /// See [`Queued::will`](crate::Queued::will).
    pub(crate) will: Option<WillNumber>,
}

/// The shared subscription that a message came through, and what is needed to return the message to
/// its shared queue.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Share {
    /// The filter as subscribed: `$share/…` or `$oshare/…`.
    pub(crate) filter: Vec<u8>,
    /// The QoS of the publish, at least 1.
    pub(crate) qos: Qos,
    /// The RETAIN flag of the publish.
    pub(crate) retain: bool,
}

impl Delivery {
    pub(crate) fn write(&self, out: &mut Writer) {
        let ids = if self.subscription_ids.is_empty() {
            0
        } else {
            FLAG_IDS
        };
        let share = if self.share.is_some() { FLAG_SHARE } else { 0 };
        let will = if self.will.is_some() { FLAG_WILL } else { 0 };
        out.u8(flags_of(self.qos, self.retain) | ids | share | will);
        if ids != 0 {
            out.count(self.subscription_ids.len());
            for id in &self.subscription_ids {
                out.varint(u64::from(id.get()));
            }
        }
        if let Some(share) = &self.share {
            out.name(&share.filter)
                .u8(flags_of(share.qos, share.retain));
        }
        if let Some(WillNumber(number)) = self.will {
            out.varint(number);
        }
    }

    pub(crate) fn read(reader: &mut Reader<'_>) -> Option<Self> {
        let flags = reader.u8()?;
        if flags & !(FLAG_QOS | FLAG_RETAIN | FLAG_IDS | FLAG_SHARE | FLAG_WILL) != 0 {
            return None;
        }
        let mut subscription_ids = SubscriptionIds::new();
        if flags & FLAG_IDS != 0 {
            for _ in 0..reader.count()? {
                subscription_ids.push(SubscriptionId::new(reader.varint_u32()?)?);
            }
        }
        let share = match flags & FLAG_SHARE {
            0 => None,
            _ => Some(Share::read(reader)?),
        };
        Some(Self {
            qos: queued_qos(flags)?,
            retain: flags & FLAG_RETAIN != 0,
            subscription_ids,
            share,
            will: match flags & FLAG_WILL {
                0 => None,
                _ => Some(WillNumber(reader.varint()?)),
            },
        })
    }
}

impl Share {
    fn read(reader: &mut Reader<'_>) -> Option<Self> {
        let filter = reader.name()?.to_vec();
        let flags = reader.u8()?;
        let is_known = flags & !(FLAG_QOS | FLAG_RETAIN) == 0;
        is_known.then_some(Self {
            filter,
            qos: queued_qos(flags)?,
            retain: flags & FLAG_RETAIN != 0,
        })
    }

    /// The delivery as it is in the shared queue.
    pub(crate) fn published(&self) -> Delivery {
        Delivery {
            qos: self.qos,
            retain: self.retain,
            subscription_ids: SubscriptionIds::new(),
            share: None,
            will: None,
        }
    }
}

fn flags_of(qos: Qos, retain: bool) -> u8 {
    qos.as_u8() | if retain { FLAG_RETAIN } else { 0 }
}

/// QoS 0 is not queued.
fn queued_qos(flags: u8) -> Option<Qos> {
    let qos = Qos::try_from(flags & FLAG_QOS).ok()?;
    (qos != Qos::AtMostOnce).then_some(qos)
}

/// One queued message: where its body is, and how it is delivered.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Reference<'a> {
    pub(crate) chunk: u32,
    pub(crate) offset: u32,
    pub(crate) len: u32,
    pub(crate) delivery: &'a Delivery,
}

impl Reference<'_> {
    /// Whether only its place in the queue is left.
    pub(crate) const fn is_discarded(self) -> bool {
        self.len == DISCARDED_LEN
    }
}

/// A [`Reference`] that has the index of its delivery in [`Batch::deliveries`].
#[derive(Debug, Clone, Copy)]
struct IndexedReference {
    chunk: u32,
    offset: u32,
    len: u32,
    delivery: usize,
}

/// The messages of one log entry in one queue.
#[derive(Debug)]
pub(crate) struct Batch {
    /// The log index of the entry. It is the first half of the id of each block.
    pub(crate) index: u64,
    pub(crate) stored_at_ms: u64,
    references: SmallVec<IndexedReference, 1>,
    /// Consecutive messages mostly have the same delivery, which is then decoded only once.
    deliveries: SmallVec<Delivery, 1>,
}

impl Batch {
    /// Reads what [`BatchBytes`] wrote.
    pub(crate) fn decode(value: &[u8]) -> Option<Self> {
        let header = Header::read(value)?;
        let mut reader = Reader::new(&value[HEADER_LEN..]);
        let mut references = SmallVec::with_capacity(usize::try_from(header.count).ok()?);
        let (mut deliveries, mut last_delivery) = (SmallVec::new(), None);
        for _ in 0..header.count {
            let (chunk, offset) = (reader.varint_u32()?, reader.varint_u32()?);
            let (len, rest) = (reader.varint_u32()?, reader.rest());
            if let Some(after) = last_delivery.and_then(|same| rest.strip_prefix(same)) {
                reader = Reader::new(after);
            } else {
                deliveries.push(Delivery::read(&mut reader)?);
                last_delivery = Some(&rest[..rest.len() - reader.rest().len()]);
            }
            references.push(IndexedReference {
                chunk,
                offset,
                len,
                delivery: deliveries.len() - 1,
            });
        }
        reader.end(Self {
            index: header.index,
            stored_at_ms: header.stored_at_ms,
            references,
            deliveries,
        })
    }

    /// Its messages, the oldest first.
    pub(crate) fn references(&self) -> impl Iterator<Item = Reference<'_>> {
        self.references.iter().map(|indexed| Reference {
            chunk: indexed.chunk,
            offset: indexed.offset,
            len: indexed.len,
            delivery: &self.deliveries[indexed.delivery],
        })
    }

    /// The same with their sequence numbers, if that of the last one is `last`.
    pub(crate) fn numbered(&self, last: u64) -> impl Iterator<Item = (u64, Reference<'_>)> {
        (self.first(last)..).zip(self.references())
    }

    /// The bytes of a batch in a backup: with a larger log index, and without the numbers of wills. They matter only to
    /// connections that are open now, and a cluster of a lower level could not read them.
    pub(crate) fn for_backup(value: &[u8], index_offset: u64) -> Option<Vec<u8>> {
        let header = Header::read(value)?;
        let index = header.index.checked_add(index_offset)?;
        let mut bytes = Header { index, ..header }.write();
        let mut batch = Self::decode(value)?;
        for delivery in &mut batch.deliveries {
            delivery.will = None;
        }
        for reference in batch.references() {
            add_reference(&mut bytes, reference);
        }
        Some(bytes)
    }

    /// The bytes of a batch that was stored so much later.
    pub(crate) fn with_time_shifted(value: &[u8], by_ms: i64) -> Option<Vec<u8>> {
        let mut header = Header::read(value)?;
        header.stored_at_ms = header.stored_at_ms.saturating_add_signed(by_ms);
        Some([&header.write()[..], &value[HEADER_LEN..]].concat())
    }

    /// The sequence number of the first reference, if that of the last one is `last`.
    pub(crate) fn first(&self, last: u64) -> u64 {
        let count = u64::try_from(self.references.len()).unwrap_or(u64::MAX);
        last.wrapping_add(1).wrapping_sub(count)
    }

    /// The blocks that it refers to, each once.
    pub(crate) fn blocks(&self) -> impl Iterator<Item = BlockId> {
        let (index, mut last) = (self.index, None);
        let kept = self.references().filter(|one| !one.is_discarded());
        kept.filter(move |one| last.replace(one.chunk) != Some(one.chunk))
            .map(move |Reference { chunk, .. }| BlockId { index, chunk })
    }

    /// The bytes of a batch without the bodies at these positions. No reference may be added to it.
    pub(crate) fn without_bodies(
        value: &[u8],
        is_discarded: impl Fn(u64) -> bool,
    ) -> Option<Vec<u8>> {
        let mut bytes = Header::read(value)?.write();
        for (position, mut reference) in (0..).zip(Self::decode(value)?.references()) {
            if is_discarded(position) {
                reference.len = DISCARDED_LEN;
            }
            add_reference(&mut bytes, reference);
        }
        Some(bytes)
    }
}

#[derive(Debug, Clone, Copy)]
struct Header {
    index: u64,
    stored_at_ms: u64,
    count: u32,
    last_chunk: u32,
}

impl Header {
    fn read(value: &[u8]) -> Option<Self> {
        let mut reader = Reader::new(value);
        if reader.u8()? != FORM {
            return None;
        }
        let header = Self {
            index: reader.u64()?,
            stored_at_ms: reader.u64()?,
            count: reader.u32()?,
            last_chunk: reader.u32()?,
        };
        (1..=BATCH_REFERENCES_MAX)
            .contains(&header.count)
            .then_some(header)
    }

    fn write(self) -> Vec<u8> {
        let mut out = Writer::with_capacity(HEADER_LEN + 16);
        out.u8(FORM).u64(self.index).u64(self.stored_at_ms);
        out.u32(self.count).u32(self.last_chunk);
        out.finish()
    }
}

/// A batch as bytes. A reference can be added without reading the others.
#[derive(Debug)]
pub(crate) struct BatchBytes(Vec<u8>);

impl BatchBytes {
    /// A batch with one reference.
    pub(crate) fn new(index: u64, stored_at_ms: u64, reference: Reference<'_>) -> Self {
        let header = Header {
            index,
            stored_at_ms,
            count: 1,
            last_chunk: reference.chunk,
        };
        let mut value = header.write();
        add_reference(&mut value, reference);
        Self(value)
    }

    /// A stored batch to which references are added. `None`: it is from another log entry, or not a
    /// batch.
    pub(crate) fn of_entry(value: impl Into<Vec<u8>> + AsRef<[u8]>, index: u64) -> Option<Self> {
        let header = Header::read(value.as_ref())?;
        (header.index == index).then(|| Self(value.into()))
    }

    /// Adds a reference. Returns whether the batch did not refer to this block before. `None`: the
    /// batch is full, or from another log entry.
    pub(crate) fn push(&mut self, index: u64, reference: Reference<'_>) -> Option<bool> {
        let header = Header::read(&self.0)?;
        let is_full = header.count >= BATCH_REFERENCES_MAX || self.0.len() >= BATCH_BYTES_MAX;
        if header.index != index || is_full {
            return None;
        }
        let count = header.count + 1;
        self.0[COUNT_AT..LAST_CHUNK_AT].copy_from_slice(&count.to_be_bytes());
        self.0[LAST_CHUNK_AT..HEADER_LEN].copy_from_slice(&reference.chunk.to_be_bytes());
        add_reference(&mut self.0, reference);
        Some(header.last_chunk != reference.chunk)
    }

    pub(crate) fn as_bytes(&self) -> &[u8] {
        &self.0
    }
}

fn add_reference(batch: &mut Vec<u8>, reference: Reference<'_>) {
    let mut out = Writer::from(std::mem::take(batch));
    out.varint(u64::from(reference.chunk))
        .varint(u64::from(reference.offset));
    out.varint(u64::from(reference.len));
    reference.delivery.write(&mut out);
    *batch = out.finish();
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::collection::vec;
    use proptest::prelude::*;
    use tessera_tenancy::encode_hex;

    fn delivery(ids: &[u32]) -> Delivery {
        Delivery {
            qos: Qos::ExactlyOnce,
            retain: true,
            subscription_ids: ids
                .iter()
                .filter_map(|id| SubscriptionId::new(*id))
                .collect(),
            share: (ids.len() > 2).then(|| Share {
                filter: b"$share/g/a".to_vec(),
                qos: Qos::ExactlyOnce,
                retain: false,
            }),
            will: None,
        }
    }

    fn reference(chunk: u32, delivery: &Delivery) -> Reference<'_> {
        Reference {
            chunk,
            offset: 1,
            len: 300,
            delivery,
        }
    }

    #[test]
    fn a_batch_is_golden() {
        let mut batch = BatchBytes::new(2, 3, reference(0, &delivery(&[])));
        assert_eq!(
            batch.push(2, reference(1, &delivery(&[5, 200]))),
            Some(true)
        );
        assert_eq!(
            encode_hex(batch.as_bytes()),
            "0100000000000000020000000000000003000000020000000100 01ac0206 0101ac020e0205c801"
                .replace(' ', "")
        );
        let shared = BatchBytes::new(2, 3, reference(0, &delivery(&[5, 6, 7])));
        assert_eq!(
            encode_hex(shared.as_bytes()),
            "0100000000000000020000000000000003000000010000000000 01ac021e03050607 \
             000a2473686172652f672f6102"
                .replace(' ', "")
        );
    }

    #[test]
    fn the_number_of_a_will_is_golden_and_stays_out_of_backups() {
        let mut will = delivery(&[]);
        will.will = Some(WillNumber(300));
        let batch = BatchBytes::new(2, 3, reference(0, &will));
        assert_eq!(
            encode_hex(&batch.as_bytes()[HEADER_LEN..]),
            "0001ac0226ac02"
        );
        assert_eq!(
            Vec::from_iter(Batch::decode(batch.as_bytes()).unwrap().references()),
            [reference(0, &will)]
        );
        assert_eq!(
            Batch::for_backup(batch.as_bytes(), 10).unwrap(),
            BatchBytes::new(12, 3, reference(0, &delivery(&[]))).as_bytes()
        );
    }

    #[test]
    fn a_batch_takes_messages_of_one_entry_and_only_so_many() {
        let mut batch = BatchBytes::new(2, 3, reference(0, &delivery(&[])));
        assert_eq!(batch.push(3, reference(0, &delivery(&[]))), None);
        for _ in 1..BATCH_REFERENCES_MAX {
            assert_eq!(batch.push(2, reference(0, &delivery(&[]))), Some(false));
        }
        assert_eq!(batch.push(2, reference(0, &delivery(&[]))), None);
        assert!(BatchBytes::of_entry(batch.as_bytes(), 3).is_none());
        assert_eq!(Batch::decode(batch.as_bytes()).unwrap().blocks().count(), 1);
    }

    proptest! {
        #[test]
        fn a_batch_reads_back(mut chunks in vec((0_u32..3, vec(prop_oneof![Just(1), 0_u32..300], 0..4), 1..4_usize), 1..20)) {
            chunks.sort_unstable();
            let runs = Vec::from_iter(chunks.iter().map(|(chunk, ids, count)| (*chunk, delivery(ids), *count)));
            let references: Vec<_> =
                runs.iter().flat_map(|(chunk, delivery, count)| vec![reference(*chunk, delivery); *count]).collect();
            let mut batch = BatchBytes::new(9, 8, references[0]);
            let mut blocks = 1;
            for next in &references[1..] {
                batch = BatchBytes::of_entry(batch.as_bytes(), 9).unwrap();
                blocks += usize::from(batch.push(9, *next).unwrap());
            }
            let decoded = Batch::decode(batch.as_bytes()).unwrap();
            prop_assert_eq!(decoded.blocks().count(), blocks);
            prop_assert_eq!(decoded.first(100), 101 - references.len() as u64);
            prop_assert_eq!((decoded.index, decoded.stored_at_ms), (9, 8));
            prop_assert_eq!(Vec::from_iter(decoded.references()), references);
            prop_assert!(decoded.deliveries.len() <= runs.len());
        }

        #[test]
        fn no_value_panics_a_reader(value: Vec<u8>) {
            let _ = Batch::decode(&value);
        }
    }
}
