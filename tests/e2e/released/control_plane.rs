//! A control plane of today on the database of a release.

use std::fs;
use std::path::PathBuf;

use tessera_test_postgres::shared::TestDatabase;
use tokio::process::{Child, Command};

use super::Release;
use crate::dev::Sandbox;
use crate::standalone::start_node;

pub(super) const ALLOW_LOOPBACK: &str = "--egress-allow=127.0.0.1/32";

pub(super) struct ControlPlane {
    pub(super) url: String,
    /// The platform's API key.
    pub(super) key: String,
    pub(super) integration_key_file: PathBuf,
    _process: Child,
    pub(super) database: TestDatabase,
}

impl ControlPlane {
    /// Starts it at the address where the nodes look for it.
    pub(super) async fn start(release: Release, sandbox: &Sandbox) -> Self {
        let database = TestDatabase::empty().unwrap();
        let mut unpack = Command::new("gzip");
        unpack.arg("-dc").arg(release.file("database.sql.gz"));
        let dump = sandbox.path("database.sql");
        fs::write(&dump, unpack.output().await.unwrap().stdout).unwrap();
        database.psql(&["--file", dump.to_str().unwrap()]).unwrap();

        let keys = sandbox.data().join("keys");
        let integration_key_file = keys.join("integration.key");
        fs::write(&integration_key_file, "7".repeat(64)).unwrap();
        let address = format!("127.0.0.1:{}", sandbox.api_port);
        let arguments = [
            "control".to_owned(),
            format!("--data-dir={}", keys.display()),
            format!("--database-url={}", database.url()),
            format!("--listen={address}"),
            ALLOW_LOOPBACK.to_owned(),
        ];
        let process = start_node(&arguments, &sandbox.path("control.log"), sandbox.api_port).await;
        let secrets = release.json("secrets.json");
        let key = secrets["keys"]["platform"].as_str().unwrap();
        Self {
            url: format!("http://{address}"),
            key: key.trim().to_owned(),
            integration_key_file,
            _process: process,
            database,
        }
    }
}
