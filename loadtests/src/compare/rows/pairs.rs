//! Publishers that send to one subscriber each.

use std::slice::from_ref;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use tessera_mqtt::Qos;

use super::workload::{self, Workload};
use crate::compare::broker::Broker;
use crate::compare::clients::arrivals;
use crate::compare::clients::connections::{Clients, Connections, Outboxes};
use crate::compare::clients::frames::{Frame, Kind};
use crate::compare::clients::packets::{self, PublishTemplate, Session, number_of};
use crate::compare::figure::Figure;

pub(crate) const PAIRS: usize = 50;
/// Messages of one publisher that were sent, and not yet received and acknowledged.
const WINDOW: u64 = 32;

/// Messages that one publisher sends to an offline session at most. `flashmq` queues no more than 65,535 for a session.
const OFFLINE_MESSAGES_MAX: u64 = 65_000;

/// What the pairs send.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Load {
    pub(crate) name: &'static str,
    pub(crate) qos: Qos,
    pub(crate) payload_bytes: usize,
    pub(crate) subscribers: Subscribers,
}

/// Whether the subscribers are connected while messages are sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Subscribers {
    Online,
    Offline,
}

pub(crate) const QOS_0: Load = Load {
    name: "Messages to one subscriber each, QoS 0, 64 B",
    qos: Qos::AtMostOnce,
    payload_bytes: 64,
    subscribers: Subscribers::Online,
};
pub(crate) const QOS_1: Load = Load {
    name: "Messages to one subscriber each, QoS 1, 256 B",
    qos: Qos::AtLeastOnce,
    payload_bytes: 256,
    subscribers: Subscribers::Online,
};

pub(crate) fn run(load: Load, broker: &Broker, time: Duration) -> anyhow::Result<Vec<Figure>> {
    Ok(vec![run_many(load, PAIRS, from_ref(broker), time)?])
}

/// The same with any number of pairs, which are divided equally among these users of one broker.
pub(crate) fn run_many(
    load: Load,
    pairs: usize,
    users: &[Broker],
    time: Duration,
) -> anyhow::Result<Figure> {
    let broker = users.first().context("there is no user")?;
    let (mut connections, mut pairs) = start(load, pairs, users)?;
    workload::measure(load.name, broker, &mut connections, &mut pairs, time)
}

/// Sends as much as the broker takes, until `is_over`.
pub(crate) fn flood(broker: &Broker, is_over: &AtomicBool) -> anyhow::Result<()> {
    let (mut connections, mut pairs) = start(QOS_0, PAIRS, from_ref(broker))?;
    while !is_over.load(Ordering::Relaxed) {
        connections.turn(&mut pairs)?;
    }
    ensure!(pairs.received > 0, "the flood has sent nothing");
    Ok(())
}

/// Connects all clients, and sends the first messages.
fn start(load: Load, pairs: usize, users: &[Broker]) -> anyhow::Result<(Connections, Pairs)> {
    let mut connections = Connections::new()?;
    let each = pairs / users.len();
    // The publishers are the first clients, and the subscribers follow in the same order.
    for role in ["publisher", "subscriber"] {
        for user in users {
            arrivals::connect(&mut connections, user, Session::Clean, role, each)?;
        }
    }
    let pairs = each * users.len();
    let filters = (pairs..2 * pairs).zip(load.topics(pairs));
    arrivals::subscribe(&mut connections, filters, load.qos)?;
    let pairs = Pairs::start(load, pairs, &mut connections.out)?;
    Ok((connections, pairs))
}

impl Load {
    /// The same load with another name in the table.
    pub(crate) const fn named(self, name: &'static str) -> Self {
        Self { name, ..self }
    }

    /// The topic of each pair.
    pub(crate) fn topics(self, pairs: usize) -> impl Iterator<Item = String> {
        // Offline sessions must not get the messages of a later measurement.
        let folder = match self.subscribers {
            Subscribers::Online => "online",
            Subscribers::Offline => "offline",
        };
        (0..pairs).map(move |pair| format!("compare/{folder}/{pair}/data"))
    }
}

#[derive(Debug)]
struct Pair {
    message: PublishTemplate,
    sent: u64,
    received: u64,
    acknowledged: u64,
}

