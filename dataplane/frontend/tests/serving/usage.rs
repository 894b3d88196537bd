//! What tenants use of their limits: reports, events, limits that are only observed, and races for the last place.

use futures_util::future::join_all;
use tessera_events::Event;
use tessera_frontend::UsageMeter;
use tessera_mqtt::{ClientId, Qos, ReasonCode};
use tessera_tenancy::{LIMITS, LimitCode, LimitKind, LimitValues, TenantUsage};

use crate::client::{Device, Hello};
use crate::harness::{ACME, BETA, Harness, free_but, set_tenant, tenant_id};

/// What one more round reports of `acme`.
pub(crate) async fn measure(meter: &mut UsageMeter) -> Option<TenantUsage> {
    meter.measure().await;
    let mut reports = meter.reports().take(usize::MAX).into_iter();
    reports.find(|report| report.tenant == tenant_id(ACME))
}

/// All connect at once, each as another client. Returns those that were accepted.
pub(crate) async fn race(devices: Vec<Device>, hello: &Hello) -> Vec<Device> {
    let racing = devices
        .into_iter()
        .enumerate()
        .map(async |(at, mut device)| {
            let client = ClientId::try_from(format!("{}-{at}", hello.client).as_str()).ok();
            let answer = device
                .hello_with(hello, |connect| connect.client_id = client)
                .await;
            (answer.reason == ReasonCode::Success).then_some(device)
        });
    join_all(racing).await.into_iter().flatten().collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn of_many_clients_one_gets_the_last_place() {
    let harness = Harness::start_racing().await;
    let mut connected = Vec::new();
    let codes = [
        LimitCode::Connections,
        LimitCode::Sessions,
        LimitCode::CredentialConnectionsMax,
    ];
    for (places, code) in (1..).zip(codes) {
        harness.change(set_tenant(ACME, free_but(code, places)));
        let devices = join_all((0..64).map(|_| harness.device())).await;
        connected.extend(race(devices, &Hello::persistent(ACME, code.name())).await);
        assert_eq!(connected.len() as u64, places, "{code}");
    }
}

#[tokio::test(start_paused = true)]
async fn observed_totals_refuse_nothing_and_usage_is_what_devices_did() {
    let harness = Harness::start().await;
    let totals = || LIMITS.iter().filter(|row| row.kind == LimitKind::Total);
    let observed = totals().fold(LimitValues::UNSET, |all, row| all.observing(row.code, 1));
    harness.change(set_tenant(ACME, observed));
    let mut writer = harness.connected(&Hello::new(ACME, "writer")).await;
    let _neighbour = harness.connected(&Hello::persistent(BETA, "a")).await;
    for name in ["a", "b", "c"] {
        let mut device = harness.connected(&Hello::persistent(ACME, name)).await;
        device.subscribe(name, Qos::AtLeastOnce).await;
        device.farewell().await;
        writer.retain(name, "x").await;
    }
    let mut meter = harness.frontend.usage_meter();
    let report = measure(&mut meter).await.unwrap();
    let used = report.used.unwrap();
    for row in LIMITS.iter().filter(|row| row.kind.is_measured()) {
        assert!(used.contains_key(row.name), "{}", row.name);
    }
    let exceeded: Vec<_> = totals().map(|row| report.exceeded[row.name]).collect();
    assert_eq!(exceeded, [3, 2, 3, 2, 2, 3]);
    assert_eq!(
        harness
            .frontend
            .metrics()
            .limits_exceeded
            .get(LimitCode::Sessions),
        2
    );
    let idle = measure(&mut meter).await.unwrap();
    assert_eq!(
        (idle.used.unwrap().len(), idle.exceeded.len()),
        (totals().count(), 0)
    );
    assert_eq!(measure(&mut meter).await, None, "nothing has changed");

    drop(meter);
    let harness = harness.restart().await;
    let after = measure(&mut harness.frontend.usage_meter())
        .await
        .unwrap()
        .used
        .unwrap();
    for name in ["sessions", "subscriptions", "retained_messages"] {
        assert_eq!((used[name].usage, after[name].usage), (3, 3), "{name}");
    }
    assert!(!after.contains_key("connections"));
}

#[tokio::test(start_paused = true)]
async fn each_level_of_usage_is_told_once_until_usage_has_fallen() {
    let harness = Harness::start().await;
    harness.change(crate::presence::log_off(
        ACME,
        LimitValues::UNSET.with(LimitCode::RetainedMessages, Some(20)),
    ));
    let mut writer = harness.connected(&Hello::new(ACME, "writer")).await;
    let (mut meter, mut has) = (harness.frontend.usage_meter(), 0);
    for count in [15, 16, 15, 17, 19, 20, 14, 18] {
        for topic in has..count {
            writer.retain(&format!("{topic}"), "x").await;
        }
        for topic in count..has {
            writer.retain(&format!("{topic}"), "").await;
        }
        has = count;
        meter.measure().await;
    }
    for (usage, percent) in [(16, 80), (19, 95), (20, 100), (18, 80)] {
        let expected = Event::LimitUsage {
            limit: "retained_messages",
            value: 20,
            usage,
            percent,
            queue: None,
            integration: None,
            explanation: None,
        };
        assert_eq!(harness.told.next("tessera.limit.usage.v1").await, expected);
    }
    assert_eq!(
        meter.reports().take(usize::MAX).len(),
        2,
        "one for each tenant"
    );
}

#[tokio::test(start_paused = true)]
async fn at_the_limit_of_all_queues_an_offline_client_gives_way_before_a_connected_one() {
    let harness = Harness::start().await;
    harness.change(set_tenant(ACME, free_but(LimitCode::SessionBytes, 3_000)));
    for name in ["a", "b"] {
        let mut device = harness.connected(&Hello::persistent(ACME, name)).await;
        device.subscribe(name, Qos::AtLeastOnce).await;
        device.farewell().await;
    }
    let mut writer = harness.connected(&Hello::new(ACME, "writer")).await;
    let connected = harness.connected(&Hello::persistent(ACME, "b")).await;
    for (topic, letter) in [("a", "1"), ("a", "2"), ("b", "3"), ("b", "4")] {
        writer
            .publish_acknowledged(topic, &letter.repeat(900))
            .await;
    }
    let reached = harness.told.next("tessera.limit.reached.v1").await;
    assert!(matches!(
        reached,
        Event::LimitReached {
            limit: "session_bytes",
            ..
        }
    ));
    drop(connected);
    for (name, kept) in [("a", "2"), ("b", "34")] {
        let mut device = harness.connected(&Hello::persistent(ACME, name)).await;
        for letter in kept.chars() {
            assert!(device.receive_payload().await.starts_with(letter));
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_subscription_is_renewed_at_the_limit_and_frees_its_place_when_it_ends() {
    const FILTER: &str = "$share/g/t";
    let harness = Harness::start().await;
    for (code, hello) in [
        (LimitCode::TransientSubscriptions, Hello::new(ACME, "a")),
        (LimitCode::ShareMembersMax, Hello::new(ACME, "a")),
        (LimitCode::Subscriptions, Hello::persistent(ACME, "a")),
        (LimitCode::ShareMembersMax, Hello::persistent(ACME, "a")),
    ] {
        harness.change(set_tenant(ACME, free_but(code, 1)));
        let (mut first, mut second) = (
            harness.connected(&hello).await,
            harness.connected(&hello.named("b")).await,
        );
        let joins = async |device: &mut Device| {
            !device.subscribe(FILTER, Qos::AtLeastOnce).await[0].is_failure()
        };
        assert!(joins(&mut first).await && joins(&mut first).await, "{code}");
        assert!(!joins(&mut second).await, "{code}");
        first.unsubscribe(FILTER).await;
        assert!(joins(&mut second).await, "{code}");
        second.unsubscribe(FILTER).await;
    }
}
