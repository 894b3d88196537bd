//! A device for tests. It sends exactly what a test wants, and returns every packet that it gets.

use std::num::NonZeroU16;

use tessera_frontend::DeviceStream;
use tessera_mqtt::{
    Ack, ClientId, ConnAck, Connect, DecodeLimits, Disconnect, Message, MqttString, Packet,
    PacketId, Password, ProtocolVersion, Publish, Qos, ReasonCode, SubAck, Subscribe,
    SubscribeFilter, SubscriptionId, SubscriptionOptions, TopicName, Unsubscribe,
    UnsubscribeFilter, Will,
};
use tessera_test_support::client::PacketClient;
use tokio::io::AsyncWriteExt as _;

use crate::clock::TIMEOUT;
use crate::harness::{password, username};

/// Topic and payload of the will that shows that a connection has ended completely.
const LEFT: &str = "left";

/// The device's end of a connection.
pub(crate) struct Device {
    packets: PacketClient<Box<dyn DeviceStream>>,
}

/// How a device connects. All other properties have their default values.
#[derive(Clone)]
pub(crate) struct Hello {
    pub(crate) tenant: u8,
    pub(crate) name: &'static str,
    pub(crate) client: &'static str,
    pub(crate) version: ProtocolVersion,
    pub(crate) is_bridge: bool,
    pub(crate) clean: bool,
    pub(crate) expiry: u32,
    pub(crate) keep_alive: u16,
    pub(crate) receive_maximum: u16,
    pub(crate) will: Option<(&'static str, &'static str)>,
    pub(crate) will_delay: u32,
}

impl Hello {
    /// MQTT 5, with a session that ends with the connection.
    pub(crate) fn new(tenant: u8, client: &'static str) -> Self {
        Self {
            tenant,
            name: "one",
            client,
            version: ProtocolVersion::V5,
            is_bridge: false,
            clean: true,
            expiry: 0,
            keep_alive: 60,
            receive_maximum: 65_535,
            will: None,
            will_delay: 0,
        }
    }

    /// MQTT 5, with a session that is kept for an hour.
    pub(crate) fn persistent(tenant: u8, client: &'static str) -> Self {
        Self {
            clean: false,
            expiry: 3_600,
            ..Self::new(tenant, client)
        }
    }

    /// The same with another credential.
    pub(crate) fn by(self, name: &'static str) -> Self {
        Self { name, ..self }
    }

    /// MQTT 3.1.1 and 5, each with a session that ends with the connection and with one that is kept.
    pub(crate) fn of_every_kind(tenant: u8, client: &'static str) -> [Self; 4] {
        let old = |clean| Self {
            version: ProtocolVersion::V311,
            clean,
            ..Self::new(tenant, client)
        };
        let (new, kept) = (Self::new(tenant, client), Self::persistent(tenant, client));
        [old(true), old(false), new, kept]
    }

    /// MQTT 3.1.1 and 5, with a session that is kept.
    pub(crate) fn of_every_kept_kind(tenant: u8, client: &'static str) -> [Self; 2] {
        let [_, old, _, new] = Self::of_every_kind(tenant, client);
        [old, new]
    }

    /// The same with the will that [`Device::hang_up_before`] waits for.
    pub(crate) fn watched(&self) -> Self {
        Self {
            will: Some((LEFT, LEFT)),
            ..self.clone()
        }
    }

    /// The same under another client identifier.
    pub(crate) fn named(&self, client: &'static str) -> Self {
        Self {
            client,
            ..self.clone()
        }
    }

    pub(crate) fn packet(&self) -> Connect {
        let client = ClientId::try_from(self.client).unwrap();
        let mut connect = Connect::new(self.version, Some(client));
        connect.is_bridge = self.is_bridge;
        connect.clean_start = self.clean;
        connect.session_expiry_seconds = self.expiry;
        connect.keep_alive_seconds = self.keep_alive;
        connect.receive_maximum = NonZeroU16::new(self.receive_maximum).unwrap();
        connect.username = Some(text(&username(self.tenant, self.name)));
        connect.password = Some(Password::new(password(self.tenant, self.name)));
        connect.will = self.will.map(|(topic, payload)| Will {
            message: message(topic, payload, Qos::AtMostOnce),
            delay_seconds: self.will_delay,
        });
        connect
    }
}

