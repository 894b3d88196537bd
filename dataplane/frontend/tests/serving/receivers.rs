//! Clients that read too slowly, and what that means for their publishers and for others.

use bytes::BytesMut;
use tessera_frontend::DropReason;
use tessera_mqtt::{Ack, Packet, PacketId, ProtocolVersion, Publish, Qos, ReasonCode, encode};
use tessera_tenancy::QueueOverflow::{self, DropNewest, DropOldest, RefusePublisher};
use tessera_tenancy::TenantSettings;
use tessera_test_support::push::impatient_settings;

use crate::client::{Device, Hello, id, message};
use crate::clock::step;
use crate::harness::{ACME, BETA, Harness, free_but, set_tenant_with, tenant_id};

const QOS0: Qos = Qos::AtMostOnce;
const QOS1: Qos = Qos::AtLeastOnce;

/// The queue of a connected client holds [`FITTING`] of these.
const LARGE: usize = 1_000_000;
const FITTING: u8 = 4;

async fn with_overflow(queue_overflow: QueueOverflow) -> Harness {
    set_overflow(Harness::start().await, queue_overflow)
}

fn set_overflow(harness: Harness, queue_overflow: QueueOverflow) -> Harness {
    let limits = free_but(tessera_tenancy::LimitCode::PublishesPerSecond, 1_000_000);
    let settings = TenantSettings {
        queue_overflow,
        ..impatient_settings()
    };
    harness.change(set_tenant_with(ACME, limits, settings));
    harness
}

/// A client with one unacknowledged message and a full queue.
async fn full_receiver(harness: &Harness, publisher: &mut Device) -> Device {
    let hello = Hello {
        receive_maximum: 1,
        ..Hello::new(ACME, "receiver")
    };
    let mut receiver = harness.connected(&hello).await;
    receiver.subscribe("t", QOS1).await;
    for number in 0..=FITTING {
        let ack = publisher.publish_acknowledged("t", &large(number)).await;
        assert_eq!(ack.reason, ReasonCode::Success);
    }
    receiver
}

fn large(number: u8) -> String {
    char::from(b'a' + number).to_string().repeat(LARGE)
}

/// Sends a message and PINGREQ with one write.
async fn publish_and_ping(publisher: &mut Device, payload: &str) {
    let publish = Publish::new(message("t", payload, QOS1), Some(id(9)));
    let mut out = BytesMut::new();
    for packet in [Packet::Publish(publish), Packet::PingReq] {
        encode(&packet, ProtocolVersion::V5, &mut out).unwrap();
    }
    publisher.send_bytes(&out).await;
}

async fn acknowledgement(publisher: &mut Device) -> Ack {
    match publisher.next().await {
        Packet::PubAck(ack) => ack,
        other => panic!("PUBACK comes next, not {other:?}"),
    }
}

/// The first letter of each of these messages.
async fn letters(receiver: &mut Device, count: usize) -> String {
    let received = receiver.receive_all(count).await;
    let letters = received
        .iter()
        .map(|publish| char::from(publish.payload[0]));
    letters.collect()
}

fn dropped(harness: &Harness, reason: DropReason) -> u64 {
    let live = harness.frontend.tenant_live(tenant_id(ACME)).unwrap();
    let mut dropped = live.dropped.into_iter();
    dropped.find(|(of, _)| *of == reason).unwrap().1
}

