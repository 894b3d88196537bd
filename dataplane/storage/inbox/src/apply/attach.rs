//! Connections take sessions, and leave them.

use tessera_shard::RowError;
use tessera_tenancy::PrincipalId;

use super::change::Change;
use super::remove::end;
use super::share::return_unsent;
use super::will::{self, NextSession};
use super::{managed, registration};
use crate::bounds::SPAN_MAX;
use crate::command::{Attach, Fence, StoreSession};
use crate::keys::Row;
use crate::reply::{AttachOutcome, Attachment, Reply};
use crate::rows::{Presence, SessionRow};
use crate::session::{EXPIRY_NEVER, TenantFigures, WillEnd};
use crate::session_end::SessionEnd;
use crate::tenant_bounds::is_full;

/// Takes a stored session over, or makes a new one. With clean start, or if the old session has
/// expired, the old session ends first.
pub(super) fn attach(change: &mut Change<'_>, attach: &Attach<'_>) -> Result<Reply, RowError> {
    let used = TenantFigures::from(change.figures).for_devices();
    attach_within_bounds(change, attach, used)
}

/// The same for an inner connection, whose session and registration are counted apart from those of devices.
pub(super) fn attach_http(change: &mut Change<'_>, attach: &Attach<'_>) -> Result<Reply, RowError> {
    let was_registered = registration::number(change, attach.client)?.is_some();
    let used = TenantFigures::from(change.figures).for_http();
    let reply = attach_within_bounds(change, attach, used)?;
    if let Reply::Attach {
        outcome,
        registration,
        ..
    } = &reply
    {
        let is_new = matches!(outcome, AttachOutcome::Owned { resumed: false, .. });
        change.figures.http_sessions += u64::from(is_new);
        change.figures.http_registrations += u64::from(registration.is_some() && !was_registered);
    }
    Ok(reply)
}

/// `used` is what counts against the tenant's bounds for this kind of client.
fn attach_within_bounds(
    change: &mut Change<'_>,
    attach: &Attach<'_>,
    used: TenantFigures,
) -> Result<Reply, RowError> {
    if registration::is_of_other_principal(change, attach)? {
        return Ok(refused(AttachOutcome::OtherPrincipal));
    }
    let latest = Attachment::of(change.session(attach.client)?.as_ref());
    if attach.latest.is_some_and(|known| known != latest) {
        return Ok(refused(AttachOutcome::Changed(latest)));
    }
    if let Some(elsewhere) = registration::elsewhere(change, attach)? {
        return Ok(refused(elsewhere));
    }
    if is_full(used.connections, change.bounds.connections)
        && attach.owner.is_some()
        && registration::number(change, attach.client)?.is_none()
    {
        return Ok(refused(AttachOutcome::TooManyConnections));
    }
    let Some(mut row) = change.session(attach.client)? else {
        if attach.create && is_full(used.sessions, change.bounds.sessions) {
            return Ok(refused(AttachOutcome::TooManySessions));
        }
        return begin(change, attach, None);
    };
    let arrived_ms = attach.arrived_ms.min(change.now_ms());
    let alive = row.is_alive(change.figures.expiry_clock.time_at(arrived_ms));
    if alive && row.principal != attach.principal {
        return Ok(refused(AttachOutcome::OtherPrincipal));
    }
    // A session for shared subscriptions was made whatever the limit. It must not become one that stays.
    let others = used.sessions.saturating_sub(1);
    if attach.create && row.is_only_for_shares() && is_full(others, change.bounds.sessions) {
        return Ok(refused(AttachOutcome::TooManySessions));
    }
    // A session without expiry has ended with the connection that owned it.
    if alive && !attach.clean_start && row.expiry_seconds > 0 {
        return resume(change, attach, row);
    }
    if row.presence == Presence::Online {
        assume_sent(&mut row);
    }
    end(change, attach.client, row)?;
    begin(change, attach, end_of_former(&row, alive))
}

/// Why the session ends that the client had before this attach. `None`: for the client there was none.
const fn end_of_former(row: &SessionRow, alive: bool) -> Option<SessionEnd> {
    if row.is_only_for_shares() || matches!(row.presence, Presence::Ended) {
        None
    } else if !alive {
        Some(SessionEnd::Expired)
    } else if row.expiry_seconds == 0 {
        Some(SessionEnd::Disconnected)
    } else {
        Some(SessionEnd::CleanStart)
    }
}

/// The attach did not succeed.
const fn refused(outcome: AttachOutcome) -> Reply {
    Reply::Attach {
        outcome,
        ended: None,
        will: None,
        registration: None,
    }
}

/// Makes a stored session for the owner of a transient one. It ends with the connection.
pub(super) fn store_session(
    change: &mut Change<'_>,
    request: &StoreSession<'_>,
) -> Result<Reply, RowError> {
    let StoreSession {
        client,
        principal,
        registration,
    } = *request;
    let is_elsewhere = match registration {
        None => false,
        Some(number) => !registration::is_registered(change, client, number)?,
    };
    if is_elsewhere || change.session(client)?.is_some() {
        return Ok(Reply::Stale);
    }
    Ok(Reply::Attach {
        outcome: begin_stored(change, client, principal, 0)?,
        ended: None,
        will: None,
        registration: None,
    })
}

