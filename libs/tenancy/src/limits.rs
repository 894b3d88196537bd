//! The limits of one plan or tenant by name, as they are stored and as nodes receive them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::de::Error as _;
use serde::ser::SerializeMap as _;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::registry::{LIMIT_COUNT, LIMITS, LimitCode, PlanDefaults};

/// The member that holds the observed values. A version that does not know it keeps it, and enforces nothing of it.
const OBSERVED: &str = "observed";
/// The member that lists the limits whose values are not the plan's. A version that does not know it keeps it.
const OVERRIDDEN: &str = "overridden";

/// The value of every limit.
///
/// In JSON a map from name to number, or null for unlimited. A limit that is missing there was never set: its row in
/// the registry says what holds then. A name that this version does not know is kept, and has no effect.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LimitValues {
    known: Known,
    observed: BTreeMap<LimitCode, u64>,
    overridden: BTreeSet<LimitCode>,
    unknown: BTreeMap<String, Value>,
}

/// In the order of the registry. Clones share it: a node has each tenant's values in more than one place.
#[derive(Debug, Clone, Eq)]
enum Known {
    Constant(&'static [Stored; LIMIT_COUNT]),
    Shared(Arc<[Stored; LIMIT_COUNT]>),
}

impl Known {
    fn all(&self) -> &[Stored; LIMIT_COUNT] {
        match self {
            Self::Constant(all) => all,
            Self::Shared(all) => all,
        }
    }

    fn with(self, code: LimitCode, value: Stored) -> Self {
        let mut all = match self {
            Self::Constant(all) => Arc::new(*all),
            Self::Shared(all) => all,
        };
        Arc::make_mut(&mut all)[code.index()] = value;
        Self::Shared(all)
    }
}

impl PartialEq for Known {
    fn eq(&self, other: &Self) -> bool {
        self.all() == other.all()
    }
}

/// What is stored of one limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Stored {
    Unset,
    Unlimited,
    AtMost(u64),
}

impl LimitValues {
    /// No limit was ever set.
    pub const UNSET: Self = Self::all(&[Stored::Unset; LIMIT_COUNT]);
    /// Every limit at 0: nothing passes.
    pub const CLOSED: Self = Self::all(&[Stored::AtMost(0); LIMIT_COUNT]);

    const fn all(values: &'static [Stored; LIMIT_COUNT]) -> Self {
        Self {
            known: Known::Constant(values),
            observed: BTreeMap::new(),
            overridden: BTreeSet::new(),
            unknown: BTreeMap::new(),
        }
    }

    /// What `pick` takes of each row's defaults.
    pub fn from_defaults(pick: impl Fn(&PlanDefaults) -> Option<u64>) -> Self {
        LIMITS.iter().fold(Self::UNSET, |values, row| {
            values.with(row.code, pick(&row.defaults))
        })
    }

    /// The value that holds; `None` is unlimited. A number above the largest that this version takes counts as that.
    pub fn get(&self, code: LimitCode) -> Option<u64> {
        match self.known.all()[code.index()] {
            Stored::Unset => code.row().if_unset,
            Stored::Unlimited => None,
            Stored::AtMost(value) => Some(value.min(code.row().value_max)),
        }
    }

    /// The same where there is always a bound: unlimited is the largest value.
    pub fn at_most(&self, code: LimitCode) -> u64 {
        self.get(code).unwrap_or_else(|| code.row().value_max)
    }

    /// The value that is only observed: what exceeds it is counted, and passes.
    pub fn observed(&self, code: LimitCode) -> Option<u64> {
        self.observed.get(&code).copied()
    }

    /// The same values with one of them observed instead of enforced.
    #[must_use]
    pub fn observing(self, code: LimitCode, value: u64) -> Self {
        let mut values = self.with(code, None);
        values.observed.insert(code, value);
        values
    }

    /// The same values with one of them changed.
    #[must_use]
    pub fn with(mut self, code: LimitCode, value: Option<u64>) -> Self {
        self.observed.remove(&code);
        let stored = value.map_or(Stored::Unlimited, Stored::AtMost);
        self.known = self.known.with(code, stored);
        self
    }

    /// The same, by a name that this version need not know.
    #[must_use]
    pub fn with_named(mut self, name: &str, value: Option<u64>) -> Self {
        match LimitCode::named(name) {
            Some(code) => self.with(code, value),
            None => {
                self.unknown.insert(name.to_owned(), value.into());
                self
            }
        }
    }

    /// The same values, of which this one was set for the tenant and is not its plan's.
    #[must_use]
    pub fn overriding(mut self, code: LimitCode) -> Self {
        self.overridden.insert(code);
        self
    }

    /// Whether a value was set for the tenant and is not its plan's.
    pub fn is_overridden(&self, code: LimitCode) -> bool {
        self.overridden.contains(&code)
    }

    /// The names that this version does not know.
    pub fn unknown(&self) -> impl Iterator<Item = &str> {
        self.unknown.keys().map(String::as_str)
    }
}

