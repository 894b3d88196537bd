//! Amounts of the installation's currency.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::saturated;
use crate::text::Violation;

const MILLION: u64 = 1_000_000;

/// An amount in whole millionths of the currency. Arithmetic saturates at 0 and at 2^63 - 1.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Money(u64);

impl Money {
    /// Nothing.
    pub const ZERO: Self = Self(0);
    /// The largest price or limit, in millionths. Every reader of JSON holds it exactly.
    pub const INPUT_MAX: u64 = 1_000_000_000 * MILLION;

    /// So many millionths.
    pub fn from_millionths(millionths: impl Into<u128>) -> Self {
        Self(saturated(millionths.into()))
    }

    /// A price or limit that a body has at `pointer`.
    pub fn check(pointer: &str, millionths: u64) -> Result<Self, Violation> {
        if millionths > Self::INPUT_MAX {
            let detail = format!(
                "must be at most {} millionths; is {millionths}",
                Self::INPUT_MAX
            );
            return Err(Violation::new(pointer, "invalid_value", detail));
        }
        Ok(Self(millionths))
    }

    /// How many millionths it is.
    pub const fn millionths(self) -> u64 {
        self.0
    }

    /// The sum of both.
    #[must_use]
    pub fn plus(self, other: Self) -> Self {
        Self::from_millionths(self.0.saturating_add(other.0))
    }

    /// What is left without `other`.
    #[must_use]
    pub const fn minus(self, other: Self) -> Self {
        Self(self.0.saturating_sub(other.0))
    }
}

/// In whole units with two to six decimals, such as `12.50`.
impl fmt::Display for Money {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let decimals = format!("{:06}", self.0 % MILLION);
        let decimals = decimals.trim_end_matches('0');
        write!(f, "{}.{decimals:0<2}", self.0 / MILLION)
    }
}

/// A code of ISO 4217 has three capital letters.
pub fn check_currency(pointer: &str, code: &str) -> Result<(), Violation> {
    if code.len() == 3 && code.bytes().all(|letter| letter.is_ascii_uppercase()) {
        return Ok(());
    }
    let detail = "must be three capital letters, such as EUR";
    Err(Violation::new(pointer, "invalid_value", detail))
}
