//! The rows that one command reads and writes. It also keeps the tenant's figures, and counts how
//! many batches refer to each block.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use bytes::Bytes;
use tessera_shard::{ApplyContext, RowError, RowsMut};
use tessera_store_base::payloads::{PayloadRef, PayloadRows};
use tessera_store_base::{OwnerEpoch, SessionIncarnation};
use tessera_tenancy::TenantId;

use super::Effects;
use super::tenant_rows::TenantRows;
use super::write_buffer::{OpenBatch, OpenBlock, WriteBuffer};
use crate::batch::{Batch, BatchBytes, Reference};
use crate::body::{large_payload_of, queued_len};
use crate::bounds::{BLOCK_BYTES_MAX, MOVED_MAX, REMOVED_BLOCKS_MAX};
use crate::command::Fence;
use crate::handoff::{Appended, QueueChange, QueueName};
use crate::keys::{BlockId, Row, SessionPrefix, Span};
use crate::partition::numbers_start;
use crate::queue::QueueUse;
use crate::rows::{
    Presence, SessionRow, SubscriptionRow, TenantRow, decode_refs, empty_block, encode_refs,
};
use crate::session::Ownership;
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
            ControlFlow::Continue(())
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
        if let Row::Due { due_ms, .. } = index_row {
            self.note_due(due_ms);
        }
        self.put(index_row, &[])
    }

    /// Stores a message body after the others of this log entry.
    pub(super) fn store_body(&mut self, body: &[u8]) -> Result<BodyLocation, RowError> {
        if let Some(payload) = large_payload_of(body) {
            return self.store_large_body(body, payload);
        }
        let mut block = self.block_for(body.len())?;
        let location = BodyLocation {
            block: block.id,
            offset: length(block.bytes.len())?,
            len: length(body.len())?,
        };
        block.bytes.extend_from_slice(body);
        self.figures.block_index = block.id.index;
        self.figures.block_chunk = block.id.chunk;
        self.buffer.block = Some(block);
        Ok(location)
    }

    /// The block refers to the payload for as long as it exists.
    fn store_large_body(
        &mut self,
        body: &[u8],
        payload: PayloadRef,
    ) -> Result<BodyLocation, RowError> {
        let block = BlockId::of_large_message(self.cx.index, self.cx.ordinal);
        self.put(Row::Block(block), body)?;
        self.payloads().add_reference(payload)?;
        Ok(BodyLocation {
            block,
            offset: 0,
            len: length(queued_len(body))?,
        })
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

    /// The block of this log entry that has room for a body. A larger one has a block of its own.
    fn block_for(&mut self, len: usize) -> Result<OpenBlock, RowError> {
        let index = self.cx.index;
        let mut chunk = 0;
        if self.figures.block_index == index {
            chunk = self.figures.block_chunk;
            if let Some(block) = self.last_block(BlockId { index, chunk })? {
                if block.bytes.len() + len <= BLOCK_BYTES_MAX {
                    return Ok(block);
                }
                self.buffer.block = Some(block);
                self.buffer.write_block(&mut self.rows)?;
                chunk += 1;
            }
        }
        Ok(OpenBlock {
            id: BlockId { index, chunk },
            bytes: empty_block(),
        })
    }

    /// The last block of this log entry, if it was not removed.
    fn last_block(&mut self, id: BlockId) -> Result<Option<OpenBlock>, RowError> {
        if let Some(open) = self.buffer.block.take() {
            return Ok(Some(open));
        }
        let stored = self.get(Row::Block(id))?.filter(|block| !block.is_empty());
        Ok(stored.map(|bytes| OpenBlock {
            id,
            bytes: bytes.into(),
        }))
    }

    /// Adds a message to a queue. If the last batch is from the same log entry, the message goes
    /// into it. With its `body`, it is handed off to the session's owner.
    pub(super) fn append(
        &mut self,
        name: &[u8],
        row: &mut SessionRow,
        entry: Entry,
        reference: &Reference,
        body: Option<Bytes>,
    ) -> Result<(), RowError> {
        if self.extend_last_batch(name, row, entry, reference)? {
            self.refer_to(entry, reference);
        }
        row.next += 1;
        row.queue_bytes += u64::from(reference.len);
        self.figures.queue_messages += 1;
        self.figures.queue_bytes += u64::from(reference.len);
        self.entry_has_bodies = true;
        match body {
            Some(body) => self.note_appended(name, row, body, reference),
            None => self.note_queue_change(name),
        }
        Ok(())
    }

    fn note_appended(&mut self, name: &[u8], row: &SessionRow, body: Bytes, reference: &Reference) {
        let appended = Appended {
            ownership: Ownership {
                incarnation: SessionIncarnation(row.incarnation),
                epoch: OwnerEpoch(row.epoch),
            },
            sequence: row.next - 1,
            body,
            delivery: reference.delivery.clone(),
            stored_at_ms: self.cx.time_ms,
            queue_use: QueueUse {
                messages: row.queue_messages(),
                bytes: row.queue_bytes,
                tenant_bytes: self.figures.queue_bytes,
            },
        };
        self.effects.queue_changes.push(QueueChange {
            name: QueueName::from_slice(name),
            appended: Some(appended),
        });
    }

    /// A batch refers to a block to which it did not refer before.
    fn refer_to(&mut self, entry: Entry, reference: &Reference) {
        let (index, chunk) = (entry.index, reference.chunk);
        *self.references.entry(BlockId { index, chunk }).or_default() += 1;
    }

    /// Adds a reference to the queue's last batch, or to a new one if that is from another log
    /// entry, or full. Returns whether the batch did not refer to this block before.
    fn extend_last_batch(
        &mut self,
        name: &[u8],
        row: &SessionRow,
        entry: Entry,
        reference: &Reference,
    ) -> Result<bool, RowError> {
        self.open_last_batch(name, row, entry)?;
        if let Some(open) = self.buffer.batch(name)
            && let Some(is_new_block) = open.batch.push(entry.index, reference)
        {
            open.last = row.next;
            return Ok(is_new_block);
        }
        self.buffer.write_batch(&mut self.rows, name)?;
        let batch = OpenBatch {
            batch: BatchBytes::new(entry.index, entry.at_ms, reference),
            last: row.next,
            stored_last: None,
            incarnation: row.keyed_by_incarnation.then_some(row.incarnation),
        };
        self.buffer.put_batch(name, batch);
        Ok(true)
    }

    /// Reads the queue's last batch, if the next message may go into it.
    fn open_last_batch(
        &mut self,
        name: &[u8],
        row: &SessionRow,
        entry: Entry,
    ) -> Result<(), RowError> {
        let is_first = entry.index == self.cx.index && !self.entry_has_bodies;
        if is_first || row.queue_messages() == 0 || self.buffer.batch(name).is_some() {
            return Ok(());
        }
        let (of, last) = (row.prefix(name), row.next - 1);
        let stored = self.get(Row::Queue { of, last })?;
        if let Some(batch) = stored.and_then(|value| BatchBytes::of_entry(value, entry.index)) {
            let open = OpenBatch {
                batch,
                last,
                stored_last: Some(last),
                incarnation: row.keyed_by_incarnation.then_some(row.incarnation),
            };
            self.buffer.put_batch(name, open);
        }
        Ok(())
    }

    /// Removes a batch and its references to blocks.
    pub(super) fn delete_batch(&mut self, key: &[u8], batch: &Batch) -> Result<(), RowError> {
        self.release_blocks(batch);
        self.delete_key(key)
    }

    /// Removes a batch of a queue if it has no other message than this one. Returns the length of the message.
    pub(super) fn delete_single_message(
        &mut self,
        of: SessionPrefix<'_>,
        sequence: u64,
    ) -> Result<Option<u32>, RowError> {
        self.buffer.write_batches(&mut self.rows)?;
        let row = Row::Queue { of, last: sequence };
        let Some(value) = self.get(row)? else {
            return Ok(None);
        };
        let batch = decoded(Batch::decode(&value), "batch")?;
        let [only] = &batch.references[..] else {
            return Ok(None);
        };
        self.release_blocks(&batch);
        self.delete(row).map(|()| Some(only.len))
    }

    fn release_blocks(&mut self, batch: &Batch) {
        for block in batch.blocks() {
            *self.references.entry(block).or_default() -= 1;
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
                name: QueueName::from_slice(name),
                appended: None,
            });
        }
    }

    /// A client's registration was written or removed.
    pub(super) fn note_registered(&mut self, client: &[u8]) {
        self.effects.registered.push(QueueName::from_slice(client));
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

    /// A will is due at this time.
    pub(super) fn note_will_due(&mut self, due_ms: u64) {
        let first = self.effects.will_due_ms.unwrap_or(due_ms);
        self.effects.will_due_ms = Some(due_ms.min(first));
    }

    fn delete_block(&mut self, block: BlockId) -> Result<(), RowError> {
        if block.is_of_large_message()
            && let Some(payload) = self
                .get(Row::Block(block))?
                .as_deref()
                .and_then(large_payload_of)
        {
            self.payloads().remove_reference(payload)?;
        }
        self.delete(Row::Block(block))
    }

    fn update_block_references(&mut self, block: BlockId, more: i64) -> Result<(), RowError> {
        let before = match self.get(Row::BlockRefs(block))? {
            None => 0,
            Some(value) => decoded(decode_refs(&value), "block references")?,
        };
        let after = u32::try_from(i64::from(before) + more)
            .map_err(|_| RowError::undecodable("block references"))?;
        if after == 0 {
            self.delete(Row::BlockRefs(block))?;
            return self.delete_block(block);
        }
        if after != before {
            self.put(Row::BlockRefs(block), &encode_refs(after))?;
        }
        Ok(())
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

fn length(len: usize) -> Result<u32, RowError> {
    u32::try_from(len).map_err(|_| RowError::TooLarge {
        bytes: len,
        limit_bytes: BLOCK_BYTES_MAX,
    })
}
