//! Prices the month of a lineage: a tenant, and those that have continued it after its deletion.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tessera_tenancy::PlanSlug;
use time::OffsetDateTime;

use super::history::{Part, TenantHistory, divide, first_joined, whole_seconds};
use super::included::{included_units, promised_units};
use super::{Charges, Item, Line, Money, Month};

/// What one tenant of a lineage is charged.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TenantBill {
    /// Five for each period, the oldest period first.
    pub lines: Vec<PeriodLine>,
    /// Their sums, under the tenant's cap.
    pub charges: Charges,
    /// What its spend limit counts: its usage, that of earlier tenants with its slug, and what was waived for other earlier ones.
    /// Without the last, one could replace each stopped tenant, and use for free whatever comes before each stop.
    pub counted: Money,
    /// The same without what was charged back. A new cap is not below this.
    pub counted_under_cap: Money,
}

/// A line with its period. This is also the stored form.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PeriodLine {
    /// Its figures.
    #[serde(flatten)]
    pub line: Line,
    /// `None` in an invoice that version 0.3.0 has closed.
    pub period: Option<BilledPeriod>,
}

/// The plan and the time that a line is for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BilledPeriod {
    /// The plan in force.
    pub plan: PlanSlug,
    /// Its version.
    pub plan_version: u64,
    /// The first moment.
    #[serde(with = "time::serde::timestamp")]
    pub start: OffsetDateTime,
    /// The start of the next period, or the end of the month.
    #[serde(with = "time::serde::timestamp")]
    pub end: OffsetDateTime,
}

/// The bill of each tenant of a lineage. Both lists have the oldest tenant first.
pub fn price_lineage(month: Month, lineage: &[TenantHistory]) -> Vec<TenantBill> {
    let parts = divide(month, lineage);
    let whole = whole_seconds(month, lineage, &parts);
    let mut lines_by_item = vec![base_lines(&parts, whole)];
    lines_by_item.extend(Item::METERED.map(|item| usage_lines(&parts, whole, item)));
    let mut bills = vec![TenantBill::default(); lineage.len()];
    for (position, part) in parts.iter().enumerate() {
        let period = BilledPeriod {
            plan: part.period.plan.clone(),
            plan_version: part.period.plan_version,
            start: part.period.began_at,
            end: part.ended_at,
        };
        let bill = &mut bills[part.tenant];
        for line in lines_by_item.iter().map(|lines| lines[position]) {
            bill.charges = bill.charges.plus(Charges::of(&[line]));
            bill.lines.push(PeriodLine {
                line,
                period: Some(period.clone()),
            });
        }
    }
    note_charged_back(&parts, whole, first_joined(lineage), &mut bills);
    apply_caps(lineage, &mut bills);
    bills
}

/// The charges of each tenant at the end of the month, if usage goes on at its average rate.
pub fn forecast_lineage(
    month: Month,
    lineage: &[TenantHistory],
    now: OffsetDateTime,
) -> Vec<Charges> {
    let expected: Vec<_> = lineage
        .iter()
        .map(|tenant| tenant.forecast(month, now))
        .collect();
    price_lineage(month, &expected)
        .iter()
        .map(|bill| bill.charges)
        .collect()
}

/// A base price that several parts in a row have stands in the first of them. So a new tenant changes no line of the one that it
/// continues, and nothing is rounded twice.
fn base_lines(parts: &[Part], whole_seconds: u64) -> Vec<Line> {
    let seconds_of = |parts: &[Part]| parts.iter().map(Part::seconds).sum::<u64>();
    let is_same = |a: &Part, b: &Part| {
        a.period.plan == b.period.plan && a.period.prices.base == b.period.prices.base
    };
    let mut lines = Vec::with_capacity(parts.len());
    for same in parts.chunk_by(is_same) {
        let mut seconds = seconds_of(same);
        for part in same {
            lines.push(
                part.period
                    .prices
                    .base_line(std::mem::take(&mut seconds), whole_seconds),
            );
        }
    }
    lines
}

fn usage_lines(parts: &[Part], whole_seconds: u64, item: Item) -> Vec<Line> {
    let parts = parts.iter().zip(included_units(parts, whole_seconds, item));
    parts
        .map(|(Part { period, .. }, included)| {
            period.prices.line(item, period.usage.of(item), included)
        })
        .collect()
}

/// Notes how much more each tenant's usage costs than it did at its time.
fn note_charged_back(
    parts: &[Part],
    whole_seconds: u64,
    first_joined: Option<usize>,
    bills: &mut [TenantBill],
) {
    let mut as_used = vec![Money::ZERO; bills.len()];
    for item in Item::METERED {
        let promised = promised_units(parts, whole_seconds, item, first_joined);
        for (Part { tenant, period, .. }, promised) in parts.iter().zip(promised) {
            let line = period.prices.line(item, period.usage.of(item), promised);
            as_used[*tenant] = as_used[*tenant].plus(line.charge);
        }
    }
    for (bill, as_used) in bills.iter_mut().zip(as_used) {
        bill.charges.charged_back = bill.charges.usage.minus(as_used);
    }
}

fn apply_caps(lineage: &[TenantHistory], bills: &mut [TenantBill]) {
    let mut charges_by_slug = BTreeMap::<&str, Charges>::new();
    let mut waived = Money::ZERO;
    for (tenant, bill) in lineage.iter().zip(bills) {
        let earlier = charges_by_slug.entry(tenant.slug.as_str()).or_default();
        let uncapped = earlier.plus(bill.charges);
        bill.counted = uncapped.spent().plus(waived);
        bill.counted_under_cap = uncapped.under_cap().plus(waived);
        bill.charges = bill.charges.capped_after(earlier.under_cap(), tenant.cap);
        *earlier = earlier.plus(bill.charges);
        waived = waived.plus(bill.charges.waived);
    }
}

#[cfg(test)]
mod tests;
