//! Sessions that nobody reads have filled their tenant's storage.

use std::ops::RangeInclusive;

use tessera_mqtt::ProtocolVersion::V311;
use tessera_mqtt::Qos::AtLeastOnce;

use super::*;
use crate::service::tenants::SPREAD;

const LIMIT: (LimitCode, u64) = (LimitCode::SessionBytes, 100_000);

/// Publishes messages of about 1,000 bytes at once.
async fn burst(sensor: &mut Device, topic: &str, all: RangeInclusive<u16>) -> Outcome {
    let padded = |n| Publish {
        payload: format!("{n:960}").into(),
        ..numbered(topic, n, AtLeastOnce)
    };
    sensor
        .send(all.clone().map(padded).map(Packet::Publish))
        .await?;
    for _ in all {
        assert!(matches!(sensor.next().await?, Packet::PubAck(_)));
    }
    Ok(())
}

async fn queued(tenant: Tenant<'_>, client: &str) -> Result<Vec<u16>, Failure> {
    Ok(numbers(
        &until_quiet(&mut tenant.stored(1, client).await?).await?,
    ))
}

/// Returns the sensor that has filled the storage.
async fn filled(tenant: Tenant<'_>, overflow: &str) -> Result<Device, Failure> {
    configure(tenant, &[LIMIT], &[("queue_overflow", overflow)])?;
    for (client, filter) in [
        ("sleeper", "command"),
        ("first", "t"),
        ("second", "t"),
        ("member", "$share/g/t"),
    ] {
        tenant.store_subscription(1, client, filter).await?;
        sleep(MOMENT).await;
    }
    let mut sensor = tenant.connect(0, "sensor").await?;
    burst(&mut sensor, "command", 1..=2).await?;
    burst(&mut sensor, "t", 1..=32).await?;
    sleep(SLOW).await;
    Ok(sensor)
}

#[test]
fn they_give_way_to_a_consumer_that_has_stopped_later() {
    for (count, is_spread) in [(1, false), (3, false), (3, true)] {
        let plan = Plan {
            is_placed: is_spread,
            ..Plan::plain(1, count)
        };
        on_plan(plan, async |nodes| {
            let tenant = match is_spread {
                true => nodes.add_tenant(SPREAD, V311)?,
                false => nodes.new_tenant(V311)?,
            };
            sleep(2 * SLOW).await;
            let mut sensor = filled(tenant, "drop_oldest").await?;
            assert_eq!(tenant.exceeded(&nodes.usage().await?, LIMIT.0), 0);
            tenant.store_subscription(2, "database", "t").await?;
            sleep(MOMENT).await;
            let mut other = tenant.connect(1, "other").await?;
            tokio::try_join!(
                burst(&mut sensor, "t", 101..=140),
                burst(&mut other, "t", 141..=175)
            )?;
            sleep(SLOW).await;

            let mut stored = queued(tenant, "database").await?;
            stored.sort_unstable();
            assert_eq!(stored, Vec::from_iter(101..=175));
            assert_eq!(queued(tenant, "sleeper").await?, [1, 2]);
            let mut kept = 0;
            for client in ["first", "second", "member"] {
                kept += queued(tenant, client).await?.len() as u64;
            }
            assert!(
                (21..=24).contains(&kept),
                "no more and no less than the limit asks for: {kept}"
            );
            assert_eq!(
                tenant.exceeded(&nodes.usage().await?, LIMIT.0),
                3 * (32 + 75) - kept
            );
            Ok(())
        });
    }
}

#[test]
fn they_keep_their_messages_if_the_tenant_drops_the_newest() {
    on_nodes(1, async |nodes| {
        let tenant = nodes.new_tenant(V311)?;
        let mut sensor = filled(tenant, "drop_newest").await?;
        tenant.store_subscription(0, "database", "other").await?;
        burst(&mut sensor, "other", 1..=50).await?;
        assert_eq!(queued(tenant, "first").await?, Vec::from_iter(1..=32));
        assert!(queued(tenant, "database").await?.len() < 5);
        Ok(())
    });
}
