//! The topics below `$SYS/broker/` have the figures of all nodes.

use std::collections::BTreeMap;
use std::time::Duration;

use tessera_mqtt::{Packet, Qos, Subscribe, SubscribeFilter, SubscriptionOptions};
use tokio::time::{Instant, sleep};

use super::nodes::Cluster;
use crate::client::{Hello, id, text};
use crate::harness::{ACME, BETA, tenant_id};

#[tokio::test(start_paused = true)]
async fn the_clients_and_messages_of_other_nodes_are_counted() {
    let cluster = Cluster::start().await;
    let mut devices = Vec::new();
    for (node, hello) in [
        (2, Hello::persistent(ACME, "a")),
        (3, Hello::persistent(ACME, "b")),
        (3, Hello::new(ACME, "c")),
        (2, Hello::new(BETA, "d")),
    ] {
        let mut device = cluster.connected(node, &hello).await;
        device.subscribe("down", Qos::AtLeastOnce).await;
        device.publish_acknowledged("up", "m").await;
        devices.push(device);
    }
    let inbox = &cluster.stores(1).inbox;
    cluster
        .until(|| inbox.figures(tenant_id(ACME)).unwrap().subscriptions == 2)
        .await;
    let mut monitor = cluster.connected(1, &Hello::new(ACME, "monitor")).await;
    let filter = SubscribeFilter::new(
        text("$SYS/broker/#"),
        SubscriptionOptions::new(Qos::AtMostOnce),
    );
    monitor
        .send(&Packet::Subscribe(Subscribe::new(id(1), vec![filter])))
        .await;
    let mut expected = BTreeMap::from([
        ("clients/connected", "4"),
        ("clients/disconnected", "0"),
        ("clients/total", "4"),
        ("messages/received", "3"),
        ("subscriptions/count", "4"),
    ]);
    while !expected.is_empty() {
        let Packet::Publish(publish) = monitor.next().await else {
            continue;
        };
        let name = publish
            .topic
            .name()
            .unwrap()
            .as_str()
            .trim_start_matches("$SYS/broker/");
        if let Some(value) = expected.remove(name) {
            assert_eq!(publish.payload, value, "{name}");
        }
    }
    drop(devices);
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_value_that_is_due_while_the_lease_has_lapsed_is_sent_when_the_lease_is_back() {
    let (cluster, tenant) = (Cluster::start().await, tenant_id(ACME));
    let leads = |node: &u64| {
        let shards = cluster.stores(*node).dist.shards();
        shards.iter().any(|one| one.has(tenant) && one.is_leader)
    };
    let node = (1..=3).find(|node| !leads(node)).unwrap();
    let mut monitor = cluster.connected(node, &Hello::new(ACME, "monitor")).await;
    monitor
        .subscribe("$SYS/broker/uptime", Qos::AtMostOnce)
        .await;
    while monitor.receive().await.retain {}
    // The next value is due in ten seconds, and the one after it in twenty.
    let sent = Instant::now();
    sleep(Duration::from_secs(9)).await;
    cluster.deafen(node);
    sleep(Duration::from_secs(2)).await;
    assert!(!cluster.stores(node).dist.holds_lease(tenant));
    cluster.heal();
    monitor.receive().await;
    assert!(sent.elapsed() < Duration::from_secs(15));
    cluster.stop().await;
}
