//! A tenant with default settings whose storage is full.

use std::num::NonZeroU16;

use tessera_mqtt::ProtocolVersion::{V5, V311};
use tessera_mqtt::Qos::{AtLeastOnce, AtMostOnce, ExactlyOnce};
use tessera_mqtt::{Disconnect, ReasonCode, Will};
use tokio::time::{Instant, timeout};

use super::*;
use crate::limits::device::{self, Stop, publish, retained};
use crate::limits::nodes::store_for;

const LIMIT: u64 = 20_000;
const BYTES: usize = 1_000;
const AN_HOUR: Duration = Duration::from_secs(3_600);

/// Its session `archive` is offline and has filled the storage. Returns the publisher, on node 0.
async fn filled(tenant: Tenant<'_>, filter: &str) -> Result<Device, Failure> {
    configure(tenant, &[(LimitCode::SessionBytes, LIMIT)], &[])?;
    tenant.store_subscription(1, "archive", filter).await?;
    sleep(MOMENT).await;
    let mut sensor = tenant.stored(0, "sensor").await?;
    for _ in 0..20 {
        sensor.publish(device::message("up", BYTES)?).await?;
    }
    sleep(MOMENT).await;
    Ok(sensor)
}

async fn is_silent(device: &mut Device, time: Duration) -> bool {
    timeout(time, device.next()).await.is_err()
}

#[test]
fn a_message_waits_reaches_nobody_twice_and_arrives_in_order_when_there_is_room() {
    on_nodes(3, async |nodes| {
        for (version, filter, qos) in [
            (V311, "up", AtLeastOnce),
            (V5, "$share/g/up", AtLeastOnce),
            (V311, "up", ExactlyOnce),
        ] {
            let tenant = nodes.new_tenant(version)?;
            drop(filled(tenant, filter).await?);
            let mut dashboard = tenant.subscriber(2, "dashboard", "up").await?;
            let waiting = |dup| {
                (1..=3).map(move |n| {
                    Packet::Publish(Publish {
                        dup,
                        ..numbered("up", n, qos)
                    })
                })
            };
            let mut sensors = Vec::new();
            for node in 0..3 {
                let mut sensor = tenant.stored(node, "sensor").await?;
                sensor.send(waiting(node > 0)).await?;
                assert!(
                    is_silent(&mut sensor, 2 * SLOW).await,
                    "{version:?} {filter} {qos:?}"
                );
                sensors.push(sensor);
            }
            assert!(until_quiet(&mut dashboard).await?.is_empty());
            assert!(tenant.exceeded(&nodes.usage().await?, LimitCode::SessionBytes) > 0);

            let mut archive = tenant.stored(1, "archive").await?;
            let stored = until_quiet(&mut archive).await?;
            acknowledge(&mut archive, &stored).await?;
            let all = [stored, until_quiet(&mut archive).await?].concat();
            assert_eq!(numbers(&all[20..]), [1, 2, 3]);
            assert_eq!(numbers(&until_quiet(&mut dashboard).await?), [1, 2, 3]);
            assert!(matches!(
                sensors[2].next().await?,
                Packet::PubAck(_) | Packet::PubRec(_)
            ));
        }
        Ok(())
    });
}

#[test]
fn a_burst_of_one_publisher_stops_at_the_limit() {
    on_nodes(1, async |nodes| {
        for (limit, value) in [
            (LimitCode::SessionBytes, 10_200),
            (LimitCode::QueueBytes, 10_200),
            (LimitCode::QueueMessages, 10),
        ] {
            let tenant = nodes.new_tenant(V311)?;
            configure(tenant, &[(limit, value)], &[])?;
            tenant.store_subscription(0, "archive", "up").await?;
            let mut sensor = tenant.connect(0, "sensor").await?;
            let message = device::message("up", BYTES)?;
            sensor
                .send(
                    (1..=30).map(|id| {
                        Packet::Publish(Publish::new(message.clone(), PacketId::new(id)))
                    }),
                )
                .await?;
            let mut acknowledged = 0;
            while !is_silent(&mut sensor, SLOW).await {
                acknowledged += 1;
            }
            assert_eq!(acknowledged, 10, "{limit}");
        }
        Ok(())
    });
}

