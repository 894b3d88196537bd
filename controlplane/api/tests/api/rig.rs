//! A control plane of its own for each test, and a client that says what it expects.

use std::path::Path;
use std::time::Duration;

use reqwest::{Client, Method, RequestBuilder};
use serde_json::{Value, json};
use tessera_api::{Control, ControlOptions, MailOptions};
use tessera_api_types::Endpoint;
use tessera_api_types::worker::IntegrationKey;
use tessera_domain::Role;
use tessera_domain::api_key::organization_key_scopes;
use tessera_egress::AllowedNetworks;
use tessera_tenancy::FrameKey;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

use crate::mailbox::Mailbox;
use crate::people_rig::{COOKIE_START, ORIGIN};
use crate::postgres::Database;

pub(crate) const PUSH_KEY: [u8; 32] = [0x11; 32];
pub(crate) const INTEGRATION_KEY: [u8; 32] = [0x44; 32];
/// Thirty times the default, so that a busy machine fails no test.
const DATABASE_LIMIT: Duration = Duration::from_secs(57);

pub(crate) struct Rig {
    pub(crate) database: Database,
    pub(crate) url: String,
    /// A platform administrator's key.
    pub(crate) admin: String,
    pub(crate) client: Client,
    process: Process,
    files: tempfile::TempDir,
}

/// A control plane that serves until it is stopped.
struct Process {
    stop: Option<oneshot::Sender<()>>,
    task: Option<JoinHandle<()>>,
}

/// A response, read whole.
#[derive(Debug, Clone)]
pub(crate) struct TestResponse {
    pub(crate) status: u16,
    pub(crate) headers: reqwest::header::HeaderMap,
    pub(crate) text: String,
}

/// A tenant with keys of its own.
pub(crate) struct Tenant {
    pub(crate) id: String,
    pub(crate) slug: String,
    pub(crate) admin: String,
    pub(crate) viewer: String,
}

/// An organization without limits, which may choose the plans `free` and `pro`.
pub(crate) struct Organization {
    pub(crate) id: String,
    pub(crate) slug: String,
    /// A key with every scope that a key of an organization can have.
    pub(crate) key: String,
}

/// A request that is being put together.
pub(crate) struct Call(RequestBuilder);

impl Rig {
    pub(crate) async fn start() -> Self {
        Self::start_with_options(|_| ()).await
    }

    /// With other options than the usual ones, until it is restarted.
    pub(crate) async fn start_with_options(change: impl FnOnce(&mut ControlOptions)) -> Self {
        let (database, files) = (Database::migrated().await, folder_with_server_key());
        let mut options = options(files.path(), database.url());
        change(&mut options);
        Self::launch(database, options, files).await
    }

    /// With the database reached through `database_url`.
    pub(crate) async fn start_at(database: Database, database_url: String) -> Self {
        Self::start_with(database, database_url, folder_with_server_key()).await
    }

    /// With the server's key, and perhaps the platform's, of another installation.
    pub(crate) async fn start_with(
        database: Database,
        database_url: String,
        files: tempfile::TempDir,
    ) -> Self {
        Self::launch(database, options(files.path(), database_url), files).await
    }

    async fn launch(database: Database, options: ControlOptions, files: tempfile::TempDir) -> Self {
        std::fs::write(files.path().join("push.key"), "11".repeat(32)).unwrap();
        let (process, url) = Process::start(options).await;
        let admin = std::fs::read_to_string(files.path().join("platform.key")).unwrap();
        // Reading the system's certificates takes time, and this client speaks only plain HTTP.
        let client = Client::builder().no_proxy().tls_certs_only([]);
        let client = client.build().unwrap();
        Self {
            database,
            url,
            admin: admin.trim().to_owned(),
            client,
            process,
            files,
        }
    }

    /// Another control plane with the same keys, which reaches the database through `database_url`.
    pub(crate) async fn start_another(&self, database: &Database, database_url: String) -> Self {
        let files = tempfile::tempdir().unwrap();
        for name in ["server.key", "platform.key"] {
            std::fs::copy(self.files.path().join(name), files.path().join(name)).unwrap();
        }
        Self::start_with(database.clone(), database_url, files).await
    }

