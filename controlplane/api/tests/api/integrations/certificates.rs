//! The certificates in the settings of targets.

use reqwest::Method;
use serde_json::{Value, json};
use tessera_egress::testing::certificates::{Kind, TestCertificate};

use super::mock_worker::MockWorker;
use super::{ALL, MAIN, T, body, start};
use crate::rig::Rig;

const CA_BYTES_MAX: usize = 262_144;

fn authority() -> TestCertificate {
    TestCertificate::new(Kind::Authority, "authority", None)
}

/// The pointer, the code and the detail of the first fault.
async fn refusal(rig: &Rig, body: &Value) -> String {
    let response = rig.put(MAIN, body).expect(422).await;
    let parts =
        ["pointer", "code", "detail"].map(|part| response.field(&format!("/errors/0/{part}")));
    parts.join(" ")
}

#[tokio::test]
async fn verifying_only_the_ca_needs_one_and_the_secrets_again() {
    let rig = start().await;
    let mut worker = MockWorker::join(&rig, 1).await;
    let ca = authority().pem();
    for kind in ["postgresql", "kafka", "mqtt"] {
        let with = |only: Value, password: Option<&str>| {
            let more = json!({"username": "u", "password": password, "ca_certificate": ca, "verify_ca_only": only});
            body(kind, more)
        };
        let said = refusal(&rig, &body(kind, json!({"verify_ca_only": true}))).await;
        let expected = format!("/target/{kind}/ca_certificate missing");
        assert!(said.starts_with(&expected), "{said}");

        let (full, only) = (with(json!(null), Some("p")), with(json!(true), Some("p")));
        let created = rig.put(MAIN, &full).expect(201).await;
        let same = rig.put(MAIN, &with(json!(false), None)).expect(200).await;
        assert_eq!(same.text, created.text);
        let said = refusal(&rig, &with(json!(true), None)).await;
        assert!(said.contains("password secret_needed"), "{said}");
        rig.put(MAIN, &only).expect(200).await;
        let assigned = json!(worker.first(&rig).await.target);
        assert_eq!(assigned[kind]["verify_ca_only"], true);
        rig.delete(MAIN).expect(204).await;
    }
}

#[tokio::test]
async fn the_key_of_a_kafka_client_is_a_secret_that_goes_with_its_certificate() {
    let rig = start().await;
    let mut worker = MockWorker::join(&rig, 1).await;
    let own = TestCertificate::new(Kind::Version1, "writer", None);
    let (certificate, key) = (own.pem(), own.key.serialize_pem());
    let without_key = body("kafka", json!({"client_certificate": certificate}));
    let said = refusal(&rig, &without_key).await;
    assert!(said.contains("client_key missing"), "{said}");
    let said = refusal(&rig, &body("kafka", json!({"client_key": key}))).await;
    assert!(said.contains("client_certificate missing"), "{said}");

    let both = json!({"client_certificate": certificate, "client_key": key});
    let created = rig.put(MAIN, &body("kafka", both)).expect(201).await;
    assert_eq!(created.json()["stored_secrets"], json!(["client_key"]));
    let log = rig.get("/v1/platform/audit-log").expect(200).await;
    assert!(!(created.text + &log.text).contains(key.lines().nth(1).unwrap()));
    rig.put(MAIN, &without_key).expect(200).await;
    let assigned = json!(worker.first(&rig).await.target);
    assert_eq!(assigned["kafka"]["client_key"], key);

    let moved = json!({"client_certificate": certificate, "brokers": ["example.org:9093"]});
    let said = refusal(&rig, &body("kafka", moved)).await;
    assert!(said.contains("client_key secret_needed"), "{said}");
    let removed = rig.put(MAIN, &body("kafka", json!({}))).expect(200).await;
    assert!(!removed.text.contains("client_key"), "{}", removed.text);
}

#[tokio::test]
async fn only_the_ca_certificates_may_be_large_and_they_have_a_bound() {
    let rig = start().await;
    let ca = authority();
    let with = |pem: String| body("postgresql", json!({"ca_certificate": pem}));
    let said = refusal(&rig, &with(ca.in_bundle(CA_BYTES_MAX + 1_000))).await;
    assert!(
        said.contains("ca_certificate invalid_length must have at most 262144 bytes"),
        "{said}"
    );
    rig.put(MAIN, &with(ca.in_bundle(2 * CA_BYTES_MAX)))
        .refused(413, "body_too_large")
        .await;
    let chain = json!({"client_certificate": ca.in_bundle(70_000)});
    let said = refusal(&rig, &body("mqtt", chain)).await;
    assert!(said.starts_with("/target invalid_length"), "{said}");

    // The audit log still shows where messages go, and that the bundle has changed.
    let mut audited = Vec::new();
    for (ca, status) in [(&ca, 201), (&authority(), 200)] {
        let bundle = ca.in_bundle(CA_BYTES_MAX);
        let written = rig.put(MAIN, &with(bundle.clone())).expect(status).await;
        assert!(written.field("/target/postgresql/ca_certificate") == bundle);
        let log = rig.get(&format!("{T}/audit-log")).expect(200).await;
        let target = "/data/0/after/target/postgresql";
        assert_eq!(log.field(&format!("{target}/host")), "db.example.com");
        audited.push(log.field(&format!("{target}/ca_certificate")));
    }
    assert_ne!(audited[0], audited[1]);
    rig.delete(MAIN).expect(204).await;
    let log = rig.get(&format!("{T}/audit-log")).expect(200).await;
    let before = log.field("/data/0/before/target/postgresql/ca_certificate");
    assert_eq!(before, audited[1]);
}

#[tokio::test]
async fn a_page_of_assignments_reads_only_some_large_bundles() {
    let rig = start().await;
    let bundle = authority().in_bundle(CA_BYTES_MAX);
    let put = body("postgresql", json!({"ca_certificate": bundle}));
    for name in 0..10 {
        rig.put(&format!("{ALL}/n{name}"), &put).expect(201).await;
    }
    assert_eq!(MockWorker::join(&rig, 1).await.assignments.len(), 10);
    // These pages are empty, so only the bytes that were read can have ended the first.
    rig.post(&format!("{T}/suspend"), &json!({}))
        .expect(200)
        .await;
    let mut worker = MockWorker::join(&rig, 1).await;
    worker.request.version = None;
    assert_eq!((worker.poll(&rig).await, worker.assignments.len()), (2, 0));
}

#[tokio::test]
async fn the_stored_response_of_a_pause_is_paid_for() {
    let rig = Rig::start().await;
    let admin = rig.tenant("acme").await.admin;
    let put = body("postgresql", json!({}));
    rig.put(MAIN, &put).expect(201).await;
    let is_replayed = async |action: &str| {
        let call = || {
            let call = rig.call(Method::POST, &format!("{MAIN}/{action}"));
            call.by(&admin).header("idempotency-key", action)
        };
        call().expect(200).await;
        let again = call().expect(200).await;
        again.headers.contains_key("idempotent-replayed")
    };
    assert!(is_replayed("pause").await);
    rig.execute(
        "update write_budgets set full_at = now() + interval '769 hours' where kind = 'responses'",
    )
    .await;
    assert!(!is_replayed("resume").await);
}
