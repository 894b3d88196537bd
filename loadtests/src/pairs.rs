//! Pairs of clients: publisher *i* sends to topic *i*, and subscriber *i* receives it. Or all topics have one shared
//! subscription, and its members receive the messages.
//!
//! A publisher never has more than `window` messages that were not received yet, so the broker cannot be overloaded.
//! The first eight bytes of a payload are the time of sending. The subscriber is in the same process and uses them to
//! measure the latency.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use bytes::{Bytes, BytesMut};
use clap::Args;
use hdrhistogram::Histogram;
use tessera_mqtt::{
    Ack, Message, Packet, PacketId, PublishHeader, Qos, TopicName, encode, encode_publish,
};
use tokio::io::AsyncWriteExt as _;
use tokio::net::tcp::OwnedWriteHalf;
use tokio::sync::{Notify, Semaphore};
use tokio::task::JoinSet;

use crate::client::{Client, Receiver, VERSION};
use crate::cpu;
use crate::report::Report;
use crate::target::Target;

/// Largest number of pairs.
const PAIRS_MAX: usize = 10_000;
/// Largest latency in the histogram. Longer ones count as this one.
const LATENCY_MAX_US: u64 = 60_000_000;

/// Options of the scenario.
#[derive(Debug, Clone, Args)]
pub(crate) struct PairsOptions {
    /// Number of pairs
    #[arg(long, default_value_t = 50)]
    pairs: usize,
    /// QoS of messages and subscriptions: 0 or 1
    #[arg(long, default_value_t = 0, value_parser = clap::value_parser!(u8).range(0..=1))]
    qos: u8,
    /// Bytes of a payload, at least 8
    #[arg(long, default_value_t = 64)]
    payload_bytes: usize,
    /// Use one shared subscription with this number of members, instead of one subscriber per publisher
    #[arg(long)]
    shared_members: Option<usize>,
    /// Publishers connect to the last node of a cluster, and subscribers to the first one
    #[arg(long)]
    across_nodes: bool,
    /// Subscribers have persistent sessions
    #[arg(long)]
    stored: bool,
    /// Largest number of messages of each publisher that were sent and not yet received
    #[arg(long, default_value_t = 32)]
    window: usize,
    /// Seconds before the measurement begins
    #[arg(long, default_value_t = 2)]
    warm_up_seconds: u64,
    /// Seconds of the measurement
    #[arg(long, default_value_t = 10)]
    seconds: u64,
}

/// Shared by all pairs of a run.
#[derive(Debug)]
struct Run {
    begin: Instant,
    measure_after: Duration,
    end_after: Duration,
    received: AtomicU64,
    end: Notify,
}

impl Run {
    fn is_over(&self) -> bool {
        self.begin.elapsed() >= self.end_after
    }

    /// Also resolves if the end was signalled before this call: a task may have been busy at that moment.
    async fn ended(&self) {
        let signalled = self.end.notified();
        if !self.is_over() {
            signalled.await;
        }
    }
}

/// Runs the scenario once.
pub(crate) async fn run(target: &Target, options: &PairsOptions) -> anyhow::Result<Report> {
    ensure!(options.pairs <= PAIRS_MAX, "at most {PAIRS_MAX} pairs");
    ensure!(options.payload_bytes >= 8, "a payload has at least 8 bytes");
    let qos = Qos::try_from(options.qos)?;
    let subscribers = connect_subscribers(target, options, qos).await?;
    let mut of_publishers = target.clone();
    if let Some(last) = target.addresses.last().filter(|_| options.across_nodes) {
        of_publishers.address.clone_from(last);
    }
    let publishers = connect_publishers(&of_publishers, options).await?;
    let warm_up = Duration::from_secs(options.warm_up_seconds);
    let run = Arc::new(Run {
        begin: Instant::now(),
        measure_after: warm_up,
        end_after: warm_up + Duration::from_secs(options.seconds),
        received: AtomicU64::new(0),
        end: Notify::new(),
    });
    let mut tasks = JoinSet::new();
    // A member of a shared subscription receives from all publishers, so they all share one window.
    let shared_slots = Arc::new(Semaphore::new(options.pairs * options.window));
    let is_shared = options.shared_members.is_some();
    let slots_of_pairs = std::iter::repeat_with(|| match is_shared {
        true => Arc::clone(&shared_slots),
        false => Arc::new(Semaphore::new(options.window)),
    });
    let slots_of_pairs: Vec<_> = slots_of_pairs
        .take(options.pairs.max(subscribers.len()))
        .collect();
    for (pair, (publisher, slots)) in publishers.into_iter().zip(&slots_of_pairs).enumerate() {
        start_publisher(&mut tasks, &run, options, qos, pair, publisher, slots)?;
    }
    for (client, slots) in subscribers.into_iter().zip(slots_of_pairs) {
        let run = Arc::clone(&run);
        tasks.spawn(Subscribe { run, slots, client }.run());
    }
    let report = measure(&run, target, options, tasks).await?;
    if options.stored {
        end_sessions(target, options).await?;
    }
    Ok(report)
}

