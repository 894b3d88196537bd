//! The worker of `tessera dev` delivers to an HTTP endpoint, and exchanges messages with a second tenant as another broker.

mod endpoint;

use std::future::ready;

use serde_json::{Value, json};
use tessera_api_types::context::{Context, Login};
use tessera_api_types::{IntegrationPut, IntegrationState, IntegrationStatus};
use tessera_sdk::mqtt::{
    self, ConnectOptions, Connected, ForwardedProperties, ForwardedProperty, Message, Qos,
    SubscribeFilter, SubscriptionOptions,
};
use tessera_sdk::rest::Client;
use tokio::time::timeout;

use self::endpoint::{Endpoint, POISON};
use crate::dev::{Dev, Sandbox, TIMEOUT, text, until};
use crate::figures::get;

#[tokio::test]
async fn an_endpoint_gets_each_message_through_refusals_pauses_and_changes() {
    let (mut rig, mut endpoint) = (Rig::start().await, Endpoint::start().await);
    let device = rig.device("demo").await.client;
    let target = json!({"http": {"url": endpoint.url}});
    rig.put("hook", json!({"filters": ["a/#"], "target": target}))
        .await;
    assert_eq!(rig.call("test_integration", "hook").await["ok"], true);
    check_dead_letters(&rig, &device, &mut endpoint).await;
    check_refusals_in_a_row(&rig, &device, &mut endpoint).await;

    publish(&device, "a/1", &["queued"]).await;
    rig.until("hook", "the message waits", |status| {
        status.backlog_messages == Some(1)
    })
    .await;
    rig.put(
        "hook",
        json!({"filters": ["b/#"], "paused": false, "target": target}),
    )
    .await;
    publish(&device, "a/1", &["unwanted"]).await;
    publish(&device, "b/1", &["wanted"]).await;
    assert_eq!(endpoint.payloads(2).await, ["queued", "wanted"]);

    check_qos_0(&rig, &device, &mut endpoint).await;
    check_fewer_consumers(&rig, &device, &mut endpoint).await;
    rig.dev.stop().await;
}

async fn check_dead_letters(rig: &Rig, device: &mqtt::Client, endpoint: &mut Endpoint) {
    publish(device, "a/1", &["1", "2", POISON, "3", "4"]).await;
    assert_eq!(endpoint.payloads(4).await, ["1", "2", "3", "4"]);
    let letters = rig.call("list_dead_letters", "hook").await.to_string();
    assert!(letters.contains("status 422"), "{letters}");

    endpoint.answer_poison_with(200);
    rig.call("resend_dead_letters", "hook").await;
    let resent = endpoint.next().await;
    assert!(letters.contains(&resent.id), "{letters}");
    assert_eq!(
        (resent.topic.as_str(), resent.client_id.as_deref()),
        ("a/1", Some("device"))
    );
    assert!(resent.user_properties.is_empty());
    rig.until("hook", "all are delivered", |status| {
        (status.delivered, status.dead_letters) == (5, Some(0))
    })
    .await;
}

