//! A client that sends many packets at once lets others go first, whatever the packets are. Its messages still arrive.

use std::pin::pin;

use bytes::BytesMut;
use futures_util::FutureExt as _;
use futures_util::future::try_join_all;
use tessera_mqtt::{Packet, ProtocolVersion, Publish, Qos, Subscribe, SubscribeFilter, encode};
use tessera_mqtt::{ReasonCode, SubscriptionOptions, Unsubscribe, UnsubscribeFilter};
use tessera_tenancy::{Action, Effect, LimitValues};

use crate::client::{Hello, id, message, subscription, text};
use crate::clock::{step, until};
use crate::harness::{ACME, BETA, Harness, purge, set_policy, set_tenant};
use crate::reauthorised::denied;

// One thread: the node finds the bytes of both clients at the same moment.
#[tokio::test(start_paused = true)]
async fn a_single_message_does_not_wait_for_a_thousand_packets_of_another_client() {
    let filter = SubscribeFilter::new(text("a"), SubscriptionOptions::new(Qos::AtMostOnce));
    let harness = Harness::start().await;
    for packet in [
        Packet::PingReq,
        Packet::Subscribe(Subscribe::new(id(1), vec![filter])),
        Packet::Unsubscribe(Unsubscribe::new(
            id(1),
            vec![UnsubscribeFilter::new(text("a"))],
        )),
    ] {
        let mut reader = harness.connected(&Hello::new(ACME, "reader")).await;
        reader.subscribe("order", Qos::AtMostOnce).await;
        let mut busy = harness.connected(&Hello::new(ACME, "busy")).await;
        let mut quiet = harness.connected(&Hello::new(ACME, "quiet")).await;
        let last = Packet::Publish(Publish::new(
            message("order", "busy", Qos::AtMostOnce),
            None,
        ));
        let mut bytes = BytesMut::new();
        for packet in std::iter::repeat_n(&packet, 1_000).chain([&last]) {
            encode(packet, ProtocolVersion::V5, &mut bytes).unwrap();
        }
        busy.send_bytes(&bytes).await;
        quiet
            .send_publish(message("order", "quiet", Qos::AtMostOnce))
            .await;
        assert_eq!(reader.receive_payload().await, "quiet", "{packet:?}");
        assert_eq!(reader.receive_payload().await, "busy");
    }
}

#[tokio::test(start_paused = true)]
async fn many_receivers_get_a_burst_whatever_follows_it() {
    let harness = Harness::start().await;
    let mut readers = Vec::new();
    for name in ["a", "b", "c", "d", "e", "f", "g", "h", "i", "j"] {
        let mut reader = harness.connected(&Hello::new(ACME, name)).await;
        reader.subscribe("news", Qos::AtMostOnce).await;
        readers.push(reader);
    }
    let (ping, part_of_a_packet, disconnect, invalid) = ([0xC0, 0], [0x30, 9], [0xE0, 0], [0, 0]);
    for last in [ping, part_of_a_packet, disconnect, invalid] {
        let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
        let mut bytes = BytesMut::new();
        for number in 0..40 {
            let news = message("news", &number.to_string(), Qos::AtMostOnce);
            let packet = Packet::Publish(Publish::new(news, None));
            encode(&packet, ProtocolVersion::V5, &mut bytes).unwrap();
        }
        bytes.extend_from_slice(&last);
        publisher.send_bytes(&bytes).await;
        for reader in &mut readers {
            for number in 0..40 {
                assert_eq!(reader.receive_payload().await, number.to_string());
            }
        }
    }
}

// One thread: the other client is served only if the busy one's task waits.
#[tokio::test(start_paused = true)]
async fn a_single_message_does_not_wait_for_filters_that_almost_match() {
    let harness = Harness::start().await;
    let (filters, topic) = crate::client::overlapping_filters(1_100);
    let filters = Vec::from_iter(filters.iter().map(|filter| format!("{filter}/x")));
    let mut reader = harness.connected(&Hello::new(ACME, "reader")).await;
    for some in filters.chunks(220) {
        let codes = reader.subscribe_all(some, Qos::AtMostOnce).await;
        assert!(codes.iter().all(|code| !code.is_failure()), "{codes:?}");
    }
    reader.subscribe("order", Qos::AtMostOnce).await;
    let mut busy = harness.connected(&Hello::new(ACME, "busy")).await;
    let mut quiet = harness.connected(&Hello::new(ACME, "quiet")).await;
    let mut bytes = BytesMut::new();
    for name in (0..50)
        .map(|at| format!("{topic}/{at}"))
        .chain(["order".to_owned()])
    {
        let publish = Publish::new(message(&name, "busy", Qos::AtMostOnce), None);
        encode(&Packet::Publish(publish), ProtocolVersion::V5, &mut bytes).unwrap();
    }
    busy.send_bytes(&bytes).await;
    quiet
        .send_publish(message("order", "quiet", Qos::AtMostOnce))
        .await;
    assert_eq!(reader.receive_payload().await, "quiet");
}

