//! An organization's caps and suspension reach its devices, and it deletes a tenant without losing a message unawares.

use std::process::Output;

use rumqttc::QoS;
use serde_json::{Value, json};

use crate::clients::{Login, v311};
use crate::dev::{Sandbox, text, until};
use crate::integration_alerts::endpoint_that_hangs_up;
use crate::integrations_page::web_service;
use crate::presence::run;

/// An organization with the tenant `plant`.
struct Customer<'a> {
    sandbox: &'a Sandbox,
    key: String,
    device: Login,
}

impl<'a> Customer<'a> {
    async fn new(sandbox: &'a Sandbox) -> Self {
        run(sandbox, "organization create corp").await;
        run(sandbox, "organization set-limits corp --plans free,pro").await;
        let limits = run(
            sandbox,
            "organization set-limits corp --tenants 100 -o json",
        )
        .await;
        assert_eq!(
            (&limits["tenants"], &limits["plans"]),
            (&json!(100), &json!(["free", "pro"]))
        );
        run(
            sandbox,
            "tenant create plant --plan pro --organization corp",
        )
        .await;
        let scopes = "organizations:read,tenants:read,tenants:control,tenants:delete,quotas:read,credentials:read";
        let key = run(
            sandbox,
            &format!("api-key create backend --organization corp --scope {scopes} -o json"),
        )
        .await;
        let created = run(sandbox, "credential create plant pump -o json").await;
        let field = |of: &Value, name: &str| of[name].as_str().unwrap().to_owned();
        Self {
            sandbox,
            key: field(&key, "secret"),
            device: Login {
                port: sandbox.mqtt_port,
                username: field(&created, "mqtt_username"),
                password: field(&created, "secret"),
            },
        }
    }

    async fn tessera(&self, line: &str) -> Output {
        self.sandbox
            .tessera(&format!("{line} --api-key {}", self.key))
            .await
    }

    async fn run(&self, line: &str) -> Value {
        run(
            self.sandbox,
            &format!("{line} -o json --api-key {}", self.key),
        )
        .await
    }

    async fn until_health(&self, state: &str) {
        until(state, || async {
            self.run("tenant health").await[0]["state"] == state
        })
        .await;
    }
}

#[tokio::test]
async fn caps_and_suspensions_reach_devices_and_a_deletion_tells_what_it_discards() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let customer = Customer::new(&sandbox).await;
    Box::pin(suspensions(&customer)).await;
    Box::pin(caps(&customer)).await;
    Box::pin(deletions(&customer)).await;
    dev.stop().await;
}

async fn caps(customer: &Customer<'_>) {
    let zero = text(
        &customer
            .tessera("quota cap plant integrations=0")
            .await
            .stderr,
    );
    assert_eq!(zero.matches("must be at least 1").count(), 1, "{zero}");
    customer.run("quota cap plant connections=1").await;
    // A takeover passes the cap, so it does not matter whether the node has seen the former connection end.
    let mut first = v311::Client::connect(&customer.device, "pump", true).await;
    assert!(v311::Client::refused(&customer.device, "second").await);
    until("the refusal is a problem", || async {
        let health = customer.run("tenant health").await;
        health.to_string().contains("limit_exceeded")
    })
    .await;
    let table = text(&customer.tessera("quota get plant").await.stdout);
    assert!(table.contains("cap"), "{table}");
    customer.run("quota uncap plant connections").await;
    assert!(!v311::Client::refused(&customer.device, "second").await);
    first
        .publish("a", QoS::AtLeastOnce, false, "still connected")
        .await;
}

async fn suspensions(customer: &Customer<'_>) {
    let (sandbox, device) = (customer.sandbox, &customer.device);
    let (url, _service) = web_service().await;
    run(
        sandbox,
        &format!("integration set http plant backend --filter up --url {url}"),
    )
    .await;
    customer.until_health("healthy").await;
    let mut connected = v311::Client::connect(device, "pump", true).await;
    assert_eq!(
        customer.run("tenant suspend plant").await["suspended_for"],
        "owner"
    );
    connected.until_disconnected().await;
    assert!(v311::Client::refused(device, "pump").await);
    customer.until_health("warning").await;
    let waited = sandbox
        .tessera("integration wait plant backend --timeout 1s")
        .await;
    let said = text(&waited.stderr);
    assert!(said.contains("while the tenant is suspended"), "{said}");

    let refusals = async || {
        let listed = customer.run("api list_connect_attempts tenant=plant").await;
        listed.to_string()
    };
    let advice = "`tessera tenant resume plant`";
    until("the refusal is listed", || async {
        refusals().await.contains(advice)
    })
    .await;
    assert!(!refusals().await.contains("$integration-"));

    let by_operator = sandbox.tessera("tenant resume plant").await;
    let said = text(&by_operator.stderr);
    assert_eq!(by_operator.status.code(), Some(3), "{said}");
    assert!(said.contains("--as-owner lifts that"), "{said}");

    run(sandbox, "tenant suspend plant").await;
    let resumed = customer.tessera("tenant resume plant").await;
    let said = text(&resumed.stderr);
    assert_eq!(resumed.status.code(), Some(3), "{said}");
    assert!(
        said.contains("still suspended; the operator keeps"),
        "{said}"
    );
    assert!(!said.contains("resumed"), "{said}");
    assert!(v311::Client::refused(device, "pump").await);
    run(sandbox, "tenant resume plant").await;
    assert!(!v311::Client::refused(device, "pump").await);
    customer.until_health("healthy").await;
}

async fn deletions(customer: &Customer<'_>) {
    let url = endpoint_that_hangs_up().await;
    let failing = format!("integration set http plant stuck --filter waits --url {url}");
    run(customer.sandbox, &failing).await;
    let mut keeper = v311::Client::connect(&customer.device, "keeper", false).await;
    keeper.subscribe("down", QoS::AtLeastOnce).await;
    run(customer.sandbox, "client disconnect plant keeper").await;
    keeper.until_disconnected().await;
    let mut pump = v311::Client::connect(&customer.device, "pump", true).await;
    for topic in ["waits", "waits", "down"] {
        pump.publish(topic, QoS::AtLeastOnce, false, "1").await;
    }
    customer.run("tenant suspend plant").await;
    let refused = customer
        .tessera("tenant delete plant --yes --if-drained")
        .await;
    let message = text(&refused.stderr);
    assert_eq!(refused.status.code(), Some(5), "{message}");
    assert!(message.contains("3 undelivered messages"), "{message}");
    let deleted = customer.tessera("tenant delete plant --yes").await;
    let message = text(&deleted.stderr);
    assert!(
        deleted.status.success() && message.contains("discards 3 undelivered messages"),
        "{message}"
    );

    run(customer.sandbox, "tenant create empty --organization corp").await;
    customer.run("tenant delete empty --yes --if-drained").await;
}
