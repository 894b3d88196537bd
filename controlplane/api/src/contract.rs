//! Checks requests against the API document, so that the document tells what is enforced.
//!
//! The document says which members there are, their types and their words. Texts, bounds and the names of
//! quotas and settings are checked by the domain's rules, from which the document has them.

mod rules;
mod schema;

use std::collections::BTreeMap;
use std::fmt;

use axum::extract::MatchedPath;
use axum::http::{Extensions, Method};
use serde_json::{Map, Value};
use tessera_domain::text::member;
use tessera_domain::{TextRule, Violation, text_rules};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use crate::quote::shortened;
use schema::{Schema, Typed};

/// Faults that one refusal names. A body may hold thousands.
const VIOLATIONS_MAX: usize = 20;

/// The API document, ready to check requests.
#[derive(Debug)]
pub(crate) struct Contract {
    document: Value,
    /// The document as the API serves it.
    pub(crate) json: String,
    schemas: BTreeMap<String, Schema>,
    texts: BTreeMap<&'static str, TextRule>,
}

/// Where a value stands in a body. It becomes a JSON pointer only if the value is wrong.
#[derive(Debug, Clone, Copy)]
enum Pointer<'a> {
    Root,
    Member(&'a Self, &'a str),
    Item(&'a Self, usize),
}

impl fmt::Display for Pointer<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Root => Ok(()),
            Self::Member(parent, name) => write!(f, "{parent}{}", member("", &shortened(name))),
            Self::Item(parent, index) => write!(f, "{parent}/{index}"),
        }
    }
}

impl Contract {
    pub(crate) fn new(document: Value) -> Self {
        let texts = text_rules().into_iter();
        Self {
            schemas: Schema::read_each(&document["components"]["schemas"]),
            json: document.to_string(),
            document,
            texts: texts.map(|rule| (rule.name, rule)).collect(),
        }
    }

    /// What the document says of the request's operation; `None` where it does not know it.
    pub(crate) fn operation(&self, extensions: &Extensions, method: &Method) -> Option<&Value> {
        let route = extensions.get::<MatchedPath>()?.as_str();
        let method = method.as_str().to_ascii_lowercase();
        self.document["paths"].get(route)?.get(method)
    }

    /// The methods of the request's path.
    pub(crate) fn methods(&self, extensions: &Extensions) -> Option<Vec<String>> {
        let route = extensions.get::<MatchedPath>()?.as_str();
        let methods = self.document["paths"].get(route)?.as_object()?;
        Some(
            methods
                .keys()
                .map(|name| name.to_ascii_uppercase())
                .collect(),
        )
    }

    /// All that is wrong with the body of an operation, up to a bound.
    pub(crate) fn check_body(&self, operation: Option<&Value>, body: &Value) -> Vec<Violation> {
        let schema = operation.and_then(|operation| {
            operation.pointer("/requestBody/content/application~1json/schema")
        });
        let mut found = Vec::new();
        if let Some(schema) = schema {
            self.check(&Schema::read(schema), body, Pointer::Root, &mut found);
        }
        found.truncate(VIOLATIONS_MAX);
        found
    }

    fn check(&self, schema: &Schema, value: &Value, at: Pointer<'_>, found: &mut Vec<Violation>) {
        match (schema, value) {
            _ if found.len() >= VIOLATIONS_MAX => {}
            (Schema::Named(name), _) => self.check_named(name, value, at, found),
            (Schema::Nullable(other), _) if !value.is_null() => self.check(other, value, at, found),
            (Schema::OneOf(words), _) if !words.contains(value) => {
                found.push(unknown_value(at, words, value));
            }
            (Schema::Typed(typed), _) if !typed.admits(value) => {
                found.push(wrong_type(at, typed, value));
            }
            (Schema::Typed(typed), Value::Object(members)) => {
                self.check_members(typed, members, at, found);
            }
            (Schema::Typed(typed), Value::Array(items)) => {
                for (index, item) in items.iter().enumerate() {
                    self.check(&typed.items, item, Pointer::Item(&at, index), found);
                }
            }
            (Schema::Any | Schema::Nullable(_) | Schema::OneOf(_) | Schema::Typed(_), _) => {}
        }
    }

    fn check_named(&self, name: &str, value: &Value, at: Pointer<'_>, found: &mut Vec<Violation>) {
        if let (Some(rule), Value::String(text)) = (self.texts.get(name), value) {
            // Only a text that fails pays for formatting its pointer.
            if (rule.check)("", text).is_err() {
                found.extend((rule.check)(&at.to_string(), text).err());
            }
            return;
        }
        if let Some(schema) = self.schemas.get(name) {
            self.check(schema, value, at, found);
        }
        for violation in rules::check(name, value, &at)
            .into_iter()
            .take(VIOLATIONS_MAX)
        {
            // One fault of a member is enough.
            if found.iter().all(|known| known.pointer != violation.pointer) {
                found.push(violation);
            }
        }
    }

