//! A histogram of times, to which many threads add without a lock.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// The upper bounds of the buckets, in microseconds. One more bucket has all longer times.
const BOUNDS_US: [u64; 11] = [
    250, 1_000, 2_500, 5_000, 10_000, 25_000, 50_000, 100_000, 250_000, 1_000_000, 5_000_000,
];

/// How long something took, each time since the process started.
#[derive(Debug, Default)]
pub struct Times {
    buckets: [AtomicU64; BOUNDS_US.len() + 1],
    sum_us: AtomicU64,
}

/// What [`Times`] had at one moment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TimesSoFar {
    /// For each bound, how many times were not longer.
    pub up_to: Vec<(Duration, u64)>,
    /// How many times there were.
    pub count: u64,
    /// All of them together.
    pub sum: Duration,
}

impl Times {
    /// Adds the same time for `count` things.
    pub fn add(&self, time: Duration, count: u64) {
        let time_us = u64::try_from(time.as_micros()).unwrap_or(u64::MAX);
        let bucket = BOUNDS_US.iter().take_while(|bound| **bound < time_us);
        self.buckets[bucket.count()].fetch_add(count, Ordering::Relaxed);
        let sum_us = time_us.saturating_mul(count);
        self.sum_us.fetch_add(sum_us, Ordering::Relaxed);
    }

    /// The times until now.
    pub fn so_far(&self) -> TimesSoFar {
        let mut count = 0;
        let counts = self.buckets.each_ref().map(|bucket| {
            count += bucket.load(Ordering::Relaxed);
            count
        });
        let bounds = BOUNDS_US.map(Duration::from_micros);
        TimesSoFar {
            up_to: bounds.into_iter().zip(counts).collect(),
            count,
            sum: Duration::from_micros(self.sum_us.load(Ordering::Relaxed)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_counts_for_its_own_bound_and_all_larger_ones() {
        let times = Times::default();
        times.add(Duration::from_millis(1), 3);
        times.add(Duration::from_micros(1_001), 1);
        times.add(Duration::from_secs(6), 1);
        let TimesSoFar { up_to, count, sum } = times.so_far();
        let counts: Vec<_> = up_to.iter().map(|(_, count)| *count).collect();
        assert_eq!(counts, [0, 3, 4, 4, 4, 4, 4, 4, 4, 4, 4]);
        assert_eq!((count, sum), (5, Duration::from_micros(6_004_001)));
    }
}
