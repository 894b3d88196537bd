//! What is published, and what is refused because it is malformed.

use serde_json::{Value, json};
use tessera_mqtt::{ForwardedProperty, PayloadFormat, ProtocolVersion, Qos, ReasonCode};
use tessera_tenancy::{NewMessage, PublishOutcome, PublishRequest};

use super::rig::{ACME, Call, Rig, connect};

const ONE: &str = "/v1/messages";
const BATCH: &str = "/v1/messages/batch";

fn text(payload: &str, qos: u8) -> Value {
    json!({"topic": "t", "payload": payload, "qos": qos})
}

#[tokio::test]
async fn a_message_arrives_with_all_that_it_was_given() {
    let rig = Rig::start().await;
    assert_eq!(
        rig.post(ONE, &text("lost", 1)).await.summary(),
        "200 no_receivers"
    );
    let mut device = rig.subscriber("#").await;
    let whole = json!({
        "topic": "a/é", "payload_base64": "aGk=", "expiry_seconds": 4_000, "content_type": "text/plain", "response_topic": "r",
        "correlation_data_base64": "AP8=", "payload_is_utf8": true, "retain": null,
        "user_properties": [{"name": "k", "value": "2"}, {"name": "k", "value": "1"}],
    });
    assert_eq!(rig.post(ONE, &whole).await.summary(), "200 accepted");
    let got = device.receive().await;
    assert_eq!(
        (got.topic.as_str(), &got.payload[..], got.qos),
        ("a/é", &b"hi"[..], Qos::AtLeastOnce)
    );
    assert!(got.expiry_seconds.is_some_and(|left| left <= 4_000));
    let properties = [
        ForwardedProperty::PayloadFormat(PayloadFormat::Utf8),
        ForwardedProperty::ContentType("text/plain"),
        ForwardedProperty::ResponseTopic("r"),
        ForwardedProperty::CorrelationData(&[0, 255]),
        ForwardedProperty::User("k", "2"),
        ForwardedProperty::User("k", "1"),
    ];
    assert_eq!(got.properties.iter().collect::<Vec<_>>(), properties);

    let large: Vec<u8> = (0..=255).cycle().take(300_000).collect();
    let raw = Call::new("/v1/messages?topic=a%2Fb+c&qos=0", large.clone())
        .with("Content-Type", "image/png");
    assert_eq!(rig.send(&raw).await.summary(), "200 accepted");
    let got = device.receive().await;
    assert_eq!(
        (got.topic.as_str(), got.qos, got.payload == large),
        ("a/b c", Qos::AtMostOnce, true)
    );

    let chunks = Call::new(
        "/v1/messages?topic=kept&retain=true",
        "2\r\nhi\r\n1\r\n!\r\n0\r\n\r\n",
    );
    let chunks = chunks
        .with("Content-Length", "")
        .with("Transfer-Encoding", "chunked");
    assert_eq!(rig.send(&chunks).await.summary(), "200 accepted");
    assert_eq!(rig.subscriber("kept").await.payloads(1).await, ["hi!"]);
    assert_eq!(rig.frontend.tenant_live(ACME).unwrap().received, 4);
}

#[tokio::test]
async fn a_batch_arrives_in_its_order_or_not_at_all() {
    let rig = Rig::start().await;
    let mut device = rig.subscriber("t").await;
    let batch = |messages: Vec<Value>| json!({"messages": messages});
    for (messages, expected) in [
        (
            vec![text("no", 1), json!({"topic": "+", "payload": ""})],
            "/messages/1/topic",
        ),
        (
            vec![text("no", 1), json!({"topic": 1})],
            "/messages/1/topic",
        ),
        (vec![text("no", 1), text("no", 2)], "/messages/1/qos"),
        (vec![text("no", 1); 101], "/messages"),
        (Vec::new(), "/messages"),
    ] {
        assert_eq!(
            rig.post(BATCH, &batch(messages)).await.summary(),
            format!("422 validation_failed {expected}")
        );
    }
    let too_large = batch(vec![text(&"x".repeat(800_000), 1); 3]);
    assert_eq!(
        rig.post(BATCH, &too_large).await.summary(),
        "413 body_too_large"
    );

    let numbers: Vec<_> = (0..99).map(|number| number.to_string()).collect();
    let mut messages: Vec<_> = numbers.iter().map(|number| text(number, 1)).collect();
    messages.push(json!({"topic": "other", "payload": ""}));
    let answer = rig.post(BATCH, &batch(messages)).await;
    assert_eq!(
        answer.results(),
        [vec!["accepted"; 99], vec!["no_receivers"]].concat()
    );
    assert_eq!(device.payloads(99).await, numbers);
}

