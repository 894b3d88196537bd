//! Plans and overrides. Effective is the override where there is one, else the plan's.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tessera_tenancy::{LIMITS, LimitCode, LimitRow, LimitValues};

use crate::text::{Violation, member};

/// The longest time after which an override may end: ten years.
pub const ENDS_AFTER_SECONDS_MAX: u64 = 10 * 365 * 24 * 60 * 60;

/// A plan that every installation starts with.
#[derive(Debug, Clone, Copy)]
pub struct SeedPlan {
    /// Its slug.
    pub slug: &'static str,
    /// What it takes of a limit's row.
    pub pick: fn(&LimitRow) -> Option<u64>,
}

/// The plans that every installation starts with.
pub const PLANS: [SeedPlan; 4] = [
    SeedPlan {
        slug: "free",
        pick: |row| row.defaults.free,
    },
    SeedPlan {
        slug: "pro",
        pick: |row| row.defaults.pro,
    },
    SeedPlan {
        slug: "enterprise",
        pick: |row| row.defaults.enterprise,
    },
    SeedPlan {
        slug: "dev",
        pick: |row| row.if_unset,
    },
];

impl SeedPlan {
    /// What it grants.
    pub fn limits(&self) -> LimitValues {
        LIMITS.iter().fold(LimitValues::UNSET, |values, row| {
            values.with(row.code, (self.pick)(row))
        })
    }

    /// A stored version with each of its limits raised to this plan's. None is lowered.
    pub fn raise(&self, stored: &LimitValues) -> LimitValues {
        let is_higher = |(code, own): &(LimitCode, Option<u64>)| {
            let stored = stored.get(*code);
            stored.is_some_and(|stored| own.is_none_or(|own| own > stored))
        };
        let higher = self.changes_from(stored).into_iter().filter(is_higher);
        higher.fold(stored.clone(), |values, (code, own)| values.with(code, own))
    }

    /// Its values for the limits in which a stored version differs.
    pub fn changes_from(&self, stored: &LimitValues) -> Vec<(LimitCode, Option<u64>)> {
        let own = self.limits();
        let differing = LIMITS
            .iter()
            .filter(|row| own.get(row.code) != stored.get(row.code));
        differing.map(|row| (row.code, (self.pick)(row))).collect()
    }
}

/// One override.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Override {
    /// The value; `None` is unlimited.
    pub limit: Option<u64>,
    /// Why, in the words of who did it.
    pub reason: Option<String>,
    /// What exceeds the value is only counted.
    pub observe: bool,
    /// When the plan's value holds again, in Unix seconds.
    pub ends_at: Option<u64>,
}

/// All overrides of a tenant, by name of the limit. One that this version does not know is kept.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Overrides(BTreeMap<String, Override>);

impl Overrides {
    /// The override of one limit, if there is one.
    pub fn get(&self, code: LimitCode) -> Option<&Override> {
        self.0.get(code.name())
    }

    /// Overrides a limit.
    pub fn set(&mut self, code: LimitCode, to: Override) {
        self.0.insert(code.name().to_owned(), to);
    }

    /// Back to the plan.
    pub fn remove(&mut self, code: LimitCode) {
        self.0.remove(code.name());
    }

    /// Each override, by name.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &Override)> {
        self.0.iter().map(|(name, value)| (name.as_str(), value))
    }

    /// When the first one ends.
    pub fn first_end(&self) -> Option<u64> {
        self.0.values().filter_map(|to| to.ends_at).min()
    }

    /// Removes those that have ended by this time.
    pub fn remove_ended(&mut self, now: u64) {
        self.0
            .retain(|_, to| to.ends_at.is_none_or(|end| end > now));
    }

    /// What nodes enforce.
    pub fn effective(&self, plan: &LimitValues) -> LimitValues {
        self.iter().fold(plan.clone(), |values, (name, to)| {
            let code = LimitCode::named(name);
            let values = code.into_iter().fold(values, LimitValues::overriding);
            match (to.observe, code.zip(to.limit)) {
                (true, Some((code, value))) => values.observing(code, value),
                (true, None) => values.with_named(name, None),
                (false, _) => values.with_named(name, to.limit),
            }
        })
    }
}

impl FromIterator<(String, Override)> for Overrides {
    fn from_iter<I: IntoIterator<Item = (String, Override)>>(overrides: I) -> Self {
        Self(overrides.into_iter().collect())
    }
}

/// The limit that a body names under `/quotas`.
pub fn check_name(name: &str) -> Result<LimitCode, Violation> {
    LimitCode::named(name).ok_or_else(|| {
        let known: Vec<_> = LIMITS.iter().map(|row| row.name).collect();
        let detail = format!("is not a quota; the quotas are: {}", known.join(", "));
        Violation::new(member("/quotas", name), "unknown_quota", detail)
    })
}

