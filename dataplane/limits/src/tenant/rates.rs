//! The rates of a tenant and of its connections.
//!
//! Publishes and connections are charged before the work, and can be refused. How many bytes and receivers a message has
//! is known only afterwards. Those are charged then, and a debt makes the next packet wait.

use std::hash::Hash;
use std::num::NonZeroU32;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use governor::Quota;
use parking_lot::Mutex;
use tessera_tenancy::{LimitCode, NodeId};

use super::TenantLimits;
use crate::rate::{Exhausted, Meter, Rate};
use crate::reconnects::Reconnects;
use crate::refusal::Refusal;
use crate::shares::{Demand, PerRate, SHARE_EVERY, Shares, TenantRate};
use crate::terms::Terms;

/// The rates whose debt makes a publisher wait.
const OF_MESSAGES: [TenantRate; 4] = [
    TenantRate::InboundBytes,
    TenantRate::Deliveries,
    TenantRate::OutboundBytes,
    TenantRate::StoredBytes,
];

/// Why a publish cannot pass now.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Delay {
    /// Earlier messages were large, or had many receivers. Ask again after this time.
    Debt(Duration),
    /// The same for the connection's own limit.
    ClientDebt(Duration),
    /// There are too many publishes.
    Refused(Refusal),
}

/// What one connection has spent. Without memory unless its tenant limits single connections.
#[derive(Debug, Default)]
pub struct ClientRates(Option<Box<ClientMeters>>);

impl ClientRates {
    /// Whether there is nothing to keep.
    pub const fn is_empty(&self) -> bool {
        self.0.is_none()
    }
}

#[derive(Debug, Default)]
struct ClientMeters {
    /// The limits that the debts were made under.
    limits: [Option<Rate>; 2],
    publishes: Meter,
    bytes: Meter,
}

/// What a tenant has spent on this node.
#[derive(Debug, Default)]
pub(super) struct Rates {
    each: PerRate<Spending>,
    shares: Mutex<Shares>,
    reconnects: Mutex<Reconnects>,
}

#[derive(Debug, Default)]
struct Spending {
    meter: Meter,
    spent: AtomicU64,
    /// What this node may spend, as [`Rate::thousandths`]. 0: an equal part.
    share: AtomicU64,
}

impl Spending {
    #[inline]
    fn share(&self, limit: Rate, nodes: NonZeroU32) -> Rate {
        match self.share.load(Ordering::Relaxed) {
            0 => limit.part(nodes),
            thousandths => Rate { thousandths },
        }
    }
}

impl TenantLimits {
    /// Charges one PUBLISH of so many bytes to the tenant and to its connection, or to neither. `is_first`: the connection
    /// has [paid](Self::pay) for all earlier ones, so the tenant's debts are looked at.
    #[inline]
    pub fn admit_publish(
        &self,
        client: &mut ClientRates,
        bytes: u64,
        is_first: bool,
        now: Instant,
    ) -> Result<(), Delay> {
        let terms = self.terms.load();
        if is_first
            && let Some(wait) = OF_MESSAGES
                .iter()
                .find_map(|rate| self.debt(&terms, *rate, now))
        {
            return Err(Delay::Debt(wait));
        }
        if terms.has_client_rates {
            return self.admit_with_client_rates(
                &terms,
                client.0.get_or_insert_default(),
                bytes,
                now,
            );
        }
        self.take_one(&terms, TenantRate::Publishes, now)
            .map_err(Delay::Refused)
    }

    /// The refusal for a publisher that cannot wait for a [`Delay::Debt`]. `None`: the debt is paid.
    pub fn refuse_for_debt(&self, now: Instant) -> Option<Refusal> {
        let terms = self.terms.load();
        OF_MESSAGES.iter().find_map(|rate| {
            let wait = self.debt(&terms, *rate, now)?;
            Some(terms.reached(rate.code(), Some(wait)))
        })
    }

    /// Charges a new connection. `client` tells it from other clients; `None`: it has no identifier of its own.
    pub fn admit_connect(&self, client: Option<impl Hash>, now: Instant) -> Result<(), Refusal> {
        const OF_CLIENT: LimitCode = LimitCode::ClientConnectsPerMinute;
        let terms = self.terms.load();
        let counted = client.zip(terms.limits.get(OF_CLIENT));
        let mut reconnects = self.rates().reconnects.lock();
        // The client's own limit first: one broken device must not use up the rate of all.
        if let Some((client, max)) = &counted
            && let Some(wait) = reconnects.wait(client, *max, now)
        {
            return Err(self.count(terms.reached(OF_CLIENT, Some(wait))));
        }
        self.take_one(&terms, TenantRate::Connects, now)?;
        if let Some((client, _)) = &counted {
            reconnects.add(client, now);
        }
        self.pay(&[(TenantRate::Connects, 1)], now);
        Ok(())
    }

