//! Limits, settings and bans are for devices. They break no integration, and it takes no place from a device.

use tessera_mqtt::ForwardedProperties;
use tessera_tenancy::{
    LimitCode, MaxInflight, MaximumQos, ProtocolVersions, SharedSubscriptionsAvailable,
    TenantSettings, WildcardSubscriptionsAvailable,
};
use tessera_test_support::push::impatient_settings;

use super::*;
use crate::bans::set_ban;
use crate::client::message;
use crate::harness::{free_but, set_tenant_with};

#[tokio::test(start_paused = true)]
async fn a_consumer_works_in_a_tenant_that_allows_devices_nothing() {
    let (harness, mut publisher) = start().await;
    let closed = [
        LimitCode::Connections,
        LimitCode::Sessions,
        LimitCode::Subscriptions,
        LimitCode::ConnectsPerSecond,
        LimitCode::ClientConnectsPerMinute,
        LimitCode::CredentialConnectionsMax,
        LimitCode::ShareMembersMax,
        LimitCode::ClientSubscriptionsMax,
        LimitCode::ClientDeliveriesPerSecond,
        LimitCode::ClientOutboundBytesPerSecond,
        LimitCode::TopicLevelsMax,
        LimitCode::TopicBytesMax,
        LimitCode::FiltersPerPacketMax,
        LimitCode::ClientIdBytesMax,
        LimitCode::KeepAliveMaxSeconds,
        LimitCode::SessionExpiryMaxSeconds,
    ];
    let limits = closed
        .into_iter()
        .fold(LimitValues::UNSET, |all, code| all.with(code, Some(0)));
    let settings = TenantSettings {
        protocol_versions: ProtocolVersions::Only3,
        maximum_qos: MaximumQos::AtMostOnce,
        max_inflight: MaxInflight::One,
        wildcard_subscriptions_available: WildcardSubscriptionsAvailable::No,
        shared_subscriptions_available: SharedSubscriptionsAvailable::No,
        ..impatient_settings()
    };
    harness.change(set_tenant_with(ACME, limits, settings));
    harness.change(set_ban(|ban| ban.usernames.push(MANAGED.to_owned())));

    let answer = harness.device().await.hello(&consumer(ACME, 0)).await;
    assert_eq!(
        (answer.reason, answer.session_expiry_seconds),
        (ReasonCode::Success, None)
    );
    let mut consumer = subscribed(&harness, &consumer(ACME, 0), &in_group("t/#")).await;
    publish_numbers(&mut publisher, "t/a", 0..3).await;
    for _ in 0..3 {
        assert_eq!(hold(&mut consumer).await.qos, Qos::AtLeastOnce);
    }
}

#[tokio::test(start_paused = true)]
async fn a_device_gets_the_last_place_beside_a_consumer() {
    let (harness, _publisher) = start().await;
    let limits = free_but(LimitCode::Connections, 2)
        .with(LimitCode::Sessions, Some(1))
        .with(LimitCode::Subscriptions, Some(1));
    harness.change(set_tenant(ACME, limits));
    let hello = consumer(ACME, 0);
    let mut consumer = subscribed(&harness, &hello, "t/#").await;
    let _device = subscribed(&harness, &Hello::persistent(ACME, "app"), "t/#").await;
    // Nor does its end free a place.
    consumer.unsubscribe("t/#").await;
    harness
        .connected(&Hello::new(ACME, hello.client).by(MANAGED))
        .await;
    let figures = harness.inbox.figures(tenant_id(ACME)).unwrap();
    assert_eq!((figures.sessions, figures.subscriptions), (1, 1));
}

#[tokio::test(start_paused = true)]
async fn the_largest_message_fits_a_dead_letter_with_its_note() {
    let (harness, _publisher) = start().await;
    harness.change(set_tenant(ACME, free_but(LimitCode::PacketBytesMax, 2_000)));
    let topic = integration::dead_letter_topic(ID);
    subscribed(&harness, &dead_letter_session(), &topic)
        .await
        .farewell()
        .await;
    let mut letter = message(&topic, &"x".repeat(2_000), Qos::AtLeastOnce);
    let properties = [ForwardedProperty::User("name", "value"); 129];
    letter.properties = ForwardedProperties::from_properties(properties).unwrap();
    harness
        .connected(&consumer(ACME, 128))
        .await
        .publish_message(letter)
        .await;
    assert_eq!(backlog(&harness.frontend, ACME).await.dead_letters, 1);
}