/// A value that may be set: 1 to the platform's maximum, or unlimited.
pub fn check_value(code: LimitCode, limit: Option<u64>) -> Result<(), Violation> {
    let pointer = || member(&member("/quotas", code.name()), "limit");
    let maximum = code.row().value_max;
    match limit {
        None => Ok(()),
        Some(0) => {
            let detail = "must be at least 1; send null for unlimited, or suspend the tenant to block all traffic";
            Err(Violation::new(pointer(), "below_minimum", detail))
        }
        Some(value) if value > maximum => {
            let detail = format!("must be at most {maximum}, is {value}");
            Err(Violation::new(pointer(), "above_platform_maximum", detail))
        }
        Some(_) => Ok(()),
    }
}

/// Only a limit whose usage nodes measure can be observed.
pub fn check_observe(code: LimitCode, observe: bool) -> Result<(), Violation> {
    if !observe || code.row().kind.is_measured() {
        return Ok(());
    }
    let pointer = member(&member("/quotas", code.name()), "observe");
    Err(Violation::new(
        pointer,
        "not_observable",
        "only totals and rates of a whole tenant can be observed",
    ))
}

/// A time after which an override may end.
pub fn check_end(code: LimitCode, seconds: Option<u64>) -> Result<(), Violation> {
    if seconds.is_none_or(|seconds| (1..=ENDS_AFTER_SECONDS_MAX).contains(&seconds)) {
        return Ok(());
    }
    let pointer = member(&member("/quotas", code.name()), "ends_after_seconds");
    let detail = format!("must be from 1 to {ENDS_AFTER_SECONDS_MAX}");
    Err(Violation::new(pointer, "invalid_value", detail))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn limited(limit: Option<u64>) -> Override {
        Override {
            limit,
            reason: None,
            observe: false,
            ends_at: None,
        }
    }

    #[test]
    fn an_override_wins_and_its_removal_gives_the_plan_back() {
        let plan = PLANS[0].limits();
        let mut overrides = Overrides::default();
        overrides.set(LimitCode::Connections, limited(Some(7)));
        assert_eq!(
            overrides.effective(&plan).get(LimitCode::Connections),
            Some(7)
        );
        overrides.set(LimitCode::Connections, limited(None));
        assert_eq!(overrides.effective(&plan).get(LimitCode::Connections), None);
        overrides.remove(LimitCode::Connections);
        assert_eq!(overrides.effective(&plan), plan);
    }

    #[test]
    fn an_override_that_a_newer_version_set_is_kept_and_told() {
        let plan = PLANS[0].limits();
        let mut overrides: Overrides = [("rooms".to_owned(), limited(Some(7)))]
            .into_iter()
            .collect();
        overrides.set(LimitCode::Connections, limited(Some(5)));
        let names: Vec<_> = overrides.iter().map(|(name, _)| name).collect();
        assert_eq!(names, ["connections", "rooms"]);
        let told = overrides.effective(&plan);
        assert_eq!(told.unknown().collect::<Vec<_>>(), ["rooms"]);
        assert!(told.is_overridden(LimitCode::Connections));
        assert!(!told.is_overridden(LimitCode::Sessions));
    }

    #[test]
    fn values_out_of_range_are_refused_by_name() {
        for row in &LIMITS {
            let code = |limit| check_value(row.code, limit).unwrap_err().code;
            assert_eq!(code(Some(0)), "below_minimum");
            assert_eq!(code(Some(row.value_max + 1)), "above_platform_maximum");
            assert_eq!(check_value(row.code, Some(row.value_max)), Ok(()));
            assert_eq!(check_value(row.code, None), Ok(()));
        }
        assert_eq!(
            check_name("conections").unwrap_err().pointer,
            "/quotas/conections"
        );
    }

    #[test]
    fn plans_grant_what_may_be_set() {
        for plan in &PLANS {
            for row in &LIMITS {
                assert_eq!(check_value(row.code, plan.limits().get(row.code)), Ok(()));
            }
        }
    }

    #[test]
    fn a_stored_version_is_raised_and_never_lowered() {
        use LimitCode::{Connections, QueueBytes, Sessions, WillBytesMax};
        let stored = LimitValues::UNSET
            .with(Connections, Some(101))
            .with(WillBytesMax, Some(1))
            .with(QueueBytes, Some(1));
        let raised = PLANS[0].raise(&stored);
        assert_eq!(
            [Connections, Sessions, WillBytesMax, QueueBytes].map(|code| raised.get(code)),
            [Some(101), None, Some(72 << 10), None]
        );
        assert_eq!(PLANS[0].raise(&raised), raised);
    }

    proptest! {
        #[test]
        fn an_override_touches_no_other_limit(at in 0..LIMITS.len(), limit: Option<u64>) {
            let plan = PLANS[1].limits();
            let limit = limit.map(|value| value.min(LIMITS[at].value_max));
            let mut overrides = Overrides::default();
            overrides.set(LIMITS[at].code, limited(limit));
            for row in &LIMITS {
                let expected = if row.code == LIMITS[at].code { limit } else { plan.get(row.code) };
                prop_assert_eq!(overrides.effective(&plan).get(row.code), expected);
            }
        }
    }
}
