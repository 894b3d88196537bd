//! The queries of a node that has no replica. Each names the rows of one read whose keys depend on other rows.

use std::ops::{ControlFlow, Range};

use tessera_shard::{Query, RowError, Rows, StepBudget, SteppedRead};
use tessera_store_base::{NodeSession, Reader, Writer};
use tessera_tenancy::{ObjectId, TenantId};

use crate::clients::{ClientWalk, StoredClient, stored_client};
use crate::integration::StoredIntegration;
use crate::keys::{Row, registrations_of};
use crate::query::{self, FetchBounds};
use crate::queue_search::{QueueSearch, SearchEnd};
use crate::queue_walk::{LISTED, QueuePage, QueueWalk};
use crate::registration::RegistrationRow;
use crate::routes_walk::{RoutesCursor, RoutesStep, SessionRoutes, read_routes};
use crate::scan::earlier_wills;

/// Subscriptions of one query. A filter can have 64 KiB.
pub(crate) const SUBSCRIPTIONS_PER_QUERY: usize = 128;
/// Bytes of the rows of one page of registrations.
const REGISTRATION_BYTES_MAX: usize = 128 * 1024;

const RESUMED: u8 = 1;
const WILLS: u8 = 2;
const FETCH: u8 = 3;
const SUBSCRIPTIONS: u8 = 4;
const CLIENTS: u8 = 5;
const REGISTRATIONS: u8 = 6;
const CLIENT_WALK: u8 = 7;
const QUEUE_WALK: u8 = 8;
const ROUTES: u8 = 9;
const INTEGRATION: u8 = 20;
const QUEUE_PARTS: u8 = 21;
const QUEUE_SEARCH: u8 = 22;

