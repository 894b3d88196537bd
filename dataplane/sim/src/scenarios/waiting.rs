//! Devices of a new tenant that are above a rate, or whose node cannot serve them for a moment.

use futures_util::future::{join_all, try_join_all};
use tessera_mqtt::ProtocolVersion::{V5, V311};
use tessera_mqtt::Qos::{AtLeastOnce, AtMostOnce};
use tokio::time::{Instant, timeout};

use super::*;
use crate::limits::device::{self, Stop};
use crate::service::node;

fn is_closed(outcome: &Result<Device, Failure>) -> bool {
    matches!(outcome, Err(Failure::Stopped(Stop::Closed)))
}

async fn connect_all(tenant: Tenant<'_>, count: usize) -> Vec<Result<Device, Failure>> {
    join_all((0..count).map(async |n| tenant.connect(n, &n.to_string()).await)).await
}

#[test]
fn a_fleet_that_returns_at_once_is_let_in_at_the_rate() {
    // A flood that begins on several nodes at once gets more than one burst.
    for (count, version, seconds) in [(1, V311, 3..4), (3, V5, 1..4)] {
        on_nodes(count, async |nodes| {
            let tenant = nodes.new_tenant(version)?;
            configure(tenant, &[(LimitCode::ConnectsPerSecond, 20)], &[])?;
            let began = Instant::now();
            assert!(connect_all(tenant, 100).await.iter().all(Result::is_ok));
            assert!(
                seconds.contains(&began.elapsed().as_secs()),
                "{:?}",
                began.elapsed()
            );
            Ok(())
        });
    }
}

#[test]
fn connects_that_would_wait_too_long_are_closed_without_a_refusal() {
    on_nodes(1, async |nodes| {
        let tenant = nodes.new_tenant(V5)?;
        configure(tenant, &[(LimitCode::ConnectsPerSecond, 2)], &[])?;
        let began = Instant::now();
        let (accepted, others): (Vec<_>, Vec<_>) = connect_all(tenant, 50)
            .await
            .into_iter()
            .partition(Result::is_ok);
        // A burst, and what the rate allows in eight seconds.
        assert!((19..=20).contains(&accepted.len()), "{}", accepted.len());
        assert!(others.iter().all(is_closed));
        assert!(began.elapsed() < Duration::from_secs(9));
        Ok(())
    });
}

#[test]
fn a_node_without_a_majority_refuses_only_tenants_that_have_chosen_refusals() {
    on_nodes(3, async |nodes| {
        let (waiting, refusing) = (nodes.new_tenant(V311)?, nodes.new_tenant(V311)?);
        configure(waiting, &[], &[])?;
        for other in &nodes.world.nodes[1..] {
            other.request_stop(node::Stop::Kill, Duration::from_secs(60));
        }
        sleep(Duration::from_secs(10)).await;
        assert!(is_closed(&waiting.connect(0, "a").await));
        let refused = refusing.connect(0, "a").await;
        assert!(matches!(refused, Err(Failure::Stopped(Stop::Refused(_)))));
        Ok(())
    });
}

#[test]
fn devices_with_a_backlog_take_turns_and_only_the_first_asks_for_the_rate() {
    const RATE: LimitCode = LimitCode::PublishesPerSecond;
    on_nodes(1, async |nodes| {
        let tenant = nodes.new_tenant(V5)?;
        configure(tenant, &[(RATE, 100)], &[])?;
        let began = Instant::now();
        let backlogs = try_join_all((0..50).map(async |n: usize| {
            let mut device = tenant.connect(0, &n.to_string()).await?;
            device
                .send((1..=20).map(|n| Packet::Publish(numbered("t", n, AtLeastOnce))))
                .await?;
            for _ in 0..20 {
                assert!(matches!(device.next().await?, Packet::PubAck(_)));
            }
            Ok::<_, Failure>(())
        }));
        let alarm = async {
            sleep(Duration::from_secs(2)).await;
            let sent = Instant::now();
            tenant
                .connect(0, "alarm")
                .await?
                .publish(message("t", "fire", AtLeastOnce))
                .await?;
            Ok(sent.elapsed())
        };
        let (_, waited) = tokio::try_join!(backlogs, alarm)?;
        assert!(waited < Duration::from_millis(600), "{waited:?}");
        assert!(
            (7..9).contains(&began.elapsed().as_secs()),
            "{:?}",
            began.elapsed()
        );
        let attempts = tenant.exceeded(&nodes.usage().await?, RATE);
        assert!(attempts <= 2_000, "{attempts} for 1,000 messages");
        Ok(())
    });
}

