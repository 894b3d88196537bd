//! A cluster whose nodes this program starts and stops. `control_plane` starts theirs.
//!
//! Everything runs in `namespaces` of its own for network and mounts, so that nothing else on the machine is
//! concerned. Node N has the address 127.0.1.N+1.

mod control_plane;
mod namespaces;
mod topology;

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, ensure};
use tessera_sdk::rest::Client;
use tessera_sdk::types::{Cluster, MemberState};
use tokio::time::{Instant, sleep};

use self::control_plane::ControlPlane;
pub(crate) use self::control_plane::{API, sql};
pub(crate) use self::namespaces::{enter_namespaces, run};
pub(crate) use self::topology::Topology;
use crate::child::{Child, wait_for_port};
use crate::contract_rounds::tenants;
use crate::target::kill;

pub(crate) const MQTT_PORT: u16 = 1883;
/// Where an ephemeral node takes messages over HTTP.
pub(crate) const HTTP_PORT: u16 = 8083;
/// Where a node serves its metrics.
pub(crate) const ADMIN_PORT: u16 = 7881;
/// Where a node listens for the others.
pub(crate) const CLUSTER_PORT: u16 = 7882;
/// Node N is in the zone N modulo this.
pub(crate) const ZONES: usize = 3;
const SETTLE_MAX: Duration = Duration::from_secs(180);
const LOOK_EVERY: Duration = Duration::from_millis(200);

/// A port of a node.
pub(crate) fn address(node: usize, port: u16) -> SocketAddrV4 {
    SocketAddrV4::new(
        Ipv4Addr::new(127, 0, 1, u8::try_from(node + 1).unwrap_or(u8::MAX)),
        port,
    )
}

/// Where devices connect to a node.
pub(crate) fn mqtt_address(node: usize) -> String {
    address(node, MQTT_PORT).to_string()
}

/// A version of the program `tessera`.
#[derive(Debug, Clone)]
pub(crate) struct Version {
    pub(crate) program: PathBuf,
    /// Further options for its nodes.
    pub(crate) options: Vec<String>,
}

impl Version {
    /// The program beside this one.
    pub(crate) fn current() -> anyhow::Result<Self> {
        Ok(Self {
            program: std::env::current_exe()?.with_file_name("tessera"),
            options: Vec::new(),
        })
    }
}

/// The nodes of a cluster and their control plane, as child processes. Use it on the main thread only: see [`Child::start`].
#[derive(Debug)]
pub(crate) struct Machines {
    folder: PathBuf,
    pub(crate) control_plane: ControlPlane,
    pub(crate) api: Client,
    /// The port at which nodes call each other: [`CLUSTER_PORT`], or that of a relay.
    pub(crate) advertised_port: u16,
    /// For the next starts of nodes.
    pub(crate) version: Version,
    running: BTreeMap<usize, Child>,
    starts: u32,
}

impl Machines {
    /// Starts the control plane.
    pub(crate) async fn new(folder: &Path, version: Version) -> anyhow::Result<Self> {
        let control_plane = ControlPlane::start(&version.program, folder).await?;
        Ok(Self {
            folder: folder.to_owned(),
            api: tenants::api(&control_plane.ready_file())?,
            control_plane,
            advertised_port: CLUSTER_PORT,
            version,
            running: BTreeMap::new(),
            starts: 0,
        })
    }

    /// Runs `work` with a new installation of the current version. Then it ends all processes and removes their data.
    pub(crate) async fn with_new<T>(
        work: impl AsyncFnOnce(&mut Self) -> anyhow::Result<T>,
    ) -> anyhow::Result<T> {
        let folder = tempfile::tempdir()?;
        let mut machines = Self::new(folder.path(), Version::current()?).await?;
        let done = work(&mut machines).await;
        machines.end().await?;
        done
    }

    /// The folder that has the data folder of a node.
    pub(crate) fn disk(&self, node: usize) -> PathBuf {
        self.folder.join(format!("disk-{node}"))
    }

    pub(crate) fn data_folder(&self, node: usize) -> PathBuf {
        self.disk(node).join("data")
    }

    pub(crate) fn pid(&self, node: usize) -> anyhow::Result<u32> {
        Ok(self
            .running
            .get(&node)
            .context("the node does not run")?
            .pid)
    }

    /// Starts the nodes up to this number that do not run, and waits until the cluster is settled.
    pub(crate) async fn start_up_to(&mut self, count: usize) -> anyhow::Result<Cluster> {
        for node in 0..count {
            if !self.running.contains_key(&node) {
                self.start(node).await?;
            }
        }
        self.settled().await?;
        for node in self.running.keys().copied().collect::<Vec<_>>() {
            self.serves(node).await?;
        }
        self.settled().await
    }

    /// Starts all nodes of a new cluster, and waits until it is settled.
    pub(crate) async fn start_all(&mut self, topology: Topology) -> anyhow::Result<()> {
        self.start_up_to(topology.permanent).await?;
        for node in topology.permanent..topology.nodes() {
            self.start_ephemeral(node).await?;
            self.serves(node).await?;
        }
        self.settled().await.map(drop)
    }

    /// Waits until a node has opened its port for devices.
    pub(crate) async fn serves(&mut self, node: usize) -> anyhow::Result<()> {
        wait_for_port(address(node, MQTT_PORT), self.running.get_mut(&node)).await
    }

