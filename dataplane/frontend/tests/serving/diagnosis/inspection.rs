//! The facts about a client and a topic.

use tessera_mqtt::Qos;
use tessera_tenancy::diagnosis::{DiagnosisRequest, DiagnosisResponse, Inspection, Sharing};

use super::diagnose;
use crate::client::Hello;
use crate::harness::{ACME, BETA, Harness};

pub(crate) async fn inspect(
    harness: &Harness,
    tenant: u8,
    client: &str,
    topic: &str,
) -> Inspection {
    let (client_id, topic) = (client.to_owned(), topic.to_owned());
    let request = DiagnosisRequest::Inspect { client_id, topic };
    let DiagnosisResponse::Inspection(inspection) = diagnose(harness, tenant, request).await else {
        panic!("the response is an inspection")
    };
    *inspection
}

#[tokio::test(start_paused = true)]
async fn subscriptions_are_found_wherever_they_are_kept_and_only_in_their_tenant() {
    let harness = Harness::start().await;
    for hello in [Hello::new(ACME, "c"), Hello::persistent(ACME, "c")] {
        let mut member = harness.connected(&hello.named("member")).await;
        member.subscribe("$share/g/a/#", Qos::AtLeastOnce).await;
        let mut device = harness.connected(&hello).await;
        for filter in ["$share/g/a/#", "a/B", "x/y/z"] {
            device.subscribe(filter, Qos::AtLeastOnce).await;
        }
        device.subscribe("a/+", Qos::AtMostOnce).await;
        let found = inspect(&harness, ACME, "c", "a/b").await.client.unwrap();
        let matching = found
            .matching
            .iter()
            .map(|of| (&*of.filter, of.qos, of.sharing));
        let expected = [
            ("a/+", 0, Sharing::Own),
            ("$share/g/a/#", 1, Sharing::Members(2)),
        ];
        assert_eq!(matching.collect::<Vec<_>>(), expected);
        assert_eq!(
            (found.nearest.as_deref(), found.is_complete),
            (Some("a/B"), true)
        );
        assert_eq!(inspect(&harness, BETA, "c", "a/b").await.client, None);
        device.farewell().await;
        member.farewell().await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_client_that_does_not_acknowledge_and_a_message_that_is_too_large_are_seen() {
    let harness = Harness::start().await;
    let hello = Hello {
        receive_maximum: 1,
        ..Hello::new(ACME, "small")
    };
    let mut small = harness.device().await;
    let bytes_max = std::num::NonZeroU32::new(200);
    small
        .hello_with(&hello, |connect| connect.packet_bytes_max = bytes_max)
        .await;
    small.subscribe("t", Qos::AtLeastOnce).await;
    let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
    publisher.publish_acknowledged("t", &"x".repeat(300)).await;
    let before = inspect(&harness, ACME, "small", "t").await;
    assert!(!before.is_retained && !before.client.unwrap().is_window_full);
    let drops = before
        .drops
        .iter()
        .map(|of| (&*of.reason, of.client_id.as_deref(), of.topic.as_deref()));
    assert_eq!(
        drops.collect::<Vec<_>>(),
        [("too_large", Some("small"), Some("t"))]
    );
    assert_eq!(inspect(&harness, BETA, "small", "t").await.drops, []);

    publisher.retain("t", "never acknowledged").await;
    let after = inspect(&harness, ACME, "small", "t").await;
    assert!(after.is_retained && after.client.unwrap().is_window_full);
}
