//! Shared subscriptions of stored sessions, and their queues.
//!
//! While stored sessions have a shared subscription, there is a session row and a queue for it that
//! no connection owns: the shared queue. A message is there while no member has it. Either no
//! member could take it, or a member has returned it: its connection ended before the message was
//! sent, or its session ended before the message was acknowledged.
//!
//! The rules are in `dataplane/protocols/messages.md, Shared subscriptions`.

use tessera_mqtt::{Qos, SubscriptionId, SubscriptionOptions};
use tessera_shard::RowError;
use tessera_tenancy::PrincipalId;

use super::change::{Change, Entry, decoded};
use super::ended::{keep_ended, remove_session};
use super::managed;
use super::review::schedule;
use super::transfer::open_transfer;
use crate::batch::{Batch, Delivery, Reference, Share};
use crate::bounds::{MOVED_MAX, REMOVED_BYTES_MAX, REMOVED_ROWS_MAX};
use crate::command::TakeShared;
use crate::keys::{
    Row, SessionPrefix, is_shared, is_shared_queue_name, queue_from, shared_queue_name,
};
use crate::partition::{Finding, Review};
use crate::query::{options_from, read_batch};
use crate::reply::Reply;
use crate::rows::{Mark, Presence, SessionRow, Stage, decode_position, encode_position};
use crate::session::EXPIRY_NEVER;

/// The principal of a shared queue: it belongs to all members.
const NO_PRINCIPAL: PrincipalId = PrincipalId::from_bytes([0; 16]);

/// The queue of a shared subscription, if it has one.
pub(super) fn shared_queue(
    change: &Change<'_>,
    filter: &[u8],
) -> Result<Option<SessionRow>, RowError> {
    let row = change.session(&shared_queue_name(filter))?;
    Ok(row.filter(|row| row.presence != Presence::Ended))
}

/// The same for a message. A partition makes a queue if it has none, because the members may be in other partitions.
pub(super) fn ensure_queue(
    change: &mut Change<'_>,
    filter: &[u8],
) -> Result<Option<SessionRow>, RowError> {
    let queue = shared_queue(change, filter)?;
    if queue.is_some() || !change.tenant().is_partition() {
        return Ok(queue);
    }
    let (name, queue) = (shared_queue_name(filter), new_row(change));
    keep_without_members(change, &name, &queue)?;
    Ok(Some(queue))
}

/// A queue of a partition stays without members until a review finds that it is empty, or that no partition has any.
fn keep_without_members(
    change: &mut Change<'_>,
    name: &[u8],
    queue: &SessionRow,
) -> Result<(), RowError> {
    change.put_session(name, queue);
    schedule(change, (name, queue.incarnation), 0, Review::FIRST)
}

pub(super) fn review(
    change: &mut Change<'_>,
    review: Review<'_>,
    finding: Finding,
) -> Result<Reply, RowError> {
    change.delete(Row::Review(review))?;
    let is_meant = |queue: &SessionRow| {
        is_shared_queue_name(review.name)
            && queue.incarnation == review.incarnation
            && queue.subscriptions == 0
    };
    match change.session(review.name)?.filter(is_meant) {
        Some(queue)
            if queue.queue_messages() == 0
                || finding == (Finding::Unneeded { next: queue.next }) =>
        {
            change.delete(Row::Transfer { queue: review.name })?;
            end_queue(change, review.name, queue)?;
        }
        Some(queue) => keep_without_members(change, review.name, &queue)?,
        None => {}
    }
    Ok(Reply::Done)
}

/// A stored session gets a subscription that it did not have.
pub(super) fn join(
    change: &mut Change<'_>,
    member: &mut SessionRow,
    filter: &[u8],
) -> Result<(), RowError> {
    if !is_shared(filter) {
        return Ok(());
    }
    let name = shared_queue_name(filter);
    let mut row = match change.session(&name)? {
        Some(row) if row.presence != Presence::Ended => row,
        Some(ended) => {
            end_queue(change, &name, ended)?;
            new_row(change)
        }
        None => new_row(change),
    };
    row.subscriptions += 1;
    member.shares += 1;
    change.put_session(&name, &row);
    Ok(())
}

/// A stored session has one subscription less. If it was the last member, the shared queue ends.
pub(super) fn leave(change: &mut Change<'_>, filter: &[u8]) -> Result<(), RowError> {
    if !is_shared(filter) {
        return Ok(());
    }
    let name = shared_queue_name(filter);
    let Some(mut row) = change.session(&name)? else {
        return Ok(());
    };
    row.subscriptions = row.subscriptions.saturating_sub(1);
    match row.subscriptions {
        0 if change.tenant().is_partition() => keep_without_members(change, &name, &row),
        0 => end_queue(change, &name, row),
        _ => {
            change.put_session(&name, &row);
            Ok(())
        }
    }
}

