//! Accepted publishes are acknowledged, however the connection ends and however many come at once.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::BytesMut;
use tessera_mqtt::{Ack, Packet, ProtocolVersion, Publish, Qos, ReasonCode, encode};
use tessera_tenancy::LimitCode;

use crate::client::{Device, Hello, id, message};
use crate::harness::{ACME, Harness, free_but, set_tenant};
use crate::held_disk::HeldDisk;
use crate::replay::subscribe_over_rest;

const QOS1: Qos = Qos::AtLeastOnce;
const QOS2: Qos = Qos::ExactlyOnce;

/// A packet that is invalid in every version.
const MALFORMED: [u8; 2] = [0x00, 0x00];

/// A session that subscribes to `queued` and is not connected, so its messages are stored.
async fn away(harness: &Harness) {
    let mut away = harness.connected(&Hello::persistent(ACME, "away")).await;
    away.subscribe("queued", QOS2).await;
    away.farewell().await;
}

/// PUBLISH packets with the identifiers 1 to `count`.
fn burst(hello: &Hello, topic: &str, qos: Qos, count: u16) -> BytesMut {
    let mut bytes = BytesMut::new();
    for number in 1..=count {
        let publish = Publish::new(message(topic, &number.to_string(), qos), Some(id(number)));
        encode(&Packet::Publish(publish), hello.version, &mut bytes).unwrap();
    }
    bytes
}

/// Receives the PUBACK or PUBREC packets 1 to `count`, in order.
async fn expect_acknowledgements(device: &mut Device, count: u16) {
    for number in 1..=count {
        match device.next_or_end().await {
            Some(Packet::PubAck(ack) | Packet::PubRec(ack)) => {
                assert!(!ack.reason.is_failure(), "{ack:?}");
                assert_eq!(ack.packet_id, id(number));
            }
            other => panic!("PUBACK or PUBREC {number} comes next, not {other:?}"),
        }
    }
}

/// Sends PUBREL for all identifiers before it waits for their PUBCOMP packets, so that they need not be committed one by one.
async fn release_all(device: &mut Device, numbers: impl Iterator<Item = u16>) {
    let mut sent = 0;
    for number in numbers {
        device.send(&Packet::PubRel(Ack::new(id(number)))).await;
        sent += 1;
    }
    for _ in 0..sent {
        assert!(matches!(device.next().await, Packet::PubComp(_)));
    }
}

async fn expect_end(device: &mut Device, hello: &Hello, reason: ReasonCode) {
    if hello.version == ProtocolVersion::V5 {
        assert_eq!(device.ended_with().await, reason);
    }
    assert!(device.next_or_end().await.is_none());
}

#[tokio::test(start_paused = true)]
async fn what_came_before_a_malformed_packet_is_acknowledged_and_stored() {
    // TCP would lose the last packets if the server closed its socket with unread bytes.
    let harness = Harness::start_paced().await.unhurried();
    away(&harness).await;
    for hello in Hello::of_every_kind(ACME, "publisher") {
        for qos in [QOS1, QOS2] {
            let mut device = harness.connected(&hello).await;
            let mut bytes = burst(&hello, "queued", qos, 50);
            bytes.extend_from_slice(&MALFORMED);
            device.send_bytes(&bytes).await;
            expect_acknowledgements(&mut device, 50).await;
            expect_end(&mut device, &hello, ReasonCode::MalformedPacket).await;
            // The identifiers of a kept session are released before they mean new messages.
            let mut device = harness.connected(&hello).await;
            release_all(&mut device, 1..=50).await;
            device.farewell().await;
        }
    }
    let mut reader = harness.connected(&Hello::persistent(ACME, "away")).await;
    assert_eq!(reader.receive_all(400).await.len(), 400);
    reader.expect_nothing().await;
}

