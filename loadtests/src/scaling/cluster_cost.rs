//! Gives clusters of different sizes the same work, and measures what it costs each node.
//!
//! Each tenant has one publisher, which sends QoS 1 messages to one offline session. The publishers are spread over all
//! nodes, as a load balancer would do it.

use anyhow::ensure;
use clap::Args;
use futures_util::FutureExt as _;
use serde::Serialize;
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::nodes::{Held, Nodes, PerNode};
use super::{IDLE, Load, PAYLOAD};
use crate::client::Client;
use crate::contract_rounds::tenants;
use crate::machines::Topology;

const TOPIC: &str = "stored";
/// Messages that a publisher sends at once.
const WINDOW: u16 = 100;

/// Options of the scenario.
#[derive(Debug, Clone, Args)]
pub(crate) struct ClusterCostOptions {
    /// The sizes of the clusters, separated by commas
    #[arg(long, value_delimiter = ',', default_value = "3,6,9", value_parser = clap::value_parser!(u16).range(1..=32))]
    nodes: Vec<u16>,
    /// Number of tenants
    #[arg(long, default_value_t = 96)]
    tenants: usize,
    /// How often each tenant sends 100 messages of 256 B
    #[arg(long, default_value_t = 40)]
    bursts: usize,
}

#[derive(Debug, Serialize)]
pub(super) struct Cost {
    nodes: usize,
    messages: usize,
    messages_per_second: u128,
    cpu_ms: PerNode,
    #[serde(flatten)]
    held: Held,
    idle_cpu_ms_per_second: PerNode,
    idle_memory_bytes: PerNode,
}

impl ClusterCostOptions {
    /// Prints one line of JSON for each size.
    pub(crate) async fn run(&self) -> anyhow::Result<()> {
        let topologies = self.nodes.iter().copied().map(Topology::permanent);
        super::run(topologies, self).await.map(drop)
    }
}

impl Load for ClusterCostOptions {
    type Figures = Cost;

    async fn measure(&self, nodes: &mut Nodes<'_>, _first: Option<&Cost>) -> anyhow::Result<Cost> {
        let tenants = tenants::make(&nodes.ready_file(), "cost", self.tenants).await?;
        let (idle, ()) = nodes.time(sleep(IDLE).map(Ok)).await?;
        let idle_memory_bytes = nodes.memory_bytes()?.into_iter().collect();
        let mut publishers = Vec::new();
        for (number, tenant) in tenants.iter().enumerate() {
            let target = nodes.target(tenant, number);
            Client::leave_subscription(&target, TOPIC).await?;
            publishers.push(Client::connect(&target, "publisher").await?);
        }
        let (busy, ()) = nodes.time(publish(publishers, self.bursts)).await?;
        let messages = self.tenants * self.bursts * usize::from(WINDOW);
        let cluster = nodes.rest().await?;
        let stored: u64 = cluster.ranges.iter().filter_map(|range| range.bytes).sum();
        ensure!(
            stored >= (messages * PAYLOAD.len()) as u64,
            "only {stored} B are stored for {messages} messages"
        );
        Ok(Cost {
            nodes: nodes.serving().len(),
            messages,
            messages_per_second: messages as u128 * 1_000 / busy.took.as_millis().max(1),
            cpu_ms: busy.cpu_ms,
            held: nodes.held(&cluster)?,
            idle_cpu_ms_per_second: idle.cpu_ms.divided_by(IDLE.as_secs()),
            idle_memory_bytes,
        })
    }
}

async fn publish(publishers: Vec<Client>, bursts: usize) -> anyhow::Result<()> {
    let mut tasks = JoinSet::new();
    for mut publisher in publishers {
        tasks.spawn(async move {
            for _ in 0..bursts {
                publisher.publish_burst(TOPIC, PAYLOAD, WINDOW).await?;
            }
            anyhow::Ok(())
        });
    }
    tasks.join_all().await.into_iter().collect()
}
