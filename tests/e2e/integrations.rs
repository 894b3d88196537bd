//! The worker of `tessera dev` delivers to an HTTP endpoint. The modules have the other targets.

mod bridges;
mod endpoint;
mod export;
mod full;
mod postgresql;
mod rig;
mod shared;

use std::cell::Cell;
use std::future::ready;

use serde_json::json;
use tessera_api_types::IntegrationState;
use tessera_sdk::mqtt::{self, Qos};

use self::endpoint::{Endpoint, POISON};
use self::rig::{Rig, publish};
use crate::dev::{text, until};

#[tokio::test]
async fn an_endpoint_gets_each_message_through_refusals_pauses_and_changes() {
    let (mut rig, mut endpoint) = (Rig::start().await, Endpoint::start().await);
    let device = rig.device("demo").await.client;
    let target = json!({"http": {"url": endpoint.url}});
    rig.put("hook", json!({"filters": ["a/#"], "target": target}))
        .await;
    assert_eq!(rig.call("test_integration", "hook").await["ok"], true);
    check_dead_letters(&rig, &device, &mut endpoint).await;
    check_broken_device(&rig, &device, &mut endpoint).await;
    check_wrong_secret(&rig, &device, &mut endpoint).await;

    rig.call("pause_integration", "hook").await;
    let is_paused_in_worker = || ready(rig.worker_metrics().contains(r#"{state="paused"} 1"#));
    until("the worker has paused", is_paused_in_worker).await;
    publish(&device, "a/1", &["queued"]).await;
    device
        .publish_to("a/1", "of QoS 0", Qos::AtMostOnce)
        .await
        .unwrap();
    rig.until("hook", "the messages wait", |status| {
        status.backlog_messages == Some(2)
    })
    .await;
    rig.put(
        "hook",
        json!({"filters": ["b/#"], "paused": false, "target": target}),
    )
    .await;
    publish(&device, "a/1", &["unwanted"]).await;
    publish(&device, "b/1", &["wanted"]).await;
    for (payload, qos) in [("queued", 1), ("of QoS 0", 0), ("wanted", 1)] {
        let message = endpoint.next().await;
        assert_eq!(
            (message.payload.as_deref(), message.qos),
            (Some(payload), qos)
        );
    }
    assert_eq!(
        rig.account_for("hook", 5 + 103 + 3 + 3).await.dead_letters,
        Some(102)
    );

    check_sum_behind_a_suspect(&rig, &device, &mut endpoint).await;
    check_live_qos_0(&rig, &device).await;
    check_fewer_consumers(&rig, &device, &mut endpoint).await;
    rig.dev.stop().await;
}

async fn check_dead_letters(rig: &Rig, device: &mqtt::Client, endpoint: &mut Endpoint) {
    publish(device, "a/1", &["1", "2", POISON, "3", "4"]).await;
    assert_eq!(endpoint.payloads(4).await, ["1", "2", "3", "4"]);
    rig.until("hook", "one is set aside", |status| {
        status.dead_letters == Some(1)
    })
    .await;
    let letters = rig.call("list_dead_letters", "hook").await.to_string();
    let has_response = letters.contains("status 422") && letters.contains("Response: not wanted");
    assert!(has_response, "{letters}");
    until("its tenant is not healthy", || async {
        let health = rig.json("tenant health --tenant demo -o json").await;
        health["problems"].to_string().contains("dead_letters")
    })
    .await;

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

async fn check_broken_device(rig: &Rig, device: &mqtt::Client, endpoint: &mut Endpoint) {
    endpoint.answer_poison_with(400);
    let broken = rig.client("demo", "broken").await.client;
    publish(&broken, "a/2", &[POISON; 102]).await;
    publish(device, "a/1", &["good"]).await;
    assert_eq!(endpoint.payloads(1).await, ["good"]);
    rig.until("hook", "all are set aside", |status| {
        (status.state, status.dead_letters) == (IntegrationState::Active, Some(102))
    })
    .await;
}

/// Receivers answer a wrong signature with 400, like bad content.
async fn check_wrong_secret(rig: &Rig, device: &mqtt::Client, endpoint: &mut Endpoint) {
    endpoint.answer_others_with(400);
    publish(device, "a/1", &["1", "2", "3"]).await;
    rig.until("hook", "it fails", |status| {
        status.state == IntegrationState::Failing
    })
    .await;
    endpoint.answer_others_with(endpoint::CUT_OFF);
    // A witness may overtake, if the receiver is mended just before it.
    let mut payloads = endpoint.payloads(3).await;
    payloads.sort_unstable();
    assert_eq!(payloads, ["1", "2", "3"]);
    rig.until("hook", "the status alone confirms them", |status| {
        status.backlog_messages == Some(0)
    })
    .await;
    endpoint.answer_others_with(200);
}

/// The witness is delivered, but its acknowledgement waits behind the suspect, which needs two more of them.
async fn check_sum_behind_a_suspect(rig: &Rig, device: &mqtt::Client, endpoint: &mut Endpoint) {
    let target = json!({"http": {"url": endpoint.url}});
    rig.put("sum", json!({"filters": ["sum/#"], "target": target}))
        .await;
    endpoint.answer_poison_with(409);
    publish(device, "sum/1", &[POISON]).await;
    publish(device, "sum/2", &["witness"]).await;
    assert_eq!(endpoint.payloads(1).await, ["witness"]);
    let taken_at = rig.status("sum").await.last_error.map(|error| error.at);
    rig.until("sum", "it has failed again", |status| {
        status.last_error.as_ref().map(|error| error.at) > taken_at
    })
    .await;
    let status = rig.status("sum").await;
    assert_eq!(Some(2 - status.delivered), status.backlog_messages);
    until_waiting_is_reported(rig, true).await;
    endpoint.answer_poison_with(200);
    assert_eq!(endpoint.payloads(1).await, [POISON]);
    assert_eq!(rig.account_for("sum", 2).await.delivered, 2);
    until_waiting_is_reported(rig, false).await;
}

/// It reads the database, because the tenant's health shows a waiting message only after a minute.
async fn until_waiting_is_reported(rig: &Rig, is_waiting: bool) {
    let query = "select from integrations where (progress ->> 'oldest_waiting_ms')::numeric > 0";
    let query = format!("select exists ({query})");
    until("the worker has reported whether a message waits", || {
        let found = rig.sandbox.database().psql(&["--command", &query]);
        ready((found.unwrap().trim() == "t") == is_waiting)
    })
    .await;
}

async fn check_live_qos_0(rig: &Rig, device: &mqtt::Client) {
    let mut endpoint = Endpoint::start().await;
    rig.run("tenant set demo integration_qos0=live").await;
    let target = json!({"http": {"url": endpoint.url}});
    rig.put("live", json!({"filters": ["b/#"], "target": target}))
        .await;
    endpoint.answer_poison_with(503);
    publish(device, "b/1", &[POISON]).await;
    rig.until("live", "it fails", |status| {
        status.state == IntegrationState::Failing
    })
    .await;
    let sent = Cell::new(1);
    until("the worker drops QoS 0", || async {
        device
            .publish_to("b/1", "0".repeat(200_000), Qos::AtMostOnce)
            .await
            .unwrap();
        sent.set(sent.get() + 1);
        rig.status("live").await.dropped > Some(0)
    })
    .await;
    endpoint.answer_poison_with(200);
    assert_eq!(endpoint.payloads(1).await, [POISON]);
    rig.account_for("live", sent.get()).await;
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
    assert_eq!(rig.account_for("group", 60).await.delivered, 60);
}
