//! A node finds dead letters that remain, and a backlog that grows old.

use std::time::Duration;

use super::*;
use crate::client::message;
use crate::findings::next_storage;

#[tokio::test(start_paused = true)]
async fn dead_letters_and_an_old_backlog_are_found_until_they_are_gone() {
    let (harness, mut publisher) = start().await;
    let topic = integration::dead_letter_topic(ID);
    let keeper = subscribed(&harness, &dead_letter_session(), &topic).await;
    keeper.farewell().await;
    leave_subscribed(&harness, "t/#").await;
    let mut worker = harness.connected(&consumer(ACME, 16)).await;
    worker
        .publish_message(message(&topic, "p", Qos::AtLeastOnce))
        .await;
    publish_numbers(&mut publisher, "t/1", 0..1).await;
    let mut meter = harness.frontend.usage_meter();
    let found = next_storage(&mut meter).await;
    assert_eq!(
        (found.dead_letters.unwrap().messages, found.oldest_backlog),
        (1, None)
    );

    tokio::time::sleep(Duration::from_secs(30)).await;
    assert!(next_storage(&mut meter).await.oldest_backlog.is_some());

    let mut consumer = harness.connected(&consumer(ACME, 0)).await;
    consumer.receive_payload().await;
    let found = next_storage(&mut meter).await;
    assert_eq!(
        (found.dead_letters.unwrap().messages, found.oldest_backlog),
        (1, None)
    );
}
