//! How much may wait for one client or be stored for a tenant, and what its publishers are told when that is full.

use std::fmt;

use tessera_inbox::{OverflowPolicy, QueueBound, QueueBounds, QueueUse, TenantBounds};
use tessera_limits::TenantLimits;
use tessera_mqtt::Message;
use tessera_retain::RetainBounds;
use tessera_session::OutboundBounds;
use tessera_tenancy::{LimitCode, QueueOverflow};

/// KiB of the QoS 1 and 2 messages that a client may have without having acknowledged them. A consumer that writes in
/// batches acknowledges only after a thousand messages or more.
const WINDOW_KIB_MAX: u16 = 8 * 1024;
/// With so many unacknowledged messages, a member of a shared subscription loses its turn, and retained messages wait.
pub(crate) const BUSY_AT: u16 = 256;
/// Bytes that may wait to be written to one client. Above this, QoS 0 messages are dropped.
const OUTBOX_BYTES_MAX: usize = 256 * 1024;
/// QoS 1 and 2 messages that may wait until the client has acknowledged earlier ones.
pub(crate) const QUEUE_MESSAGES_MAX: usize = 10_000;
/// Bytes of those messages.
const QUEUE_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Messages that may wait behind a full queue, and their publishers with them.
const HELD_MESSAGES_MAX: usize = 10_000;
/// Bytes of those messages.
const HELD_BYTES_MAX: usize = 64 * 1024 * 1024;

/// Bytes of large payloads that the clients of one tenant have sent to this node, and that are still in its memory.
/// Further publishers wait.
pub(crate) const RECEIVED_PAYLOAD_BYTES_MAX: u32 = 256 * 1024 * 1024;

/// How many of those bytes are on their way to the stores. The tenant's other commands wait behind them.
pub(crate) const STORING_PAYLOAD_BYTES_MAX: u32 = 16 * 1024 * 1024;

/// What a stored copy of a message counts at least: a small one costs the store about as much.
pub(crate) const STORED_BYTES_MIN: u64 = 1_024;

/// The bounds of one client together.
pub(crate) static OUTBOX_BOUNDS: OutboundBounds = OutboundBounds {
    window_kib_max: WINDOW_KIB_MAX,
    busy_at: BUSY_AT,
    lent_bytes_max: usize::MAX,
    queue_messages_max: QUEUE_MESSAGES_MAX,
    queue_bytes_max: QUEUE_BYTES_MAX,
    held_messages_max: HELD_MESSAGES_MAX,
    held_bytes_max: HELD_BYTES_MAX,
    buffer_bytes_max: OUTBOX_BYTES_MAX,
};

/// Bytes that wait for one client are counted for the limit `memory_bytes` in steps of this size. So most messages change
/// no counter of the tenant.
pub(crate) const MEMORY_STEP_BYTES: usize = 8 * 1024;

/// The bounds of a client for which messages wait while its tenant is at `memory_bytes`.
pub(crate) static SCARCE_BOUNDS: OutboundBounds = OutboundBounds {
    lent_bytes_max: MEMORY_STEP_BYTES,
    queue_bytes_max: MEMORY_STEP_BYTES,
    buffer_bytes_max: MEMORY_STEP_BYTES,
    ..OUTBOX_BOUNDS
};

/// The same while the network takes no more bytes for it.
pub(crate) static BLOCKED_BOUNDS: OutboundBounds = OutboundBounds {
    buffer_bytes_max: 0,
    ..SCARCE_BOUNDS
};

/// What the stored queue of one persistent session may hold.
pub(crate) fn queue_bounds(limits: &TenantLimits, refusable: bool) -> QueueBounds {
    limits.read(|values, settings| QueueBounds {
        messages_max: values
            .at_most(LimitCode::QueueMessages)
            .try_into()
            .unwrap_or(u32::MAX),
        bytes_max: values.at_most(LimitCode::QueueBytes),
        overflow: overflow_policy(settings.queue_overflow, refusable),
    })
}

/// Whether a stored queue is so far from its limits that acknowledged messages may stay in it a little longer.
pub(crate) fn is_far_from_full(limits: &TenantLimits, queue_use: QueueUse) -> bool {
    queue_use.is_far_below(
        &queue_bounds(limits, false),
        inbox_bounds(limits).queue_bytes,
    )
}

