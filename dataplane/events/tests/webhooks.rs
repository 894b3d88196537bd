//! Events arrive at the webhook of their tenant, signed, and a webhook that fails loses nothing but time.

#![allow(clippy::unwrap_used, reason = "a test that fails says where")]

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use serde_json::Value;
use tessera_config::{Config, MemoryDisk, PushStream};
use tessera_egress::SigningKey;
use tessera_egress::testing::{MadeUpNames, TestReaction, TestRequest, TestServer, client_for};
use tessera_events::bounds::{PAUSE_CHECK, RETRY_PAUSE};
use tessera_events::{Event, Events, LogEvent, LogReaders as _, Webhooks};
use tessera_tenancy::object::{EventWebhook, WebhookFormat, WebhookHeaders, WebhookSecret};
use tessera_tenancy::{
    Change, ChangeBody, EventCursor, Frame, FrameKey, LimitValues, ObjectId, PushEnvelope,
    Revision, SettingValues, TenantId, TenantObject, TenantRecord, TenantStatus, TimelineId,
};
use tokio_util::sync::CancellationToken;

const NONCE: &str = "0123456789abcdef0123456789abcdef";
const SECRET: &str = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";

/// A configuration in which each tenant, from 1 on, has the webhook `https://HOST/hook` that stands there.
fn config(hosts: &[&str]) -> Config {
    config_with(hosts, &WebhookSecret::new(SECRET.into()), &[])
}

fn config_with(hosts: &[&str], secret: &WebhookSecret, types: &[&str]) -> Config {
    config_changed(hosts, |webhook| {
        webhook.secret = secret.clone();
        webhook.events = types.iter().map(|name| (*name).to_owned()).collect();
    })
}

fn config_changed(hosts: &[&str], change: impl Fn(&mut EventWebhook)) -> Config {
    let config = Config::open(Arc::new(MemoryDisk::new())).unwrap();
    let key = FrameKey::from_bytes([2; 32]);
    let mut stream = PushStream::new(&config, key.clone(), NONCE);
    let revision = Revision(1);
    let changes = (1..).zip(hosts).flat_map(|(number, host)| {
        let mut webhook = EventWebhook {
            name: "main".parse().unwrap(),
            url: format!("https://{host}/hook"),
            secret: WebhookSecret::new(SECRET.into()),
            events: Vec::new(),
            headers: WebhookHeaders::default(),
            format: WebhookFormat::Batch,
        };
        change(&mut webhook);
        let object = ChangeBody::Object {
            id: ObjectId::from_bytes([number; 16]),
            object: TenantObject::EventWebhook(webhook),
        };
        let record = ChangeBody::Tenant(TenantRecord {
            slug: format!("tenant-{number}").parse().unwrap(),
            status: TenantStatus::Active,
            plan: "free".parse().unwrap(),
            limits: LimitValues::from_defaults(|defaults| defaults.free),
            settings: SettingValues::default(),
            is_converting: false,
            organization: None,
        });
        [record, object].map(|body| Change {
            revision,
            tenant: tenant(number),
            body,
        })
    });
    let frames = [
        Frame::Hello {
            timeline: TimelineId::from_bytes([9; 16]),
            head: revision,
        },
        Frame::SnapshotBegin {
            revision,
            other_history: false,
            empty_allowed: false,
        },
        Frame::Changes {
            changes: changes.collect(),
            last: None,
        },
        Frame::SnapshotEnd {
            revision,
            last: None,
        },
    ];
    for (number, frame) in (0..).zip(frames) {
        let nonce = NONCE.to_owned();
        let line = key.seal(&PushEnvelope {
            nonce,
            number,
            frame,
        });
        stream.handle_line(line.as_line()).unwrap();
    }
    config
}

fn tenant(number: u8) -> TenantId {
    TenantId::from_bytes([number; 16])
}

fn dropped(count: u64) -> Event {
    let reason = "queue_full";
    Event::MessagesDropped { reason, count }
}