/// Ends a shared queue. One session may end many of them, so messages are removed later, in steps.
pub(super) fn end_queue(
    change: &mut Change<'_>,
    name: &[u8],
    queue: SessionRow,
) -> Result<(), RowError> {
    let was_counted = remove_session(change, name, &queue)?;
    if was_counted && queue.queue_messages() == 0 {
        return Ok(());
    }
    keep_ended(change, name, queue)
}

/// Moves messages from the shared queue to the queue of a member, the oldest first.
pub(super) fn take(change: &mut Change<'_>, take: &TakeShared<'_>) -> Result<Reply, RowError> {
    let TakeShared {
        fence,
        filter,
        messages_max,
    } = *take;
    let Some(mut member) = change.owned(fence)? else {
        return Ok(Reply::Stale);
    };
    let Some(terms) = subscription_terms(change, member.prefix(fence.client), filter)? else {
        return Ok(Reply::Unknown);
    };
    let Some(mut queue) = shared_queue(change, filter)? else {
        return Ok(Reply::Done);
    };
    let mut left = usize::from(messages_max).min(MOVED_MAX);
    let name = shared_queue_name(filter);
    if open_transfer(change, &name, &queue)?.is_some() {
        return Ok(Reply::Busy);
    }
    let wanted = queue.cursor..queue.cursor.saturating_add(left as u64);
    let page = change.batches_with(queue.prefix(&name), wanted, left)?;
    for (key, value) in &page.rows {
        let (last, batch) = decoded(read_batch(key, value), "batch")?;
        for (sequence, reference) in batch.numbered(last) {
            if sequence < queue.cursor || left == 0 {
                continue;
            }
            let reference = Reference {
                delivery: &delivery_to_member(reference.delivery, terms, filter),
                ..reference
            };
            if !reference.is_discarded() {
                change.append(fence.client, &mut member, entry_of(&batch), reference, None)?;
            }
            queue.cursor = sequence + 1;
            queue.queue_bytes = queue.queue_bytes.saturating_sub(u64::from(reference.len));
            change.count_out(reference.len);
            left -= 1;
        }
        if queue.cursor <= last {
            break;
        }
        change.delete_batch(key, &batch)?;
    }
    change.put_session(fence.client, &member);
    change.put_session(&name, &queue);
    Ok(if queue.queue_messages() > 0 {
        Reply::More
    } else {
        Reply::Done
    })
}

/// A session has ended. Messages of one batch that came through shared subscriptions and were not
/// acknowledged go back to the shared queues. Returns how many others are lost.
pub(super) fn return_batch(
    change: &mut Change<'_>,
    client: &[u8],
    row: &SessionRow,
    last: u64,
    batch: &Batch,
) -> Result<u64, RowError> {
    let (of, mut lost) = (row.prefix(client), 0);
    for (sequence, reference) in batch.numbered(last) {
        if sequence < row.cursor
            || reference.is_discarded()
            || return_message(change, client, row, sequence, (batch, reference))?
        {
            continue;
        }
        // A mark says that the client has the message, or that it was returned earlier.
        let may_be_marked =
            reference.delivery.share.is_some() || reference.delivery.qos == Qos::ExactlyOnce;
        let is_marked = may_be_marked && change.get(Row::Mark { of, sequence })?.is_some();
        lost += u64::from(!is_marked);
    }
    Ok(lost)
}

/// The queue of a filter that an integration no longer has gives one batch to its [successor](managed::successor).
pub(super) fn pass_on_batch(
    change: &mut Change<'_>,
    ended: &SessionRow,
    (last, batch): (u64, &Batch),
    (name, queue): (&[u8], &mut SessionRow),
) -> Result<(), RowError> {
    for (sequence, reference) in batch.numbered(last) {
        if sequence >= ended.cursor && !reference.is_discarded() {
            change.append(name, queue, entry_of(batch), reference, None)?;
            change.note_moved();
        }
    }
    change.put_session(name, queue);
    Ok(())
}

/// A session goes offline. Messages that came through shared subscriptions and were not sent go
/// back to the shared queues. `false`: there are too many for one step, and [`continue_return`]
/// does the rest.
pub(super) fn return_unsent(
    change: &mut Change<'_>,
    client: &[u8],
    row: &SessionRow,
    unsent_from: u64,
) -> Result<bool, RowError> {
    let from = unsent_from.max(row.cursor);
    // A consumer of an integration comes back. A message in two queues would count twice in its backlog.
    if row.shares == 0 || managed::is_managed(change, client)? {
        return Ok(true);
    }
    let rest = return_from(change, client, row, from)?;
    let position = Row::Due { due_ms: 0, client };
    match rest {
        None => change.delete(position)?,
        Some(next) => {
            change.put(position, &encode_position(next))?;
            change.note_due(0);
        }
    }
    Ok(rest.is_none())
}