async fn measure(
    run: &Arc<Run>,
    target: &Target,
    options: &PairsOptions,
    mut tasks: JoinSet<anyhow::Result<Histogram<u64>>>,
) -> anyhow::Result<Report> {
    tokio::time::sleep_until((run.begin + run.measure_after).into()).await;
    let (cpu_before, begin) = (cpu::used(&target.pids)?, Instant::now());
    let received_before = run.received.load(Ordering::Relaxed);
    tokio::time::sleep_until((run.begin + run.end_after).into()).await;
    let messages = run.received.load(Ordering::Relaxed) - received_before;
    let (cpu_after, elapsed) = (cpu::used(&target.pids)?, begin.elapsed());
    run.end.notify_waiters();
    let mut latency = new_histogram()?;
    while let Some(joined) = tasks.join_next().await {
        latency.add(joined??)?;
    }
    let cpu = (!target.pids.is_empty()).then(|| cpu_after.saturating_sub(cpu_before));
    let receivers = match options.shared_members {
        Some(members) => format!("publishers to {members} members of a shared subscription"),
        None => "pairs".to_owned(),
    };
    let stored = if options.stored {
        ", stored sessions"
    } else {
        ""
    };
    let name = format!(
        "pairs: {} {receivers}{stored}, QoS {}, {} B, window {}",
        options.pairs, options.qos, options.payload_bytes, options.window
    );
    Ok(Report::new(name, messages, elapsed, cpu, &latency))
}

async fn connect_publishers(
    target: &Target,
    options: &PairsOptions,
) -> anyhow::Result<Vec<Client>> {
    let run = std::process::id();
    let mut publishers = Vec::with_capacity(options.pairs);
    for pair in 0..options.pairs {
        publishers.push(Client::connect(target, &format!("load-{run}-pub-{pair}")).await?);
    }
    Ok(publishers)
}

/// The client identifiers of the subscribers.
fn subscriber_names(options: &PairsOptions) -> impl Iterator<Item = String> + use<> {
    let run = std::process::id();
    let count = options.shared_members.unwrap_or(options.pairs);
    (0..count).map(move |number| format!("load-{run}-sub-{number}"))
}

/// Deletes the persistent sessions. Otherwise they would also receive the messages of the next run.
async fn end_sessions(target: &Target, options: &PairsOptions) -> anyhow::Result<()> {
    for name in subscriber_names(options) {
        let client = Client::connect(target, &name).await?;
        client.disconnect().await?;
    }
    Ok(())
}

async fn connect_subscribers(
    target: &Target,
    options: &PairsOptions,
    qos: Qos,
) -> anyhow::Result<Vec<Client>> {
    let mut subscribers = Vec::new();
    for (number, name) in subscriber_names(options).enumerate() {
        let mut subscriber = match options.stored {
            true => Client::resume(target, &name).await?.0,
            false => Client::connect(target, &name).await?,
        };
        let filter = match options.shared_members {
            Some(_) => "$share/load/load/pairs/+/data".to_owned(),
            None => topic_of(number),
        };
        subscriber.subscribe(&filter, qos).await?;
        subscribers.push(subscriber);
    }
    Ok(subscribers)
}

fn topic_of(pair: usize) -> String {
    format!("load/pairs/{pair}/data")
}

fn new_histogram() -> anyhow::Result<Histogram<u64>> {
    Ok(Histogram::new_with_bounds(1, LATENCY_MAX_US, 3)?)
}

fn start_publisher(
    tasks: &mut JoinSet<anyhow::Result<Histogram<u64>>>,
    run: &Arc<Run>,
    options: &PairsOptions,
    qos: Qos,
    pair: usize,
    publisher: Client,
    slots: &Arc<Semaphore>,
) -> anyhow::Result<()> {
    let topic = TopicName::try_from(topic_of(pair).as_str())?;
    let Client {
        receiver: answers,
        sender,
    } = publisher;
    let publish = Publish {
        run: Arc::clone(run),
        slots: Arc::clone(slots),
        window: options.window,
        sender,
        topic,
        qos,
        payload_bytes: options.payload_bytes,
    };
    tasks.spawn(publish.run());
    tasks.spawn(drain(Arc::clone(run), answers));
    Ok(())
}

