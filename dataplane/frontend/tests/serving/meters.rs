//! The meters of tenants count what their devices did.

use tessera_frontend::MeterReader;
use tessera_mqtt::{Qos, ReasonCode};
use tessera_tenancy::{Action, ChangeBody, Effect, Meters};

use crate::client::Hello;
use crate::clock::until;
use crate::harness::{ACME, BETA, Harness, set_policy, tenant_id};

/// What one more reading on this day has of `acme`. No other tenant has used anything.
pub(crate) fn read(reader: &mut MeterReader, day: u64) -> Meters {
    let mut sum = Meters::default();
    for metered in reader.read(day) {
        assert_eq!(metered.tenant, tenant_id(ACME));
        sum.merge(metered.meters);
    }
    sum
}

#[tokio::test(start_paused = true)]
async fn allowed_messages_count_once_and_a_deleted_tenant_keeps_its_last_usage() {
    let harness = Harness::start().await;
    let mut reader = harness.frontend.meter_reader();
    let mut stranger = harness.device().await;
    let refused = stranger
        .hello_with_password(&Hello::new(BETA, "stranger"), "wrong")
        .await;
    assert_eq!(refused.reason, ReasonCode::NotAuthorized);
    assert_eq!(reader.read(0), []);

    harness.change(set_policy(
        ACME,
        "one",
        &[(Effect::Allow, Action::Publish, "up")],
    ));
    let mut service = harness
        .connected(&Hello::new(ACME, "service").by("two"))
        .await;
    service.subscribe("#", Qos::AtMostOnce).await;
    let mut device = harness.connected(&Hello::new(ACME, "device")).await;
    for topic in ["up", "denied", "up"] {
        device.publish_acknowledged(topic, "x").await;
    }
    service.receive_all(2).await;
    device.farewell().await;
    let first = read(&mut reader, 0);
    assert_eq!(
        (
            first.messages_in,
            first.messages_out,
            first.messages_dropped
        ),
        (2, 2, 1)
    );
    assert_eq!((first.connections_peak, first.stored_bytes_peak), (2, 0));

    service.publish_acknowledged("up", "x").await;
    harness.change((tenant_id(ACME), ChangeBody::TenantRemoved));
    assert_eq!(read(&mut reader, 0).messages_in, 1);
}

#[tokio::test(start_paused = true)]
async fn a_tenant_that_only_stores_is_read_once_a_day() {
    let harness = Harness::start().await;
    let mut device = harness.connected(&Hello::new(ACME, "device")).await;
    device.retain("state", "on").await;
    device.farewell().await;
    let harness = harness.restart().await;
    let stored = Meters {
        stored_bytes_peak: harness.retain.figures(tenant_id(ACME)).unwrap().bytes,
        ..Meters::default()
    };
    assert!(!stored.is_zero());
    let mut reader = harness.frontend.meter_reader();
    until(|| harness.inbox.leads_tenant(tenant_id(ACME))).await;
    let readings = [7, 7, 8, 8].map(|day| read(&mut reader, day));
    assert_eq!(
        readings,
        [stored, Meters::default(), stored, Meters::default()]
    );
}
