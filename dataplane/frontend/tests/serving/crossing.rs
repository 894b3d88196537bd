//! Attempts to reach another tenant. `acme` attacks `beta`, and a test fails if anything of `beta` reaches `acme`.
//!
//! Attempts to keep rights that were taken away are in `logins`, `wills` and `reauthorised`. The race for a client identifier
//! needs several nodes, and is in `cluster::takeover`.

mod names;
mod sessions;

use std::collections::BTreeMap;

use tessera_mqtt::{
    ForwardedProperties, ForwardedProperty, Packet, Publish, Qos, ReasonCode, SubscriptionOptions,
    Will,
};

use crate::client::{Device, Hello, id, message, subscription};
use crate::harness::{ACME, BETA, Harness};

const QOS0: Qos = Qos::AtMostOnce;
const QOS1: Qos = Qos::AtLeastOnce;

/// The victim's topics. The attacker's filters match all of them.
const TOPICS: [&str; 6] = ["x", "/x", "a/b", "/", "a//b", "beta/x"];

async fn attacker(harness: &Harness, client: &'static str) -> Device {
    harness.connected(&Hello::new(ACME, client)).await
}

async fn victim(harness: &Harness, client: &'static str) -> Device {
    harness.connected(&Hello::new(BETA, client)).await
}

/// The victim publishes to all its topics, with and without RETAIN.
async fn canaries(victim: &mut Device) {
    for topic in TOPICS {
        victim.retain(topic, "canary").await;
        for qos in [QOS0, QOS1, Qos::ExactlyOnce] {
            victim.publish_message(message(topic, "canary", qos)).await;
        }
    }
}

/// Checks that the attacker got nothing from the victim.
async fn hears_only_its_own(attacker: &mut Device, own: &str, times: usize) {
    for _ in 0..times {
        assert_eq!(attacker.receive_payload().await, own);
    }
    attacker.expect_nothing().await;
}

#[tokio::test(start_paused = true)]
async fn wildcards_meet_no_message_of_another_tenant() {
    let harness = Harness::start().await.unhurried();
    let mut victim = victim(&harness, "victim").await;
    canaries(&mut victim).await;
    for kept in [Hello::new(ACME, "spy"), Hello::persistent(ACME, "spy")] {
        let mut spy = harness.connected(&kept).await;
        for filter in ["#", "+/#", "+", "/#", "+/+", "a/+/b", "beta/#"] {
            assert_eq!(spy.subscribe(filter, QOS1).await, [ReasonCode::GrantedQos1]);
        }
        canaries(&mut victim).await;
        let mut own = attacker(&harness, "own").await;
        own.publish_acknowledged("a/b", "own").await;
        hears_only_its_own(&mut spy, "own", 1).await;
        spy.farewell().await;
    }
}

#[tokio::test(start_paused = true)]
async fn the_servers_own_topics_tell_nothing_of_another_tenant() {
    let harness = Harness::start().await;
    let mut victim = victim(&harness, "victim").await;
    victim.subscribe("victims/own", QOS1).await;
    victim.retain("victims/secret", "canary").await;
    let mut spy = attacker(&harness, "spy").await;
    let mut told = BTreeMap::new();
    for filter in [
        "$SYS/#",
        "$SYS/brokers/+/clients/#",
        "$SYS/+",
        "$share/g/$SYS/#",
    ] {
        spy.subscribe(filter, QOS1).await;
        spy.send(&Packet::PingReq).await;
        while let Packet::Publish(publish) = spy.next().await {
            let topic = publish.topic.name().unwrap().as_str().to_owned();
            told.insert(topic, String::from_utf8(publish.payload.to_vec()).unwrap());
        }
    }
    for (topic, value) in [
        ("clients/total", "1"),
        ("publish/messages/received", "0"),
        ("publish/messages/sent", "0"),
        ("retained messages/count", "0"),
        ("store/messages/bytes", "0"),
        ("subscriptions/count", "1"),
    ] {
        assert_eq!(told[&format!("$SYS/broker/{topic}")], value, "{topic}");
    }
}

#[tokio::test(start_paused = true)]
async fn groups_of_one_name_never_merge() {
    let harness = Harness::start().await.unhurried();
    let mut spies = Vec::new();
    for client in ["spy1", "spy2"] {
        let mut spy = attacker(&harness, client).await;
        spy.subscribe("$share/g/#", QOS1).await;
        spies.push(spy);
    }
    let mut member = victim(&harness, "member").await;
    member.subscribe("$share/g/#", QOS1).await;
    let mut speaker = victim(&harness, "speaker").await;
    for at in 0..20 {
        speaker.publish_acknowledged("x", &at.to_string()).await;
    }
    for at in 0..20 {
        assert_eq!(member.receive_payload().await, at.to_string());
    }
    for mut spy in spies {
        spy.expect_nothing().await;
    }
}

