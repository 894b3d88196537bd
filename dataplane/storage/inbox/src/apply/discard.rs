//! Drops messages anywhere in a queue. Those behind a message that stays keep their [places](crate::batch).

use tessera_mqtt::Qos;
use tessera_shard::RowError;

use super::attach::assume_sent;
use super::change::{Change, decoded};
use super::managed;
use super::transfer::open_transfer;
use crate::batch::{Batch, DISCARDED_LEN, Reference};
use crate::command::Discard;
use crate::integration::is_consumer;
use crate::query::read_batch;
use crate::reply::Reply;
use crate::rows::{Presence, SessionRow};

/// Repeating this changes nothing.
pub(super) fn discard(change: &mut Change<'_>, request: &Discard<'_>) -> Result<Reply, RowError> {
    let name = request.client;
    let is_meant = |row: &SessionRow| {
        row.incarnation == request.incarnation && row.presence != Presence::Ended
    };
    let Some(row) = change.session(name)?.filter(is_meant) else {
        return Ok(Reply::Stale);
    };
    // Messages in a transfer reach their target anyway, so they must not count as dropped.
    if open_transfer(change, name, &row)?.is_some() {
        return Ok(Reply::Busy);
    }
    let mut queue = Discarding::new(request, row);
    let mut handled_below = row.cursor;
    for &sequence in &request.sequences {
        if (handled_below..row.next).contains(&sequence) {
            handled_below = queue.discard_in_batch_of(change, sequence)?;
        }
    }
    let Discarding {
        row: after, count, ..
    } = queue;
    if after != row {
        change.put_session(name, &after);
        change.note_queue_change(name);
    }
    // Consumers settle their own drops.
    if !is_consumer(name) {
        managed::count_dropped(change, name, count.into())?;
    }
    Ok(Reply::Dropped {
        count,
        cursor: after.cursor,
        next: after.next,
    })
}

/// One queue while messages are discarded from it.
struct Discarding<'a> {
    request: &'a Discard<'a>,
    row: SessionRow,
    /// The client may have the messages with smaller sequence numbers.
    sent_below: u64,
    count: u32,
}

impl<'a> Discarding<'a> {
    fn new(request: &'a Discard<'a>, row: SessionRow) -> Self {
        let mut assumed = row;
        if row.presence == Presence::Online {
            assume_sent(&mut assumed);
        }
        Self {
            request,
            row,
            sent_below: assumed.sent_below,
            count: 0,
        }
    }

    /// The handshake of a QoS 2 message that may have been sent must be finished.
    fn is_meant(&self, sequence: u64, reference: Reference<'_>) -> bool {
        self.request.sequences.binary_search(&sequence).is_ok()
            && !reference.is_discarded()
            && !(reference.delivery.qos == Qos::ExactlyOnce && sequence < self.sent_below)
    }

    /// Returns the first sequence number of the next batch.
    fn discard_in_batch_of(
        &mut self,
        change: &mut Change<'_>,
        sequence: u64,
    ) -> Result<u64, RowError> {
        let page = change.batches_with(
            self.row.prefix(self.request.client),
            sequence..sequence + 1,
            1,
        )?;
        let (key, value) = decoded(page.rows.first(), "batch")?;
        let (last, batch) = decoded(read_batch(key, value), "batch")?;
        self.remove_from_front(change, last, &batch);
        if self.row.cursor > last {
            change.delete_batch(key, &batch)?;
        } else if last + 1 < self.row.next {
            // The last batch may still get references, so it keeps its bodies.
            let emptied = self.count_out_bodies(change, last, &batch);
            let is_emptied = |position| emptied.contains(&(batch.first(last) + position));
            let value = decoded(Batch::without_bodies(value, is_emptied), "batch")?;
            change.replace_batch(key, &batch, &value)?;
        }
        Ok(last + 1)
    }

    /// What is discarded at the front of the queue needs no place.
    fn remove_from_front(&mut self, change: &mut Change<'_>, last: u64, batch: &Batch) {
        for (sequence, reference) in batch.numbered(last) {
            let is_meant = self.is_meant(sequence, reference);
            if sequence == self.row.cursor && (is_meant || reference.is_discarded()) {
                self.row.cursor += 1;
                self.row.queue_bytes = self.row.queue_bytes.saturating_sub(reference.len.into());
                change.count_out(reference.len);
                self.count += u32::from(is_meant);
            }
        }
    }

    /// Returns the sequence numbers of the messages that lose their bodies.
    fn count_out_bodies(&mut self, change: &mut Change<'_>, last: u64, batch: &Batch) -> Vec<u64> {
        let mut emptied = Vec::new();
        for (sequence, reference) in batch.numbered(last) {
            if sequence >= self.row.cursor && self.is_meant(sequence, reference) {
                let freed = u64::from(reference.len.saturating_sub(DISCARDED_LEN));
                self.row.queue_bytes = self.row.queue_bytes.saturating_sub(freed);
                change.figures.queue_bytes = change.figures.queue_bytes.saturating_sub(freed);
                self.count += 1;
                emptied.push(sequence);
            }
        }
        emptied
    }
}
