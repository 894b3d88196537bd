//! The connections of an HTTP port, bounded in number and time.

mod waiting;

use std::fmt;
use std::io::Cursor;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use http_body_util::BodyExt as _;
use hyper::Request;
use hyper::body::{Body as _, Incoming};
use hyper::server::conn::http1;
use hyper::service::{Service as _, service_fn};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use tessera_outage::Outage;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio_rustls::TlsAcceptor;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use self::waiting::{OnDrop, Wait, WaitingConnections};
use crate::proxy;

/// How long a TLS handshake may take.
const HANDSHAKE_LIMIT: Duration = Duration::from_secs(10);
/// How long the head of a connection's first request may take.
const HEAD_LIMIT: Duration = Duration::from_secs(30);
/// The same for each further request, the idle time before it included. Load balancers reuse a connection for up to 600 s, and
/// answer 502 if the server closes it just then. A full port closes idle connections sooner.
const IDLE_LIMIT: Duration = Duration::from_secs(620);
/// Headers of one request.
const HEADERS_MAX: usize = 100;
/// Bytes of a request's head.
const HEAD_LEN_MAX: usize = 32 * 1024;
/// How long to wait after an accept that failed, usually for lack of file descriptors.
const ACCEPT_AGAIN: Duration = Duration::from_millis(100);
/// How often a full port looks for a connection that it may close.
const MAKE_ROOM_EVERY: Duration = Duration::from_millis(100);

/// An open port for HTTP/1.1 that is not served yet.
pub struct HttpPort {
    /// Its socket.
    pub listener: TcpListener,
    /// With this, the port serves HTTPS only.
    pub tls: Option<TlsAcceptor>,
    /// Connections at once. A further one takes the place of one that has no complete request, or waits to be accepted.
    pub connections_max: usize,
    /// What the log says about it.
    pub messages: LogMessages,
}

/// The log messages of a port, by which an operator tells it from the other ports of the process.
#[derive(Debug, Clone, Copy)]
pub struct LogMessages {
    /// The warning for an accept that failed.
    pub accept_failed: &'static str,
    /// The debug message for a connection that ended with an error.
    pub connection_failed: &'static str,
}

/// Where a connection comes from. Each of its requests has this as an extension.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Peer {
    /// The other end of the socket.
    pub address: IpAddr,
    /// The client that a header of the PROXY protocol names. Anybody can send such a header.
    pub proxied_for: Option<IpAddr>,
}

/// What the task of one connection needs.
struct Connection {
    router: Router,
    stopping: CancellationToken,
    messages: LogMessages,
    wait: Arc<Wait>,
}

impl HttpPort {
    /// Accepts until `stopping`. Each connection is a task of `tasks`, and then ends after its current request.
    /// Connections go on if this future is dropped.
    pub async fn serve(self, router: Router, tasks: &TaskTracker, stopping: &CancellationToken) {
        let never = CancellationToken::new();
        self.accept_all(router, tasks, stopping, &never).await;
    }

    /// Accepts until `stopping`, and then gives the current requests `stop_limit` to end. Returns when no connection is
    /// left, with the number of those that were cut off.
    pub async fn serve_and_close(
        self,
        router: Router,
        stopping: &CancellationToken,
        stop_limit: Duration,
    ) -> usize {
        let (tasks, cut_off) = (TaskTracker::new(), CancellationToken::new());
        let cut_off_guard = cut_off.clone().drop_guard();
        self.accept_all(router, &tasks, stopping, &cut_off).await;
        tasks.close();
        let _elapsed = tokio::time::timeout(stop_limit, tasks.wait()).await;
        let left = tasks.len();
        drop(cut_off_guard);
        tasks.wait().await;
        left
    }

    async fn accept_all(
        self,
        router: Router,
        tasks: &TaskTracker,
        stopping: &CancellationToken,
        cut_off: &CancellationToken,
    ) {
        let permits = Arc::new(Semaphore::new(self.connections_max));
        let (outage, waiting) = (Outage::default(), Arc::<WaitingConnections>::default());
        while let Some(accepted) = stopping
            .run_until_cancelled(self.accept(&permits, &waiting, &outage))
            .await
        {
            let Some((stream, address, permit)) = accepted else {
                continue;
            };
            let (tls, close) = (self.tls.clone(), cut_off.child_token());
            let connection = Connection {
                wait: waiting.add(close.clone()),
                router: router.clone(),
                stopping: stopping.clone(),
                messages: self.messages,
            };
            tasks.spawn(async move {
                close
                    .run_until_cancelled(connection.serve(stream, address, tls))
                    .await;
                drop(permit);
            });
        }
    }

