//! Sends single messages at a fixed rate, and measures the CPU time that they add to that of the idle nodes.
//!
//! Each publisher has a receiver with a persistent session, on the next node. The rate is fixed because a load that waits for
//! the nodes makes its batches larger when they are slower, which hides their cost.

use std::time::Duration;

use clap::Args;
use futures_util::FutureExt as _;
use hdrhistogram::Histogram;
use serde::Serialize;
use tessera_mqtt::Qos;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until};

use super::nodes::{Nodes, PerNode};
use super::{IDLE, Load, PAYLOAD};
use crate::client::Client;
use crate::contract_rounds::tenants::{self, Access};
use crate::machines::Topology;
use crate::report::Latency;

/// Publishers of all tenants together.
const PUBLISHERS: u32 = 192;

/// Options of the scenario.
#[derive(Debug, Clone, Args)]
pub(crate) struct SteadyLoadOptions {
    /// The sizes of the clusters, separated by commas
    #[arg(long, value_delimiter = ',', default_value = "3,6,9", value_parser = clap::value_parser!(u16).range(1..=32))]
    nodes: Vec<u16>,
    /// Number of tenants, among which 192 publishers are divided
    #[arg(long, default_value_t = 96, value_parser = clap::value_parser!(u8).range(1..=192))]
    tenants: u8,
    /// The tenants are spread
    #[arg(long)]
    spread: bool,
    /// Messages of 256 B per second, of all publishers together
    #[arg(long, default_value_t = 2_000, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    rate: u32,
    /// For how long they are sent
    #[arg(long, default_value_t = 15, value_parser = clap::value_parser!(u32).range(1..=3_600))]
    seconds: u32,
}

#[derive(Debug, Serialize)]
pub(super) struct Cost {
    nodes: u64,
    /// Below the rate if the nodes have not kept up.
    messages_per_second: u64,
    /// Of all nodes together.
    cpu_us_per_message: u64,
    busiest_node_cpu_us_per_message: u64,
    idle_cpu_ms_per_second: PerNode,
    puback_us: Latency,
}

/// A publisher and its receiver.
struct Pair {
    topic: String,
    publisher: Client,
    receiver: Client,
}

impl SteadyLoadOptions {
    /// Prints one line of JSON for each size.
    pub(crate) async fn run(&self) -> anyhow::Result<()> {
        let topologies = self.nodes.iter().copied().map(Topology::permanent);
        super::run(topologies, self).await.map(drop)
    }

    /// Returns how long each PUBACK took, when all messages have arrived.
    async fn send(&self, pairs: Vec<Pair>) -> anyhow::Result<Histogram<u64>> {
        let (begun, gap) = (Instant::now(), Duration::from_secs(1) / self.rate);
        let each = (self.rate * self.seconds).div_ceil(PUBLISHERS);
        let mut tasks = JoinSet::new();
        for (number, pair) in (0..).zip(pairs) {
            let times = (0..each).map(move |round| begun + gap * (round * PUBLISHERS + number));
            tasks.spawn(pair.run(times.collect()));
        }
        let mut all = Histogram::new(3)?;
        for waits in tasks.join_all().await {
            all.add(waits?)?;
        }
        Ok(all)
    }
}

impl Load for SteadyLoadOptions {
    type Figures = Cost;

    async fn measure(&self, nodes: &mut Nodes<'_>, _first: Option<&Cost>) -> anyhow::Result<Cost> {
        let count = usize::from(self.tenants);
        let spread = if self.spread { count } else { 0 };
        let tenants =
            tenants::make_with_spread(&nodes.ready_file(), "steady", count, spread).await?;
        let mut pairs = Vec::new();
        for (number, tenant) in (0..PUBLISHERS as usize).zip(tenants.iter().cycle()) {
            // The second publisher of a tenant is on another node than its first.
            pairs
                .push(Pair::connect(nodes, tenant, number, number % count + number / count).await?);
        }
        nodes.rest().await?;
        let (idle, ()) = nodes.time(sleep(IDLE).map(Ok)).await?;
        let (busy, waits) = nodes.time(self.send(pairs)).await?;
        let (size, took_ms) = (
            nodes.serving().len() as u64,
            u64::try_from(busy.took.as_millis())?,
        );
        let idle_ms = idle.cpu_ms.mean * took_ms / u64::try_from(idle.took.as_millis())?;
        let added_us = |cpu_ms: u64| cpu_ms.saturating_sub(idle_ms) * 1_000;
        Ok(Cost {
            nodes: size,
            messages_per_second: waits.len() * 1_000 / took_ms.max(1),
            cpu_us_per_message: added_us(busy.cpu_ms.mean) * size / waits.len(),
            busiest_node_cpu_us_per_message: added_us(busy.cpu_ms.max) / waits.len(),
            idle_cpu_ms_per_second: idle.cpu_ms.divided_by(IDLE.as_secs()),
            puback_us: Latency::of(&waits),
        })
    }
}

impl Pair {
    async fn connect(
        nodes: &Nodes<'_>,
        tenant: &Access,
        number: usize,
        node: usize,
    ) -> anyhow::Result<Self> {
        let topic = format!("readings/{number}");
        let (at, name) = (nodes.target(tenant, node + 1), format!("receiver-{number}"));
        let (mut receiver, _) = Client::resume_without_keep_alive(&at, &name).await?;
        receiver.subscribe(&topic, Qos::AtLeastOnce).await?;
        let publisher =
            Client::connect(&nodes.target(tenant, node), &format!("publisher-{number}")).await?;
        Ok(Self {
            topic,
            publisher,
            receiver,
        })
    }

    async fn run(mut self, times: Vec<Instant>) -> anyhow::Result<Histogram<u64>> {
        let publishing = async {
            let mut waits = Histogram::new(3)?;
            for time in &times {
                sleep_until(*time).await;
                let sent = Instant::now();
                self.publisher
                    .publish_burst(&self.topic, PAYLOAD, 1)
                    .await?;
                waits.record(u64::try_from(sent.elapsed().as_micros())?)?;
            }
            anyhow::Ok(waits)
        };
        let receiving = async {
            for _ in &times {
                self.receiver.take_publish().await?;
            }
            Ok(())
        };
        Ok(tokio::try_join!(publishing, receiving)?.0)
    }
}