/// All pairs. The publisher of a pair is the client with its number. The numbers of its other clients are higher by
/// multiples of how many pairs there are.
#[derive(Debug)]
pub(crate) struct Pairs {
    load: Load,
    pairs: Vec<Pair>,
    received: u64,
    acknowledged: u64,
    is_stopping: bool,
}

impl Pairs {
    /// Sends the first messages.
    pub(crate) fn start(load: Load, pairs: usize, out: &mut Outboxes) -> anyhow::Result<Self> {
        let pair = |topic: String| {
            Ok(Pair {
                message: PublishTemplate::new(&topic, load.qos, false, load.payload_bytes)?,
                sent: 0,
                received: 0,
                acknowledged: 0,
            })
        };
        let topics = load.topics(pairs);
        let mut all = Self {
            load,
            pairs: topics.map(pair).collect::<anyhow::Result<_>>()?,
            received: 0,
            acknowledged: 0,
            is_stopping: false,
        };
        for pair in 0..pairs {
            all.fill_window(pair, out);
        }
        Ok(all)
    }

    /// Lets a publisher send as many messages as it may.
    fn fill_window(&mut self, publisher: usize, out: &mut Outboxes) {
        let pair = &mut self.pairs[publisher];
        let end = match (self.load.subscribers, self.load.qos) {
            (Subscribers::Offline, _) => OFFLINE_MESSAGES_MAX.min(pair.acknowledged + WINDOW),
            (Subscribers::Online, Qos::AtMostOnce) => pair.received + WINDOW,
            (Subscribers::Online, Qos::AtLeastOnce | Qos::ExactlyOnce) => {
                pair.received.min(pair.acknowledged) + WINDOW
            }
        };
        if self.is_stopping || pair.sent >= end {
            return;
        }
        let out = out.of(publisher);
        while pair.sent < end {
            pair.message.write(pair.sent, out);
            pair.sent += 1;
        }
    }

    /// Whether the subscribers have received everything.
    pub(crate) fn is_received(&self) -> bool {
        self.pairs.iter().all(|pair| pair.received == pair.sent)
    }

    /// Whether the publishers have got all acknowledgements that are due.
    fn is_acknowledged(&self) -> bool {
        let mut pairs = self.pairs.iter();
        self.load.qos == Qos::AtMostOnce || pairs.all(|pair| pair.acknowledged == pair.sent)
    }

    fn receive(&mut self, at: usize, packet: Frame<'_>) -> anyhow::Result<()> {
        let pair = &mut self.pairs[at];
        let payload = packet.tail(self.load.payload_bytes);
        let number = payload.and_then(number_of);
        ensure!(
            number == Some(pair.received),
            "pair {at} received message {number:?} instead of {}",
            pair.received
        );
        pair.received += 1;
        self.received += 1;
        Ok(())
    }
}

impl Workload for Pairs {
    fn done(&self) -> u64 {
        match self.load.subscribers {
            Subscribers::Online => self.received,
            Subscribers::Offline => self.acknowledged,
        }
    }

    fn stop(&mut self) {
        self.is_stopping = true;
    }

    fn is_finished(&self) -> bool {
        let is_received = self.load.subscribers == Subscribers::Offline || self.is_received();
        is_received && self.is_acknowledged()
    }
}

impl Clients for Pairs {
    fn handle_packet(
        &mut self,
        client: usize,
        packet: Frame<'_>,
        out: &mut Outboxes,
    ) -> anyhow::Result<()> {
        let pair = client % self.pairs.len();
        match packet.kind() {
            Kind::Publish => {
                self.receive(pair, packet)?;
                if let Some(id) = packet.packet_id() {
                    out.of(client).extend_from_slice(&packets::puback(id));
                }
            }
            Kind::PubAck => {
                self.pairs[pair].acknowledged += 1;
                self.acknowledged += 1;
            }
            // The subscriber has come back.
            Kind::ConnAck => return arrivals::check_connack(client, packet),
            Kind::SubAck
            | Kind::PubRec
            | Kind::PubRel
            | Kind::PubComp
            | Kind::PingResp
            | Kind::Other(_) => {
                bail!("client {client} received {packet:?}")
            }
        }
        self.fill_window(pair, out);
        Ok(())
    }
}
