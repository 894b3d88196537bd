//! A lock-out loses nothing, and no other loss is quiet.

use tessera_events::Event;
use tessera_inbox::StoredPresence;
use tessera_mqtt::{ClientId, Packet, Qos, ReasonCode};
use tessera_tenancy::{EventLog, LimitCode, QueueOverflow, TenantSettings, TenantUsage};
use tessera_test_support::push::impatient_settings;

use crate::client::{Hello, message};
use crate::clock::unix_ms;
use crate::diagnosis::inspection::inspect;
use crate::harness::{
    ACME, BETA, Harness, free, free_but, set_tenant, set_tenant_with, suspend, tenant_id,
};

async fn subscribe_and_leave(harness: &Harness, client: &'static str, filter: &str) {
    let mut reader = harness.connected(&Hello::persistent(ACME, client)).await;
    reader.subscribe(filter, Qos::AtLeastOnce).await;
    reader.farewell().await;
}

/// Publishes messages of 1,000 bytes to `t`.
async fn publish(harness: &Harness, count: usize) {
    let mut sensor = harness.connected(&Hello::new(ACME, "sensor")).await;
    for _ in 0..count {
        sensor.publish_acknowledged("t", &"x".repeat(1_000)).await;
    }
    sensor.farewell().await;
}

async fn usage(harness: &Harness) -> TenantUsage {
    let mut meter = harness.frontend.usage_meter();
    meter.measure().await;
    let mut reports = meter.reports().take(9).into_iter();
    reports.find(|of| of.tenant == tenant_id(ACME)).unwrap()
}

async fn presence(harness: &Harness, tenant: u8, client: &str) -> Option<StoredPresence> {
    let client = [ClientId::try_from(client).unwrap()];
    let found = harness
        .inbox
        .clients()
        .query(tenant_id(tenant), &client)
        .await;
    found.unwrap().pop().map(|of| of.presence)
}

#[tokio::test(start_paused = true)]
async fn a_session_and_its_shared_queue_outlast_a_suspension_and_refused_devices_come_back() {
    let harness = Harness::start().await;
    let brief = |tenant| Hello {
        expiry: 3,
        receive_maximum: 1,
        ..Hello::persistent(tenant, "reader")
    };
    let mut reader = harness.connected(&brief(ACME)).await;
    reader.subscribe("$share/g/t", Qos::AtLeastOnce).await;
    publish(&harness, 5).await;
    harness.change(suspend(ACME));
    while reader.next_or_end().await.is_some() {}
    for _ in 0..50 {
        let refused = harness.device().await.hello(&brief(ACME)).await;
        assert_eq!(refused.reason, ReasonCode::Banned);
    }
    // The session of another tenant shows when the interval has passed.
    harness.connected(&brief(BETA)).await.farewell().await;
    let mut rounds = tokio::time::interval(std::time::Duration::from_millis(50));
    while presence(&harness, BETA, "reader").await.is_some() {
        rounds.tick().await;
        harness
            .inbox
            .upkeep()
            .expire(unix_ms(), &harness.frontend.background())
            .await
            .unwrap();
    }
    harness.change(set_tenant(ACME, free()));
    let mut reader = harness.device().await;
    assert!(reader.hello(&brief(ACME)).await.session_present);
    assert_eq!(reader.receive_all(5).await.len(), 5);
}

#[tokio::test(start_paused = true)]
async fn a_stored_queue_warns_and_then_counts_its_drops_against_the_limit_that_it_has_reached() {
    use QueueOverflow::{DropNewest, DropOldest};
    for (limit, value, queue_overflow, filter, queue) in [
        (LimitCode::QueueMessages, 5, DropOldest, "t", Some("reader")),
        (
            LimitCode::QueueMessages,
            5,
            DropOldest,
            "$share/g/t",
            Some("$share/g/t"),
        ),
        (
            LimitCode::QueueBytes,
            5_500,
            DropNewest,
            "t",
            Some("reader"),
        ),
        (
            LimitCode::SessionBytes,
            5_500,
            DropNewest,
            "t",
            Some("reader"),
        ),
    ] {
        let harness = Harness::start().await;
        let settings = TenantSettings {
            queue_overflow,
            // The warning is told only without it.
            event_log: EventLog::Off,
            ..impatient_settings()
        };
        harness.change(set_tenant_with(ACME, free_but(limit, value), settings));
        subscribe_and_leave(&harness, "reader", filter).await;
        publish(&harness, 8).await;
        let (usage, limit) = (usage(&harness).await, limit.name());
        assert_eq!(usage.exceeded, [(limit.to_owned(), 3)].into());
        assert_eq!(usage.dropped, [("queue_full".to_owned(), 3)].into());
        let reached = harness.told.next("tessera.limit.reached.v1").await;
        assert_eq!(
            reached,
            Event::LimitReached {
                limit,
                value,
                count: 3
            }
        );
        // The warning of a rate may come first, because it waits for no search of the largest queue.
        let warning = loop {
            let next = harness.told.next("tessera.limit.usage.v1").await;
            if !matches!(next, Event::LimitUsage { limit, .. } if limit.ends_with("_per_second")) {
                break next;
            }
        };
        let Event::LimitUsage {
            limit: warned_of,
            queue: named,
            ..
        } = warning
        else {
            panic!("{warning:?}")
        };
        assert_eq!((warned_of, named.as_deref()), (limit, queue));
    }
}

