//! Background work: ends sessions that have expired, removes large payloads that no message needs, and sets sessions offline that have lost their
//! owner.

mod review;
mod sweep;

use std::sync::atomic::Ordering;

use bytes::Bytes;
use tessera_mqtt::ClientId;
use tessera_shard::{Proposal, Scope};
use tessera_store_base::ExpiryRound;
use tessera_store_base::payloads::first_payload_due;
use tessera_tenancy::TenantId;

use self::review::Reviews;
use self::sweep::Sweep;
use super::lock_out::is_clock_outdated;
use super::{Inbox, TenantFacts};
use crate::command::Command;
use crate::error::SessionError;
use crate::full_scan::Position;
use crate::integration::next_integration;
use crate::reply::Reply;
use crate::scan::{due_sessions, first_due};
use crate::session::Expired;

/// Sessions of one tenant that one step ends. Then it is the next tenant's turn.
const SESSIONS_PER_TURN: usize = 32;

/// A round of ending sessions.
pub(super) type Round = ExpiryRound<Position>;

/// The background work that ends sessions and sets them offline. See [`Inbox::upkeep`].
#[derive(Debug, Clone, Copy)]
pub struct Upkeep<'a> {
    pub(super) inbox: &'a Inbox,
}

impl Upkeep<'_> {
    /// One bounded step of ending sessions that have expired. Tenants take turns. Call it again
    /// while [`Expired::more`], then after a pause. `now_ms` says which sessions to try; the
    /// group's own time decides whether they end.
    ///
    /// It also sets sessions offline whose owner is gone without a detach. In the first round these
    /// are all sessions that a former process of this node left online.
    pub async fn expire(
        self,
        now_ms: u64,
        facts: &dyn TenantFacts,
    ) -> Result<Expired, SessionError> {
        let mut round = self.inbox.inner.round.lock().await;
        let mut expired = Expired::default();
        let sweep = Sweep { inbox: self.inbox };
        sweep.set_abandoned_offline(&mut expired).await?;
        sweep.scan_step(&mut round, &mut expired).await?;
        if round.is_over() {
            let inbox = self.inbox;
            round.push(inbox.take_led(&inbox.inner.due, now_ms, |rows, tenant| {
                match is_clock_outdated(rows, tenant, facts)? {
                    true => Ok(Some(0)),
                    false => first_due(rows, tenant),
                }
            }));
        }
        for _ in 0..round.turns() {
            let Some(tenant) = round.pop() else {
                break;
            };
            match self
                .expire_tenant(tenant, now_ms, facts, &mut expired)
                .await
            {
                Ok(true) => round.push([tenant]),
                Ok(false) => {}
                Err(error) => {
                    round.push([tenant]);
                    return Err(error);
                }
            }
        }
        expired.more = !round.is_over();
        Ok(expired)
    }

    /// Makes the next rounds check all connections. Call it when the session of a node has ended.
    pub fn request_full_scan(self) {
        let full_scan_due = &self.inbox.inner.full_scan_due;
        full_scan_due.store(true, Ordering::Release);
    }

    /// One turn of a tenant. `true`: it made progress, and there is more to do.
    async fn expire_tenant(
        self,
        tenant: TenantId,
        now_ms: u64,
        facts: &dyn TenantFacts,
        expired: &mut Expired,
    ) -> Result<bool, SessionError> {
        self.inbox
            .lock_outs()
            .reconcile_clock(tenant, facts, now_ms)
            .await?;
        let shard = self.inbox.shard(tenant);
        if shard
            .read(|rows| next_integration(rows, tenant, None))?
            .is_some()
        {
            self.inbox.inner.integrations_due.note(tenant, 0);
        }
        let keys = shard.read(|rows| due_sessions(rows, tenant, now_ms, SESSIONS_PER_TURN))?;
        let mut proposals: Vec<Proposal> = Vec::with_capacity(keys.len());
        for key in &keys {
            let client = key.client();
            proposals.push(shard.submit(Scope::Tenant(tenant), &Command::Expire { client })?);
        }
        let mut progress = false;
        for (key, proposal) in keys.iter().zip(proposals) {
            let reply = Reply::decode(&proposal.await?);
            progress |= note_ended(reply.as_ref(), expired);
            // Shared subscriptions have queues too, which are nobody's session.
            let client = ClientId::try_from(Bytes::copy_from_slice(key.client()));
            if let (Some(Reply::Ended), Ok(client)) = (reply, client) {
                expired.clients.push((tenant, client));
            }
        }
        let payload_due = shard.read(|rows| first_payload_due(rows, tenant))?;
        if payload_due.is_some_and(|due_ms| due_ms <= now_ms) {
            progress |= self.inbox.propose(tenant, Command::RemoveParts).await? == Reply::More;
        }
        if tenant.is_partition() {
            let reviews = Reviews {
                inbox: self.inbox,
                facts,
            };
            progress |= Box::pin(reviews.run(tenant, now_ms)).await?;
        }
        let Some(due_ms) = shard.read(|rows| first_due(rows, tenant))? else {
            return Ok(false);
        };
        if progress && due_ms <= now_ms {
            return Ok(true);
        }
        self.inbox.inner.due.note(tenant, due_ms);
        Ok(false)
    }
}

/// Counts a session that has ended. `true`: there is less to do than before.
fn note_ended(reply: Option<&Reply>, expired: &mut Expired) -> bool {
    match reply {
        Some(Reply::Ended) => {
            expired.sessions += 1;
            true
        }
        // The session was only set offline, or some messages were returned to shared queues.
        Some(Reply::Offline { done }) => !done,
        Some(_) | None => false,
    }
}
