//! The replicated writes of dist, and their replies.
//!
//! | ordinal | command | scope | body |
//! |---|---|---|---|
//! | `01` | [`Command::OpenNodeSession`] | group | node (8) · incarnation (8) · least number (8) |
//! | `02` | [`Command::AddRoutes`] of one, by nobody's owner | tenant | length (4) · identity · options |
//! | `03` | [`Command::RemoveRoutes`] of one, by the last owner | tenant | length (4) · identity |
//! | `04` | [`Command::RemoveEndedRoutes`] | group | node (8) · limit (4) |
//! | `05` | [`Command::EndNodeSession`] | group | node (8) · number (8) · term (8) |
//! | `06` | [`Command::AddRoutes`] of one | tenant | owner (8) · length (4) · identity · options |
//! | `07` | [`Command::RemoveRoutes`] of one | tenant | owner (8) · length (4) · identity |
//! | `08` | [`Command::AddRoutes`] | tenant | owner (8) · routes (4) · (length (4) · identity · options)… |
//! | `09` | [`Command::RemoveRoutes`] | tenant | owner (8) · routes (4) · (length (4) · identity)… |
//! | `0a` | [`Command::OpenNodeSession`] of a node without a replica | group | as `01` |
//! | `0b` | [`Command::Watch`] | tenant | node (8) · token (8) |
//! | `0c` | [`Command::Unwatch`] | tenant | node (8) · token (8) |
//! | `0d` | [`Command::SetLease`] | group | node (8) · number (8) · `01` if it is long, else `00` |
//! | `20` | [`Command::EraseTenant`] | tenant | |
//!
//! | ordinal | reply | body |
//! |---|---|---|
//! | `01` | [`Reply::Done`] | |
//! | `02` | [`Reply::Opened`] | number (8) |
//! | `03` | [`Reply::Removed`] | routes (4) · more (1) |
//! | `80` | [`Reply::Refused`] | refusal (1) |
//!
//! Before each stand the version and the ordinal, a byte each. Identity and options are those of
//! the [keys](crate::keys). Ordinals are persisted in the log: append only, never reused. `02`, `03`, `06`
//! and `07` are only read: an earlier version wrote them.

use tessera_mqtt::FilterSpec;
use tessera_shard::{DiskUse, Submission};
use tessera_store_base::{NodeSession, OwnerEpoch, Reader};
use tessera_tenancy::{Incarnation, NodeId};

use crate::keys::{DecodeError, Identity, put_options, take_options};
use crate::route::{Receiver, RouteOptions};

/// Rows of routes that one command touches. More routes need several commands.
pub(crate) const ROWS_PER_COMMAND_MAX: usize = 1_000;

const VERSION: u8 = 1;

const OPEN_NODE_SESSION: u8 = 1;
const ADD_ROUTE: u8 = 2;
const REMOVE_ROUTE: u8 = 3;
const REMOVE_ENDED_ROUTES: u8 = 4;
const END_NODE_SESSION: u8 = 5;
const ADD_OWNED_ROUTE: u8 = 6;
const REMOVE_OWNED_ROUTE: u8 = 7;
const ADD_ROUTES: u8 = 8;
const REMOVE_ROUTES: u8 = 9;
const OPEN_REMOTE_NODE_SESSION: u8 = 0x0a;
const WATCH: u8 = 0x0b;
const UNWATCH: u8 = 0x0c;
const SET_LEASE: u8 = 0x0d;
const ERASE_TENANT: u8 = 0x20;

const DONE: u8 = 1;
const OPENED: u8 = 2;
const REMOVED: u8 = 3;
const REFUSED: u8 = 0x80;

