//! What happens to a publish above the tenant's rate: first the client is read more slowly, then its publishes are
//! refused.

use std::time::Duration;

use tessera_limits::{ClientRates, Delay, Refusal, TenantLimits, TenantRate};
use tessera_tenancy::OverRate;

use crate::clock::Clock;
use crate::outbox::bounds::STORED_BYTES_MIN;

/// How long reading may pause for the tenant's rate before publishes are refused (PROTOCOLS.md, Fairness).
const PAUSE_MAX: Duration = Duration::from_secs(1);

/// The shortest pause for a debt. Many connections may wait for the same one, and each costs time when it looks again.
const DEBT_PAUSE_MIN: Duration = Duration::from_millis(20);
/// The longest pause before a waiting packet is tried again: a higher limit has to help within a second.
const TRY_AGAIN_MAX: Duration = Duration::from_millis(500);

/// The rate-limiting state of one connection. It allocates nothing while the tenant is within its rates and the
/// connection has no rates of its own.
#[derive(Debug, Default)]
pub(crate) struct RateLimit(Option<Box<State>>);

#[derive(Debug, Default)]
struct State {
    /// `None`: it was within the rates for [`PAUSE_MAX`].
    over: Option<Over>,
    own: ClientRates,
}

/// What the publishes of one turn have cost. The tenant is charged once for all of them, because all its connections
/// share the counters.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct PendingCharges {
    pub(super) publishes: u32,
    inbound_bytes: u32,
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
pub(super) enum RateDecision {
    Accept,
    /// Try again after this time.
    Pause(Duration),
    /// The same, and the publish may have to wait again without end.
    PauseLong(Duration),
    Refuse(Refusal),
}

impl RateLimit {
    /// `can_refuse`: the client can be told that its publish is refused. One that cannot be told would only connect
    /// again and send the same message, so it waits as long as necessary.
    pub(super) fn check(
        &mut self,
        limits: &TenantLimits,
        (clock, now): (Clock, Duration),
        (bytes, charges): (usize, &PendingCharges),
        can_refuse: bool,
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
            Err(Delay::Debt(wait)) if wait > PAUSE_MAX => RateDecision::PauseLong(TRY_AGAIN_MAX),
            Err(Delay::Debt(wait)) => RateDecision::Pause(debt_pause(wait)),
            Err(Delay::Refused(refusal)) => {
                let may_refuse = limits.settings().over_rate == OverRate::Refuse;
                state.decide(refusal, now, can_refuse && may_refuse)
            }
        };
        if state.over.is_none() && state.own.is_empty() {
            self.0 = None;
        } else if self.0.is_none() {
            self.0 = Some(Box::new(new));
        }
        decision
    }
}

impl State {
    fn decide(&mut self, refusal: Refusal, now: Duration, can_refuse: bool) -> RateDecision {
        let over = self.over.get_or_insert(Over {
            since: now,
            last: now,
        });
        over.last = now;
        let over_for = now.saturating_sub(over.since);
        match refusal.retry_after {
            Some(wait) if over_for + wait <= PAUSE_MAX => {
                RateDecision::Pause(wait.min(TRY_AGAIN_MAX))
            }
            Some(_) | None if can_refuse => RateDecision::Refuse(refusal),
            wait => RateDecision::PauseLong(wait.unwrap_or(TRY_AGAIN_MAX).min(TRY_AGAIN_MAX)),
        }
    }
}

impl PendingCharges {
    pub(super) fn add_publish(&mut self, bytes: usize) {
        add(&mut self.publishes, 1);
        add(&mut self.inbound_bytes, bytes as u64);
    }

    pub(super) fn add_copies(&mut self, bytes: usize, receivers: usize, stored: usize) {
        let (bytes, receivers) = (bytes as u64, receivers as u64);
        add(&mut self.deliveries, receivers);
        add(
            &mut self.stored_bytes,
            stored as u64 * bytes.max(STORED_BYTES_MIN),
        );
        self.outbound_bytes += receivers * bytes;
    }

    /// Whether one of these publishes is stored.
    pub(super) const fn has_stored(&self) -> bool {
        self.stored_bytes > 0
    }

    pub(super) fn pay(self, limits: &TenantLimits, (clock, now): (Clock, Duration)) {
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
pub(super) fn debt_pause(wait: Duration) -> Duration {
    wait.clamp(DEBT_PAUSE_MIN, TRY_AGAIN_MAX)
}

fn add(sum: &mut u32, more: u64) {
    *sum = sum.saturating_add(more.try_into().unwrap_or(u32::MAX));
}
