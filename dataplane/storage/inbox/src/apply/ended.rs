//! The end of a session or of a shared queue: its own row goes at once. An [`EndedRow`] stays while it has
//! other rows.

use tessera_shard::RowError;
use tessera_tenancy::is_http_client;

use super::change::{Change, index_row_of};
use super::managed;
use crate::keys::{Row, is_shared_queue_name};
use crate::rows::{EndedRow, Presence, SessionRow};

/// Removes the session row and its index rows, and counts the session out. `false`: an earlier version
/// had counted it out, and left its rows.
pub(super) fn remove_session(
    change: &mut Change<'_>,
    name: &[u8],
    session: &SessionRow,
) -> Result<bool, RowError> {
    if let Some(index_row) = index_row_of(name, session.presence) {
        change.delete(index_row)?;
    }
    change.delete(Row::Due {
        due_ms: 0,
        client: name,
    })?;
    change.delete_session(name)?;
    let is_counted = session.presence != Presence::Ended;
    if is_counted {
        count_out(change, name, session)?;
        managed::end(change, name, session)?;
    }
    Ok(is_counted)
}

/// Remembers an ended session until its other rows are removed.
pub(super) fn keep_ended(
    change: &mut Change<'_>,
    name: &[u8],
    session: SessionRow,
) -> Result<(), RowError> {
    let incarnation = session.incarnation;
    let ended = ended_row(name, session);
    change.put(Row::Ended { incarnation }, &ended.encode())?;
    change.note_ended();
    Ok(())
}

pub(super) fn ended_row(name: &[u8], session: SessionRow) -> EndedRow {
    EndedRow {
        name: name.to_vec(),
        session: SessionRow {
            presence: Presence::Ended,
            ..session
        },
    }
}

fn count_out(change: &mut Change<'_>, name: &[u8], session: &SessionRow) -> Result<(), RowError> {
    let is_counted = !is_shared_queue_name(name) && !managed::is_managed(change, name)?;
    let figures = &mut change.figures;
    if is_counted {
        figures.sessions = figures.sessions.saturating_sub(1);
        if is_http_client(name) {
            figures.http_sessions = figures.http_sessions.saturating_sub(1);
        }
        figures.subscriptions = figures
            .subscriptions
            .saturating_sub(u64::from(session.subscriptions));
    }
    figures.queue_messages = figures
        .queue_messages
        .saturating_sub(session.queue_messages());
    figures.queue_bytes = figures.queue_bytes.saturating_sub(session.queue_bytes);
    Ok(())
}
