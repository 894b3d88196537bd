//! Dispatches the requests of the control plane about stored messages.

use tessera_mqtt::{ClientId, TopicFilter, TopicName};
use tessera_tenancy::TenantId;
use tessera_tenancy::stored::{StoredRequest, StoredResponse};

use super::error::RequestError;
use crate::frontend::Frontend;

/// The most messages in one page.
const MESSAGES_MAX: usize = 500;

impl Frontend {
    pub(super) async fn handle_stored_request(
        &self,
        tenant: TenantId,
        request: StoredRequest,
    ) -> Result<StoredResponse, RequestError> {
        let topic_of = |text: Option<String>| text.as_deref().map(TopicName::try_from).transpose();
        match request {
            StoredRequest::ListRetained {
                filter,
                from,
                limit,
            } => {
                let filter = TopicFilter::try_from(filter.as_str())?;
                self.list_retained(tenant, filter, topic_of(from)?, messages(limit))
                    .await
            }
            StoredRequest::ListRetainedLevels {
                prefix,
                from,
                limit,
            } => {
                let from = from.unwrap_or_default();
                self.list_retained_levels(tenant, &prefix, &from, messages(limit))
                    .await
            }
            StoredRequest::GetRetained { topic, offset } => {
                let topic = TopicName::try_from(topic.as_str())?;
                self.get_retained(tenant, &topic, offset as usize).await
            }
            StoredRequest::PurgeRetained {
                filter,
                from,
                dry_run,
            } => {
                let filter = TopicFilter::try_from(filter.as_str())?;
                self.purge_retained(tenant, filter, topic_of(from)?, dry_run)
                    .await
            }
            StoredRequest::ListQueue {
                client_id,
                from,
                limit,
            } => {
                let client = ClientId::try_from(client_id.as_str())?;
                self.list_queue(tenant, &client, from, messages(limit))
                    .await
            }
            StoredRequest::ListQueues { after, limit } => {
                self.list_queues(tenant, after.as_deref(), messages(limit))
                    .await
            }
            StoredRequest::ReadQueue {
                queue,
                from,
                limit,
                offset,
            } => {
                self.read_queue(tenant, &queue, (from, messages(limit)), offset as usize)
                    .await
            }
            StoredRequest::DropQueued { client_id, through } => {
                let client = ClientId::try_from(client_id.as_str())?;
                self.drop_queued(tenant, client, through).await
            }
            StoredRequest::Receivers { topic, client_id } => {
                let topic = TopicName::try_from(topic.as_str())?;
                let only = client_id.as_deref().map(ClientId::try_from).transpose()?;
                let receivers = self.receivers(tenant, &topic, only.as_ref()).await?;
                Ok(StoredResponse::Receivers(receivers))
            }
            StoredRequest::Unknown => Ok(StoredResponse::Unknown),
        }
    }
}

fn messages(limit: u32) -> usize {
    (limit as usize).clamp(1, MESSAGES_MAX)
}
