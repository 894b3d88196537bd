//! Webhooks as readers of their tenant's event log. The log keeps their cursors, and offers a batch until it is accepted.

use std::pin::Pin;
use std::time::Duration;

use tessera_tenancy::object::{DROPPED_EVENT_TYPE, EventWebhook};
use tessera_tenancy::{EventCursor, ObjectId, TenantId};

use super::bounds::{PAUSE_CHECK, RETRY_PAUSE};
use super::history::History;
use super::post::{Request, events_per_request};
use super::{WebhookKey, Webhooks, as_webhook, wants_type};
use crate::logged::{LogEvent, LogReaders};

impl LogReaders for Webhooks {
    fn readers(&self, tenant: TenantId) -> Vec<ObjectId> {
        let objects = self.0.config.objects(tenant);
        let webhooks = objects
            .iter()
            .filter(|(_, object)| as_webhook(object).is_some());
        webhooks.map(|(id, _)| id).collect()
    }

    /// In the single format, each wanted event ends a batch, so a failure repeats none that was accepted. A notice of
    /// dropped events does not end a batch: while a full log keeps dropping, the webhook would get nothing else.
    fn batch_end(&self, tenant: TenantId, reader: ObjectId, events: &[LogEvent]) -> Option<usize> {
        let webhook = self
            .0
            .webhook((tenant, reader))
            .filter(|webhook| !webhook.format.is_batch())?;
        events.iter().position(|event| {
            event.type_name != DROPPED_EVENT_TYPE && wants_type(&webhook, event.type_name)
        })
    }

    fn end_pause(&self, tenant: TenantId, reader: ObjectId) {
        self.0
            .histories
            .with((tenant, reader), |history| history.requested_pause = None);
    }

    fn deliver(
        &self,
        tenant: TenantId,
        reader: ObjectId,
        events: Vec<LogEvent>,
    ) -> Pin<Box<dyn Future<Output = Result<(), Duration>> + Send + '_>> {
        Box::pin(self.deliver_from_log((tenant, reader), events))
    }
}

impl Webhooks {
    async fn deliver_from_log(
        &self,
        key: WebhookKey,
        mut events: Vec<LogEvent>,
    ) -> Result<(), Duration> {
        // No cursor moves past events that nobody got.
        let webhook = self.0.webhook(key).ok_or(RETRY_PAUSE)?;
        events.retain(|event| {
            event.type_name == DROPPED_EVENT_TYPE || wants_type(&webhook, event.type_name)
        });
        let mut waiting = events.as_slice();
        while !waiting.is_empty() {
            let (next, rest) = waiting.split_at(events_per_request(webhook.format, waiting.len()));
            let id = request_id(key.1, next);
            // In the single format, the notice of dropped events is offered again with an event that has failed.
            let was_accepted =
                |history: &mut History| history.accepted_from_log.as_ref() == Some(&id);
            if rest.is_empty() || !self.0.histories.with(key, was_accepted) {
                self.send_from_log(key, &webhook, id, next).await?;
            }
            waiting = rest;
        }
        Ok(())
    }

    async fn send_from_log(
        &self,
        key: WebhookKey,
        webhook: &EventWebhook,
        id: String,
        events: &[LogEvent],
    ) -> Result<(), Duration> {
        let histories = &self.0.histories;
        if histories.is_paused(key, webhook) {
            return Err(PAUSE_CHECK);
        }
        let events: Vec<_> = events.iter().map(LogEvent::json).collect();
        let events: Vec<_> = events.iter().map(String::as_str).collect();
        let request = Request::new(id.clone(), webhook.format, &events);
        if self.0.attempt(key, webhook, &request).await.error.is_some() {
            return Err(histories.with(key, History::next_log_pause));
        }
        histories.with(key, |history| history.accepted_from_log = Some(id));
        Ok(())
    }
}

/// Made from the content, so that another node gives the same batch the same id, and no other batch has it.
fn request_id(webhook: ObjectId, events: &[LogEvent]) -> String {
    let [first, last] = [events.first(), events.last()]
        .map(|event| event.map_or(EventCursor::START, |event| event.cursor));
    format!("{webhook}-{first}-{last}-{}", events.len())
}
