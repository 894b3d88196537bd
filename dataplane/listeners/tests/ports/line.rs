//! A device's connection over any kind of port, byte by byte as a test wants it.

use std::io::{self, ErrorKind};

use bytes::BytesMut;
use tessera_listeners::Carrier;
use tessera_mqtt::{
    Message, Packet, PacketId, ProtocolVersion, Publish, Qos, ReasonCode, Subscribe,
    SubscribeFilter, SubscriptionOptions, TopicName, encode,
};
use tessera_test_support::client::{ByteSink, ByteSource, PacketClient};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::broker::{Broker, connect};
use crate::client::TIMEOUT;
use crate::names::request;

/// First bytes of WebSocket frames that are whole messages.
pub(crate) const BINARY: u8 = 0x82;
pub(crate) const PING: u8 = 0x89;
const CLOSE: u8 = 0x88;
const PONG: u8 = 0x8A;

pub(crate) trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}
impl<S: AsyncRead + AsyncWrite + Send + Unpin> Stream for S {}

/// A connection that has come as far as MQTT.
pub(crate) struct Line {
    pub(crate) stream: Box<dyn Stream>,
    has_frames: bool,
    /// With which code the server has closed the WebSocket.
    pub(crate) close_code: Option<u16>,
    /// Bytes of the answers to pings of WebSocket.
    pub(crate) pong_bytes: usize,
}

impl Line {
    pub(crate) async fn open(broker: &Broker, carrier: Carrier) -> Self {
        let stream = TcpStream::connect(broker.address(carrier)).await.unwrap();
        Self::over(broker, carrier, stream).await
    }

    /// The same over a connection to the port.
    pub(crate) async fn over(broker: &Broker, carrier: Carrier, stream: TcpStream) -> Self {
        // Otherwise small writes are joined, and each connection waits 40 ms for an acknowledgement.
        stream.set_nodelay(true).unwrap();
        let mut stream = secured(broker, carrier, stream).await;
        let has_frames = matches!(carrier, Carrier::WebSocket | Carrier::SecureWebSocket);
        if has_frames {
            let answer = request(&mut stream, "localhost").await;
            assert!(answer.contains("101"), "{answer}");
        }
        Self {
            stream,
            has_frames,
            close_code: None,
            pong_bytes: 0,
        }
    }

    /// Sends bytes of MQTT. An error: the server has closed the connection.
    pub(crate) async fn send(&mut self, bytes: &[u8]) -> io::Result<()> {
        if self.has_frames {
            return self.send_raw(&frame(BINARY, bytes)).await;
        }
        self.send_raw(bytes).await
    }

    /// Sends bytes as they are.
    pub(crate) async fn send_raw(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.stream.write_all(bytes).await?;
        self.stream.flush().await
    }

    /// The next bytes of MQTT. None: the server has closed the connection.
    pub(crate) async fn receive(&mut self) -> Vec<u8> {
        let received = timeout(TIMEOUT, self.try_receive()).await;
        received.unwrap().unwrap_or_default()
    }

    async fn try_receive(&mut self) -> io::Result<Vec<u8>> {
        if !self.has_frames {
            let mut bytes = Vec::with_capacity(4_096);
            self.stream.read_buf(&mut bytes).await?;
            return Ok(bytes);
        }
        loop {
            let (first, payload) = self.read_frame().await?;
            match first {
                BINARY => return Ok(payload),
                PONG => self.pong_bytes += payload.len(),
                CLOSE => {
                    let code = payload.first_chunk::<2>();
                    self.close_code = code.map(|code| u16::from_be_bytes(*code));
                }
                other => return Err(io::Error::new(ErrorKind::InvalidData, other.to_string())),
            }
        }
    }

    async fn read_frame(&mut self) -> io::Result<(u8, Vec<u8>)> {
        let first = self.stream.read_u8().await?;
        let length = match self.stream.read_u8().await? {
            126 => u64::from(self.stream.read_u16().await?),
            127 => self.stream.read_u64().await?,
            length => length.into(),
        };
        let mut payload = vec![0; usize::try_from(length).unwrap()];
        self.stream.read_exact(&mut payload).await?;
        Ok((first, payload))
    }

