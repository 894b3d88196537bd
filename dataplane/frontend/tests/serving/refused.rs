//! Messages that are never accepted. They block later messages only where an acknowledgement would hide their loss, and stored
//! ones of older versions must do no harm.

use std::sync::Arc;
use std::time::Duration;

use tessera_frontend::DropReason;
use tessera_mqtt::{Message, Packet, ProtocolVersion, Qos, ReasonCode};
use tessera_retain::{PutOutcome, PutRequest, RetainBounds};
use tessera_tenancy::{Action, Effect, LimitCode};
use tokio::time::Instant;

use crate::client::{Hello, id, message};
use crate::diagnosis::inspection::inspect;
use crate::harness::{
    ACME, Harness, credential_id, free, free_but, set_policy, set_tenant, tenant_id,
};

const QOS1: Qos = Qos::AtLeastOnce;

fn refused(harness: &Harness) -> u64 {
    let live = harness.frontend.tenant_live(tenant_id(ACME)).unwrap();
    let mut dropped = live.dropped.iter();
    dropped
        .find(|(reason, _)| *reason == DropReason::Refused)
        .unwrap()
        .1
}

#[tokio::test(start_paused = true)]
async fn what_comes_behind_a_refused_message_arrives() {
    let harness = Harness::start().await.unhurried();
    let statements = [
        (Effect::Allow, Action::Publish, "#"),
        (Effect::Deny, Action::Publish, "no/#"),
    ];
    harness.change(set_policy(ACME, "one", &statements));
    let mut reader = harness
        .connected(&Hello::new(ACME, "reader").by("two"))
        .await;
    reader.subscribe("#", QOS1).await;
    let deep = "/".repeat(200);
    let messages = [
        ("no/t", "x"),
        ("a/".repeat(128).leak(), "x"),
        (&deep, "x"),
        ("$SYS/broker/connection/x/state", "1"),
        ("$delayed/5/ok", "x"),
        ("$CONTROL/dynamic-security/v1", "x"),
        ("a\tb", "x"),
    ];
    for hello in Hello::of_every_kind(ACME, "publisher") {
        for (topic, payload) in messages {
            let is_v5 = hello.version == ProtocolVersion::V5;
            if !is_v5 && !["no/t", "$SYS/broker/connection/x/state"].contains(&topic) {
                continue;
            }
            let before = refused(&harness);
            let mut device = harness.connected(&hello).await;
            device.publish(topic, payload, Qos::AtMostOnce, 0).await;
            for number in 1..=3 {
                let (topic, payload) = if number == 1 {
                    (topic, payload)
                } else {
                    ("ok", "behind")
                };
                device.publish(topic, payload, QOS1, number).await;
            }
            for number in 1..=3 {
                let Packet::PubAck(ack) = device.next().await else {
                    panic!("PUBACK {number} comes next")
                };
                assert_eq!(ack.packet_id, id(number));
                assert_eq!(ack.reason.is_failure(), is_v5 && number == 1, "{topic}");
            }
            for _ in 2..=3 {
                assert_eq!(reader.receive_payload().await, "behind", "{topic}");
            }
            reader.expect_nothing().await;
            assert_eq!(refused(&harness) - before, 2, "{topic}");
            device.farewell().await;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn version_3_is_disconnected_slowly_for_a_message_beyond_a_limit_and_its_tenant_learns_why() {
    let [hello, ..] = Hello::of_every_kept_kind(ACME, "camera");
    for (limit, value) in [
        (LimitCode::PacketBytesMax, 100),
        (LimitCode::TopicBytesMax, 4),
        (LimitCode::TopicLevelsMax, 2),
    ] {
        let harness = Harness::start().await;
        harness.change(set_tenant(ACME, free_but(limit, value)));
        let began = Instant::now();
        for _ in 0..3 {
            let mut camera = harness.connected(&hello).await;
            camera.publish("t", "before", QOS1, 1).await;
            camera.publish("a/b/c", &"x".repeat(200), QOS1, 2).await;
            assert!(matches!(camera.next().await, Packet::PubAck(ack) if ack.packet_id == id(1)));
            assert_eq!(camera.next_or_end().await, None);
        }
        assert!(began.elapsed() >= Duration::from_secs(6));
        assert_eq!(refused(&harness), 3);
        let broken = inspect(&harness, ACME, "camera", "a/b/c")
            .await
            .broken_connections;
        assert_eq!(broken.len(), 3);
        assert!(broken[0].is_publish_refused && broken[0].detail.contains(limit.name()));
    }
}

#[tokio::test(start_paused = true)]
async fn a_version_5_client_that_disregards_the_largest_size_is_told_and_what_it_sent_before_counts()
 {
    // TCP would lose the last packets if the server closed its socket with unread bytes.
    let harness = Harness::start_paced().await;
    let limits = free().with(LimitCode::PacketBytesMax, Some(1 << 20));
    harness.change(set_tenant(ACME, limits));
    let mut device = harness.connected(&Hello::new(ACME, "publisher")).await;
    device.publish("t", "x", QOS1, 1).await;
    let large = "x".repeat(1_100_000);
    device.publish("t", &large, QOS1, 2).await;
    assert!(matches!(device.next().await, Packet::PubAck(ack) if ack.packet_id == id(1)));
    assert_eq!(device.ended_with().await, ReasonCode::PacketTooLarge);
}

#[tokio::test(start_paused = true)]
async fn refused_bytes_are_read_slowly_also_if_the_client_waits_for_each_acknowledgement() {
    let harness = Harness::start().await.unhurried();
    let mut device = harness.connected(&Hello::new(ACME, "publisher")).await;
    // Each case has 4 MB, for which the connection rests about 600 ms.
    for (topic, count, bytes) in [("$SYS/t", 8, 500_000), ("a\tb", 200, 20_000)] {
        let (began, payload) = (Instant::now(), "x".repeat(bytes));
        for _ in 0..count {
            device.publish(topic, &payload, QOS1, 1).await;
            assert!(matches!(device.next().await, Packet::PubAck(_)));
        }
        device.publish_acknowledged("ok", "behind").await;
        let took = began.elapsed();
        assert!(took >= Duration::from_millis(500), "{topic}: {took:?}");
    }
}

/// Stores the message as an older version did, which still accepted it.
async fn retain_as_before(harness: &Harness, topic: &str) {
    let message = Message {
        retain: true,
        ..message(topic, topic, QOS1)
    };
    let request = PutRequest {
        message: Arc::new(message),
        waited: Duration::ZERO,
        sent_at_ms: None,
        writer: credential_id(ACME, "two").into(),
        bounds: RetainBounds::default(),
        has_room: false,
        origin: None,
        if_version: None,
    };
    let put = harness.retain.submit_put(tenant_id(ACME), &request).await;
    assert!(matches!(put, Ok(PutOutcome::Stored { .. })), "{put:?}");
}

#[tokio::test(start_paused = true)]
async fn an_older_message_with_a_control_character_comes_only_to_those_who_name_its_topic() {
    let harness = Harness::start().await.unhurried();
    for topic in ["site/a", "site/junk\t", "site/z"] {
        retain_as_before(&harness, topic).await;
    }
    for hello in Hello::of_every_kind(ACME, "reader") {
        let mut reader = harness.connected(&hello).await;
        for filter in ["site/#", "site/+"] {
            reader.subscribe(filter, QOS1).await;
            let mut received = [
                reader.receive_payload().await,
                reader.receive_payload().await,
            ];
            received.sort_unstable();
            assert_eq!(received, ["site/a", "site/z"]);
            reader.expect_nothing().await;
        }
        reader.subscribe("site/junk\t", QOS1).await;
        assert_eq!(reader.receive_payload().await, "site/junk\t");
        reader.farewell().await;
    }
    // It can still be removed, and that harms nobody either.
    let mut watcher = harness.connected(&Hello::new(ACME, "watcher")).await;
    watcher.subscribe("site/+/#", QOS1).await;
    watcher.drain().await;
    let mut device = harness.connected(&Hello::new(ACME, "device")).await;
    device.retain("site/junk\t", "").await;
    device.subscribe("site/junk\t", QOS1).await;
    device.expect_nothing().await;
    watcher.expect_nothing().await;
}

#[tokio::test(start_paused = true)]
async fn a_subscription_below_sys_is_granted_only_if_it_matches_a_topic_of_the_server() {
    let harness = Harness::start().await;
    let mut device = harness.connected(&Hello::new(ACME, "monitor")).await;
    for filter in [
        "$SYS/brokers/+/clients/#",
        "$SYS/broker/log/#",
        "$share/g/$SYS/brokers/#",
    ] {
        let codes = device.subscribe(filter, Qos::AtMostOnce).await;
        assert_eq!(codes, [ReasonCode::TopicFilterInvalid], "{filter}");
    }
    let codes = device.subscribe("$SYS/+/uptime", Qos::AtMostOnce).await;
    assert_eq!(codes, [ReasonCode::Success]);
}

#[tokio::test(start_paused = true)]
async fn a_client_identifier_that_is_a_dot_segment_is_refused_and_its_tenant_is_told() {
    let harness = Harness::start().await;
    for client in [".", ".."] {
        for hello in Hello::of_every_kind(ACME, client) {
            let answer = harness.device().await.hello(&hello).await;
            assert_eq!(answer.reason, ReasonCode::ClientIdentifierNotValid);
        }
    }
    let told = harness.told.next("tessera.connection.refused.v1").await;
    let tessera_events::Event::ConnectionRefused(refused) = told else {
        panic!("{told:?}")
    };
    assert_eq!(refused.cause, "client_identifier_invalid");
    assert!(refused.explanation.contains(". and .."), "{refused:?}");
    for client in ["...", ".a", "a/.."] {
        harness.connected(&Hello::new(ACME, client)).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_subscription_to_events_is_refused_while_the_event_log_is_off() {
    let harness = Harness::start().await.unlogged();
    for is_off in [true, false] {
        for hello in Hello::of_every_kind(ACME, "backend") {
            let mut device = harness.connected(&hello).await;
            for filter in ["$SYS/events/dropped", "$share/g/$SYS/events/limit/#"] {
                let codes = device.subscribe(filter, QOS1).await;
                assert_eq!(codes[0].is_failure(), is_off, "{filter}");
            }
        }
        harness.change(set_tenant(ACME, free()));
    }
}

#[tokio::test(start_paused = true)]
async fn the_tenant_is_told_of_a_connect_that_is_refused_before_its_login() {
    let harness = Harness::start().await;
    let hello = Hello {
        will: Some(("$delayed/5/t", "x")),
        ..Hello::new(ACME, "c")
    };
    let answer = harness.device().await.hello(&hello).await;
    assert_eq!(answer.reason, ReasonCode::TopicNameInvalid);
    let told = harness.told.next("tessera.connection.refused.v1").await;
    let tessera_events::Event::ConnectionRefused(refused) = told else {
        panic!("{told:?}")
    };
    assert_eq!(
        (refused.cause, &*refused.username),
        ("connect_invalid", "one")
    );
    assert!(refused.explanation.contains("$delayed"), "{refused:?}");
}
