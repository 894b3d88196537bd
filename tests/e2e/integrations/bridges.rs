//! Bridges between the tenant `demo` and the tenant `tiny` as the other broker.

use serde_json::json;
use tessera_api_types::IntegrationStatus;
use tessera_sdk::mqtt::{
    Connected, ForwardedProperties, ForwardedProperty, Message, Qos, SubscribeFilter,
    SubscriptionOptions,
};
use tokio::time::timeout;

use super::rig::Rig;
use crate::dev::{TIMEOUT, text};

#[tokio::test]
async fn two_brokers_share_topics_without_a_loop_or_a_silent_loss() {
    let mut rig = Rig::start().await;
    for (name, version) in [("five", "5"), ("three", "3.1.1")] {
        check_both_directions(&rig, name, version).await;
    }
    check_answers(&rig).await;
    check_retained_copy_and_lost_session(&rig).await;
    rig.dev.stop().await;
}

async fn check_both_directions(rig: &Rig, name: &str, version: &str) {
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
    for direction in ["out", "in"] {
        bridge(rig, name, direction, version).await;
    }
    // An echo or a loop would come before the message of the next round.
    for round in 0..3 {
        pass(&here, &mut there, name, &format!("out {round}"), version).await;
        if version != "5" {
            assert_eq!(next(&mut here).await.payload, format!("out {round}"));
        }
        pass(&there, &mut here, name, &format!("in {round}"), version).await;
    }
    let echoes = if version == "5" { 0 } else { 3 };
    assert_eq!(rig.account_for("in", 6).await.looped, Some(3 - echoes));
    assert_eq!(
        rig.account_for("out", 6 + echoes).await.looped,
        Some(3 + echoes)
    );
}

/// A flow of Node-RED answers with the properties and the payload that it has got.
async fn check_answers(rig: &Rig) {
    let (mut flow, mut device) = (rig.device("demo").await, rig.device("tiny").await);
    flow.client.subscribe("up", Qos::AtLeastOnce).await.unwrap();
    device
        .client
        .subscribe("down", Qos::AtLeastOnce)
        .await
        .unwrap();
    bridge(rig, "up", "in", "5").await;
    bridge(rig, "down", "out", "5").await;
    for qos in [Qos::AtLeastOnce, Qos::AtMostOnce] {
        device.client.publish_to("up", "21.5", qos).await.unwrap();
        let mut answer = next(&mut flow).await;
        answer.topic = "down".try_into().unwrap();
        flow.client.publish(answer).await.unwrap();
        assert_eq!(next(&mut device).await.qos, Qos::AtLeastOnce);
    }
    for name in ["in", "out"] {
        assert_eq!(rig.account_for(name, 2).await.delivered, 2);
    }
}

async fn check_retained_copy_and_lost_session(rig: &Rig) {
    let (mut here, there) = (rig.device("demo").await, rig.device("tiny").await);
    here.client
        .subscribe("state/#", Qos::AtLeastOnce)
        .await
        .unwrap();
    // By default, the bridge would wait for room.
    rig.run("tenant set demo queue_overflow=drop_newest").await;
    // The first checks have left two.
    rig.run("quota set demo retained_messages=3 --reason test")
        .await;
    for topic in ["state/1", "state/2", "state/3"] {
        let mut message = Message::new(topic.try_into().unwrap(), "on");
        (message.qos, message.retain) = (Qos::AtLeastOnce, true);
        there.client.publish(message).await.unwrap();
    }
    let mut target = rig.other_broker("in", "5");
    target["mqtt"]["client_id"] = json!("bridge");
    rig.put("in", json!({"filters": ["state/#"], "target": target}))
        .await;
    let says = |words: &'static str| {
        move |status: &IntegrationStatus| {
            let loss = status.possible_loss.as_ref();
            loss.is_some_and(|loss| loss.message.contains(words))
        }
    };
    rig.until("in", "it tells of the limit", says("not retained"))
        .await;
    there
        .client
        .publish_to("state/4", "live", Qos::AtLeastOnce)
        .await
        .unwrap();
    for payload in ["on", "on", "on", "live"] {
        assert_eq!(next(&mut here).await.payload, payload);
    }
    rig.until("in", "the copies are counted", |status| {
        (status.delivered, status.retained_copied) == (4, Some(1))
    })
    .await;

    rig.run("quota set demo retained_messages=100 --reason test")
        .await;
    rig.client("tiny", "bridge").await.client.disconnect().await;
    rig.until("in", "it tells of the session", says("session"))
        .await;
    assert_eq!(rig.account_for("in", 4 + 3).await.dead_letters, Some(0));
}

/// Creates and tests the integration that is named like its direction.
async fn bridge(rig: &Rig, topic: &str, direction: &str, version: &str) {
    let target = rig.other_broker(direction, version);
    rig.put(direction, json!({"filters": [topic], "target": target}))
        .await;
    let test = rig.call("test_integration", direction).await;
    assert_eq!(test["ok"], true, "{test}");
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
