//! Tells a write that some tenant has made slow from the writes of a target that is slow for all.

use std::time::Duration;

/// A shorter write holds nobody up much.
const SLOW_MIN: Duration = Duration::from_secs(1);
/// How many times longer than usual a slow write takes.
const SLOW_FACTOR: u32 = 4;

/// The durations of the last successful writes that were open to all tenants.
#[derive(Debug, Default)]
pub(super) struct Speed([Duration; 8]);

impl Speed {
    pub(super) fn is_slow(&self, took: Duration) -> bool {
        let usual = self.0.iter().min().copied().unwrap_or_default();
        took >= SLOW_MIN.max(usual * SLOW_FACTOR)
    }

    pub(super) fn note(&mut self, took: Duration) {
        self.0.rotate_right(1);
        self.0[0] = took;
    }
}
