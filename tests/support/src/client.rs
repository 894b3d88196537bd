//! An MQTT client that works packet by packet, over any stream.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use bytes::BytesMut;
use tessera_mqtt::{
    ConnAck, Connect, DecodeError, DecodeLimits, Decoder, EncodeError, Packet, ProtocolVersion,
    encode,
};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::time::error::Elapsed;
use tokio::time::timeout;

/// Where the server's bytes come from: a stream of tokio, WebSocket frames, or a simulated connection.
pub trait ByteSource {
    /// Waits for bytes, and appends them. Returns `false` at the end of the connection.
    fn read_bytes(&mut self, into: &mut BytesMut) -> impl Future<Output = io::Result<bool>> + Send;
}

/// Where the client's bytes go.
pub trait ByteSink {
    /// Sends all of them.
    fn write_bytes(&mut self, bytes: &[u8]) -> impl Future<Output = io::Result<()>> + Send;
}

impl<S: AsyncRead + Send + Unpin> ByteSource for S {
    async fn read_bytes(&mut self, into: &mut BytesMut) -> io::Result<bool> {
        Ok(self.read_buf(into).await? > 0)
    }
}

impl<S: AsyncWrite + Send + Unpin> ByteSink for S {
    async fn write_bytes(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.write_all(bytes).await?;
        self.flush().await
    }
}

/// Why a packet was not sent or received.
#[derive(Debug, thiserror::Error)]
pub enum ClientError {
    #[error("the broker closed the connection")]
    Closed,
    #[error(transparent)]
    Broken(#[from] io::Error),
    #[error("the broker sent nothing in time")]
    TimedOut(#[from] Elapsed),
    #[error("CONNECT was answered with {0:?}")]
    NoConnAck(Box<Packet>),
    #[error(transparent)]
    Encode(#[from] EncodeError),
    #[error(transparent)]
    Decode(#[from] DecodeError),
}

/// The client's end of a connection.
#[derive(Debug)]
pub struct PacketClient<S = TcpStream> {
    pub stream: S,
    /// Bytes that have arrived, and are not yet decoded.
    pub unread: BytesMut,
    decoder: Decoder,
    version: ProtocolVersion,
    read_timeout: Option<Duration>,
}

impl PacketClient {
    /// Opens a TCP connection, and sends nothing.
    pub async fn open(address: SocketAddr, version: ProtocolVersion) -> io::Result<Self> {
        let stream = TcpStream::connect(address).await?;
        // With Nagle's algorithm, a packet that follows a PUBACK waits 40 ms for a delayed acknowledgement of TCP.
        stream.set_nodelay(true)?;
        Ok(Self::new(stream, version))
    }
}

impl<S> PacketClient<S> {
    /// A client with the codec's default limits. It has no timeout, to which a paused clock would jump.
    pub fn new(stream: S, version: ProtocolVersion) -> Self {
        Self {
            stream,
            unread: BytesMut::new(),
            decoder: Decoder::client(version, DecodeLimits::default()),
            version,
            read_timeout: None,
        }
    }

    /// Bounds each wait for bytes.
    #[must_use]
    pub const fn with_read_timeout(mut self, limit: Duration) -> Self {
        self.read_timeout = Some(limit);
        self
    }

    /// Sets the protocol version, and the limits for the server's packets, for everything that follows.
    pub fn speak(&mut self, version: ProtocolVersion, limits: DecodeLimits) {
        self.version = version;
        self.decoder = Decoder::client(version, limits);
    }

    /// The protocol version that it speaks.
    pub const fn version(&self) -> ProtocolVersion {
        self.version
    }

    /// The next packet, if it has arrived already.
    pub fn buffered(&mut self) -> Result<Option<Packet>, DecodeError> {
        self.decoder.decode(&mut self.unread)
    }
}

impl<S: ByteSource> PacketClient<S> {
    /// Waits for more bytes. Returns `false` at the end of the connection. Cancel safe if the stream is.
    pub async fn fill(&mut self) -> Result<bool, ClientError> {
        let read = self.stream.read_bytes(&mut self.unread);
        Ok(match self.read_timeout {
            Some(limit) => timeout(limit, read).await??,
            None => read.await?,
        })
    }

    /// Waits for the next packet.
    pub async fn next(&mut self) -> Result<Packet, ClientError> {
        loop {
            if let Some(packet) = self.buffered()? {
                return Ok(packet);
            }
            if !self.fill().await? {
                return Err(ClientError::Closed);
            }
        }
    }

    /// The same, but `None` if the server has closed or reset the connection.
    pub async fn next_or_end(&mut self) -> Result<Option<Packet>, ClientError> {
        match self.next().await {
            Err(ClientError::Closed | ClientError::Broken(_)) => Ok(None),
            other => other.map(Some),
        }
    }

    /// Waits for the next packet, which must be a CONNACK. It may be a refusal.
    pub async fn connack(&mut self) -> Result<ConnAck, ClientError> {
        let packet = self.next().await?;
        let Packet::ConnAck(connack) = packet else {
            return Err(ClientError::NoConnAck(Box::new(packet)));
        };
        Ok(*connack)
    }
}

impl<S: ByteSink> PacketClient<S> {
    /// Sends a packet without waiting for an answer.
    pub async fn send(&mut self, packet: &Packet) -> Result<(), ClientError> {
        self.send_all(std::slice::from_ref(packet)).await
    }

    /// Sends all packets with one write.
    pub async fn send_all(&mut self, packets: &[Packet]) -> Result<(), ClientError> {
        let mut bytes = BytesMut::new();
        for packet in packets {
            encode(packet, self.version, &mut bytes)?;
        }
        Ok(self.stream.write_bytes(&bytes).await?)
    }
}

impl<S: ByteSource + ByteSink> PacketClient<S> {
    /// Sends CONNECT, and returns the CONNACK.
    pub async fn connect(&mut self, connect: Connect) -> Result<ConnAck, ClientError> {
        self.send(&Packet::Connect(Box::new(connect))).await?;
        self.connack().await
    }
}
