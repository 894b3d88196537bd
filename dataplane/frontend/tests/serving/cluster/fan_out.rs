//! Messages for many receivers on another node.

use std::pin::pin;

use bytes::BytesMut;
use futures_util::FutureExt as _;
use tessera_frontend::DropReason;
use tessera_mqtt::{Packet, ProtocolVersion, Publish, Qos, encode};

use super::nodes::{Cluster, contains};
use crate::client::{Device, Hello, message, overlapping_filters};
use crate::harness::{ACME, tenant_id};

/// Their copies of one message are more than the stream to their node holds.
const RECEIVERS: u64 = 24;
/// The first byte of a request with a batch of messages.
const DELIVER: u8 = 3;
/// The response while a batch is being delivered.
const DELIVERING: u8 = 6;

async fn subscribers(
    cluster: &Cluster,
    count: u64,
    hello: fn(u8, &'static str) -> Hello,
) -> Vec<Device> {
    let mut receivers = Vec::new();
    for number in 0..count {
        let hello = hello(ACME, format!("r{number}").leak());
        let mut receiver = cluster.connected(2, &hello).await;
        receiver.subscribe("news", Qos::AtMostOnce).await;
        receivers.push(receiver);
    }
    receivers
}

#[tokio::test(start_paused = true)]
async fn a_message_of_qos_0_travels_once_for_all_persistent_sessions_of_a_node() {
    let cluster = Cluster::start().await;
    let mut receivers = subscribers(&cluster, RECEIVERS, Hello::persistent).await;
    let mut marker = cluster.connected(2, &Hello::new(ACME, "marker")).await;
    marker.subscribe("end", Qos::AtLeastOnce).await;
    let mut publisher = cluster.connected(1, &Hello::new(ACME, "publisher")).await;
    let news = message("news", &"a".repeat(1_000_000), Qos::AtMostOnce);
    publisher.publish_message(news).await;
    // It passes the same stream, so its acknowledgement follows the delivery of all copies.
    publisher.publish_acknowledged("end", "m").await;
    let mut delivered = 0;
    for receiver in &mut receivers {
        receiver.send(&Packet::PingReq).await;
        delivered += u64::from(matches!(receiver.next().await, Packet::Publish(_)));
    }
    let live = cluster.frontend(1).tenant_live(tenant_id(ACME)).unwrap();
    let is_full = |(reason, _): &(DropReason, u64)| *reason == DropReason::OutboxFull;
    let (_, dropped) = live.dropped.into_iter().find(is_full).unwrap();
    let requests = cluster.take_request_kinds().into_iter();
    let batches = requests.filter(|request| *request == (2, DELIVER)).count();
    cluster.stop().await;
    assert_eq!((delivered, dropped), (RECEIVERS, 0));
    // The marker's message may have one of its own, and a batch with a late response is sent again.
    assert!(batches < 8, "{batches} batches");
}

// One thread: the first batch is full, and its 32 messages need more than one turn.
#[tokio::test(start_paused = true)]
async fn other_tasks_run_while_a_batch_is_handed_to_its_receivers() {
    const MESSAGES: usize = 100;
    let cluster = Cluster::start().await;
    let mut receivers = subscribers(&cluster, 10, Hello::new).await;
    let mut publisher = cluster.connected(1, &Hello::new(ACME, "publisher")).await;
    let mut burst = BytesMut::new();
    for number in 0..MESSAGES {
        let news = Publish::new(message("news", &number.to_string(), Qos::AtMostOnce), None);
        encode(&Packet::Publish(news), ProtocolVersion::V5, &mut burst).unwrap();
    }
    cluster.block(1, |request| {
        request[0] == DELIVER && contains(request, "news")
    });
    publisher.send_bytes(&burst).await;
    cluster.until(|| cluster.has_blocked_frontend_call()).await;
    {
        let mut delivering = pin!(cluster.deliver_blocked());
        assert!(delivering.as_mut().now_or_never().is_none());
        // Meanwhile the sender repeats the batch, and learns that it has to wait.
        cluster.until(|| cluster.has_blocked_frontend_call()).await;
        assert_eq!(cluster.deliver_blocked().await[..], [DELIVERING]);
        delivering.await;
    }
    cluster.heal();
    for receiver in &mut receivers {
        for number in 0..MESSAGES {
            assert_eq!(receiver.receive_payload().await, number.to_string());
        }
        receiver.expect_nothing().await;
    }
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_single_message_does_not_wait_for_the_flood_of_another_client() {
    const FLOOD: usize = 300;
    let cluster = Cluster::start().await;
    let mut receiver = subscribers(&cluster, 1, Hello::new).await.remove(0);
    let mut flooder = cluster.connected(1, &Hello::new(ACME, "flooder")).await;
    let mut single = cluster.connected(1, &Hello::new(ACME, "single")).await;
    let news = |payload: &str| message("news", payload, Qos::AtMostOnce);
    cluster.block(1, |request| request[0] == DELIVER);
    for number in 0..FLOOD {
        flooder.publish_message(news(&number.to_string())).await;
    }
    assert!(flooder.is_served().await);
    single.publish_message(news("single")).await;
    assert!(single.is_served().await);
    cluster.heal();
    let received = receiver.receive_all(FLOOD + 1).await.into_iter();
    let mut payloads = Vec::from_iter(received.map(|publish| publish.payload));
    let position = payloads.iter().position(|one| *one == "single").unwrap();
    // The blocked batch has up to 32 messages, and the flood gets half of the next one, which has up to 128.
    assert!(position <= 32 + 64, "{position}");
    payloads.remove(position);
    let flood = Vec::from_iter((0..FLOOD).map(|number| number.to_string()));
    assert_eq!(payloads, flood);
    cluster.stop().await;
}

/// So many matches are not searched on a thread that serves sockets.
#[tokio::test(start_paused = true)]
async fn a_client_with_more_than_a_thousand_matching_filters_gets_one_copy() {
    let (filters, topic) = overlapping_filters(1_100);
    let cluster = Cluster::start().await;
    let mut receiver = cluster.connected(2, &Hello::new(ACME, "receiver")).await;
    for filters in filters.chunks(220) {
        let codes = receiver.subscribe_all(filters, Qos::AtLeastOnce).await;
        assert!(codes.iter().all(|code| !code.is_failure()), "{codes:?}");
    }
    let mut publisher = cluster.connected(1, &Hello::new(ACME, "publisher")).await;
    publisher.publish_acknowledged(&topic, "m").await;
    assert_eq!(receiver.receive_payload().await, "m");
    receiver.expect_nothing().await;
    cluster.stop().await;
}
