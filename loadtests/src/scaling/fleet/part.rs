//! The devices of one tenant, and the publishers that send to them. It reads one order from each line of its input, and answers
//! with a line of what it has observed since the last one.
//!
//! A client whose connection ends tries another node at once, as a fleet without backoff would.

use std::io::Write as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicUsize, Ordering::Relaxed};
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tessera_mqtt::Qos;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio::time::{Instant, MissedTickBehavior, interval_at, sleep, timeout};

use crate::client::Client;
use crate::contract_rounds::tenants::Access;

/// So many publishers send, and so many devices make their first connection at the same time.
const AT_ONCE: u32 = 28;
const RETRY_PAUSE: Duration = Duration::from_millis(250);
/// How long a client, or a message, may take to get through.
const WAIT_MAX: Duration = Duration::from_secs(120);
const LOOK_EVERY: Duration = Duration::from_millis(100);

#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Order {
    /// The first order. It is answered when all devices have subscribed.
    Connect {
        nodes: Vec<String>,
        username: String,
        password: String,
        devices: usize,
    },
    /// From now on, one device after the other gets a message, with this pause between two.
    Publish { pause: Duration },
    /// Answered when all devices are connected.
    Report,
    /// Each device gets a last message. Answered when all have every message that was acknowledged.
    Finish,
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Observed {
    pub(super) pubacks: Vec<Duration>,
    pub(super) outages: Vec<Duration>,
}

struct Fleet {
    nodes: Vec<String>,
    access: Access,
    devices: Vec<Counts>,
    connected: AtomicUsize,
    first_connections: Semaphore,
    is_finishing: AtomicBool,
    observed: Mutex<Observed>,
}

/// The payload of a message is the number of those that its device was sent before.
#[derive(Default)]
struct Counts {
    acknowledged: AtomicU32,
    received: AtomicU32,
}

type Tasks = JoinSet<anyhow::Result<()>>;

/// Follows orders until the input ends.
pub(crate) async fn run() -> anyhow::Result<()> {
    let fleet = Arc::new(Fleet::new(next_order()?.context("no order came")?)?);
    let (mut devices, mut publishers) = (Tasks::new(), Tasks::new());
    for number in 0..fleet.devices.len() {
        devices.spawn(Arc::clone(&fleet).device(number));
    }
    loop {
        until(&mut devices, || fleet.absent())
            .await
            .context("devices are not connected")?;
        let observed = std::mem::take(&mut *fleet.observed.lock());
        writeln!(std::io::stdout(), "{}", serde_json::to_string(&observed)?)?;
        let Some(order) = next_order()? else {
            return Ok(());
        };
        match order {
            Order::Connect { .. } => bail!("the devices are connected already"),
            Order::Report => {}
            Order::Publish { pause } => (0..AT_ONCE).for_each(|number| {
                publishers.spawn(Arc::clone(&fleet).publisher(number, pause));
            }),
            Order::Finish => {
                fleet.is_finishing.store(true, Relaxed);
                while let Some(ended) = publishers.join_next().await {
                    ended??;
                }
                until(&mut devices, || fleet.missing())
                    .await
                    .context("acknowledged messages are missing")?;
            }
        }
    }
}

/// Blocks the main thread, on which no client runs.
fn next_order() -> anyhow::Result<Option<Order>> {
    let line = std::io::stdin().lines().next().transpose()?;
    Ok(line.as_deref().map(serde_json::from_str).transpose()?)
}

/// Waits until nothing is left. Fails if a device does, or if the count stands still for long.
async fn until(devices: &mut Tasks, left: impl Fn() -> usize) -> anyhow::Result<()> {
    let (mut least, mut since) = (usize::MAX, Instant::now());
    loop {
        if let Some(ended) = devices.try_join_next() {
            ended??;
        }
        match left() {
            0 => return Ok(()),
            now if now < least => (least, since) = (now, Instant::now()),
            now => ensure!(
                since.elapsed() < WAIT_MAX,
                "{now} are left after {WAIT_MAX:?}"
            ),
        }
        sleep(LOOK_EVERY).await;
    }
}

impl Fleet {
    fn new(order: Order) -> anyhow::Result<Self> {
        let Order::Connect {
            nodes,
            username,
            password,
            devices,
        } = order
        else {
            bail!("the first order must be to connect");
        };
        ensure!(nodes.len() > 1, "the devices need a second node");
        Ok(Self {
            nodes,
            access: Access { username, password },
            devices: (0..devices).map(|_| Counts::default()).collect(),
            connected: AtomicUsize::new(0),
            first_connections: Semaphore::new(AT_ONCE as usize),
            is_finishing: AtomicBool::new(false),
            observed: Mutex::default(),
        })
    }

