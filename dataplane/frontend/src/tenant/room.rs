//! What a node remembers about the room in one tenant's storage. The rules are in [`crate::publish::room`].

use std::sync::atomic::{AtomicI64, AtomicU32, AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;

/// A node stores one part in this many of the free bytes before it checks again. Other nodes store too.
const UNCHECKED_PARTS: u64 = 32;
/// A search reads all queued messages. So it rests this many times as long as it has run, and at least [`REST_MIN`].
const REST_FACTOR: u32 = 20;
const REST_MIN: Duration = Duration::from_secs(1);
/// Each search that finds nothing doubles the rest, up to this.
const FRUITLESS_REST_MAX: Duration = Duration::from_secs(600);

/// The room of one tenant on this node.
#[derive(Debug, Default)]
pub(crate) struct Room {
    pub(crate) queues: Unchecked,
    /// The same for messages of QoS 0, which have less room.
    pub(crate) backlogs: Unchecked,
    pub(crate) retained: Unchecked,
    pub(crate) search: Mutex<Search>,
    waiting_publishers: AtomicU32,
}

/// The bytes that may be stored before the tenant's figures are read again.
#[derive(Debug, Default)]
pub(crate) struct Unchecked {
    bytes: AtomicI64,
    /// The generation of the limits at the last check.
    generation: AtomicU64,
}

/// The search for messages that can give way. One runs at a time.
#[derive(Debug, Default)]
pub(crate) struct Search {
    /// When the running one began.
    began: Option<Duration>,
    ended: Duration,
    rest: Duration,
}

/// Counts a publisher as waiting, until it is dropped.
#[derive(Debug)]
pub(crate) struct WaitingPublisher<'a>(&'a AtomicU32);

impl Room {
    pub(crate) fn add_waiting_publisher(&self) -> WaitingPublisher<'_> {
        self.waiting_publishers.fetch_add(1, Ordering::Relaxed);
        WaitingPublisher(&self.waiting_publishers)
    }

    pub(crate) fn waiting_publishers(&self) -> u32 {
        self.waiting_publishers.load(Ordering::Relaxed)
    }
}

impl Search {
    /// `false`: one runs, or has just ended.
    pub(crate) fn begin(&mut self, now: Duration) -> bool {
        let may_begin = self.began.is_none() && now >= self.ended + self.rest;
        if may_begin {
            self.began = Some(now);
        }
        may_begin
    }

    pub(crate) fn end(&mut self, now: Duration, has_found: bool) {
        let run = now.saturating_sub(self.began.take().unwrap_or(now));
        let doubled = match has_found {
            true => Duration::ZERO,
            false => FRUITLESS_REST_MAX.min(2 * self.rest),
        };
        (self.ended, self.rest) = (now, doubled.max(run * REST_FACTOR).max(REST_MIN));
    }
}

impl Unchecked {
    #[inline]
    pub(crate) fn is_left(&self, generation: u64) -> bool {
        self.bytes.load(Ordering::Relaxed) > 0
            && self.generation.load(Ordering::Relaxed) == generation
    }

    pub(crate) fn spend(&self, bytes: u64) {
        let bytes = bytes.try_into().unwrap_or(i64::MAX);
        self.bytes.fetch_sub(bytes, Ordering::Relaxed);
    }

    /// The figures show so many free bytes.
    pub(crate) fn renew(&self, free_bytes: u64, generation: u64) {
        let bytes = (free_bytes / UNCHECKED_PARTS)
            .try_into()
            .unwrap_or(i64::MAX);
        self.bytes.store(bytes, Ordering::Relaxed);
        self.generation.store(generation, Ordering::Relaxed);
    }
}

impl Drop for WaitingPublisher<'_> {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_search_rests_longer_the_longer_it_runs_and_the_less_it_finds() {
        let (mut search, mut now) = (Search::default(), Duration::ZERO);
        // (runs for, has found, rests for), in milliseconds
        for (run, has_found, rest) in [
            (1, true, 1_000),
            (1, false, 2_000),
            (1, false, 4_000),
            (100, true, 2_000),
        ] {
            assert!(search.begin(now) && !search.begin(now));
            now += Duration::from_millis(run);
            search.end(now, has_found);
            now += Duration::from_millis(rest);
            assert!(!search.begin(now.saturating_sub(Duration::from_millis(1))));
        }
    }
}
