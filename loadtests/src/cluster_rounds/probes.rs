//! Publishers that measure for how long they get no acknowledgement.
//!
//! Each sends a QoS 1 message to a stored session, waits for the PUBACK, and sends the next one. If its connection ends or
//! is silent, it connects to the next node, with the same client identifier.

use std::time::Duration;

use anyhow::Context as _;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use crate::client::Client;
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
}

/// One publisher for each tenant and node.
#[derive(Debug)]
pub(super) struct Probes {
    /// With the node that each began on.
    progress: Vec<(usize, watch::Receiver<Progress>)>,
    _tasks: JoinSet<()>,
}

/// Creates the stored sessions that get the messages.
pub(super) async fn subscribe(tenants: &[Access]) -> anyhow::Result<()> {
    for tenant in tenants {
        Client::leave_subscription(&tenant.at(mqtt_address(0)), TOPIC).await?;
    }
    Ok(())
}

impl Probes {
    pub(super) async fn start(tenants: &[Access], nodes: usize) -> anyhow::Result<Self> {
        let (mut progress, mut tasks) = (Vec::new(), JoinSet::new());
        for tenant in tenants {
            for node in 0..nodes {
                let sender = watch::Sender::default();
                progress.push((node, sender.subscribe()));
                tasks.spawn(publish(tenant.clone(), node, nodes, sender));
            }
        }
        let probes = Self {
            progress,
            _tasks: tasks,
        };
        probes.until_all_go_on().await.map(|()| probes)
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

    /// What those have seen that began on other nodes, and those that began on this one.
    pub(super) async fn end(self, node: usize) -> anyhow::Result<(Seen, Seen)> {
        self.until_all_go_on().await?;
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
}

async fn publish(tenant: Access, first: usize, nodes: usize, progress: watch::Sender<Progress>) {
    let (client_id, mut waits_since) = (format!("probe-{first}"), Instant::now());
    for node in (0..nodes).cycle().skip(first) {
        let target = tenant.at(mqtt_address(node));
        let Ok(Ok(mut client)) = timeout(SILENCE_MAX, Client::connect(&target, &client_id)).await
        else {
            sleep(PAUSE).await;
            continue;
        };
        let mut sent_at = Instant::now();
        while let Ok(Ok(())) = timeout(SILENCE_MAX, client.publish_acknowledged(TOPIC, "x")).await {
            progress.send_modify(|progress| {
                progress.seen.longest_wait = progress.seen.longest_wait.max(waits_since.elapsed());
                progress.sent_at = Some(sent_at);
            });
            sleep(PAUSE).await;
            sent_at = Instant::now();
            waits_since = sent_at;
        }
        progress.send_modify(|progress| progress.seen.reconnects += 1);
    }
}
