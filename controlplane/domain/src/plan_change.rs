//! How often a customer may change a tenant's plan, and which limits a change lowers.

use std::time::Duration;

use tessera_tenancy::{LIMITS, LimitCode, LimitValues};

use crate::user::Allowance;

/// Changes of one tenant's plan by its customer. Each adds a period to the invoice.
pub const PLAN_CHANGES: Allowance = Allowance {
    count: 10,
    within: Duration::from_hours(24),
};

/// The limits that are lower after a change than before it, each with its new value.
pub fn lowered_limits(before: &LimitValues, after: &LimitValues) -> Vec<(LimitCode, u64)> {
    let lowered = LIMITS.iter().filter_map(|row| {
        let new = after.get(row.code)?;
        let is_lower = before.get(row.code).is_none_or(|old| new < old);
        is_lower.then_some((row.code, new))
    });
    lowered.collect()
}
