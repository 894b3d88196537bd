//! Finds all queues of a tenant, and reads their messages with whole payloads, on behalf of the REST API.

use tessera_inbox::Queued;
use tessera_mqtt::ForwardedProperty;
use tessera_store_base::payloads::Excerpt;
use tessera_tenancy::TenantId;
use tessera_tenancy::queues::QueueName;
use tessera_tenancy::stored::{
    MessageExcerpt, PAGE_BYTES_MAX, PAYLOAD_PART_BYTES_MAX, QueueEntry, StoredResponse,
    count_within,
};

use super::error::RequestError;
use super::excerpt::ReadTime;
use crate::frontend::Frontend;

impl Frontend {
    pub(super) async fn list_queues(
        &self,
        tenant: TenantId,
        after: Option<&str>,
        limit: usize,
    ) -> Result<StoredResponse, RequestError> {
        let found = self.state.inbox.queues().find(tenant, after, limit).await?;
        Ok(StoredResponse::Queues {
            queues: found.queues,
            next: found.next,
        })
    }

    pub(super) async fn read_queue(
        &self,
        tenant: TenantId,
        queue: &QueueName,
        span: (u64, usize),
        offset: usize,
    ) -> Result<StoredResponse, RequestError> {
        let (inbox, time) = (&self.state.inbox, ReadTime::now(&self.state.environment));
        let part = offset..offset.saturating_add(PAYLOAD_PART_BYTES_MAX);
        let page = inbox.queues().read(tenant, queue, span, part, time.now_ms);
        let Some(page) = page.await? else {
            return Ok(StoredResponse::NoSession);
        };
        let mut rights = self.state.publisher_rights.of(tenant);
        let mut entries: Vec<_> = page
            .messages
            .iter()
            .filter(|(queued, _)| !rights.is_purged(queued.writer))
            .map(|(queued, payload)| entry(queue, queued, payload, time))
            .collect();
        let left_out = entries.split_off(count_within(&entries, PAGE_BYTES_MAX));
        let next = left_out.first().map(|entry| entry.sequence).or(page.next);
        Ok(StoredResponse::QueueEntries { entries, next })
    }
}

fn entry(queue: &QueueName, queued: &Queued, payload: &Excerpt, time: ReadTime) -> QueueEntry {
    let shown = time.show(&queued.message, payload, queued.stored_at_ms, queued.left);
    QueueEntry {
        sequence: queued.sequence,
        message: MessageExcerpt {
            qos: queued.qos.as_u8(),
            ..shown
        },
        retain: queued.retain,
        note: note_of(queue, queued).map(str::to_owned),
    }
}

fn note_of<'a>(queue: &QueueName, queued: &'a Queued) -> Option<&'a str> {
    if queue.has_dead_letters() {
        let values = queued.message.properties.iter().filter_map(|property| {
            let ForwardedProperty::User(_, value) = property else {
                return None;
            };
            Some(value)
        });
        return values.last();
    }
    queue.integration()?;
    str::from_utf8(queued.stamp.as_deref()?).ok()
}
