//! The tenant's limits and settings, and the bounds of the node.

use serde_json::json;
use tessera_mqtt::{ProtocolVersion, ReasonCode};
use tessera_tenancy::{
    LimitCode, LimitValues, MaximumQos, OverRate, ProtocolVersions, QueueOverflow, RetainAvailable,
    TenantSettings,
};

use super::rig::{ACME, Call, Rig, connect};
use crate::publisher::Kind;
use crate::routes::ERROR_DELAY;

fn raw(query: &str, bytes: usize) -> Call {
    Call::new(&format!("/v1/messages?topic={query}"), vec![b'x'; bytes])
}

fn once(key: &str) -> Call {
    raw("t&qos=2", 1).with("Idempotency-Key", key)
}

#[tokio::test]
async fn a_changed_limit_or_setting_holds_for_the_next_request() {
    let rig = Rig::start().await;
    assert_eq!(rig.send(&raw("t", 2_000)).await.status, 200);
    rig.set_limit(LimitCode::PacketBytesMax, 2_000);
    let messages = [2_000, 1].map(|len| json!({"topic": "t", "payload": "x".repeat(len)}));
    for call in [
        raw("t", 2_000),
        raw("t&qos=0", 2_000),
        raw("t", 3 << 20),
        Call::json("/v1/messages", &messages[0]),
    ] {
        assert_eq!(
            rig.send(&call).await.summary(),
            "413 body_too_large packet_bytes_max"
        );
    }
    let batch = rig
        .post("/v1/messages/batch", &json!({"messages": messages}))
        .await;
    assert_eq!(batch.results(), ["body_too_large", "no_receivers"]);
    // The fixed header has 3 bytes, the topic 3, the packet identifier 2, and the length of the properties 1.
    assert_eq!(rig.send(&raw("t", 1_991)).await.status, 200);
    assert_eq!(rig.send(&raw("t", 1_992)).await.status, 413);
    rig.set_limit(LimitCode::PacketBytesMax, 4 << 20);
    assert_eq!(rig.send(&raw("t", 3 << 20)).await.status, 200);

    rig.set_limit(LimitCode::TopicLevelsMax, 2);
    assert_eq!(
        rig.send(&raw("a/b/c&qos=0", 1)).await.summary(),
        "422 validation_failed topic_levels_max /topic"
    );
    let mut meter = rig.frontend.usage_meter();
    meter.measure().await;
    let exceeded = &meter.reports().take(1)[0].exceeded;
    assert_eq!(
        (exceeded["packet_bytes_max"], exceeded["topic_levels_max"]),
        (6, 1)
    );
    rig.change_tenant(|record| {
        let settings = TenantSettings {
            maximum_qos: MaximumQos::AtLeastOnce,
            retain_available: RetainAvailable::No,
            protocol_versions: ProtocolVersions::Only3,
            ..TenantSettings::default()
        };
        record.settings = settings.into();
    });
    assert_eq!(
        rig.send(&once("k")).await.summary(),
        "422 validation_failed maximum_qos /qos"
    );
    assert_eq!(
        rig.send(&raw("t&retain=true", 1)).await.summary(),
        "422 validation_failed retain_available /retain"
    );
    assert_eq!(rig.send(&raw("t", 1)).await.summary(), "200 no_receivers");
}

#[tokio::test]
async fn a_limit_that_is_reached_is_named() {
    let rig = Rig::start().await;
    rig.set_limit(LimitCode::Sessions, 1);
    assert_eq!(rig.send(&once("1")).await.summary(), "200 accepted");
    assert_eq!(
        rig.send(&once("2")).await.summary(),
        "429 limit_reached sessions"
    );
    rig.set_limit(LimitCode::SessionExpiryMaxSeconds, 0);
    assert_eq!(
        rig.send(&once("2")).await.summary(),
        "429 limit_reached session_expiry_max_seconds"
    );

    let mut stored = connect(ProtocolVersion::V5, "stored");
    stored.session_expiry_seconds = 600;
    rig.change_tenant(|record| {
        let settings = TenantSettings {
            queue_overflow: QueueOverflow::RefusePublisher,
            over_rate: OverRate::Wait,
            ..TenantSettings::default()
        };
        record.settings = settings.into();
        record.limits = LimitValues::UNSET.with(LimitCode::QueueMessages, Some(1));
    });
    let mut device = rig.device(stored).await.0;
    device.subscribe("q").await;
    assert_eq!(rig.send(&raw("q", 1)).await.summary(), "200 accepted");
    assert_eq!(
        rig.send(&raw("q", 1)).await.summary(),
        "429 limit_reached queue_messages"
    );

    rig.set_limit(LimitCode::Connections, 1);
    let refused = rig.send(&raw("t", 1).by("acme.a:b")).await;
    assert_eq!(refused.summary(), "429 limit_reached connections");
    assert_eq!(refused.headers["retry-after"], "1");
}

