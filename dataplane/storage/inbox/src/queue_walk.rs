//! Reads a page of a queue for those who manage clients.

use std::ops::{ControlFlow, Range};

use tessera_shard::{RowError, Rows};
use tessera_store_base::payloads::Excerpt;
use tessera_tenancy::TenantId;
use tessera_tenancy::stored::{LISTED_PAYLOAD_BYTES_MAX, PAGE_BYTES_MAX};

use crate::query::{self, FetchBounds};
use crate::queue::Queued;
use crate::rows::{Presence, SessionRow};

/// What one step reads of a queue.
const STEP: FetchBounds = FetchBounds {
    messages_max: 128,
    bytes_max: 256 * 1024,
};
/// Steps for one page. Large and expired messages can use them up before the page is full.
const STEPS_MAX: usize = 32;
/// The bytes of each payload that a list has.
pub(crate) const LISTED: Range<usize> = 0..LISTED_PAYLOAD_BYTES_MAX;

/// Some messages of a queue.
#[derive(Debug, Default)]
pub struct QueuePage {
    /// The oldest first. Each has an empty payload, and beside it the wanted bytes of its own.
    pub messages: Vec<(Queued, Excerpt)>,
    /// The sequence number at which the next page begins. A page can be empty and still have it.
    pub next: Option<u64>,
}

/// Reads one page of a queue.
pub(crate) struct QueueWalk {
    tenant: TenantId,
    client: Vec<u8>,
    /// The session that the first step has found.
    incarnation: Option<u64>,
    from: u64,
    limit: usize,
    /// The bytes of each payload that are wanted.
    pub(crate) payload: Range<usize>,
    now_ms: u64,
    steps: usize,
    payload_bytes: usize,
    messages: Vec<(Queued, Excerpt)>,
}

impl QueueWalk {
    pub(crate) fn new(
        tenant: TenantId,
        client: &[u8],
        (from, limit): (u64, usize),
        payload: Range<usize>,
        now_ms: u64,
    ) -> Self {
        Self {
            tenant,
            client: client.to_vec(),
            incarnation: None,
            from,
            limit,
            payload,
            now_ms,
            steps: 0,
            payload_bytes: 0,
            messages: Vec::new(),
        }
    }

    /// The arguments of a walk whose first step reads the same rows as the next step of this one.
    pub(crate) fn rest(&self) -> (&[u8], (u64, usize), u64) {
        (
            &self.client,
            (self.from, self.limit.saturating_sub(self.messages.len())),
            self.now_ms,
        )
    }

    pub(crate) fn step(
        &mut self,
        rows: &dyn Rows,
    ) -> Result<ControlFlow<Option<QueuePage>>, RowError> {
        let (tenant, client) = (self.tenant, &self.client[..]);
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
            let excerpt = Excerpt::read(rows, tenant, (&inline, large), &self.payload)?;
            let excerpt = excerpt.ok_or(RowError::undecodable("large payload"))?;
            // Otherwise the page would keep the message's whole block in memory.
            queued.message = queued.message.detached();
            self.payload_bytes += excerpt.bytes.len();
            self.messages.push((queued, excerpt));
        }
        (self.from, self.steps) = (fetched.next, self.steps + 1);
        let next = Some(fetched.next).filter(|next| *next < row.next);
        let has_room = self.messages.len() < self.limit && self.payload_bytes < PAGE_BYTES_MAX;
        if next.is_some() && has_room && self.steps < STEPS_MAX {
            return Ok(ControlFlow::Continue(()));
        }
        let messages = std::mem::take(&mut self.messages);
        Ok(ControlFlow::Break(Some(QueuePage { messages, next })))
    }
}

pub(crate) fn live_session(
    rows: &dyn Rows,
    tenant: TenantId,
    client: &[u8],
) -> Result<Option<SessionRow>, RowError> {
    let row = query::session(rows, tenant, client)?;
    Ok(row.filter(|row| row.presence != Presence::Ended))
}
