//! A rate per second that changes under what was already spent.
//!
//! ```text
//!   spent ──────────────┐
//!   now ────────────────┴──> whole again      debt = whole again − now
//!   |<── debt ──>|
//!   |<────── burst: 2 s ──────>|              n pass while debt + n·t ≤ burst, t = 1 s / rate
//! ```
//! The debt is time, so it means the same under every rate.

use std::num::{NonZeroU32, NonZeroU64};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use governor::clock::Clock;
use governor::middleware::{NoOpMiddleware, RateLimitingMiddleware, StateInformationMiddleware};
use governor::nanos::Nanos;
use governor::state::{NotKeyed, StateStore};
use governor::{Quota, RateLimiter};

/// What passes at once after a pause: so many seconds' worth of the rate.
pub const BURST_SECONDS: u32 = 2;

/// A debt of more than this, and of more than two bursts, means that the clock went back. The clocks of two threads differ by
/// far less.
const DEBT_MAX: Duration = Duration::from_secs(4);

const BURST: Duration = Duration::from_secs(BURST_SECONDS as u64);
/// The burst of a very slow rate. With a single unit, the time between its return and the next attempt would be lost.
const BURST_UNITS_MIN: u32 = 2;

/// Units per second. It counts thousandths, so that the parts of many nodes add up to a small limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Rate {
    pub(crate) thousandths: u64,
}

impl Rate {
    pub(crate) const fn per_second(units: u64) -> Self {
        Self {
            thousandths: units.saturating_mul(1_000),
        }
    }

    /// One of so many equal parts.
    pub(crate) fn part(self, parts: NonZeroU32) -> Self {
        Self {
            thousandths: self.thousandths.div_ceil(parts.get().into()),
        }
    }

    /// `None`: nothing passes.
    pub(crate) fn quota(self) -> Option<Quota> {
        let thousandths = NonZeroU64::new(self.thousandths)?.get();
        let units = thousandths.saturating_mul(BURST_SECONDS.into());
        let units = u32::try_from(units.div_ceil(1_000)).unwrap_or(u32::MAX);
        let burst = NonZeroU32::new(units.max(BURST_UNITS_MIN))?;
        // Rounded up, so that a rate which does not divide a second is never exceeded.
        let interval = Duration::from_nanos(1_000_000_000_000_u64.div_ceil(thousandths));
        Some(Quota::with_period(interval)?.allow_burst(burst))
    }

    /// The time that a whole burst takes.
    pub(crate) fn burst(self) -> Duration {
        match self.thousandths {
            1..1_000 => Duration::from_nanos(self.cost(BURST_UNITS_MIN.into())),
            _ => BURST,
        }
    }

    /// The nanoseconds that an amount takes.
    fn cost(self, amount: u64) -> u64 {
        let nanos = (u128::from(amount) * 1_000_000_000_000).checked_div(self.thousandths.into());
        nanos
            .and_then(|nanos| nanos.try_into().ok())
            .unwrap_or(u64::MAX)
    }
}

/// What was spent: the moment at which the burst is whole again.
#[derive(Debug, Default)]
pub(crate) struct Meter {
    /// Where nanoseconds are counted from: the first time that was passed.
    epoch: OnceLock<Instant>,
    /// Nanoseconds since the epoch.
    whole_at: AtomicU64,
}

/// More was asked for than is left.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Exhausted {
    /// When the same would pass; `None` if it is more than a whole burst.
    pub(crate) retry_after: Option<Duration>,
}

impl Meter {
    /// Charges all of `n` or nothing.
    pub(crate) fn take(&self, quota: Quota, n: NonZeroU32, now: Instant) -> Result<(), Exhausted> {
        let debt = self.debt_at(quota, now);
        match limiter::<NoOpMiddleware<Nanos>>(quota, debt).check_n(n) {
            Ok(Ok(())) => Ok(()),
            Ok(Err(refused)) => Err(Exhausted {
                retry_after: Some(refused.wait_time_from(Nanos::new(0))),
            }),
            Err(_more_than_a_burst) => Err(Exhausted { retry_after: None }),
        }
    }

    /// Charges as much of `at_most` as is left, and says how much that was.
    pub(crate) fn take_up_to(
        &self,
        quota: Quota,
        at_most: NonZeroU32,
        now: Instant,
    ) -> Result<NonZeroU32, Exhausted> {
        if self.take(quota, at_most, now).is_ok() {
            return Ok(at_most);
        }
        let debt = self.debt_at(quota, now);
        let first = limiter::<StateInformationMiddleware>(quota, debt).check();
        let left = first
            .map_err(|refused| Exhausted {
                retry_after: Some(refused.wait_time_from(Nanos::new(0))),
            })?
            .remaining_burst_capacity();
        // Another thread may take the rest between the two; then the first is all there is.
        let more = NonZeroU32::new(left.min(at_most.get() - 1))
            .filter(|more| self.take(quota, *more, now).is_ok());
        Ok(more.map_or(NonZeroU32::MIN, |more| more.saturating_add(1)))
    }

