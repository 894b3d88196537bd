//! PostgreSQL and `tessera control`, as an operator runs them. Their ports are fixed, because the network is private.
//!
//! `tessera dev` would bring a node of its own, beside which the control plane accepts no other cluster.

use std::fs::{self, File, Permissions};
use std::io::Read as _;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context as _;
use serde_json::json;
use tessera_sdk::rest::Client;
use tessera_sdk::types::OrganizationCreate;
use tessera_tenancy::encode_hex;
use tessera_test_postgres::{Folder, Server, ServerOptions, Tcp};
use tokio::time::{sleep, timeout};

use super::namespaces::run;
use crate::child::Child;
use crate::contract_rounds::tenants;
use crate::target::kill;

/// Where the REST API listens, and where nodes connect.
pub(crate) const API: SocketAddrV4 = SocketAddrV4::new(Ipv4Addr::LOCALHOST, 7880);
const DATABASE_PORT: u16 = 5432;
const DATABASE_URL: &str = "postgres://control@127.0.0.1/tessera";
const SUPERUSER_URL: &str = "postgres://tessera@127.0.0.1/tessera";
/// Makes the database, and an owner that is no superuser.
const SET_UP: [&str; 3] = [
    "create role tessera_app nologin",
    "create role control login in role tessera_app",
    "create database tessera owner control",
];
const START_MAX: Duration = Duration::from_mins(1);
const LOOK_EVERY: Duration = Duration::from_millis(100);

/// The two processes. Use it on the main thread only: see [`Child::start`].
#[derive(Debug)]
pub(crate) struct ControlPlane {
    folder: PathBuf,
    database: Server,
    /// `None` while it is stopped.
    process: Option<Child>,
    /// Further options for its next starts.
    pub(crate) options: Vec<String>,
    starts: u32,
}

impl ControlPlane {
    /// Starts a new installation. `program` is a version of `tessera`.
    pub(super) async fn start(program: &Path, folder: &Path) -> anyhow::Result<Self> {
        let mut this = Self {
            folder: folder.to_owned(),
            database: start_database(folder)?,
            process: None,
            options: Vec::new(),
            starts: 0,
        };
        this.create_key("push")?;
        this.create_key("server")?;
        this.restart_as(program).await?;
        let key = fs::read_to_string(this.key_file("platform"))?;
        let ready = json!({"api_url": format!("http://{API}"), "platform_api_key": key.trim()});
        fs::write(this.ready_file(), ready.to_string())?;
        let organization = OrganizationCreate {
            slug: tenants::ORGANIZATION.to_owned(),
            name: None,
        };
        let api = tenants::api(&this.ready_file())?;
        api.api().create_organization(&organization).await?;
        Ok(this)
    }

    /// Stops the control plane if it runs, and starts this version of `tessera` on the same database.
    pub(crate) async fn restart_as(&mut self, program: &Path) -> anyhow::Result<()> {
        self.stop().await?;
        let platform_key = self.key_file("platform");
        let arguments = [
            "control",
            &format!("--data-dir={}", self.folder.display()),
            &format!("--database-url={DATABASE_URL}"),
            &format!("--listen={API}"),
            &format!("--bootstrap-platform-key-file={}", platform_key.display()),
        ];
        let options = self.options.iter().map(String::as_str);
        let arguments = Vec::from_iter(arguments.into_iter().chain(options));
        self.starts += 1;
        let log = format!("control-start-{}.log", self.starts);
        let process = Child::start(program, &arguments, self.folder.join(log))?;
        let api = Client::builder(format!("http://{API}")).build()?;
        let is_ready = async || api.is_ready().await.is_ok();
        let ready = until_ready(self.process.insert(process), is_ready).await;
        ready.context("starting the control plane")
    }

    /// Has the address of the API and a key for it, like the ready file of `tessera dev`.
    pub(crate) fn ready_file(&self) -> PathBuf {
        self.folder.join("ready.json")
    }

    /// The first process of PostgreSQL, which starts all others.
    pub(crate) fn database_pid(&self) -> anyhow::Result<u32> {
        self.database.pid()
    }

    pub(crate) fn key_file(&self, name: &str) -> PathBuf {
        self.folder.join(name).with_extension("key")
    }

    /// The next start of the control plane finds the key in its folder.
    pub(crate) fn create_key(&self, name: &str) -> anyhow::Result<()> {
        let mut key = [0; 32];
        File::open("/dev/urandom")?.read_exact(&mut key)?;
        Ok(fs::write(self.key_file(name), encode_hex(&key))?)
    }

    pub(crate) fn pid(&self) -> anyhow::Result<u32> {
        let process = self.process.as_ref();
        Ok(process.context("the control plane does not run")?.pid)
    }

    /// PostgreSQL goes on.
    pub(crate) async fn kill(&mut self) -> anyhow::Result<()> {
        let process = self.process.take();
        let process = process.context("the control plane does not run")?;
        kill(process.pid)?;
        process.ended().await
    }

    /// PostgreSQL goes on.
    pub(crate) async fn stop(&mut self) -> anyhow::Result<()> {
        if let Some(process) = self.process.take() {
            process.stop().await?;
        }
        Ok(())
    }

    /// Stops the control plane, and then PostgreSQL.
    pub(super) async fn end(mut self) -> anyhow::Result<()> {
        self.stop().await
    }
}

/// Runs statements in the control plane's database as a superuser, and returns what they have selected.
pub(crate) async fn sql(statements: &str) -> anyhow::Result<String> {
    let psql = tessera_test_postgres::program("psql")?;
    let arguments = ["-XqAt", "-d", SUPERUSER_URL, "--command", statements];
    Ok(String::from_utf8(
        run(&psql.to_string_lossy(), &arguments).await?,
    )?)
}

fn start_database(folder: &Path) -> anyhow::Result<Server> {
    fs::set_permissions(folder, Permissions::from_mode(0o755))?;
    let server = Server::start(ServerOptions {
        tcp: Tcp::Plain {
            port: DATABASE_PORT,
        },
        folder: Some(Folder::create(folder.join("postgres"))?),
    })?;
    for statement in SET_UP {
        server.sql(statement)?;
    }
    Ok(server)
}

/// The control plane opens its port before it can serve.
async fn until_ready(server: &mut Child, is_ready: impl AsyncFn() -> bool) -> anyhow::Result<()> {
    let waiting = async {
        while !is_ready().await {
            server.check()?;
            sleep(LOOK_EVERY).await;
        }
        anyhow::Ok(())
    };
    timeout(START_MAX, waiting).await?
}
