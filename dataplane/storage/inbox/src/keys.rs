//! Keys of rows.
//!
//! ```text
//! tenant(16) · 01                                             the tenant's figures
//! tenant(16) · 02 · len(2) client · 01                        a session
//! tenant(16) · 02 · len(2) client · 02                        its received QoS 2 identifiers
//! tenant(16) · 02 · len(2) client · 03 · len(2) filter        one subscription
//! tenant(16) · 02 · len(2) client · 04 · last sequence(8)     one batch of its queue
//! tenant(16) · 02 · len(2) client · 05 · sequence(8)          one message whose PUBREC arrived
//! tenant(16) · 02 · len(2) client · 06 · number(8)            a will
//! tenant(16) · 03 · log index(8) · chunk(4)                   a block of message bodies
//! tenant(16) · 04 · log index(8) · chunk(4)                   how many batches refer to that block
//! tenant(16) · 05 · due ms(8) · len(2) client                 a session that ends at that time
//! tenant(16) · 06 · len(2) client                             a client that is online and has a stored
//!                                                             session, a will or a logged connection
//! tenant(16) · 07 · len(2) client · incarnation(8)            a publisher's QoS 2 numbers
//! tenant(16) · 08 · due ms(8) · len(2) client · number(8)     a will that is published at that time
//! tenant(16) · 09 · len(2) client                             which of several nodes has the client
//! tenant(16) · 0A · incarnation(8) · 02 to 05 · …             rows of a session, as above
//! tenant(16) · 0B · incarnation(8)                            a session that has ended, with rows left
//! tenant(16) · 0C and 0D · …                                  the event log ([`crate::event_log::keys`])
//! tenant(16) · 0E · due ms(8) · len(2) client · incarnation(8)  a review ([`crate::partition`])
//! tenant(16) · 0F · len(2) client                             a transfer from a shared queue
//! tenant(16) · 10                                             until when transfers are paused
//! tenant(16) · 11 · integration(16)                           an integration ([`crate::integration`])
//! tenant(16) · 11 · integration(16) · len(2) client           one of its sessions or shared queues
//! tenant(16) · 20 · …                                         large payloads ([`tessera_store_base::payloads`])
//! ```
//! The rows of a session have its incarnation in their keys (`0A`). So the client's next session
//! can start while the old rows are being removed. Sessions that an earlier version started have
//! the client identifier there (`02`).
//!
//! `client` is a client identifier or the name of a shared queue. That name is the filter of the
//! shared subscription with 00 as its first byte: no client identifier begins with 00.
//!
//! Numbers are big-endian, so keys sort like numbers. The key of a batch has its *last* sequence
//! number. So the batch that holds a number is the first one with this key or a larger one. Wills
//! sort after all rows that are removed with the session: a will can outlive it.

use bytes::Bytes;
use tessera_mqtt::{FilterSpec, MqttString};
use tessera_store_base::{Reader, Writer, tenant_span};
use tessera_tenancy::integration::owner_of;
use tessera_tenancy::{ObjectId, TenantId};

use crate::partition::Review;

/// Most keys are no longer.
pub(crate) const KEY_LEN: usize = 64;

const TENANT: u8 = 1;
const CLIENT: u8 = 2;
const BLOCK: u8 = 3;
const BLOCK_REFS: u8 = 4;
const DUE: u8 = 5;
const ONLINE: u8 = 6;
const PUBLISHER: u8 = 7;
const WILL_DUE: u8 = 8;
const REGISTRATION: u8 = 9;
const INCARNATION: u8 = 10;
const ENDED: u8 = 11;
const REVIEW: u8 = 14;
const TRANSFER: u8 = 15;
const TRANSFER_PAUSE: u8 = 16;
const INTEGRATION: u8 = 17;

const CLIENT_SESSION: u8 = 1;
const CLIENT_RECEIVED: u8 = 2;
const CLIENT_SUBSCRIPTION: u8 = 3;
const CLIENT_QUEUE: u8 = 4;
const CLIENT_MARK: u8 = 5;
const CLIENT_WILL: u8 = 6;
const CLIENT_END: u8 = 7;

