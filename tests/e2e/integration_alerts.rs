//! A customer's webhook and event log hear that an integration fails, drops and recovers.

use std::future::ready;

use serde_json::json;
use tessera_api_types::Event;
use tessera_api_types::context::Context;
use tessera_sdk::mqtt::{self, ConnectOptions, Qos};
use tokio::net::TcpListener;

use crate::dev::{Sandbox, TIMEOUT, until};
use crate::integrations_page::web_service;
use crate::presence::{Receiver, run};

#[tokio::test]
async fn a_webhook_hears_that_an_integration_fails_drops_and_recovers() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    run(&sandbox, "quota set demo queue_messages=2").await;
    run(&sandbox, "tenant set demo queue_overflow=drop_oldest").await;
    let webhook = Receiver::add(&sandbox, "alerts").await;
    let set = |url: &str| format!("integration set http demo backend --filter a --url {url}");
    run(&sandbox, &set(&endpoint_that_hangs_up().await)).await;

    let context = Context::read(&sandbox.data().join("dev.json"))
        .unwrap()
        .unwrap();
    let login = &context.tenant(Some("demo")).unwrap().credentials[0];
    let options = ConnectOptions::new("127.0.0.1", context.mqtt_port).timeout(TIMEOUT);
    let connecting = mqtt::connect(options.login(&login.username, login.password.expose()));
    let device = Box::pin(connecting).await.unwrap();
    for _ in 0..5 {
        device
            .client
            .publish_to("a", "1", Qos::AtLeastOnce)
            .await
            .unwrap();
    }
    let alerts = || -> Vec<Event> {
        let mut events = webhook.accepted.lock().unwrap().clone();
        events.retain(|event| event.data.integration.as_deref() == Some("backend"));
        events
    };
    until("it has dropped", || ready(!alerts().is_empty())).await;
    let pass_five_minutes_once = async |condition: &str, count: usize| {
        let pass = format!(
            "update integrations set checked_at = checked_at - interval '5 minutes', check_at = now()
            where name = 'backend' and health ->> 'condition' = '{condition}' and check_at > now() returning 'passed'"
        );
        let has_passed = || ready(sandbox.database().sql(&pass).unwrap().contains("passed"));
        until(condition, has_passed).await;
        until("the webhook has the event", || {
            ready(alerts().len() == count)
        })
        .await;
    };
    pass_five_minutes_once("failing", 2).await;

    let (url, _service) = web_service().await;
    run(&sandbox, &set(&url)).await;
    pass_five_minutes_once("working", 3).await;
    let seen = alerts()
        .into_iter()
        .map(|event| json!([event.kind, event.data.cause, event.data.alert_number]));
    let expected = json!([
        ["tessera.integration.dropping.v1", "dropped", 1],
        ["tessera.integration.failing.v1", "delivery_failed", 2],
        ["tessera.integration.recovered.v1", null, 3],
    ]);
    assert_eq!(seen.collect::<serde_json::Value>(), expected);
    let logged = run(
        &sandbox,
        "api list_events tenant=demo type=tessera.integration.failing.v1",
    )
    .await;
    assert!(logged.to_string().contains(&alerts()[1].id), "{logged}");
    dev.stop().await;
}

pub(crate) async fn endpoint_that_hangs_up() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/", listener.local_addr().unwrap());
    tokio::spawn(async move { while listener.accept().await.is_ok() {} });
    url
}