#[test]
fn a_fleet_with_a_keep_alive_that_returns_above_its_rate_settles() {
    const DEVICES: usize = 20;
    for (count, version) in [(1, V311), (3, V5)] {
        on_nodes(count, async |nodes| {
            let tenant = nodes.new_tenant(version)?;
            let rates = [
                (LimitCode::PublishesPerSecond, 25),
                (LimitCode::ConnectsPerSecond, 5),
            ];
            configure(tenant, &rates, &[])?;
            let mut dashboard = tenant.subscriber(0, "dashboard", "#").await?;
            let fleet = try_join_all((0..DEVICES).map(|n| announce_and_ping(tenant, n)));
            let announced = async {
                let mut next_values = [1; DEVICES];
                while next_values != [VALUES + 1; DEVICES] {
                    let Packet::Publish(publish) = dashboard.next().await? else {
                        panic!("PUBLISH comes next")
                    };
                    let topic = publish.topic.name().unwrap();
                    let next = &mut next_values[topic.as_str().parse::<usize>()?];
                    assert_eq!(numbers(&[publish]), [*next]);
                    *next += 1;
                }
                Ok(())
            };
            tokio::select! {
                biased;
                given_up = fleet => given_up.map(drop),
                announced = announced => announced,
            }
        });
    }
}

/// The values that a device announces when it has connected.
const VALUES: u16 = 25;

/// Returns only when the device would connect again: a ping was not answered within the keep alive.
async fn announce_and_ping(tenant: Tenant<'_>, number: usize) -> Outcome {
    const KEEP_ALIVE_SECONDS: u16 = 3;
    let keep_alive = Duration::from_secs(KEEP_ALIVE_SECONDS.into());
    let name = number.to_string();
    let connected = tenant.connect_with(number, &name, |connect| {
        connect.keep_alive_seconds = KEEP_ALIVE_SECONDS;
    });
    let (mut device, _) = connected.await?;
    let values = (1..=VALUES).map(|value| Packet::Publish(numbered(&name, value, AtMostOnce)));
    device.send(values).await?;
    loop {
        sleep(keep_alive).await;
        let answer = timeout(keep_alive, device.ask(Packet::PingReq)).await??;
        assert_eq!(answer, Packet::PingResp);
    }
}

#[test]
fn a_backlog_of_qos_0_arrives_although_its_device_has_left() {
    on_nodes(1, async |nodes| {
        let tenant = nodes.new_tenant(V311)?;
        configure(tenant, &[(LimitCode::PublishesPerSecond, 10)], &[])?;
        let mut dashboard = tenant.subscriber(0, "dashboard", "t").await?;
        let mut sensor = tenant.connect(0, "sensor").await?;
        sensor
            .send((1..=100).map(|n| Packet::Publish(numbered("t", n, AtMostOnce))))
            .await?;
        drop(sensor);
        assert_eq!(
            numbers(&until_quiet(&mut dashboard).await?),
            Vec::from_iter(1..=100)
        );
        Ok(())
    });
}

#[test]
fn a_message_for_a_full_disk_is_not_refused_and_is_stored_when_it_comes_again() {
    on_nodes(1, async |nodes| {
        let (waiting, refusing) = (nodes.new_tenant(V5)?, nodes.new_tenant(V5)?);
        configure(waiting, &[], &[])?;
        let mut sensor = waiting.connect(0, "sensor").await?;
        let mut other = refusing.connect(0, "sensor").await?;
        let (disk, message) = (&nodes.world.nodes[0].disk, device::retained("t", 1)?);
        disk.fill(100_000);
        sleep(Duration::from_secs(5)).await;
        let refused = other.publish(message.clone()).await;
        assert!(
            matches!(refused, Err(Failure::Stopped(Stop::Refused(_)))),
            "{refused:?}"
        );

        sensor.send([device::publish(message.clone())]).await?;
        sleep(Duration::from_secs(5)).await;
        assert_eq!(sensor.ask(Packet::PingReq).await?, Packet::PingResp);
        disk.make_room();
        let Err(Failure::Stopped(Stop::Refused(disconnect))) = sensor.next().await else {
            panic!("the connection ends")
        };
        assert_eq!(disconnect.code, 0x89);
        waiting.connect(0, "sensor").await?.publish(message).await
    });
}
