//! Holds a large fleet with persistent sessions on ephemeral nodes, and kills a node of each kind.
//!
//! A process may open only so many files, so the devices of each tenant run in a process of their own: see [`part`].

pub(crate) mod part;

use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use clap::Args;
use futures_util::future::try_join_all;
use hdrhistogram::Histogram;
use serde::Serialize;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, Lines};
use tokio::process::{Child, ChildStdin, ChildStdout, Command};
use tokio::time::sleep;

use self::part::{Observed, Order};
use super::Load;
use super::nodes::{Nodes, PerNode};
use crate::contract_rounds::tenants;
use crate::machines::{Topology, mqtt_address};
use crate::report::Latency;

const PERMANENT_NODES: usize = 3;
/// How long messages flow before the first kill, and after each.
const PHASE: Duration = Duration::from_secs(15);
/// The kernel searches long for a free port once half of them are used. This concerns only the run's own network namespace.
const PORT_RANGE: (&str, &str) = ("/proc/sys/net/ipv4/ip_local_port_range", "10000 65000");

/// Options of the scenario.
#[derive(Debug, Clone, Args)]
pub(crate) struct FleetOptions {
    /// Devices, each with a persistent session and one subscription
    #[arg(long, default_value_t = 100_000)]
    devices: usize,
    /// Tenants, each with an equal part of the devices
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u8).range(1..))]
    tenants: u8,
    /// Ephemeral nodes. One less must be enough for all devices
    #[arg(long, default_value_t = 7, value_parser = clap::value_parser!(u8).range(2..=32))]
    nodes: u8,
    /// Messages of QoS 1 to devices in a second, of all tenants together
    #[arg(long, default_value_t = 500, value_parser = clap::value_parser!(u32).range(1..))]
    rate: u32,
}

#[derive(Debug, Serialize)]
pub(super) struct Figures {
    devices: usize,
    connect: Phase,
    memory_bytes: PerNode,
    steady: Phase,
    ephemeral_node_killed: Phase,
    permanent_node_killed: Phase,
    /// Every device gets one more message, which shows that its session is whole.
    last_message: Phase,
}

#[derive(Debug, Serialize)]
struct Phase {
    took_ms: u128,
    cpu_ms: PerNode,
    permanent_cpu_ms: PerNode,
    acknowledged: usize,
    /// From a message's first PUBLISH to its PUBACK.
    puback_us: Latency,
    reconnected: usize,
    /// From the end of a device's connection to its next CONNACK.
    back_after_us: Latency,
}

/// The process of one tenant's devices. It ends when its input does.
struct Part {
    _process: Child,
    orders: ChildStdin,
    answers: Lines<BufReader<ChildStdout>>,
}

impl FleetOptions {
    /// Prints one line of JSON. Fails if a session or an acknowledged message is lost.
    pub(crate) async fn run(&self) -> anyhow::Result<()> {
        let topology = Topology {
            permanent: PERMANENT_NODES,
            ephemeral: self.nodes.into(),
        };
        super::run([topology].into_iter(), self).await.map(drop)
    }

    async fn connect_orders(&self, nodes: &Nodes<'_>) -> anyhow::Result<Vec<Order>> {
        let count = usize::from(self.tenants);
        let made = tenants::make(&nodes.ready_file(), "fleet", count).await?;
        let order = |(number, tenant): (usize, tenants::Access)| Order::Connect {
            nodes: nodes.serving().map(mqtt_address).collect(),
            username: tenant.username,
            password: tenant.password,
            devices: (number..self.devices).step_by(count).len(),
        };
        Ok(made.into_iter().enumerate().map(order).collect())
    }
}

impl Load for FleetOptions {
    type Figures = Figures;

    async fn measure(
        &self,
        nodes: &mut Nodes<'_>,
        _first: Option<&Figures>,
    ) -> anyhow::Result<Figures> {
        std::fs::write(PORT_RANGE.0, PORT_RANGE.1).context("widening the range of ports")?;
        let orders = self.connect_orders(nodes).await?;
        let parts = orders.iter().map(|_| Part::start());
        let mut parts = parts.collect::<anyhow::Result<Vec<_>>>()?;
        let connecting = parts.iter_mut().zip(&orders);
        let connecting = try_join_all(connecting.map(|(part, order)| part.ask(order)));
        let connect = phase(nodes, connecting).await?;
        let memory_bytes = nodes.memory_bytes()?.into_iter().collect();
        let pause = Duration::from_secs(self.tenants.into()) / self.rate;
        ask_all(&mut parts, &Order::Publish { pause }).await?;
        let steady = phase(nodes, watch(&mut parts)).await?;
        nodes.kill(nodes.serving().start).await?;
        let ephemeral_node_killed = phase(nodes, watch(&mut parts)).await?;
        nodes.kill(0).await?;
        Ok(Figures {
            devices: self.devices,
            connect,
            memory_bytes,
            steady,
            ephemeral_node_killed,
            permanent_node_killed: phase(nodes, watch(&mut parts)).await?,
            last_message: phase(nodes, ask_all(&mut parts, &Order::Finish)).await?,
        })
    }
}

async fn watch(parts: &mut [Part]) -> anyhow::Result<Vec<Observed>> {
    sleep(PHASE).await;
    ask_all(parts, &Order::Report).await
}

async fn ask_all(parts: &mut [Part], order: &Order) -> anyhow::Result<Vec<Observed>> {
    try_join_all(parts.iter_mut().map(|part| part.ask(order))).await
}

async fn phase(
    nodes: &Nodes<'_>,
    work: impl Future<Output = anyhow::Result<Vec<Observed>>>,
) -> anyhow::Result<Phase> {
    let (spent, observed) = nodes.time(work).await?;
    let pubacks = Vec::from_iter(observed.iter().flat_map(|part| &part.pubacks));
    let outages = Vec::from_iter(observed.iter().flat_map(|part| &part.outages));
    Ok(Phase {
        took_ms: spent.took.as_millis(),
        cpu_ms: spent.cpu_ms,
        permanent_cpu_ms: spent.permanent_cpu_ms,
        acknowledged: pubacks.len(),
        puback_us: percentiles(&pubacks)?,
        reconnected: outages.len(),
        back_after_us: percentiles(&outages)?,
    })
}

fn percentiles(times: &[&Duration]) -> anyhow::Result<Latency> {
    let mut microseconds = Histogram::new(3)?;
    for time in times {
        microseconds.record(time.as_micros().try_into()?)?;
    }
    Ok(Latency::of(&microseconds))
}

impl Part {
    fn start() -> anyhow::Result<Self> {
        let mut process = Command::new(std::env::current_exe()?)
            .arg("fleet-part")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .kill_on_drop(true)
            .spawn()
            .context("starting a process for devices")?;
        let pipes = process.stdin.take().zip(process.stdout.take());
        let (orders, answers) = pipes.context("the process has no pipes")?;
        Ok(Self {
            _process: process,
            orders,
            answers: BufReader::new(answers).lines(),
        })
    }

    async fn ask(&mut self, order: &Order) -> anyhow::Result<Observed> {
        let line = serde_json::to_string(order)? + "\n";
        self.orders.write_all(line.as_bytes()).await?;
        let answer = self.answers.next_line().await?.unwrap_or_default();
        ensure!(!answer.is_empty(), "a process of devices has failed");
        Ok(serde_json::from_str(&answer)?)
    }
}