    fn check_members(
        &self,
        schema: &Typed,
        members: &Map<String, Value>,
        at: Pointer<'_>,
        found: &mut Vec<Violation>,
    ) {
        for name in schema
            .required
            .iter()
            .filter(|name| !members.contains_key(*name))
        {
            let at = Pointer::Member(&at, name).to_string();
            found.push(Violation::new(at, "missing", "is required"));
        }
        for (name, value) in members {
            let at = Pointer::Member(&at, name);
            if let Some(names) = &schema.member_names {
                self.check_named(names, &Value::String(name.clone()), at, found);
            }
            match schema.members.get(name).or(schema.other_members.as_ref()) {
                Some(schema) => self.check(schema, value, at, found),
                None => found.push(unknown_field(at, schema)),
            }
            if found.len() >= VIOLATIONS_MAX {
                return;
            }
        }
    }
}

fn unknown_field(at: Pointer<'_>, schema: &Typed) -> Violation {
    let detail = match Vec::from_iter(schema.members.keys().map(String::as_str)).as_slice() {
        [] => "is not a known field; this object has no fields".to_owned(),
        known => format!("is not a known field; the fields are: {}", known.join(", ")),
    };
    Violation::new(at.to_string(), "unknown_field", detail)
}

fn unknown_value(at: Pointer<'_>, words: &[Value], value: &Value) -> Violation {
    let words: Vec<_> = words.iter().filter_map(Value::as_str).collect();
    let detail = format!("must be one of {}; is {}", words.join(", "), told(value));
    let code = if value.is_string() {
        "unknown_value"
    } else {
        "invalid_type"
    };
    Violation::new(at.to_string(), code, detail)
}

fn wrong_type(at: Pointer<'_>, schema: &Typed, value: &Value) -> Violation {
    let wanted: Vec<_> = schema.types.iter().map(|name| in_words(name)).collect();
    // A text in place of an object has all that the object should have had, such as keys or the values of headers.
    let may_be_secret = value.is_string() && schema.types.iter().any(|name| name == "object");
    let given = if may_be_secret {
        "a string".to_owned()
    } else {
        told(value)
    };
    let detail = format!("must be {}; is {given}", wanted.join(" or "));
    // A number below zero has the right type, but no member accepts it.
    let is_negative = value.as_i64().is_some_and(|number| number < 0);
    let code = if is_negative && schema.admits(&Value::from(0)) {
        "invalid_value"
    } else {
        "invalid_type"
    };
    Violation::new(at.to_string(), code, detail)
}

fn in_words(name: &str) -> &str {
    match name {
        "boolean" => "true or false",
        "integer" => "a whole number, not negative",
        "number" => "a number",
        "string" => "a string",
        "array" => "a list in [ ]",
        "object" => "an object in { }",
        other => other,
    }
}

/// A value as people read it, shortened if it is long.
fn told(value: &Value) -> String {
    match value {
        Value::Array(_) => "a list".to_owned(),
        Value::Object(_) => "an object".to_owned(),
        Value::String(text) => format!("the string {:?}", shortened(text)),
        Value::Null | Value::Bool(_) | Value::Number(_) => value.to_string(),
    }
}

/// What is wrong with the parameters of a query, in plain words.
pub(crate) fn query_fault(operation: &Value, given: &[(String, String)]) -> Option<String> {
    let known: Vec<&Value> = operation["parameters"]
        .as_array()
        .into_iter()
        .flatten()
        .filter(|parameter| parameter["in"] == "query")
        .collect();
    for (at, (name, text)) in given.iter().enumerate() {
        let told = shortened(name);
        let Some(parameter) = known.iter().find(|parameter| parameter["name"] == **name) else {
            let names: Vec<_> = known
                .iter()
                .filter_map(|one| one["name"].as_str())
                .collect();
            return Some(match names.as_slice() {
                [] => format!("`{told}` is not a parameter of this request: it has none"),
                names => format!(
                    "`{told}` is not a parameter of this request; its parameters are: {}",
                    names.join(", ")
                ),
            });
        };
        if given[..at].iter().any(|(earlier, _)| earlier == name) {
            return Some(format!("`{told}` is given more than once"));
        }
        if let Some(fault) = parameter_fault(&parameter["schema"], text) {
            return Some(format!("`{told}` {fault}; is {:?}", shortened(text)));
        }
    }
    None
}

