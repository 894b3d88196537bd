//! Wills of clients over real connections.

use futures_util::future::select_all;
use tessera_mqtt::{
    Disconnect, ForwardedProperties, ForwardedProperty, Packet, PayloadFormat, ProtocolVersion,
    Publish, Qos, ReasonCode, SubscriptionOptions, Will,
};
use tessera_tenancy::{LimitCode, LimitValues, Policy, TenantSettings};
use tokio::time::Instant;

use crate::client::{Device, Hello, message, overlapping_filters};
use crate::harness::{
    ACME, BETA, Harness, WIDE, credential, free, free_but, revoke, set_tenant, set_tenant_with,
    suspend, tenant_id,
};

const QOS0: Qos = Qos::AtMostOnce;
const QOS1: Qos = Qos::AtLeastOnce;

fn will(payload: &str, qos: Qos, retain: bool, delay_seconds: u32) -> Will {
    let mut message = message("gone/client", payload, qos);
    message.retain = retain;
    Will {
        message,
        delay_seconds,
    }
}

async fn with_will(harness: &Harness, hello: &Hello, will: Will) -> Device {
    let mut device = harness.device().await;
    let answer = device
        .hello_with(hello, |connect| connect.will = Some(will))
        .await;
    assert_eq!(answer.reason, ReasonCode::Success);
    device
}

/// A client that gets every will, with RETAIN as it was published.
async fn watcher(harness: &Harness) -> Device {
    let mut watcher = harness.connected(&Hello::new(ACME, "watcher")).await;
    let options = SubscriptionOptions {
        retain_as_published: true,
        ..SubscriptionOptions::new(QOS1)
    };
    watcher.subscribe_with("gone/#", options, None).await;
    watcher
}

fn payload(publish: &Publish) -> &[u8] {
    &publish.payload
}

#[tokio::test(start_paused = true)]
async fn v5_mqtt_3_1_2_14_and_15_and_v3_mqtt_3_1_2_16_and_17_a_will_is_retained_only_if_it_says_so()
{
    for hello in Hello::of_every_kind(ACME, "client") {
        for (retain, qos) in [(false, QOS1), (true, QOS0), (true, QOS1)] {
            let harness = Harness::start().await;
            let mut watcher = watcher(&harness).await;
            let lost = with_will(&harness, &hello, will("bye", qos, retain, 0)).await;
            drop(lost);
            let publish = watcher.receive().await;
            assert_eq!(payload(&publish), b"bye");
            assert_eq!((publish.retain, publish.qos), (retain, qos));
            let mut late = harness.connected(&Hello::new(ACME, "late")).await;
            if retain {
                // A QoS 0 will is on its way into the store.
                watcher.expect_nothing().await;
                wait_until_retained(&mut late).await;
            } else {
                late.subscribe("gone/#", QOS0).await;
                late.expect_nothing().await;
            }
        }
    }
}

#[tokio::test(start_paused = true)]
async fn the_retained_wills_of_a_client_leave_no_more_rows_than_its_first_one() {
    let harness = Harness::start().await;
    let mut rows = Vec::new();
    for (tenant, lost_connections) in [(ACME, 1), (BETA, 5)] {
        let hello = Hello::new(tenant, "client");
        for number in 1..=lost_connections {
            let will = will(&number.to_string(), QOS1, true, 0);
            with_will(&harness, &hello, will).await.hang_up().await;
        }
        // It is answered only when the earlier wills are stored.
        let mut client = harness.connected(&hello).await;
        client.subscribe("gone/#", QOS0).await;
        assert_eq!(client.receive_payload().await, lost_connections.to_string());
        rows.push(harness.retain.erase(tenant_id(tenant)).await.unwrap().rows);
    }
    assert_eq!(rows[0], rows[1]);
    harness.stop().await;
}

/// Subscribes again and again until the retained will is stored. Nobody is told when that happens.
async fn wait_until_retained(device: &mut Device) {
    for _ in 0..10_000 {
        device.subscribe("gone/#", QOS0).await;
        device.send(&Packet::PingReq).await;
        if let Packet::Publish(publish) = device.next().await {
            assert!(publish.retain);
            return;
        }
    }
    panic!("the will was not retained");
}

