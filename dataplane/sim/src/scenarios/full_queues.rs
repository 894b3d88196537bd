//! A transient session whose queue is full, and its publisher on another node.

use std::num::NonZeroU16;

use tessera_mqtt::Qos::{AtLeastOnce, ExactlyOnce};
use tessera_mqtt::{Ack, PacketId, ReasonCode};
use tessera_tenancy::{QueueOverflow, TenantSettings};
use tessera_test_support::push::impatient_settings;
use tokio::time::Instant;

use super::*;
use crate::limits::device::{self, Stop, publish};
use crate::service::node;

/// Bytes of each message for the slow receiver.
const BYTES: usize = 200_000;
/// It has one such message, and its queue has the others.
const FITTING: u16 = 21;
/// It has stalled when it has taken nothing for this long, and the next check has noticed that.
const STALL: Duration = Duration::from_millis(1_200);

/// Returns the publisher on node 0, and the receiver with a full queue on node 1.
async fn filled(tenant: Tenant<'_>) -> Result<(Device, Device), Failure> {
    tenant.set(|record| {
        let settings = TenantSettings {
            queue_overflow: QueueOverflow::RefusePublisher,
            ..impatient_settings()
        };
        record.settings = settings.into();
        Ok(())
    })?;
    let connected = tenant.connect_with(1, "slow", |connect| {
        connect.receive_maximum = NonZeroU16::MIN;
    });
    let (mut slow, _) = connected.await?;
    slow.subscribe("slow", AtLeastOnce).await?;
    let mut publisher = tenant.connect(0, "publisher").await?;
    for _ in 0..FITTING {
        publisher.publish(device::message("slow", BYTES)?).await?;
    }
    Ok((publisher, slow))
}

async fn send_held(publisher: &mut Device) -> Outcome {
    publisher
        .send([publish(device::message("slow", BYTES)?)])
        .await?;
    sleep(MOMENT).await;
    assert!(publisher.next().now_or_never().is_none(), "it waits");
    Ok(())
}

#[test]
fn the_publisher_waits_alone_and_is_refused_if_the_receiver_takes_nothing() {
    on_nodes(3, async |nodes| {
        let tenant = nodes.new_tenant(ProtocolVersion::V5)?;
        let mut reader = tenant.connect(1, "reader").await?;
        reader.subscribe("other", AtLeastOnce).await?;
        let mut other = tenant.connect(0, "other").await?;
        let (mut publisher, _slow) = filled(tenant).await?;
        let began = Instant::now();
        send_held(&mut publisher).await?;

        other.publish(message("other", "m", AtLeastOnce)).await?;
        assert!(began.elapsed() < 2 * MOMENT, "{:?}", began.elapsed());
        assert_eq!(payloads(&mut reader, MOMENT).await?, ["m"]);

        let Err(Failure::Stopped(Stop::Refused(refusal))) = publisher.next().await else {
            panic!("the publisher is refused")
        };
        assert!(began.elapsed() < STALL + MOMENT, "{:?}", began.elapsed());
        assert_eq!(refusal.code, ReasonCode::QuotaExceeded.as_u8());
        let text = "a receiver's queue is full: queue_bytes 4194304";
        assert_eq!(refusal.text.unwrap().as_str(), text);
        Ok(())
    });
}

#[test]
fn a_refused_qos_2_message_is_not_acknowledged_when_it_is_sent_again() {
    // The nodes of both attempts, and the time between them. The receiver is on node 1.
    for (attempts, pause) in [
        ([1, 1], STALL),
        ([0, 0], STALL),
        ([1, 2], MOMENT),
        ([0, 1], MOMENT),
    ] {
        on_nodes(3, async |nodes| {
            let tenant = nodes.new_tenant(ProtocolVersion::V5)?;
            let _filled = filled(tenant).await?;
            let message = Message {
                qos: ExactlyOnce,
                ..device::message("slow", BYTES)?
            };
            let mut publish = Publish::new(message, Some(PacketId::MIN));
            let mut first = tenant.stored(attempts[0], "sensor").await?;
            first.send([Packet::Publish(publish.clone())]).await?;
            sleep(pause).await;
            publish.dup = true;
            let mut second = tenant.stored(attempts[1], "sensor").await?;
            let answer = second.ask(Packet::Publish(publish)).await?;
            let is_refused =
                matches!(&answer, Packet::PubRec(ack) if ack.reason == ReasonCode::QuotaExceeded);
            assert!(is_refused, "nodes {attempts:?}: {answer:?}");
            Ok(())
        });
    }
}

