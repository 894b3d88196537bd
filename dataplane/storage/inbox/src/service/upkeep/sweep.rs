//! Sets sessions offline that have lost their owner: those that this node has abandoned, and those that a full scan finds.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::future::join_all;
use tessera_shard::{Query, ReadError, Rows};
use tessera_store_base::NodeSession;
use tessera_tenancy::TenantId;
use tokio::time::{Instant, timeout, timeout_at};

use super::{Round, note_ended};
use crate::command::Command;
use crate::error::SessionError;
use crate::full_scan::{FoundOnline, ScanFor, full_scan};
use crate::keys::Row;
use crate::owners::SessionKey;
use crate::query;
use crate::reply::Reply;
use crate::service::Inbox;
use crate::session::{Expired, WillEnd};

/// How long a step waits for other shards and nodes before it leaves a client for a later round.
const WAIT_MAX: Duration = Duration::from_secs(2);

/// Finds the clients that are online without a connection, and sets them offline.
#[derive(Clone, Copy)]
pub(super) struct Sweep<'a> {
    pub(super) inbox: &'a Inbox,
}

impl Sweep<'_> {
    /// One step. Clients whose shard does not answer are kept for a later one.
    pub(super) async fn set_abandoned_offline(
        self,
        expired: &mut Expired,
    ) -> Result<(), SessionError> {
        let step = self.inbox.inner.unreported.begin_step();
        let tenants: BTreeSet<_> = step.iter().map(SessionKey::partition).collect();
        let shown = tenants.into_iter().map(async |tenant| {
            let showing = timeout(WAIT_MAX, self.show_attaches(tenant));
            (showing.await == Ok(true)).then_some(tenant)
        });
        let shown: BTreeSet<_> = join_all(shown).await.into_iter().flatten().collect();
        let looked_up = step.iter().map(async |key| {
            let finding = shown
                .contains(&key.partition())
                .then(|| self.find_online(key))?;
            timeout(WAIT_MAX, finding).await.ok()
        });
        let looked_up = join_all(looked_up).await;
        let (mut found, mut kept) = (Vec::new(), Vec::new());
        for (key, online) in step.into_iter().zip(looked_up) {
            match online {
                Some(Ok(online)) => found.extend(online),
                Some(Err(_)) | None => kept.push(key),
            }
        }
        let outcome = self.set_all_offline(&found, expired).await;
        if outcome.is_err() {
            kept.extend(found.into_iter().map(|online| online.key));
        }
        self.inbox.inner.unreported.end_step(&kept);
        outcome
    }

    /// Waits until this node's reads show every attach that this node has sent for the tenant, and their
    /// registrations may be removed. An abandoned attach may be under way still, or applied only by other nodes.
    async fn show_attaches(self, tenant: TenantId) -> bool {
        let store = &self.inbox.inner.store;
        // A node that is alone reads nothing: its command is applied behind the attach.
        self.inbox.inner.nodes.is_none()
            || (store.flush(tenant).await.is_ok()
                && store.until_current(tenant).await.is_ok()
                && self.inbox.fence_former_sessions(tenant.whole()).await)
    }

    /// A client that may be online without an owner here. `None`: it is offline, or another node has it.
    async fn find_online(self, key: &SessionKey) -> Result<Option<FoundOnline>, ReadError> {
        let (tenant, client) = (key.partition(), key.client());
        let online = |registered| FoundOnline {
            key: key.clone(),
            registered,
        };
        let Some(own) = self.inbox.own_session(key.tenant()) else {
            return Ok(Some(online(None)));
        };
        let row = || Query::key(Row::Registration { client }.key(tenant));
        let read = |rows: &dyn Rows| query::registration(rows, tenant, client);
        let row = self.inbox.query(tenant, row, read).await?;
        // Also of an earlier session of this node: the attach may have come after the leader looked for its clients.
        let row = row.filter(|row| row.owner.node == own.node);
        Ok(row.map(|row| online(Some(row))))
    }

    /// One step of the full scan, if one is due: after a start, or when more attaches were cancelled
    /// than memory can hold.
    pub(super) async fn scan_step(
        self,
        round: &mut Round,
        expired: &mut Expired,
    ) -> Result<(), SessionError> {
        if round.scan().is_none() && self.inbox.inner.full_scan_due.swap(false, Ordering::AcqRel) {
            round.start_scan();
        }
        let shards = round.shards_to_scan(&self.inbox.inner.store);
        let Some((at, position)) = round.scan() else {
            return Ok(());
        };
        // A node that is alone registers nobody. If it was killed and then became a member of a cluster, its clients are
        // still online without a registration.
        let scans = match &self.inbox.inner.nodes {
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
            self.inbox.inner.due.note(tenant, due_ms);
        }
        for (tenant, due_ms) in scanned.wills_due {
            self.inbox.inner.wills_due.note(tenant, due_ms);
        }
        for tenant in scanned.ended {
            self.inbox.inner.ended.note(tenant, 0);
        }
        for tenant in scanned.logs {
            self.inbox.event_log().note_due(tenant, 0);
        }
        let gone = self.gone_of(scanned.online, self.inbox.leads(shard)).await;
        self.set_all_offline(&gone, expired).await?;
        round.continue_scan(scanned.next);
        Ok(())
    }

    /// Those of these clients that this node may set offline now. That is the leader's work, and a node
    /// session that has ended must be fenced first. While its clients are left, the scan is repeated:
    /// the fence may succeed, or this node may become the leader.
    async fn gone_of(self, online: Vec<FoundOnline>, leads: bool) -> Vec<FoundOnline> {
        let deadline = Instant::now() + WAIT_MAX;
        let (mut gone, mut fenced) = (Vec::new(), BTreeMap::new());
        for found in online.into_iter().filter(|found| self.is_gone(found)) {
            let (tenant, mut is_released) = (found.key.tenant(), leads);
            if let Some(owner) = self.ended_owner(&found) {
                if leads && let Entry::Vacant(unknown) = fenced.entry((tenant, owner)) {
                    let fencing = timeout_at(deadline, self.inbox.fence_session(tenant, owner));
                    unknown.insert(fencing.await == Ok(true));
                }
                is_released = fenced.get(&(tenant, owner)) == Some(&true);
                if !is_released {
                    self.inbox.upkeep().request_full_scan();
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
    async fn set_all_offline(
        self,
        found: &[FoundOnline],
        expired: &mut Expired,
    ) -> Result<(), SessionError> {
        let mut proposals = Vec::new();
        for online @ FoundOnline { key, registered } in found {
            if self.inbox.has_owner(key) {
                continue;
            }
            // If too many connections wait for this client, one of them will attach: there is
            // nothing to do.
            let Ok(lock) = self.inbox.inner.client_locks.lock(key).await else {
                continue;
            };
            if self.inbox.has_owner(key) {
                continue;
            }
            let registration = registered.map(|row| row.registration);
            let client = key.client();
            let command = Command::SetOffline {
                client,
                registration,
                will: self.will_end_of(online),
            };
            proposals.push((lock, self.inbox.submit(key.partition(), &command)));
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
    fn will_end_of(self, found: &FoundOnline) -> WillEnd {
        let own = self
            .inbox
            .own_session(found.key.tenant())
            .map(|own| own.node);
        let was_here = found
            .registered
            .is_none_or(|row| Some(row.owner.node) == own);
        let unreported = &self.inbox.inner.unreported;
        let known = unreported.end_of(&found.key).filter(|_| was_here);
        known.unwrap_or(WillEnd::PublishedUnlessBack)
    }

    /// Whether the connection of an online client is gone.
    fn is_gone(self, found: &FoundOnline) -> bool {
        let (Some(nodes), Some(row)) = (&self.inbox.inner.nodes, found.registered) else {
            return !self.inbox.has_owner(&found.key);
        };
        if row.owner == nodes.own(found.key.tenant()) {
            return !self.inbox.has_owner(&found.key);
        }
        !nodes.is_live(found.key.tenant(), row.owner)
    }

    /// The node session under which a client is registered, if that has ended.
    fn ended_owner(self, found: &FoundOnline) -> Option<NodeSession> {
        let (nodes, owner) = (self.inbox.inner.nodes.as_ref()?, found.registered?.owner);
        let tenant = found.key.tenant();
        (owner != nodes.own(tenant) && !nodes.is_live(tenant, owner)).then_some(owner)
    }
}