    /// Charges `n` PUBLISH packets that came at `now`: all of them, or none.
    ///
    /// More than a burst at once never passes: `retry_after` is then `None`, and the caller takes
    /// what it needs in parts, with [`take_publishes`](Self::take_publishes).
    pub fn publishes(&self, n: u32, now: Instant) -> Result<(), Refusal> {
        let Some(n) = NonZeroU32::new(n) else {
            return Ok(());
        };
        self.take(
            &self.terms.load(),
            TenantRate::Publishes,
            (),
            |meter, quota| meter.take(quota, n, now),
        )
    }

    /// Charges up to `at_most` PUBLISH packets and says how many: a block of credits for what one
    /// read brought. Credits that are not used are lost.
    pub fn take_publishes(&self, at_most: NonZeroU32, now: Instant) -> Result<NonZeroU32, Refusal> {
        self.take(
            &self.terms.load(),
            TenantRate::Publishes,
            at_most,
            |meter, quota| meter.take_up_to(quota, at_most, now),
        )
    }

    /// Counts work that is done, and charges what was not charged before it.
    pub fn pay(&self, amounts: &[(TenantRate, u64)], now: Instant) {
        let terms = self.terms.load();
        for &(rate, amount) in amounts.iter().filter(|(_, amount)| *amount > 0) {
            self.spending(rate)
                .spent
                .fetch_add(amount, Ordering::Relaxed);
            if rate.is_paid_afterwards()
                && let Some((meter, share)) = self.metered(&terms, rate)
            {
                // Nobody waits for an observed limit, so its debt would grow without end.
                let is_observed = terms.limits.get(rate.code()).is_none();
                if !is_observed || meter.wait(share, now).is_none() {
                    meter.pay(amount, share, now);
                }
            }
        }
    }

    /// How long the next packet has to wait for the debt of a rate.
    pub fn wait_for(&self, rate: TenantRate, now: Instant) -> Option<Duration> {
        self.debt(&self.terms.load(), rate, now)
    }

    /// What was spent of each rate since these limits were made, also on other nodes. The sums wrap around.
    pub fn spent(&self) -> PerRate<u64> {
        let Some(rates) = self.rates.get() else {
            return [0; _];
        };
        let (here, elsewhere) = (rates.spent(), rates.shares.lock().spent_elsewhere);
        std::array::from_fn(|at| here[at].wrapping_add(elsewhere[at]))
    }

    /// Frees the counts of clients when their minute is over.
    pub fn forget_old_connects(&self, now: Instant) {
        if let Some(rates) = self.rates.get() {
            rates.reconnects.lock().forget_old(now);
        }
    }

    /// Whether every burst is whole, and no connection counts against a client's minute.
    pub(crate) fn owes_nothing(&self, now: Instant) -> bool {
        self.forget_old_connects(now);
        self.rates.get().is_none_or(|rates| {
            let has_connects = !rates.reconnects.lock().is_empty();
            !has_connects
                && rates.meters().iter().all(|meter| meter.debt(now).is_zero())
                && rates.shares.lock().owes_nothing(now)
        })
    }

    /// Works out this node's shares anew. Returns what to tell the other nodes, if anything. Call it every
    /// [`SHARE_EVERY`](crate::SHARE_EVERY).
    pub fn renew_shares(&self, now: Instant) -> Option<PerRate<Demand>> {
        let rates = self.rates.get()?;
        // Locked first: no share of a former limit is set after a change has cleared them.
        let mut shares = rates.shares.lock();
        let terms = self.terms.load();
        let demands = shares.tell(rates.spent(), &terms.rates, rates.meters(), now);
        for (at, rate) in TenantRate::ALL.into_iter().enumerate() {
            let (Some(limit), spending) = (terms.rates[at], &rates.each[at]) else {
                continue;
            };
            let former = spending.share(limit, terms.nodes);
            let share = shares.share(rate, demands[at], limit, terms.nodes);
            spending.share.store(share.thousandths, Ordering::Relaxed);
            if share > former {
                shares.lower_debt(rate, &spending.meter, share, now);
            }
        }
        (demands != [Demand::default(); _]).then_some(demands)
    }

    /// Takes what another node's [`renew_shares`](Self::renew_shares) returned. `round` grows with each call there.
    pub fn hear_demand(&self, node: NodeId, round: u64, demands: &PerRate<Demand>, now: Instant) {
        let rates = self.rates();
        let mut shares = rates.shares.lock();
        let terms = self.terms.load();
        shares.hear((node, round), demands, &terms.rates, rates.meters(), now);
    }

    /// Whether several nodes share a rate, and have together left the tenant more than half of its burst. If this node's share is
    /// used up then, it is better to wait for its next round than to refuse.
    pub fn should_wait_for_share(&self, rate: TenantRate, now: Instant) -> bool {
        self.terms.load().has_shared_rates() && !self.rates().shares.lock().is_tenant_low(rate, now)
    }

    /// Whether some node has used more than half of its burst, so that work may be waiting there for this rate.
    pub fn is_contended(&self, rate: TenantRate, now: Instant) -> bool {
        self.limit(rate.code()).is_some()
            && self.rates.get().is_some_and(|rates| {
                rates.each[rate as usize].meter.is_low(now)
                    || rates.shares.lock().is_low_elsewhere(rate, now)
            })
    }

