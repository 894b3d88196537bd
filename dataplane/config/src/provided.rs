//! Limits and settings that the node's own provider gives tenants. They hold instead of the pushed ones.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use tessera_tenancy::encoding::to_utf8;
use tessera_tenancy::registry::SettingRow;
use tessera_tenancy::{LimitCode, TenantRecord};

/// Names without effect that are told. Of further ones nothing is said.
const IGNORED_MAX: usize = 16;

/// What a provider gives one tenant.
///
/// Only what the registry knows is in it, so it is small, whatever the provider said.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ProvidedValues {
    limits: BTreeMap<LimitCode, Option<u64>>,
    settings: BTreeMap<&'static str, &'static str>,
    /// Names that have no effect, for a warning.
    ignored: Vec<String>,
}

/// The text is not `{"limits": {…}, "settings": {…}}`.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(r#"expected {{"limits": {{…}}, "settings": {{…}}}}: {0}"#)]
pub struct NotValues(String);

/// The form in which providers answer, and of the stored rows. Both parts may be missing.
#[derive(Serialize, Deserialize)]
struct Document {
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    limits: BTreeMap<String, Value>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    settings: BTreeMap<String, Value>,
}

impl ProvidedValues {
    /// Reads a document such as `{"limits": {"connections": 500}, "settings": {"queue_overflow": "drop_newest"}}`.
    /// A limit may be null: unlimited. A name that this version does not know has no effect, nor has a value that the
    /// limit or setting cannot have: then the pushed one holds.
    ///
    /// # Errors
    /// It has another form.
    pub fn read(json: &[u8]) -> Result<Self, NotValues> {
        let object: Map<String, Value> =
            serde_json::from_slice(&to_utf8(json)).map_err(not_values)?;
        Self::from_json(object.into())
    }

    /// The same, of a document that is a part of another one.
    ///
    /// # Errors
    /// It has another form.
    pub fn from_json(json: Value) -> Result<Self, NotValues> {
        let Value::Object(_) = json else {
            return Err(NotValues("it is no object".into()));
        };
        let document: Document = serde_json::from_value(json).map_err(not_values)?;
        let mut values = Self::default();
        for (name, value) in document.limits {
            match (LimitCode::named(&name), limit(&value)) {
                (Some(code), Some(limit)) => {
                    values.limits.insert(code, limit);
                }
                (None, _) | (_, None) => values.ignore(&name),
            }
        }
        for (name, value) in document.settings {
            let row = SettingRow::named(&name);
            let word = row.and_then(|row| {
                let same = |word: &&&str| value.as_str() == Some(**word);
                Some((row.name, *row.values.iter().find(same)?))
            });
            match word {
                Some((name, word)) => {
                    values.settings.insert(name, word);
                }
                None => values.ignore(&name),
            }
        }
        Ok(values)
    }

    /// Whether all pushed values hold.
    pub fn is_empty(&self) -> bool {
        self.limits.is_empty() && self.settings.is_empty()
    }

    /// The record with these values instead of its own.
    pub(crate) fn instead_of(&self, pushed: &TenantRecord) -> TenantRecord {
        let mut record = pushed.clone();
        for (code, value) in &self.limits {
            record.limits = record.limits.with(*code, *value).overriding(*code);
        }
        for (name, word) in &self.settings {
            // The registry had both when they were read.
            if let Some(row) = SettingRow::named(name) {
                drop(record.settings.set(row, Some(word)));
            }
        }
        record
    }

    /// The names that had no effect when it was read. Afterwards it equals what is stored.
    pub(crate) fn take_ignored(&mut self) -> Vec<String> {
        std::mem::take(&mut self.ignored)
    }

    fn ignore(&mut self, name: &str) {
        if self.ignored.len() < IGNORED_MAX {
            self.ignored.push(name.to_owned());
        }
    }

    /// `None`: there is nothing to store.
    pub(crate) fn row(&self) -> Option<Vec<u8>> {
        let limits = self.limits.iter();
        let settings = self.settings.iter();
        let document = Document {
            limits: limits
                .map(|(code, value)| (code.name().into(), (*value).into()))
                .collect(),
            settings: settings
                .map(|(name, word)| ((*name).into(), (*word).into()))
                .collect(),
        };
        // Serialising this cannot fail: the keys of its maps are text.
        (!self.is_empty()).then(|| serde_json::to_vec(&document).unwrap_or_default())
    }
}

#[expect(clippy::needless_pass_by_value, reason = "called by map_err")]
fn not_values(error: serde_json::Error) -> NotValues {
    NotValues(error.to_string())
}

/// The value of a limit; `Some(None)` is unlimited. `None`: no limit can have it.
fn limit(value: &Value) -> Option<Option<u64>> {
    if value.is_null() {
        return Some(None);
    }
    value.as_u64().map(Some)
}
