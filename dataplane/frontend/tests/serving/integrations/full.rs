//! A backlog that has filled its tenant's storage.

use tessera_tenancy::{LimitCode, QueueOverflow};

use super::*;

const LIMIT: u64 = 64_000;

async fn start_with(overflow: QueueOverflow, filter: &str) -> (Harness, Device) {
    let (harness, publisher) = start().await;
    let settings = TenantSettings {
        queue_overflow: overflow,
        ..TenantSettings::default()
    };
    let limits = LimitValues::UNSET.with(LimitCode::SessionBytes, Some(LIMIT));
    harness.change(set_tenant_with(ACME, limits, settings));
    leave_subscribed(&harness, filter).await;
    (harness, publisher)
}

fn alarm(number: u32) -> String {
    format!("{number:<1000}")
}

#[tokio::test(start_paused = true)]
async fn qos_0_gives_way_first_the_new_and_then_the_stored_and_each_is_counted_once() {
    for filter in both_filters() {
        let (harness, mut publisher) = start_with(QueueOverflow::Wait, &filter).await;
        for number in 0..50 {
            let ack = publisher
                .publish_acknowledged("t/alarm", &alarm(number))
                .await;
            assert_eq!(ack.reason, ReasonCode::Success);
            if number < 10 {
                publish_at_qos0(&mut publisher, "t/picture", &"x".repeat(1_000), 10).await;
            }
        }
        let mut worker = harness.connected(&consumer(ACME, 0)).await;
        let (mut alarms, mut pictures) = (Vec::new(), 0);
        while alarms.len() < 50 {
            let publish = worker.receive().await;
            match publish.topic.name().unwrap().as_str() {
                "t/alarm" => alarms.push(publish.payload),
                _ => pictures += 1,
            }
        }
        assert_eq!(alarms, Vec::from_iter((0..50).map(alarm)), "{filter}");
        assert!(
            (1..10).contains(&pictures),
            "{pictures} fit beside the alarms"
        );
        let backlog = backlog_with(&harness.frontend, ACME, 0).await;
        assert_eq!(backlog.dropped + pictures, 100, "{filter}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_backlog_may_use_all_the_storage_and_follows_its_tenants_choice() {
    for filter in both_filters() {
        for (overflow, last) in [
            (QueueOverflow::RefusePublisher, ReasonCode::QuotaExceeded),
            (QueueOverflow::DropNewest, ReasonCode::Success),
        ] {
            let (harness, mut publisher) = start_with(overflow, &filter).await;
            let mut reasons = Vec::new();
            for number in 0..70 {
                reasons.push(
                    publisher
                        .publish_acknowledged("t/alarm", &alarm(number))
                        .await
                        .reason,
                );
            }
            assert_eq!(reasons.last(), Some(&last));
            let stored = backlog(&harness.frontend, ACME).await;
            assert!(
                stored.bytes > LIMIT - 1_200 && stored.bytes <= LIMIT,
                "{stored:?}"
            );
            let mut worker = harness.connected(&consumer(ACME, 0)).await;
            assert_eq!(worker.receive_payload().await, alarm(0), "{overflow:?}");
        }
    }
}
