//! Decides which tenants are throttled, and how much. It reads no clock.

use std::collections::BTreeMap;
use std::time::Duration;

/// A tenant counts for this long after it has done something.
const ACTIVE_FOR: Duration = Duration::from_secs(1);
/// The rate of a tenant is an average over about this time. So one burst does not make it busy.
const AVERAGE_OVER: Duration = Duration::from_millis(160);
/// A late check takes this part off the bound.
const SHRINK_BY_ONE_IN: u64 = 4;
/// Any other check adds this part. With both, the bound settles where about one check in 150 is late.
const GROW_BY_ONE_IN: u64 = 512;
/// The bound ends when it is this many times what the busiest tenant does.
const UNUSED_FACTOR: u64 = 4;

/// What has happened since the last check.
#[derive(Debug)]
pub(super) struct Check<'a, K> {
    pub(super) took: Duration,
    /// The check itself had to wait for a thread. So packets of quiet tenants have to wait too.
    pub(super) is_late: bool,
    /// The units of each tenant that has done something.
    pub(super) work: &'a [(K, u64)],
}

/// Computes the bound on the work of busy tenants from a series of checks. All rates are units of work per second.
///
/// `K` names a tenant. With payers in their place, it computes the same for those.
#[derive(Debug)]
pub(super) struct Control<K> {
    /// No tenant is throttled below this.
    rate_min: u64,
    /// The bound for each tenant.
    rate_max: Option<u64>,
    active: BTreeMap<K, Active>,
}

/// A tenant that has done something lately.
#[derive(Debug, Default)]
struct Active {
    rate: u64,
    /// Units of the present check.
    units: u64,
    idle_for: Duration,
}

impl<K: Copy + Ord> Control<K> {
    pub(super) const fn new(rate_min: u64) -> Self {
        Self {
            rate_min,
            rate_max: None,
            active: BTreeMap::new(),
        }
    }

    /// `None`: the tenant is not throttled. One that is far below the bound keeps its bursts.
    pub(super) fn rate_max_of(&self, tenant: K) -> Option<u64> {
        let rate_max = self.rate_max?;
        (self.active.get(&tenant)?.rate > rate_max / 2).then_some(rate_max)
    }

    /// `None`: the tenant has done nothing lately.
    pub(super) fn rate_of(&self, tenant: K) -> Option<u64> {
        Some(self.active.get(&tenant)?.rate)
    }

    pub(super) fn take(&mut self, check: &Check<'_, K>) {
        for (tenant, units) in check.work {
            self.active.entry(*tenant).or_default().units += units;
        }
        self.active.retain(|_, active| active.advance(check.took));
        self.rate_max = self.next_rate_max(check.is_late);
    }

    fn next_rate_max(&self, is_late: bool) -> Option<u64> {
        let rates = || self.active.values().map(|active| active.rate);
        let (lowest, highest) = (rates().min()?, rates().max()?);
        // So the quietest tenant is never throttled, and tenants that are about equally busy are not.
        let least = self.rate_min.max(2 * lowest);
        let Some(rate_max) = self.rate_max else {
            // The first late check may have another cause, so the bound begins at what is done now.
            return (is_late && highest > least).then_some(highest);
        };
        let next = match is_late {
            true => highest.min(rate_max - rate_max / SHRINK_BY_ONE_IN),
            false => rate_max + rate_max / GROW_BY_ONE_IN,
        };
        let next = next.max(least);
        let has_quiet = lowest + lowest / 2 < highest;
        (has_quiet && next / UNUSED_FACTOR <= highest).then_some(next)
    }
}

impl Active {
    /// Takes the units of this time into the rate. Returns whether the tenant still counts.
    fn advance(&mut self, time: Duration) -> bool {
        let units = std::mem::take(&mut self.units);
        self.idle_for = match units {
            0 => self.idle_for + time,
            1.. => Duration::ZERO,
        };
        let (time, whole) = (micros(time), micros(time.max(AVERAGE_OVER)));
        let former_units = self.rate.saturating_mul(whole - time);
        self.rate = former_units.saturating_add(units.saturating_mul(1_000_000)) / whole;
        self.idle_for < ACTIVE_FOR
    }
}

