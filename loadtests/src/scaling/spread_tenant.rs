//! Gives one spread tenant the same sessions and messages on clusters of different sizes, and measures each node's share.
//!
//! Devices connect to all nodes in turn, as a load balancer would have it. Afterwards every session and every retained
//! message is read back.

use anyhow::{Context as _, ensure};
use clap::Args;
use serde::Serialize;
use tessera_mqtt::{Message, Qos, TopicName};
use tokio::task::JoinSet;

use super::nodes::{Held, Nodes, PerNode};
use super::{Load, PAYLOAD};
use crate::client::Client;
use crate::contract_rounds::tenants;
use crate::machines::Topology;
use crate::target::Target;

/// Clients that work at the same time. Each cluster size of the default divides it.
const WORKERS: usize = 72;
/// Messages that a publisher sends at once.
const WINDOW: usize = 100;
/// How much more than its even share the fullest node may store, in percent.
const SHARE_PERCENT_MAX: u64 = 130;

/// Options of the scenario.
#[derive(Debug, Clone, Args)]
pub(crate) struct SpreadOptions {
    /// The sizes of the clusters, separated by commas. The others are compared with the first
    #[arg(long, value_delimiter = ',', default_value = "3,6,9", value_parser = clap::value_parser!(u16).range(3..=32))]
    nodes: Vec<u16>,
    #[command(flatten)]
    contents: Contents,
}

#[derive(Debug, Clone, Copy, Args)]
struct Contents {
    /// Stored sessions, each with one subscription
    #[arg(long, default_value_t = 20_000, value_parser = clap::builder::RangedU64ValueParser::<usize>::new().range(1..))]
    sessions: usize,
    /// Messages of 256 B in their queues
    #[arg(long, default_value_t = 384_000)]
    messages: usize,
    /// Retained messages of 256 B
    #[arg(long, default_value_t = 100_000)]
    retained: usize,
}

#[derive(Debug, Serialize)]
struct Shares {
    nodes: usize,
    fill_ms: u128,
    /// For filling.
    cpu_ms: PerNode,
    #[serde(flatten)]
    held: Held,
    /// Of the fullest node. 100: exactly the even share of what the fullest node of the first cluster stores.
    percent_of_share: u64,
}

impl SpreadOptions {
    /// Prints one line of JSON for each size. Fails if a node stores too much.
    pub(crate) async fn run(&self) -> anyhow::Result<()> {
        let topologies = self.nodes.iter().copied().map(Topology::permanent);
        let all = super::run(topologies, &self.contents).await?;
        let percents = all.iter().map(|shares| shares.percent_of_share);
        let percent_max = percents.max().unwrap_or(0);
        ensure!(
            percent_max <= SHARE_PERCENT_MAX,
            "a node stores {percent_max} % of its share, and {SHARE_PERCENT_MAX} % are allowed"
        );
        Ok(())
    }
}

impl Load for Contents {
    type Figures = Shares;

    async fn measure(
        &self,
        nodes: &mut Nodes<'_>,
        first: Option<&Shares>,
    ) -> anyhow::Result<Shares> {
        let made = tenants::make_with_spread(&nodes.ready_file(), "spread", 1, 1).await?;
        let tenant = made.first().context("no tenant was made")?;
        let targets = Vec::from_iter((0..WORKERS).map(|worker| nodes.target(tenant, worker)));
        // Meanwhile every node gets the tenant's routes.
        nodes.rest().await?;
        let filling = async {
            on_all_workers(&targets, |target, worker| self.subscribe(target, worker)).await?;
            on_all_workers(&targets, |target, worker| self.publish(target, worker)).await
        };
        let (spent, ()) = nodes.time(filling).await?;
        let cluster = nodes.rest().await?;
        let (held, count) = (nodes.held(&cluster)?, nodes.serving().len());
        on_all_workers(&targets, |target, worker| self.read_back(target, worker)).await?;

        let total = held.stored_bytes.max * count as u64;
        let first_total = first.map(|first| first.held.stored_bytes.max * first.nodes as u64);
        let percent = (total * 100).checked_div(first_total.unwrap_or(total));
        Ok(Shares {
            nodes: count,
            fill_ms: spent.took.as_millis(),
            cpu_ms: spent.cpu_ms,
            held,
            percent_of_share: percent.context("nothing is stored")?,
        })
    }
}

impl Contents {
    async fn subscribe(self, target: Target, worker: usize) -> anyhow::Result<()> {
        for number in (worker..self.sessions).step_by(WORKERS) {
            let (mut device, _) = Client::resume(&target, &format!("device-{number}")).await?;
            device
                .subscribe(&format!("commands/{number}"), Qos::AtLeastOnce)
                .await?;
            device.disconnect().await?;
        }
        Ok(())
    }

    async fn publish(self, target: Target, worker: usize) -> anyhow::Result<()> {
        let own = |count| (worker..count).step_by(WORKERS);
        let queued = own(self.messages)
            .map(|number| message(&format!("commands/{}", number % self.sessions), false));
        let retained =
            own(self.retained).map(|number| message(&format!("state/{worker}/{number}"), true));
        let messages = queued.chain(retained).collect::<anyhow::Result<Vec<_>>>()?;
        let mut publisher = Client::connect(&target, &format!("publisher-{worker}")).await?;
        for window in messages.chunks(WINDOW) {
            publisher.publish_all(window.iter().cloned()).await?;
        }
        publisher.disconnect().await
    }

    /// Fails if a message does not arrive.
    async fn read_back(self, target: Target, worker: usize) -> anyhow::Result<()> {
        for number in (worker..self.sessions).step_by(WORKERS) {
            let (mut device, is_present) =
                Client::resume(&target, &format!("device-{number}")).await?;
            ensure!(is_present, "session {number} is missing");
            take(
                &mut device,
                (number..self.messages).step_by(self.sessions).len(),
            )
            .await?;
            device.disconnect().await?;
        }
        let mut reader = Client::connect(&target, &format!("reader-{worker}")).await?;
        reader
            .subscribe(&format!("state/{worker}/+"), Qos::AtLeastOnce)
            .await?;
        take(&mut reader, (worker..self.retained).step_by(WORKERS).len()).await
    }
}

async fn on_all_workers<F>(
    targets: &[Target],
    work: impl Fn(Target, usize) -> F,
) -> anyhow::Result<()>
where
    F: Future<Output = anyhow::Result<()>> + Send + 'static,
{
    let workers = targets.iter().zip(0..);
    let jobs: JoinSet<_> = workers
        .map(|(target, worker)| work(target.clone(), worker))
        .collect();
    jobs.join_all().await.into_iter().collect()
}

fn message(topic: &str, retain: bool) -> anyhow::Result<Message> {
    let message = Message::new(TopicName::try_from(topic)?, PAYLOAD);
    Ok(Message {
        qos: Qos::AtLeastOnce,
        retain,
        ..message
    })
}

async fn take(client: &mut Client, count: usize) -> anyhow::Result<()> {
    for _ in 0..count {
        ensure!(
            client.take_publish().await?.payload == PAYLOAD,
            "a message has changed"
        );
    }
    Ok(())
}