    fn absent(&self) -> usize {
        self.devices.len() - self.connected.load(Relaxed)
    }

    fn missing(&self) -> usize {
        let missing = |device: &Counts| {
            let acknowledged = device.acknowledged.load(Relaxed);
            acknowledged.saturating_sub(device.received.load(Relaxed)) as usize
        };
        self.devices.iter().map(missing).sum()
    }

    /// Ends only with a failure.
    async fn device(self: Arc<Self>, number: usize) -> anyhow::Result<()> {
        let mut route = Route::new(format!("device-{number}"), number);
        let permit = self.first_connections.acquire().await?;
        let (mut client, _) = route.connect(&self).await?;
        client.subscribe(&topic(number), Qos::AtLeastOnce).await?;
        drop(permit);
        let received = &self.devices[number].received;
        loop {
            self.connected.fetch_add(1, Relaxed);
            while let Ok(publish) = client.next_publish().await {
                let sent: u32 = std::str::from_utf8(&publish.payload)?.parse()?;
                let next = received.fetch_max(sent + 1, Relaxed);
                ensure!(
                    sent <= next,
                    "device {number} got message {sent} before {next}"
                );
                // If this fails, so does the next read.
                drop(client.acknowledge(&publish).await);
            }
            self.connected.fetch_sub(1, Relaxed);
            let lost = Instant::now();
            let has_session;
            (client, has_session) = route.reconnect(&self).await?;
            ensure!(has_session, "the session of device {number} is lost");
            self.observed.lock().outages.push(lost.elapsed());
        }
    }

    /// Sends to its share of the devices in turn, and at the end to each of them once more.
    async fn publisher(self: Arc<Self>, number: u32, pause: Duration) -> anyhow::Result<()> {
        let mut route = Route::new(format!("publisher-{number}"), number as usize + 1);
        let (mut client, _) = route.connect(&self).await?;
        let own = (number as usize..self.devices.len()).step_by(AT_ONCE as usize);
        let mut turns = interval_at(Instant::now() + pause * number, pause * AT_ONCE);
        turns.set_missed_tick_behavior(MissedTickBehavior::Skip);
        for device in own.clone().cycle() {
            turns.tick().await;
            if self.is_finishing.load(Relaxed) {
                break;
            }
            self.send(device, &mut client, &mut route).await?;
        }
        for device in own {
            self.send(device, &mut client, &mut route).await?;
        }
        Ok(())
    }

    async fn send(
        &self,
        device: usize,
        client: &mut Client,
        route: &mut Route,
    ) -> anyhow::Result<()> {
        let (acknowledged, sent) = (&self.devices[device].acknowledged, Instant::now());
        let (topic, payload) = (topic(device), acknowledged.load(Relaxed).to_string());
        let sending = async {
            while client.publish_acknowledged(&topic, &payload).await.is_err() {
                (*client, _) = route.reconnect(self).await?;
            }
            anyhow::Ok(())
        };
        timeout(WAIT_MAX, sending)
            .await
            .context("a message got no PUBACK")??;
        acknowledged.fetch_add(1, Relaxed);
        self.observed.lock().pubacks.push(sent.elapsed());
        Ok(())
    }
}

fn topic(device: usize) -> String {
    format!("commands/{device}")
}

/// The way of one client from node to node.
struct Route {
    client_id: String,
    number: usize,
    node: usize,
}

impl Route {
    const fn new(client_id: String, number: usize) -> Self {
        Self {
            client_id,
            number,
            node: number,
        }
    }

    /// Returns the client, and whether its session was present.
    async fn connect(&mut self, fleet: &Fleet) -> anyhow::Result<(Client, bool)> {
        let deadline = Instant::now() + WAIT_MAX;
        loop {
            let target = fleet
                .access
                .at(fleet.nodes[self.node % fleet.nodes.len()].clone());
            match Client::resume_without_keep_alive(&target, &self.client_id).await {
                Err(_) if Instant::now() < deadline => self.go_on(fleet.nodes.len()),
                connected => return connected,
            }
            sleep(RETRY_PAUSE).await;
        }
    }

    async fn reconnect(&mut self, fleet: &Fleet) -> anyhow::Result<(Client, bool)> {
        self.go_on(fleet.nodes.len());
        self.connect(fleet).await
    }

    /// The clients of one node spread evenly over all others.
    const fn go_on(&mut self, nodes: usize) {
        self.node += 1 + self.number / nodes % (nodes - 1);
    }
}
