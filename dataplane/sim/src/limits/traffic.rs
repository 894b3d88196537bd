//! Probes of rates: clients that do one thing again and again.

use std::time::Duration;

use futures_util::future::join_all;
use tessera_mqtt::Qos;
use tessera_tenancy::{LimitCode, LimitKind};
use tokio::time::{Instant, sleep, sleep_until};

use super::device::{Device, Failure, Outcome, Stop, message, passes_if, retained};
use super::nodes::Tenant;

/// Bytes of a message, for rates of bytes.
const BYTES: u16 = 100;
/// After such a pause the whole burst passes again.
const REST: Duration = Duration::from_secs(3);
/// For so many seconds a rate is kept up. At one and a half times the limit, the burst is spent after four.
const SECONDS: u32 = 7;
/// A client that is so late at the end was slowed down.
const LATE: Duration = Duration::from_millis(500);
/// One that is so late need not go on. If it is to be refused, that happens before.
const VERY_LATE: Duration = Duration::from_millis(1_500);

/// What is done.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Traffic {
    Connect,
    Subscribe,
    Publish,
    PublishBytes,
    Deliver,
    DeliverBytes,
    /// The same, where the whole packet counts.
    DeliverPacket,
    Retain,
}

impl Traffic {
    /// How much of its limit it takes to do it once.
    pub(super) fn cost(self) -> u64 {
        match self {
            Self::Connect | Self::Subscribe | Self::Publish | Self::Deliver => 1,
            Self::PublishBytes | Self::DeliverBytes | Self::DeliverPacket => BYTES.into(),
            Self::Retain => 1_024,
        }
    }
}

/// How many workers share a limit: one on each node for that of a tenant.
pub(super) fn workers_for(tenant: Tenant<'_>, code: LimitCode) -> usize {
    match code.row().kind {
        LimitKind::Rate => tenant.nodes.count(),
        LimitKind::Total
        | LimitKind::Each(_)
        | LimitKind::Connection
        | LimitKind::History
        | LimitKind::Api => 1,
    }
}

/// The clients that make traffic on one node.
#[derive(Debug)]
pub(super) struct Worker<'a> {
    tenant: Tenant<'a>,
    traffic: Traffic,
    node: usize,
    /// Its client identifier and its topic: one letter.
    name: String,
    /// The sender and its receiver. `None`: they have to connect.
    clients: Option<(Device, Option<Device>)>,
}

impl<'a> Worker<'a> {
    pub(super) fn new(tenant: Tenant<'a>, traffic: Traffic, node: usize) -> Self {
        Self {
            tenant,
            traffic,
            node,
            name: node.to_string(),
            clients: None,
        }
    }

    /// Does it once.
    pub(super) async fn once(&mut self) -> Outcome {
        let done = self.try_once().await;
        if !matches!(done, Ok(()) | Err(Failure::Stopped(Stop::Refused(_)))) {
            self.clients = None;
        }
        done
    }

    async fn try_once(&mut self) -> Outcome {
        if self.traffic == Traffic::Connect {
            return self.tenant.connect(self.node, &self.name).await.map(drop);
        }
        let clients = match self.clients.take() {
            Some(clients) => clients,
            None => self.connect().await?,
        };
        let (sender, receiver) = self.clients.insert(clients);
        let header = match self.traffic {
            Traffic::DeliverPacket => 4 + usize::from(self.tenant.version.is_v5()),
            Traffic::Subscribe => return sender.subscribe("t", Qos::AtMostOnce).await,
            Traffic::Retain => return sender.publish(retained(&self.name, 1)?).await,
            Traffic::Connect
            | Traffic::Publish
            | Traffic::PublishBytes
            | Traffic::Deliver
            | Traffic::DeliverBytes => 0,
        };
        let payload = usize::from(BYTES) - self.name.len() - header;
        sender.publish(message(&self.name, payload)?).await?;
        match receiver {
            Some(receiver) => receiver.next().await.map(drop),
            None => Ok(()),
        }
    }

    async fn connect(&self) -> Result<(Device, Option<Device>), Failure> {
        let (tenant, name) = (self.tenant, &self.name);
        let sender = tenant.device(self.node, name).await?;
        let delivering = [
            Traffic::Deliver,
            Traffic::DeliverBytes,
            Traffic::DeliverPacket,
        ];
        if !delivering.contains(&self.traffic) {
            return Ok((sender, None));
        }
        // The first two nodes deliver to each other. The third needs neither, so that it can be cut off.
        let node = if self.node < 2 {
            1 - self.node
        } else {
            self.node
        };
        let receiver = tenant.subscriber(node, &format!("r{name}"), name).await?;
        Ok((sender, Some(receiver)))
    }

    async fn keep_up(&mut self, per_second: u32) -> Outcome {
        let (begun, mut late) = (Instant::now(), Duration::ZERO);
        for at in 0..per_second * SECONDS {
            let due = begun + Duration::from_secs(at.into()) / per_second;
            sleep_until(due).await;
            self.once().await?;
            late = due.elapsed();
            passes_if(late < VERY_LATE, Stop::Slow)?;
        }
        passes_if(late < LATE, Stop::Slow)
    }
}

/// Whether all workers can do it so often in each second.
pub(super) async fn keep_up(workers: &mut [Worker<'_>], per_second: u32) -> Outcome {
    sleep(REST).await;
    let all = workers.iter_mut().map(|worker| worker.keep_up(per_second));
    join_all(all).await.into_iter().collect()
}
