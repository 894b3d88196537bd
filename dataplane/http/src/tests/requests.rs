//! Requests to devices, and their responses.

use serde_json::{Value, json};
use tessera_mqtt::{ForwardedProperties, ForwardedProperty, Message, Packet, ProtocolVersion};
use tessera_tenancy::Action;

use super::rig::{ACME, Call, Rig, connect, message};

fn request(more: &Value) -> Call {
    let mut body =
        json!({"topic": "down", "payload": "?", "response_topic": "up", "timeout_seconds": 30});
    body.as_object_mut()
        .unwrap()
        .extend(more.as_object().unwrap().clone());
    Call::json("/v1/requests", &body)
}

/// It has the payload and the properties of the request.
fn echo(request: Message) -> Message {
    assert!(
        request
            .properties
            .iter()
            .any(|property| property == ForwardedProperty::ResponseTopic("up"))
    );
    Message {
        payload: request.payload,
        properties: request.properties,
        ..message("up", b"")
    }
}

#[tokio::test]
async fn each_request_gets_the_response_with_its_correlation_data() {
    let rig = Rig::start().await;
    let mut device = rig.subscriber("down").await;
    let responding = async {
        let (first, second) = (device.receive().await, device.receive().await);
        assert!(first.expiry_seconds.is_some_and(|left| left <= 30));
        let mut foreign = message("up", b"foreign");
        foreign.properties =
            ForwardedProperties::from_properties([ForwardedProperty::CorrelationData(&[0; 16])])
                .unwrap();
        for response in [
            message("up", b"unasked"),
            foreign,
            echo(second),
            echo(first),
        ] {
            device.publish(response).await;
        }
    };
    let pairs = json!([{"name": "k", "value": "v"}]);
    let long = "x".repeat(200_000);
    let text =
        request(&json!({"payload": long, "content_type": "text/plain", "user_properties": pairs}));
    let binary = request(&json!({"payload": null, "payload_base64": "/w==", "qos": 0}));
    let (text, binary, ()) = tokio::join!(rig.send(&text), rig.send(&binary), responding);
    assert_eq!(
        text.body,
        json!({"topic": "up", "payload": long, "content_type": "text/plain", "user_properties": pairs})
    );
    assert_eq!(
        binary.body,
        json!({"topic": "up", "payload_base64": "/w=="})
    );
    until_subscriptions(&rig, 1).await;
}

#[tokio::test]
async fn a_device_with_mqtt_3_responds_with_the_first_message_that_is_not_retained() {
    let rig = Rig::start().await;
    let stale = json!({"topic": "up", "payload": "stale", "retain": true});
    assert_eq!(rig.post("/v1/messages", &stale).await.status, 200);
    let mut device = rig.device(connect(ProtocolVersion::V311, "old")).await.0;
    device.subscribe("down").await;
    let responding = async {
        assert!(matches!(device.next().await, Packet::Publish(_)));
        device.publish(message("up", b"fresh")).await;
    };
    let call = request(&json!({"match": "any"}));
    assert_eq!(
        tokio::join!(rig.send(&call), responding).0.body["payload"],
        "fresh"
    );
}

