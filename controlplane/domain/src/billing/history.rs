//! What is recorded of a tenant's month, and how that divides the month among plans.

use std::collections::BTreeSet;

use tessera_tenancy::{PlanSlug, TenantSlug};
use time::{Duration, OffsetDateTime};

use super::{BilledUsage, Money, Month, Prices};

/// A first plan that is replaced within this time, and before any usage, was only a step in setting the tenant up.
const SET_UP_TIME: Duration = Duration::minutes(5);
/// Usage of a shorter time tells no rate: it may be a first test, or the busy hours of a day.
const FORECAST_BASIS_MIN: Duration = Duration::DAY;

/// One month of a tenant under one payer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TenantHistory {
    /// Its slug.
    pub slug: TenantSlug,
    /// When its usage of this month began. `None` if it has none, was deleted or has another owner now.
    pub in_use_since: Option<OffsetDateTime>,
    /// Whether a first month is priced by its length. For a tenant that version 0.4.0 has created, it counts as a whole one.
    pub is_prorated: bool,
    /// The cap of its spend limit.
    pub cap: Option<Money>,
    /// The oldest first. A tenant without usage has none.
    pub periods: Vec<PlanPeriod>,
}

/// A time with one version of a plan. It is billed until the next one begins, or the month ends.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PlanPeriod {
    /// The plan in force.
    pub plan: PlanSlug,
    /// Its version.
    pub plan_version: u64,
    /// The prices of that version.
    pub prices: Prices,
    /// In whole seconds. It may lie outside the month, and after a wrong clock even before that of an earlier period.
    pub began_at: OffsetDateTime,
    /// What was used in it.
    pub usage: BilledUsage,
}

/// A period with its part of the month.
#[derive(Debug)]
pub(super) struct Part {
    /// The position of its tenant in the lineage.
    pub(super) tenant: usize,
    pub(super) period: PlanPeriod,
    pub(super) ended_at: OffsetDateTime,
}

impl TenantHistory {
    /// Whether it has been in use long enough for a forecast. Until then, only its usage so far is expected.
    pub fn has_forecast(&self, now: OffsetDateTime) -> bool {
        self.in_use_since
            .is_some_and(|since| now - since >= FORECAST_BASIS_MIN)
    }

    /// The same at the end of the month, if the tenant goes on at its average rate and keeps its plan.
    pub(super) fn forecast(&self, month: Month, now: OffsetDateTime) -> Self {
        let used = self.periods.iter().map(|period| period.usage);
        let used = used.fold(BilledUsage::default(), BilledUsage::plus);
        let mut expected = self.clone();
        let began_at = self.periods.first().map(|period| period.began_at);
        if self.has_forecast(now)
            && let Some((began_at, last)) = began_at.zip(expected.periods.last_mut())
        {
            let to_come = used.forecast(month, began_at, now).minus(used);
            last.usage = last.usage.plus(to_come);
        }
        expected
    }
}

impl Part {
    pub(super) fn seconds(&self) -> u64 {
        (self.ended_at - self.period.began_at)
            .whole_seconds()
            .unsigned_abs()
    }
}

/// The first tenant that began on a plan on which it could not continue the earlier ones. It had included units of its own, until
/// a change of plan joined it to them.
pub(super) fn first_joined(lineage: &[TenantHistory]) -> Option<usize> {
    let (mut used_plans, mut last_plan) = (BTreeSet::new(), None::<&PlanSlug>);
    for (position, tenant) in lineage.iter().enumerate() {
        if let Some((first, last)) = tenant.periods.first().zip(last_plan)
            && first.plan != *last
            && !used_plans.contains(&first.plan)
        {
            return Some(position);
        }
        for period in &tenant.periods {
            last_plan = Some(&period.plan);
            if period.usage != BilledUsage::default() {
                used_plans.insert(period.plan.clone());
            }
        }
    }
    None
}

/// Parts without gaps, from the lineage's beginning in this month to the month's end. Together they last at least a second.
pub(super) fn divide(month: Month, lineage: &[TenantHistory]) -> Vec<Part> {
    let mut parts = Vec::new();
    let mut began_at = month.start();
    for (tenant, history) in lineage.iter().enumerate() {
        for period in &history.periods {
            began_at = period
                .began_at
                .clamp(began_at, month.end() - Duration::SECOND);
            let period = PlanPeriod {
                began_at,
                ..period.clone()
            };
            append(
                &mut parts,
                Part {
                    tenant,
                    period,
                    ended_at: month.end(),
                },
            );
        }
    }
    parts
}

/// The time for which a plan charges its whole base price, and includes all its units.
pub(super) fn whole_seconds(month: Month, lineage: &[TenantHistory], parts: &[Part]) -> u64 {
    match parts.first() {
        Some(first) if !lineage[first.tenant].is_prorated => parts.iter().map(Part::seconds).sum(),
        Some(_) | None => month.seconds(),
    }
}

/// Ends the last part with the next one. A change that means nothing to the bill leaves no part of its own.
fn append(parts: &mut Vec<Part>, mut next: Part) {
    let negligible = if parts.len() == 1 {
        SET_UP_TIME
    } else {
        Duration::ZERO
    };
    parts.pop_if(|last| {
        last.tenant == next.tenant
            && last.period.usage == BilledUsage::default()
            && next.period.began_at - last.period.began_at <= negligible
    });
    let same = parts.pop_if(|last| {
        last.tenant == next.tenant
            && last.period.plan == next.period.plan
            && last.period.prices == next.period.prices
    });
    if let Some(same) = same {
        next.period.began_at = same.period.began_at;
        next.period.usage = next.period.usage.plus(same.period.usage);
    }
    if let Some(last) = parts.last_mut() {
        last.ended_at = next.period.began_at;
    }
    parts.push(next);
}
