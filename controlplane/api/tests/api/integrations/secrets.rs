//! The secrets of integrations reach workers and nobody else, and what becomes of them with backups and server keys.

use reqwest::Method;
use serde_json::{Value, json};
use tessera_api_types::worker::{Assignment, ConsumerError};
use tessera_domain::backup::{CredentialPage, CredentialsAfter, SavedTenant};
use tessera_domain::backup_call::BackupCall;
use tessera_tenancy::{ServerKey, encode_hex};

use super::mock_worker::MockWorker;
use super::{ALL, MAIN, T, act, body, pushed_credentials, start, status, usage};
use crate::billing::restores::{call, restore_with};
use crate::postgres::{client_program, wait_until};
use crate::rig::Rig;

const MARK: &str = "marked-secret-4711";

fn with_header() -> Value {
    body(
        "http",
        json!({"headers": {"Authorization": format!("Bearer {MARK}")}}),
    )
}

async fn back_up(rig: &Rig) -> (SavedTenant, CredentialPage) {
    let id = rig.get(T).expect(200).await.field("/id").parse().unwrap();
    let page = call(
        rig,
        BackupCall::ReadCredentials(id, CredentialsAfter::Live(None)),
    )
    .await;
    serde_json::from_value(json!([call(rig, BackupCall::ReadTenant(id)).await, page])).unwrap()
}

async fn assert_nodes_accept(rig: &Rig, server_key: u8, assignment: &Assignment) {
    let (_, record) = pushed_credentials(rig).await.remove(0);
    let digest = ServerKey::from_bytes([server_key; 32])
        .digest(assignment.login.password.expose().as_bytes());
    assert!(record.integration && record.secrets[0].digest == digest);
    assert_eq!(
        assignment.login.username,
        format!("acme.{}", record.username)
    );
}

/// Sends the mark in a target of each kind, and in wrong ones. Returns all responses, and the key of the MQTT target.
async fn put_marked_targets(rig: &Rig) -> (String, String) {
    let identity = rcgen::generate_simple_self_signed(["bridge".to_owned()]).unwrap();
    let (certificate, key) = (identity.cert.pem(), identity.signing_key.serialize_pem());
    let mqtt = json!({"username": "u", "password": MARK, "client_certificate": certificate, "client_key": key});
    let mut seen = String::new();
    for (name, body, status) in [
        ("main", with_header(), 201),
        ("table", body("postgresql", json!({"password": MARK})), 201),
        (
            "kafka",
            body("kafka", json!({"username": "u", "password": MARK})),
            201,
        ),
        ("mqtt", body("mqtt", mqtt), 201),
        ("wrong", body("http", json!({"headers": MARK})), 422),
        (
            "wrong",
            body("http", json!({"headers": {"X": format!("{MARK}\n")}})),
            422,
        ),
        ("wrong", body("mqtt", json!({"password": [MARK]})), 422),
        (
            "wrong",
            body(
                "mqtt",
                json!({"url": format!("mqtts://u:{MARK}@example.com")}),
            ),
            422,
        ),
        (
            "wrong",
            body(
                "mqtt",
                json!({"client_certificate": format!("{certificate}{key}"), "client_key": key}),
            ),
            422,
        ),
    ] {
        seen += &rig
            .put(&format!("{ALL}/{name}"), &body)
            .expect(status)
            .await
            .text;
    }
    (seen, key)
}

