//! How much may be stored for a tenant: its limits in the terms of the stores.

use tessera_inbox::{OverflowPolicy, QueueBound, QueueBounds, QueueUse, TenantBounds};
use tessera_limits::TenantLimits;
use tessera_mqtt::Message;
use tessera_retain::RetainBounds;
use tessera_tenancy::{LimitCode, QueueOverflow};

/// Bytes of large payloads that the clients of one tenant have sent to this node, and that are still in its memory.
/// Further publishers wait.
pub(crate) const RECEIVED_PAYLOAD_BYTES_MAX: u32 = 256 * 1024 * 1024;

/// How many of those bytes are on their way to the stores. The tenant's other commands wait behind them.
pub(crate) const STORING_PAYLOAD_BYTES_MAX: u32 = 16 * 1024 * 1024;

/// What a stored copy of a message counts at least: a small one costs the store about as much.
pub(crate) const STORED_BYTES_MIN: u64 = 1_024;

/// What a retained message counts at least toward `retained_bytes`, unless the number of such messages has a limit of its own.
pub(crate) const RETAINED_BYTES_MIN: u64 = 128;

/// About what a store counts for a message besides its topic, properties and payload.
pub(crate) const STORED_FIELDS_BYTES: u64 = 64;

/// The bytes of one stored copy.
pub(crate) fn cost_of(message: &Message) -> u64 {
    message.body_bytes() as u64 + STORED_FIELDS_BYTES
}

/// Whether publishers wait for room. The stores then enforce no limit on their messages.
pub(crate) fn lets_publishers_wait(limits: &TenantLimits) -> bool {
    limits.read(|_, settings| settings.queue_overflow == QueueOverflow::Wait)
}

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
        QueueOverflow::Wait => OverflowPolicy::Exceed,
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
        ..TenantBounds::default()
    })
}

/// What a tenant may retain.
pub(crate) fn retain_bounds(limits: &TenantLimits) -> RetainBounds {
    limits.read(|values, _| {
        let bytes_max = values.at_most(LimitCode::RetainedBytes);
        let messages_max = values.get(LimitCode::RetainedMessages);
        RetainBounds {
            messages_max: messages_max.unwrap_or_else(|| bytes_max.div_ceil(RETAINED_BYTES_MIN)),
            bytes_max,
        }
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
