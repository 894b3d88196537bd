//! What happens to a publish above the tenant's rate: it waits, or is refused after a second if the tenant has chosen that.

use std::time::Duration;

use tessera_limits::{ClientRates, Delay, Refusal, TenantLimits, TenantRate};
use tessera_tenancy::{LimitCode, OverRate};

use super::waiting_packets::Behind;
use crate::clock::Clock;
use crate::store_bounds::STORED_BYTES_MIN;

/// How long reading may pause for the tenant's rate before publishes are refused (protocols/load.md, Fairness).
const PAUSE_MAX: Duration = Duration::from_secs(1);

/// The longest debt for which an HTTP request waits. After a longer one it might time out, with its outcome unknown.
const HTTP_DEBT_MAX: Duration = Duration::from_secs(5);

/// The shortest pause for a debt. Many connections may wait for the same one, and each costs time when it looks again.
const DEBT_PAUSE_MIN: Duration = Duration::from_millis(20);
/// The longest pause before a waiting packet is tried again: a higher limit has to help within a second.
pub(crate) const TRY_AGAIN_MAX: Duration = Duration::from_millis(500);

/// The rate-limiting state of one connection. It allocates nothing while the tenant is within its rates and the
/// connection has no rates of its own.
#[derive(Debug, Default)]
pub(crate) struct RateLimit(Option<Box<State>>);

#[derive(Debug, Default)]
struct State {
    /// `None`: it was within the rates for [`PAUSE_MAX`].
    over: Option<Over>,
    own: ClientRates,
    /// `None`: none of its packets waits for a rate.
    behind: Option<Box<Behind>>,
}

/// What the publishes of one turn have cost. The tenant is charged once for all of them, because all its connections
/// share the counters.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct PendingCharges {
    pub(crate) publishes: u32,
    pub(super) inbound_bytes: u32,
    deliveries: u32,
    stored_bytes: u32,
    outbound_bytes: u64,
}

/// Since when a connection has been over a rate of publishes.
#[derive(Debug)]
struct Over {
    since: Duration,
    last: Duration,
}

/// What to do with a publish.
pub(crate) enum RateDecision {
    Accept,
    Pause(Pause),
    Refuse(Refusal),
}

/// How a publish waits before it is tried again.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Pause {
    pub(crate) time: Duration,
    /// The publish may have to wait again without end.
    pub(crate) is_long: bool,
    /// The tenant's other connections wait for the same rate, so they take turns.
    pub(crate) is_in_line: bool,
}

impl Pause {
    fn for_debt(debt: Duration, may_join_line: bool) -> Self {
        Self {
            time: debt_pause(debt),
            is_long: debt > PAUSE_MAX,
            is_in_line: may_join_line && debt <= PAUSE_MAX,
        }
    }
}

impl RateLimit {
    /// `can_refuse`: the client can be told that its publish is refused. One that cannot be told would only connect
    /// again and send the same message, so it waits as long as necessary. `is_http`: an HTTP request waits for the
    /// acknowledgement. Its time is bounded, so it is refused whatever the tenant has chosen.
    pub(crate) fn check(
        &mut self,
        limits: &TenantLimits,
        (clock, now): (Clock, Duration),
        (bytes, charges): (usize, &PendingCharges),
        can_refuse: bool,
        is_http: impl Fn() -> bool,
    ) -> RateDecision {
        let mut new = State::default();
        let state = self.0.as_deref_mut().unwrap_or(&mut new);
        let is_first = charges.publishes == 0;
        let decision = match limits.admit_publish(
            &mut state.own,
            bytes as u64,
            is_first,
            clock.instant_at(now),
        ) {
            Ok(()) => {
                state
                    .over
                    .take_if(|over| now.saturating_sub(over.last) >= PAUSE_MAX);
                RateDecision::Accept
            }
            Err(Delay::Debt(debt)) if debt > HTTP_DEBT_MAX && can_refuse && is_http() => {
                let pause = RateDecision::Pause(Pause::for_debt(debt, true));
                limits
                    .refuse_for_debt(clock.instant_at(now))
                    .map_or(pause, RateDecision::Refuse)
            }
            // A line can be longer than an HTTP request may wait.
            Err(Delay::Debt(debt)) => RateDecision::Pause(Pause::for_debt(debt, !is_http())),
            Err(Delay::ClientDebt(debt)) => RateDecision::Pause(Pause::for_debt(debt, false)),
            Err(Delay::Refused(refusal)) => {
                let may_refuse = limits.settings().over_rate == OverRate::Refuse || is_http();
                state.decide(refusal, now, can_refuse && may_refuse)
            }
        };
        if state.is_unused() {
            self.0 = None;
        } else if self.0.is_none() {
            self.0 = Some(Box::new(new));
        }
        decision
    }

