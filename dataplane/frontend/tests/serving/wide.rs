//! The setting `wide_subscriptions`: subscriptions that are wider than the policy, and get only what it allows.

use tessera_mqtt::{Packet, Qos, ReasonCode};
use tessera_tenancy::{
    Action, Effect, LimitCode, LimitValues, NodeResponse, TenantSettings, WideSubscriptions,
};

use crate::client::{Device, Hello, message};
use crate::harness::{ACME, Harness, set_policy, set_tenant_with};
use crate::replay::subscribe_over_rest;

const ALLOW: Effect = Effect::Allow;
const DENY: Effect = Effect::Deny;
const SUBSCRIBE: Action = Action::Subscribe;
const QOS1: Qos = Qos::AtLeastOnce;

/// In the order in which retained messages are searched. Only the last one is allowed.
const TOPICS: [&str; 3] = ["a/x", "b/no", "b/yes"];

fn set(harness: &Harness, wide_subscriptions: WideSubscriptions) {
    let settings = TenantSettings {
        wide_subscriptions,
        ..TenantSettings::default()
    };
    let limits = LimitValues::UNSET.with(LimitCode::QueueMessages, Some(2));
    harness.change(set_tenant_with(ACME, limits, settings));
}

/// A tenant that filters, in which `one` may read `b/#` except `b/no`, and a publisher that may do everything.
async fn start() -> (Harness, Device) {
    let harness = Harness::start().await;
    set(&harness, WideSubscriptions::Filter);
    let statements = [
        (ALLOW, SUBSCRIBE, "b/#"),
        (DENY, SUBSCRIBE, "b/no"),
        (ALLOW, SUBSCRIBE, "$SYS/broker/uptime"),
        (ALLOW, Action::SubscribeShared, "a/#"),
    ];
    harness.change(set_policy(ACME, "one", &statements));
    let publisher = Hello::new(ACME, "publisher").by("two");
    let publisher = harness.connected(&publisher).await;
    (harness, publisher)
}

async fn publish_all(publisher: &mut Device, qos: Qos) {
    for topic in TOPICS {
        publisher.publish_message(message(topic, topic, qos)).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_wide_subscription_gets_only_allowed_retained_and_live_messages_and_wills() {
    for hello in Hello::of_every_kind(ACME, "reader") {
        let (harness, mut publisher) = start().await;
        for topic in TOPICS {
            publisher.retain(topic, topic).await;
        }
        let mut reader = harness.connected(&hello).await;
        assert_eq!(reader.subscribe("#", QOS1).await, [ReasonCode::GrantedQos1]);
        assert_eq!(reader.receive_payload().await, "b/yes");
        for qos in [Qos::AtMostOnce, QOS1] {
            publish_all(&mut publisher, qos).await;
            assert_eq!(reader.receive_payload().await, "b/yes");
        }
        publisher.subscribe("#", Qos::AtMostOnce).await;
        publisher.receive_all(TOPICS.len()).await;
        for topic in TOPICS {
            let leaving = Hello {
                will: Some((topic, topic)),
                ..Hello::new(ACME, "leaving").by("two")
            };
            harness.connected(&leaving).await.hang_up().await;
            assert_eq!(publisher.receive_payload().await, topic);
        }
        assert_eq!(reader.receive_payload().await, "b/yes");
        reader.subscribe("$SYS/#", QOS1).await;
        assert!(reader.receive_payload().await.ends_with("seconds"));
        reader.expect_nothing().await;
        harness.stop().await;
    }
}

#[tokio::test(start_paused = true)]
async fn denied_messages_take_no_room_in_a_stored_queue() {
    for hello in Hello::of_every_kept_kind(ACME, "reader") {
        let (harness, mut publisher) = start().await;
        let mut reader = harness.connected(&hello).await;
        reader.subscribe("+/+", QOS1).await;
        reader.farewell().await;
        for _ in 0..2 {
            publish_all(&mut publisher, QOS1).await;
        }
        let mut reader = harness.connected(&hello).await;
        for _ in 0..2 {
            assert_eq!(reader.receive_payload().await, "b/yes");
        }
        publish_all(&mut publisher, Qos::AtMostOnce).await;
        assert_eq!(reader.receive_payload().await, "b/yes");
        harness.stop().await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_subscription_that_is_shared_or_would_get_nothing_is_still_refused() {
    let (harness, mut publisher) = start().await;
    let mut reader = harness.connected(&Hello::persistent(ACME, "reader")).await;
    for filter in ["$share/g/#", "$queue/b/+", "a/#", "+/no"] {
        let codes = reader.subscribe(filter, QOS1).await;
        assert_eq!(codes, [ReasonCode::NotAuthorized], "{filter}");
        let answer = subscribe_over_rest(&harness.frontend, "reader", filter, QOS1).await;
        assert!(matches!(answer, NodeResponse::Refused { .. }), "{filter}");
    }
    let answer = subscribe_over_rest(&harness.frontend, "reader", "+/yes", QOS1).await;
    assert_eq!(answer, NodeResponse::Done);
    reader.subscribe("$share/g/a/#", QOS1).await;
    for qos in [Qos::AtMostOnce, QOS1] {
        publish_all(&mut publisher, qos).await;
        let mut got = [
            reader.receive_payload().await,
            reader.receive_payload().await,
        ];
        got.sort();
        assert_eq!(got, ["a/x", "b/yes"]);
    }
}

#[tokio::test(start_paused = true)]
async fn a_wide_subscription_follows_its_policy_at_once_and_its_connection_ends_with_the_setting() {
    for hello in [Hello::new(ACME, "r"), Hello::persistent(ACME, "r")] {
        let (harness, mut publisher) = start().await;
        let mut reader = harness.connected(&hello).await;
        reader.subscribe("#", Qos::AtMostOnce).await;
        for allowed in TOPICS.into_iter().cycle().take(30) {
            harness.change(set_policy(ACME, "one", &[(ALLOW, SUBSCRIBE, allowed)]));
            publish_all(&mut publisher, QOS1).await;
            assert_eq!(reader.receive_payload().await, allowed);
            reader.expect_nothing().await;
        }
        set(&harness, WideSubscriptions::Refuse);
        let Packet::Disconnect(last) = reader.next().await else {
            panic!("DISCONNECT comes next")
        };
        assert_eq!(last.reason, ReasonCode::NotAuthorized);
        let mut reader = harness.connected(&hello).await;
        let codes = reader.subscribe("#", QOS1).await;
        assert_eq!(codes, [ReasonCode::NotAuthorized]);
        publish_all(&mut publisher, QOS1).await;
        if hello.expiry > 0 {
            let last_allowed = TOPICS[29 % TOPICS.len()];
            assert_eq!(reader.receive_payload().await, last_allowed);
        }
        reader.expect_nothing().await;
        harness.stop().await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_wide_subscription_stays_when_its_session_is_resumed_without_an_expiry() {
    let (harness, mut publisher) = start().await;
    let hello = Hello::persistent(ACME, "reader");
    let mut reader = harness.connected(&hello).await;
    reader.subscribe("#", QOS1).await;
    reader.farewell().await;
    let mut reader = harness.device().await;
    let connack = reader.hello(&Hello { expiry: 0, ..hello }).await;
    assert!(connack.session_present);
    reader.expect_nothing().await;
    assert_eq!(harness.routes(ACME).await, 1);
    for qos in [Qos::AtMostOnce, QOS1] {
        publish_all(&mut publisher, qos).await;
        assert_eq!(reader.receive_payload().await, "b/yes");
    }
}
