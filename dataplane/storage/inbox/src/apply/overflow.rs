//! Drops the oldest messages of a queue: to make room when it is full, or on request.

use tessera_mqtt::Qos;
use tessera_shard::RowError;

use super::attach::assume_sent;
use super::change::{Change, decoded};
use super::managed;
use crate::batch::Batch;
use crate::bounds::{REMOVED_BYTES_MAX, REMOVED_ROWS_MAX, SPAN_MAX};
use crate::command::DropQueued;
use crate::incidents::QueueIncident;
use crate::keys::{Row, SessionPrefix, is_shared_queue_name, marks_from, queue_from};
use crate::query::read_batch;
use crate::queue::{QueueBound, QueueBounds};
use crate::reply::Reply;
use crate::rows::{Mark, Presence, SessionRow};

/// The room that one more message needs in a queue.
#[derive(Clone, Copy)]
pub(super) struct Room {
    /// The bytes that the queue can have before the tenant's limit is reached.
    tenant_bytes_max: u64,
    messages_max: u64,
    bytes_max: u64,
    len: u64,
}

impl Room {
    pub(super) fn new(bounds: &QueueBounds, len: usize) -> Self {
        Self {
            tenant_bytes_max: u64::MAX,
            messages_max: u64::from(bounds.messages_max),
            bytes_max: bounds.bytes_max,
            len: u64::try_from(len).unwrap_or(u64::MAX),
        }
    }

    /// The room that a queue has when it holds no more than so many messages.
    const fn at_most(messages: u64) -> Self {
        Self {
            tenant_bytes_max: u64::MAX,
            messages_max: messages.saturating_add(1),
            bytes_max: u64::MAX,
            len: 0,
        }
    }

    /// The same room in one queue, with the tenant's limit: the queue may keep what it has, and take what is free.
    /// `elsewhere`: copies of the message that other queues will get first.
    pub(super) fn of_queue(self, change: &Change<'_>, row: &SessionRow, elsewhere: u64) -> Self {
        let Some(max) = change.bounds.queue_bytes else {
            return self;
        };
        let free = max
            .saturating_sub(change.figures.queue_bytes)
            .saturating_sub(self.len.saturating_mul(elsewhere));
        Self {
            tenant_bytes_max: row.queue_bytes.saturating_add(free),
            ..self
        }
    }

    /// The same for a queue of an integration in a command below level 7. It takes no more of the tenant's bytes than it leaves free.
    pub(super) fn of_backlog(self, change: &Change<'_>, row: &SessionRow) -> Self {
        Self {
            tenant_bytes_max: self.of_queue(change, row, 0).tenant_bytes_max / 2,
            ..self
        }
    }

    /// Whether the message fits into an empty queue.
    pub(super) fn can_ever_fit(&self) -> bool {
        self.messages_max > 0 && self.len <= self.bytes_max.min(self.tenant_bytes_max)
    }

    /// Whether the message fits into this queue.
    pub(super) fn fits(&self, row: &SessionRow) -> bool {
        self.reached(row, 0).is_none()
    }

    /// The limit that the queue has come near to by taking this message, and what it uses of that limit.
    pub(super) fn became_nearly_full(&self, row: &SessionRow) -> Option<(QueueBound, u64)> {
        let has_crossed = |usage: u64, added: u64, max: u64| {
            let threshold = max
                .saturating_mul(QueueIncident::NEARLY_FULL_PERCENT.into())
                .div_ceil(100);
            usage >= threshold && usage - threshold < added
        };
        if has_crossed(row.queue_messages(), 1, self.messages_max) {
            return Some((QueueBound::Messages, row.queue_messages()));
        }
        has_crossed(row.queue_bytes, self.len, self.bytes_max)
            .then_some((QueueBound::Bytes, row.queue_bytes))
    }

    /// The limit that this message would exceed, if `copies` copies of it were added before.
    pub(super) fn reached(&self, row: &SessionRow, copies: u64) -> Option<QueueBound> {
        let messages = row.queue_messages().saturating_add(copies);
        let copied = self.len.saturating_mul(copies.saturating_add(1));
        if messages >= self.messages_max {
            Some(QueueBound::Messages)
        } else if row.queue_bytes.saturating_add(copied) > self.bytes_max {
            Some(QueueBound::Bytes)
        } else if row.queue_bytes.saturating_add(copied) > self.tenant_bytes_max {
            Some(QueueBound::TenantBytes)
        } else {
            None
        }
    }
}

