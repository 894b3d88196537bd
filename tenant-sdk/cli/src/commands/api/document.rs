//! The operations of the API document that this program was built with.

use serde_json::Value;

use super::schema::{DOCUMENT, Schema};
use crate::exit::WrongArgument;

/// The most names that are proposed for a wrong one.
const PROPOSALS_MAX: usize = 3;

/// One method of one path.
#[derive(Debug, Clone, Copy)]
pub(super) struct Operation {
    pub(super) name: &'static str,
    /// In small letters.
    pub(super) method: &'static str,
    pub(super) path: &'static str,
    described: &'static Value,
}

#[derive(Debug)]
pub(super) struct Parameter {
    pub(super) name: &'static str,
    pub(super) location: Location,
    pub(super) is_required: bool,
    pub(super) description: &'static str,
    pub(super) schema: Schema,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Location {
    Path,
    Query,
    Header,
}

impl Operation {
    pub(super) fn all() -> impl Iterator<Item = Self> {
        let paths = DOCUMENT["paths"].as_object().into_iter().flatten();
        paths.flat_map(|(path, methods)| {
            let methods = methods.as_object().into_iter().flatten();
            methods.map(move |(method, described)| Self {
                name: text(&described["operationId"]),
                method,
                path,
                described,
            })
        })
    }

    /// The name may have hyphens, as those of commands do.
    pub(super) fn named(name: &str) -> Result<Self, WrongArgument> {
        let name = name.replace('-', "_");
        let found = Self::all().find(|operation| operation.name == name);
        found.ok_or_else(|| {
            let proposal = proposal(&name, Self::all().map(|operation| operation.name));
            WrongArgument(format!(
                "there is no operation `{name}`.{proposal} `tessera api` lists them all"
            ))
        })
    }

    /// The operation that returns the same as CSV.
    pub(super) fn as_csv(self) -> Option<Self> {
        let path = format!("{}.csv", self.path.trim_end_matches(".csv"));
        Self::all().find(|other| other.path == path && other.method == self.method)
    }

    pub(super) fn tag(self) -> &'static str {
        text(&self.described["tags"][0])
    }

    pub(super) fn summary(self) -> &'static str {
        text(&self.described["summary"])
    }

    pub(super) fn description(self) -> &'static str {
        text(&self.described["description"])
    }

    pub(super) fn parameters(self) -> impl Iterator<Item = Parameter> {
        let parameters = self.described["parameters"].as_array();
        parameters.into_iter().flatten().map(|described| Parameter {
            name: text(&described["name"]),
            location: match text(&described["in"]) {
                "path" => Location::Path,
                "query" => Location::Query,
                _ => Location::Header,
            },
            is_required: described["required"] == true,
            description: text(&described["description"]),
            schema: Schema::of([&described["schema"]]),
        })
    }

    pub(super) fn parameter(self, name: &str) -> Option<Parameter> {
        self.parameters().find(|parameter| parameter.name == name)
    }

    pub(super) fn body(self) -> Option<Schema> {
        let json = self.described["requestBody"]["content"].get("application/json")?;
        Some(Schema::of([&json["schema"]]))
    }

    /// Whether it needs no API key.
    pub(super) fn is_public(self) -> bool {
        let mut ways = self.described["security"].as_array().into_iter().flatten();
        ways.any(|way| way.as_object().is_some_and(serde_json::Map::is_empty))
    }

    pub(super) fn is_list(self) -> bool {
        self.described["x-list-of"].is_string()
    }

    pub(super) fn is_stream(self) -> bool {
        self.described["x-stream-of"].is_string()
    }

    pub(super) fn is_resumable(self) -> bool {
        self.described["x-resumable"] == true
    }

    pub(super) fn is_repeatable(self) -> bool {
        self.described["x-repeatable"] == true
    }

    /// The media type of its response, unless that is JSON or there is none.
    pub(super) fn text_type(self) -> Option<&'static str> {
        let types = self.described["responses"]["200"]["content"].as_object()?;
        let first = types.keys().next()?;
        (!types.contains_key("application/json")).then_some(first.as_str())
    }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// A sentence with the known names that are most like a wrong one, after a space. Empty if none is like it.
pub(super) fn proposal<'a>(wrong: &str, known: impl Iterator<Item = &'a str>) -> String {
    let mut alike: Vec<(usize, &str)> = known
        .map(|name| (strsim::levenshtein(wrong, name), name))
        .filter(|(distance, name)| *distance <= wrong.len().div_ceil(3) || name.contains(wrong))
        .collect();
    alike.sort_unstable();
    let names = alike.iter().take(PROPOSALS_MAX);
    let names: Vec<String> = names.map(|(_, name)| format!("`{name}`")).collect();
    if names.is_empty() {
        return String::new();
    }
    format!(" Did you mean {}?", names.join(" or "))
}
