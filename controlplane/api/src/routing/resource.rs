//! What a resource adds to the API: its operations, and what stands for it in paths.

use std::sync::Arc;

use serde_json::{Value, json};
use tessera_domain::text_rule::id_pattern;
use utoipa_axum::router::OpenApiRouter;

use crate::app::App;

/// One resource. `routes` lists them all.
pub(crate) struct Resource {
    pub(crate) operations: OpenApiRouter<Arc<App>>,
    /// The variable parts of paths that it adds, such as `credential` for `{credential}`, each with its schema.
    /// A part means the same in every path.
    pub(crate) path_parts: Vec<(&'static str, Value)>,
}

impl Resource {
    pub(crate) const fn new(operations: OpenApiRouter<Arc<App>>) -> Self {
        Self {
            operations,
            path_parts: Vec::new(),
        }
    }

    pub(crate) fn with_path_part(mut self, name: &'static str, schema: Value) -> Self {
        self.path_parts.push((name, schema));
        self
    }
}

/// The schema of a text.
pub(crate) fn text_schema(pattern: &str, len_max: usize, example: &str) -> Value {
    json!({"type": "string", "pattern": format!("^({pattern})$"), "maxLength": len_max,
        "examples": [example]})
}

/// The schema of an id, from one as an example.
pub(crate) fn id_schema(prefix: &str, example: &str) -> Value {
    text_schema(&id_pattern(prefix), example.len(), example)
}

/// The schema of a number that counts from 1.
pub(crate) fn serial_schema() -> Value {
    text_schema("[1-9][0-9]*", 18, "42")
}

/// A schema that the document has by name.
pub(crate) fn named_schema(name: &str) -> Value {
    json!({"$ref": format!("#/components/schemas/{name}")})
}
