//! The programs of the brokers: found, started, and ended with this process.
//!
//! # Contents
//! - [`tessera`]: a running `tessera dev`, or one that is started here. [`cluster`]: several nodes of it.
//! - [`peer`]: another broker. [`mosquitto`], [`flashmq`], [`rumqttd`], [`nats`], [`scripted`]: what is special about each.

mod cluster;
mod flashmq;
mod mosquitto;
mod nats;
mod peer;
mod rumqttd;
mod scripted;
mod tessera;

use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use clap::Args;

use super::broker::{Broker, Transport};
use super::deployment::Deployment;
use super::rows::Row;
use flashmq::FLASHMQ;
use mosquitto::MOSQUITTO;
use nats::{NATS, NATS_DURABLE};
use peer::{Peer, Product};
use rumqttd::RUMQTTD;
use scripted::{ARTEMIS, RABBITMQ};

pub(crate) use tessera::{NAME as TESSERA, Source, Tessera};

/// A row needs one tenant, or two that have nothing to do with each other.
const TENANTS: usize = 2;

/// Debian has servers here, but the search path of users does not name it.
const SERVERS: &str = "/usr/sbin";

/// The other brokers of a run.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Peers {
    /// They acknowledge a message that is only in memory.
    InMemory,
    /// They sync a message for a persistent session to disk first, as Tessera does.
    Durable,
}

impl Peers {
    const fn products(self) -> &'static [&'static Product] {
        match self {
            Self::InMemory => &[&MOSQUITTO, &RUMQTTD, &NATS, &FLASHMQ],
            Self::Durable => &[&RABBITMQ, &NATS_DURABLE, &ARTEMIS],
        }
    }
}

/// A broker that can be measured.
#[derive(Debug)]
pub(crate) enum Program {
    Tessera(Box<Tessera>),
    Peer(Box<Peer>),
}

/// Which other brokers are measured, and where programs are looked up.
#[derive(Debug, Clone, Args)]
pub(crate) struct ProgramPaths {
    /// Measures no other broker
    #[arg(long)]
    only_tessera: bool,
    /// The program `mosquitto`. Default: the one in the search path
    #[arg(long, value_name = "PATH")]
    mosquitto: Option<PathBuf>,
    /// The program `rumqttd`. Default: the one in the search path
    #[arg(long, value_name = "PATH")]
    rumqttd: Option<PathBuf>,
    /// The program `nats-server`. Default: the one in the search path
    #[arg(long, value_name = "PATH")]
    nats_server: Option<PathBuf>,
    /// The program `flashmq`. Default: the one in the search path
    #[arg(long, value_name = "PATH")]
    flashmq: Option<PathBuf>,
    /// The program `rabbitmq-server`, for `compare --durable`. Default: the one in the search path
    #[arg(long, value_name = "PATH")]
    rabbitmq_server: Option<PathBuf>,
    /// The program `artemis`, for `compare --durable`. Default: the one in the search path
    #[arg(long, value_name = "PATH")]
    artemis: Option<PathBuf>,
    #[arg(long, env = "PATH", hide = true, default_value = "")]
    search_path: OsString,
}

/// The result of [`find`].
#[derive(Debug, Default)]
pub(crate) struct Found {
    pub(crate) programs: Vec<Program>,
    /// Names of brokers that are not installed.
    pub(crate) absent: Vec<&'static str>,
}

/// Finds the brokers of this machine. They write only into `folder`.
pub(crate) fn find(
    tessera: Option<Source>,
    peers: Peers,
    paths: &ProgramPaths,
    folder: &Path,
) -> Found {
    let mut found = Found::default();
    match tessera.or_else(|| paths.find("tessera").map(Source::Program)) {
        Some(source) => {
            let tessera = Tessera::new(source, folder, TENANTS);
            found.programs.push(Program::Tessera(Box::new(tessera)));
        }
        None => found.absent.push(TESSERA),
    }
    if paths.only_tessera {
        return found;
    }
    for &product in peers.products() {
        match paths.find(product.program) {
            Some(path) => {
                let peer = Peer::new(product, path, folder);
                found.programs.push(Program::Peer(Box::new(peer)));
            }
            None => found.absent.push(product.name),
        }
    }
    found
}

impl Program {
    /// A second version of Tessera. It writes only into `folder`.
    pub(crate) fn old_tessera(program: &Path, folder: &Path) -> anyhow::Result<Self> {
        let found = program.canonicalize();
        let found = found.with_context(|| format!("--old-binary {}", program.display()))?;
        let folder = folder.join("old");
        std::fs::create_dir(&folder)?;
        let mut tessera = Tessera::new(Source::Program(found), &folder, TENANTS);
        tessera.name = "Tessera, old";
        Ok(Self::Tessera(Box::new(tessera)))
    }

