//! Subscriptions of a session. A subscription is recorded before its route is added in dist, and
//! confirmed after that. To remove one: record this, remove the route, confirm.
//!
//! The rules are in `dataplane/protocols/messages.md, Subscriptions`.

use tessera_shard::RowError;

use super::change::Change;
use super::{managed, share};
use crate::bounds::{SUBSCRIPTION_ROWS_MAX, SUBSCRIPTIONS_MAX, rows_of_filter};
use crate::command::{Fence, NewSubscription};
use crate::keys::{Row, SessionPrefix, is_shared, shared_queue_name};
use crate::reply::Reply;
use crate::rows::{SessionRow, Stage, SubscriptionRow};
use crate::session::Intent;
use crate::tenant_bounds::is_full;

/// Records subscriptions before their routes are added. Returns for each whether the client had it
/// already.
pub(super) fn subscribe(
    change: &mut Change<'_>,
    fence: Fence<'_>,
    subscriptions: &[NewSubscription<'_>],
) -> Result<Reply, RowError> {
    if !is_one_step(subscriptions.iter().map(|new| new.filter)) {
        return Ok(Reply::Malformed);
    }
    let Some(mut session) = change.owned(fence)? else {
        return Ok(Reply::Stale);
    };
    let before = session;
    let intents = subscriptions
        .iter()
        .map(|new| subscribe_one(change, fence.client, &mut session, new))
        .collect::<Result<_, _>>()?;
    if session != before {
        change.put_session(fence.client, &session);
    }
    Ok(Reply::Intended(intents))
}

fn subscribe_one(
    change: &mut Change<'_>,
    client: &[u8],
    session: &mut SessionRow,
    new: &NewSubscription<'_>,
) -> Result<Intent, RowError> {
    let of = session.prefix(client);
    let before = change.subscription(of, new.filter)?;
    if before.is_none() {
        if session.subscriptions >= SUBSCRIPTIONS_MAX {
            return Ok(Intent::Full);
        }
        if is_full(change.figures.subscriptions, change.bounds.subscriptions) {
            return Ok(Intent::TenantFull);
        }
        if is_shared(new.filter) {
            let members =
                share::shared_queue(change, new.filter)?.map_or(0, |row| row.subscriptions);
            if is_full(members.into(), change.bounds.share_members) {
                return Ok(Intent::ShareFull);
            }
        }
        share::join(change, session, new.filter)?;
        session.subscriptions += 1;
        if !managed::is_managed(change, client)? {
            change.figures.subscriptions += 1;
        } else if is_shared(new.filter) {
            managed::manage(change, &shared_queue_name(new.filter))?;
        }
    }
    let row = SubscriptionRow {
        stage: Stage::Intended,
        options: new.options,
        subscription_id: new.subscription_id,
    };
    put(change, of, new.filter, row)?;
    let is_known = before.is_some_and(|before| before.stage != Stage::Leaving);
    Ok(if is_known { Intent::Known } else { Intent::New })
}

/// Records that routes will be removed.
pub(super) fn unsubscribe(
    change: &mut Change<'_>,
    fence: Fence<'_>,
    filters: &[&[u8]],
) -> Result<Reply, RowError> {
    if !is_one_step(filters.iter().copied()) {
        return Ok(Reply::Malformed);
    }
    let Some(session) = change.owned(fence)? else {
        return Ok(Reply::Stale);
    };
    let of = session.prefix(fence.client);
    for filter in filters {
        if let Some(before) = change.subscription(of, filter)? {
            let row = SubscriptionRow {
                stage: Stage::Leaving,
                ..before
            };
            put(change, of, filter, row)?;
        }
    }
    Ok(Reply::Done)
}

/// The routes were added or removed, as recorded last.
pub(super) fn confirm(
    change: &mut Change<'_>,
    fence: Fence<'_>,
    filters: &[&[u8]],
) -> Result<Reply, RowError> {
    if !is_one_step(filters.iter().copied()) {
        return Ok(Reply::Malformed);
    }
    let Some(mut session) = change.owned(fence)? else {
        return Ok(Reply::Stale);
    };
    let before = session;
    for filter in filters {
        confirm_one(change, fence.client, &mut session, filter)?;
    }
    if session != before {
        change.put_session(fence.client, &session);
    }
    Ok(Reply::Done)
}

fn confirm_one(
    change: &mut Change<'_>,
    client: &[u8],
    session: &mut SessionRow,
    filter: &[u8],
) -> Result<(), RowError> {
    let of = session.prefix(client);
    let Some(before) = change.subscription(of, filter)? else {
        return Ok(());
    };
    match before.stage {
        Stage::Confirmed => Ok(()),
        Stage::Intended => {
            let row = SubscriptionRow {
                stage: Stage::Confirmed,
                ..before
            };
            put(change, of, filter, row)
        }
        Stage::Leaving => {
            share::leave(change, filter)?;
            session.shares = session.shares.saturating_sub(u32::from(is_shared(filter)));
            session.subscriptions = session.subscriptions.saturating_sub(1);
            let weight = managed::weight(change, client)?;
            change.figures.subscriptions = change.figures.subscriptions.saturating_sub(weight);
            change.delete(Row::Subscription { of, filter })
        }
    }
}

fn put(
    change: &mut Change<'_>,
    of: SessionPrefix<'_>,
    filter: &[u8],
    row: SubscriptionRow,
) -> Result<(), RowError> {
    change.put(Row::Subscription { of, filter }, &row.encode())
}

/// Whether a command with these filters touches few enough rows.
fn is_one_step<'f>(filters: impl Iterator<Item = &'f [u8]>) -> bool {
    filters.map(rows_of_filter).sum::<usize>() <= SUBSCRIPTION_ROWS_MAX
}
