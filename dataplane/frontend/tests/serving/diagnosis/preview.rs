//! The preview of a shared policy says what the real change then does.

use tessera_mqtt::{Qos, ReasonCode};
use tessera_tenancy::diagnosis::{DiagnosisRequest, DiagnosisResponse, Preview, QueuesPreview};
use tessera_tenancy::object::SharedPolicy;
use tessera_tenancy::{
    Action, ChangeBody, Effect, LimitValues, ObjectId, Policy, Statement, Statements, TenantObject,
    TenantSettings, WideSubscriptions,
};

use super::diagnose;
use crate::client::{Device, Hello};
use crate::clock::until;
use crate::harness::{ACME, BETA, Harness, credential, set_tenant_with, tenant_id};
use crate::reauthorised::denied;

const ID: ObjectId = ObjectId::from_bytes([5; 16]);

/// Allows publishing to the one filter, and subscribing to the other.
fn allowing(up: &str, down: &str) -> Statements {
    let allow = |(action, topic): (Action, &str)| Statement {
        effect: Effect::Allow,
        actions: vec![action],
        topics: vec![topic.to_owned()],
    };
    let statements = [(Action::Publish, up), (Action::Subscribe, down)].map(allow);
    statements.to_vec().try_into().unwrap()
}

fn put_policy(harness: &Harness, tenant: u8, statements: Statements) {
    let name = "devices".parse().unwrap();
    let object = TenantObject::Policy(SharedPolicy { name, statements });
    harness.change((tenant_id(tenant), ChangeBody::Object { id: ID, object }));
}

/// In both tenants, the credential `one` has a shared policy with the same id.
async fn start(wide_subscriptions: WideSubscriptions) -> Harness {
    let harness = Harness::start().await;
    for tenant in [ACME, BETA] {
        let settings = TenantSettings {
            wide_subscriptions,
            ..TenantSettings::default()
        };
        harness.change(set_tenant_with(tenant, LimitValues::UNSET, settings));
        put_policy(&harness, tenant, allowing("up/#", "down/#"));
        harness.change(credential(tenant, "one", Policy::Shared(ID)));
    }
    harness
}

async fn preview(harness: &Harness, statements: Statements) -> Preview {
    let request = DiagnosisRequest::Preview {
        policy: ID,
        statements,
    };
    let DiagnosisResponse::Preview(preview) = diagnose(harness, ACME, request).await else {
        panic!("the response is a preview")
    };
    preview
}

fn counts(preview: &Preview) -> [u64; 4] {
    assert_eq!(preview.not_examined, 0);
    [
        preview.examined,
        preview.disconnected,
        preview.refused,
        preview.filtered,
    ]
}

async fn device(harness: &Harness, hello: &Hello, filter: &str, topic: &str) -> Device {
    let mut device = harness.connected(hello).await;
    assert_eq!(
        device.subscribe(filter, Qos::AtLeastOnce).await,
        [ReasonCode::GrantedQos1]
    );
    assert!(
        !device
            .publish_acknowledged(topic, "")
            .await
            .reason
            .is_failure()
    );
    device
}

#[tokio::test(start_paused = true)]
async fn the_counts_are_those_of_the_real_change() {
    let harness = start(WideSubscriptions::Refuse).await;
    let mut devices = Vec::new();
    for (hello, filter, topic) in [
        (Hello::new(ACME, "a"), "down/a", "up/a"),
        (Hello::new(ACME, "b"), "down/#", "up/b"),
        (Hello::persistent(ACME, "c"), "down/a", "up/a"),
        (Hello::new(ACME, "d"), "$share/g/down/+", "up/d"),
        (Hello::new(ACME, "e"), "down/e", "up/a"),
        (Hello::new(ACME, "other-login").by("two"), "down/#", "up/a"),
        (Hello::new(BETA, "neighbour"), "down/#", "up/a"),
    ] {
        devices.push((device(&harness, &hello, filter, topic).await, topic));
    }
    // Another change in between must not make the connections forget their last topics.
    put_policy(&harness, ACME, allowing("up/+", "down/#"));
    let narrow = || allowing("up/{client_id}", "down/{client_id}");
    let previewed = preview(&harness, narrow()).await;
    assert_eq!(counts(&previewed), [5, 3, 1, 0]);
    let examples = previewed.examples.iter();
    let examples = examples.map(|of| (&*of.client_id, of.action, of.topic.as_deref().unwrap()));
    let expected = [
        ("b", Action::Subscribe, "down/#"),
        ("c", Action::Subscribe, "down/a"),
        ("d", Action::SubscribeShared, "$share/g/down/+"),
        ("e", Action::Publish, "up/a"),
    ];
    assert_eq!(examples.collect::<Vec<_>>(), expected);
    assert_eq!(preview(&harness, narrow()).await, previewed);
    for (device, topic) in &mut devices {
        let ack = device.publish_acknowledged(topic, "").await;
        assert!(!ack.reason.is_failure(), "a preview changes nothing");
    }

    put_policy(&harness, ACME, narrow());
    let (mut disconnected, mut refused) = (0, 0);
    for (device, topic) in &mut devices {
        if device.is_served().await {
            refused += u64::from(
                device
                    .publish_acknowledged(topic, "")
                    .await
                    .reason
                    .is_failure(),
            );
        } else {
            disconnected += 1;
        }
    }
    assert_eq!(
        (disconnected, refused),
        (previewed.disconnected, previewed.refused)
    );
}

