//! A cluster whose nodes this program starts and stops. `tessera dev` provides the control plane.
//!
//! Everything runs in a network namespace and a mount namespace of its own, so that nothing else on the machine is
//! concerned. Node N has the address 127.0.1.N+1.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, ensure};
use serde_json::Value;
use tessera_sdk::rest::Client;
use tessera_sdk::types::{Cluster, MemberState};
use tokio::process::Command;
use tokio::time::{Instant, sleep};

use crate::compare::broker::Transport;
use crate::compare::programs::{Child, Source, Tessera, wait_for_port};
use crate::contract_rounds::tenants;
use crate::target::kill;

const MQTT_PORT: u16 = 1883;
const ADMIN_PORT: u16 = 7881;
/// Where a node listens for the others.
pub(crate) const CLUSTER_PORT: u16 = 7882;
/// Set in the process that has the namespaces.
const HAS_NAMESPACES: &str = "TESSERA_LOAD_HAS_NAMESPACES";
const SETTLE_MAX: Duration = Duration::from_secs(180);
const LOOK_EVERY: Duration = Duration::from_millis(200);

/// Starts this program again in new namespaces, unless that has happened. Needs root.
pub(crate) async fn enter_namespaces() -> anyhow::Result<()> {
    if std::env::var_os(HAS_NAMESPACES).is_some() {
        return run("ip", &["link", "set", "lo", "up"]).await.map(drop);
    }
    ensure!(
        rustix::process::geteuid().is_root(),
        "this scenario makes namespaces and file systems: run it as root"
    );
    let mut again = std::process::Command::new("unshare");
    again
        .args(["--net", "--mount"])
        .arg(std::env::current_exe()?)
        .args(std::env::args_os().skip(1));
    Err(again.env(HAS_NAMESPACES, "1").exec()).context("starting unshare")
}

/// Runs a program to its end, and returns what it has printed.
pub(crate) async fn run(program: &str, arguments: &[&str]) -> anyhow::Result<Vec<u8>> {
    let output = Command::new(program).args(arguments).output().await;
    let output = output.with_context(|| format!("starting {program}: is it installed?"))?;
    ensure!(
        output.status.success(),
        "{program} {arguments:?}: {}",
        String::from_utf8_lossy(&output.stderr)
    );
    Ok(output.stdout)
}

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

/// The nodes of a cluster and their control plane, as child processes. Use it on the main thread only: see [`Child::start`].
#[derive(Debug)]
pub(crate) struct Machines {
    program: PathBuf,
    folder: PathBuf,
    dev: Tessera,
    pub(crate) api: Client,
    /// The port at which nodes call each other: [`CLUSTER_PORT`], or that of a relay.
    pub(crate) advertised_port: u16,
    /// Further options for the next starts.
    pub(crate) options: &'static [&'static str],
    running: BTreeMap<usize, Child>,
    starts: u32,
}

impl Machines {
    /// Starts the control plane, with the program `tessera` beside this one.
    pub(crate) async fn new(folder: &Path) -> anyhow::Result<Self> {
        let program = std::env::current_exe()?.with_file_name("tessera");
        let mut dev = Tessera::new(Source::Program(program.clone()), folder, 0);
        dev.start(Transport::Tcp).await?;
        Ok(Self {
            program,
            folder: folder.to_owned(),
            api: tenants::api(dev.ready_file())?,
            dev,
            advertised_port: CLUSTER_PORT,
            options: &[],
            running: BTreeMap::new(),
            starts: 0,
        })
    }

    pub(crate) fn ready_file(&self) -> &Path {
        self.dev.ready_file()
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
        for (node, child) in &mut self.running {
            wait_for_port(address(*node, MQTT_PORT), Some(child)).await?;
        }
        self.settled().await
    }

    /// Without data, a node joins through one that runs, or begins the cluster.
    async fn start(&mut self, node: usize) -> anyhow::Result<()> {
        let ready: Value = serde_json::from_slice(&std::fs::read(self.ready_file())?)?;
        let control = ready["api_url"]
            .as_str()
            .context("the ready file has no API URL")?;
        let keys = self.dev.data_folder().join("keys");
        let mut arguments = vec![
            "node".to_owned(),
            format!("--data-dir={}", self.data_folder(node).display()),
            format!("--control-url={control}"),
            format!("--push-key-file={}/push.key", keys.display()),
            format!("--server-key-file={}/server.key", keys.display()),
            format!("--mqtt-listen={}", address(node, MQTT_PORT)),
            format!("--admin-listen={}", address(node, ADMIN_PORT)),
            format!("--cluster-listen={}", address(node, CLUSTER_PORT)),
            format!(
                "--cluster-advertise={}",
                address(node, self.advertised_port)
            ),
        ];
        if !self.data_folder(node).exists() {
            arguments.extend(self.first_options().await?);
        }
        let arguments: Vec<_> = arguments
            .iter()
            .map(String::as_str)
            .chain(self.options.iter().copied())
            .collect();
        self.starts += 1;
        let log = self
            .folder
            .join(format!("node-{node}-start-{}.log", self.starts));
        let mut child = Child::start(&self.program, &arguments, log)?;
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
            &self.program.to_string_lossy(),
            &[&["cluster", &folder], words].concat(),
        )
        .await
    }

    /// Waits until the cluster is settled.
    pub(crate) async fn settled(&mut self) -> anyhow::Result<Cluster> {
        let deadline = Instant::now() + SETTLE_MAX;
        loop {
            self.running.values_mut().try_for_each(Child::check)?;
            match self.api.cluster().await {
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
        let mut members = self.api.cluster().await?.members.into_iter();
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
        self.dev.end().await
    }
}