/// A block of message bodies: the log index of its entry, and its number in that entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct BlockId {
    pub(crate) index: u64,
    pub(crate) chunk: u32,
}

impl BlockId {
    /// Set in the number of a block that is nothing but the body of one large message. So other blocks can be removed
    /// without being read.
    const LARGE: u32 = 1 << 31;

    /// The block of the large message that a command stores. `ordinal`: the position of the command in its log entry.
    pub(crate) const fn of_large_message(index: u64, ordinal: u32) -> Self {
        let chunk = Self::LARGE | ordinal;
        Self { index, chunk }
    }

    pub(crate) const fn is_of_large_message(self) -> bool {
        self.chunk & Self::LARGE != 0
    }
}

/// What the keys of one session's rows begin with.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum SessionPrefix<'a> {
    /// The client identifier, or the name of a shared queue. For sessions that an earlier version
    /// started.
    Client(&'a [u8]),
    /// The incarnation of the session.
    Incarnation(u64),
}

/// The kinds of rows of one tenant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Row<'a> {
    Tenant,
    Session {
        client: &'a [u8],
    },
    Received {
        of: SessionPrefix<'a>,
    },
    Subscription {
        of: SessionPrefix<'a>,
        filter: &'a [u8],
    },
    Queue {
        of: SessionPrefix<'a>,
        last: u64,
    },
    Mark {
        of: SessionPrefix<'a>,
        sequence: u64,
    },
    Will {
        client: &'a [u8],
        number: u64,
    },
    Block(BlockId),
    BlockRefs(BlockId),
    Due {
        due_ms: u64,
        client: &'a [u8],
    },
    Online {
        client: &'a [u8],
    },
    Publisher {
        client: &'a [u8],
        incarnation: u64,
    },
    WillDue {
        due_ms: u64,
        client: &'a [u8],
        number: u64,
    },
    Registration {
        client: &'a [u8],
    },
    Ended {
        incarnation: u64,
    },
    Review(Review<'a>),
    Transfer {
        queue: &'a [u8],
    },
    TransferPause,
    Integration(ObjectId),
    Managed {
        integration: ObjectId,
        name: &'a [u8],
    },
}

impl<'a> Row<'a> {
    /// The whole key.
    pub(crate) fn key(self, tenant: TenantId) -> Vec<u8> {
        let mut key = Writer::with_capacity(KEY_LEN);
        self.write_key(tenant, &mut key);
        key.finish()
    }

    /// The same into a buffer of the caller.
    pub(crate) fn write_key(self, tenant: TenantId, key: &mut Writer) -> &mut Writer {
        key.raw(tenant.as_bytes());
        match self {
            Self::Tenant => key.u8(TENANT),
            Self::Session { client } => in_client(key, client, CLIENT_SESSION),
            Self::Received { of } => in_prefix(key, of, CLIENT_RECEIVED),
            Self::Subscription { of, filter } => {
                in_prefix(key, of, CLIENT_SUBSCRIPTION).name(filter)
            }
            Self::Queue { of, last } => in_prefix(key, of, CLIENT_QUEUE).u64(last),
            Self::Mark { of, sequence } => in_prefix(key, of, CLIENT_MARK).u64(sequence),
            Self::Will { client, number } => in_client(key, client, CLIENT_WILL).u64(number),
            Self::Block(id) => key.u8(BLOCK).u64(id.index).u32(id.chunk),
            Self::BlockRefs(id) => key.u8(BLOCK_REFS).u64(id.index).u32(id.chunk),
            Self::Due { due_ms, client } => key.u8(DUE).u64(due_ms).name(client),
            Self::Online { client } => key.u8(ONLINE).name(client),
            Self::Publisher {
                client,
                incarnation,
            } => key.u8(PUBLISHER).name(client).u64(incarnation),
            Self::WillDue {
                due_ms,
                client,
                number,
            } => key.u8(WILL_DUE).u64(due_ms).name(client).u64(number),
            Self::Registration { client } => key.u8(REGISTRATION).name(client),
            Self::Ended { incarnation } => key.u8(ENDED).u64(incarnation),
            Self::Review(review) => review.write(key.u8(REVIEW)),
            Self::Transfer { queue } => key.u8(TRANSFER).name(queue),
            Self::TransferPause => key.u8(TRANSFER_PAUSE),
            Self::Integration(integration) => key.u8(INTEGRATION).raw(integration.as_bytes()),
            Self::Managed { integration, name } => {
                key.u8(INTEGRATION).raw(integration.as_bytes()).name(name)
            }
        }
    }

