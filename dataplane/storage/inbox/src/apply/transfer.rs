//! Moves messages from a shared queue to that of another partition, whose members have room.
//!
//! The target is stored before any message leaves. So whoever finishes a transfer gives the messages to the same partition,
//! which takes each once. The rules are in `dataplane/protocols/scale-out.md, Shared subscriptions`.

use tessera_shard::RowError;
use tessera_tenancy::Partition;

use super::acknowledge::acknowledge_batches;
use super::change::{Change, decoded};
use crate::bounds::MOVED_MAX;
use crate::keys::{Row, is_shared_queue_name};
use crate::partition::{Transfer, TransferRow};
use crate::reply::Reply;
use crate::rows::{SessionRow, decode_position, encode_position};

/// After this time, a transfer is given to the next node that asks.
const ASSIGNED_FOR_MS: u64 = 2_000;

/// [`Reply::Done`]: the queue has nothing for another partition.
pub(super) fn begin(
    change: &mut Change<'_>,
    name: &[u8],
    to: Partition,
    messages_max: u16,
) -> Result<Reply, RowError> {
    let Some(queue) = queue_of(change, name)?.filter(|queue| queue.queue_messages() > 0) else {
        return Ok(Reply::Done);
    };
    let (open, assigned_ms) = (open_transfer(change, name, &queue)?, change.now_ms());
    // After a restore, the stored time can be in the future.
    let is_assigned = |open: TransferRow| open.assigned_ms.abs_diff(assigned_ms) < ASSIGNED_FOR_MS;
    if open.is_some_and(is_assigned) || is_paused(change)? {
        return Ok(Reply::Busy);
    }
    let row = match open {
        Some(open) => TransferRow {
            assigned_ms,
            ..open
        },
        None if change.tenant().partition() == Some(to) => return Ok(Reply::Done),
        None => {
            let count = u64::from(messages_max).clamp(1, MOVED_MAX as u64);
            TransferRow {
                to,
                below: queue.next.min(queue.cursor + count),
                assigned_ms,
            }
        }
    };
    change.put(Row::Transfer { queue: name }, &row.encode())?;
    Ok(Reply::Transfer(Transfer {
        to: row.to,
        incarnation: queue.incarnation,
        from: queue.cursor,
        below: row.below,
    }))
}

/// Repeating this changes nothing.
pub(super) fn finish(
    change: &mut Change<'_>,
    name: &[u8],
    transfer: Transfer,
) -> Result<Reply, RowError> {
    let queue = queue_of(change, name)?;
    let Some(mut queue) = queue.filter(|queue| queue.incarnation == transfer.incarnation) else {
        return Ok(Reply::Done);
    };
    if is_paused(change)? {
        return Ok(Reply::Busy);
    }
    let below = transfer.below.min(queue.next);
    let has_more = acknowledge_batches(change, name, &mut queue, below)?;
    change.put_session(name, &queue);
    if open_transfer(change, name, &queue)?.is_none() {
        change.delete(Row::Transfer { queue: name })?;
    }
    Ok(if has_more { Reply::More } else { Reply::Done })
}

pub(super) fn pause(change: &mut Change<'_>, for_ms: u32) -> Result<Reply, RowError> {
    let until_ms = change.now_ms().saturating_add(for_ms.into());
    match for_ms {
        0 => change.delete(Row::TransferPause)?,
        _ => change.put(Row::TransferPause, &encode_position(until_ms))?,
    }
    Ok(Reply::Done)
}

/// The transfer of a queue's first messages, if these have not left it yet.
pub(super) fn open_transfer(
    change: &Change<'_>,
    name: &[u8],
    queue: &SessionRow,
) -> Result<Option<TransferRow>, RowError> {
    if !change.tenant().is_partition() {
        return Ok(None);
    }
    let value = change.get(Row::Transfer { queue: name })?;
    let row = value.map(|value| decoded(TransferRow::decode(&value), "transfer"));
    Ok(row.transpose()?.filter(|row| row.below > queue.cursor))
}

fn queue_of(change: &Change<'_>, name: &[u8]) -> Result<Option<SessionRow>, RowError> {
    Ok(change.session(name)?.filter(|_| is_shared_queue_name(name)))
}

fn is_paused(change: &Change<'_>) -> Result<bool, RowError> {
    let until_ms = change
        .get(Row::TransferPause)?
        .and_then(|value| decode_position(&value));
    Ok(until_ms.is_some_and(|until_ms| change.now_ms() < until_ms))
}
