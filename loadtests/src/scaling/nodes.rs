//! The running nodes of a topology, and what they use.

use std::ops::Range;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use serde::Serialize;
use tessera_sdk::types::Cluster;
use tokio::time::sleep;

use super::IDLE;
use crate::contract_rounds::tenants::Access;
use crate::machines::{Machines, Topology, mqtt_address};
use crate::target::Target;
use crate::{cpu, memory};

/// A cluster. Clients use its ephemeral nodes if it has some, and else all. Figures are those of these serving nodes.
#[derive(Debug)]
pub(super) struct Nodes<'a> {
    machines: &'a mut Machines,
    topology: Topology,
    killed: Vec<usize>,
}

/// The time of one phase of a load.
#[derive(Debug)]
pub(super) struct Spent {
    pub(super) took: Duration,
    pub(super) cpu_ms: PerNode,
    pub(super) permanent_cpu_ms: PerNode,
}

/// What permanent nodes hold after a load.
#[derive(Debug, Serialize)]
pub(super) struct Held {
    /// Keys and values.
    pub(super) stored_bytes: PerNode,
    disk_bytes: PerNode,
    memory_bytes: PerNode,
}

#[derive(Debug, Serialize)]
pub(super) struct PerNode {
    pub(super) mean: u64,
    pub(super) max: u64,
}

impl FromIterator<u64> for PerNode {
    fn from_iter<I: IntoIterator<Item = u64>>(values: I) -> Self {
        let values: Vec<_> = values.into_iter().collect();
        let mean = values
            .iter()
            .sum::<u64>()
            .checked_div(values.len() as u64)
            .unwrap_or(0);
        Self {
            mean,
            max: values.into_iter().max().unwrap_or(0),
        }
    }
}

impl PerNode {
    pub(super) const fn divided_by(&self, divisor: u64) -> Self {
        Self {
            mean: self.mean / divisor,
            max: self.max / divisor,
        }
    }
}

impl<'a> Nodes<'a> {
    pub(super) async fn start(
        machines: &'a mut Machines,
        topology: Topology,
    ) -> anyhow::Result<Self> {
        machines.start_all(topology).await?;
        Ok(Self {
            machines,
            topology,
            killed: Vec::new(),
        })
    }

    /// The numbers of the nodes that clients use.
    pub(super) const fn serving(&self) -> Range<usize> {
        self.topology.serving()
    }

    pub(super) fn ready_file(&self) -> PathBuf {
        self.machines.control_plane.ready_file()
    }

    /// Clients use the nodes in turn, as a load balancer would have it.
    pub(super) fn target(&self, tenant: &Access, client: usize) -> Target {
        let serving = self.serving();
        tenant.at(mqtt_address(serving.start + client % serving.len()))
    }

    /// The node stays away, and later phases leave it out.
    pub(super) async fn kill(&mut self, node: usize) -> anyhow::Result<()> {
        self.killed.push(node);
        self.machines.kill(node).await
    }

    /// Runs one phase of a load.
    pub(super) async fn time<T>(
        &self,
        phase: impl Future<Output = anyhow::Result<T>>,
    ) -> anyhow::Result<(Spent, T)> {
        let (before, begun) = (self.cpu_ms()?, Instant::now());
        let done = phase.await?;
        let (took, after) = (begun.elapsed(), self.cpu_ms()?);
        let used = |node: usize| Some(after[node]? - before[node]?);
        let spent = Spent {
            took,
            cpu_ms: self.serving().filter_map(used).collect(),
            permanent_cpu_ms: (0..self.topology.permanent).filter_map(used).collect(),
        };
        Ok((spent, done))
    }

    /// Lets the nodes finish their work in the background.
    pub(super) async fn rest(&mut self) -> anyhow::Result<Cluster> {
        sleep(IDLE).await;
        self.machines.settled().await
    }

    pub(super) fn held(&self, cluster: &Cluster) -> anyhow::Result<Held> {
        Ok(Held {
            stored_bytes: cluster.members.iter().map(|member| member.bytes).collect(),
            disk_bytes: self.disk_bytes()?,
            memory_bytes: self.memory_bytes()?.into_iter().collect(),
        })
    }

    pub(super) fn memory_bytes(&self) -> anyhow::Result<Vec<u64>> {
        let of = |node| memory::anonymous(self.machines.pid(node)?);
        self.serving().map(of).collect()
    }

    /// Blocks of the database files.
    pub(super) fn disk_bytes(&self) -> std::io::Result<PerNode> {
        let of = |node| {
            let folder = self.machines.data_folder(node);
            match node < self.topology.permanent {
                true => database_bytes(&folder),
                false => database_bytes(&folder.join("ephemeral")),
            }
        };
        self.serving().map(of).collect()
    }

    /// What each node of either kind has used so far. `None`: it was killed.
    fn cpu_ms(&self) -> anyhow::Result<Vec<Option<u64>>> {
        let of = |node| {
            if self.killed.contains(&node) {
                return Ok(None);
            }
            let used = cpu::used(&[self.machines.pid(node)?])?;
            Ok(Some(u64::try_from(used.as_millis())?))
        };
        (0..self.serving().end).map(of).collect()
    }
}

/// Without the space that the node reserves for a full disk.
fn database_bytes(data_folder: &Path) -> std::io::Result<u64> {
    let mut bytes = 0;
    for file in std::fs::read_dir(data_folder.join("shards"))? {
        let file = file?;
        if file
            .path()
            .extension()
            .is_some_and(|extension| extension == "redb")
        {
            bytes += file.metadata()?.blocks() * 512;
        }
    }
    Ok(bytes)
}