/// Reads and ignores the answers to a publisher.
async fn drain(run: Arc<Run>, mut answers: Receiver) -> anyhow::Result<Histogram<u64>> {
    loop {
        while answers.buffered()?.is_some() {}
        tokio::select! {
            () = run.ended() => return new_histogram(),
            more = answers.fill() => if !more? { return new_histogram() },
        }
        if run.is_over() {
            return new_histogram();
        }
    }
}

struct Publish {
    run: Arc<Run>,
    slots: Arc<Semaphore>,
    window: usize,
    sender: OwnedWriteHalf,
    topic: TopicName,
    qos: Qos,
    payload_bytes: usize,
}

impl Publish {
    async fn run(mut self) -> anyhow::Result<Histogram<u64>> {
        let mut out = BytesMut::with_capacity(65_536);
        let mut next_id: u16 = 0;
        while !self.run.is_over() {
            let mut batch = tokio::select! {
                permit = self.slots.acquire() => { permit?.forget(); 1 }
                () = self.run.ended() => break,
            };
            while batch < self.window
                && let Ok(permit) = self.slots.try_acquire()
            {
                permit.forget();
                batch += 1;
            }
            for _ in 0..batch {
                next_id = next_id.checked_add(1).unwrap_or(1);
                self.write(&mut out, next_id)?;
            }
            self.sender.write_all_buf(&mut out).await?;
        }
        new_histogram()
    }

    fn write(&self, out: &mut BytesMut, id: u16) -> anyhow::Result<()> {
        let mut payload = vec![b'x'; self.payload_bytes];
        let sent = u64::try_from(self.run.begin.elapsed().as_nanos())?;
        payload[..8].copy_from_slice(&sent.to_be_bytes());
        let message = Message::new(self.topic.clone(), Bytes::from(payload));
        let header = PublishHeader {
            qos: self.qos,
            packet_id: (self.qos > Qos::AtMostOnce)
                .then_some(PacketId::new(id))
                .flatten(),
            ..PublishHeader::default()
        };
        encode_publish(out, VERSION, &message, &header)?;
        Ok(())
    }
}

struct Subscribe {
    run: Arc<Run>,
    slots: Arc<Semaphore>,
    client: Client,
}

impl Subscribe {
    async fn run(mut self) -> anyhow::Result<Histogram<u64>> {
        let mut latency = new_histogram()?;
        let mut acks = BytesMut::new();
        while !self.run.is_over() {
            let mut received = 0;
            while let Some(packet) = self.client.receiver.buffered()? {
                received += self.take(&packet, &mut latency, &mut acks)?;
            }
            if received > 0 {
                self.run
                    .received
                    .fetch_add(received as u64, Ordering::Relaxed);
                self.slots.add_permits(received);
            }
            if !acks.is_empty() {
                self.client.sender.write_all_buf(&mut acks).await?;
            }
            tokio::select! {
                more = self.client.receiver.fill() => ensure!(more?, "the broker closed the connection"),
                () = self.run.ended() => break,
            }
        }
        Ok(latency)
    }

    fn take(
        &self,
        packet: &Packet,
        latency: &mut Histogram<u64>,
        acks: &mut BytesMut,
    ) -> anyhow::Result<usize> {
        let Packet::Publish(publish) = packet else {
            return Ok(0);
        };
        let now = self.run.begin.elapsed();
        let sent = publish
            .payload
            .first_chunk()
            .context("the payload has less than 8 bytes")?;
        let sent = Duration::from_nanos(u64::from_be_bytes(*sent));
        if sent >= self.run.measure_after {
            let took = now.saturating_sub(sent).as_micros();
            latency.saturating_record(u64::try_from(took)?.max(1));
        }
        if let Some(id) = publish.packet_id {
            encode(&Packet::PubAck(Ack::new(id)), VERSION, acks)?;
        }
        Ok(1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_task_that_was_busy_at_the_end_of_the_run_does_not_wait() {
        let run = Run {
            begin: Instant::now(),
            measure_after: Duration::ZERO,
            end_after: Duration::ZERO,
            received: AtomicU64::new(0),
            end: Notify::new(),
        };
        run.end.notify_waiters();
        let waited = tokio::time::timeout(Duration::ZERO, run.ended()).await;
        assert_eq!(waited, Ok(()));
    }
}
