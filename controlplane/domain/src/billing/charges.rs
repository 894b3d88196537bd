//! The sums of an invoice.

use super::{Item, Line, Money};

/// The sums of an invoice.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Charges {
    /// The base prices.
    pub base: Money,
    /// All other lines.
    pub usage: Money,
    /// The part of `usage` that is not charged, because it lies above a cap.
    pub waived: Money,
    /// The part of `usage` that a change of plan has charged back, for included units that were used in advance. No cap waives
    /// it: no stop could have prevented that usage, so it would be free without a bound.
    pub charged_back: Money,
    /// What credits pay.
    pub credit: Money,
}

impl Charges {
    /// The sums of these lines.
    pub fn of(lines: &[Line]) -> Self {
        let mut charges = Self::default();
        for line in lines {
            if line.item == Item::Base {
                charges.base = charges.base.plus(line.charge);
            } else {
                charges.usage = charges.usage.plus(line.charge);
            }
        }
        charges
    }

    /// The sums of both.
    #[must_use]
    pub fn plus(self, other: Self) -> Self {
        Self {
            base: self.base.plus(other.base),
            usage: self.usage.plus(other.usage),
            waived: self.waived.plus(other.waived),
            charged_back: self.charged_back.plus(other.charged_back),
            credit: self.credit.plus(other.credit),
        }
    }

    /// The same, with all charges for usage above `cap` waived.
    #[must_use]
    pub fn capped(self, cap: Option<Money>) -> Self {
        let above = cap.map_or(Money::ZERO, |cap| self.under_cap().minus(cap));
        Self {
            waived: self.waived.plus(above),
            ..self
        }
    }

    /// The same under a cap of which others have `spent` a part already.
    #[must_use]
    pub fn capped_after(self, spent: Money, cap: Option<Money>) -> Self {
        self.capped(cap.map(|cap| cap.minus(spent)))
    }

    /// What is charged for usage. Spend limits count this.
    pub const fn spent(self) -> Money {
        self.usage.minus(self.waived)
    }

    /// The part of [`spent`](Self::spent) that a cap bounds.
    pub const fn under_cap(self) -> Money {
        self.spent().minus(self.charged_back)
    }

    /// The same, paid from `available` credit as far as that goes. Caps must be applied before.
    #[must_use]
    pub fn credited(self, available: Money) -> Self {
        Self {
            credit: available.min(self.before_credit()),
            ..self
        }
    }

    /// The sum of all lines. A credit limit counts this, because the customer decides what is waived.
    pub fn subtotal(self) -> Money {
        self.base.plus(self.usage)
    }

    /// What would be paid without credits.
    pub fn before_credit(self) -> Money {
        self.base.plus(self.spent())
    }

    /// What is to be paid.
    pub fn total(self) -> Money {
        self.before_credit().minus(self.credit)
    }
}
