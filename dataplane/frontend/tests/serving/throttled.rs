//! A device whose packets wait for a rate stays connected, and loses nothing quietly.

use std::ops::Range;
use std::time::Duration;

use tessera_frontend::DropReason;
use tessera_mqtt::{Disconnect, Packet, Publish, Qos, ReasonCode, SubscriptionOptions};
use tessera_tenancy::{LimitCode, LimitValues, OverRate, TenantSettings};
use tokio::time::{Instant, sleep, timeout};

use crate::client::{Device, Hello, id, message, subscription};
use crate::harness::{ACME, Harness, free, free_but, set_tenant_with, tenant_id};
use crate::large_messages::{LARGEST, MIB, picture, receives, with_payload};

const SECOND: Duration = Duration::from_secs(1);

pub(crate) fn rate(per_second: u64) -> LimitValues {
    free_but(LimitCode::PublishesPerSecond, per_second)
}

fn limit(harness: &Harness, limits: LimitValues) {
    let settings = TenantSettings {
        over_rate: OverRate::Wait,
        ..TenantSettings::default()
    };
    harness.change(set_tenant_with(ACME, limits, settings));
}

/// Returns a subscriber of all messages and wills too.
async fn start(limits: LimitValues) -> (Harness, Device) {
    let harness = Harness::start().await;
    limit(&harness, limits);
    let mut dashboard = harness.connected(&silent("dashboard")).await;
    dashboard.subscribe("#", Qos::AtMostOnce).await;
    (harness, dashboard)
}

fn silent(client: &'static str) -> Hello {
    Hello {
        keep_alive: 0,
        ..Hello::new(ACME, client)
    }
}

fn gateway() -> Hello {
    Hello {
        keep_alive: 10,
        ..Hello::new(ACME, "gateway").watched()
    }
}

/// Sends numbered messages of QoS 0, with payloads of at least so many bytes.
async fn send(device: &mut Device, numbers: Range<u32>, bytes: usize) {
    for number in numbers {
        let payload = format!("{number:bytes$}");
        device.publish("t", &payload, Qos::AtMostOnce, 0).await;
    }
}

pub(crate) async fn expect(dashboard: &mut Device, numbers: Range<u32>) {
    for number in numbers {
        assert_eq!(dashboard.receive_payload().await.trim(), number.to_string());
    }
}

async fn disconnect(device: &mut Device) {
    let disconnect = Disconnect::new(ReasonCode::Success);
    device.send(&Packet::Disconnect(disconnect)).await;
}

async fn expect_answered_ping(device: &mut Device) {
    timeout(2 * SECOND, device.expect_nothing()).await.unwrap();
}

fn dropped(harness: &Harness) -> u64 {
    let live = harness.frontend.tenant_live(tenant_id(ACME)).unwrap();
    let mut dropped = live.dropped.iter();
    let counted = dropped.find(|(reason, _)| *reason == DropReason::RateLimited);
    counted.map_or(0, |(_, count)| *count)
}

fn bytes_read(harness: &Harness) -> u64 {
    harness.frontend.metrics().bytes_received.get()
}

