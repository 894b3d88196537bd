//! A state that passes never reaches a device as a refusal.

use tessera_mqtt::{Packet, Qos, ReasonCode};
use tessera_shard::{Layout, PlacementGroups};

use super::nodes::{Cluster, contains};
use crate::client::Hello;
use crate::harness::ACME;

#[tokio::test(start_paused = true)]
async fn a_publish_waits_for_the_lease_of_its_node() {
    let cluster = Cluster::start().await;
    let mut reader = cluster
        .connected(1, &Hello::persistent(ACME, "reader"))
        .await;
    reader.subscribe("news", Qos::AtLeastOnce).await;
    let mut writer = cluster
        .connected(3, &Hello::persistent(ACME, "writer"))
        .await;
    // The leader renews the lease of each node, but only its own hears of it.
    let has_no_lease =
        || cluster.stores(3).ready_groups(&Layout::default()) == PlacementGroups::NONE;
    cluster.deafen(3);
    let leads = || {
        cluster
            .stores(3)
            .dist
            .shards()
            .iter()
            .any(|shard| shard.is_leader)
    };
    cluster.until(|| has_no_lease() || leads()).await;
    let bytes_read = || cluster.frontend(3).metrics().bytes_received.get();
    let before = bytes_read();
    writer.publish("news", "one", Qos::AtLeastOnce, 1).await;
    cluster.until(|| bytes_read() > before).await;
    cluster.heal();
    match writer.next_or_end().await {
        Some(Packet::PubAck(ack)) => {
            assert_eq!(ack.reason, ReasonCode::Success);
            assert_eq!(reader.receive_payload().await, "one");
        }
        // The lease was away for too long. The client sends the message again.
        Some(Packet::Disconnect(end)) => assert_eq!(end.reason, ReasonCode::ServerBusy),
        other => assert_eq!(other, None),
    }
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn publishers_wait_while_too_many_messages_wait_for_another_node() {
    // Together more than one batch and a full queue behind it.
    const WRITERS: usize = 54;
    const MESSAGES: u16 = 100;
    let cluster = Cluster::start().await;
    let mut reader = cluster.connected(2, &Hello::new(ACME, "reader")).await;
    reader.subscribe("crowded", Qos::AtMostOnce).await;
    let mut writers = Vec::new();
    for number in 0..WRITERS {
        let name = format!("writer {number}").leak();
        writers.push(cluster.connected(3, &Hello::new(ACME, name)).await);
    }
    cluster.block(3, |request| contains(request, "crowded"));
    for writer in &mut writers {
        for number in 1..=MESSAGES {
            writer
                .publish("crowded", "m", Qos::AtLeastOnce, number)
                .await;
        }
    }
    cluster.until_blocked(20).await;
    cluster.heal();
    for writer in &mut writers {
        for _ in 0..MESSAGES {
            match writer.next().await {
                Packet::PubAck(ack) => assert_eq!(ack.reason, ReasonCode::Success),
                // It has waited for too long. The client sends the other messages again.
                Packet::Disconnect(end) if end.reason == ReasonCode::ServerBusy => break,
                other => panic!("{other:?}"),
            }
        }
    }
    cluster.stop().await;
}
