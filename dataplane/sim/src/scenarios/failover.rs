//! How long devices wait after the process of a node was killed.

use futures_util::future::try_join_all;
use tokio::time::Instant;

use super::*;
use crate::service::node::Stop;

/// Each seed kills each node once. `TESSERA_FAILOVER_SEEDS=200` runs more.
const SEEDS: u64 = 3;
/// The others have gone on long before the node is back.
const AWAY: Duration = Duration::from_secs(6);
const PUBACK_MAX: Duration = Duration::from_millis(300);
/// The dead node's lease and its margin, which count from the election if it led dist.
const TAKEOVER: std::ops::Range<Duration> =
    Duration::from_millis(750)..Duration::from_millis(1_300);

#[test]
#[expect(
    clippy::disallowed_methods,
    reason = "no run depends on the number of runs"
)]
fn after_a_kill_the_others_go_on_at_once_and_its_devices_when_its_lease_is_over() {
    let seeds = std::env::var("TESSERA_FAILOVER_SEEDS").map_or(SEEDS, |text| text.parse().unwrap());
    for seed in 1..=seeds {
        on_plan(Plan::plain(seed, 3), async |nodes| {
            for killed in 0..3 {
                let tenant = nodes.new_tenant(ProtocolVersion::V5)?;
                let others = [killed + 1, killed + 2];
                tenant.store_subscription(others[0], "reader", "a").await?;
                let mut publishers = Vec::new();
                for node in others {
                    publishers.push(tenant.device(node, &node.to_string()).await?);
                }
                let _former = tenant.stored(killed, "moving").await?;
                // The kills fall into all phases of heartbeats and renewals.
                sleep(Duration::from_millis(seed * 193 % 1_000)).await;
                nodes.world.nodes[killed].request_stop(Stop::Kill, AWAY);
                let died = Instant::now();
                sleep(Duration::from_millis(1)).await;
                for publisher in &mut publishers {
                    let mut message = message("a", "stored", Qos::AtLeastOnce);
                    message.retain = true;
                    publisher.publish(message).await?;
                }
                let waited = died.elapsed();
                assert!(
                    waited < PUBACK_MAX,
                    "seed {seed}, node {killed}: {waited:?}"
                );
                tenant.stored(others[1], "moving").await?;
                let waited = died.elapsed();
                assert!(
                    TAKEOVER.contains(&waited),
                    "seed {seed}, node {killed}: {waited:?}"
                );
                nodes.until_recovered().await?;
            }
            Ok(())
        });
    }
}

#[test]
fn a_node_that_is_reported_but_lives_keeps_its_devices() {
    in_all_orders(async |tenant, [reported, other, _]| {
        let world = tenant.nodes.world;
        let mut device = tenant.subscriber(reported, "device", "a").await?;
        world
            .env
            .shards
            .report_gone(world.nodes[reported].id, |_| true);
        sleep(AWAY).await;
        let mut publisher = tenant.device(other, "publisher").await?;
        publisher
            .publish(message("a", "alive", Qos::AtLeastOnce))
            .await?;
        assert_eq!(payloads(&mut device, MOMENT).await?, ["alive"]);
        Ok(())
    });
}

#[test]
fn a_node_that_is_reported_and_cut_off_has_stopped_writing_before_its_device_is_let_in_elsewhere() {
    for reported in 0..3 {
        on_nodes(3, async |nodes| {
            let (tenant, world) = (nodes.new_tenant(ProtocolVersion::V5)?, nodes.world);
            let mut former = tenant.subscriber(reported, "moving", "a").await?;
            let mut beside = tenant.device(reported, "publisher").await?;
            let id = world.nodes[reported].id;
            for other in world.members().into_iter().filter(|other| other.id != id) {
                world.env.cut(id, other.id);
                world.env.cut(other.id, id);
            }
            world.env.shards.report_gone(id, |_| true);
            let cut = Instant::now();
            let _present = tenant.device(reported + 1, "moving").await?;
            let waited = cut.elapsed();
            let late = message("a", "late", Qos::AtMostOnce);
            beside
                .send([Packet::Publish(Publish::new(late, None))])
                .await?;
            assert_eq!(payloads(&mut former, MOMENT).await?, [""; 0]);
            assert!(TAKEOVER.contains(&waited), "node {reported}: {waited:?}");
            Ok(())
        });
    }
}

#[test]
fn a_power_failure_pauses_the_other_nodes_but_ends_none_of_their_connections() {
    on_nodes(3, async |nodes| {
        for failed in 0..3 {
            let tenant = nodes.new_tenant(ProtocolVersion::V5)?;
            let mut device = tenant.subscriber(failed + 1, "device", "a").await?;
            let mut publisher = tenant.device(failed + 1, "publisher").await?;
            nodes.world.nodes[failed].request_stop(Stop::CutPower, AWAY);
            for _ in 0..20 {
                let message = message("a", "on", Qos::AtMostOnce);
                publisher
                    .send([Packet::Publish(Publish::new(message, None))])
                    .await?;
                sleep(MOMENT).await;
            }
            assert_eq!(payloads(&mut device, MOMENT).await?, ["on"; 20]);
            nodes.until_recovered().await?;
        }
        Ok(())
    });
}

#[test]
fn the_devices_of_a_dead_node_share_the_calls_that_fence_it() {
    const DEVICES: u64 = 60;
    on_nodes(3, async |nodes| {
        let (tenant, calls) = (
            nodes.new_tenant(ProtocolVersion::V5)?,
            &nodes.world.env.peers,
        );
        let connect_all = |node| {
            let connect =
                move |number: u64| async move { tenant.stored(node, &number.to_string()).await };
            try_join_all((0..DEVICES).map(connect))
        };
        let _former = connect_all(0).await?;
        let session = nodes.process(0)?.stores.dist.node_session(tenant.id());
        let dist = nodes.process(1)?.stores.dist;
        nodes.world.nodes[0].request_stop(Stop::Kill, AWAY);
        let at_the_end = async {
            dist.until_ended(tenant.id(), session).await;
            calls.frames()
        };
        let (before, moved) = tokio::join!(at_the_end, connect_all(1));
        moved?;
        let frames = calls.frames() - before;
        assert!(frames < DEVICES / 2, "{frames} frames");
        Ok(())
    });
}