/// The sync of the log is held back until the connection is about to end.
#[tokio::test(start_paused = true)]
async fn what_was_taken_is_acknowledged_before_the_node_stops_or_the_client_is_sent_away() {
    let disk = HeldDisk::new();
    let harness = Harness::start_on(Arc::new(disk.clone())).await.unhurried();
    away(&harness).await;
    for (hello, stops) in Hello::of_every_kind(ACME, "publisher")
        .into_iter()
        .zip([false, false, false, true])
    {
        let mut device = harness.connected(&hello).await;
        disk.hold();
        device.send_bytes(&burst(&hello, "queued", QOS1, 20)).await;
        device.expect_nothing().await;
        disk.until_held().await;
        if stops {
            let shutdown = harness.frontend.shutdown();
            let released = async {
                disk.release();
                expect_acknowledgements(&mut device, 20).await;
                expect_end(&mut device, &hello, ReasonCode::ServerShuttingDown).await;
            };
            tokio::join!(shutdown, released);
        } else {
            device.send_bytes(&MALFORMED).await;
            disk.release();
            expect_acknowledgements(&mut device, 20).await;
            expect_end(&mut device, &hello, ReasonCode::MalformedPacket).await;
        }
    }
}

/// More publishes than may wait for PUBREL. The connection is closed, but each new one accepts more of them.
#[tokio::test(start_paused = true)]
async fn a_client_that_sends_far_too_much_at_qos_2_gets_rid_of_it_over_some_connections() {
    const COUNT: u16 = 2_500;
    // TCP would lose the last packets if the server closed its socket with unread bytes.
    let harness = Harness::start_paced().await.unhurried();
    away(&harness).await;
    let [hello, _] = Hello::of_every_kept_kind(ACME, "publisher");
    // Whether the PUBREC of a message has come.
    let mut kept: BTreeMap<u16, bool> = (1..=COUNT).map(|number| (number, false)).collect();
    let mut connections = 0;
    while !kept.is_empty() {
        connections += 1;
        assert!(connections <= 5, "{} are left", kept.len());
        let mut device = harness.connected(&hello).await;
        let mut bytes = BytesMut::new();
        for (number, is_received) in &kept {
            let packet = if *is_received {
                Packet::PubRel(Ack::new(id(*number)))
            } else {
                let message = message("queued", &number.to_string(), QOS2);
                Packet::Publish(Publish::new(message, Some(id(*number))))
            };
            encode(&packet, hello.version, &mut bytes).unwrap();
        }
        device.send_bytes(&bytes).await;
        while let Some(packet) = device.next_or_end().await {
            match packet {
                Packet::PubRec(ack) => {
                    kept.insert(ack.packet_id.get(), true);
                }
                Packet::PubComp(ack) => {
                    kept.remove(&ack.packet_id.get());
                }
                other => panic!("{other:?}"),
            }
            if kept.values().all(|is_received| *is_received) {
                break;
            }
        }
        if kept.values().all(|is_received| *is_received) {
            release_all(&mut device, std::mem::take(&mut kept).into_keys()).await;
        }
    }
    let mut reader = harness.connected(&Hello::persistent(ACME, "away")).await;
    assert_eq!(
        reader.receive_all(COUNT.into()).await.len(),
        usize::from(COUNT)
    );
    reader.expect_nothing().await;
}

#[tokio::test(start_paused = true)]
async fn a_client_that_sends_all_it_has_at_once_gets_all_of_it_acknowledged() {
    let harness = Harness::start().await.unhurried();
    away(&harness).await;
    for hello in Hello::of_every_kind(ACME, "publisher") {
        for topic in ["queued", "to nobody"] {
            for qos in [QOS1, QOS2] {
                let mut device = harness.connected(&hello).await;
                device.send_bytes(&burst(&hello, topic, qos, 300)).await;
                expect_acknowledgements(&mut device, 300).await;
                release_all(&mut device, 1..=300).await;
                device.expect_nothing().await;
                device.farewell().await;
            }
        }
    }
    let mut reader = harness.connected(&Hello::persistent(ACME, "away")).await;
    assert_eq!(reader.receive_all(2_400).await.len(), 2_400);
    reader.expect_nothing().await;
}

/// Sends these packets and a PUBLISH that waits for ever for its rate, with one write. Returns when that wait has begun.
async fn send_before_paused_publish(harness: &Harness, device: &mut Device, first: Option<Packet>) {
    harness.change(set_tenant(ACME, free_but(LimitCode::PublishesPerSecond, 0)));
    let paused = Packet::Publish(Publish::new(message("queued", "", QOS1), Some(id(2))));
    let mut bytes = BytesMut::new();
    for packet in first.into_iter().chain([Packet::PingReq, paused]) {
        encode(&packet, ProtocolVersion::V311, &mut bytes).unwrap();
    }
    device.send_bytes(&bytes).await;
    assert!(matches!(device.next().await, Packet::PingResp));
}

