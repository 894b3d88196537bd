//! The rows that one command reads and writes. It also keeps the tenant's figures. `blocks` has the bodies of messages, and
//! `queues` the batches that refer to them.

mod blocks;
mod queues;

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use bytes::Bytes;
use tessera_shard::{ApplyContext, RowError, RowsMut};
use tessera_store_base::payloads::PayloadRows;
use tessera_tenancy::TenantId;

use super::Effects;
use super::tenant_rows::TenantRows;
use super::write_buffer::WriteBuffer;
use crate::bounds::{MOVED_MAX, REMOVED_BLOCKS_MAX};
use crate::command::Fence;
use crate::handoff::{QueueChange, QueueName};
use crate::incidents::QueueIncident;
use crate::keys::{BlockId, Row, SessionPrefix, Span};
use crate::partition::numbers_start;
use crate::rows::{Presence, ReceivedRow, SessionRow, SubscriptionRow, TenantRow};
use crate::tenant_bounds::TenantBounds;

/// The changes of one command. [`finish`](Self::finish) writes what was collected.
pub(super) struct Change<'a> {
    cx: &'a ApplyContext,
    rows: TenantRows<'a>,
    pub(super) figures: TenantRow,
    figures_before: TenantRow,
    pub(super) bounds: TenantBounds,
    /// For each block, how many more (or fewer) batches refer to it.
    references: BTreeMap<BlockId, i64>,
    /// How many messages were moved from one queue to another.
    moved: usize,
    /// Whether an earlier command of the same log entry stored a message of this tenant.
    entry_has_bodies: bool,
    buffer: WriteBuffer,
    effects: Effects,
}

/// Where a message body is.
#[derive(Debug, Clone, Copy)]
pub(super) struct BodyLocation {
    pub(super) block: BlockId,
    pub(super) offset: u32,
    pub(super) len: u32,
}

/// The log entry that a message came with, and its time.
#[derive(Debug, Clone, Copy)]
pub(super) struct Entry {
    pub(super) index: u64,
    pub(super) at_ms: u64,
}

/// The first rows of a scan, and whether there are more.
#[derive(Debug, Default)]
pub(super) struct Page {
    pub(super) rows: Vec<(Vec<u8>, Vec<u8>)>,
    pub(super) more: bool,
}

impl<'a> Change<'a> {
    pub(super) fn begin(
        cx: &'a ApplyContext,
        rows: &'a mut dyn RowsMut,
        tenant: TenantId,
    ) -> Result<Self, RowError> {
        let rows = TenantRows::new(rows, tenant);
        let figures = match rows.get(Row::Tenant)? {
            None => TenantRow::default(),
            Some(value) => decoded(TenantRow::decode(&value), "tenant")?,
        };
        Ok(Self {
            cx,
            rows,
            figures: TenantRow {
                last_incarnation: figures.last_incarnation.max(numbers_start(tenant)),
                ..figures
            },
            figures_before: figures,
            bounds: TenantBounds::default(),
            references: BTreeMap::new(),
            moved: 0,
            entry_has_bodies: figures.block_index == cx.index,
            buffer: WriteBuffer::default(),
            effects: Effects::default(),
        })
    }

    /// Writes what is not written yet, removes blocks without references, and returns the other
    /// effects.
    pub(super) fn finish(mut self) -> Result<Effects, RowError> {
        self.buffer.write(&mut self.rows)?;
        for (block, more) in std::mem::take(&mut self.references) {
            self.update_block_references(block, more)?;
        }
        if self.figures != self.figures_before {
            self.put(Row::Tenant, &self.figures.encode())?;
        }
        Ok(self.effects)
    }

    /// The group's time in Unix milliseconds.
    pub(super) fn now_ms(&self) -> u64 {
        self.cx.time_ms
    }

    /// The time by which the tenant's sessions expire.
    pub(super) fn expiry_now_ms(&self) -> u64 {
        self.figures.expiry_clock.time_at(self.cx.time_ms)
    }

    /// The log entry of this command.
    pub(super) fn entry(&self) -> Entry {
        Entry {
            index: self.cx.index,
            at_ms: self.cx.time_ms,
        }
    }

    pub(super) fn tenant(&self) -> TenantId {
        self.rows.tenant
    }

