//! Writes batches to the target until each message is delivered or a dead letter.

use std::time::Duration;

use tessera_api_types::worker::ResendOrder;
use tessera_sdk::mqtt::{Message, Qos};

use super::backoff::Backoff;
use super::batch::Batch;
use super::dead_letters::{self, DeadLetters};
use super::halving::Halving;
use super::recent::Recent;
use super::session::{WINDOW, is_removed};
use super::{Interruption, Job, receive_budget};
use crate::metrics::Outcome;
use crate::record::Record;
use crate::status::End;
use crate::target::{Target, TargetError};
use crate::via::Via;

/// After so many dead letters in a row, the target is wrong rather than the messages.
const REFUSALS_MAX: u32 = 100;
/// After so long without a message, a consumer closes its connections to the target and frees its buffers.
const IDLE_AFTER: Duration = Duration::from_mins(1);
/// MQTT does not say that a queue is empty. One that is silent for so long counts as empty. A mistake loses nothing.
const EMPTY_AFTER: Duration = Duration::from_secs(5);

/// What a consumer keeps from one connection to the next.
pub(super) struct Delivery<'a> {
    job: &'a Job<'a>,
    target: Target,
    dead_letters: DeadLetters,
    recent: &'a mut Recent,
    refusals_in_a_row: u32,
    /// What is left of the order.
    resend: Option<ResendOrder>,
}

impl<'a> Delivery<'a> {
    pub(super) fn new(job: &'a Job<'a>, recent: &'a mut Recent) -> Self {
        let resent = job.status().read().resent;
        Self {
            job,
            target: job.consumer.shared.target(job.assignment),
            dead_letters: DeadLetters::new(&job.consumer.shared.nodes, job.assignment),
            recent,
            refusals_in_a_row: 0,
            resend: job.assignment.resend.filter(|order| order.number != resent),
        }
    }

    /// Delivers the messages of one connection. Returns `Ok` when a removed consumer has none left.
    pub(super) async fn run(&mut self, mut batch: Batch<'_>) -> Result<(), Interruption> {
        let job = self.job;
        Box::pin(self.resend_dead_letters()).await?;
        self.recent.note_new_connection();
        let reader = Reader::new(job);
        let is_removed = is_removed(job.assignment);
        let patience = if is_removed { EMPTY_AFTER } else { IDLE_AFTER };
        loop {
            if job.unless_stopped(batch.wait(patience)).await?? {
                let (messages_max, recent) = (self.batch_messages_max(), &*self.recent);
                batch
                    .fill(messages_max, &|message| reader.record(message, recent))
                    .await;
                Box::pin(self.deliver(&mut batch)).await?;
            } else if is_removed && job.status().read().subscribed {
                return Ok(());
            } else {
                self.rest();
            }
        }
    }

    fn batch_messages_max(&self) -> usize {
        self.target
            .batch_messages_max()
            .clamp(1, WINDOW.get().into())
    }

    fn rest(&mut self) {
        self.target = self.job.consumer.shared.target(self.job.assignment);
        self.dead_letters.disconnect();
        *self.recent = Recent::default();
        self.job.status().note_working(End::Target);
    }

    /// Those that are refused again go to the end of their queue, beyond the count of the order.
    async fn resend_dead_letters(&mut self) -> Result<(), Interruption> {
        let (job, Some(mut order)) = (self.job, self.resend) else {
            return Ok(());
        };
        // The consumer's own budget may be full of messages that wait for this to end.
        let budget = receive_budget(&job.consumer.tenant_bytes);
        let connected = job
            .unless_stopped(self.dead_letters.open(&budget))
            .await??;
        let mut batch = Batch::new(connected.messages, job.status());
        while order.messages > 0 && job.unless_stopped(batch.wait(EMPTY_AFTER)).await?? {
            let left = usize::try_from(order.messages).unwrap_or(usize::MAX);
            let messages_max = self.batch_messages_max().min(left);
            order.messages -= batch.fill(messages_max, &dead_letters::restore).await as u64;
            self.deliver(&mut batch).await?;
            self.resend = Some(order);
        }
        connected.client.disconnect().await;
        self.resend = None;
        job.status().note_resent(order.number);
        Ok(())
    }

