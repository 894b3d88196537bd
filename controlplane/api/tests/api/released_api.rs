//! Programs written for the API of the last release go on to work. `contents` makes a line of each thing that they may rely on.

use std::collections::BTreeSet;

use serde_json::Value;
use tessera_api::document::document_text;

use crate::document::{Operation, operations_of};
use crate::released::unpacked;

const RELEASE: &str = "d90abe7f";
const MESSAGES: &str = include_str!("../../../../openapi/tessera.messages.v1.json");

/// Marks what a request cannot do without.
const NEEDS: &str = " needs ";
/// Marks the type of a member of an answer.
const HAS: &str = " has ";

#[test]
fn both_apis_have_what_the_last_release_had() {
    for (now, file) in [
        (document_text().as_str(), "openapi"),
        (MESSAGES, "messages"),
    ] {
        let released = unpacked(&format!("{RELEASE}/{file}.json.gz"));
        assert_keeps_document(now, &released);
        let renamed = &operation_names(&released) - &operation_names(now);
        assert!(renamed.is_empty(), "renamed: {renamed:#?}");
    }
}

/// The methods of the SDKs and the commands of `tessera api` have these names.
fn operation_names(document: &str) -> BTreeSet<String> {
    let operations = operations_of(&serde_json::from_str(document).unwrap());
    operations
        .iter()
        .map(
            |Operation {
                 id, method, path, ..
             }| format!("{id}: {method} {path}"),
        )
        .collect()
}

fn assert_keeps_document(now: &str, released: &str) {
    let released = contents(&serde_json::from_str(released).unwrap());
    assert_keeps(now, &released.iter().map(String::as_str).collect());
}

fn assert_keeps(now: &str, released: &BTreeSet<&str>) {
    let now = contents(&serde_json::from_str(now).unwrap());
    let gone = released.iter().filter(|line| !now.contains(**line));
    let gone: Vec<_> = gone.filter(|line| !line.contains(NEEDS)).collect();
    assert!(gone.is_empty(), "no longer there: {gone:#?}");

    let members = released.iter().map(|line| without_type(line));
    let members: BTreeSet<&str> = members.collect();
    let breaks = |line: &&String| {
        // No program of then sends an object that came later. If that object is needed itself, its own line says so.
        let was_sent = |(operation, member): (&str, &str)| match member.rsplit_once('.') {
            Some(("body", _)) | None => released.contains(operation),
            Some((object, _)) => members.contains(format!("{operation} takes {object}").as_str()),
        };
        let is_known = line.split_once(NEEDS).is_some_and(was_sent)
            || (line.contains(HAS) && members.contains(without_type(line)));
        is_known && !released.contains(line.as_str())
    };
    let breaks: Vec<_> = now.iter().filter(breaks).collect();
    assert!(
        breaks.is_empty(),
        "needed, or of another type, since: {breaks:#?}"
    );
}

fn without_type(line: &str) -> &str {
    line.split_once(": ").map_or(line, |(member, _)| member)
}

/// Every operation, with its parameters, and the members of its request and of its answers.
fn contents(document: &Value) -> BTreeSet<String> {
    let (reader, mut lines) = (Reader { document }, BTreeSet::new());
    for operation in operations_of(document) {
        let Operation {
            method, path, body, ..
        } = &operation;
        let name = format!("{method} {path}");
        lines.insert(name.clone());
        for parameter in body["parameters"].as_array().into_iter().flatten() {
            let parameter = reader.resolve(parameter);
            let parameter_name = parameter["name"].as_str().unwrap();
            lines.insert(format!("{name} takes parameter {parameter_name}"));
            if parameter["required"] == true {
                lines.insert(format!("{name}{NEEDS}parameter {parameter_name}"));
            }
        }
        let request = &body["requestBody"]["content"]["application/json"]["schema"];
        let members = reader.members_of(request, "body");
        let takes = members.types.iter();
        lines.extend(takes.map(|member| format!("{name} takes {member}")));
        let needs = members.required.iter();
        lines.extend(needs.map(|member| format!("{name}{NEEDS}{member}")));
        for (status, answer) in body["responses"].as_object().unwrap() {
            let answer = reader.resolve(answer);
            for (media_type, content) in answer["content"].as_object().into_iter().flatten() {
                let schema = &content["schema"];
                let reference = schema["$ref"].as_str().unwrap_or_default();
                let shape = reference.rsplit('/').next().unwrap();
                lines.insert(format!("{name} answers {status} {media_type} {shape}"));
                let members = reader.members_of(schema, shape).types.into_iter();
                lines.extend(members.map(|member| format!("{shape}{HAS}{member}")));
            }
        }
    }
    lines
}

/// The members of a body with their types: `Tenant.slug: string`, `Page_Tenant.data[].slug: string`.
#[derive(Default)]
struct Members {
    types: BTreeSet<String>,
    required: BTreeSet<String>,
}

struct Reader<'a> {
    document: &'a Value,
}

impl<'a> Reader<'a> {
    /// What a reference leads to. Any other value stays as it is.
    fn resolve(&self, value: &'a Value) -> &'a Value {
        let reference = value["$ref"].as_str();
        reference.map_or(value, |to| self.document.pointer(&to[1..]).unwrap())
    }

    fn members_of(&self, schema: &Value, at: &str) -> Members {
        let mut members = Members::default();
        self.read(schema, at, &mut members);
        members
    }

    fn read(&self, schema: &Value, at: &str, members: &mut Members) {
        if let Some(reference) = schema["$ref"].as_str() {
            self.read(self.document.pointer(&reference[1..]).unwrap(), at, members);
        }
        for part in ["oneOf", "allOf"]
            .iter()
            .flat_map(|name| schema[name].as_array())
            .flatten()
        {
            self.read(part, at, members);
        }
        // Where only values are listed, they are told in place of the type.
        let types = match schema.get("type").or_else(|| schema.get("enum")) {
            Some(Value::Array(several)) => several.as_slice(),
            Some(one) => std::slice::from_ref(one),
            None => &[],
        };
        for name in types {
            let name = name.as_str().unwrap_or("null");
            members.types.insert(format!("{at}: {name}"));
        }
        for name in schema["required"].as_array().into_iter().flatten() {
            members
                .required
                .insert(format!("{at}.{}", name.as_str().unwrap()));
        }
        for (name, member) in schema["properties"].as_object().into_iter().flatten() {
            self.read(member, &format!("{at}.{name}"), members);
        }
        if schema["additionalProperties"].is_object() {
            self.read(&schema["additionalProperties"], &format!("{at}.*"), members);
        }
        if schema["items"].is_object() {
            self.read(&schema["items"], &format!("{at}[]"), members);
        }
    }
}
