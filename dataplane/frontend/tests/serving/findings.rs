//! What a node finds for the owners of a tenant: storage that fills up, and sessions that expire with messages.

use tessera_events::Event;
use tessera_frontend::UsageMeter;
use tessera_mqtt::Qos;
use tessera_tenancy::findings::{Finding, NamedQueue, Storage, WhenFull};
use tessera_tenancy::{EventLog, LimitCode, LimitValues, QueueOverflow, TenantSettings};
use tessera_test_support::push::impatient_settings;
use tokio::time::timeout;

use crate::client::Hello;
use crate::clock::{TIMEOUT, unix_ms, until_next_check};
use crate::harness::{ACME, Harness, set_tenant_with, tenant_id};
use crate::presence::log_off;

const DAY_SECONDS: u32 = 24 * 60 * 60;

/// Measures until there is a finding about stored messages.
pub(crate) async fn next_storage(meter: &mut UsageMeter) -> Storage {
    let measuring = async {
        loop {
            meter.measure().await;
            until_next_check().await;
            for found in meter.findings().take(usize::MAX) {
                assert_eq!(found.tenant, tenant_id(ACME));
                if let Finding::Storage(storage) = found.finding {
                    return storage;
                }
            }
        }
    };
    timeout(TIMEOUT, measuring).await.unwrap()
}

async fn leave(harness: &Harness, client: &'static str, filter: &str, expiry: u32) {
    let hello = Hello {
        expiry,
        ..Hello::persistent(ACME, client)
    };
    let mut reader = harness.connected(&hello).await;
    reader.subscribe(filter, Qos::AtLeastOnce).await;
    reader.farewell().await;
}

/// Publishes messages of 1,000 bytes.
async fn publish(harness: &Harness, topic: &str, count: usize) {
    let mut sensor = harness.connected(&Hello::new(ACME, "sensor")).await;
    for _ in 0..count {
        sensor.publish_acknowledged(topic, &"x".repeat(1_000)).await;
    }
    sensor.farewell().await;
}

#[tokio::test(start_paused = true)]
async fn the_warning_names_the_largest_queue_among_many_and_ends_when_that_is_gone() {
    for (filter, queue) in [
        ("big", NamedQueue::Session("zz-abandoned".to_owned())),
        ("$share/g/big", NamedQueue::Share("$share/g/big".to_owned())),
    ] {
        let harness = Harness::start().await;
        let settings = TenantSettings {
            queue_overflow: QueueOverflow::DropNewest,
            event_log: EventLog::Off,
            ..impatient_settings()
        };
        let limits = LimitValues::UNSET.with(LimitCode::SessionBytes, Some(20_000));
        harness.change(set_tenant_with(ACME, limits, settings));
        // More than one step of the survey reads.
        for number in 0..300 {
            let name = format!("{number}").leak();
            leave(&harness, name, name, 3_600).await;
        }
        leave(&harness, "zz-abandoned", filter, 3_600).await;
        publish(&harness, "7", 2).await;
        let mut meter = harness.frontend.usage_meter();
        assert_eq!(next_storage(&mut meter).await, Storage::default());

        publish(&harness, "big", 14).await;
        let [fill] = next_storage(&mut meter).await.fills.try_into().unwrap();
        assert_eq!(
            (&*fill.limit, fill.when_full),
            ("session_bytes", WhenFull::Drops)
        );
        assert_eq!(fill.queue, Some(queue));
        let warning = harness.told.next("tessera.limit.usage.v1").await;
        let Event::LimitUsage {
            percent: 80,
            queue: Some(named),
            explanation: Some(said),
            ..
        } = warning
        else {
            panic!("{warning:?}")
        };
        assert!(
            said.contains(&named) && said.contains("will be dropped"),
            "{said}"
        );

        harness.connected(&Hello::new(ACME, "zz-abandoned")).await;
        harness.until_removed(ACME).await;
        assert_eq!(next_storage(&mut meter).await, Storage::default());
    }
}