/// A change of routes or node sessions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Command {
    /// Opens the session of a node's process, and ends the node's former sessions. Repeated, it
    /// returns the same number.
    OpenNodeSession {
        node: NodeId,
        incarnation: Incarnation,
        /// The number is at least this. So a node can get the same number in every shard.
        number_min: u64,
        /// The node has no replica.
        is_remote: bool,
    },
    /// Adds routes, or replaces their options.
    AddRoutes {
        routes: Vec<(RouteName, RouteOptions)>,
        /// A route that a later owner of the session has set is not changed.
        owner: OwnerEpoch,
    },
    /// Removes routes, except those that a later owner of the session has set.
    RemoveRoutes {
        routes: Vec<RouteName>,
        owner: OwnerEpoch,
    },
    /// Removes up to `limit` routes of the ended sessions of a node.
    RemoveEndedRoutes { node: NodeId, limit: u32 },
    /// Ends a node session, if it is the node's present one and the command comes from the leader
    /// of this term. The node may have renewed its lease with a later leader.
    EndNodeSession { session: NodeSession, term: u64 },
    /// Says whether the node of a session may use a [long lease](crate::lease).
    SetLease { session: NodeSession, is_long: bool },
    /// Removes some routes of a deleted tenant.
    EraseTenant,
    /// From now on, the node's present session gets a notice of each change of the tenant's routes.
    Watch(TenantWatcher),
    /// Ends that, unless the node has sent a larger token.
    Unwatch(TenantWatcher),
}

/// A node without a replica that keeps a tenant's routes in memory.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct TenantWatcher {
    pub(crate) node: NodeId,
    /// Larger each time that the node begins to keep them. So the order of its commands does not matter.
    pub(crate) token: u64,
}

/// Identifies a route of a tenant, with its receiver.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct RouteName {
    pub(crate) identity: Identity,
    pub(crate) receiver: Receiver,
}

impl RouteName {
    /// The route from this filter to this receiver.
    pub(crate) fn new(filter: &FilterSpec, receiver: &Receiver) -> Self {
        Self {
            identity: Identity::new(filter, receiver),
            receiver: receiver.clone(),
        }
    }

    /// How many rows it has.
    pub(crate) const fn rows(&self) -> usize {
        match self.receiver {
            Receiver::Transient(_) => 2,
            Receiver::Persistent { .. } => 1,
        }
    }
}

impl Command {
    /// How the command uses the disk. Opening a node session ends former ones, and must work on a
    /// full disk: so it counts as freeing. Routes are accepted on a full disk: their clients store
    /// nothing, or their subscription is stored already.
    pub(crate) const fn disk_use(&self) -> DiskUse {
        match self {
            Self::OpenNodeSession { .. }
            | Self::RemoveRoutes { .. }
            | Self::RemoveEndedRoutes { .. }
            | Self::EndNodeSession { .. }
            | Self::SetLease { .. }
            | Self::EraseTenant
            | Self::Unwatch(_) => DiskUse::Frees,
            Self::AddRoutes { .. } | Self::Watch(_) => DiskUse::Serves,
        }
    }
}

impl From<&Command> for Submission {
    fn from(command: &Command) -> Self {
        Self::new(command.encode().into(), command.disk_use())
    }
}

/// The answer to a command.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reply {
    /// The routes exist now, or do not exist any more, as the command asked.
    Done,
    /// The session is open, with this number.
    Opened { number: u64 },
    /// So many routes were removed. `more`: some are left.
    Removed { routes: u32, more: bool },
    /// Nothing has changed.
    Refused(Refusal),
}

/// Why a command was refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// The node session of a transient route is not the node's present one.
    #[error("the node session has ended")]
    SessionEnded,
    /// A later process of the same node has opened its session already.
    #[error("a later process of this node has opened its session already")]
    Superseded,
    /// The key of the route would be longer than a row allows.
    #[error("topic filter and client identifier are too long together")]
    TooLong,
    /// This version cannot read the command, or it has the wrong scope.
    #[error("the command is malformed")]
    Malformed,
}

