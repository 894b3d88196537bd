//! Publishers that measure for how long they get no acknowledgement.
//!
//! Each sends a QoS 1 message to a stored session, waits for the PUBACK, and sends the next one. If its connection ends or
//! is silent, it connects to the next node, with the same client identifier. At the end of a round, the stored session
//! must have every message that was acknowledged.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context as _, anyhow};
use tessera_mqtt::Qos;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use crate::client::{Client, KEEPER};
use crate::contract_rounds::tenants::Access;
use crate::machines::mqtt_address;

const TOPIC: &str = "probe";
/// Pause between two messages, and between two attempts to connect.
const PAUSE: Duration = Duration::from_millis(100);
/// A publisher gives a node up that does not answer for this time.
const SILENCE_MAX: Duration = Duration::from_secs(9);
const GO_ON_MAX: Duration = Duration::from_mins(1);

/// The worst that some publishers have seen.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Seen {
    pub(super) longest_wait: Duration,
    pub(super) reconnects: u32,
}

#[derive(Debug, Clone, Copy, Default)]
struct Progress {
    seen: Seen,
    /// When the last acknowledged message was sent.
    sent_at: Option<Instant>,
    /// Its messages have the numbers from 0. Those below this one were acknowledged.
    acknowledged: u64,
}

/// One publisher for each tenant and node.
#[derive(Debug)]
pub(super) struct Probes {
    round: usize,
    tenants: Vec<Access>,
    /// With the node that each began on, in the order of the tenants.
    progress: Vec<(usize, watch::Receiver<Progress>)>,
    tasks: JoinSet<()>,
}

/// Creates the stored sessions that get the messages.
pub(super) async fn subscribe(tenants: &[Access]) -> anyhow::Result<()> {
    for tenant in tenants {
        Client::leave_subscription(&tenant.at(mqtt_address(0)), TOPIC).await?;
    }
    Ok(())
}

impl Probes {
    /// The number of the `round` tells its messages from those that earlier rounds have left in the sessions.
    pub(super) async fn start(
        tenants: &[Access],
        nodes: usize,
        round: usize,
    ) -> anyhow::Result<Self> {
        let (mut progress, mut tasks) = (Vec::new(), JoinSet::new());
        for tenant in tenants {
            for node in 0..nodes {
                let sender = watch::Sender::default();
                progress.push((node, sender.subscribe()));
                tasks.spawn(publish(tenant.clone(), node, nodes, round, sender));
            }
        }
        let probes = Self {
            round,
            tenants: tenants.to_vec(),
            progress,
            tasks,
        };
        probes.until_all_go_on().await.map(|()| probes)
    }

    /// The payload of an acknowledged message that waits in each stored session until the round ends.
    pub(super) fn stored_payload(&self) -> String {
        payload(self.round, 0, 0)
    }

    /// Waits until each has an acknowledgement for a message that it has sent after the call.
    pub(super) async fn until_all_go_on(&self) -> anyhow::Result<()> {
        let since = Some(Instant::now());
        for (_, progress) in &self.progress {
            let mut progress = progress.clone();
            let goes_on = timeout(
                GO_ON_MAX,
                progress.wait_for(|progress| progress.sent_at > since),
            );
            goes_on
                .await
                .context("a publisher gets no acknowledgement any more")??;
        }
        Ok(())
    }

    /// The longest that a new device of any tenant waits on these nodes for a SUBACK, and for a PUBACK of a stored message.
    pub(super) async fn visit(&self, nodes: &[usize]) -> anyhow::Result<Duration> {
        let mut longest = Duration::ZERO;
        for tenant in &self.tenants {
            for node in nodes {
                let mut client =
                    Client::connect(&tenant.at(mqtt_address(*node)), "visitor").await?;
                let began = Instant::now();
                client.subscribe("visit", Qos::AtLeastOnce).await?;
                let subscribed = Instant::now();
                client.publish_acknowledged(TOPIC, "visit").await?;
                longest = longest.max(subscribed - began).max(subscribed.elapsed());
                client.disconnect().await?;
            }
        }
        Ok(longest)
    }

