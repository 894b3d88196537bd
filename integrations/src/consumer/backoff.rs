//! The pauses between attempts.

use std::time::Duration;

use tessera_outage::Pauses;

use crate::system::random;

const FIRST_PAUSE: Duration = Duration::from_millis(100);
/// The longest pause early in an outage. The backlog is filling, so its end must be noticed soon.
const SHORT_PAUSE_MAX: Duration = Duration::from_secs(3);
/// Failures after which the pauses are long: those of about five minutes.
const SHORT_PAUSES: u32 = 120;
const LONG_PAUSE: Duration = Duration::from_secs(30);
/// The longest pause that a target can ask for.
const ASKED_PAUSE_MAX: Duration = Duration::from_mins(5);
/// Failures in a row that are ordinary, as when a new credential has not reached the node yet.
const PASSING_FAILURES: u32 = 5;

#[derive(Debug, Default)]
pub(super) struct Backoff {
    failures: u32,
}

impl Backoff {
    /// Notes a failure.
    pub(super) fn next_pause(&mut self, asked: Option<Duration>) -> Duration {
        let pause = match self.failures {
            SHORT_PAUSES.. => LONG_PAUSE,
            failures => Pauses::new(FIRST_PAUSE, SHORT_PAUSE_MAX).after(failures),
        };
        self.failures = self.failures.saturating_add(1);
        pause.max(asked.unwrap_or_default().min(ASKED_PAUSE_MAX))
    }

    pub(super) const fn has_lasted(&self) -> bool {
        self.failures >= PASSING_FAILURES
    }
}

/// Adds up to an eighth, so that consumers do not return together.
pub(super) fn with_jitter(pause: Duration) -> Duration {
    pause + pause / 2_048 * u32::from(random().to_le_bytes()[0])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_are_short_at_first_and_always_bounded() {
        let mut backoff = Backoff::default();
        assert!(backoff.next_pause(None) <= FIRST_PAUSE);
        assert!((1..SHORT_PAUSES).all(|_| backoff.next_pause(None) <= SHORT_PAUSE_MAX));
        assert!((LONG_PAUSE / 2..=LONG_PAUSE).contains(&backoff.next_pause(None)));
        assert_eq!(backoff.next_pause(Some(LONG_PAUSE * 2)), LONG_PAUSE * 2);
        assert_eq!(backoff.next_pause(Some(Duration::MAX)), ASKED_PAUSE_MAX);
    }
}
