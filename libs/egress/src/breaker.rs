//! When to stop asking a service that fails.

use std::time::{Duration, Instant};

/// Failures in a row after which the service is left alone for a while.
pub const FAILURES_MAX: u32 = 3;

/// How long it is left alone the first time. Each further failure doubles it.
pub const REST_MIN: Duration = Duration::from_secs(1);

/// How long it is left alone at most.
pub const REST_MAX: Duration = Duration::from_secs(60);

/// Says whether a service may be asked.
///
/// ```text
/// closed ──FAILURES_MAX failures in a row──> open ──after a rest──> one request may try
///    ^─────────────────────success──────────────────────────────────────┘
/// ```
#[derive(Debug, Clone, Default)]
pub struct CircuitBreaker {
    /// Failures in a row.
    failures: u32,
    /// `None`: the service may be asked.
    open_until: Option<Instant>,
}

impl CircuitBreaker {
    /// Whether the service may be asked now. An error: how long it is still left alone. After that, one caller may ask;
    /// the others wait for what becomes of it.
    pub fn ask(&mut self, now: Instant) -> Result<(), Duration> {
        match self.open_until {
            Some(until) if until > now => Err(until - now),
            Some(_) => {
                self.open_until = Some(now + self.rest());
                Ok(())
            }
            None => Ok(()),
        }
    }

    /// The service answered.
    pub const fn succeeded(&mut self) {
        self.failures = 0;
        self.open_until = None;
    }

    /// The service did not answer, or with an error.
    pub fn failed(&mut self, now: Instant) {
        self.failures = self.failures.saturating_add(1);
        if self.failures >= FAILURES_MAX {
            self.open_until = Some(now + self.rest());
        }
    }

    fn rest(&self) -> Duration {
        let doublings = self.failures.saturating_sub(FAILURES_MAX).min(16);
        (REST_MIN * (1 << doublings)).min(REST_MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_service_that_fails_is_asked_less_and_less_until_it_answers() {
        let (mut breaker, mut now) = (CircuitBreaker::default(), Instant::now());
        for _ in 0..FAILURES_MAX {
            assert_eq!(breaker.ask(now), Ok(()));
            breaker.failed(now);
        }
        for rest in [1, 2, 4, 8, 16, 32, 60, 60] {
            let rest = Duration::from_secs(rest);
            assert_eq!(breaker.ask(now), Err(rest));
            now += rest;
            assert_eq!(breaker.ask(now), Ok(()));
            assert!(breaker.ask(now).is_err(), "only one may try");
            breaker.failed(now);
        }
        breaker.succeeded();
        assert_eq!((breaker.ask(now), breaker.ask(now)), (Ok(()), Ok(())));
    }

    #[test]
    fn failures_between_successes_do_not_count() {
        let (mut breaker, now) = (CircuitBreaker::default(), Instant::now());
        for _ in 0..10 {
            breaker.failed(now);
            breaker.failed(now);
            breaker.succeeded();
        }
        assert_eq!(breaker.ask(now), Ok(()));
    }
}
