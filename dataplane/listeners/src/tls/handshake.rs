//! One TLS handshake, with settings that fit the client.

use std::io::{self, ErrorKind};
use std::sync::Arc;

use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpStream;
use tokio_rustls::rustls::server::{Accepted, Acceptor, ProducesTickets, ServerConfig};
use tokio_rustls::server::{StartHandshake, TlsStream};

use super::hello::{ClientLimits, one_record_per_message};

/// The ALPN name of MQTT.
pub(super) const MQTT: &[u8] = b"mqtt";
/// The ALPN name that WebSocket clients offer.
pub(super) const HTTP: &[u8] = b"http/1.1";
/// Bytes of a record's header. rustls counts them in `max_fragment_size`.
const RECORD_HEADER_BYTES: usize = 5;
/// Bytes of a `ClientHello` that are searched for the client's limits. Usual ones have less than 2 KiB.
const HELLO_BYTES_MAX: usize = 16 * 1024;

/// The settings of a port, from which those of a connection are derived.
#[derive(Debug)]
pub(super) struct Configs {
    pub(super) usual: Arc<ServerConfig>,
    /// For clients that offer HTTP and not MQTT, such as browsers.
    pub(super) for_http: Arc<ServerConfig>,
    /// Issues no tickets, so that sessions are stored in the server.
    pub(super) no_tickets: Arc<dyn ProducesTickets>,
}

impl Configs {
    pub(super) async fn accept(&self, mut stream: TcpStream) -> io::Result<TlsStream<TcpStream>> {
        let (hello, limits) = read_hello(&mut stream).await?;
        let config = self.for_client(&hello, limits);
        let mut flight = Vec::new();
        let start = StartHandshake::from_parts(hello, stream);
        let mut accepting = start.into_stream_with(config, |connection| {
            if limits.record_bytes_max.is_some() {
                while connection
                    .write_tls(&mut flight)
                    .is_ok_and(|bytes| bytes > 0)
                {}
            }
        });
        if let Some(stream) = accepting.get_mut() {
            stream.write_all(&one_record_per_message(&flight)).await?;
        }
        accepting.await
    }

    /// Most clients share the port's settings. Others get a copy.
    fn for_client(&self, hello: &Accepted, limits: ClientLimits) -> Arc<ServerConfig> {
        let hello = hello.client_hello();
        let offers = |name| {
            hello
                .alpn()
                .is_some_and(|mut all| all.any(|one| one == name))
        };
        let is_http = offers(HTTP) && !offers(MQTT);
        let mut config = Arc::clone(if is_http { &self.for_http } else { &self.usual });
        // Firmware for other clouds offers their names. rustls refuses those unless the server has no names at all.
        if hello.alpn().is_some() && !is_http && !offers(MQTT) {
            Arc::make_mut(&mut config).alpn_protocols.clear();
        }
        if limits.is_embedded {
            Arc::make_mut(&mut config).send_tls13_tickets = 0;
        }
        if let Some(bytes) = limits.record_bytes_max {
            let config = Arc::make_mut(&mut config);
            config.max_fragment_size = Some(usize::from(bytes) + RECORD_HEADER_BYTES);
            // A ticket holds the client's certificates, so it may not fit into a record.
            config.ticketer = Arc::clone(&self.no_tickets);
            config.send_tls13_tickets = 0;
        }
        config
    }
}

/// Lets rustls read the `ClientHello`, and reads the client's limits from the same bytes.
async fn read_hello(stream: &mut TcpStream) -> io::Result<(Accepted, ClientLimits)> {
    let (mut acceptor, mut received) = (Acceptor::default(), Vec::new());
    let (error, mut alert) = loop {
        stream.readable().await?;
        match acceptor.read_tls(&mut Recording(stream, &mut received)) {
            Ok(0) => return Err(ErrorKind::UnexpectedEof.into()),
            Err(error) if error.kind() == ErrorKind::WouldBlock => continue,
            read => read?,
        };
        match acceptor.accept() {
            Ok(Some(hello)) => return Ok((hello, ClientLimits::of(&received))),
            Ok(None) => {}
            Err(refused) => break refused,
        }
    };
    let mut bytes = Vec::new();
    alert.write_all(&mut bytes)?;
    // The reason for the refusal matters more than whether the client still listens.
    drop(stream.write_all(&bytes).await);
    Err(io::Error::new(ErrorKind::InvalidData, error))
}

/// Reads without waiting, and keeps a copy of the first [`HELLO_BYTES_MAX`].
struct Recording<'a>(&'a TcpStream, &'a mut Vec<u8>);

impl io::Read for Recording<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let Self(stream, received) = self;
        let length = stream.try_read(buffer)?;
        let room = HELLO_BYTES_MAX - received.len();
        received.extend(&buffer[..length.min(room)]);
        Ok(length)
    }
}