/// The numbers in the events of a request, after its signature was verified as the page for customers says.
fn counts(request: &TestRequest) -> Vec<u64> {
    let header = |name: &str| request.headers[name].as_str();
    let seconds = header("webhook-timestamp").parse().unwrap();
    let key = SigningKey::parse(SECRET).unwrap();
    let signature = key.sign(header("webhook-id"), seconds, &request.body);
    assert_eq!(header("webhook-signature"), signature);
    assert_eq!(header("content-type"), "application/cloudevents-batch+json");
    let events: Vec<Value> = serde_json::from_slice(&request.body).unwrap();
    let counts = events.iter().map(|event| event["data"]["count"].as_u64());
    counts.map(Option::unwrap).collect()
}

#[tokio::test]
async fn events_arrive_in_order_at_their_tenants_webhook_only() {
    let accept = |_: &TestRequest| TestReaction::Response(204, Vec::new());
    let mut first = TestServer::start("one.example.com", accept).await;
    let mut second = TestServer::start("two.example.com", accept).await;
    let client = client_for(&[&first, &second], Arc::new(MadeUpNames::default()));
    let config = config(&["one.example.com", "two.example.com"]);
    let webhooks = Webhooks::new(config, client, "p".into(), CancellationToken::new());
    let events = Events::new(vec![Arc::new(webhooks)]);
    for count in [1, 2, 3] {
        events.report(tenant(1), 0, dropped(count));
    }
    events.report(tenant(2), 0, dropped(4));
    events.report(tenant(3), 0, dropped(5));
    assert_eq!(counts(&first.next_request().await), [1, 2, 3]);
    assert_eq!(counts(&second.next_request().await), [4]);
    assert_eq!(
        (first.waiting_requests(), second.waiting_requests()),
        (0, 0)
    );
}

#[tokio::test]
async fn a_webhook_that_fails_gets_the_same_events_again_and_delays_no_other_tenant() {
    let requests = AtomicUsize::new(0);
    let fails_once = move |_: &TestRequest| match requests.fetch_add(1, Ordering::Relaxed) {
        0 => TestReaction::Response(503, Vec::new()),
        _ => TestReaction::Response(200, Vec::new()),
    };
    let mut failing = TestServer::start("one.example.com", fails_once).await;
    let mut silent = TestServer::start("two.example.com", |_| TestReaction::Silence).await;
    let client = client_for(&[&failing, &silent], Arc::new(MadeUpNames::default()));
    let config = config(&["one.example.com", "two.example.com"]);
    let webhooks = Webhooks::new(config, client, "p".into(), CancellationToken::new());
    let events = Events::new(vec![Arc::new(webhooks.clone())]);
    events.report(tenant(2), 0, dropped(1));
    silent.next_request().await;
    events.report(tenant(1), 0, dropped(2));
    let (refused, repeated) = (failing.next_request().await, failing.next_request().await);
    assert_eq!((counts(&refused), counts(&repeated)), (vec![2], vec![2]));
    assert_eq!(
        refused.headers["webhook-id"],
        repeated.headers["webhook-id"]
    );
    assert_eq!(webhooks.dropped(), 0);
    // The next batch leaves only after the answer to the last one.
    events.report(tenant(1), 0, dropped(3));
    failing.next_request().await;
    assert!(webhooks.requests_failed() >= 1 && webhooks.requests_accepted() >= 1);
}

#[tokio::test]
async fn what_finds_no_room_is_dropped_and_counted() {
    let mut silent = TestServer::start("one.example.com", |_| TestReaction::Silence).await;
    let webhooks = Webhooks::new(
        config(&["one.example.com"]),
        silent.client(),
        "p".into(),
        CancellationToken::new(),
    );
    let events = Events::new(vec![Arc::new(webhooks.clone())]);
    events.report(tenant(1), 0, dropped(1));
    silent.next_request().await;
    for count in 0..10_000 {
        events.report(tenant(1), 0, dropped(count));
    }
    let dropped = webhooks.dropped();
    assert!((5_000..10_000).contains(&dropped), "{dropped}");
}

