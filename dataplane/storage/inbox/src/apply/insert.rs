//! Puts messages into queues.

use std::borrow::Cow;
use std::collections::BTreeMap;

use bytes::Bytes;
use smallvec::SmallVec;
use tessera_shard::RowError;

use super::change::{BodyLocation, Change};
use super::managed;
use super::overflow::{Room, make_room, span_end};
use super::publish::{advance, follows, progress_of, publisher_of};
use super::review::{PUBLISHER_GRACE_MS, schedule};
use super::share::{ensure_queue, shared_queue};
use super::transfer::open_transfer;
use super::will::is_forgotten;
use crate::batch::{Delivery, Reference};
use crate::body::{has_expired, is_stamped, large_payload_of, queued_len};
use crate::bounds::{OVERFLOW_ROWS_MAX, SENT_UNKNOWN, SENT_WITHIN_SPAN, SPAN_MAX, TARGETS_MAX};
use crate::command::{Insert, InsertTarget, NO_MEMBER, Origin};
use crate::event_log::PUBLISHER_INCARNATION;
use crate::handoff::Appended;
use crate::incidents::QueueIncident;
use crate::integration::is_consumer;
use crate::keys::{Row, integration_of, shared_queue_name};
use crate::partition::{Review, is_foreign};
use crate::queue::{InsertOutcome, OverflowPolicy, QueueBounds, SHARED_TARGETS_MAX};
use crate::reply::Reply;
use crate::rows::{Presence, Progress, SessionRow};
use crate::will::WILL_PUBLISH;

/// Stores one message: its body once, and a reference to it in each queue. [`Reply::Unknown`]: its large payload is not
/// complete.
pub(super) fn insert(change: &mut Change<'_>, insert: &Insert<'_>) -> Result<Reply, RowError> {
    let Some(expired) = has_expired(insert.body, change.now_ms()) else {
        return Ok(Reply::Malformed);
    };
    if insert.targets.len() > TARGETS_MAX {
        return Ok(Reply::Malformed);
    }
    if expired {
        return Ok(Reply::Inserted(vec![
            InsertOutcome::Expired;
            insert.targets.len()
        ]));
    }
    if let Some(payload) = large_payload_of(insert.body)
        && !change.payloads().renew(payload)?
    {
        return Ok(Reply::Unknown);
    }
    let (mut outcomes, mut rows_left) =
        (Vec::with_capacity(insert.targets.len()), OVERFLOW_ROWS_MAX);
    Ok(
        match store(change, insert, &mut rows_left, &mut outcomes)? {
            Attempt::Decided => Reply::Inserted(outcomes),
            Attempt::PublisherFull => Reply::Full,
        },
    )
}