#[tokio::test]
async fn a_marked_secret_reaches_only_the_worker() {
    let rig = start().await;
    let (mut seen, key) = put_marked_targets(&rig).await;
    let signing = act(&rig, "rotate")
        .header("idempotency-key", "k")
        .expect(200)
        .await
        .field("/signing_secret");
    let mut worker = MockWorker::join(&rig, 1).await;
    let echo = ConsumerError {
        at_ms: 1,
        message: format!("401: {MARK} is wrong"),
        summary: Some(format!("401: {MARK}")),
    };
    worker
        .report(&rig, |status| status.last_error = Some(echo.clone()))
        .await;
    assert_eq!(
        status(&rig).await["last_error"]["message"],
        "401: [redacted] is wrong"
    );
    seen += &worker
        .serve_during(&rig, &echo.message, act(&rig, "test").expect(200))
        .await
        .text;
    for path in [ALL, MAIN, "/v1/platform/audit-log"] {
        seen += &rig.get(path).expect(200).await.text;
    }
    seen += &format!(
        "{:?}{}",
        worker.assignments,
        json!([back_up(&rig).await, pushed_credentials(&rig).await])
    );
    let dump = String::from_utf8(
        client_program("pg_dump", &rig.database.url(), &[])
            .await
            .stdout,
    )
    .unwrap();
    assert!(dump.contains("db.example.com"));
    seen += &dump;

    let assigned = json!(worker.assignments).to_string();
    assert_eq!(assigned.matches(MARK).count(), 4);
    for secret in [
        MARK,
        &signing,
        key.lines().nth(1).unwrap(),
        worker.assignments[0].login.password.expose(),
    ] {
        assert!(assigned.contains(secret));
        assert!(
            !seen.contains(secret) && !seen.contains(&encode_hex(secret.as_bytes())),
            "{secret}"
        );
    }
}

#[tokio::test]
async fn viewers_and_the_audit_log_get_no_path_of_a_url() {
    let rig = Rig::start().await;
    let viewer = rig.tenant("acme").await.viewer;
    let url = format!("https://example.com/{MARK}");
    rig.put(MAIN, &body("http", json!({"url": url})))
        .expect(201)
        .await;
    let read = rig
        .call(Method::GET, MAIN)
        .by(&viewer)
        .expect(200)
        .await
        .json();
    assert_eq!(
        read["target"]["http"]["url"],
        "https://example.com/[redacted]"
    );
    let written = rig.put(MAIN, &json!({"filters": ["b"], "target": read["target"]}));
    assert_eq!(written.expect(200).await.field("/target/http/url"), url);
    assert!(
        !rig.call(Method::GET, ALL)
            .by(&viewer)
            .expect(200)
            .await
            .text
            .contains(MARK)
    );
    rig.delete(MAIN).expect(204).await;
    assert!(
        !rig.get("/v1/platform/audit-log")
            .expect(200)
            .await
            .text
            .contains(MARK)
    );
}

#[tokio::test]
async fn a_stored_secret_does_not_follow_to_another_server() {
    let rig = start().await;
    let mut worker = MockWorker::join(&rig, 1).await;
    let authority = crate::objects::authority("code").0;
    for (kind, member, value) in [
        ("http", "url", json!("https://example.org/in")),
        ("postgresql", "host", json!("example.org")),
        ("postgresql", "port", json!(5433)),
        ("postgresql", "ca_certificate", json!(authority)),
        (
            "kafka",
            "brokers",
            json!(["kafka.example.com:9093", "example.org:9093"]),
        ),
        ("mqtt", "url", json!("mqtts://example.org")),
    ] {
        let (mut target, secret) = match kind {
            "http" => (json!({"headers": {"X-Key": MARK}}), "headers"),
            _ => (json!({"username": "u", "password": MARK}), "password"),
        };
        rig.put(MAIN, &body(kind, target.clone())).expect(201).await;
        let given = target[secret].take();
        rig.put(MAIN, &body(kind, target.clone())).expect(200).await;
        assert_eq!(json!(worker.first(&rig).await.target)[kind][secret], given);
        target[member] = value;
        assert_eq!(
            rig.put(MAIN, &body(kind, target.clone()))
                .expect(422)
                .await
                .field("/errors/0/code"),
            "secret_needed"
        );
        target[secret] = given;
        rig.put(MAIN, &body(kind, target)).expect(200).await;
        rig.delete(MAIN).expect(204).await;
    }
}