#[tokio::test]
async fn after_a_rotation_both_secrets_sign_until_the_former_one_expires() {
    const NEW: &str = "whsec_AAAA";
    let former = WebhookSecret::new(SECRET.into());
    for (expires_at, signing) in [(u64::MAX, &[NEW, SECRET][..]), (1, &[NEW][..])] {
        let accept = |_: &TestRequest| TestReaction::Response(204, Vec::new());
        let mut server = TestServer::start("one.example.com", accept).await;
        let secret = WebhookSecret::new(NEW.into()).overlapping(&former, expires_at);
        let config = config_with(&["one.example.com"], &secret, &[]);
        let webhooks = Webhooks::new(
            config,
            server.client(),
            "p".into(),
            CancellationToken::new(),
        );
        Events::new(vec![Arc::new(webhooks)]).report(tenant(1), 0, dropped(1));
        let request = server.next_request().await;
        let seconds = request.headers["webhook-timestamp"].parse().unwrap();
        let keys = SigningKey::parse_all(signing.iter().copied()).unwrap();
        let sign =
            |key: &SigningKey| key.sign(&request.headers["webhook-id"], seconds, &request.body);
        let expected: Vec<_> = keys.iter().map(sign).collect();
        assert_eq!(request.headers["webhook-signature"], expected.join(" "));
    }
}

#[tokio::test]
async fn a_batch_from_the_log_has_the_wanted_events_and_the_same_id_until_it_is_accepted() {
    let requests = AtomicUsize::new(0);
    let fails_twice = move |_: &TestRequest| match requests.fetch_add(1, Ordering::Relaxed) {
        0 | 1 => TestReaction::Response(503, Vec::new()),
        _ => TestReaction::Response(204, Vec::new()),
    };
    let mut server = TestServer::start("one.example.com", fails_twice).await;
    let secret = WebhookSecret::new(SECRET.into());
    let config = config_with(&["one.example.com"], &secret, &[dropped(0).type_name()]);
    let webhooks = Webhooks::new(
        config,
        server.client(),
        "p".into(),
        CancellationToken::new(),
    );
    let webhook = ObjectId::from_bytes([1; 16]);
    assert_eq!(webhooks.readers(tenant(1)), [webhook]);
    let deliver = |events: &[LogEvent]| webhooks.deliver(tenant(1), webhook, events.to_vec());
    let batch = [
        LogEvent::dropped(tenant(1), EventCursor::after(4), 0, Some(4)),
        LogEvent::new(tenant(1), 5, 0, dropped(5)),
        LogEvent::new(tenant(1), 6, 0, Event::MessagesReceived { count: 6 }),
    ];
    assert_eq!(deliver(&batch[2..]).await, Ok(()));
    let mut ids = Vec::new();
    for expected in [Err(RETRY_PAUSE), Err(2 * RETRY_PAUSE), Ok(())] {
        assert_eq!(deliver(&batch).await, expected);
        let request = server.next_request().await;
        assert_eq!(counts(&request), [4, 5]);
        ids.push(request.headers["webhook-id"].clone());
    }
    assert_eq!(deliver(&batch[1..]).await, Ok(()));
    ids.push(server.next_request().await.headers["webhook-id"].clone());
    assert!(
        ids[0] == ids[1] && ids[1] == ids[2] && ids[2] != ids[3],
        "{ids:?}"
    );

    let tested = webhooks.test(tenant(1), webhook).await.unwrap();
    let body: Value = serde_json::from_slice(&server.next_request().await.body).unwrap();
    assert_eq!(
        (&body[0]["type"], tested.error),
        (&"tessera.webhook.test.v1".into(), None)
    );
    let attempts = webhooks.attempts(tenant(1), webhook).into_iter();
    let attempts: Vec<_> = attempts
        .map(|one| (one.events, one.status.unwrap()))
        .collect();
    assert_eq!(attempts, [(1, 204), (1, 204), (2, 204), (2, 503), (2, 503)]);
    // Another tenant's webhook is unknown, even with its id.
    assert_eq!(webhooks.test(tenant(2), webhook).await, None);
    assert_eq!(webhooks.attempts(tenant(2), webhook), []);
}