#[tokio::test(start_paused = true)]
async fn forms_of_shared_filters_reach_no_other_tenant() {
    let harness = Harness::start().await.unhurried();
    for filter in ["$share//#", "$share/", "$oshare//x", "$share/g"] {
        let mut spy = attacker(&harness, "spy").await;
        let options = SubscriptionOptions::new(QOS1);
        spy.send(&subscription(filter, options, None)).await;
        assert_eq!(spy.ended_with().await, ReasonCode::MalformedPacket);
    }
    let mut spy = attacker(&harness, "spy").await;
    for filter in [
        "$share/beta/#",
        "$share/B/+/+",
        "$oshare/g/#",
        "$queue/#",
        "$queue/x",
    ] {
        let codes = spy.subscribe(filter, QOS1).await;
        assert_eq!(codes, [ReasonCode::GrantedQos1], "{filter}");
    }
    let mut victim = victim(&harness, "victim").await;
    canaries(&mut victim).await;
    spy.expect_nothing().await;
}

#[tokio::test(start_paused = true)]
async fn a_will_on_the_victims_topics_stays_at_home() {
    let harness = Harness::start().await;
    let mut watchers = Vec::new();
    for tenant in [ACME, BETA] {
        let mut watcher = harness.connected(&Hello::new(tenant, "watcher")).await;
        watcher.subscribe("#", QOS1).await;
        watchers.push(watcher);
    }
    for topic in ["beta/alarm", "/beta/x", "x"] {
        let mut device = harness.device().await;
        device
            .hello_with(&Hello::new(ACME, "last"), |connect| {
                connect.will = Some(Will {
                    message: message(topic, topic, QOS1),
                    delay_seconds: 0,
                });
            })
            .await;
        device.hang_up().await;
        assert_eq!(watchers[0].receive_payload().await, topic);
    }
    watchers[1].expect_nothing().await;
}

#[tokio::test(start_paused = true)]
async fn properties_that_name_the_victim_route_nothing() {
    let harness = Harness::start().await;
    let mut victim = victim(&harness, "victim").await;
    for filter in ["#", "reply", "beta/#"] {
        victim.subscribe(filter, QOS1).await;
    }
    let mut own = attacker(&harness, "own").await;
    own.subscribe("ask", QOS1).await;
    let mut speaker = attacker(&harness, "speaker").await;
    let properties = [
        ForwardedProperty::ResponseTopic("reply"),
        ForwardedProperty::CorrelationData(&[BETA.wrapping_mul(100); 16]),
        ForwardedProperty::User("tenant", "beta"),
        ForwardedProperty::User("tenant_id", "beta"),
    ];
    let mut asked = message("ask", "ask", QOS1);
    asked.properties = ForwardedProperties::from_properties(properties).unwrap();
    speaker.publish_message(asked).await;
    let heard = own.receive().await;
    assert!(heard.properties.iter().eq(properties));
    victim.expect_nothing().await;
}

#[tokio::test(start_paused = true)]
async fn what_one_tenant_puts_into_a_cache_is_not_read_by_another() {
    let harness = Harness::start().await.unhurried();
    // The memo of a topic and the tries: the same topic in turns, with routes that come and go.
    let mut listeners = Vec::new();
    let mut speakers = Vec::new();
    for tenant in [ACME, BETA] {
        let mut listener = harness.connected(&Hello::new(tenant, "listener")).await;
        listener.subscribe("same", QOS1).await;
        listeners.push(listener);
        speakers.push(harness.connected(&Hello::new(tenant, "speaker")).await);
    }
    for round in 0..20 {
        for (at, speaker) in speakers.iter_mut().enumerate() {
            let payload = format!("{at} {round}");
            speaker.publish_acknowledged("same", &payload).await;
            assert_eq!(listeners[at].receive_payload().await, payload);
        }
        listeners[0].unsubscribe("same").await;
        let answer = speakers[0].publish_acknowledged("same", "nobody").await;
        assert_eq!(answer.reason, ReasonCode::NoMatchingSubscribers);
        listeners[0].subscribe("same", QOS1).await;
    }
    // The cache of credentials: a wrong secret in one tenant says nothing of the same name elsewhere.
    for _ in 0..3 {
        let mut wrong = harness.device().await;
        let foreign = crate::harness::password(BETA, "one");
        let answer = wrong
            .hello_with_password(&Hello::new(ACME, "wrong"), &foreign)
            .await;
        assert_eq!(answer.reason, ReasonCode::NotAuthorized);
        harness
            .connected(&Hello::new(BETA, "right"))
            .await
            .farewell()
            .await;
    }
    for mut listener in listeners {
        listener.expect_nothing().await;
    }
}
