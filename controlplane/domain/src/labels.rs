//! Labels of tenants and credentials: their bounds, how a patch changes them, and how a list is filtered by one.

use std::collections::BTreeMap;

use tessera_tenancy::Variable;

use crate::text::{Violation, check_label_count, check_label_key, check_label_value, member};

/// Bytes of the names and values of all labels of a credential. It is lower than for a tenant, because lists, imports
/// and backups carry hundreds of credentials at once.
pub const CREDENTIAL_LABELS_BYTES_MAX: usize = 2_048;

/// Where labels stand in a body.
const POINTER: &str = "/labels";

/// Values by name.
pub type Labels = BTreeMap<String, String>;

/// Labels to set, by name. `None` removes one.
pub type LabelsPatch = BTreeMap<String, Option<String>>;

/// All that is wrong with the labels of a tenant.
pub fn violations(labels: &Labels) -> Vec<Violation> {
    let mut violations = Vec::from_iter(check_label_count(POINTER, labels.len()).err());
    for (name, value) in labels {
        let pointer = member(POINTER, name);
        violations.extend(check_label_key(&pointer, name).err());
        violations.extend(check_label_value(&pointer, value).err());
    }
    violations
}

/// All that is wrong with the labels of a credential.
pub fn violations_of_credential(labels: &Labels) -> Vec<Violation> {
    let mut violations = violations(labels);
    let bytes = labels.iter().map(|(name, value)| name.len() + value.len());
    let bytes: usize = bytes.sum();
    if bytes > CREDENTIAL_LABELS_BYTES_MAX {
        let detail = format!(
            "must have at most {CREDENTIAL_LABELS_BYTES_MAX} bytes of names and values, has {bytes}"
        );
        violations.push(Violation::new(POINTER, "too_long", detail));
    }
    violations
}

/// The labels that nodes get: those that a variable of a policy can stand for.
pub fn for_nodes(labels: &Labels) -> Labels {
    let mut usable = labels.clone();
    usable.retain(|_, value| Variable::is_value(value));
    usable
}

/// The labels after a merge patch (RFC 7396).
pub fn merged(mut labels: Labels, patch: LabelsPatch) -> Labels {
    for (name, value) in patch {
        match value {
            Some(value) => labels.insert(name, value),
            None => labels.remove(&name),
        };
    }
    labels
}

/// Selects what has a label.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LabelFilter {
    /// The name of the label.
    pub name: String,
    /// Its value. `None`: any.
    pub value: Option<String>,
}

impl LabelFilter {
    /// Reads `NAME` or `NAME=VALUE`.
    pub fn parse(text: &str) -> Result<Self, Violation> {
        let (name, value) = match text.split_once('=') {
            Some((name, value)) => (name, Some(value)),
            None => (text, None),
        };
        check_label_key("", name)?;
        check_label_value("", value.unwrap_or_default())?;
        Ok(Self {
            name: name.to_owned(),
            value: value.map(str::to_owned),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_labels_of_a_credential_are_bounded_together() {
        let label = |number| (format!("l{number}"), "x".repeat(254));
        let mut labels: Labels = (0..8).map(label).collect();
        assert_eq!(violations_of_credential(&labels), []);
        labels.insert("a".to_owned(), String::new());
        assert_eq!(violations(&labels), []);
        assert_eq!(violations_of_credential(&labels)[0].code, "too_long");
    }

    #[test]
    fn a_filter_tells_any_value_from_the_empty_one() {
        let value = |text| LabelFilter::parse(text).map(|filter| filter.value);
        assert_eq!(value("site"), Ok(None));
        assert_eq!(value("site="), Ok(Some(String::new())));
        assert_eq!(value("site=a=b"), Ok(Some("a=b".to_owned())));
        for wrong in ["", "=a", "Site", "site=\0"] {
            assert!(value(wrong).is_err(), "{wrong:?}");
        }
    }
}
