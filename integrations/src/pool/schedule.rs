//! Decides which waiting parts make a pool's next write, and what follows its outcome. It has no I/O or clock.
//!
//! ```text
//! fresh ──its write fails──> split ──fails again──> split further ──fails alone──> its consumer is told, and writes alone
//! ```
//!
//! A throttled write is repeated twice before it is split. The consumers of a slow write are split too, for their next parts.
//!
//! The three queues take turns. Failing consumers get at most half of the connections, and with the search for them all
//! but one, so the others go on.

mod pace;
mod replies;
mod shares;
mod speed;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use self::pace::Pace;
use self::replies::Written;
use self::speed::Speed;
use super::part::{Blame, Kind, Part, Reply};
use crate::batch_size::BatchSize;
use crate::failure::Failure;
use crate::targets::{Bounds, Sent};

/// Parts gather while a write runs. They get a further connection only after so long, or if they fill a write.
const GATHER_MAX: Duration = Duration::from_millis(20);
/// A failed write is split into so many. That needs no more writes than halving, and half as many rounds.
const SPLIT_INTO: usize = 4;
/// After a target has refused a further connection, none is tried for so long.
const NARROW_FOR: Duration = Duration::from_secs(10);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Queue {
    Fresh,
    Split,
    Alone,
}

/// Parts for one request to the target. There is at least one.
#[derive(Debug)]
pub(super) struct Write {
    pub(super) parts: Vec<Part>,
    queue: Queue,
    began: Instant,
}

#[derive(Debug)]
pub(super) enum Outcome {
    /// Nothing was sent. `others` further connections are open, or being opened.
    NotConnected { failure: Failure, others: usize },
    /// `sent` has the records of all parts, in their order.
    Written {
        sent: Sent,
        notice: Option<String>,
        asked_pause: Option<Duration>,
    },
    /// The task has panicked. The consumers learn of it because their parts are dropped.
    Crashed,
}

#[derive(Debug)]
pub(super) enum Next {
    Start(Write),
    WaitUntil(Instant),
    /// Until a part arrives or a write ends.
    Wait,
}

#[derive(Debug)]
pub(super) struct Schedule {
    bounds: Bounds,
    /// Of a write with several parts. A firewall may refuse those, although it takes each part.
    size: BatchSize,
    /// Each with the time of its arrival.
    fresh: VecDeque<(Instant, Part)>,
    split: VecDeque<Vec<Part>>,
    alone: VecDeque<Vec<Part>>,
    /// The writes from each queue that have not ended.
    running: [usize; 3],
    turns: [Queue; 3],
    /// How many connections the target allows, and until when that is believed.
    narrowed: Option<(usize, Instant)>,
    pace: Pace,
    speed: Speed,
    /// How many writes have reached the target.
    writes: u64,
}

impl Schedule {
    pub(super) fn new(bounds: Bounds) -> Self {
        Self {
            bounds,
            size: BatchSize::new(bounds.messages),
            fresh: VecDeque::new(),
            split: VecDeque::new(),
            alone: VecDeque::new(),
            running: [0; 3],
            turns: [Queue::Fresh, Queue::Split, Queue::Alone],
            narrowed: None,
            pace: Pace::default(),
            speed: Speed::default(),
            writes: 0,
        }
    }

    pub(super) fn add(&mut self, now: Instant, part: Part) {
        match part.kind {
            Kind::Shared(_) => self.fresh.push_back((now, part)),
            Kind::Alone | Kind::Probe => self.alone.push_back(vec![part]),
        }
    }

    pub(super) fn next(&mut self, now: Instant) -> Next {
        let is_empty = self.fresh.is_empty() && self.split.is_empty() && self.alone.is_empty();
        if is_empty || self.running.iter().sum::<usize>() >= self.connections(now) {
            return Next::Wait;
        }
        if let Some(end) = self.pace.pause_end(now) {
            return Next::WaitUntil(end);
        }
        for _ in 0..self.turns.len() {
            let queue = self.turns[0];
            self.turns.rotate_left(1);
            if let Some(parts) = self.take(queue, now) {
                self.running[queue as usize] += 1;
                self.pace.note_start(now);
                let began = now;
                return Next::Start(Write {
                    parts,
                    queue,
                    began,
                });
            }
        }
        let oldest = self.fresh.front();
        oldest.map_or(Next::Wait, |(since, _)| {
            Next::WaitUntil(*since + GATHER_MAX)
        })
    }

    fn connections(&self, now: Instant) -> usize {
        let narrowed = self.narrowed.filter(|(_, end)| now < *end);
        narrowed.map_or(self.bounds.connections, |(allowed, _)| allowed)
    }