#[tokio::test]
async fn a_wrong_member_is_named() {
    let rig = Rig::start().await;
    let (mut http, long) = (rig.http().await, "x".repeat(65_536));
    for (change, pointer) in [
        (json!({"topic": "a/+"}), "/topic"),
        (json!({"topic": "#"}), "/topic"),
        (json!({"topic": ""}), "/topic"),
        (json!({"topic": "$SYS/events/x"}), "/topic"),
        (json!({"topic": "$delayed/5/x"}), "/topic"),
        (json!({"topic": "$share/g/t"}), "/topic"),
        (json!({"topic": "a\u{0}"}), "/topic"),
        (json!({"topic": "a\u{ffff}"}), "/topic"),
        (json!({"topic": long}), "/topic"),
        (json!({"payload": null}), "/payload"),
        (json!({"payload": {"a": 1}}), "/payload"),
        (json!({"payload_base64": "AA=="}), "/payload_base64"),
        (
            json!({"payload": null, "payload_base64": "A"}),
            "/payload_base64",
        ),
        (
            json!({"payload": null, "payload_base64": "/w==", "payload_is_utf8": true}),
            "/payload_is_utf8",
        ),
        (json!({"qos": 2}), "/qos"),
        (json!({"qos": 3}), "/qos"),
        (json!({"qos": -1}), "/qos"),
        (json!({"expiry_seconds": 0}), "/expiry_seconds"),
        (json!({"expiry_seconds": 1_u64 << 32}), "/expiry_seconds"),
        (json!({"content_type": "\n"}), "/content_type"),
        (json!({"response_topic": "#"}), "/response_topic"),
        (json!({"correlation_data": long}), "/correlation_data"),
        (
            json!({"user_properties": vec![json!({"name": "", "value": ""}); 129]}),
            "/user_properties",
        ),
        (
            json!({"user_properties": [{"name": "", "value": "\u{0}"}]}),
            "/user_properties/0/value",
        ),
        (
            json!({"user_properties": [{"name": ""}]}),
            "/user_properties/0/value",
        ),
        (json!({"a/b": 1}), "/a~1b"),
    ] {
        let mut body = text("no", 1);
        body.as_object_mut()
            .unwrap()
            .extend(change.as_object().unwrap().clone());
        assert_eq!(
            http.call(&Call::json(ONE, &body)).await.summary(),
            format!("422 validation_failed {pointer}")
        );
    }
    assert_eq!(rig.frontend.tenant_live(ACME).unwrap().received, 0);
}