fn micros(time: Duration) -> u64 {
    u64::try_from(time.as_micros()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use tessera_tenancy::TenantId;

    use super::*;

    const FLOOD: TenantId = TenantId::from_bytes([1; 16]);
    const OTHER: TenantId = TenantId::from_bytes([2; 16]);
    const RATE_MIN: u64 = 100_000;
    const FLOOD_RATE: u64 = 4_000_000;
    const QUIET_RATE: u64 = 10_000;
    const CHECKS_PER_SECOND: u64 = 100;

    /// Two tenants do as much as they want and may, on a node that is late above `capacity`. Returns the late checks.
    fn run(
        control: &mut Control<TenantId>,
        seconds: u64,
        wanted: [u64; 2],
        capacity: u64,
    ) -> usize {
        let check = |_: &u64| {
            let work = [FLOOD, OTHER].into_iter().zip(wanted);
            let work = work.filter(|(_, rate)| *rate > 0).map(|(tenant, rate)| {
                let rate_max = control.rate_max_of(tenant).unwrap_or(rate);
                (tenant, rate.min(rate_max) / CHECKS_PER_SECOND)
            });
            let work: Vec<_> = work.collect();
            let units: u64 = work.iter().map(|(_, units)| units).sum();
            let is_late = units * CHECKS_PER_SECOND > capacity;
            control.take(&Check {
                took: Duration::from_millis(10),
                is_late,
                work: &work,
            });
            is_late
        };
        (0..seconds * CHECKS_PER_SECOND).filter(check).count()
    }

    #[test]
    fn a_flood_keeps_most_of_what_the_node_can_do_without_being_late() {
        let mut control = Control::new(RATE_MIN);
        for other_rate in [QUIET_RATE, 200_000] {
            run(&mut control, 1, [FLOOD_RATE, other_rate], 1_000_000);
            let late = run(&mut control, 10, [FLOOD_RATE, other_rate], 1_000_000);
            assert!((1..=10).contains(&late), "{late} of 1,000");
            let both = control.rate_max_of(FLOOD).unwrap() + other_rate;
            assert!((700_000..1_010_000).contains(&both), "{both}");
            assert_eq!(control.rate_max_of(OTHER), None);
        }
    }

    #[test]
    fn nobody_is_throttled_without_a_quiet_tenant_that_has_to_wait() {
        for (other_rate, capacity) in [(0, 0), (FLOOD_RATE, 0), (QUIET_RATE, u64::MAX)] {
            let mut control = Control::new(RATE_MIN);
            // The flood itself was quiet a moment ago.
            run(&mut control, 1, [QUIET_RATE, 0], capacity);
            for _ in 0..3 {
                run(&mut control, 1, [FLOOD_RATE, other_rate], capacity);
                assert_eq!(control.rate_max, None, "{other_rate}, {capacity}");
            }
        }
    }

    #[test]
    fn a_tenant_keeps_the_lowest_rate_however_late_the_node_is() {
        let mut control = Control::new(RATE_MIN);
        run(&mut control, 5, [FLOOD_RATE, QUIET_RATE], 0);
        assert_eq!(control.rate_max_of(FLOOD), Some(RATE_MIN));
    }

    #[test]
    fn the_bound_ends_with_the_flood_the_quiet_tenant_or_the_delays() {
        for (seconds, wanted, capacity) in [
            (1, [0, QUIET_RATE], 0),
            (2, [FLOOD_RATE, 0], 0),
            (30, [FLOOD_RATE, QUIET_RATE], u64::MAX),
        ] {
            let mut control = Control::new(RATE_MIN);
            run(&mut control, 1, [FLOOD_RATE, QUIET_RATE], 0);
            assert!(control.rate_max.is_some());
            run(&mut control, seconds, wanted, capacity);
            assert_eq!(control.rate_max, None, "{wanted:?}");
        }
    }

    #[test]
    fn one_late_check_takes_almost_nothing_from_a_busy_tenant() {
        let mut control = Control::new(RATE_MIN);
        run(&mut control, 1, [FLOOD_RATE, QUIET_RATE], u64::MAX);
        control.take(&Check {
            took: Duration::from_millis(20),
            is_late: true,
            work: &[(FLOOD, FLOOD_RATE / CHECKS_PER_SECOND)],
        });
        assert!(control.rate_max_of(FLOOD).unwrap() > FLOOD_RATE / 8 * 7);
    }
}
