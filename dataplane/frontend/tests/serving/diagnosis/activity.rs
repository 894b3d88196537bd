//! What a node counts for each client. No tenant here has an event log.

use tessera_frontend::Frontend;
use tessera_mqtt::Qos;
use tessera_tenancy::client_activity::{Activity, LossCount, LossKind};
use tessera_tenancy::diagnosis::{DiagnosisRequest, DiagnosisResponse};
use tessera_tenancy::stored::ShownBytes;
use tessera_tenancy::{Action, Effect};

use super::{diagnose, diagnose_on};
use crate::client::Hello;
use crate::harness::{ACME, BETA, Harness, set_policy};

pub(crate) async fn activity(
    node: &Frontend,
    tenant: u8,
    client: &str,
    with_payload: bool,
) -> Activity {
    let client_id = client.to_owned();
    let request = DiagnosisRequest::Activity {
        client_id,
        with_payload,
    };
    let DiagnosisResponse::Activity(activity) = diagnose_on(node, tenant, request).await else {
        panic!("the response is an activity")
    };
    *activity
}

fn summary(losses: &[LossCount]) -> Vec<(LossKind, u64)> {
    let mut summary = Vec::from_iter(losses.iter().map(|of| (of.kind, of.count)));
    summary.sort();
    summary
}

#[tokio::test(start_paused = true)]
async fn messages_are_counted_on_every_path_and_outlive_the_connection() {
    let harness = Harness::start().await.unhurried();
    let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
    publisher.retain("t", "retained").await;
    for (mut hello, name) in Hello::of_every_kind(ACME, "")
        .into_iter()
        .zip(["a", "b", "c", "d"])
    {
        (hello.client, hello.keep_alive) = (name, 601);
        if hello.version.is_v5() {
            // So messages wait in a queue.
            hello.receive_maximum = 1;
        }
        let mut device = harness.connected(&hello).await;
        device.publish("other", "1", Qos::AtMostOnce, 0).await;
        device.publish_acknowledged("other", "2").await;
        device.subscribe("t", Qos::AtLeastOnce).await;
        device.receive().await;
        publisher.publish("t", "x", Qos::AtMostOnce, 0).await;
        for _ in 0..3 {
            publisher.publish_acknowledged("t", "x").await;
        }
        device.receive_all(4).await;
        device.expect_nothing().await;
        let online = activity(&harness.frontend, ACME, name, false).await;
        let counts = online.connection.unwrap();
        assert_eq!(
            (
                counts.published,
                counts.delivered,
                counts.keep_alive_seconds
            ),
            (2, 5, 601)
        );
        assert!(
            counts.last_published_ms.is_some()
                && counts.last_published_ms <= counts.last_delivered_ms
        );
        assert_eq!((online.will, online.ended), (None, None));

        device.hang_up().await;
        let offline = activity(&harness.frontend, ACME, name, false).await;
        let ended = offline.ended.unwrap();
        assert_eq!(
            (offline.connection, &*ended.cause),
            (None, "connection_lost")
        );
        assert_eq!(ended.counts.unwrap().delivered, 5);
        assert_eq!(
            activity(&harness.frontend, BETA, name, true).await,
            Activity::default()
        );
    }
}

#[tokio::test(start_paused = true)]
async fn the_will_is_that_of_the_current_connection_and_has_its_payload_only_on_request() {
    let harness = Harness::start().await;
    let mut hello = Hello::persistent(ACME, "c");
    let _first = harness.connected(&hello.watched()).await;
    (hello.will, hello.will_delay) = (Some(("gone", "gone")), 7);
    let _second = harness.connected(&hello).await;
    for with_payload in [false, true] {
        let found = activity(&harness.frontend, ACME, "c", with_payload).await;
        let will = found.will.unwrap();
        assert_eq!(
            (&*will.topic, will.delay_seconds, will.size),
            ("gone", 7, 4)
        );
        assert_eq!(will.payload, with_payload.then(|| ShownBytes::of(b"gone")));
        assert_eq!(found.ended.unwrap().cause, "taken_over");
    }
}

#[tokio::test(start_paused = true)]
async fn every_denial_and_drop_is_counted_and_a_busy_client_hides_no_other() {
    use LossKind::{Delivery, Publish, Subscribe};

    let harness = Harness::start().await.unhurried();
    harness.change(set_policy(
        ACME,
        "two",
        &[(Effect::Allow, Action::Publish, "t")],
    ));
    let (mut small, bytes_max) = (harness.device().await, std::num::NonZeroU32::new(200));
    let hello = Hello::new(ACME, "small");
    small
        .hello_with(&hello, |connect| connect.packet_bytes_max = bytes_max)
        .await;
    small.subscribe("t", Qos::AtLeastOnce).await;
    for (name, denials) in [("busy", 300), ("quiet", 1), ("busy", 20)] {
        let mut device = harness.connected(&hello.named(name).by("two")).await;
        for _ in 0..denials {
            device.publish("secret", "x", Qos::AtMostOnce, 0).await;
        }
        device.subscribe("secret", Qos::AtMostOnce).await;
        device.publish_acknowledged("t", &"x".repeat(300)).await;
        device.farewell().await;
    }
    for (name, topic, expected) in [
        ("busy", "secret", vec![(Publish, 320), (Subscribe, 2)]),
        ("quiet", "secret", vec![(Publish, 1), (Subscribe, 1)]),
        ("small", "t", vec![(Delivery, 3)]),
    ] {
        let losses = activity(&harness.frontend, ACME, name, false).await.losses;
        assert_eq!(
            (summary(&losses), losses[0].topic.as_deref()),
            (expected, Some(topic))
        );
    }
    for (by_client, expected) in [
        (false, vec![(Publish, 321), (Subscribe, 3), (Delivery, 3)]),
        (
            true,
            vec![
                (Publish, 1),
                (Publish, 320),
                (Subscribe, 1),
                (Subscribe, 2),
                (Delivery, 3),
            ],
        ),
    ] {
        let request = DiagnosisRequest::Losses { by_client };
        let DiagnosisResponse::Losses(losses) = diagnose(&harness, ACME, request).await else {
            panic!("the response has losses")
        };
        assert_eq!(summary(&losses.counts), expected);
    }
}
