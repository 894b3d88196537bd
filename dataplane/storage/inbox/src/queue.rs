//! Types of this crate's API that are about queues: messages in, messages out.

use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use smallvec::SmallVec;
use tessera_mqtt::{ClientId, FilterSpec, Message, Qos, SubscriptionIds};
use tessera_store_base::payloads::PayloadRef;
use tessera_store_base::{PublishOrigin, SessionIncarnation};
use tessera_tenancy::PrincipalId;

use crate::batch::Delivery;
use crate::body::{Body, FIELDS_LEN};
use crate::reservation::Reservation;
use crate::will::WillNumber;

/// Subscription Identifiers that one delivery may have. With more, the message is refused as
/// [`InsertError::TooManySubscriptionIds`](crate::InsertError::TooManySubscriptionIds).
pub const SUBSCRIPTION_IDS_MAX: usize = 255;

/// One message for the queues of persistent sessions. QoS 0 is queued only for integrations, with targets
/// of QoS 1. For others, see [`Inbox::deliver_live`](crate::Inbox::deliver_live).
#[derive(Debug, Clone)]
pub struct InsertRequest {
    /// The message as published.
    pub message: Message,
    /// How long the server has had the message. This time counts against its Message Expiry
    /// Interval.
    pub waited: Duration,
    /// The caller's Unix time in milliseconds. The time from then until the message is stored also
    /// counts.
    pub now_ms: u64,
    /// Who published it. Before it is delivered, the policy is checked again.
    pub writer: PrincipalId,
    /// The text of its [stamp](tessera_tenancy::integration::Stamp), if an integration gets it.
    pub stamp: Option<Box<[u8]>>,
    /// The limits of each queue.
    pub bounds: QueueBounds,
    /// Set for a QoS 2 message of a persistent session: if the client sends it again, it is stored
    /// only once.
    pub origin: Option<PublishOrigin>,
    /// The queues. A client may be here twice, if its subscriptions ask for two copies.
    pub targets: InsertTargets,
}

/// The queues that get one message. Most messages have one.
pub type InsertTargets = SmallVec<Target, 1>;

/// Targets of messages that share a command. Each may change two rows more than others to make room.
pub const SHARED_TARGETS_MAX: usize = 64;

impl InsertRequest {
    /// Whether an empty queue surely has room for the message.
    pub fn fits_empty_queue(&self) -> bool {
        self.bounds.fits_when_empty(&self.message)
    }
}

/// One queue that gets the message.
#[derive(Debug, Clone)]
pub struct Target {
    /// The client.
    pub client: ClientId,
    /// The session that the route names. If the client has another session now, the outcome is
    /// [`InsertOutcome::NoSubscription`].
    pub incarnation: SessionIncarnation,
    /// The QoS of the delivery: the smaller one of message and subscription. At least 1.
    pub qos: Qos,
    /// The RETAIN flag of the packet to the client.
    pub retain: bool,
    /// The identifiers of the matching subscriptions.
    pub subscription_ids: SubscriptionIds,
    /// Set if the client gets the message through a shared subscription.
    pub share: Option<SharedTarget>,
}

/// The member of a shared subscription whose turn it is. If it is offline or its session has ended,
/// or if other messages already wait, the message goes to the shared queue: see
/// [`Shares::take`](crate::Shares::take).
#[derive(Debug, Clone)]
pub struct SharedTarget {
    /// The filter, with its share name.
    pub filter: FilterSpec,
    /// This member can be sent the message now. If not, no member can: the message goes to the
    /// shared queue.
    pub has_room: bool,
    /// That room, if the member is connected here. Keep the request until it is answered.
    pub reservation: Option<Reservation>,
}

/// The limits of one queue. They are part of the command, so that every replica decides alike.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct QueueBounds {
    /// Messages that are not acknowledged, including those that were sent.
    pub messages_max: u32,
    /// Bytes of these messages: topic, payload, properties, and less than 40 bytes more for each
    /// message.
    pub bytes_max: u64,
    /// What happens when the queue is full.
    pub overflow: OverflowPolicy,
}

impl QueueBounds {
    /// No queue reaches these.
    pub const NONE: Self = Self {
        messages_max: u32::MAX,
        bytes_max: u64::MAX,
        overflow: OverflowPolicy::RefusePublisher,
    };

    /// Whether an empty queue surely has room for the message.
    pub fn fits_when_empty(&self, message: &Message) -> bool {
        // The reference to a large payload is shorter than the other fields.
        let bytes = message.body_bytes() + 2 * FIELDS_LEN;
        self.messages_max > 0 && bytes as u64 <= self.bytes_max
    }
}

impl Default for QueueBounds {
    /// 1,000 messages, 64 `MiB`, the oldest messages are dropped.
    fn default() -> Self {
        Self {
            messages_max: 1_000,
            bytes_max: 64 * 1024 * 1024,
            overflow: OverflowPolicy::DropOldest,
        }
    }
}

/// What happens when a queue is full.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum OverflowPolicy {
    /// The oldest messages are dropped.
    #[default]
    DropOldest,
    /// The new message is dropped.
    DropNewest,
    /// The new message is not stored, and its publisher is told. A publish with an
    /// [origin](InsertRequest::origin) is then stored in no queue of its command, so that a repeat
    /// is stored once in each.
    RefusePublisher,
    /// The new message is stored anyway. For a caller that lets publishers wait until there is room.
    Exceed,
}

