//! What a connection goes through before MQTT. Each part has a time limit.

use std::fmt;
use std::future::Future;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use tessera_frontend::{DeviceStream, Peer};
use tokio::net::TcpStream;
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore};
use tokio::time::Instant;

use crate::first_bytes::{FIRST_BYTES, Protocol};
use crate::listen_on::{Carrier, ListenOn};
use crate::options::ListenerOptions;
use crate::proxy::{self, ProxyError};
use crate::server::DeviceServer;
use crate::tls::TlsPort;
use crate::tls_failures::{TlsFailure, TlsFailures};
use crate::websocket::{WebSocketDevice, WebSocketError};
use crate::{peer, tls};

/// Connections of one port that may be on their way to MQTT at once.
const ARRIVALS_MAX: usize = 16_384;
/// How long a client may say nothing.
const SILENCE_MAX: Duration = Duration::from_secs(10);
/// The same while there are too many connections.
const SILENCE_MAX_IF_FULL: Duration = Duration::from_secs(1);
/// Pause before silent connections are closed again, if that made no room.
const FULL_PAUSE: Duration = Duration::from_millis(100);
/// How long a proxy may take to send its header.
const PROXY_HEADER_MAX: Duration = Duration::from_secs(5);
/// How long the handshake of TLS may take, and that of WebSocket.
const HANDSHAKE_MAX: Duration = Duration::from_secs(10);

/// The connections of one port on their way to MQTT.
#[derive(Debug)]
pub(crate) struct Arrivals<S> {
    options: ListenerOptions,
    tls: Option<Arc<TlsPort>>,
    failures: Arc<TlsFailures>,
    server: S,
    places: Arc<Semaphore>,
    /// Wakes those that have said nothing yet: there are too many.
    full: Notify,
}

/// Why a connection did not come to MQTT.
#[derive(Debug, thiserror::Error)]
enum Refused {
    #[error("the client said nothing for too long")]
    Silent,
    #[error("the client closed the connection and had said nothing")]
    Gone,
    #[error("this port is for {expected}, and the client seems to speak {found}")]
    OtherProtocol { expected: Protocol, found: Protocol },
    #[error("{phase} took longer than {limit:?}")]
    TooSlow { phase: Phase, limit: Duration },
    #[error(transparent)]
    Network(#[from] io::Error),
    #[error("PROXY header: {0}")]
    Proxy(#[from] ProxyError),
    #[error("TLS: {0}")]
    Tls(#[from] tls::HandshakeError),
    #[error("WebSocket: {0}")]
    WebSocket(#[from] WebSocketError),
}

/// What may take too long.
#[derive(Debug, Clone, Copy)]
enum Phase {
    ProxyHeader,
    Tls,
    WebSocket,
}

impl fmt::Display for Phase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::ProxyHeader => "the PROXY header",
            Self::Tls => "the TLS handshake",
            Self::WebSocket => "the WebSocket handshake",
        })
    }
}

impl Refused {
    /// Why the TLS handshake failed, if it did.
    fn of_tls(&self) -> Option<TlsFailure> {
        match self {
            Self::OtherProtocol {
                expected: Protocol::Tls,
                ..
            } => Some(TlsFailure::NotTls),
            Self::TooSlow {
                phase: Phase::Tls, ..
            } => Some(TlsFailure::TimedOut),
            Self::Tls(tls::HandshakeError::Failed(error)) => Some(TlsFailure::of_io(error)),
            Self::Tls(tls::HandshakeError::NotAccepted(_)) => Some(TlsFailure::ClientCertificate),
            Self::Silent
            | Self::Gone
            | Self::OtherProtocol { .. }
            | Self::TooSlow { .. }
            | Self::Network(_)
            | Self::Proxy(_)
            | Self::WebSocket(_) => None,
        }
    }
}

impl<S: DeviceServer> Arrivals<S> {
    pub(crate) fn new(
        options: ListenerOptions,
        (tls, failures): (Option<Arc<TlsPort>>, Arc<TlsFailures>),
        server: S,
    ) -> Self {
        Self {
            options,
            tls,
            failures,
            server,
            places: Arc::new(Semaphore::new(ARRIVALS_MAX)),
            full: Notify::new(),
        }
    }

    pub(crate) const fn on(&self) -> ListenOn {
        self.options.on
    }

    /// Waits until there is room for another connection. Who says nothing has to make room.
    pub(crate) async fn place(&self) -> Option<OwnedSemaphorePermit> {
        loop {
            if let Ok(place) = Arc::clone(&self.places).try_acquire_owned() {
                return Some(place);
            }
            self.close_silent();
            let freed = Arc::clone(&self.places).acquire_owned();
            if let Ok(place) = tokio::time::timeout(FULL_PAUSE, freed).await {
                return place.ok();
            }
        }
    }

    /// Closes the connections that have said nothing for [`SILENCE_MAX_IF_FULL`].
    pub(crate) fn close_silent(&self) {
        self.full.notify_waiters();
    }

