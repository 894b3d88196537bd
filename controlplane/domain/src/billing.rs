//! Money: prices, the charges of a month, and spend limits.
//!
//! All arithmetic is in whole numbers. A line is rounded once, and every sum is a sum of lines.
//!
//! A bill is a function of a recorded `history`. `lineage` prices it, and `included` divides its free units.

mod billed_usage;
mod charges;
mod history;
mod included;
mod lineage;
mod money;
mod month;
mod party;
mod payer_terms;
mod prices;
mod spend_limit;
mod summary;

pub use billed_usage::BilledUsage;
pub use charges::Charges;
pub use history::{PlanPeriod, TenantHistory};
pub use lineage::{BilledPeriod, PeriodLine, TenantBill, forecast_lineage, price_lineage};
pub use money::{Money, check_currency};
pub use month::{InvalidMonth, Month};
pub use party::Party;
pub use payer_terms::PayerTerms;
pub use prices::{INCLUDED_MAX, Item, Line, PER_MAX, Price, Prices};
pub use spend_limit::{LimitKind, SpendAction, SpendLimit, SpendState, SpendStop};
pub use summary::{TenantSummary, TenantSums};

/// The largest whole number that the database stores.
const STORED_MAX: u64 = i64::MAX.unsigned_abs();

/// A result of wide arithmetic, cut down to what can be stored.
fn saturated(number: u128) -> u64 {
    u64::try_from(number).map_or(STORED_MAX, |number| number.min(STORED_MAX))
}

#[cfg(test)]
mod tests;
