//! What the operator finds in the log under the `request_id` of an answer.

use std::io::Write;
use std::sync::{Arc, LazyLock, Mutex, PoisonError};

use serde_json::json;

use crate::rig::{Rig, TestResponse};

/// The log of this process, which all its tests write.
pub(crate) static LOG: LazyLock<Log> = LazyLock::new(|| {
    let log = Log::default();
    let writer = log.clone();
    tracing_subscriber::fmt()
        .with_ansi(false)
        .with_writer(move || writer.clone())
        .init();
    log
});

#[derive(Clone, Default)]
pub(crate) struct Log(Arc<Mutex<Vec<u8>>>);

impl Write for Log {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .extend(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

impl Log {
    pub(crate) fn lines_with(&self, text: &str) -> Vec<String> {
        let bytes = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let log = String::from_utf8_lossy(&bytes);
        let lines = log.lines().filter(|line| line.contains(text));
        lines.map(ToOwned::to_owned).collect()
    }
}

#[tokio::test]
async fn each_request_has_one_line_without_secrets() {
    let log = &*LOG;
    let rig = Rig::start().await;
    let tenant = rig.tenant("acme").await;

    let created = rig
        .post(
            "/v1/tenants/acme/credentials",
            &json!({"username": "sensor"}),
        )
        .expect(201)
        .await;
    let lines = log.lines_with(created.header("x-request-id"));
    let [line] = lines.as_slice() else {
        panic!("{lines:?}");
    };
    for part in [
        "INFO",
        "method=POST",
        "route=\"/v1/tenants/{tenant}/credentials\"",
        "status=201",
        "millis=",
        &format!("tenant={}", tenant.id),
        "api_key=key_",
    ] {
        assert!(line.contains(part), "no {part} in {line}");
    }

    let refused = rig
        .get("/v1/tenants/tsk_by-mistake?cursor=tsk_too")
        .send()
        .await;
    let missing = rig.get("/nowhere").refused(404, "not_found").await;
    for answer in [&refused, &missing] {
        let lines = log.lines_with(answer.header("x-request-id"));
        assert_eq!(lines.len(), 1, "{lines:?}");
        assert!(lines[0].contains(&format!("status={}", answer.status)));
    }
    for secret in [
        &rig.admin,
        &tenant.admin,
        &created.field("/secret"),
        "tsk_by",
    ] {
        assert_eq!(log.lines_with(secret), [""; 0]);
    }
}

#[tokio::test]
async fn probes_are_not_logged() {
    let log = &*LOG;
    let rig = Rig::start().await;
    for (path, lines) in [("/healthz", 0), ("/readyz", 0), ("/v1/whoami", 1)] {
        let answer = rig.get(path).expect(200).await;
        assert_eq!(
            log.lines_with(answer.header("x-request-id")).len(),
            lines,
            "{path}"
        );
    }
}

#[tokio::test]
async fn the_line_of_a_write_names_its_object() {
    let log = &*LOG;
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let line_of = |answer: &TestResponse| log.lines_with(answer.header("x-request-id")).remove(0);
    let (credentials, sensor) = (
        "/v1/tenants/acme/credentials",
        json!({"username": "sensor"}),
    );
    let created = rig.post(credentials, &sensor).expect(201).await;
    let id = format!("object_id=\"{}\"", created.field("/id"));
    assert!(line_of(&created).contains(&id), "{}", line_of(&created));
    let (policy, empty) = (
        "/v1/tenants/acme/policies/devices",
        json!({"statements": []}),
    );
    for (answer, name) in [
        (created, "sensor"),
        (
            rig.delete(&format!("{credentials}/sensor"))
                .expect(204)
                .await,
            "sensor",
        ),
        (rig.put(policy, &empty).expect(201).await, "devices"),
        (rig.delete(policy).expect(204).await, "devices"),
    ] {
        let line = line_of(&answer);
        assert!(line.contains(&format!("object=\"{name}\"")), "{line}");
    }
    let refused = rig
        .delete(&format!("{credentials}/tsd_by-mistake"))
        .expect(404)
        .await;
    assert!(!line_of(&refused).contains("tsd_by"));
}

/// An organization is deleted while a request creates a tenant in it.
#[tokio::test]
async fn a_lost_race_is_no_error() {
    let log = &*LOG;
    let rig = Rig::start().await;
    rig.post("/v1/organizations", &json!({"slug": "corp"}))
        .expect(201)
        .await;
    let tenant = json!({"slug": "acme", "plan": "free", "organization": "corp"});
    let racing = rig
        .post("/v1/tenants", &tenant)
        .header("x-request-id", "lost-race");
    let refused = rig.overtaken(racing, "delete from organizations").await;
    assert_eq!(refused.status, 503, "{}", refused.text);
    assert_eq!(refused.header("retry-after"), "1");
    assert!(refused.field("/detail").contains("concurrent change"));
    let lines = log.lines_with("lost-race");
    assert!(lines.len() > 1, "what was lost is told beside the request");
    assert!(
        !lines.iter().any(|line| line.contains("ERROR")),
        "{lines:?}"
    );
}
