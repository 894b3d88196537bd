//! A device that sends also what CONNACK has forbidden. Real clients do not.

use tessera_mqtt::{
    Connect, Message, MqttString, Packet, PacketId, Publish, Qos, Subscribe, SubscribeFilter,
    SubscriptionOptions, TopicName,
};
use tessera_test_support::client::PacketClient;
use tessera_test_support::refusal::{Refusal, refusal_in};

use crate::dev::TIMEOUT;

pub(super) type Outcome = Result<(), Stopped>;

/// Something did not pass. By default, without a word.
pub(super) type Stopped = Refusal;

pub(super) struct Device {
    packets: PacketClient,
}

impl Device {
    pub(super) async fn connect(port: u16, connect: Connect) -> Result<Self, Stopped> {
        let opened = PacketClient::open(([127, 0, 0, 1], port).into(), connect.version).await;
        let packets = opened.unwrap().with_read_timeout(TIMEOUT);
        let mut device = Self { packets };
        device.send([Packet::Connect(Box::new(connect))]).await;
        let first = device.next().await?;
        assert!(matches!(first, Packet::ConnAck(_)), "{first:?}");
        Ok(device)
    }

    pub(super) async fn send(&mut self, packets: impl IntoIterator<Item = Packet>) {
        let packets = Vec::from_iter(packets);
        self.packets.send_all(&packets).await.unwrap();
    }

    /// The next packet, unless it is a refusal or the connection has ended.
    pub(super) async fn next(&mut self) -> Result<Packet, Stopped> {
        let packet = self.packets.next_or_end().await.unwrap();
        let packet = packet.ok_or_else(Stopped::default)?;
        refusal_in(packet.clone()).map_or(Ok(packet), Err)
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