#[tokio::test(start_paused = true)]
async fn v5_mqtt_3_1_2_8_and_10_and_3_14_4_3_and_v3_mqtt_3_1_2_8_and_10_and_12_and_3_14_4_3_a_will_comes_once_and_not_after_a_farewell()
 {
    for hello in Hello::of_every_kind(ACME, "client") {
        let harness = Harness::start().await;
        let mut watcher = watcher(&harness).await;
        let without = harness.connected(&hello).await;
        without.hang_up().await;
        let polite = with_will(&harness, &hello, will("polite", QOS1, false, 0)).await;
        polite.farewell().await;
        let mut broken = with_will(&harness, &hello, will("broken", QOS1, false, 0)).await;
        broken.send_bytes(&[0x36, 0]).await;
        while broken.next_or_end().await.is_some() {}
        assert_eq!(payload(&watcher.receive().await), b"broken");
        // The session comes again without a will, and is lost: the old one is forgotten.
        let again = harness.connected(&hello).await;
        again.hang_up().await;
        let marker = hello.named("marker");
        let marker = with_will(&harness, &marker, will("marker", QOS1, false, 0)).await;
        marker.hang_up().await;
        assert_eq!(payload(&watcher.receive().await), b"marker");
        watcher.expect_nothing().await;
    }
}

#[tokio::test(start_paused = true)]
async fn v5_mqtt_3_1_2_8_a_disconnect_with_will_publishes_it() {
    let harness = Harness::start().await;
    let mut watcher = watcher(&harness).await;
    let hello = Hello::new(ACME, "client");
    let mut device = with_will(&harness, &hello, will("meant", QOS1, false, 0)).await;
    let leave = Disconnect::new(ReasonCode::DisconnectWithWill);
    device.send(&Packet::Disconnect(leave)).await;
    assert_eq!(payload(&watcher.receive().await), b"meant");
    assert!(device.next_or_end().await.is_none());
}

#[tokio::test(start_paused = true)]
async fn v5_mqtt_3_1_2_8_the_end_of_the_session_ends_the_wills_delay() {
    let harness = Harness::start().await;
    let mut watcher = watcher(&harness).await;
    let short = Hello {
        expiry: 1,
        ..Hello::new(ACME, "client")
    };
    let lost = with_will(&harness, &short, will("in a second", QOS1, false, 3_600)).await;
    drop(lost);
    let other = Hello::new(ACME, "other");
    let transient = with_will(&harness, &other, will("at once", QOS1, false, 3_600)).await;
    drop(transient);
    assert_eq!(payload(&watcher.receive().await), b"at once");
    assert_eq!(payload(&watcher.receive().await), b"in a second");
}

#[tokio::test(start_paused = true)]
async fn v5_mqtt_3_1_3_9_a_client_that_is_back_within_the_delay_leaves_no_will() {
    let harness = Harness::start().await;
    let mut watcher = watcher(&harness).await;
    let hello = Hello::persistent(ACME, "client");
    let lost = with_will(&harness, &hello, will("back", QOS1, false, 1)).await;
    lost.hang_up().await;
    let mut back = harness.connected(&hello).await;
    // Another client's longer delay marks the moment at which the first one's is past.
    let marker = Hello::persistent(ACME, "marker");
    let marker = with_will(&harness, &marker, will("marker", QOS1, false, 2)).await;
    marker.hang_up().await;
    assert_eq!(payload(&watcher.receive().await), b"marker");
    back.expect_nothing().await;
}

#[tokio::test(start_paused = true)]
async fn v5_mqtt_3_1_3_10_and_3_1_2_7_a_will_is_published_with_its_properties_in_their_order() {
    let properties = [
        ForwardedProperty::User("b", "1"),
        ForwardedProperty::User("a", "2"),
        ForwardedProperty::User("b", "1"),
        ForwardedProperty::ContentType("text/plain"),
        ForwardedProperty::ResponseTopic("reply/to"),
        ForwardedProperty::CorrelationData(&[0, 255]),
        ForwardedProperty::PayloadFormat(PayloadFormat::Utf8),
    ];
    for kept in [
        Hello::new(ACME, "watcher"),
        Hello::persistent(ACME, "watcher"),
    ] {
        let harness = Harness::start().await;
        let mut watcher = harness.connected(&kept).await;
        watcher.subscribe("gone/#", QOS1).await;
        let mut last = will("bye", QOS1, false, 0);
        last.message.properties = ForwardedProperties::from_properties(properties).unwrap();
        last.message.expiry_seconds = Some(60);
        let lost = with_will(&harness, &Hello::new(ACME, "client"), last).await;
        drop(lost);
        let publish = watcher.receive().await;
        assert!(publish.properties.iter().eq(properties), "{publish:?}");
        assert_eq!(publish.expiry_seconds, Some(60));
    }
}

