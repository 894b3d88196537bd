//! Keys and values of all rows.
//!
//! | rows | key | value |
//! |---|---|---|
//! | route | tenant (16) · `01` · *identity* | `01` · *options*, or `02` · *owner* · *options* |
//! | node session (local) | `01` · node (8) | `01` · incarnation (8) · number (8), then *flags* unless they are 0 |
//! | route of a node session (local) | `02` · node (8) · number (8) · tenant (16) · *identity* | `01` |
//! | largest number of a forgotten node session (local) | `03` | number (8) |
//! | watcher of a tenant (local) | `04` · tenant (16) · node (8) · number (8) | token (8) |
//!
//! - *flags* = one byte: bit 0 if the session has ended, bit 1 if its node has no replica, bit 2 if its lease is long.
//! - A watcher is also listed among the routes of its node session, with an empty *identity*.
//! - *identity* = *levels* · *share* · *receiver*: identifies a route of its tenant.
//! - *levels* = the filter's levels, then `00`. A level of up to 252 bytes is its length + 1 in one
//!   byte, then its bytes. A longer one is `fe` · length (2), then its bytes.
//! - *share* = `00` for none, `01` for `$share`, `02` for `$oshare`; then, if there is one, the
//!   length of its name (2) and the name.
//! - *receiver* = `01` · node (8) · number (8) for a transient one; `02` · length (2) · client
//!   identifier · incarnation (8) for a persistent one.
//! - *options* = one byte: `QoS` in bits 0 and 1, no local in bit 2, retain as published in bit 3,
//!   and bit 4 if a subscription identifier (4) follows.
//! - *owner* (8), never 0: the owner of the session that set the route of a persistent receiver.
//!
//! Numbers are big-endian. Each value has exactly one encoding; others are refused. No identity is
//! the beginning of another one. The tenant has a fixed length, so no filter or client identifier
//! can reach the keys of another tenant.

use bytes::Bytes;
use tessera_mqtt::{ClientId, FilterSpec, Qos, Share, ShareName, SubscriptionId, TopicFilter};
use tessera_store_base::{NodeSession, OwnerEpoch, Reader, SessionIncarnation};
use tessera_tenancy::{Incarnation, NodeId, TenantId};

use crate::route::{Receiver, RouteOptions};

/// Kinds of rows: the byte after the tenant. A stored number is never used for another kind.
const KIND_ROUTE: u8 = 1;

/// Kinds of local rows: their first byte. A stored number is never used for another kind.
const LOCAL_NODE_SESSION: u8 = 1;
const LOCAL_SESSION_ROUTE: u8 = 2;
const LOCAL_FORGOTTEN: u8 = 3;
const LOCAL_WATCHER: u8 = 4;

/// The key of the largest number that the session of a forgotten node had.
pub(crate) const FORGOTTEN_KEY: [u8; 1] = [LOCAL_FORGOTTEN];

/// The version of values.
const VALUE_VERSION: u8 = 1;

/// The version of a route's value that has an owner.
const OWNED_VALUE_VERSION: u8 = 2;

const LEVELS_END: u8 = 0;
const LEVEL_LONG: u8 = 0xfe;
/// The longest level whose length is one byte.
const LEVEL_SHORT_LEN_MAX: usize = 252;

const SHARE_NONE: u8 = 0;
const SHARE_PLAIN: u8 = 1;
const SHARE_ORDERED: u8 = 2;

const RECEIVER_TRANSIENT: u8 = 1;
const RECEIVER_PERSISTENT: u8 = 2;

const OPTION_QOS: u8 = 0b0_0011;
const OPTION_NO_LOCAL: u8 = 0b0_0100;
const OPTION_RETAIN_AS_PUBLISHED: u8 = 0b0_1000;
const OPTION_SUBSCRIPTION_ID: u8 = 0b1_0000;

const SESSION_ENDED: u8 = 0b01;
const SESSION_REMOTE: u8 = 0b10;
const SESSION_LONG_LEASE: u8 = 0b100;

/// The last session of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct NodeSessionRow {
    /// The process that opened it.
    pub(crate) incarnation: Incarnation,
    pub(crate) number: u64,
    /// Its lease was over, so the leader ended it.
    pub(crate) has_ended: bool,
    /// Its node has no replica, and knows only the routes of the tenants that it watches.
    pub(crate) is_remote: bool,
    /// Its node may use a long lease.
    pub(crate) has_long_lease: bool,
}

