//! Each message that was acknowledged to its publisher is delivered to the integration, or counted.

use std::num::NonZeroU32;

use tessera_dist::{OwnerEpoch, Receiver, RouteOptions, SessionIncarnation};
use tessera_mqtt::{Ack, ClientId, FilterSpec};
use tessera_tenancy::stored::StoredRequest;
use tessera_tenancy::{LimitCode, QueueOverflow, WideSubscriptions};
use tessera_test_support::push::impatient_settings;

use super::*;
use crate::client::message;
use crate::clock::{TIMEOUT, unix_ms, until_next_check};
use crate::harness::{purge, revoke};

fn limit(harness: &Harness, (code, value): (LimitCode, u64), queue_overflow: QueueOverflow) {
    let settings = TenantSettings {
        queue_overflow,
        ..impatient_settings()
    };
    harness.change(set_tenant_with(
        ACME,
        LimitValues::UNSET.with(code, Some(value)),
        settings,
    ));
}

async fn expect_numbers(consumer: &mut Device, numbers: Range<u32>) {
    for number in numbers {
        assert_eq!(consumer.receive_all(1).await[0].payload, number.to_string());
    }
}

#[tokio::test(start_paused = true)]
async fn a_full_backlog_drops_its_oldest_if_its_tenant_has_chosen_that_and_the_count_survives_a_restart()
 {
    let overflow = QueueOverflow::DropOldest;
    for filter in both_filters() {
        let (harness, mut publisher) = start().await;
        limit(&harness, (LimitCode::QueueMessages, 5), overflow);
        leave_subscribed(&harness, &filter).await;
        publish_numbers(&mut publisher, "t/a", 0..11).await;
        let mut exact = harness.connected(&Hello::persistent(ACME, "exact")).await;
        exact
            .publish_message(message("t/a", "11", Qos::ExactlyOnce))
            .await;
        drop((publisher, exact));

        let harness = harness.reopen(|_folder| {}).await;
        let full = backlog(&harness.frontend, ACME).await;
        assert_eq!(
            (full.messages, full.dropped),
            (5, 7),
            "{overflow:?} {filter}"
        );
        assert!(full.bytes > 0 && full.oldest_ms.is_some());
        let mut consumer = harness.connected(&consumer(ACME, 0)).await;
        expect_numbers(&mut consumer, 7..12).await;
        let empty = Backlog {
            dropped: 7,
            acknowledged: 5,
            ..Backlog::default()
        };
        assert_eq!(backlog_with(&harness.frontend, ACME, 0).await, empty);
    }
}

#[tokio::test(start_paused = true)]
async fn a_dropped_message_that_the_consumer_still_delivers_does_not_count() {
    let overflow = QueueOverflow::DropOldest;
    let (harness, mut publisher) = start().await;
    limit(&harness, (LimitCode::QueueMessages, 5), overflow);
    let hello = Hello {
        receive_maximum: 2,
        ..consumer(ACME, 0)
    };
    let mut consumer = subscribed(&harness, &hello, "t/#").await;
    publish_numbers(&mut publisher, "t/a", 0..2).await;
    let held = [hold(&mut consumer).await, hold(&mut consumer).await];
    publish_numbers(&mut publisher, "t/a", 2..20).await;
    assert_eq!(backlog(&harness.frontend, ACME).await.dropped, 15);
    for publish in held {
        consumer
            .send(&Packet::PubAck(Ack::new(publish.packet_id.unwrap())))
            .await;
    }
    expect_numbers(&mut consumer, 15..20).await;
    assert_eq!(backlog_with(&harness.frontend, ACME, 0).await.dropped, 13);
}

#[tokio::test(start_paused = true)]
async fn a_full_backlog_leaves_devices_their_reserves() {
    let (harness, mut publisher) = start().await;
    limit(
        &harness,
        (LimitCode::SessionBytes, 4_000),
        QueueOverflow::Wait,
    );
    leave_subscribed(&harness, "t/#").await;
    subscribed(&harness, &Hello::persistent(ACME, "app"), "app")
        .await
        .farewell()
        .await;
    publisher
        .publish_acknowledged("t/a", &"x".repeat(4_000))
        .await;
    publish_numbers(&mut publisher, "app", 0..30).await;
    let full = backlog(&harness.frontend, ACME).await;
    assert_eq!((full.messages, full.dropped), (1, 0));
}

