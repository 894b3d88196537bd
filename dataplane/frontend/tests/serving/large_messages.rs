//! Messages above 1 mebibyte, for a tenant whose limit allows them.

use std::num::NonZeroU32;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use futures_util::future::join_all;
use tessera_mqtt::{Message, Packet, ProtocolVersion, Publish, Qos, ReasonCode, encode};
use tessera_tenancy::LimitCode;
use tokio::time::sleep;

use crate::client::{Device, Hello, id, message};
use crate::harness::{ACME, BETA, Harness, free, free_but, set_tenant, tenant_id};

pub(crate) const MIB: usize = 1 << 20;
pub(crate) const LARGEST: u32 = 16 << 20;

/// No two parts of it are equal, so that a part in the wrong place shows.
pub(crate) fn picture(bytes: usize) -> Bytes {
    let pattern: Vec<u8> = (0..=250).collect();
    Bytes::from(pattern.repeat(bytes / 251 + 1)).slice(..bytes)
}

pub(crate) fn with_payload(topic: &str, payload: &Bytes, qos: Qos) -> Message {
    Message {
        payload: payload.clone(),
        ..message(topic, "", qos)
    }
}

/// Reads and acknowledges so many messages. A failed assertion must not print their payloads.
pub(crate) async fn receives(device: &mut Device, expected: &[&Bytes]) -> bool {
    let received = device.receive_all(expected.len()).await;
    received
        .iter()
        .map(|publish| &publish.payload)
        .eq(expected.iter().copied())
}

async fn start() -> Harness {
    let harness = Harness::start().await;
    harness.change(set_tenant(
        ACME,
        free_but(LimitCode::PacketBytesMax, LARGEST.into()),
    ));
    harness
}