    /// For rows that are never buffered.
    pub(super) fn rows(&mut self) -> &mut dyn RowsMut {
        self.rows.by_key
    }

    pub(super) fn get(&self, row: Row<'_>) -> Result<Option<Bytes>, RowError> {
        self.rows.get(row)
    }

    pub(super) fn put(&mut self, row: Row<'_>, value: &[u8]) -> Result<(), RowError> {
        self.rows.put(row, value)
    }

    pub(super) fn delete(&mut self, row: Row<'_>) -> Result<(), RowError> {
        self.rows.delete(row)
    }

    pub(super) fn delete_key(&mut self, key: &[u8]) -> Result<(), RowError> {
        self.rows.by_key.delete(key).map(|_existed| ())
    }

    /// The first rows of a span: at most `rows_max`, and about `bytes_max` bytes. For rows that
    /// belong to a session.
    pub(super) fn page(
        &mut self,
        span: &Span,
        rows_max: usize,
        bytes_max: usize,
    ) -> Result<Page, RowError> {
        self.page_until(span, rows_max, bytes_max, |_| false)
    }

    /// The same for a span that ends with the first key for which `is_last` holds.
    fn page_until(
        &mut self,
        span: &Span,
        rows_max: usize,
        bytes_max: usize,
        is_last: impl Fn(&[u8]) -> bool,
    ) -> Result<Page, RowError> {
        self.buffer.write_batches(&mut self.rows)?;
        let mut page = Page::default();
        let mut bytes = 0;
        self.rows.by_key.scan(&span.0, &span.1, &mut |key, value| {
            if page.rows.len() >= rows_max || bytes >= bytes_max {
                page.more = true;
                return ControlFlow::Break(());
            }
            bytes += key.len() + value.len();
            page.rows.push((key.to_vec(), value.to_vec()));
            match is_last(key) {
                true => ControlFlow::Break(()),
                false => ControlFlow::Continue(()),
            }
        })?;
        Ok(page)
    }

    pub(super) fn session(&self, client: &[u8]) -> Result<Option<SessionRow>, RowError> {
        if let Some(row) = self.buffer.session(client) {
            return Ok(Some(*row));
        }
        match self.get(Row::Session { client })? {
            None => Ok(None),
            Some(value) => decoded(SessionRow::decode(&value), "session").map(Some),
        }
    }

    /// The QoS 2 identifiers that a session has received from its client.
    pub(super) fn received(&self, of: SessionPrefix<'_>) -> Result<ReceivedRow, RowError> {
        let key = Row::Received { of }.key(self.tenant());
        if let Some(row) = self.buffer.received(&key) {
            return Ok(row.clone());
        }
        match self.rows.by_key.get(&key)? {
            None => Ok(ReceivedRow::default()),
            Some(value) => decoded(ReceivedRow::decode(&value), "received identifiers"),
        }
    }

    pub(super) fn put_received(
        &mut self,
        of: SessionPrefix<'_>,
        row: ReceivedRow,
    ) -> Result<(), RowError> {
        let key = Row::Received { of }.key(self.tenant());
        self.buffer.put_received(&mut self.rows, key, row)
    }

    pub(super) fn subscription(
        &self,
        of: SessionPrefix<'_>,
        filter: &[u8],
    ) -> Result<Option<SubscriptionRow>, RowError> {
        match self.get(Row::Subscription { of, filter })? {
            None => Ok(None),
            Some(value) => decoded(SubscriptionRow::decode(&value), "subscription").map(Some),
        }
    }

    /// The session, if the fence is from its owner.
    pub(super) fn owned(&self, fence: Fence<'_>) -> Result<Option<SessionRow>, RowError> {
        let session = self.session(fence.client)?;
        Ok(session.filter(|row| {
            row.incarnation == fence.incarnation
                && row.epoch == fence.epoch
                && row.presence == Presence::Online
        }))
    }

    pub(super) fn put_session(&mut self, client: &[u8], row: &SessionRow) {
        self.buffer.put_session(client, row);
    }

    pub(super) fn delete_session(&mut self, client: &[u8]) -> Result<(), RowError> {
        self.buffer.forget_session(client);
        // Another session with the same name may begin in this command.
        self.buffer.write_batch(&mut self.rows, client)?;
        self.delete(Row::Session { client })
    }