    /// Stops a node and starts it again, and runs `tessera cluster wait` on the machine of another one: the guide's step of a
    /// rolling update. Nothing else is waited for.
    pub(crate) async fn restart(&mut self, node: usize) -> anyhow::Result<()> {
        self.take(node)?.stop().await?;
        let other = self.running.keys().next().copied();
        self.start(node).await?;
        let limit = format!("--timeout={}", SETTLE_MAX.as_secs());
        let wait = ["wait", limit.as_str()];
        self.cluster_command(other.unwrap_or(node), &wait).await?;
        Ok(())
    }

    /// Returns when it listens for the other nodes, which is before it serves devices.
    pub(crate) async fn start_ephemeral(&mut self, node: usize) -> anyhow::Result<()> {
        let mut options = self.first_options().await?;
        options.push("--ephemeral".to_owned());
        options.push(format!("--listen=ws://{}", address(node, HTTP_PORT)));
        self.start_with(node, options).await
    }

    /// The same for a new node that is dedicated to the tenant with this id.
    pub(crate) async fn start_dedicated(
        &mut self,
        node: usize,
        tenant: &str,
    ) -> anyhow::Result<()> {
        let mut options = self.first_options().await?;
        options.push(format!("--dedicated-to={tenant}"));
        self.start_with(node, options).await
    }

    /// Without data, a node joins through one that runs, or begins the cluster.
    pub(crate) async fn start(&mut self, node: usize) -> anyhow::Result<()> {
        let options = match self.data_folder(node).exists() {
            true => Vec::new(),
            false => self.first_options().await?,
        };
        self.start_with(node, options).await
    }

    async fn start_with(&mut self, node: usize, options: Vec<String>) -> anyhow::Result<()> {
        let key = |name| self.control_plane.key_file(name);
        let mut arguments = vec![
            "node".to_owned(),
            format!("--data-dir={}", self.data_folder(node).display()),
            format!("--control-url=http://{API}"),
            format!("--push-key-file={}", key("push").display()),
            format!("--server-key-file={}", key("server").display()),
            format!("--mqtt-listen={}", address(node, MQTT_PORT)),
            format!("--admin-listen={}", address(node, ADMIN_PORT)),
            format!("--cluster-listen={}", address(node, CLUSTER_PORT)),
            format!(
                "--cluster-advertise={}",
                address(node, self.advertised_port)
            ),
            format!("--zone=zone-{}", node % ZONES),
        ];
        arguments.extend(options);
        let arguments: Vec<_> = arguments
            .iter()
            .chain(&self.version.options)
            .map(String::as_str)
            .collect();
        self.starts += 1;
        let log = self
            .folder
            .join(format!("node-{node}-start-{}.log", self.starts));
        let mut child = Child::start(&self.version.program, &arguments, log)?;
        wait_for_port(address(node, CLUSTER_PORT), Some(&mut child)).await?;
        self.running.insert(node, child);
        Ok(())
    }

    async fn first_options(&self) -> anyhow::Result<Vec<String>> {
        let Some(member) = self.running.keys().next().copied() else {
            return Ok(vec!["--init-cluster".to_owned()]);
        };
        let file = self.folder.join("join.token");
        std::fs::write(&file, self.cluster_command(member, &["token"]).await?)?;
        Ok(vec![
            format!("--join={}", address(member, CLUSTER_PORT)),
            format!("--join-token-file={}", file.display()),
        ])
    }

    /// Runs `tessera cluster` on the machine of a node.
    pub(crate) async fn cluster_command(
        &self,
        node: usize,
        words: &[&str],
    ) -> anyhow::Result<Vec<u8>> {
        let folder = format!("--data-dir={}", self.data_folder(node).display());
        run(
            &self.version.program.to_string_lossy(),
            &[&["cluster", &folder], words].concat(),
        )
        .await
    }

    /// Fails if the process of a node has ended by itself.
    pub(crate) fn check_running(&mut self) -> anyhow::Result<()> {
        self.running.values_mut().try_for_each(Child::check)
    }

    /// Waits until the cluster is settled.
    pub(crate) async fn settled(&mut self) -> anyhow::Result<Cluster> {
        let deadline = Instant::now() + SETTLE_MAX;
        loop {
            self.check_running()?;
            match self.api.api().get_cluster().await {
                Ok(cluster) if cluster.is_settled => return Ok(cluster),
                last => ensure!(
                    Instant::now() < deadline,
                    "not settled within {SETTLE_MAX:?}: {last:?}"
                ),
            }
            sleep(LOOK_EVERY).await;
        }
    }

    /// The id of a node in its cluster.
    pub(crate) async fn id(&self, node: usize) -> anyhow::Result<String> {
        let address = address(node, self.advertised_port).to_string();
        let mut members = self.api.api().get_cluster().await?.members.into_iter();
        let member = members
            .find(|member| member.address == address && member.state != MemberState::Removed);
        Ok(member.context("the node is no member")?.node)
    }

    pub(crate) async fn kill(&mut self, node: usize) -> anyhow::Result<()> {
        kill(self.pid(node)?)?;
        self.take(node)?.ended().await
    }

    /// Takes the process of a node that is going to end.
    pub(crate) fn take(&mut self, node: usize) -> anyhow::Result<Child> {
        self.running.remove(&node).context("the node does not run")
    }

    pub(crate) async fn end(mut self) -> anyhow::Result<()> {
        while let Some(node) = self.running.keys().next().copied() {
            // It may have ended by itself.
            if self.kill(node).await.is_err() {
                self.running.remove(&node);
            }
        }
        self.control_plane.end().await
    }
}
