//! Rows that a command changes again and again: sessions, the last batches of their queues, their received QoS 2
//! identifiers, and the block that takes message bodies. Each is written once, when the command ends or before rows are scanned.
//! The identifiers need not be written before a scan, because their commands make none.

use std::collections::BTreeMap;

use tessera_shard::RowError;

use super::tenant_rows::TenantRows;
use crate::batch::BatchBytes;
use crate::handoff::QueueName;
use crate::keys::{BlockId, Row, SessionPrefix};
use crate::rows::{ReceivedRow, SessionRow};

/// The rows that the current command has changed and not written yet, so that each is written only once.
#[derive(Debug, Default)]
pub(super) struct WriteBuffer {
    /// By client identifier or name of a shared queue.
    sessions: BTreeMap<QueueName, SessionRow>,
    /// By the same names.
    batches: BTreeMap<QueueName, OpenBatch>,
    pub(super) block: Option<OpenBlock>,
    /// With its key.
    received: Option<(Vec<u8>, ReceivedRow)>,
}

/// The last batch of a queue.
#[derive(Debug)]
pub(super) struct OpenBatch {
    pub(super) batch: BatchBytes,
    /// Its last sequence number.
    pub(super) last: u64,
    /// The last sequence number in the key of its present row, if it has one.
    pub(super) stored_last: Option<u64>,
    /// The incarnation in the keys of the session's rows. `None`: they have its name.
    pub(super) incarnation: Option<u64>,
}

/// The block that takes the next message body.
#[derive(Debug)]
pub(super) struct OpenBlock {
    pub(super) id: BlockId,
    pub(super) bytes: Vec<u8>,
}

impl WriteBuffer {
    pub(super) fn session(&self, name: &[u8]) -> Option<&SessionRow> {
        self.sessions.get(name)
    }

    pub(super) fn put_session(&mut self, name: &[u8], row: &SessionRow) {
        match self.sessions.get_mut(name) {
            Some(there) => *there = *row,
            None => drop(self.sessions.insert(QueueName::from(name), *row)),
        }
    }

    pub(super) fn forget_session(&mut self, name: &[u8]) {
        self.sessions.remove(name);
    }

    pub(super) fn batch(&mut self, name: &[u8]) -> Option<&mut OpenBatch> {
        self.batches.get_mut(name)
    }

    pub(super) fn put_batch(&mut self, name: &[u8], batch: OpenBatch) {
        self.batches.insert(QueueName::from(name), batch);
    }

    /// Writes the batch of one queue.
    pub(super) fn write_batch(
        &mut self,
        rows: &mut TenantRows<'_>,
        name: &[u8],
    ) -> Result<(), RowError> {
        match self.batches.remove(name) {
            Some(batch) => batch.write(rows, name),
            None => Ok(()),
        }
    }

    /// Writes all batches.
    pub(super) fn write_batches(&mut self, rows: &mut TenantRows<'_>) -> Result<(), RowError> {
        for (name, batch) in std::mem::take(&mut self.batches) {
            batch.write(rows, &name)?;
        }
        Ok(())
    }

    pub(super) fn write_block(&mut self, rows: &mut TenantRows<'_>) -> Result<(), RowError> {
        match self.block.take() {
            Some(OpenBlock { id, bytes }) => rows.put(Row::Block(id), &bytes),
            None => Ok(()),
        }
    }

    pub(super) fn received(&self, key: &[u8]) -> Option<&ReceivedRow> {
        let (buffered, row) = self.received.as_ref()?;
        (buffered == key).then_some(row)
    }

    /// Writes the received identifiers of another session first.
    pub(super) fn put_received(
        &mut self,
        rows: &mut TenantRows<'_>,
        key: Vec<u8>,
        row: ReceivedRow,
    ) -> Result<(), RowError> {
        if self.received(&key).is_none() {
            self.write_received(rows)?;
        }
        self.received = Some((key, row));
        Ok(())
    }

    fn write_received(&mut self, rows: &mut TenantRows<'_>) -> Result<(), RowError> {
        match self.received.take() {
            Some((key, row)) if row.0.is_empty() => rows.by_key.delete(&key).map(|_existed| ()),
            Some((key, row)) => rows.by_key.put(&key, &row.encode()),
            None => Ok(()),
        }
    }

    /// Writes everything.
    pub(super) fn write(&mut self, rows: &mut TenantRows<'_>) -> Result<(), RowError> {
        self.write_received(rows)?;
        self.write_block(rows)?;
        self.write_batches(rows)?;
        for (client, row) in std::mem::take(&mut self.sessions) {
            let client = &client[..];
            rows.put(Row::Session { client }, &row.encode())?;
        }
        Ok(())
    }
}

impl OpenBatch {
    fn write(self, rows: &mut TenantRows<'_>, name: &[u8]) -> Result<(), RowError> {
        let of = match self.incarnation {
            Some(incarnation) => SessionPrefix::Incarnation(incarnation),
            None => SessionPrefix::Client(name),
        };
        let row = |last| Row::Queue { of, last };
        if let Some(stored_last) = self.stored_last.filter(|stored| *stored != self.last) {
            rows.delete(row(stored_last))?;
        }
        rows.put(row(self.last), self.batch.as_bytes())
    }
}
