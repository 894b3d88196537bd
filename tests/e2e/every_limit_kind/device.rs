//! A device that sends also what CONNACK has forbidden. Real clients do not.

use bytes::BytesMut;
use tessera_mqtt::{
    Connect, DecodeLimits, Decoder, Message, MqttString, Packet, PacketId, ProtocolVersion,
    Publish, Qos, Subscribe, SubscribeFilter, SubscriptionOptions, TopicName, UserProperties,
    encode,
};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use crate::dev::TIMEOUT;

pub(super) type Outcome = Result<(), Stopped>;

/// Something did not pass. By default, without a word.
#[derive(Debug, Default, PartialEq)]
pub(super) struct Stopped {
    pub(super) code: u8,
    pub(super) text: Option<MqttString>,
    pub(super) properties: UserProperties,
}

pub(super) struct Device {
    stream: TcpStream,
    decoder: Decoder,
    unread: BytesMut,
    version: ProtocolVersion,
}

impl Device {
    pub(super) async fn connect(port: u16, connect: Connect) -> Result<Self, Stopped> {
        let mut device = Self {
            stream: TcpStream::connect(("127.0.0.1", port)).await.unwrap(),
            decoder: Decoder::client(connect.version, DecodeLimits::default()),
            unread: BytesMut::new(),
            version: connect.version,
        };
        device.stream.set_nodelay(true).unwrap();
        device.send([Packet::Connect(Box::new(connect))]).await;
        let first = device.next().await?;
        assert!(matches!(first, Packet::ConnAck(_)), "{first:?}");
        Ok(device)
    }

    pub(super) async fn send(&mut self, packets: impl IntoIterator<Item = Packet>) {
        let mut out = BytesMut::new();
        for packet in packets {
            encode(&packet, self.version, &mut out).unwrap();
        }
        self.stream.write_all(&out).await.unwrap();
    }

    /// The next packet, unless it is a refusal or the connection has ended.
    pub(super) async fn next(&mut self) -> Result<Packet, Stopped> {
        loop {
            if let Some(packet) = self.decoder.decode(&mut self.unread).unwrap() {
                return refusal_in(packet.clone()).map_or(Ok(packet), Err);
            }
            let read = tokio::time::timeout(TIMEOUT, self.stream.read_buf(&mut self.unread));
            passes(matches!(read.await.unwrap(), Ok(1..)))?;
        }
    }

    /// Sends a packet and waits for its answer.
    pub(super) async fn ask(&mut self, packet: Packet) -> Outcome {
        self.send([packet]).await;
        self.next().await.map(drop)
    }

    /// Whether a message is delivered. MQTT 3 gets an acknowledgement also for one that is dropped.
    pub(super) async fn delivers(&mut self, message: Message) -> Outcome {
        self.ask(subscribe(["#"], Qos::AtMostOnce)).await.unwrap();
        // An empty message follows. If that comes first, the other one was dropped.
        let last = Publish::new(self::message("e", 0), PacketId::new(2));
        self.send([publish(message), Packet::Publish(last)]).await;
        let (mut first, mut is_acknowledged) = (None, false);
        while first.is_none() || !is_acknowledged {
            match self.next().await? {
                Packet::Publish(publish) => first = first.or(Some(publish)),
                Packet::PubAck(ack) => is_acknowledged = ack.packet_id != PacketId::MIN,
                _ => {}
            }
        }
        passes(first.is_some_and(|first| !first.payload.is_empty()))
    }
}

pub(super) fn passes(does: bool) -> Outcome {
    does.then_some(()).ok_or_else(Stopped::default)
}

/// A QoS 1 message with so many bytes of payload.
pub(super) fn message(topic: &str, bytes: usize) -> Message {
    Message {
        qos: Qos::AtLeastOnce,
        ..Message::new(TopicName::try_from(topic).unwrap(), "x".repeat(bytes))
    }
}

pub(super) fn retained(topic: &str, bytes: usize) -> Message {
    Message {
        retain: true,
        ..message(topic, bytes)
    }
}

pub(super) fn publish(message: Message) -> Packet {
    Packet::Publish(Publish::new(message, Some(PacketId::MIN)))
}

pub(super) fn subscribe<'a>(filters: impl IntoIterator<Item = &'a str>, qos: Qos) -> Packet {
    let filter = |filter| SubscribeFilter::new(text(filter), SubscriptionOptions::new(qos));
    Packet::Subscribe(Subscribe::new(
        PacketId::MIN,
        filters.into_iter().map(filter).collect(),
    ))
}

pub(super) fn text(text: &str) -> MqttString {
    MqttString::try_from(text).unwrap()
}

fn refusal_in(packet: Packet) -> Option<Stopped> {
    let (reason, text, properties) = match packet {
        Packet::ConnAck(ack) => (ack.reason, ack.reason_string, ack.user_properties),
        Packet::PubAck(ack) => (ack.reason, ack.reason_string, ack.user_properties),
        Packet::SubAck(ack) => (*ack.codes.last()?, ack.reason_string, ack.user_properties),
        Packet::Disconnect(end) => (end.reason, end.reason_string, end.user_properties),
        _ => return None,
    };
    reason.is_failure().then(|| Stopped {
        code: reason.as_u8(),
        text,
        properties,
    })
}
