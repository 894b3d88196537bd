//! Stands in for the crate `base2histogram`, and records nothing.
//!
//! openraft fills 16 histograms for each Raft group, even without its feature `runtime-stats`, which is the only way to read
//! them. With the first one, the real crate computes tables for all 16 precisions that it offers. These take 27 MB, which is
//! more than all the rest of an idle node.
//!
//! This crate has only what openraft needs to compile without that feature. With it, openraft does not compile, so nobody can
//! mistake these zeros for measurements.

use std::marker::PhantomData;

/// A histogram that stays empty.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Histogram<T = ()>(PhantomData<T>);

impl<T> Histogram<T> {
    /// Creates it without allocating.
    pub fn new() -> Self {
        Self(PhantomData)
    }

    /// Discards a sample.
    #[inline]
    pub fn record(&mut self, _value: u64) {}

    /// Discards several equal samples.
    #[inline]
    pub fn record_n(&mut self, _value: u64, _count: u64) {}

    /// The percentiles of no samples.
    pub fn percentile_stats(&self) -> PercentileStats {
        PercentileStats::default()
    }
}

/// The number of samples, and the percentiles that openraft prints.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct PercentileStats {
    pub samples: u64,
    pub p50: u64,
    pub p90: u64,
    pub p99: u64,
    pub p99_9: u64,
}

impl std::fmt::Display for PercentileStats {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("not recorded")
    }
}

/// A chart of histograms, which cannot be printed.
#[derive(Debug, Default)]
pub struct AsciiChart;

impl AsciiChart {
    /// Creates it without allocating.
    pub fn new() -> Self {
        Self
    }

    /// Discards a histogram.
    pub fn add(self, _name: &str, _histogram: Histogram) -> Self {
        self
    }
}
