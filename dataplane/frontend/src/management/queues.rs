//! Lists and drops the queued messages of a client, and sums up those of an integration, on behalf of the REST API.

use futures_util::future::try_join_all;
use tessera_mqtt::ClientId;
use tessera_tenancy::stored::{MessageExcerpt, PAGE_BYTES_MAX, StoredResponse, count_within};
use tessera_tenancy::{NodeRequestKind, NodeResponse, ObjectId, TenantId};

use super::error::RequestError;
use super::excerpt::ReadTime;
use crate::connected::mailboxes::MailboxRequest;
use crate::frontend::Frontend;
use crate::outbox::ListedClient;

impl Frontend {
    pub(super) async fn backlog(
        &self,
        tenant: TenantId,
        integration: ObjectId,
    ) -> Result<NodeResponse, RequestError> {
        let state = &self.state;
        let integrations = state.inbox.integrations();
        let mut backlog = integrations.get(tenant, integration).await?.backlog;
        let ahead_ms = state.environment.date_ahead_ms();
        backlog.oldest_ms = backlog
            .oldest_ms
            .map(|at_ms| at_ms.saturating_add_signed(ahead_ms));
        Ok(NodeResponse::Backlog(backlog))
    }

    pub(super) async fn backlogs(
        &self,
        tenant: TenantId,
        mut integrations: Vec<ObjectId>,
    ) -> Result<NodeResponse, RequestError> {
        integrations.truncate(NodeRequestKind::INTEGRATIONS_MAX);
        let reads = integrations.into_iter().map(|id| self.backlog(tenant, id));
        let mut backlogs = Vec::new();
        for response in try_join_all(reads).await? {
            let NodeResponse::Backlog(backlog) = response else {
                return Ok(response);
            };
            backlogs.push(backlog);
        }
        Ok(NodeResponse::Backlogs { backlogs })
    }

    pub(super) async fn list_queue(
        &self,
        tenant: TenantId,
        client: &ClientId,
        from: u64,
        limit: usize,
    ) -> Result<StoredResponse, RequestError> {
        let time = ReadTime::now(&self.state.environment);
        let queues = self.state.inbox.queues();
        let page = queues.browse(tenant, client, (from, limit), time.now_ms);
        let Some(mut page) = page.await? else {
            return Ok(StoredResponse::NoSession);
        };
        let mut rights = self.state.publisher_rights.of(tenant);
        page.messages
            .retain(|(queued, _)| !rights.is_purged(queued.writer));
        let shown = page.messages.iter().map(|(queued, payload)| {
            let shown = time.show(&queued.message, payload, queued.stored_at_ms, queued.left);
            let qos = queued.qos.as_u8();
            (queued.sequence, MessageExcerpt { qos, ..shown })
        });
        let mut messages: Vec<_> = shown.collect();
        let left_out = messages.split_off(count_within(&messages, PAGE_BYTES_MAX));
        let next = left_out
            .first()
            .map(|(sequence, _)| *sequence)
            .or(page.next);
        Ok(StoredResponse::Queue { messages, next })
    }

    /// If the client is connected to this node, its own task does it: that knows which messages are in flight.
    pub(super) async fn drop_queued(
        &self,
        tenant: TenantId,
        client: ClientId,
        through: Option<u64>,
    ) -> Result<StoredResponse, RequestError> {
        let state = &self.state;
        let dropped = match state
            .connections
            .client(tenant, &ListedClient::from(client.clone()))
        {
            Some(outbox) => {
                let request = |reply| MailboxRequest::DropQueued(through, reply);
                let reply = state.mailboxes.request(&outbox, request).await;
                reply.ok_or(RequestError::NoReply)??
            }
            None => {
                let queues = state.inbox.queues();
                queues.drop_oldest(tenant, &client, through, None).await?
            }
        };
        Ok(dropped.map_or(StoredResponse::NoSession, |dropped| {
            StoredResponse::Dropped {
                dropped: dropped.count,
                remaining: dropped.remaining,
                more: dropped.more,
            }
        }))
    }
}
