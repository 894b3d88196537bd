//! A cluster of Tessera with one tenant that has no limits.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context as _;
use tempfile::TempDir;
use tokio::time::sleep;

use crate::compare::broker::{Broker, Cluster, Login, Port};
use crate::compare::deployment::Deployment;
use crate::contract_rounds::tenants;
use crate::machines::{ADMIN_PORT, MQTT_PORT, Machines, Version, address};

/// A new cluster still moves its leaders, and the first spread tenant gets a range for its routes.
const REST: Duration = Duration::from_secs(6);

/// The processes of a cluster, and their data.
#[derive(Debug)]
pub(super) struct Installation {
    machines: Machines,
    folder: TempDir,
}

impl Installation {
    /// Starts the control plane.
    pub(super) async fn new(program: &Path) -> anyhow::Result<Self> {
        let folder = tempfile::tempdir()?;
        let version = Version {
            program: program.to_owned(),
            options: Vec::new(),
        };
        let machines = Machines::new(folder.path(), version).await?;
        Ok(Self { machines, folder })
    }

    /// Starts the nodes, and creates the tenant.
    pub(super) async fn start(&mut self, deployment: Deployment) -> anyhow::Result<Broker> {
        let (machines, topology) = (&mut self.machines, deployment.topology);
        machines.start_all(topology).await?;
        let (ready, spread) = (
            machines.control_plane.ready_file(),
            deployment.is_spread.into(),
        );
        let mut made = tenants::make_with_spread(&ready, "compare", 1, spread).await?;
        let tenant = made.pop().context("no tenant was made")?;
        sleep(REST).await;
        machines.settled().await?;
        let (all, serving) = (0..topology.nodes(), topology.serving());
        let pids = all.clone().map(|node| machines.pid(node));
        Ok(Broker {
            port: Port::tcp(address(serving.start, MQTT_PORT)),
            ca_file: PathBuf::new(),
            login: Some(Login {
                username: tenant.username,
                password: Some(tenant.password),
            }),
            others: Vec::new(),
            pid: machines.pid(serving.start)?,
            cluster: Some(Cluster {
                mqtt_addresses: serving.map(|node| address(node, MQTT_PORT)).collect(),
                admin_addresses: all.map(|node| address(node, ADMIN_PORT)).collect(),
                pids: pids.collect::<anyhow::Result<_>>()?,
            }),
        })
    }

    pub(super) async fn end(self) -> anyhow::Result<()> {
        self.machines.end().await?;
        Ok(self.folder.close()?)
    }
}
