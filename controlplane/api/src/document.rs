//! The API document, made from the routes. `openapi/tessera.v1.json` is its committed text; a test
//! compares the two, and writes the file anew when it runs with `TESSERA_BLESS=1`.

mod marks;
mod operations;
mod schemas;

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::Router;
use serde_json::{Value, json};
use tessera_api_types::{IntegrationBatch, IntegrationMessage, NewOverride, Problem};
use utoipa::OpenApi as _;
use utoipa_axum::router::OpenApiRouter;

use crate::app::App;
use crate::routes;
use crate::routing::query_routes;

#[derive(utoipa::OpenApi)]
#[openapi(
    info(
        title = "Tessera",
        version = "1",
        description = "Multi-tenant MQTT as a service: tenants, credentials, quotas.",
        license(name = "Apache-2.0", identifier = "Apache-2.0")
    ),
    components(schemas(Problem, NewOverride, IntegrationBatch, IntegrationMessage)),
    security(("api_key" = []), ("user_session" = []))
)]
struct Frame;

/// The document as JSON, a line feed at its end.
pub fn document_text() -> String {
    let (_, document) = parts();
    in_basic_plane(&format!("{document:#}\n"))
}

/// The same JSON without characters beyond U+FFFF, which are hard to see: some are invisible.
fn in_basic_plane(json: &str) -> String {
    let mut text = String::with_capacity(json.len());
    for c in json.chars() {
        if c > '\u{ffff}' {
            let mut units = [0; 2];
            let units = c.encode_utf16(&mut units).iter();
            text.extend(units.map(|unit| format!("\\u{unit:04x}")));
        } else {
            text.push(c);
        }
    }
    text
}

/// The routes of the document, and the document.
pub(crate) fn parts() -> (Router<Arc<App>>, Value) {
    let mut router = OpenApiRouter::with_openapi(Frame::openapi());
    let mut path_parts = BTreeMap::new();
    for resource in routes::resources() {
        router = router.merge(resource.operations);
        path_parts.extend(resource.path_parts);
    }
    let (router, document) = router.split_for_parts();
    // Serialising it cannot fail: no map has keys that are not text.
    let mut document = serde_json::to_value(document).unwrap_or_default();
    complete(&mut document, &path_parts);
    marks::add(&mut document);
    (router, document)
}

/// Adds what the routes do not say: what is enforced, and what all operations have in common.
fn complete(document: &mut Value, path_parts: &BTreeMap<&str, Value>) {
    let versioned = schemas::versioned(&document["components"]["schemas"]);
    if let Some(paths) = document["paths"].as_object_mut() {
        operations::complete(paths, path_parts, &versioned);
    }
    query_routes::describe(&mut document["paths"]);
    let components = &mut document["components"];
    if let Some(schemas) = components["schemas"].as_object_mut() {
        schemas::complete(schemas);
    }
    components["headers"] = operations::headers();
    components["securitySchemes"] = json!({"api_key": {
        "type": "http",
        "scheme": "bearer",
        "description": "An API key: `tsk_…`",
    }, "user_session": {
        "type": "apiKey",
        "in": "cookie",
        "name": "__Host-tessera",
        "description": "The cookie that POST /v1/login sets; its name is `tessera` on plain HTTP. Unless its method is \
            GET or HEAD, a request with it needs the header `Origin` with the public URL of the installation.",
    }});
}
