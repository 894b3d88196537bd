//! The owner of a tenant that fills up behind a dead target hears of it, and is told what to do.

use std::future::ready;

use serde_json::{Value, json};
use tessera_api_types::context::Context;
use tessera_sdk::mqtt::{self, ConnectOptions, Qos};

use crate::dev::{Sandbox, TIMEOUT, text, until};
use crate::integration_alerts::endpoint_that_hangs_up;
use crate::presence::{Receiver, run};

/// The problem of this kind, when health has it.
async fn until_problem(sandbox: &Sandbox, kind: &str) -> Value {
    let find = async || {
        let health = run(sandbox, "tenant health --tenant demo -o json").await;
        let mut problems = health["problems"].as_array().unwrap().iter();
        problems.find(|problem| problem["kind"] == kind).cloned()
    };
    until(kind, || async { find().await.is_some() }).await;
    find().await.unwrap()
}

#[tokio::test]
async fn an_event_health_explain_and_doctor_name_the_backlog_for_which_publishers_wait() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    run(&sandbox, "quota set demo session_bytes=100000").await;
    let webhook = Receiver::add(&sandbox, "alerts").await;
    let dead = endpoint_that_hangs_up().await;
    run(
        &sandbox,
        &format!("event-webhook set demo deaf --url {dead}"),
    )
    .await;
    run(
        &sandbox,
        &format!("integration set http demo backend --filter a --url {dead}"),
    )
    .await;

    let context = Context::read(&sandbox.data().join("dev.json"))
        .unwrap()
        .unwrap();
    let login = &context.tenant(Some("demo")).unwrap().credentials[0];
    let options = ConnectOptions::new("127.0.0.1", context.mqtt_port).timeout(TIMEOUT);
    let connecting = mqtt::connect(options.login(&login.username, login.password.expose()));
    let device = Box::pin(connecting).await.unwrap();
    let publish = async |count| {
        for _ in 0..count {
            let sending = device
                .client
                .publish_to("a", "x".repeat(4_000), Qos::AtLeastOnce);
            sending.await.unwrap();
        }
    };
    publish(20).await;
    let warning = || {
        let events = webhook.accepted.lock().unwrap().clone();
        events
            .into_iter()
            .find(|event| event.kind == "tessera.limit.usage.v1")
    };
    until("the webhook has the warning", || ready(warning().is_some())).await;
    let warning = warning().unwrap().data;
    assert_eq!(
        json!([warning.percent, warning.integration, warning.queue]),
        json!([80, "backend", "backlog"])
    );
    assert!(
        warning
            .explanation
            .unwrap()
            .contains("publishers will wait")
    );
    until_problem(&sandbox, "storage_filling").await;
    until_problem(&sandbox, "webhook_failing").await;

    let checking = async {
        let waiting = until_problem(&sandbox, "publishers_waiting").await;
        assert_eq!(
            waiting["queue"],
            json!({"kind": "backlog", "name": "backend"})
        );
        for line in [
            "tenant health --tenant demo",
            "explain demo --topic a --client-id nobody",
            "doctor",
        ] {
            let said = text(&sandbox.tessera(line).await.stdout);
            let said = Vec::from_iter(said.split_whitespace()).join(" ");
            for part in [
                "Publishers are waiting",
                "tessera integration get demo backend",
            ] {
                assert!(said.contains(part), "{line}: {said}");
            }
        }
    };
    tokio::select! {
        () = publish(20) => panic!("more was acknowledged than the tenant may store"),
        () = checking => {}
    }
    dev.stop().await;
}
