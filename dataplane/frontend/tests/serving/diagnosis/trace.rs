//! Traces of a client and of a topic filter.

use tessera_mqtt::{ProtocolVersion, Qos, ReasonCode};
use tessera_tenancy::diagnosis::{
    DiagnosisRequest, DiagnosisResponse, NodeTraceRecord, TraceSubject,
};
use tessera_tenancy::{Action, Effect, NodeRequestId};

use super::diagnose;
use crate::client::{Hello, text};
use crate::harness::{ACME, BETA, Harness, password, set_policy};

/// Takes the records of a trace in the tenant `acme`. The first call starts it.
async fn take(harness: &Harness, subject: &TraceSubject) -> Vec<NodeTraceRecord> {
    let request = DiagnosisRequest::Trace {
        trace: NodeRequestId::from_bytes([7; 16]),
        subject: subject.clone(),
    };
    let DiagnosisResponse::Trace(page) = diagnose(harness, ACME, request).await else {
        panic!("the response is a page of a trace")
    };
    page.records
}

/// What happens meanwhile, each record as its kind and those of client, packet, topic and reason that it has. It keeps
/// asking, as a control plane does, so that the trace is not forgotten on a slow machine.
async fn traced(
    harness: &Harness,
    subject: TraceSubject,
    meanwhile: impl Future<Output = ()>,
) -> (Vec<String>, Vec<NodeTraceRecord>) {
    let mut records = take(harness, &subject).await;
    let (mut meanwhile, mut is_over) = (std::pin::pin!(meanwhile), false);
    let mut rounds = tokio::time::interval(std::time::Duration::from_millis(200));
    while !is_over {
        is_over = tokio::select! {
            () = &mut meanwhile => true,
            _ = rounds.tick() => false,
        };
        records.extend(take(harness, &subject).await);
    }
    let line = |of: &NodeTraceRecord| {
        let parts = [&of.client_id, &of.packet, &of.topic, &of.reason]
            .into_iter()
            .flatten();
        parts.fold(of.kind.as_str().to_owned(), |line, part| line + " " + part)
    };
    (records.iter().map(line).collect(), records)
}

#[tokio::test(start_paused = true)]
async fn a_trace_of_a_client_has_its_whole_story_but_no_secret_and_nobody_else() {
    let harness = Harness::start().await;
    let statements = [
        (Effect::Allow, Action::Publish, "a"),
        (Effect::Allow, Action::Subscribe, "a"),
    ];
    harness.change(set_policy(ACME, "one", &statements));
    let hello = Hello {
        version: ProtocolVersion::V311,
        ..Hello::new(ACME, "c")
    };
    let secret = password(ACME, "one");
    let story = async {
        let mut confused = harness.device().await;
        let misplaced = Some(text(&format!("acme.{secret}")));
        let refused = confused.hello_with(&hello, |connect| connect.username = misplaced);
        assert_eq!(refused.await.reason, ReasonCode::NotAuthorized);
        for other in [Hello::new(BETA, "c"), Hello::new(ACME, "other")] {
            harness.connected(&other).await.farewell().await;
        }
        let mut device = harness.connected(&hello).await;
        device.subscribe("#", Qos::AtMostOnce).await;
        device.publish_acknowledged("b", "denied").await;
        device.publish_acknowledged("a", "unheard").await;
        device.subscribe("a", Qos::AtMostOnce).await;
        device.publish("a", "heard", Qos::AtMostOnce, 0).await;
        assert_eq!(device.receive_payload().await, "heard");
        device.farewell().await;
    };
    let (lines, records) = traced(&harness, TraceSubject::ClientId("c".to_owned()), story).await;
    let expected = [
        "refused c CONNECT unknown_user",
        "received c CONNECT",
        "sent c CONNACK",
        "received c SUBSCRIBE",
        "sent c SUBACK unspecified_error",
        "received c PUBLISH b",
        "refused c PUBLISH b not_authorized",
        "sent c PUBACK",
        "received c PUBLISH a",
        "dropped c PUBLISH a no_receivers",
        "sent c PUBACK",
        "received c SUBSCRIBE",
        "sent c SUBACK",
        "received c PUBLISH a",
        "sent c PUBLISH a",
        "received c DISCONNECT",
        "closed c disconnected",
    ];
    assert_eq!(lines, expected);
    assert_eq!(records[14].message.as_ref().unwrap().payload, b"heard");
    assert!(!format!("{records:?}").contains(&secret));
}

#[tokio::test(start_paused = true)]
async fn a_trace_of_a_filter_follows_messages_also_behind_older_aliases() {
    let harness = Harness::start().await;
    let mut sleeper = harness.connected(&Hello::persistent(ACME, "sleeper")).await;
    sleeper.subscribe("a/#", Qos::AtMostOnce).await;
    sleeper.farewell().await;
    let mut reader = harness.device().await;
    let hello = Hello::new(ACME, "reader");
    reader
        .hello_with(&hello, |connect| connect.topic_alias_maximum = 4)
        .await;
    reader.subscribe("#", Qos::AtMostOnce).await;
    let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
    let mut neighbour = harness.connected(&Hello::new(BETA, "neighbour")).await;
    publisher.publish_acknowledged("a/1", "before").await;
    reader.receive().await;
    let messages = async {
        neighbour.publish_acknowledged("a/1", "foreign").await;
        for topic in ["b", "a/1"] {
            publisher.publish_acknowledged(topic, "traced").await;
            assert_eq!(reader.receive().await.topic.name().is_some(), topic == "b");
        }
    };
    let (mut lines, _) = traced(&harness, TraceSubject::Filter("a/+".to_owned()), messages).await;
    // The reader's task may write before the publisher's has come to the other receiver.
    lines.sort();
    let expected = [
        "dropped sleeper PUBLISH a/1 offline",
        "received publisher PUBLISH a/1",
        "sent reader PUBLISH a/1",
    ];
    assert_eq!(lines, expected);
}

#[tokio::test(start_paused = true)]
async fn a_reader_that_takes_bytes_in_pieces_has_each_message_recorded_once() {
    let harness = Harness::start().await;
    let mut reader = harness.connected(&Hello::new(ACME, "reader")).await;
    reader.subscribe("t", Qos::AtLeastOnce).await;
    let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
    // Together they are more than the network takes at once.
    let payloads = ('a'..='h').map(|letter| letter.to_string().repeat(500_000));
    let messages = async {
        for payload in payloads.clone() {
            publisher.publish_acknowledged("t", &payload).await;
        }
        for payload in payloads {
            assert!(reader.receive_payload().await == payload);
        }
    };
    let (_, records) = traced(
        &harness,
        TraceSubject::ClientId("reader".to_owned()),
        messages,
    )
    .await;
    let sent = records.into_iter().filter_map(|record| record.message);
    let first_bytes: Vec<_> = sent.map(|message| message.payload[0]).collect();
    assert_eq!(first_bytes, b"abcdefgh");
}
