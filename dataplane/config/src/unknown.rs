//! Warns of limits and settings that a newer control plane sends and this version does not know.

use std::collections::BTreeSet;

use tessera_tenancy::{Change, ChangeBody, TenantRecord};

/// Names that are warned of. Of further ones nothing is said.
const NAMES_MAX: usize = 64;
/// Characters of a name that are looked at.
const NAME_CHARS_MAX: usize = 64;

/// The names that were warned of since the process started.
#[derive(Debug, Default)]
pub(crate) struct UnknownNames(BTreeSet<String>);

impl UnknownNames {
    pub(crate) fn warn_of(&mut self, changes: &[Change]) {
        for change in changes {
            if let ChangeBody::Tenant(record) = &change.body {
                self.warn_of_record(record);
            }
        }
    }

    fn warn_of_record(&mut self, record: &TenantRecord) {
        for name in self.new_in(record) {
            tracing::warn!(
                name,
                "the control plane sets a limit or setting that this version of the node does not know, or a value \
                 of it. It has no effect until the node is upgraded"
            );
        }
    }

    /// What the node's provider of settings gave without effect.
    pub(crate) fn warn_of_provided(&mut self, names: &[String]) {
        for name in self.new_among(names.iter().map(String::as_str)) {
            tracing::warn!(
                name,
                "the provider of tenant settings gives a limit or setting that this version of the node does not know, \
                 or a value that it cannot have. It has no effect"
            );
        }
    }

    /// The names in a record that were not warned of yet.
    fn new_in(&mut self, record: &TenantRecord) -> Vec<String> {
        self.new_among(record.limits.unknown().chain(record.settings.unknown()))
    }

    fn new_among<'a>(&mut self, names: impl Iterator<Item = &'a str>) -> Vec<String> {
        let names = names.map(|name| name.chars().take(NAME_CHARS_MAX).collect());
        names
            .filter(|name: &String| self.0.len() < NAMES_MAX && self.0.insert(name.clone()))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record(limits: &str) -> TenantRecord {
        let text = format!(
            r#"{{"slug":"acme","status":"active","plan":"free","limits":{{{limits}}},"settings":{{"color":"red"}}}}"#
        );
        serde_json::from_str(&text).unwrap()
    }

    #[test]
    fn each_name_is_warned_of_once_and_only_so_many() {
        let mut names = UnknownNames::default();
        let first = record(r#""connections":5,"rooms":7"#);
        assert_eq!(names.new_in(&first), ["rooms", "color"]);
        assert!(names.new_in(&first).is_empty());
        let many: Vec<_> = (0..100)
            .map(|number| format!(r#""limit_{number}":1"#))
            .collect();
        assert_eq!(names.new_in(&record(&many.join(","))).len(), NAMES_MAX - 2);
    }
}
