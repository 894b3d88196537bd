//! Writes that depend on the former retained message.

use std::time::Duration;

use futures_util::future::join_all;
use serde_json::{Value, json};
use tessera_frontend::IF_VERSION_PROPERTY;
use tessera_mqtt::{ForwardedProperties, ForwardedProperty, Message, Qos};
use tessera_tenancy::message::{ExpectedRetained, RetainedChange, RetainedWrite};
use tessera_tenancy::{Action, MessageErrorCode, NewMessage};
use tokio::time::Instant;

use super::rig::{ACME, Call, Rig, message};
use crate::retained::MERGED_BYTES_MAX;

const STATE: &str = "/v1/retained?topic=state";

async fn set(
    rig: &Rig,
    expected: ExpectedRetained,
    payload: &str,
    qos: u8,
) -> Option<MessageErrorCode> {
    let change = RetainedChange::Set(Box::new(NewMessage {
        topic: "state".to_owned(),
        payload: Some(payload.to_owned()),
        qos: Some(qos),
        ..NewMessage::default()
    }));
    let write = RetainedWrite { expected, change };
    let written = rig.publisher.write_retained_for_api(ACME, write).await;
    written.err().map(|error| error.code)
}

fn deadline() -> Instant {
    Instant::now() + Duration::from_mins(1)
}

async fn version(rig: &Rig) -> u64 {
    let client = rig.publisher.api_client(ACME, deadline()).await.unwrap();
    let (login, topic) = (
        &client.accepted_now().unwrap().login,
        "state".try_into().unwrap(),
    );
    login.current_retained(&topic).await.unwrap().version
}

#[tokio::test]
async fn a_write_that_loses_changes_nothing_and_reaches_nobody() {
    use ExpectedRetained::{AnyMessage, NoMessage, Versions};
    use MessageErrorCode::{AlreadyExists, StaleRevision};
    let rig = Rig::start().await;
    let mut device = rig.subscriber("state").await;
    assert_eq!(set(&rig, AnyMessage, "lost", 1).await, Some(StaleRevision));
    assert_eq!(set(&rig, NoMessage, "first", 0).await, None);
    assert_eq!(set(&rig, NoMessage, "lost", 1).await, Some(AlreadyExists));
    let first = Versions(vec![version(&rig).await]);
    assert_eq!(set(&rig, first.clone(), "second", 2).await, None);
    assert_eq!(
        set(&rig, first.clone(), "lost", 1).await,
        Some(StaleRevision)
    );
    assert_eq!(set(&rig, first, "", 1).await, Some(StaleRevision));
    assert_eq!(rig.subscriber("state").await.payloads(1).await, ["second"]);
    assert_eq!(
        set(&rig, Versions(vec![version(&rig).await]), "", 1).await,
        None
    );
    assert_eq!(set(&rig, NoMessage, "third", 1).await, None);
    let first = device.receive().await;
    assert_eq!(
        (first.qos, first.properties),
        (Qos::AtMostOnce, ForwardedProperties::EMPTY)
    );
    assert_eq!(device.payloads(3).await, ["second", "", "third"]);
}

#[tokio::test]
async fn the_store_refuses_a_write_if_a_device_has_published_since_it_was_checked() {
    let rig = Rig::start().await;
    let mut device = rig.subscriber("state").await;
    let condition = format!("{} 1", version(&rig).await);
    let publish = async |payload: &str| {
        let new = json!({"topic": "state", "payload": payload, "retain": true});
        assert_eq!(rig.post("/v1/messages", &new).await.status, 200);
    };
    publish("of the device").await;
    let late = Message {
        qos: Qos::AtLeastOnce,
        retain: true,
        properties: ForwardedProperties::EMPTY
            .with_user_property(IF_VERSION_PROPERTY, &condition)
            .unwrap(),
        ..message("state", b"late")
    };
    let client = rig.publisher.api_client(ACME, deadline()).await.unwrap();
    let result = client
        .publish(vec![late], deadline())
        .await
        .unwrap()
        .remove(0);
    assert_eq!(result.unwrap_err().code, MessageErrorCode::StaleRevision);
    assert_eq!(
        rig.subscriber("state").await.payloads(1).await,
        ["of the device"]
    );
    publish("next").await;
    assert_eq!(device.payloads(2).await, ["of the device", "next"]);
}

