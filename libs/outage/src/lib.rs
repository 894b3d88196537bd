//! Failures that repeat: they are logged once when they begin and once when they end, and attempts get longer pauses.
//!
//! # Contents
//! - [`Outage`]: follows the attempts at one thing, such as reaching the database.
//! - [`Pauses`]: how long to wait before the next attempt.
//! - [`with_causes`]: the text of an error and of its causes.
//!
//! # Decisions
//! - The caller writes the lines, so that they have its module and its fields. Both are warnings: whoever sees the
//!   beginning must see the end.
//! - The SDK uses this crate, so it has no dependencies.

#![warn(missing_docs)]

mod pauses;

use std::error::Error;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

pub use pauses::Pauses;

/// An outage ends only after this time without a failure, so that attempts which fail and succeed in turn are one outage.
const CALM: Duration = Duration::from_secs(1);

/// Follows the attempts at one thing. By default, the first failure begins an outage.
#[derive(Debug, Default)]
pub struct Outage {
    tolerated: Duration,
    state: Mutex<State>,
}

/// ```text
/// Working ─> Failing ─> Reported ─> Working
///    ^──────────┘
/// ```
#[derive(Debug, Clone, Copy, Default)]
enum State {
    #[default]
    Working,
    /// All attempts since then have failed, and the log does not say so yet.
    Failing { since: Instant },
    Reported {
        since: Instant,
        last_failure: Instant,
    },
}

impl Outage {
    /// An outage begins when all attempts have failed for `tolerated`.
    pub const fn after(tolerated: Duration) -> Self {
        Self {
            tolerated,
            state: Mutex::new(State::Working),
        }
    }

    /// Notes an attempt that failed. Returns `true` once for each outage: warn then, with the cause.
    #[must_use]
    pub fn note_failure(&self) -> bool {
        self.note_failure_at(Instant::now())
    }

    /// Notes an attempt that succeeded. Returns once for each outage how long it has lasted: warn of its end then.
    #[must_use]
    pub fn note_success(&self) -> Option<Duration> {
        self.note_success_at(Instant::now)
    }

    /// Whether attempts fail at present.
    pub fn is_failing(&self) -> bool {
        !matches!(*self.state(), State::Working)
    }

    /// Each change of the state is one assignment, so a panic cannot leave it half made.
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn note_failure_at(&self, now: Instant) -> bool {
        let mut state = self.state();
        let (since, was_reported) = match *state {
            State::Working => (now, false),
            State::Failing { since } => (since, false),
            State::Reported { since, .. } => (since, true),
        };
        let has_lasted = was_reported || now.duration_since(since) >= self.tolerated;
        *state = match has_lasted {
            true => State::Reported {
                since,
                last_failure: now,
            },
            false => State::Failing { since },
        };
        has_lasted && !was_reported
    }

    /// Most attempts succeed, and need no clock.
    fn note_success_at(&self, now: impl FnOnce() -> Instant) -> Option<Duration> {
        let mut state = self.state();
        let State::Reported {
            since,
            last_failure,
        } = *state
        else {
            *state = State::Working;
            return None;
        };
        if now().duration_since(last_failure) < CALM {
            return None;
        }
        *state = State::Working;
        Some(last_failure.duration_since(since))
    }
}

/// The text of an error, followed by those of its causes. HTTP clients name the cause only there.
pub fn with_causes(error: &(dyn Error + 'static)) -> String {
    let mut text = error.to_string();
    for cause in std::iter::successors(error.source(), |&cause| cause.source()) {
        let cause = cause.to_string();
        // Many errors quote their cause already.
        if !text.contains(&cause) {
            text = format!("{text}: {cause}");
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use std::{fmt, io};

    use super::*;

    /// Makes an attempt every 500 ms: `x` fails, and `.` succeeds. `B` marks the beginning of an outage, `E` its end.
    fn logged(outage: &Outage, attempts: &str) -> String {
        let start = Instant::now();
        let line = |(step, attempt)| {
            let now = start + Duration::from_millis(500) * step;
            match attempt {
                'x' if outage.note_failure_at(now) => 'B',
                '.' if outage.note_success_at(|| now).is_some() => 'E',
                _ => '-',
            }
        };
        (0_u32..).zip(attempts.chars()).map(line).collect()
    }

    #[test]
    fn an_outage_is_logged_once_at_its_beginning_and_once_at_its_end() {
        for (tolerated_seconds, attempts, expected) in [
            (0, ".xxxx...x..", "-B----E-B-E"),
            (0, "x.x.x.x..", "B-------E"),
            (1, "xx.xx...", "--------"),
            (1, "xxxxx...", "--B---E-"),
        ] {
            let outage = Outage::after(Duration::from_secs(tolerated_seconds));
            assert_eq!(logged(&outage, attempts), expected, "{attempts}");
            assert!(!outage.is_failing());
        }
    }

    #[derive(Debug)]
    struct Wrapper(&'static str, io::Error);

    impl fmt::Display for Wrapper {
        fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str(self.0)
        }
    }

    impl Error for Wrapper {
        fn source(&self) -> Option<&(dyn Error + 'static)> {
            Some(&self.1)
        }
    }

    #[test]
    fn each_cause_is_named_once() {
        for text in ["not sent", "not sent: refused"] {
            let error = Wrapper(text, io::Error::other("refused"));
            assert_eq!(with_causes(&error), "not sent: refused");
        }
    }
}
