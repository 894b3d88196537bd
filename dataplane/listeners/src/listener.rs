//! An open port.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use tessera_outage::Outage;
use tokio::net::{TcpListener, TcpSocket};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::arrival::Arrivals;
use crate::listen_on::ListenOn;
use crate::options::ListenerOptions;
use crate::server::DeviceServer;
use crate::tls::{CertificateError, TlsPort};
use crate::tls_failures::TlsFailures;

/// Connections that the kernel holds before they are accepted.
const BACKLOG: u32 = 4_096;
/// Pause after the system refused to accept: out of descriptors or memory.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// An open port that is not served yet.
#[derive(Debug)]
pub struct Listener {
    socket: TcpListener,
    options: ListenerOptions,
    tls: Option<Arc<TlsPort>>,
    failures: Arc<TlsFailures>,
}

/// Why a port was not opened.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// A certificate cannot be used.
    #[error(transparent)]
    Certificate(#[from] CertificateError),
    /// The port is encrypted, and there is none.
    #[error("{0} needs a certificate")]
    NoCertificate(ListenOn),
    /// The system does not allow it.
    #[error("cannot listen on {on}: {source}")]
    Listen {
        /// Which port.
        on: ListenOn,
        /// Why.
        source: io::Error,
    },
}

impl Listener {
    /// Opens the port on the current runtime. Reads the certificates, which blocks.
    pub fn open(mut options: ListenerOptions) -> Result<Self, OpenError> {
        let on = options.on;
        let tls = match on.carrier.is_encrypted() {
            false => None,
            true if options.certificates.is_empty() => return Err(OpenError::NoCertificate(on)),
            true => Some(Arc::new(TlsPort::load(&options)?)),
        };
        let failed = |source| OpenError::Listen { on, source };
        let socket = bind(on.address).map_err(failed)?;
        options.on.address = socket.local_addr().map_err(failed)?;
        Ok(Self {
            socket,
            options,
            tls,
            failures: Arc::default(),
        })
    }

    /// What it is: the port is the one that was opened, if any was asked for.
    pub const fn on(&self) -> ListenOn {
        self.options.on
    }

    /// See [`ListenerOptions::http_messages`].
    pub const fn takes_http_messages(&self) -> bool {
        self.options.http_messages
    }

    /// The same port, whose failed TLS handshakes count in `failures`.
    #[must_use]
    pub fn count_in(self, failures: Arc<TlsFailures>) -> Self {
        Self { failures, ..self }
    }

    /// Accepts connections until `stop`, and gives them to `server` as soon as they speak MQTT.
    pub async fn serve(self, server: impl DeviceServer, stop: CancellationToken) {
        let tasks = TaskTracker::new();
        if let Some(tls) = &self.tls {
            tasks.spawn(Arc::clone(tls).keep_up_to_date(stop.clone()));
        }
        let arrivals = Arc::new(Arrivals::new(
            self.options,
            (self.tls, self.failures),
            server,
        ));
        stop.run_until_cancelled(accept(&self.socket, &arrivals, &tasks, &stop))
            .await;
        drop(self.socket);
        tasks.close();
        tasks.wait().await;
    }
}

fn bind(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = match address {
        SocketAddr::V4(_) => TcpSocket::new_v4(),
        SocketAddr::V6(_) => TcpSocket::new_v6(),
    }?;
    socket.set_reuseaddr(true)?;
    // Small packets must not wait for others to fill a segment. Accepted sockets inherit this.
    socket.set_nodelay(true)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)
}

async fn accept(
    socket: &TcpListener,
    arrivals: &Arc<Arrivals<impl DeviceServer>>,
    tasks: &TaskTracker,
    stop: &CancellationToken,
) {
    let outage = Outage::default();
    loop {
        let permit = arrivals.permit().await;
        match socket.accept().await {
            Ok((stream, address)) => {
                if let Some(lasted) = outage.note_success() {
                    tracing::warn!(on = %arrivals.on(), ?lasted, "connections are accepted again");
                }
                let (arrivals, stop) = (Arc::clone(arrivals), stop.clone());
                tasks.spawn(async move {
                    // Boxed, because the future is large, and that of a task is copied about ten times.
                    let arriving = Box::pin(arrivals.take(stream, address));
                    stop.run_until_cancelled(arriving).await;
                    drop(permit);
                });
            }
            Err(error) => {
                if outage.note_failure() {
                    tracing::warn!(%error, on = %arrivals.on(), "connection not accepted");
                }
                arrivals.close_silent();
                tokio::time::sleep(ACCEPT_PAUSE).await;
            }
        }
    }
}
