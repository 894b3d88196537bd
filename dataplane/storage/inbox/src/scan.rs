//! Reads rows for background work: the sessions and wills of a tenant that are due and, after a
//! start, what every tenant has.

use std::ops::ControlFlow;

use bytes::Bytes;
use tessera_mqtt::ClientId;
use tessera_shard::{RowError, Rows};
use tessera_store_base::payloads::first_payload_due;
use tessera_store_base::{SessionIncarnation, first_tenant, next_tenant};
use tessera_tenancy::TenantId;

use crate::body::decode_body;
use crate::event_log::keys::head_key;
use crate::keys::{
    Row, SessionPrefix, Span, due_until, ended_of, online_of, registrations_of, reviews_of,
    subscriptions_of, wills_due_until, wills_of,
};
use crate::owners::SessionKey;
use crate::partition::Review;
use crate::query::registration;
use crate::registration::RegistrationRow;
use crate::rows::EndedRow;
use crate::session::EndedSession;
use crate::will::{DueWill, WillNumber, WillRow, WillState};

/// Tenants that one step of a full scan visits.
const TENANTS_MAX: usize = 256;

/// Online clients that one step of a full scan returns.
const ONLINE_MAX: usize = 1_024;

/// Where a full scan continues inside one shard.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct Position {
    /// The next tenant to visit, or the first one after this id.
    tenant: [u8; 16],
    /// The key where the online clients of that tenant continue.
    online: Option<Vec<u8>>,
}

/// Which connections a full scan looks for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ScanFor {
    /// The online clients of a node that has no other nodes beside it.
    Online,
    /// The clients that are registered with one of several nodes.
    Registered,
    /// The online clients that are not registered, though there are several nodes.
    Unregistered,
}

/// A client that is online according to the rows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct FoundOnline {
    pub(crate) key: SessionKey,
    /// Its registration, if there are several nodes.
    pub(crate) registered: Option<RegistrationRow>,
}

/// What one step of a full scan found.
#[derive(Debug, Default)]
pub(crate) struct Scanned {
    /// When the first session of each tenant ends.
    pub(crate) dues: Vec<(TenantId, u64)>,
    /// When the first will of each tenant is due.
    pub(crate) wills_due: Vec<(TenantId, u64)>,
    /// Tenants with ended sessions that still have rows.
    pub(crate) ended: Vec<TenantId>,
    /// Tenants with an event log.
    pub(crate) logs: Vec<TenantId>,
    /// Clients that are online according to the rows.
    pub(crate) online: Vec<FoundOnline>,
    /// Where the next step starts; `None`: the whole shard was read.
    pub(crate) next: Option<Position>,
}

/// One step of a full scan, from `position` on.
pub(crate) fn full_scan(
    rows: &dyn Rows,
    scan_for: ScanFor,
    position: &Position,
) -> Result<Scanned, RowError> {
    let mut scanned = Scanned::default();
    let mut position = position.clone();
    for _ in 0..TENANTS_MAX {
        let Some(tenant) = first_tenant(rows, &position.tenant)? else {
            return Ok(scanned);
        };
        if *tenant.as_bytes() != position.tenant {
            position = Position {
                tenant: *tenant.as_bytes(),
                online: None,
            };
        }
        scanned
            .dues
            .extend(first_due(rows, tenant)?.map(|due_ms| (tenant, due_ms)));
        scanned
            .wills_due
            .extend(first_will_due(rows, tenant)?.map(|due_ms| (tenant, due_ms)));
        if has_ended(rows, tenant)? {
            scanned.ended.push(tenant);
        }
        if rows.get(&head_key(tenant))?.is_some() {
            scanned.logs.push(tenant);
        }
        if scan_online(rows, tenant, scan_for, &mut position, &mut scanned)? {
            break;
        }
        let Some(next) = next_tenant(tenant) else {
            return Ok(scanned);
        };
        position = Position {
            tenant: next,
            online: None,
        };
    }
    scanned.next = Some(position);
    Ok(scanned)
}

