//! The further load of `kill-rounds`: bursts of messages for offline sessions, in the middle of which the node is killed.
//!
//! The contract's clients send too little at once for that. These publishers send QoS 1 messages with unique numbers. After the
//! restart, every session is resumed. Acknowledged messages must come, others may come, and messages that were never
//! sent must not come.

use std::collections::HashSet;
use std::time::Duration;

use anyhow::Context as _;
use bytes::{Bytes, BytesMut};
use clap::Args;
use serde::Serialize;
use tessera_mqtt::{Message, Packet, PacketId, PublishHeader, Qos, TopicName, encode_publish};
use tessera_sim::devices::Rng;
use tokio::io::AsyncWriteExt as _;
use tokio::sync::mpsc;

use crate::client::{Client, VERSION};
use crate::target::Target;

/// If no message comes for this long, all messages of a session were received.
const QUIET: Duration = Duration::from_secs(3);

/// The size of a burst.
#[derive(Debug, Clone, Copy, Args)]
pub(super) struct BurstOptions {
    /// Number of messages in one round
    #[arg(long, default_value_t = 1_000, value_parser = clap::value_parser!(u32).range(1..))]
    publishes: u32,
    /// Number of publishers; each sends to its own offline session
    #[arg(long, default_value_t = 4, value_parser = clap::value_parser!(u32).range(1..))]
    publishers: u32,
}

/// The result of all bursts.
#[derive(Debug, Default, Serialize)]
pub(super) struct BurstReport {
    rounds: u32,
    kills_before_the_last_acknowledgement: u32,
    sent: u64,
    acknowledged: u64,
    received: u64,
    acknowledged_and_missing: u64,
    phantoms: u64,
    /// Received more than once in the same round.
    duplicates: u64,
    /// Received for the first time in a later round than they were sent in.
    late: u64,
    /// Received again in a later round.
    repeated: u64,
    sessions_lost: u64,
}

impl BurstReport {
    /// Whether nothing was lost, and no message was received that was never sent.
    pub(crate) const fn is_clean(&self) -> bool {
        self.acknowledged_and_missing == 0 && self.phantoms == 0 && self.sessions_lost == 0
    }
}

/// The bursts of all rounds.
#[derive(Debug)]
pub(super) struct Bursts {
    target: Target,
    options: BurstOptions,
    run: u32,
    pub(super) report: BurstReport,
    all_sent: HashSet<u64>,
    all_received: HashSet<u64>,
}

/// A burst that is on its way.
#[derive(Debug)]
pub(super) struct Burst {
    sent: HashSet<u64>,
    acknowledged: HashSet<u64>,
    acknowledgements: mpsc::Receiver<u64>,
}

impl Burst {
    /// Waits until this many messages are acknowledged, or all connections have ended.
    async fn wait_for(&mut self, count: usize) {
        while self.acknowledged.len() < count
            && let Some(number) = self.acknowledgements.recv().await
        {
            self.acknowledged.insert(number);
        }
    }
}

impl Bursts {
    /// Creates the offline sessions.
    pub(super) async fn new(target: Target, options: BurstOptions) -> anyhow::Result<Self> {
        let bursts = Self {
            target,
            options,
            run: std::process::id(),
            report: BurstReport::default(),
            all_sent: HashSet::new(),
            all_received: HashSet::new(),
        };
        for publisher in 0..options.publishers {
            let (mut client, _) =
                Client::resume(&bursts.target, &bursts.session(publisher)).await?;
            let filter = format!("kill/{}/{publisher}/#", bursts.run);
            client.subscribe(&filter, Qos::AtLeastOnce).await?;
        }
        Ok(bursts)
    }

    /// Sends a burst. Returns after a random number of acknowledgements, which is the moment for the kill.
    pub(super) async fn begin(&self, rng: &mut Rng) -> anyhow::Result<Burst> {
        // All connect first, or the first ones would be done before the last one begins.
        let mut clients = Vec::new();
        for publisher in 0..self.options.publishers {
            let name = format!("kill-{}-p{publisher}", self.run);
            clients.push(Client::connect(&self.target, &name).await?);
        }
        let (sender, acknowledgements) = mpsc::channel(self.options.publishes as usize);
        let mut sent = HashSet::new();
        for (publisher, client) in (0..).zip(clients) {
            let numbers = self.numbers(publisher);
            sent.extend(numbers.clone());
            let topic = format!("kill/{}/{publisher}/x", self.run);
            tokio::spawn(publish(client, topic, numbers, sender.clone()));
        }
        drop(sender);
        let kill_at = rng.index(sent.len().max(1));
        let mut burst = Burst {
            sent,
            acknowledged: HashSet::new(),
            acknowledgements,
        };
        burst.wait_for(kill_at).await;
        Ok(burst)
    }

