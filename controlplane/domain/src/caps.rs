//! Caps: upper bounds that an organization puts on the limits of its own tenants. A cap never raises a limit.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tessera_tenancy::{LimitCode, LimitValues};

use crate::quota::{check_name, check_value};
use crate::text::{Violation, member};

/// Upper bounds by name of the limit. One that this version does not know is kept, and has no effect.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Caps(BTreeMap<String, u64>);

impl Caps {
    /// The caps that a body has at `pointer`.
    pub fn checked(pointer: &str, given: &BTreeMap<String, u64>) -> Result<Self, Vec<Violation>> {
        let given = given.iter().map(|(name, cap)| (name.clone(), Some(*cap)));
        Self::default().patched(pointer, given)
    }

    /// These caps with the changes that a body has at `pointer`. `None` removes a cap.
    pub fn patched(
        mut self,
        pointer: &str,
        changes: impl IntoIterator<Item = (String, Option<u64>)>,
    ) -> Result<Self, Vec<Violation>> {
        let mut violations = Vec::new();
        for (name, cap) in changes {
            violations.extend(check(pointer, &name, cap).err());
            match cap {
                Some(cap) => self.0.insert(name, cap),
                None => self.0.remove(&name),
            };
        }
        match violations.is_empty() {
            true => Ok(self),
            false => Err(violations),
        }
    }

    /// Whether there is none.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// As REST shows them.
    pub fn to_map(&self) -> BTreeMap<String, u64> {
        self.0.clone()
    }

    /// Lowers each limit that is above its cap. A cap is enforced also where the limit was only observed.
    pub fn applied_to(&self, limits: LimitValues) -> LimitValues {
        let known = self.0.iter();
        let known = known.filter_map(|(name, cap)| Some((LimitCode::named(name)?, *cap)));
        known.fold(limits, |limits, (code, cap)| {
            match cap < limits.at_most(code) {
                true => limits.with(code, Some(cap)).overriding(code),
                false => limits,
            }
        })
    }
}

/// A cap has the name and the range of a quota.
fn check(pointer: &str, name: &str, cap: Option<u64>) -> Result<(), Violation> {
    let checked = check_name(name).and_then(|code| check_value(code, cap));
    checked.map_err(|fault| {
        let detail = match cap {
            Some(0) if fault.code == "below_minimum" => {
                "must be at least 1; suspend the tenant to block all traffic".to_owned()
            }
            Some(_) | None => fault.detail,
        };
        Violation::new(member(pointer, name), fault.code, detail)
    })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use tessera_tenancy::LIMITS;

    use super::*;
    use crate::quota::PLANS;

    fn caps(code: LimitCode, cap: u64) -> Caps {
        Caps([(code.name().to_owned(), cap)].into())
    }

    #[test]
    fn every_fault_is_named_with_its_place() {
        let given = [
            ("conections", 1),
            ("connections", 0),
            ("sessions", u64::MAX),
        ];
        let given = given.map(|(name, cap)| (name.to_owned(), cap)).into();
        let faults = Caps::checked("/caps", &given).unwrap_err();
        let faults: Vec<_> = faults.iter().map(|of| (&of.pointer[..], of.code)).collect();
        let expected = [
            ("/caps/conections", "unknown_quota"),
            ("/caps/connections", "below_minimum"),
            ("/caps/sessions", "above_platform_maximum"),
        ];
        assert_eq!(faults, expected);
    }

    #[test]
    fn a_cap_is_enforced_where_the_limit_is_only_observed() {
        let code = LimitCode::Connections;
        let limits = caps(code, 9).applied_to(LimitValues::UNSET.observing(code, 5));
        assert_eq!((limits.get(code), limits.observed(code)), (Some(9), None));
    }

    proptest! {
        #[test]
        fn the_lowest_value_applies_and_no_other_limit_changes(
            (plan, at) in (0..PLANS.len(), 0..LIMITS.len()),
            both in prop::array::uniform2(prop_oneof![1..2_000_u64, 1..1_u64 << 42]),
        ) {
            let (granted, code) = (PLANS[plan].limits(), LIMITS[at].code);
            let capped = caps(code, both[0]).applied_to(caps(code, both[1]).applied_to(granted.clone()));
            prop_assert_eq!(capped.at_most(code), granted.at_most(code).min(both[0]).min(both[1]));
            for other in LIMITS.iter().filter(|row| row.code != code) {
                prop_assert_eq!(capped.get(other.code), granted.get(other.code));
            }
        }
    }
}
