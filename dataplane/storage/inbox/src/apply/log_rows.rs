//! The rows of an event log: it begins, grows, is trimmed and is closed, and its readers move.

use tessera_shard::RowError;
use tessera_store_base::erase_span;
use tessera_tenancy::{EventCursor, ObjectId};

use super::change::{Change, decoded};
use crate::bounds::IMPORTED_EVENTS_MAX;
use crate::event_log::keys::{LogKeys, head_key};
use crate::event_log::rows::{HeadRow, PARTITION_BOUNDS, decode_offline, encode_offline};
use crate::event_log::{
    EVENT_AGE_MAX_MS, EVENT_PUBLISHER, EventContent, LogBounds, LoggedEvent, PUBLISHER_INCARNATION,
    ReaderCursor, SeenClient, query,
};
use crate::keys::Row;
use crate::reply::Reply;

/// Events, and also clients, that a command removes after it has added some. No command adds more.
const REMOVED_IN_PASSING_MAX: usize = 4;
/// Events, and also clients, that one step of trimming removes.
const TRIMMED_MAX: usize = 100;
/// Events that expire within this time are removed together, so that each does not need a command of its own.
const EXPIRED_TOGETHER_MS: u64 = 60_000;

/// A tenant's log while one command changes it. [`finish`](Self::finish) writes its head.
pub(super) struct Log<'c, 'a> {
    pub(super) change: &'c mut Change<'a>,
    head: HeadRow,
    /// The head as it is stored.
    stored: Option<HeadRow>,
}

impl<'c, 'a> Log<'c, 'a> {
    /// The tenant's log, if it is open.
    pub(super) fn if_open(change: &'c mut Change<'a>) -> Result<Option<Self>, RowError> {
        let log = Self::if_stored(change)?;
        Ok(log.filter(|log| log.head.is_open))
    }

    /// The tenant's log. It begins now if there is none, or a closed one.
    pub(super) fn open(change: &'c mut Change<'a>, bounds: LogBounds) -> Result<Self, RowError> {
        let (tenant, now_ms) = (change.tenant(), change.now_ms());
        let stored = query::head(change.rows(), tenant)?;
        let bounds = if tenant.is_partition() {
            PARTITION_BOUNDS
        } else {
            bounds
        };
        // The time in microseconds is beyond the numbers of any earlier log, also if a restore has erased that.
        let begun = now_ms.saturating_mul(1_000);
        let mut head = match stored {
            Some(head) if head.is_open => head,
            Some(closed) => HeadRow::empty(begun.max(closed.next), bounds, now_ms),
            None => HeadRow::empty(begun.max(1), bounds, now_ms),
        };
        head.used_ms = now_ms;
        Ok(Self {
            change,
            head,
            stored,
        })
    }

    fn if_stored(change: &'c mut Change<'a>) -> Result<Option<Self>, RowError> {
        let tenant = change.tenant();
        let stored = query::head(change.rows(), tenant)?;
        Ok(stored.map(|head| Self {
            change,
            head,
            stored,
        }))
    }

    /// Removes what the command has pushed beyond the bounds, and writes the head.
    pub(super) fn finish(mut self) -> Result<(), RowError> {
        self.remove_excess(REMOVED_IN_PASSING_MAX)?;
        if self.stored != Some(self.head) {
            let key = head_key(self.change.tenant());
            self.change.rows().put(&key, &self.head.encode())?;
            self.change.figures.has_log = self.head.is_open;
            self.change.note_log_changed();
        }
        Ok(())
    }

    /// Adds an event, and returns its sequence number.
    pub(super) fn append(&mut self, content: EventContent) -> Result<u64, RowError> {
        let sequence = self.head.next;
        let event = LoggedEvent {
            sequence,
            at_ms: self.change.now_ms(),
            content,
        };
        let key = self.keys().event(sequence);
        self.change.rows().put(&key, &event.encode())?;
        self.head.next += 1;
        Ok(sequence)
    }

    pub(super) fn seen(&mut self, client: &[u8]) -> Result<Option<SeenClient>, RowError> {
        let keys = self.keys();
        query::seen(self.change.rows(), keys, client)
    }

    /// Replaces what was last seen of a client. `None`: nothing is known of it.
    pub(super) fn replace_seen(
        &mut self,
        client: &[u8],
        before: Option<&SeenClient>,
        after: Option<&SeenClient>,
    ) -> Result<(), RowError> {
        let (keys, head, rows) = (self.keys(), &mut self.head, self.change.rows());
        if let Some(offline) = before.filter(|seen| !seen.is_online) {
            rows.delete(&keys.offline(offline.sequence))?;
            head.offline = head.offline.saturating_sub(1);
        }
        if let Some(offline) = after.filter(|seen| !seen.is_online) {
            rows.put(&keys.offline(offline.sequence), &encode_offline(client))?;
            head.offline += 1;
        }
        head.clients = head.clients.saturating_sub(before.is_some().into());
        head.clients += u64::from(after.is_some());
        match after {
            Some(seen) => rows.put(&keys.seen(client), &seen.encode()),
            None => rows.delete(&keys.seen(client)).map(drop),
        }
    }