#[tokio::test]
async fn a_former_signing_secret_signs_for_the_overlap() {
    let rig = start().await;
    let first = rig
        .put(MAIN, &with_header())
        .expect(201)
        .await
        .field("/signing_secret");
    let mut worker = MockWorker::join(&rig, 1).await;
    for (action, former) in [("rotate", Some(first)), ("rotate?overlap_seconds=0", None)] {
        let new = act(&rig, action).expect(200).await.field("/signing_secret");
        let assigned = worker.first(&rig).await.signing_secret.unwrap();
        assert_eq!(
            Vec::from_iter(assigned.signing_keys(0)),
            Vec::from_iter([new].into_iter().chain(former))
        );
    }
}

#[tokio::test]
async fn sealed_secrets_open_for_no_other_integration() {
    let rig = start().await;
    rig.put(MAIN, &body("http", json!({}))).expect(201).await;
    rig.put(&format!("{ALL}/other"), &with_header())
        .expect(201)
        .await;
    rig.execute("update integrations set sealed_secrets = (select sealed_secrets from integrations where name = 'other')").await;
    let mut worker = MockWorker::join(&rig, 1).await;
    assert_eq!(
        Vec::from_iter(worker.assignments.iter().map(|one| one.name.as_str())),
        ["other"]
    );
    assert_eq!(status(&rig).await["state"], "failing");
    act(&rig, "pause").expect(200).await;
    assert!(status(&rig).await["notice"].to_string().contains("missing"));
    rig.delete(&format!("{ALL}/other")).expect(204).await;
    rig.put(MAIN, &body("http", json!({}))).expect(200).await;
    assert_nodes_accept(&rig, 0x22, &worker.first(&rig).await).await;
}

#[tokio::test]
async fn secrets_and_login_outlive_their_server_key() {
    let mut rig = start().await;
    rig.put(MAIN, &with_header()).expect(201).await;
    let mut worker = MockWorker::join(&rig, 1).await;
    let before = worker.first(&rig).await;
    rig.execute("create table before as select sealed_under from integrations")
        .await;
    rig.write_server_key(&format!("{}\n{}", "33".repeat(32), "22".repeat(32)));
    rig.restart().await;
    rig.execute("update jobs set due_at = now() where name = 'reseal_integrations'")
        .await;
    let moved = "select not exists (select from integrations natural join before)";
    wait_until(&mut rig.database.owner().await, moved).await;
    rig.write_server_key(&"33".repeat(32));
    rig.restart_with(|options| options.bootstrap_platform_key_file = None)
        .await;
    worker.request.version = None;
    assert_eq!(worker.first(&rig).await, before);
    assert_nodes_accept(&rig, 0x33, &before).await;
}

#[tokio::test]
async fn a_restored_integration_keeps_its_sessions_and_waits_for_its_secrets() {
    for is_deleted in [false, true] {
        let rig = start().await;
        let id = rig.put(MAIN, &with_header()).expect(201).await.field("/id");
        let credential = pushed_credentials(&rig).await[0].0;
        let (tenant, page) = back_up(&rig).await;
        rig.put(&format!("{ALL}/later"), &with_header())
            .expect(201)
            .await;
        let mut worker = MockWorker::join(&rig, 1).await;
        if is_deleted {
            rig.delete(T).expect(204).await;
        }
        // An interrupted restore sends a page again.
        restore_with(&rig, &tenant, &[page.clone(), page]).await;

        let assigned = worker.first(&rig).await;
        assert_eq!(
            (
                worker.assignments.len(),
                assigned.integration.to_string(),
                assigned.paused
            ),
            (1, id, true)
        );
        assert_eq!(pushed_credentials(&rig).await[0].0, credential);
        assert_nodes_accept(&rig, 0x22, &assigned).await;
        assert_eq!(usage(&rig, "credentials").await, 0);
        assert_eq!(
            rig.get(MAIN).expect(200).await.json()["missing_secrets"],
            json!(["headers"])
        );
        act(&rig, "resume")
            .refused(409, "integration_conflict")
            .await;
        assert_eq!(act(&rig, "test").expect(200).await.json()["ok"], false);
        rig.put(MAIN, &body("http", json!({}))).expect(422).await;
        assert!(
            rig.put(MAIN, &with_header()).expect(200).await.json()["signing_secret"].is_string()
        );
        assert!(!worker.first(&rig).await.paused);
    }
}
