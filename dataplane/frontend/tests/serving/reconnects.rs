//! A client that connects again at once loses nothing that it has sent before.

use std::time::Duration;

use tessera_mqtt::{Disconnect, Packet, Publish, Qos, ReasonCode};
use tokio::time::Instant;

use crate::client::{Device, Hello, message};
use crate::harness::{ACME, Harness};
use crate::throttled::expect;

/// More messages than one turn handles, and DISCONNECT. The server has read none of it when this returns.
pub(crate) async fn publish_and_leave(mut device: Device, count: u32) {
    let publish = |number: u32| message("t", &number.to_string(), Qos::AtMostOnce);
    let packets = (0..count).map(|number| Packet::Publish(Publish::new(publish(number), None)));
    let disconnect = Packet::Disconnect(Disconnect::new(ReasonCode::Success));
    device
        .send_all(&Vec::from_iter(packets.chain([disconnect])))
        .await;
}

#[tokio::test(start_paused = true)]
async fn the_last_packets_of_a_connection_come_before_its_takeover() {
    let harness = Harness::start().await.unhurried();
    let mut dashboard = harness.connected(&Hello::new(ACME, "dashboard")).await;
    dashboard.subscribe("#", Qos::AtMostOnce).await;
    for hello in Hello::of_every_kind(ACME, "script") {
        publish_and_leave(harness.connected(&hello.watched()).await, 3_000).await;
        let mut next = harness.connected(&hello).await;
        next.publish("t", "3000", Qos::AtMostOnce, 0).await;
        expect(&mut dashboard, 0..3_001).await;
        next.farewell().await;
    }
    dashboard.expect_nothing().await;
}

#[tokio::test(start_paused = true)]
async fn a_member_that_is_asked_to_store_its_shared_subscription_delays_no_takeover() {
    // At one of these moments, the former connection is asked while the next one waits for it.
    for turns_ahead in 0..6 {
        let (harness, hello) = (Harness::start().await, Hello::new(ACME, "worker"));
        let mut former = harness.connected(&hello).await;
        let mut stored = harness.connected(&Hello::persistent(ACME, "stored")).await;
        for member in [&mut former, &mut stored] {
            member.subscribe("$share/g/jobs", Qos::AtLeastOnce).await;
        }
        let (mut publisher, began) = (harness.watcher().await, Instant::now());
        let publishing = async {
            for _ in 0..turns_ahead {
                tokio::task::yield_now().await;
            }
            publisher.publish("jobs", "", Qos::AtMostOnce, 0).await;
        };
        let _next = tokio::join!(harness.connected(&hello), publishing);
        assert!(
            began.elapsed() < Duration::from_millis(500),
            "{turns_ahead}"
        );
    }
}

#[tokio::test(start_paused = true)]
async fn a_silent_connection_delays_no_takeover_even_within_a_packet() {
    let harness = Harness::start().await;
    let hello = Hello::new(ACME, "sensor");
    let mut former = harness.connected(&hello).await;
    former.send_bytes(b"\x30\x20\0\x01t").await;
    let began = Instant::now();
    let _next = harness.connected(&hello).await;
    assert!(began.elapsed() < Duration::from_millis(100));
    assert_eq!(former.ended_with().await, ReasonCode::SessionTakenOver);
}
