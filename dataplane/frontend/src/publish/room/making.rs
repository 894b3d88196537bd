//! Makes room from what was never promised: first from expired messages, and then from those of QoS 0.

use std::sync::Arc;

use tessera_inbox::{Discarded, SessionError, Unpromised};
use tessera_mqtt::ClientId;
use tessera_tenancy::queues::{QueueName, QueueSummary};

use super::rules::{Amount, QueueKind, QueueRoom};
use crate::diagnostics::Affected;
use crate::metrics::DropReason;
use crate::state::FrontendState;
use crate::tenant::Tenant;

/// Queues that are listed at once.
const QUEUES_PER_PAGE: usize = 256;

/// Begins a search, unless one runs or has just ended.
pub(super) fn make_room(state: &Arc<FrontendState>, tenant: &Arc<Tenant>, room: QueueRoom) {
    if !state.inbox.has_level_7() || !tenant.room.search.lock().begin(state.clock.now()) {
        return;
    }
    let (task_state, tenant) = (Arc::clone(state), Arc::clone(tenant));
    state.detach(async move {
        let state = &task_state;
        let searching = Box::pin(search(state, &tenant, room));
        let found = state.shutdown.run_until_cancelled(searching).await;
        if let Some(Err(error)) = &found {
            tracing::debug!(tenant = %tenant.id, %error, "no room was made");
        }
        let has_found = matches!(found, Some(Ok(1..)));
        tenant.room.search.lock().end(state.clock.now(), has_found);
        state.tenants.release(tenant);
    });
}

/// Returns how many messages have given way.
async fn search(
    state: &FrontendState,
    tenant: &Tenant,
    room: QueueRoom,
) -> Result<u64, SessionError> {
    let (mut queues, mut found) = (AllQueues::new(state, tenant), 0);
    while let Some(queue) = queues.next().await? {
        let is_needed = room.bytes_above_qos0() > 0 || above_own_limit(&room, &queue) > 0;
        // Dead letters outlive their expiry intervals.
        if is_needed && !queue.name.has_dead_letters() {
            found += queues.discard(&queue, Unpromised::Expired).await?.messages;
        }
    }
    let figures = state.inbox.committed_figures(tenant.id).await?;
    let room = tenant
        .limits
        .read(|limits, _| QueueRoom::new(limits, figures));
    let (mut queues, mut needed) = (AllQueues::new(state, tenant), room.bytes_above_qos0());
    while let Some(queue) = queues.next().await? {
        // A backlog within its reserve is not the cause, and may be about to deliver its messages.
        let spare = queue.bytes.saturating_sub(room.reserve(QueueKind::Shared));
        let bytes = needed.min(spare).max(above_own_limit(&room, &queue));
        if bytes > 0 {
            let discarded = queues.discard(&queue, Unpromised::Qos0 { bytes }).await?;
            needed = needed.saturating_sub(discarded.bytes);
            found += discarded.messages;
        }
    }
    Ok(found)
}

const fn above_own_limit(room: &QueueRoom, queue: &QueueSummary) -> u64 {
    room.queue_bytes_above_qos0(Amount {
        messages: queue.messages,
        bytes: queue.bytes,
    })
}

/// Goes through the queues of a tenant that are not empty.
struct AllQueues<'a> {
    state: &'a FrontendState,
    tenant: &'a Tenant,
    page: std::vec::IntoIter<QueueSummary>,
    after: Option<String>,
    is_last_page: bool,
}

impl<'a> AllQueues<'a> {
    fn new(state: &'a FrontendState, tenant: &'a Tenant) -> Self {
        Self {
            state,
            tenant,
            page: Vec::new().into_iter(),
            after: None,
            is_last_page: false,
        }
    }

    async fn next(&mut self) -> Result<Option<QueueSummary>, SessionError> {
        while self.page.len() == 0 && !self.is_last_page {
            let queues = self.state.inbox.queues();
            let found = queues.find(self.tenant.id, self.after.as_deref(), QUEUES_PER_PAGE);
            let found = found.await?;
            self.is_last_page = found.next.is_none();
            (self.page, self.after) = (found.queues.into_iter(), found.next);
        }
        Ok(self.page.next())
    }

    /// Discards such messages, and counts them.
    async fn discard(
        &self,
        queue: &QueueSummary,
        which: Unpromised,
    ) -> Result<Discarded, SessionError> {
        let Self { state, tenant, .. } = self;
        let (queues, now_ms) = (state.inbox.queues(), state.environment.now_ms());
        let discarded = queues
            .discard(tenant.id, &queue.name, which, now_ms)
            .await?;
        let reason = match which {
            Unpromised::Expired => DropReason::Expired,
            Unpromised::Qos0 { .. } => DropReason::QueueFull,
        };
        let client = match &queue.name {
            QueueName::Session { client_id } => ClientId::try_from(client_id.as_str()).ok(),
            QueueName::Share { .. } => None,
        };
        if discarded.messages > 0 {
            let affected = Affected {
                client: client.as_ref(),
                topic: None,
            };
            tenant
                .counts
                .add_dropped(reason, discarded.messages, affected);
        }
        Ok(discarded)
    }
}
