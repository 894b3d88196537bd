//! Shared subscriptions of stored sessions. `apply/share.rs` explains them.

mod transfer;

use std::sync::Arc;

use futures_util::future::join_all;
use tessera_mqtt::{ClientId, FilterSpec};
use tessera_shard::{Freshness, ReadError};
use tessera_store_base::{OwnerEpoch, SessionIncarnation};
use tessera_tenancy::TenantId;
use tokio::task::JoinSet;

use self::transfer::Transfers;
use super::abandoned::Abandoned;
use super::owner::{done, refusal};
use super::{Inbox, key_of};
use crate::attached::SessionRef;
use crate::command::{Command, StoreSession, TakeShared};
use crate::error::SessionError;
use crate::keys::shared_queue_name;
use crate::notice::shared_queue_subject;
use crate::owners::{Registered, SessionKey};
use crate::progress::OwnerProgress;
use crate::query;
use crate::reply::{AttachOutcome, Reply};
use crate::reservation::Reservation;
use crate::rows::{Presence, SessionRow};
use crate::session::{Owner, Ownership, SessionKind, WillEnd};
use crate::shared_members::{QueueWatch, SharedMembership};

/// The shared subscriptions of stored sessions. See [`Inbox::shares`].
#[derive(Debug, Clone, Copy)]
pub struct Shares<'a> {
    pub(super) inbox: &'a Inbox,
}