    pub(crate) const fn name(&self) -> &'static str {
        match self {
            Self::Tessera(tessera) => tessera.name,
            Self::Peer(peer) => peer.product.name,
        }
    }

    /// Why the broker cannot do this row. `None`: it can.
    pub(crate) fn cannot(&self, row: Row) -> Option<&'static str> {
        match self {
            Self::Tessera(_) => None,
            Self::Peer(peer) => (peer.product.cannot)(row),
        }
    }

    /// The same for a cluster.
    pub(crate) fn cannot_form(&self, deployment: Deployment) -> Option<&'static str> {
        let Deployment {
            topology,
            is_spread,
        } = deployment;
        match self {
            Self::Peer(_) if is_spread || topology.ephemeral > 0 => {
                Some("it has neither spread tenants nor ephemeral nodes")
            }
            Self::Peer(peer) if topology.permanent > 1 && !peer.product.forms_clusters => {
                Some("it is only started as a single node")
            }
            Self::Tessera(_) | Self::Peer(_) => None,
        }
    }

    pub(crate) fn needs_warm_up(&self) -> bool {
        matches!(self, Self::Peer(peer) if peer.product.needs_warm_up)
    }

    /// Starts a new process of the broker, and waits until it accepts connections. An earlier one ends first.
    pub(crate) async fn start(&mut self, transport: Transport) -> anyhow::Result<Broker> {
        match self {
            Self::Tessera(tessera) => tessera.start(transport).await,
            Self::Peer(peer) => peer.start(transport).await,
        }
    }

    /// The same for a cluster, whose clients use TCP. This process must have a private network.
    pub(crate) async fn start_cluster(&mut self, deployment: Deployment) -> anyhow::Result<Broker> {
        match self {
            Self::Tessera(tessera) => tessera.start_cluster(deployment).await,
            Self::Peer(peer) => peer.start_cluster(deployment.topology.permanent).await,
        }
    }

    /// Lets the broker rest while others are measured.
    pub(crate) async fn rest(&mut self) -> anyhow::Result<()> {
        match self {
            // The single node goes on: it uses almost no CPU time while it has no clients.
            Self::Tessera(tessera) => tessera.stop_cluster().await,
            Self::Peer(peer) => peer.stop().await,
        }
    }

    /// Ends every process that was started, and removes what was created in a broker that goes on.
    pub(crate) async fn end(self) -> anyhow::Result<()> {
        match self {
            Self::Tessera(tessera) => tessera.end().await,
            Self::Peer(mut peer) => peer.stop().await,
        }
    }
}

impl ProgramPaths {
    fn find(&self, program: &str) -> Option<PathBuf> {
        let given = match program {
            "mosquitto" => &self.mosquitto,
            "rumqttd" => &self.rumqttd,
            "nats-server" => &self.nats_server,
            "flashmq" => &self.flashmq,
            "rabbitmq-server" => &self.rabbitmq_server,
            "artemis" => &self.artemis,
            _ => &None,
        };
        let given = given.clone();
        given.or_else(|| installed(program, &self.search_path))
    }
}

fn installed(program: &str, search_path: &OsStr) -> Option<PathBuf> {
    std::env::split_paths(search_path)
        .chain([Path::new(SERVERS).to_owned()])
        .map(|folder| folder.join(program))
        .find(|path| path.is_file())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_program_is_found_in_the_search_path() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("broker-of-this-test");
        std::fs::write(&path, "").unwrap();
        let search_path = std::env::join_paths([Path::new("/none"), folder.path()]).unwrap();
        let find = |name| installed(name, &search_path);
        assert_eq!(find("broker-of-this-test"), Some(path));
        assert_eq!(find("another-broker-of-this-test"), None);
    }

    #[test]
    fn other_brokers_are_found_or_named_as_absent_unless_only_tessera_is_measured() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join("rumqttd"), "").unwrap();
        let mut paths = ProgramPaths {
            only_tessera: false,
            mosquitto: Some("/somewhere/mosquitto".into()),
            rumqttd: None,
            nats_server: None,
            flashmq: None,
            rabbitmq_server: None,
            artemis: None,
            search_path: folder.path().into(),
        };
        let found = find(None, Peers::InMemory, &paths, folder.path());
        let names: Vec<_> = found.programs.iter().map(Program::name).collect();
        assert!(names.starts_with(&["mosquitto", "rumqttd"]), "{names:?}");
        assert_eq!(
            names.len() + found.absent.len(),
            1 + Peers::InMemory.products().len()
        );

        paths.only_tessera = true;
        let found = find(None, Peers::InMemory, &paths, folder.path());
        assert_eq!((found.programs.len(), found.absent), (0, vec![TESSERA]));
    }
}