#[tokio::test(start_paused = true)]
async fn a_will_of_one_version_reaches_the_other() {
    for (from, to) in [
        (ProtocolVersion::V311, ProtocolVersion::V5),
        (ProtocolVersion::V5, ProtocolVersion::V31),
    ] {
        let harness = Harness::start().await;
        let of = |version, client| Hello {
            version,
            ..Hello::new(ACME, client)
        };
        let mut watcher = harness.connected(&of(to, "watcher")).await;
        watcher.subscribe("gone/#", QOS1).await;
        drop(with_will(&harness, &of(from, "client"), will("bye", QOS1, false, 0)).await);
        assert_eq!(watcher.receive_payload().await, "bye");
    }
}

/// A watcher with a kept session: it gets wills that are published while it is not connected.
async fn kept_watcher(harness: &Harness) -> Device {
    let mut watcher = harness
        .connected(&Hello::persistent(ACME, "watcher").by("two"))
        .await;
    watcher.subscribe("gone/#", QOS1).await;
    watcher
}

#[tokio::test(start_paused = true)]
async fn a_restart_publishes_the_wills_of_those_who_do_not_come_back() {
    let harness = Harness::start().await;
    let watcher = kept_watcher(&harness).await;
    let _lost = with_will(
        &harness,
        &Hello::new(ACME, "lost"),
        will("lost", QOS1, false, 0),
    )
    .await;
    let back = Hello::new(ACME, "back");
    let _back = with_will(&harness, &back, will("back", QOS1, false, 0)).await;
    drop(watcher);
    let harness = harness.restart().await;
    let back = harness.connected(&back).await;
    let mut watcher = harness
        .connected(&Hello::persistent(ACME, "watcher").by("two"))
        .await;
    assert_eq!(payload(&watcher.receive().await), b"lost");
    watcher.expect_nothing().await;
    back.farewell().await;
}

#[tokio::test(start_paused = true)]
async fn a_rush_that_never_ends_postpones_a_will_for_five_minutes() {
    let harness = Harness::start().await;
    let _lost = with_will(
        &harness,
        &Hello::new(ACME, "lost"),
        will("lost", QOS1, false, 0),
    )
    .await;
    harness.frontend.shed_connections(0, 1);
    let began = Instant::now();
    let silent = Hello {
        keep_alive: 0,
        ..Hello::new(ACME, "watcher")
    };
    let mut watcher = harness.connected(&silent).await;
    watcher.subscribe("gone/#", QOS1).await;
    let limits = free_but(LimitCode::ConnectsPerSecond, 2);
    harness.change(set_tenant_with(ACME, limits, TenantSettings::default()));
    while began.elapsed().as_secs() < 300 {
        harness.connected(&Hello::new(ACME, "restless")).await;
    }
    watcher.expect_nothing().await;
    while began.elapsed().as_secs() < 308 {
        harness.connected(&Hello::new(ACME, "restless")).await;
    }
    watcher.send(&Packet::PingReq).await;
    assert_eq!(payload(&watcher.receive().await), b"lost");
}

#[tokio::test(start_paused = true)]
async fn a_revoked_credential_leaves_no_will_but_a_suspended_tenant_does() {
    let harness = Harness::start().await;
    let watcher = kept_watcher(&harness).await;
    // The writer's credential is gone when its connection ends.
    let mut revoked = with_will(
        &harness,
        &Hello::new(ACME, "revoked"),
        will("revoked", QOS1, true, 0),
    )
    .await;
    harness.change(revoke(ACME, "one"));
    while revoked.next_or_end().await.is_some() {}
    // The tenant is suspended while the will waits.
    let waits = Hello::persistent(ACME, "waits").by("two");
    let waits = with_will(&harness, &waits, will("waits", QOS1, true, 1)).await;
    waits.hang_up().await;
    harness.change(suspend(ACME));
    drop(watcher);
    // A will of another tenant that is due later marks the moment at which these were.
    let mut other = harness.connected(&Hello::new(BETA, "watcher")).await;
    other.subscribe("gone/#", QOS1).await;
    let marker = Hello::persistent(BETA, "marker");
    let marker = with_will(&harness, &marker, will("marker", QOS1, false, 2)).await;
    marker.hang_up().await;
    assert_eq!(payload(&other.receive().await), b"marker");
    harness.change(set_tenant(ACME, free()));
    let mut watcher = harness
        .connected(&Hello::persistent(ACME, "watcher").by("two"))
        .await;
    assert_eq!(payload(&watcher.receive().await), b"waits");
    watcher.subscribe("gone/+", QOS1).await;
    assert_eq!(payload(&watcher.receive().await), b"waits");
    watcher.expect_nothing().await;
}

