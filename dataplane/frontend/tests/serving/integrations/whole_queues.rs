//! The queues of an integration are found and read like any other.

use tessera_mqtt::ForwardedProperties;
use tessera_tenancy::queues::QueueName;
use tessera_tenancy::stored::{QueueEntry, StoredRequest, StoredResponse};

use super::*;
use crate::client::message;
use crate::stored::ask;

/// Each queue with its only message.
async fn all_queues(harness: &Harness) -> Vec<(QueueName, QueueEntry)> {
    let (after, limit) = (None, 9);
    let listed = ask(
        &harness.frontend,
        StoredRequest::ListQueues { after, limit },
    );
    let StoredResponse::Queues { queues, next: None } = listed.await else {
        panic!("one page has all queues")
    };
    let mut all = Vec::new();
    for queue in queues {
        let request = StoredRequest::ReadQueue {
            queue: queue.name.clone(),
            from: 0,
            limit,
            offset: 0,
        };
        let StoredResponse::QueueEntries { entries, .. } = ask(&harness.frontend, request).await
        else {
            panic!("a listed queue can be read")
        };
        let [entry] = entries.try_into().unwrap();
        all.push((queue.name, entry));
    }
    all
}

#[tokio::test(start_paused = true)]
async fn a_backlog_is_read_with_its_stamps() {
    for filter in both_filters() {
        let (harness, mut publisher) = start().await;
        leave_subscribed(&harness, &filter).await;
        publish_numbers(&mut publisher, "t/1", 0..1).await;
        let [(name, entry)] = all_queues(&harness).await.try_into().unwrap();
        assert_eq!(name.integration(), Some(ID));
        let stamp: Stamp = entry.note.unwrap().parse().unwrap();
        assert_eq!(stamp.client_id.as_deref(), Some("sensor"));
    }
}

#[tokio::test(start_paused = true)]
async fn a_dead_letter_is_read_with_its_note_also_if_its_properties_are_too_large() {
    let (harness, _publisher) = start().await;
    let topic = integration::dead_letter_topic(ID);
    let keeper = subscribed(&harness, &dead_letter_session(), &topic).await;
    keeper.farewell().await;
    let (mut letter, long) = (message(&topic, "p", Qos::AtLeastOnce), "x".repeat(40_000));
    let properties = [long.as_str(), "the note"].map(|value| ForwardedProperty::User("n", value));
    letter.properties = ForwardedProperties::from_properties(properties).unwrap();
    let mut worker = harness.connected(&consumer(ACME, 16)).await;
    worker.publish_message(letter).await;
    let [(name, entry)] = all_queues(&harness).await.try_into().unwrap();
    assert!(name.has_dead_letters() && entry.message.properties.is_none());
    assert_eq!(entry.note.as_deref(), Some("the note"));
}