    /// Ends the process; [`restart`](Self::restart) starts another.
    pub(crate) async fn stop(&mut self) {
        self.process.stop().await;
    }

    /// The same database and keys in a new process.
    pub(crate) async fn restart(&mut self) {
        self.restart_with(|_| ()).await;
    }

    /// The same with other options than the usual ones.
    pub(crate) async fn restart_with(&mut self, change: impl FnOnce(&mut ControlOptions)) {
        self.process.stop().await;
        let mut options = options(self.files.path(), self.database.url());
        change(&mut options);
        let (process, url) = Process::start(options).await;
        (self.process, self.url) = (process, url);
    }

    /// The content of `server.key` from the next start on.
    pub(crate) fn write_server_key(&self, text: &str) {
        std::fs::write(self.files.path().join("server.key"), text).unwrap();
    }

    pub(crate) fn call(&self, method: Method, path: &str) -> Call {
        Call(self.client.request(method, format!("{}{path}", self.url)))
    }

    /// A request whose head and body a node has signed.
    pub(crate) fn post_as_node(&self, path: &str, body: String) -> Call {
        let key = Self::push_key();
        self.call(Method::POST, path)
            .header(
                FrameKey::HEAD_SIGNATURE_HEADER,
                &key.sign_head("POST", path),
            )
            .header(FrameKey::SIGNATURE_HEADER, &key.sign(body.as_bytes()))
            .raw("application/json", body)
    }

    pub(crate) fn get(&self, path: &str) -> Call {
        self.call(Method::GET, path).by(&self.admin)
    }

    pub(crate) fn post(&self, path: &str, body: &Value) -> Call {
        self.call(Method::POST, path).by(&self.admin).json(body)
    }

    pub(crate) fn put(&self, path: &str, body: &Value) -> Call {
        self.call(Method::PUT, path).by(&self.admin).json(body)
    }

    pub(crate) fn patch(&self, path: &str, body: &Value) -> Call {
        self.call(Method::PATCH, path).by(&self.admin).json(body)
    }

    pub(crate) fn delete(&self, path: &str) -> Call {
        self.call(Method::DELETE, path).by(&self.admin)
    }

    /// A tenant on the plan `free`, with an administrator's and a viewer's key.
    pub(crate) async fn tenant(&self, slug: &str) -> Tenant {
        self.create_tenant(slug, None).await
    }

    /// The same in an organization.
    pub(crate) async fn tenant_of(&self, organization: &Organization, slug: &str) -> Tenant {
        self.create_tenant(slug, Some(&organization.id)).await
    }

    pub(crate) async fn organization(&self, slug: &str) -> Organization {
        let created = self.post("/v1/organizations", &json!({"slug": slug}));
        let id = created.expect(201).await.field("/id");
        let limits = json!({"tenants": null, "members": null, "plans": ["free", "pro"]});
        let path = format!("/v1/platform/organizations/{slug}/limits");
        self.put(&path, &limits).expect(200).await;
        let scopes = organization_key_scopes(Role::TenantAdmin).names();
        let key = json!({"name": "backend", "role": "tenant-admin", "scopes": scopes});
        let key = self.post(&format!("/v1/organizations/{slug}/api-keys"), &key);
        Organization {
            id,
            slug: slug.to_owned(),
            key: key.expect(201).await.field("/secret"),
        }
    }

    async fn create_tenant(&self, slug: &str, organization: Option<&str>) -> Tenant {
        let body = json!({"slug": slug, "plan": "free", "organization": organization});
        let created = self.post("/v1/tenants", &body).expect(201).await;
        Tenant {
            id: created.field("/id"),
            slug: slug.to_owned(),
            admin: self.tenant_key(slug, "tenant-admin").await,
            viewer: self.tenant_key(slug, "tenant-viewer").await,
        }
    }

    async fn tenant_key(&self, slug: &str, role: &str) -> String {
        let path = format!("/v1/tenants/{slug}/api-keys");
        let body = json!({"name": role, "role": role});
        self.post(&path, &body).expect(201).await.field("/secret")
    }

