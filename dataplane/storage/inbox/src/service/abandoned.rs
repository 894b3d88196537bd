//! Clients that may be online in the shard although they have no connection here: their attach was
//! cancelled, or their detach has failed. Background work sets them offline.
//!
//! Until the shard has the end of a connection, only this node knows what happens to its will. So
//! each command that may arrive instead of the detach asks [`Inbox::unreported_end`].

use std::collections::BTreeSet;

use futures_util::future::join_all;
use tessera_mqtt::ClientId;
use tessera_shard::{Query, ReadError, Rows};
use tessera_tenancy::TenantId;
use tokio::time::timeout;

use super::expire::WAIT_MAX;
use super::{Inbox, key_of};
use crate::attached::SessionRef;
use crate::error::SessionError;
use crate::full_scan::FoundOnline;
use crate::keys::Row;
use crate::owners::SessionKey;
use crate::query;
use crate::session::{Expired, WillEnd};
use crate::will::WillNumber;

/// Abandoned clients that memory keeps. If there are more, a full scan finds them.
const ABANDONED_MAX: usize = 65_536;
/// Abandoned clients that one step sets offline.
const ABANDONED_PER_STEP: usize = 256;

/// When dropped, notes that a client may be online in the shard without a connection here.
pub(super) struct Abandoned<'a> {
    pub(super) inbox: &'a Inbox,
    /// `None`: the client has a connection, or is offline.
    pub(super) key: Option<SessionKey>,
    /// What happens to the client's will. `None`: an attach has failed, which does not change how the connection before
    /// it has ended.
    pub(super) will: Option<WillEnd>,
    /// The caller holds the client's lock, so a takeover that was noted meanwhile is for the caller.
    pub(super) has_lock: bool,
}

impl Drop for Abandoned<'_> {
    fn drop(&mut self) {
        let Some(key) = self.key.take() else { return };
        if self.has_lock {
            self.inbox.inner.taken_elsewhere.lock().remove(&key);
        }
        self.inbox.note_abandoned(key, self.will);
    }
}

/// While it exists, a detach that decides about a will is under way.
pub(super) struct Detaching<'a> {
    inbox: &'a Inbox,
    key: SessionKey,
    will: WillNumber,
}

impl Drop for Detaching<'_> {
    fn drop(&mut self) {
        let mut detaching = self.inbox.inner.detaching.lock();
        // The client's next connection may be detaching already.
        if detaching
            .get(&self.key)
            .is_some_and(|(will, _)| *will == self.will)
        {
            detaching.remove(&self.key);
        }
    }
}

impl Inbox {
    /// Notes how a connection has ended, if it has a will and still owns its session.
    pub(super) fn note_detaching(
        &self,
        session: &SessionRef,
        end: WillEnd,
    ) -> Option<Detaching<'_>> {
        let will = session.will.filter(|_| self.is_owner(session))?;
        let key = key_of(session);
        self.inner.detaching.lock().insert(key.clone(), (will, end));
        Some(Detaching {
            inbox: self,
            key,
            will,
        })
    }

    /// How the client's last connection here has ended, if the shard may not know that yet.
    pub(super) fn unreported_end(&self, key: &SessionKey) -> Option<WillEnd> {
        // In the order in which a client passes through these maps, so that it is found while it moves.
        if let Some((_, end)) = self.inner.detaching.lock().get(key) {
            return Some(*end);
        }
        let abandoned = self.inner.abandoned.lock();
        let going_offline = self.inner.going_offline.lock();
        abandoned
            .get(key)
            .or_else(|| going_offline.get(key))
            .copied()
    }

    /// Whether the client has left this node with a normal DISCONNECT that the shard may not have yet. An attach of
    /// another node would count as a takeover until then, and publish the will.
    pub fn is_dropping_will(&self, tenant: TenantId, client: &ClientId) -> bool {
        self.unreported_end(&SessionKey::new(tenant, client)) == Some(WillEnd::Dropped)
    }

    /// The shard has a later attach than that of a connection that leaves. It may be an abandoned one of this node,
    /// which was passed over because this connection was still there.
    pub(super) fn note_superseded(&self, session: &SessionRef) {
        self.note_abandoned(key_of(session), None);
    }

    pub(super) fn note_abandoned(&self, key: SessionKey, will: Option<WillEnd>) {
        let mut abandoned = self.inner.abandoned.lock();
        if abandoned.len() >= ABANDONED_MAX {
            return self.request_full_scan();
        }
        let going_offline = self.inner.going_offline.lock();
        let before = abandoned.get(&key).or_else(|| going_offline.get(&key));
        let will = will.or_else(|| before.copied());
        abandoned.insert(key, will.unwrap_or(WillEnd::PublishedUnlessBack));
    }

    /// One step. Clients whose shard does not answer are kept for a later one.
    pub(super) async fn set_abandoned_offline(
        &self,
        expired: &mut Expired,
    ) -> Result<(), SessionError> {
        let step = self.take_abandoned();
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
                Some(Err(_)) | None if self.is_remote(key.tenant()) || self.has(key.tenant()) => {
                    kept.push(key);
                }
                // The tenant has moved. The leader sets the client offline when the session of this node ends.
                Some(Err(_)) | None => {}
            }
        }
        let outcome = self.set_all_offline(&found, expired).await;
        if outcome.is_err() {
            kept.extend(found.into_iter().map(|online| online.key));
        }
        let mut abandoned = self.inner.abandoned.lock();
        let mut taken = std::mem::take(&mut *self.inner.going_offline.lock());
        for (key, will) in kept.iter().filter_map(|key| taken.remove_entry(key)) {
            abandoned.entry(key).or_insert(will);
        }
        outcome
    }

    /// The clients of the next step.
    fn take_abandoned(&self) -> Vec<SessionKey> {
        let mut abandoned = self.inner.abandoned.lock();
        let mut going_offline = self.inner.going_offline.lock();
        // If a step was cancelled, its clients are still here.
        for (key, will) in std::mem::take(&mut *going_offline) {
            abandoned.entry(key).or_insert(will);
        }
        let step = std::iter::from_fn(|| abandoned.pop_first());
        going_offline.extend(step.take(ABANDONED_PER_STEP));
        going_offline.keys().cloned().collect()
    }

    /// Waits until this node's reads show every attach that this node has sent for the tenant, and their
    /// registrations may be removed. An abandoned attach may be under way still, or applied only by other nodes.
    async fn show_attaches(&self, tenant: TenantId) -> bool {
        let store = &self.inner.store;
        // A node that is alone reads nothing: its command is applied behind the attach.
        self.inner.nodes.is_none()
            || (store.flush(tenant).await.is_ok()
                && store.until_current(tenant).await.is_ok()
                && self.fence_former_sessions(tenant.whole()).await)
    }

    /// A client that may be online without an owner here. `None`: it is offline, or another node has it.
    async fn find_online(&self, key: &SessionKey) -> Result<Option<FoundOnline>, ReadError> {
        let (tenant, client) = (key.partition(), key.client());
        let online = |registered| FoundOnline {
            key: key.clone(),
            registered,
        };
        let Some(own) = self.own_session(key.tenant()) else {
            return Ok(Some(online(None)));
        };
        let row = || Query::key(Row::Registration { client }.key(tenant));
        let read = |rows: &dyn Rows| query::registration(rows, tenant, client);
        let row = self.query(tenant, row, read).await?;
        // Also of an earlier session of this node: the attach may have come after the leader looked for its clients.
        let row = row.filter(|row| row.owner.node == own.node);
        Ok(row.map(|row| online(Some(row))))
    }
}

#[cfg(test)]
mod tests;