    fn admit_with_client_rates(
        &self,
        terms: &Terms,
        client: &mut ClientMeters,
        bytes: u64,
        now: Instant,
    ) -> Result<(), Delay> {
        const PUBLISHES: LimitCode = LimitCode::ClientPublishesPerSecond;
        const BYTES: LimitCode = LimitCode::ClientInboundBytesPerSecond;
        let limits @ [publishes_max, bytes_max] =
            [PUBLISHES, BYTES].map(|code| terms.limits.get(code).map(Rate::per_second));
        if client.limits != limits {
            *client = ClientMeters {
                limits,
                ..ClientMeters::default()
            };
        }
        if let Some(wait) = bytes_max.and_then(|max| client.bytes.wait(max, now)) {
            self.count_exceeded(BYTES);
            return Err(Delay::ClientDebt(wait));
        }
        if let Some(wait) = publishes_max.and_then(|max| client.publishes.wait(max, now)) {
            let retry_after = (publishes_max != Some(Rate::per_second(0))).then_some(wait);
            return Err(Delay::Refused(
                self.count(terms.reached(PUBLISHES, retry_after)),
            ));
        }
        self.take_one(terms, TenantRate::Publishes, now)
            .map_err(Delay::Refused)?;
        if let Some(max) = publishes_max {
            client.publishes.pay(1, max, now);
        }
        if let Some(max) = bytes_max {
            client.bytes.pay(bytes, max, now);
        }
        Ok(())
    }

    #[inline]
    fn take_one(&self, terms: &Terms, rate: TenantRate, now: Instant) -> Result<(), Refusal> {
        self.take(terms, rate, (), |meter, quota| {
            meter.take(quota, NonZeroU32::MIN, now)
        })
    }

    /// `all`: the result if everything passes.
    #[inline]
    fn take<T>(
        &self,
        terms: &Terms,
        rate: TenantRate,
        all: T,
        take: impl FnOnce(&Meter, Quota) -> Result<T, Exhausted>,
    ) -> Result<T, Refusal> {
        terms
            .check_standing(rate.code())
            .map_err(|refusal| self.count(refusal))?;
        let Some((meter, share)) = self.metered(terms, rate) else {
            return Ok(all);
        };
        let quota = share.quota().ok_or(Exhausted { retry_after: None });
        quota
            .and_then(|quota| take(meter, quota))
            .or_else(|exhausted| {
                self.refuse_unless_observed(terms, rate, exhausted)
                    .map(|()| all)
            })
    }

    #[cold]
    fn refuse_unless_observed(
        &self,
        terms: &Terms,
        rate: TenantRate,
        exhausted: Exhausted,
    ) -> Result<(), Refusal> {
        let code = rate.code();
        self.count_exceeded(code);
        if terms.limits.get(code).is_none() {
            return Ok(());
        }
        let wait_max = match terms.has_shared_rates() {
            // The next round may give this node a larger share.
            true => SHARE_EVERY / 2,
            false => Duration::MAX,
        };
        Err(terms.reached(code, exhausted.retry_after.map(|wait| wait.min(wait_max))))
    }

    #[inline]
    fn debt(&self, terms: &Terms, rate: TenantRate, now: Instant) -> Option<Duration> {
        let (meter, share) = self.metered(terms, rate)?;
        let wait = meter.wait(share, now)?;
        self.count_exceeded(rate.code());
        terms.limits.get(rate.code()).map(|_enforced| wait)
    }

    /// The meter of a rate that is enforced or observed, and what this node may spend of it.
    #[inline]
    fn metered(&self, terms: &Terms, rate: TenantRate) -> Option<(&Meter, Rate)> {
        let limit = terms.rates[rate as usize]?;
        let spending = self.spending(rate);
        Some((&spending.meter, spending.share(limit, terms.nodes)))
    }

    fn spending(&self, rate: TenantRate) -> &Spending {
        &self.rates().each[rate as usize]
    }

    fn rates(&self) -> &Rates {
        self.rates.get_or_init(Box::default)
    }
}

impl Rates {
    /// Forgets what depends on the former value of a limit.
    pub(super) fn change(&self, former: &Terms, terms: &Terms) {
        let shares = self.shares.lock();
        for (at, rate) in TenantRate::ALL.into_iter().enumerate() {
            if former.rates[at] != terms.rates[at] {
                self.each[at].share.store(0, Ordering::Relaxed);
                shares.forget_debt(rate);
                // Such a debt can be minutes, and a higher limit has to help at once.
                if rate.is_paid_afterwards() {
                    self.each[at].meter.clear();
                }
            }
        }
    }

    fn meters(&self) -> PerRate<&Meter> {
        self.each.each_ref().map(|each| &each.meter)
    }

    fn spent(&self) -> PerRate<u64> {
        self.each
            .each_ref()
            .map(|each| each.spent.load(Ordering::Relaxed))
    }
}