impl Command {
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION];
        match self {
            Self::OpenNodeSession {
                node,
                incarnation,
                number_min,
                is_remote,
            } => {
                let ordinal = match is_remote {
                    true => OPEN_REMOTE_NODE_SESSION,
                    false => OPEN_NODE_SESSION,
                };
                put_numbers(&mut out, ordinal, &[node.0, incarnation.0, *number_min]);
            }
            Self::AddRoutes { routes, owner } => {
                put_count(&mut out, ADD_ROUTES, *owner, routes.len());
                for (route, options) in routes {
                    put_identity(&mut out, &route.identity);
                    put_options(&mut out, *options);
                }
            }
            Self::RemoveRoutes { routes, owner } => {
                put_count(&mut out, REMOVE_ROUTES, *owner, routes.len());
                for route in routes {
                    put_identity(&mut out, &route.identity);
                }
            }
            Self::RemoveEndedRoutes { node, limit } => {
                out.push(REMOVE_ENDED_ROUTES);
                out.extend_from_slice(&node.0.to_be_bytes());
                out.extend_from_slice(&limit.to_be_bytes());
            }
            Self::EndNodeSession { session, term } => {
                let numbers = [session.node.0, session.number, *term];
                put_numbers(&mut out, END_NODE_SESSION, &numbers);
            }
            Self::SetLease { session, is_long } => {
                put_numbers(&mut out, SET_LEASE, &[session.node.0, session.number]);
                out.push(u8::from(*is_long));
            }
            Self::EraseTenant => out.push(ERASE_TENANT),
            Self::Watch(by) => put_numbers(&mut out, WATCH, &[by.node.0, by.token]),
            Self::Unwatch(by) => put_numbers(&mut out, UNWATCH, &[by.node.0, by.token]),
        }
        out
    }

    pub(crate) fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        decode_command(bytes).ok_or(DecodeError("a command"))
    }
}

fn decode_command(bytes: &[u8]) -> Option<Command> {
    let (ordinal, mut rest) = open_envelope(bytes)?;
    let command = match ordinal {
        OPEN_NODE_SESSION | OPEN_REMOTE_NODE_SESSION => Command::OpenNodeSession {
            node: NodeId(rest.u64()?),
            incarnation: Incarnation(rest.u64()?),
            number_min: rest.u64()?,
            is_remote: ordinal == OPEN_REMOTE_NODE_SESSION,
        },
        ADD_ROUTE | ADD_OWNED_ROUTE | ADD_ROUTES => {
            let (owner, count) = match ordinal {
                ADD_ROUTE => (OwnerEpoch::NONE, 1),
                ADD_OWNED_ROUTE => (OwnerEpoch(rest.u64()?), 1),
                _several => take_count(&mut rest)?,
            };
            let routes =
                (0..count).map(|_| Some((take_route(&mut rest)?, take_options(&mut rest)?)));
            Command::AddRoutes {
                routes: routes.collect::<Option<_>>()?,
                owner,
            }
        }
        REMOVE_ROUTE | REMOVE_OWNED_ROUTE | REMOVE_ROUTES => {
            let (owner, count) = match ordinal {
                REMOVE_ROUTE => (OwnerEpoch::LAST, 1),
                REMOVE_OWNED_ROUTE => (OwnerEpoch(rest.u64()?), 1),
                _several => take_count(&mut rest)?,
            };
            let routes = (0..count).map(|_| take_route(&mut rest));
            Command::RemoveRoutes {
                routes: routes.collect::<Option<_>>()?,
                owner,
            }
        }
        REMOVE_ENDED_ROUTES => Command::RemoveEndedRoutes {
            node: NodeId(rest.u64()?),
            limit: rest.u32()?,
        },
        END_NODE_SESSION => Command::EndNodeSession {
            session: take_session(&mut rest)?,
            term: rest.u64()?,
        },
        SET_LEASE => Command::SetLease {
            session: take_session(&mut rest)?,
            is_long: bool::try_from(rest.u8()?).ok()?,
        },
        ERASE_TENANT => Command::EraseTenant,
        WATCH => Command::Watch(take_watcher(&mut rest)?),
        UNWATCH => Command::Unwatch(take_watcher(&mut rest)?),
        _unknown => return None,
    };
    rest.end(command)
}

fn take_session(rest: &mut Reader<'_>) -> Option<NodeSession> {
    Some(NodeSession {
        node: NodeId(rest.u64()?),
        number: rest.u64()?,
    })
}