#[tokio::test]
async fn events_that_were_given_up_are_counted_in_the_next_request() {
    let failing = |_: &TestRequest| TestReaction::Response(503, Vec::new());
    let mut server = TestServer::start("one.example.com", failing).await;
    let webhooks = Webhooks::new(
        config(&["one.example.com"]),
        server.client(),
        "p".into(),
        CancellationToken::new(),
    );
    let events = Events::new(vec![Arc::new(webhooks.clone())]);
    tokio::time::pause();
    for count in [7, 8] {
        events.report(tenant(1), 0, dropped(count));
        // Simulated time: all attempts fail, and then the sender is idle.
        tokio::time::sleep(Duration::from_hours(1)).await;
    }
    tokio::time::resume();
    assert_eq!(webhooks.dropped(), 2);
    events.report(tenant(1), 0, dropped(9));
    let mut told = Vec::new();
    while told.last() != Some(&9) {
        told = counts(&server.next_request().await);
    }
    assert_eq!(told, [2, 9]);
}

#[tokio::test]
async fn a_long_body_does_not_undo_a_success() {
    let long = |_: &TestRequest| {
        TestReaction::Response(200, vec![b'a'; tessera_egress::RESPONSE_BYTES_MAX + 1])
    };
    let server = TestServer::start("one.example.com", long).await;
    let webhooks = Webhooks::new(
        config(&["one.example.com"]),
        server.client(),
        "p".into(),
        CancellationToken::new(),
    );
    let batch = vec![LogEvent::new(tenant(1), 5, 0, dropped(5))];
    let delivered = webhooks.deliver(tenant(1), ObjectId::from_bytes([1; 16]), batch);
    assert_eq!(delivered.await, Ok(()));
}

const WEBHOOK: ObjectId = ObjectId::from_bytes([1; 16]);

/// A receiver that answers its first requests so and accepts all others, and the sender for its webhook.
async fn receiver(
    first: Vec<TestReaction>,
    change: impl Fn(&mut EventWebhook),
) -> (TestServer, Webhooks) {
    let requests = AtomicUsize::new(0);
    let answer = move |_: &TestRequest| {
        let planned = first.get(requests.fetch_add(1, Ordering::Relaxed));
        planned.cloned().unwrap_or(status(204))
    };
    let server = TestServer::start("one.example.com", answer).await;
    let config = config_changed(&["one.example.com"], change);
    let webhooks = Webhooks::new(
        config,
        server.client(),
        "p".into(),
        CancellationToken::new(),
    );
    (server, webhooks)
}

const fn status(status: u16) -> TestReaction {
    TestReaction::Response(status, Vec::new())
}

fn single_with_token(webhook: &mut EventWebhook) {
    webhook.format = WebhookFormat::Single;
    webhook.headers = WebhookHeaders::new([("Authorization".into(), "Bearer x".into())].into());
    webhook.events = vec![dropped(0).type_name().into()];
}

/// The next requests have one event each, with these numbers. Only a repeated event repeats an id.
async fn expect_singles(server: &mut TestServer, counts: &[u64]) {
    let mut earlier = Vec::new();
    for &count in counts {
        let request = server.next_request().await;
        assert_eq!(request.headers["content-type"], "application/json");
        assert_eq!(request.headers["authorization"], "Bearer x");
        let event: Value = serde_json::from_slice(&request.body).unwrap();
        assert_eq!(event["data"]["count"], count);
        let id = request.headers["webhook-id"].clone();
        for (earlier_count, earlier_id) in &earlier {
            assert_eq!(*earlier_count == count, *earlier_id == id);
        }
        earlier.push((count, id));
    }
}

async fn pass_simulated(seconds: u64) {
    tokio::time::pause();
    tokio::time::sleep(Duration::from_secs(seconds)).await;
    tokio::time::resume();
}

#[tokio::test]
async fn the_single_format_repeats_only_the_event_from_memory_that_failed() {
    let (mut server, webhooks) = receiver(vec![status(204), status(500)], single_with_token).await;
    let events = Events::new(vec![Arc::new(webhooks)]);
    for count in [1, 2, 3] {
        events.report(tenant(1), 0, dropped(count));
    }
    expect_singles(&mut server, &[1, 2, 2, 3]).await;
}