    /// What those have seen that began on other nodes, and those that began on this one. Fails if a message is lost.
    pub(super) async fn end(mut self, node: usize) -> anyhow::Result<(Seen, Seen)> {
        self.until_all_go_on().await?;
        self.tasks.shutdown().await;
        self.expect_all_messages().await?;
        let (mut on_others, mut on_it) = (Seen::default(), Seen::default());
        for (first, progress) in &self.progress {
            let (seen, worst) = (
                progress.borrow().seen,
                if *first == node {
                    &mut on_it
                } else {
                    &mut on_others
                },
            );
            worst.longest_wait = worst.longest_wait.max(seen.longest_wait);
            worst.reconnects = worst.reconnects.max(seen.reconnects);
        }
        Ok((on_others, on_it))
    }

    async fn expect_all_messages(&self) -> anyhow::Result<()> {
        let of_tenants = self
            .progress
            .chunks(self.progress.len() / self.tenants.len());
        for (tenant, publishers) in self.tenants.iter().zip(of_tenants) {
            let acknowledged = publishers.iter().flat_map(|(first, progress)| {
                let count = progress.borrow().acknowledged;
                (0..count).map(|number| payload(self.round, *first, number))
            });
            let mut missing: BTreeSet<_> = acknowledged.collect();
            let taken = persist(async || take_messages(tenant, 0, &mut missing).await).await;
            if let Err(error) = taken {
                return Err(error.context(explain_missing(tenant, publishers.len(), missing).await));
            }
        }
        Ok(())
    }
}

/// Tells a loss from a delivery that stands still, by connecting to each node once more.
async fn explain_missing(tenant: &Access, nodes: usize, mut missing: BTreeSet<String>) -> String {
    let (slug, count) = (tenant.slug(), missing.len());
    for node in 0..nodes {
        let taken = timeout(SILENCE_MAX, take_messages(tenant, node, &mut missing)).await;
        if matches!(taken, Ok(Ok(()))) {
            return format!(
                "{count} messages of {slug} came only to a new connection, on node {node}"
            );
        }
    }
    format!("acknowledged messages of {slug} are lost: {missing:?}")
}

/// Takes messages from the stored session until none is missing.
async fn take_messages(
    tenant: &Access,
    node: usize,
    missing: &mut BTreeSet<String>,
) -> anyhow::Result<()> {
    let (mut keeper, _is_present) = Client::resume(&tenant.at(mqtt_address(node)), KEEPER).await?;
    while !missing.is_empty() {
        let publish = keeper.take_publish().await?;
        missing.remove(&*String::from_utf8_lossy(&publish.payload));
    }
    Ok(())
}

/// Tries until it succeeds, as a device would: after a round, tenants may still move and end their connections.
async fn persist(mut attempt: impl AsyncFnMut() -> anyhow::Result<()>) -> anyhow::Result<()> {
    let mut failure = anyhow!("no success within {GO_ON_MAX:?}");
    let attempts = async {
        while let Err(error) = attempt().await {
            failure = error;
            sleep(PAUSE).await;
        }
    };
    let ended = timeout(GO_ON_MAX, attempts).await;
    ended.map_err(|_late| failure)
}

fn payload(round: usize, publisher: usize, number: u64) -> String {
    format!("{round}-{publisher}-{number}")
}

async fn publish(
    tenant: Access,
    first: usize,
    nodes: usize,
    round: usize,
    progress: watch::Sender<Progress>,
) {
    let (client_id, mut waits_since) = (format!("probe-{first}"), Instant::now());
    for node in (0..nodes).cycle().skip(first) {
        let target = tenant.at(mqtt_address(node));
        let Ok(Ok(mut client)) = timeout(SILENCE_MAX, Client::connect(&target, &client_id)).await
        else {
            sleep(PAUSE).await;
            continue;
        };
        let mut sent_at = Instant::now();
        let next = || payload(round, first, progress.borrow().acknowledged);
        while let Ok(Ok(())) =
            timeout(SILENCE_MAX, client.publish_acknowledged(TOPIC, &next())).await
        {
            progress.send_modify(|progress| {
                progress.seen.longest_wait = progress.seen.longest_wait.max(waits_since.elapsed());
                progress.sent_at = Some(sent_at);
                progress.acknowledged += 1;
            });
            sleep(PAUSE).await;
            sent_at = Instant::now();
            waits_since = sent_at;
        }
        progress.send_modify(|progress| progress.seen.reconnects += 1);
    }
}
