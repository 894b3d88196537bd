//! How the nodes of a cluster share a tenant's rates.
//!
//! Twice a second each node tells the others what it has spent of each rate, and whether it wants more. Each works out
//! its own share from that: nodes that want little keep it, and those that want more get equal parts of the rest. No
//! node leads this, so none has to be replaced when it fails.
//!
//! A node of a quiet tenant has only an equal part, and what it spends is owed at that slow rate. So when its share grows,
//! it owes no more than the whole tenant does. That gives one node the tenant's whole burst, however many nodes there are.

use std::collections::BTreeMap;
use std::num::NonZeroU32;
use std::time::{Duration, Instant};

use tessera_tenancy::{LimitCode, NodeId};

use crate::rate::{Meter, Rate};

/// How often nodes tell each other what they spend.
pub const SHARE_EVERY: Duration = Duration::from_millis(500);
/// A node that has told nothing for this long spends nothing, or is cut off and serves nobody.
const HEARD_FOR: Duration = Duration::from_secs(2);
/// For how long it is remembered that the nodes together have let too much pass.
const EXCESS_MAX: Duration = Duration::from_mins(1);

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
    /// What all nodes have told, charged at the tenant's whole rate.
    of_tenant: PerRate<Meter>,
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
        (node, round): (NodeId, u64),
        demands: &PerRate<Demand>,
        limits: &PerRate<Option<Rate>>,
        own: PerRate<&Meter>,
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
        self.charge_tenant(demands, limits, own, at);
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
        limits: &PerRate<Option<Rate>>,
        own: PerRate<&Meter>,
        now: Instant,
    ) -> PerRate<Demand> {
        self.forget_silent(now);
        let (since, before) = self.told.replace((now, spent)).unwrap_or((now, [0; _]));
        let time = now.saturating_duration_since(since).max(SHARE_EVERY);
        let demands = std::array::from_fn(|at| {
            let spent = spent[at].wrapping_sub(before[at]);
            Demand {
                spent,
                per_second: per_second(spent, time),
                wants_more: own[at].is_low(now),
            }
        });
        self.charge_tenant(&demands, limits, own, now);
        demands
    }

    /// Whether all nodes together have used more than half of the tenant's burst.
    pub(crate) fn is_tenant_low(&self, rate: TenantRate, now: Instant) -> bool {
        self.of_tenant[rate as usize].is_low(now)
    }

    /// Whether another node has used more than half of its burst.
    pub(crate) fn is_low_elsewhere(&mut self, rate: TenantRate, now: Instant) -> bool {
        self.forget_silent(now);
        self.demands_of_others(rate).any(|other| other.wants_more)
    }

    /// Whether all bursts of the tenant are whole.
    pub(crate) fn owes_nothing(&self, now: Instant) -> bool {
        self.of_tenant.iter().all(|meter| meter.debt(now).is_zero())
    }

    /// What this node may spend of `limit`. Never less than an equal part, so that a device is served at once
    /// on any node: the others spend less from their next round on.
    pub(crate) fn share(
        &self,
        rate: TenantRate,
        own: Demand,
        limit: Rate,
        nodes: NonZeroU32,
    ) -> Rate {
        let wanted = |demand: Demand| match demand.wants_more {
            true => u64::MAX,
            false => Rate::per_second(demand.per_second).thousandths,
        };
        let mut others: Vec<u64> = self.demands_of_others(rate).map(wanted).collect();
        others.sort_unstable();
        let (mut rest, mut parts) = (limit.thousandths, others.len() as u64 + 1);
        for other in others {
            if other < rest / parts {
                rest -= other;
                parts -= 1;
            }
        }
        let thousandths = wanted(own).min(rest / parts);
        Rate { thousandths }.max(limit.part(nodes))
    }

    /// Lowers the debt of this node, whose share has grown, to that of the tenant.
    pub(crate) fn lower_debt(&self, rate: TenantRate, own: &Meter, share: Rate, now: Instant) {
        let mut debt = self.of_tenant[rate as usize].debt(now);
        // Another node may be spending the tenant's burst just now, and tells that only in its next round. So this one takes only half.
        if self.demands_of_others(rate).any(|other| other.wants_more) {
            debt = debt.max(share.burst() / 2);
        }
        own.cap_debt(debt, now);
    }

    /// Forgets what the tenant owes under a former limit.
    pub(crate) fn forget_debt(&self, rate: TenantRate) {
        self.of_tenant[rate as usize].clear();
    }

    fn demands_of_others(&self, rate: TenantRate) -> impl Iterator<Item = Demand> {
        self.heard
            .values()
            .map(move |heard| heard.demands[rate as usize])
    }

    /// The debt is capped at [`EXCESS_MAX`]. It stays larger while this node's `own` debt is, as after one very large message.
    fn charge_tenant(
        &self,
        demands: &PerRate<Demand>,
        limits: &PerRate<Option<Rate>>,
        own: PerRate<&Meter>,
        now: Instant,
    ) {
        for ((meter, demand), limit) in self.of_tenant.iter().zip(demands).zip(limits) {
            if let Some(limit) = limit.filter(|_| demand.spent > 0) {
                meter.pay(demand.spent, limit, now);
            }
        }
        for (meter, own) in self.of_tenant.iter().zip(own) {
            if meter.debt(now) > EXCESS_MAX {
                meter.cap_debt(own.debt(now).max(EXCESS_MAX), now);
            }
        }
    }

    fn forget_silent(&mut self, now: Instant) {
        self.heard
            .retain(|_, heard| now.saturating_duration_since(heard.at) < HEARD_FOR);
    }
}

/// An amount in a time, as a rate. Rounded up: what was used does not show as nothing.
pub fn per_second(amount: u64, time: Duration) -> u64 {
    let rate = (u128::from(amount) * 1_000).div_ceil(time.as_millis().max(1));
    u64::try_from(rate).unwrap_or(u64::MAX)
}
