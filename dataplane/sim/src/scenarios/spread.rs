//! The limits of a spread tenant, whose node has not needed the figures of its partitions for a while.

use tessera_mqtt::Qos::AtLeastOnce;
use tessera_mqtt::{Ack, Will};
use tessera_tenancy::{LimitCode, Partition};

use super::*;
use crate::limits::device;
use crate::service::tenants::SPREAD;

/// Only one such message fits into the tenant's limits.
const BYTES: usize = 600;
const BYTES_MAX: u64 = 1_000;

fn spread_tenant<'a>(nodes: &'a Nodes<'a>, limit: LimitCode) -> Result<Tenant<'a>, Failure> {
    assert_ne!(Partition::of(b"a"), Partition::of(b"b"));
    let tenant = nodes.add_tenant(SPREAD, ProtocolVersion::V5)?;
    // With `drop_oldest`, an overdraft would hide outdated figures.
    configure(
        tenant,
        &[(limit, BYTES_MAX)],
        &[("queue_overflow", "drop_newest")],
    )?;
    Ok(tenant)
}

#[test]
fn a_queue_can_use_the_room_that_another_partition_has_freed() {
    for is_will in [false, true] {
        on_nodes(1, async |nodes| {
            let tenant = spread_tenant(nodes, LimitCode::SessionBytes)?;
            for name in ["a", "b"] {
                tenant.store_subscription(0, name, name).await?;
            }
            let message = device::message("b", BYTES)?;
            let will = is_will.then(|| Will {
                message: message.clone(),
                delay_seconds: 0,
            });
            let connected = tenant.connect_with(0, "publisher", |connect| connect.will = will);
            let (mut publisher, _) = connected.await?;
            publisher.publish(device::message("a", BYTES)?).await?;
            sleep(SLOW).await;
            // This CONNECT makes the node read the figures, while the queue has the message.
            let mut a = tenant.stored(0, "a").await?;
            let id = arrived(&mut a, MOMENT).await?[0].packet_id.unwrap();
            a.send([Packet::PubAck(Ack::new(id))]).await?;
            sleep(SLOW).await;
            match is_will {
                true => drop(publisher),
                false => publisher.publish(message).await?,
            }
            sleep(MOMENT).await;
            let mut b = tenant.stored(0, "b").await?;
            assert_eq!(b.messages_after(MOMENT).await?, 1, "will: {is_will}");
            Ok(())
        });
    }
}

#[test]
fn a_retained_message_can_use_the_room_that_another_partition_has_freed() {
    on_nodes(1, async |nodes| {
        let tenant = spread_tenant(nodes, LimitCode::RetainedBytes)?;
        let mut publisher = tenant.connect(0, "publisher").await?;
        // With the second message, the node reads figures that have the first one. They are still recent at the third.
        for (topic, bytes, pause) in [("a", BYTES, SLOW), ("c", 1, MOMENT), ("a", 0, SLOW)] {
            publisher.publish(device::retained(topic, bytes)?).await?;
            sleep(pause).await;
        }
        publisher.publish(device::retained("b", BYTES)?).await?;
        let mut reader = tenant.connect(0, "reader").await?;
        reader.subscribe("b", AtLeastOnce).await?;
        assert_eq!(reader.messages_after(MOMENT).await?, 1);
        Ok(())
    });
}

#[test]
fn a_subscription_can_use_the_room_that_another_partition_has_freed() {
    on_nodes(1, async |nodes| {
        let tenant = spread_tenant(nodes, LimitCode::Subscriptions)?;
        tenant.limit(LimitCode::Subscriptions, 1)?;
        tenant.store_subscription(0, "a", "t").await?;
        sleep(SLOW).await;
        let mut b = tenant.stored(0, "b").await?;
        // A clean start ends the session, while the figures are still recent.
        tenant.connect(0, "a").await?;
        sleep(2 * SLOW).await;
        b.subscribe("t", AtLeastOnce).await
    });
}