/// Stores messages that came together. Replies with the outcomes of all their targets, in order. A QoS 2 publish for which
/// its publisher's row has no room is [withheld](InsertOutcome::Withheld).
pub(super) fn insert_all(
    change: &mut Change<'_>,
    inserts: &[Insert<'_>],
) -> Result<Reply, RowError> {
    let now_ms = change.now_ms();
    let expired = inserts
        .iter()
        .map(|insert| has_expired(insert.body, now_ms));
    let Some(expired) = expired.collect::<Option<SmallVec<bool, SHARED_TARGETS_MAX>>>() else {
        return Ok(Reply::Malformed);
    };
    let targets = inserts.iter().map(|insert| insert.targets.len()).sum();
    let needs_own_command = |insert: &Insert<'_>| large_payload_of(insert.body).is_some();
    if targets > TARGETS_MAX || inserts.iter().any(needs_own_command) {
        return Ok(Reply::Malformed);
    }
    let (mut outcomes, mut rows_left) = (Vec::with_capacity(targets), OVERFLOW_ROWS_MAX);
    for (insert, expired) in inserts.iter().zip(expired) {
        if expired {
            outcomes.extend(insert.targets.iter().map(|_| InsertOutcome::Expired));
        } else if store(change, insert, &mut rows_left, &mut outcomes)? == Attempt::PublisherFull {
            outcomes.extend(insert.targets.iter().map(|_| InsertOutcome::Withheld));
        }
    }
    Ok(Reply::Inserted(outcomes))
}

/// How the attempt to store one message has ended.
#[derive(Debug, PartialEq, Eq)]
enum Attempt {
    /// Each target has got an outcome.
    Decided,
    /// The publisher's row has no room for another QoS 2 publish. Nothing is stored, and no target has an outcome.
    PublisherFull,
}

/// Stores one message, and adds the outcomes of its targets. `rows_left`: rows that the command may still change to make room.
fn store(
    change: &mut Change<'_>,
    insert: &Insert<'_>,
    rows_left: &mut usize,
    outcomes: &mut Vec<InsertOutcome>,
) -> Result<Attempt, RowError> {
    change.figures.has_had_integrations |= is_stamped(insert.body);
    ensure_shared_queues(change, insert)?;
    match &insert.origin {
        None => {
            store_all(change, insert, &|_| false, rows_left, outcomes).map(|()| Attempt::Decided)
        }
        Some(origin) => store_once(change, insert, origin, rows_left, outcomes),
    }
}

/// A partition may lack the queue of a shared subscription, because the members may be in other partitions.
fn ensure_shared_queues(change: &mut Change<'_>, insert: &Insert<'_>) -> Result<(), RowError> {
    if !change.tenant().is_partition() {
        return Ok(());
    }
    let targets = insert.targets.iter();
    for share in targets.filter_map(|target| target.delivery.share.as_ref()) {
        ensure_queue(change, &share.filter)?;
        if is_stamped(insert.body) {
            managed::manage(change, &shared_queue_name(&share.filter))?;
        }
    }
    Ok(())
}

/// Whether the queue belongs to an integration.
fn is_backlog(insert: &Insert<'_>, queue: &[u8]) -> bool {
    is_stamped(insert.body) && integration_of(queue).is_some()
}

/// Stores a QoS 2 publish that may be sent again. It skips targets that an earlier attempt has
/// reached. If one queue refuses the message, no queue stores it.
fn store_once(
    change: &mut Change<'_>,
    insert: &Insert<'_>,
    origin: &Origin<'_>,
    rows_left: &mut usize,
    outcomes: &mut Vec<InsertOutcome>,
) -> Result<Attempt, RowError> {
    if is_over(change, origin)? {
        outcomes.extend(insert.targets.iter().map(|_| InsertOutcome::Duplicate));
        return Ok(Attempt::Decided);
    }
    let mut publisher = publisher_of(change, origin)?;
    let progress = progress_of(&publisher, origin);
    if !follows(progress.as_ref(), origin.after) {
        outcomes.extend(insert.targets.iter().map(|_| InsertOutcome::Withheld));
        return Ok(Attempt::Decided);
    }
    let is_stored = |client: &[u8]| match &progress {
        None => false,
        Some(Progress::UpTo(last)) => client <= &last[..],
        Some(Progress::Complete) => true,
    };
    if let Some(refusal) = refused(change, insert, &is_stored)? {
        outcomes.extend(refusal);
        return Ok(Attempt::Decided);
    }
    let last = insert.targets.last().map(InsertTarget::progress_key);
    if progress != Some(Progress::Complete) && !advance(&mut publisher, origin, last.as_deref()) {
        return Ok(Attempt::PublisherFull);
    }
    store_all(change, insert, &is_stored, rows_left, outcomes)?;
    let Origin {
        client,
        incarnation,
        ..
    } = *origin;
    let record = Row::Publisher {
        client,
        incarnation,
    };
    // The end of the publisher removes its record only in its own partition.
    if is_foreign(change.tenant(), incarnation) && change.get(record)?.is_none() {
        schedule(
            change,
            (client, incarnation),
            PUBLISHER_GRACE_MS,
            Review::FIRST,
        )?;
    }
    change.put(record, &publisher.encode())?;
    Ok(Attempt::Decided)
}

/// Whether the record of what was stored of this publish is gone. Then the publish is late: its
/// session has ended, it is a will that every receiver has, or it is an event of a log that is closed. The record of a
/// publisher in another partition outlives it instead.
fn is_over(change: &Change<'_>, origin: &Origin<'_>) -> Result<bool, RowError> {
    let Origin {
        client,
        incarnation,
        number,
        ..
    } = *origin;
    if is_foreign(change.tenant(), incarnation) {
        return Ok(false);
    }
    if number == WILL_PUBLISH {
        return is_forgotten(change, client, incarnation);
    }
    if incarnation == PUBLISHER_INCARNATION {
        return Ok(!change.figures.has_log && !change.tenant().is_partition());
    }
    let session = change.session(client)?;
    Ok(session.is_none_or(|row| row.incarnation != incarnation || row.presence == Presence::Ended))
}

/// If a queue refuses the publish: the outcome for each target.
fn refused(
    change: &Change<'_>,
    insert: &Insert<'_>,
    is_stored: &dyn Fn(&[u8]) -> bool,
) -> Result<Option<Vec<InsertOutcome>>, RowError> {
    match insert.bounds.overflow {
        OverflowPolicy::DropOldest | OverflowPolicy::DropNewest | OverflowPolicy::Exceed => {
            return Ok(None);
        }
        OverflowPolicy::RefusePublisher => {}
    }
    let room = Room::new(&insert.bounds, queued_len(insert.body));
    let mut outcomes = Vec::with_capacity(insert.targets.len());
    let mut copies: BTreeMap<Cow<'_, [u8]>, u64> = BTreeMap::new();
    let mut all_copies = 0;
    for target in &insert.targets {
        if is_stored(&target.progress_key()) {
            outcomes.push(InsertOutcome::Duplicate);
            continue;
        }
        let Some(recipient) = recipient(change, target, &room)? else {
            outcomes.push(InsertOutcome::NoSubscription);
            continue;
        };
        let may_refuse =
            change.bounds.treats_backlogs_alike || !is_backlog(insert, &recipient.name);
        let copies = copies.entry(recipient.name).or_default();
        let room = room.of_queue(change, &recipient.row, all_copies - *copies);
        outcomes.push(
            match room.reached(&recipient.row, *copies).filter(|_| may_refuse) {
                Some(full) => InsertOutcome::Refused { full },
                None => InsertOutcome::Withheld,
            },
        );
        *copies += 1;
        all_copies += 1;
    }
    let is_refusal = |outcome: &InsertOutcome| matches!(outcome, InsertOutcome::Refused { .. });
    Ok(outcomes.iter().any(is_refusal).then_some(outcomes))
}

/// The queue that gets a message.
struct Recipient<'a> {
    name: Cow<'a, [u8]>,
    row: SessionRow,
    delivery: Cow<'a, Delivery>,
    /// Taken from the target, if this is the target's own queue.
    sent_below: u64,
    /// The session that the target names does not exist any more.
    session_is_gone: bool,
}