#[test]
fn a_waiting_device_is_served_for_an_hour_and_a_dead_one_gets_its_will() {
    on_nodes(1, async |nodes| {
        let tenant = nodes.new_tenant(V311)?;
        let mut operator = filled(tenant, "up").await?;
        let connected = tenant.connect_with(0, "pump", |connect| {
            store_for(connect, 86_400);
            connect.keep_alive_seconds = 600;
            connect.will = Some(Will {
                message: message("up", "offline", AtLeastOnce),
                delay_seconds: 0,
            });
        });
        let (mut pump, _) = connected.await?;
        pump.subscribe("down", AtLeastOnce).await?;
        pump.send([publish(message("up", "reading", AtLeastOnce))])
            .await?;
        let began = Instant::now();
        while began.elapsed() < AN_HOUR {
            sleep(Duration::from_secs(600)).await;
            assert_eq!(pump.ask(Packet::PingReq).await?, Packet::PingResp);
            operator
                .publish(message("down", "command", AtLeastOnce))
                .await?;
            let commands = arrived(&mut pump, MOMENT).await?;
            assert_eq!(commands.len(), 1);
            acknowledge(&mut pump, &commands).await?;
        }
        sleep(Duration::from_secs(1_000)).await;
        let mut archive = tenant.stored(0, "archive").await?;
        assert_eq!(payloads(&mut archive, MOMENT).await?[20..], ["offline"]);
        Ok(())
    });
}

#[test]
fn a_fleet_that_has_waited_for_an_hour_goes_on_without_a_reconnect_or_a_copy() {
    const FLEET: u16 = 30;
    on_nodes(1, async |nodes| {
        let tenant = nodes.new_tenant(V311)?;
        let _sensor = filled(tenant, "up").await?;
        let mut fleet = Vec::new();
        for number in 1..=FLEET {
            let mut device = tenant.connect(0, &format!("pump-{number}")).await?;
            let reading = numbered("up", number, AtLeastOnce);
            device.send([Packet::Publish(reading)]).await?;
            fleet.push((number, device));
        }
        // As firmware does that repeats what has no acknowledgement.
        for _ in 0..60 {
            sleep(AN_HOUR / 60).await;
            for (number, device) in &mut fleet {
                let repetition = Publish {
                    dup: true,
                    ..numbered("up", *number, AtLeastOnce)
                };
                device.send([Packet::Publish(repetition)]).await?;
            }
        }
        sleep(MOMENT).await;
        let (mut archive, mut all) = (tenant.stored(0, "archive").await?, Vec::new());
        while let batch @ [_, ..] = &until_quiet(&mut archive).await?[..] {
            acknowledge(&mut archive, batch).await?;
            all.extend_from_slice(batch);
        }
        let mut readings = numbers(&all[20..]);
        readings.sort_unstable();
        assert_eq!(readings, Vec::from_iter(1..=FLEET));
        for (_, device) in &mut fleet {
            assert!(matches!(device.next().await?, Packet::PubAck(_)));
        }
        Ok(())
    });
}

#[test]
fn a_consumer_that_publishes_first_can_subscribe_and_make_room() {
    on_nodes(1, async |nodes| {
        let tenant = nodes.new_tenant(V311)?;
        let _sensor = filled(tenant, "$share/g/up").await?;
        let mut worker = tenant.stored(0, "worker").await?;
        worker
            .send([publish(message("up", "online", AtLeastOnce))])
            .await?;
        worker.subscribe("$share/g/up", AtLeastOnce).await?;
        assert_eq!(until_quiet(&mut worker).await?.len(), 21);
        Ok(())
    });
}

#[test]
fn a_result_above_the_reserve_reaches_an_empty_queue() {
    on_nodes(1, async |nodes| {
        let tenant = nodes.new_tenant(V5)?;
        let mut worker = filled(tenant, "up").await?;
        tenant.store_subscription(0, "backend", "result").await?;
        worker.publish(device::message("result", 30 * BYTES)?).await
    });
}

#[test]
fn what_follows_a_waiting_message_is_handled_when_its_client_leaves() {
    on_nodes(1, async |nodes| {
        for stays in [Duration::ZERO, MOMENT, 2 * SLOW] {
            let tenant = nodes.new_tenant(V311)?;
            let _sensor = filled(tenant, "up").await?;
            let mut dashboard = tenant.subscriber(0, "dashboard", "#").await?;
            let will = Will {
                message: message("status", "will", AtMostOnce),
                delay_seconds: 0,
            };
            let (mut script, _) = tenant
                .connect_with(0, "script", |connect| connect.will = Some(will))
                .await?;
            script
                .send([
                    Packet::Publish(numbered("up", 1, AtLeastOnce)),
                    Packet::Publish(numbered("other", 2, AtLeastOnce)),
                    Packet::Publish(numbered("other", 3, AtMostOnce)),
                    Packet::Disconnect(Disconnect::new(ReasonCode::Success)),
                ])
                .await?;
            sleep(stays).await;
            drop(script);
            assert_eq!(
                payloads(&mut dashboard, 2 * SLOW).await?,
                ["3"],
                "{stays:?}"
            );
        }
        Ok(())
    });
}

