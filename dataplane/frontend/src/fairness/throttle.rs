//! Throttles busy tenants while quiet ones have to wait (protocols/load.md, Fairness).
//!
//! Turns keep the runtime's own queue short. But if all cores are busy, a thread also waits for the operating system,
//! and a tenant with thousands of small clients never needs a permit. So a task checks whether it is woken in time. If
//! not, [`control`] bounds the work per second of busy tenants and of their payers (`shares`), and their connections rest between reads.
//!
//! Work is counted in the units of `connection::turn`. One is about a microsecond.

mod bulk_line;
mod control;
mod shares;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tessera_tenancy::{Payer, TenantId};
use tokio::runtime::Handle;
use tokio::sync::{Notify, Semaphore};
use tokio::time::{Instant, sleep_until, timeout};

use self::bulk_line::BulkLine;
use self::control::Check;
use self::shares::Shares;
use crate::metrics::Gauge;

/// Time between two checks. There are none while no tenant does anything.
const CHECK_EVERY: Duration = Duration::from_millis(10);
/// While nobody is throttled, the next check waits until a tenant has done so many units. Each check wakes a thread, which
/// is a large part of what a quiet node does.
const BUSY_UNITS: u64 = 1_000;
/// It waits for this long at most.
const QUIET_WAIT_MAX: Duration = Duration::from_millis(500);
/// A check is late if it waits this much longer than the fastest one. Up to a millisecond of it may be the rounding of
/// tokio's timers.
const DELAY_MAX: Duration = Duration::from_micros(1_250);
/// The units per second that a tenant may always do, for each worker thread.
const RATE_MIN_PER_WORKER: u64 = 50_000;
/// A throttled tenant may make up for this much unused time, because a rest often takes longer than it should.
const CATCH_UP_MAX: Duration = Duration::from_millis(2);
/// The longest rest of a connection.
const REST_MAX: Duration = Duration::from_millis(250);

/// Throttles the busy tenants of one front end. It collects those that have done work since the last check.
#[derive(Debug, Default)]
pub(crate) struct Throttle {
    active: Mutex<Vec<Arc<TenantWork>>>,
    has_active: Notify,
    /// Notified when a tenant reaches [`BUSY_UNITS`].
    has_busy: Notify,
    /// Of the payers that are throttled.
    bulk_lines: Mutex<BTreeMap<Payer, Arc<BulkLine>>>,
}

/// How much one tenant does, and may do.
#[derive(Debug)]
pub(crate) struct TenantWork {
    tenant: TenantId,
    /// Since the last check. If there are any, the tenant is among the active ones.
    units: AtomicU64,
    /// Units per second. 0: the tenant is not throttled.
    rate_max: AtomicU64,
    /// When the work that it has done would be finished at that rate.
    done_at: Mutex<Instant>,
    /// Its connections end their rests one after the other, so that each waits for the work of the one before it.
    line: Semaphore,
}

impl Throttle {
    /// Counts work of a tenant. `true`: the tenant is throttled, and the caller has to [rest](TenantWork::rest).
    pub(crate) fn add(&self, work: &Arc<TenantWork>, units: u16) -> bool {
        if units > 0 {
            self.count(work, units.into());
        }
        let rate_max = work.rate_max.load(Ordering::Relaxed);
        let nanos = (u64::from(units) * 1_000_000_000).checked_div(rate_max);
        nanos.inspect(|nanos| work.spend(Duration::from_nanos(*nanos)));
        nanos.is_some()
    }

    fn count(&self, work: &Arc<TenantWork>, units: u64) {
        let before = work.units.fetch_add(units, Ordering::Relaxed);
        if before == 0 {
            self.active.lock().push(Arc::clone(work));
            self.has_active.notify_one();
        }
        if before < BUSY_UNITS && before + units >= BUSY_UNITS {
            self.has_busy.notify_one();
        }
    }

    /// `None`: the payer is not throttled.
    pub(crate) fn bulk_line(&self, payer: Payer) -> Option<Arc<BulkLine>> {
        self.bulk_lines.lock().get(&payer).cloned()
    }

    /// Returns whether any payer is throttled.
    fn update_bulk_lines(&self, shares: &Shares) -> bool {
        let mut lines = self.bulk_lines.lock();
        for payer in shares.throttled_payers() {
            let line = lines.entry(payer);
            line.or_insert_with(|| Arc::new(BulkLine::new()));
        }
        lines.retain(|payer, line| line.set_rate_max(shares.rate_max_of_payer(*payer)));
        !lines.is_empty()
    }

    /// Checks for ever. `throttled_count` shows how many tenants are throttled.
    pub(crate) async fn watch(
        &self,
        throttled_count: &Gauge,
        payer_of: impl Fn(TenantId) -> Payer,
    ) {
        let workers = Handle::current().metrics().num_workers() as u64;
        let mut shares = Shares::new(workers * RATE_MIN_PER_WORKER);
        let (mut throttled, mut checks) = (BTreeMap::new(), Checks::new());
        loop {
            if !self.update_bulk_lines(&shares) && throttled.is_empty() {
                self.has_active.notified().await;
                let busy = timeout(QUIET_WAIT_MAX, self.has_busy.notified());
                busy.await.unwrap_or_default();
            }
            let (took, is_late) = checks.next().await;
            let active = std::mem::take(&mut *self.active.lock());
            let work: Vec<_> = active.iter().map(|work| work.take_units()).collect();
            let check = Check {
                took,
                is_late,
                work: &work,
            };
            shares.take(&check, &payer_of);
            throttled.extend(active.into_iter().map(|work| (work.tenant, work)));
            throttled.retain(|tenant, work| work.set_rate_max(shares.rate_max_of(*tenant)));
            throttled_count.set(throttled.len());
        }
    }
}

