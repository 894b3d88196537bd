//! The address of a database, and SQL through `psql`.

use std::path::{Path, PathBuf};
use std::process::Command;

use crate::programs::{output_of, program};

/// The role that owns every database. It needs no password.
pub const SUPERUSER: &str = "tessera";

/// A database of a server, reached through the server's Unix socket.
#[derive(Debug, Clone)]
pub struct Database {
    pub(crate) socket_folder: PathBuf,
    /// It is part of the socket's name, also if the server does not listen on TCP.
    pub(crate) port: u16,
    pub(crate) name: String,
}

impl Database {
    pub fn name(&self) -> &str {
        &self.name
    }

    pub fn socket_folder(&self) -> &Path {
        &self.socket_folder
    }

    pub fn socket(&self) -> PathBuf {
        self.socket_folder.join(format!(".s.PGSQL.{}", self.port))
    }

    /// The URL for the [`SUPERUSER`].
    pub fn url(&self) -> String {
        self.url_through(&self.socket_folder)
    }

    /// The same through another path of the socket's folder, such as a symbolic link.
    pub fn url_through(&self, socket_folder: &Path) -> String {
        let (port, name, host) = (self.port, &self.name, socket_folder.display());
        format!("postgres://{SUPERUSER}@localhost:{port}/{name}?host={host}")
    }

    /// Runs the statements in one transaction, and returns what they have selected.
    pub fn sql(&self, statements: &str) -> anyhow::Result<String> {
        self.psql(&["--command", statements])
    }

    /// Runs `psql`, which stops at the first error and prints only values.
    pub fn psql(&self, arguments: &[&str]) -> anyhow::Result<String> {
        let options = ["-XqAt", "--set=ON_ERROR_STOP=on"];
        self.run("psql", &[&options, arguments].concat())
    }

    /// Runs a client such as `pg_dump`, and returns what it has printed.
    pub fn run(&self, client: &str, arguments: &[&str]) -> anyhow::Result<String> {
        let mut command = Command::new(program(client)?);
        output_of(command.args(["--dbname", &self.url()]).args(arguments))
    }

    /// Another database of the same server.
    #[must_use]
    pub fn sibling(&self, name: &str) -> Self {
        Self {
            name: name.to_owned(),
            ..self.clone()
        }
    }

    /// Replaces the database with an empty one, and ends the sessions in it.
    pub fn create_anew(&self) -> anyhow::Result<()> {
        let delete = format!("drop database if exists {} with (force)", self.name);
        let create = format!("create database {}", self.name);
        let statements = ["--command", &delete, "--command", &create];
        self.sibling("postgres").psql(&statements).map(drop)
    }
}
