//! What `tessera api` and the generator of the SDKs must know of an operation, and OpenAPI has no word for.
//!
//! - `x-list-of`: the operation returns pages of items with this schema.
//! - `x-stream-of`: the operation returns server-sent events whose data has this schema. `x-resumable` then says whether
//!   it takes `Last-Event-ID`.
//! - `x-repeatable`: whether a client may send the request again after its response was lost. A request with `If-Match` or
//!   `If-None-Match` never is. A route may set this mark itself.

use serde_json::Value;

/// Marks all operations. The schemas must be complete.
pub(super) fn add(document: &mut Value) {
    let schemas = document["components"]["schemas"].clone();
    let paths = document["paths"].as_object_mut().into_iter().flatten();
    let operations = paths.filter_map(|(_, methods)| methods.as_object_mut());
    for (method, operation) in operations.flatten() {
        let member = |name| {
            let body = &operation["responses"]["200"]["content"]["application/json"];
            member_of(&body["schema"], name, &schemas)
        };
        let items = member("next_cursor")
            .and_then(|_| member("data"))
            .and_then(|data| name_of(&data["items"]))
            .map(Value::from);
        let is_repeatable = match method.as_str() {
            // A second DELETE would report that nothing was found, or remove what has taken the name since.
            "delete" => false,
            // Only the first response has the secret of a new resource.
            "put" => member("secret").is_none() && member("signing_secret").is_none(),
            _ => true,
        };
        if let Some(items) = items {
            operation["x-list-of"] = items;
        }
        if operation["x-repeatable"].is_null() {
            operation["x-repeatable"] = is_repeatable.into();
        }
        mark_stream(operation);
    }
}

fn mark_stream(operation: &mut Value) {
    let body = &operation["responses"]["200"]["content"]["text/event-stream"];
    let Some(items) = name_of(&body["schema"]).map(Value::from) else {
        return;
    };
    let mut parameters = operation["parameters"].as_array().into_iter().flatten();
    let is_resumable = parameters.any(|parameter| parameter["name"] == "Last-Event-ID");
    operation["x-stream-of"] = items;
    operation["x-resumable"] = is_resumable.into();
}

/// The schema of a member of an object, also of one that is composed of others.
fn member_of<'a>(schema: &'a Value, name: &str, schemas: &'a Value) -> Option<&'a Value> {
    let schema = name_of(schema).map_or(schema, |named| &schemas[named]);
    let mut parts = schema["allOf"].as_array().into_iter().flatten();
    let own = schema["properties"].get(name);
    own.or_else(|| parts.find_map(|part| member_of(part, name, schemas)))
}

fn name_of(schema: &Value) -> Option<&str> {
    schema["$ref"].as_str()?.rsplit('/').next()
}
