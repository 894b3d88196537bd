//! Does what the rule says, until each message is delivered or a dead letter.

use std::ops::Range;
use std::pin::pin;
use std::time::{Duration, Instant};

use tessera_api_types::worker::ResendOrder;
use tessera_sdk::mqtt::Message;
use tokio::time::timeout;

use super::backoff::{Backoff, with_jitter};
use super::dead_letters::{self, DeadLetters};
use super::inbound::RetainedCopy;
use super::outlet::Outlet;
use super::reader::Reader;
use super::recent::Recent;
use super::rule::{Rule, Step, Written};
use super::session::is_removed;
use super::window::Window;
use super::{Interruption, Job};
use crate::failure::{Cause, Failure};
use crate::metrics::Outcome;
use crate::record::Record;
use crate::status::End;
use crate::targets::{IDLE_AFTER, Sent};

/// MQTT does not say that a queue is empty. One that is silent for so long counts as empty. A mistake loses nothing.
const EMPTY_AFTER: Duration = Duration::from_secs(5);

/// A dead letter that is not stored within this time shows as a failure.
const STUCK_AFTER: Duration = Duration::from_secs(5);

const NO_ROOM: &str = "a message that the target has refused waits for room among the dead letters, and holds up the backlog; \
    delete dead letters, fix the target and resend them, or ask for a higher limit `session_bytes`";

const NOT_RETAINED: &str = "Retained messages of the remote broker were delivered but not retained, \
    because the tenant is at its limit of retained messages.";

/// What a consumer keeps from one connection to the next.
pub(super) struct Delivery<'a> {
    job: &'a Job<'a>,
    target: Outlet<'a>,
    rule: Rule,
    dead_letters: DeadLetters,
    intake: Intake<'a>,
    /// What is left of the order.
    resend: Option<ResendOrder>,
}

/// Makes records of the messages that arrive.
struct Intake<'a> {
    job: &'a Job<'a>,
    reader: Reader,
    recent: &'a mut Recent,
    retained_copy: Option<RetainedCopy>,
    is_resending: bool,
}

impl<'a> Delivery<'a> {
    pub(super) fn new(job: &'a Job<'a>, recent: &'a mut Recent) -> Self {
        let resent = job.status().read().resent;
        let targets = &job.consumer.shared.targets;
        let target = Outlet::new(job.work, targets, job.status());
        Self {
            job,
            rule: Rule::new(target.batch_messages_max()),
            target,
            dead_letters: DeadLetters::new(&targets.nodes, job.assignment),
            intake: Intake {
                job,
                reader: Reader::new(job),
                recent,
                retained_copy: None,
                is_resending: false,
            },
            resend: job.assignment.resend.filter(|order| order.number != resent),
        }
    }

    /// Delivers the messages of one connection. Returns `Ok` when a removed consumer has none left.
    pub(super) async fn run(
        &mut self,
        mut window: Window<'_>,
        copies_retained: bool,
    ) -> Result<(), Interruption> {
        let job = self.job;
        Box::pin(self.resend_dead_letters()).await?;
        self.rule.forget_suspect();
        self.intake.recent.note_new_connection();
        self.intake.retained_copy = copies_retained.then(RetainedCopy::default);
        let is_removed = is_removed(job.assignment);
        let patience = if is_removed { EMPTY_AFTER } else { IDLE_AFTER };
        loop {
            if job.unless_stopped(window.wait(patience)).await?? {
                Box::pin(self.deliver(&mut window)).await?;
            } else if is_removed && job.status().read().subscribed {
                return Ok(());
            } else {
                self.rest();
            }
        }
    }

    fn rest(&mut self) {
        self.target.disconnect();
        self.dead_letters.disconnect();
        *self.intake.recent = Recent::default();
        self.job.status().note_working(End::Target);
        self.show_notice();
    }

    /// Those that are refused again go to the end of their queue, beyond the count of the order.
    async fn resend_dead_letters(&mut self) -> Result<(), Interruption> {
        let (job, Some(mut order)) = (self.job, self.resend) else {
            return Ok(());
        };
        // The consumer's own budget may be full of messages that wait for this to end.
        let budget = job.consumer.allowance.budget();
        let connected = job
            .unless_stopped(self.dead_letters.open(&budget))
            .await??;
        let mut window = Window::new(connected.messages, job.status());
        window.intake_left = order.messages;
        self.rule = Rule::for_dead_letters(self.target.batch_messages_max());
        self.intake.is_resending = true;
        while order.messages > 0 && job.unless_stopped(window.wait(EMPTY_AFTER)).await?? {
            let delivered = self.deliver(&mut window).await;
            let left = window.intake_left + window.waiting.len() as u64;
            job.status().count_taken_back(order.messages - left);
            order.messages = left;
            self.resend = Some(order);
            delivered?;
        }
        connected.client.disconnect().await;
        self.rule = Rule::new(self.target.batch_messages_max());
        (self.resend, self.intake.is_resending) = (None, false);
        job.status().note_resent(order.number);
        Ok(())
    }

