//! The addresses, secrets and responses of a template's targets belong to the organization, and reach no key of a tenant.

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use reqwest::Method;
use serde_json::json;
use tessera_api_types::worker::{ConsumerError, ConsumerState, DeadLetterNote};
use tessera_tenancy::event_request::{
    BodyExcerpt, EventResponse, WebhookAttempt, WebhookExchange, WebhookStatus,
};
use tessera_tenancy::integration::{Backlog, dead_letter_client_id};
use tessera_tenancy::stored::{QueueEntry, StoredRequest, StoredResponse};
use tessera_tenancy::{NodeRequest, NodeRequestKind, NodeResponse};

use super::{KEY, MARK, Saas, T, TEMPLATE};
use crate::clients::AnsweringNode;
use crate::integrations::mock_worker::MockWorker;
use crate::postgres::client_program;

/// What targets say. It is no secret of theirs, so nothing redacts it.
const WORDS: &str = "words of the target";

/// It has a failed request of each webhook, and a dead letter of each integration.
fn node_with_failures(request: &NodeRequest) -> NodeResponse {
    match &request.kind {
        NodeRequestKind::Stored { request } => NodeResponse::Stored {
            response: dead_letter_for(request),
        },
        NodeRequestKind::Events { .. } => {
            let words = || BodyExcerpt {
                text: WORDS.to_owned(),
                is_truncated: false,
            };
            let attempt = WebhookAttempt {
                error: Some(WORDS.to_owned()),
                exchange: Some(Box::new(WebhookExchange {
                    headers: [("webhook-signature".to_owned(), WORDS.to_owned())].into(),
                    request: words(),
                    response: Some(words()),
                })),
                ..WebhookAttempt::default()
            };
            let status = WebhookStatus {
                progress: None,
                attempts: vec![attempt],
            };
            let response = EventResponse::WebhookStatus(status);
            NodeResponse::Events { response }
        }
        _ => NodeResponse::Backlog(Backlog::default()),
    }
}

fn dead_letter_for(request: &StoredRequest) -> StoredResponse {
    let note =
        json!({"id": "m", "time_ms": 1, "topic": "a/b", "qos": 1, "retain": false, "error": WORDS});
    let mut message = crate::stored::excerpt("t");
    let properties = &mut message.properties.as_mut().unwrap().user_properties;
    properties.push((DeadLetterNote::PROPERTY.to_owned(), note.to_string()));
    if let StoredRequest::ListQueue { .. } = request {
        let messages = vec![(8, message)];
        return StoredResponse::Queue {
            messages,
            next: None,
        };
    }
    let entries = vec![QueueEntry {
        sequence: 8,
        message,
        retain: false,
        note: Some(note.to_string()),
    }];
    StoredResponse::QueueEntries {
        entries,
        next: None,
    }
}

async fn fail(saas: &Saas) {
    let error = ConsumerError {
        at_ms: 1,
        message: WORDS.to_owned(),
        summary: Some(WORDS.to_owned()),
    };
    let mut worker = MockWorker::join(&saas.rig, 1).await;
    let failing = worker.report(&saas.rig, |status| {
        (status.state, status.last_error) = (ConsumerState::Failing, Some(error.clone()));
        status.notice = Some(WORDS.to_owned());
    });
    failing.await;
}

#[tokio::test]
async fn a_key_of_the_tenant_learns_nothing_of_the_targets() {
    let (saas, acme) = Saas::with_tenant().await;
    fail(&saas).await;
    let _node = AnsweringNode::start(&saas.rig, 1, node_with_failures).await;
    let table = saas.get(&format!("{T}/integrations/table")).await;
    let queue = dead_letter_client_id(table.field("/id").parse().unwrap());
    let queue = BASE64_URL_SAFE_NO_PAD.encode(format!("c:{queue}"));
    for (path, of_organization) in [
        ("token-issuers", MARK),
        ("token-issuers/login", MARK),
        ("event-webhooks", MARK),
        ("event-webhooks/events", MARK),
        ("event-webhooks/events/status", WORDS),
        ("integrations", MARK),
        ("integrations/hook", MARK),
        ("integrations/table", MARK),
        ("integrations/table/status", WORDS),
        ("integrations/table/dead-letters", WORDS),
        ("integrations/table/dead-letters/message?sequence=8", WORDS),
        (&format!("queues/{queue}/messages"), WORDS),
    ] {
        let path = format!("{T}/{path}");
        assert!(
            saas.get(&path).await.text.contains(of_organization),
            "{path}"
        );
        let seen = saas.rig.call(Method::GET, &path).by(&acme.admin);
        let seen = seen.expect(200).await.text;
        for hidden in [MARK, WORDS, "whsec_", "writer", "uthorization"] {
            assert!(!seen.contains(hidden), "{path}: {seen}");
        }
    }
    let pause = format!("{T}/integrations/table/pause");
    saas.call(Method::POST, &pause).expect(200).await;
    let log = saas.get(&format!("{T}/audit-log")).await.text;
    assert!(
        log.contains("pause_integration") && !log.contains(MARK),
        "{log}"
    );
}

#[tokio::test]
async fn the_event_of_a_failing_copy_has_no_details() {
    let (saas, _) = Saas::with_tenant().await;
    fail(&saas).await;
    saas.until("select bool_and(checked_state = 'failing' and check_at > now()) from integrations")
        .await;
    saas.rig
        .execute(
            "update integrations set checked_at = checked_at - interval '1 hour', check_at = now()",
        )
        .await;
    saas.until("select count(*) = 2 from alert_events").await;
    let mut owner = saas.rig.database.owner().await;
    let events = sqlx::query_scalar("select string_agg(alert::text, '') from alert_events");
    let events: String = events.fetch_one(&mut owner).await.unwrap();
    assert!(
        events.contains("delivery_failed") && !events.contains(WORDS),
        "{events}"
    );
}

#[tokio::test]
async fn the_organizations_viewers_its_log_and_the_database_get_no_secret_of_an_integration() {
    let saas = Saas::start().await;
    let mut template = super::with(
        "/integrations/table/target/postgresql/password",
        json!("of the table"),
    );
    let secret_path = json!("https://example.com/of-the-path");
    template["event_webhooks"]["events"]["url"] = secret_path.clone();
    template["integrations"]["hook"]["target"]["http"]["url"] = secret_path;
    let created = saas.put(TEMPLATE, &template).expect(201).await;
    saas.create("acme").expect(201).await;
    let viewer = saas.rig.member("corp", "viewer").await;
    let read = saas.rig.call(Method::GET, TEMPLATE).by(&viewer.cookie);
    let seen =
        read.expect(200).await.text + &saas.get("/v1/organizations/corp/audit-log").await.text;
    assert!(seen.contains("put_template"));
    for hidden in ["of the table", "of-the-path", "Bearer", KEY, "whsec_"] {
        assert!(!seen.contains(hidden), "{hidden}: {seen}");
    }
    let dump = client_program("pg_dump", &saas.rig.database.url(), &[]).await;
    let dump = String::from_utf8(dump.stdout).unwrap();
    for sealed in [
        "of the table",
        &created.field("/integrations/hook/signing_secret"),
    ] {
        assert!(
            !dump.contains(sealed)
                && !dump.contains(&tessera_tenancy::encode_hex(sealed.as_bytes()))
        );
    }
}