/// MQTT 3 cannot refuse a publish, so it waits for as long as its rate says.
const fn of_version_3(mut hello: Hello) -> Hello {
    hello.version = ProtocolVersion::V311;
    hello
}

#[tokio::test(start_paused = true)]
async fn a_stored_publish_is_acknowledged_while_the_next_one_waits_for_its_rate() {
    let disk = HeldDisk::new();
    let harness = Harness::start_on(Arc::new(disk.clone())).await.unhurried();
    away(&harness).await;
    let hello = of_version_3(Hello::new(ACME, "publisher"));
    let mut device = harness.connected(&hello).await;
    disk.hold();
    device.send_bytes(&burst(&hello, "queued", QOS1, 1)).await;
    device.expect_nothing().await;
    send_before_paused_publish(&harness, &mut device, None).await;
    disk.release();
    expect_acknowledgements(&mut device, 1).await;
}

#[tokio::test(start_paused = true)]
async fn an_acknowledgement_in_front_of_a_waiting_publish_counts_for_the_next_connection() {
    // In a queue that is nearly full, it is stored at once. Otherwise it is delayed.
    for queue_messages in [1, 1_000] {
        let harness = Harness::start().await.unhurried();
        harness.change(set_tenant(
            ACME,
            free_but(LimitCode::QueueMessages, queue_messages),
        ));
        let hello = of_version_3(Hello::persistent(ACME, "receiver"));
        let mut device = harness.connected(&hello).await;
        device.subscribe("news", QOS1).await;
        let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
        publisher.publish_acknowledged("news", "once").await;
        let Packet::Publish(publish) = device.next().await else {
            panic!("the message comes next")
        };
        let ack = Packet::PubAck(Ack::new(publish.packet_id.unwrap()));
        send_before_paused_publish(&harness, &mut device, Some(ack)).await;
        harness.connected(&hello).await.expect_nothing().await;
    }
}

#[tokio::test(start_paused = true)]
async fn publishes_beyond_the_window_go_on_after_a_subscription_over_rest() {
    const COUNT: u16 = 101;
    let disk = HeldDisk::new();
    let harness = Harness::start_on(Arc::new(disk.clone())).await.unhurried();
    let hello = Hello::new(ACME, "reader");
    let mut device = harness.connected(&hello).await;
    let mut bytes = BytesMut::new();
    for number in 1..=COUNT {
        let mut retained = message("state", "on", QOS1);
        retained.retain = true;
        let publish = Packet::Publish(Publish::new(retained, Some(id(number))));
        encode(&publish, hello.version, &mut bytes).unwrap();
    }
    disk.hold();
    device.send_bytes(&bytes).await;
    disk.until_held().await;
    subscribe_over_rest(&harness.frontend, "reader", "other", Qos::AtMostOnce).await;
    disk.release();
    expect_acknowledgements(&mut device, COUNT).await;
}

#[tokio::test(start_paused = true)]
async fn a_damaged_queue_ends_the_connection_of_its_client() {
    const MARK: &str = "0123456789-marked-for-damage-9876543210";
    let harness = Harness::start().await;
    away(&harness).await;
    let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
    publisher.publish_acknowledged("queued", MARK).await;
    let damage = |folder: &std::path::Path| {
        for path in std::fs::read_dir(folder)
            .unwrap()
            .map(|file| file.unwrap().path())
        {
            if path
                .file_name()
                .unwrap()
                .to_string_lossy()
                .starts_with("state-inbox")
            {
                let mut bytes = std::fs::read(&path).unwrap();
                while let Some(at) = bytes
                    .windows(MARK.len())
                    .position(|part| part == MARK.as_bytes())
                {
                    bytes[at] ^= 1;
                }
                std::fs::write(path, bytes).unwrap();
            }
        }
    };
    let harness = harness.restart_after(damage).await;
    let mut device = harness.connected(&Hello::persistent(ACME, "away")).await;
    assert_eq!(device.ended_with().await, ReasonCode::ServerBusy);
}
