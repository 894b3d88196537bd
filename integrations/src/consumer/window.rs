//! Holds the messages of one connection until they are settled, in any order, and acknowledges them in their order.

use std::collections::VecDeque;
use std::time::Duration;

use tessera_sdk::mqtt::{Closed, Message, Messages, Qos, Receipt, Received};
use tokio::time::{sleep, timeout};

use super::rule::Waiting;
use super::session::WINDOW;
use crate::broker::PACKET_BYTES_MAX;
use crate::failure::Failure;
use crate::metrics::Outcome;
use crate::record::Record;
use crate::status::Status;

/// A batch that is not full waits so long for more. It sleeps, so that single messages do not wake its task.
const LINGER_STEP: Duration = Duration::from_millis(5);
/// How often it waits, as long as each time brings more.
const LINGER_STEPS_MAX: usize = 8;

/// Makes the record of a message, or says why the target must not get it.
pub(super) type ToRecord<'a> = &'a mut (dyn FnMut(Message) -> Result<Record, Outcome> + Send);

/// The messages of a connection that are neither acknowledged nor left to the broker yet.
pub(super) struct Window<'a> {
    messages: Messages,
    status: &'a Status,
    /// The message that has ended the wait.
    first: Option<(Received, Receipt)>,
    pub(super) waiting: Vec<Waiting>,
    /// The first has the number `acknowledged`.
    slots: VecDeque<Slot>,
    acknowledged: u64,
    /// How many more messages it takes.
    pub(super) intake_left: u64,
}

struct Slot {
    receipt: Receipt,
    /// The broker does not send such a message again.
    is_qos_0: bool,
    /// It is counted when the message leaves the backlog, so that no message is in two counts.
    outcome: Option<Outcome>,
}

impl<'a> Window<'a> {
    pub(super) const fn new(messages: Messages, status: &'a Status) -> Self {
        Self {
            messages,
            status,
            first: None,
            waiting: Vec::new(),
            slots: VecDeque::new(),
            acknowledged: 0,
            intake_left: u64::MAX,
        }
    }

    /// Returns whether a message has come in time. May be cancelled.
    pub(super) async fn wait(&mut self, limit: Duration) -> Result<bool, Closed> {
        let Ok(first) = timeout(limit, self.messages.next_with_receipt()).await else {
            self.waiting.shrink_to_fit();
            self.slots.shrink_to_fit();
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

    pub(super) fn is_full(&self) -> bool {
        self.slots.len() >= usize::from(WINDOW.get())
    }

    /// Takes the messages that have arrived, and waits a moment if they are fewer than `wanted`.
    pub(super) async fn gather(&mut self, wanted: usize, to_record: ToRecord<'_>) {
        for _ in 0..LINGER_STEPS_MAX {
            if !self.take_arrived(to_record) || self.waiting.len() >= wanted {
                return;
            }
            sleep(LINGER_STEP).await;
        }
    }

    /// Returns whether there were any.
    pub(super) fn take_arrived(&mut self, to_record: ToRecord<'_>) -> bool {
        let before = self.slots.len();
        while !self.is_full()
            && self.intake_left > 0
            && let Some((received, receipt)) = self.next_arrived()
        {
            self.intake_left -= 1;
            let is_qos_0 = received.message.qos == Qos::AtMostOnce;
            let number = self.acknowledged + self.slots.len() as u64;
            let record = match receipt.is_truncated() {
                true => Err(self.drop_as_too_large()),
                false => to_record(received.message),
            };
            self.slots.push_back(Slot {
                receipt,
                is_qos_0,
                outcome: record.as_ref().err().copied(),
            });
            self.waiting
                .extend(record.map(|record| Waiting::new(record, number)));
        }
        let has_grown = self.slots.len() > before;
        self.acknowledge();
        has_grown
    }

    /// Removes waiting messages: from the index `first` on, those for which `are_settled` says so. Calls `each` with
    /// the record of each, and with whether the broker could send it again.
    pub(super) fn settle(
        &mut self,
        (first, are_settled): (usize, &[bool]),
        outcome: Outcome,
        mut each: impl FnMut(Record, bool),
    ) {
        let (range, mut flags) = (first..first + are_settled.len(), are_settled.iter());
        for settled in self
            .waiting
            .extract_if(range, |_| flags.next() == Some(&true))
        {
            let index = usize::try_from(settled.number - self.acknowledged).ok();
            if let Some(slot) = index.and_then(|index| self.slots.get_mut(index)) {
                slot.outcome = Some(outcome);
                each(settled.record, !slot.is_qos_0);
            }
        }
        self.acknowledge();
    }

    fn acknowledge(&mut self) {
        let is_settled = |slot: &&Slot| slot.outcome.is_some();
        let settled = self.slots.iter().take_while(is_settled).count();
        self.count(self.slots.range(..settled).filter_map(|slot| slot.outcome));
        self.acknowledged += settled as u64;
        for slot in self.slots.drain(..settled) {
            self.messages.settle(slot.receipt);
        }
    }

    /// Takes the lock of the status once for each run of equal outcomes.
    fn count(&self, outcomes: impl Iterator<Item = Outcome>) {
        let mut outcomes = outcomes.peekable();
        while let Some(outcome) = outcomes.next() {
            let further = std::iter::from_fn(|| outcomes.next_if_eq(&outcome)).count();
            self.status.count(outcome, 1 + further as u64);
        }
    }

    fn drop_as_too_large(&self) -> Outcome {
        self.status.note_error(&Failure::unreached(format!(
            "a message was dropped, because it is larger than {} MiB",
            PACKET_BYTES_MAX >> 20
        )));
        Outcome::Dropped
    }

    fn next_arrived(&mut self) -> Option<(Received, Receipt)> {
        self.first
            .take()
            .or_else(|| self.messages.try_next_with_receipt())
    }
}

/// The broker does not send messages of QoS 0 again.
impl Drop for Window<'_> {
    fn drop(&mut self) {
        self.status.set_oldest_waiting(None);
        // While their bytes stay charged, new messages cannot keep this loop going.
        while let Some((received, receipt)) = self.next_arrived() {
            self.slots.push_back(Slot {
                receipt,
                is_qos_0: received.message.qos == Qos::AtMostOnce,
                outcome: None,
            });
        }
        let lost = |slot: &Slot| slot.is_qos_0.then_some(Outcome::Dropped);
        self.count(
            self.slots
                .iter()
                .filter_map(|slot| slot.outcome.or_else(|| lost(slot))),
        );
    }
}
