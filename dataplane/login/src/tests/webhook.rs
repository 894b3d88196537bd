//! Devices that a web service of the tenant decides about.

use tessera_egress::testing::{TestReaction, TestServer};
use tessera_tenancy::object::{LoginWebhook, WebhookSecret};
use tessera_tenancy::{ChangeBody, ObjectId, Policy, TenantObject};

use super::{ACME, BETA, Node, allow, sent, with_password, with_secrets};
use crate::{LoginOptions, RefusedCause};

const OBJECT: ObjectId = ObjectId::from_bytes([6; 16]);

/// A web service that allows the password `right` and answers a number with that status, and a node whose tenant `acme` asks it.
async fn start() -> (TestServer, Node) {
    let server = TestServer::start("login.example.com", |request| {
        let question: serde_json::Value = serde_json::from_slice(&request.body).unwrap();
        if question["password"] == "broken" {
            return TestReaction::Response(500, Vec::new());
        }
        if let Ok(status) = question["password"].as_str().unwrap().parse() {
            return TestReaction::Response(status, b"no".to_vec());
        }
        let allow = question["password"] == "right" && question["username"] == "sensor";
        let answer = serde_json::json!({ "allow": allow });
        TestReaction::Response(200, answer.to_string().into())
    })
    .await;
    let options = LoginOptions {
        webhooks: Some(server.client()),
        ..LoginOptions::default()
    };
    let mut node = Node::with_options(options);
    let webhook = LoginWebhook {
        name: "main".parse().unwrap(),
        url: "https://login.example.com/".into(),
        secret: WebhookSecret::new("whsec_AAAA".into()),
        cache_seconds: 60,
        policy: Policy::AllowAll,
    };
    let object = TenantObject::LoginWebhook(webhook);
    node.change(ACME, ChangeBody::Object { id: OBJECT, object });
    (server, node)
}

#[tokio::test]
async fn the_service_decides_and_what_it_allows_is_remembered() {
    let (server, mut node) = start().await;
    let device = sent("acme.sensor", "right");
    let first = node.log_in(&device).await.unwrap();
    assert_eq!(first.identity.username.as_str(), "sensor");
    assert_eq!(node.log_in(&device).await.unwrap(), first);
    assert_eq!(server.waiting_requests(), 1);
    let refused = node.log_in(&sent("acme.sensor", "wrong")).await;
    assert_eq!(refused.unwrap_err().cause, RefusedCause::WebhookRefused);
    // Without the webhook, its devices may do nothing more.
    node.change(ACME, ChangeBody::ObjectRemoved { id: OBJECT });
    assert!(node.login.current_policy(&first.identity).is_err());
    assert!(node.log_in(&device).await.is_err());
}

#[tokio::test]
async fn a_service_that_fails_lets_nobody_in_and_is_left_alone() {
    let (server, node) = start().await;
    for _ in 0..5 {
        let refused = node.log_in(&sent("acme.sensor", "broken")).await;
        let cause = refused.unwrap_err().cause;
        assert!(matches!(cause, RefusedCause::WebhookFailed(_)), "{cause}");
    }
    assert!(server.waiting_requests() < 5);
}

#[tokio::test]
async fn credentials_and_other_tenants_are_not_asked_about() {
    let (server, mut node) = start().await;
    node.set_credential(ACME, with_password("known", "own"));
    assert!(node.log_in(&sent("acme.known", "own")).await.is_ok());
    assert!(node.log_in(&sent("acme.known", "right")).await.is_err());
    assert!(
        node.log_in(&sent(&format!("{BETA}.sensor"), "right"))
            .await
            .is_err()
    );
    assert_eq!(server.waiting_requests(), 0);
}

#[tokio::test]
async fn after_too_many_wrong_passwords_the_service_is_not_asked() {
    let (server, node) = start().await;
    let wrong = sent("acme.sensor", "wrong");
    let guesses = (0..2 * crate::failures::FAILURES_MAX).map(|_| node.log_in(&wrong));
    futures_util::future::join_all(guesses).await;
    let asked = server.waiting_requests();
    let refused = node
        .log_in(&sent("acme.sensor", "right"))
        .await
        .unwrap_err();
    assert_eq!(refused.cause, RefusedCause::TooManyFailures);
    assert_eq!(server.waiting_requests(), asked);
}

#[tokio::test]
async fn whatever_the_service_answers_to_one_device_the_others_get_in() {
    let check = async |(status, expected): (&str, &str)| {
        let (_server, node) = start().await;
        for _ in 0..3 {
            let refused = node.log_in(&sent("acme.sensor", status)).await;
            assert_eq!(refused.unwrap_err().cause.name(), expected, "{status}");
        }
        let other = node.log_in(&sent("acme.sensor", "right")).await;
        assert!(other.is_ok(), "{status}: {other:?}");
    };
    let refusals = ["401", "403"].map(|status| (status, "webhook_refused"));
    let failures = ["200", "404", "429", "500", "502"].map(|status| (status, "webhook_failed"));
    futures_util::future::join_all(refusals.into_iter().chain(failures).map(check)).await;
}

#[tokio::test]
async fn a_site_is_not_told_of_wrong_passwords_while_the_service_answers_with_errors() {
    let (server, node) = start().await;
    let site: Vec<_> = (0..crate::failures::NAMES_MAX)
        .map(|n| sent(&format!("acme.d{n}"), "broken"))
        .collect();
    futures_util::future::join_all(site.iter().map(|device| node.log_in(device))).await;
    let asked = server.waiting_requests();
    let refused = node.log_in(&sent("acme.last", "broken")).await.unwrap_err();
    assert_eq!(refused.cause.name(), "webhook_failed");
    assert_eq!(server.waiting_requests(), asked, "guesses stay limited");
}

#[tokio::test]
async fn the_service_decides_about_a_credential_that_has_only_a_policy() {
    let (_server, mut node) = start().await;
    let mut record = with_secrets("sensor", &[]);
    record.policy = allow("up");
    node.set_credential(ACME, record);
    let device = node.log_in(&sent("acme.sensor", "right")).await.unwrap();
    assert_eq!(device.policy, allow("up"));
    let refused = node.log_in(&sent("acme.sensor", "wrong")).await;
    assert_eq!(refused.unwrap_err().cause, RefusedCause::WebhookRefused);
}