#[test]
fn a_refused_qos_2_message_of_mqtt_3_reaches_each_receiver_once_when_there_is_room() {
    for node in [0, 1] {
        on_nodes(3, async |nodes| {
            let tenant = nodes.new_tenant(ProtocolVersion::V5)?;
            let (_publisher, mut slow) = filled(tenant).await?;
            let mut other = tenant.subscriber(1, "other", "slow").await?;
            let message = Message {
                qos: ExactlyOnce,
                ..device::message("slow", BYTES + 1)?
            };
            let mut publish = Publish::new(message, Some(PacketId::MIN));
            let v3 = tenant.speaking(ProtocolVersion::V311);
            let send = async |publish| {
                v3.stored(node, "sensor")
                    .await?
                    .ask(Packet::Publish(publish))
                    .await
            };
            for _ in 0..2 {
                let answer = send(publish.clone()).await;
                assert!(
                    matches!(answer, Err(Failure::Stopped(Stop::Closed))),
                    "{answer:?}"
                );
                publish.dup = true;
            }
            assert_eq!(until_quiet(&mut other).await?.len(), 1);
            for _ in 0..FITTING {
                let next = until_quiet(&mut slow).await?;
                acknowledge(&mut slow, &next).await?;
            }
            assert!(matches!(send(publish).await?, Packet::PubRec(_)));
            assert_eq!(until_quiet(&mut slow).await?[0].payload.len(), BYTES + 1);
            assert!(until_quiet(&mut other).await?.is_empty());
            Ok(())
        });
    }
}

/// The last messages wait longer than a store may take.
#[test]
fn a_receiver_that_reads_slowly_loses_nothing_and_its_publisher_stays_connected() {
    const HELD: u16 = 20;
    on_nodes(3, async |nodes| {
        let (mut publisher, mut slow) = filled(nodes.new_tenant(ProtocolVersion::V5)?).await?;
        let began = Instant::now();
        let publishing = async {
            let message = device::message("slow", BYTES)?;
            let numbered = |id| Packet::Publish(Publish::new(message.clone(), PacketId::new(id)));
            publisher.send((1..=HELD).map(numbered)).await?;
            for _ in 0..HELD {
                assert!(matches!(publisher.next().await?, Packet::PubAck(_)));
            }
            Ok::<_, Failure>(began.elapsed())
        };
        let reading = async {
            for _ in 0..FITTING + HELD {
                let Packet::Publish(publish) = slow.next().await? else {
                    panic!("a message comes next")
                };
                sleep(3 * MOMENT).await;
                let ack = Ack::new(publish.packet_id.unwrap());
                slow.send([Packet::PubAck(ack)]).await?;
            }
            Ok(())
        };
        let (waited, ()) = tokio::try_join!(publishing, reading)?;
        assert!(waited > Duration::from_secs(11), "{waited:?}");
        Ok(())
    });
}

#[test]
fn the_publisher_is_free_when_the_receiver_or_its_node_has_ended() {
    for node_ends in [false, true] {
        on_nodes(3, async |nodes| {
            let (mut publisher, slow) = filled(nodes.new_tenant(ProtocolVersion::V5)?).await?;
            send_held(&mut publisher).await?;
            match node_ends {
                true => nodes.stop(Some(1), node::Stop::Kill),
                false => drop(slow),
            }
            assert!(matches!(publisher.next().await?, Packet::PubAck(_)));
            Ok(())
        });
    }
}