/// The owner leaves. A session without expiry ends.
pub(super) fn detach(
    change: &mut Change<'_>,
    fence: Fence<'_>,
    expiry_seconds: Option<u32>,
    sent_below: u64,
    will: WillEnd,
) -> Result<Reply, RowError> {
    let Some(mut row) = change.owned(fence)? else {
        return Ok(Reply::Stale);
    };
    row.expiry_seconds = expiry_seconds.unwrap_or(row.expiry_seconds);
    row.sent_below = row.sent_below.max(sent_below.min(row.next));
    let unsent_from = row.sent_below;
    go_offline(change, fence.client, row, will, unsent_from)
}

/// The owner is gone, and no detach arrived.
pub(super) fn set_offline(
    change: &mut Change<'_>,
    client: &[u8],
    registration: Option<u64>,
    will: WillEnd,
) -> Result<Reply, RowError> {
    // The client may have come back meanwhile, through another node.
    if registration::number(change, client)? != registration {
        return Ok(Reply::Done);
    }
    registration::remove(change, client)?;
    match change.session(client)? {
        Some(mut row) if row.presence == Presence::Online => {
            let unsent_from = row.sent_below;
            assume_sent(&mut row);
            go_offline(change, client, row, will, unsent_from)
        }
        Some(_) => Ok(Reply::Done),
        None => {
            let now_ms = change.now_ms();
            will::connection_ended(change, client, will, Some(now_ms))?;
            change.delete(Row::Online { client })?;
            Ok(Reply::Done)
        }
    }
}

/// `ended`: why the client's former session has ended.
fn begin(
    change: &mut Change<'_>,
    attach: &Attach<'_>,
    ended: Option<SessionEnd>,
) -> Result<Reply, RowError> {
    will::decide_earlier_wills(change, attach, NextSession::New)?;
    if !attach.create {
        return Ok(Reply::Attach {
            outcome: AttachOutcome::Absent,
            ended,
            will: arm(change, attach)?,
            registration: registration::register(change, attach)?,
        });
    }
    let outcome = begin_stored(
        change,
        attach.client,
        attach.principal,
        attach.expiry_seconds,
    )?;
    Ok(Reply::Attach {
        outcome,
        ended,
        will: arm(change, attach)?,
        registration: registration::register(change, attach)?,
    })
}

fn begin_stored(
    change: &mut Change<'_>,
    client: &[u8],
    principal: PrincipalId,
    expiry_seconds: u32,
) -> Result<AttachOutcome, RowError> {
    change.figures.last_incarnation += 1;
    change.figures.sessions += managed::weight(change, client)?;
    let incarnation = change.figures.last_incarnation;
    let row = SessionRow::new(incarnation, principal, expiry_seconds);
    change.put(Row::Online { client }, &[])?;
    change.put_session(client, &row);
    Ok(AttachOutcome::Owned {
        incarnation,
        epoch: row.epoch,
        resumed: false,
    })
}

fn resume(
    change: &mut Change<'_>,
    attach: &Attach<'_>,
    mut row: SessionRow,
) -> Result<Reply, RowError> {
    if row.presence == Presence::Online {
        assume_sent(&mut row);
    } else if row.shares > 0 {
        // Messages that were still to be returned to shared queues belong to this client again.
        let client = attach.client;
        change.delete(Row::Due { due_ms: 0, client })?;
    }
    row.epoch += 1;
    row.expiry_seconds = attach.expiry_seconds;
    change.set_presence(attach.client, &mut row, Presence::Online)?;
    change.put_session(attach.client, &row);
    will::decide_earlier_wills(change, attach, NextSession::Resumed)?;
    let outcome = AttachOutcome::Owned {
        incarnation: row.incarnation,
        epoch: row.epoch,
        resumed: true,
    };
    Ok(Reply::Attach {
        outcome,
        ended: None,
        will: arm(change, attach)?,
        registration: registration::register(change, attach)?,
    })
}

/// Stores the will that came with the attach. If there is none and the client has no stored
/// session, its index row is removed.
fn arm(change: &mut Change<'_>, attach: &Attach<'_>) -> Result<Option<u64>, RowError> {
    match &attach.will {
        Some(will) => will::arm(change, attach.client, will).map(Some),
        None if attach.create => Ok(None),
        None => {
            let client = attach.client;
            if change.session(client)?.is_none() {
                change.delete(Row::Online { client })?;
            }
            Ok(None)
        }
    }
}

fn go_offline(
    change: &mut Change<'_>,
    client: &[u8],
    mut row: SessionRow,
    will: WillEnd,
    unsent_from: u64,
) -> Result<Reply, RowError> {
    registration::remove(change, client)?;
    let will_deadline_ms = due(change.now_ms(), row.expiry_seconds);
    will::connection_ended(change, client, will, will_deadline_ms)?;
    if row.expiry_seconds == 0 {
        end(change, client, row)?;
        return Ok(Reply::Ended);
    }
    let due_ms = due(change.expiry_now_ms(), row.expiry_seconds);
    change.set_presence(client, &mut row, Presence::Offline { due_ms })?;
    change.put_session(client, &row);
    Ok(Reply::Offline {
        done: return_unsent(change, client, &row, unsent_from)?,
    })
}

fn due(now_ms: u64, expiry_seconds: u32) -> Option<u64> {
    let seconds = (expiry_seconds != EXPIRY_NEVER).then_some(expiry_seconds)?;
    Some(now_ms.saturating_add(u64::from(seconds) * 1_000))
}

/// It is not known what the owner has sent. So every message that fits into a receive window counts
/// as sent.
pub(super) fn assume_sent(row: &mut SessionRow) {
    row.sent_below = row
        .sent_below
        .max(row.next.min(row.cursor.saturating_add(SPAN_MAX)));
}