impl Device {
    pub(crate) fn new(stream: Box<dyn DeviceStream>) -> Self {
        Self {
            packets: PacketClient::new(stream, ProtocolVersion::V5).with_read_timeout(TIMEOUT),
        }
    }

    /// Sends CONNECT and returns the CONNACK.
    pub(crate) async fn hello(&mut self, hello: &Hello) -> ConnAck {
        self.hello_with(hello, |_| {}).await
    }

    /// Sends a changed CONNECT and returns the CONNACK.
    pub(crate) async fn hello_with(
        &mut self,
        hello: &Hello,
        change: impl FnOnce(&mut Connect),
    ) -> ConnAck {
        self.speak(hello.version);
        let mut connect = hello.packet();
        change(&mut connect);
        self.packets.connect(connect).await.unwrap()
    }

    /// Sends CONNECT with this password and returns the CONNACK.
    pub(crate) async fn hello_with_password(&mut self, hello: &Hello, password: &str) -> ConnAck {
        let password = Some(Password::new(password.to_owned()));
        self.hello_with(hello, |connect| connect.password = password)
            .await
    }

    /// Sends CONNECT and other packets with one write.
    pub(crate) async fn hello_and(&mut self, hello: &Hello, then: &[Packet]) -> ConnAck {
        self.speak(hello.version);
        let mut all = vec![Packet::Connect(Box::new(hello.packet()))];
        all.extend_from_slice(then);
        self.packets.send_all(&all).await.unwrap();
        self.packets.connack().await.unwrap()
    }

    pub(crate) async fn send(&mut self, packet: &Packet) {
        self.packets.send(packet).await.unwrap();
    }

    /// Sends packets with one write.
    pub(crate) async fn send_all(&mut self, packets: &[Packet]) {
        self.packets.send_all(packets).await.unwrap();
    }

    /// Sends CONNECT and returns whether it was accepted. The connection may be closed already.
    pub(crate) async fn try_hello(&mut self, hello: &Hello) -> bool {
        self.speak(hello.version);
        self.send(&Packet::Connect(Box::new(hello.packet()))).await;
        match self.next_or_end().await {
            Some(Packet::ConnAck(answer)) => answer.reason == ReasonCode::Success,
            Some(_) | None => false,
        }
    }

    /// Whether the server still answers on this connection.
    pub(crate) async fn is_served(&mut self) -> bool {
        if self.packets.send(&Packet::PingReq).await.is_err() {
            return false;
        }
        loop {
            match self.next_or_end().await {
                Some(Packet::PingResp) => return true,
                Some(Packet::Disconnect(_)) | None => return false,
                Some(_) => {}
            }
        }
    }

    /// Sends a message without waiting for an answer.
    pub(crate) async fn send_publish(&mut self, message: Message) {
        let packet_id = (message.qos > Qos::AtMostOnce).then(|| id(80));
        self.send(&Packet::Publish(Publish::new(message, packet_id)))
            .await;
    }

    /// The next packet.
    pub(crate) async fn next(&mut self) -> Packet {
        self.packets.next().await.unwrap()
    }

    /// The next packet; `None` when the server has closed.
    pub(crate) async fn next_or_end(&mut self) -> Option<Packet> {
        self.packets.next_or_end().await.unwrap()
    }

    pub(crate) async fn subscribe(&mut self, filter: &str, qos: Qos) -> Vec<ReasonCode> {
        self.subscribe_with(filter, SubscriptionOptions::new(qos), None)
            .await
    }

    pub(crate) async fn subscribe_with(
        &mut self,
        filter: &str,
        options: SubscriptionOptions,
        number: Option<u32>,
    ) -> Vec<ReasonCode> {
        self.send(&subscription(filter, options, number)).await;
        let Packet::SubAck(SubAck { codes, .. }) = self.next().await else {
            panic!("SUBACK comes next")
        };
        codes
    }

    /// Subscribes to all filters with one packet.
    pub(crate) async fn subscribe_all(&mut self, filters: &[String], qos: Qos) -> Vec<ReasonCode> {
        let options = SubscriptionOptions::new(qos);
        let filters = filters.iter();
        let filters = filters.map(|filter| SubscribeFilter::new(text(filter), options));
        let subscribe = Subscribe::new(id(1), filters.collect());
        self.send(&Packet::Subscribe(subscribe)).await;
        let Packet::SubAck(SubAck { codes, .. }) = self.next().await else {
            panic!("SUBACK comes next")
        };
        codes
    }

