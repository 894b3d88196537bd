//! Gives clusters of different sizes the same work, and measures what it costs each node.
//!
//! Each tenant has one publisher, which sends QoS 1 messages to one offline session. The publishers are spread over all
//! nodes, as a load balancer would do it. So most of them are passed on if there are many nodes.

use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::ensure;
use clap::Args;
use serde::Serialize;
use tokio::task::JoinSet;
use tokio::time::sleep;

use crate::client::Client;
use crate::contract_rounds::tenants;
use crate::machines::{self, Machines, Version, mqtt_address};
use crate::{cpu, memory, report};

const TOPIC: &str = "stored";
const PAYLOAD: &[u8] = &[0; 256];
/// Messages that a publisher sends at once.
const WINDOW: u16 = 100;
/// How long an idle cluster is measured. Also long enough for all rows to be written to their files.
pub(crate) const IDLE: Duration = Duration::from_secs(6);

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
struct Cost {
    nodes: usize,
    messages: usize,
    messages_per_second: u128,
    cpu_ms: PerNode,
    /// Keys and values.
    stored_bytes: PerNode,
    /// Blocks of its database files.
    disk_bytes: PerNode,
    memory_bytes: PerNode,
    idle_cpu_ms_per_second: PerNode,
    idle_memory_bytes: PerNode,
}

#[derive(Debug, Serialize)]
pub(crate) struct PerNode {
    mean: u64,
    pub(crate) max: u64,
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

/// Prints one line of JSON for each size.
pub(crate) async fn run(options: &ClusterCostOptions) -> anyhow::Result<()> {
    machines::enter_namespaces().await?;
    for nodes in &options.nodes {
        let folder = tempfile::tempdir()?;
        let mut machines = Machines::new(folder.path(), Version::current()?).await?;
        let cost = measure(&mut machines, usize::from(*nodes), options).await;
        machines.end().await?;
        report::print_json(&cost?);
    }
    Ok(())
}

async fn measure(
    machines: &mut Machines,
    nodes: usize,
    options: &ClusterCostOptions,
) -> anyhow::Result<Cost> {
    machines.start_up_to(nodes).await?;
    let pids = (0..nodes)
        .map(|node| machines.pid(node))
        .collect::<anyhow::Result<Vec<_>>>()?;
    let memory = || {
        pids.iter()
            .map(|pid| memory::anonymous(*pid))
            .collect::<anyhow::Result<PerNode>>()
    };
    let tenants = tenants::make(
        &machines.control_plane.ready_file(),
        "cost",
        options.tenants,
    )
    .await?;
    let (idle, ()) = cpu_ms_during(&pids, sleep(IDLE)).await?;
    let idle_memory_bytes = memory()?;
    let mut publishers = Vec::new();
    for (tenant, node) in tenants.iter().zip((0..nodes).cycle()) {
        let target = tenant.at(mqtt_address(node));
        Client::leave_subscription(&target, TOPIC).await?;
        publishers.push(Client::connect(&target, "publisher").await?);
    }
    let (busy, took) = cpu_ms_during(&pids, publish(publishers, options.bursts)).await?;
    let (took, messages) = (
        took?,
        options.tenants * options.bursts * usize::from(WINDOW),
    );
    sleep(IDLE).await;
    let cluster = machines.settled().await?;
    let stored: u64 = cluster.ranges.iter().filter_map(|range| range.bytes).sum();
    ensure!(
        stored >= (messages * PAYLOAD.len()) as u64,
        "only {stored} B are stored for {messages} messages"
    );
    Ok(Cost {
        nodes,
        messages,
        messages_per_second: messages as u128 * 1_000 / took.as_millis().max(1),
        cpu_ms: busy.into_iter().collect(),
        stored_bytes: cluster.members.iter().map(|member| member.bytes).collect(),
        disk_bytes: (0..nodes)
            .map(|node| disk_bytes(&machines.data_folder(node)))
            .collect::<Result<_, _>>()?,
        memory_bytes: memory()?,
        idle_cpu_ms_per_second: idle.into_iter().map(|ms| ms / IDLE.as_secs()).collect(),
        idle_memory_bytes,
    })
}

/// Returns how long it took.
async fn publish(publishers: Vec<Client>, bursts: usize) -> anyhow::Result<Duration> {
    let (begun, mut tasks) = (Instant::now(), JoinSet::new());
    for mut publisher in publishers {
        tasks.spawn(async move {
            for _ in 0..bursts {
                publisher.publish_burst(TOPIC, PAYLOAD, WINDOW).await?;
            }
            anyhow::Ok(())
        });
    }
    tasks
        .join_all()
        .await
        .into_iter()
        .collect::<anyhow::Result<()>>()?;
    Ok(begun.elapsed())
}

pub(crate) async fn cpu_ms_during<T>(
    pids: &[u32],
    work: impl Future<Output = T>,
) -> anyhow::Result<(Vec<u64>, T)> {
    let used_ms = |pid: &u32| anyhow::Ok(u64::try_from(cpu::used(&[*pid])?.as_millis())?);
    let before = pids
        .iter()
        .map(used_ms)
        .collect::<anyhow::Result<Vec<_>>>()?;
    let done = work.await;
    let used = pids
        .iter()
        .zip(before)
        .map(|(pid, before)| Ok(used_ms(pid)? - before));
    Ok((used.collect::<anyhow::Result<_>>()?, done))
}

/// Without the space that the node reserves for a full disk.
pub(crate) fn disk_bytes(data_folder: &Path) -> std::io::Result<u64> {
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
