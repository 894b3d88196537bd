//! Measures queues, and reads and drops their messages, for others than their owners.

mod discard;
mod evict;

pub use discard::{Discarded, Unpromised};

use std::ops::Range;
use std::time::Duration;

use futures_util::future::try_join_all;
use tessera_mqtt::{ClientId, FilterSpec};
use tessera_shard::{Freshness, Query, ReadError, Rows};
use tessera_tenancy::TenantId;
use tessera_tenancy::queues::QueueName;
use tessera_tenancy::stored::REMOVED_MAX;

use super::Inbox;
use super::owner::refusal;
use crate::attached::SessionRef;
use crate::command::{Command, DropQueued, PausedOwner};
use crate::error::SessionError;
use crate::keys::{Row, shared_queue_name};
use crate::queue::QueueUse;
use crate::queue_search::{FoundQueues, QueueSearch, place_of, read_position};
use crate::queue_walk::{LISTED, QueuePage, QueueWalk, live_session};
use crate::reply::Reply;
use crate::rows::SessionRow;

/// Sessions and shared subscriptions that are examined for one page of queues.
const EXAMINED_MAX: usize = 5_000;
/// How old the length of another node's queue may be on a node without a replica.
const QUEUED_AGE_MAX: Duration = Duration::from_millis(100);

/// The result of [`Queues::drop_oldest`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Dropped {
    /// How many messages were dropped.
    pub count: u64,
    /// How many the queue still has.
    pub remaining: u64,
    /// Some of these were to be dropped too.
    pub more: bool,
}

/// The queues of sessions and shared subscriptions, seen from outside. See [`Inbox::queues`].
#[derive(Debug, Clone, Copy)]
pub struct Queues<'a> {
    pub(super) inbox: &'a Inbox,
}

