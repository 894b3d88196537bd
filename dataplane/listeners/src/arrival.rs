//! What a connection goes through before MQTT. Each part has a time limit.

use std::fmt;
use std::future::Future;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use ipnet::IpNet;
use tessera_frontend::{DeviceStream, Peer};
use tessera_http_server::ProxyError;
use tokio::net::TcpStream;
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore};
use tokio::time::Instant;

use crate::first_bytes::{FIRST_BYTES, Protocol};
use crate::http::{HttpConnection, is_for_websocket};
use crate::listen_on::{Carrier, ListenOn};
use crate::options::ListenerOptions;
use crate::proxy;
use crate::server::DeviceServer;
use crate::tls::{TlsDevice, TlsPort};
use crate::tls_failures::{TlsFailure, TlsFailures};
use crate::websocket::{self, WebSocketDevice, WebSocketError};
use crate::{peer, tls};

/// Connections of one port that may be on their way to MQTT at once.
const ARRIVALS_MAX: usize = 16_384;
/// How long a client may say nothing.
const SILENCE_MAX: Duration = Duration::from_secs(10);
/// The same before a TLS handshake: a small device computes its first key after it has connected.
const SILENCE_MAX_BEFORE_TLS: Duration = Duration::from_secs(30);
/// The same while there are too many connections.
const SILENCE_MAX_IF_FULL: Duration = Duration::from_secs(1);
/// Pause before silent connections are closed again, if that made no room.
const FULL_PAUSE: Duration = Duration::from_millis(100);
/// How long a proxy may take to send its header.
const PROXY_HEADER_MAX: Duration = Duration::from_secs(5);
/// How long the TLS handshake may take. Over a slow modem it needs 30 s.
const TLS_HANDSHAKE_MAX: Duration = Duration::from_secs(60);
/// The same while there are too many connections.
const TLS_HANDSHAKE_MAX_IF_FULL: Duration = Duration::from_secs(10);

/// The connections of one port on their way to MQTT.
#[derive(Debug)]
pub(crate) struct Arrivals<S> {
    options: ListenerOptions,
    tls: Option<Arc<TlsPort>>,
    failures: Arc<TlsFailures>,
    server: S,
    permits: Arc<Semaphore>,
    /// Wakes those that are silent or slow: there are too many.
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
            permits: Arc::new(Semaphore::new(ARRIVALS_MAX)),
            full: Notify::new(),
        }
    }

    pub(crate) const fn on(&self) -> ListenOn {
        self.options.on
    }

    /// Waits until there is room for another connection. Who says nothing has to make room.
    pub(crate) async fn permit(&self) -> Option<OwnedSemaphorePermit> {
        loop {
            if let Ok(permit) = Arc::clone(&self.permits).try_acquire_owned() {
                return Some(permit);
            }
            self.close_silent();
            let freed = Arc::clone(&self.permits).acquire_owned();
            if let Ok(permit) = tokio::time::timeout(FULL_PAUSE, freed).await {
                return permit.ok();
            }
        }
    }

    /// Closes the connections that have said nothing for [`SILENCE_MAX_IF_FULL`], and those whose TLS handshake has
    /// taken [`TLS_HANDSHAKE_MAX_IF_FULL`].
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
        let http_proxies = self.read_proxy_header(&mut stream, &mut peer).await?;
        if let Some(name) = &self.options.server_name {
            peer::add_server_name(&mut peer, name);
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
        Box::pin(self.shake_hands(stream, peer, http_proxies)).await
    }

    /// Reads the header of the PROXY protocol if the connection is from a proxy.
    ///
    /// A proxy that speaks HTTP sends none, and names the device in its request. Only then are the port's proxies returned.
    /// Behind a PROXY header, the request is the device's own, and nothing in it is trusted.
    async fn read_proxy_header(
        &self,
        stream: &mut TcpStream,
        peer: &mut Peer,
    ) -> Result<&[IpNet], Refused> {
        let (proxies, address) = (&self.options.proxies[..], peer.address.ip());
        if !proxies.iter().any(|proxy| proxy.contains(&address)) {
            return Ok(&[]);
        }
        let reading = async {
            if self.on().carrier != Carrier::Tcp && !proxy::has_header(stream).await? {
                return Ok(proxies);
            }
            proxy::read_header(stream, peer).await.map(|()| &[][..])
        };
        Ok(within(PROXY_HEADER_MAX, Phase::ProxyHeader, reading).await??)
    }

    /// Waits for the client's first bytes, without a buffer.
    async fn first_bytes(&self, stream: &TcpStream) -> Result<Protocol, Refused> {
        let mut first = [0; FIRST_BYTES];
        let limit = match self.on().carrier.is_encrypted() {
            true => SILENCE_MAX_BEFORE_TLS,
            false => SILENCE_MAX,
        };
        tokio::select! {
            biased;
            read = stream.peek(&mut first) => protocol_of(&first[..read?]),
            _ = self.overdue(limit, SILENCE_MAX_IF_FULL) => Err(Refused::Silent),
        }
    }

    /// Waits for `limit`, or for `limit_if_full` if room is needed. Returns the one that has passed.
    async fn overdue(&self, limit: Duration, limit_if_full: Duration) -> Duration {
        let since = Instant::now();
        let room_is_needed = async {
            loop {
                self.full.notified().await;
                if since.elapsed() >= limit_if_full {
                    return limit_if_full;
                }
            }
        };
        let passed = tokio::time::timeout(limit, room_is_needed).await;
        passed.unwrap_or(limit)
    }

    async fn shake_hands(
        &self,
        stream: TcpStream,
        mut peer: Peer,
        http_proxies: &[IpNet],
    ) -> Result<(), Refused> {
        let Some(tls) = &self.tls else {
            let mut first = [0; FIRST_BYTES];
            let len = stream.peek(&mut first).await?;
            let is_websocket = is_for_websocket(&first[..len]);
            return self
                .serve_http(stream, is_websocket, peer, http_proxies)
                .await;
        };
        let mut device = tokio::select! {
            biased;
            device = tls.accept(stream, &mut peer) => device?,
            limit = self.overdue(TLS_HANDSHAKE_MAX, TLS_HANDSHAKE_MAX_IF_FULL) => {
                return Err(Refused::TooSlow { phase: Phase::Tls, limit });
            }
        };
        if self.speaks_http(&mut device).await? {
            let is_websocket = is_for_websocket(device.peek().await?);
            return self
                .serve_http(device, is_websocket, peer, http_proxies)
                .await;
        }
        if !http_proxies.is_empty() {
            return Err(ProxyError::Missing.into());
        }
        self.server.serve(device, peer);
        Ok(())
    }

    /// Each encrypted port serves MQTT and HTTP. The first bytes decide, because few devices use ALPN. Whoever speaks
    /// neither gets the answer of the protocol that the port is named for.
    async fn speaks_http(&self, device: &mut TlsDevice) -> Result<bool, Refused> {
        let first = tokio::time::timeout(SILENCE_MAX, device.peek()).await;
        let found = protocol_of(first.map_err(|_elapsed| Refused::Silent)??)?;
        Ok(match self.on().carrier {
            Carrier::Tcp | Carrier::Tls => found == Protocol::Http,
            Carrier::WebSocket | Carrier::SecureWebSocket => found != Protocol::Mqtt,
        })
    }

    async fn serve_http(
        &self,
        stream: impl DeviceStream,
        is_websocket: bool,
        mut peer: Peer,
        http_proxies: &[IpNet],
    ) -> Result<(), Refused> {
        if !is_websocket {
            let connection = HttpConnection::new(stream, peer, http_proxies);
            Box::pin(self.server.serve_http(connection)).await;
            return Ok(());
        }
        let accepting = WebSocketDevice::accept(stream, &mut peer, http_proxies);
        let device = within(websocket::HANDSHAKE_MAX, Phase::WebSocket, accepting).await??;
        self.server.serve(device, peer);
        Ok(())
    }
}