/// One of the limits of a queue.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum QueueBound {
    /// [`QueueBounds::messages_max`].
    Messages,
    /// [`QueueBounds::bytes_max`].
    Bytes,
    /// [`TenantBounds::queue_bytes`](crate::TenantBounds::queue_bytes).
    TenantBytes,
}

/// What happened to the message for one target.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum InsertOutcome {
    /// It is in the queue, on disk.
    Stored,
    /// The queue was full.
    Overflowed {
        /// How many messages were dropped. The new one counts if it was not stored.
        dropped: u32,
        /// Whether the new message is in the queue.
        stored: bool,
    },
    /// It is in the shared queue, on disk. The client has no such session: remove its route.
    StoredForShare,
    /// The client has no such session: remove its route.
    NoSubscription,
    /// Not stored: the message had expired.
    Expired,
    /// It was stored before, when the client sent the same publish for the first time.
    Duplicate,
    /// Not stored: the queue is full and [refuses](OverflowPolicy::RefusePublisher).
    Refused {
        /// Which limit was reached.
        full: QueueBound,
    },
    /// Not stored, because another queue of the same publish refused it, an earlier command of the same
    /// publish failed, or too many publishes of its session are unfinished. Only for a publish with an
    /// origin: try all of it again.
    Withheld,
}

/// One queued message.
#[derive(Debug, Clone)]
pub struct Queued {
    /// Its sequence number in the session, without gaps. The packet identifier is derived from it.
    pub sequence: u64,
    /// The message as published.
    pub message: Message,
    /// Who published it.
    pub writer: PrincipalId,
    /// See [`InsertRequest::stamp`].
    pub stamp: Option<Bytes>,
    /// The QoS of the delivery.
    pub qos: Qos,
    /// The RETAIN flag of the packet to the client.
    pub retain: bool,
    /// The identifiers of the matching subscriptions.
    pub subscription_ids: SubscriptionIds,
    /// Whether the client has it through a shared subscription.
    pub is_shared: bool,
    /// Set if it is a will for the client's own subscriptions. The same will may reach the connection at QoS 0 too, with
    /// [`LiveGrant::will`](crate::LiveGrant::will).
    pub will: Option<WillNumber>,
    /// When it was stored, in Unix milliseconds of the group's time.
    pub stored_at_ms: u64,
    /// How much of its Message Expiry Interval is left at the time of the fetch. `None`: it never
    /// expires.
    pub left: Option<Duration>,
}

impl Queued {
    pub(crate) fn new(
        sequence: u64,
        body: Body,
        delivery: &Delivery,
        stored_at_ms: u64,
        left: Option<Duration>,
    ) -> Self {
        Self {
            sequence,
            message: body.message,
            writer: body.writer,
            stamp: body.stamp,
            qos: delivery.qos,
            retain: delivery.retain,
            subscription_ids: delivery.subscription_ids.clone(),
            is_shared: delivery.share.is_some(),
            will: delivery.will,
            stored_at_ms,
            left,
        }
    }
}

/// The result of a fetch.
#[derive(Debug, Clone, Default)]
pub struct Fetched {
    /// In the order of their sequence numbers.
    pub messages: Vec<Queued>,
    /// Sequence numbers in the requested span that are not delivered: dropped, expired or
    /// completed. They count as acknowledged. A message that waits for its PUBCOMP is neither here
    /// nor in `messages`: it was in [`Attached::released`](crate::Attached::released).
    pub skipped: Vec<Range<u64>>,
    /// QoS 2 messages among `skipped` that expired before they were sent. The next owner would take
    /// them for sent. So, if an earlier message is not acknowledged yet, mark these as
    /// [completed](crate::Inbox::completed).
    pub unsent: Vec<u64>,
    /// Those among `skipped` that have [given way](crate::Queues::discard).
    pub discarded: Vec<u64>,
    /// So many of the first requested sequence numbers had left the queue.
    pub dropped: u64,
    /// How many of `skipped` expired in the queue. The queue of an integration returns such messages instead.
    pub expired: u64,
    /// Where the next fetch starts. If this equals `from` and nothing is to be loaded, the queue has no more messages.
    pub next: u64,
    /// Set if the message at `next` has a large payload that is not in memory. [Load](crate::Inbox::load_payload) it, and
    /// keep it until the next fetch.
    pub to_load: Option<PayloadRef>,
    /// The queue had no message at `next`. The owner is told when it gets one.
    pub is_last: bool,
    /// What the queue holds.
    pub queue_use: QueueUse,
}

/// What counts against the limits of a queue. That includes messages whose acknowledgements are not stored yet.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct QueueUse {
    /// Messages in the queue.
    pub messages: u64,
    /// Their bytes.
    pub bytes: u64,
    /// The bytes in all queues of the tenant.
    pub tenant_bytes: u64,
}

impl QueueUse {
    /// Acknowledged messages may take one part in this many of a queue.
    const PART: u64 = 16;
    /// And there may be this many, which is also how many a client gets again after a crash.
    const MESSAGES_MAX: u64 = 64;

    /// Whether there is so much room that acknowledged messages may stay a little longer.
    pub fn is_far_below(&self, bounds: &QueueBounds, tenant_bytes_max: Option<u64>) -> bool {
        self.messages < (u64::from(bounds.messages_max) / Self::PART).min(Self::MESSAGES_MAX)
            && self.bytes < bounds.bytes_max / Self::PART
            && tenant_bytes_max.is_none_or(|max| self.tenant_bytes < max / 2)
    }
}

impl Fetched {
    /// There are no messages now.
    pub(crate) fn nothing(from: u64) -> Self {
        Self {
            next: from,
            is_last: true,
            ..Self::default()
        }
    }
}
