//! Of an integration's connections, only messages are metered. So a tenant without devices has no usage, and owes no base price.

use std::time::Duration;

use tessera_tenancy::Meters;

use super::*;
use crate::meters;

#[tokio::test(start_paused = true)]
async fn an_integration_without_messages_uses_nothing() {
    for filter in both_filters() {
        let harness = Harness::start().await;
        harness.change(set_filters(ACME, &["t/#"]));
        let mut reader = harness.frontend.meter_reader();
        let dead_letters = integration::dead_letter_topic(ID);
        let keeper = subscribed(&harness, &dead_letter_session(), &dead_letters).await;
        keeper.farewell().await;
        let mut idle = subscribed(&harness, &consumer(ACME, 0), &filter).await;
        tokio::time::advance(Duration::from_secs(3)).await;
        idle.expect_nothing().await;
        idle.unsubscribe("t/former").await;
        assert_eq!(reader.read(0), []);
        idle.farewell().await;
        assert_eq!(reader.read(1), []);

        // The operator still sees the node's whole traffic.
        let metrics = harness.frontend.metrics();
        assert!(metrics.bytes_received.get() > 0 && metrics.bytes_sent.get() > 0);
    }
}

#[tokio::test(start_paused = true)]
async fn the_messages_from_and_to_an_integration_are_metered() {
    let (harness, mut publisher) = start().await;
    let mut reader = harness.frontend.meter_reader();
    let mut consumer = subscribed(&harness, &consumer(ACME, 0), "t/#").await;
    // The second payload is written in parts.
    for bytes in [100, 300_000] {
        let payload = "x".repeat(bytes);
        meters::read(&mut reader, 0);
        publisher.publish_acknowledged("t/a", &payload).await;
        consumer.receive().await;
        consumer.expect_nothing().await;
        let used = meters::read(&mut reader, 0);
        assert_eq!(used.messages_out, 1);
        let with_stamp = bytes as u64..bytes as u64 + 200;
        assert!(with_stamp.contains(&used.bytes_out), "{used:?}");
    }

    harness.change(set_inward_filters(ACME, &["in"]));
    consumer.publish_acknowledged("in", "12345678").await;
    let Meters {
        messages_in,
        bytes_in,
        bytes_out,
        ..
    } = meters::read(&mut reader, 0);
    assert_eq!((messages_in, bytes_in, bytes_out), (1, 10, 0));
}
