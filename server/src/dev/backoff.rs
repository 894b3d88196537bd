//! Computes how long to wait before an ended process is started again.

use std::time::Duration;

/// The first pause; it doubles after each short run.
const PAUSE_FIRST: Duration = Duration::from_millis(100);
/// The longest pause.
const PAUSE_MAX: Duration = Duration::from_secs(10);
/// After a run of at least this length, the pauses start again with the first one.
const LONG_RUN: Duration = Duration::from_secs(5);

/// Counts short runs to compute the next pause.
#[derive(Debug, Default)]
pub(crate) struct Backoff {
    short_runs: u32,
}

impl Backoff {
    /// The pause after a run of this length.
    pub(crate) fn pause_after(&mut self, run_time: Duration) -> Duration {
        if run_time >= LONG_RUN {
            self.short_runs = 0;
        }
        let doubled = 2_u32.saturating_pow(self.short_runs);
        self.short_runs = self.short_runs.saturating_add(1);
        PAUSE_FIRST.saturating_mul(doubled).min(PAUSE_MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_double_up_to_the_maximum_and_a_long_run_resets_them() {
        let mut backoff = Backoff::default();
        let pauses: Vec<u128> = (0..9)
            .map(|_| backoff.pause_after(Duration::from_secs(1)).as_millis())
            .collect();
        assert_eq!(
            pauses,
            [100, 200, 400, 800, 1_600, 3_200, 6_400, 10_000, 10_000]
        );
        assert_eq!(backoff.pause_after(LONG_RUN), PAUSE_FIRST);
        assert_eq!(backoff.pause_after(Duration::ZERO), PAUSE_FIRST * 2);
    }
}