/// Which rows a node needs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Lookup<'a> {
    /// A client's session, with its marks and its QoS 2 publishes.
    Resumed { client: &'a [u8] },
    /// The wills of a client's earlier connections.
    Wills { client: &'a [u8] },
    /// A client's session, and the next messages of its queue.
    Fetch {
        client: &'a [u8],
        from: u64,
        bounds: FetchBounds,
        now_ms: u64,
    },
    /// A client's session, and its next [`SUBSCRIPTIONS_PER_QUERY`] subscriptions.
    Subscriptions {
        client: &'a [u8],
        after: Option<&'a [u8]>,
    },
    /// The state of these clients' sessions.
    Clients(Vec<&'a [u8]>),
    /// The next [`registrations`].
    Registrations { after: Option<&'a [u8]> },
    /// The first step of a [`ClientWalk`].
    ClientWalk {
        after: Option<&'a [u8]>,
        id_len_max: u16,
        clients_max: usize,
    },
    /// The first step of a [`QueueWalk`].
    QueueWalk {
        client: &'a [u8],
        page: (u64, usize),
        now_ms: u64,
        payload: Range<usize>,
    },
    /// The first step of a [`QueueSearch`].
    QueueSearch {
        after: Option<&'a [u8]>,
        left: (usize, usize),
    },
    /// A [`RoutesStep`].
    Routes(RoutesCursor),
    /// A [`StoredIntegration`].
    Integration(ObjectId),
}

impl<'a> Lookup<'a> {
    /// The kind, then the fields in their order.
    pub(crate) fn encode(&self) -> Query {
        let mut out = Writer::with_capacity(64);
        match self {
            Self::Resumed { client } => out.u8(RESUMED).blob(client),
            Self::Wills { client } => out.u8(WILLS).blob(client),
            Self::Fetch {
                client,
                from,
                bounds,
                now_ms,
            } => {
                out.u8(FETCH).blob(client).varint(*from);
                out.varint(bounds.messages_max as u64);
                out.varint(bounds.bytes_max as u64).varint(*now_ms)
            }
            Self::Subscriptions { client, after } => {
                write_optional(out.u8(SUBSCRIPTIONS).blob(client), *after)
            }
            Self::Clients(clients) => {
                let out = out.u8(CLIENTS).count(clients.len());
                clients.iter().fold(out, |out, client| out.blob(client))
            }
            Self::Registrations { after } => write_optional(out.u8(REGISTRATIONS), *after),
            Self::ClientWalk {
                after,
                id_len_max,
                clients_max,
            } => write_optional(out.u8(CLIENT_WALK), *after)
                .u16(*id_len_max)
                .varint(*clients_max as u64),
            Self::QueueWalk {
                client,
                page: (from, limit),
                now_ms,
                payload,
            } => {
                match *payload == LISTED {
                    true => out.u8(QUEUE_WALK),
                    false => write_pair(out.u8(QUEUE_PARTS), (payload.start, payload.end)),
                };
                out.blob(client).varint(*from);
                out.varint(*limit as u64).varint(*now_ms)
            }
            Self::QueueSearch { after, left } => {
                write_pair(write_optional(out.u8(QUEUE_SEARCH), *after), *left)
            }
            Self::Integration(id) => out.u8(INTEGRATION).raw(id.as_bytes()),
            Self::Routes(from) => out.u8(ROUTES).blob(&from.session).blob(&from.subscription),
        };
        Query::OfStore(out.finish().into())
    }

    pub(crate) fn decode(bytes: &'a [u8]) -> Option<Self> {
        let mut reader = Reader::new(bytes);
        let lookup = match reader.u8()? {
            RESUMED => Self::Resumed {
                client: reader.blob()?,
            },
            WILLS => Self::Wills {
                client: reader.blob()?,
            },
            FETCH => Self::Fetch {
                client: reader.blob()?,
                from: reader.varint()?,
                bounds: FetchBounds {
                    messages_max: reader.varint()?.try_into().ok()?,
                    bytes_max: reader.varint()?.try_into().ok()?,
                },
                now_ms: reader.varint()?,
            },
            SUBSCRIPTIONS => Self::Subscriptions {
                client: reader.blob()?,
                after: read_optional(&mut reader)?,
            },
            CLIENTS => {
                let clients = (0..reader.count()?).map(|_| reader.blob());
                Self::Clients(clients.collect::<Option<_>>()?)
            }
            REGISTRATIONS => Self::Registrations {
                after: read_optional(&mut reader)?,
            },
            CLIENT_WALK => Self::ClientWalk {
                after: read_optional(&mut reader)?,
                id_len_max: reader.u16()?,
                clients_max: reader.varint()?.try_into().ok()?,
            },
            kind @ (QUEUE_WALK | QUEUE_PARTS) => Self::QueueWalk {
                payload: match kind {
                    QUEUE_PARTS => read_pair(&mut reader).map(|(start, end)| start..end)?,
                    _ => LISTED,
                },
                client: reader.blob()?,
                page: (reader.varint()?, reader.varint()?.try_into().ok()?),
                now_ms: reader.varint()?,
            },
            QUEUE_SEARCH => Self::QueueSearch {
                after: read_optional(&mut reader)?,
                left: read_pair(&mut reader)?,
            },
            INTEGRATION => Self::Integration(ObjectId::from_bytes(reader.id()?)),
            ROUTES => Self::Routes(RoutesCursor {
                partitions: 0,
                session: reader.blob()?.to_vec(),
                subscription: reader.blob()?.to_vec(),
            }),
            _ => return None,
        };
        reader.end(lookup)
    }

    /// Reads the rows, so that the engine copies them.
    pub(crate) fn read(&self, rows: &dyn Rows, tenant: TenantId) -> Result<(), RowError> {
        let session = |client: &[u8]| query::session(rows, tenant, client);
        match *self {
            Self::Resumed { client } => session(client)?.map_or(Ok(()), |row| {
                query::marks(rows, tenant, row.prefix(client), 0..u64::MAX)?;
                query::received(rows, tenant, row.prefix(client)).map(drop)
            }),
            Self::Wills { client } => earlier_wills(rows, tenant, client).map(drop),
            Self::Fetch {
                client,
                from,
                bounds,
                now_ms,
            } => session(client)?.map_or(Ok(()), |row| {
                query::fetch(rows, tenant, client, &row, from, bounds, now_ms).map(drop)
            }),
            Self::Subscriptions { client, after } => session(client)?.map_or(Ok(()), |row| {
                let of = row.prefix(client);
                query::subscriptions(rows, tenant, of, after, SUBSCRIPTIONS_PER_QUERY).map(drop)
            }),
            Self::Clients(ref clients) => clients
                .iter()
                .try_for_each(|client| stored_client(rows, tenant, client).map(drop)),
            Self::Registrations { after } => registrations(rows, tenant, after).map(drop),
            Self::ClientWalk {
                after,
                id_len_max,
                clients_max,
            } => first_step(
                ClientWalk::new(tenant, after, id_len_max, clients_max),
                rows,
            ),
            Self::QueueWalk {
                client,
                page,
                now_ms,
                ref payload,
            } => first_step(
                QueueWalk::new(tenant, client, page, payload.clone(), now_ms),
                rows,
            ),
            Self::QueueSearch { after, left } => {
                first_step(QueueSearch::new(tenant, after, left), rows)
            }
            Self::Integration(id) => StoredIntegration::read(rows, tenant, id).map(drop),
            Self::Routes(ref from) => first_step(
                RoutesStep {
                    tenant,
                    from: from.clone(),
                },
                rows,
            ),
        }
    }
}

fn first_step(mut read: impl SteppedRead, rows: &dyn Rows) -> Result<(), RowError> {
    read.step(rows, &mut StepBudget::untimed()).map(drop)
}

impl SteppedRead for ClientWalk {
    type Output = Vec<StoredClient>;

    fn query(&self) -> Query {
        let (after, id_len_max, clients_max) = self.rest();
        Lookup::ClientWalk {
            after,
            id_len_max,
            clients_max,
        }
        .encode()
    }

    fn step(
        &mut self,
        rows: &dyn Rows,
        budget: &mut StepBudget,
    ) -> Result<ControlFlow<Self::Output>, RowError> {
        Self::step(self, rows, budget)
    }
}

impl SteppedRead for QueueWalk {
    type Output = Option<QueuePage>;

    fn query(&self) -> Query {
        let (client, page, now_ms) = self.rest();
        Lookup::QueueWalk {
            client,
            page,
            now_ms,
            payload: self.payload.clone(),
        }
        .encode()
    }

    fn step(
        &mut self,
        rows: &dyn Rows,
        _: &mut StepBudget,
    ) -> Result<ControlFlow<Self::Output>, RowError> {
        Self::step(self, rows)
    }
}

impl SteppedRead for QueueSearch {
    type Output = SearchEnd;

    fn query(&self) -> Query {
        let (after, left) = self.rest();
        Lookup::QueueSearch { after, left }.encode()
    }

    fn step(
        &mut self,
        rows: &dyn Rows,
        budget: &mut StepBudget,
    ) -> Result<ControlFlow<Self::Output>, RowError> {
        Self::step(self, rows, budget)
    }
}

impl SteppedRead for RoutesStep {
    type Output = (Vec<SessionRoutes>, Option<RoutesCursor>);

    fn query(&self) -> Query {
        Lookup::Routes(self.from.clone()).encode()
    }

    fn step(
        &mut self,
        rows: &dyn Rows,
        budget: &mut StepBudget,
    ) -> Result<ControlFlow<Self::Output>, RowError> {
        read_routes(rows, self.tenant, self.from.clone(), budget).map(ControlFlow::Break)
    }
}

/// Some connected clients, each with the node session that it is registered for.
#[derive(Debug, Default)]
pub(crate) struct RegistrationPage {
    pub(crate) clients: Vec<(Box<[u8]>, NodeSession)>,
    pub(crate) has_more: bool,
}

/// The next connected clients after one, in the order of their keys.
pub(crate) fn registrations(
    rows: &dyn Rows,
    tenant: TenantId,
    after: Option<&[u8]>,
) -> Result<RegistrationPage, RowError> {
    let (first, until) = registrations_of(tenant);
    let next = |client| [&Row::Registration { client }.key(tenant)[..], &[0]].concat();
    let (mut page, mut bytes, mut is_damaged) = (RegistrationPage::default(), 0, false);
    rows.scan(&after.map_or(first, next), &until, &mut |key, value| {
        let (Some((_, Row::Registration { client })), Some(row)) =
            (Row::parse(key), RegistrationRow::decode(value))
        else {
            is_damaged = true;
            return ControlFlow::Break(());
        };
        page.clients.push((client.into(), row.owner));
        bytes += key.len() + value.len();
        page.has_more = bytes >= REGISTRATION_BYTES_MAX;
        match page.has_more {
            true => ControlFlow::Break(()),
            false => ControlFlow::Continue(()),
        }
    })?;
    match is_damaged {
        true => Err(RowError::undecodable("registration")),
        false => Ok(page),
    }
}

fn write_pair(out: &mut Writer, (first, second): (usize, usize)) -> &mut Writer {
    out.varint(first as u64).varint(second as u64)
}

fn read_pair(reader: &mut Reader<'_>) -> Option<(usize, usize)> {
    let first = reader.varint()?.try_into().ok()?;
    Some((first, reader.varint()?.try_into().ok()?))
}

fn write_optional<'w>(out: &'w mut Writer, bytes: Option<&[u8]>) -> &'w mut Writer {
    match bytes {
        Some(bytes) => out.flag(true).blob(bytes),
        None => out.flag(false),
    }
}

/// The outer `None`: the bytes cannot be read.
fn read_optional<'a>(reader: &mut Reader<'a>) -> Option<Option<&'a [u8]>> {
    match reader.flag()? {
        true => reader.blob().map(Some),
        false => Some(None),
    }
}

