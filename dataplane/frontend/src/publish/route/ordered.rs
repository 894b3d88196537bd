//! Keeps the order of a publisher's messages in an ordered group of a spread tenant.
//!
//! While no member is connected, they wait in the partition of the member that the publisher prefers. The partition of another
//! member does not know of them, and would let new messages overtake. So these follow the old ones until that queue is empty.

use std::sync::Arc;
use std::time::Duration;

use tessera_inbox::SharedTarget;
use tessera_mqtt::Qos;
use tokio::time::{Instant, sleep, timeout};

use super::Walk;
use super::stored::submit_batches;
use crate::publish::targets::{Group, InboxTarget};
use crate::state::FrontendState;
use crate::tenant::Tenant;
use crate::tenant::backlogs::{Backlog, GroupMember};

/// How long publishers pause so that members can empty the queue. Under steady load it would never be empty otherwise.
const DRAIN_WAIT_MAX: Duration = Duration::from_millis(200);
/// The pause between two reads of the queue.
const READ_PAUSE: Duration = Duration::from_millis(20);
/// How long publishers wait for a partition that does not answer.
const CHECK_TIMEOUT: Duration = Duration::from_secs(2);
/// How long the result of a check is used.
const VALID_FOR: Duration = Duration::from_secs(1);

impl Walk<'_> {
    /// Whether the message is for [`ordered_group`](Self::ordered_group). For a publish that may come again, the inbox chooses
    /// the partition.
    pub(super) fn could_overtake(&self, group: &Group) -> bool {
        let qos = self.publication.message.qos;
        let is_queued = |member: &InboxTarget| member.terms.qos.min(qos) > Qos::AtMostOnce;
        self.tenant.id.is_spread()
            && group
                .filter
                .share
                .as_ref()
                .is_some_and(|share| share.ordered)
            && self.fan_out.can_wait
            && self.publication.origin.is_none()
            && group.local.is_empty()
            && group.stored.iter().all(is_queued)
    }

    /// Gives the message to the first member that is connected, unless earlier ones may still wait.
    pub(super) fn ordered_group(&mut self, group: &Group) {
        let Some((preferred, others)) = group.stored.split_first() else {
            return;
        };
        let key = (group.filter.clone(), preferred.client.clone());
        let is_connected = self.is_connected(preferred);
        if !is_connected && let Some(other) = others.iter().find(|one| self.is_connected(one)) {
            match self.backlog_of(&key) {
                Backlog::Empty => return self.queue_for(group, other, true),
                Backlog::Checking => {
                    self.fan_out.is_blocked = true;
                    return;
                }
                Backlog::Waiting => {}
            }
        }
        self.queue_for(group, preferred, is_connected);
        if !is_connected {
            // Before the update, so that a check which begins after it finds the message.
            self.insert();
        }
        self.tenant.backlogs.update(&key, Backlog::Waiting);
    }

    fn is_connected(&self, member: &InboxTarget) -> bool {
        let shares = self.state.inbox.shares();
        let here = shares.has_room(self.tenant.id, &member.client);
        here.is_some() || self.elsewhere(&member.client).is_some()
    }

    fn queue_for(&mut self, group: &Group, member: &InboxTarget, has_room: bool) {
        let turn = SharedTarget {
            filter: group.filter.clone(),
            has_room,
            reservation: self
                .state
                .inbox
                .shares()
                .reserve_room(self.tenant.id, &member.client),
        };
        self.inbox(member, Some(turn));
    }

    fn backlog_of(&self, member: &GroupMember) -> Backlog {
        self.tenant
            .backlogs
            .get_or_begin_check(member)
            .unwrap_or_else(|| {
                let (state, tenant) = (Arc::clone(self.state), Arc::clone(self.tenant));
                self.state.detach(check(state, tenant, member.clone()));
                Backlog::Checking
            })
    }
}

async fn check(state: Arc<FrontendState>, tenant: Arc<Tenant>, member: GroupMember) {
    let checking = Box::pin(async {
        let found = match timeout(CHECK_TIMEOUT, becomes_empty(&state, &tenant, &member)).await {
            Ok(true) => Backlog::Empty,
            Ok(false) | Err(_) => Backlog::Waiting,
        };
        tenant.backlogs.update(&member, found);
        sleep(VALID_FOR).await;
    });
    state.shutdown.run_until_cancelled(checking).await;
    tenant.backlogs.forget(&member);
    state.tenants.release(tenant);
}

async fn becomes_empty(
    state: &Arc<FrontendState>,
    tenant: &Arc<Tenant>,
    (filter, client): &GroupMember,
) -> bool {
    submit_batches(state, tenant);
    if state.inbox.fences().flush(tenant.id).await.is_err() {
        return false;
    }
    let deadline = Instant::now() + DRAIN_WAIT_MAX;
    while Instant::now() < deadline {
        let queues = state.inbox.queues();
        if queues.start(tenant.id, client, Some(filter)).await == Ok(None) {
            return true;
        }
        sleep(READ_PAUSE).await;
    }
    false
}
