//! The HTTP connections of one port, bounded in number and time.

use std::convert::Infallible;
use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use hyper::Request;
use hyper::body::Incoming;
use hyper::header::SEC_WEBSOCKET_KEY;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use parking_lot::Mutex;
use tessera_frontend::{DeviceStream, Peer};
use tessera_listeners::{DeviceServer, HttpConnection, HttpStream, Listener};
use tessera_tenancy::{MessageError, MessageErrorCode};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::sync::{Notify, Semaphore};
use tokio::time::{Instant, sleep, sleep_until, timeout};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::head::Origin;
use crate::publisher::Publisher;
use crate::response::{self, Response};
use crate::routes;

/// HTTP connections of one port.
const CONNECTIONS_MAX: usize = 4_096;
/// How long a client may take to read a response and to send the head of its next request. Load balancers reuse a connection for
/// up to 600 s, and answer 502 if the server closes it just then.
const IDLE_MAX: Duration = Duration::from_secs(620);
/// The same while over half of the port's places are taken, so that devices that never close do not fill it.
const IDLE_MAX_IF_CROWDED: Duration = Duration::from_secs(30);
/// The same while the port is full.
const IDLE_MAX_IF_FULL: Duration = Duration::from_secs(1);
/// Headers of one request.
const HEADERS_MAX: usize = 100;
/// Bytes of a request's head.
const HEAD_LEN_MAX: usize = 32 * 1024;
/// How long requests may go on after the port is closed.
const STOP_MAX: Duration = Duration::from_secs(5);
/// How long, and how many bytes, a refused client may go on sending.
const REST_MAX: (Duration, u64) = (Duration::from_secs(2), 64 << 20);

/// Serves the connections of one port: it answers HTTP requests, and gives MQTT to the front end. Cheap to clone.
#[derive(Debug, Clone)]
pub struct HttpPort(Arc<Port>);

#[derive(Debug)]
struct Port {
    publisher: Arc<Publisher>,
    takes_messages: bool,
    permits: Arc<Semaphore>,
    /// Wakes the idle connections: there are too many.
    full: Notify,
    full_at: Mutex<Option<Instant>>,
    tasks: TaskTracker,
    closed: CancellationToken,
}

/// One HTTP connection.
#[derive(Debug)]
struct Connection {
    port: Arc<Port>,
    origin: Origin,
    /// A child of the port's token, so that connections do not contend for one lock each time that they are polled.
    closed: CancellationToken,
    /// Set if every request gets this error.
    refusal: Option<MessageError>,
    activity: Mutex<Activity>,
}

#[derive(Debug)]
enum Activity {
    IdleSince(Instant),
    Responding,
    /// The client has sent this head to begin a WebSocket. A proxy does so on a connection that has carried other requests.
    Upgrading(Vec<u8>),
}

type Responding = Pin<Box<dyn Future<Output = Result<Response, Infallible>> + Send>>;

impl HttpPort {
    /// Each HTTP connection is a task of `tasks`. After `closed`, it ends with its current request. Unless the port
    /// `takes_messages`, every request gets 404.
    pub fn new(
        publisher: Arc<Publisher>,
        takes_messages: bool,
        tasks: TaskTracker,
        closed: CancellationToken,
    ) -> Self {
        Self(Arc::new(Port {
            publisher,
            takes_messages,
            permits: Arc::new(Semaphore::new(CONNECTIONS_MAX)),
            full: Notify::new(),
            full_at: Mutex::default(),
            tasks,
            closed,
        }))
    }

    /// Serves a listener until the port is closed.
    ///
    /// Boxed, so that the listener's generic code is compiled in this crate: release builds optimize the node's crate less.
    pub fn listen(self, listener: Listener) -> Pin<Box<dyn Future<Output = ()> + Send>> {
        let closed = self.0.closed.clone();
        Box::pin(listener.serve(self, closed))
    }

    /// Leaves room for only so many connections.
    #[cfg(test)]
    pub(crate) fn fill_but(&self, room: usize) {
        self.0.permits.forget_permits(CONNECTIONS_MAX - room);
    }

    /// Serves requests until the connection ends, or becomes a WebSocket.
    async fn serve_requests(
        self,
        HttpConnection { stream, peer }: HttpConnection,
        refusal: Option<MessageError>,
    ) {
        let connection = Arc::new(Connection {
            port: Arc::clone(&self.0),
            origin: Origin::new(peer.clone()),
            closed: self.0.closed.child_token(),
            refusal,
            activity: Mutex::new(Activity::IdleSince(Instant::now())),
        });
        let of_service = Arc::clone(&connection);
        let mut serving = http1::Builder::new()
            .header_read_timeout(None)
            .max_headers(HEADERS_MAX)
            .max_buf_size(HEAD_LEN_MAX)
            .serve_connection(
                TokioIo::new(stream),
                service_fn(move |request| of_service.respond(request)),
            );
        let (mut closed, mut is_closed) = (pin!(connection.closed.cancelled()), false);
        let finished = poll_fn(|cx| {
            if !is_closed && closed.as_mut().poll(cx).is_ready() {
                is_closed = true;
                Pin::new(&mut serving).graceful_shutdown();
            }
            // After an error, hyper has written the answer if there is one.
            if serving.poll_without_shutdown(cx).is_ready() {
                return Poll::Ready(None);
            }
            match &mut *connection.activity.lock() {
                Activity::Upgrading(head) => Poll::Ready(Some(std::mem::take(head))),
                Activity::IdleSince(_) | Activity::Responding => Poll::Pending,
            }
        });
        let upgrade = tokio::select! {
            biased;
            upgrade = finished => upgrade,
            () = connection.overdue() => return,
        };
        let parts = serving.into_parts();
        let mut stream = parts.io.into_inner();
        match upgrade {
            Some(head) => {
                stream.unread(&[&head[..], &parts.read_buf].concat());
                self.serve_websocket(HttpConnection { stream, peer }).await;
            }
            None => self
                .0
                .closed
                .run_until_cancelled(close(stream))
                .await
                .unwrap_or_default(),
        }
    }
}