    /// Unsubscribes from all filters with one packet.
    pub(crate) async fn unsubscribe_all(&mut self, filters: &[String]) -> Vec<ReasonCode> {
        let filters = filters.iter();
        let filters = filters.map(|filter| UnsubscribeFilter::new(text(filter)));
        let unsubscribe = Unsubscribe::new(id(2), filters.collect());
        self.send(&Packet::Unsubscribe(unsubscribe)).await;
        let Packet::UnsubAck(unsuback) = self.next().await else {
            panic!("UNSUBACK comes next")
        };
        unsuback.codes
    }

    /// Returns the reason codes. MQTT 3 has none.
    pub(crate) async fn unsubscribe(&mut self, filter: &str) -> Vec<ReasonCode> {
        let filters = vec![UnsubscribeFilter::new(text(filter))];
        self.send(&Packet::Unsubscribe(Unsubscribe::new(id(2), filters)))
            .await;
        let Packet::UnsubAck(unsuback) = self.next().await else {
            panic!("UNSUBACK comes next")
        };
        assert_eq!(unsuback.packet_id, id(2));
        unsuback.codes
    }

    /// Sends a message and finishes its handshake.
    pub(crate) async fn publish_message(&mut self, message: Message) {
        let qos = message.qos;
        let packet_id = (qos > Qos::AtMostOnce).then(|| id(79));
        self.send(&Packet::Publish(Publish::new(message, packet_id)))
            .await;
        match qos {
            Qos::AtMostOnce => {}
            Qos::AtLeastOnce => assert!(matches!(self.next().await, Packet::PubAck(_))),
            Qos::ExactlyOnce => {
                assert!(matches!(self.next().await, Packet::PubRec(_)));
                self.send(&Packet::PubRel(Ack::new(id(79)))).await;
                assert!(matches!(self.next().await, Packet::PubComp(_)));
            }
        }
    }

    /// Receives this many messages, finishes their handshakes, and returns them in order.
    pub(crate) async fn receive_all(&mut self, count: usize) -> Vec<Publish> {
        let mut received = Vec::new();
        let mut open = 0;
        while received.len() < count || open > 0 {
            match self.next().await {
                Packet::Publish(publish) => {
                    let packet_id = publish.packet_id;
                    match publish.qos {
                        Qos::AtMostOnce => {}
                        Qos::AtLeastOnce => {
                            self.send(&Packet::PubAck(Ack::new(packet_id.unwrap())))
                                .await;
                        }
                        Qos::ExactlyOnce => {
                            open += 1;
                            self.send(&Packet::PubRec(Ack::new(packet_id.unwrap())))
                                .await;
                        }
                    }
                    received.push(publish);
                }
                Packet::PubRel(ack) => {
                    open -= 1;
                    self.send(&Packet::PubComp(Ack::new(ack.packet_id))).await;
                }
                other => panic!("PUBLISH or PUBREL comes next, not {other:?}"),
            }
        }
        received
    }

    /// Sets the protocol version for everything that follows.
    pub(crate) fn speak(&mut self, version: ProtocolVersion) {
        let limits = DecodeLimits {
            packet_bytes_max: u32::MAX,
            ..DecodeLimits::default()
        };
        self.packets.speak(version, limits);
    }

    /// Sends bytes unchanged.
    pub(crate) async fn send_bytes(&mut self, bytes: &[u8]) {
        self.packets.stream.write_all(bytes).await.unwrap();
    }

    /// Sends a message without waiting for an answer.
    pub(crate) async fn publish(&mut self, topic: &str, payload: &str, qos: Qos, number: u16) {
        let packet_id = (qos > Qos::AtMostOnce).then(|| id(number));
        let publish = Publish::new(message(topic, payload, qos), packet_id);
        self.send(&Packet::Publish(publish)).await;
    }

    /// Sends a QoS 1 message and waits for its PUBACK.
    pub(crate) async fn publish_acknowledged(&mut self, topic: &str, payload: &str) -> Ack {
        self.publish(topic, payload, Qos::AtLeastOnce, 77).await;
        let Packet::PubAck(ack) = self.next().await else {
            panic!("PUBACK comes next")
        };
        ack
    }

