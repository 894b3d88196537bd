//! Starts PostgreSQL, a control plane and a node separately, as operators do.

use std::fs;
use std::os::unix::fs::{MetadataExt as _, symlink};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};

use rustix::process::Signal;
use tempfile::TempDir;
use tessera_api_types::{CredentialCreate, TenantCreate};
use tessera_sdk::rest::{Client, Wait};
use tokio::net::TcpStream;

use crate::clients::Login;
use crate::dev::{LONG_DATABASE_TIMEOUT, Sandbox, TESSERA, free_port, is_running, kill, until};

/// The database of the control plane.
pub(crate) const DATABASE: &str = "tessera";

/// Runs a server until standard input closes. That also happens if this process is killed.
const WATCH: &str = r#""$@" & server=$!; read -r _; kill -INT "$server"; wait "$server""#;

/// A PostgreSQL cluster with a socket of its own; stopped when dropped.
pub(crate) struct Postgres {
    folder: TempDir,
    /// Its TCP port on loopback.
    port: Option<u16>,
    server: Option<Child>,
}

/// A control plane and a node. The symbolic link `address` in the folder leads to the database.
pub(crate) struct Installation {
    pub(crate) sandbox: Sandbox,
    control: Option<Process>,
    node: Option<Process>,
}

/// A process of the product; killed when dropped.
pub(crate) struct Process(Child);

impl Drop for Process {
    fn drop(&mut self) {
        // It may have ended by itself.
        drop(self.0.kill());
        drop(self.0.wait());
    }
}

impl Postgres {
    pub(crate) async fn start() -> Self {
        Self::start_on(None).await
    }

    /// With a port, it also listens on loopback, as the target of an integration must.
    pub(crate) async fn start_on(port: Option<u16>) -> Self {
        let mut cluster = Self::folder();
        cluster.port = port;
        let data = cluster.data();
        let made = ["--auth=trust", "--username=tess", "--no-sync", "--pgdata"];
        cluster.run("initdb", &[&made[..], &[&data]].concat());
        cluster.serve().await;
        cluster.sql("postgres", &format!("create database {DATABASE}"));
        cluster
    }

    /// Starts a standby that replicates this server.
    pub(crate) async fn standby(&self) -> Self {
        let mut standby = Self::folder();
        let (socket, data) = (self.socket(), standby.data());
        let copy = [
            "--username=tess",
            "--write-recovery-conf",
            "--checkpoint=fast",
        ];
        let places = ["--host", &socket, "--pgdata", &data];
        standby.run("pg_basebackup", &[&copy[..], &places].concat());
        standby.serve().await;
        standby
    }

    fn folder() -> Self {
        let folder = tempfile::Builder::new()
            .prefix("tessera-")
            .tempdir_in("/tmp");
        let folder = folder.unwrap();
        if is_root() {
            let mut own = Command::new("chown");
            let owned = own.arg("postgres").arg(folder.path()).status().unwrap();
            assert!(owned.success(), "there is no user `postgres`");
        }
        Self {
            folder,
            port: None,
            server: None,
        }
    }

    async fn serve(&mut self) {
        let log = fs::File::create(self.folder.path().join("log")).unwrap();
        let mut words = run_as_postgres();
        words.push(program("postgres").display().to_string());
        let server = Command::new("sh")
            .args(["-c", WATCH, "watch"])
            .args(words)
            .args([
                "-h",
                self.port.map_or("", |_| "127.0.0.1"),
                "-c",
                "fsync=off",
                "-D",
                &self.data(),
            ])
            .args(["-k", &self.socket()])
            .envs(self.port_variable())
            .current_dir(self.folder.path())
            .stdin(Stdio::piped())
            .stdout(log.try_clone().unwrap())
            .stderr(log)
            .spawn();
        self.server = Some(server.unwrap());
        let socket = self.socket();
        let ready = || async { self.output("pg_isready", &["-h", &socket]).status.success() };
        until("PostgreSQL answers", ready).await;
    }

    /// Stops the server cleanly, so that its standby gets all changes.
    pub(crate) fn stop(&mut self) {
        if let Some(mut server) = self.server.take() {
            drop(server.stdin.take());
            server.wait().unwrap();
        }
    }