#[tokio::test]
async fn a_request_without_a_response_says_why() {
    let rig = Rig::start().await;
    for (more, expected) in [
        (json!({}), "409 no_receivers"),
        (
            json!({"timeout_seconds": 0}),
            "422 validation_failed /timeout_seconds",
        ),
        (
            json!({"timeout_seconds": 31}),
            "422 validation_failed /timeout_seconds",
        ),
        (
            json!({"response_topic": "up/+"}),
            "422 validation_failed /response_topic",
        ),
        (
            json!({"response_topic": "$SYS/x"}),
            "422 validation_failed /response_topic",
        ),
        (
            json!({"response_topic": "down"}),
            "422 validation_failed /response_topic",
        ),
        (json!({"qos": 2}), "422 validation_failed /qos"),
        (json!({"retain": true}), "422 validation_failed /retain"),
        (json!({"match": "all"}), "422 validation_failed /match"),
    ] {
        assert_eq!(rig.send(&request(&more)).await.summary(), expected);
    }
    let (mut device, call) = (rig.subscriber("down").await, request(&json!({})));
    for allowed in [(Action::Publish, "down"), (Action::Subscribe, "up")] {
        rig.allow_only(&[allowed]);
        assert_eq!(rig.send(&call).await.summary(), "403 forbidden");
    }
    rig.allow_only(&[(Action::Publish, "down"), (Action::Subscribe, "up")]);

    // A caller that gives up leaves no subscription behind.
    tokio::select! {
        answer = rig.send(&call) => panic!("{answer:?}"),
        _ = device.receive() => {}
    }
    until_subscriptions(&rig, 1).await;

    let silent = async {
        device.receive().await;
        tokio::time::pause();
    };
    let answer = tokio::join!(rig.send(&call), silent).0;
    assert_eq!(answer.summary(), "504 no_response");
    assert_eq!(answer.body["detail"], "no response came within 30 s");
}

#[tokio::test]
async fn a_request_gets_no_response_after_its_login_is_revoked() {
    let rig = Rig::start().await;
    let mut device = rig.subscriber("down").await;
    let responding = async {
        let response = echo(device.receive().await);
        rig.revoke_backend();
        device.publish(response).await;
    };
    let call = request(&json!({}));
    assert_eq!(
        tokio::join!(rig.send(&call), responding).0.summary(),
        "504 no_response"
    );
}

#[tokio::test]
async fn requests_that_match_any_message_take_turns_whatever_their_logins() {
    let rig = Rig::start().await;
    let mut device = rig.subscriber("down").await;
    let responding = async {
        for _ in 0..3 {
            let payload = device.receive().await.payload;
            let mut foreign = message("up", b"for somebody else");
            foreign.properties =
                ForwardedProperties::from_properties([ForwardedProperty::CorrelationData(b"7")])
                    .unwrap();
            device.publish(foreign).await;
            device
                .publish(Message {
                    payload,
                    ..message("up", b"")
                })
                .await;
        }
    };
    let ask = async |text: &str, login: &str| {
        let call = request(&json!({"match": "any", "payload": text})).by(login);
        assert_eq!(rig.send(&call).await.body["payload"], text);
    };
    tokio::join!(
        ask("1", "acme.backend"),
        ask("2", "acme.backend"),
        ask("3", "acme.a:b"),
        responding
    );
    until_subscriptions(&rig, 1).await;
}

#[tokio::test]
async fn the_response_to_a_request_that_was_given_up_reaches_no_other() {
    let rig = Rig::start().await;
    let mut device = rig.subscriber("down").await;
    let patient = request(&json!({"match": "any", "payload": "patient"}));
    let hasty = request(&json!({"match": "any", "timeout_seconds": 2}));
    for has_timed_out in [true, false] {
        if has_timed_out {
            let (answer, _) = tokio::join!(rig.send(&hasty), device.receive());
            assert_eq!(answer.summary(), "504 no_response");
        } else {
            tokio::select! {
                answer = rig.send(&patient) => panic!("{answer:?}"),
                _ = device.receive() => {}
            }
        }
        assert_eq!(rig.send(&hasty).await.summary(), "429 rate_limited");
        let responding = async {
            device.publish(message("up", b"late")).await;
            assert_eq!(device.receive().await.payload, "patient");
            device.publish(message("up", b"own")).await;
        };
        assert_eq!(
            tokio::join!(rig.send(&patient), responding).0.body["payload"],
            "own"
        );
    }
}

async fn until_subscriptions(rig: &Rig, count: usize) {
    while rig.frontend.tenant_live(ACME).unwrap().subscriptions != count {
        tokio::task::yield_now().await;
    }
}
