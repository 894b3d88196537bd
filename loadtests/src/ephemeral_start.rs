//! Measures how soon a new ephemeral node serves devices, in a cluster of three that stores much for many tenants.
//!
//! Each tenant has one offline session with a queue. At each start, another tenant resumes its session on the new node.

use std::time::{Duration, Instant};

use anyhow::ensure;
use clap::Args;
use serde::Serialize;
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::client::{Client, KEEPER};
use crate::contract_rounds::tenants::{self, Access};
use crate::machines::{self, Machines, mqtt_address};
use crate::target::Target;
use crate::{memory, report};

/// The permanent nodes, and so the number of the ephemeral one.
const NODES: usize = 3;
const STARTS: usize = 5;
/// Tenants that are filled at the same time.
const AT_ONCE: usize = 32;
const TOPIC: &str = "stored";
const PAYLOAD: &[u8] = &[0; 1_024];
/// Longest time from a start until the whole queue has arrived.
const START_MAX: Duration = Duration::from_mins(2);

/// Options of the scenario.
#[derive(Debug, Clone, Args)]
pub(crate) struct EphemeralOptions {
    /// Number of tenants
    #[arg(long, default_value_t = 10_000, value_parser = clap::value_parser!(u32).range(5..=100_000))]
    tenants: u32,
    /// Messages of 1 KiB in the queue of each tenant
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u16).range(1..=100))]
    messages: u16,
}

/// Times count from before the join token is made.
#[derive(Debug, Serialize)]
struct Start {
    scenario: &'static str,
    tenants: u32,
    /// Keys and values in the cluster, without replicas.
    stored_bytes: u64,
    connack_ms: u128,
    whole_queue_ms: u128,
    memory_bytes: u64,
    stop_ms: u128,
}

impl EphemeralOptions {
    /// Prints one line of JSON for each start.
    pub(crate) async fn run(&self) -> anyhow::Result<()> {
        machines::enter_namespaces().await?;
        Machines::with_new(async |machines| self.measure(machines).await).await
    }

    async fn measure(&self, machines: &mut Machines) -> anyhow::Result<()> {
        machines.start_up_to(NODES).await?;
        let ready = machines.control_plane.ready_file();
        let tenants = tenants::make(&ready, "stored", self.tenants.try_into()?).await?;
        for some in tenants.chunks(AT_ONCE) {
            let targets = some.iter().zip((0..NODES).cycle());
            let jobs: JoinSet<_> = targets
                .map(|(tenant, node)| fill(tenant.at(mqtt_address(node)), self.messages))
                .collect();
            let results = jobs.join_all().await;
            results.into_iter().collect::<anyhow::Result<()>>()?;
        }
        for tenant in tenants.iter().take(STARTS) {
            let ranges = machines.settled().await?.ranges;
            let stored_bytes = ranges.iter().filter_map(|range| range.bytes).sum();
            let start = self.start_once(machines, tenant, stored_bytes);
            report::print_json(&timeout(START_MAX, start).await??);
        }
        Ok(())
    }

    async fn start_once(
        &self,
        machines: &mut Machines,
        tenant: &Access,
        stored_bytes: u64,
    ) -> anyhow::Result<Start> {
        let begun = Instant::now();
        machines.start_ephemeral(NODES).await?;
        machines.serves(NODES).await?;
        let (mut keeper, is_present) =
            Client::resume(&tenant.at(mqtt_address(NODES)), KEEPER).await?;
        let connack_ms = begun.elapsed().as_millis();
        ensure!(is_present, "the session is missing");
        for _ in 0..self.messages {
            let payload = keeper.take_publish().await?.payload;
            ensure!(payload == PAYLOAD, "a message has changed");
        }
        let whole_queue_ms = begun.elapsed().as_millis();
        let memory_bytes = memory::anonymous(machines.pid(NODES)?)?;
        keeper.disconnect().await?;
        let stopping = Instant::now();
        machines.take(NODES)?.stop().await?;
        Ok(Start {
            scenario: "ephemeral-start",
            tenants: self.tenants,
            stored_bytes,
            connack_ms,
            whole_queue_ms,
            memory_bytes,
            stop_ms: stopping.elapsed().as_millis(),
        })
    }
}

async fn fill(tenant: Target, messages: u16) -> anyhow::Result<()> {
    Client::leave_subscription(&tenant, TOPIC).await?;
    let mut publisher = Client::connect(&tenant, "publisher").await?;
    publisher.publish_burst(TOPIC, PAYLOAD, messages).await?;
    publisher.disconnect().await
}
