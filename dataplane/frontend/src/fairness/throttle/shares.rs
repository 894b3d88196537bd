//! Bounds the work of busy payers, and divides each bound among the payer's tenants. It reads no clock.

use std::collections::BTreeMap;

use tessera_tenancy::{Payer, TenantId};

use super::control::{Check, Control};

/// The bounds of all tenants: their own, or their part of their payer's, whichever is lower.
#[derive(Debug)]
pub(super) struct Shares {
    tenants: Control<TenantId>,
    payers: Control<Payer>,
    /// The tenants that have done something lately.
    active: BTreeMap<TenantId, Payer>,
    /// What each tenant of a throttled payer may do.
    parts: BTreeMap<Payer, u64>,
}

impl Shares {
    pub(super) const fn new(rate_min: u64) -> Self {
        Self {
            tenants: Control::new(rate_min),
            payers: Control::new(rate_min),
            active: BTreeMap::new(),
            parts: BTreeMap::new(),
        }
    }

    pub(super) fn take(
        &mut self,
        check: &Check<'_, TenantId>,
        payer_of: impl Fn(TenantId) -> Payer,
    ) {
        let of_payer = |&(tenant, units): &(TenantId, u64)| {
            let payer = payer_of(tenant);
            self.active.insert(tenant, payer);
            (payer, units)
        };
        let work = &Vec::from_iter(check.work.iter().map(of_payer));
        let (took, is_late) = (check.took, check.is_late);
        self.payers.take(&Check {
            took,
            is_late,
            work,
        });
        self.tenants.take(check);
        self.active
            .retain(|tenant, _| self.tenants.rate_of(*tenant).is_some());
        self.parts = self.divide();
    }

    fn divide(&self) -> BTreeMap<Payer, u64> {
        let mut throttled = BTreeMap::new();
        for (tenant, payer) in &self.active {
            if let Some(rate_max) = self.payers.rate_max_of(*payer) {
                let (_, rates) = throttled.entry(*payer).or_insert((rate_max, Vec::new()));
                rates.extend(self.tenants.rate_of(*tenant));
            }
        }
        let parts = throttled.into_iter();
        parts
            .map(|(payer, (rate_max, rates))| (payer, equal_part(rate_max, rates)))
            .collect()
    }

    pub(super) fn throttled_payers(&self) -> impl Iterator<Item = Payer> {
        self.parts.keys().copied()
    }

    /// `None`: the payer is not throttled.
    pub(super) fn rate_max_of_payer(&self, payer: Payer) -> Option<u64> {
        self.payers.rate_max_of(payer)
    }

    /// `None`: the tenant is not throttled.
    pub(super) fn rate_max_of(&self, tenant: TenantId) -> Option<u64> {
        let part = self
            .active
            .get(&tenant)
            .and_then(|payer| self.parts.get(payer));
        let part = part
            .copied()
            .filter(|part| self.tenants.rate_of(tenant) > Some(part / 2));
        part.into_iter()
            .chain(self.tenants.rate_max_of(tenant))
            .min()
    }
}

/// Divides a rate equally. What a tenant that is far below its part does not use goes to the others.
fn equal_part(mut left: u64, mut rates: Vec<u64>) -> u64 {
    rates.sort_unstable();
    let mut part = left;
    for (rate, sharing) in rates.iter().zip((1..=rates.len() as u64).rev()) {
        part = left / sharing;
        if *rate > part / 2 {
            break;
        }
        left -= rate;
    }
    part.max(1)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tessera_tenancy::OrganizationId;

    use super::*;

    const RATE_MIN: u64 = 100_000;
    const CAPACITY: u64 = 1_000_000;
    const CHECKS_PER_SECOND: u64 = 100;

    fn tenant(number: u8) -> TenantId {
        TenantId::from_bytes([number; 16])
    }

    /// Tenants want these rates, and all but the first belong to one company. Returns the late checks of ten seconds.
    fn late_checks(shares: &mut Shares, wanted: &[u64]) -> usize {
        let company = OrganizationId::from_bytes([1; 16]);
        let payer_of = |one| Payer::of(one, (one != tenant(0)).then_some(company));
        let check = |_: &u64| {
            let work = (0..).map(tenant).zip(wanted).filter(|(_, rate)| **rate > 0);
            let work = &Vec::from_iter(work.map(|(one, rate)| {
                (
                    one,
                    shares.rate_max_of(one).unwrap_or(*rate).min(*rate) / CHECKS_PER_SECOND,
                )
            }));
            let is_late =
                work.iter().map(|(_, units)| units).sum::<u64>() * CHECKS_PER_SECOND > CAPACITY;
            let took = Duration::from_millis(10);
            shares.take(
                &Check {
                    took,
                    is_late,
                    work,
                },
                payer_of,
            );
            is_late
        };
        (0..10 * CHECKS_PER_SECOND).filter(check).count()
    }

    #[test]
    fn a_company_is_throttled_although_each_of_its_tenants_is_below_the_bound_for_one() {
        let mut wanted = [RATE_MIN / 2; 42];
        (wanted[0], wanted[1]) = (1_000, 1_000);
        let mut shares = Shares::new(RATE_MIN);
        assert!(late_checks(&mut shares, &wanted) < 50);
        let bounds = [0, 1, 2].map(|number| shares.rate_max_of(tenant(number)).is_some());
        assert_eq!(bounds, [false, false, true]);
    }

    #[test]
    fn a_company_that_is_alone_is_not_throttled() {
        let mut wanted = [RATE_MIN / 2; 41];
        wanted[0] = 0;
        let mut shares = Shares::new(RATE_MIN);
        late_checks(&mut shares, &wanted);
        assert_eq!(shares.rate_max_of(tenant(1)), None);
    }
}
