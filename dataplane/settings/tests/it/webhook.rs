//! The operator's web service.

use std::path::PathBuf;
use std::time::Duration;

use tempfile::TempDir;
use tessera_config::ProvidedValues;
use tessera_egress::{FAILURES_MAX, SigningKey};
use tessera_settings::{SettingsProvider as _, WebhookError, WebhookOptions, WebhookSettings};

use crate::service::start;
use crate::support::{ACME, BETA, question};

const SECRET: &str = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";
const FIVE: &str = r#"{"limits":{"connections":5}}"#;

fn open(url: &str, secret: &str) -> Result<WebhookSettings, WebhookError> {
    let (_folder, secret_file) = file_with(secret);
    WebhookSettings::open(&WebhookOptions {
        url: url.into(),
        secret_file,
        ca_file: None,
        remembered_for: Duration::from_secs(600),
    })
}

fn file_with(secret: &str) -> (TempDir, PathBuf) {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("secret");
    std::fs::write(&path, secret).unwrap();
    (folder, path)
}

#[tokio::test]
async fn the_question_is_signed_and_its_answer_remembered() {
    let (address, mut requests) = start(|_| (200, FIVE.into())).await;
    let settings = open(&format!("http://{address}/tenants"), SECRET).unwrap();
    let expected = ProvidedValues::read(FIVE.as_bytes()).unwrap();
    for _ in 0..3 {
        let values = settings.values(&question(ACME, "acme")).await;
        assert_eq!(values.as_ref(), Ok(&expected));
    }
    let (headers, body) = requests.recv().await.unwrap();
    let text = format!(r#"{{"tenant":"{ACME}","slug":"acme","plan":"free"}}"#);
    assert_eq!(body, text);
    let seconds = headers["webhook-timestamp"].parse().unwrap();
    let key = SigningKey::parse(SECRET).unwrap();
    let signature = key.sign(&headers["webhook-id"], seconds, body.as_bytes());
    assert_eq!(headers["webhook-signature"], signature);
    assert!(requests.try_recv().is_err(), "one question is enough");
    // Another name is another question.
    settings.values(&question(ACME, "new")).await.unwrap();
    assert!(requests.recv().await.unwrap().1.contains("new"));
}

#[tokio::test]
async fn a_service_that_fails_for_one_tenant_is_left_alone_for_that_one() {
    let (address, mut requests) = start(|body| {
        let status = if body.contains("acme") { 500 } else { 200 };
        (status, FIVE.into())
    })
    .await;
    let settings = open(&format!("http://{address}"), SECRET).unwrap();
    for _ in 0..FAILURES_MAX + 2 {
        assert!(settings.values(&question(ACME, "acme")).await.is_err());
    }
    assert!(settings.values(&question(BETA, "beta")).await.is_ok());
    let mut questions = 0;
    while requests.try_recv().is_ok() {
        questions += 1;
    }
    assert_eq!(questions, FAILURES_MAX + 1);
}

#[tokio::test]
async fn what_is_no_answer_is_a_failure() {
    for answer in ["", "[]", r#"{"limits":"#, &" ".repeat(100_000)] {
        let text = answer.to_owned();
        let (address, _asked) = start(move |_| (200, text.clone())).await;
        let settings = open(&format!("http://{address}"), SECRET).unwrap();
        let values = settings.values(&question(ACME, "acme")).await;
        assert!(values.is_err(), "{answer:.20}");
    }
}

#[test]
fn a_wrong_address_or_secret_is_named() {
    for url in [
        "",
        "settings",
        "ftp://localhost",
        "http://settings.example.com",
    ] {
        let error = open(url, SECRET).unwrap_err().to_string();
        assert!(error.contains("https://"), "{error}");
    }
    let error = open("http://localhost", "secret").unwrap_err().to_string();
    assert!(error.ends_with("expected `whsec_` and Base64"), "{error}");
}
