//! How long publishers wait when a node is killed and stays away.
//!
//! Each publisher has a persistent session, and sends to an offline one. If its connection ends, it goes to the next node. At the
//! end, every acknowledged message must be there. It may be there twice.

use std::collections::BTreeSet;
use std::sync::OnceLock;
use std::time::{Duration, Instant};

use anyhow::{Context as _, anyhow, ensure};
use rustix::process::Signal;
use tessera_mqtt::Qos;

use super::ANSWER_MAX;
use super::workload::{WARM_UP, wait_until};
use crate::child::signal;
use crate::compare::broker::{Broker, Endpoint};
use crate::compare::clients::blocking::BlockingClient;
use crate::compare::clients::frames::Kind;
use crate::compare::clients::packets::{self, PublishTemplate, Session, number_of};
use crate::compare::figure::{Figure, Unit};

const PUBLISHERS_PER_NODE: u32 = 9;
const PAYLOAD_BYTES: usize = 256;
/// From a publisher's PUBACK to its next message. The publishers begin at different times, so one always meets the kill.
const PAUSE: Duration = Duration::from_millis(50);
/// Before a client that has failed tries the next node.
const RETRY_PAUSE: Duration = Duration::from_millis(10);

/// A client with a persistent session, which goes from node to node until one serves it.
struct Device<'a> {
    name: String,
    nodes: &'a [Endpoint],
    node: usize,
    connection: Option<BlockingClient>,
}

/// What a publisher has seen.
struct Published {
    /// Its messages have the numbers below this one.
    count: u64,
    longest_wait: Duration,
}

/// Each round kills the next node.
pub(crate) fn run(broker: &Broker, time: Duration, round: u32) -> anyhow::Result<Vec<Figure>> {
    let nodes = broker.endpoints();
    let killed = usize::try_from(round - 1)? % nodes.len();
    // The nodes for clients are the last ones.
    let pid = broker.pids()[broker.pids().len() - nodes.len() + killed];
    let per_node = PUBLISHERS_PER_NODE as usize;
    let pairs = 0..nodes.len() * per_node;
    let reader = |pair| Device::new(format!("receiver-{pair}"), &nodes, pair);
    let mut publishers = Vec::new();
    for pair in pairs.clone() {
        reader(pair).subscribe_and_leave(&topic(pair))?;
        let mut publisher = Device::new(format!("sender-{pair}"), &nodes, pair / per_node);
        publisher.until_done(|_connected| Ok(()))?;
        publishers.push(publisher);
    }
    let published = publish_and_kill(publishers, pid, time)?;
    let (mut on_others, mut on_killed) = (Duration::ZERO, Duration::ZERO);
    for (pair, published) in pairs.zip(published) {
        let read = reader(pair).read(published.count);
        read.with_context(|| format!("acknowledged messages of publisher {pair} are missing"))?;
        let longest = match pair / per_node == killed {
            true => &mut on_killed,
            false => &mut on_others,
        };
        *longest = published.longest_wait.max(*longest);
    }
    let figure = |whose: &str, wait: Duration| Figure {
        name: format!("Failover: longest wait for a PUBACK, publishers on {whose}"),
        unit: Unit::Microseconds,
        value: wait.as_secs_f64() * 1e6,
    };
    Ok(vec![
        figure("the other nodes", on_others),
        figure("the killed node", on_killed),
    ])
}

fn publish_and_kill(
    publishers: Vec<Device<'_>>,
    pid: u32,
    time: Duration,
) -> anyhow::Result<Vec<Published>> {
    let (begin, killed_at) = (Instant::now(), &OnceLock::new());
    std::thread::scope(|scope| {
        let turns = (0..PUBLISHERS_PER_NODE).cycle();
        let start = |((pair, mut publisher), turn): ((usize, Device<'_>), u32)| {
            wait_until(begin + PAUSE * turn / PUBLISHERS_PER_NODE);
            publisher.publish(&topic(pair), killed_at, time)
        };
        let publishers = publishers.into_iter().enumerate().zip(turns);
        let threads = Vec::from_iter(publishers.map(|one| scope.spawn(move || start(one))));
        wait_until(begin + WARM_UP);
        killed_at.get_or_init(Instant::now);
        signal(pid, Signal::KILL)?;
        let joined = threads.into_iter().map(|thread| thread.join());
        joined
            .map(|joined| joined.map_err(|_panic| anyhow!("a publisher has panicked"))?)
            .collect()
    })
}

fn topic(pair: usize) -> String {
    format!("compare/failover/{pair}")
}

impl<'a> Device<'a> {
    const fn new(name: String, nodes: &'a [Endpoint], node: usize) -> Self {
        Self {
            name,
            nodes,
            node,
            connection: None,
        }
    }

    /// Repeats an exchange on new connections until it succeeds.
    fn until_done(
        &mut self,
        mut exchange: impl FnMut(&mut BlockingClient) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        let deadline = Instant::now() + ANSWER_MAX;
        loop {
            let node = &self.nodes[self.node % self.nodes.len()];
            let connect = || BlockingClient::connect_to(node, Session::Stored, &self.name);
            let connected = self.connection.take().map_or_else(connect, Ok);
            match connected.and_then(|mut client| exchange(&mut client).map(|()| client)) {
                Ok(client) => {
                    self.connection = Some(client);
                    return Ok(());
                }
                Err(error) if Instant::now() >= deadline => return Err(error),
                Err(_) => self.node += 1,
            }
            wait_until(Instant::now() + RETRY_PAUSE);
        }
    }

    fn subscribe_and_leave(mut self, topic: &str) -> anyhow::Result<()> {
        self.until_done(|client| client.subscribe_at(topic, Qos::AtLeastOnce))?;
        self.connection.map_or(Ok(()), BlockingClient::disconnect)
    }

    /// Goes on until `time` after the kill.
    fn publish(
        &mut self,
        topic: &str,
        killed_at: &OnceLock<Instant>,
        time: Duration,
    ) -> anyhow::Result<Published> {
        let template = PublishTemplate::new(topic, Qos::AtLeastOnce, false, PAYLOAD_BYTES)?;
        let (mut count, mut longest_wait) = (0, Duration::ZERO);
        while killed_at.get().is_none_or(|at| at.elapsed() < time) {
            let (mut message, sent) = (Vec::new(), Instant::now());
            template.write(count, &mut message);
            self.until_done(|client| {
                client.send(&message)?;
                let answer = client.receive(|packet| packet.kind())?;
                ensure!(answer == Kind::PubAck, "a message got {answer:?}");
                Ok(())
            })?;
            if killed_at.get().is_some() {
                longest_wait = longest_wait.max(sent.elapsed());
            }
            count += 1;
            wait_until(Instant::now() + PAUSE);
        }
        Ok(Published {
            count,
            longest_wait,
        })
    }

    /// Returns when all messages with a number below `count` have arrived.
    fn read(mut self, count: u64) -> anyhow::Result<()> {
        let mut missing = BTreeSet::from_iter(0..count);
        self.until_done(|client| {
            while !missing.is_empty() {
                let message = client.receive(|packet| {
                    let number = packet.tail(PAYLOAD_BYTES).and_then(number_of);
                    number.zip(packet.packet_id())
                })?;
                let (number, id) = message.context("a packet is no message")?;
                missing.remove(&number);
                client.send(&packets::puback(id))?;
            }
            Ok(())
        })
    }
}
