//! Spaces the writes of a pool. Each consumer backs off by itself, but thousands of them together would still flood a target.

use std::time::{Duration, Instant};

use tessera_tenancy::TenantId;

/// The pause after no connection could be opened.
const UNREACHABLE_PAUSE: Duration = Duration::from_millis(500);
/// So many failed writes in a row, with as many retries waiting, look like an outage.
const OUTAGE_WRITES: usize = 16;
/// The pause after each failed write of an outage. It is short, because a healthy tenant may be waiting too.
const OUTAGE_PAUSE: Duration = Duration::from_millis(100);
/// The bounds of the time between two writes to a target that has asked for fewer.
const GAP_MIN: Duration = Duration::from_millis(50);
const GAP_MAX: Duration = Duration::from_secs(1);
/// One tenant can spoil two split writes in a row: the last of one round, and the first of the next.
const THROTTLED_SPLITS_OF_ONE_MAX: u32 = 2;
/// The longest pause that a target can ask of all consumers together.
const ASKED_PAUSE_MAX: Duration = Duration::from_mins(5);

#[derive(Debug, Default)]
pub(super) struct Pace {
    next_start: Option<Instant>,
    gap: Duration,
    failures_in_a_row: usize,
    /// Since the last success.
    throttled_splits: u32,
    /// The last tenants that were throttled when they wrote alone.
    throttled_alone: [Option<TenantId>; 2],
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
        (self.failures_in_a_row, self.throttled_splits) = (0, 0);
        self.gap = self.gap.saturating_sub((self.gap / 8).max(GAP_MIN / 8));
    }

    pub(super) fn note_failure(&mut self, now: Instant, waiting_retries: usize) {
        self.failures_in_a_row = self.failures_in_a_row.saturating_add(1);
        let is_outage = self.failures_in_a_row.min(waiting_retries) >= OUTAGE_WRITES;
        self.pause_for(now, is_outage.then_some(OUTAGE_PAUSE));
    }

    /// Parts gather in the gap, so fewer writes carry the same messages.
    pub(super) fn widen_gap(&mut self, now: Instant) {
        self.gap = (self.gap * 2).clamp(GAP_MIN, GAP_MAX);
        self.pause_for(now, Some(self.gap));
    }

    /// All wait for `retry_after` only when it cannot be meant for one tenant.
    pub(super) fn note_throttled_split(&mut self, now: Instant, retry_after: Option<Duration>) {
        self.widen_gap(now);
        self.throttled_splits = self.throttled_splits.saturating_add(1);
        let concerns_all = self.throttled_splits > THROTTLED_SPLITS_OF_ONE_MAX;
        self.pause_for(now, retry_after.filter(|_| concerns_all));
    }

    /// The same tenants being throttled again and again says nothing of the others.
    pub(super) fn note_throttled_alone(&mut self, now: Instant, tenant: TenantId) {
        if !self.throttled_alone.contains(&Some(tenant)) {
            self.throttled_alone = [Some(tenant), self.throttled_alone[0]];
            self.widen_gap(now);
        }
    }

    pub(super) fn note_unreachable(&mut self, now: Instant) {
        self.pause_for(now, Some(UNREACHABLE_PAUSE));
    }
}
