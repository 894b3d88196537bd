//! Decides what a consumer writes next, how long it pauses, and which message becomes a dead letter. It has no I/O or clock.
//!
//! **A message is bad only if it fails alone while the target accepts something else.**
//!
//! ```text
//! flowing ──a single message fails──> repeating it ──it keeps failing──> searching ──convicted──> dead letter
//!    ^ └─a batch fails: halve it           │                                 │                        │
//!    └─────────────────────────────────────┴────────── it is taken ──────────┴────────────────────────┘
//! ```
//!
//! The message that fails alone is the **suspect**. A search looks for evidence that the target works. That is a **witness**,
//! a later message that the target takes, or in some cases a **probe**, a request without a message. Evidence counts only if the
//! suspect fails both before and after it, so the end of an outage convicts nobody.

mod rate;
mod suspect;
#[cfg(test)]
mod tests;
mod verdicts;
mod witness;

use std::ops::Range;
use std::time::{Duration, Instant};

use self::rate::Rate;
use self::suspect::{Action, Proof, Suspect};
use self::verdicts::{Verdict, Verdicts};
use self::witness::publisher_of;
use super::backoff::Backoff;
use crate::batch_size::BatchSize;
use crate::failure::{Cause, Failure};
use crate::record::Record;

/// Dead letters in a row for which a probe is enough. Beyond them, the target is more likely wrong than the messages.
const UNWITNESSED_MAX: u32 = 100;
/// How long a failure that usually ends by itself is given to do so.
const PATIENCE: Duration = Duration::from_mins(5);
/// Smaller batches mean more requests, so a busy target gets them only after it has taken nothing for so long.
const BUSY_HALVES_AFTER: Duration = Duration::from_mins(1);
/// A target that asks for a pause is not failing if it takes something this often.
const THROTTLING_GAP_MAX: Duration = Duration::from_secs(2);

/// A message that is neither delivered nor a dead letter yet.
#[derive(Debug)]
pub(super) struct Waiting {
    pub(super) record: Record,
    /// Counts the messages of its connection.
    pub(super) number: u64,
    /// How often it has been a witness.
    tries: u32,
}

impl Waiting {
    pub(super) const fn new(record: Record, number: u64) -> Self {
        Self {
            record,
            number,
            tries: 0,
        }
    }
}

/// What the consumer must do.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Step {
    /// Write these waiting messages, or the first of them, and call [`Rule::note_write`].
    Write(Range<usize>),
    /// Probe the target, and call [`Rule::note_probe`].
    Probe,
    /// Make a dead letter of the first message.
    SetAside(Failure),
    /// Pause, because the target fails.
    BackOff(Duration, Failure),
    /// Pause, because the target takes no more at the moment.
    Throttle(Duration),
}

/// How a write has ended.
#[derive(Debug)]
pub(super) struct Written {
    pub(super) began: Instant,
    pub(super) messages: usize,
    /// Some targets take a batch message by message, so this can be a part of them.
    pub(super) taken: usize,
    pub(super) failure: Option<Failure>,
}

#[derive(Debug)]
pub(super) struct Rule {
    size: BatchSize,
    rate: Rate,
    backoff: Backoff,
    verdicts: Verdicts,
    suspect: Option<Box<Suspect>>,
    pause: Option<Step>,
    last_taken: Option<Instant>,
    /// The first failure since a message was taken.
    stalled_since: Option<Instant>,
    /// Dead letters since a message was taken.
    set_aside: u32,
    publishers: Publishers,
    /// Its messages are dead letters already, so they need no witness to stay that.
    is_resending: bool,
}

/// Whose messages a consumer has seen.
#[derive(Debug)]
enum Publishers {
    None,
    One(String),
    Several,
}

impl Rule {
    pub(super) fn new(batch_messages_max: usize) -> Self {
        Self {
            size: BatchSize::new(batch_messages_max),
            rate: Rate::default(),
            backoff: Backoff::default(),
            verdicts: Verdicts::default(),
            suspect: None,
            pause: None,
            last_taken: None,
            stalled_since: None,
            set_aside: 0,
            publishers: Publishers::None,
            is_resending: false,
        }
    }

    pub(super) fn for_dead_letters(batch_messages_max: usize) -> Self {
        Self {
            is_resending: true,
            ..Self::new(batch_messages_max)
        }
    }

    pub(super) fn batch_messages(&self) -> usize {
        self.size.get().min(self.rate.batch_messages_max())
    }

    /// The messages a second to which the target holds the consumer at the moment.
    pub(super) fn rate_limit(&self, now: Instant) -> Option<usize> {
        self.rate.felt_limit(now)
    }

    /// Whether a message is under suspicion, or the target refuses all.
    pub(super) const fn is_in_trouble(&self) -> bool {
        self.suspect.is_some() || (self.set_aside >= UNWITNESSED_MAX && !self.is_resending)
    }

    /// After a new connection, another message may come first.
    pub(super) fn forget_suspect(&mut self) {
        self.suspect = None;
    }

    /// `waiting` is not empty. `is_full`: the broker sends no further message until the first one is settled.
    pub(super) fn next(&mut self, now: Instant, waiting: &mut [Waiting], is_full: bool) -> Step {
        if let Some(pause) = self.pause.take() {
            return pause;
        }
        if let Some(pause) = self.rate.pause(now) {
            return Step::Throttle(pause);
        }
        self.publishers.note(waiting);
        let Some(mut suspect) = self.suspect.take() else {
            return Step::Write(0..self.batch_messages().min(waiting.len()));
        };
        let proof = self.proof_against(&suspect.failure, now, waiting, is_full);
        let step = match suspect.next(now, proof, waiting) {
            Action::Repeat => Step::Write(0..1),
            Action::Witness(index) => Step::Write(index..index + 1),
            Action::Probe => Step::Probe,
            Action::BackOff => self.back_off(now, suspect.failure.clone()),
            Action::Convict { is_by_probe } => {
                if !is_by_probe {
                    self.verdicts
                        .note(&suspect.failure, Verdict::Convicted, now);
                }
                (self.set_aside, self.backoff) = (self.set_aside + 1, Backoff::default());
                return Step::SetAside(suspect.failure);
            }
        };
        self.suspect = Some(suspect);
        step
    }

