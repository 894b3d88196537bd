//! The clock and the source of random numbers.

use std::hash::{BuildHasher as _, RandomState};
use std::time::UNIX_EPOCH;

/// The time in Unix milliseconds.
pub(crate) fn now_ms() -> u64 {
    let elapsed = UNIX_EPOCH.elapsed().unwrap_or_default();
    u64::try_from(elapsed.as_millis()).unwrap_or(u64::MAX)
}

/// A number for ids and jitter, but not for secrets.
pub(crate) fn random() -> u64 {
    RandomState::new().hash_one(0_u8)
}
