//! Measures publishing over HTTP, beside the same messages over MQTT, and how soon the event of a connect arrives.
//!
//! Each client waits for its answer before it sends again. Only acknowledged messages count, and a refused one ends the run.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use clap::Args;
use hdrhistogram::Histogram;
use serde::Serialize;
use serde_json::json;
use tessera_mqtt::Qos;
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::client::Client;
use crate::cpu;
use crate::http_client::{HttpClient, HttpTarget};
use crate::noisy_neighbour::tenant::{Installation, Tenant, User};
use crate::report::print_json;
use crate::target::Target;

const TOPIC: &str = "down/sensor-7/command";
const PAYLOAD_BYTES: usize = 64;
const CONNECTS: u32 = 200;
/// An event that takes longer counts as lost.
const EVENT_WAIT_MAX: Duration = Duration::from_secs(10);

/// Each with its name, its protocol, its clients, and the messages that a client sends at once.
const CASES: [(&str, Protocol, u32, u16); 5] = [
    ("mqtt-single", Protocol::Mqtt, 64, 1),
    ("http-single", Protocol::Http, 64, 1),
    ("mqtt-batch", Protocol::Mqtt, 8, 100),
    ("http-batch", Protocol::Http, 8, 100),
    ("http-exactly-once", Protocol::HttpWithKey, 16, 1),
];

/// Options of the scenario.
#[derive(Debug, Clone, Args)]
pub(crate) struct HttpOptions {
    /// Seconds of each measurement
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u64).range(1..=60))]
    seconds: u64,
    /// The subscriber is an offline session, so each message is written to disk
    #[arg(long)]
    stored: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Protocol {
    Mqtt,
    Http,
    HttpWithKey,
}

/// A connection that publishes.
enum Publisher {
    Mqtt(Client),
    Http(HttpClient, HttpTarget),
}

#[derive(Debug, Serialize)]
struct Rate {
    scenario: &'static str,
    messages: u64,
    messages_per_second: u64,
    /// Of all nodes together.
    cpu_ns_per_message: u64,
    /// From a request to its answer.
    p50_us: u64,
    p99_us: u64,
}

#[derive(Debug, Serialize)]
struct EventDelay {
    scenario: &'static str,
    connects: u32,
    p50_us: u64,
    p99_us: u64,
    max_us: u64,
}

impl HttpOptions {
    /// Prints a line of JSON for each measurement.
    pub(crate) async fn run(&self, ready: Option<PathBuf>) -> anyhow::Result<()> {
        let installation = Installation::open(&ready.context("http-messages needs --ready-file")?)?;
        let tenant = installation.create_tenant("http", "dev").await?;
        let measured = self.measure_all(&tenant).await;
        installation.delete_tenant(tenant).await?;
        measured
    }

    async fn measure_all(&self, tenant: &Tenant) -> anyhow::Result<()> {
        let devices = &tenant.user.devices;
        if self.stored {
            Client::leave_subscription(devices, TOPIC).await?;
        }
        for case in CASES {
            let mut reading = JoinSet::new();
            if !self.stored {
                let mut subscriber = Client::connect(devices, "subscriber").await?;
                subscriber.subscribe(TOPIC, Qos::AtMostOnce).await?;
                reading.spawn(async move { while subscriber.next_publish().await.is_ok() {} });
            }
            print_json(&self.measure(case, &tenant.user).await?);
        }
        print_json(&event_delay(devices).await?);
        Ok(())
    }