impl Queues<'_> {
    /// Messages in a client's queue, sent or not, as far as this node knows. Without a replica, the number is
    /// [recent](tessera_store_base::RecentRows).
    pub fn len(self, tenant: TenantId, client: &ClientId) -> Result<u64, ReadError> {
        let row = self
            .inbox
            .recent_session_row(tenant, client.as_bytes(), QUEUED_AGE_MAX)?;
        Ok(row.map_or(0, |row| row.queue_messages()))
    }

    /// The bytes of those messages, as the limit `queue_bytes` counts them.
    pub async fn bytes(self, tenant: TenantId, client: &ClientId) -> Result<u64, ReadError> {
        let client = client.as_bytes();
        let row = self
            .inbox
            .session_row(tenant.partition_of(client), client, Freshness::Seen);
        Ok(row.await?.map_or(0, |row| row.queue_bytes))
    }

    /// What a client's queue holds. [`QueueUse::tenant_bytes`] is not set.
    pub async fn use_of_session(
        self,
        tenant: TenantId,
        client: &ClientId,
    ) -> Result<QueueUse, ReadError> {
        let client = client.as_bytes();
        self.use_in([tenant.partition_of(client)], client).await
    }

    /// The same for a shared subscription, in all partitions together.
    pub async fn use_of_share(
        self,
        tenant: TenantId,
        filter: &FilterSpec,
    ) -> Result<QueueUse, ReadError> {
        let name = shared_queue_name(filter.to_string().as_bytes());
        self.use_in(tenant.partitions(), &name).await
    }

    async fn use_in(
        self,
        partitions: impl IntoIterator<Item = TenantId>,
        name: &[u8],
    ) -> Result<QueueUse, ReadError> {
        let read = |partition| self.inbox.session_row(partition, name, Freshness::Seen);
        let mut sum = QueueUse::default();
        for row in try_join_all(partitions.into_iter().map(read))
            .await?
            .iter()
            .flatten()
        {
            sum.messages += row.queue_messages();
            sum.bytes += row.queue_bytes;
        }
        Ok(sum)
    }

    /// The sequence number of the oldest message in a client's queue, or in that of its shared subscription. `None`: the
    /// queue is empty or gone.
    pub async fn start(
        self,
        tenant: TenantId,
        client: &ClientId,
        share: Option<&FilterSpec>,
    ) -> Result<Option<u64>, ReadError> {
        let shared = share.map(|filter| shared_queue_name(filter.to_string().as_bytes()));
        let client = client.as_bytes();
        let name = shared.as_deref().unwrap_or(client);
        // The order of a group depends on what a publisher has stored through its former node.
        let freshness = share.map_or(Freshness::Seen, |_| Freshness::Committed);
        let row = self
            .inbox
            .session_row(tenant.partition_of(client), name, freshness);
        Ok(row
            .await?
            .filter(|row| row.queue_messages() > 0)
            .map(|row| row.cursor))
    }

    /// The sequence number of the next message that a session's queue gets. All messages that were queued before the call,
    /// through any node, have smaller ones.
    pub async fn end(self, session: &SessionRef) -> Result<u64, ReadError> {
        let (tenant, client) = (session.partition(), session.client.as_bytes());
        let row = self
            .inbox
            .session_row(tenant, client, Freshness::Committed)
            .await?;
        let row = row.filter(|row| row.incarnation == session.incarnation.0);
        Ok(row.map_or(0, |row| row.next))
    }

    /// At most `limit` messages of a client's queue, from the sequence number `from` on. Unlike [`Inbox::fetch`], it marks
    /// nothing as sent. It leaves out messages that have expired, and those at QoS 2 that the client has confirmed. It
    /// reads in steps, on another thread. `None`: the client has no stored session.
    pub async fn browse(
        self,
        tenant: TenantId,
        client: &ClientId,
        (from, limit): (u64, usize),
        now_ms: u64,
    ) -> Result<Option<QueuePage>, ReadError> {
        let partition = tenant.partition_of(client.as_bytes());
        let walk = QueueWalk::new(partition, client.as_bytes(), (from, limit), LISTED, now_ms);
        let store = &self.inbox.inner.store;
        store
            .read_in_steps(partition, Freshness::Committed, walk)
            .await
    }

    /// The same for any queue, with these bytes of each payload.
    pub async fn read(
        self,
        tenant: TenantId,
        queue: &QueueName,
        page: (u64, usize),
        payload: Range<usize>,
        now_ms: u64,
    ) -> Result<Option<QueuePage>, ReadError> {
        let Some((partition, name)) = place_of(tenant, queue) else {
            return Ok(None);
        };
        let walk = QueueWalk::new(partition, &name, page, payload, now_ms);
        let store = &self.inbox.inner.store;
        store
            .read_in_steps(partition, Freshness::Committed, walk)
            .await
    }

    /// At most `limit` queues that are not empty. `after` is the [`FoundQueues::next`] of the page before. It reads in steps,
    /// on another thread.
    pub async fn find(
        self,
        tenant: TenantId,
        after: Option<&str>,
        limit: usize,
    ) -> Result<FoundQueues, ReadError> {
        let (first, mut after) = after.and_then(read_position).unzip();
        let (mut all, mut left) = (FoundQueues::default(), (EXAMINED_MAX, limit));
        for partition in tenant.partitions().skip(first.unwrap_or(0)) {
            let search = QueueSearch::new(partition, after.take(), left);
            let store = &self.inbox.inner.store;
            let end = store.read_in_steps(partition, Freshness::Committed, search);
            let end = end.await?;
            all.queues.extend(end.found.queues);
            (all.next, left) = (end.found.next, end.left);
            if all.next.is_some() {
                break;
            }
        }
        Ok(all)
    }

    /// Drops the oldest messages of a client's queue, up to the sequence number `through`, but at most [`REMOVED_MAX`].
    /// `None`: the client has no stored session.
    ///
    /// A dropped QoS 2 message that the client may have still gets its PUBREL. The session's `owner` knows which those are,
    /// if it fetches nothing until this returns. Without it, all messages of a connected client count as sent.
    pub async fn drop_oldest(
        self,
        tenant: TenantId,
        client: &ClientId,
        through: Option<u64>,
        owner: Option<&SessionRef>,
    ) -> Result<Option<Dropped>, SessionError> {
        let client = client.as_bytes();
        let tenant = tenant.partition_of(client);
        let query = || Query::key(Row::Session { client }.key(tenant));
        let read = |rows: &dyn Rows| live_session(rows, tenant, client);
        let store = &self.inbox.inner.store;
        let row = store.query(tenant, Freshness::Committed, query, read);
        let Some(row) = row.await? else {
            return Ok(None);
        };
        let wanted_below =
            through.map_or(row.next, |through| row.next.min(through.saturating_add(1)));
        let request = DropQueued {
            client,
            incarnation: row.incarnation,
            below: wanted_below.min(row.cursor + REMOVED_MAX as u64),
            owner: owner.and_then(|session| self.paused_owner(session, &row)),
        };
        let (mut dropped, mut reached) = (0, row.cursor);
        loop {
            let reply = self
                .inbox
                .propose(tenant, Command::DropQueued(request))
                .await?;
            if reply == Reply::Stale {
                return Ok(None);
            }
            let Reply::Dropped {
                count,
                cursor,
                next,
            } = reply
            else {
                return Err(refusal(&reply));
            };
            dropped += u64::from(count);
            if cursor >= request.below || std::mem::replace(&mut reached, cursor) == cursor {
                return Ok(Some(Dropped {
                    count: dropped,
                    remaining: next - cursor,
                    more: cursor < wanted_below,
                }));
            }
        }
    }

    fn paused_owner(self, session: &SessionRef, row: &SessionRow) -> Option<PausedOwner> {
        // Without a replica, a fetch may be under way.
        let progress = session
            .progress()
            .ok()
            .filter(|_| !self.inbox.is_remote())?;
        (session.incarnation.0 == row.incarnation).then(|| PausedOwner {
            epoch: session.epoch.0,
            sent_below: progress.sent_below(),
        })
    }
}
