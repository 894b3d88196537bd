//! The customers' devices. Each numbers its messages from 0, and names its tenant in them. Devices of a kind have the same name
//! and topic in all tenants, so only Tessera keeps them apart.

use std::time::{Duration, UNIX_EPOCH};

use anyhow::Context as _;
use serde_json::json;
use tessera_sdk::mqtt::{
    self, Client, ConnectError, ConnectOptions, Message, Qos, ReasonCode, RequestError, TopicName,
};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::company::{ADDED_TOPICS, FIRST_TOPICS, token};
use super::customers::{Device, Tenant};
use super::installation::NODE;
use super::ledger::Acknowledged;
use crate::machines::{MQTT_PORT, address};

const RETRY_PAUSE: Duration = Duration::from_millis(200);
/// For how long a device tries to get one message acknowledged.
const TRY_MAX: Duration = Duration::from_mins(15);
/// Messages that the flood sends before it waits for their acknowledgements.
const FLOOD_WINDOW: u64 = 100;

/// Devices that publish until they are stopped.
#[derive(Debug, Default)]
pub(super) struct Fleet {
    is_stopped: watch::Sender<bool>,
    tasks: JoinSet<anyhow::Result<Acknowledged>>,
}

impl Fleet {
    /// One device in each tenant. Their messages are spread evenly over the period.
    pub(super) fn at_rate(device: Device, tenants: &[Tenant], period: Duration) -> Self {
        let (mut fleet, begin) = (Self::default(), now());
        let count = u32::try_from(tenants.len()).unwrap_or(u32::MAX);
        for (at, tenant) in (0..).zip(tenants) {
            let publisher = Publisher::new(device, tenant);
            let (first, is_stopped) = (begin + period * at / count, fleet.is_stopped.subscribe());
            fleet
                .tasks
                .spawn(publisher.keep_rate(first, period, is_stopped));
        }
        fleet
    }

    pub(super) fn flooding(tenant: &Tenant) -> Self {
        let mut fleet = Self::default();
        let flood = Publisher::new(Device::Flood, tenant).flood(fleet.is_stopped.subscribe());
        fleet.tasks.spawn(flood);
        fleet
    }

    /// Returns when the last message of each device is acknowledged.
    pub(super) async fn stop(self) -> anyhow::Result<Vec<Acknowledged>> {
        self.is_stopped.send_replace(true);
        self.tasks.join_all().await.into_iter().collect()
    }
}

/// Publishes to the added topics until the tenant's policy allows that, and its integration has subscribed.
pub(super) async fn probe(tenant: &Tenant) -> anyhow::Result<Acknowledged> {
    let mut publisher = Publisher::new(Device::Probe, tenant);
    let message = publisher.message(ADDED_TOPICS, 0, now())?;
    publisher
        .publish_until(&message, |reason| reason == ReasonCode::Success)
        .await?;
    if let Some(client) = &publisher.client {
        client.disconnect().await;
    }
    Ok(publisher.acknowledged(1))
}

/// Whether a tenant refuses a token that was made for `audience`.
pub(super) async fn is_refused(tenant: &Tenant, audience: Option<&Tenant>) -> anyhow::Result<bool> {
    let name = Device::Probe.name();
    match connect(tenant, name, &token(audience, name)?).await {
        Ok(_accepted) => Ok(false),
        Err(ConnectError::Refused {
            reason: ReasonCode::NotAuthorized | ReasonCode::BadUserNameOrPassword,
            ..
        }) => Ok(true),
        Err(error) => Err(error.into()),
    }
}

/// The time since 1970. The database's commits have the same clock.
pub(super) fn now() -> Duration {
    UNIX_EPOCH.elapsed().unwrap_or_default()
}

#[derive(Debug)]
struct Publisher {
    device: Device,
    tenant: Tenant,
    client: Option<Client>,
}

impl Publisher {
    fn new(device: Device, tenant: &Tenant) -> Self {
        Self {
            device,
            tenant: tenant.clone(),
            client: None,
        }
    }

    /// A message carries the time at which it was due, so a late acknowledgement counts in the latency of the next ones.
    async fn keep_rate(
        mut self,
        mut due: Duration,
        period: Duration,
        is_stopped: watch::Receiver<bool>,
    ) -> anyhow::Result<Acknowledged> {
        let mut number = 0;
        while !*is_stopped.borrow() {
            sleep(due.saturating_sub(now())).await;
            let message = self.message(FIRST_TOPICS, number, due)?;
            self.publish_until(&message, |_| true).await?;
            number += 1;
            due += period;
        }
        Ok(self.acknowledged(number))
    }

    /// Nothing is killed meanwhile, so it repeats nothing.
    async fn flood(mut self, is_stopped: watch::Receiver<bool>) -> anyhow::Result<Acknowledged> {
        let (client, mut sent) = (self.connected().await?, 0);
        while !*is_stopped.borrow() {
            let mut window = Vec::new();
            for number in sent..sent + FLOOD_WINDOW {
                let message = self.message(FIRST_TOPICS, number, now())?;
                window.push(client.start_publish(message).await);
            }
            for pending in window {
                pending.acknowledged().await.context("the flood")?;
            }
            sent += FLOOD_WINDOW;
        }
        Ok(self.acknowledged(sent))
    }

    /// Repeats the message, on a new connection if needed, until it is acknowledged with such a reason code.
    async fn publish_until(
        &mut self,
        message: &Message,
        is_enough: fn(ReasonCode) -> bool,
    ) -> anyhow::Result<()> {
        let mut last = None;
        let trying = async {
            loop {
                match self.publish(message.clone()).await {
                    Ok(reason) if is_enough(reason) => return,
                    outcome => last = Some(outcome),
                }
                sleep(RETRY_PAUSE).await;
            }
        };
        let outcome = timeout(TRY_MAX, trying).await;
        outcome.with_context(|| format!("{:?} in {}: {last:?}", self.device, self.tenant.slug))
    }

    async fn publish(&mut self, message: Message) -> anyhow::Result<ReasonCode> {
        let outcome = self.connected().await?.publish(message).await;
        if matches!(outcome, Err(RequestError::Closed(_))) {
            self.client = None;
        }
        Ok(outcome?)
    }

    async fn connected(&mut self) -> anyhow::Result<Client> {
        if let Some(client) = &self.client {
            return Ok(client.clone());
        }
        let (tenant, name) = (&self.tenant, self.device.name());
        let client = connect(tenant, name, &token(Some(tenant), name)?).await?;
        Ok(self.client.insert(client).clone())
    }

    fn message(&self, level: &str, number: u64, sent: Duration) -> anyhow::Result<Message> {
        let topic = TopicName::try_from(format!("{level}/{}", self.device.name()).as_str())?;
        let sent_us = u64::try_from(sent.as_micros())?;
        let payload = json!({"sender": self.tenant.slug, "number": number, "sent_us": sent_us});
        let mut message = Message::new(topic, payload.to_string());
        message.qos = Qos::AtLeastOnce;
        Ok(message)
    }

    fn acknowledged(self, messages: u64) -> Acknowledged {
        Acknowledged {
            tenant: self.tenant,
            device: self.device.name(),
            messages,
        }
    }
}

async fn connect(tenant: &Tenant, name: &str, token: &str) -> Result<Client, ConnectError> {
    let options = ConnectOptions::new(address(NODE, MQTT_PORT).ip().to_string(), MQTT_PORT)
        .client_id(name)
        .login(format!("{}.{name}", tenant.slug), token);
    Ok(Box::pin(mqtt::connect(options)).await?.client)
}
