//! Reads which clients of a tenant have a stored session, for those who ask about devices.

use std::ops::ControlFlow;

use bytes::Bytes;
use tessera_mqtt::ClientId;
use tessera_shard::{RowError, Rows, StepBudget};
use tessera_store_base::{NodeSession, SessionIncarnation};
use tessera_tenancy::{PrincipalId, TenantId};

use crate::keys::{client_of, clients_after, is_shared_queue_name};
use crate::query;
use crate::rows::{Presence, SessionRow};
use crate::session::EXPIRY_NEVER;

/// A client with a stored session.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredClient {
    /// The client.
    pub client: ClientId,
    /// Which of its sessions this is. The routes of the session name it.
    pub incarnation: SessionIncarnation,
    /// Who owns the session.
    pub principal: PrincipalId,
    /// Whether it is connected.
    pub presence: StoredPresence,
    /// How long the session lasts without a connection. 0: it ends with the connection.
    pub expiry_seconds: u32,
    /// Its subscriptions.
    pub subscriptions: u32,
    /// Messages that it has not acknowledged, sent or not.
    pub queued_messages: u64,
}

/// Whether the client of a stored session is connected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StoredPresence {
    /// It is, to this node. Among several nodes, the node session says to which.
    Online(Option<NodeSession>),
    /// It is not.
    Offline {
        /// Since when, in Unix milliseconds. `None`: this is not stored for sessions that never end.
        /// If several lock-outs have come since, it is late by all but the last one.
        since_ms: Option<u64>,
        /// When the session ends. `None`: never, or the tenant is locked out.
        expires_ms: Option<u64>,
    },
}

/// Finds the next clients in steps.
#[derive(Debug)]
pub(crate) struct ClientWalk {
    tenant: TenantId,
    /// The last client that was looked at.
    after: Option<Vec<u8>>,
    id_len_max: u16,
    clients_max: usize,
    found: Vec<StoredClient>,
}

impl ClientWalk {
    pub(crate) fn new(
        tenant: TenantId,
        after: Option<&[u8]>,
        id_len_max: u16,
        clients_max: usize,
    ) -> Self {
        Self {
            tenant,
            after: after.map(<[u8]>::to_vec),
            id_len_max,
            clients_max,
            found: Vec::new(),
        }
    }

    /// Looks at some clients. Returns the result when there are enough, or no more.
    pub(crate) fn step(
        &mut self,
        rows: &dyn Rows,
        budget: &mut StepBudget,
    ) -> Result<ControlFlow<Vec<StoredClient>>, RowError> {
        while self.found.len() < self.clients_max {
            if !budget.take_row() {
                return Ok(ControlFlow::Continue(()));
            }
            let after = self.after.as_deref();
            let Some(name) = next_name(rows, self.tenant, after, self.id_len_max)? else {
                break;
            };
            if !is_shared_queue_name(&name) {
                self.found.extend(stored_client(rows, self.tenant, &name)?);
            }
            self.after = Some(name);
        }
        Ok(ControlFlow::Break(std::mem::take(&mut self.found)))
    }

    /// The arguments of a walk whose first step reads the same rows as the next step of this one.
    pub(crate) fn rest(&self) -> (Option<&[u8]>, u16, usize) {
        (
            self.after.as_deref(),
            self.id_len_max,
            self.clients_max - self.found.len(),
        )
    }
}

/// The client identifier or the name of a shared queue that follows `after`. It seeks, because an old session may have a
/// million rows between two clients.
pub(crate) fn next_name(
    rows: &dyn Rows,
    tenant: TenantId,
    after: Option<&[u8]>,
    len_max: u16,
) -> Result<Option<Vec<u8>>, RowError> {
    let (from, until) = clients_after(tenant, after, len_max);
    let mut name = None;
    rows.scan(&from, &until, &mut |key, _| {
        name = client_of(key).map(<[u8]>::to_vec);
        ControlFlow::Break(())
    })?;
    Ok(name)
}

/// The stored session of a client, if it has one.
pub(crate) fn stored_client(
    rows: &dyn Rows,
    tenant: TenantId,
    name: &[u8],
) -> Result<Option<StoredClient>, RowError> {
    let client = ClientId::try_from(Bytes::copy_from_slice(name));
    let (Ok(client), Some(row)) = (client, query::session(rows, tenant, name)?) else {
        return Ok(None);
    };
    let presence = match row.presence {
        Presence::Ended => return Ok(None),
        Presence::Online => {
            let registration = query::registration(rows, tenant, name)?;
            StoredPresence::Online(registration.map(|row| row.owner))
        }
        Presence::Offline { due_ms } => {
            let clock = query::expiry_clock(rows, tenant)?.unwrap_or_default();
            StoredPresence::Offline {
                since_ms: due_ms.and_then(|due_ms| clock.reaches(offline_since(&row, due_ms)?)),
                expires_ms: due_ms.and_then(|due_ms| clock.reaches(due_ms)),
            }
        }
    };
    Ok(Some(StoredClient {
        client,
        incarnation: SessionIncarnation(row.incarnation),
        principal: row.principal,
        presence,
        expiry_seconds: row.expiry_seconds,
        subscriptions: row.subscriptions,
        queued_messages: row.next - row.cursor,
    }))
}

