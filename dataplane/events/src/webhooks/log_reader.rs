//! Webhooks as readers of their tenant's event log. The log keeps their cursors, and offers a batch until it is accepted.

use std::pin::Pin;
use std::time::Duration;

use tessera_tenancy::object::DROPPED_EVENT_TYPE;
use tessera_tenancy::{ObjectId, TenantId};

use super::bounds::RETRY_PAUSE;
use super::history::History;
use super::post::Request;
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
        let (Some(first), Some(last)) = (events.first(), events.last()) else {
            return Ok(());
        };
        // Made from the content, so that another node gives the same batch the same id, and no other batch has it.
        let id = format!(
            "{}-{}-{}-{}",
            key.1,
            first.cursor,
            last.cursor,
            events.len()
        );
        let events: Vec<_> = events.into_iter().map(|event| event.json).collect();
        let attempt = self
            .0
            .attempt(key, &webhook, &Request::new(id, &events))
            .await;
        if attempt.error.is_none() {
            return Ok(());
        }
        Err(self.0.histories.with(key, History::next_log_pause))
    }
}
