//! Whether a batch lingers, which is to wait for more commands.
//!
//! A commit costs as much CPU time as several commands. So while commands arrive all the time, batches keep a short
//! distance. That would only slow callers down who wait for each answer before they send more. Their commands all arrive at
//! the start of a wait. If that happens again and again, batches do not wait for a while.

use std::time::Duration;

use tokio::time::Instant;

/// A batch is formed no earlier than this after the one before it. Timers are up to two milliseconds late.
const DISTANCE: Duration = Duration::from_millis(1);
/// Waiting ends after at most this many useless waits in a row.
const CREDIT_MAX: u8 = 4;
/// Then it is tried again after this many batches.
const PAUSE_BATCHES: u8 = 128;

/// Decides when the next batch is formed.
#[derive(Debug, Clone)]
pub(super) struct Linger {
    mode: Mode,
    formed_at: Instant,
    /// When the first and the last command have arrived since then.
    arrivals: Option<(Instant, Instant)>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Mode {
    /// A useful wait adds to the credit, and a useless one takes from it.
    Waiting {
        credit: u8,
    },
    Paused {
        batches_left: u8,
    },
}

impl Mode {
    const PAUSED: Self = Self::Paused {
        batches_left: PAUSE_BATCHES,
    };
}

impl Linger {
    pub(super) const fn new(now: Instant) -> Self {
        Self {
            mode: Mode::PAUSED,
            formed_at: now,
            arrivals: None,
        }
    }

    pub(super) fn note_command(&mut self, now: Instant) {
        self.arrivals.get_or_insert((now, now)).1 = now;
    }

    /// The time for which the commands that have arrived must wait, if any. It may have passed.
    pub(super) fn wait_until(&self) -> Option<Instant> {
        let ((first, _), due) = (self.arrivals?, self.formed_at + DISTANCE);
        (matches!(self.mode, Mode::Waiting { .. }) && first < due).then_some(due)
    }

    pub(super) fn note_batch(&mut self, now: Instant) {
        let has_waited = self.wait_until().is_some_and(|due| due <= now);
        let is_useful = |(first, last)| last - first > now - last;
        self.mode = match (self.mode, self.arrivals.is_some_and(is_useful)) {
            (Mode::Paused { batches_left: 0 }, _) => Mode::Waiting { credit: 1 },
            (Mode::Paused { batches_left }, _) => Mode::Paused {
                batches_left: batches_left - 1,
            },
            (mode, _) if !has_waited => mode,
            (Mode::Waiting { credit }, true) => Mode::Waiting {
                credit: CREDIT_MAX.min(credit + 1),
            },
            (Mode::Waiting { credit: ..=1 }, false) => Mode::PAUSED,
            (Mode::Waiting { credit }, false) => Mode::Waiting { credit: credit - 1 },
        };
        (self.formed_at, self.arrivals) = (now, None);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BATCHES: u32 = 2_000;

    /// The batches that waited, and all commands. `next` gets the time of the last command and that of the last batch.
    fn run(next: impl Fn(Instant, Instant) -> Option<Instant>) -> (u32, u32) {
        let start = Instant::now();
        let (mut linger, mut arrival) = (Linger::new(start), start);
        let (mut waits, mut commands) = (0, 0);
        for _ in 0..BATCHES {
            arrival = next(arrival, linger.formed_at).unwrap();
            linger.note_command(arrival);
            let formed_at = linger.wait_until().unwrap_or(arrival);
            (waits, commands) = (waits + u32::from(formed_at > arrival), commands + 1);
            while let Some(more) = next(arrival, linger.formed_at).filter(|at| *at <= formed_at) {
                (arrival, commands) = (more, commands + 1);
                linger.note_command(arrival);
            }
            linger.note_batch(formed_at);
        }
        (waits, commands)
    }

    #[test]
    fn commands_that_arrive_all_the_time_share_batches() {
        let (_, commands) = run(|last, _| Some(last + DISTANCE / 5));
        assert!(commands > 4 * BATCHES, "{commands}");
    }

    #[test]
    fn a_command_after_a_quiet_time_never_waits() {
        assert_eq!(run(|last, _| Some(last + DISTANCE)), (0, BATCHES));
    }

    #[test]
    fn a_caller_that_waits_for_each_answer_is_delayed_less_than_once_in_a_hundred_times() {
        let answered = |last, formed_at| (last <= formed_at).then(|| formed_at + DISTANCE / 5);
        let (waits, _) = run(answered);
        assert!(waits < BATCHES / 100, "{waits}");
    }
}