#[cfg(test)]
mod tests {
    use tessera_tenancy::encode_hex;

    use super::*;

    #[test]
    fn lookups_are_golden_and_no_part_of_one_is_read() {
        let (client, after) = (&b"c"[..], Some(&b"a"[..]));
        let bounds = FetchBounds {
            messages_max: 3,
            bytes_max: 4,
        };
        let fetch = Lookup::Fetch {
            client,
            from: 2,
            bounds,
            now_ms: 5,
        };
        let walk = |payload| Lookup::QueueWalk {
            client,
            page: (2, 3),
            now_ms: 5,
            payload,
        };
        let left = (2, 3);
        for (lookup, expected) in [
            (walk(LISTED), "080163020305"),
            (walk(6..7), "1506070163020305"),
            (Lookup::QueueSearch { after, left }, "160101610203"),
            (Lookup::Resumed { client }, "010163"),
            (Lookup::Wills { client }, "020163"),
            (fetch, "03016302030405"),
            (Lookup::Subscriptions { client, after }, "040163010161"),
            (Lookup::Clients(vec![client, b"d"]), "050201630164"),
            (Lookup::Registrations { after: None }, "0600"),
            (
                Lookup::Integration(ObjectId::from_bytes([0x11; 16])),
                "1411111111111111111111111111111111",
            ),
        ] {
            let Query::OfStore(bytes) = lookup.encode() else {
                panic!("{lookup:?}")
            };
            assert_eq!(encode_hex(&bytes), expected);
            assert_eq!(Lookup::decode(&bytes), Some(lookup));
            assert!((0..bytes.len()).all(|cut| Lookup::decode(&bytes[..cut]).is_none()));
        }
    }
}
