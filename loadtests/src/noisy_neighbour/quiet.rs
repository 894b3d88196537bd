//! The quiet tenant. Each of its clients does one thing at a fixed rate, and measures how long that takes.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::Context as _;
use hdrhistogram::Histogram;
use serde::Serialize;
use tessera_mqtt::Qos;
use tokio::task::JoinSet;
use tokio::time::{Instant, MissedTickBehavior, interval_at, timeout};

use super::tenant::User;
use crate::client::Client;

/// Time from one action of a client to its next one.
const INTERVAL: Duration = Duration::from_millis(10);
/// The clients begin one after the other, so that they do not wait for each other.
const OFFSET: Duration = Duration::from_millis(1);
/// A broker that needs this much longer than the measurement has failed.
const ANSWER_MAX: Duration = Duration::from_secs(15);

/// What a client does.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Action {
    Ping,
    /// Publishes, until another client has the message.
    DeliverQos0,
    /// The same, and until the PUBACK.
    DeliverQos1,
    Subscribe,
    /// Until the CONNACK.
    Connect,
    /// Publishes to an offline session, until the PUBACK.
    Store,
    /// Reads its tenant by REST.
    Rest,
}

/// Microseconds at the percentile that was asked for.
pub(super) type Latencies = BTreeMap<Action, u64>;

impl Action {
    const ALL: [Self; 7] = [
        Self::Ping,
        Self::DeliverQos0,
        Self::DeliverQos1,
        Self::Subscribe,
        Self::Connect,
        Self::Store,
        Self::Rest,
    ];
}

pub(super) async fn measure(
    user: &User,
    time: Duration,
    percentile: u8,
) -> anyhow::Result<Latencies> {
    let measuring = timeout(time + ANSWER_MAX, measure_all(user, time)).await;
    let times = measuring.with_context(|| format!("no answer within {ANSWER_MAX:?}"))??;
    let at_percentile = |times: Histogram<u64>| times.value_at_percentile(percentile.into());
    let times = times.into_iter();
    Ok(times
        .map(|(action, times)| (action, at_percentile(times)))
        .collect())
}

async fn measure_all(user: &User, time: Duration) -> anyhow::Result<Vec<(Action, Histogram<u64>)>> {
    let mut probes = Vec::new();
    for action in Action::ALL {
        if action != Action::Rest || user.api.is_some() {
            probes.push(Probe::connect(action, user).await?);
        }
    }
    let (mut running, mut begin) = (JoinSet::new(), Instant::now());
    for probe in probes {
        begin += OFFSET;
        running.spawn(probe.repeat(begin, time));
    }
    running.join_all().await.into_iter().collect()
}

/// The clients of one action.
struct Probe {
    action: Action,
    user: User,
    topic: String,
    device: Client,
    reader: Client,
}

impl Probe {
    async fn connect(action: Action, user: &User) -> anyhow::Result<Self> {
        let topic = format!("quiet/{action:?}");
        let mut reader = Client::connect(&user.devices, &format!("{action:?}Reader")).await?;
        if matches!(action, Action::DeliverQos0 | Action::DeliverQos1) {
            reader.subscribe(&topic, Qos::AtMostOnce).await?;
        }
        if action == Action::Store {
            // This ends the session of the last measurement, with its messages.
            let keeper = Client::connect(&user.devices, "keeper").await?;
            keeper.disconnect().await?;
            Client::leave_subscription(&user.devices, &topic).await?;
        }
        Ok(Self {
            device: Client::connect(&user.devices, &format!("{action:?}")).await?,
            user: user.clone(),
            action,
            topic,
            reader,
        })
    }

    /// A long wait also counts for the actions that were due during it.
    async fn repeat(
        mut self,
        begin: Instant,
        time: Duration,
    ) -> anyhow::Result<(Action, Histogram<u64>)> {
        let mut times = Histogram::new(3)?;
        let mut ticks = interval_at(begin, INTERVAL);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
        while ticks.tick().await < begin + time {
            let since = Instant::now();
            let new = self.act().await;
            let took = since.elapsed().as_micros();
            times.record_correct(took.try_into()?, INTERVAL.as_micros().try_into()?)?;
            if let Some(new) = new.with_context(|| format!("{:?}", self.action))? {
                new.disconnect().await?;
            }
        }
        Ok((self.action, times))
    }

    /// Returns the client that has connected, if that is the action.
    async fn act(&mut self) -> anyhow::Result<Option<Client>> {
        let (device, topic) = (&mut self.device, self.topic.as_str());
        match self.action {
            Action::Ping => drop(device.ping().await?),
            Action::DeliverQos0 => {
                device.publish(topic, "x").await?;
                self.reader.next_publish().await?;
            }
            Action::DeliverQos1 => {
                device.publish_acknowledged(topic, "x").await?;
                self.reader.next_publish().await?;
            }
            Action::Subscribe => device.subscribe(topic, Qos::AtLeastOnce).await?,
            Action::Connect => return Ok(Some(Client::connect(&self.user.devices, "new").await?)),
            Action::Store => device.publish_acknowledged(topic, "x").await?,
            Action::Rest => {
                let (client, tenant) = self.user.api.as_ref().context("there is no REST API")?;
                client.api().get_tenant(tenant).await?;
            }
        }
        Ok(None)
    }
}