impl<'a> Recipient<'a> {
    fn own_queue(target: &'a InsertTarget<'_>, row: SessionRow) -> Self {
        Self {
            name: Cow::Borrowed(target.client),
            row,
            delivery: Cow::Borrowed(&target.delivery),
            sent_below: target.sent_below,
            session_is_gone: false,
        }
    }
}

/// The queue that gets the message for a target, if there is one. For a shared subscription this is
/// the shared queue if the member is offline or full, or if the shared queue has messages already.
fn recipient<'a>(
    change: &Change<'_>,
    target: &'a InsertTarget<'_>,
    room: &Room,
) -> Result<Option<Recipient<'a>>, RowError> {
    let now_ms = change.expiry_now_ms();
    let takes = |row: &SessionRow| row.incarnation == target.incarnation && row.is_alive(now_ms);
    let own = change.session(target.client)?.filter(takes);
    let waiting = match &target.delivery.share {
        None => None,
        Some(share) => shared_queue(change, &share.filter)?.map(|row| (share, row)),
    };
    let Some((share, waiting)) = waiting else {
        return Ok(own.map(|row| Recipient::own_queue(target, row)));
    };
    let is_free = |row: &SessionRow| row.presence == Presence::Online && room.fits(row);
    if let Some(row) = own.filter(|row| is_free(row) && waiting.queue_messages() == 0) {
        return Ok(Some(Recipient::own_queue(target, row)));
    }
    Ok(Some(Recipient {
        name: Cow::Owned(shared_queue_name(&share.filter)),
        row: waiting,
        delivery: Cow::Owned(share.published()),
        sent_below: SENT_UNKNOWN,
        session_is_gone: own.is_none() && target.incarnation != NO_MEMBER,
    }))
}