    /// Runs each statement in its own transaction and returns the output.
    pub(crate) fn sql(&self, database: &str, statements: &str) -> String {
        let mut command = vec!["-h", self.folder.path().to_str().unwrap(), "-U", "tess"];
        command.extend(["-v", "ON_ERROR_STOP=1", "-qAt", "-d", database]);
        for statement in statements.split(';') {
            command.extend(["-c", statement]);
        }
        self.run("psql", &command)
    }

    /// Runs several statements in one transaction, in the database of the control plane.
    pub(crate) fn script(&self, statements: &str) {
        self.run(
            "psql",
            &["-v", "ON_ERROR_STOP=1", "-d", &self.url(), "-c", statements],
        );
    }

    /// The URL of the database of the control plane.
    pub(crate) fn url(&self) -> String {
        format!(
            "postgres://tess@localhost/{DATABASE}?host={}",
            self.socket()
        )
    }

    /// Writes a backup.
    pub(crate) fn dump(&self, name: &str) {
        let (socket, file) = (self.socket(), self.file(name));
        let options = ["-U", "tess", "-h", &socket, "-Fc", "-f", &file, DATABASE];
        self.run("pg_dump", &options);
    }

    /// Fills the empty database from a plain dump of another server.
    pub(crate) fn load(&self, dump: &[u8]) {
        let file = self.file("dump.sql");
        fs::write(&file, dump).unwrap();
        self.script("create role tessera_app nologin");
        self.run(
            "psql",
            &["-v", "ON_ERROR_STOP=1", "-d", &self.url(), "-f", &file],
        );
    }

    /// Replaces the database with the one in a backup.
    pub(crate) fn restore(&self, name: &str) {
        let statements =
            format!("drop database {DATABASE} with (force); create database {DATABASE}");
        self.sql("postgres", &statements);
        let (socket, file) = (self.socket(), self.file(name));
        let options = ["-U", "tess", "-h", &socket, "-d", DATABASE, &file];
        self.run("pg_restore", &options);
    }

    fn run(&self, name: &str, arguments: &[&str]) -> String {
        let output = self.output(name, arguments);
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{name}: {errors}");
        String::from_utf8(output.stdout).unwrap()
    }

    fn output(&self, name: &str, arguments: &[&str]) -> Output {
        let words = run_as_postgres();
        let program = program(name);
        let mut command = match words.split_first() {
            None => Command::new(program),
            Some((first, rest)) => {
                let mut command = Command::new(first);
                command.args(rest).arg(program);
                command
            }
        };
        command.args(arguments).current_dir(self.folder.path());
        command.envs(self.port_variable());
        command.stdin(Stdio::null()).output().unwrap()
    }

    /// The port is also part of the socket's name.
    fn port_variable(&self) -> Option<(&'static str, String)> {
        self.port.map(|port| ("PGPORT", port.to_string()))
    }

    fn socket(&self) -> String {
        self.folder.path().display().to_string()
    }

    fn data(&self) -> String {
        self.file("data")
    }

    fn file(&self, name: &str) -> String {
        self.folder.path().join(name).display().to_string()
    }
}

impl Drop for Postgres {
    fn drop(&mut self) {
        self.stop();
    }
}

impl Installation {
    /// Starts both and creates the tenant `acme`.
    pub(crate) async fn start(postgres: &Postgres) -> Self {
        let mut installation = Self::prepare(postgres);
        installation.start_control().await;
        installation.start_node(&[]).await;
        let acme = TenantCreate {
            slug: "acme".to_owned(),
            plan: "free".to_owned(),
            organization: None,
            labels: std::collections::BTreeMap::new(),
        };
        let rest = installation.rest();
        let made = rest.create_tenant(&acme, Wait::Applied).await.unwrap();
        assert_eq!(made.value.applied.unwrap().nodes, 1);
        installation
    }

