//! Connects the devices of one tenant to more and more ephemeral nodes, and measures each node's share.
//!
//! Three permanent nodes have the sessions. Each message is published on another ephemeral node than that of its device.

use anyhow::{Context as _, ensure};
use clap::Args;
use futures_util::future::try_join_all;
use serde::Serialize;
use tessera_mqtt::Qos;
use tokio::time::sleep;

use super::nodes::{Nodes, PerNode};
use super::{IDLE, Load, PAYLOAD};
use crate::client::Client;
use crate::contract_rounds::tenants;
use crate::machines::Topology;
use crate::target::Target;

const PERMANENT_NODES: usize = 3;

/// Options of the scenario.
#[derive(Debug, Clone, Args)]
pub(crate) struct ShareOptions {
    /// The numbers of ephemeral nodes, separated by commas
    #[arg(long, value_delimiter = ',', default_value = "3,6,9", value_parser = clap::value_parser!(u8).range(2..=32))]
    nodes: Vec<u8>,
    /// Devices, each with a stored session and one subscription
    #[arg(long, default_value_t = 18_000)]
    devices: usize,
    /// Devices that connect, subscribe or get a message at the same time. Each number of nodes should divide it
    #[arg(long, default_value_t = 72, value_parser = clap::value_parser!(u16).range(1..))]
    at_once: u16,
    /// Messages of 256 B for each device, one at a time
    #[arg(long, default_value_t = 3)]
    messages: usize,
}

#[derive(Debug, Serialize)]
pub(super) struct Shares {
    nodes: usize,
    connect: Cost,
    subscribe: Cost,
    deliver: Cost,
    /// Blocks of an ephemeral node's database files.
    disk_bytes: PerNode,
}

/// What one phase costs each node.
#[derive(Debug, Serialize)]
struct Cost {
    took_ms: u128,
    cpu_ms: PerNode,
    permanent_cpu_ms: PerNode,
    added_memory_bytes: PerNode,
}

struct Device {
    client: Client,
    topic: String,
}

impl Load for ShareOptions {
    type Figures = Shares;

    async fn measure(
        &self,
        nodes: &mut Nodes<'_>,
        _first: Option<&Shares>,
    ) -> anyhow::Result<Shares> {
        let made = tenants::make(&nodes.ready_file(), "fleet", 1).await?;
        let tenant = made.first().context("no tenant was made")?;
        let target = |worker: usize| nodes.target(tenant, worker);
        let connecting =
            (0..self.at_once.into()).map(|worker| self.connect(target(worker), worker));
        let (connect, mut devices) = cost_of(nodes, try_join_all(connecting)).await?;
        let subscribing = devices.iter_mut().map(|devices| subscribe(devices));
        let (subscribe, _) = cost_of(nodes, try_join_all(subscribing)).await?;
        let sending = devices.iter_mut().enumerate();
        let sending =
            sending.map(|(worker, devices)| self.send(target(worker + 1), worker, devices));
        let (deliver, _) = cost_of(nodes, try_join_all(sending)).await?;
        Ok(Shares {
            nodes: nodes.serving().len(),
            connect,
            subscribe,
            deliver,
            disk_bytes: nodes.disk_bytes()?,
        })
    }
}

impl ShareOptions {
    /// Prints one line of JSON for each number of nodes. Fails if a message does not arrive.
    pub(crate) async fn run(&self) -> anyhow::Result<()> {
        let topologies = self.nodes.iter().map(|nodes| Topology {
            permanent: PERMANENT_NODES,
            ephemeral: usize::from(*nodes),
        });
        super::run(topologies, self).await.map(drop)
    }

    /// The devices of a worker.
    async fn connect(&self, target: Target, worker: usize) -> anyhow::Result<Vec<Device>> {
        let mut devices = Vec::new();
        for number in (worker..self.devices).step_by(self.at_once.into()) {
            let (client, _) =
                Client::resume_without_keep_alive(&target, &format!("device-{number}")).await?;
            let topic = format!("commands/{number}");
            devices.push(Device { client, topic });
        }
        Ok(devices)
    }

    async fn send(
        &self,
        target: Target,
        worker: usize,
        devices: &mut [Device],
    ) -> anyhow::Result<()> {
        let mut publisher = Client::connect(&target, &format!("publisher-{worker}")).await?;
        for _ in 0..self.messages {
            for Device { client, topic } in &mut *devices {
                publisher.publish_burst(topic, PAYLOAD, 1).await?;
                ensure!(
                    client.take_publish().await?.payload == PAYLOAD,
                    "a message has changed"
                );
            }
        }
        publisher.disconnect().await
    }
}

async fn subscribe(devices: &mut [Device]) -> anyhow::Result<()> {
    for Device { client, topic } in devices {
        client.subscribe(topic, Qos::AtLeastOnce).await?;
    }
    Ok(())
}

/// Runs a phase.
async fn cost_of<T>(
    nodes: &Nodes<'_>,
    phase: impl Future<Output = anyhow::Result<T>>,
) -> anyhow::Result<(Cost, T)> {
    let memory_before = nodes.memory_bytes()?;
    let (spent, done) = nodes.time(phase).await?;
    sleep(IDLE).await;
    let memory = nodes.memory_bytes()?.into_iter().zip(memory_before);
    let cost = Cost {
        took_ms: spent.took.as_millis(),
        cpu_ms: spent.cpu_ms,
        permanent_cpu_ms: spent.permanent_cpu_ms,
        added_memory_bytes: memory
            .map(|(now, before)| now.saturating_sub(before))
            .collect(),
    };
    Ok((cost, done))
}