    async fn measure(
        &self,
        (scenario, protocol, clients, count): (&'static str, Protocol, u32, u16),
        user: &User,
    ) -> anyhow::Result<Rate> {
        let mut publishers = Vec::new();
        for number in 0..clients {
            publishers.push(Publisher::connect(protocol, user, number).await?);
        }
        let (begun, cpu_before) = (Instant::now(), cpu::used(&user.devices.pids)?);
        let (end, mut running) = (begun + Duration::from_secs(self.seconds), JoinSet::new());
        for (number, publisher) in publishers.into_iter().enumerate() {
            let key_prefix = (protocol == Protocol::HttpWithKey).then_some(number);
            running.spawn(publisher.publish_until(end, count, key_prefix));
        }
        let mut waits = Histogram::<u64>::new(3)?;
        for of_one in running.join_all().await {
            waits.add(of_one?)?;
        }
        let (elapsed, cpu) = (
            begun.elapsed(),
            cpu::used(&user.devices.pids)?.saturating_sub(cpu_before),
        );
        let messages = waits.len() * u64::from(count);
        ensure!(messages > 0, "{scenario} published nothing");
        Ok(Rate {
            scenario,
            messages,
            messages_per_second: messages * 1_000 / u64::try_from(elapsed.as_millis())?,
            cpu_ns_per_message: u64::try_from(cpu.as_nanos())? / messages,
            p50_us: waits.value_at_quantile(0.5),
            p99_us: waits.value_at_quantile(0.99),
        })
    }
}

impl Publisher {
    async fn connect(protocol: Protocol, user: &User, number: u32) -> anyhow::Result<Self> {
        if protocol == Protocol::Mqtt {
            return Ok(Self::Mqtt(
                Client::connect(&user.devices, &format!("publisher-{number}")).await?,
            ));
        }
        let target = user
            .http
            .clone()
            .context("the ready file has no http_url")?;
        Ok(Self::Http(target.connect().await?, target))
    }

    /// Returns the microseconds until each answer. With `key_prefix`, each request has QoS 2 and a key of its own.
    async fn publish_until(
        mut self,
        end: Instant,
        count: u16,
        key_prefix: Option<usize>,
    ) -> anyhow::Result<Histogram<u64>> {
        let payload = "x".repeat(PAYLOAD_BYTES);
        let message = json!({"topic": TOPIC, "payload": payload, "qos": if key_prefix.is_some() { 2 } else { 1 }});
        let accepted = json!({"outcome": "accepted"});
        let (path, body, expected) = match usize::from(count) {
            1 => ("/v1/messages", message, accepted),
            count => (
                "/v1/messages/batch",
                json!({"messages": vec![message; count]}),
                json!({"results": vec![accepted; count]}),
            ),
        };
        let (body, expected) = (body.to_string(), expected.to_string());
        let mut waits = Histogram::new(3)?;
        while Instant::now() < end {
            let sent = Instant::now();
            match &mut self {
                Self::Mqtt(client) => {
                    client
                        .publish_burst(TOPIC, payload.as_bytes(), count)
                        .await?;
                }
                Self::Http(client, target) => {
                    let key = key_prefix.map(|prefix| format!("{prefix}-{}", waits.len()));
                    let answer = client
                        .send(&target.request(path, &body, key.as_deref())?)
                        .await?;
                    ensure!(
                        answer == expected.as_bytes(),
                        "the answer is {}",
                        String::from_utf8_lossy(&answer)
                    );
                }
            }
            waits.record(sent.elapsed().as_micros().try_into()?)?;
        }
        Ok(waits)
    }
}

/// The time runs from before the TCP connection. In a cluster, the devices connect to each node in turn.
async fn event_delay(devices: &Target) -> anyhow::Result<EventDelay> {
    let mut subscriber = Client::connect(devices, "watcher").await?;
    subscriber
        .subscribe("$SYS/events/client/connected/+", Qos::AtLeastOnce)
        .await?;
    let mut delays = Histogram::<u64>::new(3)?;
    for (number, address) in (0..CONNECTS).zip(devices.addresses.iter().cycle()) {
        let node = Target {
            address: address.clone(),
            ..devices.clone()
        };
        let (id, begun) = (format!("device-{number}"), Instant::now());
        let device = Client::connect(&node, &id).await?;
        let arrived = async {
            while !subscriber
                .take_publish()
                .await?
                .topic
                .name()
                .is_some_and(|topic| topic.as_str().ends_with(&id))
            {}
            anyhow::Ok(())
        };
        timeout(EVENT_WAIT_MAX, arrived)
            .await
            .with_context(|| format!("the event of {id} has not come"))??;
        delays.record(begun.elapsed().as_micros().try_into()?)?;
        device.disconnect().await?;
    }
    Ok(EventDelay {
        scenario: "connect-to-event",
        connects: CONNECTS,
        p50_us: delays.value_at_quantile(0.5),
        p99_us: delays.value_at_quantile(0.99),
        max_us: delays.max(),
    })
}