impl Serialize for LimitValues {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        for row in &LIMITS {
            match self.known.all()[row.code.index()] {
                Stored::Unset => {}
                Stored::Unlimited => map.serialize_entry(row.name, &None::<u64>)?,
                Stored::AtMost(value) => map.serialize_entry(row.name, &value)?,
            }
        }
        if !self.observed.is_empty() {
            let named = self
                .observed
                .iter()
                .map(|(code, value)| (code.name(), value));
            map.serialize_entry(OBSERVED, &named.collect::<BTreeMap<_, _>>())?;
        }
        if !self.overridden.is_empty() {
            let names: Vec<_> = self.overridden.iter().map(|code| code.name()).collect();
            map.serialize_entry(OVERRIDDEN, &names)?;
        }
        for (name, value) in &self.unknown {
            map.serialize_entry(name, value)?;
        }
        map.end()
    }
}

impl<'de> Deserialize<'de> for LimitValues {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let mut values = Self::UNSET;
        let mut members = BTreeMap::<String, Value>::deserialize(deserializer)?;
        let observed = members.remove(OBSERVED).unwrap_or_default();
        let overridden = members.remove(OVERRIDDEN).unwrap_or_default();
        let overridden = overridden.as_array().into_iter().flatten();
        values.overridden = overridden
            .filter_map(|name| LimitCode::named(name.as_str()?))
            .collect();
        for (name, value) in members {
            let Some(code) = LimitCode::named(&name) else {
                values.unknown.insert(name, value);
                continue;
            };
            let limit = Option::<u64>::deserialize(value);
            let limit = limit.map_err(|error| D::Error::custom(format_args!("{name}: {error}")))?;
            values = values.with(code, limit);
        }
        let observed = observed.as_object().into_iter().flatten();
        values.observed = observed
            .filter_map(|(name, value)| LimitCode::named(name).zip(value.as_u64()))
            .collect();
        Ok(values)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> LimitValues {
        serde_json::from_str(text).unwrap()
    }

    #[test]
    fn a_limit_that_was_never_set_is_as_its_row_says_and_never_zero() {
        let values = read("{}");
        for row in &LIMITS {
            assert_eq!(values.get(row.code), row.if_unset);
            assert_ne!(row.if_unset, Some(0), "{}", row.name);
        }
        assert_eq!(serde_json::to_string(&values).unwrap(), "{}");
    }

    #[test]
    fn an_unknown_name_is_kept_and_changes_nothing() {
        let text = r#"{"connections":5,"rooms":7,"later":{"soft":1}}"#;
        let values = read(text);
        assert_eq!(values.get(LimitCode::Connections), Some(5));
        assert_eq!(values.unknown().collect::<Vec<_>>(), ["later", "rooms"]);
        let written = serde_json::to_value(&values).unwrap();
        assert_eq!(written, serde_json::from_str::<Value>(text).unwrap());
        assert_eq!(read(r#"{"connections":5}"#).with_named("rooms", None), {
            read(r#"{"connections":5,"rooms":null}"#)
        });
    }

    #[test]
    fn a_value_that_is_too_large_counts_as_the_largest_and_is_kept() {
        let text = format!(r#"{{"connections":{}}}"#, u64::MAX);
        let values = read(&text);
        let max = LimitCode::Connections.row().value_max;
        assert_eq!(values.get(LimitCode::Connections), Some(max));
        assert_eq!(serde_json::to_string(&values).unwrap(), text);
    }

    #[test]
    fn what_is_no_number_is_refused_by_name() {
        for bad in ["-1", "1.5", r#""5""#, "[]"] {
            let text = format!(r#"{{"connections":{bad}}}"#);
            let refused = serde_json::from_str::<LimitValues>(&text).unwrap_err();
            assert!(refused.to_string().starts_with("connections: "), "{bad}");
        }
    }

    #[test]
    fn values_read_back() {
        let values = LimitValues::UNSET
            .with(LimitCode::PublishesPerSecond, Some(100))
            .with(LimitCode::Connections, None);
        let text = serde_json::to_string(&values).unwrap();
        assert_eq!(text, r#"{"connections":null,"publishes_per_second":100}"#);
        assert_eq!(read(&text), values);
    }

    #[test]
    fn an_observed_value_is_unlimited_for_a_version_that_cannot_observe() {
        let values = LimitValues::UNSET.observing(LimitCode::Connections, 5);
        let text = serde_json::to_string(&values).unwrap();
        assert_eq!(text, r#"{"connections":null,"observed":{"connections":5}}"#);
        assert_eq!(read(&text), values);
        let enforced = values.with(LimitCode::Connections, Some(5));
        assert_eq!(enforced.observed(LimitCode::Connections), None);
    }

    #[test]
    fn overrides_are_named() {
        let values = read(r#"{"connections":5,"sessions":9}"#).overriding(LimitCode::Connections);
        let text = serde_json::to_string(&values).unwrap();
        assert_eq!(
            text,
            r#"{"connections":5,"sessions":9,"overridden":["connections"]}"#
        );
        assert_eq!(read(&text), values);
        assert!(values.is_overridden(LimitCode::Connections));
        assert!(!values.is_overridden(LimitCode::Sessions));
    }

    #[test]
    fn names_are_found() {
        for row in &LIMITS {
            assert_eq!(LimitCode::named(row.name), Some(row.code));
        }
        assert_eq!(LimitCode::named("conections"), None);
    }
}