// One thread, as above.
#[tokio::test(start_paused = true)]
async fn a_single_message_does_not_wait_until_a_thousand_filters_are_compared_with_a_policy() {
    let harness = Harness::start().await;
    harness.change(set_policy(
        ACME,
        "one",
        &[(Effect::Allow, Action::Subscribe, "order")],
    ));
    let mut busy = harness.connected(&Hello::new(ACME, "busy")).await;
    let mut quiet = harness
        .connected(&Hello::new(ACME, "quiet").by("two"))
        .await;
    let filter = |name| SubscribeFilter::new(text(name), SubscriptionOptions::new(Qos::AtMostOnce));
    let filters = std::iter::repeat_n("denied", 999).chain(["order"]);
    let subscribe = Subscribe::new(id(1), filters.map(filter).collect());
    busy.send(&Packet::Subscribe(subscribe)).await;
    let answer = quiet.publish_acknowledged("order", "quiet").await;
    assert_eq!(answer.reason, ReasonCode::NoMatchingSubscribers);
}

// One thread, as above.
#[tokio::test(start_paused = true)]
async fn other_tasks_run_while_a_queue_of_denied_messages_is_skipped() {
    const DENIED: u16 = 2_000;
    let harness = Harness::start().await;
    harness.change(set_tenant(ACME, LimitValues::UNSET));
    let hello = Hello::persistent(ACME, "reader");
    let mut reader = harness.connected(&hello).await;
    reader.subscribe("t", Qos::AtLeastOnce).await;
    reader.farewell().await;
    let mut publisher = harness.connected(&Hello::new(ACME, "p").by("two")).await;
    for _ in 0..DENIED / 50 {
        for number in 1..=50 {
            publisher.publish("t", "", Qos::AtLeastOnce, number).await;
        }
        for _ in 0..50 {
            assert!(matches!(publisher.next().await, Packet::PubAck(_)));
        }
    }
    harness.change(purge(ACME, "two"));
    let first_count = async {
        while denied(&harness) == 0 {
            step().await;
        }
        denied(&harness)
    };
    let (_reader, first_count) = tokio::join!(harness.connected(&hello), first_count);
    assert!(first_count < DENIED.into(), "{first_count}");
    until(|| denied(&harness) >= DENIED.into()).await;
}

// One thread: what is delivered between two answers to a ping has kept the ping waiting.
#[tokio::test(start_paused = true)]
async fn a_ping_does_not_wait_for_a_fleet_that_fetches_its_firmware() {
    const FLEET: [&str; 12] = ["a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k", "l"];
    const PIECES: usize = 8;
    for hello in [Hello::new(ACME, "any"), Hello::persistent(ACME, "any")] {
        let harness = Harness::start().await;
        harness.change(set_tenant(ACME, LimitValues::UNSET));
        let mut factory = harness.connected(&Hello::new(ACME, "factory")).await;
        let piece = "x".repeat(64 * 1024);
        for number in 0..PIECES {
            factory.retain(&format!("firmware/{number}"), &piece).await;
        }
        let mut quiet = harness.connected(&Hello::new(BETA, "quiet")).await;
        let mut fleet = Vec::new();
        for name in FLEET {
            fleet.push(harness.connected(&hello.named(name)).await);
        }
        let fetching = fleet.into_iter().map(|mut device| {
            tokio::spawn(async move {
                let options = SubscriptionOptions::new(Qos::AtLeastOnce);
                device.send(&subscription("#", options, None)).await;
                assert!(matches!(device.next().await, Packet::SubAck(_)));
                device.receive_all(PIECES).await;
            })
        });
        let mut fetched = pin!(try_join_all(fetching));
        let delivered = || harness.frontend.metrics().messages_delivered.get();
        while (&mut fetched).now_or_never().transpose().unwrap().is_none() {
            let before = delivered();
            quiet.expect_nothing().await;
            let meanwhile = delivered() - before;
            assert!(meanwhile <= 2 * FLEET.len() as u64, "{meanwhile}");
            if meanwhile == 0 {
                step().await;
            }
        }
    }
}
