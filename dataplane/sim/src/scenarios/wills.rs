//! Wills and QoS 2 messages that are published more than once.

use tessera_mqtt::Qos::{AtLeastOnce, AtMostOnce, ExactlyOnce};
use tessera_mqtt::{Connect, PacketId, Will};
use tessera_shard::ShardStatus;

use super::*;
use crate::limits::nodes::store_for;

const TOPIC: &str = "state";
/// All attempts to publish a will are over after this time.
const LONG: Duration = Duration::from_secs(4);

/// Connects with a will, and hangs up.
async fn hang_up(tenant: Tenant<'_>, node: usize, qos: Qos) -> Outcome {
    let will = Will {
        message: message(TOPIC, "offline", qos),
        delay_seconds: 0,
    };
    let connected = tenant.connect_with(node, "client", |connect| connect.will = Some(will));
    connected.await.map(drop)
}

/// Connects again, and publishes at once.
async fn come_back(tenant: Tenant<'_>, node: usize, qos: Qos) -> Result<Device, Failure> {
    let mut client = tenant.connect(node, "client").await?;
    let packet_id = (qos > AtMostOnce).then_some(PacketId::MIN);
    let online = Publish::new(message(TOPIC, "online", qos), packet_id);
    client.send([Packet::Publish(online)]).await?;
    Ok(client)
}

/// A subscriber on the node `far`, to which messages travel slowly. So a publish stays unfinished for a while.
async fn distant_subscriber(
    tenant: Tenant<'_>,
    [a, b, far]: [usize; 3],
) -> Result<Device, Failure> {
    let subscriber = tenant.subscriber(far, "distant", TOPIC).await?;
    slow_messages(tenant, &[(a, far), (b, far)]);
    Ok(subscriber)
}

#[test]
fn a_will_comes_once_to_a_session_that_changes_its_qos_between_two_attempts() {
    for (before, after) in [(AtMostOnce, AtLeastOnce), (AtLeastOnce, AtMostOnce)] {
        in_all_orders(async |tenant, nodes @ [a, b, _]| {
            let mut watcher = tenant.stored(a, "watcher").await?;
            watcher.subscribe(TOPIC, before).await?;
            let _distant = distant_subscriber(tenant, nodes).await?;
            hang_up(tenant, b, AtLeastOnce).await?;
            assert_eq!(payloads(&mut watcher, MOMENT).await?, ["offline"]);
            watcher.subscribe(TOPIC, after).await?;
            let _client = come_back(tenant, b, AtLeastOnce).await?;
            assert_eq!(
                payloads(&mut watcher, LONG).await?,
                ["online"],
                "{before:?}"
            );
            Ok(())
        });
    }
}

#[test]
fn a_will_of_qos_0_reaches_one_member_of_a_group_and_also_its_own_subscription() {
    in_all_orders(async |tenant, nodes @ [a, b, _]| {
        let mut members = Vec::new();
        for (node, name) in [(a, "1"), (b, "2"), (a, "3"), (b, "4")] {
            let mut member = tenant.stored(node, name).await?;
            for filter in ["$share/g/state", TOPIC] {
                member.subscribe(filter, AtLeastOnce).await?;
            }
            members.push(member);
        }
        let _distant = distant_subscriber(tenant, nodes).await?;
        hang_up(tenant, b, AtMostOnce).await?;
        sleep(MOMENT).await;
        let _client = tenant.connect(b, "client").await?;
        let mut counts = Vec::new();
        for member in &mut members {
            counts.push(arrived(member, MOMENT).await?.len());
        }
        counts.sort_unstable();
        assert_eq!(counts, [1, 1, 1, 2]);
        Ok(())
    });
}

#[test]
fn a_will_comes_before_the_next_message_also_through_a_node_that_is_behind() {
    for qos in [AtMostOnce, AtLeastOnce] {
        in_all_orders(async |tenant, [first, behind, far]| {
            let mut watcher = tenant.connect(far, "watcher").await?;
            watcher.subscribe(TOPIC, qos).await?;
            slow_messages(tenant, &[(first, far)]);
            slow_log(tenant, &[(first, behind), (far, behind)], 3 * MOMENT);
            hang_up(tenant, first, qos).await?;
            sleep(MOMENT).await;
            let _client = come_back(tenant, behind, qos).await?;
            assert_eq!(
                payloads(&mut watcher, LONG).await?,
                ["offline", "online"],
                "{qos:?}"
            );
            Ok(())
        });
    }
}