pub(crate) fn offline_since(row: &SessionRow, due_ms: u64) -> Option<u64> {
    debug_assert_ne!(row.expiry_seconds, EXPIRY_NEVER, "it has no end");
    due_ms.checked_sub(u64::from(row.expiry_seconds) * 1_000)
}

#[cfg(test)]
mod tests {
    use tessera_store_base::MemoryRows;
    use tessera_tenancy::NodeId;

    use super::*;
    use crate::keys::Row;
    use crate::registration::RegistrationRow;

    const PRINCIPAL: PrincipalId = PrincipalId::from_bytes([7; 16]);

    fn tenant(number: u8) -> TenantId {
        TenantId::from_bytes([number; 16])
    }

    /// A session of a client that went offline at 5,000 ms.
    fn session(tenant: TenantId, client: &str, expiry_seconds: u32) -> (Vec<u8>, Vec<u8>) {
        let mut row = SessionRow::new(1, PRINCIPAL, expiry_seconds);
        let due_ms =
            (expiry_seconds != EXPIRY_NEVER).then_some(5_000 + u64::from(expiry_seconds) * 1_000);
        row.presence = Presence::Offline { due_ms };
        let client = client.as_bytes();
        (Row::Session { client }.key(tenant), row.encode())
    }

    fn walk(rows: &MemoryRows, mut walk: ClientWalk, rows_per_step: u32) -> Vec<StoredClient> {
        loop {
            let mut budget = StepBudget::of_rows(rows_per_step);
            if let ControlFlow::Break(found) = walk.step(rows, &mut budget).unwrap() {
                return found;
            }
        }
    }

    #[test]
    fn pages_have_each_client_of_the_tenant_once_the_shorter_ones_first() {
        let long = "x".repeat(9);
        let mut rows: Vec<_> = ["bb", "a", "c", "aa", &long]
            .map(|client| session(tenant(2), client, 60))
            .into();
        rows.push(session(tenant(1), "a1", 60));
        rows.push(session(tenant(3), "a3", 60));
        rows.push(session(tenant(2), "\0share/g/t", 60));
        // What a will and an earlier version leave beside sessions.
        let will = Row::Will {
            client: b"b",
            number: 1,
        };
        rows.push((will.key(tenant(2)), Vec::new()));
        let rows = MemoryRows(rows.into_iter().collect());
        for rows_per_step in [1, 100] {
            let (mut names, mut after) = (Vec::new(), None);
            loop {
                let next = ClientWalk::new(tenant(2), after.as_ref().map(ClientId::as_bytes), 8, 2);
                let page = walk(&rows, next, rows_per_step);
                let Some(last) = page.last() else { break };
                after = Some(last.client.clone());
                names.extend(page.iter().map(|found| found.client.as_str().to_owned()));
            }
            assert_eq!(names, ["a", "c", "aa", "bb"]);
        }
    }

    #[test]
    fn a_client_is_told_with_its_presence() {
        let (offline, never) = (
            session(tenant(1), "off", 60),
            session(tenant(1), "ever", EXPIRY_NEVER),
        );
        let online = Row::Session { client: b"on" }.key(tenant(1));
        let registration = RegistrationRow {
            principal: PRINCIPAL,
            owner: NodeSession {
                node: NodeId(4),
                number: 1,
            },
            registration: 1,
        };
        let registered = Row::Registration { client: b"on" }.key(tenant(1));
        let rows = MemoryRows(
            [
                offline,
                never,
                (online, SessionRow::new(1, PRINCIPAL, 60).encode()),
                (registered, registration.encode()),
            ]
            .into_iter()
            .collect(),
        );
        let presence = |name: &str| {
            let found = stored_client(&rows, tenant(1), name.as_bytes()).unwrap();
            found.map(|found| found.presence)
        };
        let offline = |since_ms, expires_ms| {
            Some(StoredPresence::Offline {
                since_ms,
                expires_ms,
            })
        };
        assert_eq!(presence("off"), offline(Some(5_000), Some(65_000)));
        assert_eq!(presence("ever"), offline(None, None));
        assert_eq!(
            presence("on"),
            Some(StoredPresence::Online(Some(registration.owner)))
        );
        assert_eq!(presence("none"), None);
    }
}