#[test]
fn a_lower_limit_drops_nothing_and_sleeping_devices_still_get_commands() {
    on_nodes(3, async |nodes| {
        let tenant = nodes.new_tenant(V5)?;
        let mut sensor = filled(tenant, "up").await?;
        tenant.store_subscription(2, "pump", "down").await?;
        configure(
            tenant,
            &[
                (LimitCode::SessionBytes, LIMIT / 10),
                (LimitCode::QueueMessages, 5),
            ],
            &[],
        )?;
        sensor
            .publish(message("down", "command", AtLeastOnce))
            .await?;
        sensor
            .send([publish(message("up", "more", AtLeastOnce))])
            .await?;
        assert!(is_silent(&mut sensor, 2 * SLOW).await);
        assert_eq!(
            payloads(&mut tenant.stored(1, "pump").await?, MOMENT).await?,
            ["command"]
        );
        assert_eq!(
            until_quiet(&mut tenant.stored(1, "archive").await?)
                .await?
                .len(),
            20
        );
        Ok(())
    });
}

#[test]
fn expired_messages_give_way_also_behind_one_that_stays() {
    on_nodes(3, async |nodes| {
        for filter in ["up", "$share/g/up"] {
            let tenant = nodes.new_tenant(V5)?;
            configure(tenant, &[(LimitCode::SessionBytes, LIMIT)], &[])?;
            tenant.store_subscription(1, "archive", filter).await?;
            sleep(MOMENT).await;
            let mut sensor = tenant.connect(0, "sensor").await?;
            for number in 1..=3 {
                sensor
                    .ask(Packet::Publish(numbered("up", number, AtLeastOnce)))
                    .await?;
                for _ in 0..20 {
                    sensor
                        .publish(Message {
                            expiry_seconds: Some(2),
                            ..device::message("up", BYTES)?
                        })
                        .await?;
                }
            }
            sleep(2 * SLOW).await;
            let mut archive = tenant.stored(2, "archive").await?;
            assert_eq!(
                numbers(&until_quiet(&mut archive).await?),
                [1, 2, 3],
                "{filter}"
            );
        }
        Ok(())
    });
}

#[test]
fn at_the_limit_a_state_is_replaced_a_new_topic_waits_and_no_former_state_stays() {
    on_nodes(3, async |nodes| {
        let tenant = nodes.new_tenant(V311)?;
        configure(tenant, &[(LimitCode::RetainedBytes, 8_000)], &[])?;
        let mut lock = tenant.connect(0, "lock").await?;
        for (topic, bytes) in [("door/a", 6), ("door/b", 6), ("picture", 8_000)] {
            lock.publish(retained(topic, bytes)?).await?;
        }
        lock.publish(retained("door/a", 300)?).await?;
        let too_large = Message {
            qos: AtMostOnce,
            ..retained("door/b", 5_000)?
        };
        lock.send([
            Packet::Publish(Publish::new(too_large, None)),
            publish(retained("door/c", 7)?),
        ])
        .await?;
        assert!(is_silent(&mut lock, 2 * SLOW).await);
        let sizes = async || {
            let mut reader = tenant.subscriber(1, "reader", "door/#").await?;
            Ok::<_, Failure>(Vec::from_iter(
                payloads(&mut reader, MOMENT).await?.iter().map(String::len),
            ))
        };
        assert_eq!(sizes().await?, [300]);
        let mut admin = tenant.speaking(V5).connect(2, "admin").await?;
        let told = admin.publish(retained("door/d", 7)?).await;
        assert!(
            matches!(told, Err(Failure::Stopped(Stop::Refused(_)))),
            "{told:?}"
        );
        admin.publish(retained("picture", 0)?).await?;
        assert!(matches!(lock.next().await?, Packet::PubAck(_)));
        assert_eq!(sizes().await?, [300, 7]);
        Ok(())
    });
}

#[test]
fn a_receiver_in_memory_that_takes_nothing_is_told_and_misses_nothing_before() {
    on_nodes(3, async |nodes| {
        let tenant = nodes.new_tenant(V5)?;
        configure(tenant, &[], &[])?;
        let connected = tenant.connect_with(1, "slow", |connect| {
            connect.receive_maximum = NonZeroU16::MIN;
        });
        let (mut slow, _) = connected.await?;
        slow.subscribe("slow", AtLeastOnce).await?;
        let mut publisher = tenant.connect(0, "publisher").await?;
        for _ in 0..21 {
            publisher.publish(device::message("slow", 200_000)?).await?;
        }
        publisher
            .send([publish(device::message("slow", 200_000)?)])
            .await?;
        assert!(matches!(slow.next().await?, Packet::Publish(_)));
        assert!(is_silent(&mut publisher, Duration::from_secs(4)).await);
        let Err(Failure::Stopped(Stop::Refused(told))) = slow.next().await else {
            panic!("the receiver is disconnected")
        };
        assert_eq!(told.code, ReasonCode::QuotaExceeded.as_u8());
        assert!(matches!(publisher.next().await?, Packet::PubAck(_)));
        Ok(())
    });
}