#[tokio::test(start_paused = true)]
async fn a_receiver_that_takes_nothing_loses_messages_as_the_tenant_has_it_set() {
    for (overflow, code, left) in [
        (DropOldest, ReasonCode::Success, "acdef"),
        (DropNewest, ReasonCode::Success, "abcde"),
        (RefusePublisher, ReasonCode::QuotaExceeded, "abcde"),
    ] {
        let harness = with_overflow(overflow).await;
        let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
        let mut receiver = full_receiver(&harness, &mut publisher).await;
        let mut other = harness.connected(&Hello::new(ACME, "other")).await;
        other.subscribe("t", QOS1).await;
        publish_and_ping(&mut publisher, &large(FITTING + 1)).await;
        assert_eq!(letters(&mut other, 1).await, "f");
        assert!(matches!(publisher.next().await, Packet::PingResp));
        let ack = acknowledgement(&mut publisher).await;
        assert_eq!(ack.reason, code, "{overflow:?}");
        if overflow == RefusePublisher {
            let text = "a receiver's queue is full: queue_bytes 4194304";
            assert_eq!(ack.reason_string.unwrap().as_str(), text);
        }
        assert_eq!(dropped(&harness, DropReason::QueueFull), 1);
        // Whoever acknowledges late is still served.
        assert_eq!(letters(&mut receiver, left.len()).await, left);
        receiver.expect_nothing().await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_receiver_that_reads_slows_its_publisher_and_loses_nothing() {
    const MESSAGES: u16 = 40;
    let harness = with_overflow(DropNewest).await;
    let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
    let hello = Hello {
        receive_maximum: 1,
        ..Hello::new(ACME, "receiver")
    };
    let mut receiver = harness.connected(&hello).await;
    receiver.subscribe("t", QOS1).await;
    let sent = tokio::spawn(async move {
        let payload = large(0);
        for number in 1..=MESSAGES {
            publisher.publish("t", &payload, QOS1, number).await;
        }
        for number in 1..=MESSAGES {
            let ack = acknowledgement(&mut publisher).await;
            assert_eq!(Some(ack.packet_id), PacketId::new(number));
        }
    });
    receiver.receive_all(MESSAGES.into()).await;
    sent.await.unwrap();
    assert_eq!(dropped(&harness, DropReason::QueueFull), 0);
}

#[tokio::test(start_paused = true)]
async fn publishers_of_a_receiver_that_goes_are_free() {
    let harness = with_overflow(RefusePublisher).await;
    let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
    let receiver = full_receiver(&harness, &mut publisher).await;
    publish_and_ping(&mut publisher, &large(FITTING + 1)).await;
    assert!(matches!(publisher.next().await, Packet::PingResp));
    drop(receiver);
    let ack = acknowledgement(&mut publisher).await;
    assert!(!ack.reason.is_failure(), "{ack:?}");
}

#[tokio::test(start_paused = true)]
async fn what_expires_in_the_queue_of_a_connection_is_counted_as_expired() {
    let harness = Harness::start().await;
    let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
    let hello = Hello {
        receive_maximum: 1,
        ..Hello::new(ACME, "receiver")
    };
    let mut receiver = harness.connected(&hello).await;
    receiver.subscribe("t", QOS1).await;
    publisher
        .publish_acknowledged("t", "holds the window")
        .await;
    let mut short = message("t", "expires", QOS1);
    short.expiry_seconds = Some(0);
    publisher.publish_message(short).await;
    publisher.publish_acknowledged("t", "lasts").await;
    // A message expires only when its time has passed, also if that is zero.
    step().await;
    let received = receiver.receive_all(2).await;
    assert_eq!(&received[1].payload[..], b"lasts");
    receiver.expect_nothing().await;
    assert_eq!(dropped(&harness, DropReason::Expired), 1);
    let live = harness.frontend.tenant_live(tenant_id(ACME)).unwrap();
    assert_eq!(live.delivered, 2);
}

/// Sends this many QoS 0 messages with one write.
fn flood(messages: usize) -> BytesMut {
    let publish = Publish::new(message("t", &"x".repeat(10_000), QOS0), None);
    let (packet, mut out) = (Packet::Publish(publish), BytesMut::new());
    for _ in 0..messages {
        encode(&packet, ProtocolVersion::V5, &mut out).unwrap();
    }
    out
}

/// Receives messages up to the last one, and returns their number.
async fn read_to_last(reader: &mut Device) -> usize {
    let mut before = 0;
    loop {
        match reader.next().await {
            Packet::Publish(publish) if publish.payload == "last" => return before,
            _ => before += 1,
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_reader_that_was_behind_at_qos_0_goes_on() {
    let harness = with_overflow(DropOldest).await;
    let mut reader = harness.connected(&Hello::new(ACME, "reader")).await;
    reader.subscribe("t", QOS0).await;
    let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
    // More than all buffers on the way to the reader hold.
    publisher.send_bytes(&flood(5_000)).await;
    publisher.expect_nothing().await;
    assert!(dropped(&harness, DropReason::OutboxFull) > 0);
    let repeat_last = async {
        loop {
            publisher.publish("t", "last", QOS0, 0).await;
            publisher.expect_nothing().await;
        }
    };
    tokio::select! {
        () = repeat_last => {}
        _ = read_to_last(&mut reader) => {}
    }
}

#[tokio::test(start_paused = true)]
async fn a_flood_of_qos_0_leaves_its_reader_a_turn() {
    const MESSAGES: usize = 2_000;
    // A pipe holds too little of the flood, so it would make the publisher wait in any case.
    let harness = set_overflow(Harness::start_paced().await, DropOldest);
    let mut reader = harness.connected(&Hello::new(ACME, "reader")).await;
    reader.subscribe("t", QOS0).await;
    let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
    // One thread serves both: while the flood is there to be read, the reader runs only if it is let.
    let sending = async {
        publisher.send_bytes(&flood(MESSAGES)).await;
        publisher.publish_acknowledged("t", "last").await;
    };
    let (received, ()) = tokio::join!(read_to_last(&mut reader), sending);
    assert!(received > MESSAGES / 2, "{received} of {MESSAGES}");
}

#[tokio::test(start_paused = true)]
async fn sys_topics_tell_each_tenant_of_itself() {
    let harness = Harness::start().await;
    let mut neighbour = harness.connected(&Hello::new(BETA, "neighbour")).await;
    neighbour.retain("theirs", "x").await;
    let away = harness.connected(&Hello::persistent(ACME, "away")).await;
    away.farewell().await;
    let mut device = harness.connected(&Hello::new(ACME, "device")).await;
    device.retain("ours/1", "x").await;
    device.retain("ours/2", "x").await;
    for (topic, value) in [
        ("$SYS/broker/clients/connected", "1"),
        ("$SYS/broker/clients/total", "2"),
        ("$SYS/broker/publish/messages/received", "2"),
        ("$SYS/broker/retained messages/count", "2"),
        ("$SYS/broker/subscriptions/count", "5"),
    ] {
        device.subscribe(topic, QOS1).await;
        let publish = device.receive().await;
        assert_eq!(publish.topic.name().unwrap().as_str(), topic);
        assert!(publish.retain);
        assert_eq!(&publish.payload[..], value.as_bytes(), "{topic}");
    }
    // A wildcard does not stand for the first level.
    device.subscribe("+/broker/uptime", QOS1).await;
    device.expect_nothing().await;
}