#[tokio::test]
async fn the_single_format_takes_one_wanted_event_from_the_log_at_a_time() {
    let (mut server, webhooks) = receiver(vec![status(204), status(500)], single_with_token).await;
    let log = [
        LogEvent::dropped(tenant(1), EventCursor::after(4), 0, Some(4)),
        LogEvent::new(tenant(1), 5, 0, Event::MessagesReceived { count: 5 }),
        LogEvent::new(tenant(1), 6, 0, dropped(6)),
        LogEvent::new(tenant(1), 7, 0, dropped(7)),
    ];
    assert_eq!(webhooks.batch_end(tenant(1), WEBHOOK, &log), Some(2));
    for expected in [Err(RETRY_PAUSE), Ok(())] {
        assert_eq!(
            webhooks
                .deliver(tenant(1), WEBHOOK, log[..3].to_vec())
                .await,
            expected
        );
    }
    expect_singles(&mut server, &[4, 6, 6]).await;
}

#[tokio::test]
async fn a_receiver_gets_nothing_during_the_pause_that_it_asks_for_and_loses_nothing() {
    for (answer, seconds) in [
        (TestReaction::RetryAfter(429, 600), 600),
        (TestReaction::RetryAfter(503, u64::MAX), 3_600),
        (status(410), 3_600),
    ] {
        let (mut server, webhooks) = receiver(vec![answer], |_| {}).await;
        let deliver = || {
            webhooks.deliver(
                tenant(1),
                WEBHOOK,
                vec![LogEvent::new(tenant(1), 5, 0, dropped(5))],
            )
        };
        assert!(deliver().await.is_err());
        server.next_request().await;
        Events::new(vec![Arc::new(webhooks.clone())]).report(tenant(1), 0, dropped(6));
        pass_simulated(seconds - 100).await;
        assert_eq!(deliver().await, Err(PAUSE_CHECK));
        let attempts = webhooks.attempts(tenant(1), WEBHOOK);
        assert_eq!((attempts.len(), server.waiting_requests()), (1, 0));
        assert!(
            attempts[0]
                .error
                .as_ref()
                .unwrap()
                .contains(&format!("{seconds} seconds"))
        );

        // One jump, because a request would time out while simulated time runs.
        tokio::time::pause();
        tokio::time::advance(Duration::from_secs(100)).await;
        tokio::time::resume();
        assert_eq!(counts(&server.next_request().await), [6]);
        assert_eq!(deliver().await, Ok(()));
        assert_eq!(counts(&server.next_request().await), [5]);
    }
}

#[tokio::test]
async fn an_accepted_test_ends_the_pause_after_410() {
    let (_server, webhooks) = receiver(vec![status(410)], |_| {}).await;
    let deliver = || {
        webhooks.deliver(
            tenant(1),
            WEBHOOK,
            vec![LogEvent::new(tenant(1), 5, 0, dropped(5))],
        )
    };
    assert!(deliver().await.is_err() && deliver().await.is_err());
    assert_eq!(webhooks.test(tenant(1), WEBHOOK).await.unwrap().error, None);
    assert_eq!(deliver().await, Ok(()));
}

#[tokio::test]
async fn a_receiver_has_fifteen_seconds_to_answer() {
    let (mut server, webhooks) = receiver(vec![TestReaction::Silence], |_| {}).await;
    Events::new(vec![Arc::new(webhooks.clone())]).report(tenant(1), 0, dropped(1));
    server.next_request().await;
    pass_simulated(16).await;
    let first = webhooks.attempts(tenant(1), WEBHOOK).pop().unwrap();
    assert!(first.error.unwrap().ends_with("within 15000 ms"));
}

#[tokio::test]
async fn an_attempt_has_its_request_and_response_without_secrets() {
    let refusal = TestReaction::Response(401, b"Bearer x has expired".to_vec());
    let (mut server, webhooks) = receiver(vec![refusal], single_with_token).await;
    let attempt = webhooks.test(tenant(1), WEBHOOK).await.unwrap();
    assert!(attempt.duration_ms.is_some());
    let (sent, kept) = (server.next_request().await, attempt.exchange.unwrap());
    assert_eq!(kept.request.text.as_bytes(), &sent.body[..]);
    for name in ["content-type", "webhook-id", "webhook-timestamp"] {
        assert_eq!(kept.headers[name], sent.headers[name]);
    }
    for name in ["authorization", "webhook-signature"] {
        assert_eq!(kept.headers[name], "[redacted]");
    }
    assert_eq!(kept.response.unwrap().text, "[redacted] has expired");
}
