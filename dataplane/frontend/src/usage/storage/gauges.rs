//! What a tenant stores and may store, as far as that is known without a walk.

use tessera_limits::TenantLimits;
use tessera_shard::ReadError;
use tessera_tenancy::findings::{Fill, WhenFull};
use tessera_tenancy::{LimitCode, QueueOverflow};

use super::DAY;
use crate::state::FrontendState;
use crate::store_bounds::RETAINED_BYTES_MIN;

/// The limits on stored messages. The first three are on queues.
const LIMITS: [LimitCode; 5] = [
    LimitCode::SessionBytes,
    LimitCode::QueueBytes,
    LimitCode::QueueMessages,
    LimitCode::RetainedBytes,
    LimitCode::RetainedMessages,
];

/// The totals, limits and settings that findings depend on.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Gauges {
    /// For each of [`LIMITS`], its value if it is enforced, and the total of the whole tenant.
    values: [Option<u64>; LIMITS.len()],
    totals: [u64; LIMITS.len()],
    queue_messages: u64,
    overflow: QueueOverflow,
    pub(super) expiry_seconds_min: u32,
}

impl Gauges {
    pub(super) fn read(state: &FrontendState, limits: &TenantLimits) -> Result<Self, ReadError> {
        let inbox = state.inbox.figures(limits.tenant())?;
        let retained = state.retain.figures(limits.tenant())?;
        Ok(Self {
            values: limits.read(|values, _| LIMITS.map(|limit| values.get(limit))),
            totals: [
                inbox.queue_bytes,
                inbox.queue_bytes,
                inbox.queue_messages,
                counted_retained(limits, retained.bytes, retained.messages),
                retained.messages,
            ],
            queue_messages: inbox.queue_messages,
            overflow: limits.read(|_, settings| settings.queue_overflow),
            expiry_seconds_min: expiry_seconds_min(limits),
        })
    }

    /// Each enforced limit, with its value and the total.
    pub(super) fn limits(&self) -> impl Iterator<Item = (LimitCode, u64, u64)> {
        let all = LIMITS.into_iter().zip(self.values).zip(self.totals);
        all.filter_map(|((limit, value), total)| Some((limit, value?, total)))
    }

    /// Whether there is nothing to find.
    pub(super) fn is_calm(&self) -> bool {
        self.queue_messages == 0 && !self.limits().any(|(_, value, total)| is_near(total, value))
    }

    /// Whether all queues together are near `session_bytes`.
    pub(super) fn is_nearly_full(&self) -> bool {
        self.is_near(LimitCode::SessionBytes)
    }

    /// Whether they have so much that they, or one of them, may be near a limit.
    pub(super) fn may_have_full_queue(&self) -> bool {
        LIMITS[..3].iter().any(|limit| self.is_near(*limit))
    }

    pub(super) const fn when_full(&self) -> WhenFull {
        when_full(self.overflow)
    }

    fn is_near(&self, wanted: LimitCode) -> bool {
        let mut all = self.limits();
        all.any(|(limit, value, total)| limit == wanted && is_near(total, value))
    }
}

pub(super) const fn is_near(usage: u64, value: u64) -> bool {
    usage > 0 && usage.saturating_mul(100) >= value.saturating_mul(Fill::PERCENT_MIN)
}

pub(crate) const fn when_full(overflow: QueueOverflow) -> WhenFull {
    match overflow {
        QueueOverflow::Wait => WhenFull::Waits,
        QueueOverflow::DropOldest | QueueOverflow::DropNewest => WhenFull::Drops,
        QueueOverflow::RefusePublisher => WhenFull::Refuses,
    }
}

/// What retained messages count toward an enforced `retained_bytes`. Many small ones reach it before their bytes do.
pub(crate) fn counted_retained(limits: &TenantLimits, bytes: u64, messages: u64) -> u64 {
    match (
        limits.limit(LimitCode::RetainedBytes),
        limits.limit(LimitCode::RetainedMessages),
    ) {
        (Some(_), None) => bytes.max(messages.saturating_mul(RETAINED_BYTES_MIN)),
        (None, _) | (_, Some(_)) => bytes,
    }
}

/// Owners hear of a session that expires with messages if its interval is at least this long. A shorter one is below both a day
/// and the plan's bound, so its client has said that old messages are of no use to it.
pub(crate) fn expiry_seconds_min(limits: &TenantLimits) -> u32 {
    let bound = limits.read(|values, _| values.at_most(LimitCode::SessionExpiryMaxSeconds));
    u32::try_from(bound.clamp(1, DAY.as_secs())).unwrap_or(u32::MAX)
}
