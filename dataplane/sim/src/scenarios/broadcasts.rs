//! Messages that a publisher sends at once to many stored sessions. The front end interleaves them.

use tessera_mqtt::Qos::{AtLeastOnce, AtMostOnce, ExactlyOnce};
use tessera_mqtt::{Disconnect, PacketId, ReasonCode};
use tessera_tenancy::LimitCode;

use super::*;

const TOPIC: &str = "news";
/// More than two messages can reach with one command.
const STORED: usize = 40;
/// More than are interleaved.
const NUMBERS: [&str; 11] = ["0", "1", "2", "3", "4", "5", "6", "7", "8", "9", "10"];

/// Connected persistent sessions on all nodes. Some subscribe at QoS 0, so they get their messages without the queue.
async fn stored_readers(tenant: Tenant<'_>, count: usize) -> Result<Vec<Device>, Failure> {
    let mut readers = Vec::new();
    for at in 0..count {
        let name = format!("stored-{at}");
        let mut reader = tenant.stored(at % tenant.nodes.count(), &name).await?;
        let qos = if at % 10 == 9 {
            AtMostOnce
        } else {
            AtLeastOnce
        };
        reader.subscribe(TOPIC, qos).await?;
        readers.push(reader);
    }
    Ok(readers)
}

fn packets_of(messages: impl IntoIterator<Item = Message>) -> Vec<Packet> {
    let publish = |(id, message)| Packet::Publish(Publish::new(message, PacketId::new(id)));
    (1..).zip(messages).map(publish).collect()
}

fn news(payloads: &[&'static str]) -> Vec<Message> {
    let one = |payload: &&'static str| message(TOPIC, payload, AtLeastOnce);
    payloads.iter().map(one).collect()
}

/// The reasons of the acknowledgements that have arrived, which must be in the order of the messages.
fn acknowledged(writer: &mut Device) -> Vec<ReasonCode> {
    let mut reasons = Vec::new();
    while let Some(Ok(packet)) = writer.next().now_or_never() {
        if let Packet::PubAck(ack) | Packet::PubRec(ack) = packet {
            reasons.push(ack.reason);
            assert_eq!(usize::from(ack.packet_id.get()), reasons.len());
        }
    }
    reasons
}

async fn each_has(readers: &mut [Device], expected: &[&str]) -> Outcome {
    for reader in readers {
        assert_eq!(payloads(reader, Duration::ZERO).await?, expected);
    }
    Ok(())
}

#[test]
fn each_kind_of_receiver_gets_each_message_once_and_in_order() {
    on_nodes(3, async |nodes| {
        let tenant = nodes.new_tenant(ProtocolVersion::V5)?;
        let mut readers = stored_readers(tenant, STORED).await?;
        for (node, filter) in [(0, TOPIC), (1, "#"), (2, "$share/group/news")] {
            readers.push(
                tenant
                    .subscriber(node, &format!("reader-{node}"), filter)
                    .await?,
            );
        }
        // The fourth message is one that can join the others, or one that cannot.
        for (qos, retain) in [
            (AtLeastOnce, false),
            (AtLeastOnce, true),
            (ExactlyOnce, false),
        ] {
            let mut writer = tenant.connect(0, "writer").await?;
            let mut messages = news(&NUMBERS);
            (messages[3].qos, messages[3].retain) = (qos, retain);
            writer.send(packets_of(messages)).await?;
            sleep(MOMENT).await;
            assert_eq!(
                acknowledged(&mut writer),
                [ReasonCode::Success; NUMBERS.len()]
            );
            each_has(&mut readers, &NUMBERS).await?;
        }
        Ok(())
    });
}

#[test]
fn the_messages_are_delivered_whatever_follows_them() {
    on_nodes(1, async |nodes| {
        let tenant = nodes.new_tenant(ProtocolVersion::V5)?;
        let mut readers = stored_readers(tenant, STORED).await?;
        let elsewhere = Publish::new(message("other", "x", AtMostOnce), None);
        let disconnect = Packet::Disconnect(Disconnect::new(ReasonCode::Success));
        // Only a server may send PINGRESP.
        for last in [
            Packet::PingReq,
            Packet::Publish(elsewhere),
            disconnect,
            Packet::PingResp,
        ] {
            let mut writer = tenant.connect(0, "writer").await?;
            // A client that has left is told nothing.
            let answers = if matches!(last, Packet::Disconnect(_)) {
                0
            } else {
                3
            };
            let packets = packets_of(news(&NUMBERS[..3]));
            writer.send(packets.into_iter().chain([last])).await?;
            sleep(MOMENT).await;
            assert_eq!(
                acknowledged(&mut writer),
                vec![ReasonCode::Success; answers]
            );
            each_has(&mut readers, &NUMBERS[..3]).await?;
        }
        Ok(())
    });
}

#[test]
fn none_is_acknowledged_before_a_majority_has_it() {
    on_nodes(3, async |nodes| {
        let tenant = nodes.new_tenant(ProtocolVersion::V5)?;
        stored_readers(tenant, STORED).await?;
        let mut writer = tenant.connect(0, "writer").await?;
        slow_log(tenant, &[(0, 1), (0, 2)], SLOW);
        writer.send(packets_of(news(&NUMBERS))).await?;
        sleep(SLOW - MOMENT).await;
        assert_eq!(acknowledged(&mut writer), []);
        slow_log(tenant, &[], Duration::ZERO);
        sleep(4 * SLOW).await;
        assert_eq!(
            acknowledged(&mut writer),
            [ReasonCode::Success; NUMBERS.len()]
        );
        Ok(())
    });
}

#[test]
fn they_wait_for_a_predecessor_that_the_store_is_about_to_fail() {
    const ALMOST_TIMED_OUT: Duration = Duration::from_secs(8);
    on_nodes(3, async |nodes| {
        let tenant = nodes.new_tenant(ProtocolVersion::V5)?;
        stored_readers(tenant, STORED).await?;
        let mut reader = tenant.subscriber(0, "reader", TOPIC).await?;
        let mut writer = tenant.connect(0, "writer").await?;
        let mut packets = packets_of(news(&NUMBERS[..4]));
        slow_log(tenant, &[(0, 1), (0, 2)], 2 * ALMOST_TIMED_OUT);
        writer.send(packets.drain(..2)).await?;
        sleep(ALMOST_TIMED_OUT).await;
        writer.send(packets).await?;
        assert_eq!(payloads(&mut reader, ALMOST_TIMED_OUT).await?, NUMBERS[..2]);
        assert!(arrived(&mut writer, MOMENT).await.is_err());
        Ok(())
    });
}

#[test]
fn no_more_are_routed_together_than_one_second_of_a_rate_allows() {
    on_nodes(1, async |nodes| {
        let tenant = nodes.new_tenant(ProtocolVersion::V5)?;
        let mut readers = stored_readers(tenant, STORED).await?;
        // The burst is four messages, and the two that exceed it make the next ones wait.
        tenant.limit(LimitCode::DeliveriesPerSecond, 2 * STORED as u64)?;
        let mut writer = tenant.connect(0, "writer").await?;
        writer.send(packets_of(news(&NUMBERS))).await?;
        sleep(MOMENT).await;
        each_has(&mut readers, &NUMBERS[..6]).await?;
        sleep(4 * SLOW).await;
        each_has(&mut readers, &NUMBERS[6..]).await
    });
}