    /// All bytes of MQTT until the server closes the connection.
    pub(crate) async fn receive_to_end(&mut self) -> Vec<u8> {
        let mut all = Vec::new();
        loop {
            let bytes = self.receive().await;
            if bytes.is_empty() {
                return all;
            }
            all.extend(bytes);
        }
    }
}

impl ByteSource for Line {
    async fn read_bytes(&mut self, into: &mut BytesMut) -> io::Result<bool> {
        let bytes = self.receive().await;
        into.extend_from_slice(&bytes);
        Ok(!bytes.is_empty())
    }
}

impl ByteSink for Line {
    async fn write_bytes(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.send(bytes).await
    }
}

/// The connection after the handshake of TLS, if the port has one.
pub(crate) async fn secured(
    broker: &Broker,
    carrier: Carrier,
    stream: TcpStream,
) -> Box<dyn Stream> {
    match carrier {
        Carrier::Tcp | Carrier::WebSocket => Box::new(stream),
        Carrier::Tls | Carrier::SecureWebSocket => {
            let shaking = broker.client.handshake(stream, "localhost");
            Box::new(shaking.await.unwrap().0)
        }
    }
}

/// A frame of a client. Its mask is 0, so that the payload stays as it is.
pub(crate) fn frame(first: u8, payload: &[u8]) -> Vec<u8> {
    let length = payload.len();
    let mut bytes = vec![first];
    match (u8::try_from(length), u16::try_from(length)) {
        (Ok(short @ ..=125), _) => bytes.push(0x80 | short),
        (_, Ok(middle)) => {
            bytes.push(0x80 | 126);
            bytes.extend(middle.to_be_bytes());
        }
        _ => {
            bytes.push(0x80 | 127);
            bytes.extend(u64::try_from(length).unwrap().to_be_bytes());
        }
    }
    bytes.extend([0; 4]);
    bytes.extend(payload);
    bytes
}

pub(crate) fn bytes_of(packet: &Packet, version: ProtocolVersion) -> Vec<u8> {
    let mut bytes = BytesMut::new();
    encode(packet, version, &mut bytes).unwrap();
    bytes.to_vec()
}

/// A client that does everything right, and sends messages to itself.
pub(crate) struct Neighbour {
    packets: PacketClient<Line>,
    topic: String,
}

impl Neighbour {
    pub(crate) async fn connect(broker: &Broker, carrier: Carrier, name: &str) -> Self {
        let topic = format!("{name}/{carrier:?}");
        let mut packets = PacketClient::new(Line::open(broker, carrier).await, ProtocolVersion::V5);
        let connack = packets.connect(connect(ProtocolVersion::V5, &topic)).await;
        assert!(
            matches!(&connack, Ok(connack) if connack.reason == ReasonCode::Success),
            "{topic}: {connack:?}"
        );
        let filter = topic.as_str().try_into().unwrap();
        let filter = SubscribeFilter::new(filter, SubscriptionOptions::new(Qos::AtMostOnce));
        let subscribe = Subscribe::new(PacketId::new(1).unwrap(), vec![filter]);
        packets.send(&Packet::Subscribe(subscribe)).await.unwrap();
        assert!(matches!(packets.next().await.unwrap(), Packet::SubAck(_)));
        Self { packets, topic }
    }

    /// Sends itself a message and gets it.
    pub(crate) async fn exchange(&mut self) {
        let topic = TopicName::try_from(self.topic.as_str()).unwrap();
        let message = Message::new(topic, "hello");
        let publish = Packet::Publish(Publish::new(message, None));
        self.packets.send(&publish).await.unwrap();
        let back = self.packets.next().await;
        assert!(
            matches!(&back, Ok(Packet::Publish(back)) if back.payload == "hello"),
            "{}: {back:?}",
            self.topic
        );
    }
}
