//! The normative statements of MQTT 3.1.1, one topic per file. This client compares the bytes of packets, and
//! acknowledges nothing by itself.

mod hostile;
mod life;
mod order;
mod resumption;
mod retained;
mod sessions;
mod subscriptions;
mod v31;
mod wills;

use bytes::{Buf as _, BytesMut};
use tessera_frontend::DeviceStream;
use tessera_mqtt::{
    Ack, ClientId, Connect, Message, Packet, Password, ProtocolVersion, Publish, Qos, Will, encode,
};
use tessera_test_support::client::{ClientError, PacketClient};
use tokio::io::AsyncWriteExt as _;

use crate::client::{id, message, text};
use crate::clock::TIMEOUT;
use crate::harness::{ACME, Harness, password, username};

const AT_MOST_ONCE: Qos = Qos::AtMostOnce;
const AT_LEAST_ONCE: Qos = Qos::AtLeastOnce;
const EXACTLY_ONCE: Qos = Qos::ExactlyOnce;

const DISCONNECT: [u8; 2] = [0xE0, 0];
const PINGREQ: [u8; 2] = [0xC0, 0];
const PINGRESP: [u8; 2] = [0xD0, 0];

/// CONNECT of 3.1.1 with a clean session.
fn clean(client: &str) -> Connect {
    let client = ClientId::try_from(client).ok();
    let mut connect = Connect::new(ProtocolVersion::V311, client);
    connect.username = Some(text(&username(ACME, "one")));
    connect.password = Some(Password::new(password(ACME, "one")));
    connect
}

/// CONNECT of 3.1.1 without clean session.
fn kept(client: &str) -> Connect {
    Connect {
        clean_start: false,
        ..clean(client)
    }
}

/// The same CONNECT with a will.
fn with_will(connect: Connect, message: Message) -> Connect {
    let will = Will {
        message,
        delay_seconds: 0,
    };
    Connect {
        will: Some(will),
        ..connect
    }
}

fn retained(topic: &str, payload: &str, qos: Qos) -> Message {
    Message {
        retain: true,
        ..message(topic, payload, qos)
    }
}

fn bytes_of(packet: &Packet, version: ProtocolVersion) -> BytesMut {
    let mut bytes = BytesMut::new();
    encode(packet, version, &mut bytes).unwrap();
    bytes
}

/// The client's end of a connection.
struct Client {
    packets: PacketClient<Box<dyn DeviceStream>>,
}

impl Client {
    /// Connects without sending anything.
    async fn open(harness: &Harness, version: ProtocolVersion) -> Self {
        let packets = PacketClient::new(harness.stream().await, version);
        Self {
            packets: packets.with_read_timeout(TIMEOUT),
        }
    }

    /// Connects and sends CONNECT.
    async fn calling(harness: &Harness, connect: Connect) -> Self {
        let mut client = Self::open(harness, connect.version).await;
        client.send(&Packet::Connect(Box::new(connect))).await;
        client
    }

    /// Connects and checks the CONNACK with this Session Present flag.
    async fn online(harness: &Harness, connect: Connect, session_present: bool) -> Self {
        let mut client = Self::calling(harness, connect).await;
        client
            .expect(&[0x20, 2, u8::from(session_present), 0])
            .await;
        client
    }

    async fn send_bytes(&mut self, bytes: &[u8]) {
        self.packets.stream.write_all(bytes).await.unwrap();
    }

    async fn send(&mut self, packet: &Packet) {
        self.packets.send(packet).await.unwrap();
    }

    /// Checks that exactly these bytes come next.
    async fn expect(&mut self, bytes: &[u8]) {
        while self.packets.unread.len() < bytes.len() {
            let came = self.read().await;
            assert!(
                came,
                "{:02X?} of {bytes:02X?}, then the end",
                self.packets.unread
            );
        }
        assert_eq!(&self.packets.unread[..bytes.len()], bytes);
        self.packets.unread.advance(bytes.len());
    }

    /// Checks that the server closes the connection without sending anything.
    async fn expect_end(&mut self) {
        while self.packets.unread.is_empty() && self.read().await {}
        let word = &self.packets.unread;
        assert!(word.is_empty(), "a word before the end: {word:02X?}");
    }

    /// Checks that the server has sent nothing: the answer to a PINGREQ comes first.
    async fn expect_nothing(&mut self) {
        self.send_bytes(&PINGREQ).await;
        self.expect(&PINGRESP).await;
    }