#[test]
fn a_will_that_becomes_due_during_a_slow_connect_is_cancelled_or_comes_first() {
    const DELAY: Duration = Duration::from_secs(1);
    in_all_orders(async |tenant, [first, behind, far]| {
        let mut watcher = tenant.subscriber(far, "watcher", TOPIC).await?;
        let will = Will {
            message: message(TOPIC, "offline", AtLeastOnce),
            delay_seconds: 1,
        };
        let with_will = |connect: &mut Connect| {
            store_for(connect, 60);
            connect.will = Some(will);
        };
        drop(tenant.connect_with(behind, "client", with_will).await?);
        sleep(DELAY - MOMENT).await;
        slow_messages(tenant, &[(first, far)]);
        slow_log(tenant, &[(behind, first), (behind, far)], 2 * MOMENT);
        let mut client = tenant.stored(behind, "client").await?;
        let online = Publish::new(message(TOPIC, "online", AtLeastOnce), Some(PacketId::MIN));
        client.send([Packet::Publish(online)]).await?;
        let received = payloads(&mut watcher, LONG).await?;
        assert!(
            received == ["online"] || received == ["offline", "online"],
            "{received:?}"
        );
        Ok(())
    });
}

#[test]
fn a_will_does_not_wait_for_that_of_another_tenant() {
    in_all_orders(async |tenant, nodes @ [a, b, _]| {
        let neighbour = tenant.nodes.new_tenant(ProtocolVersion::V5)?;
        let mut watcher = tenant.stored(a, "watcher").await?;
        watcher.subscribe(TOPIC, AtLeastOnce).await?;
        let _distant = distant_subscriber(neighbour, nodes).await?;
        hang_up(neighbour, b, AtLeastOnce).await?;
        sleep(MOMENT).await;
        hang_up(tenant, b, AtLeastOnce).await?;
        assert_eq!(payloads(&mut watcher, MOMENT).await?, ["offline"]);
        Ok(())
    });
}

#[test]
fn a_qos_2_message_with_dup_gets_a_copy_of_qos_0_only_if_it_is_new() {
    let publish = |payload, id, dup| {
        let mut publish = Publish::new(message(TOPIC, payload, ExactlyOnce), PacketId::new(id));
        publish.dup = dup;
        Packet::Publish(publish)
    };
    in_all_orders(async |tenant, nodes @ [a, b, _]| {
        let mut watcher = tenant.stored(a, "watcher").await?;
        watcher.subscribe(TOPIC, AtLeastOnce).await?;
        let _distant = distant_subscriber(tenant, nodes).await?;
        let mut publisher = tenant.stored(b, "publisher").await?;
        publisher.send([publish("read", 1, false)]).await?;
        assert_eq!(payloads(&mut watcher, MOMENT).await?, ["read"]);
        watcher.subscribe(TOPIC, AtMostOnce).await?;
        let mut again = tenant.stored(b, "publisher").await?;
        again
            .send([publish("read", 1, true), publish("lost", 2, true)])
            .await?;
        assert_eq!(payloads(&mut watcher, LONG).await?, ["lost"]);
        Ok(())
    });
}

/// Lets a node lead the tenant's range in one store.
async fn lead(tenant: Tenant<'_>, shards: Vec<ShardStatus>, leader: usize) -> Outcome {
    let shard = shards.iter().find(|shard| shard.has(tenant.id()));
    let shard = shard.ok_or("the tenant has no range")?.id;
    let leader = tenant.nodes.world.nodes[leader].id;
    for node in 0..tenant.nodes.count() {
        let engine = tenant.nodes.process(node)?.engine;
        engine.choose_leader(shard, leader).await.unwrap();
    }
    Ok(())
}

#[test]
fn a_will_of_qos_0_waits_until_the_node_that_publishes_it_has_its_lease() {
    /// Longer than a lease.
    const DELAY_SECONDS: u32 = 4;
    on_nodes(3, async |nodes| {
        let (tenant, world) = (nodes.new_tenant(ProtocolVersion::V5)?, nodes.world);
        let stores = nodes.process(0)?.stores;
        lead(tenant, stores.dist.shards(), 0).await?;
        lead(tenant, stores.inbox.shards(), 1).await?;
        let mut watcher = tenant.subscriber(0, "watcher", TOPIC).await?;
        let with_will = |connect: &mut Connect| {
            store_for(connect, 60);
            connect.will = Some(Will {
                message: message(TOPIC, "offline", AtMostOnce),
                delay_seconds: DELAY_SECONDS,
            });
        };
        drop(tenant.connect_with(0, "client", with_will).await?);
        // The renewals of the inbox's leader are lost, but it goes on leading.
        let nets = [&world.env.peers, &world.env.relays];
        for (net, other) in nets.into_iter().flat_map(|net| [(net, 0), (net, 2)]) {
            net.cut(world.nodes[1].id, world.nodes[other].id);
        }
        sleep(Duration::from_secs(DELAY_SECONDS.into()) + MOMENT).await;
        assert!(!nodes.process(1)?.stores.dist.holds_lease(tenant.id()));
        nets.into_iter().for_each(SimNet::mend_all);
        assert_eq!(payloads(&mut watcher, LONG).await?, ["offline"]);
        Ok(())
    });
}
