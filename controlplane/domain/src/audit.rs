//! What an entry of the audit log keeps of a resource.
//!
//! An entry cannot be changed and stays for more than a year. So it keeps less than the API shows of a resource: nothing
//! that may hold a secret, and a bounded number of bytes.

use std::cmp::Reverse;

use serde_json::{Map, Value};

use crate::scope::Scope;
use crate::secret_url;

/// Longest state of a resource in an entry, in bytes of JSON.
pub const STATE_BYTES_MAX: usize = 16 * 1024;
/// Longest name of a resource, in bytes. It must fit into an index.
pub const RESOURCE_LEN_MAX: usize = 1_024;
/// Longest name of an operation.
pub const OPERATION_LEN_MAX: usize = 64;

/// Members in which responses show a secret once. No state should have them; if one does, they are removed.
const SECRET_MEMBERS: [&str; 8] = [
    "client_secret",
    "code",
    "link",
    "password",
    "password_hash",
    "secret",
    "signing_secret",
    "token",
];
/// The secret members of a JSON Web Key (RFC 7518, section 6). A customer may have sent a private key for a public one.
const SECRET_KEY_MEMBERS: [&str; 8] = ["d", "dp", "dq", "k", "oth", "p", "q", "qi"];
/// Room for the text that stands for what was omitted.
const MARK_BYTES_MAX: usize = 48;

/// A resource before and after a write, as the JSON that an entry keeps.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct States {
    /// `None` if the write created it.
    pub before: Option<String>,
    /// `None` if the write deleted it.
    pub after: Option<String>,
}

impl States {
    /// Makes them from what the API shows of the resource.
    pub fn new(before: Option<Value>, after: Option<Value>) -> Self {
        let (before, after) = (before.map(into_members), after.map(into_members));
        let after = after.map(|after| bounded(redacted(after, before.as_ref())));
        let before = before.map(|before| bounded(redacted(before, None)));
        Self { before, after }
    }
}

/// The name of a resource as entries keep it, and as a filter must have it. PostgreSQL stores no zero bytes.
pub fn stored_resource(resource: &str) -> String {
    let mut stored = resource.replace('\0', "\u{fffd}");
    stored.truncate(stored.floor_char_boundary(RESOURCE_LEN_MAX));
    stored
}

/// Whether an entry could have this operation.
pub fn is_operation_name(text: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_lowercase() || byte == b'_';
    (1..=OPERATION_LEN_MAX).contains(&text.len()) && text.bytes().all(is_allowed)
}

/// The scope that a reader needs beside `audit:read` to see the states of this resource. Developers read the audit log but
/// no amounts of money, and keys of an organization do not read its members.
pub fn scope_for_states(resource: &str) -> Option<Scope> {
    match resource.split('/').next() {
        Some("credit-limit" | "credits" | "invoices" | "spend-limit") => Some(Scope::BillingRead),
        Some("members" | "invitations") => Some(Scope::MembersRead),
        Some(_) | None => None,
    }
}

fn into_members(state: Value) -> Map<String, Value> {
    if let Value::Object(members) = state {
        members
    } else {
        Map::from_iter([("value".to_owned(), state)])
    }
}

/// Only the resource's own members are looked at: a label may be called `secret`.
fn redacted(
    mut state: Map<String, Value>,
    former: Option<&Map<String, Value>>,
) -> Map<String, Value> {
    state.retain(|name, _| !SECRET_MEMBERS.contains(&name.as_str()));
    for (name, value) in &mut state {
        if name == "keys" {
            remove_secret_key_members(value);
        } else if name == "url" || name.ends_with("_url") {
            let former = former.and_then(|former| former.get(name)?.as_str());
            if let Value::String(url) = value {
                *url = if former.is_some_and(|former| former != url) {
                    secret_url::redacted_as_changed(url)
                } else {
                    secret_url::redacted(url)
                };
            }
        }
    }
    state
}

/// Leaves only the public parts of a JSON Web Key Set.
pub fn remove_secret_key_members(key_set: &mut Value) {
    let keys = key_set.get_mut("keys").and_then(Value::as_array_mut);
    for key in keys.into_iter().flatten().filter_map(Value::as_object_mut) {
        key.retain(|name, _| !SECRET_KEY_MEMBERS.contains(&name.as_str()));
    }
}

