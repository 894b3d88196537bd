//! Queues are listed and dropped, also while messages are in flight.

use tessera_mqtt::{Ack, Packet, Publish, Qos};
use tessera_tenancy::stored::{MessageExcerpt, ShownBytes, StoredRequest, StoredResponse};
use tessera_tenancy::{LimitCode, LimitValues};

use super::ask;
use crate::client::{Device, Hello, id, message};
use crate::harness::{ACME, BETA, Harness, set_tenant};
use crate::large_messages::{LARGEST, MIB, picture, with_payload};

async fn start() -> Harness {
    let harness = Harness::start().await;
    let limits = LimitValues::UNSET
        .with(LimitCode::PacketBytesMax, Some(LARGEST.into()))
        .with(LimitCode::QueueMessages, Some(2_000));
    harness.change(set_tenant(ACME, limits));
    harness
}

/// The client `c`, subscribed to `t`. It takes two messages at a time.
async fn subscriber(harness: &Harness) -> Device {
    let mut device = harness.connected(&hello()).await;
    device.subscribe("t", Qos::ExactlyOnce).await;
    device
}

fn hello() -> Hello {
    Hello {
        receive_maximum: 2,
        ..Hello::persistent(ACME, "c").watched()
    }
}

async fn list(
    harness: &Harness,
    from: u64,
    limit: u32,
) -> (Vec<(u64, MessageExcerpt)>, Option<u64>) {
    let request = StoredRequest::ListQueue {
        client_id: "c".to_owned(),
        from,
        limit,
    };
    let StoredResponse::Queue { messages, next } = ask(&harness.frontend, request).await else {
        panic!("the client has a queue")
    };
    (messages, next)
}

async fn sequences(harness: &Harness, from: u64, limit: u32) -> (Vec<u64>, Option<u64>) {
    let (messages, next) = list(harness, from, limit).await;
    (
        messages.into_iter().map(|(sequence, _)| sequence).collect(),
        next,
    )
}

/// How many were dropped, how many remain, and whether more are to be dropped.
async fn drop_through(harness: &Harness, through: Option<u64>) -> (u64, u64, bool) {
    let request = StoredRequest::DropQueued {
        client_id: "c".to_owned(),
        through,
    };
    let StoredResponse::Dropped {
        dropped,
        remaining,
        more,
    } = ask(&harness.frontend, request).await
    else {
        panic!("the client has a queue")
    };
    (dropped, remaining, more)
}

async fn unacknowledged(device: &mut Device) -> Publish {
    let Packet::Publish(publish) = device.next().await else {
        panic!("PUBLISH comes next")
    };
    publish
}

#[tokio::test(start_paused = true)]
async fn listing_a_queue_marks_nothing_as_sent_and_dropping_takes_the_oldest() {
    let harness = start().await;
    let mut publisher = harness.watcher().await;
    subscriber(&harness)
        .await
        .hang_up_before(&mut publisher)
        .await;
    let large = picture(MIB + 1);
    publisher
        .publish_message(message("t", "first", Qos::ExactlyOnce))
        .await;
    publisher
        .publish_message(with_payload("t", &large, Qos::AtLeastOnce))
        .await;
    for payload in ["\0\u{1}", "fourth"] {
        publisher
            .publish_message(message("t", payload, Qos::ExactlyOnce))
            .await;
    }
    let (listed, next) = list(&harness, 0, 3).await;
    let shown: Vec<_> = listed
        .into_iter()
        .map(|(at, one)| (at, one.qos, one.size, one.payload))
        .collect();
    let expected = [
        (0, 2, 5, ShownBytes::Text("first".to_owned())),
        (1, 1, large.len() as u64, ShownBytes::of(&large[..1_024])),
        (2, 2, 2, ShownBytes::Base64("AAE=".to_owned())),
    ];
    assert_eq!((&shown[..], next), (&expected[..], Some(3)));

    assert_eq!(drop_through(&harness, Some(1)).await, (2, 2, false));
    assert_eq!(drop_through(&harness, Some(1)).await, (0, 2, false));
    assert_eq!(sequences(&harness, 1, 50).await, (vec![2, 3], None));
    assert_eq!(sequences(&harness, u64::MAX, 50).await, (vec![], None));
    // No PUBREL comes for the dropped message, which was never sent.
    let mut back = harness.connected(&hello()).await;
    assert_eq!(&unacknowledged(&mut back).await.payload[..], b"\0\x01");

    let _transient = harness.connected(&Hello::new(ACME, "transient")).await;
    let _neighbour = harness
        .connected(&Hello::persistent(BETA, "neighbour"))
        .await;
    for client_id in ["transient", "neighbour"].map(str::to_owned) {
        let listing = StoredRequest::ListQueue {
            client_id: client_id.clone(),
            from: 0,
            limit: 1,
        };
        for request in [
            listing,
            StoredRequest::DropQueued {
                client_id,
                through: None,
            },
        ] {
            assert_eq!(
                ask(&harness.frontend, request).await,
                StoredResponse::NoSession
            );
        }
    }
}

#[tokio::test(start_paused = true)]
async fn messages_in_flight_finish_their_handshakes_when_the_queue_is_dropped() {
    for reconnects in [false, true] {
        let harness = start().await;
        let mut publisher = harness.watcher().await;
        let mut device = subscriber(&harness).await;
        for qos in [
            Qos::AtLeastOnce,
            Qos::ExactlyOnce,
            Qos::ExactlyOnce,
            Qos::AtLeastOnce,
        ] {
            publisher.publish_message(message("t", "old", qos)).await;
        }
        let first = unacknowledged(&mut device).await.packet_id.unwrap();
        let second = unacknowledged(&mut device).await.packet_id.unwrap();
        assert_eq!(drop_through(&harness, None).await, (4, 0, false));

        if reconnects {
            device.hang_up_before(&mut publisher).await;
            device = harness.connected(&hello()).await;
        } else {
            device.send(&Packet::PubAck(Ack::new(first))).await;
            device.send(&Packet::PubRec(Ack::new(second))).await;
        }
        // Without this PUBREL, the client would take a later message with that packet identifier for a repeat.
        let next = device.next().await;
        assert!(
            matches!(&next, Packet::PubRel(ack) if ack.packet_id == second),
            "{next:?}"
        );
        device.send(&Packet::PubComp(Ack::new(second))).await;

        publisher
            .publish_message(message("t", "new", Qos::ExactlyOnce))
            .await;
        assert_eq!(&device.receive_all(1).await[0].payload[..], b"new");
        device.expect_nothing().await;
    }
}

#[tokio::test(start_paused = true)]
async fn one_call_drops_a_thousand_messages_and_lists_five_hundred() {
    let harness = start().await;
    let mut publisher = harness.watcher().await;
    subscriber(&harness)
        .await
        .hang_up_before(&mut publisher)
        .await;
    for _ in 0..21 {
        for number in 1..=50 {
            let publish = Publish::new(message("t", "m", Qos::AtLeastOnce), Some(id(number)));
            publisher.send(&Packet::Publish(publish)).await;
        }
        for _ in 0..50 {
            assert!(matches!(publisher.next().await, Packet::PubAck(_)));
        }
    }
    assert_eq!(
        sequences(&harness, 7, u32::MAX).await,
        ((7..507).collect(), Some(507))
    );
    assert_eq!(drop_through(&harness, Some(1_019)).await, (1_000, 50, true));
    assert_eq!(drop_through(&harness, Some(1_019)).await, (20, 30, false));
    assert_eq!(drop_through(&harness, Some(u64::MAX)).await, (30, 0, false));
}
