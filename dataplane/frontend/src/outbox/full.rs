//! What a publisher is told when a queue or a store is full.

use std::fmt;

use tessera_inbox::QueueBound;
use tessera_limits::TenantLimits;
use tessera_retain::RetainBounds;
use tessera_tenancy::LimitCode;

use crate::outbox::bounds::{QUEUE_BYTES_MAX, QUEUE_MESSAGES_MAX};
use crate::store_bounds::limit_of;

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
        let is_count = limits.limit(LimitCode::RetainedMessages).is_some()
            && bytes <= bounds.bytes_max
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