/// When the first session of a tenant ends, its first large payload can be removed, or its first review is due.
pub(crate) fn first_due(rows: &dyn Rows, tenant: TenantId) -> Result<Option<u64>, RowError> {
    let mut first = None;
    let (from, until) = due_until(tenant, u64::MAX);
    rows.scan(&from, &until, &mut |key, _| {
        if let Some((_, Row::Due { due_ms, .. })) = Row::parse(key) {
            first = Some(due_ms);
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
    Ok(first)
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
    now_ms: u64,
    max: usize,
) -> Result<Vec<DueWill>, RowError> {
    let (from, until) = wills_due_until(tenant, now_ms);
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
    let body = decode_body(&row.body.into()).ok_or(DAMAGED)?;
    Ok(DueWill {
        tenant: tenant.whole(),
        client: ClientId::try_from(Bytes::copy_from_slice(client)).map_err(|_| DAMAGED)?,
        number: WillNumber(number),
        message: body.message,
        writer: body.writer,
    })
}

/// Sessions of a tenant that are due, the oldest time first; at most `max`.
pub(crate) fn due_sessions(
    rows: &dyn Rows,
    tenant: TenantId,
    now_ms: u64,
    max: usize,
) -> Result<Vec<SessionKey>, RowError> {
    let (from, until) = due_until(tenant, now_ms);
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

/// Reads online sessions of a tenant. `true`: the step is full, and the tenant may have more.
fn scan_online(
    rows: &dyn Rows,
    tenant: TenantId,
    scan_for: ScanFor,
    position: &mut Position,
    scanned: &mut Scanned,
) -> Result<bool, RowError> {
    let (start, until) = match scan_for {
        ScanFor::Online | ScanFor::Unregistered => online_of(tenant),
        ScanFor::Registered => registrations_of(tenant),
    };
    let from = position.online.take().unwrap_or(start);
    let room = ONLINE_MAX.saturating_sub(scanned.online.len());
    let found = online(rows, &(from.clone(), until), room)?;
    let full = found.len() >= room;
    if full {
        let last = found
            .last()
            .map_or(from, |(key, _)| [&key[..], &[0]].concat());
        position.online = Some(last);
    }
    for (_, found) in found {
        let is_wanted = scan_for != ScanFor::Unregistered || {
            let client = found.key.client();
            registration(rows, tenant, client)?.is_none()
        };
        if is_wanted {
            scanned.online.push(found);
        }
    }
    Ok(full)
}

/// The online clients that the rows of this span name, with the keys of the rows.
fn online(
    rows: &dyn Rows,
    (from, until): &Span,
    max: usize,
) -> Result<Vec<(Vec<u8>, FoundOnline)>, RowError> {
    let mut found = Vec::new();
    rows.scan(from, until, &mut |key, value| {
        if found.len() >= max {
            return ControlFlow::Break(());
        }
        let registered = match Row::parse(key) {
            Some((_, Row::Registration { .. })) => RegistrationRow::decode(value),
            Some(_) | None => None,
        };
        if let Some((tenant, Row::Online { client } | Row::Registration { client })) =
            Row::parse(key)
        {
            let online = FoundOnline {
                key: SessionKey::of_bytes(tenant, client),
                registered,
            };
            found.push((key.to_vec(), online));
        }
        ControlFlow::Continue(())
    })?;
    Ok(found)
}

#[cfg(test)]
mod tests {

    use tessera_store_base::{MemoryRows, NodeSession};
    use tessera_tenancy::{NodeId, PrincipalId};

    use super::*;

    fn tenant(number: u8) -> TenantId {
        TenantId::from_bytes([number; 16])
    }

    fn rows(of: &[(u8, Row<'_>)]) -> MemoryRows {
        let rows = of
            .iter()
            .map(|(number, row)| (row.key(tenant(*number)), Vec::new()));
        MemoryRows(rows.collect())
    }

    #[test]
    fn a_full_scan_finds_every_online_session_and_first_due_once() {
        let names: Vec<String> = (0..ONLINE_MAX * 2 + 3)
            .map(|at| format!("c{at:05}"))
            .collect();
        let mut of: Vec<(u8, Row<'_>)> = names
            .iter()
            .map(|name| {
                (
                    0xFF,
                    Row::Online {
                        client: name.as_bytes(),
                    },
                )
            })
            .collect();
        of.push((1, Row::Online { client: b"first" }));
        of.push((
            2,
            Row::Due {
                due_ms: 9,
                client: b"b",
            },
        ));
        of.push((
            2,
            Row::Due {
                due_ms: 7,
                client: b"c",
            },
        ));
        of.push((3, Row::Tenant));
        let rows = rows(&of);
        let (mut online, mut dues, mut steps) = (Vec::new(), Vec::new(), 0);
        let mut position = Some(Position::default());
        while let Some(from) = position.take() {
            let scanned = full_scan(&rows, ScanFor::Online, &from).unwrap();
            online.extend(scanned.online);
            dues.extend(scanned.dues);
            position = scanned.next;
            steps += 1;
        }
        assert_eq!((online.len(), steps), (names.len() + 1, 3));
        online.dedup_by(|a, b| a.key == b.key);
        assert_eq!(online.len(), names.len() + 1);
        assert_eq!(dues, [(tenant(2), 7)]);
    }

    #[test]
    fn among_several_nodes_a_scan_finds_those_who_came_when_there_was_one() {
        let mut rows = rows(&[
            (1, Row::Online { client: b"alone" }),
            (1, Row::Online { client: b"both" }),
        ]);
        let node = NodeId(7);
        let row = RegistrationRow {
            principal: PrincipalId::from_bytes([1; 16]),
            owner: NodeSession { node, number: 1 },
            registration: 3,
        };
        let key = Row::Registration { client: b"both" }.key(tenant(1));
        rows.0.insert(key, row.encode());
        let clients = |scan_for| {
            let scanned = full_scan(&rows, scan_for, &Position::default()).unwrap();
            let online = scanned.online.into_iter();
            let clients = online.map(|found| found.key.client().to_vec());
            clients.collect::<Vec<_>>()
        };
        assert_eq!(clients(ScanFor::Registered), [b"both".to_vec()]);
        assert_eq!(clients(ScanFor::Unregistered), [b"alone".to_vec()]);
    }

    #[test]
    fn due_sessions_are_those_of_the_tenant_up_to_now() {
        let rows = rows(&[
            (
                1,
                Row::Due {
                    due_ms: 1,
                    client: b"other",
                },
            ),
            (
                2,
                Row::Due {
                    due_ms: 1,
                    client: b"a",
                },
            ),
            (
                2,
                Row::Due {
                    due_ms: 2,
                    client: b"b",
                },
            ),
            (
                2,
                Row::Due {
                    due_ms: 3,
                    client: b"c",
                },
            ),
            (
                3,
                Row::Due {
                    due_ms: 1,
                    client: b"other",
                },
            ),
        ]);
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