    /// `None`: the accept failed, and the pause after it is over.
    async fn accept(
        &self,
        permits: &Arc<Semaphore>,
        waiting: &WaitingConnections,
        outage: &Outage,
    ) -> Option<(TcpStream, IpAddr, OwnedSemaphorePermit)> {
        let permit = loop {
            if permits.available_permits() == 0 {
                waiting.close_longest();
            }
            let permit = Arc::clone(permits).acquire_owned();
            if let Ok(permit) = tokio::time::timeout(MAKE_ROOM_EVERY, permit).await {
                break permit.ok()?;
            }
        };
        match self.listener.accept().await {
            Ok((stream, peer)) => {
                if let Some(lasted) = outage.note_success() {
                    let address = stream.local_addr().ok().map(tracing::field::display);
                    tracing::warn!(address, ?lasted, "connections are accepted again");
                }
                Some((stream, peer.ip(), permit))
            }
            Err(error) => {
                if outage.note_failure() {
                    tracing::warn!(%error, "{}", self.messages.accept_failed);
                }
                tokio::time::sleep(ACCEPT_AGAIN).await;
                None
            }
        }
    }
}

impl fmt::Debug for HttpPort {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut debug = f.debug_struct("HttpPort");
        debug
            .field("listener", &self.listener)
            .finish_non_exhaustive()
    }
}

impl Connection {
    async fn serve(self, stream: TcpStream, address: IpAddr, tls: Option<TlsAcceptor>) {
        if let Err(error) = stream.set_nodelay(true) {
            tracing::debug!(%error, "a connection sends in small packets");
        }
        let (mut reader, writer) = stream.into_split();
        // Without a header, this waits for the first byte of the handshake or of the request.
        let limit = tls.as_ref().map_or(HEAD_LIMIT, |_tls| HANDSHAKE_LIMIT);
        let reading = tokio::time::timeout(limit, proxy::read_optional(&mut reader));
        let (header, first) = match self.stopping.run_until_cancelled(reading).await {
            Some(Ok(Ok(start))) => start,
            Some(Ok(Err(error))) => {
                return tracing::debug!(%error, "{}", self.messages.connection_failed);
            }
            Some(Err(_)) | None => return,
        };
        let peer = Peer {
            address,
            proxied_for: header.source.map(|source| source.ip()),
        };
        let stream = tokio::io::join(Cursor::new(first).chain(reader), writer);
        let Some(tls) = tls else {
            return self.serve_requests(stream, peer).await;
        };
        let handshake = tokio::time::timeout(HANDSHAKE_LIMIT, tls.accept(stream));
        let handshake = self.stopping.run_until_cancelled(handshake).await;
        match handshake {
            Some(Ok(Ok(stream))) => self.serve_requests(stream, peer).await,
            Some(Ok(Err(error))) => tracing::debug!(%error, "a TLS handshake failed"),
            Some(Err(_elapsed)) => tracing::debug!("a TLS handshake took too long"),
            None => {}
        }
    }

    async fn serve_requests(
        self,
        stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
        peer: Peer,
    ) {
        let router = TowerToHyperService::new(self.router);
        let was_used = Arc::new(AtomicBool::new(false));
        let unused = first_request_overdue(Arc::clone(&was_used));
        let service = service_fn(move |mut request: Request<Incoming>| {
            was_used.store(true, Ordering::Relaxed);
            request.extensions_mut().insert(peer);
            let wait = Arc::clone(&self.wait);
            let response = router.call(request.map(|body| waiting_for(body, &wait)));
            async move {
                let response = response.await;
                response
                    .map(|response| response.map(|body| holding(body, wait.on_drop(Wait::begin))))
            }
        });
        let serving = http1::Builder::new()
            .timer(TokioTimer::new())
            .header_read_timeout(IDLE_LIMIT)
            .max_headers(HEADERS_MAX)
            .max_buf_size(HEAD_LEN_MAX)
            .serve_connection(TokioIo::new(stream), service);
        let mut serving = std::pin::pin!(serving);
        let ended = tokio::select! {
            ended = serving.as_mut() => ended,
            () = unused => return tracing::debug!("the first request of a connection took too long"),
            () = self.stopping.cancelled() => {
                serving.as_mut().graceful_shutdown();
                serving.await
            }
        };
        if let Err(error) = ended {
            tracing::debug!(%error, "{}", self.messages.connection_failed);
        }
    }
}

/// Returns only if the connection has had no request within [`HEAD_LIMIT`].
async fn first_request_overdue(was_used: Arc<AtomicBool>) {
    tokio::time::sleep(HEAD_LIMIT).await;
    if was_used.load(Ordering::Relaxed) {
        std::future::pending::<()>().await;
    }
}

/// The wait for the client goes on until the route has read the body of its request.
fn waiting_for(body: Incoming, wait: &Arc<Wait>) -> Body {
    if body.is_end_stream() {
        wait.end();
        return Body::empty();
    }
    wait.begin();
    holding(Body::new(body), wait.on_drop(Wait::end))
}

/// The same body, with which `guard` is dropped. Unlike other adapters, `map_err` keeps the known length.
fn holding(body: Body, guard: OnDrop) -> Body {
    Body::new(body.map_err(move |error| {
        let _held = &guard;
        error
    }))
}

#[cfg(test)]
mod tests;