    fn take(&mut self, queue: Queue, now: Instant) -> Option<Vec<Part>> {
        let ([_, split, alone], connections) = (self.running, self.connections(now));
        let groups = match queue {
            Queue::Fresh => return self.take_fresh(now),
            _ if split + alone >= (connections - 1).max(1) => return None,
            Queue::Alone if alone >= (connections / 2).max(1) => return None,
            Queue::Alone => &mut self.alone,
            Queue::Split => &mut self.split,
        };
        std::iter::from_fn(|| groups.pop_front()).find_map(|mut parts| {
            parts.retain(|part| !part.is_abandoned());
            Some(parts).filter(|parts| !parts.is_empty())
        })
    }

    fn take_fresh(&mut self, now: Instant) -> Option<Vec<Part>> {
        while self.fresh.front()?.1.is_abandoned() {
            self.fresh.pop_front();
        }
        let is_due = self.running[Queue::Fresh as usize] == 0
            || self.fresh.len() >= self.size.get()
            || now >= self.fresh.front()?.0 + GATHER_MAX;
        is_due.then(|| shares::take(&mut self.fresh, self.size.get(), self.bounds.bytes))
    }

    /// Answers the parts, or queues them again.
    pub(super) fn finish(&mut self, now: Instant, write: Write, outcome: Outcome) {
        self.running[write.queue as usize] -= 1;
        match outcome {
            Outcome::Crashed => {}
            Outcome::NotConnected { failure, others: 0 } => {
                self.pace.note_unreachable(now);
                self.fail_all(write.parts, &failure);
            }
            Outcome::NotConnected { others, .. } => {
                self.narrowed = Some((others.min(self.connections(now)), now + NARROW_FOR));
                match write.queue {
                    Queue::Fresh | Queue::Split => self.split.push_front(write.parts),
                    Queue::Alone => self.alone.push_front(write.parts),
                }
            }
            Outcome::Written {
                sent,
                notice,
                asked_pause,
            } => {
                self.note_sent(now, &write, &sent);
                self.pace.pause_for(now, asked_pause);
                let slow = self.time(now, &write, &sent);
                let failure = sent.failure.as_ref();
                let may_repeat = write.queue == Queue::Fresh
                    && slow.is_none()
                    && failure.is_some_and(|failure| failure.cause.is_throttling());
                let untaken = replies::answer(write.parts, Written { sent, notice, slow });
                match may_repeat && !untaken.iter().any(Part::is_often_throttled) {
                    true => self.queue_again(write.began, untaken),
                    false => self.queue_split(untaken),
                }
            }
        }
    }

    fn note_sent(&mut self, now: Instant, write: &Write, sent: &Sent) {
        let (is_mixed, waiting) = (write.parts.len() > 1, self.split.len() + self.alone.len());
        let Some(failure) = &sent.failure else {
            self.size.note_taken(sent.taken.len());
            return self.pace.note_success();
        };
        self.pace.note_failure(now, waiting);
        if failure.cause.is_throttling() {
            self.note_throttled(now, write, failure.retry_after);
        } else if is_mixed {
            self.size.note_failed(sent.taken.len());
        } else if write.queue == Queue::Split {
            // This part has spoilt the larger writes, so their size was not the cause.
            self.size = BatchSize::new(self.bounds.messages);
        }
    }

    fn note_throttled(&mut self, now: Instant, write: &Write, retry_after: Option<Duration>) {
        match write.queue {
            Queue::Fresh => self.pace.widen_gap(now),
            Queue::Split => self.pace.note_throttled_split(now, retry_after),
            Queue::Alone => self
                .pace
                .note_throttled_alone(now, write.parts[0].assignment.tenant),
        }
    }

    /// Returns the number of the write, if it has been slow.
    fn time(&mut self, now: Instant, write: &Write, sent: &Sent) -> Option<u64> {
        let (took, number) = (now - write.began, self.writes);
        let is_slow = self.speed.is_slow(took);
        // A target that is down fails fast, and every later write would be slow beside that.
        if write.queue != Queue::Alone && sent.failure.is_none() {
            self.speed.note(took);
        }
        self.writes += 1;
        is_slow.then_some(number)
    }

    /// Splitting would send more requests to a target that has asked for fewer.
    fn queue_again(&mut self, since: Instant, parts: Vec<Part>) {
        for part in parts.into_iter().rev() {
            self.fresh.push_front((since, part));
        }
    }

    fn queue_split(&mut self, mut parts: Vec<Part>) {
        let size = parts.len().div_ceil(SPLIT_INTO);
        while !parts.is_empty() {
            let rest = parts.split_off(size.min(parts.len()));
            self.split.push_back(std::mem::replace(&mut parts, rest));
        }
    }

    /// Each consumer then shows the error, and backs off by itself.
    fn fail_all(&mut self, parts: Vec<Part>, failure: &Failure) {
        let fresh = self.fresh.drain(..).map(|(_, part)| part);
        let others = self.split.drain(..).chain(self.alone.drain(..)).flatten();
        for part in parts.into_iter().chain(fresh).chain(others) {
            part.answer(Reply {
                sent: Sent::nothing(failure.clone()),
                blame: Blame::Unknown,
                notice: None,
            });
        }
    }
}
