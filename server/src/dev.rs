//! `tessera dev`: starts a complete installation on one machine.
//!
//! # Contents
//! - [`folder`], [`ephemeral`], [`private_file`], [`keys`], [`certificates`], [`state`], [`ports`]: the data
//!   folder, its files, and the ports.
//! - [`postgres`]: the private database.
//! - [`launch`], [`child`], [`process`], [`supervise`]: start, restart and stop the child processes.
//! - [`seed`]: creates tenants, secrets and users through the API. [`ready`]: the file for scripts. [`banner`]: the text for
//!   people.
//! - [`demo`]: the simulated devices of `--demo`.
//! - [`session`]: runs these steps in order.
//!
//! # Invariants
//! - Only one `dev` uses a data folder: it holds the folder's lock while it runs.
//! - Child processes end soon after `dev` ends. Nodes, control plane and worker end when their standard input closes, and
//!   PostgreSQL gets a signal from the kernel. If processes still run after a `dev` was killed, the next start finds
//!   them by process id, start time and arguments, and ends them.
//! - Everything runs on the main thread: the kernel ends a child when the thread that started it ends.
//! - No process has a secret in its arguments, and every file with a secret has mode 0600.

mod banner;
mod certificates;
mod child;
mod demo;
mod ephemeral;
mod folder;
mod keys;
mod launch;
mod ports;
mod postgres;
mod private_file;
mod process;
mod ready;
mod seed;
mod session;
mod signals;
mod state;
mod supervise;

use std::ffi::OsString;
use std::io::Write as _;
use std::path::PathBuf;

use anyhow::Context as _;

pub(crate) use certificates::TenantNames;
use folder::DataFolder;
use ready::ReadyFile;
use session::Session;
use signals::Signals;

use tessera_api_types::context::DATA_FOLDER_DEFAULT;

/// The default port for MQTT.
const MQTT_PORT: u16 = 1883;
/// The default ports for MQTT over TLS, WebSocket, and WebSocket over TLS. They apply only together with
/// [`MQTT_PORT`].
const MQTTS_PORT: u16 = 8883;
const WS_PORT: u16 = 8083;
const WSS_PORT: u16 = 8084;
/// The default port of the API.
const API_PORT: u16 = 7880;
/// The default port of the API over TLS. It applies only together with [`MQTT_PORT`].
const API_TLS_PORT: u16 = 7443;

/// Starts a complete installation on this machine, for development.
#[derive(Debug, clap::Args)]
pub struct DevArgs {
    /// The directory for all data, keys and logs.
    #[arg(long, value_name = "DIR", default_value = DATA_FOLDER_DEFAULT)]
    data_dir: PathBuf,
    /// Use a temporary data directory and remove it at the end.
    #[arg(long, conflicts_with = "data_dir")]
    ephemeral: bool,
    /// The port for MQTT. If it is in use, the next free port is taken. Default: the port of the last start,
    /// or 1883 at the first start.
    #[arg(long, value_name = "PORT", value_parser = clap::value_parser!(u16).range(1..))]
    mqtt_port: Option<u16>,
    /// The port for MQTT over TLS. Default: 8883, or any free port if --mqtt-port is given.
    #[arg(long, value_name = "PORT", value_parser = clap::value_parser!(u16).range(1..))]
    mqtts_port: Option<u16>,
    /// The port for MQTT over WebSocket. Default: 8083, or any free port if --mqtt-port is given.
    #[arg(long, value_name = "PORT", value_parser = clap::value_parser!(u16).range(1..))]
    ws_port: Option<u16>,
    /// The port for MQTT over WebSocket with TLS. Default: 8084, or any free port if --mqtt-port is given.
    #[arg(long, value_name = "PORT", value_parser = clap::value_parser!(u16).range(1..))]
    wss_port: Option<u16>,
    /// The port of the API, chosen in the same way as --mqtt-port. Default at the first start: 7880.
    #[arg(long, value_name = "PORT", value_parser = clap::value_parser!(u16).range(1..))]
    api_port: Option<u16>,
    /// The port of the API over TLS. Default: 7443, or any free port if --mqtt-port is given.
    #[arg(long, value_name = "PORT", value_parser = clap::value_parser!(u16).range(1..))]
    api_tls_port: Option<u16>,
    /// The number of data nodes, 1 to 9. All nodes together are one cluster. With three or more, nothing is lost if one
    /// of them is killed. Default: as many as at the last start, or 1.
    #[arg(long, value_name = "NODES", value_parser = clap::value_parser!(u8).range(1..=9))]
    nodes: Option<u8>,
    /// Simulate about 30 devices in the tenant `demo`. Also adds an integration and prices, and enables the event log.
    #[arg(long)]
    demo: bool,
    /// How often nodes report what tenants have used: every 1 to 60 seconds. Outside of `tessera dev`, the default is 60.
    #[arg(long, value_name = "SECONDS", default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..=60))]
    usage_interval_seconds: u8,
    /// Write addresses, secrets and process ids to this file (JSON, mode 0600) when everything is ready, and again after a
    /// process was restarted.
    #[arg(long, value_name = "FILE")]
    ready_file: Option<PathBuf>,
    /// Use this database instead of starting a PostgreSQL server.
    #[arg(long, value_name = "URL", env = "DATABASE_URL", hide_env_values = true)]
    database_url: Option<String>,
    /// Send mail through this SMTP server, such as `smtp://127.0.0.1:1025`. Without it, the links of invitations are shown
    /// to whoever invites.
    #[arg(
        long,
        value_name = "URL",
        env = "TESSERA_SMTP_URL",
        hide_env_values = true
    )]
    smtp_url: Option<String>,
    /// The directories in which programs are looked up.
    #[arg(long, env = "PATH", hide = true, default_value = "")]
    search_path: OsString,
}

impl DevArgs {
    /// Runs until a signal ends it. Stops every process that it started, after an error too.
    ///
    /// Await it on the main thread: the kernel ends a child process when the thread that started it ends.
    pub async fn run(self) -> anyhow::Result<()> {
        let mut signals = Signals::listen().context("listening for signals")?;
        let data_dir = if self.ephemeral {
            ephemeral_folder().await?
        } else {
            self.data_dir.clone()
        };
        let folder = DataFolder::open(&data_dir)?;
        let ready_file = self
            .ready_file
            .as_deref()
            .map(std::path::absolute)
            .transpose()?;
        let ready_file = ReadyFile::new(ready_file).context("removing the old ready file")?;
        let root = folder.root().to_owned();
        let mut session = Session::new(&self, data_dir, folder, ready_file)?;
        let outcome = session.run(&mut signals).await;
        let stopped = session.stop(&mut signals).await;
        drop(session);
        if self.ephemeral {
            std::fs::remove_dir_all(&root)
                .with_context(|| format!("removing {}", root.display()))
                .unwrap_or_else(|error| say(&format!("{error:#}")));
        }
        outcome.and(stopped)
    }
}

async fn ephemeral_folder() -> anyhow::Result<PathBuf> {
    let parent = std::env::temp_dir();
    let uid = rustix::process::geteuid().as_raw();
    // This start has its own folder, so it can continue if an old one cannot be removed.
    ephemeral::remove_abandoned(&parent, uid)
        .await
        .unwrap_or_else(|error| {
            say(&format!(
                "cannot remove the temporary folder of an earlier run: {error}"
            ));
        });
    ephemeral::new_path(&parent)
}

/// Prints a progress line to standard error. Standard output has only the banner.
fn say(line: &str) {
    // If the terminal is closed, `dev` continues without output.
    writeln!(std::io::stderr(), "tessera dev: {line}").unwrap_or_default();
}
