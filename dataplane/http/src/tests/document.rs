//! Holds `openapi/tessera.messages.v1.json` against the code. The rig checks each response against it.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use tessera_mqtt::DecodeLimits;
use tessera_tenancy::message::{BATCH_MESSAGES_MAX, UserProperty};
use tessera_tenancy::{MessageErrorCode, NewMessage};

use crate::body::BATCH_BYTES_MAX;
use crate::exactly_once::REMEMBERED_SECONDS;
use crate::head::{IDEMPOTENCY_KEY_LEN_MAX, message_in_query};
use crate::json::{self, MessageBatch};
use crate::message;
use crate::publisher::REQUESTS_MAX;
use crate::request::{NewRequest, TIMEOUT_SECONDS_DEFAULT, TIMEOUT_SECONDS_MAX};
use crate::retained::MERGED_BYTES_MAX;
use crate::routes::ROUTES;

fn document() -> &'static Value {
    const TEXT: &str = include_str!("../../../../openapi/tessera.messages.v1.json");
    static DOCUMENT: LazyLock<Value> = LazyLock::new(|| serde_json::from_str(TEXT).unwrap());
    &DOCUMENT
}

/// Fails unless the document promises this response.
pub(super) fn assert_promised(path: &str, status: u16, media_type: &str, body: &Value) {
    let Some(route) = document()["paths"].get(path) else {
        return;
    };
    let operation = route.get("post").unwrap_or_else(|| &route["patch"]);
    let response = resolved(&operation["responses"][status.to_string()]);
    assert_fits(&response["content"][media_type]["schema"], body);
}

fn resolved(value: &'static Value) -> &'static Value {
    let reference = value["$ref"].as_str();
    reference.map_or(value, |to| document().pointer(&to[1..]).unwrap())
}

fn assert_fits(schema: &'static Value, value: &Value) {
    let schema = resolved(schema);
    match (schema["type"].as_str(), value) {
        (Some("object"), Value::Object(members)) => {
            let mut required = schema["required"].as_array().unwrap().iter();
            assert!(
                required.all(|name| members.contains_key(name.as_str().unwrap())),
                "{value}"
            );
            for (name, member) in members {
                assert_fits(&schema["properties"][name], member);
            }
        }
        (Some("array"), Value::Array(items)) => {
            for item in items {
                assert_fits(&schema["items"], item);
            }
        }
        (Some("string"), Value::String(_)) | (Some("integer"), Value::Number(_)) => {}
        _ => panic!("the document does not promise {value}: {schema}"),
    }
}

fn names(object: &Value) -> BTreeSet<&str> {
    object
        .as_object()
        .unwrap()
        .keys()
        .map(String::as_str)
        .collect()
}

/// The schema has the members of the type, and requires those that the type requires. Returns its example.
fn example_of<T: DeserializeOwned + std::fmt::Debug>(schema: &Value) -> T {
    let read = |value: &Value| json::read::<T>(value.to_string().as_bytes());
    let expected = read(&json!({"?": 1})).unwrap_err().detail;
    let members: BTreeSet<_> = expected.split('`').skip(3).step_by(2).collect();
    assert_eq!(names(&schema["properties"]), members);
    let example = &schema["examples"][0];
    for name in names(example) {
        let mut without = example.clone();
        without.as_object_mut().unwrap().remove(name);
        let is_required = schema["required"]
            .as_array()
            .unwrap()
            .contains(&json!(name));
        assert_eq!(read(&without).is_err(), is_required, "{name}");
    }
    read(example).unwrap()
}

#[test]
fn the_document_has_the_routes_and_their_bodies() {
    let document = document();
    assert_eq!(
        names(&document["paths"]),
        ROUTES.iter().map(|(path, _)| *path).collect()
    );
    let schemas = &document["components"]["schemas"];
    message::check(example_of::<NewMessage>(&schemas["NewMessage"]), false).unwrap();
    message::check_batch(
        example_of::<MessageBatch>(&schemas["MessageBatch"]).messages,
        false,
    )
    .unwrap();
    example_of::<NewRequest>(&schemas["NewRequest"])
        .check(false)
        .unwrap();
    example_of::<UserProperty>(&schemas["UserProperty"]);
    let parameters = document["paths"]["/v1/messages"]["post"]["parameters"]
        .as_array()
        .unwrap();
    let in_query: Vec<_> = parameters
        .iter()
        .filter(|parameter| parameter["in"] == "query")
        .collect();
    let pairs = in_query
        .iter()
        .map(|one| format!("{}={}", one["name"], one["example"]).replace('"', ""));
    let read = message_in_query(&pairs.collect::<Vec<_>>().join("&")).unwrap();
    assert_eq!(json!(read).as_object().unwrap().len(), in_query.len());
}

#[test]
fn the_document_has_the_bounds_and_codes() {
    let document = document();
    let at = |pointer: &str| document.pointer(&format!("/components/{pointer}")).unwrap();
    for (pointer, bound) in [
        (
            "schemas/MessageBatch/properties/messages/maxItems",
            json!(BATCH_MESSAGES_MAX),
        ),
        (
            "schemas/NewMessage/properties/user_properties/maxItems",
            json!(DecodeLimits::USER_PROPERTIES_MAX),
        ),
        (
            "schemas/NewRequest/properties/timeout_seconds/maximum",
            json!(TIMEOUT_SECONDS_MAX),
        ),
        (
            "schemas/NewRequest/properties/timeout_seconds/default",
            json!(TIMEOUT_SECONDS_DEFAULT),
        ),
        (
            "parameters/IdempotencyKey/schema/maxLength",
            json!(IDEMPOTENCY_KEY_LEN_MAX),
        ),
    ] {
        assert_eq!(at(pointer), &bound, "{pointer}");
    }
    let text = document.to_string();
    for words in [
        format!("{} MiB", BATCH_BYTES_MAX >> 20),
        format!("{} KiB", MERGED_BYTES_MAX >> 10),
        format!("{REMEMBERED_SECONDS} seconds"),
        format!("{REQUESTS_MAX} at once"),
    ] {
        assert!(text.contains(&words), "{words}");
    }
    // Only requests of the control plane have conditions.
    for code in MessageErrorCode::ALL
        .iter()
        .filter(|code| code.status() != 412)
    {
        let description = at(&format!("responses/Problem{}/description", code.status()));
        assert!(
            description
                .as_str()
                .unwrap()
                .contains(&format!("`{}`", code.as_str())),
            "{code:?}"
        );
    }
}