impl Shares<'_> {
    /// How many messages are in the queue of a shared subscription, as far as this node has applied
    /// the log. `None`: no stored session has this subscription. Not for spread tenants.
    pub fn queue_len(
        self,
        tenant: TenantId,
        filter: &FilterSpec,
    ) -> Result<Option<u64>, ReadError> {
        let name = shared_queue_name(filter.to_string().as_bytes());
        let row = self
            .inbox
            .read(tenant, |rows| query::session(rows, tenant, &name))?;
        Ok(len_of_shared(row))
    }

    /// The same, also on a node without a replica.
    pub async fn query_queue_len(
        self,
        tenant: TenantId,
        filter: &FilterSpec,
    ) -> Result<Option<u64>, ReadError> {
        let name = shared_queue_name(filter.to_string().as_bytes());
        let row = self.inbox.session_row(tenant, &name, Freshness::Seen);
        Ok(len_of_shared(row.await?))
    }

    /// Whether a member can be sent one more message now. `None`: it is not connected here.
    pub fn has_room(self, tenant: TenantId, client: &ClientId) -> Option<bool> {
        let owners = &self.inbox.inner.owners;
        let (owner, progress) = owners.with(tenant, client.as_bytes(), |found| {
            (Arc::clone(&found.owner), found.progress.clone())
        })?;
        let Some(progress) = progress else {
            return Some(owner.room() > 0);
        };
        // A message is being committed, then in the queue, then in the outbox. Read in this order, it may count twice
        // for a moment, but it is never missed.
        let committing = progress.reservations.count();
        if self.inbox.is_remote() {
            // The messages in the queue are not known. But an owner with room fetches them, and then has less.
            return Some(owner.room() > committing);
        }
        let tenant = tenant.partition_of(client.as_bytes());
        let row = self.inbox.read(tenant, |rows| {
            query::session(rows, tenant, client.as_bytes())
        });
        let next = row.ok()?.map_or(0, |row| row.next);
        let in_queue = next.saturating_sub(progress.taken_below());
        let in_queue = usize::try_from(in_queue).unwrap_or(usize::MAX);
        Some(owner.room() > committing.saturating_add(in_queue))
    }

    /// Takes the room of one message from a member that is connected here, so that [`has_room`](Self::has_room) does not offer it
    /// again.
    pub fn reserve_room(self, tenant: TenantId, client: &ClientId) -> Option<Reservation> {
        let reserve = |found: &Registered| Some(found.progress.as_ref()?.reservations.add());
        let owners = &self.inbox.inner.owners;
        owners.with(tenant, client.as_bytes(), reserve)?
    }

    /// From now on the member is notified when the shared queue has messages. Then it may
    /// [take](Self::take) some.
    pub fn join(
        self,
        tenant: TenantId,
        filter: &FilterSpec,
        member: Arc<dyn Owner>,
    ) -> SharedMembership {
        let members = &self.inbox.inner.shared_members;
        let share = shared_queue_key(tenant, filter);
        members.join(share, member, |share| self.watch_queue(share))
    }

    /// Asks for the notices of a shared queue, unless a replica wakes its members. A message may be stored without a notice
    /// until that is in force, so the members are notified then.
    fn watch_queue(self, share: &SessionKey) -> Option<QueueWatch> {
        let (tenant, share) = (share.tenant(), share.clone());
        if !self.inbox.is_remote() {
            return None;
        }
        let store = self.inbox.inner.store.clone();
        let members = Arc::clone(&self.inbox.inner.shared_members);
        let mut task = JoinSet::new();
        task.spawn(async move {
            let interest = store.declare_interest(shared_queue_subject(tenant, share.client()));
            join_all(tenant.partitions().map(async |id| {
                store.until_in_force(id, &interest).await;
                members.notify(&share, id.partition());
            }))
            .await;
            interest
        });
        Some(task)
    }

    /// Whether messages may wait for a member that is connected here. It reads no more than one row.
    pub fn may_have_waiting(self, tenant: TenantId, filter: &FilterSpec) -> bool {
        let shared_members = &self.inbox.inner.shared_members;
        if tenant.is_spread() {
            return shared_members.has_unchecked(&shared_queue_key(tenant, filter));
        }
        match self.queue_len(tenant, filter) {
            Ok(waiting) => waiting.unwrap_or_default() > 0,
            // Only a query tells.
            Err(error) => error == ReadError::NoReplica,
        }
    }

    /// Takes half of the messages that wait for any member, but no more than `room`. The other half is for other members, who
    /// may have been notified too. `false`: none waits.
    pub async fn take_waiting(
        self,
        session: &SessionRef,
        filter: &FilterSpec,
        room: usize,
        now_ms: u64,
    ) -> Result<bool, SessionError> {
        if session.tenant.is_spread() {
            let transfers = Transfers { inbox: self.inbox };
            return Box::pin(transfers.take_from_partitions(session, filter, room, now_ms)).await;
        }
        let Some(waiting @ 1..) = self.query_queue_len(session.tenant, filter).await? else {
            return Ok(false);
        };
        self.take(session, filter, half_of(waiting, room)).await?;
        Ok(true)
    }

    fn take_command<'a>(
        self,
        session: &'a SessionRef,
        filter: &'a [u8],
        messages_max: u16,
    ) -> Result<Command<'a>, SessionError> {
        Ok(Command::TakeShared(TakeShared {
            fence: self.inbox.fence(session)?,
            filter,
            messages_max,
        }))
    }

    /// Moves messages from the shared queue to the session's own queue, the oldest first; at most
    /// `messages_max`. The owner is told. Returns whether the shared queue has more: then other
    /// members are notified.
    pub async fn take(
        self,
        session: &SessionRef,
        filter: &FilterSpec,
        messages_max: u16,
    ) -> Result<bool, SessionError> {
        let text = filter.to_string();
        let command = self.take_command(session, text.as_bytes(), messages_max)?;
        let reply = self.inbox.command(session, command).await?;
        let is_more = reply == Reply::More;
        let shared_members = &self.inbox.inner.shared_members;
        if is_more {
            let own = session.partition().partition();
            shared_members.notify(&shared_queue_key(session.tenant, filter), own);
        } else {
            done(&reply)?;
        }
        Ok(is_more)
    }

    /// Makes a stored session for a transient one, so that it can join a shared subscription of
    /// stored sessions. The stored session ends with the connection. Use the returned value from
    /// now on.
    pub async fn store_session(self, session: &SessionRef) -> Result<SessionRef, SessionError> {
        let (key, client) = (key_of(session), session.client.as_bytes());
        // If too many connections wait for this client, one of them will take the session over.
        let lock = self.inbox.inner.client_locks.lock(&key).await;
        let _lock = lock.map_err(|_contended| SessionError::Stale)?;
        let before = Ownership {
            incarnation: session.incarnation,
            epoch: session.epoch,
        };
        let owners = &self.inbox.inner.owners;
        let owner = owners.with(session.tenant, client, |found| {
            (found.ownership, found.principal)
        });
        let Some((_, principal)) = owner.filter(|(ownership, _)| *ownership == before) else {
            return Err(SessionError::Stale);
        };
        let mut abandoned = Abandoned {
            inbox: self.inbox,
            key: Some(key.clone()),
            will: Some(WillEnd::PublishedUnlessBack),
            has_lock: true,
        };
        let command = Command::StoreSession(StoreSession {
            client,
            principal,
            registration: session.registration.map(|registration| registration.0),
        });
        let reply = self.inbox.command(session, command).await?;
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
        self.inbox.check_taken_elsewhere(&key);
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

fn half_of(waiting: u64, room: usize) -> u16 {
    u16::try_from(waiting.div_ceil(2).min(room as u64)).unwrap_or(u16::MAX)
}

fn shared_queue_key(tenant: TenantId, filter: &FilterSpec) -> SessionKey {
    SessionKey::of_bytes(tenant, &shared_queue_name(filter.to_string().as_bytes()))
}
