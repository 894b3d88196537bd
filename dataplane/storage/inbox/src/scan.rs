//! Reads rows for background work: the sessions, wills and reviews of a tenant that are due.

use std::ops::ControlFlow;

use bytes::Bytes;
use tessera_mqtt::ClientId;
use tessera_shard::{RowError, Rows};
use tessera_store_base::SessionIncarnation;
use tessera_store_base::payloads::first_payload_due;
use tessera_tenancy::TenantId;

use crate::body::decode_body;
use crate::keys::{
    Row, SessionPrefix, due_until, ended_of, reviews_of, subscriptions_of, wills_due_until,
    wills_of,
};
use crate::owners::SessionKey;
use crate::partition::Review;
use crate::query::expiry_clock;
use crate::rows::{EndedRow, TenantRow};
use crate::session::EndedSession;
use crate::will::{ArmedWill, DueWill, WillNumber, WillPosition, WillRow, WillState};

/// When the first session of a tenant ends, its first large payload can be removed, or its first review is due.
pub(crate) fn first_due(rows: &dyn Rows, tenant: TenantId) -> Result<Option<u64>, RowError> {
    let clock = expiry_clock(rows, tenant)?.unwrap_or_default();
    let mut first = None;
    let (from, until) = due_until(tenant, u64::MAX);
    rows.scan(&from, &until, &mut |key, _| {
        if let Some((_, Row::Due { due_ms, .. })) = Row::parse(key) {
            first = clock.reaches(due_ms);
        }
        ControlFlow::Break(())
    })?;
    let reviews = due_reviews(rows, tenant, u64::MAX, 1)?;
    let review = reviews.first().map(|review| review.due_ms);
    Ok([first, first_payload_due(rows, tenant)?, review]
        .into_iter()
        .flatten()
        .min())
}

/// A review that is due.
#[derive(Debug)]
pub(crate) struct DueReview {
    due_ms: u64,
    name: Vec<u8>,
    incarnation: u64,
}

impl DueReview {
    pub(crate) fn key(&self) -> Review<'_> {
        Review {
            due_ms: self.due_ms,
            name: &self.name,
            incarnation: self.incarnation,
        }
    }
}

/// The reviews of a partition that are due, the oldest time first; at most `max`.
pub(crate) fn due_reviews(
    rows: &dyn Rows,
    tenant: TenantId,
    now_ms: u64,
    max: usize,
) -> Result<Vec<DueReview>, RowError> {
    let mut found = Vec::new();
    if tenant.is_partition() {
        let (from, until) = reviews_of(tenant);
        rows.scan(&from, &until, &mut |key, _| match Row::parse(key) {
            Some((
                _,
                Row::Review(Review {
                    due_ms,
                    name,
                    incarnation,
                }),
            )) if due_ms <= now_ms && found.len() < max => {
                found.push(DueReview {
                    due_ms,
                    name: name.to_vec(),
                    incarnation,
                });
                ControlFlow::Continue(())
            }
            Some(_) | None => ControlFlow::Break(()),
        })?;
    }
    Ok(found)
}

/// When the first will of a tenant is due.
pub(crate) fn first_will_due(rows: &dyn Rows, tenant: TenantId) -> Result<Option<u64>, RowError> {
    let mut first = None;
    let (from, until) = wills_due_until(tenant, u64::MAX);
    rows.scan(&from, &until, &mut |key, _| {
        if let Some((_, Row::WillDue { due_ms, .. })) = Row::parse(key) {
            first = Some(due_ms);
        }
        ControlFlow::Break(())
    })?;
    if first.is_some() && is_being_replaced(rows, tenant)? {
        return Ok(None);
    }
    Ok(first)
}

/// The wills of a restore wait for its end. Otherwise one could precede the retained message that it must replace.
fn is_being_replaced(rows: &dyn Rows, tenant: TenantId) -> Result<bool, RowError> {
    let value = rows.get(&Row::Tenant.key(tenant))?;
    let row = value.and_then(|value| TenantRow::decode(&value));
    Ok(row.is_some_and(|row| row.is_erased))
}

