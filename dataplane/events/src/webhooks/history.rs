//! What this process remembers of its requests to each webhook.

use std::collections::{HashMap, VecDeque};
use std::time::Duration;

use parking_lot::Mutex;
use tessera_outage::Outage;
use tessera_tenancy::event_request::{ATTEMPTS_KEPT, WebhookAttempt};
use tessera_tenancy::object::EventWebhook;
use tokio::time::Instant;

use super::WebhookKey;
use super::bounds::{EXCHANGES_KEPT, HISTORY_KEPT, LOG_PAUSE_MAX, RETRY_PAUSE};

/// A webhook that fails for longer is logged.
const FAILURES_TOLERATED: Duration = Duration::from_secs(5);

#[derive(Debug, Default)]
pub(super) struct Histories(Mutex<HashMap<WebhookKey, History>>);

#[derive(Debug)]
pub(super) struct History {
    pub(super) outage: Outage,
    /// The newest first.
    attempts: VecDeque<WebhookAttempt>,
    /// Batches from the event log that have failed since the webhook last accepted a request.
    log_failures: u32,
    /// The id of the request from the event log that was accepted last.
    pub(super) accepted_from_log: Option<String>,
    pub(super) requested_pause: Option<RequestedPause>,
    /// The last [finding](crate::Findings) of this process says that the webhook works.
    pub(super) is_reported_working: bool,
    used_at: Instant,
}

/// A pause that the receiver has asked for. It holds for events from the log and from memory alike.
#[derive(Debug)]
pub(super) struct RequestedPause {
    pub(super) until: Instant,
    /// The webhook as it was then. Any change of it ends the pause.
    pub(super) webhook: EventWebhook,
}

impl Histories {
    /// Reads or changes the history of a webhook.
    pub(super) fn with<T>(&self, key: WebhookKey, act: impl FnOnce(&mut History) -> T) -> T {
        let (mut all, now) = (self.0.lock(), Instant::now());
        // Only before the map would grow, which takes as long.
        if all.len() == all.capacity() && !all.contains_key(&key) {
            all.retain(|_, history| now - history.used_at < HISTORY_KEPT);
        }
        let history = all.entry(key).or_insert_with(|| History {
            outage: Outage::after(FAILURES_TOLERATED),
            attempts: VecDeque::new(),
            log_failures: 0,
            accepted_from_log: None,
            requested_pause: None,
            is_reported_working: false,
            used_at: now,
        });
        history.used_at = now;
        act(history)
    }

    /// Remembers an attempt, and forgets the bodies of those beyond the webhook's share.
    pub(super) fn add(&self, key: WebhookKey, attempt: WebhookAttempt) {
        let share = EXCHANGES_KEPT / self.0.lock().len().max(1);
        self.with(key, |history| {
            history.add(attempt);
            for older in history.attempts.iter_mut().skip(share.max(1)) {
                older.exchange = None;
            }
        });
    }

    /// Whether the receiver has asked not to be called now.
    pub(super) fn is_paused(&self, key: WebhookKey, webhook: &EventWebhook) -> bool {
        self.with(key, |history| {
            history
                .requested_pause
                .take_if(|pause| pause.until <= Instant::now() || pause.webhook != *webhook);
            history.requested_pause.is_some()
        })
    }

    pub(super) fn attempts(&self, key: WebhookKey) -> Vec<WebhookAttempt> {
        let all = self.0.lock();
        all.get(&key)
            .map_or_else(Vec::new, |history| history.attempts.clone().into())
    }
}

impl History {
    fn add(&mut self, attempt: WebhookAttempt) {
        if attempt.error.is_none() {
            self.log_failures = 0;
        }
        self.attempts.truncate(ATTEMPTS_KEPT - 1);
        self.attempts.push_front(attempt);
    }

    /// Counts a batch from the event log that has failed, and returns the pause after it.
    pub(super) fn next_log_pause(&mut self) -> Duration {
        let factor = 2_u32.saturating_pow(self.log_failures);
        self.log_failures = self.log_failures.saturating_add(1);
        RETRY_PAUSE.saturating_mul(factor).min(LOG_PAUSE_MAX)
    }
}

#[cfg(test)]
mod tests {
    use tessera_tenancy::{ObjectId, TenantId};

    use super::*;

    const KEY: WebhookKey = (TenantId::from_bytes([1; 16]), ObjectId::from_bytes([2; 16]));

    fn accepted(at_ms: u64) -> WebhookAttempt {
        WebhookAttempt {
            at_ms,
            events: 1,
            status: Some(204),
            exchange: Some(Box::default()),
            ..WebhookAttempt::default()
        }
    }

    #[test]
    fn many_webhooks_share_the_memory_for_bodies() {
        let histories = Histories::default();
        for number in 1..EXCHANGES_KEPT as u128 / 2 {
            histories.with((KEY.0, ObjectId::from_bytes(number.to_be_bytes())), |_| {});
        }
        for at_ms in 0..4 {
            histories.add(KEY, accepted(at_ms));
        }
        let kept: Vec<_> = histories
            .attempts(KEY)
            .iter()
            .map(|one| one.exchange.is_some())
            .collect();
        assert_eq!(kept, [true, true, false, false]);
    }

    #[test]
    fn pauses_double_up_to_five_minutes_and_begin_anew_after_a_success() {
        let histories = Histories::default();
        let pause = || histories.with(KEY, History::next_log_pause).as_millis();
        let pauses: Vec<_> = (0..100).map(|_| pause()).collect();
        assert_eq!(
            [0, 1, 9, 10, 99].map(|at| pauses[at]),
            [500, 1_000, 256_000, 300_000, 300_000]
        );
        histories.with(KEY, |history| history.add(accepted(0)));
        assert_eq!(pause(), 500);
    }

    #[test]
    fn only_the_last_attempts_are_kept() {
        let histories = Histories::default();
        for at_ms in 0..30 {
            histories.with(KEY, |history| history.add(accepted(at_ms)));
        }
        let newest: Vec<_> = (10..30).rev().map(accepted).collect();
        assert_eq!(histories.attempts(KEY), newest);
    }

    #[test]
    fn a_change_of_the_webhook_ends_the_pause_that_its_receiver_asked_for() {
        let at = |url: &str| -> EventWebhook {
            serde_json::from_value(serde_json::json!({"name": "a", "url": url, "secret": "s"}))
                .unwrap()
        };
        let histories = Histories::default();
        let (until, webhook) = (Instant::now() + HISTORY_KEPT, at("gone"));
        histories.with(KEY, |history| {
            history.requested_pause = Some(RequestedPause { until, webhook });
        });
        assert!(histories.is_paused(KEY, &at("gone")));
        assert!(!histories.is_paused(KEY, &at("corrected")));
    }
}