impl Reply {
    pub(crate) fn encode(self) -> Vec<u8> {
        let mut out = vec![VERSION];
        match self {
            Self::Done => out.push(DONE),
            Self::Opened { number } => {
                out.push(OPENED);
                out.extend_from_slice(&number.to_be_bytes());
            }
            Self::Removed { routes, more } => {
                out.push(REMOVED);
                out.extend_from_slice(&routes.to_be_bytes());
                out.push(u8::from(more));
            }
            Self::Refused(refusal) => out.extend([REFUSED, refusal.ordinal()]),
        }
        out
    }

    pub(crate) fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        decode_reply(bytes).ok_or(DecodeError("a reply"))
    }
}

fn decode_reply(bytes: &[u8]) -> Option<Reply> {
    let (ordinal, mut rest) = open_envelope(bytes)?;
    let reply = match ordinal {
        DONE => Reply::Done,
        OPENED => Reply::Opened {
            number: rest.u64()?,
        },
        REMOVED => Reply::Removed {
            routes: rest.u32()?,
            more: rest.flag()?,
        },
        REFUSED => Reply::Refused(Refusal::of_ordinal(rest.u8()?)?),
        _unknown => return None,
    };
    rest.end(reply)
}

impl Refusal {
    const ALL: [Self; 4] = [
        Self::SessionEnded,
        Self::Superseded,
        Self::TooLong,
        Self::Malformed,
    ];

    const fn ordinal(self) -> u8 {
        match self {
            Self::SessionEnded => 1,
            Self::Superseded => 2,
            Self::TooLong => 3,
            Self::Malformed => 4,
        }
    }

    fn of_ordinal(ordinal: u8) -> Option<Self> {
        Self::ALL
            .into_iter()
            .find(|refusal| refusal.ordinal() == ordinal)
    }
}

fn open_envelope(bytes: &[u8]) -> Option<(u8, Reader<'_>)> {
    let mut rest = Reader::new(bytes.strip_prefix(&[VERSION])?);
    Some((rest.u8()?, rest))
}

fn put_numbers(out: &mut Vec<u8>, ordinal: u8, numbers: &[u64]) {
    out.push(ordinal);
    out.extend(numbers.iter().flat_map(|number| number.to_be_bytes()));
}

fn take_watcher(rest: &mut Reader<'_>) -> Option<TenantWatcher> {
    Some(TenantWatcher {
        node: NodeId(rest.u64()?),
        token: rest.u64()?,
    })
}

fn put_count(out: &mut Vec<u8>, ordinal: u8, owner: OwnerEpoch, routes: usize) {
    debug_assert!(routes <= ROWS_PER_COMMAND_MAX, "more than one command");
    out.push(ordinal);
    out.extend_from_slice(&owner.0.to_be_bytes());
    out.extend_from_slice(&u32::try_from(routes).unwrap_or(u32::MAX).to_be_bytes());
}

/// Reads what [`put_count`] wrote after the ordinal.
fn take_count(rest: &mut Reader<'_>) -> Option<(OwnerEpoch, usize)> {
    let owner = OwnerEpoch(rest.u64()?);
    let count = usize::try_from(rest.u32()?).ok()?;
    (count <= ROWS_PER_COMMAND_MAX).then_some((owner, count))
}

fn put_identity(out: &mut Vec<u8>, identity: &Identity) {
    let bytes = identity.as_bytes();
    debug_assert!(
        u32::try_from(bytes.len()).is_ok(),
        "two MQTT strings at most"
    );
    let len = u32::try_from(bytes.len()).unwrap_or(u32::MAX);
    out.extend_from_slice(&len.to_be_bytes());
    out.extend_from_slice(bytes);
}

fn take_route(rest: &mut Reader<'_>) -> Option<RouteName> {
    let len = rest.u32()?;
    let (identity, receiver) = Identity::parse(rest.take(usize::try_from(len).ok()?)?).ok()?;
    Some(RouteName { identity, receiver })
}

#[cfg(test)]
mod tests;