    fn keys(&self) -> LogKeys {
        self.head.keys(self.change.tenant())
    }

    pub(super) fn remove_excess(&mut self, max: usize) -> Result<(), RowError> {
        for _ in 0..max {
            if self.head.has_too_many_events() {
                self.remove_oldest_event()?;
            }
            if self.head.has_too_many_clients() {
                self.remove_longest_offline()?;
            }
        }
        Ok(())
    }

    fn remove_expired(&mut self) -> Result<(), RowError> {
        let (keys, until_ms) = (
            self.keys(),
            self.change.now_ms().saturating_add(EXPIRED_TOGETHER_MS),
        );
        for sequence in (self.head.first..self.head.next).take(TRIMMED_MAX) {
            let oldest = query::event(self.change.rows(), keys, sequence)?;
            if oldest.at_ms.saturating_add(EVENT_AGE_MAX_MS) > until_ms {
                break;
            }
            self.remove_oldest_event()?;
        }
        Ok(())
    }

    fn remove_oldest_event(&mut self) -> Result<(), RowError> {
        let key = self.keys().event(self.head.first);
        self.head.first += 1;
        self.change.delete_key(&key)
    }

    fn remove_longest_offline(&mut self) -> Result<(), RowError> {
        let span = self.keys().all_offline();
        let found = query::first_rows(self.change.rows(), &span, 1)?;
        let client = found.first().and_then(|(_, value)| decode_offline(value));
        let client = decoded(client, "offline client")?;
        let seen = decoded(self.seen(client)?, "last seen")?;
        self.replace_seen(client, Some(&seen), None)
    }
}

/// Sets the bounds, and removes some rows. The head of a closed log goes last.
pub(super) fn trim(change: &mut Change<'_>, bounds: LogBounds) -> Result<Reply, RowError> {
    let Some(mut log) = Log::if_stored(change)? else {
        return Ok(Reply::Done);
    };
    let keys = log.keys();
    let has_earlier_rows = erase_span(log.change.rows(), &keys.earlier_logs())?.more;
    if !log.head.is_open && !has_earlier_rows {
        log.change.delete_key(&head_key(keys.tenant))?;
        return Ok(Reply::Done);
    }
    log.head.bounds = bounds;
    log.remove_excess(TRIMMED_MAX)?;
    log.remove_expired()?;
    log.finish().map(|()| Reply::Done)
}

/// Hides all rows of the log at once: they count as those of an earlier one.
pub(super) fn close(change: &mut Change<'_>) -> Result<Reply, RowError> {
    let Some(mut log) = Log::if_open(change)? else {
        return Ok(Reply::Done);
    };
    log.head = HeadRow {
        is_open: false,
        ..HeadRow::empty(log.head.next + 1, log.head.bounds, log.head.used_ms)
    };
    log.change.delete(Row::Publisher {
        client: EVENT_PUBLISHER.as_bytes(),
        incarnation: PUBLISHER_INCARNATION,
    })?;
    log.finish().map(|()| Reply::Done)
}

/// The cursor of the topics only moves forward, so a former leader cannot set it back.
pub(super) fn note_published(
    change: &mut Change<'_>,
    until: EventCursor,
) -> Result<Reply, RowError> {
    let Some(mut log) = Log::if_open(change)?.filter(|log| log.head.has_had(until)) else {
        return Ok(Reply::Stale);
    };
    log.head.published = log.head.published.max(until.last_sequence());
    if log.change.tenant().is_partition() {
        for _ in (log.head.first..=log.head.published).take(IMPORTED_EVENTS_MAX) {
            log.remove_oldest_event()?;
        }
    }
    log.finish().map(|()| Reply::Done)
}

pub(super) fn set_cursor(
    change: &mut Change<'_>,
    reader: ObjectId,
    expected: Option<EventCursor>,
    to: EventCursor,
) -> Result<Reply, RowError> {
    let is_removal = to == EventCursor::START;
    let Some(log) = Log::if_open(change)?.filter(|log| is_removal || log.head.has_had(to)) else {
        return Ok(Reply::Stale);
    };
    let key = log.keys().cursor(reader);
    let present = match change.rows().get(&key)? {
        None => EventCursor::START,
        Some(value) => decoded(ReaderCursor::decode(&value), "cursor")?.position,
    };
    if expected.is_some_and(|expected| expected != present) {
        return Ok(Reply::Stale);
    }
    let cursor = ReaderCursor {
        position: to,
        set_ms: change.now_ms(),
    };
    match is_removal {
        true => change.delete_key(&key)?,
        false => change.rows().put(&key, &cursor.encode())?,
    }
    change.note_log_changed();
    Ok(Reply::Done)
}
