//! The messages of one write, and which of them the target has.

use std::sync::atomic::{AtomicBool, Ordering};

use crate::record::Record;

/// Kafka and MQTT brokers take a batch in parts. Those stay marked if the write fails or is cancelled, so they are not repeated.
#[derive(Debug)]
pub(crate) struct Batch<'a> {
    records: Vec<&'a Record>,
    taken: Vec<AtomicBool>,
}

impl<'a> Batch<'a> {
    /// The first record, and the following ones as long as all have at most `bytes_max`.
    pub(super) fn new(records: impl IntoIterator<Item = &'a Record>, bytes_max: usize) -> Self {
        let mut bytes = 0;
        let fitting = records.into_iter().enumerate().take_while(|(at, record)| {
            bytes += record.message.body_bytes();
            *at == 0 || bytes <= bytes_max
        });
        let records: Vec<&Record> = fitting.map(|(_, record)| record).collect();
        Self {
            taken: records.iter().map(|_| AtomicBool::new(false)).collect(),
            records,
        }
    }

    pub(super) fn records(&self) -> &[&'a Record] {
        &self.records
    }

    pub(super) fn is_taken(&self, index: usize) -> bool {
        self.taken[index].load(Ordering::Relaxed)
    }

    pub(super) fn mark_taken(&self, indexes: impl IntoIterator<Item = usize>) {
        for index in indexes {
            self.taken[index].store(true, Ordering::Relaxed);
        }
    }

    /// For each record, whether the target has it.
    pub(crate) fn into_taken(self) -> Vec<bool> {
        self.taken.into_iter().map(AtomicBool::into_inner).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::targets::fixtures::record;

    #[test]
    fn a_large_message_has_a_batch_of_its_own() {
        let (small, large) = (record("1", "a", b""), record("2", "a", &[0; 1_000]));
        let len = |records: &[&Record]| Batch::new(records.iter().copied(), 1_000).records.len();
        assert_eq!(len(&[&small, &small, &large]), 2);
        assert_eq!(len(&[&large, &small]), 1);
    }
}
