//! Integrations on nodes without replicas, in spread tenants, and during an upgrade.

use std::collections::BTreeSet;

use tessera_mqtt::{Qos, ReasonCode};
use tessera_shard::KnownLevel;
use tessera_tenancy::{ClusterLevel, LimitCode};

use super::nodes::{Cluster, EPHEMERAL};
use crate::client::{Hello, message};
use crate::harness::{ACME, WIDE, free_but, revoke, set_tenant, tenant_id};
use crate::integrations::{
    MANAGED, backlog_with, consumer, hold, in_group, publish_numbers, set_filters, stamp_of,
};

#[tokio::test(start_paused = true)]
async fn stamps_and_drops_are_the_same_through_every_node() {
    let cluster = Cluster::with_ephemeral().await;
    cluster.change(&set_tenant(ACME, free_but(LimitCode::QueueMessages, 5)));
    cluster.change(&set_filters(ACME, &["t"]));
    let mut first = cluster.connected(1, &consumer(ACME, 0)).await;
    let mut device = cluster.connected(1, &Hello::persistent(ACME, "app")).await;
    first.subscribe("t", Qos::AtLeastOnce).await;
    device.subscribe("t", Qos::AtMostOnce).await;
    let mut publisher = cluster
        .connected(EPHEMERAL[0], &Hello::new(ACME, "sensor"))
        .await;
    publisher.publish("t", "live", Qos::AtMostOnce, 0).await;
    assert_eq!(
        stamp_of(&first.receive().await).client_id.as_deref(),
        Some("sensor")
    );
    assert!(device.receive().await.properties.is_empty());
    first.farewell().await;

    publish_numbers(&mut publisher, "t", 0..8).await;
    let oldest = hold(&mut cluster.connected(2, &consumer(ACME, 0)).await).await;
    let mut last = cluster.connected(EPHEMERAL[1], &consumer(ACME, 0)).await;
    assert_eq!(stamp_of(&last.receive_all(5).await[0]), stamp_of(&oldest));
    assert_eq!(backlog_with(cluster.frontend(3), ACME, 0).await.dropped, 3);
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn the_backlog_of_a_spread_tenant_is_summed_up_delivered_and_removed_in_all_partitions() {
    let cluster = Cluster::with_spread_tenant().await;
    cluster.change(&set_filters(WIDE, &["t"]));
    for index in 0..3 {
        let mut member = cluster.connected(1, &consumer(WIDE, index)).await;
        member.subscribe(&in_group("t"), Qos::AtLeastOnce).await;
        member.farewell().await;
    }
    // At QoS 2, its messages wait in its own partition.
    let mut publisher = cluster
        .connected(1, &Hello::persistent(WIDE, "sensor"))
        .await;
    publish_numbers(&mut publisher, "t", 0..9).await;
    for expiry_seconds in [Some(0), None] {
        let mut sent = message("t", "exact", Qos::ExactlyOnce);
        sent.expiry_seconds = expiry_seconds;
        publisher.publish_message(sent).await;
    }
    backlog_with(cluster.frontend(2), WIDE, 11).await;

    let mut member = cluster.connected(EPHEMERAL[0], &consumer(WIDE, 0)).await;
    let stamps = Vec::from_iter(member.receive_all(10).await.iter().map(stamp_of));
    assert!(
        stamps
            .iter()
            .all(|stamp| stamp.client_id.as_deref() == Some("sensor"))
    );
    assert_eq!(
        BTreeSet::from_iter(stamps.iter().map(|stamp| &stamp.id)).len(),
        10
    );
    assert_eq!(backlog_with(cluster.frontend(2), WIDE, 0).await.dropped, 1);

    publish_numbers(&mut publisher, "t", 0..3).await;
    cluster.change(&revoke(WIDE, MANAGED));
    let (inbox, tenant) = (&cluster.stores(1).inbox, tenant_id(WIDE));
    let is_clean = |partition| inbox.next_integration(partition, None) == Ok(None);
    cluster.until(|| tenant.partitions().all(is_clean)).await;
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn no_consumer_connects_below_level_5() {
    let cluster = Cluster::start_at(&KnownLevel::new(ClusterLevel(4))).await;
    cluster.change(&set_filters(ACME, &["t"]));
    let answer = cluster.device(1).await.hello(&consumer(ACME, 0)).await;
    assert_eq!(answer.reason, ReasonCode::ServerUnavailable);
    cluster.stop().await;
}
