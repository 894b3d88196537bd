//! TLS: what an encrypted port shows and demands, and its handshakes.
//!
//! - `files`: something that is made of files, and made again when they change.
//! - `certificate`: a certificate of the server. `by_name`: which one a client gets.
//! - `clients`: what is demanded of the certificates of clients.
//! - `device`: a device's stream after the handshake.

mod by_name;
mod certificate;
mod clients;
mod device;
mod error;
mod files;

use std::io;
use std::sync::Arc;
use std::time::Duration;

use arc_swap::ArcSwap;
use tessera_frontend::Peer;
use tokio::net::TcpStream;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls;
use tokio_rustls::rustls::crypto::{CryptoProvider, aws_lc_rs};
use tokio_rustls::rustls::pki_types::UnixTime;
use tokio_rustls::rustls::server::danger::ClientCertVerifier;
use tokio_rustls::rustls::server::{
    ProducesTickets, ServerConfig, ServerConnection, ServerSessionMemoryCache, StoresServerSessions,
};
use tokio_rustls::rustls::sign::CertifiedKey;
use tokio_rustls::rustls::{HandshakeKind, version};
use tokio_util::sync::CancellationToken;

use self::by_name::CertificatesByName;
pub use self::device::TlsDevice;
pub use self::error::CertificateError;
use self::files::FromFiles;
use crate::listen_on::Carrier;
use crate::options::ListenerOptions;
use crate::peer;

/// How often the files are read again.
const READ_AGAIN_EVERY: Duration = Duration::from_secs(5);
/// Sessions of clients that know no tickets, which are small devices with TLS 1.2. Each takes about 200 bytes.
const STORED_SESSIONS_MAX: usize = 4_096;

/// What an encrypted port shows and demands.
#[derive(Debug)]
pub(crate) struct TlsPort {
    fixed: Fixed,
    files: parking_lot::Mutex<Files>,
    current: ArcSwap<Current>,
}

/// What stays when files change. So a client may continue a session that it began before.
#[derive(Debug)]
struct Fixed {
    provider: Arc<CryptoProvider>,
    /// What the handshake names as the protocol inside TLS (ALPN).
    protocol: &'static [u8],
    ticketer: Arc<dyn ProducesTickets>,
    sessions: Arc<dyn StoresServerSessions>,
}

/// What comes from files.
#[derive(Debug)]
struct Files {
    certificates: Vec<FromFiles<Arc<CertifiedKey>>>,
    clients: FromFiles<Arc<dyn ClientCertVerifier>>,
}

/// What new connections get.
#[derive(Debug)]
struct Current {
    config: Arc<ServerConfig>,
    clients: Arc<dyn ClientCertVerifier>,
}

/// Why a handshake failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum HandshakeError {
    #[error(transparent)]
    Failed(#[from] io::Error),
    #[error("the client continues a session whose certificate is not accepted any more: {0}")]
    NotAccepted(#[from] rustls::Error),
}

impl TlsPort {
    /// Reads the files. Blocks.
    pub(crate) fn load(options: &ListenerOptions) -> Result<Self, CertificateError> {
        let provider = Arc::new(aws_lc_rs::default_provider());
        let certificates = options.certificates.iter();
        let certificates = certificates.map(|files| certificate::load(files.clone(), &provider));
        let files = Files {
            certificates: certificates.collect::<Result<_, _>>()?,
            clients: clients::load(&options.client_certificates, &provider)?,
        };
        let fixed = Fixed {
            protocol: match options.on.carrier {
                Carrier::Tcp | Carrier::Tls => b"mqtt",
                Carrier::WebSocket | Carrier::SecureWebSocket => b"http/1.1",
            },
            ticketer: aws_lc_rs::Ticketer::new().map_err(CertificateError::Settings)?,
            sessions: ServerSessionMemoryCache::new(STORED_SESSIONS_MAX),
            provider,
        };
        let current = files.current(&fixed).map_err(CertificateError::Settings)?;
        Ok(Self {
            fixed,
            files: files.into(),
            current: ArcSwap::from_pointee(current),
        })
    }

    /// Takes over files that have changed, until `stop`. If new ones cannot be used, what they replace stays, and a
    /// warning says why.
    pub(crate) async fn keep_up_to_date(self: Arc<Self>, stop: CancellationToken) {
        let every = async {
            loop {
                tokio::time::sleep(READ_AGAIN_EVERY).await;
                let port = Arc::clone(&self);
                let looked = tokio::task::spawn_blocking(move || port.read_again()).await;
                if let Err(error) = looked {
                    tracing::warn!(%error, "certificates not read again");
                }
            }
        };
        stop.run_until_cancelled(every).await;
    }

    fn read_again(&self) {
        let mut files = self.files.lock();
        if !files.read_again() {
            return;
        }
        match files.current(&self.fixed) {
            Ok(current) => self.current.store(Arc::new(current)),
            Err(error) => tracing::warn!(%error, "the certificates stay as they are"),
        }
    }

    /// Notes in `peer` what the handshake says about the device.
    pub(crate) async fn accept(
        &self,
        stream: TcpStream,
        peer: &mut Peer,
    ) -> Result<TlsDevice, HandshakeError> {
        let current = self.current.load_full();
        let acceptor = TlsAcceptor::from(Arc::clone(&current.config));
        let stream = acceptor.accept(stream).await?;
        current.note(stream.get_ref().1, peer)?;
        Ok(TlsDevice::new(stream))
    }
}

impl Files {
    /// `true`: something is new.
    fn read_again(&mut self) -> bool {
        let certificates = self.certificates.iter_mut();
        let renewed = certificates.filter_map(|one| one.read_again().then_some(()));
        // All are read, whatever the first one says.
        let renewed = renewed.count() > 0;
        self.clients.read_again() || renewed
    }

    fn current(&self, fixed: &Fixed) -> Result<Current, rustls::Error> {
        let certificates = self.certificates.iter().map(FromFiles::value).cloned();
        let certificates = CertificatesByName::new(certificates.collect());
        let clients = Arc::clone(self.clients.value());
        let builder = ServerConfig::builder_with_provider(Arc::clone(&fixed.provider));
        let mut config = builder
            .with_protocol_versions(&[&version::TLS13, &version::TLS12])?
            .with_client_cert_verifier(Arc::clone(&clients))
            .with_cert_resolver(Arc::new(certificates));
        config.alpn_protocols = vec![fixed.protocol.to_vec()];
        // A device that comes back continues its TLS session, which costs the server far less.
        config.ticketer = Arc::clone(&fixed.ticketer);
        config.session_storage = Arc::clone(&fixed.sessions);
        // One is enough for the next connection.
        config.send_tls13_tickets = 1;
        Ok(Current {
            config: Arc::new(config),
            clients,
        })
    }
}

impl Current {
    fn note(&self, connection: &ServerConnection, peer: &mut Peer) -> Result<(), rustls::Error> {
        if let Some(name) = connection.server_name() {
            peer::add_server_name(peer, name);
        }
        let Some([first, others @ ..]) = connection.peer_certificates() else {
            return Ok(());
        };
        // A continued session has the certificates of the first one. They may have expired, or may be revoked.
        if connection.handshake_kind() == Some(HandshakeKind::Resumed) {
            self.clients
                .verify_client_cert(first, others, UnixTime::now())?;
        }
        let certificates = [first].into_iter().chain(others);
        peer::add_certificates(peer, certificates.map(AsRef::as_ref));
        Ok(())
    }
}
