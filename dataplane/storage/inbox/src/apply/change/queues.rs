//! Adds messages to the batches of a queue, and removes batches.

use std::ops::Range;

use bytes::Bytes;
use tessera_shard::RowError;
use tessera_store_base::{OwnerEpoch, SessionIncarnation};

use super::{Change, Entry, Page, decoded};
use crate::apply::write_buffer::OpenBatch;
use crate::batch::{Batch, BatchBytes, Reference};
use crate::bounds::REMOVED_BYTES_MAX;
use crate::handoff::{Appended, QueueChange, QueueName};
use crate::keys::{Row, SessionPrefix, queue_from};
use crate::queue::QueueUse;
use crate::rows::SessionRow;
use crate::session::Ownership;

impl Change<'_> {
    /// Adds a message to a queue. If the last batch is from the same log entry, the message goes
    /// into it. With its `body`, it is handed off to the session's owner.
    pub(in crate::apply) fn append(
        &mut self,
        name: &[u8],
        row: &mut SessionRow,
        entry: Entry,
        reference: Reference<'_>,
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

    fn note_appended(
        &mut self,
        name: &[u8],
        row: &SessionRow,
        body: Bytes,
        reference: Reference<'_>,
    ) {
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
            name: QueueName::from(name),
            appended: Some(appended),
        });
    }

    /// Adds a reference to the queue's last batch, or to a new one if that is from another log
    /// entry, or full. Returns whether the batch did not refer to this block before.
    fn extend_last_batch(
        &mut self,
        name: &[u8],
        row: &SessionRow,
        entry: Entry,
        reference: Reference<'_>,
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

    /// The batches of a queue that hold these sequence numbers, as far as one step may read them.
    pub(in crate::apply) fn batches_with(
        &mut self,
        of: SessionPrefix<'_>,
        sequences: Range<u64>,
        batches_max: usize,
    ) -> Result<Page, RowError> {
        let span = queue_from(self.tenant(), of, sequences.start);
        // A key has the last number of its batch, so the last batch may have a key beyond the numbers.
        let last = sequences.end.saturating_sub(1);
        let last = Row::Queue { of, last }.key(self.tenant());
        let is_last = |key: &[u8]| *key >= *last;
        self.page_until(&span, batches_max, REMOVED_BYTES_MAX, is_last)
    }

    /// Removes a batch and its references to blocks.
    pub(in crate::apply) fn delete_batch(
        &mut self,
        key: &[u8],
        batch: &Batch,
    ) -> Result<(), RowError> {
        self.release_blocks(batch);
        self.delete_key(key)
    }

    /// Stores a batch again, with fewer bodies.
    pub(in crate::apply) fn replace_batch(
        &mut self,
        key: &[u8],
        before: &Batch,
        value: &[u8],
    ) -> Result<(), RowError> {
        self.exchange_blocks(before, &decoded(Batch::decode(value), "batch")?);
        self.rows().put(key, value)
    }

    /// Removes a batch of a queue if it has no other message than this one. Returns the length of the message.
    pub(in crate::apply) fn delete_single_message(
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
        let mut references = batch.references();
        let (Some(only), None) = (references.next(), references.next()) else {
            return Ok(None);
        };
        self.release_blocks(&batch);
        self.delete(row).map(|()| Some(only.len))
    }
}
