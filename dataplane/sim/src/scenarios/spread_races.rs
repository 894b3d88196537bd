//! Clients of a spread tenant use many partitions at once, through all nodes.

use std::ops::RangeInclusive;

use futures_util::future::{join_all, try_join_all};
use tessera_mqtt::Qos::AtLeastOnce;
use tessera_tenancy::{PARTITIONS, Partition};

use super::*;
use crate::limits::device::{self, Stop};
use crate::service::tenants::SPREAD;

const NODES: usize = 3;

fn with_limits(limits: &[(LimitCode, u64)], scenario: impl AsyncFnOnce(Tenant<'_>) -> Outcome) {
    let plan = Plan {
        is_placed: true,
        ..Plan::plain(1, NODES as u64)
    };
    on_plan(plan, async |nodes| {
        let tenant = nodes.add_tenant(SPREAD, ProtocolVersion::V5)?;
        configure(tenant, limits, &[("queue_overflow", "drop_newest")])?;
        sleep(2 * SLOW).await;
        scenario(tenant).await
    });
}

/// Sends all packets at once. Returns how many were not refused.
async fn accepted(device: &mut Device, packets: Vec<Packet>) -> Result<u64, Failure> {
    let (count, mut accepted) = (packets.len(), 0);
    device.send(packets).await?;
    for _ in 0..count {
        match device.next().await {
            Ok(_) => accepted += 1,
            Err(Failure::Stopped(Stop::Refused(_))) => {}
            Err(failure) => return Err(failure),
        }
    }
    Ok(accepted)
}

/// Retains messages of 1,000 bytes through all nodes at once. Returns how many are stored.
async fn retain_all(tenant: Tenant<'_>, topics: &[String]) -> Result<u64, Failure> {
    let parts = topics.chunks(topics.len().div_ceil(NODES)).enumerate();
    let publishers = parts.map(async |(node, topics)| {
        let mut packets = Vec::new();
        for (id, topic) in (1..).zip(topics) {
            let message = device::retained(topic, 1_000)?;
            packets.push(Packet::Publish(Publish::new(message, PacketId::new(id))));
        }
        accepted(&mut tenant.connect(node, &node.to_string()).await?, packets).await
    });
    Ok(try_join_all(publishers).await?.into_iter().sum())
}

fn names() -> impl Iterator<Item = String> {
    (0..u32::MAX).map(|number| number.to_string())
}

#[track_caller]
fn assert_near(count: u64, limit: u64) {
    assert!(
        (limit..=limit + PARTITIONS as u64).contains(&count),
        "{count} at a limit of {limit}"
    );
}

#[test]
fn retained_messages_stop_near_their_limits() {
    for limit in [
        (LimitCode::RetainedMessages, 20),
        (LimitCode::RetainedBytes, 21_000),
    ] {
        with_limits(&[limit], async |tenant| {
            assert_near(
                retain_all(tenant, &Vec::from_iter(names().take(75))).await?,
                20,
            );
            Ok(())
        });
    }
}

#[test]
fn one_partition_can_use_the_whole_limit() {
    with_limits(&[(LimitCode::RetainedMessages, 40)], async |tenant| {
        let together = names().filter(|name| Partition::of(name.as_bytes()).index() == 0);
        assert_eq!(
            retain_all(tenant, &Vec::from_iter(together.take(45))).await?,
            40
        );
        Ok(())
    });
}

#[test]
fn subscriptions_stop_near_their_limit() {
    with_limits(&[(LimitCode::Subscriptions, 30)], async |tenant| {
        let filters = Vec::from_iter(names().take(20));
        let subscribers = names().take(6).enumerate().map(async |(node, name)| {
            let packet = device::subscribe(filters.iter().map(String::as_str), AtLeastOnce)?;
            accepted(
                &mut tenant.stored(node, &name).await?,
                vec![Packet::Subscribe(packet)],
            )
            .await
        });
        try_join_all(subscribers).await?;
        let inbox = tenant.nodes.process(0)?.stores.inbox;
        inbox.refresh_figures(tenant.id()).await;
        assert_near(inbox.figures(tenant.id())?.subscriptions, 30);
        Ok(())
    });
}

#[test]
fn a_broadcast_stops_near_the_limit_of_all_queues() {
    with_limits(&[(LimitCode::SessionBytes, 10_500)], async |tenant| {
        for name in names().take(20) {
            tenant.store_subscription(0, &name, "t").await?;
        }
        let mut publisher = tenant.connect(1, "publisher").await?;
        publisher.publish(device::message("t", 1_000)?).await?;
        let inbox = tenant.nodes.process(0)?.stores.inbox;
        inbox.refresh_figures(tenant.id()).await;
        assert_eq!(inbox.figures(tenant.id())?.queue_messages, 10);
        Ok(())
    });
}

#[test]
fn clients_stop_near_their_limits_on_a_node_that_has_seen_all_room_free() {
    for limit in [LimitCode::Connections, LimitCode::Sessions] {
        with_limits(&[(limit, 66)], async |tenant| {
            let mut devices = vec![tenant.stored(1, "first").await?];
            // Each node gets the clients of half of the partitions.
            for node in [0, 1] {
                let is_meant = |name: &String| Partition::of(name.as_bytes()).index() % 2 == node;
                let clients = names().filter(is_meant).take(65);
                let connecting = clients.map(async |name| tenant.stored(node.into(), &name).await);
                devices.extend(join_all(connecting).await.into_iter().flatten());
                assert_near(devices.len() as u64, 66);
            }
            Ok(())
        });
    }
}

async fn publish_all(sensor: &mut Device, all: RangeInclusive<u16>) -> Outcome {
    let packets = all.map(|number| Packet::Publish(numbered("t", number, AtLeastOnce)));
    accepted(sensor, packets.collect()).await.map(drop)
}

/// Reads and acknowledges what a worker gets.
async fn work(worker: &mut Device) -> Result<Vec<u16>, Failure> {
    let messages = until_quiet(worker).await?;
    acknowledge(worker, &messages).await?;
    sleep(MOMENT).await;
    Ok(numbers(&messages))
}

#[test]
fn an_ordered_group_keeps_its_order_whichever_workers_return() {
    with_limits(&[], async |tenant| {
        for name in ["a", "b", "c"] {
            tenant.store_subscription(0, name, "$oshare/g/t").await?;
        }
        for (node, names) in [["a", "b"], ["b", "c"], ["c", "a"]].into_iter().enumerate() {
            sleep(MOMENT).await;
            publish_all(&mut tenant.connect(0, "sensor").await?, 1..=12).await?;
            let mut sensor = tenant.connect(node, "sensor").await?;
            let mut first = tenant.stored(1, names[0]).await?;
            publish_all(&mut sensor, 13..=16).await?;
            assert_eq!(work(&mut first).await?, Vec::from_iter(1..=16));

            // Nothing waits any more, so one worker gets all, also if the preferred one is absent.
            let mut second = tenant.stored(2, names[1]).await?;
            sleep(MOMENT).await;
            publish_all(&mut sensor, 1..=16).await?;
            let got = tokio::try_join!(work(&mut first), work(&mut second))?;
            assert_eq!(got.0.max(got.1), Vec::from_iter(1..=16));
        }
        Ok(())
    });
}
