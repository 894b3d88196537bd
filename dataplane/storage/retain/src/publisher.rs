//! Which retained messages of one publisher's session were applied at QoS 2. If the client sends
//! one again, nothing changes, whatever the topic has by then.
//!
//! ```text
//! form(1) = 01 · forgotten at ms(8) · floor · count · number…
//! ```
//! The publisher's session ends in another store. So these rows are removed after some time. Clients with random identifiers leave
//! a row for each connection, so only a bounded number of rows is kept for days. These are **counted**.
//!
//! The rules are in `dataplane/protocols/messages.md, Exactly once`.

use tessera_store_base::{Reader, SessionIncarnation, Writer};
use tessera_tenancy::{PARTITIONS, TenantId};

const FORM: u8 = 1;

/// How long a publisher is remembered at least after its last retained message with QoS 2: 7 days.
/// If a client sends a message again after a longer time, its topic may be set twice.
pub(crate) const KEPT_MS: u64 = 7 * 24 * 60 * 60 * 1_000;

/// The same while its tenant has too many counted publishers. The tenant's rate of connects bounds these rows.
pub(crate) const BRIEFLY_KEPT_MS: u64 = 15 * 60 * 1_000;

/// Publishers that a tenant may have counted, however few retained messages it may have.
const COUNTED_MIN: u64 = 1_000;

/// Publishes that are remembered of one publisher. This is more than a client can have without an
/// answer. The smallest number is forgotten first.
const NUMBERS_MAX: usize = 1_024;

/// One publish. `publisher` identifies the client and its session.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Origin<'a> {
    pub(crate) publisher: &'a [u8],
    pub(crate) number: u64,
    /// Publishes with a smaller number will not be sent again.
    pub(crate) floor: u64,
    /// How many publishers may be counted. `None`: this one is kept for days, and not counted.
    pub(crate) counted_max: Option<u64>,
}

/// How many publishers a tenant or one of its partitions may have counted: one for each retained message that it may have.
pub(crate) fn counted_max(tenant: TenantId, messages_max: u64) -> u64 {
    let parts = if tenant.is_partition() {
        PARTITIONS as u64
    } else {
        1
    };
    (messages_max / parts).max(COUNTED_MIN)
}

/// What is remembered of a publisher.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct PublisherRow {
    /// When it is forgotten.
    pub(crate) due_ms: u64,
    floor: u64,
    /// Publishes that were applied, from the floor on, sorted.
    numbers: Vec<u64>,
}

impl<'a> Origin<'a> {
    /// Identifies a client's session.
    pub(crate) fn publisher_of(client: &[u8], incarnation: SessionIncarnation) -> Vec<u8> {
        [client, &incarnation.0.to_be_bytes()].concat()
    }

    pub(crate) fn write(&self, out: &mut Writer) {
        out.blob(self.publisher)
            .varint(self.number)
            .varint(self.floor);
        if let Some(counted_max) = self.counted_max {
            out.varint(counted_max);
        }
    }

    /// The kind of its command says whether it has a bound.
    pub(crate) fn read(reader: &mut Reader<'a>, has_bound: bool) -> Option<Self> {
        Some(Self {
            publisher: reader.blob()?,
            number: reader.varint()?,
            floor: reader.varint()?,
            counted_max: match has_bound {
                true => Some(reader.varint()?),
                false => None,
            },
        })
    }
}

impl PublisherRow {
    /// Whether the publish was applied before, or cannot be sent again.
    pub(crate) fn knows(&self, number: u64) -> bool {
        number < self.floor || self.numbers.binary_search(&number).is_ok()
    }

    /// Records that the publish is applied.
    pub(crate) fn note(&mut self, origin: &Origin<'_>) {
        self.floor = self.floor.max(origin.floor);
        let settled = self.numbers.partition_point(|number| *number < self.floor);
        self.numbers.drain(..settled);
        if let Err(at) = self.numbers.binary_search(&origin.number) {
            self.numbers.insert(at, origin.number);
        }
        let excess = self.numbers.len().saturating_sub(NUMBERS_MAX);
        self.numbers.drain(..excess);
    }

    /// The new time at which it is forgotten, unless it is remembered for `kept_ms` already. That is twice as far away, so that
    /// few publishes rewrite its due row.
    pub(crate) fn later_due_ms(&self, now_ms: u64, kept_ms: u64) -> Option<u64> {
        (self.due_ms < now_ms.saturating_add(kept_ms)).then(|| now_ms.saturating_add(2 * kept_ms))
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = Writer::with_capacity(16 + 4 * self.numbers.len());
        out.u8(FORM).u64(self.due_ms).varint(self.floor);
        out.varint(u64::try_from(self.numbers.len()).unwrap_or(u64::MAX));
        for number in &self.numbers {
            out.varint(*number);
        }
        out.finish()
    }

    pub(crate) fn decode(value: &[u8]) -> Option<Self> {
        let mut reader = Reader::new(value);
        if reader.u8()? != FORM {
            return None;
        }
        let (due_ms, floor) = (reader.u64()?, reader.varint()?);
        let count = reader.varint()?;
        let numbers = (0..count).map(|_| reader.varint()).collect::<Option<_>>()?;
        reader.end(Self {
            due_ms,
            floor,
            numbers,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use tessera_tenancy::encode_hex;

    fn origin(number: u64, floor: u64) -> Origin<'static> {
        Origin {
            publisher: b"p",
            number,
            floor,
            counted_max: None,
        }
    }

    #[test]
    fn a_publisher_is_golden() {
        let mut row = PublisherRow::default();
        row.due_ms = row.later_due_ms(0, KEPT_MS).unwrap();
        row.note(&origin(300, 2));
        row.note(&origin(3, 2));
        let golden = "01 0000000048190800 02 02 03 ac02".replace(' ', "");
        assert_eq!(encode_hex(&row.encode()), golden);
    }

    #[test]
    fn applied_and_finished_publishes_are_known_and_no_others() {
        let mut row = PublisherRow::default();
        row.note(&origin(5, 3));
        let known: Vec<u64> = (0..8).filter(|number| row.knows(*number)).collect();
        assert_eq!(known, [0, 1, 2, 5]);
        row.note(&origin(7, 6));
        let known: Vec<u64> = (0..9).filter(|number| row.knows(*number)).collect();
        assert_eq!(known, [0, 1, 2, 3, 4, 5, 7]);
    }

    #[test]
    fn a_publisher_that_goes_on_is_remembered_and_costs_a_bounded_row() {
        let mut row = PublisherRow::default();
        row.due_ms = row.later_due_ms(10, KEPT_MS).unwrap();
        assert_eq!(row.later_due_ms(10 + KEPT_MS, KEPT_MS), None);
        assert!(row.later_due_ms(11 + KEPT_MS, KEPT_MS).is_some());
        for number in 0..5_000 {
            row.note(&origin(number, 0));
        }
        assert_eq!(row.numbers.len(), NUMBERS_MAX);
        assert!(row.knows(4_999));
    }

    proptest! {
        #[test]
        fn a_publisher_reads_back(numbers: Vec<(u64, u64)>, due_ms: u64) {
            let mut row = PublisherRow { due_ms, ..PublisherRow::default() };
            for (number, floor) in numbers {
                row.note(&origin(number, floor));
            }
            prop_assert_eq!(PublisherRow::decode(&row.encode()), Some(row));
        }

        #[test]
        fn no_value_panics_the_reader(value: Vec<u8>) {
            let _ = PublisherRow::decode(&value);
            let _ = PublisherRow::decode(&[&[FORM], &value[..]].concat());
        }
    }
}