    async fn next(&mut self) -> Packet {
        self.packets.next().await.unwrap()
    }

    /// Receives a PUBLISH.
    async fn receive(&mut self) -> Publish {
        let next = self.next().await;
        let Packet::Publish(publish) = next else {
            panic!("PUBLISH comes next, not {next:?}")
        };
        publish
    }

    /// Receives a PUBLISH, finishes its handshake, and returns the payload.
    async fn take(&mut self) -> String {
        let publish = self.receive().await;
        self.finish(&publish).await;
        payload_of(&publish)
    }

    /// Finishes the handshake of a received message.
    async fn finish(&mut self, publish: &Publish) {
        match (publish.qos, publish.packet_id) {
            (Qos::AtLeastOnce, Some(packet_id)) => {
                self.send(&Packet::PubAck(Ack::new(packet_id))).await;
            }
            (Qos::ExactlyOnce, Some(packet_id)) => {
                self.send(&Packet::PubRec(Ack::new(packet_id))).await;
                let expected =
                    bytes_of(&Packet::PubRel(Ack::new(packet_id)), self.packets.version());
                self.expect(&expected).await;
                self.send(&Packet::PubComp(Ack::new(packet_id))).await;
            }
            (Qos::AtMostOnce | Qos::AtLeastOnce | Qos::ExactlyOnce, _) => {}
        }
    }

    /// Subscribes to one filter and returns the code in the SUBACK.
    async fn subscribe(&mut self, filter: &str, qos: Qos) -> u8 {
        let mut body = vec![0, 10];
        body.extend(field(filter));
        body.push(qos.as_u8());
        self.send_bytes(&framed(0x82, &body)).await;
        self.expect(&[0x90, 3, 0, 10]).await;
        while self.packets.unread.is_empty() {
            assert!(self.read().await, "a return code, not the end");
        }
        self.packets.unread.get_u8()
    }

    async fn unsubscribe(&mut self, filters: &[&str]) {
        let mut body = vec![0, 11];
        body.extend(filters.iter().flat_map(|filter| field(filter)));
        self.send_bytes(&framed(0xA2, &body)).await;
        self.expect(&[0xB0, 2, 0, 11]).await;
    }

    /// Publishes a message and finishes its handshake.
    async fn publish(&mut self, message: Message) {
        match message.qos {
            Qos::AtMostOnce => {
                self.send(&Packet::Publish(Publish::new(message, None)))
                    .await;
                self.expect_nothing().await;
            }
            Qos::AtLeastOnce => {
                self.send(&Packet::Publish(Publish::new(message, Some(id(20)))))
                    .await;
                self.expect(&[0x40, 2, 0, 20]).await;
            }
            Qos::ExactlyOnce => {
                self.send(&Packet::Publish(Publish::new(message, Some(id(21)))))
                    .await;
                self.expect(&[0x50, 2, 0, 21]).await;
                self.send_bytes(&[0x62, 2, 0, 21]).await;
                self.expect(&[0x70, 2, 0, 21]).await;
            }
        }
    }

    /// Publishes a QoS 1 message.
    async fn say(&mut self, topic: &str, payload: &str) {
        self.publish(message(topic, payload, AT_LEAST_ONCE)).await;
    }

    /// Sends DISCONNECT and waits until the server closes.
    async fn leave(mut self) {
        self.send_bytes(&DISCONNECT).await;
        self.expect_end().await;
    }

    /// Closes the connection without DISCONNECT and waits until the server has closed it too.
    async fn vanish(mut self) {
        self.packets.stream.shutdown().await.unwrap();
        while self.read().await {}
    }

    /// `false`: the server has closed the connection.
    async fn read(&mut self) -> bool {
        match self.packets.fill().await {
            Err(ClientError::Broken(_)) => false,
            other => other.unwrap(),
        }
    }
}

/// A packet of fewer than 128 bytes.
fn framed(first: u8, body: &[u8]) -> Vec<u8> {
    let len = u8::try_from(body.len()).unwrap();
    assert!(len < 128);
    [&[first, len][..], body].concat()
}

/// A string with its length in front.
fn field(text: &str) -> Vec<u8> {
    let len = u16::try_from(text.len()).unwrap();
    [&len.to_be_bytes()[..], text.as_bytes()].concat()
}

fn payload_of(publish: &Publish) -> String {
    String::from_utf8(publish.payload.to_vec()).unwrap()
}

fn topic_of(publish: &Publish) -> &str {
    publish.topic.name().unwrap().as_str()
}