    /// Reads what [`key`](Self::key) wrote.
    pub(crate) fn parse(key: &'a [u8]) -> Option<(TenantId, Self)> {
        let mut reader = Reader::new(key);
        let tenant = TenantId::from_bytes(reader.id()?);
        let row = match reader.u8()? {
            TENANT => Self::Tenant,
            CLIENT => parse_in_client(&mut reader)?,
            BLOCK => Self::Block(parse_block(&mut reader)?),
            BLOCK_REFS => Self::BlockRefs(parse_block(&mut reader)?),
            DUE => Self::Due {
                due_ms: reader.u64()?,
                client: reader.name()?,
            },
            ONLINE => Self::Online {
                client: reader.name()?,
            },
            PUBLISHER => Self::Publisher {
                client: reader.name()?,
                incarnation: reader.u64()?,
            },
            WILL_DUE => Self::WillDue {
                due_ms: reader.u64()?,
                client: reader.name()?,
                number: reader.u64()?,
            },
            REGISTRATION => Self::Registration {
                client: reader.name()?,
            },
            INCARNATION => {
                let of = SessionPrefix::Incarnation(reader.u64()?);
                let part = reader.u8()?;
                parse_in_prefix(&mut reader, of, part)?
            }
            ENDED => Self::Ended {
                incarnation: reader.u64()?,
            },
            REVIEW => Self::Review(Review::read(&mut reader)?),
            TRANSFER => Self::Transfer {
                queue: reader.name()?,
            },
            TRANSFER_PAUSE => Self::TransferPause,
            INTEGRATION => parse_in_integration(&mut reader)?,
            _ => return None,
        };
        reader.end((tenant, row))
    }
}

fn in_client<'w>(key: &'w mut Writer, client: &[u8], part: u8) -> &'w mut Writer {
    key.u8(CLIENT).name(client).u8(part)
}

fn in_prefix<'w>(key: &'w mut Writer, of: SessionPrefix<'_>, part: u8) -> &'w mut Writer {
    match of {
        SessionPrefix::Client(client) => in_client(key, client, part),
        SessionPrefix::Incarnation(incarnation) => key.u8(INCARNATION).u64(incarnation).u8(part),
    }
}

fn parse_in_client<'a>(reader: &mut Reader<'a>) -> Option<Row<'a>> {
    let client = reader.name()?;
    Some(match reader.u8()? {
        CLIENT_SESSION => Row::Session { client },
        CLIENT_WILL => Row::Will {
            client,
            number: reader.u64()?,
        },
        part => parse_in_prefix(reader, SessionPrefix::Client(client), part)?,
    })
}

fn parse_in_prefix<'a>(
    reader: &mut Reader<'a>,
    of: SessionPrefix<'a>,
    part: u8,
) -> Option<Row<'a>> {
    Some(match part {
        CLIENT_RECEIVED => Row::Received { of },
        CLIENT_SUBSCRIPTION => Row::Subscription {
            of,
            filter: reader.name()?,
        },
        CLIENT_QUEUE => Row::Queue {
            of,
            last: reader.u64()?,
        },
        CLIENT_MARK => Row::Mark {
            of,
            sequence: reader.u64()?,
        },
        _ => return None,
    })
}

fn parse_in_integration<'a>(reader: &mut Reader<'a>) -> Option<Row<'a>> {
    let integration = ObjectId::from_bytes(reader.id()?);
    Some(match reader.rest() {
        [] => Row::Integration(integration),
        _ => Row::Managed {
            integration,
            name: reader.name()?,
        },
    })
}