#[tokio::test]
async fn garbage_is_refused_with_its_cause() {
    let rig = Rig::start().await;
    let right = || Call::json(ONE, &text("no", 1));
    for (call, expected) in [
        (Call::new(ONE, ""), "400 malformed_json"),
        (
            Call::new(ONE, b"{\"topic\": \"\xff\"}".to_vec()),
            "400 malformed_json",
        ),
        (Call::new(ONE, r#"{"topic": 1, "#), "400 malformed_json"),
        (
            Call::new(ONE, r#"{"topic": "a", "topic": "b", "payload": ""}"#),
            "400 malformed_json",
        ),
        (Call::new(ONE, "[".repeat(100_000)), "400 malformed_json"),
        (Call::new(ONE, "[]"), "422 validation_failed"),
        (Call::new(ONE, "{}"), "422 validation_failed /topic"),
        (
            Call::new("/v1/messages?topic=%23", ""),
            "422 validation_failed /topic",
        ),
        (
            Call::new("/v1/messages?topic=%FF", ""),
            "400 invalid_parameter",
        ),
        (
            Call::new("/v1/messages?topic=a&topic=b", ""),
            "400 invalid_parameter",
        ),
        (
            Call::new("/v1/messages?topic=a&qos=many", ""),
            "400 invalid_parameter",
        ),
        (
            Call::new("/v1/messages?topic=a&other=1", ""),
            "400 invalid_parameter",
        ),
        (Call::new("/v1/messages?qos=1", ""), "400 invalid_parameter"),
        (
            Call::new("/v1/messages/batch?topic=a", ""),
            "400 invalid_parameter",
        ),
        (Call::new("/v1/other", ""), "404 not_found"),
        (
            right().with("Content-Type", "text/plain"),
            "415 unsupported_media_type",
        ),
        (
            right().with("Content-Encoding", "gzip"),
            "415 unsupported_media_type",
        ),
        (
            right().with("Idempotency-Key", "k"),
            "422 validation_failed /qos",
        ),
        (
            right().with("Idempotency-Key", &"k".repeat(256)),
            "400 malformed_request",
        ),
        (
            right()
                .with("Content-Length", "")
                .with("Transfer-Encoding", "chunked"),
            "400 malformed_request",
        ),
        (
            right().with("Content-Length", "99999999999999"),
            "413 body_too_large packet_bytes_max",
        ),
    ] {
        assert_eq!(rig.send(&call).await.summary(), expected, "{}", call.head());
    }
    assert_eq!(rig.frontend.tenant_live(ACME).unwrap().received, 0);
}

#[tokio::test]
async fn a_repeat_with_an_idempotency_key_delivers_nothing_again() {
    let rig = Rig::start().await;
    let mut device = rig.subscriber("t").await;
    let keyed = |key, payload| Call::json(ONE, &text(payload, 2)).with("Idempotency-Key", key);
    let respelled = Call::new(
        ONE,
        r#"{ "qos": 2, "payload_base64": "YQ==", "topic": "t" }"#,
    )
    .with("Idempotency-Key", "1");
    let batch = Call::json(BATCH, &json!({"messages": [text("c", 2), text("d", 2)]}))
        .with("Idempotency-Key", "1");
    for call in [
        keyed("1", "a"),
        keyed("1", "a"),
        respelled,
        keyed("1", "b"),
        keyed("2", "a"),
        keyed("1", "a").by("acme.a:b"),
        batch.clone(),
        batch,
    ] {
        assert_eq!(rig.send(&call).await.status, 200, "{call:?}");
    }
    // These take the session from each other, so each may have to be repeated.
    let until_accepted = async || {
        while let status @ (201..) = rig.send(&keyed("3", "e")).await.status {
            assert!(matches!(status, 503 | 504), "{status}");
        }
    };
    tokio::join!(until_accepted(), until_accepted(), until_accepted());
    rig.post(ONE, &text("end", 1)).await;
    assert_eq!(
        device.payloads(8).await,
        ["a", "b", "a", "a", "c", "d", "e", "end"]
    );
    // Only the device has caused an event.
    assert_eq!(*rig.events.0.lock(), ["tessera.client.connected.v1"]);
}

#[tokio::test]
async fn the_control_plane_publishes_with_all_rights_also_for_an_offline_session() {
    let rig = Rig::start().await;
    let mut stored = connect(ProtocolVersion::V311, "stored");
    stored.clean_start = false;
    rig.device(stored.clone()).await.0.subscribe("t").await;
    let request = |payload, qos, key: Option<&str>| PublishRequest {
        messages: vec![serde_json::from_value::<NewMessage>(text(payload, qos)).unwrap()],
        idempotency_key: key.map(str::to_owned),
    };
    for request in [
        request("a", 2, Some("k")),
        request("a", 2, Some("k")),
        request("b", 1, None),
    ] {
        assert_eq!(
            rig.publisher.publish_for_api(ACME, request).await,
            Ok(vec![Ok(PublishOutcome::Accepted)])
        );
    }
    assert_eq!(rig.device(stored).await.0.payloads(2).await, ["a", "b"]);
    let unknown = tessera_tenancy::TenantId::from_bytes([7; 16]);
    let refused = rig
        .publisher
        .publish_for_api(unknown, request("no", 1, None))
        .await;
    assert_eq!(refused.unwrap_err().code.as_str(), "nodes_unavailable");
}

#[tokio::test]
async fn a_device_may_not_have_the_identifier_of_an_inner_connection() {
    let rig = Rig::start().await;
    let (_, reason) = rig.device(connect(ProtocolVersion::V5, "$http-mine")).await;
    assert_eq!(reason, ReasonCode::ClientIdentifierNotValid);
}