/// The bytes do not have the form of the table.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the bytes are not {0}")]
pub(crate) struct DecodeError(pub(crate) &'static str);

/// Identifies a route of its tenant, encoded.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Identity(Vec<u8>);

impl Identity {
    /// The identity of the route from this filter to this receiver.
    pub(crate) fn new(filter: &FilterSpec, receiver: &Receiver) -> Self {
        let mut out = Vec::with_capacity(filter.filter.as_bytes().len() + 64);
        put_levels(&mut out, filter.filter.as_bytes());
        put_share(&mut out, filter.share.as_ref());
        put_receiver(&mut out, receiver);
        Self(out)
    }

    /// Reads an identity and its receiver.
    pub(crate) fn parse(bytes: &[u8]) -> Result<(Self, Receiver), DecodeError> {
        let (text, tail) = split_levels(bytes)?;
        TopicFilter::try_from(Bytes::from(text)).map_err(|_| BAD_IDENTITY)?;
        let (_, receiver) = parse_tail(tail)?;
        Ok((Self(bytes.to_vec()), receiver))
    }

    pub(crate) fn as_bytes(&self) -> &[u8] {
        &self.0
    }
}

const BAD_IDENTITY: DecodeError = DecodeError("a route's identity");

/// The text of the filter, and the bytes after the levels: share and receiver.
pub(crate) fn split_levels(identity: &[u8]) -> Result<(Vec<u8>, &[u8]), DecodeError> {
    let mut rest = Reader::new(identity);
    let mut text = Vec::with_capacity(identity.len());
    let mut first = true;
    while let Some(level) = take_level(&mut rest)? {
        if level.contains(&b'/') {
            return Err(BAD_IDENTITY);
        }
        if !first {
            text.push(b'/');
        }
        first = false;
        text.extend_from_slice(level);
    }
    Ok((text, rest.rest()))
}

/// Reads share and receiver from the bytes after the levels.
pub(crate) fn parse_tail(tail: &[u8]) -> Result<(Option<Share>, Receiver), DecodeError> {
    let mut rest = Reader::new(tail);
    let share = take_share(&mut rest)?;
    let receiver = take_receiver(&mut rest).ok_or(BAD_IDENTITY)?;
    rest.end((share, receiver)).ok_or(BAD_IDENTITY)
}

/// The key of a route's row.
pub(crate) fn route_key(tenant: TenantId, identity: &[u8]) -> Vec<u8> {
    let mut key = routes_start(tenant);
    key.extend_from_slice(identity);
    key
}

/// The first key of a tenant's routes.
pub(crate) fn routes_start(tenant: TenantId) -> Vec<u8> {
    [tenant.as_bytes(), &[KIND_ROUTE][..]].concat()
}

/// The first key after a tenant's routes.
pub(crate) fn routes_end(tenant: TenantId) -> Vec<u8> {
    [tenant.as_bytes(), &[KIND_ROUTE + 1][..]].concat()
}

/// The value of a route's row.
pub(crate) fn route_value(options: RouteOptions, owner: OwnerEpoch) -> Vec<u8> {
    let mut value = vec![VALUE_VERSION];
    if owner != OwnerEpoch::NONE {
        value = vec![OWNED_VALUE_VERSION];
        value.extend_from_slice(&owner.0.to_be_bytes());
    }
    put_options(&mut value, options);
    value
}

/// The options of a route, and the owner that set them.
pub(crate) fn parse_route_value(value: &[u8]) -> Result<(RouteOptions, OwnerEpoch), DecodeError> {
    let parse = |value: &[u8]| {
        let mut rest = Reader::new(value);
        let owner = match rest.u8()? {
            VALUE_VERSION => OwnerEpoch::NONE,
            OWNED_VALUE_VERSION => {
                Some(OwnerEpoch(rest.u64()?)).filter(|owner| *owner != OwnerEpoch::NONE)?
            }
            _unknown => return None,
        };
        let options = take_options(&mut rest)?;
        rest.end((options, owner))
    };
    parse(value).ok_or(DecodeError("a route's options"))
}

/// One byte, and four more if there is a subscription identifier.
pub(crate) fn put_options(out: &mut Vec<u8>, options: RouteOptions) {
    out.push(
        options.qos.as_u8()
            | flag(options.no_local, OPTION_NO_LOCAL)
            | flag(options.retain_as_published, OPTION_RETAIN_AS_PUBLISHED)
            | flag(options.subscription_id.is_some(), OPTION_SUBSCRIPTION_ID),
    );
    if let Some(id) = options.subscription_id {
        out.extend_from_slice(&id.get().to_be_bytes());
    }
}

/// Reads what [`put_options`] wrote.
pub(crate) fn take_options(rest: &mut Reader<'_>) -> Option<RouteOptions> {
    let flags = rest.u8()?;
    let known = OPTION_QOS | OPTION_NO_LOCAL | OPTION_RETAIN_AS_PUBLISHED | OPTION_SUBSCRIPTION_ID;
    if flags & !known != 0 {
        return None;
    }
    let subscription_id = if flags & OPTION_SUBSCRIPTION_ID == 0 {
        None
    } else {
        Some(SubscriptionId::new(rest.u32()?)?)
    };
    Some(RouteOptions {
        qos: Qos::try_from(flags & OPTION_QOS).ok()?,
        no_local: flags & OPTION_NO_LOCAL != 0,
        retain_as_published: flags & OPTION_RETAIN_AS_PUBLISHED != 0,
        subscription_id,
    })
}

/// The key of the local row with a node's session.
pub(crate) fn node_session_key(node: NodeId) -> [u8; 9] {
    let mut key = [LOCAL_NODE_SESSION; 9];
    key[1..].copy_from_slice(&node.0.to_be_bytes());
    key
}

/// The node of a node session's row.
pub(crate) fn parse_node_session_key(key: &[u8]) -> Result<NodeId, DecodeError> {
    let parse = |key: &[u8]| {
        let mut rest = Reader::new(key.strip_prefix(&[LOCAL_NODE_SESSION])?);
        let node = NodeId(rest.u64()?);
        rest.end(node)
    };
    parse(key).ok_or(DecodeError("a node session's key"))
}

/// `from` and `until` of a scan of all node sessions.
pub(crate) const fn node_sessions() -> ([u8; 1], [u8; 1]) {
    ([LOCAL_NODE_SESSION], [LOCAL_NODE_SESSION + 1])
}

/// The value of a node session's row.
pub(crate) fn node_session_value(row: NodeSessionRow) -> Vec<u8> {
    let mut value = vec![VALUE_VERSION];
    value.extend_from_slice(&row.incarnation.0.to_be_bytes());
    value.extend_from_slice(&row.number.to_be_bytes());
    let flags = flag(row.has_ended, SESSION_ENDED)
        | flag(row.is_remote, SESSION_REMOTE)
        | flag(row.has_long_lease, SESSION_LONG_LEASE);
    if flags != 0 {
        value.push(flags);
    }
    value
}

/// Reads a node session's row.
pub(crate) fn parse_node_session_value(value: &[u8]) -> Result<NodeSessionRow, DecodeError> {
    let parse = |value: &[u8]| {
        let mut rest = Reader::new(value.strip_prefix(&[VALUE_VERSION])?);
        let (incarnation, number) = (Incarnation(rest.u64()?), rest.u64()?);
        let flags = match rest.rest() {
            [] => 0,
            [flags]
                if (1..=SESSION_ENDED | SESSION_REMOTE | SESSION_LONG_LEASE).contains(flags) =>
            {
                *flags
            }
            _other => return None,
        };
        Some(NodeSessionRow {
            incarnation,
            number,
            has_ended: flags & SESSION_ENDED != 0,
            is_remote: flags & SESSION_REMOTE != 0,
            has_long_lease: flags & SESSION_LONG_LEASE != 0,
        })
    };
    parse(value).ok_or(DecodeError("a node session"))
}

/// The key of the local row that lists a route under its node session.
pub(crate) fn session_route_key(
    session: NodeSession,
    tenant: TenantId,
    identity: &[u8],
) -> Vec<u8> {
    let mut key = session_routes_start(session);
    key.extend_from_slice(tenant.as_bytes());
    key.extend_from_slice(identity);
    key
}

/// The first key of a node session's routes. The routes of the node's former sessions come before
/// it.
pub(crate) fn session_routes_start(session: NodeSession) -> Vec<u8> {
    let mut key = vec![LOCAL_SESSION_ROUTE];
    key.extend_from_slice(&session.node.0.to_be_bytes());
    key.extend_from_slice(&session.number.to_be_bytes());
    key
}

/// The value of every row with a [`session_route_key`].
pub(crate) const SESSION_ROUTE_VALUE: [u8; 1] = [VALUE_VERSION];

/// Node session, tenant and identity of a [`session_route_key`].
pub(crate) fn parse_session_route_key(
    key: &[u8],
) -> Result<(NodeSession, TenantId, &[u8]), DecodeError> {
    let parse = |key| {
        let mut rest = Reader::new(key);
        (rest.u8()? == LOCAL_SESSION_ROUTE).then_some(())?;
        let (node, number) = (NodeId(rest.u64()?), rest.u64()?);
        Some((
            NodeSession { node, number },
            TenantId::from_bytes(rest.id()?),
            rest.rest(),
        ))
    };
    parse(key).ok_or(DecodeError("a route of a node session"))
}

/// The key of the local row which says that a node session watches a tenant.
pub(crate) fn watcher_key(tenant: TenantId, session: NodeSession) -> Vec<u8> {
    let (node, number) = (session.node.0.to_be_bytes(), session.number.to_be_bytes());
    [&[LOCAL_WATCHER][..], tenant.as_bytes(), &node, &number].concat()
}

/// `from` and `until` of a scan of a tenant's watchers.
pub(crate) fn watchers_span(tenant: TenantId) -> (Vec<u8>, Vec<u8>) {
    let from = [&[LOCAL_WATCHER][..], tenant.as_bytes()].concat();
    let until = [&from[..], &[0xff; 17]].concat();
    (from, until)
}

/// The node session of a [`watcher_key`].
pub(crate) fn parse_watcher_key(key: &[u8]) -> Result<NodeSession, DecodeError> {
    let parse = |key: &[u8]| {
        let mut rest = Reader::new(key.strip_prefix(&[LOCAL_WATCHER])?);
        rest.id()?;
        let (node, number) = (NodeId(rest.u64()?), rest.u64()?);
        rest.end(NodeSession { node, number })
    };
    parse(key).ok_or(DecodeError("a watcher's key"))
}

const fn flag(is_set: bool, bit: u8) -> u8 {
    if is_set { bit } else { 0 }
}

fn put_levels(out: &mut Vec<u8>, filter: &[u8]) {
    for level in filter.split(|byte| *byte == b'/') {
        match u8::try_from(level.len() + 1) {
            Ok(marker) if level.len() <= LEVEL_SHORT_LEN_MAX => out.push(marker),
            Ok(_) | Err(_) => {
                out.push(LEVEL_LONG);
                put_len(out, level.len());
            }
        }
        out.extend_from_slice(level);
    }
    out.push(LEVELS_END);
}

pub(crate) fn put_share(out: &mut Vec<u8>, share: Option<&Share>) {
    let Some(share) = share else {
        out.push(SHARE_NONE);
        return;
    };
    out.push(if share.ordered {
        SHARE_ORDERED
    } else {
        SHARE_PLAIN
    });
    put_text(out, share.name.as_bytes());
}

fn put_receiver(out: &mut Vec<u8>, receiver: &Receiver) {
    match receiver {
        Receiver::Transient(session) => {
            out.push(RECEIVER_TRANSIENT);
            out.extend_from_slice(&session.node.0.to_be_bytes());
            out.extend_from_slice(&session.number.to_be_bytes());
        }
        Receiver::Persistent {
            client,
            incarnation,
        } => {
            out.push(RECEIVER_PERSISTENT);
            put_text(out, client.as_bytes());
            out.extend_from_slice(&incarnation.0.to_be_bytes());
        }
    }
}

fn put_text(out: &mut Vec<u8>, text: &[u8]) {
    put_len(out, text.len());
    out.extend_from_slice(text);
}

/// The length of an MQTT string. Their types make sure that two bytes are enough.
fn put_len(out: &mut Vec<u8>, len: usize) {
    debug_assert!(u16::try_from(len).is_ok(), "longer than an MQTT string");
    let len = u16::try_from(len).unwrap_or(u16::MAX);
    out.extend_from_slice(&len.to_be_bytes());
}

/// The next level of a filter; `None` after the last one.
fn take_level<'a>(rest: &mut Reader<'a>) -> Result<Option<&'a [u8]>, DecodeError> {
    let level = match rest.u8().ok_or(BAD_IDENTITY)? {
        LEVELS_END => return Ok(None),
        LEVEL_LONG => rest.name().filter(|text| text.len() > LEVEL_SHORT_LEN_MAX),
        marker => (marker < LEVEL_LONG)
            .then_some(usize::from(marker) - 1)
            .and_then(|len| rest.take(len)),
    };
    level.map(Some).ok_or(BAD_IDENTITY)
}

fn take_share(rest: &mut Reader<'_>) -> Result<Option<Share>, DecodeError> {
    let ordered = match rest.u8().ok_or(BAD_IDENTITY)? {
        SHARE_NONE => return Ok(None),
        SHARE_PLAIN => false,
        SHARE_ORDERED => true,
        _unknown => return Err(BAD_IDENTITY),
    };
    let name = Bytes::copy_from_slice(rest.name().ok_or(BAD_IDENTITY)?);
    let name = ShareName::try_from(name).map_err(|_| BAD_IDENTITY)?;
    Ok(Some(Share { name, ordered }))
}

fn take_receiver(rest: &mut Reader<'_>) -> Option<Receiver> {
    match rest.u8()? {
        RECEIVER_TRANSIENT => Some(Receiver::Transient(NodeSession {
            node: NodeId(rest.u64()?),
            number: rest.u64()?,
        })),
        RECEIVER_PERSISTENT => Some(Receiver::Persistent {
            client: ClientId::try_from(Bytes::copy_from_slice(rest.name()?)).ok()?,
            incarnation: SessionIncarnation(rest.u64()?),
        }),
        _unknown => None,
    }
}

#[cfg(test)]
mod tests;
