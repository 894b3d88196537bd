//! What all operations of the API document have in common: parameters by their name, headers of
//! answers, refusals.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value, json};
use tessera_api_types::TenantStatus;
use tessera_api_types::headers::{
    IDEMPOTENCY_KEY_LEN_MAX, PAGE_LIMIT_DEFAULT, PAGE_LIMIT_MAX, PROBLEM_JSON,
};
use tessera_domain::audit::OPERATION_LEN_MAX;
use tessera_domain::cursor::CURSOR_LEN_MAX;
use tessera_domain::object::OVERLAP_SECONDS_MAX;
use tessera_domain::precondition::IF_MATCH_LEN_MAX;
use tessera_domain::stored::TOPIC_LEN_MAX;
use tessera_domain::text::{LABEL_KEY_LEN_MAX, LABEL_VALUE_LEN_MAX};
use tessera_domain::text_rule::{
    id_pattern, label_filter_pattern, prefix_pattern, username_pattern,
};
use tessera_tenancy::names::USERNAME_LEN_MAX;
use tessera_tenancy::object::LOG_EVENT_TYPES;
use tessera_tenancy::{ApiKeyId, CLIENT_ID_LEN_MAX, UserId};

use super::schemas::event_cursor_schema;
use crate::events::organization_cursor;
use crate::routing::resource::{named_schema, text_schema};

/// The tags of operations that nodes do.
const DONE_BY_NODES: [&str; 6] = [
    "diagnosis",
    "retained",
    "messages",
    "clients",
    "cluster",
    "events",
];

/// The headers of answers, by name.
pub(super) fn headers() -> Value {
    let text = |description: &str, example: &str| json!({"description": description, "schema": {"type": "string"}, "example": example});
    let number = |description: &str| json!({"description": description, "schema": {"type": "integer", "minimum": 0}});
    let mut headers = json!({
        "Allow": text("With 405: the methods that the path has.", "GET,HEAD,POST"),
        "ETag": text("Names this state of the resource, for `If-Match`.", "\"r42\""),
        "Idempotent-Replayed": text("`true` if this is the stored answer to an earlier request.", "true"),
        "Location": text("Where the new resource is.", "/v1/tenants/ten_01jd4m8x2k9v7c3n5q6r0t1w2y"),
        "Retry-After": number("With 429 and 503: seconds after which to repeat the request."),
        "Set-Cookie": text("Sets or removes a cookie, such as that of a user session.", "__Host-tessera=tss_…; Path=/"),
        "Tessera-Config-Revision": number("The number of the change that nodes are told of."),
        "WWW-Authenticate": text("With 401: how to say who is calling.", "Bearer"),
        "X-Request-Id": text("Names the request in the server's log.", "req_0f8c"),
    });
    for always in [
        "ETag",
        "Location",
        "Tessera-Config-Revision",
        "X-Request-Id",
    ] {
        headers[always]["required"] = true.into();
    }
    headers
}

/// `path_parts` are the schemas of the variable parts of paths, `versioned` the schemas whose answers carry an
/// `ETag`.
pub(super) fn complete(
    paths: &mut Map<String, Value>,
    path_parts: &BTreeMap<&str, Value>,
    versioned: &BTreeSet<String>,
) {
    for item in paths.values_mut().filter_map(Value::as_object_mut) {
        for (method, operation) in item {
            complete_parameters(method, operation, path_parts);
            let asks_nodes = DONE_BY_NODES.iter().any(|tag| operation["tags"][0] == *tag);
            let is_public = operation.get("security").is_some();
            let responses = &mut operation["responses"];
            for (status, response) in responses.as_object_mut().into_iter().flatten() {
                response["headers"] = headers_of(
                    (method, asks_nodes || is_public),
                    status,
                    response,
                    versioned,
                );
            }
            responses["default"] = refusal();
        }
    }
}

fn complete_parameters(method: &str, operation: &mut Value, path_parts: &BTreeMap<&str, Value>) {
    let mut parameters = operation["parameters"]
        .as_array()
        .cloned()
        .unwrap_or_default();
    if method == "post" {
        let description = match operation["tags"][0].as_str() {
            Some("diagnosis") => {
                "Has no effect: the request changes nothing, so it is safe to repeat."
            }
            Some("messages") => {
                "Needed for QoS 2, and allowed only then. A repeat within 60 seconds delivers nothing again."
            }
            Some(_) | None => {
                "Makes the request safe to repeat for 24 hours: the same key and body get the same answer."
            }
        };
        parameters.push(json!({
            "name": "Idempotency-Key",
            "in": "header",
            "description": description,
            "required": false,
        }));
    }
    for parameter in &mut parameters {
        if parameter["schema"].get("$ref").is_some() {
            continue;
        }
        let name = parameter["name"].as_str().unwrap_or_default();
        let elsewhere = match (operation["operationId"].as_str(), name) {
            (Some("stream_organization_events"), "after" | "Last-Event-ID") => {
                Some(organization_cursor_schema())
            }
            _ => schema_of(name),
        };
        let elsewhere = elsewhere.filter(|_| parameter["in"] != "path");
        if let Some(schema) = elsewhere.or_else(|| path_parts.get(name).cloned()) {
            parameter["schema"] = schema;
        }
    }
    operation["parameters"] = parameters.into();
}

