//! Each message for an integration says which one it is, and who has published it.

use std::collections::BTreeSet;

use tessera_mqtt::ForwardedProperties;

use super::*;
use crate::client::message;
use crate::clock::unix_ms;

#[tokio::test(start_paused = true)]
async fn a_stamp_follows_a_forged_one_at_every_qos_and_no_device_gets_it() {
    let (harness, mut publisher) = start().await;
    publisher.retain("t/old", "not replayed").await;
    let mut consumer = subscribed(&harness, &consumer(ACME, 0), "t/#").await;
    let mut device = subscribed(&harness, &Hello::persistent(ACME, "app"), "t/a").await;
    let forged = [ForwardedProperty::User(Stamp::PROPERTY, "forged 1 4 boss")];
    let forged = ForwardedProperties::from_properties(forged).unwrap();
    let (mut ids, before_ms) = (BTreeSet::new(), unix_ms());
    for qos in [Qos::AtMostOnce, Qos::AtLeastOnce, Qos::ExactlyOnce] {
        let mut sent = message("t/a", "new", qos);
        sent.properties = forged.clone();
        publisher.publish_message(sent).await;
        let got = consumer.receive_all(1).await.remove(0);
        assert_eq!((got.qos, got.properties.iter().count()), (qos, 2));
        let stamp = stamp_of(&got);
        assert_eq!(stamp.username.as_deref(), Some("one"));
        assert_eq!(stamp.client_id.as_deref(), Some("sensor"));
        assert!((before_ms..=unix_ms()).contains(&stamp.time_ms));
        assert!(ids.insert(stamp.id));
        assert_eq!(device.receive_all(1).await[0].properties, forged);
    }
}

#[tokio::test(start_paused = true)]
async fn a_will_names_its_client_without_control_characters() {
    let (harness, _publisher) = start().await;
    let mut consumer = subscribed(&harness, &consumer(ACME, 0), "t/#").await;
    let mut hello = Hello::new(ACME, "a\u{1b}b").by("two");
    hello.will = Some(("t/left", "gone"));
    harness.connected(&hello).await.hang_up().await;
    let stamp = stamp_of(&consumer.receive().await);
    assert_eq!(stamp.username.as_deref(), Some("two"));
    assert_eq!(stamp.client_id.as_deref(), Some("a\u{fffd}b"));
}

#[tokio::test(start_paused = true)]
async fn a_stamp_is_the_same_after_a_takeover_a_restart_and_a_move_to_another_consumer() {
    let (harness, mut publisher) = start().await;
    let (hello, filter) = (consumer(ACME, 0), in_group("t/#"));
    let mut first = subscribed(&harness, &hello, &filter).await;
    publish_numbers(&mut publisher, "t/a", 0..1).await;
    let stamp = stamp_of(&hold(&mut first).await);
    assert_eq!(
        stamp_of(&hold(&mut harness.connected(&hello).await).await),
        stamp
    );
    drop((first, publisher));

    let harness = harness.reopen(|_folder| {}).await;
    assert_eq!(
        stamp_of(&hold(&mut harness.connected(&hello).await).await),
        stamp
    );
    let mut other = subscribed(&harness, &consumer(ACME, 1), &filter).await;
    harness
        .connected(&Hello::new(ACME, hello.client).by(MANAGED))
        .await;
    assert_eq!(stamp_of(&other.receive().await), stamp);
    assert_eq!(backlog_with(&harness.frontend, ACME, 0).await.dropped, 0);
}

#[tokio::test(start_paused = true)]
async fn overlapping_filters_of_a_group_give_one_copy() {
    let (harness, mut publisher) = start().await;
    let mut consumer = subscribed(&harness, &consumer(ACME, 0), &in_group("t/#")).await;
    consumer.subscribe(&in_group("t/+"), Qos::AtLeastOnce).await;
    publish_numbers(&mut publisher, "t/a", 0..3).await;
    assert_eq!(backlog(&harness.frontend, ACME).await.messages, 3);
}