#[tokio::test(start_paused = true)]
async fn large_and_small_messages_reach_every_kind_of_session_in_order() {
    let harness = start().await;
    let mut receivers = Vec::new();
    for (hello, name) in Hello::of_every_kind(ACME, "")
        .iter()
        .zip(["a", "b", "c", "d"])
    {
        let mut receiver = harness.connected(&hello.named(name)).await;
        receiver.subscribe("t", Qos::ExactlyOnce).await;
        receivers.push(receiver);
    }
    let mut camera = harness.connected(&Hello::persistent(ACME, "camera")).await;
    let (first, second, small) = (picture(3 * MIB), picture(MIB + 1), picture(10));
    let payloads = [&small, &first, &small, &second, &small];
    for qos in [Qos::AtMostOnce, Qos::AtLeastOnce, Qos::ExactlyOnce] {
        for payload in payloads {
            camera
                .publish_message(with_payload("t", payload, qos))
                .await;
        }
        for receiver in &mut receivers {
            assert!(receives(receiver, &payloads).await, "{qos:?}");
            receiver.expect_nothing().await;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn the_largest_message_is_queued_and_retained_over_a_restart() {
    let harness = start().await;
    let mut away = harness.connected(&Hello::persistent(ACME, "away")).await;
    away.subscribe("firmware", Qos::AtLeastOnce).await;
    away.farewell().await;
    // The rest of the packet: fixed header, topic, packet identifier, and the length of the properties.
    let firmware = picture(16 * MIB - (5 + 10 + 2 + 1));
    let retained = Message {
        retain: true,
        ..with_payload("firmware", &firmware, Qos::AtLeastOnce)
    };
    harness
        .connected(&Hello::new(ACME, "vendor"))
        .await
        .publish_message(retained)
        .await;

    let harness = harness.restart().await;
    let mut back = harness.connected(&Hello::persistent(ACME, "away")).await;
    assert!(receives(&mut back, &[&firmware]).await);
    for hello in [
        Hello::new(ACME, "transient"),
        Hello::persistent(ACME, "stored"),
    ] {
        let mut late = harness.connected(&hello).await;
        late.subscribe("#", Qos::AtLeastOnce).await;
        assert!(receives(&mut late, &[&firmware]).await);
    }
}

#[tokio::test(start_paused = true)]
async fn more_publishers_than_may_store_at_once_all_get_their_turn() {
    let harness = start().await;
    let mut away = harness.connected(&Hello::persistent(ACME, "away")).await;
    away.subscribe("pictures", Qos::AtLeastOnce).await;
    away.farewell().await;
    let picture = picture(6 * MIB);
    let camera = async |name, qos| {
        let mut camera = harness.connected(&Hello::persistent(ACME, name)).await;
        camera
            .publish_message(with_payload("pictures", &picture, qos))
            .await;
    };
    tokio::join!(
        camera("a", Qos::AtLeastOnce),
        camera("b", Qos::ExactlyOnce),
        camera("c", Qos::AtLeastOnce),
    );
    let mut back = harness.connected(&Hello::persistent(ACME, "away")).await;
    assert!(receives(&mut back, &[&picture; 3]).await);
}

#[tokio::test(start_paused = true)]
async fn packets_in_transit_take_turns_within_the_limit_of_memory_however_long_that_takes() {
    let (harness, picture) = (Harness::start().await, picture(2 * MIB));
    let publish = Publish::new(with_payload("t", &picture, Qos::AtLeastOnce), Some(id(1)));
    let mut packet = BytesMut::new();
    encode(&Packet::Publish(publish), ProtocolVersion::V5, &mut packet).unwrap();
    let in_memory = || {
        harness
            .frontend
            .tenant_live(tenant_id(ACME))
            .unwrap()
            .memory_bytes
    };
    for (memory_bytes, at_once) in [(5 * MIB, 2), (MIB, 1)] {
        let limits = free_but(LimitCode::PacketBytesMax, LARGEST.into());
        let limits = limits.with(LimitCode::MemoryBytes, Some(memory_bytes as u64));
        harness.change(set_tenant(ACME, limits));
        let upload = async |name| {
            let hello = Hello {
                keep_alive: 0,
                ..Hello::new(ACME, name)
            };
            let (mut camera, mut most) = (harness.connected(&hello).await, 0);
            for (at, part) in packet.chunks(MIB / 4).enumerate() {
                // Each takes 40 seconds once it is read.
                sleep(Duration::from_secs(if at == 0 { 0 } else { 5 })).await;
                most = most.max(in_memory());
                camera.send_bytes(part).await;
            }
            assert!(matches!(camera.next().await, Packet::PubAck(_)));
            most
        };
        let most = join_all(["a", "b", "c", "d", "e", "f"].map(upload)).await;
        assert_eq!(most.into_iter().max(), Some(at_once * packet.len() as u64));
        assert_eq!(in_memory(), 0);
    }
}

#[tokio::test(start_paused = true)]
async fn answers_do_not_break_into_a_large_packet() {
    const PINGS: usize = 50;
    let harness = start().await;
    let mut device = harness.connected(&Hello::new(ACME, "device")).await;
    device.subscribe("t", Qos::AtMostOnce).await;
    // More than the buffers of the system take, so that it is on its way while the pings come.
    let large = picture(12 * MIB);
    let mut camera = harness.connected(&Hello::new(ACME, "camera")).await;
    camera
        .publish_message(with_payload("t", &large, Qos::AtLeastOnce))
        .await;
    for _ in 0..PINGS {
        device.send(&Packet::PingReq).await;
        camera.expect_nothing().await;
    }
    let mut answers = 0;
    for _ in 0..=PINGS {
        let packet = device.next().await;
        answers += usize::from(matches!(packet, Packet::PingResp));
        assert!(!matches!(packet, Packet::Publish(publish) if publish.payload != large));
    }
    assert_eq!(answers, PINGS);
}

#[tokio::test(start_paused = true)]
async fn an_unlimited_packet_has_the_largest_size_and_a_number_lowers_it() {
    let harness = start().await;
    let limits = |bytes_max| free().with(LimitCode::PacketBytesMax, bytes_max);
    harness.change(set_tenant(ACME, limits(None)));
    harness.change(set_tenant(BETA, limits(Some(1 << 20))));
    for (tenant, bytes_max) in [(ACME, LARGEST), (BETA, 1 << 20)] {
        let mut device = harness.device().await;
        let answer = device.hello(&Hello::new(tenant, "camera")).await;
        assert_eq!(answer.packet_bytes_max, NonZeroU32::new(bytes_max));
        let too_large = with_payload("t", &picture(bytes_max as usize), Qos::AtLeastOnce);
        let mut bytes = BytesMut::new();
        encode(
            &Packet::Publish(Publish::new(too_large, Some(id(1)))),
            ProtocolVersion::V5,
            &mut bytes,
        )
        .unwrap();
        device.send_bytes(&bytes[..10]).await;
        assert_eq!(device.ended_with().await, ReasonCode::PacketTooLarge);
    }
}

#[tokio::test(start_paused = true)]
async fn only_a_publish_may_be_large() {
    let harness = start().await;
    let mut device = harness.connected(&Hello::new(ACME, "device")).await;
    let subscribe_of_4_mib = [0x82, 0x80, 0x80, 0x80, 0x02];
    device
        .send_bytes(&[&subscribe_of_4_mib[..], &vec![0; MIB]].concat())
        .await;
    assert_eq!(device.ended_with().await, ReasonCode::PacketTooLarge);
}