    pub(crate) async fn retain(&mut self, topic: &str, payload: &str) {
        let mut message = message(topic, payload, Qos::AtLeastOnce);
        message.retain = true;
        self.send(&Packet::Publish(Publish::new(message, Some(id(78)))))
            .await;
        let Packet::PubAck(ack) = self.next().await else {
            panic!("PUBACK comes next")
        };
        assert!(!ack.reason.is_failure(), "{ack:?}");
    }

    /// Receives a PUBLISH. QoS 1 is acknowledged.
    pub(crate) async fn receive(&mut self) -> Publish {
        let Packet::Publish(publish) = self.next().await else {
            panic!("PUBLISH comes next")
        };
        if publish.qos == Qos::AtLeastOnce {
            self.send(&Packet::PubAck(Ack::new(publish.packet_id.unwrap())))
                .await;
        }
        publish
    }

    /// Receives a PUBLISH and returns its payload.
    pub(crate) async fn receive_payload(&mut self) -> String {
        String::from_utf8(self.receive().await.payload.to_vec()).unwrap()
    }

    /// Receives all messages that the server has sent so far, and returns their number.
    pub(crate) async fn drain(&mut self) -> u16 {
        self.send(&Packet::PingReq).await;
        let mut count = 0;
        loop {
            match self.next().await {
                Packet::PingResp => return count,
                Packet::Publish(publish) => {
                    let ack = Ack::new(publish.packet_id.unwrap());
                    self.send(&Packet::PubAck(ack)).await;
                    count += 1;
                }
                other => panic!("{other:?}"),
            }
        }
    }

    /// Reads until the server has closed, perhaps within a packet. Returns the number of whole messages.
    pub(crate) async fn count_until_closed(&mut self) -> u64 {
        let mut count = 0;
        while let Ok(Some(packet)) = self.packets.next_or_end().await {
            count += u64::from(matches!(packet, Packet::Publish(_)));
        }
        count
    }

    /// Checks that the server has sent nothing: the answer to a PINGREQ comes first.
    pub(crate) async fn expect_nothing(&mut self) {
        self.send(&Packet::PingReq).await;
        let next = self.next().await;
        assert!(matches!(next, Packet::PingResp), "{next:?}");
    }

    /// Closes the connection without DISCONNECT and waits for the client's will. The server publishes it after
    /// everything else that the end of a connection causes.
    pub(crate) async fn hang_up_before(self, watcher: &mut Self) {
        self.hang_up().await;
        assert_eq!(watcher.receive_payload().await, LEFT);
    }

    /// Closes the connection without DISCONNECT and waits until the server has closed it too.
    pub(crate) async fn hang_up(mut self) {
        self.packets.stream.shutdown().await.unwrap();
        while self.next_or_end().await.is_some() {}
    }

    pub(crate) async fn farewell(mut self) {
        self.send(&Packet::Disconnect(Disconnect::new(ReasonCode::Success)))
            .await;
        assert!(self.next_or_end().await.is_none());
    }

    /// The reason of the DISCONNECT that the server sends.
    pub(crate) async fn ended_with(&mut self) -> ReasonCode {
        loop {
            match self.next_or_end().await {
                Some(Packet::Disconnect(disconnect)) => return disconnect.reason,
                Some(_) => {}
                None => panic!("closed without DISCONNECT"),
            }
        }
    }
}

/// A SUBSCRIBE packet for one filter.
pub(crate) fn subscription(
    filter: &str,
    options: SubscriptionOptions,
    number: Option<u32>,
) -> Packet {
    let filter = SubscribeFilter::new(text(filter), options);
    let mut subscribe = Subscribe::new(id(1), vec![filter]);
    subscribe.subscription_id = number.and_then(SubscriptionId::new);
    Packet::Subscribe(subscribe)
}

pub(crate) fn text(text: &str) -> MqttString {
    MqttString::try_from(text).unwrap()
}

pub(crate) fn id(number: u16) -> PacketId {
    PacketId::new(number).unwrap()
}

pub(crate) fn message(topic: &str, payload: &str, qos: Qos) -> Message {
    let mut message = Message::new(TopicName::try_from(topic).unwrap(), payload.to_owned());
    message.qos = qos;
    message
}

/// So many different filters, up to 2,048, and a topic that all of them match.
pub(crate) fn overlapping_filters(count: usize) -> (Vec<String>, String) {
    let filter = |bits: usize| {
        let levels = (0..11).map(|level| ["a", "+"][bits >> level & 1]);
        Vec::from_iter(levels).join("/")
    };
    ((0..count).map(filter).collect(), filter(0))
}
