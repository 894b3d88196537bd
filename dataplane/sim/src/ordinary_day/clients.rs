//! The clients of an ordinary day. They repeat what was not answered, through any node.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use tessera_mqtt::{Ack, Message, MqttString, Packet, PacketId, Password, Publish, Qos, TopicName};
use tessera_tenancy::secret::RANDOM_LEN;
use tessera_tenancy::{GeneratedSecret, SecretKind};
use tokio::time::{sleep, timeout};

use super::ledger::Ledger;
use crate::limits::device::{Device, Failure, Outcome, holds, unacknowledged};
use crate::limits::nodes::{Tenant, store_for};
use crate::rng::Rng;

const READING_BYTES: usize = 500;
const STATE_BYTES: usize = 350;
const PICTURE_BYTES: usize = 350;
const PICTURES: usize = 60;
/// Pause before a client connects again, and between two pictures.
const PAUSE: Duration = Duration::from_millis(20);
/// A consumer has all its messages when none comes for this long.
const QUIET: Duration = Duration::from_millis(700);

/// A publisher with a persistent session.
pub(super) struct Sensor<'a> {
    tenant: Tenant<'a>,
    name: &'static str,
    ledger: &'a Ledger,
    rng: Rng,
    device: Option<Device>,
}

impl<'a> Sensor<'a> {
    pub(super) const fn new(
        tenant: Tenant<'a>,
        name: &'static str,
        ledger: &'a Ledger,
        rng: &mut Rng,
    ) -> Self {
        Self {
            tenant,
            name,
            ledger,
            rng: Rng::of_part(rng.next(), 0),
            device: None,
        }
    }

    /// Some of them expire, if the sensor speaks MQTT 5.
    pub(super) async fn send_readings(&mut self, count: usize) -> Outcome {
        for _ in 0..count {
            let qos = self.rng.pick(&[Qos::AtLeastOnce, Qos::ExactlyOnce]);
            let expires = self.tenant.version.is_v5() && self.rng.chance(250);
            let message = Message {
                qos,
                expiry_seconds: expires.then_some(1),
                ..empty("up/reading")?
            };
            self.publish(message, READING_BYTES).await?;
        }
        Ok(())
    }

    /// New topics and replacements, more than the tenant may retain.
    pub(super) async fn send_states(&mut self) -> Outcome {
        for topic in (0..6).chain(0..3).chain(6..12) {
            let message = Message {
                retain: true,
                ..empty(&format!("state/{topic}"))?
            };
            let bytes = STATE_BYTES + self.rng.index(100);
            self.publish(message, bytes).await?;
        }
        Ok(())
    }

    pub(super) async fn send(&mut self, topic: &str, qos: Qos) -> Outcome {
        self.publish(
            Message {
                qos,
                ..empty(topic)?
            },
            0,
        )
        .await
    }

    async fn publish(&mut self, mut message: Message, bytes: usize) -> Outcome {
        let (number, topic) = (self.ledger.take_number(), message.topic.clone());
        let (qos, expires) = (message.qos, message.expiry_seconds.is_some());
        message.payload = format!("{number:<bytes$}").into();
        let mut publish = Publish::new(message, Some(PacketId::MIN));
        while !self.is_answered(Packet::Publish(publish.clone())).await {
            publish.dup = true;
        }
        if !expires {
            self.ledger.note_acknowledged(number, topic.as_str());
        }
        let release = || Packet::PubRel(Ack::new(PacketId::MIN));
        while qos == Qos::ExactlyOnce && !self.is_answered(release()).await {}
        Ok(())
    }

    /// `false`: the connection has ended, or the sensor has lost its patience and has closed it.
    async fn is_answered(&mut self, packet: Packet) -> bool {
        let patience = self.rng.millis(1_000, 15_000);
        if self.device.is_none() {
            sleep(PAUSE).await;
            let node = self.rng.index(self.tenant.nodes.count());
            self.device = self.tenant.stored(node, self.name).await.ok();
        }
        let Some(device) = &mut self.device else {
            return false;
        };
        let is_answered = matches!(timeout(patience, device.ask(packet)).await, Ok(Ok(_)));
        self.device.take_if(|_| !is_answered);
        is_answered
    }
}

fn empty(topic: &str) -> Result<Message, Failure> {
    Ok(Message {
        qos: Qos::AtLeastOnce,
        ..Message::new(TopicName::try_from(topic)?, "")
    })
}