#[tokio::test]
async fn merges_at_the_same_time_lose_no_member_and_arrive_in_their_order() {
    const WRITERS: usize = 16;
    let rig = Rig::start().await;
    let mut device = rig.subscriber("state").await;
    let merge = async |writer: usize| {
        rig.post(STATE, &json!({writer.to_string(): true}))
            .await
            .status
    };
    assert_eq!(join_all((0..WRITERS).map(merge)).await, [200; WRITERS]);
    for members in 1..=WRITERS {
        let state: Value = serde_json::from_slice(&device.receive().await.payload).unwrap();
        assert_eq!(state.as_object().unwrap().len(), members, "{state}");
    }
}

#[tokio::test]
async fn a_merge_keeps_the_properties_of_a_device_but_takes_no_condition_from_it() {
    let rig = Rig::start().await;
    let mut device = rig.subscriber("state").await;
    let own = ForwardedProperty::ContentType("application/x-pump");
    let properties = [own, ForwardedProperty::User(IF_VERSION_PROPERTY, "7 0")];
    let reported = Message {
        retain: true,
        properties: ForwardedProperties::from_properties(properties).unwrap(),
        ..message("state", br#"{"mode":"eco"}"#)
    };
    device.publish(reported.clone()).await;
    assert_eq!(device.receive().await.properties, reported.properties);
    assert_eq!(rig.subscriber("state").await.payloads(1).await.len(), 1);
    assert_eq!(rig.post(STATE, &json!({"fan": 2})).await.status, 200);
    let merged = device.receive().await;
    assert_eq!(merged.payload, r#"{"fan":2,"mode":"eco"}"#);
    assert_eq!(
        merged.properties,
        ForwardedProperties::from_properties([own]).unwrap()
    );
}

#[tokio::test]
async fn a_request_that_cannot_be_done_as_it_says_is_refused() {
    let rig = Rig::start().await;
    assert_eq!(
        set(&rig, ExpectedRetained::NoMessage, "21.5", 1).await,
        None
    );
    let (empty, plain) = (json!({}), json!({"topic": "state", "payload": "x"}));
    let forged = json!({"topic": "t", "payload": "x", "user_properties": [{"name": IF_VERSION_PROPERTY, "value": "0 1"}]});
    let long = json!({"a": "x".repeat(MERGED_BYTES_MAX)});
    for (call, status, cause) in [
        (Call::json(STATE, &empty), 422, "no JSON object"),
        (Call::json(STATE, &json!([])), 422, "must be a JSON object"),
        (Call::new(STATE, "{"), 400, "EOF"),
        (Call::json("/v1/retained", &empty), 400, "`topic`"),
        (
            Call::json("/v1/retained?topic=a&qos=0", &empty),
            400,
            "only the parameter",
        ),
        (Call::json("/v1/retained?topic=a/%23", &empty), 422, "topic"),
        (
            Call::json("/v1/retained?topic=a", &long),
            413,
            "262144 bytes",
        ),
        (
            Call::json(STATE, &empty).with("If-Match", "*"),
            400,
            "if-match",
        ),
        (
            Call::json("/v1/messages", &plain).with("If-None-Match", "*"),
            400,
            "if-none-match",
        ),
        (Call::json("/v1/messages", &forged), 422, "reserved"),
    ] {
        let answer = rig.send(&call).await;
        let detail = answer.body["detail"].as_str().unwrap_or_default();
        assert!(
            answer.status == status && detail.contains(cause),
            "{cause}: {answer:?}"
        );
    }
    assert_eq!(rig.subscriber("#").await.payloads(1).await, ["21.5"]);
    // Without the right, nothing tells what the topic has.
    rig.allow_only(&[(Action::Publish, "other")]);
    assert_eq!(rig.post(STATE, &empty).await.status, 403);
}