/// The JSON of a state, of which the largest members are shortened until it fits.
fn bounded(state: Map<String, Value>) -> String {
    let mut names: Vec<String> = state.keys().cloned().collect();
    let mut state = Value::Object(state);
    let mut json = state.to_string();
    if json.len() <= STATE_BYTES_MAX {
        return json;
    }
    names.sort_by_cached_key(|name| Reverse(json_len(&state[name])));
    for name in names {
        shorten(&mut state[&name], json.len() - STATE_BYTES_MAX);
        json = state.to_string();
        if json.len() <= STATE_BYTES_MAX {
            return json;
        }
    }
    "{}".to_owned()
}

/// An array loses its last items, until `excess` bytes are free. Any other value is omitted whole.
fn shorten(value: &mut Value, excess: usize) {
    let Value::Array(items) = value else {
        *value = format!("[omitted: {} bytes]", json_len(value)).into();
        return;
    };
    let (count, mut freed) = (items.len(), 0);
    while freed < excess + MARK_BYTES_MAX
        && let Some(item) = items.pop()
    {
        freed += json_len(&item) + 1;
    }
    items.push(format!("[omitted: {} items]", count - items.len()).into());
}

fn json_len(value: &Value) -> usize {
    value.to_string().len()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn kept(state: Value) -> Value {
        let json = States::new(None, Some(state)).after.unwrap();
        assert!(json.len() <= STATE_BYTES_MAX);
        serde_json::from_str(&json).unwrap()
    }

    #[test]
    fn secrets_are_removed_and_labels_stay() {
        let key = json!({"kty": "EC", "x": "public", "d": "private"});
        let state = json!({"secret": "s", "link": "l", "labels": {"secret": "no", "url": "a/b"},
            "keys": {"keys": [key, {"kty": "oct", "k": "shared"}]}, "keys_url": null});
        let expected = json!({"labels": {"secret": "no", "url": "a/b"},
            "keys": {"keys": [{"kty": "EC", "x": "public"}, {"kty": "oct"}]}, "keys_url": null});
        assert_eq!(kept(state), expected);
    }

    #[test]
    fn a_url_keeps_only_its_origin() {
        for (url, expected) in [
            ("https://a.example", "https://a.example"),
            ("http://[::1]:80/", "http://[::1]:80/"),
            ("https://a.example/T0/s3", "https://a.example/[redacted]"),
            ("https://a.example?k=s3@b", "https://a.example/[redacted]"),
            ("https://a.example#s3", "https://a.example/[redacted]"),
            ("https://a.example\\s3", "https://a.example/[redacted]"),
            ("https://u:s@3@a.example", "https://a.example/[redacted]"),
            ("https:a.example/s3://s3", "[redacted]"),
        ] {
            assert_eq!(kept(json!({"url": url})), json!({"url": expected}));
        }
    }

    #[test]
    fn a_change_shows_also_if_it_is_redacted() {
        let state = |path: &str| Some(json!({"url": format!("https://a.example/{path}")}));
        let same = States::new(state("one"), state("one"));
        assert_eq!(same.before, same.after);
        let changed = States::new(state("one"), state("two"));
        assert_eq!(changed.before, same.before);
        let after = r#"{"url":"https://a.example/[redacted, changed]"}"#;
        assert_eq!(changed.after.unwrap(), after);
    }

    #[test]
    fn the_largest_members_give_way() {
        let text = "x".repeat(STATE_BYTES_MAX);
        let state = kept(json!({"id": 1, "text": text}));
        assert_eq!(state, json!({"id": 1, "text": "[omitted: 16386 bytes]"}));

        let names: Vec<_> = (0..2_000).map(|n| format!("sensor-{n:04}")).collect();
        let state = kept(json!({"id": 1, "names": names, "text": text}));
        let (mark, first) = state["names"].as_array().unwrap().split_last().unwrap();
        assert_eq!(*mark, format!("[omitted: {} items]", 2_000 - first.len()));
        assert_eq!(state["id"], 1);

        let state = kept(json!({"names": names}));
        assert_eq!(state["names"][1_000], "sensor-1000");
    }

    #[test]
    fn a_resource_fits_into_the_database() {
        assert_eq!(stored_resource("clients/a\0b"), "clients/a\u{fffd}b");
        let long = stored_resource(&"€".repeat(RESOURCE_LEN_MAX));
        assert_eq!(long, "€".repeat(RESOURCE_LEN_MAX / 3));
    }
}
