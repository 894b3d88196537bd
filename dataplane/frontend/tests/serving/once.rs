//! QoS 2 messages that a client sends again because it got no PUBREC.

use bytes::BytesMut;
use tessera_mqtt::{Packet, ProtocolVersion, Publish, Qos, ReasonCode, encode};

use crate::client::{Device, Hello, id, message};
use crate::harness::Harness;

/// So many that the first one is not stored yet when some are sent again.
const ROUNDS: u16 = 40;

fn publish(round: u16, retain: bool, dup: bool) -> Packet {
    let mut message = message("t", &round.to_string(), Qos::ExactlyOnce);
    message.retain = retain;
    let mut publish = Publish::new(message, Some(id(round + 1)));
    publish.dup = dup;
    Packet::Publish(publish)
}

async fn await_pubrec(device: &mut Device) {
    loop {
        if let Packet::PubRec(ack) = device.next().await {
            assert_eq!(ack.reason, ReasonCode::Success);
            return;
        }
    }
}

/// MQTT-4.3.3-12 and 4.4.0-1 for receivers without a stored queue: a message that comes again is not delivered
/// again, whether the new connection takes the session over or comes later.
async fn sent_again_reaches_everyone_once(version: ProtocolVersion, retain: bool) {
    // The client races with the engine's threads, which store its message.
    let harness = Harness::start_paced().await;
    let mut watcher = harness.connected(&Hello::new(1, "watcher")).await;
    watcher.subscribe("t", Qos::AtLeastOnce).await;
    let mut members = Vec::new();
    for client in ["member-1", "member-2"] {
        let mut member = harness.connected(&Hello::new(1, client)).await;
        member.subscribe("$share/g/t", Qos::AtLeastOnce).await;
        members.push(member);
    }
    let hello = Hello {
        version,
        ..Hello::persistent(1, "publisher")
    };
    let mut publisher = harness.connected(&hello).await;
    for round in 0..ROUNDS {
        publisher.send(&publish(round, retain, false)).await;
        assert_eq!(watcher.receive_payload().await, round.to_string());
        let mut again = harness.connected(&hello).await;
        // Half of them are gone before, half are taken over.
        if round % 2 == 0 {
            drop(publisher);
        }
        again.send(&publish(round, retain, true)).await;
        await_pubrec(&mut again).await;
        publisher = again;
    }
    watcher.expect_nothing().await;
    let mut shares = 0;
    for member in &mut members {
        shares += usize::from(member.drain().await);
    }
    assert_eq!(shares, usize::from(ROUNDS));
}

#[tokio::test(start_paused = true)]
async fn a_qos_2_message_that_is_sent_again_before_its_pubrec_reaches_everyone_once() {
    for version in [ProtocolVersion::V311, ProtocolVersion::V5] {
        sent_again_reaches_everyone_once(version, false).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_retained_qos_2_message_that_is_sent_again_before_its_pubrec_reaches_everyone_once() {
    sent_again_reaches_everyone_once(ProtocolVersion::V5, true).await;
}

/// The messages of one read share their commands, and these mix new messages with repeated ones.
#[tokio::test(start_paused = true)]
async fn a_burst_that_is_sent_again_with_further_messages_is_queued_once_and_in_order() {
    let harness = Harness::start().await;
    let (reader, publisher) = (Hello::persistent(1, "reader"), Hello::persistent(1, "p"));
    let mut away = harness.connected(&reader).await;
    away.subscribe("t", Qos::ExactlyOnce).await;
    away.farewell().await;
    for (count, repeated) in [(ROUNDS / 2, 0), (ROUNDS, ROUNDS / 2)] {
        let (mut device, mut burst) = (harness.connected(&publisher).await, BytesMut::new());
        for round in 0..count {
            let packet = publish(round, false, round < repeated);
            encode(&packet, publisher.version, &mut burst).unwrap();
        }
        device.send_bytes(&burst).await;
        for _ in 0..count {
            await_pubrec(&mut device).await;
        }
    }
    let mut back = harness.connected(&reader).await;
    let received = back.receive_all(ROUNDS.into()).await;
    let payloads = received.iter().map(|publish| publish.payload.to_vec());
    let expected = (0..ROUNDS).map(|round| round.to_string().into_bytes());
    assert_eq!(Vec::from_iter(payloads), Vec::from_iter(expected));
    back.expect_nothing().await;
}