#[tokio::test(start_paused = true)]
async fn a_resumed_spread_tenant_publishes_only_the_wills_whose_credentials_have_arrived() {
    let harness = Harness::start().await;
    harness.change(set_tenant(WIDE, free()));
    for name in ["one", "moved", "revoked"] {
        harness.change(credential(WIDE, name, Policy::AllowAll));
    }
    let watching = Hello::persistent(WIDE, "watcher");
    let mut watcher = harness.connected(&watching).await;
    watcher.subscribe("gone/#", QOS1).await;
    watcher.farewell().await;
    let mut devices = Vec::new();
    for name in ["revoked", "moved"] {
        let hello = Hello::persistent(WIDE, name).by(name);
        devices.push(with_will(&harness, &hello, will(name, QOS1, false, 1)).await);
    }
    for change in [
        revoke(WIDE, "revoked"),
        suspend(WIDE),
        revoke(WIDE, "moved"),
    ] {
        harness.change(change);
    }
    for mut device in devices {
        while device.next_or_end().await.is_some() {}
    }
    // A will of another tenant that is due later marks the moment at which these were.
    let mut other = kept_watcher(&harness).await;
    let marker = Hello::persistent(ACME, "marker");
    let marker = with_will(&harness, &marker, will("marker", QOS1, false, 2)).await;
    marker.hang_up().await;
    assert_eq!(payload(&other.receive().await), b"marker");

    harness.change(credential(WIDE, "moved", Policy::AllowAll));
    harness.change(set_tenant(WIDE, free()));
    let mut watcher = harness.connected(&watching).await;
    assert_eq!(payload(&watcher.receive().await), b"moved");
    watcher.expect_nothing().await;
}

#[tokio::test(start_paused = true)]
async fn v5_mqtt_3_1_2_8_a_clean_start_ends_the_session_and_with_it_the_wills_delay() {
    let harness = Harness::start().await;
    let mut watcher = watcher(&harness).await;
    let hello = Hello::persistent(ACME, "client");
    let lost = with_will(&harness, &hello, will("bye", QOS1, false, 3_600)).await;
    lost.hang_up().await;
    let anew = Hello {
        clean: true,
        ..hello
    };
    let _anew = harness.connected(&anew).await;
    assert_eq!(payload(&watcher.receive().await), b"bye");
}

#[tokio::test(start_paused = true)]
async fn the_will_of_a_former_connection_comes_before_what_the_next_one_says() {
    const RETURNS: usize = 20;
    for hello in Hello::of_every_kind(ACME, "client") {
        let harness = Harness::start().await;
        let mut watcher = watcher(&harness).await;
        let will = || will("offline", QOS1, true, 0);
        let mut online = message("gone/client", "online", QOS1);
        online.retain = true;
        let mut former = with_will(&harness, &hello, will()).await;
        for back in 0..RETURNS {
            match back % 2 {
                // The server has not noticed that the device is gone.
                0 => {}
                _ => former.hang_up().await,
            }
            let mut device = harness.device().await;
            device.speak(hello.version);
            let mut connect = hello.packet();
            connect.will = Some(will());
            // It does not wait for CONNACK.
            device.send(&Packet::Connect(Box::new(connect))).await;
            device.send_publish(online.clone()).await;
            assert!(matches!(device.next().await, Packet::ConnAck(_)));
            assert!(matches!(device.next().await, Packet::PubAck(_)));
            for expected in ["offline", "online"] {
                assert_eq!(watcher.receive_payload().await, expected, "{back}");
            }
            let mut late = harness.connected(&Hello::new(ACME, "late")).await;
            late.subscribe("gone/client", QOS1).await;
            assert_eq!(late.receive_payload().await, "online");
            former = device;
        }
        watcher.expect_nothing().await;
    }
}

