//! The client has received messages: they leave its queue.

use tessera_shard::RowError;

use super::change::{Change, decoded};
use crate::bounds::{ACKNOWLEDGED_SESSIONS_MAX, REMOVED_BYTES_MAX, REMOVED_ROWS_MAX};
use crate::command::{Acknowledged, Fence};
use crate::keys::{Row, SessionPrefix, marks_from};
use crate::query::read_batch;
use crate::reply::Reply;
use crate::rows::{Mark, SessionRow};

/// So many acknowledged messages of a queue are looked up one by one. Their rows are found in memory, whereas a scan also
/// searches the file.
const LOOKUPS_MAX: u64 = 4;

/// All messages with smaller sequence numbers are acknowledged. Repeating this changes nothing.
pub(super) fn acknowledge(
    change: &mut Change<'_>,
    fence: Fence<'_>,
    below: u64,
) -> Result<Reply, RowError> {
    acknowledge_step(change, fence, below, |_cursor| u64::MAX)
}

/// The same, but the messages that this step leaves in the queue keep their marks.
pub(super) fn keeping_marks(
    change: &mut Change<'_>,
    Acknowledged { fence, below }: Acknowledged<'_>,
) -> Result<Reply, RowError> {
    acknowledge_step(change, fence, below, |cursor| cursor)
}

/// `marks_kept_from` gets the cursor after this step.
fn acknowledge_step(
    change: &mut Change<'_>,
    fence: Fence<'_>,
    below: u64,
    marks_kept_from: fn(u64) -> u64,
) -> Result<Reply, RowError> {
    let Some(mut row) = change.owned(fence)? else {
        return Ok(Reply::Stale);
    };
    let before = row;
    let below = below.min(row.next);
    let more_batches = acknowledge_batches(change, fence.client, &mut row, below)?;
    let marks_below = below.min(marks_kept_from(row.cursor));
    let more_marks = forget_marks(change, row.prefix(fence.client), marks_below)?;
    row.sent_below = row.sent_below.max(row.cursor);
    if row != before {
        change.put_session(fence.client, &row);
    }
    Ok(if more_batches || more_marks {
        Reply::More
    } else {
        Reply::Done
    })
}

/// The same for several sessions whose acknowledged messages have no marks. Former owners are left out.
pub(super) fn acknowledge_all(
    change: &mut Change<'_>,
    all: &[Acknowledged<'_>],
) -> Result<Reply, RowError> {
    if all.len() > ACKNOWLEDGED_SESSIONS_MAX {
        return Ok(Reply::Malformed);
    }
    let mut removed = 0;
    for Acknowledged { fence, below } in all {
        if removed >= REMOVED_ROWS_MAX as u64 || change.is_step_full() {
            return Ok(Reply::More);
        }
        let Some(mut row) = change.owned(*fence)? else {
            continue;
        };
        let (before, below) = (row, row.next.min(*below));
        let has_more = acknowledge_batches(change, fence.client, &mut row, below)?;
        row.sent_below = row.sent_below.max(row.cursor);
        if row != before {
            change.put_session(fence.client, &row);
        }
        if has_more {
            return Ok(Reply::More);
        }
        removed += row.cursor - before.cursor;
    }
    Ok(Reply::Done)
}

/// PUBREC or PUBCOMP arrived for one message.
pub(super) fn mark(
    change: &mut Change<'_>,
    fence: Fence<'_>,
    sequence: u64,
    mark: Mark,
) -> Result<Reply, RowError> {
    let Some(row) = change.owned(fence)? else {
        return Ok(Reply::Stale);
    };
    if sequence >= row.next {
        return Ok(Reply::Unknown);
    }
    let key = Row::Mark {
        of: row.prefix(fence.client),
        sequence,
    };
    let known = match change.get(key)? {
        None => None,
        Some(value) => Some(decoded(Mark::decode(&value), "mark")?),
    };
    match (known, mark) {
        (Some(Mark::Completed), Mark::Released | Mark::Completed)
        | (Some(Mark::Released), Mark::Released) => {}
        (None, Mark::Released | Mark::Completed) | (Some(Mark::Released), Mark::Completed) => {
            change.put(key, &mark.encode())?;
        }
    }
    Ok(Reply::Done)
}

/// Removes the acknowledged messages from the queue. Returns whether there are more.
pub(super) fn acknowledge_batches(
    change: &mut Change<'_>,
    client: &[u8],
    row: &mut SessionRow,
    below: u64,
) -> Result<bool, RowError> {
    if row.cursor >= below {
        return Ok(false);
    }
    // This must end where the scan would, because replicas of an older version scan.
    while below - row.cursor <= LOOKUPS_MAX
        && let Some(len) = change.delete_single_message(row.prefix(client), row.cursor)?
    {
        pass_message(change, row, row.cursor, len);
        if row.cursor == below || change.is_step_full() {
            return Ok(row.cursor < below);
        }
    }
    let page = change.batches_with(row.prefix(client), row.cursor..below, REMOVED_ROWS_MAX)?;
    for (key, value) in &page.rows {
        let (last, batch) = decoded(read_batch(key, value), "batch")?;
        for (sequence, reference) in batch.numbered(last) {
            if (row.cursor..below).contains(&sequence) {
                pass_message(change, row, sequence, reference.len);
            }
        }
        if last >= below {
            return Ok(false);
        }
        change.delete_batch(key, &batch)?;
        if change.is_step_full() {
            break;
        }
    }
    Ok(row.cursor < below)
}

/// Moves the cursor of a queue past a message of `len` bytes.
fn pass_message(change: &mut Change<'_>, row: &mut SessionRow, sequence: u64, len: u32) {
    row.cursor = sequence + 1;
    row.queue_bytes = row.queue_bytes.saturating_sub(u64::from(len));
    change.count_out(len);
}

/// Removes the marks of acknowledged messages. Returns whether there are more.
fn forget_marks(
    change: &mut Change<'_>,
    of: SessionPrefix<'_>,
    below: u64,
) -> Result<bool, RowError> {
    let (from, _) = marks_from(change.tenant(), of, 0);
    let until = Row::Mark {
        of,
        sequence: below,
    }
    .key(change.tenant());
    let page = change.page(&(from, until), REMOVED_ROWS_MAX, REMOVED_BYTES_MAX)?;
    for (key, _) in &page.rows {
        change.delete_key(key)?;
    }
    Ok(page.more)
}
