//! Whether a batch lingers, which is to wait for more commands, and for the [pace](crate::proposer::pace) of its leader.
//!
//! That is worth it while commands arrive all the time. It would only slow callers down who wait for each answer before they
//! send more. Their commands all arrive at the start of a wait. If that happens again and again, batches do not wait for a while.

use std::time::Duration;

use tokio::time::Instant;

use crate::proposer::pace::PERIOD;
use crate::wire::BatchTiming;

/// A batch for another node is formed so long after the response to the one before it. With the delay of timers and the way
/// there, it arrives shortly before that node's next commit.
const AFTER_RESPONSE: Duration = Duration::from_millis(1);
/// A command is alone if the last batch is so old. It never waits.
const ALONE_AFTER: Duration = Duration::from_millis(20);
/// Lingering begins with this credit, and each useless wait takes one.
const CREDIT_FIRST: u8 = 4;
/// A useful one adds this. Commands come at random, so most waits of a steady load may still have only one.
const CREDIT_OF_USEFUL: u8 = 7;
const CREDIT_MAX: u8 = 32;
/// Without credit, lingering is tried again after so many batches. So under 1 % of them wait in vain.
const PAUSE_BATCHES: u16 = 128 * CREDIT_FIRST as u16;
/// A new proposer tries it sooner.
const FIRST_PAUSE_BATCHES: u16 = 128;

/// Decides when the next batch is formed.
#[derive(Debug, Clone)]
pub(super) struct Linger {
    mode: Mode,
    formed_at: Instant,
    /// The commands that have arrived since then.
    arrivals: Option<Arrivals>,
    /// When a leader on another node has last responded. `None`: this node leads.
    responded_at: Option<Instant>,
}

#[derive(Debug, Clone, Copy)]
struct Arrivals {
    first: Instant,
    last: Instant,
    /// The next release of this node when the first one came. `None`: they do not linger.
    release: Option<Instant>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Mode {
    Waiting { credit: u8 },
    Paused { batches_left: u16 },
}

impl Linger {
    pub(super) const fn new(now: Instant) -> Self {
        Self {
            mode: Mode::Paused {
                batches_left: FIRST_PAUSE_BATCHES,
            },
            formed_at: now,
            arrivals: None,
            responded_at: None,
        }
    }

    pub(super) fn note_command(&mut self, now: Instant, next_release: impl FnOnce() -> Instant) {
        if let Some(arrivals) = &mut self.arrivals {
            arrivals.last = now;
            return;
        }
        let since_batch = now - self.formed_at;
        if self.mode == (Mode::Paused { batches_left: 0 }) && since_batch < PERIOD {
            self.mode = Mode::Waiting {
                credit: CREDIT_FIRST,
            };
        }
        let lingers = matches!(self.mode, Mode::Waiting { .. }) && since_batch < ALONE_AFTER;
        self.arrivals = Some(Arrivals {
            first: now,
            last: now,
            release: lingers.then(next_release),
        });
    }

    /// A leader on another node has responded at this time. `None`: this node has proposed a batch itself.
    pub(super) const fn note_response(&mut self, at: Option<Instant>) {
        self.responded_at = at;
    }

    /// The time for which the commands that have arrived must wait, if any. It may have passed.
    pub(super) fn wait_until(&self) -> Option<Instant> {
        let Arrivals { first, release, .. } = self.arrivals?;
        let release = release?;
        let due = self.responded_at.map_or(release, |at| at + AFTER_RESPONSE);
        (first < due).then_some(due)
    }

    /// Returns when the leader should commit this batch.
    pub(super) fn note_batch(&mut self, now: Instant) -> BatchTiming {
        let has_waited = self.wait_until().is_none_or(|due| due <= now);
        self.formed_at = now;
        if let Mode::Paused { batches_left } = &mut self.mode {
            *batches_left = batches_left.saturating_sub(1);
        }
        let arrivals = self
            .arrivals
            .take()
            .filter(|all| all.release.is_some() && has_waited);
        let (Some(Arrivals { first, last, .. }), Mode::Waiting { credit }) = (arrivals, self.mode)
        else {
            return BatchTiming::AtOnce;
        };
        let is_useful = last - first > now - last && last - first >= PERIOD / 4;
        self.mode = match credit {
            _ if is_useful => Mode::Waiting {
                credit: CREDIT_MAX.min(credit + CREDIT_OF_USEFUL),
            },
            ..=1 => Mode::Paused {
                batches_left: PAUSE_BATCHES,
            },
            _ => Mode::Waiting { credit: credit - 1 },
        };
        BatchTiming::Paced
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BATCHES: u32 = 10_000;

    /// The batches that waited, and all commands, on a leader. `next` gets the time of the last command and that of the last batch.
    fn run(next: impl Fn(Instant, Instant) -> Option<Instant>) -> (u32, u32) {
        let start = Instant::now();
        let (mut linger, mut arrival, mut release) = (Linger::new(start), start, start);
        let (mut waits, mut commands) = (0, 0);
        for _ in 0..BATCHES {
            arrival = next(arrival, linger.formed_at).unwrap();
            linger.note_command(arrival, || release);
            let formed_at = linger.wait_until().unwrap_or(arrival);
            (waits, commands) = (waits + u32::from(formed_at > arrival), commands + 1);
            while let Some(more) = next(arrival, linger.formed_at).filter(|at| *at <= formed_at) {
                (arrival, commands) = (more, commands + 1);
                linger.note_command(arrival, || release);
            }
            if linger.note_batch(formed_at) == BatchTiming::Paced {
                release = formed_at + PERIOD;
            }
        }
        (waits, commands)
    }

    #[test]
    fn commands_that_arrive_all_the_time_share_batches() {
        let (_, commands) = run(|last, _| Some(last + PERIOD / 6));
        assert!(commands > 5 * BATCHES, "{commands}");
    }

    #[test]
    fn a_command_after_a_quiet_time_never_waits() {
        assert_eq!(run(|last, _| Some(last + PERIOD)), (0, BATCHES));
    }

    #[test]
    fn a_caller_that_waits_for_each_answer_is_delayed_less_than_once_in_a_hundred_times() {
        for commit in [PERIOD / 15, PERIOD / 3] {
            let answered = |last, formed_at| (last <= formed_at).then(|| formed_at + commit);
            let (waits, _) = run(answered);
            assert!(waits < BATCHES / 100, "{waits}");
        }
    }
}
