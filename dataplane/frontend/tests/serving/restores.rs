//! Devices while their tenant is being restored, and while a restored database lacks it.

use tessera_mqtt::{Packet, Qos, ReasonCode};
use tessera_tenancy::{ChangeBody, OverRate, Policy, TenantId, TenantSettings, TenantStatus};

use crate::client::{Hello, text};
use crate::clock::until_next_check;
use crate::harness::{
    ACME, BETA, Harness, credential, first_tenants, free, revoke, set_tenant, set_tenant_with,
    tenant_id,
};

/// Even a tenant that has chosen refusals gets none for this.
fn begin_restore() -> (TenantId, ChangeBody) {
    let settings = TenantSettings {
        over_rate: OverRate::Refuse,
        ..TenantSettings::default()
    };
    let (tenant, ChangeBody::Tenant(mut record)) = set_tenant_with(ACME, free(), settings) else {
        unreachable!("a tenant was asked for")
    };
    (record.status, record.is_converting) = (TenantStatus::Suspended, true);
    (tenant, ChangeBody::Tenant(record))
}

/// The reason of the CONNACK, if one comes.
async fn answer(harness: &Harness, hello: &Hello, username: &str) -> Option<ReasonCode> {
    let (mut device, mut connect) = (harness.device().await, hello.packet());
    connect.username = Some(text(username));
    device.send(&Packet::Connect(Box::new(connect))).await;
    match device.next_or_end().await? {
        Packet::ConnAck(answer) => Some(answer.reason),
        other => panic!("{other:?}"),
    }
}

#[tokio::test(start_paused = true)]
async fn a_restore_refuses_none_of_its_devices_and_changes_nothing_for_others() {
    let harness = Harness::start().await;
    let (present, missing) = (Hello::new(ACME, "a"), Hello::new(ACME, "b").by("two"));
    harness.change(begin_restore());
    harness.change(revoke(ACME, "two"));
    for (hello, username) in [
        (&present, "acme.one"),
        (&missing, "acme.two"),
        (&missing, "two"),
    ] {
        assert_eq!(answer(&harness, hello, username).await, None, "{username}");
    }
    let refused = Some(ReasonCode::NotAuthorized);
    for stranger in ["beta.two", "nobody.two"] {
        assert_eq!(answer(&harness, &missing, stranger).await, refused);
    }

    // This one has failed already, and waits for its answer.
    let finishing = async {
        until_next_check().await;
        harness.change(credential(ACME, "two", Policy::AllowAll));
        harness.change(set_tenant(ACME, free()));
    };
    assert_eq!(
        tokio::join!(answer(&harness, &missing, "two"), finishing).0,
        None
    );
    assert_eq!(
        answer(&harness, &missing, "two").await,
        Some(ReasonCode::Success)
    );
    assert_eq!(answer(&harness, &present, "acme.two").await, refused);
}

#[tokio::test(start_paused = true)]
async fn a_will_waits_for_a_database_that_has_its_tenant() {
    let harness = Harness::start().await;
    let watching = Hello::persistent(ACME, "watcher");
    let mut watcher = harness.connected(&watching).await;
    watcher.subscribe("left", Qos::AtLeastOnce).await;
    watcher.farewell().await;
    let mut device = harness
        .connected(&Hello::new(ACME, "device").watched())
        .await;

    harness.restore_database(first_tenants().filter(|(id, _)| *id == tenant_id(BETA)));
    device.count_until_closed().await;
    for _ in 0..10 {
        until_next_check().await;
    }
    harness.restore_database(first_tenants());
    let mut watcher = harness.connected(&watching).await;
    assert_eq!(watcher.receive_payload().await, "left");
}
