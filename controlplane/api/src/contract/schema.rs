//! A schema of the API document, read once. An import has thousands of values, and each is checked against one.

use std::collections::BTreeMap;

use serde_json::Value;

/// Where the document keeps its schemas.
const SCHEMAS: &str = "#/components/schemas/";

/// What a value must be.
#[derive(Debug, Default)]
pub(super) enum Schema {
    /// Anything.
    #[default]
    Any,
    /// What the schema with this name says.
    Named(String),
    /// Null, or this. Requests have no other choice between schemas.
    Nullable(Box<Self>),
    /// One of these values.
    OneOf(Vec<Value>),
    /// Of a type, with such members or items.
    Typed(Box<Typed>),
}

/// The types of a value, and the schemas of its parts.
#[derive(Debug)]
pub(super) struct Typed {
    /// Empty: every type.
    pub(super) types: Vec<String>,
    pub(super) required: Vec<String>,
    pub(super) members: BTreeMap<String, Schema>,
    /// That of all other members. `None`: there may be none.
    pub(super) other_members: Option<Schema>,
    /// The name of the schema that the names of members must fit.
    pub(super) member_names: Option<String>,
    pub(super) items: Schema,
}

impl Schema {
    pub(super) fn read(schema: &Value) -> Self {
        if let Some(name) = referred(schema) {
            Self::Named(name)
        } else if let Some(choices) = schema["oneOf"].as_array() {
            let is_null = |choice: &Value| choice["type"] == "null";
            let other = choices.iter().find(|choice| !is_null(choice));
            let other = other.map(Self::read).unwrap_or_default();
            match choices.iter().any(is_null) {
                true => Self::Nullable(Box::new(other)),
                false => other,
            }
        } else if let Some(values) = schema["enum"].as_array() {
            Self::OneOf(values.clone())
        } else if schema.is_object() {
            Self::Typed(Box::new(Typed::read(schema)))
        } else {
            Self::Any
        }
    }

    /// Reads an object whose members are schemas.
    pub(super) fn read_each(schemas: &Value) -> BTreeMap<String, Self> {
        let all = schemas.as_object().into_iter().flatten();
        all.map(|(name, schema)| (name.clone(), Self::read(schema)))
            .collect()
    }
}

impl Typed {
    fn read(schema: &Value) -> Self {
        let others = &schema["additionalProperties"];
        Self {
            types: texts(&schema["type"]),
            required: texts(&schema["required"]),
            members: Schema::read_each(&schema["properties"]),
            other_members: (*others != false).then(|| Schema::read(others)),
            member_names: referred(&schema["propertyNames"]),
            items: Schema::read(&schema["items"]),
        }
    }

    /// Whether a value has one of the types.
    pub(super) fn admits(&self, value: &Value) -> bool {
        let fits = |wanted: &String| match wanted.as_str() {
            "null" => value.is_null(),
            "boolean" => value.is_boolean(),
            // No number of this API is negative.
            "integer" => value.is_u64(),
            "number" => value.is_number(),
            "string" => value.is_string(),
            "array" => value.is_array(),
            _ => value.is_object(),
        };
        self.types.is_empty() || self.types.iter().any(fits)
    }
}

/// The name of the schema that this one refers to.
fn referred(schema: &Value) -> Option<String> {
    schema["$ref"]
        .as_str()?
        .strip_prefix(SCHEMAS)
        .map(str::to_owned)
}

/// One text, or those of a list.
fn texts(value: &Value) -> Vec<String> {
    let all = value
        .as_array()
        .map_or_else(|| std::slice::from_ref(value), Vec::as_slice);
    all.iter()
        .filter_map(Value::as_str)
        .map(str::to_owned)
        .collect()
}