/// The queue for a message that was routed by a filter which its integration has just given up.
#[cold]
fn successor_of(
    change: &mut Change<'_>,
    target: &InsertTarget<'_>,
) -> Result<Option<Recipient<'static>>, RowError> {
    let Some(share) = &target.delivery.share else {
        return Ok(None);
    };
    let successor = managed::successor(change, &shared_queue_name(&share.filter))?;
    Ok(successor.map(|(name, row)| Recipient {
        name: Cow::Owned(name),
        row,
        delivery: Cow::Owned(share.published()),
        sent_below: SENT_UNKNOWN,
        session_is_gone: false,
    }))
}

/// Puts a message into the queues that do not have it yet, and adds an outcome for each target.
fn store_all(
    change: &mut Change<'_>,
    insert: &Insert<'_>,
    is_stored: &dyn Fn(&[u8]) -> bool,
    rows_left: &mut usize,
    outcomes: &mut Vec<InsertOutcome>,
) -> Result<(), RowError> {
    let mut insertion = Insertion {
        insert,
        location: None,
        body: None,
        rows_left,
    };
    for target in &insert.targets {
        outcomes.push(if is_stored(&target.progress_key()) {
            InsertOutcome::Duplicate
        } else {
            insertion.store(change, target)?
        });
    }
    Ok(())
}

/// One message that is being put into queues.
struct Insertion<'a> {
    insert: &'a Insert<'a>,
    /// Where the body is. Set when the first queue takes the message.
    location: Option<BodyLocation>,
    /// A copy of the body for the owners to which it is handed off. Set for the first one.
    body: Option<Bytes>,
    /// Rows that may still be changed to make room.
    rows_left: &'a mut usize,
}