/// The task for due wills and the next connection both publish the will. With many receivers, one of them is still at it when
/// the other one begins.
#[tokio::test(start_paused = true)]
async fn the_next_connection_does_not_overtake_a_will_that_another_task_is_delivering() {
    const RECEIVERS: usize = 200;
    const RETURNS: usize = 100;
    let harness = Harness::start().await;
    harness.change(set_tenant(ACME, LimitValues::UNSET));
    let (mut others, mut watchers) = (Vec::new(), Vec::new());
    for number in 0..RECEIVERS {
        let hello = Hello::new(ACME, number.to_string().leak());
        let mut receiver = harness.connected(&hello).await;
        receiver.subscribe("gone/#", QOS0).await;
        if number % 50 == 49 {
            receiver.subscribe("back", QOS0).await;
            watchers.push(receiver);
        } else {
            others.push(receiver);
        }
    }
    let hello = Hello::new(ACME, "client");
    let will = || will("offline", QOS0, false, 0);
    let mut former = with_will(&harness, &hello, will()).await;
    for back in 0..RETURNS {
        let mut device = harness.device().await;
        let mut connect = hello.packet();
        connect.will = Some(will());
        device.send(&Packet::Connect(Box::new(connect))).await;
        device.send_publish(message("back", "online", QOS0)).await;
        for watcher in &mut watchers {
            for expected in ["offline", "online"] {
                assert_eq!(watcher.receive_payload().await, expected, "{back}");
            }
        }
        drop(std::mem::replace(&mut former, device));
    }
}

#[tokio::test(start_paused = true)]
async fn v5_mqtt_3_8_3_3_no_local_keeps_a_client_from_its_own_will() {
    for hello in [
        Hello::new(ACME, "client"),
        Hello::persistent(ACME, "client"),
    ] {
        let harness = Harness::start().await;
        let mut watcher = watcher(&harness).await;
        let mut lost = with_will(&harness, &hello, will("own", QOS1, false, 0)).await;
        let options = SubscriptionOptions {
            no_local: true,
            ..SubscriptionOptions::new(QOS1)
        };
        lost.subscribe_with("gone/#", options, None).await;
        let mut back = harness.connected(&hello).await;
        back.subscribe_with("gone/#", options, None).await;
        assert_eq!(payload(&watcher.receive().await), b"own");
        back.expect_nothing().await;
    }
}

/// Such a will is routed on another thread.
#[tokio::test(start_paused = true)]
async fn a_will_that_matches_many_subscriptions_comes_once_and_before_the_next_message() {
    let (filters, topic) = overlapping_filters(200);
    let harness = Harness::start_paced().await;
    let mut watchers = Vec::new();
    for hello in [Hello::new(ACME, "live"), Hello::persistent(ACME, "stored")] {
        let mut watcher = harness.connected(&hello).await;
        watcher.subscribe_all(&filters, QOS1).await;
        watchers.push(watcher);
    }
    let mut bye = will("bye", QOS1, true, 0);
    bye.message.topic = topic.as_str().try_into().unwrap();
    let hello = Hello::new(ACME, "client");
    with_will(&harness, &hello, bye).await.hang_up().await;
    let mut client = harness.connected(&hello).await;
    client.publish_acknowledged(&topic, "back").await;
    for watcher in &mut watchers {
        assert_eq!(watcher.receive_payload().await, "bye");
        assert_eq!(watcher.receive_payload().await, "back");
        watcher.expect_nothing().await;
    }
    client.subscribe(&topic, QOS1).await;
    assert_eq!(client.receive_payload().await, "bye");
}

#[tokio::test(start_paused = true)]
async fn an_overloaded_node_ends_one_part_of_its_connections_and_publishes_no_will_of_those_that_return()
 {
    let harness = Harness::start().await;
    let hellos = [Hello::new(ACME, "a"), Hello::new(BETA, "b")];
    let mut devices = Vec::new();
    for hello in &hellos {
        let will = will("bye", QOS1, true, 0);
        devices.push(with_will(&harness, hello, will).await);
    }
    harness.frontend.shed_connections(0, 2);
    let endings = devices
        .iter_mut()
        .map(|device| Box::pin(device.ended_with()));
    let (reason, ended, others) = select_all(endings).await;
    drop(others);
    let stayed = 1 - ended;
    assert_eq!(reason, ReasonCode::ServerBusy);
    assert!(devices[stayed].is_served().await);
    harness.frontend.shed_connections(1, 2);
    assert_eq!(devices[stayed].ended_with().await, ReasonCode::ServerBusy);
    for hello in &hellos {
        let mut returned = harness.connected(hello).await;
        returned.subscribe("gone/#", QOS1).await;
        returned.expect_nothing().await;
    }
    harness.stop().await;
}
