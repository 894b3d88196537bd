//! Retained messages that are on their way to the store or to a queue.

use std::num::NonZeroU16;

use tessera_mqtt::Ack;
use tessera_mqtt::Qos::AtLeastOnce;

use super::*;
use crate::limits::device::publish;
use crate::limits::nodes::store_for;

fn value(topic: &str, payload: &'static str) -> Message {
    Message {
        retain: true,
        ..message(topic, payload, AtLeastOnce)
    }
}

#[test]
fn a_subscriber_gets_the_value_that_another_node_is_still_storing() {
    for is_persistent in [false, true] {
        in_all_orders(async |tenant, [slow, a, b]| {
            let mut sensor = tenant.connect(slow, "sensor").await?;
            sensor.publish(value("state", "old")).await?;
            let mut dashboard = match is_persistent {
                true => tenant.stored(a, "dashboard").await?,
                false => tenant.connect(a, "dashboard").await?,
            };
            slow_log(tenant, &[(slow, a), (slow, b)], 3 * MOMENT);
            sensor.send([publish(value("state", "new"))]).await?;
            sleep(MOMENT).await;
            dashboard.subscribe("state", AtLeastOnce).await?;
            assert_eq!(payloads(&mut dashboard, 2 * SLOW).await?, ["new"]);
            Ok(())
        });
    }
}

#[test]
fn the_time_on_the_way_to_the_store_counts_against_the_expiry() {
    in_all_orders(async |tenant, [slow, a, b]| {
        let mut sensor = tenant.connect(slow, "sensor").await?;
        let mut other = tenant.connect(a, "other").await?;
        slow_log(tenant, &[(slow, a), (slow, b)], SLOW);
        let expiring = Message {
            expiry_seconds: Some(10),
            ..value("state", "on")
        };
        sensor.send([publish(expiring)]).await?;
        // Another command moves the time of the shard on meanwhile.
        sleep(SLOW.saturating_sub(MOMENT)).await;
        slow_log(tenant, &[], Duration::ZERO);
        other.publish(value("other", "on")).await?;
        assert!(matches!(sensor.next().await?, Packet::PubAck(_)));
        other.subscribe("state", AtLeastOnce).await?;
        let got = arrived(&mut other, MOMENT).await?;
        assert!(got[0].expiry_seconds <= Some(9), "{got:?}");
        Ok(())
    });
}

#[test]
fn a_retained_message_that_the_queue_did_not_take_is_sent_later() {
    on_nodes(1, async |nodes| {
        let tenant = nodes.new_tenant(ProtocolVersion::V5)?;
        let mut sensor = tenant.connect(0, "sensor").await?;
        for topic in ["first", "second"] {
            sensor.publish(value(topic, topic)).await?;
        }
        let connected = tenant.connect_with(0, "dashboard", |connect| {
            store_for(connect, 3_600);
            connect.receive_maximum = NonZeroU16::MIN;
        });
        let (mut dashboard, _) = connected.await?;
        dashboard.subscribe("first", AtLeastOnce).await?;
        let first = arrived(&mut dashboard, MOMENT).await?;
        // The second message is queued only when the first one is acknowledged. The disk is full by then.
        dashboard.subscribe("second", AtLeastOnce).await?;
        let disk = &nodes.world.nodes[0].disk;
        disk.fill(0);
        sleep(2 * SLOW).await;
        let ack = Ack::new(first[0].packet_id.unwrap());
        dashboard.send([Packet::PubAck(ack)]).await?;
        assert_eq!(payloads(&mut dashboard, SLOW).await?, [""; 0]);
        disk.make_room();
        assert_eq!(payloads(&mut dashboard, 2 * SLOW).await?, ["second"]);
        Ok(())
    });
}