    async fn deliver(&mut self, batch: &mut Batch<'_>) -> Result<(), Interruption> {
        let mut halving = Halving::new(batch.records().len());
        while let Some(part) = halving.next_part() {
            let outcome = match self.write(batch, part).await? {
                Verdict::Taken => Outcome::Delivered,
                Verdict::Halve => {
                    halving.halve(part);
                    continue;
                }
                Verdict::Refused(error) => self.set_aside(batch, &error).await?,
            };
            self.job.status().note_working(End::Target);
            for record in batch.settle(part, outcome) {
                if record.message.qos != Qos::AtMostOnce {
                    self.recent.note(record.id);
                }
            }
            // That dead letters are refused again says nothing against the target.
            let counts = outcome != Outcome::Delivered && self.resend.is_none();
            self.refusals_in_a_row = if counts {
                self.refusals_in_a_row + 1
            } else {
                0
            };
            if self.refusals_in_a_row >= REFUSALS_MAX {
                return Err(Interruption::TooManyRefusals);
            }
        }
        Ok(())
    }

    /// Writes the first records until the target has taken or refused them.
    async fn write(&mut self, batch: &Batch<'_>, records: usize) -> Result<Verdict, Interruption> {
        let (job, mut backoff) = (self.job, Backoff::default());
        loop {
            batch.check_open()?;
            // A target that was too slow for a batch asks for smaller ones.
            if records > self.batch_messages_max() {
                return Ok(Verdict::Halve);
            }
            let written = self.target.write(&batch.records()[..records]).await;
            job.status().set_notice(self.target.notice().as_deref());
            match written {
                Ok(()) => return Ok(Verdict::Taken),
                Err(TargetError::Refused(_)) if records > 1 => return Ok(Verdict::Halve),
                Err(TargetError::Refused(error)) => return Ok(Verdict::Refused(error)),
                Err(TargetError::Unavailable {
                    message,
                    retry_after,
                }) => {
                    job.status().note_failing(End::Target, &message);
                    job.pause(backoff.next_pause(retry_after)).await?;
                }
            }
        }
    }

    /// Makes a dead letter of the first record.
    async fn set_aside(&mut self, batch: &Batch<'_>, error: &str) -> Result<Outcome, Interruption> {
        let (job, mut backoff) = (self.job, Backoff::default());
        loop {
            batch.check_open()?;
            match self.dead_letters.store(&batch.records()[0], error).await {
                Ok(Outcome::Dropped) => {
                    job.status().note_error(&format!("a message was dropped, because it is too large or malformed for a dead letter: {error}"));
                    return Ok(Outcome::Dropped);
                }
                Ok(outcome) => {
                    job.status().note_error(error);
                    return Ok(outcome);
                }
                Err(fault) if backoff.has_lasted() => {
                    job.status().note_failing(End::Target, &fault);
                }
                Err(_passing) => {}
            }
            job.pause(backoff.next_pause(None)).await?;
        }
    }
}

enum Verdict {
    Taken,
    /// Several messages were refused together, or are too many.
    Halve,
    /// A single message was refused.
    Refused(String),
}

/// Makes records of the messages that the target must get.
struct Reader {
    id_prefix: String,
    is_inward: bool,
    via: Option<Via>,
    /// An outward integration that leads back to its own tenant is known by this, also in MQTT 3.1.1.
    outward_client_id: Option<String>,
}

impl Reader {
    fn new(job: &Job<'_>) -> Self {
        let assignment = job.assignment;
        let mqtt = assignment.target.mqtt.as_ref();
        let other = job.other_broker().filter(|broker| broker.is_version_3());
        Self {
            id_prefix: format!("{}-", assignment.integration),
            is_inward: assignment.target.is_inward(),
            via: mqtt.map(|settings| Via::new(assignment.tenant, settings)),
            // A device may have the same client identifier as one that the tenant has entered.
            outward_client_id: other
                .filter(|_| mqtt.is_some_and(|settings| settings.client_id.is_none()))
                .map(|broker| broker.client_id),
        }
    }

    fn record(&self, message: Message, recent: &Recent) -> Option<Record> {
        if self
            .via
            .as_ref()
            .is_some_and(|via| via.would_return(&message))
        {
            return None;
        }
        if self.is_inward {
            return Some(Record::unstamped(&self.id_prefix, message));
        }
        let record = Record::stamped(&self.id_prefix, message);
        let is_own = record.client_id.is_some() && record.client_id == self.outward_client_id;
        (!is_own && !recent.is_repeated(&record.id)).then_some(record)
    }
}