    /// `waiting` has the messages that are left.
    pub(super) fn note_write(&mut self, now: Instant, written: Written, waiting: &mut [Waiting]) {
        if written.taken > 0 {
            self.rate.note_taken(written.began, written.taken);
            (self.last_taken, self.stalled_since) = (Some(now), None);
            (self.set_aside, self.backoff) = (0, Backoff::default());
        }
        if let Some(failure) = &written.failure {
            self.stalled_since.get_or_insert(now);
            if failure.cause == Cause::OverRate {
                self.rate.note_exceeded(written.began);
            }
        }
        match (&mut self.suspect, written.failure) {
            (_, Some(failure)) if failure.cause == Cause::Unreached => {
                self.suspect = None;
                self.pause = Some(self.back_off(now, failure));
            }
            (Some(suspect), failure) if suspect.awaits_witness() => {
                suspect.note_witness(failure.as_ref());
            }
            (Some(suspect), Some(failure)) => suspect.note_failed_again(failure),
            (Some(suspect), None) => {
                self.verdicts.note(&suspect.failure, Verdict::Cured, now);
                self.suspect = None;
                waiting.iter_mut().for_each(|message| message.tries = 0);
            }
            (None, Some(failure)) => self.note_failed_batch(now, written.messages, failure),
            (None, None) => self.size.note_taken(written.messages),
        }
    }

    pub(super) fn note_probe(&mut self, failure: Option<&Failure>) {
        if let Some(suspect) = &mut self.suspect {
            suspect.note_probe(failure);
        }
    }

    fn note_failed_batch(&mut self, now: Instant, messages: usize, failure: Failure) {
        if !failure.cause.is_throttling() || self.is_stalled_for(BUSY_HALVES_AFTER, now) {
            self.size.note_failed(messages);
        }
        if messages == 1 {
            self.suspect = Some(Box::new(Suspect::new(failure, now)));
        } else if failure.cause.is_temporary() {
            self.pause = Some(self.back_off(now, failure));
        }
    }

    fn back_off(&mut self, now: Instant, failure: Failure) -> Step {
        let pause = self.backoff.next_pause(failure.retry_after);
        let is_brief = |taken: Instant| now + pause < taken + THROTTLING_GAP_MAX;
        match failure.cause.is_throttling() && self.last_taken.is_some_and(is_brief) {
            true => Step::Throttle(pause),
            false => Step::BackOff(pause, failure),
        }
    }

    /// An error that has lately ended by itself needs more proof, and one that has lately convicted a message needs less.
    fn proof_against(
        &self,
        failure: &Failure,
        now: Instant,
        waiting: &[Waiting],
        is_full: bool,
    ) -> Proof {
        use Cause::{Busy, Content, OverRate, Slow, Unknown, Unreached};
        use Verdict::{Convicted, Cured};
        let verdict = self.verdicts.verdict(failure, now);
        let mut proof = match (failure.cause, verdict) {
            (Content, None | Some(Convicted)) | (Unknown | Slow, Some(Convicted)) => Proof::QUICK,
            (Content, Some(Cured)) | (Unknown, None) | (Busy | OverRate, Some(Convicted)) => {
                Proof::CAREFUL
            }
            (Unreached | Busy | OverRate | Slow | Unknown, _) => Proof::PATIENT,
        };
        if self.is_resending {
            proof.witnesses = 0;
        }
        let (is_early, is_late) = (
            self.set_aside < UNWITNESSED_MAX,
            self.is_stalled_for(PATIENCE, now),
        );
        let is_one_of_several = || self.publishers.is_one_of_several(waiting);
        // Many services pass a probe while their database is down. So unless the error blames the content, a probe counts only
        // when no witness can come, because bad messages fill the window.
        proof.is_probe_enough = match (failure.cause, verdict) {
            (_, Some(Cured)) | (Unreached | Busy | OverRate | Slow, None) => false,
            (Content, _) => is_early || is_one_of_several() || (is_full && is_late),
            (_, Some(Convicted)) => is_full && (is_early || is_one_of_several()),
            (Unknown, None) => is_full && is_late && is_one_of_several(),
        };
        proof
    }

    fn is_stalled_for(&self, time: Duration, now: Instant) -> bool {
        self.stalled_since.is_some_and(|since| now >= since + time)
    }
}

impl Publishers {
    fn note(&mut self, waiting: &[Waiting]) {
        if let (Self::None, Some(first)) = (&self, waiting.first()) {
            *self = Self::One(publisher_of(first).to_owned());
        }
        if matches!(self, Self::One(only) if !are_all_from(only, waiting)) {
            *self = Self::Several;
        }
    }

    /// Whether all these messages have the same publisher, although there are others.
    fn is_one_of_several(&self, waiting: &[Waiting]) -> bool {
        let is_alone = |first| are_all_from(publisher_of(first), waiting);
        matches!(self, Self::Several) && waiting.first().is_some_and(is_alone)
    }
}

fn are_all_from(publisher: &str, waiting: &[Waiting]) -> bool {
    waiting.iter().all(|one| publisher_of(one) == publisher)
}
