//! Gathers the messages of one connection into batches, and acknowledges them in their order.

use std::collections::VecDeque;
use std::time::Duration;

use tessera_sdk::mqtt::{Closed, Message, Messages, Qos, Receipt, Received};
use tokio::time::{sleep, timeout};

use crate::metrics::Outcome;
use crate::record::Record;
use crate::status::Status;

/// A batch takes no further message when it has so many bytes.
const BATCH_BYTES: usize = 1 << 20;
/// A batch that is not full waits so long for more. It sleeps, so that single messages do not wake its task.
const LINGER_STEP: Duration = Duration::from_millis(5);
/// How often it waits, as long as each time brings more.
const LINGER_STEPS_MAX: usize = 8;

/// Makes the record of a message. `None`: the target must not get it.
type ToRecord<'a> = &'a (dyn Fn(Message) -> Option<Record> + Sync);

/// The messages of a connection that are neither acknowledged nor left to the broker yet.
pub(super) struct Batch<'a> {
    messages: Messages,
    status: &'a Status,
    /// The message that has ended the wait.
    first: Option<(Received, Receipt)>,
    records: Vec<Record>,
    /// Each with whether its message has a record.
    receipts: VecDeque<(Receipt, bool)>,
}

impl<'a> Batch<'a> {
    pub(super) const fn new(messages: Messages, status: &'a Status) -> Self {
        Self {
            messages,
            status,
            first: None,
            records: Vec::new(),
            receipts: VecDeque::new(),
        }
    }

    /// Returns whether a message has come in time. May be cancelled.
    pub(super) async fn wait(&mut self, limit: Duration) -> Result<bool, Closed> {
        let Ok(first) = timeout(limit, self.messages.next_with_receipt()).await else {
            self.records.shrink_to_fit();
            self.receipts.shrink_to_fit();
            return Ok(false);
        };
        self.first = first;
        self.check_open()?;
        self.first.as_ref().map(|_| true).ok_or(Closed::WithoutWord)
    }

    /// Fails if the connection has ended. The broker then sends the messages again, perhaps to another worker.
    pub(super) fn check_open(&self) -> Result<(), Closed> {
        self.messages.closed().cloned().map_or(Ok(()), Err)
    }

    /// Takes the next messages, and returns their number.
    pub(super) async fn fill(&mut self, messages_max: usize, to_record: ToRecord<'_>) -> usize {
        let (mut bytes, mut steps, mut has_grown) = (0, 0, false);
        while self.receipts.len() < messages_max && bytes < BATCH_BYTES {
            if let Some((received, receipt)) = self.take_waiting() {
                bytes += received.message.body_bytes();
                let record = to_record(received.message);
                self.receipts.push_back((receipt, record.is_some()));
                self.records.extend(record);
                has_grown = true;
            } else if has_grown && steps < LINGER_STEPS_MAX {
                (steps, has_grown) = (steps + 1, false);
                sleep(LINGER_STEP).await;
            } else {
                break;
            }
        }
        let taken = self.receipts.len();
        self.status
            .count(Outcome::Skipped, (taken - self.records.len()) as u64);
        self.acknowledge(0);
        taken
    }

    pub(super) fn records(&self) -> &[Record] {
        &self.records
    }

    /// Acknowledges, counts and removes the first records.
    pub(super) fn settle(
        &mut self,
        records: usize,
        outcome: Outcome,
    ) -> std::vec::Drain<'_, Record> {
        self.acknowledge(records);
        self.status.count(outcome, records as u64);
        self.records.drain(..records)
    }

    /// Also acknowledges the skipped messages up to the next record.
    fn acknowledge(&mut self, mut records: usize) {
        while let Some((receipt, has_record)) = self
            .receipts
            .pop_front_if(|(_, has_record)| records > 0 || !*has_record)
        {
            records -= usize::from(has_record);
            self.messages.settle(receipt);
        }
    }

    fn take_waiting(&mut self) -> Option<(Received, Receipt)> {
        self.first
            .take()
            .or_else(|| self.messages.try_next_with_receipt())
    }
}

/// The broker does not send messages of QoS 0 again.
impl Drop for Batch<'_> {
    fn drop(&mut self) {
        let is_lost = |message: &Message| u64::from(message.qos == Qos::AtMostOnce);
        let mut lost: u64 = self
            .records
            .iter()
            .map(|record| is_lost(&record.message))
            .sum();
        while let Some((received, receipt)) = self.take_waiting() {
            lost += is_lost(&received.message);
            // While its bytes stay charged, new messages cannot keep this loop going.
            self.receipts.push_back((receipt, false));
        }
        self.status.count(Outcome::Dropped, lost);
    }
}
