//! Starts a control plane and a node separately, as operators do.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use rustix::process::Signal;
use tessera_api_types::{NewCredential, NewTenant};
use tessera_sdk::rest::{Client, Wait};
use tessera_test_postgres::Database;
use tokio::net::TcpStream;

use crate::clients::Login;
use crate::dev::{Sandbox, TESSERA, TEST_ENVIRONMENT, free_port, is_running, kill, until};

/// A control plane and a node. The symbolic link `address` in the folder leads to the database.
pub(crate) struct Installation {
    pub(crate) sandbox: Sandbox,
    database_url: String,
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

impl Installation {
    /// Starts both and creates the tenant `acme`.
    pub(crate) async fn start(database: &Database) -> Self {
        let mut installation = Self::prepare(database);
        installation.start_control().await;
        installation.start_node(&[]).await;
        let rest = installation.rest();
        let call = rest.api().create_tenant(&NewTenant::new("acme", "free"));
        let made = call.wait(Wait::Applied).await.unwrap();
        assert_eq!(made.value.applied.unwrap().nodes, 1);
        installation
    }

    /// Starts only the control plane, and creates the tenant `acme`. Also returns the login of a device, without a port.
    pub(crate) async fn start_without_node(database: &Database) -> (Self, Login) {
        let mut installation = Self::prepare(database);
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
    pub(crate) fn prepare(database: &Database) -> Self {
        let sandbox = Sandbox::new();
        fs::write(sandbox.path("push.key"), "11".repeat(32)).unwrap();
        fs::write(sandbox.path("server.key"), "22".repeat(32)).unwrap();
        let installation = Self {
            database_url: database.url_through(&sandbox.path("address")),
            sandbox,
            control: None,
            node: None,
        };
        installation.use_database(database);
        installation
    }

    /// Makes the control plane use the database of the same name on another server.
    pub(crate) fn use_database(&self, database: &Database) {
        let next = self.sandbox.path("next");
        symlink(database.socket_folder(), &next).unwrap();
        fs::rename(next, self.sandbox.path("address")).unwrap();
    }

    pub(crate) async fn start_control(&mut self) {
        self.control = Some(self.spawn_control(self.sandbox.api_port));
        self.until_ready().await;
    }

    pub(crate) fn spawn_control(&self, port: u16) -> Process {
        let listen = format!("127.0.0.1:{port}");
        let key = self.sandbox.path("admin.key");
        let mut command = self.command("control", &self.sandbox.path("."));
        command.args(["--database-url", &self.database_url, "--listen", &listen]);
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
            let nodes = self.rest().api().list_nodes().collect(1).await;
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
            .envs(TEST_ENVIRONMENT)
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
        let call = self
            .rest()
            .api()
            .create_credential("acme", &NewCredential::new(name));
        let made = call.wait(Wait::Applied).await.unwrap().value;
        let login = Login {
            port: self.sandbox.mqtt_port,
            username: format!("acme.{name}"),
            password: made.secret.unwrap().expose().to_owned(),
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
        let call = self.rest().api().delete_credential("acme", name);
        let behind = call.wait(Wait::Applied).await.unwrap();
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
