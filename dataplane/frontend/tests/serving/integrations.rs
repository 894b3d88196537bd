//! What the broker does for the managed credential of an integration. This file has what those tests share.

mod drops;
mod exemptions;
mod findings;
mod full;
mod metering;
mod names;
mod qos0;
mod restores;
mod stamps;
mod whole_queues;

use std::ops::Range;

use tessera_frontend::Frontend;
use tessera_mqtt::{ForwardedProperty, Packet, Publish, Qos, ReasonCode};
use tessera_tenancy::integration::{self, Backlog, Direction, Stamp};
use tessera_tenancy::{
    ChangeBody, CredentialRecord, IntegrationQos0, LimitValues, NodeRequest, NodeRequestId,
    NodeRequestKind, NodeResponse, ObjectId, Policy, TenantId, TenantSettings,
};
use tessera_test_support::push::impatient_settings;

use crate::client::{Device, Hello};
use crate::clock::{TIMEOUT, until_next_check};
use crate::harness::{
    ACME, Harness, credential, credential_id, set_tenant, set_tenant_with, tenant_id,
};

const ID: ObjectId = ObjectId::from_bytes([9; 16]);
/// The user name of its credential.
pub(crate) const MANAGED: &str = "managed";

/// The change that gives the integration these filters.
pub(crate) fn set_filters(tenant: u8, filters: &[&str]) -> (TenantId, ChangeBody) {
    managed_credential(tenant, filters, Direction::Out)
}

/// The same for an inbound bridge.
pub(crate) fn set_inward_filters(tenant: u8, filters: &[&str]) -> (TenantId, ChangeBody) {
    managed_credential(tenant, filters, Direction::In)
}

fn managed_credential(
    tenant: u8,
    filters: &[&str],
    direction: Direction,
) -> (TenantId, ChangeBody) {
    let filters = Vec::from_iter(filters.iter().map(|filter| (*filter).to_owned()));
    let policy = integration::policy(ID, &filters, direction).unwrap();
    let mut change = credential(tenant, MANAGED, policy);
    if let ChangeBody::Credential { record, .. } = &mut change.1 {
        record.integration = true;
    }
    change
}

/// The request that a node subscribes the integration to `t/#`.
pub(crate) fn subscribe_on_node(is_shared: bool) -> NodeRequestKind {
    NodeRequestKind::SubscribeIntegration(integration::ConsumerFilters {
        integration: ID,
        credential: credential_id(ACME, MANAGED),
        filters: vec!["t/#".to_owned()],
        is_shared,
    })
}

/// The change that deletes the integration.
pub(crate) fn delete(tenant: u8) -> (TenantId, ChangeBody) {
    let policy = Policy::Statements(integration::former_statements(&[]).unwrap());
    let former = Some(CredentialRecord::new(MANAGED.parse().unwrap(), policy));
    let id = credential_id(tenant, MANAGED);
    (
        tenant_id(tenant),
        ChangeBody::CredentialRemoved { id, former },
    )
}

/// The change that gives a tenant these limits, and lets QoS 0 wait in its backlogs.
pub(crate) fn queue_qos0(tenant: u8, limits: LimitValues) -> (TenantId, ChangeBody) {
    let settings = TenantSettings {
        integration_qos0: IntegrationQos0::Queue,
        ..impatient_settings()
    };
    set_tenant_with(tenant, limits, settings)
}

pub(crate) fn consumer(tenant: u8, index: u8) -> Hello {
    let client = integration::consumer_client_id(ID, index).leak();
    Hello {
        expiry: u32::MAX,
        ..Hello::persistent(tenant, client).by(MANAGED)
    }
}

fn dead_letter_session() -> Hello {
    consumer(ACME, 0).named(integration::dead_letter_client_id(ID).leak())
}

pub(crate) fn in_group(filter: &str) -> String {
    format!("$share/{}/{filter}", integration::share_group(ID))
}

/// An unlimited tenant with an integration of `t/#`, and a connected device.
async fn start() -> (Harness, Device) {
    let harness = Harness::start().await;
    harness.change(set_tenant(ACME, LimitValues::UNSET));
    harness.change(set_filters(ACME, &["t/#"]));
    let publisher = harness.connected(&Hello::new(ACME, "sensor")).await;
    (harness, publisher)
}

async fn subscribed(harness: &Harness, hello: &Hello, filter: &str) -> Device {
    let mut device = harness.connected(hello).await;
    assert_eq!(
        device.subscribe(filter, Qos::ExactlyOnce).await,
        [ReasonCode::GrantedQos2]
    );
    device
}

/// Those of one consumer, and of several.
pub(crate) fn both_filters() -> [String; 2] {
    ["t/#".to_owned(), in_group("t/#")]
}

/// Subscribes a consumer that then goes offline.
async fn leave_subscribed(harness: &Harness, filter: &str) {
    subscribed(harness, &consumer(ACME, 0), filter)
        .await
        .farewell()
        .await;
}

/// Each of them must be accepted.
pub(crate) async fn publish_numbers(publisher: &mut Device, topic: &str, numbers: Range<u32>) {
    for number in numbers {
        let ack = publisher
            .publish_acknowledged(topic, &number.to_string())
            .await;
        assert_eq!(ack.reason, ReasonCode::Success);
    }
}

/// Returns when the server has read them all.
pub(crate) async fn publish_at_qos0(
    publisher: &mut Device,
    topic: &str,
    payload: &str,
    count: u64,
) {
    for _ in 0..count {
        publisher.publish(topic, payload, Qos::AtMostOnce, 0).await;
    }
    publisher.expect_nothing().await;
}

/// The next message, which is not acknowledged.
pub(crate) async fn hold(consumer: &mut Device) -> Publish {
    match consumer.next().await {
        Packet::Publish(publish) => publish,
        other => panic!("PUBLISH comes next, not {other:?}"),
    }
}

pub(crate) fn stamp_of(publish: &Publish) -> Stamp {
    match publish.properties.iter().last() {
        Some(ForwardedProperty::User(Stamp::PROPERTY, text)) => text.parse().unwrap(),
        other => panic!("the last property is a stamp, not {other:?}"),
    }
}

pub(crate) async fn respond(
    frontend: &Frontend,
    tenant: u8,
    kind: NodeRequestKind,
) -> NodeResponse {
    let request = NodeRequest {
        id: NodeRequestId::from_bytes([1; 16]),
        tenant: Some(tenant_id(tenant)),
        kind,
    };
    frontend.respond(request).await.unwrap()
}

/// Waits until the backlog has so many messages.
pub(crate) async fn backlog_with(frontend: &Frontend, tenant: u8, messages: u64) -> Backlog {
    backlog_when(frontend, tenant, |backlog| backlog.messages == messages).await
}

/// Waits until the backlog is so.
pub(crate) async fn backlog_when(
    frontend: &Frontend,
    tenant: u8,
    is_so: impl Fn(&Backlog) -> bool,
) -> Backlog {
    let waiting = async {
        loop {
            match backlog(frontend, tenant).await {
                backlog if is_so(&backlog) => return backlog,
                _ => until_next_check().await,
            }
        }
    };
    tokio::time::timeout(TIMEOUT, waiting).await.unwrap()
}

async fn backlog(frontend: &Frontend, tenant: u8) -> Backlog {
    match respond(
        frontend,
        tenant,
        NodeRequestKind::Backlog { integration: ID },
    )
    .await
    {
        NodeResponse::Backlog(backlog) => backlog,
        other => panic!("{other:?}"),
    }
}
