//! Wills are stored, started, cancelled and removed.
//!
//! The rules are in `dataplane/protocols/messages.md, Wills`.

use tessera_shard::RowError;

use super::change::{Change, decoded};
use crate::bounds::{REMOVED_BYTES_MAX, WILL_GRACE_MS, WILLS_MAX};
use crate::command::{Attach, NewWill};
use crate::keys::{Row, wills_of};
use crate::reply::Reply;
use crate::rows::Presence;
use crate::session::WillEnd;
use crate::will::{WillRow, WillState};

/// What happens to the client's session when the client connects again.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum NextSession {
    /// It goes on. A will whose delay has not passed is not published (MQTT-3.1.3-9).
    Resumed,
    /// It has ended. So the delay of each will has ended too.
    New,
}

/// The client has connected again: decides whether its earlier wills are published. An armed will
/// belongs to a connection that this one takes over.
pub(super) fn decide_earlier_wills(
    change: &mut Change<'_>,
    attach: &Attach<'_>,
    next: NextSession,
) -> Result<(), RowError> {
    let (client, now_ms) = (attach.client, change.now_ms());
    let back_ms = attach.arrived_ms.min(now_ms);
    for (number, row) in wills(change, client)? {
        // A will without a delay is published even if the client comes back at once.
        let is_waited_for = next == NextSession::Resumed && row.delay_seconds > 0;
        let is_cancelled = match row.state {
            // Its node has failed, and the client came back before anybody noticed.
            WillState::Armed if !attach.takes_over => true,
            WillState::Armed | WillState::Held => is_waited_for,
            WillState::Waiting { due_ms } => is_waited_for && due_ms > back_ms,
            WillState::Grace { due_ms } => due_ms > back_ms,
        };
        if row.state.is_in_grace() || (row.state == WillState::Armed && !attach.takes_over) {
            change.note_returned();
        }
        if is_cancelled {
            remove(change, client, number, &row)?;
        } else {
            let due = WillState::Waiting { due_ms: now_ms };
            start(change, client, number, row, due, now_ms)?;
        }
    }
    Ok(())
}

/// Stores the will of a new connection, and returns its number. If too many wills wait, the oldest
/// one is removed.
pub(super) fn arm(
    change: &mut Change<'_>,
    client: &[u8],
    will: &NewWill<'_>,
) -> Result<u64, RowError> {
    let earlier = wills(change, client)?;
    if let Some((number, oldest)) = earlier.first().filter(|_| earlier.len() >= WILLS_MAX) {
        remove(change, client, *number, oldest)?;
    }
    change.figures.last_incarnation += 1;
    let number = change.figures.last_incarnation;
    let row = WillRow {
        state: WillState::Armed,
        delay_seconds: will.delay_seconds,
        body: will.body.to_vec(),
    };
    change.put(Row::Will { client, number }, &row.encode())?;
    change.put(Row::Online { client }, &[])?;
    Ok(number)
}

/// The client's connection has ended. Its session ends at `session_due_ms`; `None`: never.
pub(super) fn connection_ended(
    change: &mut Change<'_>,
    client: &[u8],
    end: WillEnd,
    session_due_ms: Option<u64>,
) -> Result<(), RowError> {
    for (number, row) in wills(change, client)? {
        end_one(change, client, number, row, end, session_due_ms)?;
    }
    Ok(())
}

/// Decides about the will of a connection that has ended. The session was transient, or the node of
/// the connection was taken for failed.
pub(super) fn end_will(
    change: &mut Change<'_>,
    client: &[u8],
    number: u64,
    end: WillEnd,
) -> Result<Reply, RowError> {
    let Some(row) = will(change, client, number)? else {
        return Ok(Reply::Unknown);
    };
    let session = change.session(client)?;
    let ends_ms = match session.map(|row| row.presence) {
        Some(Presence::Offline { due_ms }) => {
            due_ms.and_then(|due_ms| change.figures.expiry_clock.reaches(due_ms))
        }
        Some(Presence::Online | Presence::Ended) | None => Some(change.now_ms()),
    };
    if row.state.due_ms().is_none() && session.is_none() {
        change.delete(Row::Online { client })?;
    }
    end_one(change, client, number, row, end, ends_ms)?;
    Ok(Reply::Done)
}

/// The connection of a will has ended because of its client, and is detached later.
pub(super) fn hold(change: &mut Change<'_>, client: &[u8], number: u64) -> Result<Reply, RowError> {
    let armed = will(change, client, number)?.filter(|row| row.state == WillState::Armed);
    if let Some(mut row) = armed {
        row.state = WillState::Held;
        change.put(Row::Will { client, number }, &row.encode())?;
    }
    Ok(Reply::Done)
}