    /// Runs statements as the owner of the database.
    pub(crate) async fn execute(&self, statements: &str) {
        let statements = sqlx::raw_sql(sqlx::AssertSqlSafe(statements));
        statements
            .execute(&mut self.database.owner().await)
            .await
            .unwrap();
    }

    /// Starts on a database that has had the migrations up to this one, and then these statements.
    pub(crate) async fn start_upgraded_from(migration: i64, statements: &'static str) -> Self {
        let database = Self::database_at(migration, statements).await;
        let url = database.url();
        Self::start_at(database, url).await
    }

    /// Such a database, without a control plane.
    pub(crate) async fn database_at(migration: i64, statements: &'static str) -> Database {
        let database = Database::create().await;
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../migrations");
        let mut before = sqlx::migrate::Migrator::new(folder.as_path())
            .await
            .unwrap();
        let known = before
            .migrations
            .iter()
            .filter(|one| one.version <= migration);
        before.migrations = known.cloned().collect();
        let mut owner = database.owner().await;
        before.run(&mut owner).await.unwrap();
        sqlx::raw_sql(statements).execute(&mut owner).await.unwrap();
        database
    }

    /// The one that it starts with.
    pub(crate) fn server_key() -> tessera_tenancy::ServerKey {
        tessera_tenancy::ServerKey::from_bytes([0x22; 32])
    }

    pub(crate) fn push_key() -> FrameKey {
        FrameKey::from_bytes(PUSH_KEY)
    }

    /// Sends a call while these statements hold their locks, and commits them once the call waits for one.
    pub(crate) async fn overtaken(&self, call: Call, statements: &str) -> TestResponse {
        let (mut other, mut watching) = (self.database.owner().await, self.database.owner().await);
        let begun = sqlx::AssertSqlSafe(format!("begin; {statements}"));
        sqlx::raw_sql(begun).execute(&mut other).await.unwrap();
        let committing = async {
            let waits = "select exists (select from pg_locks where not granted
                and pid in (select pid from pg_stat_activity where datname = current_database()))";
            while !sqlx::query_scalar::<_, bool>(waits)
                .fetch_one(&mut watching)
                .await
                .unwrap()
            {}
            sqlx::query("commit").execute(&mut other).await.unwrap();
        };
        tokio::join!(call.send(), committing).0
    }
}

fn folder_with_server_key() -> tempfile::TempDir {
    let files = tempfile::tempdir().unwrap();
    std::fs::write(files.path().join("server.key"), "22".repeat(32)).unwrap();
    files
}

/// Those of a control plane that sends its mail to this mailbox.
pub(crate) fn mail_options(mailbox: &Mailbox) -> MailOptions {
    MailOptions {
        smtp_url: tessera_api_types::Secret::new(mailbox.url()),
        from: "Tessera <tessera@cloud.example.com>".to_owned(),
    }
}

/// Those of a control plane whose keys are in this folder.
pub(crate) fn options(folder: &Path, database_url: String) -> ControlOptions {
    let host = "{tenant}.mqtt.example.com";
    let endpoint = Endpoint::new(
        format!("mqtts://{host}:8883"),
        "mqtts".into(),
        host.into(),
        8883,
    );
    ControlOptions {
        listen: "127.0.0.1:0".parse().unwrap(),
        tls: None,
        database_url,
        database_limit: DATABASE_LIMIT,
        sign_in_proxy: None,
        push_key_file: folder.join("push.key"),
        server_key_file: folder.join("server.key"),
        integration_key: Some(IntegrationKey::from_bytes(INTEGRATION_KEY)),
        bootstrap_platform_key_file: Some(folder.join("platform.key")),
        endpoints: vec![endpoint],
        public_url: Some(ORIGIN.parse().unwrap()),
        trusted_proxies: Vec::new(),
        mail: None,
        allowed_networks: AllowedNetworks::default(),
    }
}

impl Process {
    async fn start(options: ControlOptions) -> (Self, String) {
        let control = Control::start(options).await.unwrap();
        let url = format!("http://{}", control.local_addr().unwrap());
        let (stop, stopped) = oneshot::channel();
        let task = tokio::spawn(control.serve(async move { drop(stopped.await) }));
        (
            Self {
                stop: Some(stop),
                task: Some(task),
            },
            url,
        )
    }