#[tokio::test(start_paused = true)]
async fn expired_purged_and_oversized_messages_are_counted() {
    for filter in both_filters() {
        let (harness, mut publisher) = start().await;
        leave_subscribed(&harness, &filter).await;
        publish_numbers(&mut publisher, "t/a", 0..1).await;
        let mut expired = message("t/a", "expired", Qos::AtLeastOnce);
        expired.expiry_seconds = Some(0);
        publisher.publish_message(expired).await;
        publisher
            .publish_acknowledged("t/a", &"x".repeat(1_000))
            .await;
        publish_numbers(&mut publisher, "t/a", 1..2).await;
        let mut stolen = harness
            .connected(&Hello::new(ACME, "stolen").by("two"))
            .await;
        stolen.publish_acknowledged("t/a", "purged").await;
        harness.change(purge(ACME, "two"));
        // Without a purge, the messages of a revoked credential stay.
        harness.change(revoke(ACME, "one"));

        let (mut device, hello) = (harness.device().await, consumer(ACME, 0));
        device
            .hello_with(&hello, |connect| {
                connect.packet_bytes_max = NonZeroU32::new(1_000);
            })
            .await;
        expect_numbers(&mut device, 0..2).await;
        assert_eq!(backlog_with(&harness.frontend, ACME, 0).await.dropped, 3);
        device.expect_nothing().await;
    }
}

#[tokio::test(start_paused = true)]
async fn an_eviction_a_request_and_a_clean_start_are_counted() {
    for filter in both_filters() {
        let (harness, mut publisher) = start().await;
        leave_subscribed(&harness, &filter).await;
        publish_numbers(&mut publisher, "t/a", 0..20).await;
        let client = consumer(ACME, 0).client;
        let request = StoredRequest::DropQueued {
            client_id: client.to_owned(),
            through: Some(1),
        };
        respond(&harness.frontend, ACME, NodeRequestKind::Stored { request }).await;
        harness
            .inbox
            .queues()
            .evict(tenant_id(ACME), 1_000, unix_ms(), |_, _| {})
            .await
            .unwrap();
        let evicted = backlog(&harness.frontend, ACME).await;
        assert!(evicted.dropped > 2 && evicted.messages > 0);
        assert_eq!(evicted.messages + evicted.dropped, 20);

        harness
            .connected(&Hello::new(ACME, client).by(MANAGED))
            .await;
        harness.until_removed(ACME).await;
        assert_eq!(backlog(&harness.frontend, ACME).await.dropped, 20);
    }
}

#[tokio::test(start_paused = true)]
async fn dead_letters_that_overflow_are_evicted_or_cannot_be_sent_again_are_counted() {
    let (harness, mut device) = start().await;
    let topic = integration::dead_letter_topic(ID);
    let letters = subscribed(&harness, &dead_letter_session(), &topic).await;
    letters.farewell().await;
    let mut worker = harness.connected(&consumer(ACME, 16)).await;
    let payload = "x".repeat(1_000);
    limit(
        &harness,
        (LimitCode::QueueMessages, 9),
        QueueOverflow::DropOldest,
    );
    for _ in 0..12 {
        worker.publish_acknowledged(&topic, &payload).await;
    }
    let full = backlog(&harness.frontend, ACME).await;
    assert_eq!((full.dead_letters, full.dropped), (9, 3));

    limit(
        &harness,
        (LimitCode::SessionBytes, 8_000),
        QueueOverflow::DropOldest,
    );
    let app = subscribed(&harness, &Hello::persistent(ACME, "app"), "app").await;
    app.farewell().await;
    publish_numbers(&mut device, "app", 0..1).await;
    let is_counted = |now: &Backlog| now.dead_letters < 9 && now.dead_letters + now.dropped == 12;
    let evicted = backlog_when(&harness.frontend, ACME, is_counted).await;
    assert!(evicted.dead_letters > 0);

    let mut resending = harness.device().await;
    resending
        .hello_with(&dead_letter_session(), |connect| {
            connect.packet_bytes_max = NonZeroU32::new(500);
        })
        .await;
    let is_counted = |now: &Backlog| (now.dead_letters, now.dropped) == (0, 12);
    backlog_when(&harness.frontend, ACME, is_counted).await;
}