/// The next step of [`return_unsent`], if one is needed.
pub(super) fn continue_return(
    change: &mut Change<'_>,
    client: &[u8],
    row: &SessionRow,
) -> Result<Option<bool>, RowError> {
    let Some(value) = change.get(Row::Due { due_ms: 0, client })? else {
        return Ok(None);
    };
    let from = decoded(decode_position(&value), "position")?;
    return_unsent(change, client, row, from).map(Some)
}

/// Returns where the next step starts, if there is one.
fn return_from(
    change: &mut Change<'_>,
    client: &[u8],
    row: &SessionRow,
    from: u64,
) -> Result<Option<u64>, RowError> {
    let of = row.prefix(client);
    let span = queue_from(change.tenant(), of, from);
    let page = change.page(&span, REMOVED_ROWS_MAX, REMOVED_BYTES_MAX)?;
    let mut next = from;
    for (key, value) in &page.rows {
        let (last, batch) = decoded(read_batch(key, value), "batch")?;
        for (sequence, reference) in batch.numbered(last) {
            if sequence < from || reference.is_discarded() {
                continue;
            }
            if change.is_step_full() {
                return Ok(Some(sequence));
            }
            if return_message(change, client, row, sequence, (&batch, reference))? {
                change.put(Row::Mark { of, sequence }, &Mark::Completed.encode())?;
            }
        }
        next = last + 1;
    }
    Ok(page.more.then_some(next))
}

/// Returns one message to its shared queue. `false`: it stays. A QoS 2 message that may have been
/// sent stays with its client (MQTT-4.8.2-4, -5). A completed one needs no receiver.
fn return_message(
    change: &mut Change<'_>,
    client: &[u8],
    row: &SessionRow,
    sequence: u64,
    (batch, reference): (&Batch, Reference<'_>),
) -> Result<bool, RowError> {
    let Some(share) = &reference.delivery.share else {
        return Ok(false);
    };
    let is_begun = reference.delivery.qos == Qos::ExactlyOnce && sequence < row.sent_below;
    let of = row.prefix(client);
    if is_begun || change.get(Row::Mark { of, sequence })?.is_some() {
        return Ok(false);
    }
    let Some(mut queue) = ensure_queue(change, &share.filter)? else {
        return Ok(false);
    };
    let name = shared_queue_name(&share.filter);
    if managed::is_managed(change, client)? {
        managed::manage(change, &name)?;
    }
    let reference = Reference {
        delivery: &share.published(),
        ..reference
    };
    change.append(&name, &mut queue, entry_of(batch), reference, None)?;
    change.put_session(&name, &queue);
    change.note_moved();
    Ok(true)
}

fn new_row(change: &mut Change<'_>) -> SessionRow {
    change.figures.last_incarnation += 1;
    let incarnation = change.figures.last_incarnation;
    SessionRow {
        presence: Presence::Offline { due_ms: None },
        ..SessionRow::new(incarnation, NO_PRINCIPAL, EXPIRY_NEVER)
    }
}

/// The options of a member's subscription. `None`: it takes nothing from the queue, as QoS 0 is not
/// queued.
fn subscription_terms(
    change: &Change<'_>,
    of: SessionPrefix<'_>,
    filter: &[u8],
) -> Result<Option<(SubscriptionOptions, Option<SubscriptionId>)>, RowError> {
    let row = change.subscription(of, filter)?;
    let Some(row) = row.filter(|row| row.stage != Stage::Leaving) else {
        return Ok(None);
    };
    let options = decoded(options_from(row.options), "subscription")?;
    let takes = options.qos > Qos::AtMostOnce;
    Ok(takes.then(|| (options, SubscriptionId::new(row.subscription_id))))
}

/// How a member gets a message from the shared queue.
fn delivery_to_member(
    published: &Delivery,
    (options, subscription_id): (SubscriptionOptions, Option<SubscriptionId>),
    filter: &[u8],
) -> Delivery {
    Delivery {
        qos: published.qos.min(options.qos),
        retain: published.retain && options.retain_as_published,
        subscription_ids: subscription_id.into_iter().collect(),
        share: Some(Share {
            filter: filter.to_vec(),
            qos: published.qos,
            retain: published.retain,
        }),
        will: None,
    }
}

fn entry_of(batch: &Batch) -> Entry {
    Entry {
        index: batch.index,
        at_ms: batch.stored_at_ms,
    }
}
