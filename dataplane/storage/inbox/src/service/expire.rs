//! Background work: ends sessions that have expired, removes large payloads that no message needs, and sets sessions offline that have lost their
//! owner.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use tessera_mqtt::ClientId;
use tessera_shard::{Proposal, RowError, Rows, Scope};
use tessera_store_base::payloads::first_payload_due;
use tessera_store_base::{DueTenants, ExpiryRound, NodeSession};
use tessera_tenancy::TenantId;
use tokio::time::{Instant, timeout_at};

use super::Inbox;
use crate::command::Command;
use crate::error::SessionError;
use crate::full_scan::{FoundOnline, Position, ScanFor, full_scan};
use crate::integration::next_integration;
use crate::owners::SessionKey;
use crate::reply::Reply;
use crate::scan::{due_sessions, first_due};
use crate::session::{Expired, WillEnd};

/// How long a step waits for other shards and nodes before it leaves a client for a later round.
pub(super) const WAIT_MAX: Duration = Duration::from_secs(2);

/// Sessions of one tenant that one step ends. Then it is the next tenant's turn.
const SESSIONS_PER_TURN: usize = 32;

/// A round of ending sessions.
pub(super) type Round = ExpiryRound<Position>;

impl Inbox {
    /// One bounded step of ending sessions that have expired. Tenants take turns. Call it again
    /// while [`Expired::more`], then after a pause. `now_ms` says which sessions to try; the
    /// group's own time decides whether they end.
    ///
    /// It also sets sessions offline whose owner is gone without a detach. In the first round these
    /// are all sessions that a former process of this node left online.
    pub async fn expire(&self, now_ms: u64) -> Result<Expired, SessionError> {
        let mut round = self.inner.round.lock().await;
        let mut expired = Expired::default();
        self.set_abandoned_offline(&mut expired).await?;
        self.scan_step(&mut round, &mut expired).await?;
        if round.is_over() {
            round.push(self.take_led(&self.inner.due, now_ms, |rows, tenant| {
                match self.is_expiry_clock_outdated(rows, tenant)? {
                    true => Ok(Some(0)),
                    false => first_due(rows, tenant),
                }
            }));
        }
        for _ in 0..round.turns() {
            let Some(tenant) = round.pop() else {
                break;
            };
            match self.expire_tenant(tenant, now_ms, &mut expired).await {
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
    pub fn request_full_scan(&self) {
        self.inner.full_scan_due.store(true, Ordering::Release);
    }

    /// Takes the tenants that are due, and whose shard this node leads. For the others, `first_due` says whether their leader
    /// still has work.
    pub(super) fn take_led(
        &self,
        dues: &DueTenants,
        now_ms: u64,
        first_due: impl Fn(&dyn Rows, TenantId) -> Result<Option<u64>, RowError>,
    ) -> Vec<TenantId> {
        let due = dues.take(now_ms).into_iter();
        let (led, followed): (Vec<_>, _) = due
            .filter(|tenant| self.has(*tenant))
            .partition(|tenant| self.leads(&self.shard(*tenant)));
        for tenant in followed {
            let first_due = self.shard(tenant).read(|rows| first_due(rows, tenant));
            dues.note_as_follower(tenant, first_due, now_ms);
        }
        led
    }

    /// One turn of a tenant. `true`: it made progress, and there is more to do.
    async fn expire_tenant(
        &self,
        tenant: TenantId,
        now_ms: u64,
        expired: &mut Expired,
    ) -> Result<bool, SessionError> {
        self.reconcile_expiry_clock(tenant, now_ms).await?;
        let shard = self.shard(tenant);
        if shard
            .read(|rows| next_integration(rows, tenant, None))?
            .is_some()
        {
            self.inner.integrations_due.note(tenant, 0);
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
            progress |= self.propose(tenant, Command::RemoveParts).await? == Reply::More;
        }
        if tenant.is_partition() {
            progress |= Box::pin(self.review(tenant, now_ms)).await?;
        }
        let Some(due_ms) = shard.read(|rows| first_due(rows, tenant))? else {
            return Ok(false);
        };
        if progress && due_ms <= now_ms {
            return Ok(true);
        }
        self.inner.due.note(tenant, due_ms);
        Ok(false)
    }

    /// One step of the full scan, if one is due: after a start, or when more attaches were cancelled
    /// than memory can hold.
    async fn scan_step(
        &self,
        round: &mut Round,
        expired: &mut Expired,
    ) -> Result<(), SessionError> {
        if round.scan().is_none() && self.inner.full_scan_due.swap(false, Ordering::AcqRel) {
            round.start_scan();
        }
        let shards = round.shards_to_scan(&self.inner.store);
        let Some((at, position)) = round.scan() else {
            return Ok(());
        };
        // A node that is alone registers nobody. If it was killed and then became a member of a cluster, its clients are
        // still online without a registration.
        let scans = match &self.inner.nodes {
            None => &[ScanFor::Online][..],
            Some(_) => &[ScanFor::Registered, ScanFor::Unregistered],
        };
        let scan_for = scans[at % scans.len()];
        let Some(shard) = shards.get(at / scans.len()) else {
            round.end_scan();
            return Ok(());
        };
        let scanned = shard.read(|rows| full_scan(rows, scan_for, position))?;
        for (tenant, due_ms) in scanned.dues {
            self.inner.due.note(tenant, due_ms);
        }
        for (tenant, due_ms) in scanned.wills_due {
            self.inner.wills_due.note(tenant, due_ms);
        }
        for tenant in scanned.ended {
            self.inner.ended.note(tenant, 0);
        }
        for tenant in scanned.logs {
            self.note_log_due(tenant, 0);
        }
        let gone = self.gone_of(scanned.online, self.leads(shard)).await;
        self.set_all_offline(&gone, expired).await?;
        round.continue_scan(scanned.next);
        Ok(())
    }

    /// Those of these clients that this node may set offline now. That is the leader's work, and a node
    /// session that has ended must be fenced first. While its clients are left, the scan is repeated:
    /// the fence may succeed, or this node may become the leader.
    async fn gone_of(&self, online: Vec<FoundOnline>, leads: bool) -> Vec<FoundOnline> {
        let deadline = Instant::now() + WAIT_MAX;
        let (mut gone, mut fenced) = (Vec::new(), BTreeMap::new());
        for found in online.into_iter().filter(|found| self.is_gone(found)) {
            let (tenant, mut is_released) = (found.key.tenant(), leads);
            if let Some(owner) = self.ended_owner(&found) {
                if leads && let Entry::Vacant(unknown) = fenced.entry((tenant, owner)) {
                    let fencing = timeout_at(deadline, self.fence_session(tenant, owner));
                    unknown.insert(fencing.await == Ok(true));
                }
                is_released = fenced.get(&(tenant, owner)) == Some(&true);
                if !is_released {
                    self.request_full_scan();
                }
            }
            if is_released {
                gone.push(found);
            }
        }
        gone
    }

    /// Sets sessions offline that have no owner here. The lock of each client is held until the
    /// commit. So no attach of that client can be between its commit and its registration here. No
    /// client may be in the list twice.
    pub(super) async fn set_all_offline(
        &self,
        found: &[FoundOnline],
        expired: &mut Expired,
    ) -> Result<(), SessionError> {
        let mut proposals = Vec::new();
        for online @ FoundOnline { key, registered } in found {
            if self.has_owner(key) {
                continue;
            }
            // If too many connections wait for this client, one of them will attach: there is
            // nothing to do.
            let Ok(lock) = self.inner.client_locks.lock(key).await else {
                continue;
            };
            if self.has_owner(key) {
                continue;
            }
            let registration = registered.map(|row| row.registration);
            let client = key.client();
            let command = Command::SetOffline {
                client,
                registration,
                will: self.will_end_of(online),
            };
            proposals.push((lock, self.submit(key.partition(), &command)));
        }
        for (lock, proposal) in proposals {
            let reply = proposal.await?;
            drop(lock);
            note_ended(Reply::decode(&reply).as_ref(), expired);
        }
        Ok(())
    }

    /// What happens to the will of a client that is set offline. Ask just before the command is submitted: the client's
    /// detach may have failed since it was found.
    fn will_end_of(&self, found: &FoundOnline) -> WillEnd {
        let own = self.own_session(found.key.tenant()).map(|own| own.node);
        let was_here = found
            .registered
            .is_none_or(|row| Some(row.owner.node) == own);
        let known = self.unreported_end(&found.key).filter(|_| was_here);
        known.unwrap_or(WillEnd::PublishedUnlessBack)
    }

    /// Whether the connection of an online client is gone.
    fn is_gone(&self, found: &FoundOnline) -> bool {
        let (Some(nodes), Some(row)) = (&self.inner.nodes, found.registered) else {
            return !self.has_owner(&found.key);
        };
        if row.owner == nodes.own(found.key.tenant()) {
            return !self.has_owner(&found.key);
        }
        !nodes.is_live(found.key.tenant(), row.owner)
    }

    /// The node session under which a client is registered, if that has ended.
    fn ended_owner(&self, found: &FoundOnline) -> Option<NodeSession> {
        let (nodes, owner) = (self.inner.nodes.as_ref()?, found.registered?.owner);
        let tenant = found.key.tenant();
        (owner != nodes.own(tenant) && !nodes.is_live(tenant, owner)).then_some(owner)
    }

    pub(super) fn has_owner(&self, key: &SessionKey) -> bool {
        self.inner
            .owners
            .with(key.tenant(), key.client(), |_| ())
            .is_some()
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
