//! The usage of a month that has prices, and its forecast.

use serde::Deserialize;
use time::{Duration, OffsetDateTime};

use super::{Item, Month, saturated};

const DAY_SECONDS: u64 = Duration::DAY.whole_seconds().unsigned_abs();
/// Nodes report once a minute, so a shorter time tells no rate.
const RATE_SECONDS_MIN: u64 = 60;

/// The part of a tenant's usage in one month that has prices.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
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
    /// The sum of both.
    #[must_use]
    pub fn plus(self, other: Self) -> Self {
        self.combined(other, u64::saturating_add)
    }

    /// What is left without `other`.
    #[must_use]
    pub fn minus(self, other: Self) -> Self {
        self.combined(other, u64::saturating_sub)
    }

    fn combined(self, other: Self, combine: fn(u64, u64) -> u64) -> Self {
        Self {
            messages: combine(self.messages, other.messages),
            bytes: combine(self.bytes, other.bytes),
            connection_seconds: combine(self.connection_seconds, other.connection_seconds),
            stored_byte_days: combine(self.stored_byte_days, other.stored_byte_days),
        }
    }

    /// In the unit of the item's line.
    pub(super) const fn of(self, item: Item) -> u64 {
        match item {
            Item::Base => 1,
            Item::Messages => self.messages,
            Item::Traffic => self.bytes,
            Item::ConnectionTime => self.connection_seconds,
            Item::Storage => self.stored_byte_days,
        }
    }

    /// The usage at the end of the month, if a tenant that began at `began_at` goes on at its average rate.
    #[must_use]
    pub fn forecast(self, month: Month, began_at: OffsetDateTime, now: OffsetDateTime) -> Self {
        let began = began_at.max(month.start());
        let seconds = |from: OffsetDateTime, to: OffsetDateTime| {
            (to - from).whole_seconds().max(0).unsigned_abs()
        };
        let passed = seconds(began, now).max(RATE_SECONDS_MIN);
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
