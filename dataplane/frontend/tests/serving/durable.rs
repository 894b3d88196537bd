//! No acknowledgement leaves before the message is synced to disk.

use std::sync::Arc;

use futures_util::FutureExt as _;
use tessera_mqtt::{Message, Packet, Publish, Qos, SubscriptionOptions};

use crate::client::{Device, Hello, id, message, subscription};
use crate::harness::{ACME, Harness};
use crate::held_disk::HeldDisk;

/// MQTT-4.4.0-2 and protocols/messages.md, Publishing: the message waits for its sync. Other packets are answered
/// meanwhile.
async fn is_acknowledged_after_its_sync(message: Message) {
    let disk = HeldDisk::new();
    let harness = Harness::start_on(Arc::new(disk.clone())).await;
    let mut away = harness.connected(&Hello::persistent(ACME, "away")).await;
    away.subscribe("queued", Qos::ExactlyOnce).await;
    away.farewell().await;
    let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
    disk.hold();
    let publish = Publish::new(message, Some(id(1)));
    publisher.send(&Packet::Publish(publish)).await;
    disk.until_held().await;
    // The server has read on, and still says nothing of the message.
    publisher.expect_nothing().await;
    disk.release();
    expect_acknowledgement(&mut publisher).await;
}

async fn expect_acknowledgement(publisher: &mut Device) {
    match publisher.next().await {
        Packet::PubAck(ack) | Packet::PubRec(ack) => {
            assert!(!ack.reason.is_failure(), "{ack:?}");
            assert_eq!(ack.packet_id, id(1));
        }
        other => panic!("PUBACK or PUBREC comes next, not {other:?}"),
    }
}

#[tokio::test(start_paused = true)]
async fn messages_reach_a_client_whose_subscription_waits_for_its_sync() {
    let disk = HeldDisk::new();
    let harness = Harness::start_on(Arc::new(disk.clone())).await;
    let mut stored = harness.connected(&Hello::persistent(ACME, "stored")).await;
    stored.subscribe("$share/g/later", Qos::AtLeastOnce).await;
    let mut subscriber = harness.connected(&Hello::new(ACME, "subscriber")).await;
    subscriber.subscribe("now", Qos::AtMostOnce).await;
    let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
    disk.hold();
    // Stored, because the group has a stored member.
    let later = subscription("$share/g/later", SubscriptionOptions::default(), None);
    subscriber.send(&later).await;
    disk.until_held().await;
    for payload in ["one", "two"] {
        publisher
            .send_publish(message("now", payload, Qos::AtMostOnce))
            .await;
        assert_eq!(subscriber.receive_payload().await, payload);
    }
    disk.release();
    let answer = subscriber.next().await;
    assert!(matches!(answer, Packet::SubAck(_)), "{answer:?}");
}

#[tokio::test(start_paused = true)]
async fn puback_comes_after_the_sync_of_a_stored_session() {
    is_acknowledged_after_its_sync(message("queued", "one", Qos::AtLeastOnce)).await;
}

#[tokio::test(start_paused = true)]
async fn pubrec_comes_after_the_sync_of_a_stored_session() {
    is_acknowledged_after_its_sync(message("queued", "two", Qos::ExactlyOnce)).await;
}

#[tokio::test(start_paused = true)]
async fn puback_comes_after_the_sync_of_a_retained_message() {
    let mut retained = message("kept", "one", Qos::AtLeastOnce);
    retained.retain = true;
    is_acknowledged_after_its_sync(retained).await;
}

#[tokio::test(start_paused = true)]
async fn publishes_that_wait_for_many_commands_are_all_acknowledged_in_order() {
    let disk = HeldDisk::new();
    let harness = Harness::start_on(Arc::new(disk.clone())).await;
    let mut away = harness.connected(&Hello::persistent(ACME, "away")).await;
    away.subscribe("queued", Qos::AtLeastOnce).await;
    away.farewell().await;
    let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
    disk.hold();
    for number in 1..=24 {
        let queued = message("queued", "x", Qos::AtLeastOnce);
        let publish = Publish::new(queued, Some(id(number)));
        publisher.send(&Packet::Publish(publish)).await;
        if number % 3 == 0 {
            // The next ones come with another read, and so get another command.
            publisher.expect_nothing().await;
        }
    }
    disk.release();
    for number in 1..=24 {
        let Packet::PubAck(ack) = publisher.next().await else {
            panic!("PUBACK comes next")
        };
        assert_eq!(
            (ack.packet_id, ack.reason.is_failure()),
            (id(number), false)
        );
    }
}

/// A connection that ends waits for the disk. Meanwhile other busy connections need their turns.
#[tokio::test(start_paused = true)]
async fn busy_connections_go_on_while_others_that_were_busy_wait_for_their_end() {
    let disk = HeldDisk::new();
    let harness = Harness::start_on(Arc::new(disk.clone())).await;
    let mut ending = Vec::new();
    for name in ["a", "b", "c", "d"] {
        let mut device = harness.connected(&Hello::persistent(ACME, name)).await;
        be_busy(&mut device).await;
        ending.push(device);
    }
    let mut busy = harness.connected(&Hello::new(ACME, "busy")).await;
    disk.hold();
    for device in &mut ending {
        // DISCONNECT
        device.send_bytes(&[0xe0, 0]).await;
    }
    disk.until_held().await;
    for _ in 0..20 {
        be_busy(&mut busy).await;
    }
    for device in &mut ending {
        let end = device.next_or_end().now_or_never();
        assert!(end.is_none(), "it still waits for the disk");
    }
    disk.release();
}

/// Sends many messages and a PINGREQ at once, and waits for the answer.
async fn be_busy(device: &mut Device) {
    let publish = [0x30, 4, 0, 1, b't', 0];
    let packets = [publish.repeat(100), vec![0xc0, 0]].concat();
    device.send_bytes(&packets).await;
    assert!(matches!(device.next().await, Packet::PingResp));
}

#[tokio::test(start_paused = true)]
async fn a_client_whose_subscription_waits_gets_nothing_that_its_new_policy_denies() {
    use tessera_tenancy::Action::Subscribe;
    use tessera_tenancy::Effect::{Allow, Deny};

    let disk = HeldDisk::new();
    let harness = Harness::start_on(Arc::new(disk.clone())).await;
    let mut stored = harness.connected(&Hello::persistent(ACME, "stored")).await;
    stored.subscribe("$share/g/later", Qos::AtLeastOnce).await;
    let mut subscriber = harness.connected(&Hello::new(ACME, "subscriber")).await;
    subscriber.subscribe("now", Qos::AtMostOnce).await;
    let mut publisher = harness
        .connected(&Hello::new(ACME, "publisher").by("two"))
        .await;
    disk.hold();
    let later = subscription("$share/g/later", SubscriptionOptions::default(), None);
    subscriber.send(&later).await;
    disk.until_held().await;
    let narrower = [(Allow, Subscribe, "#"), (Deny, Subscribe, "now")];
    harness.change(crate::harness::set_policy(ACME, "one", &narrower));
    publisher
        .send_publish(message("now", "denied", Qos::AtMostOnce))
        .await;
    publisher.expect_nothing().await;
    disk.release();
    while let Some(packet) = subscriber.next_or_end().await {
        assert!(!matches!(packet, Packet::Publish(_)), "{packet:?}");
    }
}
