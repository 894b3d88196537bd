//! The limits of a tenant. They change while devices are connected, and devices are told the reason of a refusal.

use tessera_events::Event;
use tessera_frontend::DropReason;
use tessera_mqtt::{ConnAck, Message, Packet, ProtocolVersion, Qos, ReasonCode};
use tessera_tenancy::LimitCode;

use crate::client::{Device, Hello, message};
use crate::harness::{ACME, BETA, Harness, free, free_but, set_tenant, tenant_id};

async fn try_connect(harness: &Harness, hello: &Hello) -> (Device, ConnAck) {
    let mut device = harness.device().await;
    let answer = device.hello(hello).await;
    (device, answer)
}

#[tokio::test(start_paused = true)]
async fn connections_beyond_the_limit_are_refused_with_its_name_and_value() {
    let harness = Harness::start().await;
    harness.change(set_tenant(ACME, free_but(LimitCode::Connections, 2)));
    let (_first, answer) = try_connect(&harness, &Hello::new(ACME, "a")).await;
    assert_eq!(answer.reason, ReasonCode::Success);
    let (second, answer) = try_connect(&harness, &Hello::new(ACME, "b")).await;
    assert_eq!(answer.reason, ReasonCode::Success);

    let (_, refused) = try_connect(&harness, &Hello::new(ACME, "c")).await;
    assert_eq!(refused.reason, ReasonCode::QuotaExceeded);
    let text = refused.reason_string.unwrap();
    assert_eq!(text.as_str(), "connections 2 reached on plan free");
    assert_eq!(refused.user_properties.get("limit"), Some("connections"));
    assert_eq!(refused.user_properties.get("value"), Some("2"));
    let v3 = Hello {
        version: ProtocolVersion::V311,
        ..Hello::new(ACME, "c")
    };
    assert_eq!(
        try_connect(&harness, &v3).await.1.reason,
        ReasonCode::ServerUnavailable
    );

    let (_other, answer) = try_connect(&harness, &Hello::new(BETA, "c")).await;
    assert_eq!(
        answer.reason,
        ReasonCode::Success,
        "another tenant notices nothing"
    );
    let (_taken, answer) = try_connect(&harness, &Hello::new(ACME, "a")).await;
    assert_eq!(
        answer.reason,
        ReasonCode::Success,
        "taking over a live session always passes"
    );

    second.farewell().await;
    harness.change(set_tenant(ACME, free_but(LimitCode::Connections, 3)));
    let (_third, answer) = try_connect(&harness, &Hello::new(ACME, "c")).await;
    assert_eq!(answer.reason, ReasonCode::Success, "raised live");
}

#[tokio::test(start_paused = true)]
async fn publishes_beyond_the_rate_are_refused_with_its_name_and_value() {
    const SENT: u16 = 60;
    let harness = Harness::start().await;
    let (mut device, _) = try_connect(&harness, &Hello::new(ACME, "flood")).await;
    device.publish_acknowledged("t", "before").await;
    harness.change(set_tenant(ACME, free_but(LimitCode::PublishesPerSecond, 5)));
    for number in 1..=SENT {
        device.publish("t", "x", Qos::AtLeastOnce, number).await;
    }
    let (mut passed, mut refused) = (0, 0);
    for _ in 0..SENT {
        let Packet::PubAck(ack) = device.next().await else {
            panic!("PUBACK comes next")
        };
        if ack.reason == ReasonCode::QuotaExceeded {
            refused += 1;
            let text = ack.reason_string.unwrap();
            assert_eq!(text.as_str(), "publishes_per_second 5 reached on plan free");
        } else {
            passed += 1;
        }
    }
    assert!(passed >= 5, "within the rate some pass: {passed}");
    assert!(refused >= SENT / 2, "beyond it they are refused: {refused}");
    let live = harness.frontend.tenant_live(tenant_id(ACME)).unwrap();
    assert!(
        live.dropped
            .contains(&(DropReason::RateLimited, refused.into()))
    );
    let (mut other, _) = try_connect(&harness, &Hello::new(BETA, "calm")).await;
    let ack = other.publish_acknowledged("t", "x").await;
    assert_eq!(
        ack.reason,
        ReasonCode::NoMatchingSubscribers,
        "another tenant notices nothing"
    );
}