#[tokio::test]
async fn a_tenant_over_its_rate_is_told_when_to_come_back() {
    let rig = Rig::start().await;
    rig.set_limit(LimitCode::PublishesPerSecond, 1);
    let messages = vec![json!({"topic": "t", "payload": ""}); 100];
    let answer = rig
        .post("/v1/messages/batch", &json!({"messages": messages}))
        .await;
    let results = answer.results();
    assert_eq!(results[0], "no_receivers");
    let refused = results
        .iter()
        .position(|result| *result == "rate_limited")
        .unwrap();
    let error = &answer.body["results"][refused]["error"];
    assert_eq!(
        (&error["status"], &error["limit"]),
        (&json!(429), &json!("publishes_per_second"))
    );
    assert!(error["retry_after_seconds"].as_u64() >= Some(1));
}

#[tokio::test]
async fn a_batch_whose_messages_are_all_refused_is_answered_as_late_as_an_error() {
    let rig = Rig::start().await;
    rig.set_limit(LimitCode::PacketBytesMax, 2_000);
    let batch = json!({"messages": [{"topic": "t", "payload": "x".repeat(2_000)}]});
    for _ in 0..3 {
        let began = std::time::Instant::now();
        let answer = rig.post("/v1/messages/batch", &batch).await;
        assert_eq!(answer.results(), ["body_too_large"]);
        assert!(began.elapsed() >= ERROR_DELAY);
    }
}

#[tokio::test]
async fn a_tenant_has_1000_requests_of_each_kind_at_once_and_its_neighbour_has_its_own() {
    let rig = Rig::start().await;
    let request = Call::json(
        "/v1/requests",
        &json!({"topic": "t", "payload": "", "response_topic": "r"}),
    );
    for (kind, call, passed) in [
        (Kind::Request, request, "409 no_receivers"),
        (Kind::Publish, raw("t", 1), "200 no_receivers"),
    ] {
        let mut permits: Vec<_> = (0..1_000)
            .map(|_| rig.publisher.permit(ACME, kind).unwrap())
            .collect();
        assert_eq!(rig.send(&call).await.summary(), "429 rate_limited");
        assert_eq!(
            rig.send(&call.clone().by("beta.stranger")).await.summary(),
            passed
        );
        assert!(permits.pop().is_some());
        assert_eq!(rig.send(&call).await.summary(), passed);
    }
}

#[tokio::test]
async fn requests_take_neither_a_session_nor_a_connection_from_devices() {
    for (limit, call) in [
        (LimitCode::Sessions, once("1")),
        (LimitCode::Connections, raw("t", 1)),
    ] {
        let rig = Rig::start().await;
        rig.set_limit(limit, 1);
        assert_eq!(rig.send(&call).await.status, 200);
        let [first, second] = ["a", "b"].map(|client| {
            let mut stored = connect(ProtocolVersion::V5, client);
            stored.session_expiry_seconds = 600;
            stored
        });
        let (_connected, reason) = rig.device(first).await;
        assert_eq!(reason, ReasonCode::Success, "{limit:?}");
        assert_eq!(rig.device(second).await.1, ReasonCode::QuotaExceeded);
    }
}

#[tokio::test]
async fn a_tenant_whose_devices_wait_above_a_rate_gets_refusals_over_http() {
    let rig = Rig::start().await;
    let set_rate_to_1 = |rate| {
        rig.change_tenant(|record| {
            record.settings = TenantSettings {
                over_rate: OverRate::Wait,
                ..TenantSettings::default()
            }
            .into();
            record.limits = LimitValues::UNSET.with(rate, Some(1));
        });
    };
    set_rate_to_1(LimitCode::PublishesPerSecond);
    let messages = vec![json!({"topic": "t", "payload": ""}); 100];
    let answer = rig
        .post("/v1/messages/batch", &json!({"messages": messages}))
        .await;
    let results = std::collections::BTreeSet::from_iter(answer.results());
    assert_eq!(results, ["no_receivers", "rate_limited"].into());

    set_rate_to_1(LimitCode::InboundBytesPerSecond);
    assert_eq!(rig.send(&raw("t", 1_000)).await.status, 200);
    let refused = rig.send(&raw("t", 1)).await;
    assert_eq!(
        refused.summary(),
        "429 rate_limited inbound_bytes_per_second"
    );
    assert!(refused.headers["retry-after"].parse::<u32>().unwrap() > 5);

    set_rate_to_1(LimitCode::ConnectsPerSecond);
    for key in 0..10 {
        let answer = rig.send(&once(&key.to_string())).await;
        if answer.status != 200 {
            return assert_eq!(answer.summary(), "429 rate_limited connects_per_second");
        }
    }
    panic!("no request was refused");
}
