//! The status of an event webhook, sending events again, and tests.

use futures_util::future::{Either, select};
use serde_json::json;
use tessera_tenancy::EventCursor;
use tessera_tenancy::event_request::{
    BodyExcerpt, EventRequest, EventResponse, ResendStart, WebhookAttempt, WebhookExchange,
    WebhookProgress, WebhookStatus,
};
use tokio::sync::mpsc::unbounded_channel;

use super::{cursor, event_node};
use crate::clients::be_live;
use crate::rig::Rig;

const WEBHOOK: &str = "/v1/tenants/acme/event-webhooks/main";

async fn rig_with_webhook() -> Rig {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let created = rig.put(WEBHOOK, &json!({"url": "https://example.com/events"}));
    assert_eq!(created.expect(201).await.json()["event_log"], true);
    rig
}

fn failed(at_ms: u64) -> WebhookAttempt {
    WebhookAttempt {
        at_ms,
        events: 3,
        status: Some(500),
        error: Some("status 500".to_owned()),
        ..WebhookAttempt::default()
    }
}

#[tokio::test]
async fn the_status_has_the_furthest_cursor_and_the_last_attempts_of_all_nodes() {
    let rig = rig_with_webhook().await;
    for (choice, is_on) in [(json!("off"), false), (json!(null), true)] {
        let body = json!({"settings": {"event_log": choice}});
        rig.patch("/v1/tenants/acme", &body).expect(200).await;
        assert_eq!(
            rig.get(WEBHOOK).expect(200).await.json()["event_log"],
            is_on
        );
    }
    let node = async |number: u64| {
        let status = WebhookStatus {
            progress: Some(WebhookProgress {
                cursor: EventCursor::after(number),
                backlog: 10 - number,
            }),
            attempts: (0..20)
                .map(|at| failed((2 * at + number) * 1_000))
                .collect(),
        };
        event_node(&rig, number, move |_, _| {
            EventResponse::WebhookStatus(status.clone())
        })
        .await
    };
    let _nodes = (node(1).await, node(2).await);
    let mut status = rig
        .get(&format!("{WEBHOOK}/status"))
        .expect(200)
        .await
        .json();
    let attempts = status["attempts"].take();
    let expected = json!({"event_log": true, "cursor": cursor(2), "backlog": 8, "attempts": null, "nodes_missing": 0});
    assert_eq!(status, expected);
    let newest = json!({"time": "1970-01-01T00:00:40Z", "events": 3, "accepted": false, "status": 500, "error": "status 500"});
    assert_eq!(attempts[0], newest);
    assert_eq!(
        (&attempts[19]["time"], attempts.get(20)),
        (&json!("1970-01-01T00:00:21Z"), None)
    );
    rig.get(&format!("{WEBHOOK}-2/status"))
        .refused(404, "not_found")
        .await;
}

#[tokio::test]
async fn events_are_sent_again_from_a_cursor_a_time_or_the_oldest() {
    let rig = rig_with_webhook().await;
    let id = rig.get(WEBHOOK).expect(200).await.field("/id");
    let (sender, mut starts) = unbounded_channel();
    let _node = event_node(&rig, 1, move |_, request| match request {
        EventRequest::Resend {
            start: ResendStart::FromMs(0),
            ..
        } => EventResponse::EventsGone,
        EventRequest::Resend { webhook, start } if webhook.to_string() == id => {
            sender.send(*start).unwrap();
            EventResponse::Done
        }
        other => panic!("{other:?}"),
    })
    .await;
    let resend = |body| rig.post(&format!("{WEBHOOK}/resend"), &body);
    for (body, start) in [
        (json!({}), ResendStart::Oldest),
        (
            json!({"after": cursor(7)}),
            ResendStart::At(EventCursor::after(7)),
        ),
        (
            json!({"from_time": "1970-01-01T01:00:02+01:00"}),
            ResendStart::FromMs(2_000),
        ),
    ] {
        resend(body).expect(204).await;
        assert_eq!(starts.try_recv(), Ok(start));
    }
    for (body, status, code) in [
        (
            json!({"from_time": "0000-01-01T00:00:00Z"}),
            410,
            "events_gone",
        ),
        (json!({"after": "7"}), 400, "invalid_cursor"),
        (json!({"from_time": "yesterday"}), 422, "validation_failed"),
        (
            json!({"after": cursor(7), "from_time": "2027-01-01T00:00:00Z"}),
            422,
            "validation_failed",
        ),
    ] {
        resend(body).refused(status, code).await;
    }
}

#[tokio::test]
async fn a_test_tells_its_attempt_and_a_tenant_has_one_at_a_time() {
    let rig = rig_with_webhook().await;
    let test = || rig.post(&format!("{WEBHOOK}/test"), &json!({}));
    // The node does not poll yet, so the test that came first keeps waiting.
    be_live(&rig, 1, Some(tessera_tenancy::ClusterLevel::LATEST)).await;
    let both = select(Box::pin(test().send()), Box::pin(test().send()));
    let (Either::Left((refused, waiting)) | Either::Right((refused, waiting))) = both.await;
    assert_eq!(refused.field("/code"), "rate_limited");
    let _node = event_node(&rig, 1, |_, _| EventResponse::Attempt(failed(0))).await;
    for response in [waiting.await, test().expect(200).await] {
        assert_eq!(
            (response.field("/accepted"), response.number("/status")),
            ("false".into(), 500)
        );
    }
}

#[tokio::test]
async fn a_request_is_shown_to_readers_of_events_and_a_response_to_those_who_also_change_webhooks()
{
    let rig = rig_with_webhook().await;
    let body = |text: &str, is_truncated| BodyExcerpt {
        text: text.to_owned(),
        is_truncated,
    };
    let attempt = WebhookAttempt {
        duration_ms: Some(42),
        exchange: Some(Box::new(WebhookExchange {
            headers: [("webhook-id".to_owned(), "7".to_owned())].into(),
            request: body("[{", true),
            response: Some(body("no such table", false)),
        })),
        ..failed(0)
    };
    let status = WebhookStatus {
        progress: None,
        attempts: vec![attempt],
    };
    let _node = event_node(&rig, 1, move |_, _| {
        EventResponse::WebhookStatus(status.clone())
    })
    .await;
    let request = json!({"headers": {"webhook-id": "7"}, "body": "[{", "truncated": true});
    let response = json!({"body": "no such table", "truncated": false});
    for (scopes, expected) in [
        (vec!["tenants:read", "tenants:write"], (None, None)),
        (vec!["tenants:read", "events:read"], (Some(&request), None)),
        (
            vec!["tenants:read", "tenants:write", "events:read"],
            (Some(&request), Some(&response)),
        ),
    ] {
        let terms = json!({"name": "reader", "role": "tenant-admin", "scopes": scopes});
        let key = rig
            .post("/v1/tenants/acme/api-keys", &terms)
            .expect(201)
            .await
            .field("/secret");
        let call = rig.call(reqwest::Method::GET, &format!("{WEBHOOK}/status"));
        let status = call.by(&key).expect(200).await.json();
        let shown = &status["attempts"][0];
        assert_eq!(shown["duration_ms"], 42);
        assert_eq!((shown.get("request"), shown.get("response")), expected);
    }
}
