//! The settings of one tenant by name, as they are stored and as nodes receive them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::registry::{SETTINGS, SettingRow, TenantSettings};

/// The settings that were set, by name.
///
/// One that is missing is as its row in the registry says. A name or value that this version does not know is kept,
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
    /// The settings with which a tenant is created.
    pub fn for_new_tenant() -> Self {
        TenantSettings::from_words(|name| Some(SettingRow::named(name)?.for_new_tenant)).into()
    }

    /// Whether nothing was set.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Sets one setting to a value in words; `None` gives it the value of a new tenant.
    pub fn set(
        &mut self,
        setting: &'static SettingRow,
        word: Option<&str>,
    ) -> Result<(), UnknownValue> {
        let word = word.unwrap_or(setting.for_new_tenant);
        if !setting.values.contains(&word) {
            return Err(UnknownValue { setting });
        }
        // A value that holds anyway is not stored. So a node that does not know the setting does not receive it.
        if word == setting.if_unset {
            self.0.remove(setting.name);
        } else {
            self.0.insert(setting.name.to_owned(), word.into());
        }
        Ok(())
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

impl From<TenantSettings> for SettingValues {
    fn from(settings: TenantSettings) -> Self {
        let all = SETTINGS.iter().zip(settings.words());
        let set = all.filter(|(row, word)| row.if_unset != *word);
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
            assert!(row.values.contains(&row.if_unset));
            assert_eq!(SettingRow::named(row.name), Some(row));
            for word in row.values {
                let mut values = SettingValues::default();
                values.set(row, Some(word)).unwrap();
                assert_eq!(values.is_empty(), *word == row.if_unset);
                let settings = values.effective();
                assert_eq!(settings.words()[at], *word);
                assert_eq!(SettingValues::from(settings), values);
                assert_eq!(read(&serde_json::to_string(&values).unwrap()), values);
                let whole = serde_json::to_value(settings).unwrap();
                assert_eq!(whole[row.name], *word, "REST names every setting");
                assert_eq!(whole.as_object().unwrap().len(), SETTINGS.len());
                values.set(row, None).unwrap();
                assert_eq!(values.effective().words()[at], row.for_new_tenant);
            }
        }
    }

    #[test]
    fn a_new_tenant_has_the_new_defaults_and_a_stored_one_keeps_its_behaviour() {
        assert_eq!(
            SettingValues::for_new_tenant(),
            read(r#"{"over_rate":"wait","integration_qos0":"queue"}"#)
        );
        assert_eq!(read("{}").effective().integration_qos0.as_str(), "live");
        assert_eq!(read("{}").effective().over_rate.as_str(), "refuse");
    }

    #[test]
    fn a_value_that_a_setting_does_not_have_is_not_set() {
        let mut values = SettingValues::default();
        let row = SettingRow::named("queue_overflow").unwrap();
        assert_eq!(
            values.set(row, Some("random")).unwrap_err().to_string(),
            "not a value of queue_overflow; there are: drop_oldest, drop_newest, refuse_publisher"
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
            assert_eq!(settings.queue_overflow, QueueOverflow::DropOldest);
            assert_eq!(settings.words()[0], "sticky");
            assert_eq!(serde_json::to_string(&values).unwrap(), text);
        }
    }
}