impl DeviceServer for HttpPort {
    fn serve(&self, stream: impl DeviceStream, peer: Peer) {
        self.0.publisher.pool.frontend.serve(stream, peer);
    }

    async fn serve_http(&self, connection: HttpConnection) {
        let refusal = if !self.0.takes_messages {
            MessageError::new(
                MessageErrorCode::NotFound,
                "the operator has switched off messages over HTTP on this port",
            )
        } else if let Ok(permit) = Arc::clone(&self.0.permits).try_acquire_owned() {
            let serving = self.clone().serve_requests(connection, None);
            self.0.tasks.spawn(async move {
                serving.await;
                drop(permit);
            });
            return;
        } else {
            self.0.note_full();
            let detail = format!(
                "nothing was published: this port has {CONNECTIONS_MAX} HTTP connections already"
            );
            MessageError::new(MessageErrorCode::Overloaded, detail)
        };
        // The listener bounds the connections that wait here.
        Box::pin(self.clone().serve_requests(connection, Some(refusal))).await;
    }
}

impl Port {
    /// Wakes all connections, but at most once in a second.
    fn note_full(&self) {
        let mut full_at = self.full_at.lock();
        if full_at.is_none_or(|at| at.elapsed() >= IDLE_MAX_IF_FULL) {
            *full_at = Some(Instant::now());
            self.full.notify_waiters();
        }
    }
}

impl Connection {
    fn respond(self: &Arc<Self>, request: Request<Incoming>) -> Responding {
        if request.headers().contains_key(SEC_WEBSOCKET_KEY) {
            *self.activity.lock() = Activity::Upgrading(head_of(&request));
            return Box::pin(std::future::pending());
        }
        *self.activity.lock() = Activity::Responding;
        let this = Arc::clone(self);
        Box::pin(async move {
            let (head, body) = request.into_parts();
            let response = match &this.refusal {
                None => routes::respond(&this.port.publisher, &this.origin, &head, body).await,
                Some(error) => response::last(routes::refuse(error, head.uri.path()).await),
            };
            *this.activity.lock() = Activity::IdleSince(Instant::now());
            Ok(response)
        })
    }

    /// Returns when the connection has to be cut off. It has one timer, which requests do not touch.
    async fn overdue(&self) {
        let idle_since = || match *self.activity.lock() {
            Activity::IdleSince(since) => since,
            Activity::Responding | Activity::Upgrading(_) => Instant::now(),
        };
        let idle = idle_for_too_long(&idle_since, &self.port.permits);
        let displaced = async {
            self.port.full.notified().await;
            while idle_since().elapsed() < IDLE_MAX_IF_FULL {
                self.port.full.notified().await;
            }
        };
        let stopped = async {
            self.closed.cancelled().await;
            sleep(STOP_MAX).await;
        };
        tokio::select! {
            () = idle => {}
            () = displaced => {}
            () = stopped => {}
        }
    }
}

/// `permits`: the free places of the port.
async fn idle_for_too_long(idle_since: impl Fn() -> Instant, permits: &Semaphore) {
    loop {
        let is_crowded = permits.available_permits() < CONNECTIONS_MAX / 2;
        let idle_max = if is_crowded {
            IDLE_MAX_IF_CROWDED
        } else {
            IDLE_MAX
        };
        let (now, end) = (Instant::now(), idle_since() + idle_max);
        if now >= end {
            return;
        }
        // The port may become crowded meanwhile.
        sleep_until(end.min(now + IDLE_MAX_IF_CROWDED)).await;
    }
}

/// The head of a request as bytes again.
fn head_of(request: &Request<Incoming>) -> Vec<u8> {
    let mut head = format!(
        "{} {} {:?}\r\n",
        request.method(),
        request.uri(),
        request.version()
    )
    .into_bytes();
    for (name, value) in request.headers() {
        head.extend([name.as_str().as_bytes(), b": ", value.as_bytes(), b"\r\n"].concat());
    }
    head.extend(b"\r\n");
    head
}

/// Reads what the client still sends. Otherwise the system would reset the connection, and the client could not read why
/// it was refused.
async fn close(mut stream: HttpStream) {
    let (time_max, bytes_max) = REST_MAX;
    let closing = async {
        stream.shutdown().await?;
        tokio::io::copy(&mut stream.take(bytes_max), &mut tokio::io::sink()).await
    };
    // It does not matter how the connection ends.
    drop(timeout(time_max, closing).await);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn an_idle_connection_outlasts_that_of_a_load_balancer_unless_the_port_is_crowded() {
        for (free, seconds) in [(CONNECTIONS_MAX / 2, 620), (CONNECTIONS_MAX / 2 - 1, 30)] {
            let since = Instant::now();
            idle_for_too_long(|| since, &Semaphore::new(free)).await;
            assert_eq!(since.elapsed().as_secs(), seconds);
        }
    }
}
