//! The settings of one tenant by name, as they are stored and as nodes receive them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::registry::{SETTINGS, SettingRow, TenantSettings};

/// The settings whose default is another than in the release before. Its nodes have the former one built in.
const NEW_DEFAULTS: [&str; 3] = ["over_rate", "event_log", "integration_qos0"];

/// The settings that were chosen, by name.
///
/// One that is missing follows its default. A name or value that this version does not know is kept,
/// and has no effect.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(transparent)]
pub struct SettingValues(BTreeMap<String, Value>);

/// A setting has no such value.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("not a value of {}; there are: {}", setting.name, setting.values.join(", "))]
pub struct UnknownValue {
    /// Which one.
    pub setting: &'static SettingRow,
}

impl SettingValues {
    /// Whether nothing was chosen.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Chooses a value in words. It stays when the default changes, also if it is the default now. `None` ends the choice.
    pub fn set(
        &mut self,
        setting: &'static SettingRow,
        word: Option<&str>,
    ) -> Result<(), UnknownValue> {
        match word {
            Some(word) if !setting.values.contains(&word) => return Err(UnknownValue { setting }),
            Some(word) => self.0.insert(setting.name.to_owned(), word.into()),
            None => self.0.remove(setting.name),
        };
        Ok(())
    }

    /// What nodes are told: the choices, and the defaults that a node of the release before does not know.
    ///
    /// Nodes keep what they were told. So a default that changes needs its name in `NEW_DEFAULTS`, and a migration that sets
    /// `defaults_revision` to -1 for the tenants that follow it.
    #[must_use]
    pub fn for_nodes(mut self) -> Self {
        for row in NEW_DEFAULTS.into_iter().filter_map(SettingRow::named) {
            let value = self.0.entry(row.name.to_owned());
            value.or_insert_with(|| row.default.into());
        }
        self
    }

    /// The value of every setting.
    pub fn effective(&self) -> TenantSettings {
        TenantSettings::from_words(|name| self.0.get(name)?.as_str())
    }

    /// The settings that this version does not know, or whose value it does not know.
    pub fn unknown(&self) -> impl Iterator<Item = &str> {
        let known = |name: &str, value: &Value| {
            let row = SettingRow::named(name);
            row.is_some_and(|row| {
                value
                    .as_str()
                    .is_some_and(|word| row.values.contains(&word))
            })
        };
        let all = self.0.iter();
        all.filter(move |(name, value)| !known(name, value))
            .map(|(name, _)| name.as_str())
    }
}

/// In the order of the registry, then what is unknown.
impl Serialize for SettingValues {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let known = SETTINGS
            .iter()
            .filter_map(|row| self.0.get_key_value(row.name));
        let unknown = self
            .0
            .iter()
            .filter(|(name, _)| SettingRow::named(name).is_none());
        serializer.collect_map(known.chain(unknown))
    }
}

/// Chooses the values that are not the default.
impl From<TenantSettings> for SettingValues {
    fn from(settings: TenantSettings) -> Self {
        let all = SETTINGS.iter().zip(settings.words());
        let set = all.filter(|(row, word)| row.default != *word);
        Self(
            set.map(|(row, word)| (row.name.to_owned(), word.into()))
                .collect(),
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::registry::choices::QueueOverflow;

    fn read(text: &str) -> SettingValues {
        serde_json::from_str(text).unwrap()
    }

    #[test]
    fn every_value_is_set_by_its_word_and_reads_back() {
        for (at, row) in SETTINGS.iter().enumerate() {
            assert!(row.values.contains(&row.default));
            assert_eq!(SettingRow::named(row.name), Some(row));
            for word in row.values {
                let mut values = SettingValues::default();
                values.set(row, Some(word)).unwrap();
                assert!(!values.is_empty(), "the default can be chosen too");
                let settings = values.effective();
                assert_eq!(settings.words()[at], *word);
                assert_eq!(SettingValues::from(settings).effective(), settings);
                assert_eq!(read(&serde_json::to_string(&values).unwrap()), values);
                let whole = serde_json::to_value(settings).unwrap();
                assert_eq!(whole[row.name], *word, "REST names every setting");
                assert_eq!(whole.as_object().unwrap().len(), SETTINGS.len());
                values.set(row, None).unwrap();
                assert!(values.is_empty());
                assert_eq!(values.effective().words()[at], row.default);
            }
        }
    }

    #[test]
    fn nodes_are_told_the_choices_and_the_defaults_that_have_changed() {
        assert_eq!(
            read("{}").for_nodes(),
            read(r#"{"over_rate":"wait","event_log":"on","integration_qos0":"queue"}"#)
        );
        assert_eq!(
            read(r#"{"over_rate":"refuse","event_log":"off"}"#).for_nodes(),
            read(r#"{"over_rate":"refuse","event_log":"off","integration_qos0":"queue"}"#)
        );
    }

    #[test]
    fn a_value_that_a_setting_does_not_have_is_not_set() {
        let mut values = SettingValues::default();
        let row = SettingRow::named("queue_overflow").unwrap();
        assert_eq!(
            values.set(row, Some("random")).unwrap_err().to_string(),
            "not a value of queue_overflow; there are: wait, drop_oldest, drop_newest, refuse_publisher"
        );
        assert!(values.is_empty());
        assert_eq!(SettingRow::named("queue_overflows"), None);
    }

    #[test]
    fn what_is_unknown_is_kept_and_changes_nothing_else() {
        for unknown in [r#""spill""#, "null", "5", r#"{"to":"disk"}"#] {
            let text = format!(
                r#"{{"shared_subscription_strategy":"sticky","queue_overflow":{unknown},"retain_for_ever":false}}"#
            );
            let values = read(&text);
            let names: Vec<_> = values.unknown().collect();
            assert_eq!(names, ["queue_overflow", "retain_for_ever"]);
            let settings = values.effective();
            assert_eq!(settings.queue_overflow, QueueOverflow::Wait);
            assert_eq!(settings.words()[0], "sticky");
            assert_eq!(serde_json::to_string(&values).unwrap(), text);
        }
    }
}
