//! Where the API is served: plain HTTP, and HTTPS if there is a certificate.

use std::net::SocketAddr;

use anyhow::Context as _;
use axum::Router;
use tessera_http_server::{HttpPort, HttpsCertificate, LogMessages};
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::options::{ControlOptions, TlsOptions};

/// Connections at once, on each port.
const CONNECTIONS_MAX: usize = 2_048;

/// The open ports, not served yet.
#[derive(Debug)]
pub(crate) struct Ports {
    plain: HttpPort,
    tls: Option<TlsPort>,
}

#[derive(Debug)]
struct TlsPort {
    port: HttpPort,
    certificate: HttpsCertificate,
}

impl Ports {
    pub(crate) async fn open(options: &ControlOptions) -> anyhow::Result<Self> {
        if !options.listen.ip().is_loopback() {
            tracing::warn!(
                address = %options.listen,
                "on this port, API keys cross the network in plain text, unless a proxy on this machine speaks \
                 HTTPS: let --listen name a loopback address, and use --tls-listen for HTTPS"
            );
        }
        let tls = match &options.tls {
            Some(tls) => Some(TlsPort::open(tls).await?),
            None => None,
        };
        let plain = listen(options.listen).await?;
        Ok(Self { plain, tls })
    }

    /// The address of plain HTTP.
    pub(crate) fn plain_address(&self) -> std::io::Result<SocketAddr> {
        self.plain.listener.local_addr()
    }

    /// Serves every port until `stopping`.
    pub(crate) async fn serve(
        self,
        router: Router,
        tasks: &TaskTracker,
        stopping: &CancellationToken,
    ) {
        let plain = self.plain.serve(router.clone(), tasks, stopping);
        let Some(TlsPort { port, certificate }) = self.tls else {
            return plain.await;
        };
        tasks.spawn(certificate.keep_up_to_date(stopping.clone()));
        tokio::join!(plain, port.serve(router, tasks, stopping));
    }
}

impl TlsPort {
    async fn open(options: &TlsOptions) -> anyhow::Result<Self> {
        let certificate = HttpsCertificate::load(options.certificate.clone())?;
        let acceptor = certificate.acceptor().context("cannot set up TLS")?;
        let mut port = listen(options.listen).await?;
        port.tls = Some(acceptor);
        tracing::info!(address = %port.listener.local_addr()?, "the API is served over TLS");
        Ok(Self { port, certificate })
    }
}

async fn listen(address: SocketAddr) -> anyhow::Result<HttpPort> {
    let listener = TcpListener::bind(address).await;
    Ok(HttpPort {
        listener: listener.with_context(|| format!("cannot listen on {address}"))?,
        tls: None,
        connections_max: CONNECTIONS_MAX,
        messages: LogMessages {
            accept_failed: "no connection accepted",
            connection_failed: "a connection broke off",
        },
    })
}