#[tokio::test(start_paused = true)]
async fn messages_that_end_with_their_session_are_counted_and_found_for_each_client() {
    let harness = Harness::start().await;
    let sessions = [("a", "t"), ("b", "t"), ("member", "$share/g/t")];
    for (client, filter) in sessions {
        subscribe_and_leave(&harness, client, filter).await;
    }
    let slow = Hello {
        receive_maximum: 1,
        ..Hello::new(ACME, "transient")
    };
    let mut slow = harness.connected(&slow).await;
    slow.subscribe("t", Qos::AtLeastOnce).await;
    publish(&harness, 4).await;
    assert!(matches!(slow.next().await, Packet::Publish(_)));
    slow.farewell().await;
    for (client, _) in sessions {
        harness.connected(&Hello::new(ACME, client)).await;
    }
    harness.until_removed(ACME).await;
    assert_eq!(usage(&harness).await.dropped["session_ended"], 3 * 4 + 3);
    for client in ["a", "b", "transient"] {
        let drops = inspect(&harness, ACME, client, "t").await.drops;
        assert!(
            drops
                .iter()
                .any(|of| of.client_id.as_deref() == Some(client)),
            "{client}"
        );
    }
}

#[tokio::test(start_paused = true)]
async fn a_message_that_is_not_retained_is_counted() {
    let harness = Harness::start().await;
    harness.change(set_tenant(ACME, free_but(LimitCode::RetainedMessages, 1)));
    let mut sensor = harness.connected(&Hello::new(ACME, "sensor")).await;
    sensor.retain("a", "1").await;
    let mut second = message("b", "2", Qos::AtLeastOnce);
    second.retain = true;
    sensor.send_publish(second).await;
    sensor.next().await;
    assert_eq!(usage(&harness).await.dropped["retained_full"], 1);
}

#[tokio::test(start_paused = true)]
async fn an_oversized_publish_that_ends_its_connection_is_recorded_with_its_topic() {
    let harness = Harness::start().await;
    harness.change(set_tenant(ACME, free_but(LimitCode::PacketBytesMax, 500)));
    for _ in 0..3 {
        let mut camera = harness.connected(&Hello::new(ACME, "camera")).await;
        camera
            .publish("up/image", &"x".repeat(600), Qos::AtLeastOnce, 1)
            .await;
        assert_eq!(camera.ended_with().await, ReasonCode::PacketTooLarge);
    }
    let broken = inspect(&harness, ACME, "reader", "up/image")
        .await
        .broken_connections;
    let topics: Vec<_> = broken.iter().map(|of| of.topic.as_deref()).collect();
    assert_eq!(topics, [Some("up/image"); 3]);
    assert!(broken[0].detail.contains("packet_bytes_max"));
    assert_eq!(
        inspect(&harness, BETA, "camera", "up/image")
            .await
            .broken_connections,
        []
    );
    let usage = usage(&harness).await;
    assert_eq!(
        (usage.exceeded["packet_bytes_max"], usage.dropped["refused"]),
        (3, 3)
    );
}

#[tokio::test(start_paused = true)]
async fn a_device_that_a_limit_refuses_after_its_login_is_counted() {
    let hello = Hello {
        will: Some(("last/will", "gone")),
        ..Hello::new(ACME, "camera")
    };
    for limit in [
        LimitCode::ClientIdBytesMax,
        LimitCode::WillBytesMax,
        LimitCode::TopicLevelsMax,
        LimitCode::TopicBytesMax,
    ] {
        let harness = Harness::start().await;
        harness.change(set_tenant(ACME, free_but(limit, 1)));
        let answer = harness.device().await.hello(&hello).await;
        assert!(answer.reason.is_failure(), "{limit}");
        let exceeded = usage(&harness).await.exceeded;
        assert_eq!(exceeded, [(limit.name().to_owned(), 1)].into());
    }
}

#[tokio::test(start_paused = true)]
async fn the_message_on_which_a_receiver_disconnects_is_found() {
    let harness = Harness::start().await;
    subscribe_and_leave(&harness, "reader", "t").await;
    publish(&harness, 1).await;
    for _ in 0..3 {
        let mut reader = harness.connected(&Hello::persistent(ACME, "reader")).await;
        assert!(matches!(reader.next().await, Packet::Publish(_)));
        reader.farewell().await;
    }
    let found = inspect(&harness, ACME, "reader", "t").await;
    let first = found.first_queued.unwrap();
    let left: Vec<_> = found
        .broken_connections
        .iter()
        .map(|of| of.unacknowledged)
        .collect();
    assert_eq!(left, [Some(first.sequence); 3]);
    assert_eq!((&*first.topic, first.payload_bytes), ("t", 1_000));
}
