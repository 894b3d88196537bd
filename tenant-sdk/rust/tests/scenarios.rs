//! The SDK passes the scenarios that all SDKs share. `tenant-sdk/scenarios/README.md` has the protocol.

#![cfg(test)]

use std::collections::BTreeMap;
use std::process::Stdio;
use std::time::Duration;

use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use tessera_sdk::rest::{Client, Error, NodeClient, RetryPolicy, Wait};
use tessera_sdk::types::Event;
use tessera_sdk::webhook::{HeaderMap, Verifier};
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::Command;

#[derive(Deserialize)]
struct Scenario {
    name: String,
    urls: Vec<String>,
    attempts: Option<u32>,
    call: String,
    arguments: Value,
    report_url: String,
}

#[tokio::test]
async fn all_scenarios_pass() {
    let mut server = Command::new(concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../scenarios/server.py"
    ))
    .stdin(Stdio::piped())
    .stdout(Stdio::piped())
    .spawn()
    .unwrap();
    let mut lines = BufReader::new(server.stdout.take().unwrap()).lines();
    let scenarios: Vec<Scenario> =
        serde_json::from_str(&lines.next_line().await.unwrap().unwrap()).unwrap();
    assert!(!scenarios.is_empty());

    let http = reqwest::Client::builder().no_proxy().build().unwrap();
    let mut faults = Vec::new();
    for scenario in scenarios {
        let outcome = scenario
            .run()
            .await
            .unwrap_or_else(|error| json!({"error": described(&error)}));
        let verdict = http
            .post(&scenario.report_url)
            .json(&outcome)
            .send()
            .await
            .unwrap();
        if verdict.status() != 204 {
            faults.push(format!(
                "{}: {}",
                scenario.name,
                verdict.text().await.unwrap()
            ));
        }
    }
    // This closes its input first.
    assert!(server.wait().await.unwrap().success());
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}

impl Scenario {
    async fn run(&self) -> Result<Value, Error> {
        match self.call.as_str() {
            "verify_webhook" | "verify_integration" => Ok(self.verify_webhook()),
            "publish" | "publish_batch" | "request" | "merge_retained" => {
                Ok(json!({"value": self.call_nodes().await?}))
            }
            _ => self.call_api().await,
        }
    }

    async fn call_api(&self) -> Result<Value, Error> {
        let client = Client::builder(&self.urls[0])
            .api_key("tsk_test")
            .retry(self.retry())
            .build()?;
        let api = client.api();
        let text = |name| self.text(name).unwrap();
        Ok(match self.call.as_str() {
            "get_tenant" => {
                let tenant = api.get_tenant(text("tenant")).await?;
                json!({"value": tenant.value, "etag": tenant.etag})
            }
            "ensure_tenant" => {
                let call = api.ensure_tenant(text("tenant"), &self.argument("body"));
                let tenant = call.if_none_match(text("if_none_match")).await?;
                json!({"value": tenant.value, "etag": tenant.etag})
            }
            "patch_tenant" => {
                let mut call = api.patch_tenant(text("tenant"), &self.argument("body"));
                if let Some(etag) = self.text("if_match") {
                    call = call.if_match(etag);
                }
                let tenant = call.await?;
                json!({"value": tenant.value, "etag": tenant.etag})
            }
            "create_credential" => {
                let mut call = api.create_credential(text("tenant"), &self.argument("body"));
                if self.text("wait") == Some("applied") {
                    call = call.wait(Wait::Applied);
                }
                if let Some(key) = self.text("idempotency_key") {
                    call = call.idempotency_key(key);
                }
                json!({"value": call.await?.value})
            }
            "delete_credential" => {
                json!({"value": api.delete_credential(text("tenant"), text("credential")).await?})
            }
            "get_client" => {
                json!({"value": api.get_client(text("tenant"), text("client_id")).await?})
            }
            "get_client_by_query" => {
                json!({"value": api.get_client_by_query(text("tenant"), text("client_id")).await?})
            }
            "list_tenants" => {
                let mut tenants = api.list_tenants();
                if let Some(status) = self.text("status") {
                    tenants = tenants.status(status);
                }
                json!({"items": tenants.collect(usize::MAX).await?})
            }
            "stream_events" => json!({"items": self.first_events(&client).await?}),
            unknown => panic!("there is no call {unknown}"),
        })
    }

    async fn first_events(&self, client: &Client) -> Result<Vec<Event>, Error> {
        let mut stream = client.api().stream_events(self.text("tenant").unwrap());
        if let Some(client_id) = self.text("client_id") {
            stream = stream.client_id(client_id);
        }
        let mut events = Vec::new();
        while events.len() < self.argument::<usize>("count")
            && let Some(event) = stream.next().await?
        {
            events.push(event);
        }
        Ok(events)
    }

    async fn call_nodes(&self) -> Result<Value, Error> {
        let nodes = NodeClient::builder(&self.urls)
            .login("acme.backend", "secret")
            .retry(self.retry())
            .build()?;
        Ok(match (self.call.as_str(), self.text("idempotency_key")) {
            ("publish", None) => json!(nodes.publish(&self.argument("body")).await?),
            ("publish", Some(key)) => {
                json!(nodes.publish_with_key(&self.argument("body"), key).await?)
            }
            ("publish_batch", None) => json!(nodes.publish_batch(&self.argument("body")).await?),
            ("merge_retained", None) => {
                let topic: String = self.argument("topic");
                json!(nodes.merge_retained(&topic, &self.argument("body")).await?)
            }
            ("request", None) => json!(nodes.request(&self.argument("body")).await?),
            unknown => panic!("there is no call {unknown:?}"),
        })
    }

    fn verify_webhook(&self) -> Value {
        let headers: BTreeMap<String, String> = self.argument("headers");
        let headers: HeaderMap = headers
            .iter()
            .map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap()))
            .collect();
        let verifier = Verifier::new(self.text("secret").unwrap()).unwrap();
        let body = self.text("body").unwrap().as_bytes();
        let items = if self.call == "verify_integration" {
            verifier.messages(&headers, body).map(|items| json!(items))
        } else {
            verifier.events(&headers, body).map(|items| json!(items))
        };
        match items {
            Ok(items) => json!({"items": items}),
            Err(_) => json!({"error": {"kind": "invalid_signature"}}),
        }
    }

    fn retry(&self) -> RetryPolicy {
        let default = RetryPolicy::default();
        RetryPolicy {
            attempts_max: self.attempts.unwrap_or(default.attempts_max),
            pause_first: Duration::from_millis(1),
            ..default
        }
    }

    fn text(&self, name: &str) -> Option<&str> {
        self.arguments[name].as_str()
    }

    fn argument<T: DeserializeOwned>(&self, name: &str) -> T {
        T::deserialize(&self.arguments[name]).unwrap()
    }
}

fn described(error: &Error) -> Value {
    match error {
        Error::Api(refusal) => {
            let mut described = json!(refusal.problem);
            described["kind"] = json!("api");
            described["retry_after_seconds"] =
                json!(refusal.retry_after.map(|pause| pause.as_secs()));
            described
        }
        Error::Transport { .. } => json!({"kind": "transport"}),
        Error::UnexpectedAnswer { status, .. } => {
            json!({"kind": "unexpected_response", "status": status})
        }
        Error::Options(_) => json!({"kind": "invalid_argument"}),
    }
}
