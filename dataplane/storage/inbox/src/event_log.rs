//! The event log of a tenant, and when each of its clients was last seen: the types of this crate's API.
//!
//! `keys` and `rows` have the stored forms, and `query` reads them. The rules are in
//! `dataplane/protocols/devices.md, The event log`.

pub(crate) mod keys;
pub(crate) mod query;
pub(crate) mod rows;

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::num::NonZeroU64;

use tessera_mqtt::{ClientId, ProtocolVersion};
use tessera_store_base::{PublishOrigin, SessionIncarnation};
use tessera_tenancy::{EventCursor, ObjectId};

use crate::session_end::SessionEnd;

/// How long the log keeps an event.
pub(crate) const EVENT_AGE_MAX_MS: u64 = 30 * 24 * 60 * 60 * 1_000;

/// The session incarnation under which events are published. No session has it.
pub(crate) const PUBLISHER_INCARNATION: u64 = u64::MAX;

/// The client identifier under which events are published.
pub const EVENT_PUBLISHER: &str = "$SYS";

/// Identifies the publish of an event, so that each receiver gets it once. Events below `floor` are not published again.
/// `publisher` is [`EVENT_PUBLISHER`].
pub fn event_origin(publisher: &ClientId, sequence: u64, floor: u64) -> PublishOrigin {
    PublishOrigin {
        client: publisher.clone(),
        incarnation: SessionIncarnation(PUBLISHER_INCARNATION),
        number: sequence,
        floor,
    }
}

/// How much a log keeps.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LogBounds {
    /// Events.
    pub events: u64,
    /// Clients that were last seen. One that is online is never removed.
    pub clients: u64,
}

/// What an attach means for the event log.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum AttachLog {
    /// The connection is not logged. If the tenant has a log, that still gets the ends that the attach causes.
    #[default]
    Nothing,
    /// The connection is logged. The tenant's log begins, if it has none.
    Connection(Box<NewConnection>),
    /// The attach deletes the client's session for the REST API.
    Deletion,
}

/// A connection that is to be logged.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewConnection {
    /// Who connects.
    pub device: LoggedDevice,
    /// The server chose the client identifier, so the client is not remembered after its connection.
    pub is_assigned: bool,
    /// The bounds of the log, if it begins with this connection.
    pub bounds: LogBounds,
}

/// A connection in the log: the sequence number of its `connected` event.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LoggedConnection(pub(crate) NonZeroU64);

/// Who has a connection, and from where.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LoggedDevice {
    /// Its user name, without the tenant.
    pub username: String,
    /// Where it connected from.
    pub address: IpAddr,
    /// What it speaks.
    pub protocol: ProtocolVersion,
}

/// Why a connection has ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConnectionEnd {
    /// A name, for programs.
    pub cause: String,
    /// A sentence, for people.
    pub reason: String,
}

impl ConnectionEnd {
    /// The cause if another connection has taken the client identifier.
    pub const TAKEN_OVER: &str = "taken_over";
    /// The cause if the connection's node was killed or cut off, or could not store the end.
    pub const SERVER_FAILED: &str = "server_failed";

    pub(crate) fn taken_over() -> Self {
        Self {
            cause: Self::TAKEN_OVER.into(),
            reason: "another connection took this client identifier".into(),
        }
    }

    pub(crate) fn server_failed() -> Self {
        Self {
            cause: Self::SERVER_FAILED.into(),
            reason: "the server failed, or lost track of the connection".into(),
        }
    }
}

/// An event that the inbox stores without understanding it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Note {
    /// Its type.
    pub type_name: String,
    /// Its data, as a JSON object.
    pub data: String,
}

/// What happened to a client.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ClientEvent {
    /// It has connected.
    Connected {
        /// Who.
        device: LoggedDevice,
        /// Its former session goes on.
        session_present: bool,
    },
    /// Its connection has ended.
    Disconnected {
        /// Who had it.
        device: LoggedDevice,
        /// Why.
        end: ConnectionEnd,
    },
    /// A persistent session has begun.
    SessionBegun {
        /// Who began it.
        device: LoggedDevice,
        /// How long it stays after the connection.
        expiry_seconds: u32,
    },
    /// A persistent session has ended.
    SessionEnded(SessionEnd),
    /// A persistent session was deleted for the REST API.
    SessionDeleted,
}

/// What an event of the log says.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EventContent {
    /// Something about one client.
    Client {
        /// Its identifier.
        client: String,
        /// What happened.
        event: ClientEvent,
    },
    /// Something about the tenant.
    Note(Note),
}

/// One event of the log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LoggedEvent {
    /// Larger than that of every earlier event.
    pub sequence: u64,
    /// When it was committed, in the time of the stores.
    pub at_ms: u64,
    /// What it says.
    pub content: EventContent,
}

/// When a client was last seen.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SeenClient {
    /// Whether its last event is `connected`.
    pub is_online: bool,
    /// The sequence number of its last `connected` or `disconnected`.
    pub sequence: u64,
    /// The time of that event.
    pub since_ms: u64,
    /// Who had its last connection.
    pub device: LoggedDevice,
    /// Why the last connection ended that has ended.
    pub last_end: Option<ConnectionEnd>,
    /// See [`NewConnection::is_assigned`].
    pub is_assigned: bool,
}

/// Some clients that were last seen, in the order of their keys: shorter identifiers first.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SeenPage {
    /// Each with its identifier.
    pub clients: Vec<(String, SeenClient)>,
    /// The last client that was looked at, if more follow.
    pub next: Option<String>,
}

/// Which events are wanted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct EventSearch {
    /// Where the search begins. `None`: at the oldest event, or at the newest.
    pub from: Option<EventCursor>,
    /// The search goes back in time.
    pub newest_first: bool,
    /// The most events that are returned.
    pub limit: usize,
}

/// Events that left the log before a reader came to them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GoneEvents {
    /// How many. `None`: the reader's cursor belongs to another log.
    pub count: Option<u64>,
    /// Right after the last of them.
    pub until: EventCursor,
}

/// The result of an [`EventSearch`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FoundEvents<T> {
    /// What is missing before the first event.
    pub gone: Option<GoneEvents>,
    /// In the order of the search.
    pub events: Vec<T>,
    /// Where the next search begins.
    pub next: EventCursor,
    /// Whether there are events beyond `next`.
    pub has_more: bool,
    /// After the newest event.
    pub end: EventCursor,
}

/// A log, and how far its readers are.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LogState {
    /// `false`: it was switched off, and only rows to remove are left.
    pub is_open: bool,
    /// What it keeps.
    pub bounds: LogBounds,
    /// Before the oldest event that it has.
    pub oldest: EventCursor,
    /// After the newest event.
    pub end: EventCursor,
    /// How far events were published to MQTT topics. Other readers begin here.
    pub published: EventCursor,
    /// The cursors of the other readers.
    pub readers: BTreeMap<ObjectId, ReaderCursor>,
    /// When a node that takes the log to be on last added to it.
    pub used_ms: u64,
    /// When [`EventLogs::trim`](crate::EventLogs::trim) has rows to remove.
    pub trim_due_ms: Option<u64>,
}

/// How far a reader is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ReaderCursor {
    /// After the last event that it has taken.
    pub position: EventCursor,
    /// When the cursor was last set, also if to the same position.
    pub set_ms: u64,
}

#[cfg(test)]
mod tests;
