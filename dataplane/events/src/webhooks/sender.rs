//! The task that sends the events of one webhook.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use bytes::Bytes;
use tessera_egress::{CircuitBreaker, SigningKey};
use tessera_outage::Outage;
use tessera_tenancy::object::EventWebhook;
use tessera_tenancy::{ObjectId, TenantId};

use super::Shared;
use super::bounds::{ATTEMPTS_MAX, BATCH_EVENTS_MAX, BATCH_WAIT, IDLE_MAX, RETRY_PAUSE};
use super::queue::{Batch, Queue};
use crate::collector::Occurrence;
use crate::event::Event;

/// Several events in one request (`CloudEvents`, JSON batch format).
const CONTENT_TYPE: &str = "application/cloudevents-batch+json";
/// A webhook that fails for longer is logged.
const FAILURES_TOLERATED: Duration = Duration::from_secs(5);

pub(super) struct Sender {
    shared: Arc<Shared>,
    webhook: (TenantId, ObjectId),
    queue: Arc<Queue>,
    breaker: CircuitBreaker,
    outage: Outage,
}

/// What became of an attempt.
enum Sent {
    Accepted,
    /// Try again.
    Failed,
    /// There is no such webhook any more.
    Deleted,
}

impl Sender {
    pub(super) fn new(
        shared: Arc<Shared>,
        webhook: (TenantId, ObjectId),
        queue: Arc<Queue>,
    ) -> Self {
        Self {
            shared,
            webhook,
            queue,
            breaker: CircuitBreaker::default(),
            outage: Outage::after(FAILURES_TOLERATED),
        }
    }

    /// Sends until there is nothing to send for a while, or the node stops.
    pub(super) async fn run(mut self) {
        let shutdown = self.shared.shutdown.clone();
        shutdown.run_until_cancelled(self.send_all()).await;
    }

    async fn send_all(&mut self) {
        loop {
            if self.queue.is_empty() {
                let filled = tokio::time::timeout(IDLE_MAX, self.queue.filled.notified()).await;
                if filled.is_err() && self.leave() {
                    return;
                }
                continue;
            }
            tokio::time::sleep(BATCH_WAIT).await;
            let batch = self.queue.take(BATCH_EVENTS_MAX);
            let bytes = batch.events.iter().map(|event| event.len()).sum();
            self.shared.bytes.fetch_sub(bytes, Ordering::Relaxed);
            let events = batch.events.len() as u64;
            if !self.deliver(batch).await {
                self.queue.note_dropped(events);
                self.shared.dropped.fetch_add(events, Ordering::Relaxed);
            }
        }
    }

    /// `false`: an event came in the last moment.
    fn leave(&self) -> bool {
        let mut queues = self.shared.queues.lock();
        let is_empty = self.queue.is_empty();
        if is_empty {
            queues.remove(&self.webhook);
        }
        is_empty
    }

    /// `false`: the batch was given up.
    async fn deliver(&mut self, batch: Batch) -> bool {
        let body = self.body(batch);
        // The same for each attempt, so that the receiver notices what it has already.
        let id = self.shared.next_id();
        for _ in 0..ATTEMPTS_MAX {
            while let Err(rest) = self.breaker.ask(Instant::now()) {
                tokio::time::sleep(rest).await;
            }
            match self.send(&id, body.clone()).await {
                Sent::Accepted => {
                    self.breaker.succeeded();
                    return true;
                }
                Sent::Deleted => return false,
                Sent::Failed => self.breaker.failed(Instant::now()),
            }
            tokio::time::sleep(RETRY_PAUSE).await;
        }
        false
    }

    fn body(&self, batch: Batch) -> Bytes {
        let mut events = batch.events;
        if batch.dropped > 0 {
            let occurrence = Occurrence {
                at_ms: u64::try_from(since_1970().as_millis()).unwrap_or(u64::MAX),
                event: Event::EventsDropped {
                    count: batch.dropped,
                },
            };
            events.insert(0, self.shared.encode(self.webhook.0, &occurrence).into());
        }
        format!("[{}]", events.join(",")).into()
    }

    async fn send(&self, id: &str, body: Bytes) -> Sent {
        // Read again each time: its owner may have corrected it.
        let Some(webhook) = self.shared.webhook(self.webhook) else {
            return Sent::Deleted;
        };
        let (tenant, name) = (self.webhook.0, &webhook.name);
        match self.try_send(&webhook, id, body).await {
            Ok(()) => {
                self.shared.accepted.fetch_add(1, Ordering::Relaxed);
                if let Some(lasted) = self.outage.note_success() {
                    tracing::warn!(%tenant, webhook = %name, ?lasted, "a webhook takes events again");
                }
                Sent::Accepted
            }
            Err(error) => {
                self.shared.failed.fetch_add(1, Ordering::Relaxed);
                if self.outage.note_failure() {
                    tracing::warn!(%tenant, webhook = %name, error, "a webhook takes no events");
                }
                Sent::Failed
            }
        }
    }

    async fn try_send(&self, webhook: &EventWebhook, id: &str, body: Bytes) -> Result<(), String> {
        let (client, now) = (&self.shared.client, since_1970().as_secs());
        let to = client
            .check_url(&webhook.url)
            .map_err(|error| error.to_string())?;
        let keys = SigningKey::parse_all(webhook.secret.signing_keys(now))
            .map_err(|error| error.to_string())?;
        let answer = client
            .post_signed(&to, &keys, (id, now), CONTENT_TYPE, body)
            .await;
        let answer = answer.map_err(|error| error.to_string())?;
        if answer.is_success() {
            return Ok(());
        }
        Err(format!("status {}", answer.status))
    }
}

/// Receivers compare the time of a request with their own clock, so it must be the system's.
fn since_1970() -> Duration {
    SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .unwrap_or_default()
}