/// Whether a tenant has ended sessions that still have rows.
pub(crate) fn has_ended(rows: &dyn Rows, tenant: TenantId) -> Result<bool, RowError> {
    let mut found = false;
    let (from, until) = ended_of(tenant);
    rows.scan(&from, &until, &mut |_, _| {
        found = true;
        ControlFlow::Break(())
    })?;
    Ok(found)
}

/// The oldest ended sessions of a tenant that still have rows, with their first subscriptions: at
/// most `sessions_max` sessions and `filters_max` filters.
pub(crate) fn ended_sessions(
    rows: &dyn Rows,
    tenant: TenantId,
    sessions_max: usize,
    filters_max: usize,
) -> Result<Vec<EndedSession>, RowError> {
    let (from, until) = ended_of(tenant);
    let mut ended: Vec<(u64, EndedRow)> = Vec::new();
    let mut damaged = false;
    rows.scan(&from, &until, &mut |key, value| {
        if ended.len() >= sessions_max {
            return ControlFlow::Break(());
        }
        match (Row::parse(key), EndedRow::decode(value)) {
            (Some((_, Row::Ended { incarnation })), Some(row)) => {
                ended.push((incarnation, row));
                ControlFlow::Continue(())
            }
            _ => {
                damaged = true;
                ControlFlow::Break(())
            }
        }
    })?;
    if damaged {
        return Err(RowError::undecodable("ended session"));
    }
    let mut left = Vec::with_capacity(ended.len());
    let mut room = filters_max;
    for (incarnation, row) in ended {
        if room == 0 {
            break;
        }
        let filters = first_filters(rows, tenant, row.session.prefix(&row.name), room)?;
        room -= filters.len();
        left.push(EndedSession {
            tenant,
            name: row.name,
            incarnation: SessionIncarnation(incarnation),
            filters,
        });
    }
    Ok(left)
}

/// The filters of a session's first subscriptions, in the order of their keys.
fn first_filters(
    rows: &dyn Rows,
    tenant: TenantId,
    of: SessionPrefix<'_>,
    max: usize,
) -> Result<Vec<Vec<u8>>, RowError> {
    let (from, until) = subscriptions_of(tenant, of);
    let mut filters = Vec::new();
    rows.scan(&from, &until, &mut |key, _| {
        if filters.len() >= max {
            return ControlFlow::Break(());
        }
        if let Some((_, Row::Subscription { filter, .. })) = Row::parse(key) {
            filters.push(filter.to_vec());
        }
        ControlFlow::Continue(())
    })?;
    Ok(filters)
}

/// Wills of a tenant that are due, the oldest time first; at most `max`.
pub(crate) fn due_wills(
    rows: &dyn Rows,
    tenant: TenantId,
    from: &WillPosition,
    now_ms: u64,
    max: usize,
) -> Result<Vec<DueWill>, RowError> {
    if is_being_replaced(rows, tenant)? {
        return Ok(Vec::new());
    }
    let first = Row::WillDue {
        due_ms: from.due_ms.min(now_ms),
        client: &from.client,
        number: from.number,
    };
    let (from, (_, until)) = (first.key(tenant), wills_due_until(tenant, now_ms));
    let mut found = Vec::new();
    rows.scan(&from, &until, &mut |key, _| {
        if found.len() >= max {
            return ControlFlow::Break(());
        }
        if let Some((_, Row::WillDue { client, number, .. })) = Row::parse(key) {
            found.push((client.to_vec(), number));
        }
        ControlFlow::Continue(())
    })?;
    let wills = found.iter();
    wills
        .map(|(client, number)| due_will(rows, tenant, client, *number))
        .collect()
}

/// The wills of a client whose connections have ended, the oldest first.
pub(crate) fn earlier_wills(
    rows: &dyn Rows,
    tenant: TenantId,
    client: &[u8],
) -> Result<Vec<DueWill>, RowError> {
    let (from, until) = wills_of(tenant, client);
    let mut found = Vec::new();
    rows.scan(&from, &until, &mut |key, value| {
        let state = WillRow::decode(value).map(|row| row.state);
        if let Some((_, Row::Will { number, .. })) = Row::parse(key)
            && !matches!(state, Some(WillState::Armed | WillState::Held))
        {
            found.push(number);
        }
        ControlFlow::Continue(())
    })?;
    let wills = found.into_iter();
    wills
        .map(|number| due_will(rows, tenant, client, number))
        .collect()
}

