//! Another broker, with a configuration for measurements: nobody logs in, and its limits do not decide the result.

use std::net::{Ipv4Addr, SocketAddrV4};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context as _;
use tokio::time::{sleep, timeout};

use crate::child::{Child, free_ports, wait_for_port};
use crate::client::Client;
use crate::compare::broker::{Broker, Cluster, Ports, Transport};
use crate::compare::rows::Row;
use crate::target::Target;

/// Brokers in Erlang and Java start slowly.
const START_MAX: Duration = Duration::from_mins(3);
const CHECK_INTERVAL: Duration = Duration::from_millis(100);

/// What is special about a broker.
#[derive(Debug)]
pub(super) struct Product {
    /// Its name in the table.
    pub(super) name: &'static str,
    pub(super) program: &'static str,
    pub(super) launch: Launch,
    /// Why it cannot do a row that needs no cluster. `None`: it can.
    pub(super) cannot: fn(Row) -> Option<&'static str>,
    pub(super) forms_clusters: bool,
    /// It compiles its code while it runs, and is slow at first.
    pub(super) needs_warm_up: bool,
}

/// How a node is started.
#[derive(Debug, Clone, Copy)]
pub(super) enum Launch {
    /// With `-c` and a configuration file, of which this is the name and the content.
    Configured(&'static str, fn(&Setup) -> String),
    /// By a shell script, which must end with `exec`. It gets the program, an empty folder, the port for MQTT, and the
    /// number of the node from 0.
    Script(&'static str),
}

impl Product {
    /// A broker that runs as a single node, and can do every row.
    pub(super) const fn new(program: &'static str, launch: Launch) -> Self {
        Self {
            name: program,
            program,
            launch,
            cannot: |_row| None,
            forms_clusters: false,
            needs_warm_up: false,
        }
    }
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
    running: Vec<Child>,
}

impl Peer {
    pub(super) fn new(product: &'static Product, program: PathBuf, folder: &Path) -> Self {
        Self {
            product,
            program,
            folder: folder.join(product.program),
            running: Vec::new(),
        }
    }

    pub(super) async fn start(&mut self, transport: Transport) -> anyhow::Result<Broker> {
        self.stop().await?;
        let (ports, pid) = self.add_node(transport).await?;
        broker(ports, pid, transport)
    }

    pub(super) async fn start_cluster(&mut self, nodes: usize) -> anyhow::Result<Broker> {
        self.stop().await?;
        let (first, pid) = self.add_node(Transport::Tcp).await?;
        let mut mqtt_addresses = vec![first.tcp];
        for _ in 1..nodes {
            mqtt_addresses.push(self.add_node(Transport::Tcp).await?.0.tcp);
        }
        let cluster = Some(Cluster {
            mqtt_addresses,
            admin_addresses: Vec::new(),
            pids: self.running.iter().map(|node| node.pid).collect(),
        });
        Ok(Broker {
            cluster,
            ..broker(first, pid, Transport::Tcp)?
        })
    }

    /// Returns its ports and its process when it accepts connections.
    async fn add_node(&mut self, transport: Transport) -> anyhow::Result<(Ports, u32)> {
        let node = self.running.len().to_string();
        let folder = self.folder.join(&node);
        let setup = Setup::create(&folder, transport)?;
        let address = setup.ports.address(transport);
        // `flashmq` locks a file in the home folder, and nodes in Erlang find their shared secret there.
        let home = format!("HOME={}", self.folder.display());
        let program = self.program.to_string_lossy();
        let start =
            |arguments: &[&str]| Child::start(Path::new("env"), arguments, folder.join("log"));
        let mut child = match self.product.launch {
            Launch::Configured(name, content) => {
                let file = folder.join(name);
                std::fs::write(&file, content(&setup))?;
                start(&[&home, &program, "-c", &file.to_string_lossy()])?
            }
            Launch::Script(script) => {
                let (data, port) = (setup.data.to_string_lossy(), address.port().to_string());
                start(&[
                    &home, "sh", "-c", script, "sh", &program, &data, &port, &node,
                ])?
            }
        };
        match self.product.launch {
            Launch::Configured(..) => wait_for_port(address, Some(&mut child)).await?,
            Launch::Script(_) => wait_for_connack(address, &mut child).await?,
        }
        let pid = child.pid;
        self.running.push(child);
        Ok((setup.ports, pid))
    }

    /// Removes its data, too.
    pub(super) async fn stop(&mut self) -> anyhow::Result<()> {
        while let Some(node) = self.running.pop() {
            node.stop().await?;
        }
        if self.folder.exists() {
            std::fs::remove_dir_all(&self.folder)?;
        }
        Ok(())
    }
}

/// A broker may open its port before it can serve.
async fn wait_for_connack(address: SocketAddrV4, child: &mut Child) -> anyhow::Result<()> {
    let target = Target {
        address: address.to_string(),
        addresses: Vec::new(),
        username: None,
        password: None,
        pids: Vec::new(),
    };
    let waiting = async {
        while Client::connect(&target, "probe").await.is_err() {
            child.check()?;
            sleep(CHECK_INTERVAL).await;
        }
        anyhow::Ok(())
    };
    let waited = timeout(START_MAX, waiting).await;
    waited.with_context(|| format!("no CONNACK from {address} within {START_MAX:?}"))?
}

fn broker(ports: Ports, pid: u32, transport: Transport) -> anyhow::Result<Broker> {
    Ok(Broker {
        port: ports.port(transport)?,
        ca_file: ports.ca_file,
        login: None,
        others: Vec::new(),
        pid,
        cluster: None,
    })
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
