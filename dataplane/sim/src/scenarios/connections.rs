//! Connections that begin or end while work of the client is still under way.

use tessera_mqtt::Qos::{AtLeastOnce, AtMostOnce};
use tessera_mqtt::{Ack, Disconnect, PacketId, ReasonCode, Will};

use super::*;
use crate::limits::device::{publish, subscribe};

const TOPIC: &str = "state";

#[test]
fn a_message_before_disconnect_is_not_overtaken_and_the_will_is_dropped() {
    for is_back_elsewhere in [true, false] {
        in_all_orders(async |tenant, [first, other, far]| {
            let mut reader = tenant.subscriber(far, "reader", TOPIC).await?;
            let will = Some(Will {
                message: message(TOPIC, "offline", AtLeastOnce),
                delay_seconds: 0,
            });
            let connected = tenant.connect_with(first, "writer", |connect| connect.will = will);
            let (mut old, _) = connected.await?;
            slow_messages(tenant, &[(first, far)]);
            let disconnect = Packet::Disconnect(Disconnect::new(ReasonCode::Success));
            old.send([publish(message(TOPIC, "older", AtLeastOnce)), disconnect])
                .await?;
            sleep(MOMENT).await;
            let node = if is_back_elsewhere { other } else { first };
            let mut new = tenant.connect(node, "writer").await?;
            new.publish(message(TOPIC, "newer", AtLeastOnce)).await?;
            assert_eq!(payloads(&mut reader, SLOW).await?, ["older", "newer"]);
            Ok(())
        });
    }
}

#[test]
fn a_message_does_not_wait_beyond_its_expiry_for_a_late_connack() {
    in_all_orders(async |tenant, [near, far, other]| {
        let mut writer = tenant.connect(near, "writer").await?;
        let mut old = tenant.stored(near, "reader").await?;
        old.subscribe(TOPIC, AtMostOnce).await?;
        // The next connection gets its CONNACK only when this SUBSCRIBE is done, which waits for the nodes that use the tenant.
        let _elsewhere = [
            tenant.connect(far, "far").await?,
            tenant.connect(other, "other").await?,
        ];
        let world = tenant.nodes.world;
        // Either of the other nodes may lead the routes.
        let ways = [(near, far), (near, other)];
        slow(world, &world.env.peers, Lane::Urgent, &ways, SLOW);
        old.send([Packet::Subscribe(subscribe(["other"], AtMostOnce)?)])
            .await?;
        sleep(MOMENT).await;
        world.env.peers.set_slow_lanes([], Duration::ZERO);
        let publishing = async {
            sleep(MOMENT).await;
            let expiring = Message {
                expiry_seconds: Some(1),
                ..message(TOPIC, "expired", AtLeastOnce)
            };
            writer.publish(expiring).await
        };
        let (new, published) = tokio::join!(tenant.stored(near, "reader"), publishing);
        published?;
        writer.publish(message(TOPIC, "fresh", AtLeastOnce)).await?;
        assert_eq!(payloads(&mut new?, MOMENT).await?, ["fresh"]);
        Ok(())
    });
}

#[test]
fn a_message_does_not_wait_for_the_last_acknowledgements_of_its_receiver() {
    in_all_orders(async |tenant, [near, far, _]| {
        let _distant = tenant.subscriber(far, "distant", "slow").await?;
        let mut writer = tenant.connect(near, "writer").await?;
        let mut reader = tenant.subscriber(near, "reader", TOPIC).await?;
        slow_messages(tenant, &[(near, far)]);
        // Only a server may send PINGRESP, so the connection is closed once the message is acknowledged.
        reader
            .send([publish(message("slow", "m", AtLeastOnce)), Packet::PingResp])
            .await?;
        sleep(MOMENT).await;
        writer.publish(message(TOPIC, "fresh", AtLeastOnce)).await?;
        assert_eq!(payloads(&mut reader, MOMENT).await?, ["fresh"]);
        Ok(())
    });
}

