//! What lowers the invoice of a whole payer, and each tenant's part of that.

use super::{Charges, Money};

/// What lowers a payer's invoice in one month.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct PayerTerms {
    /// The cap of its spend limit.
    pub cap: Option<Money>,
    /// The credit that earlier months have left.
    pub credit: Money,
}

impl PayerTerms {
    /// What a tenant owes after the payer's `earlier` tenants. Both are given under their own caps only.
    pub fn owed_after(self, earlier: Charges, tenant: Charges) -> Charges {
        let earlier = earlier.capped(self.cap).credited(self.credit);
        tenant
            .capped_after(earlier.under_cap(), self.cap)
            .credited(self.credit.minus(earlier.credit))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn money_below(most: u64) -> impl Strategy<Value = Money> {
        (0..most).prop_map(Money::from_millionths)
    }

    proptest! {
        #[test]
        fn tenants_add_up_to_their_payer(
            tenants in prop::collection::vec((money_below(30), money_below(99), money_below(20)), 0..9),
            cap in prop::option::of(money_below(400)),
            credit in money_below(600),
        ) {
            let terms = PayerTerms { cap, credit };
            let (mut whole, mut parts) = (Charges::default(), Charges::default());
            for (base, usage, charged_back) in tenants {
                let tenant = Charges { base, usage: usage.plus(charged_back), charged_back, ..Charges::default() };
                parts = parts.plus(terms.owed_after(whole, tenant));
                whole = whole.plus(tenant);
            }
            prop_assert_eq!(parts, whole.capped(cap).credited(credit));
        }
    }
}
