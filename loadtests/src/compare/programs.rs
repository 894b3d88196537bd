//! The programs of the brokers: found, started, and ended with this process.
//!
//! # Contents
//! - [`child`]: a process that ends with this one, whatever happens.
//! - [`tessera`]: a running `tessera dev`, or one that is started here.
//! - [`peer`]: another broker. [`mosquitto`], [`flashmq`], [`rumqttd`], [`nats`]: what is special about each.

mod child;
mod flashmq;
mod mosquitto;
mod nats;
mod peer;
mod rumqttd;
mod tessera;

use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};

use clap::Args;

use super::broker::{Broker, Transport};
use super::rows::Row;
use flashmq::FLASHMQ;
use mosquitto::MOSQUITTO;
use nats::NATS;
use peer::{Peer, Product};
use rumqttd::RUMQTTD;

pub(crate) use child::{Child, free_ports, wait_for_port};
pub(crate) use tessera::{NAME as TESSERA, Source, Tessera};

/// A row needs one tenant, or two that have nothing to do with each other.
const TENANTS: usize = 2;

/// Debian has servers here, but the search path of users does not name it.
const SERVERS: &str = "/usr/sbin";

/// The other brokers that can be measured.
const PRODUCTS: [&Product; 4] = [&MOSQUITTO, &RUMQTTD, &NATS, &FLASHMQ];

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
pub(crate) fn find(tessera: Option<Source>, paths: &ProgramPaths, folder: &Path) -> Found {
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
    for product in PRODUCTS {
        match paths.find(product.name) {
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
    pub(crate) const fn name(&self) -> &'static str {
        match self {
            Self::Tessera(_) => TESSERA,
            Self::Peer(peer) => peer.product.name,
        }
    }

    /// Why the broker cannot do this row. `None`: it can.
    pub(crate) fn cannot(&self, row: Row) -> Option<&'static str> {
        match self {
            Self::Tessera(tessera) if row.needs_cluster() => tessera
                .program()
                .is_none()
                .then_some("this row starts a cluster of its own: use no ready file"),
            Self::Tessera(_) => None,
            Self::Peer(_) if row.needs_cluster() => Some("it is only started as a single node"),
            Self::Peer(peer) => (peer.product.cannot)(row),
        }
    }

    /// Starts a new process of the broker, and waits until it accepts connections. An earlier one ends first.
    pub(crate) async fn start(&mut self, transport: Transport) -> anyhow::Result<Broker> {
        match self {
            Self::Tessera(tessera) => tessera.start(transport).await,
            Self::Peer(peer) => peer.start(transport).await,
        }
    }

    /// The same with the transport and the number of nodes that the row needs.
    pub(crate) async fn start_for(&mut self, row: Row) -> anyhow::Result<Broker> {
        match self {
            Self::Tessera(tessera) if row.needs_cluster() => tessera.start_cluster().await,
            Self::Tessera(_) | Self::Peer(_) => self.start(row.transport()).await,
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
            search_path: folder.path().into(),
        };
        let found = find(None, &paths, folder.path());
        let names: Vec<_> = found.programs.iter().map(Program::name).collect();
        assert!(names.starts_with(&["mosquitto", "rumqttd"]), "{names:?}");
        assert_eq!(names.len() + found.absent.len(), 1 + PRODUCTS.len());

        paths.only_tessera = true;
        let found = find(None, &paths, folder.path());
        assert_eq!((found.programs.len(), found.absent), (0, vec![TESSERA]));
    }
}
