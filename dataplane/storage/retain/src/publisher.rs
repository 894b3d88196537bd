//! Which retained messages of one publisher's session were applied at QoS 2. If the client sends
//! one again, nothing changes, whatever the topic has by then.
//!
//! ```text
//! form(1) = 01 · forgotten at ms(8) · floor · count · number…
//! ```
//! The publisher's session ends in another store. So these rows are removed after some time.
//!
//! The rules are in `dataplane/PROTOCOLS.md, Exactly once`.

use tessera_store_base::{Reader, SessionIncarnation, Writer};

const FORM: u8 = 1;

/// How long a publisher is remembered at least after its last retained message with QoS 2: 7 days.
/// If a client sends a message again after a longer time, its topic may be set twice.
pub(crate) const KEPT_MS: u64 = 7 * 24 * 60 * 60 * 1_000;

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
    }

    pub(crate) fn read(reader: &mut Reader<'a>) -> Option<Self> {
        Some(Self {
            publisher: reader.blob()?,
            number: reader.varint()?,
            floor: reader.varint()?,
        })
    }
}

impl PublisherRow {
    /// Whether the publish was applied before, or cannot be sent again.
    pub(crate) fn knows(&self, number: u64) -> bool {
        number < self.floor || self.numbers.binary_search(&number).is_ok()
    }

    /// Records that the publish is applied. Returns whether the publisher is remembered for longer
    /// now.
    pub(crate) fn note(&mut self, origin: &Origin<'_>, now_ms: u64) -> bool {
        self.floor = self.floor.max(origin.floor);
        let settled = self.numbers.partition_point(|number| *number < self.floor);
        self.numbers.drain(..settled);
        if let Err(at) = self.numbers.binary_search(&origin.number) {
            self.numbers.insert(at, origin.number);
        }
        let excess = self.numbers.len().saturating_sub(NUMBERS_MAX);
        self.numbers.drain(..excess);
        // Not for every publish: this rewrites two rows.
        let is_old = self.due_ms < now_ms.saturating_add(KEPT_MS);
        if is_old {
            self.due_ms = now_ms.saturating_add(2 * KEPT_MS);
        }
        is_old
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
        }
    }

    #[test]
    fn a_publisher_is_golden() {
        let mut row = PublisherRow::default();
        row.note(&origin(300, 2), 0);
        row.note(&origin(3, 2), 0);
        let golden = "01 0000000048190800 02 02 03 ac02".replace(' ', "");
        assert_eq!(encode_hex(&row.encode()), golden);
    }

    #[test]
    fn applied_and_finished_publishes_are_known_and_no_others() {
        let mut row = PublisherRow::default();
        row.note(&origin(5, 3), 0);
        let known: Vec<u64> = (0..8).filter(|number| row.knows(*number)).collect();
        assert_eq!(known, [0, 1, 2, 5]);
        row.note(&origin(7, 6), 0);
        let known: Vec<u64> = (0..9).filter(|number| row.knows(*number)).collect();
        assert_eq!(known, [0, 1, 2, 3, 4, 5, 7]);
    }

    #[test]
    fn a_publisher_that_goes_on_is_remembered_and_costs_a_bounded_row() {
        let mut row = PublisherRow::default();
        assert!(row.note(&origin(0, 0), 10));
        assert!(!row.note(&origin(1, 0), 10 + KEPT_MS));
        assert!(row.note(&origin(2, 0), 11 + KEPT_MS));
        for number in 3..5_000 {
            row.note(&origin(number, 0), 0);
        }
        assert_eq!(row.numbers.len(), NUMBERS_MAX);
        assert!(row.knows(4_999));
    }

    proptest! {
        #[test]
        fn a_publisher_reads_back(numbers: Vec<(u64, u64)>, now_ms: u64) {
            let mut row = PublisherRow::default();
            for (number, floor) in numbers {
                row.note(&origin(number, floor), now_ms);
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
