//! The socket of a client, with or without TLS.

use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use mio::net::TcpStream;
use socket2::{Domain, Socket, Type};
use tokio_rustls::rustls::{ClientConnection, StreamOwned};

use super::websocket;
use crate::compare::broker::{Carrier, Port};

/// How long an answer to a handshake may take.
const HANDSHAKE_MAX: Duration = Duration::from_secs(30);

/// Reads and writes do not block.
#[derive(Debug)]
pub(crate) enum Stream {
    Plain(TcpStream),
    Tls(Box<StreamOwned<ClientConnection, TcpStream>>),
}

impl Stream {
    /// Connects, and does the handshakes that come before MQTT.
    pub(crate) fn open(source: Ipv4Addr, broker: &Port) -> anyhow::Result<Self> {
        let socket = connect(source, broker.address)?;
        let stream = match &broker.carrier {
            Carrier::Tcp => Self::Plain(without_blocking(socket)?),
            Carrier::WebSocket => {
                websocket::shake_hands(&socket, broker.address)?;
                Self::Plain(without_blocking(socket)?)
            }
            Carrier::Tls(client) => {
                let StreamOwned { conn, sock, .. } = client.shake_hands(socket, broker.address)?;
                let stream = StreamOwned::new(conn, without_blocking(sock)?);
                Self::Tls(Box::new(stream))
            }
        };
        Ok(stream)
    }

    pub(crate) fn socket(&mut self) -> &mut TcpStream {
        match self {
            Self::Plain(socket) => socket,
            Self::Tls(stream) => &mut stream.sock,
        }
    }

    /// Whether a read that did not fill its buffer has left nothing. With TLS, each read returns only a part.
    pub(crate) const fn reads_all(&self) -> bool {
        matches!(self, Self::Plain(_))
    }
}

impl Read for Stream {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        match self {
            Self::Plain(socket) => socket.read(buffer),
            Self::Tls(stream) => stream.read(buffer),
        }
    }
}

impl Write for Stream {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match self {
            Self::Plain(socket) => socket.write(bytes),
            Self::Tls(stream) => stream.write(bytes),
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        match self {
            Self::Plain(socket) => socket.flush(),
            Self::Tls(stream) => stream.flush(),
        }
    }
}

/// Connects from an address of the loopback network, if the broker is in it. The socket blocks.
pub(crate) fn connect(source: Ipv4Addr, broker: SocketAddr) -> io::Result<std::net::TcpStream> {
    let socket = Socket::new(Domain::for_address(broker), Type::STREAM, None)?;
    if source != Ipv4Addr::LOCALHOST && broker.is_ipv4() && broker.ip().is_loopback() {
        socket.bind(&SocketAddr::from((source, 0)).into())?;
    }
    socket.connect(&broker.into())?;
    let stream = std::net::TcpStream::from(socket);
    stream.set_nodelay(true)?;
    stream.set_read_timeout(Some(HANDSHAKE_MAX))?;
    Ok(stream)
}

fn without_blocking(socket: std::net::TcpStream) -> io::Result<TcpStream> {
    socket.set_nonblocking(true)?;
    Ok(TcpStream::from_std(socket))
}
