//! Money: prices, the charges of a month, and spend limits.
//!
//! All arithmetic is in whole numbers. A line is rounded once, and every sum is a sum of lines.

mod billed_usage;
mod charges;
mod money;
mod month;
mod prices;
mod spend_limit;

pub use billed_usage::BilledUsage;
pub use charges::Charges;
pub use money::{Money, check_currency};
pub use month::{InvalidMonth, Month};
pub use prices::{INCLUDED_MAX, Item, Line, PER_MAX, Price, Prices};
pub use spend_limit::{SpendAction, SpendLimit, SpendState, SpendStop};

/// The largest whole number that the database stores.
const STORED_MAX: u64 = i64::MAX.unsigned_abs();

/// A result of wide arithmetic, cut down to what can be stored.
fn saturated(number: u128) -> u64 {
    u64::try_from(number).map_or(STORED_MAX, |number| number.min(STORED_MAX))
}

#[cfg(test)]
mod tests;