fn parameter_fault(schema: &Value, text: &str) -> Option<String> {
    if let Some(words) = schema["enum"].as_array() {
        let words: Vec<_> = words.iter().filter_map(Value::as_str).collect();
        return (!words.contains(&text)).then(|| format!("must be {}", words.join(" or ")));
    }
    if schema["format"] == "date-time" {
        let fault =
            "must be a time such as 2027-01-01T00:00:00Z (RFC 3339), with %2B for a plus sign";
        return OffsetDateTime::parse(text, &Rfc3339)
            .is_err()
            .then(|| fault.to_owned());
    }
    let (Some(least), Some(most)) = (schema["minimum"].as_u64(), schema["maximum"].as_u64()) else {
        return None;
    };
    let fits = text
        .parse()
        .is_ok_and(|number| (least..=most).contains(&number));
    (!fits).then(|| format!("must be a whole number from {least} to {most}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    /// With the committed document. The test `document` holds it equal to the one that is made from the routes.
    fn contract() -> Contract {
        let document = include_str!("../../../openapi/tessera.v1.json");
        Contract::new(serde_json::from_str(document).unwrap())
    }

    fn faults(schema: &str, body: &Value) -> Vec<(String, &'static str, String)> {
        let contract = contract();
        let schema = Schema::Named(schema.to_owned());
        let mut found = Vec::new();
        contract.check(&schema, body, Pointer::Root, &mut found);
        let found = found.into_iter();
        found
            .map(|one| (one.pointer, one.code, one.detail))
            .collect()
    }

    fn places(schema: &str, body: &Value) -> Vec<(String, &'static str)> {
        let faults = faults(schema, body).into_iter();
        faults.map(|(pointer, code, _)| (pointer, code)).collect()
    }

    #[test]
    fn all_faults_of_a_body_are_told_at_once() {
        let body = json!({"slag": 1, "organization": 7, "labels": {"a/b": "x", "env": 3}});
        let expected = [
            ("/slug", "missing"),
            ("/plan", "missing"),
            ("/labels/a~1b", "invalid_label_key"),
            ("/labels/env", "invalid_type"),
            ("/organization", "invalid_type"),
            ("/slag", "unknown_field"),
        ];
        let expected = expected.map(|(at, code)| (at.to_owned(), code));
        assert_eq!(places("TenantCreate", &body), expected);
        assert_eq!(places("TenantCreate", &json!({})).len(), 2);
        let fine = json!({"slug": "a", "plan": "free", "organization": null, "labels": null});
        assert_eq!(places("TenantCreate", &fine), []);
    }

    #[test]
    fn what_is_nested_is_found() {
        let statement = json!({"effect": "permit", "actions": ["publish", 1], "topics": ["a+"]});
        let body = json!({"username": "x", "policy": {"statements": [statement, {}, 5]}});
        let expected = [
            ("/policy/statements/0/actions/1", "invalid_type"),
            ("/policy/statements/0/effect", "unknown_value"),
            ("/policy/statements/0/topics/0", "invalid_topic_filter"),
            ("/policy/statements/1/effect", "missing"),
            ("/policy/statements/1/actions", "missing"),
            ("/policy/statements/2", "invalid_type"),
        ];
        let expected = expected.map(|(at, code)| (at.to_owned(), code));
        assert_eq!(places("CredentialCreate", &body), expected);
    }

    #[test]
    fn numbers_are_told_as_they_came() {
        for (limit, told) in [
            (json!(-1), "-1"),
            (json!(1.5), "1.5"),
            (json!("1"), "the string \"1\""),
            (json!(true), "true"),
        ] {
            let body = json!({"quotas": {"connections": {"limit": limit}}});
            let found = faults("QuotasPatch", &body);
            let (pointer, _, detail) = &found[0];
            assert_eq!(pointer, "/quotas/connections/limit");
            assert!(detail.ends_with(&format!("is {told}")), "{detail}");
        }
    }

    #[test]
    fn a_refusal_is_bounded() {
        let body: Map<_, _> = (0..1_000).map(|at| (format!("x{at}"), json!(1))).collect();
        let contract = contract();
        let operation = &contract.document["paths"]["/v1/tenants"]["post"];
        let found = contract.check_body(Some(operation), &Value::Object(body));
        assert_eq!(found.len(), VIOLATIONS_MAX);
    }

    #[test]
    fn wrong_parameters_are_named() {
        let contract = contract();
        let list = &contract.document["paths"]["/v1/tenants"]["get"];
        for (name, text, detail) in [
            (
                "order",
                "slug",
                "`order` is not a parameter of this request; its parameters are:",
            ),
            (
                "limit",
                "501",
                "`limit` must be a whole number from 1 to 500; is \"501\"",
            ),
            (
                "limit",
                "",
                "`limit` must be a whole number from 1 to 500; is \"\"",
            ),
            (
                "status",
                "gone",
                "`status` must be active or suspended; is \"gone\"",
            ),
        ] {
            let fault = query_fault(list, &[(name.to_owned(), text.to_owned())]).unwrap();
            assert!(fault.starts_with(detail), "{fault}");
        }
        let twice = vec![("limit".to_owned(), "1".to_owned()); 2];
        assert!(
            query_fault(list, &twice)
                .unwrap()
                .contains("more than once")
        );
    }

    #[test]
    fn a_wrong_time_in_a_query_is_told_with_an_example() {
        let schema = serde_json::json!({"type": "string", "format": "date-time"});
        assert_eq!(parameter_fault(&schema, "2027-01-01T01:00:00+01:00"), None);
        let fault = parameter_fault(&schema, "yesterday").unwrap();
        assert!(fault.contains("2027-01-01T00:00:00Z"), "{fault}");
    }
}
