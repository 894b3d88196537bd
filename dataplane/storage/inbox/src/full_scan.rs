//! Reads what all tenants of a shard have for background work, in steps: due times, ended sessions, event logs and online clients.

use std::ops::ControlFlow;

use tessera_shard::{RowError, Rows};
use tessera_store_base::{first_tenant, next_tenant};
use tessera_tenancy::TenantId;

use crate::event_log::keys::head_key;
use crate::expiry_clock::ExpiryClock;
use crate::integration::next_integration;
use crate::keys::{Row, Span, online_of, registrations_of};
use crate::owners::SessionKey;
use crate::query::{expiry_clock, registration};
use crate::registration::RegistrationRow;
use crate::scan::{first_due, first_will_due, has_ended};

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
        // The scan for registered clients comes first, and has found the rest.
        if scan_for != ScanFor::Unregistered {
            scan_work(rows, tenant, &mut scanned)?;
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

/// Reads what a tenant has for background work, besides its online clients.
fn scan_work(rows: &dyn Rows, tenant: TenantId, scanned: &mut Scanned) -> Result<(), RowError> {
    scanned
        .dues
        .extend(first_due(rows, tenant)?.map(|due_ms| (tenant, due_ms)));
    scanned
        .wills_due
        .extend(first_will_due(rows, tenant)?.map(|due_ms| (tenant, due_ms)));
    // The lock-out may have ended, or an integration have been deleted, while this node was down.
    if expiry_clock(rows, tenant)?.is_some_and(ExpiryClock::is_paused)
        || next_integration(rows, tenant, None)?.is_some()
    {
        scanned.dues.push((tenant, 0));
    }
    if has_ended(rows, tenant)? {
        scanned.ended.push(tenant);
    }
    if rows.get(&head_key(tenant))?.is_some() {
        scanned.logs.push(tenant);
    }
    Ok(())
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
}
