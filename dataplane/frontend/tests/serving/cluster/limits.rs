//! The nodes keep a tenant's limits together.

use std::time::Duration;

use futures_util::future::join_all;
use tessera_mqtt::Qos;
use tessera_tenancy::LimitCode;

use super::nodes::{Cluster, NODES};
use crate::client::Hello;
use crate::clock::until_next_check;
use crate::harness::{ACME, BETA, free, free_but, set_tenant, tenant_id};
use crate::integrations::{consumer, set_inward_filters};
use crate::usage::{measure, race};

#[tokio::test(start_paused = true)]
async fn of_many_clients_on_all_nodes_one_gets_the_last_connection() {
    let cluster = Cluster::start().await;
    cluster.change(&set_tenant(BETA, free_but(LimitCode::Connections, 4)));
    let mut connected = Vec::new();
    for name in ["a", "b", "c"] {
        connected.push(cluster.connected(1, &Hello::new(BETA, name)).await);
    }
    let nodes = NODES.into_iter().cycle().take(64);
    let devices = join_all(nodes.map(|node| cluster.device(node))).await;
    let mut winners = race(devices, &Hello::new(BETA, "racer")).await;
    assert_eq!(winners.len(), 1);
    // At the limit a client can move to another node, and the place of one that leaves is free.
    connected.push(cluster.connected(2, &Hello::new(BETA, "a")).await);
    winners.remove(0).farewell().await;
    cluster.connected(3, &Hello::new(BETA, "next")).await;
    assert!(!connected[0].is_served().await && connected[1].is_served().await);
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn receivers_on_another_node_are_charged_where_the_publisher_is() {
    let cluster = Cluster::start().await;
    // The burst has room for one copy.
    cluster.change(&set_tenant(
        ACME,
        free().observing(LimitCode::OutboundBytesPerSecond, 1_000),
    ));
    let mut receivers = Vec::new();
    for name in ["a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k", "l"] {
        let mut receiver = cluster.connected(2, &Hello::new(ACME, name)).await;
        receiver.subscribe("t", Qos::AtLeastOnce).await;
        receivers.push(receiver);
    }
    let mut publisher = cluster.connected(1, &Hello::new(ACME, "publisher")).await;
    publisher
        .publish_acknowledged("t", &"x".repeat(1_900))
        .await;
    publisher.publish_acknowledged("t", "x").await;
    let report = measure(&mut cluster.frontend(1).usage_meter())
        .await
        .unwrap();
    assert_eq!(report.exceeded["outbound_bytes_per_second"], 1);
    assert_eq!(receivers[0].receive_all(2).await.len(), 2);
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn the_node_that_reports_usage_hears_what_the_others_spend() {
    let cluster = Cluster::start().await;
    // Whichever node reports, one of the two is on another.
    let mut publisher = cluster.connected(1, &Hello::new(ACME, "publisher")).await;
    let mut subscriber = cluster.connected(2, &Hello::new(ACME, "subscriber")).await;
    let heard = async {
        for node in NODES.into_iter().cycle() {
            publisher.publish_acknowledged("a", "x").await;
            subscriber.subscribe("b", Qos::AtMostOnce).await;
            let report = measure(&mut cluster.frontend(node).usage_meter()).await;
            let used = report.and_then(|report| report.used).unwrap_or_default();
            if used.contains_key("publishes_per_second")
                && used.contains_key("subscribes_per_second")
            {
                return;
            }
            until_next_check().await;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), heard)
        .await
        .unwrap();
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn the_other_nodes_hear_of_a_connection_that_has_ended_before_the_next_report() {
    let cluster = Cluster::start().await;
    cluster.change(&set_tenant(BETA, free()));
    cluster.block(1, is_report_with_beta);
    let brief = cluster.connected(1, &Hello::new(BETA, "brief")).await;
    brief.farewell().await;
    cluster.until(|| cluster.has_blocked_frontend_call()).await;
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn the_other_nodes_hear_of_the_last_publish_of_a_connection_that_was_idle() {
    hear_of_the_last_publish(&Hello::new(BETA, "idle")).await;
}

#[tokio::test(start_paused = true)]
async fn the_other_nodes_hear_of_an_integration_that_publishes_in_a_tenant_without_devices() {
    hear_of_the_last_publish(&consumer(BETA, 0)).await;
}

async fn hear_of_the_last_publish(hello: &Hello) {
    let cluster = Cluster::start().await;
    cluster.change(&set_tenant(BETA, free()));
    cluster.change(&set_inward_filters(BETA, &["a"]));
    cluster.block(1, is_report_with_beta);
    let mut idle = cluster.connected(1, hello).await;
    idle.unsubscribe("a").await;
    cluster.until(|| cluster.has_blocked_frontend_call()).await;

    // A report about another tenant shows that there is nothing more to tell about this one.
    let mut busy = cluster.connected(1, &Hello::new(ACME, "busy")).await;
    cluster.block(1, |request| {
        request[0] == SPENT && !is_report_with_beta(request)
    });
    let publishing = async {
        loop {
            busy.publish_acknowledged("a", "x").await;
            until_next_check().await;
        }
    };
    tokio::select! {
        () = cluster.until_blocked(1) => {}
        () = publishing => {}
    }

    cluster.block(1, is_report_with_beta);
    let leaving = async {
        idle.publish_acknowledged("a", "x").await;
        idle.farewell().await;
    };
    tokio::join!(biased; cluster.until_blocked(1), leaving);
    cluster.stop().await;
}

/// The first byte of a report of what tenants have spent.
const SPENT: u8 = 4;

fn is_report_with_beta(request: &[u8]) -> bool {
    let mut ids = request.windows(16);
    request[0] == SPENT && ids.any(|id| id == tenant_id(BETA).as_bytes())
}

#[tokio::test(start_paused = true)]
async fn connections_within_the_tenants_burst_are_admitted_by_one_of_many_nodes() {
    let cluster = Cluster::start().await;
    cluster.change(&set_tenant(
        BETA,
        free_but(LimitCode::ConnectsPerSecond, 20),
    ));
    // An equal part is one connection in two seconds.
    cluster.frontend(1).share_limits(40.try_into().unwrap());
    let devices = join_all([1; 12].map(|node| cluster.device(node))).await;
    let admitted = race(devices, &Hello::new(BETA, "racer")).await;
    assert_eq!(admitted.len(), 12);
    cluster.stop().await;
}
