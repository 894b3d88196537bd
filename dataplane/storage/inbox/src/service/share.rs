//! Shared subscriptions of stored sessions. `apply/share.rs` explains them.

use std::sync::Arc;
use std::time::Duration;

use tessera_mqtt::{ClientId, FilterSpec};
use tessera_shard::{Freshness, ReadError};
use tessera_store_base::{OwnerEpoch, SessionIncarnation};
use tessera_tenancy::TenantId;

use super::abandoned::Abandoned;
use super::owner::{done, refusal};
use super::{Inbox, key_of};
use crate::attached::SessionRef;
use crate::command::{Command, StoreSession, TakeShared};
use crate::error::SessionError;
use crate::keys::shared_queue_name;
use crate::owners::{Registered, SessionKey};
use crate::progress::OwnerProgress;
use crate::query;
use crate::reply::{AttachOutcome, Reply};
use crate::reservation::Reservation;
use crate::rows::{Presence, SessionRow};
use crate::session::{Owner, Ownership, SessionKind, WillEnd};
use crate::shared_members::SharedMembership;

/// How old the length of another node's queue may be on a node without a replica.
const QUEUED_AGE_MAX: Duration = Duration::from_millis(100);

impl Inbox {
    /// How many messages are in the queue of a shared subscription, as far as this node has applied
    /// the log. `None`: no stored session has this subscription. Not for spread tenants.
    pub fn shared_queue_len(
        &self,
        tenant: TenantId,
        filter: &FilterSpec,
    ) -> Result<Option<u64>, ReadError> {
        let name = shared_queue_name(filter.to_string().as_bytes());
        let row = self.read(tenant, |rows| query::session(rows, tenant, &name))?;
        Ok(len_of_shared(row))
    }

    /// The same, also on a node without a replica.
    pub async fn query_shared_queue_len(
        &self,
        tenant: TenantId,
        filter: &FilterSpec,
    ) -> Result<Option<u64>, ReadError> {
        let name = shared_queue_name(filter.to_string().as_bytes());
        let row = self.session_row(tenant, &name, Freshness::Seen).await?;
        Ok(len_of_shared(row))
    }

    /// Whether a member can be sent one more message now. `None`: it is not connected here.
    pub fn has_room(&self, tenant: TenantId, client: &ClientId) -> Option<bool> {
        let owners = &self.inner.owners;
        let (owner, progress) = owners.with(tenant, client.as_bytes(), |found| {
            (Arc::clone(&found.owner), found.progress.clone())
        })?;
        let Some(progress) = progress else {
            return Some(owner.room() > 0);
        };
        // A message is being committed, then in the queue, then in the outbox. Read in this order, it may count twice
        // for a moment, but it is never missed.
        let committing = progress.reservations.count();
        if self.is_remote(tenant) {
            // The messages in the queue are not known. But an owner with room fetches them, and then has less.
            return Some(owner.room() > committing);
        }
        let tenant = tenant.partition_of(client.as_bytes());
        let row = self.read(tenant, |rows| {
            query::session(rows, tenant, client.as_bytes())
        });
        let next = row.ok()?.map_or(0, |row| row.next);
        let in_queue = next.saturating_sub(progress.taken_below());
        let in_queue = usize::try_from(in_queue).unwrap_or(usize::MAX);
        Some(owner.room() > committing.saturating_add(in_queue))
    }

    /// Takes the room of one message from a member that is connected here, so that [`has_room`](Self::has_room) does not offer it
    /// again.
    pub fn reserve_room(&self, tenant: TenantId, client: &ClientId) -> Option<Reservation> {
        let reserve = |found: &Registered| Some(found.progress.as_ref()?.reservations.add());
        self.inner.owners.with(tenant, client.as_bytes(), reserve)?
    }

    /// Messages in a client's queue, sent or not, as far as this node knows. Without a replica, the number is
    /// [recent](tessera_store_base::RecentRows).
    pub fn queued(&self, tenant: TenantId, client: &ClientId) -> Result<u64, ReadError> {
        let row = self.recent_session_row(tenant, client.as_bytes(), QUEUED_AGE_MAX)?;
        Ok(row.map_or(0, |row| row.queue_messages()))
    }

    /// The bytes of those messages, as the limit `queue_bytes` counts them.
    pub async fn queued_bytes(
        &self,
        tenant: TenantId,
        client: &ClientId,
    ) -> Result<u64, ReadError> {
        let client = client.as_bytes();
        let row = self.session_row(tenant.partition_of(client), client, Freshness::Seen);
        Ok(row.await?.map_or(0, |row| row.queue_bytes))
    }

    /// The sequence number of the oldest message in a client's queue, or in that of its shared subscription. `None`: the
    /// queue is empty or gone.
    pub async fn queue_start(
        &self,
        tenant: TenantId,
        client: &ClientId,
        share: Option<&FilterSpec>,
    ) -> Result<Option<u64>, ReadError> {
        let shared = share.map(|filter| shared_queue_name(filter.to_string().as_bytes()));
        let client = client.as_bytes();
        let name = shared.as_deref().unwrap_or(client);
        // The order of a group depends on what a publisher has stored through its former node.
        let freshness = share.map_or(Freshness::Seen, |_| Freshness::Committed);
        let row = self.session_row(tenant.partition_of(client), name, freshness);
        Ok(row
            .await?
            .filter(|row| row.queue_messages() > 0)
            .map(|row| row.cursor))
    }