fn parse_block(reader: &mut Reader<'_>) -> Option<BlockId> {
    Some(BlockId {
        index: reader.u64()?,
        chunk: reader.u32()?,
    })
}

/// `from` and `until` of a scan.
pub(crate) type Span = (Vec<u8>, Vec<u8>);

/// Reads a filter as it is stored in keys.
pub(crate) fn read_filter(text: &[u8]) -> Option<FilterSpec> {
    let text = MqttString::try_from(Bytes::copy_from_slice(text)).ok()?;
    FilterSpec::parse(&text).ok()
}

/// How the filter of a shared subscription begins.
const SHARES: [&[u8]; 2] = [b"$share/", b"$oshare/"];

/// Whether a filter is that of a shared subscription.
pub(crate) fn is_shared(filter: &[u8]) -> bool {
    SHARES.iter().any(|prefix| filter.starts_with(prefix))
}

/// The name of a shared subscription's queue. It takes the place of a client identifier in keys,
/// and is as long as the filter.
pub(crate) fn shared_queue_name(filter: &[u8]) -> Vec<u8> {
    let mut name = filter.to_vec();
    if let Some(first) = name.first_mut() {
        *first = 0;
    }
    name
}

/// The filter that [`shared_queue_name`] was given.
pub(crate) fn filter_of_queue(name: &[u8]) -> Option<FilterSpec> {
    read_filter(&[b"$", name.get(1..)?].concat())
}

/// All reviews of a partition, the earliest first.
pub(crate) fn reviews_of(tenant: TenantId) -> Span {
    (tenant_part(tenant, REVIEW), tenant_part(tenant, REVIEW + 1))
}

/// Whether this is a name from [`shared_queue_name`].
pub(crate) fn is_shared_queue_name(name: &[u8]) -> bool {
    name.first() == Some(&0)
}

/// The integration for which the name of a session or shared queue is reserved.
#[inline]
pub(crate) fn integration_of(name: &[u8]) -> Option<ObjectId> {
    owner_of(name.strip_prefix(b"\0share/").unwrap_or(name))
}

/// The managed rows of an integration. Names are UTF-8, so their keys sort before FF FF FF.
pub(crate) fn managed_of(tenant: TenantId, integration: ObjectId) -> Span {
    let key = Row::Integration(integration).key(tenant);
    ([&key[..], &[0]].concat(), [&key[..], &[0xFF; 3]].concat())
}

/// The rows of the integrations that follow this one.
pub(crate) fn integrations_after(tenant: TenantId, after: Option<ObjectId>) -> Span {
    let from = match after {
        None => tenant_part(tenant, INTEGRATION),
        Some(integration) => managed_of(tenant, integration).1,
    };
    (from, tenant_part(tenant, INTEGRATION + 1))
}

/// All rows that are removed with a session, except the session row.
pub(crate) fn session_rows_of(tenant: TenantId, of: SessionPrefix<'_>) -> Span {
    (
        prefix_part(tenant, of, CLIENT_RECEIVED),
        prefix_part(tenant, of, CLIENT_WILL),
    )
}

/// All subscriptions of a session.
pub(crate) fn subscriptions_of(tenant: TenantId, of: SessionPrefix<'_>) -> Span {
    (
        prefix_part(tenant, of, CLIENT_SUBSCRIPTION),
        prefix_part(tenant, of, CLIENT_QUEUE),
    )
}

/// The batches of a queue that hold the sequence number `from` or later ones.
pub(crate) fn queue_from(tenant: TenantId, of: SessionPrefix<'_>, from: u64) -> Span {
    (
        Row::Queue { of, last: from }.key(tenant),
        prefix_part(tenant, of, CLIENT_MARK),
    )
}

/// The marks from the sequence number `from` on.
pub(crate) fn marks_from(tenant: TenantId, of: SessionPrefix<'_>, from: u64) -> Span {
    (
        Row::Mark { of, sequence: from }.key(tenant),
        prefix_part(tenant, of, CLIENT_WILL),
    )
}

