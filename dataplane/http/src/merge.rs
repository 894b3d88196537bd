//! JSON Merge Patch (RFC 7396). What a patch does not name keeps its text, so no number loses a digit.

use std::collections::BTreeMap;

use serde_json::value::{RawValue, to_raw_value};
use tessera_tenancy::{MessageError, MessageErrorCode};

/// Objects within each other that a patch may have. The text of each is read once more for each one around it.
const DEPTH_MAX: usize = 16;

type Members = BTreeMap<String, Box<RawValue>>;

/// The text of a JSON object with the changes of another.
pub(crate) fn merged(target: &[u8], patch: &str) -> Result<Vec<u8>, MessageError> {
    let patch = serde_json::from_str(patch)
        .map_err(|_| MessageError::invalid("", "must be a JSON object"))?;
    // The standard would replace it. But whoever merges does not expect to destroy anything.
    let target = serde_json::from_slice(target).map_err(|_| {
        let detail = "the topic's retained message is no JSON object, so nothing can be merged into it: replace it instead";
        MessageError::new(MessageErrorCode::ValidationFailed, detail)
    })?;
    Ok(merge(target, patch, DEPTH_MAX)?.get().into())
}

fn merge(
    mut target: Members,
    patch: Members,
    depth_max: usize,
) -> Result<Box<RawValue>, MessageError> {
    let too_deep = || {
        MessageError::invalid(
            "",
            format!("may have {DEPTH_MAX} objects within each other"),
        )
    };
    let depth_max = depth_max.checked_sub(1).ok_or_else(too_deep)?;
    for (name, value) in patch {
        let former = target.remove(&name);
        let value = match members_of(&value) {
            Some(patch) => {
                let former = former.as_deref().and_then(members_of);
                merge(former.unwrap_or_default(), patch, depth_max)?
            }
            None if value.get() == "null" => continue,
            None => value,
        };
        target.insert(name, value);
    }
    to_raw_value(&target).map_err(|error| MessageError::invalid("", error.to_string()))
}

/// `None`: it is no object.
fn members_of(value: &RawValue) -> Option<Members> {
    serde_json::from_str(value.get()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn text(target: &str, patch: &str) -> Result<String, String> {
        let merged = merged(target.as_bytes(), patch).map_err(|error| error.detail)?;
        Ok(String::from_utf8_lossy(&merged).into_owned())
    }

    #[test]
    fn objects_are_merged_null_removes_and_all_else_replaces() {
        for (target, patch, expected) in [
            (
                r#"{"mode":"eco"}"#,
                r#"{"fan":2}"#,
                r#"{"fan":2,"mode":"eco"}"#,
            ),
            (
                r#"{"mode":"eco","fan":2}"#,
                r#"{"fan": null }"#,
                r#"{"mode":"eco"}"#,
            ),
            (
                r#"{"hours":[6,7]}"#,
                r#"{"hours":[null]}"#,
                r#"{"hours":[null]}"#,
            ),
            (
                r#"{"day":{"from":6,"to":9}}"#,
                r#"{"day":{"to":null,"°C":21}}"#,
                r#"{"day":{"from":6,"°C":21}}"#,
            ),
            (
                r#"{"day":5}"#,
                r#"{"day":{"a":{"b":null}}}"#,
                r#"{"day":{"a":{}}}"#,
            ),
            (r#"{"kept":null}"#, "{}", r#"{"kept":null}"#),
            (
                r#"{"id":36893488147419103233}"#,
                r#"{"kwh":1.10}"#,
                r#"{"id":36893488147419103233,"kwh":1.10}"#,
            ),
        ] {
            assert_eq!(text(target, patch).unwrap(), expected);
        }
    }

    #[test]
    fn only_objects_are_merged_and_only_so_deep() {
        let nested = |depth| format!("{}1{}", r#"{"a":"#.repeat(depth), "}".repeat(depth));
        assert_eq!(text("{}", &nested(DEPTH_MAX)), Ok(nested(DEPTH_MAX)));
        for (target, patch, cause) in [
            ("{}", nested(DEPTH_MAX + 1), "16 objects"),
            ("{}", nested(10_000), "16 objects"),
            ("{}", "[]".to_owned(), "must be a JSON object"),
            ("21.5", "{}".to_owned(), "no JSON object"),
        ] {
            assert!(text(target, &patch).unwrap_err().contains(cause), "{cause}");
        }
    }
}