    /// From now on the member is notified when the shared queue has messages. Then it may
    /// [take](Self::take_shared) some.
    pub fn join_shared(
        &self,
        tenant: TenantId,
        filter: &FilterSpec,
        member: Arc<dyn Owner>,
    ) -> SharedMembership {
        let (members, share) = (&self.inner.shared_members, shared_queue_key(tenant, filter));
        members.join(share, member, |share| self.watch_shared_queue(share))
    }

    /// Whether messages may wait for a member that is connected here. It reads no more than one row.
    pub fn may_have_waiting(&self, tenant: TenantId, filter: &FilterSpec) -> bool {
        if tenant.is_spread() {
            return self
                .inner
                .shared_members
                .has_unchecked(&shared_queue_key(tenant, filter));
        }
        match self.shared_queue_len(tenant, filter) {
            Ok(waiting) => waiting.unwrap_or_default() > 0,
            // Only a query tells.
            Err(error) => error == ReadError::NoReplica,
        }
    }

    /// Takes half of the messages that wait for any member, but no more than `room`. The other half is for other members, who
    /// may have been notified too. `false`: none waits.
    pub async fn take_waiting(
        &self,
        session: &SessionRef,
        filter: &FilterSpec,
        room: usize,
        now_ms: u64,
    ) -> Result<bool, SessionError> {
        if session.tenant.is_spread() {
            return Box::pin(self.take_from_partitions(session, filter, room, now_ms)).await;
        }
        let Some(waiting @ 1..) = self.query_shared_queue_len(session.tenant, filter).await? else {
            return Ok(false);
        };
        self.take_shared(session, filter, half_of(waiting, room))
            .await?;
        Ok(true)
    }

    pub(super) fn take_command<'a>(
        &self,
        session: &'a SessionRef,
        filter: &'a [u8],
        messages_max: u16,
    ) -> Result<Command<'a>, SessionError> {
        Ok(Command::TakeShared(TakeShared {
            fence: self.fence(session)?,
            filter,
            messages_max,
        }))
    }

    /// Moves messages from the shared queue to the session's own queue, the oldest first; at most
    /// `messages_max`. The owner is told. Returns whether the shared queue has more: then other
    /// members are notified.
    pub async fn take_shared(
        &self,
        session: &SessionRef,
        filter: &FilterSpec,
        messages_max: u16,
    ) -> Result<bool, SessionError> {
        let text = filter.to_string();
        let command = self.take_command(session, text.as_bytes(), messages_max)?;
        let reply = self.command(session, command).await?;
        let is_more = reply == Reply::More;
        if is_more {
            let own = session.partition().partition();
            self.inner
                .shared_members
                .notify(&shared_queue_key(session.tenant, filter), own);
        } else {
            done(&reply)?;
        }
        Ok(is_more)
    }

    /// Makes a stored session for a transient one, so that it can join a shared subscription of
    /// stored sessions. The stored session ends with the connection. Use the returned value from
    /// now on.
    pub async fn store_session(&self, session: &SessionRef) -> Result<SessionRef, SessionError> {
        let (key, client) = (key_of(session), session.client.as_bytes());
        // If too many connections wait for this client, one of them will take the session over.
        let lock = self.inner.client_locks.lock(&key).await;
        let _lock = lock.map_err(|_contended| SessionError::Stale)?;
        let before = Ownership {
            incarnation: session.incarnation,
            epoch: session.epoch,
        };
        let owners = &self.inner.owners;
        let owner = owners.with(session.tenant, client, |found| {
            (found.ownership, found.principal)
        });
        let Some((_, principal)) = owner.filter(|(ownership, _)| *ownership == before) else {
            return Err(SessionError::Stale);
        };
        let mut abandoned = Abandoned {
            inbox: self,
            key: Some(key.clone()),
            will: Some(WillEnd::PublishedUnlessBack),
            has_lock: true,
        };
        let command = Command::StoreSession(StoreSession {
            client,
            principal,
            registration: session.registration.map(|registration| registration.0),
        });
        let reply = self.command(session, command).await?;
        let Reply::Attach {
            outcome: AttachOutcome::Owned {
                incarnation, epoch, ..
            },
            ..
        } = reply
        else {
            return Err(refusal(&reply));
        };
        let ownership = Ownership {
            incarnation: SessionIncarnation(incarnation),
            epoch: OwnerEpoch(epoch),
        };
        let progress = Arc::<OwnerProgress>::default();
        if !owners.set_stored(&key, before, ownership, Arc::clone(&progress)) {
            return Err(SessionError::Stale);
        }
        abandoned.key = None;
        self.check_taken_elsewhere(&key);
        Ok(SessionRef {
            incarnation: ownership.incarnation,
            epoch: ownership.epoch,
            kind: SessionKind::Persistent { expiry_seconds: 0 },
            progress: Some(progress),
            ..session.clone()
        })
    }
}

fn len_of_shared(row: Option<SessionRow>) -> Option<u64> {
    let row = row.filter(|row| row.presence != Presence::Ended);
    row.map(|row| row.queue_messages())
}

pub(super) fn half_of(waiting: u64, room: usize) -> u16 {
    u16::try_from(waiting.div_ceil(2).min(room as u64)).unwrap_or(u16::MAX)
}

pub(super) fn shared_queue_key(tenant: TenantId, filter: &FilterSpec) -> SessionKey {
    SessionKey::of_bytes(tenant, &shared_queue_name(filter.to_string().as_bytes()))
}
