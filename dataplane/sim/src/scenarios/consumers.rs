//! Consumers that acknowledge late, and what their MQTT 3 publishers are told.

use tessera_mqtt::ProtocolVersion::V311;
use tessera_mqtt::Qos::{AtLeastOnce, ExactlyOnce};

use super::*;
use crate::limits::device::{self, Stop};

const REFUSE: [(&str, &str); 1] = [("queue_overflow", "refuse_publisher")];

fn again(publish: Publish) -> Packet {
    Packet::Publish(Publish {
        dup: true,
        ..publish
    })
}

async fn expect_close(device: &mut Device) {
    let next = device.next().await;
    assert!(
        matches!(next, Err(Failure::Stopped(Stop::Closed))),
        "{next:?}"
    );
}

#[test]
fn a_consumer_gets_a_batch_of_a_thousand_before_it_acknowledges_one() {
    on_nodes(3, async |nodes| {
        for filter in ["t", "$share/g/t"] {
            for (max_inflight, batch) in [("auto", 1_000), ("20", 20)] {
                let tenant = nodes.new_tenant(V311)?;
                configure(tenant, &[], &[("max_inflight", max_inflight)])?;
                let mut consumer = tenant.stored(1, "database").await?;
                consumer.subscribe(filter, AtLeastOnce).await?;
                let mut sensor = tenant.connect(0, "sensor").await?;
                sensor
                    .send((1..=1_000).map(|n| Packet::Publish(numbered("t", n, AtLeastOnce))))
                    .await?;
                assert_eq!(until_quiet(&mut consumer).await?.len(), batch, "{filter}");
            }
        }
        Ok(())
    });
}

#[test]
fn a_repeated_message_waits_for_room_and_other_receivers_do_not_get_it_in_a_loop() {
    on_nodes(3, async |nodes| {
        for (filter, qos) in [
            ("t", AtLeastOnce),
            ("t", ExactlyOnce),
            ("$share/g/t", AtLeastOnce),
        ] {
            let tenant = nodes.new_tenant(V311)?;
            configure(tenant, &[(LimitCode::QueueMessages, 1)], &REFUSE)?;
            tenant.store_subscription(1, "database", filter).await?;
            sleep(MOMENT).await;
            let mut sensor = tenant.stored(0, "sensor").await?;
            sensor
                .ask(Packet::Publish(numbered("t", 1, AtLeastOnce)))
                .await?;
            sensor
                .send([Packet::Publish(numbered("t", 2, qos))])
                .await?;
            expect_close(&mut sensor).await;

            let mut sensor = tenant.stored(2, "sensor").await?;
            sensor.send([again(numbered("t", 2, qos))]).await?;
            sleep(Duration::from_secs(30)).await;
            let mut dashboard = tenant.subscriber(0, "dashboard", "t").await?;
            sensor
                .send([Packet::Publish(numbered("t", 3, qos))])
                .await?;
            assert_eq!(sensor.ask(Packet::PingReq).await?, Packet::PingResp);
            assert!(until_quiet(&mut dashboard).await?.is_empty());

            let mut consumer = tenant.stored(1, "database").await?;
            let first = until_quiet(&mut consumer).await?;
            acknowledge(&mut consumer, &first).await?;
            expect_close(&mut sensor).await;
            sleep(MOMENT).await;
            let mut sensor = tenant.stored(0, "sensor").await?;
            sensor.ask(again(numbered("t", 2, qos))).await?;
            let second = until_quiet(&mut consumer).await?;
            assert_eq!(
                [numbers(&first), numbers(&second)],
                [[1], [2]],
                "{filter}, {qos:?}"
            );
        }
        Ok(())
    });
}

#[test]
fn a_publisher_can_empty_its_own_full_queue_behind_a_long_backlog() {
    on_nodes(1, async |nodes| {
        let tenant = nodes.new_tenant(V311)?;
        configure(tenant, &[(LimitCode::QueueMessages, 1)], &REFUSE)?;
        let mut gateway = tenant.stored(0, "gateway").await?;
        gateway.subscribe("t", AtLeastOnce).await?;
        gateway
            .send((1..=300).map(|n| again(numbered("t", n, AtLeastOnce))))
            .await?;
        let first = until_quiet(&mut gateway).await?;
        assert_eq!(numbers(&first), [1]);
        acknowledge(&mut gateway, &first).await?;
        expect_close(&mut gateway).await;
        let mut gateway = tenant.stored(0, "gateway").await?;
        gateway.send([again(numbered("t", 2, AtLeastOnce))]).await?;
        assert_eq!(numbers(&until_quiet(&mut gateway).await?), [2]);
        Ok(())
    });
}

#[test]
fn a_repeated_message_that_no_queue_could_hold_is_acknowledged() {
    on_nodes(1, async |nodes| {
        for limit in [LimitCode::QueueBytes, LimitCode::SessionBytes] {
            let tenant = nodes.new_tenant(V311)?;
            configure(tenant, &[(limit, 500)], &REFUSE)?;
            tenant.store_subscription(0, "database", "t").await?;
            let large = Publish::new(device::message("t", 1_000)?, Some(PacketId::MIN));
            let answer = tenant.stored(0, "sensor").await?.ask(again(large)).await?;
            assert!(matches!(answer, Packet::PubAck(_)));
        }
        Ok(())
    });
}
