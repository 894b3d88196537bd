//! How the nodes of a cluster share a tenant's rates.
//!
//! Twice a second each node tells the others what it has spent of each rate, and whether it wants more. Each works out
//! its own share from that: nodes that want little keep it, and those that want more get equal parts of the rest. No
//! node leads this, so none has to be replaced when it fails.

use std::collections::BTreeMap;
use std::num::NonZeroU32;
use std::time::{Duration, Instant};

use tessera_tenancy::{LimitCode, NodeId};

/// How often nodes tell each other what they spend.
pub const SHARE_EVERY: Duration = Duration::from_millis(500);
/// A node that has told nothing for this long spends nothing, or is cut off and serves nobody.
const HEARD_FOR: Duration = Duration::from_secs(2);

/// A rate of a whole tenant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TenantRate {
    /// PUBLISH packets.
    Publishes,
    /// New connections.
    Connects,
    /// Filters that are subscribed or unsubscribed.
    Subscribes,
    /// Bytes of published messages.
    InboundBytes,
    /// Receivers of published messages.
    Deliveries,
    /// Bytes for these receivers.
    OutboundBytes,
    /// Bytes that are stored.
    StoredBytes,
}

/// A value for each rate, in the order of [`TenantRate::ALL`].
pub type PerRate<T> = [T; TenantRate::ALL.len()];

impl TenantRate {
    /// Every one.
    pub const ALL: [Self; 7] = [
        Self::Publishes,
        Self::Connects,
        Self::Subscribes,
        Self::InboundBytes,
        Self::Deliveries,
        Self::OutboundBytes,
        Self::StoredBytes,
    ];

    /// Its limit.
    pub const fn code(self) -> LimitCode {
        match self {
            Self::Publishes => LimitCode::PublishesPerSecond,
            Self::Connects => LimitCode::ConnectsPerSecond,
            Self::Subscribes => LimitCode::SubscribesPerSecond,
            Self::InboundBytes => LimitCode::InboundBytesPerSecond,
            Self::Deliveries => LimitCode::DeliveriesPerSecond,
            Self::OutboundBytes => LimitCode::OutboundBytesPerSecond,
            Self::StoredBytes => LimitCode::StoredBytesPerSecond,
        }
    }

    /// Whether it is charged after the work. The others are charged before it.
    pub(crate) const fn is_paid_afterwards(self) -> bool {
        !matches!(self, Self::Publishes | Self::Connects)
    }
}

/// What a node tells the others of one rate.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Demand {
    /// Since it last told.
    pub spent: u64,
    /// The same per second.
    pub per_second: u64,
    /// It has used more than half of its burst.
    pub wants_more: bool,
}

/// What a node knows of all nodes, for one tenant.
#[derive(Debug, Default)]
pub(crate) struct Shares {
    /// When this node last told, and what it had spent until then.
    told: Option<(Instant, PerRate<u64>)>,
    heard: BTreeMap<NodeId, Heard>,
    /// All that the others have told.
    pub(crate) spent_elsewhere: PerRate<u64>,
}

#[derive(Debug)]
struct Heard {
    round: u64,
    at: Instant,
    demands: PerRate<Demand>,
}

impl Shares {
    /// Takes what another node tells. A call may come twice, or after a later one: `round` shows that.
    pub(crate) fn hear(
        &mut self,
        node: NodeId,
        round: u64,
        demands: &PerRate<Demand>,
        at: Instant,
    ) {
        self.forget_silent(at);
        if self
            .heard
            .get(&node)
            .is_some_and(|heard| heard.round >= round)
        {
            return;
        }
        for (sum, demand) in self.spent_elsewhere.iter_mut().zip(demands) {
            *sum = sum.wrapping_add(demand.spent);
        }
        self.heard.insert(
            node,
            Heard {
                round,
                at,
                demands: *demands,
            },
        );
    }

    /// What this node tells now. `spent`: since it started.
    pub(crate) fn tell(
        &mut self,
        spent: PerRate<u64>,
        wants_more: PerRate<bool>,
        now: Instant,
    ) -> PerRate<Demand> {
        self.forget_silent(now);
        let (since, before) = self.told.replace((now, spent)).unwrap_or((now, [0; _]));
        let time = now.saturating_duration_since(since).max(SHARE_EVERY);
        std::array::from_fn(|at| {
            let spent = spent[at].wrapping_sub(before[at]);
            Demand {
                spent,
                per_second: per_second(spent, time),
                wants_more: wants_more[at],
            }
        })
    }

    /// What this node may spend per second of `limit`. Never less than an equal part, so that a device is served at once
    /// on any node: the others spend less from their next round on.
    pub(crate) fn share(
        &self,
        rate: TenantRate,
        own: Demand,
        limit: u64,
        nodes: NonZeroU32,
    ) -> u64 {
        let wanted = |demand: Demand| {
            if demand.wants_more {
                u64::MAX
            } else {
                demand.per_second
            }
        };
        let others = self
            .heard
            .values()
            .map(|heard| wanted(heard.demands[rate as usize]));
        let mut others: Vec<u64> = others.collect();
        others.sort_unstable();
        let (mut rest, mut parts) = (limit, others.len() as u64 + 1);
        for other in others {
            if other < rest / parts {
                rest -= other;
                parts -= 1;
            }
        }
        wanted(own).min(rest / parts).max(equal_part(limit, nodes))
    }

    fn forget_silent(&mut self, now: Instant) {
        self.heard
            .retain(|_, heard| now.saturating_duration_since(heard.at) < HEARD_FOR);
    }
}

/// What one of so many nodes grants of a limit while it knows nothing of the others.
pub(crate) fn equal_part(limit: u64, nodes: NonZeroU32) -> u64 {
    limit.div_ceil(nodes.get().into())
}

/// An amount in a time, as a rate. Rounded up: what was used does not show as nothing.
pub fn per_second(amount: u64, time: Duration) -> u64 {
    let rate = (u128::from(amount) * 1_000).div_ceil(time.as_millis().max(1));
    u64::try_from(rate).unwrap_or(u64::MAX)
}
