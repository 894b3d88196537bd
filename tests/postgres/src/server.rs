//! A PostgreSQL server with new data.

use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _, chown};
use std::path::Path;

use anyhow::Context as _;

use crate::daemon::{Daemon, Folder, Stop};
use crate::database::{Database, SUPERUSER};
use crate::programs::{output_of, program};

const DEFAULT_PORT: u16 = 5432;
/// The data of the server, in its folder.
const DATA: &str = "data";
/// A server in a temporary folder need not survive a loss of power, and has only a few small databases at a time.
const TEMPORARY_SETTINGS: [&str; 4] = [
    "--fsync=off",
    "--full-page-writes=off",
    "--shared-buffers=32MB",
    "--max-connections=400",
];

/// Whether a server listens on 127.0.0.1, besides its Unix socket.
#[derive(Debug, Clone, Default)]
pub enum Tcp {
    #[default]
    Off,
    Plain {
        port: u16,
    },
    /// It takes only connections with TLS. The certificate and its key are in PEM form.
    Tls {
        port: u16,
        certificate: String,
        key: String,
    },
}

/// By default, a server has only a Unix socket, and a temporary folder.
#[derive(Debug, Default)]
pub struct ServerOptions {
    pub tcp: Tcp,
    /// In a folder that stays, the server has PostgreSQL's default settings, as a measurement needs them.
    pub folder: Option<Folder>,
}

/// A running server. When it is dropped it stops cleanly, so its standby gets all changes.
#[derive(Debug)]
pub struct Server {
    daemon: Daemon,
    /// The database `postgres`, which every server has.
    maintenance: Database,
}

impl Server {
    pub fn start(options: ServerOptions) -> anyhow::Result<Self> {
        let folder = options.folder.map_or_else(Folder::temporary, Ok)?;
        let mut initdb = folder.command(&program("initdb")?);
        initdb.args(["--pgdata", DATA, "--username", SUPERUSER, "--auth=trust"]);
        output_of(initdb.args(["--no-sync", "--no-locale", "--encoding=UTF8"]))?;
        if let Tcp::Tls {
            certificate, key, ..
        } = &options.tcp
        {
            require_tls(&folder.path().join(DATA), certificate, key)?;
        }
        Self::serve(folder, &options.tcp)
    }

    /// Starts a server on the data that a former one has left in this folder.
    pub fn start_again(folder: Folder, tcp: &Tcp) -> anyhow::Result<Self> {
        Self::serve(folder, tcp)
    }

    /// Starts a standby that replicates this server.
    pub fn standby(&self) -> anyhow::Result<Self> {
        let folder = Folder::temporary()?;
        let mut copy = folder.command(&program("pg_basebackup")?);
        copy.args(["--pgdata", DATA, "--dbname", &self.maintenance.url()]);
        output_of(copy.args(["--write-recovery-conf", "--checkpoint=fast"]))?;
        Self::serve(folder, &Tcp::Off)
    }

    /// The address of a database, which need not exist yet.
    pub fn database(&self, name: &str) -> Database {
        self.maintenance.sibling(name)
    }

    /// Runs statements that concern the whole server. See [`Database::sql`].
    pub fn sql(&self, statements: &str) -> anyhow::Result<String> {
        self.maintenance.sql(statements)
    }

    /// The first process of the server, which starts all others.
    pub fn pid(&self) -> anyhow::Result<u32> {
        let file = self.daemon.folder().join(DATA).join("postmaster.pid");
        let text = fs::read_to_string(file)?;
        let first_line = text.lines().next().context("postmaster.pid is empty")?;
        Ok(first_line.parse()?)
    }

    fn serve(folder: Folder, tcp: &Tcp) -> anyhow::Result<Self> {
        let (host, port) = match *tcp {
            Tcp::Off => ("", DEFAULT_PORT),
            Tcp::Plain { port } | Tcp::Tls { port, .. } => ("127.0.0.1", port),
        };
        let maintenance = Database {
            socket_folder: folder.path().to_owned(),
            port,
            name: "postgres".to_owned(),
        };
        let (port, sockets) = (port.to_string(), folder.path().display().to_string());
        let mut arguments = vec!["-D", DATA, "-h", host, "-p", &port, "-k", &sockets];
        if folder.is_temporary() {
            arguments.extend(TEMPORARY_SETTINGS);
        }
        let is_ready = || maintenance.sql("select").is_ok();
        let postgres = program("postgres")?;
        let daemon = Daemon::start(folder, &postgres, &arguments, Stop::Interrupt, is_ready)?;
        Ok(Self {
            daemon,
            maintenance,
        })
    }
}

fn require_tls(data: &Path, certificate: &str, key: &str) -> std::io::Result<()> {
    let owner = fs::metadata(data)?.uid();
    for (name, text) in [
        ("server.crt", certificate),
        ("server.key", key),
        ("postgresql.auto.conf", "ssl = on\n"),
        (
            "pg_hba.conf",
            "local all all trust\nhostssl all all 127.0.0.1/32 trust\n",
        ),
    ] {
        let file = data.join(name);
        fs::write(&file, text)?;
        // The server refuses a key that others can read.
        fs::set_permissions(&file, Permissions::from_mode(0o600))?;
        chown(&file, Some(owner), None)?;
    }
    Ok(())
}
