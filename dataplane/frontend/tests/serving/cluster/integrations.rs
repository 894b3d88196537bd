//! Integrations on nodes without replicas, in spread tenants, and during an upgrade.

use std::collections::BTreeSet;

use tessera_mqtt::{Qos, ReasonCode};
use tessera_tenancy::{LimitCode, LimitValues, NodeRequestKind, NodeResponse};

use super::nodes::{Cluster, EPHEMERAL, contains};
use crate::client::{Hello, message};
use crate::harness::{ACME, WIDE, free_but, set_tenant, tenant_id};
use crate::integrations::{
    backlog_when, backlog_with, both_filters, consumer, delete, hold, in_group, publish_at_qos0,
    publish_numbers, queue_qos0, respond, set_filters, stamp_of, subscribe_on_node,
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

/// After 0x8E, a worker waits for the control plane, which may be down.
#[tokio::test(start_paused = true)]
async fn a_node_that_subscribes_does_not_tell_the_consumer_of_a_successor() {
    let cluster = Cluster::with_ephemeral().await;
    cluster.change(&set_tenant(ACME, LimitValues::UNSET));
    cluster.change(&set_filters(ACME, &["t/#"]));
    for node in [1, 2, EPHEMERAL[0]] {
        let mut worker = cluster.connected(node, &consumer(ACME, 0)).await;
        let response = respond(cluster.frontend(1), ACME, subscribe_on_node(false)).await;
        assert_eq!(response, NodeResponse::Done);
        assert_eq!(worker.ended_with().await, ReasonCode::AdministrativeAction);
    }
    let mut worker = cluster.connected(1, &consumer(ACME, 0)).await;
    let _successor = cluster.connected(2, &consumer(ACME, 0)).await;
    assert_eq!(worker.ended_with().await, ReasonCode::SessionTakenOver);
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
    let counted = respond(cluster.frontend(3), WIDE, NodeRequestKind::Undelivered).await;
    assert!(
        matches!(counted, NodeResponse::Undelivered { messages: 11, .. }),
        "{counted:?}"
    );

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
    cluster.change(&delete(WIDE));
    let (inbox, tenant) = (&cluster.stores(1).inbox, tenant_id(WIDE));
    let is_clean = |partition| inbox.integrations().next_after(partition, None) == Ok(None);
    cluster.until(|| tenant.partitions().all(is_clean)).await;
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn qos_0_from_any_node_waits_in_order_or_is_counted() {
    let cluster = Cluster::with_spread_tenant().await;
    for (tenant, filter) in [ACME, WIDE].into_iter().zip(both_filters()) {
        cluster.change(&set_filters(tenant, &["t/#"]));
        let mut first = cluster.connected(1, &consumer(tenant, 0)).await;
        first.subscribe(&filter, Qos::AtLeastOnce).await;
        first.farewell().await;
        let mut publishers = Vec::new();
        for (node, client) in [(2, "near"), (EPHEMERAL[0], "far")] {
            let mut publisher = cluster.connected(node, &Hello::new(tenant, client)).await;
            publish_at_qos0(&mut publisher, "t/a", "lost", 10).await;
            publishers.push((client, publisher));
        }
        backlog_when(cluster.frontend(3), tenant, |now| now.dropped == 20).await;

        cluster.change(&queue_qos0(tenant, LimitValues::UNSET));
        let mut last = cluster.connected(EPHEMERAL[1], &consumer(tenant, 0)).await;
        for (client, mut publisher) in publishers {
            publisher.publish("t/a", "0", Qos::AtMostOnce, 0).await;
            publish_numbers(&mut publisher, "t/a", 1..2).await;
            publisher.publish("t/a", "2", Qos::AtMostOnce, 0).await;
            publisher.farewell().await;
            for (number, got) in last.receive_all(3).await.iter().enumerate() {
                let stamp = stamp_of(got);
                assert_eq!(got.payload, number.to_string());
                assert_eq!(stamp.was_qos_0(), number != 1);
                assert_eq!(stamp.client_id.as_deref(), Some(client));
            }
        }
        let empty = backlog_with(cluster.frontend(3), tenant, 0).await;
        assert_eq!(empty.dropped, 20);
    }
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn live_qos_0_that_finds_its_consumer_gone_from_another_node_is_counted() {
    let cluster = Cluster::start().await;
    cluster.change(&set_filters(ACME, &["t"]));
    let mut publisher = cluster.connected(2, &Hello::new(ACME, "sensor")).await;
    let mut neighbour = None;
    // First the consumer is the tenant's last connection on its node, and then it is not.
    for dropped in [3, 6] {
        let mut leaving = cluster.connected(1, &consumer(ACME, 0)).await;
        leaving.subscribe("t", Qos::AtLeastOnce).await;
        cluster.block(2, |request| contains(request, "on its way"));
        publish_at_qos0(&mut publisher, "t", "on its way", 3).await;
        cluster.until_blocked(1).await;
        leaving.farewell().await;
        let has_others = || cluster.frontend(1).has_connections(tenant_id(ACME));
        cluster.until(|| has_others() == neighbour.is_some()).await;
        cluster.heal();
        backlog_when(cluster.frontend(3), ACME, |now| now.dropped == dropped).await;
        neighbour = Some(cluster.connected(1, &Hello::new(ACME, "app")).await);
    }
    cluster.stop().await;
}