#[tokio::test(start_paused = true)]
async fn a_version_3_publisher_beyond_the_rate_waits_and_its_keep_alive_stands_still() {
    let harness = Harness::start().await;
    let v3 = Hello {
        version: ProtocolVersion::V311,
        keep_alive: 1,
        ..Hello::new(ACME, "flood")
    };
    let (mut device, _) = try_connect(&harness, &v3).await;
    harness.change(set_tenant(ACME, free_but(LimitCode::PublishesPerSecond, 0)));
    device.publish("t", "x", Qos::AtLeastOnce, 1).await;
    // Who has the same keep alive and is silent since then is ended, twice over.
    for _ in 0..2 {
        let (mut silent, _) = try_connect(&harness, &v3.named("silent")).await;
        assert!(silent.next_or_end().await.is_none());
    }
    harness.change(set_tenant(ACME, free()));
    assert!(matches!(device.next().await, Packet::PubAck(_)));
    device.expect_nothing().await;
}

#[tokio::test(start_paused = true)]
async fn a_version_3_publisher_that_waits_for_the_rate_may_hang_up() {
    // The server learns of the close from the socket, without a read.
    let harness = Harness::start_paced().await;
    let mut watcher = harness.watcher().await;
    let v3 = Hello {
        version: ProtocolVersion::V311,
        ..Hello::new(BETA, "flood")
    };
    let (mut device, _) = try_connect(&harness, &v3).await;
    let (mut other, _) = try_connect(&harness, &v3.named("other")).await;
    harness.change(set_tenant(BETA, free_but(LimitCode::PublishesPerSecond, 0)));
    device.publish("t", "x", Qos::AtLeastOnce, 1).await;
    device.hang_up().await;
    // It ends with its node as well.
    other.publish("t", "x", Qos::AtLeastOnce, 1).await;
    harness.frontend.shutdown().await;
    assert!(other.next_or_end().await.is_none());
    assert_eq!(watcher.ended_with().await, ReasonCode::ServerShuttingDown);
}

#[tokio::test(start_paused = true)]
async fn a_refusal_names_the_plan_only_for_a_limit_that_the_plan_has_set() {
    let harness = Harness::start().await;
    let limits = free_but(LimitCode::Connections, 1)
        .with(LimitCode::ClientSubscriptionsMax, Some(1))
        .overriding(LimitCode::Connections);
    harness.change(set_tenant(ACME, limits));
    let mut first = harness.connected(&Hello::new(ACME, "a")).await;
    let (_, refused) = try_connect(&harness, &Hello::new(ACME, "b")).await;
    let text = refused.reason_string.unwrap();
    assert_eq!(text.as_str(), "connections 1 reached, set by an override");
    first.subscribe("a", Qos::AtMostOnce).await;
    let options = tessera_mqtt::SubscriptionOptions::default();
    let second = crate::client::subscription("b", options, None);
    first.send(&second).await;
    let Packet::SubAck(refused) = first.next().await else {
        panic!("SUBACK comes next")
    };
    let text = refused.reason_string.unwrap();
    assert_eq!(
        text.as_str(),
        "client_subscriptions_max 1 reached on plan free"
    );
}

#[tokio::test(start_paused = true)]
async fn what_mqtt_3_cannot_retain_is_acknowledged_and_delivered_the_first_time() {
    for (limit, value) in [
        (LimitCode::RetainedMessages, 1),
        (LimitCode::RetainedBytes, 100),
    ] {
        let harness = Harness::start().await;
        harness.change(set_tenant(ACME, free_but(limit, value)));
        let mut home = harness.connected(&Hello::new(ACME, "home")).await;
        home.retain("kept", "x").await;
        home.subscribe("entity", Qos::AtMostOnce).await;
        let payload = "x".repeat(100);
        let kinds = Hello::of_every_kind(ACME, "gateway");
        for hello in kinds.iter().filter(|hello| !hello.version.is_v5()) {
            let mut gateway = harness.connected(hello).await;
            for qos in [Qos::AtLeastOnce, Qos::ExactlyOnce] {
                let announcement = Message {
                    retain: true,
                    ..message("entity", &payload, qos)
                };
                gateway.publish_message(announcement).await;
                assert_eq!(home.receive_payload().await, payload);
            }
            gateway.farewell().await;
        }
        home.subscribe("entity", Qos::AtMostOnce).await;
        home.expect_nothing().await;
        let expected = Event::LimitReached {
            limit: limit.name(),
            value,
            count: 1,
        };
        assert_eq!(
            harness.told.next("tessera.limit.reached.v1").await,
            expected
        );
        harness.stop().await;
    }
}