/// Publishes more at QoS 0 than the tenant may store.
pub(super) async fn take_pictures(tenant: Tenant<'_>) -> Outcome {
    let mut camera = tenant.connect(0, "camera").await?;
    for _ in 0..PICTURES {
        camera
            .send([unacknowledged("up/picture", PICTURE_BYTES)?])
            .await?;
        sleep(PAUSE).await;
    }
    Ok(())
}

/// A persistent session that is online only while it drains its queue.
pub(super) struct Consumer<'a> {
    tenant: Tenant<'a>,
    /// That of its credential.
    pub(super) name: &'static str,
    client: String,
    filter: String,
    /// It is owed the messages from this number on.
    pub(super) owed_from: u64,
    received: BTreeSet<u64>,
}

impl<'a> Consumer<'a> {
    pub(super) const fn new(
        tenant: Tenant<'a>,
        name: &'static str,
        client: String,
        filter: String,
    ) -> Self {
        Self {
            tenant,
            name,
            client,
            filter,
            owed_from: 0,
            received: BTreeSet::new(),
        }
    }

    async fn connect(&self, node: usize) -> Result<Device, Failure> {
        let connected = self.tenant.connect_with(node, &self.client, |connect| {
            store_for(connect, u32::MAX);
            connect.password = Some(Password::new(secret_of(self.name).expose().to_owned()));
            let slug = connect
                .username
                .as_ref()
                .and_then(|name| name.as_str().split_once('.'));
            let username = slug.map(|(slug, _)| format!("{slug}.{}", self.name));
            connect.username = username.and_then(|name| MqttString::try_from(name.as_str()).ok());
        });
        Ok(connected.await?.0)
    }

    /// What arrives behind the SUBACK stays in its queue.
    pub(super) async fn subscribe(&self, node: usize) -> Outcome {
        self.connect(node)
            .await?
            .subscribe(&self.filter, Qos::AtLeastOnce)
            .await
    }

    /// Takes messages until none comes, or the connection ends.
    pub(super) async fn drain(&mut self, node: usize) {
        let Ok(mut device) = self.connect(node).await else {
            return sleep(QUIET).await;
        };
        while let Some(publish) = next_message(&mut device).await {
            self.received.extend(number_of(&publish));
        }
    }

    /// Returns how many messages it was owed.
    pub(super) fn check(&self, ledger: &Ledger) -> Result<u64, Failure> {
        let level = self
            .filter
            .trim_end_matches("/#")
            .rsplit('/')
            .next()
            .unwrap_or_default();
        let owed = ledger.acknowledged(level, self.owed_from);
        let missing = owed
            .iter()
            .map(|(number, _)| *number)
            .filter(|number| !self.received.contains(number));
        let (missing, name) = (Vec::from_iter(missing), self.name);
        holds(
            missing.is_empty(),
            format!("{name} lacks the acknowledged messages {missing:?}"),
        )?;
        Ok(owed.len() as u64)
    }

    /// The same for the retained messages: each topic has the last one that was acknowledged.
    pub(super) async fn check_states(&self, ledger: &Ledger) -> Result<u64, Failure> {
        let (mut device, mut read) = (self.connect(0).await?, BTreeMap::new());
        device.subscribe(&self.filter, Qos::AtMostOnce).await?;
        while let Some(publish) = next_message(&mut device).await {
            let topic = publish.topic.name().map(|name| name.as_str().to_owned());
            read.extend(topic.zip(number_of(&publish)));
        }
        let states = ledger.acknowledged("state/", 0).into_iter();
        let owed: BTreeMap<_, _> = states.map(|(number, topic)| (topic, number)).collect();
        holds(
            read == owed,
            format!("{owed:?} were acknowledged, and {read:?} are retained"),
        )?;
        Ok(owed.len() as u64)
    }
}

/// That of the credential with this name.
pub(super) fn secret_of(name: &str) -> GeneratedSecret {
    let mut random = [0; RANDOM_LEN];
    for (byte, letter) in random.iter_mut().zip(name.bytes().cycle()) {
        *byte = letter;
    }
    GeneratedSecret::from_random(SecretKind::Device, random)
}

/// The next message, which is acknowledged. `None`: none comes, or the connection has ended.
async fn next_message(device: &mut Device) -> Option<Publish> {
    let Ok(Ok(Packet::Publish(publish))) = timeout(QUIET, device.next()).await else {
        return None;
    };
    let ack = publish.packet_id.map(|id| Packet::PubAck(Ack::new(id)));
    // The next read notices a broken connection.
    drop(device.send(ack).await);
    Some(publish)
}

fn number_of(publish: &Publish) -> Option<u64> {
    str::from_utf8(&publish.payload).ok()?.trim().parse().ok()
}
