//! Reads and drops queued messages, for those who manage clients.

use std::ops::{ControlFlow, Range};

use tessera_mqtt::ClientId;
use tessera_shard::{Freshness, Query, ReadError, RowError, Rows, StepBudget};
use tessera_store_base::SessionIncarnation;
use tessera_store_base::payloads::Excerpt;
use tessera_tenancy::TenantId;
use tessera_tenancy::stored::{LISTED_PAYLOAD_BYTES_MAX, REMOVED_MAX};

use super::Inbox;
use super::owner::refusal;
use crate::clients::{StoredClient, stored_client};
use crate::command::{Command, DropQueued, PausedOwner};
use crate::error::SessionError;
use crate::keys::Row;
use crate::query::{self, FetchBounds};
use crate::queue::Queued;
use crate::reply::Reply;
use crate::rows::{Presence, SessionRow};
use crate::session::SessionRef;

/// What one step reads of a queue.
const STEP: FetchBounds = FetchBounds {
    messages_max: 128,
    bytes_max: 256 * 1024,
};
/// Steps for one page. Large and expired messages can use them up before the page is full.
const STEPS_MAX: usize = 32;
/// The bytes of each payload that a page has.
const LISTED: Range<usize> = 0..LISTED_PAYLOAD_BYTES_MAX;

/// Some messages of a queue.
#[derive(Debug, Default)]
pub struct QueuePage {
    /// The oldest first. Each has an empty payload, and beside it the beginning of its own.
    pub messages: Vec<(Queued, Excerpt)>,
    /// The sequence number at which the next page begins. A page can be empty and still have it.
    pub next: Option<u64>,
}

/// The result of [`Inbox::drop_queued`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Dropped {
    /// How many messages were dropped.
    pub count: u64,
    /// How many the queue still has.
    pub remaining: u64,
    /// Some of these were to be dropped too.
    pub more: bool,
}

impl Inbox {
    /// Returns when this node's reads show everything that was committed for the tenant before the call.
    pub async fn catch_up_tenant(&self, tenant: TenantId) -> Result<(), ReadError> {
        self.inner.store.until_current(tenant).await
    }

    /// The same as [`Self::client`], with the incarnation that the routes of this session name.
    pub fn client_with_incarnation(
        &self,
        tenant: TenantId,
        client: &ClientId,
    ) -> Result<Option<(StoredClient, SessionIncarnation)>, ReadError> {
        self.read(tenant, |rows| {
            let row = query::session(rows, tenant, client.as_bytes())?;
            let incarnation = row.map(|row| SessionIncarnation(row.incarnation));
            Ok(stored_client(rows, tenant, client.as_bytes())?.zip(incarnation))
        })
    }

    /// At most `limit` messages of a client's queue, from the sequence number `from` on. Unlike [`Self::fetch`], it marks
    /// nothing as sent. It leaves out messages that have expired, and those at QoS 2 that the client has confirmed. It
    /// reads in steps, on another thread. `None`: the client has no stored session.
    pub async fn browse_queue(
        &self,
        tenant: TenantId,
        client: &ClientId,
        (from, limit): (u64, usize),
        now_ms: u64,
    ) -> Result<Option<QueuePage>, ReadError> {
        self.catch_up_tenant(tenant).await?;
        let mut walk = QueueWalk {
            tenant,
            client: client.clone(),
            incarnation: None,
            from,
            limit,
            now_ms,
            steps: 0,
            messages: Vec::new(),
        };
        let step = move |rows: &dyn Rows, _: &mut StepBudget| walk.step(rows);
        self.inner.store.walk(tenant, step).await
    }

    /// Drops the oldest messages of a client's queue, up to the sequence number `through`, but at most [`REMOVED_MAX`].
    /// `None`: the client has no stored session.
    ///
    /// A dropped QoS 2 message that the client may have still gets its PUBREL. The session's `owner` knows which those are,
    /// if it fetches nothing until this returns. Without it, all messages of a connected client count as sent.
    pub async fn drop_queued(
        &self,
        tenant: TenantId,
        client: &ClientId,
        through: Option<u64>,
        owner: Option<&SessionRef>,
    ) -> Result<Option<Dropped>, SessionError> {
        let client = client.as_bytes();
        let query = || Query::key(Row::Session { client }.key(tenant));
        let read = |rows: &dyn Rows| live_session(rows, tenant, client);
        let row = self
            .inner
            .store
            .query(tenant, Freshness::Committed, query, read);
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
        let mut dropped = 0;
        loop {
            let reply = self.propose(tenant, Command::DropQueued(request)).await?;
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
            if cursor >= request.below || count == 0 {
                return Ok(Some(Dropped {
                    count: dropped,
                    remaining: next - cursor,
                    more: cursor < wanted_below,
                }));
            }
        }
    }

    fn paused_owner(&self, session: &SessionRef, row: &SessionRow) -> Option<PausedOwner> {
        // Without a replica, a fetch may be under way.
        let progress = self.progress(session).ok().filter(|_| !self.is_remote())?;
        (session.incarnation.0 == row.incarnation).then(|| PausedOwner {
            epoch: session.epoch.0,
            sent_below: progress.sent_below(),
        })
    }
}

/// Reads one page of a queue.
struct QueueWalk {
    tenant: TenantId,
    client: ClientId,
    /// The session that the first step has found.
    incarnation: Option<u64>,
    from: u64,
    limit: usize,
    now_ms: u64,
    steps: usize,
    messages: Vec<(Queued, Excerpt)>,
}

impl QueueWalk {
    fn step(&mut self, rows: &dyn Rows) -> Result<ControlFlow<Option<QueuePage>>, RowError> {
        let (tenant, client) = (self.tenant, self.client.as_bytes());
        let Some(row) = live_session(rows, tenant, client)? else {
            return Ok(ControlFlow::Break(None));
        };
        if *self.incarnation.get_or_insert(row.incarnation) != row.incarnation {
            // What was read so far has ended with its session.
            return Ok(ControlFlow::Break(Some(QueuePage::default())));
        }
        let bounds = FetchBounds {
            messages_max: STEP
                .messages_max
                .min(self.limit.saturating_sub(self.messages.len())),
            ..STEP
        };
        let from = self.from.clamp(row.cursor, row.next);
        let fetched = query::fetch(rows, tenant, client, &row, from, bounds, self.now_ms)?;
        let count = fetched.messages.len();
        for (at, mut queued) in fetched.messages.into_iter().enumerate() {
            let inline = std::mem::take(&mut queued.message.payload);
            let large = fetched.to_load.filter(|_| at + 1 == count);
            let excerpt = Excerpt::read(rows, tenant, (&inline, large), &LISTED)?;
            let excerpt = excerpt.ok_or(RowError::undecodable("large payload"))?;
            // Otherwise the page would keep the message's whole block in memory.
            queued.message = queued.message.detached();
            self.messages.push((queued, excerpt));
        }
        (self.from, self.steps) = (fetched.next, self.steps + 1);
        let next = Some(fetched.next).filter(|next| *next < row.next);
        if next.is_some() && self.messages.len() < self.limit && self.steps < STEPS_MAX {
            return Ok(ControlFlow::Continue(()));
        }
        let messages = std::mem::take(&mut self.messages);
        Ok(ControlFlow::Break(Some(QueuePage { messages, next })))
    }
}

fn live_session(
    rows: &dyn Rows,
    tenant: TenantId,
    client: &[u8],
) -> Result<Option<SessionRow>, RowError> {
    let row = query::session(rows, tenant, client)?;
    Ok(row.filter(|row| row.presence != Presence::Ended))
}
