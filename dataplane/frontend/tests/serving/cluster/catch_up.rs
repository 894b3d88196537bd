//! The requests between nodes that SUBACKs wait for.

use tessera_mqtt::{FilterSpec, Packet, Qos, SubscriptionOptions};

use super::nodes::{Cluster, EPHEMERAL, NODES};
use crate::client::{Hello, subscription};
use crate::harness::{ACME, BETA, tenant_id};

/// The first bytes of the requests.
const CATCH_UP: u8 = 1;
const CATCH_UP_TO: u8 = 5;
const CATCH_UP_EVERYWHERE: u8 = 6;
const KINDS: [u8; 3] = [CATCH_UP, CATCH_UP_TO, CATCH_UP_EVERYWHERE];

const SUBSCRIBERS: usize = 60;

fn is_catch_up(request: &[u8]) -> bool {
    KINDS.contains(&request[0]) && request[1..].starts_with(tenant_id(ACME).as_bytes())
}

fn take_catch_ups(cluster: &Cluster) -> Vec<u8> {
    let kinds = cluster
        .take_request_kinds()
        .into_iter()
        .map(|(_, kind)| kind);
    kinds.filter(|kind| KINDS.contains(kind)).collect()
}

#[tokio::test(start_paused = true)]
async fn subscribers_that_wait_together_need_fewer_requests_than_there_are_subscribers() {
    let cluster = Cluster::with_ephemeral().await;
    let (node, mut devices) = (EPHEMERAL[0], Vec::new());
    for number in 0..SUBSCRIBERS {
        let hello = Hello::persistent(ACME, number.to_string().leak());
        devices.push(cluster.connected(node, &hello).await);
    }
    let routes = cluster
        .stores(node)
        .dist
        .tenant(tenant_id(ACME))
        .await
        .unwrap();
    let filter = FilterSpec::try_from("t").unwrap();
    cluster.block(node, is_catch_up);
    for device in &mut devices {
        let options = SubscriptionOptions::new(Qos::AtMostOnce);
        device.send(&subscription("t", options, None)).await;
    }
    let has_all_routes = || routes.snapshot().receivers(&filter, u64::MAX) == SUBSCRIBERS as u64;
    cluster.until(has_all_routes).await;
    cluster.until_blocked(20).await;
    take_catch_ups(&cluster);
    cluster.heal();
    for device in &mut devices {
        assert!(matches!(device.next().await, Packet::SubAck(_)));
    }
    let requests = take_catch_ups(&cluster);
    assert!(requests.len() < SUBSCRIBERS, "{requests:?}");
    let mut publisher = cluster
        .connected(EPHEMERAL[1], &Hello::new(ACME, "publisher"))
        .await;
    publisher.publish_acknowledged("t", "to all").await;
    for device in &mut devices {
        assert_eq!(device.receive_payload().await, "to all");
    }
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn nodes_use_the_leader_and_a_log_index_to_catch_up() {
    let cluster = Cluster::start().await;
    for node in NODES {
        let mut device = cluster.connected(node, &Hello::new(ACME, "device")).await;
        device.subscribe("t", Qos::AtMostOnce).await;
        device.unsubscribe("t").await;
    }
    let requests = take_catch_ups(&cluster);
    assert!(requests.contains(&CATCH_UP_TO) && requests.contains(&CATCH_UP_EVERYWHERE));
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_suback_waits_only_for_the_ephemeral_nodes_that_serve_its_tenant() {
    let cluster = Cluster::with_ephemeral().await;
    let mut publisher = cluster
        .connected(EPHEMERAL[0], &Hello::new(BETA, "publisher"))
        .await;
    let mut subscriber = cluster.connected(1, &Hello::new(BETA, "subscriber")).await;
    cluster.take_request_kinds();
    subscriber.subscribe("t", Qos::AtLeastOnce).await;
    let requests = cluster.take_request_kinds();
    let is_asked = |node| requests.contains(&(node, CATCH_UP_TO));
    assert_eq!(EPHEMERAL.map(is_asked), [true, false]);
    publisher.publish_acknowledged("t", "told").await;
    assert_eq!(subscriber.receive_payload().await, "told");
    let mut late = cluster
        .connected(EPHEMERAL[1], &Hello::new(BETA, "late"))
        .await;
    late.publish_acknowledged("t", "loaded").await;
    assert_eq!(subscriber.receive_payload().await, "loaded");
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn no_suback_waits_for_a_quarantined_node_and_it_serves_again_afterwards() {
    let (cluster, acme) = (Cluster::start().await, tenant_id(ACME));
    let session = cluster.stores(3).dist.node_session(acme);
    cluster.frontend(3).set_quarantined(true);
    cluster
        .until(|| !cluster.stores(1).dist.is_live(acme, session))
        .await;
    let mut device = cluster.connected(1, &Hello::new(ACME, "device")).await;
    cluster.take_request_kinds();
    let options = SubscriptionOptions::new(Qos::AtMostOnce);
    device.send(&subscription("t", options, None)).await;
    assert!(matches!(device.next().await, Packet::SubAck(_)));
    assert!(!cluster.take_request_kinds().contains(&(3, CATCH_UP_TO)));

    cluster.frontend(3).set_quarantined(false);
    let mut publisher = cluster.connected(3, &Hello::new(ACME, "publisher")).await;
    publisher.publish_acknowledged("t", "back").await;
    assert_eq!(device.receive_payload().await, "back");
    cluster.stop().await;
}
