//! Another broker, with a configuration for measurements: nothing is stored on disk if it can do without, nobody logs in,
//! and its limits do not decide the result.

use std::net::{Ipv4Addr, SocketAddrV4};
use std::path::{Path, PathBuf};

use super::child::{Child, free_ports, wait_for_port};
use crate::compare::broker::{Broker, Ports, Transport};
use crate::compare::rows::Row;

/// What is special about a broker.
#[derive(Debug)]
pub(super) struct Product {
    /// The name of its program, and in the table.
    pub(super) name: &'static str,
    /// The ending of its configuration file's name.
    pub(super) file_ending: &'static str,
    pub(super) configuration: fn(&Setup) -> String,
    /// Why it cannot do a row. `None`: it can.
    pub(super) cannot: fn(Row) -> Option<&'static str>,
}

/// What a configuration is made from.
#[derive(Debug)]
pub(super) struct Setup {
    pub(super) ports: Ports,
    /// The key of its certificate, which is [`Ports::ca_file`].
    pub(super) key_file: PathBuf,
    /// For whatever else a broker needs.
    pub(super) spare_port: SocketAddrV4,
    /// An empty folder for its data.
    pub(super) data: PathBuf,
    /// The port that clients will use.
    pub(super) transport: Transport,
}

/// An installed broker.
#[derive(Debug)]
pub(crate) struct Peer {
    pub(super) product: &'static Product,
    program: PathBuf,
    folder: PathBuf,
    running: Option<Child>,
}

impl Peer {
    pub(super) fn new(product: &'static Product, program: PathBuf, folder: &Path) -> Self {
        Self {
            product,
            program,
            folder: folder.join(product.name),
            running: None,
        }
    }

    pub(super) async fn start(&mut self, transport: Transport) -> anyhow::Result<Broker> {
        self.stop().await?;
        let setup = Setup::create(&self.folder, transport)?;
        let file = self
            .folder
            .join("broker")
            .with_extension(self.product.file_ending);
        std::fs::write(&file, (self.product.configuration)(&setup))?;
        let log = self.folder.join("log");
        // `flashmq` locks a file in the home folder, and would not start beside another process of the same user.
        let home = format!("HOME={}", self.folder.display());
        let (program, file) = (self.program.to_string_lossy(), file.to_string_lossy());
        let mut child = Child::start(Path::new("env"), &[&home, &program, "-c", &file], log)?;
        wait_for_port(setup.ports.address(transport), Some(&mut child)).await?;
        let pid = child.pid;
        self.running = Some(child);
        Ok(Broker {
            port: setup.ports.port(transport)?,
            ca_file: setup.ports.ca_file,
            login: None,
            others: Vec::new(),
            pid,
            further_nodes: Vec::new(),
        })
    }

    /// Removes its data, too.
    pub(super) async fn stop(&mut self) -> anyhow::Result<()> {
        if let Some(child) = self.running.take() {
            child.stop().await?;
            std::fs::remove_dir_all(&self.folder)?;
        }
        Ok(())
    }
}

impl Setup {
    /// Tessera's development certificate has a key of the same kind.
    fn create(folder: &Path, transport: Transport) -> anyhow::Result<Self> {
        let data = folder.join("data");
        std::fs::create_dir_all(&data)?;
        let [tcp, websocket, tls, spare_port] = free_ports()?;
        let made = rcgen::generate_simple_self_signed([Ipv4Addr::LOCALHOST.to_string()])?;
        let (ca_file, key_file) = (folder.join("broker.pem"), folder.join("broker.key"));
        std::fs::write(&ca_file, made.cert.pem())?;
        std::fs::write(&key_file, made.signing_key.serialize_pem())?;
        Ok(Self {
            ports: Ports {
                tcp,
                websocket,
                tls,
                ca_file,
            },
            key_file,
            spare_port,
            data,
            transport,
        })
    }
}
