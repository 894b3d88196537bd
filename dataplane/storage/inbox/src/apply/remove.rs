//! Ends sessions. The end itself is one small change; the other rows are removed in bounded steps.
//!
//! An ended session keeps an [`EndedRow`] until all its rows are gone. Subscriptions are removed
//! last in each step, after their routes in dist. So if a process dies in between, the next one
//! finds them again.

use tessera_shard::RowError;

use super::change::{Change, decoded};
use super::ended::{ended_row, keep_ended, remove_session};
use super::managed;
use super::share::{self, continue_return};
use crate::batch::Batch;
use crate::bounds::{REMOVED_BYTES_MAX, REMOVED_ROWS_MAX};
use crate::incidents::QueueIncident;
use crate::keys::{Row, is_shared_queue_name, session_rows_of};
use crate::reply::Reply;
use crate::rows::{EndedRow, Presence, SessionRow};

/// Ends a session that has expired. For an offline session that goes on: continues to return
/// messages to shared queues.
pub(super) fn expire(change: &mut Change<'_>, client: &[u8]) -> Result<Reply, RowError> {
    let Some(row) = change.session(client)? else {
        return Ok(Reply::Done);
    };
    if row.presence == Presence::Online {
        return Ok(Reply::Done);
    }
    if !row.is_alive(change.expiry_now_ms()) {
        end(change, client, row)?;
        return Ok(Reply::Ended);
    }
    let step = continue_return(change, client, &row)?;
    Ok(step.map_or(Reply::Done, |done| Reply::Offline { done }))
}

/// Pauses or resumes the expiry of all sessions of the tenant.
pub(super) fn set_expiry_paused(change: &mut Change<'_>, is_paused: bool) -> Reply {
    let now_ms = change.now_ms();
    change.figures.expiry_clock.set_paused(is_paused, now_ms);
    // The leader looks again: sessions are due at other times now, and this command may have come late.
    change.note_due(0);
    Reply::Done
}

/// Ends a session or a shared queue. It cannot be resumed and does not count any more, and another
/// one with the same name may start. A small session without subscriptions is removed completely
/// here.
pub(super) fn end(
    change: &mut Change<'_>,
    name: &[u8],
    session: SessionRow,
) -> Result<(), RowError> {
    if is_shared_queue_name(name) {
        return share::end_queue(change, name, session);
    }
    if session.presence != Presence::Ended && !session.is_alive(change.expiry_now_ms()) {
        let expiry_seconds = session.expiry_seconds;
        let incident = QueueIncident::Expired { expiry_seconds };
        change.report(name, incident, session.queue_messages());
    }
    let was_counted = remove_session(change, name, &session)?;
    if was_counted && session.subscriptions == 0 {
        let ended = ended_row(name, session);
        if remove_step(change, &ended, None)? {
            return Ok(());
        }
    }
    keep_ended(change, name, session)
}

/// Removes some rows of an ended session. `through`: the routes of its subscriptions up to this
/// filter are gone, in the order of their keys.
pub(super) fn remove_ended(
    change: &mut Change<'_>,
    incarnation: u64,
    through: Option<&[u8]>,
) -> Result<Reply, RowError> {
    let Some(value) = change.get(Row::Ended { incarnation })? else {
        return Ok(Reply::Done);
    };
    let ended = decoded(EndedRow::decode(&value), "ended session")?;
    if !remove_step(change, &ended, through)? {
        return Ok(Reply::More);
    }
    change.delete(Row::Ended { incarnation })?;
    Ok(Reply::Done)
}

/// `true`: no rows are left.
fn remove_step(
    change: &mut Change<'_>,
    ended: &EndedRow,
    through: Option<&[u8]>,
) -> Result<bool, RowError> {
    let (name, session) = (&ended.name[..], &ended.session);
    let of = session.prefix(name);
    let span = session_rows_of(change.tenant(), of);
    let last = through.map(|filter| Row::Subscription { of, filter }.key(change.tenant()));
    let page = change.page(&span, REMOVED_ROWS_MAX, REMOVED_BYTES_MAX)?;
    let mut successor = managed::successor(change, name)?;
    for (key, value) in &page.rows {
        if change.is_step_full() {
            return Ok(false);
        }
        let (_, row) = decoded(Row::parse(key), "key")?;
        match row {
            Row::Queue { last, .. } => {
                let batch = decoded(Batch::decode(value), "batch")?;
                if let Some((to, queue)) = &mut successor {
                    share::pass_on_batch(change, session, (last, &batch), (to.as_slice(), queue))?;
                } else {
                    let lost = share::return_batch(change, name, session, last, &batch)?;
                    change.report(name, QueueIncident::Ended, lost);
                    managed::count_dropped(change, name, lost)?;
                }
                change.delete_batch(key, &batch)?;
                continue;
            }
            // Its route may still exist.
            Row::Subscription { .. } if last.as_ref().is_none_or(|last| key > last) => {
                return Ok(false);
            }
            Row::Subscription { filter, .. } => share::leave(change, filter)?,
            Row::Received { .. } | Row::Mark { .. } => {}
            Row::Tenant
            | Row::Session { .. }
            | Row::Block(_)
            | Row::BlockRefs(_)
            | Row::Due { .. }
            | Row::Online { .. }
            | Row::Will { .. }
            | Row::WillDue { .. }
            | Row::Publisher { .. }
            | Row::Registration { .. }
            | Row::Ended { .. }
            | Row::Review(_)
            | Row::Integration(_)
            | Row::Managed { .. }
            | Row::Transfer { .. }
            | Row::TransferPause => return Err(RowError::undecodable("key")),
        }
        change.delete_key(key)?;
    }
    if page.more {
        return Ok(false);
    }
    change.delete(Row::Publisher {
        client: name,
        incarnation: session.incarnation,
    })?;
    Ok(true)
}