/// All wills of a client, in the order of their numbers.
pub(crate) fn wills_of(tenant: TenantId, client: &[u8]) -> Span {
    (
        client_part(tenant, client, CLIENT_WILL),
        client_part(tenant, client, CLIENT_END),
    )
}

/// The session of a client, its wills, and what an earlier version has stored between them.
pub(crate) fn rows_of_client(tenant: TenantId, client: &[u8]) -> Span {
    (
        client_part(tenant, client, CLIENT_SESSION),
        client_part(tenant, client, CLIENT_END),
    )
}

/// Sessions of a tenant that end at or before `now_ms`.
pub(crate) fn due_until(tenant: TenantId, now_ms: u64) -> Span {
    let mut until = tenant_part(tenant, DUE);
    until.extend_from_slice(&now_ms.saturating_add(1).to_be_bytes());
    (tenant_part(tenant, DUE), until)
}

/// Wills of a tenant that are due at or before `now_ms`.
pub(crate) fn wills_due_until(tenant: TenantId, now_ms: u64) -> Span {
    let mut until = tenant_part(tenant, WILL_DUE);
    until.extend_from_slice(&now_ms.saturating_add(1).to_be_bytes());
    (tenant_part(tenant, WILL_DUE), until)
}

/// All rows of a tenant except its figures, in the order in which they are removed: index rows go
/// first.
pub(crate) fn to_erase(tenant: TenantId) -> [Span; 2] {
    let clients_and_blocks = (tenant_part(tenant, CLIENT), tenant_part(tenant, DUE));
    [tenant_span(tenant, DUE), clients_and_blocks]
}

/// All sessions, and what else has a client identifier in its key.
pub(crate) fn all_clients(tenant: TenantId) -> Span {
    (tenant_part(tenant, CLIENT), tenant_part(tenant, BLOCK))
}

/// Sessions, and what else has a client identifier in its key, after the client `after`. Shorter identifiers come
/// first; those over `len_max` bytes are left out.
pub(crate) fn clients_after(tenant: TenantId, after: Option<&[u8]>, len_max: u16) -> Span {
    let from = match after {
        None => tenant_part(tenant, CLIENT),
        Some(client) => client_part(tenant, client, CLIENT_END),
    };
    let mut until = tenant_part(tenant, CLIENT);
    until.extend_from_slice(&len_max.saturating_add(1).to_be_bytes());
    (from, until)
}

/// The client identifier or queue name in a key of [`clients_after`].
pub(crate) fn client_of(key: &[u8]) -> Option<&[u8]> {
    let mut reader = Reader::new(key);
    let _tenant: [u8; 16] = reader.id()?;
    (reader.u8()? == CLIENT).then(|| reader.name()).flatten()
}

/// Clients of a tenant that are online.
pub(crate) fn online_of(tenant: TenantId) -> Span {
    (tenant_part(tenant, ONLINE), tenant_part(tenant, PUBLISHER))
}

/// Clients of a tenant that are registered with one of several nodes.
pub(crate) fn registrations_of(tenant: TenantId) -> Span {
    (
        tenant_part(tenant, REGISTRATION),
        tenant_part(tenant, REGISTRATION + 1),
    )
}

/// Sessions of a tenant that have ended and still have rows.
pub(crate) fn ended_of(tenant: TenantId) -> Span {
    (tenant_part(tenant, ENDED), tenant_part(tenant, ENDED + 1))
}

fn tenant_part(tenant: TenantId, kind: u8) -> Vec<u8> {
    let mut key = tenant.as_bytes().to_vec();
    key.push(kind);
    key
}

fn client_part(tenant: TenantId, client: &[u8], part: u8) -> Vec<u8> {
    prefix_part(tenant, SessionPrefix::Client(client), part)
}

fn prefix_part(tenant: TenantId, of: SessionPrefix<'_>, part: u8) -> Vec<u8> {
    let mut key = Writer::with_capacity(KEY_LEN);
    key.raw(tenant.as_bytes());
    in_prefix(&mut key, of, part);
    key.finish()
}

#[cfg(test)]
mod tests;
