//! What happened between clients and servers, as the clients saw it.
//!
//! Entries are in the order in which they happened. A request is recorded before its first byte is sent, an answer
//! after its last byte was received. The position of an entry is a [`Moment`].

use std::sync::Arc;

use tessera_mqtt::Qos;

/// Microseconds of one monotonic clock.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Micros(pub u64);

impl Micros {
    /// Converts from seconds.
    pub const fn from_seconds(seconds: u64) -> Self {
        Self(seconds.saturating_mul(1_000_000))
    }

    pub(crate) const fn plus(self, later: Self) -> Self {
        Self(self.0.saturating_add(later.0))
    }

    pub(crate) const fn minus(self, earlier: Self) -> Self {
        Self(self.0.saturating_sub(earlier.0))
    }
}

/// The position of an entry in its history.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Moment(pub usize);

/// A tenant. The test chooses the number.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Tenant(pub u16);

/// A client identifier. Two tenants may use the same one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Client(pub u32);

/// One attempt to connect, and the connection if it succeeded. Each number is used once in a history.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Connection(pub u32);

/// A node. The test chooses the number.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Node(pub u16);

/// A message. Its payload contains this number, which no other message of the history has.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct MessageId(pub u64);

/// Everything that happened, in order.
#[derive(Debug, Clone, Default)]
pub struct History {
    entries: Vec<Entry>,
}

impl History {
    /// Appends what happened now.
    pub fn push(&mut self, at: Micros, event: Event) {
        self.entries.push(Entry { at, event });
    }

    /// All entries, in order.
    pub fn entries(&self) -> &[Entry] {
        &self.entries
    }

    pub(crate) fn at(&self, moment: Moment) -> Micros {
        self.entries
            .get(moment.0)
            .map_or(Micros(u64::MAX), |entry| entry.at)
    }
}

/// One thing that happened.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Entry {
    pub at: Micros,
    pub event: Event,
}

/// What happened.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Event {
    /// A client did something, or received something.
    Act { who: Who, act: Act },
    /// The process of a node is killed. Recorded just before. `None`: all nodes.
    NodeEnded { node: Option<Node> },
    /// Nodes are cut off from each other until then. Other nodes may assume that such a node is dead, and that its
    /// connections have ended.
    CutOff { until: Micros },
    /// The service has this health until the next such entry. It is healthy before the first one.
    Health(Health),
    /// Every client that is connected now has had enough time to receive all messages that are due to it.
    Quiet,
    /// A counter of the server, read at this moment.
    Counted(Counted),
}

/// Whether the run causes faults, besides the ends of nodes and the cuts that it records one by one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Health {
    Healthy,
    /// Networks or disks may be slow or fail.
    Faulty,
    /// The same, and a disk may be full.
    DiskFull,
}

/// A connection, with its client and tenant.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Who {
    pub tenant: Tenant,
    pub client: Client,
    pub connection: Connection,
    /// The node that serves the connection, if it is known.
    pub node: Option<Node>,
}

/// What a client sends or receives.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Act {
    /// CONNECT is sent.
    Connect(Connect),
    /// A CONNACK with success came. `session_present` is `None` with MQTT 3.1, which has no such flag. `epoch` is that
    /// of the session's owner, if the server reports it.
    Connected {
        session_present: Option<bool>,
        epoch: Option<u64>,
    },
    /// DISCONNECT is sent. `expiry_seconds`: the new session expiry interval, if the packet has one.
    Disconnect {
        with_will: bool,
        expiry_seconds: Option<u32>,
    },
    /// The connection has ended: nothing more is sent or received on it. Also recorded if there was no CONNACK.
    Closed { end: End },
    /// SUBSCRIBE is sent.
    Subscribe {
        packet: u16,
        filters: Vec<Subscription>,
    },
    /// SUBACK came: what was granted for each filter, `None` where it was refused.
    SubAck {
        packet: u16,
        granted: Vec<Option<Qos>>,
    },
    /// UNSUBSCRIBE is sent.
    Unsubscribe { packet: u16, filters: Vec<Arc<str>> },
    /// UNSUBACK came.
    UnsubAck { packet: u16 },
    /// PUBLISH is sent, for the first time or again.
    Publish(Publish),
    /// A PUBACK with success came, or a PUBREC for QoS 2.
    Published { message: MessageId },
    /// The server refused the message. Some subscribers may have received it anyway.
    Refused { message: MessageId },
    /// A message came. A QoS 2 message is recorded only if its packet identifier is new.
    Deliver(Delivery),
    /// The server reports how many messages it dropped from this client's queue.
    Dropped { count: u64 },
    /// The server reports that it published this client's will.
    WillFired { message: MessageId },
    /// The server reports that this session expired.
    SessionExpired,
    /// A new subscriber begins to read the retained message of the topic.
    ReadRetained { topic: Arc<str> },
    /// The answer to `ReadRetained`. `None`: the topic has no retained message.
    Retained {
        topic: Arc<str>,
        saw: Option<MessageId>,
    },
}

/// A CONNECT.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Connect {
    pub clean_start: bool,
    /// 0: the session ends with its connection. `u32::MAX`: it never expires.
    pub expiry_seconds: u32,
    pub will: Option<Will>,
}

/// The message that is published if the connection ends without a normal DISCONNECT.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Will {
    pub message: MessageId,
    pub topic: Arc<str>,
    pub qos: Qos,
    pub retain: bool,
    pub delay_seconds: u32,
}

/// How a connection ended for its server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum End {
    /// The server has received a DISCONNECT that discards the will.
    Normal,
    /// The server has not received such a DISCONNECT, and never will.
    Abrupt,
    /// It is not known which of the two.
    Unknown,
}

/// One filter of a SUBSCRIBE.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Subscription {
    /// As in the packet, with `$share` if it is shared.
    pub filter: Arc<str>,
    pub qos: Qos,
    pub no_local: bool,
    pub retain_as_published: bool,
}

/// A PUBLISH of a client.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Publish {
    pub message: MessageId,
    pub topic: Arc<str>,
    pub qos: Qos,
    pub retain: bool,
    /// The message has no payload. With RETAIN it deletes the retained message. Receivers cannot know which message
    /// it is, because the number is in the payload.
    pub is_empty: bool,
    pub expiry_seconds: Option<u32>,
    pub packet: Option<u16>,
    pub dup: bool,
}

/// A PUBLISH of the server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Delivery {
    pub payload: Payload,
    pub topic: Arc<str>,
    pub qos: Qos,
    pub dup: bool,
    pub retain: bool,
    pub packet: Option<u16>,
    /// The remaining expiry time, if the packet has one.
    pub expiry_seconds: Option<u32>,
}

/// The content of a received payload.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Payload {
    Message(MessageId),
    Empty,
}

/// How much a counter of the server grew.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Counted {
    pub tenant: Tenant,
    pub what: Figure,
    /// Where the count begins.
    pub since: Moment,
    pub count: u64,
    /// The documented difference that is allowed between the counter and what clients saw.
    pub tolerance: u64,
}

/// What is counted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Figure {
    /// Messages that clients sent.
    Publishes,
    /// Messages that clients received.
    Deliveries,
}