#[tokio::test(start_paused = true)]
async fn pings_are_answered_and_all_other_packets_keep_their_order() {
    for hello in Hello::of_every_kind(ACME, "gateway") {
        let (harness, mut dashboard) = start(rate(10)).await;
        let mut gateway = harness.connected(&hello.watched()).await;
        send(&mut gateway, 0..100, 100).await;
        let options = SubscriptionOptions::default();
        gateway.send(&subscription("t", options, None)).await;
        for _ in 0..3 {
            expect_answered_ping(&mut gateway).await;
        }
        send(&mut gateway, 100..101, 1).await;
        disconnect(&mut gateway).await;

        expect(&mut dashboard, 0..101).await;
        assert!(matches!(gateway.next().await, Packet::SubAck(_)));
        expect(&mut gateway, 100..101).await;
        assert!(gateway.next_or_end().await.is_none());
        dashboard.expect_nothing().await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_ping_keeps_its_place_without_a_keep_alive() {
    let (harness, _dashboard) = start(rate(10)).await;
    let (mut script, began) = (harness.connected(&silent("script")).await, Instant::now());
    send(&mut script, 0..100, 1).await;
    script.expect_nothing().await;
    assert!(began.elapsed() > 7 * SECOND);
}

#[tokio::test(start_paused = true)]
async fn a_ping_behind_a_subscribe_that_waits_is_answered() {
    let (harness, _dashboard) = start(free_but(LimitCode::SubscribesPerSecond, 2)).await;
    let mut home = harness.connected(&gateway()).await;
    let filters = Vec::from_iter((0..40).map(|number| number.to_string()));
    home.subscribe_all(&filters, Qos::AtMostOnce).await;
    let options = SubscriptionOptions::default();
    home.send(&subscription("t", options, None)).await;
    expect_answered_ping(&mut home).await;
    assert!(matches!(home.next().await, Packet::SubAck(_)));
}

#[tokio::test(start_paused = true)]
async fn acknowledgements_are_taken_so_that_commands_go_on_arriving() {
    for hello in [gateway(), Hello::persistent(ACME, "gateway")] {
        let own_rate = free().with(LimitCode::ClientPublishesPerSecond, Some(5));
        let (harness, mut backend) = start(own_rate).await;
        backend.unsubscribe("#").await;
        let one_at_a_time = Hello {
            receive_maximum: 1,
            ..hello
        };
        let mut gateway = harness.connected(&one_at_a_time).await;
        gateway.subscribe("command", Qos::ExactlyOnce).await;
        send(&mut gateway, 0..200, 1).await;
        for qos in [Qos::AtLeastOnce, Qos::ExactlyOnce].repeat(3) {
            let command = message("command", "open", qos);
            backend.publish_message(command).await;
        }
        timeout(3 * SECOND, gateway.receive_all(6)).await.unwrap();
    }
}

#[tokio::test(start_paused = true)]
async fn a_backlog_above_the_bound_stays_in_the_network_and_its_device_is_answered_blindly() {
    const TENANT_BYTES: u64 = 128 * 1024;
    let limits = rate(10).with(LimitCode::MemoryBytes, Some(TENANT_BYTES));
    let (harness, mut dashboard) = start(limits).await;
    let mut gateway = harness.connected(&gateway()).await;
    send(&mut gateway, 0..600, 1_000).await;
    gateway.send(&Packet::PingReq).await;
    let answered = async {
        for _ in 0..4 {
            let answer = timeout(6 * SECOND, gateway.next()).await.unwrap();
            assert_eq!(answer, Packet::PingResp);
        }
        // 20 seconds and a burst have passed.
        assert!(bytes_read(&harness) < 230 * 1_010 + TENANT_BYTES);

        let mut sensor = harness.connected(&Hello::new(ACME, "sensor")).await;
        for _ in 0..30 {
            sensor.publish("$own", "", Qos::AtMostOnce, 0).await;
        }
        expect_answered_ping(&mut sensor).await;
        sensor
    };
    tokio::join!(answered, expect(&mut dashboard, 0..600));
    assert_eq!(dropped(&harness), 0);
}

#[tokio::test(start_paused = true)]
async fn a_backlog_outlasts_its_closed_connection_and_only_then_comes_the_will() {
    for says_goodbye in [false, true] {
        let (harness, mut dashboard) = start(rate(2)).await;
        let mut gateway = harness.connected(&gateway()).await;
        send(&mut gateway, 0..100, 100).await;
        expect_answered_ping(&mut gateway).await;
        if says_goodbye {
            disconnect(&mut gateway).await;
        }
        drop(gateway);
        expect(&mut dashboard, 0..100).await;
        if !says_goodbye {
            assert_eq!(dashboard.receive_payload().await, "left");
        }
        assert!(timeout(5 * SECOND, dashboard.next()).await.is_err());
    }
}

#[tokio::test(start_paused = true)]
async fn the_next_connections_of_a_device_queue_behind_what_waits() {
    for hello in Hello::of_every_kind(ACME, "logger") {
        let (harness, mut dashboard) = start(rate(100)).await;
        let began = Instant::now();
        for lines in [0..600, 600..1_200, 1_200..1_300] {
            let mut logger = harness.connected(&hello.watched()).await;
            send(&mut logger, lines, 200).await;
            disconnect(&mut logger).await;
        }
        assert!(began.elapsed() < SECOND);
        expect(&mut dashboard, 0..1_300).await;
        assert!(began.elapsed() > 10 * SECOND);
        assert!(timeout(15 * SECOND, dashboard.next()).await.is_err());
        assert_eq!(dropped(&harness), 0);
    }
}

#[tokio::test(start_paused = true)]
async fn a_takeover_waits_for_no_message_of_qos_1_and_keeps_the_topics_of_aliases() {
    let (harness, mut dashboard) = start(rate(0)).await;
    let mut first = harness.connected(&gateway()).await;
    let defines_alias_at_qos_1 = b"\x32\x0a\0\x01t\0\x01\x03\x23\0\x01a";
    let uses_alias_at_qos_0 = b"\x30\x07\0\0\x03\x23\0\x01b";
    first.publish("t", "waits", Qos::AtLeastOnce, 2).await;
    first.send_bytes(defines_alias_at_qos_1).await;
    first.send_bytes(uses_alias_at_qos_0).await;
    let began = Instant::now();
    let mut second = harness.connected(&gateway()).await;
    assert!(began.elapsed() < SECOND / 2);
    assert_eq!(first.ended_with().await, ReasonCode::SessionTakenOver);
    expect_answered_ping(&mut second).await;
    assert_eq!(dashboard.receive_payload().await, "left");
    limit(&harness, rate(10));
    assert_eq!(dashboard.receive_payload().await, "b");
    dashboard.expect_nothing().await;
}

#[tokio::test(start_paused = true)]
async fn what_the_next_connection_cannot_take_is_counted() {
    let [other_version, ..] = Hello::of_every_kind(ACME, "gateway");
    let no_memory = rate(0).with(LimitCode::MemoryBytes, Some(1));
    for (limits, next, count) in [(rate(0), other_version, 300), (no_memory, gateway(), 299)] {
        let (harness, _dashboard) = start(limits).await;
        let mut first = harness.connected(&gateway()).await;
        send(&mut first, 0..300, 1_000).await;
        assert!(timeout(2 * SECOND, first.next()).await.is_err());
        let _second = harness.connected(&next).await;
        sleep(11 * SECOND).await;
        assert_eq!(dropped(&harness), count);
    }
}

#[tokio::test(start_paused = true)]
async fn a_rate_that_never_moves_holds_a_closed_connection_for_half_a_minute() {
    let (harness, mut dashboard) = start(rate(0)).await;
    let mut gateway = harness.connected(&gateway()).await;
    send(&mut gateway, 0..100, 100).await;
    let closed = Instant::now();
    gateway.hang_up().await;
    assert_eq!(dashboard.receive_payload().await, "left");
    assert_eq!(closed.elapsed().as_secs(), 30);
    assert_eq!(dropped(&harness), 100);
}

#[tokio::test(start_paused = true)]
async fn a_device_that_falls_silent_while_it_waits_times_out_afterwards() {
    let (harness, mut dashboard) = start(rate(2)).await;
    let mut gateway = harness.connected(&gateway()).await;
    send(&mut gateway, 0..100, 1).await;
    sleep(40 * SECOND).await;
    expect_answered_ping(&mut gateway).await;
    expect(&mut dashboard, 0..100).await;
    let reason = timeout(17 * SECOND, gateway.ended_with()).await.unwrap();
    assert_eq!(reason, ReasonCode::KeepAliveTimeout);
}

#[tokio::test(start_paused = true)]
async fn a_large_message_and_an_invalid_packet_wait_for_their_turn() {
    let limits = rate(2).with(LimitCode::PacketBytesMax, Some(LARGEST.into()));
    let (harness, mut dashboard) = start(limits).await;
    let (mut camera, picture) = (harness.connected(&gateway()).await, picture(2 * MIB));
    send(&mut camera, 0..20, 1).await;
    let large = with_payload("t", &picture, Qos::AtMostOnce);
    camera.send_publish(large).await;
    expect_answered_ping(&mut camera).await;
    let ping_with_a_body = [0xC0, 1, 0];
    camera.send_bytes(&ping_with_a_body).await;
    expect(&mut dashboard, 0..20).await;
    assert!(receives(&mut dashboard, &[&picture]).await);
    assert_eq!(camera.ended_with().await, ReasonCode::MalformedPacket);
}

/// ESP-IDF repeats its oldest unacknowledged message every second.
#[tokio::test(start_paused = true)]
async fn a_message_that_is_repeated_while_it_waits_is_one_message() {
    let (harness, mut dashboard) = start(rate(1)).await;
    let mut device = harness.connected(&silent("board")).await;
    let publish = |number: u16| {
        let message = message("t", &number.to_string(), Qos::AtLeastOnce);
        Publish::new(message, Some(id(number + 1)))
    };
    for number in 0..20 {
        device.send(&Packet::Publish(publish(number))).await;
    }
    sleep(3 * SECOND).await;
    for number in [10, 10, 11, 19] {
        let mut repeat = publish(number);
        repeat.dup = true;
        device.send(&Packet::Publish(repeat)).await;
    }
    device.send(&Packet::Publish(publish(20))).await;
    expect(&mut dashboard, 0..21).await;
    for number in 1..=21 {
        assert!(matches!(device.next().await, Packet::PubAck(ack) if ack.packet_id == id(number)));
    }
    harness.stop().await;
}