    /// Changes whether a session is online, together with the index row by which background work
    /// finds it.
    pub(super) fn set_presence(
        &mut self,
        client: &[u8],
        row: &mut SessionRow,
        presence: Presence,
    ) -> Result<(), RowError> {
        if row.presence == presence {
            return Ok(());
        }
        if let Some(index_row) = index_row_of(client, row.presence) {
            self.delete(index_row)?;
        }
        row.presence = presence;
        let Some(index_row) = index_row_of(client, presence) else {
            return Ok(());
        };
        if let Row::Due { due_ms, .. } = index_row
            && let Some(due_ms) = self.figures.expiry_clock.reaches(due_ms)
        {
            self.note_due(due_ms);
        }
        self.put(index_row, &[])
    }

    /// The tenant's large payloads.
    pub(super) fn payloads(&mut self) -> PayloadRows<'_> {
        PayloadRows {
            rows: self.rows.by_key,
            tenant: self.rows.tenant,
            now_ms: self.cx.time_ms,
            due_ms: &mut self.effects.due_ms,
        }
    }

    /// Whether this step has touched so many blocks, or moved so many messages, that it should end.
    pub(super) fn is_step_full(&self) -> bool {
        self.references.len() >= REMOVED_BLOCKS_MAX || self.moved >= MOVED_MAX
    }

    /// A message was moved from one queue to another.
    pub(super) fn note_moved(&mut self) {
        self.moved += 1;
    }

    /// A message of `len` bytes has left a queue.
    pub(super) fn count_out(&mut self, len: u32) {
        self.figures.queue_messages = self.figures.queue_messages.saturating_sub(1);
        self.figures.queue_bytes = self.figures.queue_bytes.saturating_sub(u64::from(len));
    }

    /// The owner of a queue must read its rows again.
    pub(super) fn note_queue_change(&mut self, name: &[u8]) {
        let changes = &mut self.effects.queue_changes;
        let is_noted = |last: &QueueChange| last.appended.is_none() && *last.name == *name;
        if !changes.last().is_some_and(is_noted) {
            changes.push(QueueChange {
                name: QueueName::from(name),
                appended: None,
            });
        }
    }

    /// The tenant is to learn what has happened to a queue. An amount of 0 is left out.
    pub(super) fn report(&mut self, queue: &[u8], incident: QueueIncident, amount: u64) {
        if amount > 0 {
            self.effects
                .incidents
                .push((QueueName::from(queue), incident, amount));
        }
    }

    /// A client's registration was written or removed.
    pub(super) fn note_registered(&mut self, client: &[u8]) {
        self.effects.registered.push(QueueName::from(client));
    }

    /// A session ends, or continues a step, at this time.
    pub(super) fn note_due(&mut self, due_ms: u64) {
        let first = self.effects.due_ms.unwrap_or(due_ms);
        self.effects.due_ms = Some(due_ms.min(first));
    }

    /// A session has ended and still has rows.
    pub(super) fn note_ended(&mut self) {
        self.effects.has_ended = true;
    }

    /// The event log, or the cursor of one of its readers, has changed.
    pub(super) fn note_log_changed(&mut self) {
        self.effects.has_changed_log = true;
    }

    /// A client with a will has returned whose connection the server had ended.
    pub(super) const fn note_returned(&mut self) {
        self.effects.has_returned = true;
    }

    /// A will is due at this time.
    pub(super) fn note_will_due(&mut self, due_ms: u64) {
        let first = self.effects.will_due_ms.unwrap_or(due_ms);
        self.effects.will_due_ms = Some(due_ms.min(first));
    }
}

/// The value, or an error that the row is damaged.
pub(super) fn decoded<T>(value: Option<T>, what: &'static str) -> Result<T, RowError> {
    value.ok_or_else(|| RowError::undecodable(what))
}

/// The index row by which background work finds a session.
pub(super) fn index_row_of(client: &[u8], presence: Presence) -> Option<Row<'_>> {
    match presence {
        Presence::Online => Some(Row::Online { client }),
        Presence::Offline {
            due_ms: Some(due_ms),
        } => Some(Row::Due { due_ms, client }),
        Presence::Offline { due_ms: None } => None,
        Presence::Ended => Some(Row::Due { due_ms: 0, client }),
    }
}