/// Drops some of the messages below a sequence number. Repeating this drops no others.
pub(super) fn drop_queued(
    change: &mut Change<'_>,
    request: &DropQueued<'_>,
) -> Result<Reply, RowError> {
    let row = change.session(request.client)?;
    let is_meant = |row: &SessionRow| {
        row.incarnation == request.incarnation && row.presence != Presence::Ended
    };
    let Some(mut row) = row.filter(is_meant) else {
        return Ok(Reply::Stale);
    };
    let (cursor, sent_below) = (row.cursor, row.sent_below);
    if row.presence == Presence::Online {
        match request.owner.filter(|owner| owner.epoch == row.epoch) {
            Some(owner) => row.sent_below = sent_below.max(owner.sent_below),
            None => assume_sent(&mut row),
        }
    }
    let room = Room::at_most(row.next.saturating_sub(request.below));
    let mut rows_left = REMOVED_ROWS_MAX;
    let count = make_room(change, request.client, &mut row, &room, &mut rows_left)?;
    row.sent_below = sent_below;
    if row.cursor > cursor {
        change.put_session(request.client, &row);
    }
    // Consumers settle their own drops, and dead letters are deleted this way.
    if is_shared_queue_name(request.client) {
        managed::count_dropped(change, request.client, count.into())?;
    }
    Ok(Reply::Dropped {
        count,
        cursor: row.cursor,
        next: row.next,
    })
}

/// Messages from this sequence number on count as unsent, because the shard has no acknowledgement of the one that had their
/// packet identifier before. The owner may be further while that acknowledgement is being stored.
pub(super) fn span_end(
    change: &mut Change<'_>,
    client: &[u8],
    row: &SessionRow,
) -> Result<u64, RowError> {
    if row.next <= SPAN_MAX {
        return Ok(row.next);
    }
    let marks = marks_from(change.tenant(), row.prefix(client), 0);
    let page = change.page(&marks, 1, REMOVED_BYTES_MAX)?;
    let first = match page.rows.first().and_then(|(key, _)| Row::parse(key)) {
        Some((_, Row::Mark { sequence, .. })) => sequence.min(row.cursor),
        Some(_) | None => row.cursor,
    };
    Ok(row.next.min(first.saturating_add(SPAN_MAX)))
}

/// Drops the oldest messages until there is room, or until `rows_left` rows were changed. Returns
/// how many messages it dropped.
pub(super) fn make_room(
    change: &mut Change<'_>,
    client: &[u8],
    row: &mut SessionRow,
    room: &Room,
    rows_left: &mut usize,
) -> Result<u32, RowError> {
    let (mut dropped, cursor) = (0_u32, row.cursor);
    // Usually the first batch is enough. So this reads one first, then more each time.
    let mut batches = 1;
    while !room.fits(row) && *rows_left > 0 && !change.is_step_full() {
        let span = queue_from(change.tenant(), row.prefix(client), row.cursor);
        let page = change.page(&span, batches.min(*rows_left), REMOVED_BYTES_MAX)?;
        if page.rows.is_empty() {
            break;
        }
        for (key, value) in &page.rows {
            let (last, batch) = decoded(read_batch(key, value), "batch")?;
            let from_batch = drop_from_batch(change, client, row, room, (last, &batch), rows_left)?;
            dropped = dropped.saturating_add(from_batch);
            if row.cursor <= last {
                break;
            }
            change.delete_batch(key, &batch)?;
            *rows_left = rows_left.saturating_sub(1);
            if change.is_step_full() {
                break;
            }
        }
        batches *= 2;
    }
    if row.cursor > cursor {
        change.note_queue_change(client);
    }
    Ok(dropped)
}

/// Drops messages of one batch, the oldest first.
fn drop_from_batch(
    change: &mut Change<'_>,
    client: &[u8],
    row: &mut SessionRow,
    room: &Room,
    (last, batch): (u64, &Batch),
    rows_left: &mut usize,
) -> Result<u32, RowError> {
    let mut dropped = 0;
    for (sequence, reference) in batch.numbered(last) {
        if sequence < row.cursor {
            continue;
        }
        if room.fits(row) || *rows_left == 0 {
            break;
        }
        if reference.delivery.qos == Qos::ExactlyOnce && sequence < row.sent_below {
            owe_release(change, row.prefix(client), sequence)?;
            *rows_left -= 1;
        }
        row.cursor = sequence + 1;
        row.queue_bytes = row.queue_bytes.saturating_sub(u64::from(reference.len));
        change.count_out(reference.len);
        dropped += u32::from(!reference.is_discarded());
    }
    Ok(dropped)
}

/// Notes that PUBREL must still be sent for a dropped QoS 2 message that the client may have.
/// Otherwise the client would take the next message with this packet identifier for a repeat.
fn owe_release(
    change: &mut Change<'_>,
    of: SessionPrefix<'_>,
    sequence: u64,
) -> Result<(), RowError> {
    let key = Row::Mark { of, sequence };
    if change.get(key)?.is_none() {
        change.put(key, &Mark::Released.encode())?;
    }
    Ok(())
}