/// The times of the checks. All are due at the same offset within a millisecond, so that timers round them alike.
struct Checks {
    origin: Instant,
    last: Instant,
    shortest_delay: Duration,
}

impl Checks {
    fn new() -> Self {
        Self {
            origin: Instant::now(),
            last: Instant::now(),
            shortest_delay: Duration::from_millis(1),
        }
    }

    /// Waits for the next one. Returns the time since the last one, and whether this one is late.
    async fn next(&mut self) -> (Duration, bool) {
        let whole_ms = u64::try_from(self.origin.elapsed().as_millis()).unwrap_or_default();
        let due = self.origin + Duration::from_millis(whole_ms) + CHECK_EVERY;
        sleep_until(due).await;
        let now = Instant::now();
        self.shortest_delay = self.shortest_delay.min(now - due);
        let is_late = now - due > self.shortest_delay + DELAY_MAX;
        (now - std::mem::replace(&mut self.last, now), is_late)
    }
}

impl TenantWork {
    pub(crate) fn new(tenant: TenantId) -> Self {
        Self {
            tenant,
            units: AtomicU64::new(0),
            rate_max: AtomicU64::new(0),
            done_at: Mutex::new(Instant::now()),
            line: Semaphore::new(1),
        }
    }

    pub(crate) fn is_throttled(&self) -> bool {
        self.rate_max.load(Ordering::Relaxed) > 0
    }

    /// Waits until the tenant may do more, but not longer than [`REST_MAX`].
    pub(crate) async fn rest(&self) {
        let resting = async {
            let _first = self.line.acquire().await;
            let done_at = *self.done_at.lock();
            if done_at > Instant::now() {
                sleep_until(done_at).await;
            }
        };
        timeout(REST_MAX, resting).await.unwrap_or_default();
    }

    fn spend(&self, time: Duration) {
        let (now, mut done_at) = (Instant::now(), self.done_at.lock());
        let earliest = now.checked_sub(CATCH_UP_MAX).unwrap_or(now);
        *done_at = ((*done_at).max(earliest) + time).min(now + REST_MAX);
    }

    fn take_units(&self) -> (TenantId, u64) {
        (self.tenant, self.units.swap(0, Ordering::Relaxed))
    }

    /// Returns whether the tenant is throttled.
    fn set_rate_max(&self, rate_max: Option<u64>) -> bool {
        let rate = rate_max.unwrap_or(0);
        self.rate_max.store(rate, Ordering::Relaxed);
        rate_max.is_some()
    }
}

#[cfg(test)]
mod tests {
    use futures_util::future::join_all;
    use tokio::time::sleep;

    use super::*;

    const TURN_UNITS: u16 = 250;

    fn tenant(number: u8) -> Arc<TenantWork> {
        Arc::new(TenantWork::new(TenantId::from_bytes([number; 16])))
    }

    #[tokio::test(start_paused = true)]
    async fn all_connections_of_a_throttled_tenant_share_its_rate() {
        let (throttle, work) = (Throttle::default(), tenant(1));
        work.set_rate_max(Some(100_000));
        let end = Instant::now() + Duration::from_secs(1);
        let connection = async || {
            let mut turns = 0;
            while Instant::now() < end && throttle.add(&work, TURN_UNITS) {
                work.rest().await;
                turns += 1;
            }
            turns
        };
        let turns = join_all((0..10).map(|_| connection())).await;
        assert!(turns.iter().all(|n| (39..=42).contains(n)), "{turns:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn a_quiet_node_checks_seldom_and_a_busy_one_often() {
        let (throttle, count, work) = (Throttle::default(), Gauge::default(), tenant(1));
        let checks_in_a_second = async |units_per_ms| {
            let mut checks = 0;
            for _ in 0..1_000 {
                throttle.add(&work, units_per_ms);
                sleep(Duration::from_millis(1)).await;
                checks += usize::from(throttle.active.lock().is_empty());
            }
            checks
        };
        let working = async { [checks_in_a_second(5).await, checks_in_a_second(1_000).await] };
        tokio::select! {
            biased;
            () = throttle.watch(&count, Payer::Tenant) => unreachable!(),
            [quiet, busy] = working => assert!(quiet <= 5 && busy >= 90, "{quiet}, {busy}"),
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_busy_tenant_is_throttled_while_the_runtime_is_late_for_a_quiet_one() {
        let (throttle, count) = (Throttle::default(), Gauge::default());
        let (busy, quiet) = (tenant(1), tenant(2));
        let work_in_steps_of = async |step: Duration| {
            for _ in 0..50 {
                throttle.add(&busy, 10_000);
                throttle.add(&quiet, 1);
                tokio::time::advance(step).await;
            }
            [&busy, &quiet].map(|work| throttle.add(work, 0))
        };
        let working = async {
            let in_time = work_in_steps_of(Duration::from_millis(1)).await;
            assert_eq!((in_time, count.get()), ([false, false], 0));
            let late = work_in_steps_of(CHECK_EVERY + 4 * DELAY_MAX).await;
            assert_eq!((late, count.get()), ([true, false], 1));
            sleep(Duration::from_secs(2)).await;
            assert_eq!((throttle.add(&busy, 0), count.get()), (false, 0));
        };
        tokio::select! {
            () = throttle.watch(&count, Payer::Tenant) => {}
            () = working => {}
        }
    }
}