    pub(crate) fn behind(&self) -> Option<&Behind> {
        self.0.as_ref()?.behind.as_deref()
    }

    pub(crate) fn behind_mut(&mut self) -> Option<&mut Behind> {
        self.0.as_mut()?.behind.as_deref_mut()
    }

    pub(crate) fn ensure_behind(&mut self, begin: impl FnOnce() -> Behind) -> &mut Behind {
        let state = self.0.get_or_insert_default();
        state.behind.get_or_insert_with(|| Box::new(begin()))
    }

    pub(crate) fn take_behind(&mut self) -> Option<Box<Behind>> {
        let behind = self.0.as_mut()?.behind.take();
        self.0.take_if(|state| state.is_unused());
        behind
    }
}

impl State {
    #[inline]
    fn is_unused(&self) -> bool {
        self.over.is_none() && self.own.is_empty() && self.behind.is_none()
    }

    fn decide(&mut self, refusal: Refusal, now: Duration, can_refuse: bool) -> RateDecision {
        let over = self.over.get_or_insert(Over {
            since: now,
            last: now,
        });
        over.last = now;
        let over_for = now.saturating_sub(over.since);
        let wait = refusal.retry_after;
        let is_long = wait.is_none_or(|wait| over_for + wait > PAUSE_MAX);
        if is_long && can_refuse {
            return RateDecision::Refuse(refusal);
        }
        RateDecision::Pause(Pause {
            time: wait.unwrap_or(TRY_AGAIN_MAX).min(TRY_AGAIN_MAX),
            is_long,
            // A line that never moves would keep its connections from noticing that their clients have gone.
            is_in_line: !can_refuse
                && wait.is_some()
                && refusal.limit == LimitCode::PublishesPerSecond,
        })
    }
}

impl PendingCharges {
    pub(crate) fn add_publish(&mut self, bytes: usize) {
        add(&mut self.publishes, 1);
        add(&mut self.inbound_bytes, bytes as u64);
    }

    pub(crate) fn add_copies(&mut self, bytes: usize, receivers: usize, stored: usize) {
        let (bytes, receivers) = (bytes as u64, receivers as u64);
        add(&mut self.deliveries, receivers);
        add(
            &mut self.stored_bytes,
            stored as u64 * bytes.max(STORED_BYTES_MIN),
        );
        self.outbound_bytes += receivers * bytes;
    }

    /// Whether one of these publishes is stored.
    pub(crate) const fn has_stored(&self) -> bool {
        self.stored_bytes > 0
    }

    pub(crate) fn pay(self, limits: &TenantLimits, (clock, now): (Clock, Duration)) {
        if self == Self::default() {
            return;
        }
        let amounts = [
            (TenantRate::Publishes, self.publishes.into()),
            (TenantRate::InboundBytes, self.inbound_bytes.into()),
            (TenantRate::Deliveries, self.deliveries.into()),
            (TenantRate::OutboundBytes, self.outbound_bytes),
            (TenantRate::StoredBytes, self.stored_bytes.into()),
        ];
        limits.pay(&amounts, clock.instant_at(now));
    }
}

/// How long to pause for a debt before looking again: the limit may be raised meanwhile.
pub(crate) fn debt_pause(wait: Duration) -> Duration {
    wait.clamp(DEBT_PAUSE_MIN, TRY_AGAIN_MAX)
}

fn add(sum: &mut u32, more: u64) {
    *sum = sum.saturating_add(more.try_into().unwrap_or(u32::MAX));
}