#[test]
fn a_message_does_not_wait_while_a_shared_subscription_of_its_receiver_is_stored() {
    on_nodes(1, async |nodes| {
        let tenant = nodes.new_tenant(ProtocolVersion::V5)?;
        let mut writer = tenant.connect(0, "writer").await?;
        let mut reader = tenant.subscriber(0, "reader", TOPIC).await?;
        reader.subscribe("$share/g/jobs", AtLeastOnce).await?;
        let mut stored = tenant.stored(0, "stored").await?;
        stored.subscribe("$share/g/jobs", AtLeastOnce).await?;
        nodes.world.nodes[0].disk.set_slow(1_000);
        // This message makes the reader a stored member too.
        writer
            .send([publish(message("jobs", "job", AtLeastOnce))])
            .await?;
        arrived(&mut reader, MOMENT).await?;
        let fresh = Publish::new(message(TOPIC, "fresh", AtMostOnce), None);
        writer.send([Packet::Publish(fresh)]).await?;
        assert_eq!(payloads(&mut reader, MOMENT).await?, ["fresh"]);
        Ok(())
    });
}

/// The failure and the next message can come at the same moment, so the connection must not rely on seeing the failure first.
#[test]
fn a_message_waits_for_its_predecessor_when_the_store_is_about_to_fail_that() {
    const ALMOST_TIMED_OUT: Duration = Duration::from_secs(8);
    for retain in [true, false] {
        in_all_orders(async |tenant, [near, a, b]| {
            let mut reader = tenant.subscriber(near, "reader", TOPIC).await?;
            if !retain {
                let mut stored = tenant.stored(near, "stored").await?;
                stored.subscribe(TOPIC, AtLeastOnce).await?;
            }
            let mut writer = tenant.connect(near, "writer").await?;
            let mut other = tenant.connect(near, "other").await?;
            let numbered = |id, payload| {
                let message = Message {
                    retain,
                    ..message(TOPIC, payload, AtLeastOnce)
                };
                [Packet::Publish(Publish::new(message, PacketId::new(id)))]
            };
            slow_log(tenant, &[(near, a), (near, b)], 2 * ALMOST_TIMED_OUT);
            writer.send(numbered(1, "first")).await?;
            sleep(ALMOST_TIMED_OUT).await;
            writer.send(numbered(2, "second")).await?;
            other.send(numbered(1, "other")).await?;
            let got = payloads(&mut reader, ALMOST_TIMED_OUT).await?;
            assert_eq!(got, ["first", "other"]);
            assert!(arrived(&mut writer, MOMENT).await.is_err());
            slow_log(tenant, &[], Duration::ZERO);
            sleep(2 * ALMOST_TIMED_OUT).await;
            Ok(())
        });
    }
}

#[test]
fn a_takeover_keeps_the_acknowledgements_that_wait_for_a_commit() {
    /// The acknowledgements of such a long queue are stored at once.
    const QUEUED: usize = 70;
    on_nodes(3, async |nodes| {
        let tenant = nodes.new_tenant(ProtocolVersion::V5)?;
        tenant.store_subscription(0, "reader", TOPIC).await?;
        let mut writer = tenant.connect(0, "writer").await?;
        for _ in 0..QUEUED {
            writer.publish(message(TOPIC, "m", AtLeastOnce)).await?;
        }
        let mut old = tenant.stored(0, "reader").await?;
        let messages = arrived(&mut old, MOMENT).await?;
        assert_eq!(messages.len(), QUEUED);
        slow_log(tenant, &[(0, 1), (0, 2)], MOMENT);
        for publish in messages {
            let ack = Packet::PubAck(Ack::new(publish.packet_id.unwrap()));
            old.send([ack, Packet::PingReq]).await?;
            old.next().await?;
        }
        let mut new = tenant.stored(0, "reader").await?;
        assert_eq!(new.messages_after(SLOW).await?, 0);
        Ok(())
    });
}