    async fn stop(&mut self) {
        drop(self.stop.take());
        if let Some(task) = self.task.take() {
            task.await.unwrap();
        }
    }
}

impl Call {
    /// With an API key, or with the cookie of a user and the origin that it needs.
    pub(crate) fn by(self, caller: &str) -> Self {
        if caller.starts_with(COOKIE_START) {
            self.header("cookie", caller).header("origin", ORIGIN)
        } else {
            Self(self.0.bearer_auth(caller))
        }
    }

    pub(crate) fn json(self, body: &Value) -> Self {
        Self(self.0.json(body))
    }

    /// A body as it is, with a content type.
    pub(crate) fn raw(self, content_type: &str, body: impl Into<reqwest::Body>) -> Self {
        Self(self.0.header("content-type", content_type).body(body))
    }

    pub(crate) fn header(self, name: &str, value: &str) -> Self {
        Self(self.0.header(name, value))
    }

    pub(crate) async fn send(self) -> TestResponse {
        let response = self.0.send().await.unwrap();
        let (status, headers) = (response.status().as_u16(), response.headers().clone());
        let content_type = headers.get("content-type");
        // A stream has no end. `Rig::stream` reads one.
        let text = if content_type.is_some_and(|value| value == "text/event-stream") {
            String::new()
        } else {
            response.text().await.unwrap()
        };
        TestResponse {
            status,
            headers,
            text,
        }
    }

    pub(crate) async fn expect(self, status: u16) -> TestResponse {
        let answer = self.send().await;
        assert_eq!(answer.status, status, "{}", answer.text);
        answer
    }

    /// A refusal of the constant shape, with this code.
    pub(crate) async fn refused(self, status: u16, code: &str) -> TestResponse {
        let answer = self.send().await;
        answer.assert_problem();
        assert_eq!(
            (answer.status, answer.field("/code").as_str()),
            (status, code),
            "{}",
            answer.text
        );
        answer
    }
}

impl TestResponse {
    pub(crate) fn json(&self) -> Value {
        serde_json::from_str(&self.text).unwrap_or_else(|error| panic!("{error}: {}", self.text))
    }

    /// The text at a pointer.
    pub(crate) fn field(&self, pointer: &str) -> String {
        match self.json().pointer(pointer) {
            Some(Value::String(text)) => text.clone(),
            Some(other) => other.to_string(),
            None => panic!("no {pointer} in {}", self.text),
        }
    }

    pub(crate) fn number(&self, pointer: &str) -> u64 {
        self.field(pointer).parse().unwrap()
    }

    pub(crate) fn header(&self, name: &str) -> &str {
        let value = self
            .headers
            .get(name)
            .unwrap_or_else(|| panic!("no header {name}"));
        value.to_str().unwrap()
    }

    /// Every refusal has the same members, and tells nothing of our insides.
    pub(crate) fn assert_problem(&self) {
        assert_eq!(
            self.header("content-type"),
            "application/problem+json",
            "{}",
            self.text
        );
        let problem: tessera_api_types::Problem = serde_json::from_str(&self.text).unwrap();
        assert_eq!(problem.status, self.status);
        assert_eq!(problem.code.status(), self.status);
        assert_eq!(problem.kind, format!("/errors/{}", problem.code.as_str()));
        assert_eq!(problem.request_id, self.header("x-request-id"));
        assert!(!problem.detail.is_empty() && !problem.title.is_empty());
        for inside in [
            "panicked",
            ".rs:",
            "sqlx",
            "SELECT",
            "set_config",
            "postgres",
        ] {
            assert!(!self.text.contains(inside), "{}", self.text);
        }
    }

    /// The answer without what differs from request to request.
    pub(crate) fn essence(&self) -> (u16, Value) {
        let mut body = if self.text.is_empty() {
            Value::Null
        } else {
            self.json()
        };
        if let Some(members) = body.as_object_mut() {
            members.remove("request_id");
            members.remove("instance");
        }
        (self.status, body)
    }
}
