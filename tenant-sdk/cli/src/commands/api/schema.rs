//! What the API document says of a value: its type, and its members or items.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use serde_json::Value;

/// The API document. It is parsed when it is first used.
pub(super) static DOCUMENT: LazyLock<Value> = LazyLock::new(|| {
    let text = include_str!("../../../../../openapi/tessera.v1.json");
    // Tests fail if it is not valid JSON.
    serde_json::from_str(text).unwrap_or_default()
});

/// All JSON schemas that describe one value: one that is given, and those that it refers to or is composed of. Whether all
/// or one of them must fit is for the server to check.
#[derive(Debug, Clone)]
pub(super) struct Schema(Vec<&'static Value>);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Text,
    Integer,
    Number,
    Boolean,
    Array,
    Object,
}

impl Schema {
    pub(super) fn of(given: impl IntoIterator<Item = &'static Value>) -> Self {
        let mut schema = Self(Vec::new());
        for part in given {
            schema.add(part);
        }
        schema
    }

    fn add(&mut self, part: &'static Value) {
        self.0.push(part);
        let pointer = part["$ref"].as_str().and_then(|to| to.strip_prefix('#'));
        let referred = pointer.and_then(|pointer| DOCUMENT.pointer(pointer));
        let composed = ["allOf", "oneOf", "anyOf"].map(|word| part[word].as_array());
        for inner in referred
            .into_iter()
            .chain(composed.into_iter().flatten().flatten())
        {
            self.add(inner);
        }
    }

    /// A value that may be a text is one, and so is a value without a type.
    pub(super) fn kind(&self) -> Kind {
        let kinds = [
            ("string", Kind::Text),
            ("number", Kind::Number),
            ("integer", Kind::Integer),
            ("boolean", Kind::Boolean),
            ("array", Kind::Array),
            ("object", Kind::Object),
        ];
        let found = kinds.into_iter().find(|(name, _)| self.has_type(name));
        found.map_or(Kind::Text, |(_, kind)| kind)
    }

    pub(super) fn has_type(&self, name: &str) -> bool {
        self.all("type").any(|types| {
            let mut several = types.as_array().into_iter().flatten();
            types == name || several.any(|one| one == name)
        })
    }

    pub(super) fn member_names(&self) -> BTreeSet<&'static str> {
        let members = self.all("properties").filter_map(Value::as_object);
        members.flatten().map(|(name, _)| name.as_str()).collect()
    }

    pub(super) fn member(&self, name: &str) -> Option<Self> {
        Self::of(
            self.all("properties")
                .filter_map(|members| members.get(name)),
        )
        .if_any()
    }

    pub(super) fn requires(&self, member: &str) -> bool {
        self.elements("required").any(|name| name == member)
    }

    /// The schema of members whose names the caller chooses, as with labels.
    pub(super) fn free_members(&self) -> Option<Self> {
        Self::of(
            self.all("additionalProperties")
                .filter(|schema| **schema != false),
        )
        .if_any()
    }

    pub(super) fn items(&self) -> Self {
        Self::of(self.all("items"))
    }

    /// The texts that it may be; none if it may be any.
    pub(super) fn choices(&self) -> Vec<&'static str> {
        let choices = self.first("enum").as_array().into_iter().flatten();
        choices.filter_map(Value::as_str).collect()
    }

    /// A keyword of the outermost schema that has it, or null.
    pub(super) fn first(&self, keyword: &'static str) -> &'static Value {
        self.all(keyword).next().unwrap_or(&Value::Null)
    }

    fn all(&self, keyword: &'static str) -> impl Iterator<Item = &'static Value> {
        self.0.iter().filter_map(move |&part| part.get(keyword))
    }

    fn elements(&self, keyword: &'static str) -> impl Iterator<Item = &'static Value> {
        self.all(keyword).filter_map(Value::as_array).flatten()
    }

    fn if_any(self) -> Option<Self> {
        (!self.0.is_empty()).then_some(self)
    }
}