    /// Counts what has become of a burst. Call it when the node runs again.
    pub(super) async fn check(&mut self, mut burst: Burst) -> anyhow::Result<()> {
        burst.wait_for(burst.sent.len()).await;
        if burst.acknowledged.len() < burst.sent.len() {
            self.report.kills_before_the_last_acknowledgement += 1;
        }
        self.drain(&burst.sent, &burst.acknowledged).await?;
        self.report.rounds += 1;
        Ok(())
    }

    /// The messages of a publisher in the present round.
    fn numbers(&self, publisher: u32) -> std::ops::Range<u64> {
        let each = u64::from(self.options.publishes / self.options.publishers);
        let first = (u64::from(self.report.rounds) * u64::from(self.options.publishers)
            + u64::from(publisher))
            * each;
        first..first + each
    }

    async fn drain(&mut self, sent: &HashSet<u64>, acked: &HashSet<u64>) -> anyhow::Result<()> {
        let mut received = HashSet::new();
        let mut duplicates = 0;
        for publisher in 0..self.options.publishers {
            let (mut client, present) =
                Client::resume(&self.target, &self.session(publisher)).await?;
            self.report.sessions_lost += u64::from(!present);
            // Messages of earlier rounds may come again, so a count cannot tell whether all have come.
            let mut awaited: HashSet<u64> = self.numbers(publisher).collect();
            while let Ok(number) = tokio::time::timeout(QUIET, next_number(&mut client)).await {
                let number = number?;
                duplicates += u64::from(!received.insert(number));
                if awaited.remove(&number) && awaited.is_empty() && acked.len() == sent.len() {
                    break;
                }
            }
        }
        self.report.sent += sent.len() as u64;
        self.report.acknowledged += acked.len() as u64;
        self.report.received += received.len() as u64;
        self.report.duplicates += duplicates;
        self.report.acknowledged_and_missing += acked.difference(&received).count() as u64;
        self.all_sent.extend(sent);
        for number in received.difference(sent) {
            let count = if !self.all_sent.contains(number) {
                &mut self.report.phantoms
            } else if self.all_received.contains(number) {
                &mut self.report.repeated
            } else {
                &mut self.report.late
            };
            *count += 1;
        }
        self.all_received.extend(received);
        Ok(())
    }

    fn session(&self, publisher: u32) -> String {
        format!("kill-{}-s{publisher}", self.run)
    }
}

/// Sends all messages at once, and reports each acknowledgement until the connection ends.
async fn publish(
    mut client: Client,
    topic: String,
    numbers: std::ops::Range<u64>,
    acknowledged: mpsc::Sender<u64>,
) -> anyhow::Result<()> {
    let topic = TopicName::try_from(topic.as_str())?;
    let mut out = BytesMut::new();
    let first = numbers.start;
    for number in numbers {
        let message = Message::new(topic.clone(), Bytes::from(number.to_be_bytes().to_vec()));
        let id = PacketId::new(u16::try_from(number - first + 1)?);
        let header = PublishHeader {
            qos: Qos::AtLeastOnce,
            packet_id: id,
            ..PublishHeader::default()
        };
        encode_publish(&mut out, VERSION, &message, &header)?;
    }
    client.sender.write_all_buf(&mut out).await?;
    loop {
        while let Some(packet) = client.receiver.buffered()? {
            if let Packet::PubAck(ack) = packet {
                acknowledged
                    .send(first + u64::from(ack.packet_id.get()) - 1)
                    .await?;
            }
        }
        if !client.receiver.fill().await? {
            return Ok(());
        }
    }
}

/// Receives and acknowledges the next message. Returns its number.
async fn next_number(client: &mut Client) -> anyhow::Result<u64> {
    let publish = client.take_publish().await?;
    let number = publish
        .payload
        .first_chunk()
        .context("the payload has less than 8 bytes")?;
    Ok(u64::from_be_bytes(*number))
}
