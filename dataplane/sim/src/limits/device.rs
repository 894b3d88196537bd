//! A client that also sends what CONNACK has forbidden, and says how it was stopped.

use std::fmt;
use std::io;
use std::time::Duration;

use bytes::BytesMut;
use futures_util::FutureExt as _;
use tessera_mqtt::{
    ConnAck, Connect, Message, MqttString, Packet, PacketId, Publish, Qos, Subscribe,
    SubscribeFilter, SubscriptionOptions, TopicName,
};
use tessera_test_support::client::{ByteSink, ByteSource, ClientError, PacketClient};
pub(crate) use tessera_test_support::refusal::Refusal;
use tessera_test_support::refusal::refusal_in;
use tokio::time::{sleep, timeout};

use crate::devices::Wire as _;
use crate::service::pipe::DeviceEnd;

/// The longest wait for a packet.
const ANSWER_MAX: Duration = Duration::from_secs(20);
/// What is on its way arrives within this time.
pub(crate) const ARRIVAL: Duration = Duration::from_millis(200);
/// An MQTT 3 connection that ends for a message beyond a limit is closed within this time.
const PACED_CLOSE: Duration = Duration::from_secs(3);

pub(crate) type Outcome = Result<(), Failure>;

/// Why something did not pass.
#[derive(Debug)]
pub(crate) enum Failure {
    /// A limit may be the reason.
    Stopped(Stop),
    /// No limit can be.
    Wrong(String),
}

/// What a client sees when it is stopped.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Stop {
    Refused(Refusal),
    /// The connection ended without a word.
    Closed,
    /// A message did not arrive.
    Dropped,
    /// Everything passes, but later.
    Slow,
    /// It gets less than it has asked for.
    Less,
}

impl<E: fmt::Display> From<E> for Failure {
    fn from(error: E) -> Self {
        Self::Wrong(error.to_string())
    }
}

/// For a step that only prepares the one that a limit is to stop.
pub(crate) fn prepared<T>(step: Result<T, Failure>) -> Result<T, Failure> {
    step.map_err(|failure| format!("not prepared: {failure:?}").into())
}

pub(crate) fn passes_if(does: bool, otherwise: Stop) -> Outcome {
    does.then_some(()).ok_or(Failure::Stopped(otherwise))
}

pub(crate) fn holds(does: bool, otherwise: impl fmt::Display) -> Outcome {
    does.then_some(()).ok_or_else(|| otherwise.into())
}

impl ByteSource for DeviceEnd {
    async fn read_bytes(&mut self, into: &mut BytesMut) -> io::Result<bool> {
        Ok(self.receive(into).await)
    }
}

impl ByteSink for DeviceEnd {
    async fn write_bytes(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.send(&mut BytesMut::from(bytes)).await
    }
}

/// A client that exceeds limits on purpose, and reports how the server stopped it.
#[derive(Debug)]
pub(crate) struct Device {
    packets: PacketClient<DeviceEnd>,
}

impl Device {
    pub(crate) async fn connect(
        wire: DeviceEnd,
        connect: Connect,
    ) -> Result<(Self, Box<ConnAck>), Failure> {
        let packets = PacketClient::new(wire, connect.version).with_read_timeout(ANSWER_MAX);
        let mut device = Self { packets };
        device.send([Packet::Connect(Box::new(connect))]).await?;
        let Packet::ConnAck(told) = device.next().await? else {
            return Err("the first packet is no CONNACK".into());
        };
        Ok((device, told))
    }

    /// Sends all packets at once.
    pub(crate) async fn send(&mut self, packets: impl IntoIterator<Item = Packet>) -> Outcome {
        let packets = Vec::from_iter(packets);
        match timeout(ANSWER_MAX, self.packets.send_all(&packets)).await? {
            Err(ClientError::Broken(_)) => Err(Failure::Stopped(Stop::Closed)),
            other => Ok(other?),
        }
    }

    /// The next packet, unless it is a refusal or the connection has ended.
    pub(crate) async fn next(&mut self) -> Result<Packet, Failure> {
        let packet = self.packets.next_or_end().await?;
        let packet = packet.ok_or(Failure::Stopped(Stop::Closed))?;
        match refusal_in(packet.clone()) {
            Some(refusal) => Err(Failure::Stopped(Stop::Refused(refusal))),
            None => Ok(packet),
        }
    }

    /// Sends a packet and waits for its answer. Messages that come first are passed over.
    pub(crate) async fn ask(&mut self, packet: Packet) -> Result<Packet, Failure> {
        self.send([packet]).await?;
        loop {
            let answer = self.next().await?;
            if !matches!(answer, Packet::Publish(_)) {
                return Ok(answer);
            }
        }
    }

    pub(crate) async fn publish(&mut self, message: Message) -> Outcome {
        self.ask(publish(message)).await.map(drop)
    }

    pub(crate) async fn subscribe(&mut self, filter: &str, qos: Qos) -> Outcome {
        let packet = Packet::Subscribe(subscribe([filter], qos)?);
        self.ask(packet).await.map(drop)
    }

    /// How many messages have arrived after this time.
    pub(crate) async fn messages_after(&mut self, time: Duration) -> Result<u64, Failure> {
        sleep(time).await;
        let mut count = 0;
        while let Some(packet) = self.next().now_or_never() {
            count += u64::from(matches!(packet?, Packet::Publish(_)));
        }
        Ok(count)
    }

    /// Whether a message is delivered. MQTT 3 gets an acknowledgement also for one that is dropped.
    pub(crate) async fn delivers(&mut self, message: Message) -> Outcome {
        prepared(self.subscribe("#", Qos::AtMostOnce).await)?;
        // Retained messages of earlier tries.
        self.messages_after(ARRIVAL).await?;
        self.send([publish(message)]).await?;
        let mut arrived = self.messages_after(ARRIVAL).await?;
        if arrived == 0 {
            arrived = self.messages_after(PACED_CLOSE).await?;
        }
        passes_if(arrived == 1, Stop::Dropped)
    }

    /// Whether the server has not closed the connection.
    pub(crate) fn is_open(&mut self) -> bool {
        let PacketClient { stream, unread, .. } = &mut self.packets;
        stream.receive_arrived(unread);
        stream.receive(unread).now_or_never().is_none()
    }
}

/// A QoS 1 message with so many bytes of payload.
pub(crate) fn message(topic: &str, bytes: usize) -> Result<Message, Failure> {
    Ok(Message {
        qos: Qos::AtLeastOnce,
        ..Message::new(TopicName::try_from(topic)?, vec![b'x'; bytes])
    })
}

pub(crate) fn retained(topic: &str, bytes: usize) -> Result<Message, Failure> {
    Ok(Message {
        retain: true,
        ..message(topic, bytes)?
    })
}

pub(crate) fn unacknowledged(topic: &str, bytes: usize) -> Result<Packet, Failure> {
    let message = Message::new(TopicName::try_from(topic)?, vec![b'x'; bytes]);
    Ok(Packet::Publish(Publish::new(message, None)))
}

pub(crate) fn publish(message: Message) -> Packet {
    Packet::Publish(Publish::new(message, Some(PacketId::MIN)))
}

pub(crate) fn subscribe<'a>(
    filters: impl IntoIterator<Item = &'a str>,
    qos: Qos,
) -> Result<Subscribe, Failure> {
    let filter = |text| SubscribeFilter::new(text, SubscriptionOptions::new(qos));
    let texts = filters.into_iter().map(MqttString::try_from);
    let filters = texts
        .map(|text| text.map(filter))
        .collect::<Result<_, _>>()?;
    Ok(Subscribe::new(PacketId::MIN, filters))
}
