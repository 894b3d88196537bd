//! Each message of QoS 0 that matches an integration is handed to a consumer, waits, or is counted. Dropped ones are free.

use std::sync::Arc;

use tessera_frontend::DropReason;
use tessera_shard::DiskState;
use tessera_tenancy::LimitCode;

use super::*;
use crate::client::message;
use crate::held_disk::HeldDisk;
use crate::meters;

/// Gives the tenant an integration that queues QoS 0, and whose consumer is offline. Returns a connected device.
async fn queue_for_offline(harness: &Harness, filter: &str) -> Device {
    harness.change(queue_qos0(ACME, LimitValues::UNSET));
    harness.change(set_filters(ACME, &["t/#"]));
    leave_subscribed(harness, filter).await;
    harness.connected(&Hello::persistent(ACME, "meter")).await
}

/// Waits until so many messages wait or are counted. It fails if they become more.
async fn accounted(harness: &Harness, count: u64) -> Backlog {
    let sum = |backlog: &Backlog| backlog.messages + backlog.dropped;
    let backlog = backlog_when(&harness.frontend, ACME, |now| sum(now) >= count).await;
    assert_eq!(sum(&backlog), count, "{backlog:?}");
    backlog
}

/// What the tenant sees of its drops.
fn dropped_for(harness: &Harness, wanted: DropReason) -> u64 {
    let live = harness.frontend.tenant_live(tenant_id(ACME)).unwrap();
    let mut dropped = live.dropped.into_iter();
    dropped.find(|(reason, _)| *reason == wanted).unwrap().1
}

/// The messages that are metered as delivered, and as dropped.
fn metered(harness: &Harness) -> (u64, u64) {
    let meters = meters::read(&mut harness.frontend.meter_reader(), 0);
    (meters.messages_out, meters.messages_dropped)
}

