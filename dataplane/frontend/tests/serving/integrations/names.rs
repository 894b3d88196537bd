//! Only an integration's own credential can use its client identifiers, its group and its dead letters.

use tessera_mqtt::ProtocolVersion;
use tessera_tenancy::{ClientRequest, TenantSettings, WideSubscriptions};
use tessera_test_support::push::impatient_settings;

use super::*;
use crate::harness::set_tenant_with;

#[tokio::test(start_paused = true)]
async fn no_other_login_can_use_the_names_of_an_integration() {
    let (harness, _publisher) = start().await;
    let settings = TenantSettings {
        wide_subscriptions: WideSubscriptions::Filter,
        ..impatient_settings()
    };
    harness.change(set_tenant_with(ACME, LimitValues::UNSET, settings));
    let same_policy = integration::policy(ID, &["t/#".to_owned()], Direction::Out).unwrap();
    harness.change(credential(ACME, "two", same_policy));
    let topic: &'static str = integration::dead_letter_topic(ID).leak();
    for name in ["one", "two"] {
        for hello in [consumer(ACME, 0), dead_letter_session()] {
            let answer = harness.device().await.hello(&hello.by(name)).await;
            assert_eq!(answer.reason, ReasonCode::ClientIdentifierNotValid);
        }
        let mut hello = Hello::persistent(ACME, name).by(name);
        let mut device = harness.connected(&hello).await;
        let filters = [
            in_group("t/#"),
            topic.to_owned(),
            topic.replace("dead-letters", "#"),
            format!("$share/g/{topic}"),
        ];
        assert_eq!(
            device.subscribe_all(&filters, Qos::AtLeastOnce).await,
            [ReasonCode::NotAuthorized; 4]
        );
        assert_eq!(
            device.publish_acknowledged(topic, "forged").await.reason,
            ReasonCode::NotAuthorized
        );
        hello.will = Some((topic, "forged"));
        assert_eq!(
            harness.device().await.hello(&hello).await.reason,
            ReasonCode::NotAuthorized
        );
    }
}

#[tokio::test(start_paused = true)]
async fn an_integration_keeps_to_its_own_names_and_to_what_can_be_stamped() {
    let (harness, _publisher) = start().await;
    let own = consumer(ACME, 0);
    let of_another = integration::consumer_client_id(ObjectId::from_bytes([8; 16]), 0);
    for hello in [own.named("plain"), own.named(of_another.leak())] {
        assert_eq!(
            harness.device().await.hello(&hello).await.reason,
            ReasonCode::ClientIdentifierNotValid
        );
    }
    let mut transient = Hello::new(ACME, own.client).by(MANAGED);
    for (hello, filter) in [(&transient, "t/#"), (&own, "$share/g/t/#"), (&own, "other")] {
        let mut device = harness.connected(hello).await;
        assert_eq!(
            device.subscribe(filter, Qos::AtLeastOnce).await,
            [ReasonCode::NotAuthorized]
        );
    }
    transient.version = ProtocolVersion::V311;
    assert!(!harness.device().await.try_hello(&transient).await);
}

#[tokio::test(start_paused = true)]
async fn a_dead_letter_reaches_only_its_session() {
    let (harness, _publisher) = start().await;
    let topic = integration::dead_letter_topic(ID);
    subscribed(&harness, &dead_letter_session(), &topic)
        .await
        .farewell()
        .await;
    let mut device = subscribed(&harness, &Hello::new(ACME, "all"), "#").await;
    publish_numbers(
        &mut harness.connected(&consumer(ACME, 128)).await,
        &topic,
        0..2,
    )
    .await;
    device.expect_nothing().await;
    let expected = Backlog {
        dead_letters: 2,
        set_aside: 2,
        ..Backlog::default()
    };
    assert_eq!(backlog(&harness.frontend, ACME).await, expected);
}

#[tokio::test(start_paused = true)]
async fn rest_requests_change_neither_its_session_nor_its_subscriptions() {
    let (harness, mut publisher) = start().await;
    let hello = consumer(ACME, 0);
    let mut consumer = subscribed(&harness, &hello, "t/#").await;
    let filter = || "t/#".to_owned();
    for request in [
        ClientRequest::DeleteSession,
        ClientRequest::Unsubscribe { filter: filter() },
        ClientRequest::Subscribe {
            filter: filter(),
            qos: 0,
        },
    ] {
        let client_id = hello.client.to_owned();
        let response = respond(
            &harness.frontend,
            ACME,
            NodeRequestKind::Client { client_id, request },
        )
        .await;
        assert!(matches!(response, NodeResponse::Refused { .. }));
    }
    publish_numbers(&mut publisher, "t/a", 0..1).await;
    assert_eq!(consumer.receive().await.qos, Qos::AtLeastOnce);
}