fn organization_cursor_schema() -> Value {
    json!({"type": "string", "pattern": "^[0-9A-Za-z_-]+$", "maxLength": organization_cursor::TEXT_LEN_MAX})
}

/// The schema of a parameter that stands in no path. The same name means the same in every operation.
fn schema_of(name: &str) -> Option<Value> {
    Some(match name {
        "limit" => json!({"type": "integer", "minimum": 1, "maximum": PAGE_LIMIT_MAX,
            "default": PAGE_LIMIT_DEFAULT}),
        "cursor" => {
            json!({"type": "string", "pattern": "^[0-9a-f]+$", "maxLength": CURSOR_LEN_MAX})
        }
        "status" => {
            json!({"type": "string", "enum": [TenantStatus::Active, TenantStatus::Suspended]})
        }
        "overlap_seconds" => {
            json!({"type": "integer", "minimum": 0, "maximum": OVERLAP_SECONDS_MAX})
        }
        "username" => text_schema(&username_pattern(), USERNAME_LEN_MAX, "sensor-7"),
        "prefix" => text_schema(&prefix_pattern(), USERNAME_LEN_MAX, "sensor-"),
        "label" => text_schema(
            &label_filter_pattern(),
            LABEL_KEY_LEN_MAX + 1 + LABEL_VALUE_LEN_MAX,
            "env=prod",
        ),
        "actor" => {
            let ids = [ApiKeyId::PREFIX, UserId::PREFIX].map(id_pattern).join("|");
            json!({"type": "string", "pattern": format!("^({ids}|platform|system)$"), "examples": ["platform"]})
        }
        "operation" => text_schema("[a-z_]+", OPERATION_LEN_MAX, "delete_credential"),
        "after" | "Last-Event-ID" => event_cursor_schema(),
        "client_id" => {
            json!({"type": "string", "minLength": 1, "maxLength": CLIENT_ID_LEN_MAX, "examples": ["sensor-7"]})
        }
        "sequence" => json!({"type": "integer", "format": "int64", "minimum": 0, "examples": [41]}),
        "type" => json!({"type": "string", "enum": LOG_EVENT_TYPES}),
        "order" => json!({"type": "string", "enum": ["oldest", "newest"]}),
        "topic" => text_schema(r"[^+#\x00]+", TOPIC_LEN_MAX, "v1/sensor-7/state"),
        "topic_prefix" => text_schema(r"([^+#\x00]*/)?", TOPIC_LEN_MAX, "v1/"),
        "purge" => json!({"type": "string", "enum": ["messages"]}),
        "secret_form" => json!({"type": "string", "enum": ["long", "short"]}),
        "wait" => json!({"type": "string", "enum": ["applied"]}),
        "Idempotency-Key" => text_schema("[!-~]+", IDEMPOTENCY_KEY_LEN_MAX, "7c1e-41"),
        "If-Match" => text_schema(r#"\*|"[!#-~]*"(, "[!#-~]*")*"#, IF_MATCH_LEN_MAX, "*"),
        "If-None-Match" => text_schema(r"\*", 1, "*"),
        _ => return None,
    })
}

/// `is_outside_configuration`: the operation changes nothing in the configuration, and names no revision of it.
fn headers_of(
    (method, is_outside_configuration): (&str, bool),
    status: &str,
    response: &Value,
    versioned: &BTreeSet<String>,
) -> Value {
    let body = response.pointer("/content/application~1json/schema/$ref");
    let body = body.and_then(Value::as_str).unwrap_or_default();
    let schema = body.rsplit('/').next().unwrap_or_default();
    let writes = method != "get" && !is_outside_configuration;
    let is_declared = |name: &str| response["headers"][name].is_object();
    let names = [
        ("X-Request-Id", true),
        ("ETag", versioned.contains(schema) || is_declared("ETag")),
        ("Set-Cookie", is_declared("Set-Cookie")),
        ("Location", status == "201" || is_declared("Location")),
        ("Tessera-Config-Revision", writes),
        ("Idempotent-Replayed", method == "post"),
    ];
    refer_headers(
        names
            .into_iter()
            .filter(|(_, has)| *has)
            .map(|(name, _)| name),
    )
}

fn refusal() -> Value {
    let names = ["X-Request-Id", "Allow", "Retry-After", "WWW-Authenticate"];
    json!({
        "description": "A refusal",
        "headers": refer_headers(names),
        "content": {PROBLEM_JSON: {"schema": named_schema("Problem")}},
    })
}

fn refer_headers<'a>(names: impl IntoIterator<Item = &'a str>) -> Value {
    let refer = |name: &str| {
        let reference = format!("#/components/headers/{name}");
        (name.to_owned(), json!({"$ref": reference}))
    };
    Value::Object(names.into_iter().map(refer).collect())
}
