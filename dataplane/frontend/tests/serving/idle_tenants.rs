//! Tenants that are not in use cost a node nothing, and are never taken for unknown ones.

use tessera_mqtt::{Qos, ReasonCode};
use tessera_tenancy::{ChangeBody, Policy, TenantId};
use tessera_test_support::push::tenant_record;

use crate::client::Hello;
use crate::clock::until;
use crate::harness::{ACME, Harness, WIDE, credential, free, set_tenant};

#[tokio::test(start_paused = true)]
async fn a_round_loads_and_reports_as_many_tenants_among_few_idle_ones_as_among_many() {
    let harness = Harness::start().await;
    #[expect(clippy::disallowed_methods, reason = "the size of the test")]
    let many: u128 =
        std::env::var("TESSERA_TEST_TENANTS").map_or(600, |text| text.parse().unwrap());
    let few = u128::max(300, many / 100);
    let active = u8::try_from(u128::clamp(many / 1_000, 2, 100)).unwrap();
    let mut devices = Vec::new();
    for tenant in WIDE + 1..=WIDE + active {
        // These ids come after the idle ones, so the sweep of a round meets none of them.
        let id = TenantId::from_bytes((many + u128::from(tenant)).to_be_bytes());
        harness.change((id, set_tenant(tenant, free()).1));
        harness.change((id, credential(tenant, "one", Policy::AllowAll).1));
        let hello = Hello {
            keep_alive: 0,
            ..Hello::new(tenant, "device")
        };
        devices.push(harness.connected(&hello).await);
    }
    for numbers in [1..few, few..many] {
        for number in numbers {
            let record = tenant_record(&format!("idle-{number}"), "free", free());
            harness.change((
                TenantId::from_bytes(number.to_be_bytes()),
                ChangeBody::Tenant(record),
            ));
        }
        let mut meter = harness.frontend.usage_meter();
        meter.measure().await;
        assert_eq!(
            harness.frontend.metrics().tenants_loaded.get(),
            i64::from(active)
        );
        assert_eq!(meter.reports().take(usize::MAX).len(), devices.len() + 256);
    }
}

#[tokio::test(start_paused = true)]
async fn a_device_of_an_unreadable_tenant_is_told_to_try_again() {
    let harness = Harness::start().await.reopen(|_folder| {}).await;
    let (disk, hello) = (
        harness.held().upgrade().unwrap(),
        Hello::new(ACME, "device"),
    );
    disk.fail_reads(true);
    let answer = harness.device().await.hello(&hello).await;
    assert_eq!(answer.reason, ReasonCode::ServerUnavailable);
    disk.fail_reads(false);
    harness.connected(&hello).await;
}

#[tokio::test(start_paused = true)]
async fn the_will_of_an_unreadable_tenant_waits() {
    let harness = Harness::start().await.reopen(|_folder| {}).await;
    let disk = harness.held().upgrade().unwrap();
    let mut watcher = harness.watcher().await;
    let mut device = harness
        .connected(&Hello::new(ACME, "device").watched())
        .await;
    // After this answer, its login looks nothing up any more.
    device.subscribe("other", Qos::AtMostOnce).await;
    // A snapshot empties the cache.
    harness.snapshot();
    disk.fail_reads(true);
    let reads = disk.reads();
    device.hang_up().await;
    until(|| disk.reads() >= reads + 2).await;
    disk.fail_reads(false);
    assert_eq!(watcher.receive_payload().await, "left");
}
