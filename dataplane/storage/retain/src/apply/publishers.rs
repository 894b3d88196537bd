//! Applies a publish that may come again only once, and decides how long its publisher is remembered.

use tessera_shard::RowError;
use tessera_store_base::{Reader, Writer};

use super::Change;
use crate::command::Reply;
use crate::keys::Row;
use crate::message::PutOutcome;
use crate::publisher::{BRIEFLY_KEPT_MS, KEPT_MS, Origin, PublisherRow};

/// The value of a counted publisher's due row. That of the others is empty.
const COUNTED: &[u8] = &[1];

impl Change<'_> {
    /// Applies a publish, unless it was applied before: the topic may have a newer message now. A
    /// refused publish is not recorded.
    pub(super) fn once(
        &mut self,
        origin: Option<Origin<'_>>,
        act: impl FnOnce(&mut Self) -> Result<Reply, RowError>,
    ) -> Result<Reply, RowError> {
        let Some(origin) = origin else {
            return act(self);
        };
        let publisher = origin.publisher;
        let key = Row::Publisher { publisher }.key(self.tenant);
        let mut row = match self.rows.get(&key)? {
            None => PublisherRow::default(),
            Some(value) => {
                PublisherRow::decode(&value).ok_or(RowError::undecodable("publisher"))?
            }
        };
        if row.knows(origin.number) {
            return Ok(Reply::Put(PutOutcome::Known));
        }
        let reply = act(self)?;
        if matches!(reply, Reply::Malformed | Reply::Put(PutOutcome::Full)) {
            return Ok(reply);
        }
        row.note(&origin);
        if row.later_due_ms(self.now_ms, KEPT_MS).is_some() {
            self.keep_longer(&origin, &mut row)?;
        }
        self.rows.put(&key, &row.encode())?;
        Ok(reply)
    }

    /// Keeps a publisher for days if it is or can be counted, and otherwise for minutes.
    fn keep_longer(&mut self, origin: &Origin<'_>, row: &mut PublisherRow) -> Result<(), RowError> {
        let (tenant, publisher) = (self.tenant, origin.publisher);
        let due_key = |due_ms| Row::PublisherDue { due_ms, publisher }.key(tenant);
        let former_key = due_key(row.due_ms);
        let (kept_ms, value) = match origin.counted_max {
            _ if self.is_counted(&former_key)? => (KEPT_MS, COUNTED),
            None => (KEPT_MS, &[][..]),
            Some(counted_max) => match self.publisher_count()? {
                count if count < counted_max => {
                    self.set_publisher_count(count + 1)?;
                    (KEPT_MS, COUNTED)
                }
                _ => (BRIEFLY_KEPT_MS, &[][..]),
            },
        };
        if let Some(due_ms) = row.later_due_ms(self.now_ms, kept_ms) {
            row.due_ms = due_ms;
            self.rows.delete(&former_key)?;
            self.rows.put(&due_key(due_ms), value)?;
            self.note_due(due_ms);
        }
        Ok(())
    }

    /// Removes a publisher whose time is over. The caller deletes its due row.
    pub(super) fn forget_publisher(
        &mut self,
        publisher: &[u8],
        due_key: &[u8],
    ) -> Result<(), RowError> {
        if self.is_counted(due_key)? {
            let count = self.publisher_count()?;
            self.set_publisher_count(count.saturating_sub(1))?;
        }
        let key = Row::Publisher { publisher }.key(self.tenant);
        self.rows.delete(&key).map(drop)
    }

    fn is_counted(&self, due_key: &[u8]) -> Result<bool, RowError> {
        Ok(self.rows.get(due_key)?.as_deref() == Some(COUNTED))
    }

    fn publisher_count(&self) -> Result<u64, RowError> {
        let Some(value) = self.rows.get(&Row::PublisherCount.key(self.tenant))? else {
            return Ok(0);
        };
        let count = Reader::new(&value).varint();
        count.ok_or(RowError::undecodable("count of publishers"))
    }

    fn set_publisher_count(&mut self, count: u64) -> Result<(), RowError> {
        let key = Row::PublisherCount.key(self.tenant);
        if count == 0 {
            return self.rows.delete(&key).map(drop);
        }
        let mut value = Writer::with_capacity(10);
        value.varint(count);
        self.rows.put(&key, &value.finish())
    }
}
