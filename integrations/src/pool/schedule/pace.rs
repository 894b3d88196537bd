//! Spaces the writes of a pool. Each consumer backs off by itself, but thousands of them together would still flood a target.

use std::time::{Duration, Instant};

/// The pause after no connection could be opened.
const UNREACHABLE_PAUSE: Duration = Duration::from_millis(500);
/// So many failed writes in a row, with as many retries waiting, look like an outage.
const OUTAGE_WRITES: usize = 16;
/// The pause after each failed write of an outage. It is short, because a healthy tenant may be waiting too.
const OUTAGE_PAUSE: Duration = Duration::from_millis(100);
/// The bounds of the time between two writes to a target that has asked for fewer.
const GAP_MIN: Duration = Duration::from_millis(50);
const GAP_MAX: Duration = Duration::from_secs(1);
/// The longest pause that a target can ask of all consumers together.
const ASKED_PAUSE_MAX: Duration = Duration::from_mins(5);

#[derive(Debug, Default)]
pub(super) struct Pace {
    next_start: Option<Instant>,
    gap: Duration,
    failures_in_a_row: usize,
}

impl Pace {
    pub(super) fn pause_end(&self, now: Instant) -> Option<Instant> {
        self.next_start.filter(|start| now < *start)
    }

    pub(super) fn pause_for(&mut self, now: Instant, pause: Option<Duration>) {
        let end = pause.map(|pause| now + pause.min(ASKED_PAUSE_MAX));
        self.next_start = self.next_start.max(end);
    }

    pub(super) fn note_start(&mut self, now: Instant) {
        self.pause_for(now, Some(self.gap));
    }

    pub(super) fn note_success(&mut self) {
        self.failures_in_a_row = 0;
        self.gap = self.gap.saturating_sub((self.gap / 8).max(GAP_MIN / 8));
    }

    pub(super) fn note_failure(&mut self, now: Instant, waiting_retries: usize) {
        self.failures_in_a_row = self.failures_in_a_row.saturating_add(1);
        let is_outage = self.failures_in_a_row.min(waiting_retries) >= OUTAGE_WRITES;
        self.pause_for(now, is_outage.then_some(OUTAGE_PAUSE));
    }

    pub(super) fn note_throttled(&mut self, now: Instant, retry_after: Option<Duration>) {
        self.gap = (self.gap * 2).clamp(GAP_MIN, GAP_MAX);
        self.pause_for(now, retry_after.max(Some(self.gap)));
    }

    pub(super) fn note_unreachable(&mut self, now: Instant) {
        self.pause_for(now, Some(UNREACHABLE_PAUSE));
    }
}
