//! The task that sends the events that wait in memory for one webhook.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use tessera_egress::CircuitBreaker;
use tokio::time::Instant;

use super::bounds::{ATTEMPTS_MAX, BATCH_EVENTS_MAX, BATCH_WAIT, IDLE_MAX, RETRY_PAUSE};
use super::post::{Request, date_ms};
use super::queue::{Batch, Queue};
use super::{Shared, WebhookKey};
use crate::collector::Occurrence;
use crate::event::Event;

pub(super) struct Sender {
    shared: Arc<Shared>,
    webhook: WebhookKey,
    queue: Arc<Queue>,
    breaker: CircuitBreaker,
}

impl Sender {
    pub(super) fn new(shared: Arc<Shared>, webhook: WebhookKey, queue: Arc<Queue>) -> Self {
        Self {
            shared,
            webhook,
            queue,
            breaker: CircuitBreaker::default(),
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
            let (events, dropped_before) = (batch.events.len() as u64, batch.dropped);
            if !self.deliver(batch).await {
                self.queue.note_dropped(dropped_before + events);
                self.shared.dropped.fetch_add(events, Ordering::Relaxed);
            }
        }
    }

    /// `false`: an event came in the last moment, or the next one has to tell the webhook of dropped events.
    fn leave(&self) -> bool {
        let exists = self.shared.webhook(self.webhook).is_some();
        let mut queues = self.shared.queues.lock();
        let is_done = self.queue.is_empty() && !(exists && self.queue.has_dropped());
        if is_done {
            queues.remove(&self.webhook);
        }
        is_done
    }

    /// `false`: the batch was given up.
    async fn deliver(&mut self, batch: Batch) -> bool {
        let request = self.request(batch);
        for _ in 0..ATTEMPTS_MAX {
            while let Err(rest) = self.breaker.ask(Instant::now().into_std()) {
                tokio::time::sleep(rest).await;
            }
            // Read again each time: its owner may have corrected or deleted it.
            let Some(webhook) = self.shared.webhook(self.webhook) else {
                return false;
            };
            let attempt = self.shared.attempt(self.webhook, &webhook, &request).await;
            if attempt.error.is_none() {
                self.breaker.succeeded();
                return true;
            }
            self.breaker.failed(Instant::now().into_std());
            tokio::time::sleep(RETRY_PAUSE).await;
        }
        false
    }

    fn request(&self, batch: Batch) -> Request {
        let mut events = batch.events;
        if batch.dropped > 0 {
            let occurrence = Occurrence {
                at_ms: date_ms(),
                event: Event::EventsDropped {
                    count: batch.dropped,
                },
            };
            events.insert(0, self.shared.encode(self.webhook.0, &occurrence).into());
        }
        Request::new(self.shared.next_id(), &events)
    }
}