#[tokio::test(start_paused = true)]
async fn a_wide_subscription_may_be_filtered_and_a_denied_connect_ends_all() {
    let harness = start(WideSubscriptions::Filter).await;
    let mut wide = device(&harness, &Hello::new(ACME, "wide"), "down/#", "up/a").await;
    let mut apart = device(&harness, &Hello::new(ACME, "apart"), "down/b", "up/a").await;
    let deny = Statement {
        effect: Effect::Deny,
        actions: vec![Action::Connect],
        topics: Vec::new(),
    };
    let closed = preview(&harness, vec![deny].try_into().unwrap()).await;
    assert_eq!(counts(&closed), [2, 2, 0, 0]);
    let narrow = preview(&harness, allowing("up/#", "down/a")).await;
    assert_eq!(counts(&narrow), [2, 1, 0, 1]);
    put_policy(&harness, ACME, allowing("up/#", "down/a"));
    assert_eq!(
        (wide.is_served().await, apart.is_served().await),
        (true, false)
    );
}

#[tokio::test(start_paused = true)]
async fn a_connection_that_has_resumed_with_a_denied_subscription_is_judged_too() {
    for filter in ["down/a", "$share/g/down/a"] {
        let harness = start(WideSubscriptions::Refuse).await;
        let hello = Hello::persistent(ACME, "a");
        device(&harness, &hello, filter, "up/a")
            .await
            .farewell()
            .await;
        put_policy(&harness, ACME, allowing("up/#", "wrong"));
        let _resumed = harness.connected(&hello).await;
        let still_wrong = preview(&harness, allowing("up/#", "down/b")).await;
        assert_eq!(counts(&still_wrong), [1, 0, 0, 1]);
        assert_eq!(still_wrong.examples[0].topic.as_deref(), Some(filter));
        let right = preview(&harness, allowing("up/#", "down/#")).await;
        assert_eq!(counts(&right), [1, 0, 0, 0]);
        harness.stop().await;
    }
}

#[tokio::test(start_paused = true)]
async fn the_queued_messages_that_are_counted_are_those_that_the_real_change_drops() {
    /// More than one page.
    const EACH: usize = 260;
    let harness = start(WideSubscriptions::Refuse).await;
    let readers = [
        Hello::persistent(ACME, "a"),
        Hello::persistent(ACME, "c"),
        Hello::persistent(ACME, "other-login").by("two"),
        Hello::persistent(BETA, "neighbour"),
    ];
    for hello in &readers {
        device(&harness, hello, "down/#", "up/a")
            .await
            .farewell()
            .await;
    }
    for tenant in [ACME, BETA] {
        let mut writer = harness
            .connected(&Hello::new(tenant, "writer").by("two"))
            .await;
        for topic in ["down/a", "down/b"].repeat(EACH) {
            writer.publish_acknowledged(topic, "").await;
        }
    }
    let narrow = || allowing("up/#", "down/{client_id}");
    for (statements, denied) in [(allowing("up/#", "down/+"), 0), (narrow(), 3 * EACH as u64)] {
        let is_complete = true;
        let queues = preview(&harness, statements).await.queues;
        assert_eq!(
            queues,
            QueuesPreview {
                is_complete,
                denied
            }
        );
    }

    put_policy(&harness, ACME, narrow());
    // Long runs of denied messages are skipped in turns, so the readers stay.
    let mut connected = Vec::new();
    for (hello, allowed) in readers.iter().zip([EACH, 0]) {
        let mut reader = harness.connected(hello).await;
        reader.receive_all(allowed).await;
        reader.expect_nothing().await;
        connected.push(reader);
    }
    until(|| denied(&harness) == 3 * EACH as u64).await;
    drop(connected);
}