#[tokio::test(start_paused = true)]
async fn a_message_for_an_ended_session_is_counted_unless_its_successor_has_it() {
    let (harness, mut publisher) = start().await;
    leave_subscribed(&harness, "t/new").await;
    let ended = Receiver::Persistent {
        client: ClientId::try_from(consumer(ACME, 0).client).unwrap(),
        incarnation: SessionIncarnation(1_000),
    };
    let options = RouteOptions {
        qos: Qos::AtLeastOnce,
        no_local: false,
        retain_as_published: false,
        subscription_id: None,
    };
    for topic in ["t/new", "t/old"] {
        let filter = FilterSpec::try_from(topic).unwrap();
        let (dist, routes) = (&harness.dist, [(&filter, options)]);
        let added = dist.add_routes(tenant_id(ACME), &ended, &routes, OwnerEpoch::LAST);
        added.await.unwrap();
        publish_numbers(&mut publisher, topic, 0..1).await;
    }
    let counted = backlog_when(&harness.frontend, ACME, |now| now.dropped > 0).await;
    assert_eq!((counted.messages, counted.dropped), (1, 1));
}

#[tokio::test(start_paused = true)]
async fn a_node_that_does_not_know_a_filter_yet_queues_its_messages() {
    let (harness, mut publisher) = start().await;
    let settings = TenantSettings {
        wide_subscriptions: WideSubscriptions::Filter,
        ..impatient_settings()
    };
    harness.change(set_tenant_with(ACME, LimitValues::UNSET, settings));
    leave_subscribed(&harness, "t/#").await;
    harness.change(set_filters(ACME, &["former"]));
    publish_numbers(&mut publisher, "t/a", 0..3).await;
    harness.change(set_filters(ACME, &["t/#"]));
    let mut consumer = harness.connected(&consumer(ACME, 0)).await;
    expect_numbers(&mut consumer, 0..3).await;
}

#[tokio::test(start_paused = true)]
async fn what_was_queued_for_a_removed_filter_is_still_delivered() {
    for former in both_filters() {
        let (harness, mut publisher) = start().await;
        leave_subscribed(&harness, &former).await;
        publish_numbers(&mut publisher, "t/a", 0..10).await;
        harness.change(set_filters(ACME, &["new"]));
        let hello = Hello {
            receive_maximum: 1,
            ..consumer(ACME, 0)
        };
        let mut consumer = harness.connected(&hello).await;
        let first = hold(&mut consumer).await;
        consumer
            .subscribe(&former.replace("t/#", "new"), Qos::AtLeastOnce)
            .await;
        assert_eq!(consumer.unsubscribe(&former).await, [ReasonCode::Success]);
        consumer
            .send(&Packet::PubAck(Ack::new(first.packet_id.unwrap())))
            .await;
        expect_numbers(&mut consumer, 1..10).await;
        assert_eq!(backlog_with(&harness.frontend, ACME, 0).await.dropped, 0);
    }
}

#[tokio::test(start_paused = true)]
async fn the_sessions_of_a_deleted_integration_end_although_the_node_restarts() {
    let (harness, mut publisher) = start().await;
    leave_subscribed(&harness, &in_group("t/#")).await;
    subscribed(
        &harness,
        &dead_letter_session(),
        &integration::dead_letter_topic(ID),
    )
    .await;
    publish_numbers(&mut publisher, "t/a", 0..3).await;
    drop(publisher);
    harness.change(delete(ACME));

    let harness = harness.reopen(|_folder| {}).await;
    let (inbox, tenant) = (&harness.inbox, tenant_id(ACME));
    let removing = async {
        while inbox
            .integrations()
            .next_after(tenant, None)
            .unwrap()
            .is_some()
        {
            inbox
                .upkeep()
                .expire(unix_ms(), &harness.frontend.background())
                .await
                .unwrap();
            until_next_check().await;
        }
        harness.until_removed(ACME).await;
    };
    tokio::time::timeout(TIMEOUT, removing).await.unwrap();
    assert_eq!(inbox.figures(tenant).unwrap().queue_bytes, 0);
    assert_eq!(harness.routes(ACME).await, 0);
}