impl Insertion<'_> {
    fn store(
        &mut self,
        change: &mut Change<'_>,
        target: &InsertTarget<'_>,
    ) -> Result<InsertOutcome, RowError> {
        let room = Room::new(&self.insert.bounds, queued_len(self.insert.body));
        let mut found = recipient(change, target, &room)?;
        if found.is_none() {
            found = successor_of(change, target)?;
        }
        let Some(recipient) = &mut found else {
            return Ok(InsertOutcome::NoSubscription);
        };
        if is_backlog(self.insert, &recipient.name) {
            return self.store_in_backlog(change, recipient, &room);
        }
        let room = room.of_queue(change, &recipient.row, 0);
        self.store_in(change, recipient, room, self.insert.bounds.overflow)
    }

    fn store_in_backlog(
        &mut self,
        change: &mut Change<'_>,
        recipient: &mut Recipient<'_>,
        room: &Room,
    ) -> Result<InsertOutcome, RowError> {
        let (room, mut overflow) = match change.bounds.treats_backlogs_alike {
            true => (
                room.of_queue(change, &recipient.row, 0),
                self.insert.bounds.overflow,
            ),
            false => (
                room.of_backlog(change, &recipient.row),
                OverflowPolicy::DropOldest,
            ),
        };
        // Messages in a transfer reach their target anyway, so they must not count as dropped.
        if overflow == OverflowPolicy::DropOldest
            && open_transfer(change, &recipient.name, &recipient.row)?.is_some()
        {
            overflow = OverflowPolicy::DropNewest;
        }
        let outcome = self.store_in(change, recipient, room, overflow)?;
        if let InsertOutcome::Overflowed { dropped, stored } = outcome {
            // A consumer may still deliver its oldest messages. They count when it settles them.
            let certain = match is_consumer(&recipient.name) {
                true => u64::from(!stored),
                false => u64::from(dropped),
            };
            managed::count_dropped(change, &recipient.name, certain)?;
        }
        Ok(outcome)
    }

    #[inline]
    fn store_in(
        &mut self,
        change: &mut Change<'_>,
        recipient: &mut Recipient<'_>,
        room: Room,
        overflow: OverflowPolicy,
    ) -> Result<InsertOutcome, RowError> {
        let (row, limits) = (&mut recipient.row, room);
        let room = match overflow == OverflowPolicy::Exceed {
            true => Room::new(&QueueBounds::NONE, 0),
            false => room,
        };
        let reached = room.reached(row, 0);
        if let Some(outcome) = Self::refuse_if_full(overflow, &room, row) {
            if let (Some(bound), InsertOutcome::Overflowed { .. }) = (reached, outcome) {
                change.report(&recipient.name, QueueIncident::Overflowed(bound), 1);
            }
            return Ok(outcome);
        }
        let sent_below = match recipient.sent_below {
            SENT_UNKNOWN | SENT_WITHIN_SPAN => row.sent_below,
            known => row.sent_below.max(known.min(row.next)),
        };
        let is_online = row.presence == Presence::Online;
        row.sent_below = match recipient.sent_below {
            SENT_WITHIN_SPAN if is_online && !room.fits(row) => {
                sent_below.max(span_end(change, &recipient.name, row)?)
            }
            SENT_UNKNOWN if is_online => row.next.min(row.cursor.saturating_add(SPAN_MAX)),
            _ => sent_below,
        };
        let dropped = make_room(change, &recipient.name, row, &room, self.rows_left)?;
        row.sent_below = sent_below;
        let stored = room.fits(row);
        if stored {
            self.append(change, recipient)?;
        }
        change.put_session(&recipient.name, &recipient.row);
        let lost = dropped.saturating_add(u32::from(!stored));
        if let Some(bound) = reached {
            change.report(
                &recipient.name,
                QueueIncident::Overflowed(bound),
                lost.into(),
            );
        } else if let Some((bound, usage)) = limits.became_nearly_full(&recipient.row) {
            change.report(&recipient.name, QueueIncident::NearlyFull(bound), usage);
        }
        Ok(match lost {
            0 if recipient.session_is_gone => InsertOutcome::StoredForShare,
            0 => InsertOutcome::Stored,
            dropped => InsertOutcome::Overflowed { dropped, stored },
        })
    }

    /// The outcome if the queue is full and does not make room for the new message.
    fn refuse_if_full(
        overflow: OverflowPolicy,
        room: &Room,
        row: &SessionRow,
    ) -> Option<InsertOutcome> {
        let full = room.reached(row, 0)?;
        match overflow {
            OverflowPolicy::Exceed => None,
            OverflowPolicy::DropOldest if room.can_ever_fit() => None,
            OverflowPolicy::DropOldest | OverflowPolicy::DropNewest => {
                Some(InsertOutcome::Overflowed {
                    dropped: 1,
                    stored: false,
                })
            }
            OverflowPolicy::RefusePublisher => Some(InsertOutcome::Refused { full }),
        }
    }

    fn append(
        &mut self,
        change: &mut Change<'_>,
        recipient: &mut Recipient<'_>,
    ) -> Result<(), RowError> {
        let location = match self.location {
            Some(location) => location,
            None => *self.location.insert(change.store_body(self.insert.body)?),
        };
        let reference = Reference {
            chunk: location.block.chunk,
            offset: location.offset,
            len: location.len,
            delivery: &recipient.delivery,
        };
        let entry = change.entry();
        let body = self.insert.body;
        let is_handed_off = recipient.row.presence == Presence::Online
            && Appended::is_simple(body, reference.delivery);
        let copy = || Bytes::copy_from_slice(body);
        let body = is_handed_off.then(|| self.body.get_or_insert_with(copy).clone());
        change.append(&recipient.name, &mut recipient.row, entry, reference, body)
    }
}