/// Leaves the integration paused.
async fn check_refusals_in_a_row(rig: &Rig, device: &mqtt::Client, endpoint: &mut Endpoint) {
    endpoint.answer_poison_with(400);
    publish(device, "a/1", &[POISON; 102]).await;
    let is_paused = |status: &IntegrationStatus| status.state == IntegrationState::Paused;
    rig.until("hook", "it pauses itself", |status| {
        is_paused(status) && (status.dead_letters, status.backlog_messages) == (Some(100), Some(2))
    })
    .await;
    endpoint.answer_poison_with(200);
    rig.call("resume_integration", "hook").await;
    assert_eq!(endpoint.payloads(2).await, [POISON; 2]);
    rig.until("hook", "it is active again", |status| {
        status.state == IntegrationState::Active
    })
    .await;
    rig.call("pause_integration", "hook").await;
    let is_paused_in_worker = || ready(rig.worker_metrics().contains(r#"{state="paused"} 1"#));
    until("the worker has paused", is_paused_in_worker).await;
}

async fn check_qos_0(rig: &Rig, device: &mqtt::Client, endpoint: &mut Endpoint) {
    endpoint.answer_poison_with(503);
    publish(device, "b/1", &[POISON]).await;
    rig.until("hook", "it fails", |status| {
        status.state == IntegrationState::Failing
    })
    .await;
    until("the worker drops QoS 0", || async {
        device
            .publish_to("b/1", "0".repeat(200_000), Qos::AtMostOnce)
            .await
            .unwrap();
        rig.status("hook").await.dropped > Some(0)
    })
    .await;
    endpoint.answer_poison_with(200);
    assert_eq!(endpoint.payloads(1).await, [POISON]);
    // Messages of QoS 0 may still follow, so the next check has an endpoint of its own.
    rig.call("delete_integration", "hook").await;
    *endpoint = Endpoint::start().await;
}

async fn check_fewer_consumers(rig: &Rig, device: &mqtt::Client, endpoint: &mut Endpoint) {
    let target = json!({"http": {"url": endpoint.url}});
    let with =
        |consumers: u8| json!({"filters": ["c/#"], "consumers": consumers, "target": target});
    rig.put("group", with(4)).await;
    endpoint.answer_poison_with(503);
    publish(device, "c/1", &[POISON; 40]).await;
    rig.put_without_waiting("group", with(2)).await;
    endpoint.answer_poison_with(200);
    endpoint.payloads(40).await;
    until("two consumers are left", || async {
        let listed = rig.sandbox.tessera("api list_integration_workers").await;
        text(&listed.stdout)
            .replace(' ', "")
            .contains(r#""consumers":2,"#)
    })
    .await;
    publish(device, "c/1", &["later"; 20]).await;
    assert_eq!(endpoint.payloads(20).await, ["later"; 20]);
    rig.until("group", "nothing is left", |status| {
        (status.backlog_messages, status.dropped) == (Some(0), Some(0))
    })
    .await;
}

#[tokio::test]
async fn two_brokers_share_topics_without_a_loop() {
    let mut rig = Rig::start().await;
    for (name, version) in [("five", "5"), ("three", "3.1.1")] {
        let (mut here, mut there) = (rig.device("demo").await, rig.device("tiny").await);
        let options = SubscriptionOptions {
            no_local: true,
            retain_as_published: true,
            ..SubscriptionOptions::new(Qos::AtLeastOnce)
        };
        for device in [&here, &there] {
            let filter = SubscribeFilter::new(name.try_into().unwrap(), options);
            device.client.subscribe_all(vec![filter]).await.unwrap();
        }
        rig.bridge(name, version).await;
        // An echo or a loop would come before the message of the next round.
        for round in 0..3 {
            pass(&here, &mut there, name, &format!("out {round}"), version).await;
            if version != "5" {
                assert_eq!(next(&mut here).await.payload, format!("out {round}"));
            }
            pass(&there, &mut here, name, &format!("in {round}"), version).await;
        }
    }
    rig.dev.stop().await;
}

async fn pass(from: &Connected, to: &mut Connected, topic: &str, payload: &str, version: &str) {
    let properties = [
        ForwardedProperty::ContentType("text/plain"),
        ForwardedProperty::User("unit", "bar"),
    ];
    let mut sent = Message::new(topic.try_into().unwrap(), payload.to_owned());
    (sent.qos, sent.retain) = (Qos::AtLeastOnce, true);
    sent.properties = ForwardedProperties::from_properties(properties).unwrap();
    from.client.publish(sent).await.unwrap();
    let received = next(to).await;
    assert_eq!(text(&received.payload), payload);
    if version == "5" {
        assert!(
            received.retain && received.properties.iter().take(2).eq(properties),
            "{received:?}"
        );
    }
}

async fn next(device: &mut Connected) -> Message {
    timeout(TIMEOUT, device.messages.next())
        .await
        .unwrap()
        .unwrap()
        .message
}

/// Publishes without pauses, so that the messages share batches.
async fn publish(device: &mqtt::Client, topic: &str, payloads: &[&'static str]) {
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

struct Rig {
    dev: Dev,
    sandbox: Sandbox,
    context: Context,
    rest: Client,
}

impl Rig {
    async fn start() -> Self {
        let sandbox = Sandbox::new();
        let dev = sandbox.start().await;
        let context = Context::read(&sandbox.data().join("dev.json"))
            .unwrap()
            .unwrap();
        let rest = Client::builder(&context.api_url)
            .api_key(context.platform_api_key.expose())
            .build()
            .unwrap();
        Self {
            dev,
            sandbox,
            context,
            rest,
        }
    }

    fn worker_metrics(&self) -> String {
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

    async fn device(&self, tenant: &str) -> Connected {
        let Login { username, password } = self.login(tenant);
        let options = ConnectOptions::new("127.0.0.1", self.context.mqtt_port)
            .client_id("device")
            .timeout(TIMEOUT);
        Box::pin(mqtt::connect(options.login(username, password.expose())))
            .await
            .unwrap()
    }

    /// Shares a topic between `demo` and `tiny`, in both directions.
    async fn bridge(&self, topic: &str, version: &str) {
        let Login { username, password } = self.login("tiny");
        let url = format!("mqtt://127.0.0.1:{}", self.context.mqtt_port);
        for direction in ["out", "in"] {
            let name = format!("{topic}-{direction}");
            let target = json!({
                "url": url, "direction": direction, "version": version, "username": username, "password": password.expose(),
            });
            self.put(
                &name,
                json!({"filters": [topic], "target": {"mqtt": target}}),
            )
            .await;
            let test = self.call("test_integration", &name).await;
            assert_eq!(test["ok"], true, "{test}");
        }
    }

    async fn put(&self, name: &str, integration: Value) {
        self.put_without_waiting(name, integration).await;
        self.until(name, "it is active", |status| {
            status.state == IntegrationState::Active
        })
        .await;
    }

    async fn put_without_waiting(&self, name: &str, integration: Value) {
        let put: IntegrationPut = serde_json::from_value(integration).unwrap();
        self.rest
            .api()
            .put_integration("demo", name, &put)
            .await
            .unwrap();
    }

    async fn status(&self, name: &str) -> IntegrationStatus {
        self.rest
            .api()
            .get_integration_status("demo", name)
            .await
            .unwrap()
    }

    async fn until(&self, name: &str, what: &str, holds: impl Fn(&IntegrationStatus) -> bool) {
        until(what, || async { holds(&self.status(name).await) }).await;
    }

    async fn call(&self, operation: &str, name: &str) -> Value {
        let line = format!("api {operation} tenant=demo integration={name}");
        let done = self.sandbox.tessera(&line).await;
        assert!(done.status.success(), "{line}: {}", text(&done.stderr));
        serde_json::from_slice(&done.stdout).unwrap_or_default()
    }
}