/// Whether an empty queue of the tenant has room for the message.
pub(crate) fn can_ever_queue(limits: &TenantLimits, message: &Message) -> bool {
    let mut bounds = queue_bounds(limits, true);
    let of_tenant = limits.limit(LimitCode::SessionBytes).unwrap_or(u64::MAX);
    bounds.bytes_max = bounds.bytes_max.min(of_tenant);
    bounds.fits_when_empty(message)
}

/// What the tenant's setting means for a full queue. If the publisher cannot be refused, the new message is dropped
/// instead.
pub(crate) const fn overflow_policy(overflow: QueueOverflow, refusable: bool) -> OverflowPolicy {
    match overflow {
        QueueOverflow::DropOldest => OverflowPolicy::DropOldest,
        QueueOverflow::RefusePublisher if refusable => OverflowPolicy::RefusePublisher,
        QueueOverflow::DropNewest | QueueOverflow::RefusePublisher => OverflowPolicy::DropNewest,
    }
}

/// What a tenant may have in the inbox.
pub(crate) fn inbox_bounds(limits: &TenantLimits) -> TenantBounds {
    limits.read(|values, _| TenantBounds {
        connections: values.get(LimitCode::Connections),
        sessions: values.get(LimitCode::Sessions),
        subscriptions: values.get(LimitCode::Subscriptions),
        share_members: values.get(LimitCode::ShareMembersMax),
        queue_bytes: values.get(LimitCode::SessionBytes),
    })
}

/// What a tenant may retain.
pub(crate) fn retain_bounds(limits: &TenantLimits) -> RetainBounds {
    limits.read(|values, _| RetainBounds {
        messages_max: values.at_most(LimitCode::RetainedMessages),
        bytes_max: values.at_most(LimitCode::RetainedBytes),
    })
}

/// The tenant's limit behind a bound of a stored queue.
pub(crate) const fn limit_of(bound: QueueBound) -> LimitCode {
    match bound {
        QueueBound::Messages => LimitCode::QueueMessages,
        QueueBound::Bytes => LimitCode::QueueBytes,
        QueueBound::TenantBytes => LimitCode::SessionBytes,
    }
}

/// A full queue or store.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Full {
    /// Which of its bounds is reached.
    pub(crate) of: LimitCode,
    /// The bound.
    pub(crate) max: u64,
}

impl Full {
    /// The queue in memory of a connected client has too many messages.
    pub(crate) const CONNECTED_MESSAGES: Self = Self {
        of: LimitCode::QueueMessages,
        max: QUEUE_MESSAGES_MAX as u64,
    };
    /// It has too many bytes.
    pub(crate) const CONNECTED_BYTES: Self = Self {
        of: LimitCode::QueueBytes,
        max: QUEUE_BYTES_MAX as u64,
    };

    /// A limit of the tenant refuses a message. That is counted.
    pub(crate) fn at_limit(limits: &TenantLimits, of: LimitCode) -> Self {
        Self {
            of,
            max: limits.refuse(of).value,
        }
    }

    /// The same for retained messages, of which there would be so many with so many bytes. The store does not say which
    /// bound it was, and this node's figures may be a few commands behind. So it is the one that is nearer.
    pub(crate) fn retained(
        limits: &TenantLimits,
        (messages, bytes): (u64, u64),
        bounds: RetainBounds,
    ) -> Self {
        let times = |one: u64, other: u64| u128::from(one) * u128::from(other);
        let is_count = bytes <= bounds.bytes_max
            && times(messages, bounds.bytes_max) >= times(bytes, bounds.messages_max);
        let of = match is_count {
            true => LimitCode::RetainedMessages,
            false => LimitCode::RetainedBytes,
        };
        Self::at_limit(limits, of)
    }

    /// The same for the stored queue of a persistent session.
    pub(crate) fn stored(limits: &TenantLimits, bound: QueueBound) -> Self {
        Self::at_limit(limits, limit_of(bound))
    }
}

impl fmt::Display for Full {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.of, self.max)
    }
}