/// The will of a client's open connection. It scans the same rows as [`earlier_wills`], so one query serves both.
pub(crate) fn armed_will(
    rows: &dyn Rows,
    tenant: TenantId,
    client: &[u8],
) -> Result<Option<ArmedWill>, RowError> {
    const DAMAGED: RowError = RowError::undecodable("will");
    let (from, until) = wills_of(tenant, client);
    let mut armed = None;
    rows.scan(&from, &until, &mut |key, value| {
        if let Some((_, Row::Will { .. })) = Row::parse(key)
            && let Some(row) = WillRow::decode(value)
            && row.state == WillState::Armed
        {
            armed = Some(row);
        }
        ControlFlow::Continue(())
    })?;
    let Some(WillRow {
        body,
        delay_seconds,
        ..
    }) = armed
    else {
        return Ok(None);
    };
    let message = decode_body(&body.into()).ok_or(DAMAGED)?.message;
    Ok(Some(ArmedWill {
        message,
        delay_seconds,
    }))
}

fn due_will(
    rows: &dyn Rows,
    tenant: TenantId,
    client: &[u8],
    number: u64,
) -> Result<DueWill, RowError> {
    const DAMAGED: RowError = RowError::undecodable("will");
    let value = rows.get(&Row::Will { client, number }.key(tenant))?;
    let row = value
        .and_then(|value| WillRow::decode(&value))
        .ok_or(DAMAGED)?;
    let is_cancellable = row.is_cancellable();
    let body = decode_body(&row.body.into()).ok_or(DAMAGED)?;
    Ok(DueWill {
        tenant: tenant.whole(),
        client: ClientId::try_from(Bytes::copy_from_slice(client)).map_err(|_| DAMAGED)?,
        number: WillNumber(number),
        message: body.message,
        writer: body.writer,
        due_ms: row.state.due_ms().ok_or(DAMAGED)?,
        is_in_grace: row.state.is_in_grace(),
        is_cancellable,
    })
}

/// Sessions of a tenant that are due, the oldest time first; at most `max`.
pub(crate) fn due_sessions(
    rows: &dyn Rows,
    tenant: TenantId,
    now_ms: u64,
    max: usize,
) -> Result<Vec<SessionKey>, RowError> {
    let clock = expiry_clock(rows, tenant)?.unwrap_or_default();
    let (from, until) = due_until(tenant, clock.time_at(now_ms));
    let mut found = Vec::new();
    rows.scan(&from, &until, &mut |key, _| {
        if found.len() >= max {
            return ControlFlow::Break(());
        }
        if let Some((tenant, Row::Due { client, .. })) = Row::parse(key) {
            found.push(SessionKey::of_bytes(tenant, client));
        }
        ControlFlow::Continue(())
    })?;
    Ok(found)
}

#[cfg(test)]
mod tests {
    use tessera_store_base::MemoryRows;

    use super::*;

    #[test]
    fn due_sessions_are_those_of_the_tenant_up_to_now() {
        let tenant = |number| TenantId::from_bytes([number; 16]);
        let row = |(number, due_ms, client): (u8, u64, &str)| {
            let client = client.as_bytes();
            (Row::Due { due_ms, client }.key(tenant(number)), Vec::new())
        };
        let due = [
            (1, 1, "other"),
            (2, 1, "a"),
            (2, 2, "b"),
            (2, 3, "c"),
            (3, 1, "other"),
        ];
        let rows = MemoryRows(due.into_iter().map(row).collect());
        let names = |now_ms, max| {
            let keys = due_sessions(&rows, tenant(2), now_ms, max).unwrap();
            let names = keys.iter().map(|key| key.client().to_vec());
            names.collect::<Vec<_>>()
        };
        assert_eq!(names(2, 5), [b"a", b"b"]);
        assert_eq!(names(3, 2), [b"a", b"b"]);
        assert_eq!(names(0, 2), [] as [&[u8]; 0]);
    }
}