#[tokio::test(start_paused = true)]
async fn it_waits_in_its_publishers_order_with_a_will_behind_it_and_survives_a_restart() {
    let levels = [0, 1, 0, 0, 2, 0, 1, 0].map(|qos| Qos::try_from(qos).unwrap());
    for filter in both_filters() {
        let harness = Harness::start().await;
        drop(queue_for_offline(&harness, &filter).await);
        let app = subscribed(&harness, &Hello::persistent(ACME, "app"), "t/#").await;
        app.farewell().await;
        let hello = Hello {
            will: Some(("t/left", "will")),
            ..Hello::persistent(ACME, "sensor")
        };
        let mut publisher = harness.connected(&hello).await;
        for (number, qos) in (1..).zip(levels) {
            let payload = number.to_string();
            publisher.publish("t/a", &payload, qos, number).await;
        }
        publisher.hang_up().await;
        assert_eq!(accounted(&harness, 9).await.dropped, 0);

        let harness = harness.reopen(|_folder| {}).await;
        let mut consumer = harness.connected(&consumer(ACME, 0)).await;
        let got = consumer.receive_all(9).await;
        for ((number, qos), got) in (1..).zip(levels).zip(&got) {
            assert_eq!(got.payload, format!("{number}"), "{filter}");
            assert_eq!(got.qos, qos.max(Qos::AtLeastOnce));
            assert_eq!(stamp_of(got).was_qos_0(), qos == Qos::AtMostOnce);
        }
        assert!(got[8].payload == "will" && stamp_of(&got[8]).was_qos_0());
        assert_eq!(backlog_with(&harness.frontend, ACME, 0).await.dropped, 0);
        let mut app = harness.connected(&Hello::persistent(ACME, "app")).await;
        app.receive_all(3).await;
        app.expect_nothing().await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_large_one_keeps_its_place() {
    let harness = Harness::start().await;
    drop(queue_for_offline(&harness, "t/#").await);
    let limits = LimitValues::UNSET.with(LimitCode::PacketBytesMax, Some(2 << 20));
    harness.change(queue_qos0(ACME, limits));
    let mut publisher = harness.connected(&Hello::new(ACME, "camera")).await;
    let lengths = [1, (1 << 20) + 1, 2];
    for length in lengths {
        let sent = message("t/a", &"x".repeat(length), Qos::AtMostOnce);
        publisher.publish_message(sent).await;
    }
    publisher.farewell().await;
    let mut consumer = harness.connected(&consumer(ACME, 0)).await;
    for length in lengths {
        assert_eq!(consumer.receive().await.payload.len(), length);
    }
}

#[tokio::test(start_paused = true)]
async fn a_full_backlog_counts_it_although_its_publisher_has_left_and_only_the_rest_is_billed() {
    for filter in both_filters() {
        let harness = Harness::start().await;
        let mut publisher = queue_for_offline(&harness, &filter).await;
        let limits = LimitValues::UNSET.with(LimitCode::QueueMessages, Some(5));
        harness.change(queue_qos0(ACME, limits));
        publish_at_qos0(&mut publisher, "t/a", "m", 100).await;
        publisher.farewell().await;
        assert_eq!(accounted(&harness, 100).await.dropped, 95);
        let mut consumer = harness.connected(&consumer(ACME, 0)).await;
        consumer.receive_all(5).await;
        assert_eq!(backlog_with(&harness.frontend, ACME, 0).await.dropped, 95);
        assert_eq!(metered(&harness), (5, 95));
    }
}

#[tokio::test(start_paused = true)]
async fn a_full_disk_drops_and_counts_it_and_its_publisher_goes_on() {
    let disk = HeldDisk::new();
    disk.set_free_percent(50);
    let harness = Harness::start_tuned(|options| {
        options.environment.disk = Some(Arc::new(disk.clone()));
    });
    let harness = harness.await;
    let mut publisher = queue_for_offline(&harness, "t/#").await;
    let hello = Hello {
        will: Some(("t/left", "will")),
        ..Hello::new(ACME, "leaving")
    };
    let leaving = harness.connected(&hello).await;
    publish_at_qos0(&mut publisher, "t/a", "m", 5).await;
    assert_eq!(accounted(&harness, 5).await.dropped, 0);
    disk.set_free_percent(3);
    let mut state = harness.inbox.disk_state();
    let filling = state.wait_for(|state| *state == DiskState::Full);
    drop(tokio::time::timeout(TIMEOUT, filling).await.unwrap());
    publish_at_qos0(&mut publisher, "t/a", "m", 10).await;
    leaving.hang_up().await;
    assert_eq!(accounted(&harness, 16).await.dropped, 11);
    assert_eq!(dropped_for(&harness, DropReason::NotStored), 11);
    publisher.expect_nothing().await;
}

#[tokio::test(start_paused = true)]
async fn a_store_that_does_not_respond_keeps_a_bounded_number_and_stalls_no_publisher() {
    let disk = HeldDisk::new();
    let harness = Harness::start_tuned(|options| {
        options.environment.disk = Some(Arc::new(disk.clone()));
        (options.queue_bytes_max, options.in_flight_bytes_max) = (256 << 10, 64 << 10);
    });
    let harness = harness.await;
    let mut publisher = queue_for_offline(&harness, "t/#").await;
    disk.hold();
    publish_at_qos0(&mut publisher, "t/a", "m", 1).await;
    disk.until_held().await;
    publish_at_qos0(&mut publisher, "t/a", "m", 4_999).await;
    let dropped = dropped_for(&harness, DropReason::NotStored);
    disk.release();
    assert!((2_500..4_900).contains(&dropped), "{dropped}");
    assert_eq!(accounted(&harness, 5_000).await.dropped, dropped);
}

#[tokio::test(start_paused = true)]
async fn live_counts_it_while_no_consumer_is_connected_also_just_before_a_restart() {
    for filter in both_filters() {
        let (harness, mut publisher) = start().await;
        leave_subscribed(&harness, &filter).await;
        publish_at_qos0(&mut publisher, "t/a", "lost", 100).await;
        assert_eq!(accounted(&harness, 100).await.dropped, 100);
        assert_eq!(dropped_for(&harness, DropReason::Offline), 100);

        let mut consumer = harness.connected(&consumer(ACME, 0)).await;
        publish_at_qos0(&mut publisher, "t/a", "live", 1).await;
        let got = consumer.receive().await;
        assert!(got.qos == Qos::AtMostOnce && !stamp_of(&got).was_qos_0());
        consumer.farewell().await;
        assert_eq!(metered(&harness), (0, 100));

        publish_at_qos0(&mut publisher, "t/a", "lost", 7).await;
        let harness = harness.reopen(|_folder| {}).await;
        assert_eq!(backlog(&harness.frontend, ACME).await.dropped, 107);
    }
}

#[tokio::test(start_paused = true)]
async fn live_counts_what_a_slow_consumer_has_no_room_for_and_what_ends_with_its_connection() {
    for filter in both_filters() {
        let (harness, mut publisher) = start().await;
        let mut slow = subscribed(&harness, &consumer(ACME, 0), &filter).await;
        publish_at_qos0(&mut publisher, "t/a", &"x".repeat(10_000), 300).await;
        let without_room = dropped_for(&harness, DropReason::OutboxFull);
        assert!(without_room > 0);
        assert_eq!(accounted(&harness, without_room).await.messages, 0);

        let _successor = harness.connected(&consumer(ACME, 0)).await;
        let handed = slow.count_until_closed().await;
        let lost = 300 - handed;
        assert!(handed > 0 && lost > without_room);
        assert_eq!(accounted(&harness, lost).await.dropped, lost);
        assert_eq!(metered(&harness), (0, lost));
    }
}
