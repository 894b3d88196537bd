//! The usage of a month that has prices, and its forecast.

use time::{Duration, OffsetDateTime};

use super::{Month, saturated};

const DAY_SECONDS: u64 = Duration::DAY.whole_seconds().unsigned_abs();

/// The part of a tenant's usage in one month that has prices.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct BilledUsage {
    /// From and to devices.
    pub messages: u64,
    /// From and to devices.
    pub bytes: u64,
    /// Of all connections.
    pub connection_seconds: u64,
    /// The sum of each day's largest stored size.
    pub stored_byte_days: u64,
}

impl BilledUsage {
    /// The usage at the end of the month, if a tenant that was created at `created_at` goes on at its average rate.
    #[must_use]
    pub fn forecast(self, month: Month, created_at: OffsetDateTime, now: OffsetDateTime) -> Self {
        let began = created_at.max(month.start());
        let seconds = |from: OffsetDateTime, to: OffsetDateTime| {
            (to - from).whole_seconds().max(0).unsigned_abs()
        };
        // The first minutes say too little about a month.
        let passed = seconds(began, now).max(DAY_SECONDS);
        let left = seconds(now, month.end());
        // Storage counts for whole days, also for the first one and for today.
        let days_passed = seconds(month.start(), now.max(began)) / DAY_SECONDS + 1
            - seconds(month.start(), began) / DAY_SECONDS;
        let days_left = left.saturating_sub(1) / DAY_SECONDS;
        let grown = |used: u64, passed: u64, left: u64| {
            saturated(u128::from(used) * u128::from(passed + left) / u128::from(passed))
        };
        Self {
            messages: grown(self.messages, passed, left),
            bytes: grown(self.bytes, passed, left),
            connection_seconds: grown(self.connection_seconds, passed, left),
            stored_byte_days: grown(self.stored_byte_days, days_passed, days_left),
        }
    }
}