    /// Leads a connection to the server.
    pub(crate) async fn take(&self, stream: TcpStream, address: SocketAddr) {
        if let Err(error) = self.connect(stream, address).await {
            if let Some(reason) = error.of_tls() {
                self.failures.count(reason);
            }
            tracing::debug!(peer = %address, on = %self.on(), %error, "closed before MQTT");
        }
    }

    async fn connect(&self, mut stream: TcpStream, address: SocketAddr) -> Result<(), Refused> {
        let mut peer = peer::at(address);
        let proxies = &self.options.proxies;
        if proxies
            .iter()
            .any(|proxy| proxy.contains(&peer.address.ip()))
        {
            let reading = proxy::read_header(&mut stream, &mut peer);
            within(PROXY_HEADER_MAX, Phase::ProxyHeader, reading).await??;
        }
        let found = self.first_bytes(&stream).await?;
        let expected = expected(self.on().carrier);
        if found != expected {
            return Err(Refused::OtherProtocol { expected, found });
        }
        if self.on().carrier == Carrier::Tcp {
            self.server.serve(stream, peer);
            return Ok(());
        }
        // The handshakes need more memory than the wait for them, so they get it only now.
        Box::pin(self.shake_hands(stream, peer)).await
    }

    /// Waits for the client's first bytes, without a buffer.
    async fn first_bytes(&self, stream: &TcpStream) -> Result<Protocol, Refused> {
        let mut first = [0; FIRST_BYTES];
        tokio::select! {
            biased;
            read = stream.peek(&mut first) => match read? {
                0 => Err(Refused::Gone),
                length => Ok(Protocol::of(&first[..length])),
            },
            () = self.too_silent() => Err(Refused::Silent),
        }
    }

    async fn too_silent(&self) {
        let since = Instant::now();
        let made_room = async {
            loop {
                self.full.notified().await;
                if since.elapsed() >= SILENCE_MAX_IF_FULL {
                    return;
                }
            }
        };
        // An error means that the time is over.
        drop(tokio::time::timeout(SILENCE_MAX, made_room).await);
    }

    async fn shake_hands(&self, stream: TcpStream, mut peer: Peer) -> Result<(), Refused> {
        let Some(tls) = &self.tls else {
            return self.enter(stream, peer).await;
        };
        let accepting = tls.accept(stream, &mut peer);
        let device = within(HANDSHAKE_MAX, Phase::Tls, accepting).await??;
        self.enter(device, peer).await
    }

    /// The last handshake, if there is another one.
    async fn enter(&self, stream: impl DeviceStream, mut peer: Peer) -> Result<(), Refused> {
        match self.on().carrier {
            Carrier::Tcp | Carrier::Tls => self.server.serve(stream, peer),
            Carrier::WebSocket | Carrier::SecureWebSocket => {
                let accepting = WebSocketDevice::accept(stream, &mut peer);
                let device = within(HANDSHAKE_MAX, Phase::WebSocket, accepting).await??;
                self.server.serve(device, peer);
            }
        }
        Ok(())
    }
}

/// What the first bytes on a port must be.
const fn expected(carrier: Carrier) -> Protocol {
    match carrier {
        Carrier::Tcp => Protocol::Mqtt,
        Carrier::Tls | Carrier::SecureWebSocket => Protocol::Tls,
        Carrier::WebSocket => Protocol::Http,
    }
}

async fn within<T>(
    limit: Duration,
    phase: Phase,
    work: impl Future<Output = T>,
) -> Result<T, Refused> {
    let outcome = tokio::time::timeout(limit, work).await;
    outcome.map_err(|_elapsed| Refused::TooSlow { phase, limit })
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpListener;

    use super::*;

    #[derive(Clone)]
    struct Nobody;

    impl DeviceServer for Nobody {
        fn serve(&self, _stream: impl DeviceStream, _peer: Peer) {}
    }

    #[tokio::test(start_paused = true)]
    async fn if_there_are_too_many_connections_those_that_say_nothing_make_room() {
        let on = "mqtt://127.0.0.1:0".parse().unwrap();
        let arrivals = Arc::new(Arrivals {
            places: Arc::new(Semaphore::new(2)),
            ..Arrivals::new(
                ListenerOptions::new(on, Vec::new()),
                Default::default(),
                Nobody,
            )
        });
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut clients = Vec::new();
        for _ in 0..2 {
            let place = arrivals.place().await;
            let client = TcpStream::connect(listener.local_addr().unwrap()).await;
            clients.push(client.unwrap());
            let (stream, address) = listener.accept().await.unwrap();
            let arrivals = Arc::clone(&arrivals);
            tokio::spawn(async move {
                arrivals.take(stream, address).await;
                drop(place);
            });
        }
        let begin = Instant::now();
        assert!(arrivals.place().await.is_some());
        let waited = begin.elapsed();
        drop(clients);
        assert!(
            waited >= SILENCE_MAX_IF_FULL && waited < SILENCE_MAX / 2,
            "{waited:?}"
        );
    }
}