#[tokio::test(start_paused = true)]
async fn small_retained_messages_warn_by_what_they_count_and_not_by_their_bytes() {
    let harness = Harness::start().await;
    let limits = LimitValues::UNSET.with(LimitCode::RetainedBytes, Some(1_280));
    harness.change(log_off(ACME, limits));
    let mut writer = harness.connected(&Hello::new(ACME, "writer")).await;
    for topic in 0..8 {
        writer.retain(&format!("{topic}"), "x").await;
    }
    let mut meter = harness.frontend.usage_meter();
    let [fill] = next_storage(&mut meter).await.fills.try_into().unwrap();
    assert_eq!((&*fill.limit, fill.percent()), ("retained_bytes", 80));
    let warning = harness.told.next("tessera.limit.usage.v1").await;
    assert!(warning.data().contains("retained"), "{warning:?}");
    assert!(matches!(
        warning,
        Event::LimitUsage {
            percent: 80,
            explanation: Some(_),
            ..
        }
    ));
}

#[tokio::test(start_paused = true)]
async fn a_session_with_messages_is_named_in_its_last_day_unless_its_client_wants_a_short_one() {
    let harness = Harness::start().await;
    let bound = Some(u64::from(7 * DAY_SECONDS));
    let limits = LimitValues::UNSET.with(LimitCode::SessionExpiryMaxSeconds, bound);
    harness.change(log_off(ACME, limits));
    for (client, filter, expiry) in [
        ("short", "t", 3_600),
        ("empty", "other", DAY_SECONDS),
        ("last-day", "t", DAY_SECONDS),
        ("later", "t", 2 * DAY_SECONDS),
    ] {
        leave(&harness, client, filter, expiry).await;
    }
    publish(&harness, "t", 3).await;
    let mut meter = harness.frontend.usage_meter();
    let found = next_storage(&mut meter).await.expiring.unwrap();
    assert_eq!(
        (&*found.client_id, found.messages, found.others),
        ("last-day", 3, 0)
    );
    let warning = harness.told.next("tessera.session.expiring.v1").await;
    let Event::SessionExpiring {
        client_id,
        count: 3,
        expiry_seconds: 86_000..=86_400,
    } = warning
    else {
        panic!("{warning:?}")
    };
    assert_eq!(client_id, "last-day");

    let _back = harness.connected(&Hello::new(ACME, "last-day")).await;
    assert_eq!(next_storage(&mut meter).await, Storage::default());
}

#[tokio::test(start_paused = true)]
async fn a_session_that_the_plan_ends_with_messages_is_named_afterwards() {
    let harness = Harness::start().await;
    let limits = LimitValues::UNSET.with(LimitCode::SessionExpiryMaxSeconds, Some(3));
    harness.change(log_off(ACME, limits));
    leave(&harness, "chosen", "t", 2).await;
    leave(&harness, "weekend", "t", u32::MAX).await;
    publish(&harness, "t", 4).await;
    let expiring = async {
        let (upkeep, facts) = (harness.inbox.upkeep(), harness.frontend.background());
        while harness.inbox.figures(tenant_id(ACME)).unwrap().sessions > 0 {
            until_next_check().await;
            upkeep.expire(unix_ms(), &facts).await.unwrap();
        }
    };
    timeout(TIMEOUT, expiring).await.unwrap();
    let mut meter = harness.frontend.usage_meter();
    meter.measure().await;
    let [found] = meter.findings().take(usize::MAX).try_into().unwrap();
    let Finding::Expired(lost) = found.finding else {
        panic!("{found:?}")
    };
    assert_eq!(
        (&*lost.client_id, lost.messages, lost.others),
        ("weekend", 4, 0)
    );
    let expected = Event::SessionExpired {
        client_id: Some("weekend".to_owned()),
        count: 4,
    };
    assert_eq!(
        harness.told.next("tessera.session.expired.v1").await,
        expected
    );
}
