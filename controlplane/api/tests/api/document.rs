//! The committed API document is what the code serves.

use std::path::PathBuf;
use std::sync::OnceLock;

use serde_json::Value;

use crate::rig::Rig;

#[test]
fn the_committed_document_is_the_one_that_the_code_makes() {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../openapi/tessera.v1.json");
    let made = tessera_api::document::document_text();
    if std::env::var_os("TESSERA_BLESS").is_some() {
        std::fs::write(&path, &made).unwrap();
    }
    let committed = std::fs::read_to_string(&path).unwrap_or_default();
    assert!(
        committed == made,
        "openapi/tessera.v1.json differs from the code; if the change is meant, write it anew with \
         `TESSERA_BLESS=1 cargo test -p tessera-api --test api document`"
    );
}

#[test]
fn operations_are_named_once_and_refuse_with_problems() {
    let mut names = std::collections::BTreeSet::new();
    for operation in operations() {
        assert!(
            names.insert(operation.id.clone()),
            "{} stands twice",
            operation.id
        );
        let problem = operation
            .body
            .pointer("/responses/default/content/application~1problem+json");
        assert!(
            problem.is_some(),
            "{} says nothing of refusals",
            operation.id
        );
        let repeatable = operation.parameters().any(|name| name == "Idempotency-Key");
        assert_eq!(repeatable, operation.method == "POST", "{}", operation.id);
    }
    assert!(names.len() > 25);
}

#[tokio::test]
async fn the_document_is_served_to_everybody() {
    let rig = Rig::start().await;
    let served = rig
        .call(reqwest::Method::GET, "/openapi.json")
        .expect(200)
        .await;
    let made: Value = serde_json::from_str(&tessera_api::document::document_text()).unwrap();
    assert_eq!(served.json(), made);
}

/// One operation of the document.
#[derive(Debug, Clone)]
pub(crate) struct Operation {
    pub(crate) id: String,
    pub(crate) method: String,
    pub(crate) path: String,
    pub(crate) body: Value,
}

impl Operation {
    pub(crate) fn parameters(&self) -> impl Iterator<Item = &str> {
        let parameters = self.body["parameters"].as_array().into_iter().flatten();
        parameters.filter_map(|parameter| parameter["name"].as_str())
    }

    /// Whether it is served without a key.
    pub(crate) fn is_public(&self) -> bool {
        self.body.get("security").is_some()
    }

    /// The variable parts of its path, each with an example.
    pub(crate) fn path_examples(&self) -> Vec<(String, String)> {
        let parameters = self.body["parameters"].as_array().into_iter().flatten();
        let of_path = parameters.filter(|parameter| parameter["in"] == "path");
        let text = |value: &Value| value.as_str().unwrap().to_owned();
        of_path
            .map(|part| (text(&part["name"]), text(&example_of(&part["schema"]))))
            .collect()
    }

    /// A query with an example of each parameter that it needs; empty if it needs none.
    pub(crate) fn query_example(&self) -> String {
        let parameters = self.body["parameters"].as_array().into_iter().flatten();
        let needed = parameters
            .filter(|parameter| parameter["in"] == "query" && parameter["required"] == true);
        let pair = |parameter: &Value| {
            let example = example_of(&parameter["schema"]);
            let value = example
                .as_str()
                .map_or_else(|| example.to_string(), str::to_owned);
            format!("{}={value}", parameter["name"].as_str().unwrap())
        };
        needed.map(pair).collect::<Vec<_>>().join("&")
    }

    /// An example of its request's body, if it has one.
    pub(crate) fn body_example(&self) -> Option<Value> {
        let schema = "/requestBody/content/application~1json/schema";
        self.body.pointer(schema).map(example_of)
    }

    pub(crate) fn names_tenant(&self) -> bool {
        self.path.contains("{tenant}")
    }
}

/// The document, made once: that takes a moment.
pub(crate) fn document() -> &'static Value {
    static DOCUMENT: OnceLock<Value> = OnceLock::new();
    DOCUMENT.get_or_init(|| serde_json::from_str(&tessera_api::document::document_text()).unwrap())
}

/// The first example of a schema, or of the one that it refers to.
fn example_of(schema: &Value) -> Value {
    let document = document();
    let referred = schema["$ref"].as_str();
    let schema = referred.map_or(schema, |name| document.pointer(&name[1..]).unwrap());
    schema["examples"][0].clone()
}

/// Every operation of the API.
pub(crate) fn operations() -> Vec<Operation> {
    operations_of(document())
}

/// Every operation of a document.
pub(crate) fn operations_of(document: &Value) -> Vec<Operation> {
    let mut operations = Vec::new();
    for (path, item) in document["paths"].as_object().unwrap() {
        for method in ["get", "put", "post", "patch", "delete"] {
            if let Some(body) = item.get(method) {
                operations.push(Operation {
                    id: body["operationId"].as_str().unwrap().to_owned(),
                    method: method.to_uppercase(),
                    path: path.clone(),
                    body: body.clone(),
                });
            }
        }
    }
    operations
}

/// Programs that write clients from the document name their types after its schemas.
#[test]
fn objects_have_names_and_references_lead_somewhere() {
    let document: Value = serde_json::from_str(&tessera_api::document::document_text()).unwrap();
    let schemas = document["components"]["schemas"].as_object().unwrap();
    for (name, schema) in schemas {
        let members = schema["properties"].as_object().into_iter().flatten();
        for (member, value) in members {
            for value in [value, &value["items"]] {
                // One that refers to another may narrow its members.
                let has_name = value.get("$ref").is_some() || !value["properties"].is_object();
                assert!(has_name, "{name}.{member} holds an object without a name");
            }
        }
    }
    let text = document.to_string();
    let references = text.split("\"$ref\":\"#").skip(1);
    for reference in references.filter_map(|rest| rest.split('"').next()) {
        assert!(document.pointer(reference).is_some(), "{reference}");
    }
}

/// The first example of a schema reads as the type that the schema is of.
#[test]
fn examples_of_answers_are_answers() {
    use tessera_api_types::{CredentialDetails, OrganizationDetails, Problem, TenantDetails};

    let document: Value = serde_json::from_str(&tessera_api::document::document_text()).unwrap();
    let example = |name: &str| document["components"]["schemas"][name]["examples"][0].clone();
    serde_json::from_value::<TenantDetails>(example("Tenant")).unwrap();
    serde_json::from_value::<CredentialDetails>(example("Credential")).unwrap();
    serde_json::from_value::<OrganizationDetails>(example("Organization")).unwrap();
    serde_json::from_value::<Problem>(example("Problem")).unwrap();
    for name in tessera_api_types::named::NAMES {
        let schema = &document["components"]["schemas"][name];
        assert!(schema["type"].is_string(), "{name} says nothing");
    }
}

#[test]
fn operations_show_examples_and_headers() {
    let document: Value = serde_json::from_str(&tessera_api::document::document_text()).unwrap();
    for operation in operations() {
        let schema = "/requestBody/content/application~1json/schema/$ref";
        if let Some(reference) = operation.body.pointer(schema) {
            let schema = document.pointer(&reference.as_str().unwrap()[1..]).unwrap();
            assert!(schema["examples"][0].is_object(), "{}", operation.id);
        }
        for (status, response) in operation.body["responses"].as_object().unwrap() {
            let headers = response["headers"].as_object().unwrap();
            assert!(
                headers.contains_key("X-Request-Id"),
                "{} {status}",
                operation.id
            );
        }
    }
}
