//! What a credential's policy allows. It changes while devices are connected.

use tessera_mqtt::{Packet, ProtocolVersion, Qos, ReasonCode};
use tessera_tenancy::{Action, Effect};

use crate::client::{Device, Hello, id};
use crate::harness::{ACME, Harness, set_policy};

const ALLOW: Effect = Effect::Allow;
const DENY: Effect = Effect::Deny;
const PUBLISH: Action = Action::Publish;
const SUBSCRIBE: Action = Action::Subscribe;

const QOS0: Qos = Qos::AtMostOnce;
const QOS1: Qos = Qos::AtLeastOnce;

/// A client that gets every message.
async fn service(harness: &Harness) -> Device {
    let hello = Hello::new(ACME, "service").by("two");
    let mut service = harness.connected(&hello).await;
    service.subscribe("#", QOS1).await;
    service
}

#[tokio::test(start_paused = true)]
async fn publishes_that_are_not_allowed_are_refused_and_reach_nobody() {
    let harness = Harness::start().await;
    let own = "v1/{username}/{client_id}/#";
    harness.change(set_policy(ACME, "one", &[(ALLOW, PUBLISH, own)]));
    let mut service = service(&harness).await;
    for hello in Hello::of_every_kind(ACME, "c-1") {
        let refused = harness.frontend.metrics().publishes_refused.get();
        let mut device = harness.connected(&hello).await;
        device.publish("v1/one/c-2/up", "no", QOS0, 0).await;
        device.publish_acknowledged("v1/one/c-1/up", "yes").await;
        assert_eq!(service.receive_payload().await, "yes");
        for qos in [QOS1, Qos::ExactlyOnce] {
            device.publish("v1/one/c-2/up", "no", qos, 7).await;
            let (Packet::PubAck(ack) | Packet::PubRec(ack)) = device.next().await else {
                panic!("an acknowledgement comes next")
            };
            assert_eq!(ack.packet_id, id(7));
            // Version 3 has no word for it.
            if hello.version == ProtocolVersion::V5 {
                assert_eq!(ack.reason, ReasonCode::NotAuthorized);
                assert!(ack.reason_string.is_some());
            }
        }
        service.expect_nothing().await;
        let refused = harness.frontend.metrics().publishes_refused.get() - refused;
        assert_eq!(refused, 3);
        device.farewell().await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_subscription_is_granted_within_what_is_allowed_and_apart_from_what_is_denied() {
    let harness = Harness::start().await;
    let statements = [
        (ALLOW, SUBSCRIBE, "down/#"),
        (DENY, SUBSCRIBE, "down/+/secret"),
    ];
    harness.change(set_policy(ACME, "one", &statements));
    for hello in Hello::of_every_kind(ACME, "reader") {
        let mut reader = harness.connected(&hello).await;
        let refusal = match hello.version {
            ProtocolVersion::V5 => ReasonCode::NotAuthorized,
            ProtocolVersion::V31 | ProtocolVersion::V311 => ReasonCode::UnspecifiedError,
        };
        for filter in [
            "#",
            "+",
            "up",
            "down/#",
            "down/+/+",
            "down/a/secret",
            "$share/g/down/#",
        ] {
            assert_eq!(reader.subscribe(filter, QOS1).await, [refusal], "{filter}");
        }
        for filter in ["down", "down/+", "down/+/open/#", "$share/g/down/a"] {
            let granted = reader.subscribe(filter, QOS1).await;
            assert_eq!(granted, [ReasonCode::GrantedQos1], "{filter}");
        }
        reader.farewell().await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_will_that_is_not_allowed_is_refused_with_its_connection() {
    let harness = Harness::start().await;
    harness.change(set_policy(
        ACME,
        "one",
        &[(ALLOW, PUBLISH, "up/{client_id}")],
    ));
    let mut service = service(&harness).await;
    for hello in Hello::of_every_kind(ACME, "c-1") {
        for (topic, is_allowed) in [("up/c-2", false), ("up/c-1", true)] {
            let hello = Hello {
                will: Some((topic, topic)),
                ..hello.clone()
            };
            let mut device = harness.device().await;
            let answer = device.hello(&hello).await;
            if is_allowed {
                assert_eq!(answer.reason, ReasonCode::Success, "{topic}");
            } else {
                assert_eq!(answer.reason, ReasonCode::NotAuthorized, "{topic}");
            }
            device.hang_up().await;
        }
        assert_eq!(service.receive_payload().await, "up/c-1");
    }
}

#[tokio::test(start_paused = true)]
async fn a_publisher_is_judged_by_its_policy_as_it_is_now() {
    let harness = Harness::start().await;
    let mut service = service(&harness).await;
    let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
    for round in 0..20 {
        let is_allowed = round % 2 == 0;
        let effect = if is_allowed { ALLOW } else { DENY };
        let statements = [(ALLOW, PUBLISH, "#"), (effect, PUBLISH, "a/+")];
        harness.change(set_policy(ACME, "one", &statements));
        for _ in 0..2 {
            let ack = publisher.publish_acknowledged("a/b", "a").await;
            if is_allowed {
                assert_eq!(ack.reason, ReasonCode::Success);
                assert_eq!(service.receive_payload().await, "a");
            } else {
                assert_eq!(ack.reason, ReasonCode::NotAuthorized);
            }
        }
        publisher.publish_acknowledged("b", "b").await;
        assert_eq!(service.receive_payload().await, "b");
    }
}

#[tokio::test(start_paused = true)]
async fn a_reader_that_may_not_keep_a_subscription_hears_nothing_more_and_is_left() {
    for hello in Hello::of_every_kind(ACME, "reader") {
        let harness = Harness::start().await;
        let service = Hello::new(ACME, "service").by("two");
        let mut service = harness.connected(&service).await;
        let mut reader = harness.connected(&hello).await;
        for filter in ["a/#", "b"] {
            reader.subscribe(filter, QOS1).await;
        }
        // All its subscriptions are within this one: it stays.
        let wider = [(ALLOW, SUBSCRIBE, "#"), (DENY, SUBSCRIBE, "c")];
        harness.change(set_policy(ACME, "one", &wider));
        service.publish_acknowledged("a/x", "before").await;
        assert_eq!(reader.receive_payload().await, "before");
        let narrower = [(ALLOW, SUBSCRIBE, "#"), (DENY, SUBSCRIBE, "a/y")];
        harness.change(set_policy(ACME, "one", &narrower));
        for topic in ["a/x", "a/y", "b"] {
            service.publish(topic, "after", QOS0, 0).await;
            service.publish_acknowledged(topic, "after").await;
        }
        match reader.next_or_end().await {
            Some(Packet::Disconnect(last)) if hello.version == ProtocolVersion::V5 => {
                assert_eq!(last.reason, ReasonCode::NotAuthorized);
            }
            None if hello.version != ProtocolVersion::V5 => {}
            other => panic!("{other:?}"),
        }
        let mut reader = harness.connected(&hello).await;
        reader.drain().await;
        assert!(reader.subscribe("a/#", QOS1).await[0].is_failure());
        assert_eq!(reader.subscribe("b", QOS1).await, [ReasonCode::GrantedQos1]);
        for topic in ["a/y", "a/x", "b"] {
            service.publish_acknowledged(topic, topic).await;
        }
        if !hello.clean {
            assert_eq!(
                reader.receive_payload().await,
                "a/x",
                "its session keeps it"
            );
        }
        assert_eq!(reader.receive_payload().await, "b");
        harness.stop().await;
    }
}