    /// Returns when no message waits.
    async fn deliver(&mut self, window: &mut Window<'_>) -> Result<(), Interruption> {
        let (job, wanted) = (self.job, self.rule.batch_messages());
        window
            .gather(wanted, &mut |message| self.intake.record(message))
            .await;
        loop {
            if !job.stop.is_cancelled() {
                window.take_arrived(&mut |message| self.intake.record(message));
            }
            // A dead letter that is sent again is old, but not late.
            let oldest = window.waiting.first().filter(|_| !self.intake.is_resending);
            job.status()
                .set_oldest_waiting(oldest.map(|one| one.record.time_ms));
            if window.waiting.is_empty() {
                self.intake
                    .retained_copy
                    .iter_mut()
                    .for_each(RetainedCopy::note_idle);
                return Ok(());
            }
            window.check_open()?;
            // Another broker does not say how many messages it sends before it waits for acknowledgements.
            let is_full = window.is_full()
                || job.consumer.budget.is_used_up()
                || job.assignment.target.is_inward();
            match self.rule.next(Instant::now(), &mut window.waiting, is_full) {
                Step::Write(range) => self.write(window, range).await,
                Step::Probe => {
                    let probed = self.target.probe().await;
                    self.rule.note_probe(probed.as_ref().err());
                }
                Step::SetAside(failure) => self.set_aside(window, failure).await?,
                Step::BackOff(pause, failure) => {
                    job.status().note_failing(End::Target, &failure);
                    job.pause(with_jitter(pause)).await?;
                }
                Step::Throttle(pause) => job.pause(pause).await?,
            }
            if let Some(pause) = self.target.asked_pause() {
                job.pause(pause).await?;
            }
        }
    }

    async fn write(&mut self, window: &mut Window<'_>, range: Range<usize>) {
        let (first, began) = (range.start, Instant::now());
        let records = window.waiting[range].iter().map(|one| &one.record);
        let Sent { taken, failure } = self.target.write(records.collect()).await;
        let mut retained = 0;
        window.settle((first, &taken), Outcome::Delivered, |record, may_repeat| {
            retained += u64::from(record.message.retain);
            self.intake.note_settled(record, may_repeat);
        });
        self.count_retained(retained);
        let is_complete = failure.is_none();
        let written = Written {
            began,
            messages: taken.len(),
            taken: taken.iter().filter(|is_taken| **is_taken).count(),
            failure,
        };
        self.rule
            .note_write(Instant::now(), written, &mut window.waiting);
        if is_complete && !self.rule.is_in_trouble() {
            self.job.status().note_working(End::Target);
        }
        self.show_notice();
    }

    fn count_retained(&mut self, delivered: u64) {
        if delivered > 0 && self.job.assignment.target.is_inward() {
            let (status, refused) = (self.job.status(), self.target.take_not_retained());
            status.count_retained_copies(delivered.saturating_sub(refused));
            if refused > 0 {
                status.note_possible_loss(NOT_RETAINED);
            }
        }
    }

    fn show_notice(&self) {
        let limit = self.rule.rate_limit(Instant::now());
        let notice = self.target.notice().or_else(|| {
            limit.map(|rate| format!("The target takes only about {rate} messages a second."))
        });
        self.job.status().set_notice(End::Target, notice);
    }

    /// Makes a dead letter of the first message.
    async fn set_aside(
        &mut self,
        window: &mut Window<'_>,
        mut failure: Failure,
    ) -> Result<(), Interruption> {
        let (status, mut backoff) = (self.job.status(), Backoff::default());
        let outcome = loop {
            window.check_open()?;
            let record = &window.waiting[0].record;
            let error = failure.to_string();
            let mut storing = pin!(self.dead_letters.store(record, &error));
            let stored = match timeout(STUCK_AFTER, &mut storing).await {
                Ok(stored) => stored,
                Err(_elapsed) => {
                    status.note_failing(End::Target, &Failure::new(Cause::Slow, NO_ROOM));
                    storing.await
                }
            };
            match stored {
                Ok(outcome) => break outcome,
                Err(fault) if backoff.has_lasted() => status.note_failing(End::Target, &fault),
                Err(_passing) => {}
            }
            self.job
                .pause(with_jitter(backoff.next_pause(None)))
                .await?;
        };
        if outcome == Outcome::Dropped {
            let preface =
                "a message was dropped, because it is too large or malformed for a dead letter: ";
            failure.summary.insert_str(0, preface);
        } else {
            status.note_dead_letter();
        }
        if self.rule.is_in_trouble() {
            status.note_failing(End::Target, &failure);
        } else {
            status.note_error(&failure);
            status.note_working(End::Target);
        }
        window.settle((0, &[true]), outcome, |record, may_repeat| {
            self.intake.note_settled(record, may_repeat);
        });
        Ok(())
    }
}

impl Intake<'_> {
    fn record(&mut self, message: Message) -> Result<Record, Outcome> {
        if self.is_resending {
            return dead_letters::restore(&self.reader.origin, message).ok_or(Outcome::Dropped);
        }
        let status = self.job.status();
        self.retained_copy
            .take_if(|copy| !copy.note_message(message.retain, status));
        self.reader.record(message, self.recent)
    }

    fn note_settled(&mut self, record: Record, may_repeat: bool) {
        if may_repeat {
            self.recent.note(record.id);
        }
    }
}
