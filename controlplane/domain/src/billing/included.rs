//! Divides included units among the parts of a month.
//!
//! Each part earns its plan's units for its time. While it lasts, nobody knows that it will end, so it may also use those of the
//! rest of the month. Later parts repay that advance from what they earn. So a change to a plan that includes as much reprices
//! nothing, and no sequence of changes makes more units free than the month has earned.
//!
//! Amounts here are units multiplied by the seconds of a whole month, which makes them exact.

use std::collections::BTreeMap;

use super::history::Part;
use super::{Item, saturated};

/// How many units of an item are free in each part. `whole_seconds` earn all that a plan includes.
pub(super) fn included_units(parts: &[Part], whole_seconds: u64, item: Item) -> Vec<u64> {
    divide_units(parts, whole_seconds, item, AdvanceBound::EarnedLater)
}

/// How many were free in each part while it lasted, before any later change of plan.
///
/// From the tenant `first_joined` on, it is not recorded with whom an ended part shared its units. It may have had all that its
/// plan earns from that tenant's beginning on, or from the plan's first part on if that is earlier.
pub(super) fn promised_units(
    parts: &[Part],
    whole_seconds: u64,
    item: Item,
    first_joined: Option<usize>,
) -> Vec<u64> {
    let mut promised = divide_units(parts, whole_seconds, item, AdvanceBound::OwnPlan);
    let mut seconds_left: u64 = parts.iter().map(Part::seconds).sum();
    let mut seconds_by_plan = BTreeMap::new();
    let ended = parts.len().saturating_sub(1);
    for (part, units) in parts.iter().zip(&mut promised).take(ended) {
        let seconds = *seconds_by_plan
            .entry(&part.period.plan)
            .or_insert(seconds_left);
        if first_joined.is_some_and(|tenant| part.tenant >= tenant) {
            let earned = u128::from(part.period.prices.included(item)) * u128::from(seconds);
            *units = saturated(earned / u128::from(whole_seconds)).max(*units);
        } else {
            seconds_left -= part.seconds();
        }
    }
    promised
}

/// How far a part may use units in advance.
#[derive(Clone, Copy)]
enum AdvanceBound {
    /// As far as its plan includes them in the rest of the month.
    OwnPlan,
    /// Also no further than later parts repay them.
    EarnedLater,
}

fn divide_units(parts: &[Part], whole_seconds: u64, item: Item, bound: AdvanceBound) -> Vec<u64> {
    let monthly = |part: &Part| u128::from(part.period.prices.included(item));
    let earned = |part: &Part| monthly(part) * u128::from(part.seconds());
    let seconds = u128::from(whole_seconds);
    let last_of_plan: BTreeMap<_, _> = parts
        .iter()
        .map(|part| &part.period.plan)
        .zip(0_usize..)
        .collect();

    let mut earned_later: u128 = parts.iter().map(earned).sum();
    let mut seconds_left: u128 = parts.iter().map(|part| u128::from(part.seconds())).sum();
    let mut advanced = 0;
    let mut unused_by_plan = BTreeMap::new();
    let mut included = Vec::with_capacity(parts.len());
    for (position, part) in parts.iter().enumerate() {
        let plan = &part.period.plan;
        earned_later -= earned(part);
        seconds_left -= u128::from(part.seconds());
        let repaid = earned(part).min(advanced);
        advanced -= repaid;

        let own = earned(part) - repaid + unused_by_plan.remove(plan).unwrap_or(0);
        let to_come = match bound {
            AdvanceBound::OwnPlan => monthly(part) * seconds_left,
            AdvanceBound::EarnedLater => earned_later.min(monthly(part) * seconds_left),
        };
        let advance_max = to_come.saturating_sub(advanced);
        let free = (u128::from(part.period.usage.of(item)) * seconds).min(own + advance_max);
        advanced += free.saturating_sub(own);
        unused_by_plan.insert(plan, own.saturating_sub(free));

        // Unused units are shown once, in the last part that could use them.
        let is_last = last_of_plan.get(plan) == Some(&position);
        let shown = if is_last { free.max(own) } else { free };
        included.push(saturated(shown / seconds));
    }
    included
}
