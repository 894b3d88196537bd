//! `tessera dev`, and the integrations of its tenant `demo`.

use std::cell::Cell;

use serde_json::{Value, json};
use tessera_api_types::context::{Context, Login};
use tessera_api_types::{IntegrationPut, IntegrationState, IntegrationStatus};
use tessera_sdk::mqtt::{self, ConnectOptions, Connected, Message, Qos};
use tessera_sdk::rest::Client;

use crate::dev::{Dev, Sandbox, TIMEOUT, text, until};
use crate::figures::get;

/// Publishes without pauses, so that the messages share batches.
pub(super) async fn publish(device: &mqtt::Client, topic: &str, payloads: &[&'static str]) {
    let mut pending = Vec::new();
    for payload in payloads {
        let mut message = Message::new(topic.try_into().unwrap(), *payload);
        message.qos = Qos::AtLeastOnce;
        pending.push(device.start_publish(message).await);
    }
    for message in pending {
        message.acknowledged().await.unwrap();
    }
}

pub(super) struct Rig {
    pub(super) dev: Dev,
    pub(super) sandbox: Sandbox,
    context: Context,
    pub(super) rest: Client,
}

impl Rig {
    pub(super) async fn start() -> Self {
        let sandbox = Sandbox::new();
        let dev = sandbox.start().await;
        let context = Context::read(&sandbox.data().join("dev.json"))
            .unwrap()
            .unwrap();
        let rest = dev.rest();
        Self {
            dev,
            sandbox,
            context,
            rest,
        }
    }

    pub(super) fn worker_metrics(&self) -> String {
        let state = std::fs::read(self.sandbox.data().join("state.json")).unwrap();
        let state: Value = serde_json::from_slice(&state).unwrap();
        get(
            &format!("127.0.0.1:{}", state["worker_admin_port"]),
            "/metrics",
        )
        .1
    }

    fn login(&self, tenant: &str) -> &Login {
        &self.context.tenant(Some(tenant)).unwrap().credentials[0]
    }

    pub(super) async fn device(&self, tenant: &str) -> Connected {
        self.client(tenant, "device").await
    }

    pub(super) async fn client(&self, tenant: &str, client_id: &str) -> Connected {
        let options = self.options(tenant, client_id);
        Box::pin(mqtt::connect(options)).await.unwrap()
    }

    pub(super) fn options(&self, tenant: &str, client_id: &str) -> ConnectOptions {
        let Login { username, password } = self.login(tenant);
        ConnectOptions::new("127.0.0.1", self.context.mqtt_port)
            .client_id(client_id)
            .timeout(TIMEOUT)
            .login(username, password.expose())
    }

    /// The tenant `tiny` as another broker.
    pub(super) fn other_broker(&self, direction: &str, version: &str) -> Value {
        let Login { username, password } = self.login("tiny");
        let url = format!("mqtt://127.0.0.1:{}", self.context.mqtt_port);
        json!({"mqtt": {
            "url": url, "direction": direction, "version": version, "username": username, "password": password.expose(),
        }})
    }

    pub(super) async fn put(&self, name: &str, integration: Value) {
        self.put_without_waiting(name, integration).await;
        self.until(name, "it is active", |status| {
            status.state == IntegrationState::Active
        })
        .await;
    }

    pub(super) async fn put_without_waiting(&self, name: &str, integration: Value) {
        let put: IntegrationPut = serde_json::from_value(integration).unwrap();
        self.rest
            .api()
            .put_integration("demo", name, &put)
            .await
            .unwrap();
    }

    pub(super) async fn status(&self, name: &str) -> IntegrationStatus {
        self.rest
            .api()
            .get_integration_status("demo", name)
            .await
            .unwrap()
    }

    #[expect(clippy::print_stdout, reason = "only a failed test shows it")]
    pub(super) async fn until(
        &self,
        name: &str,
        what: &str,
        holds: impl Fn(&IntegrationStatus) -> bool,
    ) {
        let last = Cell::new(None);
        until(what, || async {
            let status = self.status(name).await;
            // A test that fails shows its output.
            if last.replace(Some(status.clone())).as_ref() != Some(&status) {
                println!("{name}, until {what}: {status:?}");
            }
            holds(&status)
        })
        .await;
    }

    /// Waits until nothing is in the backlog, and each message that has matched is counted once. Then it deletes the integration.
    pub(super) async fn account_for(&self, name: &str, matched: u64) -> IntegrationStatus {
        self.until(name, "the sum is right", |status| {
            let (Some(dead), Some(dropped)) = (status.dead_letters, status.dropped) else {
                return false;
            };
            status.backlog_messages == Some(0)
                && status.delivered + dead + dropped + status.looped.unwrap_or(0) == matched
        })
        .await;
        let status = self.status(name).await;
        self.call("delete_integration", name).await;
        status
    }

    pub(super) async fn run(&self, line: &str) {
        let done = self.sandbox.tessera(line).await;
        assert!(done.status.success(), "{line}: {}", text(&done.stderr));
    }

    pub(super) async fn call(&self, operation: &str, name: &str) -> Value {
        let line = format!("api {operation} tenant=demo integration={name}");
        self.json(&line).await
    }

    pub(super) async fn json(&self, line: &str) -> Value {
        let done = self.sandbox.tessera(line).await;
        assert!(done.status.success(), "{line}: {}", text(&done.stderr));
        serde_json::from_slice(&done.stdout).unwrap_or_default()
    }
}