fn protocol_of(first: &[u8]) -> Result<Protocol, Refused> {
    match first {
        [] => Err(Refused::Gone),
        first => Ok(Protocol::of(first)),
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
    async fn a_slow_handshake_has_less_time_if_room_is_needed() {
        let options = ListenerOptions::new("mqtts://127.0.0.1:0".parse().unwrap(), Vec::new());
        let arrivals = Arrivals::new(options, Default::default(), Nobody);
        let overdue = || arrivals.overdue(TLS_HANDSHAKE_MAX, TLS_HANDSHAKE_MAX_IF_FULL);
        for (full_after, expected) in [(9, TLS_HANDSHAKE_MAX), (10, TLS_HANDSHAKE_MAX_IF_FULL)] {
            let (begin, full_after) = (Instant::now(), Duration::from_secs(full_after));
            let filling = async {
                tokio::time::sleep(full_after).await;
                arrivals.close_silent();
            };
            let (limit, ()) = tokio::join!(overdue(), filling);
            assert_eq!(
                (limit, begin.elapsed().as_secs()),
                (expected, expected.as_secs())
            );
        }
    }

    #[tokio::test(start_paused = true)]
    async fn if_there_are_too_many_connections_those_that_say_nothing_make_room() {
        let on = "mqtt://127.0.0.1:0".parse().unwrap();
        let arrivals = Arc::new(Arrivals {
            permits: Arc::new(Semaphore::new(2)),
            ..Arrivals::new(
                ListenerOptions::new(on, Vec::new()),
                Default::default(),
                Nobody,
            )
        });
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut clients = Vec::new();
        for _ in 0..2 {
            let permit = arrivals.permit().await;
            let client = TcpStream::connect(listener.local_addr().unwrap()).await;
            clients.push(client.unwrap());
            let (stream, address) = listener.accept().await.unwrap();
            let arrivals = Arc::clone(&arrivals);
            tokio::spawn(async move {
                arrivals.take(stream, address).await;
                drop(permit);
            });
        }
        let begin = Instant::now();
        assert!(arrivals.permit().await.is_some());
        let waited = begin.elapsed();
        drop(clients);
        assert!(
            waited >= SILENCE_MAX_IF_FULL && waited < SILENCE_MAX / 2,
            "{waited:?}"
        );
    }
}
