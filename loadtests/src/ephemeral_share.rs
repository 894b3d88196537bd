//! Connects the devices of one tenant to more and more ephemeral nodes, and measures each node's share.
//!
//! Three permanent nodes have the sessions. Each message is published on another ephemeral node than that of its device.

use std::time::Instant;

use anyhow::{Context as _, ensure};
use clap::Args;
use futures_util::future::try_join_all;
use serde::Serialize;
use tessera_mqtt::Qos;
use tokio::time::sleep;

use crate::client::Client;
use crate::cluster_cost::{IDLE, PerNode, cpu_ms_during, disk_bytes};
use crate::compare::raise_open_files;
use crate::contract_rounds::tenants;
use crate::machines::{self, Machines, Version, mqtt_address};
use crate::target::Target;
use crate::{memory, report};

const PERMANENT_NODES: usize = 3;
const PAYLOAD: &[u8] = &[0; 256];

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
struct Shares {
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

impl ShareOptions {
    /// Prints one line of JSON for each number of nodes. Fails if a message does not arrive.
    pub(crate) async fn run(&self) -> anyhow::Result<()> {
        machines::enter_namespaces().await?;
        raise_open_files()?;
        for nodes in self.nodes.iter().copied() {
            let folder = tempfile::tempdir()?;
            let mut machines = Machines::new(folder.path(), Version::current()?).await?;
            let measured = self.measure(&mut machines, nodes.into()).await;
            machines.end().await?;
            report::print_json(&measured?);
        }
        Ok(())
    }

    async fn measure(&self, machines: &mut Machines, nodes: usize) -> anyhow::Result<Shares> {
        let ephemeral = PERMANENT_NODES..PERMANENT_NODES + nodes;
        machines.start_up_to(PERMANENT_NODES).await?;
        let made = tenants::make(&machines.control_plane.ready_file(), "fleet", 1).await?;
        let tenant = made.first().context("no tenant was made")?;
        for node in ephemeral.clone() {
            machines.start_ephemeral(node).await?;
            machines.serves(node).await?;
        }
        machines.settled().await?;
        let targets = Vec::from_iter(ephemeral.clone().map(|node| tenant.at(mqtt_address(node))));
        let target = |worker: usize| &targets[worker % nodes];
        let pids = (0..ephemeral.end).map(|node| machines.pid(node));
        let pids = pids.collect::<anyhow::Result<Vec<_>>>()?;

        let connecting =
            (0..self.at_once.into()).map(|worker| self.connect(target(worker), worker));
        let (connect, mut devices) = cost_of(&pids, try_join_all(connecting)).await?;
        let subscribing = devices.iter_mut().map(|devices| subscribe(devices));
        let (subscribe, _) = cost_of(&pids, try_join_all(subscribing)).await?;
        let sending = devices.iter_mut().enumerate();
        let sending =
            sending.map(|(worker, devices)| self.send(target(worker + 1), worker, devices));
        let (deliver, _) = cost_of(&pids, try_join_all(sending)).await?;
        let on_disk = |node| disk_bytes(&machines.data_folder(node).join("ephemeral"));
        Ok(Shares {
            nodes,
            connect,
            subscribe,
            deliver,
            disk_bytes: ephemeral.map(on_disk).collect::<Result<_, _>>()?,
        })
    }

    /// The devices of a worker.
    async fn connect(&self, target: &Target, worker: usize) -> anyhow::Result<Vec<Device>> {
        let mut devices = Vec::new();
        for number in (worker..self.devices).step_by(self.at_once.into()) {
            let client =
                Client::resume_without_keep_alive(target, &format!("device-{number}")).await?;
            let topic = format!("commands/{number}");
            devices.push(Device { client, topic });
        }
        Ok(devices)
    }

    async fn send(
        &self,
        target: &Target,
        worker: usize,
        devices: &mut [Device],
    ) -> anyhow::Result<()> {
        let mut publisher = Client::connect(target, &format!("publisher-{worker}")).await?;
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

/// Runs a phase. `pids`: of the permanent nodes, and then of the ephemeral ones.
async fn cost_of<T>(
    pids: &[u32],
    phase: impl Future<Output = anyhow::Result<T>>,
) -> anyhow::Result<(Cost, T)> {
    let memory = || -> anyhow::Result<Vec<u64>> {
        pids.iter()
            .skip(PERMANENT_NODES)
            .map(|pid| memory::anonymous(*pid))
            .collect()
    };
    let (memory_before, begun) = (memory()?, Instant::now());
    let (cpu_ms, done) = cpu_ms_during(pids, phase).await?;
    let (done, took_ms) = (done?, begun.elapsed().as_millis());
    sleep(IDLE).await;
    let memory = memory()?.into_iter().zip(memory_before);
    let cost = Cost {
        took_ms,
        cpu_ms: cpu_ms.iter().copied().skip(PERMANENT_NODES).collect(),
        permanent_cpu_ms: cpu_ms.iter().copied().take(PERMANENT_NODES).collect(),
        added_memory_bytes: memory
            .map(|(now, before)| now.saturating_sub(before))
            .collect(),
    };
    Ok((cost, done))
}
