//! Background work: removes what ended sessions have left.
//!
//! One small command ends a session, however much the session has. After that its routes and rows
//! are removed in steps: first routes, then the rows that name them. Each step can be repeated. So
//! if a process dies, the next one continues.

use std::ops::ControlFlow;

use tessera_shard::{ReadError, Rows, StepBudget};
use tessera_store_base::SessionIncarnation;
use tessera_tenancy::TenantId;

use super::Inbox;
use super::owner::refusal;
use crate::bounds::REMOVED_ROWS_MAX;
use crate::command::Command;
use crate::error::SessionError;
use crate::keys::Row;
use crate::partition::partition_of_number;
use crate::reply::Reply;
use crate::scan;
use crate::session::EndedSession;

/// Ended sessions of one tenant in one step. Then it is the next tenant's turn.
const SESSIONS_PER_STEP: usize = 32;

/// The sessions that have ended and still have rows. See [`Inbox::ended`].
#[derive(Debug, Clone, Copy)]
pub struct EndedSessions<'a> {
    pub(super) inbox: &'a Inbox,
}

impl EndedSessions<'_> {
    /// Waits until a session has ended, of a tenant that had no ended sessions. For one waiter.
    /// Cancel safe.
    pub async fn until_any(self) {
        self.inbox.inner.ended.first_changed().await;
    }

    /// Takes the tenants with ended sessions that still have rows. The caller must remove these
    /// rows, or call [`recheck`](Self::recheck). If another node leads a tenant's
    /// shard, that node does the work.
    pub fn take_tenants(self, now_ms: u64) -> Vec<TenantId> {
        self.inbox
            .take_led(&self.inbox.inner.ended, now_ms, |rows, tenant| {
                Ok(scan::has_ended(rows, tenant)?.then_some(0))
            })
    }

    /// Look again for the tenant's ended sessions, from that time on.
    pub fn recheck(self, tenant: TenantId, from_ms: u64) {
        self.inbox.inner.ended.note(tenant, from_ms);
    }

    /// Some of what a tenant's ended sessions have left. Empty: nothing. Remove the routes in dist,
    /// call [`remove`](Self::remove), then call this again. It reads on another thread.
    pub async fn sessions(self, tenant: TenantId) -> Result<Vec<EndedSession>, ReadError> {
        let read = move |rows: &dyn Rows, _: &mut StepBudget| {
            let left = scan::ended_sessions(rows, tenant, SESSIONS_PER_STEP, REMOVED_ROWS_MAX);
            left.map(ControlFlow::Break)
        };
        self.inbox.inner.store.walk(tenant, read).await
    }

    /// The routes of these sessions were removed. This removes their subscriptions, then some of
    /// their other rows.
    pub async fn remove(self, left: &[EndedSession]) -> Result<(), SessionError> {
        let submit = |left: &EndedSession| {
            let command = Command::RemoveEnded {
                incarnation: left.incarnation.0,
                through: left.filters.last().map(Vec::as_slice),
            };
            self.inbox.submit(left.tenant, &command)
        };
        let submitted: Vec<_> = left.iter().map(submit).collect();
        for proposal in submitted {
            let reply = Reply::decode(&proposal.await?).unwrap_or(Reply::Malformed);
            if !matches!(reply, Reply::Done | Reply::More) {
                return Err(refusal(&reply));
            }
        }
        Ok(())
    }

    /// Whether a session has ended and still has rows. Then its routes will be removed too.
    pub fn is_being_removed(
        self,
        tenant: TenantId,
        SessionIncarnation(incarnation): SessionIncarnation,
    ) -> Result<bool, ReadError> {
        let tenant = partition_of_number(tenant, incarnation);
        let key = Row::Ended { incarnation }.key(tenant);
        self.inbox
            .read(tenant, |rows| Ok(rows.get(&key)?.is_some()))
    }
}
