//! The task that sends the events that wait in memory for one webhook.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use tessera_egress::CircuitBreaker;
use tessera_tenancy::object::EventWebhook;
use tokio::time::Instant;

use super::bounds::{
    ATTEMPTS_MAX, BATCH_EVENTS_MAX, BATCH_WAIT, IDLE_MAX, PAUSE_CHECK, RETRY_PAUSE,
};
use super::post::{Request, date_ms, events_per_request};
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

/// What became of a request, and how many events it had.
#[derive(Clone, Copy)]
enum Sent {
    Accepted(usize),
    GivenUp(usize),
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
            self.deliver(batch).await;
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

    /// Sends a batch in as many requests as the webhook's format needs, and counts the events that are given up.
    async fn deliver(
        &mut self,
        Batch {
            mut events,
            mut dropped,
        }: Batch,
    ) {
        if dropped > 0 {
            let occurrence = Occurrence {
                at_ms: date_ms(),
                event: Event::EventsDropped { count: dropped },
            };
            events.insert(0, self.shared.encode(self.webhook.0, &occurrence).into());
        }
        while !events.is_empty() {
            let sent = self.send_next(&events).await;
            // Only the first request has the event that tells of dropped ones.
            let dropped_before = std::mem::take(&mut dropped);
            if let Sent::GivenUp(count) = sent {
                let lost = count as u64 - u64::from(dropped_before > 0);
                self.queue.note_dropped(dropped_before + lost);
                self.shared.dropped.fetch_add(lost, Ordering::Relaxed);
            }
            let (Sent::Accepted(count) | Sent::GivenUp(count)) = sent;
            events.drain(..count);
        }
    }

    /// Repeats a request with the first of these events, or with all, until it is accepted or given up.
    async fn send_next(&mut self, events: &[Arc<str>]) -> Sent {
        let (id, mut count) = (self.shared.next_id(), events.len());
        for _ in 0..ATTEMPTS_MAX {
            let Some(webhook) = self.ready_webhook().await else {
                return Sent::GivenUp(events.len());
            };
            count = events_per_request(webhook.format, events.len());
            // After a change of the format, the request has other events, and so needs another id.
            let request = Request::new(format!("{id}-{count}"), webhook.format, &events[..count]);
            let attempt = self.shared.attempt(self.webhook, &webhook, &request).await;
            if attempt.error.is_none() {
                self.breaker.succeeded();
                return Sent::Accepted(count);
            }
            self.breaker.failed(Instant::now().into_std());
            tokio::time::sleep(RETRY_PAUSE).await;
        }
        Sent::GivenUp(count)
    }

    /// Waits until the webhook may be called. `None`: it was deleted.
    async fn ready_webhook(&mut self) -> Option<EventWebhook> {
        while let Err(rest) = self.breaker.ask(Instant::now().into_std()) {
            tokio::time::sleep(rest).await;
        }
        loop {
            // Read again each time: its owner may have corrected or deleted it.
            let webhook = self.shared.webhook(self.webhook)?;
            if !self.shared.histories.is_paused(self.webhook, &webhook) {
                return Some(webhook);
            }
            tokio::time::sleep(PAUSE_CHECK).await;
        }
    }
}