    /// Starts only the control plane, and creates the tenant `acme`. Also returns the login of a device, without a port.
    pub(crate) async fn start_without_node(postgres: &Postgres) -> (Self, Login) {
        let mut installation = Self::prepare(postgres);
        installation.start_control().await;
        installation
            .tessera("tenant create acme --plan enterprise")
            .await;
        let created = installation
            .tessera("credential create acme device -o json")
            .await;
        let created: serde_json::Value = serde_json::from_slice(&created).unwrap();
        let login = Login {
            port: 0,
            username: "acme.device".to_owned(),
            password: created["secret"].as_str().unwrap().to_owned(),
        };
        (installation, login)
    }

    /// Runs a client command that must succeed, and returns its output.
    pub(crate) async fn tessera(&self, line: &str) -> Vec<u8> {
        let mut command = tokio::process::Command::new(TESSERA);
        command
            .args(line.split(' '))
            .envs(self.client_environment())
            .stdin(Stdio::null());
        let output = command.output().await.unwrap();
        assert!(
            output.status.success(),
            "{line}: {}",
            String::from_utf8_lossy(&output.stderr)
        );
        output.stdout
    }

    /// The variables with which client commands act as the platform administrator.
    pub(crate) fn client_environment(&self) -> [(&'static str, String); 2] {
        let key = fs::read_to_string(self.sandbox.path("admin.key")).unwrap();
        [
            ("TESSERA_API_URL", self.url()),
            ("TESSERA_API_KEY", key.trim().to_owned()),
        ]
    }

    /// Writes the keys, and starts nothing.
    pub(crate) fn prepare(postgres: &Postgres) -> Self {
        let sandbox = Sandbox::new();
        fs::write(sandbox.path("push.key"), "11".repeat(32)).unwrap();
        fs::write(sandbox.path("server.key"), "22".repeat(32)).unwrap();
        let installation = Self {
            sandbox,
            control: None,
            node: None,
        };
        installation.use_database(postgres);
        installation
    }

    /// Makes the control plane use this database server.
    pub(crate) fn use_database(&self, postgres: &Postgres) {
        let next = self.sandbox.path("next");
        symlink(postgres.folder.path(), &next).unwrap();
        fs::rename(next, self.sandbox.path("address")).unwrap();
    }

    pub(crate) async fn start_control(&mut self) {
        self.control = Some(self.spawn_control(self.sandbox.api_port));
        self.until_ready().await;
    }

    pub(crate) fn spawn_control(&self, port: u16) -> Process {
        let address = self.sandbox.path("address");
        let database = format!(
            "postgres://tess@localhost/{DATABASE}?host={}",
            address.display()
        );
        let listen = format!("127.0.0.1:{port}");
        let key = self.sandbox.path("admin.key");
        let mut command = self.command("control", &self.sandbox.path("."));
        command.args(["--database-url", &database, "--listen", &listen]);
        command.arg("--bootstrap-platform-key-file").arg(key);
        Process(command.spawn().unwrap())
    }

    pub(crate) fn stop_control(&mut self) {
        self.control = None;
    }

    pub(crate) fn kill_node(&mut self) {
        self.node = None;
    }

    /// Stops the node as its supervisor does, and waits until it has ended.
    pub(crate) async fn stop_node(&mut self) {
        let node = self.node.take().unwrap();
        let pid = node.0.id();
        kill(pid, Signal::TERM);
        until("the node has stopped", || async { !is_running(pid) }).await;
    }

    pub(crate) async fn until_ready(&self) {
        let client = Client::builder(self.url()).build().unwrap();
        until("the control plane is ready", || async {
            client.is_ready().await.is_ok()
        })
        .await;
    }

    pub(crate) async fn start_node(&mut self, options: &[&str]) {
        let (mqtt, admin) = (self.sandbox.mqtt_port, free_port());
        let key = |name| self.sandbox.path(name);
        let mut command = self.command("node", &self.sandbox.path("node"));
        command
            .args(["--init-cluster", "--control-url", &self.url()])
            .args(options)
            .args(["--mqtt-listen", &format!("127.0.0.1:{mqtt}")])
            .args(["--admin-listen", &format!("127.0.0.1:{admin}")])
            .arg("--push-key-file")
            .arg(key("push.key"))
            .arg("--server-key-file")
            .arg(key("server.key"))
            // There is no proxy at this address: the node must ignore the variable.
            .env("HTTP_PROXY", "http://127.0.0.1:9");
        self.node = Some(Process(command.spawn().unwrap()));
        let live = || async {
            let nodes = self.rest().nodes().collect(1).await;
            nodes.is_ok_and(|nodes| nodes.iter().any(|node| node.live))
        };
        until("the node is connected to the control plane", live).await;
        // A member of a cluster opens its ports later, when it has caught up.
        let is_open = || async { TcpStream::connect(("127.0.0.1", mqtt)).await.is_ok() };
        until("the node's port is open", is_open).await;
    }

    fn command(&self, what: &str, data: &Path) -> Command {
        let log = fs::File::options()
            .append(true)
            .create(true)
            .open(self.log(what));
        let mut command = Command::new(TESSERA);
        command
            .args([what, "--exit-with-parent", "--data-dir"])
            .arg(data)
            .env_remove("DATABASE_URL")
            .envs(LONG_DATABASE_TIMEOUT)
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(log.unwrap());
        command
    }

    fn log(&self, what: &str) -> PathBuf {
        self.sandbox.path(&format!("{what}.log"))
    }

    /// The log of a process.
    pub(crate) fn logged(&self, what: &str) -> String {
        fs::read_to_string(self.log(what)).unwrap()
    }

    pub(crate) fn url(&self) -> String {
        format!("http://127.0.0.1:{}", self.sandbox.api_port)
    }

    /// A client with the key of the platform administrator.
    pub(crate) fn rest(&self) -> Client {
        let key = fs::read_to_string(self.sandbox.path("admin.key")).unwrap();
        Client::builder(self.url())
            .api_key(key.trim())
            .build()
            .unwrap()
    }

    /// Creates a credential in `acme` and waits until the node accepts it.
    pub(crate) async fn device(&self, name: &str) -> Login {
        let create = CredentialCreate {
            username: name.to_owned(),
            policy: None,
        };
        let acme = self.rest().tenant("acme");
        let made = acme
            .create_credential(&create, Wait::Applied)
            .await
            .unwrap();
        let login = Login {
            port: self.sandbox.mqtt_port,
            username: format!("acme.{name}"),
            password: made.secret.expose().to_owned(),
        };
        let applied = made.credential.applied.unwrap();
        if applied.nodes == 1 {
            assert!(
                login.is_accepted().await,
                "the node had reported the change as applied"
            );
        }
        until("the node accepts the device", || login.is_accepted()).await;
        login
    }

    /// Deletes the credential of a device and waits until the node refuses it.
    pub(crate) async fn revoke(&self, device: &Login) {
        let (_, name) = device.username.split_once('.').unwrap();
        let acme = self.rest().tenant("acme");
        let behind = acme.delete_credential(name, Wait::Applied).await.unwrap();
        if behind.is_none() {
            assert!(
                !device.is_accepted().await,
                "the node had reported the change as applied"
            );
        }
        until("the device is refused", || async {
            !device.is_accepted().await
        })
        .await;
    }
}

fn is_root() -> bool {
    fs::metadata("/proc/self").unwrap().uid() == 0
}

/// The command that runs PostgreSQL's programs as the user `postgres` if the test runs as root. The server refuses root.
fn run_as_postgres() -> Vec<String> {
    let words = [
        "setpriv",
        "--reuid=postgres",
        "--regid=postgres",
        "--init-groups",
    ];
    let words = if is_root() { &words[..] } else { &[] };
    words.iter().map(ToString::to_string).collect()
}

/// A program of the newest PostgreSQL that is installed, or the one on `PATH`.
fn program(name: &str) -> PathBuf {
    let versions = fs::read_dir("/usr/lib/postgresql").into_iter().flatten();
    let version = |folder: &Path| folder.file_name()?.to_str()?.parse::<u32>().ok();
    let folders = versions.filter_map(|entry| Some(entry.ok()?.path()));
    let newest = folders.max_by_key(|folder| version(folder));
    newest.map_or_else(
        || PathBuf::from(name),
        |folder| folder.join("bin").join(name),
    )
}