/// A node is about to publish a due will. Without its delay and its grace, the client's return cannot cancel it.
pub(super) fn claim(
    change: &mut Change<'_>,
    client: &[u8],
    number: u64,
) -> Result<Reply, RowError> {
    let Some(mut row) = will(change, client, number)? else {
        return Ok(Reply::Unknown);
    };
    let Some(due_ms) = row.state.due_ms() else {
        return Ok(Reply::Unknown);
    };
    (row.state, row.delay_seconds) = (WillState::Waiting { due_ms }, 0);
    change.put(Row::Will { client, number }, &row.encode())?;
    Ok(Reply::Done)
}

/// Whether the will was removed, or never existed. Then whoever still publishes it has old
/// information.
pub(super) fn is_forgotten(
    change: &Change<'_>,
    client: &[u8],
    number: u64,
) -> Result<bool, RowError> {
    Ok(will(change, client, number)?.is_none())
}

/// Whether the client has a will whose connection is not detached.
pub(super) fn has_undetached(change: &mut Change<'_>, client: &[u8]) -> Result<bool, RowError> {
    let wills = wills(change, client)?;
    Ok(wills.iter().any(|(_, row)| row.state.due_ms().is_none()))
}

/// Every receiver has the will, or the policy does not allow it.
pub(super) fn forget(
    change: &mut Change<'_>,
    client: &[u8],
    number: u64,
) -> Result<Reply, RowError> {
    if let Some(row) = will(change, client, number)? {
        remove(change, client, number, &row)?;
    }
    Ok(Reply::Done)
}

fn end_one(
    change: &mut Change<'_>,
    client: &[u8],
    number: u64,
    row: WillRow,
    end: WillEnd,
    session_due_ms: Option<u64>,
) -> Result<(), RowError> {
    match row.state {
        WillState::Armed | WillState::Held | WillState::Grace { .. } => {}
        WillState::Waiting { .. } => return Ok(()),
    }
    let now_ms = change.now_ms();
    let delayed_ms = now_ms.saturating_add(u64::from(row.delay_seconds) * 1_000);
    let due_ms = session_due_ms.map_or(delayed_ms, |ends_ms| ends_ms.min(delayed_ms));
    let grace_ends_ms = now_ms.saturating_add(WILL_GRACE_MS);
    match end {
        WillEnd::Dropped => remove(change, client, number, &row),
        WillEnd::PublishedUnlessBack if due_ms <= grace_ends_ms && row.state != WillState::Held => {
            let grace = WillState::Grace {
                due_ms: grace_ends_ms,
            };
            start(change, client, number, row, grace, grace_ends_ms)
        }
        WillEnd::Published | WillEnd::PublishedUnlessBack => {
            let waiting = WillState::Waiting { due_ms };
            start(change, client, number, row, waiting, due_ms)
        }
    }
}

/// Sets the time when a will is due, or makes it earlier.
fn start(
    change: &mut Change<'_>,
    client: &[u8],
    number: u64,
    mut row: WillRow,
    state: WillState,
    due_ms: u64,
) -> Result<(), RowError> {
    if let Some(before_ms) = row.state.due_ms() {
        if before_ms <= due_ms {
            return Ok(());
        }
        delete_due(change, client, number, before_ms)?;
    }
    row.state = state;
    change.put(Row::Will { client, number }, &row.encode())?;
    let due = Row::WillDue {
        due_ms,
        client,
        number,
    };
    change.put(due, &[])?;
    change.note_will_due(due_ms);
    Ok(())
}

fn remove(
    change: &mut Change<'_>,
    client: &[u8],
    number: u64,
    row: &WillRow,
) -> Result<(), RowError> {
    if let Some(due_ms) = row.state.due_ms() {
        delete_due(change, client, number, due_ms)?;
    }
    // Queues remembered the will here, so that a repeat would be stored once.
    change.delete(Row::Publisher {
        client,
        incarnation: number,
    })?;
    change.delete(Row::Will { client, number })
}

fn delete_due(
    change: &mut Change<'_>,
    client: &[u8],
    number: u64,
    due_ms: u64,
) -> Result<(), RowError> {
    change.delete(Row::WillDue {
        due_ms,
        client,
        number,
    })
}

fn will(change: &Change<'_>, client: &[u8], number: u64) -> Result<Option<WillRow>, RowError> {
    match change.get(Row::Will { client, number })? {
        None => Ok(None),
        Some(value) => decoded(WillRow::decode(&value), "will").map(Some),
    }
}

/// The client's wills, the oldest first.
fn wills(change: &mut Change<'_>, client: &[u8]) -> Result<Vec<(u64, WillRow)>, RowError> {
    let span = wills_of(change.tenant(), client);
    // The usual limit of bytes is for steps that can be repeated. These few wills are all needed
    // now.
    let page = change.page(
        &span,
        WILLS_MAX,
        REMOVED_BYTES_MAX.saturating_mul(WILLS_MAX),
    )?;
    let rows = page.rows.iter();
    rows.map(|(key, value)| {
        let (_, Row::Will { number, .. }) = decoded(Row::parse(key), "key")? else {
            return Err(RowError::undecodable("key"));
        };
        Ok((number, decoded(WillRow::decode(value), "will")?))
    })
    .collect()
}