    /// Charges work that is done already. The debt may grow beyond the burst: see [`wait`](Self::wait).
    pub(crate) fn pay(&self, amount: u64, rate: Rate, now: Instant) {
        let (now, cost) = (self.since_epoch(now), rate.cost(amount));
        let add = |whole_at: u64| Some(whole_at.max(now).saturating_add(cost));
        let _always = self
            .whole_at
            .try_update(Ordering::AcqRel, Ordering::Acquire, add);
    }

    /// How long it takes until one more unit fits into the burst. `None`: it fits now.
    pub(crate) fn wait(&self, rate: Rate, now: Instant) -> Option<Duration> {
        let debt = self
            .debt(now)
            .saturating_add(Duration::from_nanos(rate.cost(1)));
        debt.checked_sub(rate.burst())
            .filter(|wait| !wait.is_zero())
    }

    /// How many units fit into the burst now.
    pub(crate) fn left(&self, rate: Rate, now: Instant) -> u64 {
        let time = rate.burst().saturating_sub(self.debt(now));
        let units = time.as_nanos() * u128::from(rate.thousandths) / 1_000_000_000_000;
        units.try_into().unwrap_or(u64::MAX)
    }

    /// Whether more than a second's worth is owed, which is half of a burst.
    pub(crate) fn is_low(&self, now: Instant) -> bool {
        self.debt(now) > BURST / 2
    }

    /// Forgets what is owed beyond `debt`.
    pub(crate) fn cap_debt(&self, debt: Duration, now: Instant) {
        let whole_at = self.since_epoch(now) + nanos(debt);
        self.whole_at.fetch_min(whole_at, Ordering::AcqRel);
    }

    /// Forgets the debt.
    pub(crate) fn clear(&self) {
        self.whole_at.store(0, Ordering::Release);
    }

    /// How long it takes until the burst is whole again.
    pub(crate) fn debt(&self, now: Instant) -> Duration {
        let whole_at = self.whole_at.load(Ordering::Acquire);
        Duration::from_nanos(whole_at.saturating_sub(self.since_epoch(now)))
    }

    fn since_epoch(&self, now: Instant) -> u64 {
        nanos(now.saturating_duration_since(*self.epoch.get_or_init(|| now)))
    }

    fn debt_at(&self, quota: Quota, now: Instant) -> Debt<'_> {
        let now = self.since_epoch(now);
        let debt = Debt {
            whole_at: &self.whole_at,
            now,
        };
        debt.correct_after_clock_went_back(quota);
        debt
    }
}

/// The state that governor decides on: what is owed at one moment, which is governor's zero.
#[derive(Debug, Clone, Copy)]
struct Debt<'a> {
    whole_at: &'a AtomicU64,
    now: u64,
}

impl Debt<'_> {
    /// If the clock went back, the tenant would be refused until the clock has caught up. Instead it owes one
    /// whole burst, so its full rate is back after two seconds.
    fn correct_after_clock_went_back(&self, quota: Quota) {
        let seen = self.whole_at.load(Ordering::Relaxed);
        let (debt, burst) = (seen.saturating_sub(self.now), || {
            nanos(quota.burst_size_replenished_in())
        });
        if debt > nanos(DEBT_MAX) && debt > 2 * burst() {
            let whole_at = self.now + burst();
            // Where another thread was faster, it did the same or charged a debt that holds.
            let _lost =
                self.whole_at
                    .compare_exchange(seen, whole_at, Ordering::AcqRel, Ordering::Relaxed);
        }
    }
}

impl StateStore for Debt<'_> {
    type Key = NotKeyed;

    fn measure_and_replace<T, F, E>(&self, _key: &NotKeyed, decide: F) -> Result<T, E>
    where
        F: Fn(Option<Nanos>) -> Result<(T, Nanos), E>,
    {
        let mut seen = self.whole_at.load(Ordering::Acquire);
        loop {
            let owed = Nanos::new(seen.saturating_sub(self.now));
            let (outcome, owed) = decide(Some(owed))?;
            let whole_at = self.now.saturating_add(owed.as_u64());
            match self.whole_at.compare_exchange_weak(
                seen,
                whole_at,
                Ordering::AcqRel,
                Ordering::Acquire,
            ) {
                Ok(_) => return Ok(outcome),
                Err(changed) => seen = changed,
            }
        }
    }
}

/// A clock that always says zero: each limiter is made for one decision, and counts from that moment.
struct Moment;

impl Clock for Moment {
    type Instant = Nanos;

    fn now(&self) -> Nanos {
        Nanos::new(0)
    }
}

/// A limiter for one decision. Building it is two multiplications.
fn limiter<M: RateLimitingMiddleware<Nanos>>(
    quota: Quota,
    debt: Debt<'_>,
) -> RateLimiter<NotKeyed, Debt<'_>, Moment, M> {
    RateLimiter::new(quota, debt, Moment)
}

/// Bounded at half of the range, 292 years, so that sums of two never overflow.
fn nanos(duration: Duration) -> u64 {
    u64::try_from(duration.as_nanos())
        .unwrap_or(u64::MAX)
        .min(u64::MAX / 2)
}
