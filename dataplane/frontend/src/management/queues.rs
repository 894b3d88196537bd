//! Lists and drops the queued messages of a client, and sums up those of an integration, on behalf of the REST API.

use futures_util::future::try_join_all;
use tessera_mqtt::ClientId;
use tessera_tenancy::stored::{MessageExcerpt, PAGE_BYTES_MAX, StoredResponse, count_within};
use tessera_tenancy::{ClusterLevel, NodeRequestKind, NodeResponse, ObjectId, TenantId};

use super::error::RequestError;
use super::excerpt::ReadTime;
use crate::connected::mailboxes::MailboxRequest;
use crate::frontend::Frontend;
use crate::held_level;
use crate::outbox::ListedClient;
use crate::peers::{Request, Response};

impl Frontend {
    pub(super) async fn backlog(
        &self,
        tenant: TenantId,
        integration: ObjectId,
    ) -> Result<NodeResponse, RequestError> {
        let state = &self.state;
        if !held_level::has_integrations(&state.level) {
            return Ok(NodeResponse::Unavailable);
        }
        let integrations = state.inbox.integrations();
        let mut backlog = integrations.get(tenant, integration).await?.backlog;
        let ahead_ms = state.environment.date_ahead_ms();
        backlog.oldest_ms = backlog
            .oldest_ms
            .map(|at_ms| at_ms.saturating_add_signed(ahead_ms));
        if !state.level.allows(ClusterLevel::QUEUED_QOS_0) {
            let unstored = self.unstored_drops(tenant, integration).await;
            backlog.dropped = backlog.dropped.saturating_add(unstored);
        }
        Ok(NodeResponse::Backlog(backlog))
    }

    /// The drops that nodes keep in memory until the cluster's upgrade is finished.
    async fn unstored_drops(&self, tenant: TenantId, integration: ObjectId) -> u64 {
        let state = &self.state;
        let own = state.counts.integration_drops.of(tenant, integration);
        let Some(peers) = &state.peers else {
            return own;
        };
        let request = Request::UnstoredDrops {
            tenant: tenant.into(),
            integration: *integration.as_bytes(),
        };
        let responses = peers.call_others(&state.dist, tenant, &request).await;
        let of_others = responses.into_iter().flatten().map(|(_, response)| {
            let Some(Response::UnstoredDrops(count)) = response else {
                return 0;
            };
            count
        });
        of_others.fold(own, u64::saturating_add)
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
        if !held_level::drops_queued(&state.level) {
            return Ok(StoredResponse::UpgradeNeeded);
        }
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
