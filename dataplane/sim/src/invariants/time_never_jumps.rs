//! The time of the stores never gets ahead of the time that has really passed, whatever one system clock shows.
//!
//! Clients notice such a jump only if a session is offline at that moment, so the contract alone would miss most.

use std::time::Duration;

use parking_lot::Mutex;

pub(crate) const NAME: &str = "time never jumps";

/// Nodes learn the time from each other with some delay.
const SLACK_MS: u64 = 2_000;

/// Compares each reading of the time with the first one.
#[derive(Debug, Default)]
pub(crate) struct TimeNeverJumps {
    /// The time of the stores at the beginning of the run.
    begun_ms: Mutex<Option<u64>>,
}

impl TimeNeverJumps {
    /// The clock of a node shows `time_ms`, when the run has lasted for `elapsed`. 0: it was never set.
    pub(crate) fn check(&self, node: u64, time_ms: u64, elapsed: Duration) -> Result<(), String> {
        if time_ms == 0 {
            return Ok(());
        }
        let begun_ms =
            time_ms.saturating_sub(u64::try_from(elapsed.as_millis()).unwrap_or(u64::MAX));
        let ahead_ms = begun_ms.saturating_sub(*self.begun_ms.lock().get_or_insert(begun_ms));
        if ahead_ms > SLACK_MS {
            return Err(format!("the time of node {node} is {ahead_ms} ms ahead"));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_jump_forward_is_noticed() {
        let (time, second) = (TimeNeverJumps::default(), Duration::from_secs);
        time.check(1, 0, second(1)).unwrap();
        time.check(1, 50_000, second(2)).unwrap();
        time.check(2, 53_000, second(3)).unwrap();
        assert!(time.check(2, 53_001, second(3)).is_err());
    }
}
