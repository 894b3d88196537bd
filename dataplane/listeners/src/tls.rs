//! TLS: what an encrypted port shows and demands, and its handshakes.
//!
//! - `by_name`: which certificate of the server a client gets. `directory`: finds new ones.
//! - `clients`: what is demanded of the certificates of clients.
//! - `handshake`: one handshake, with settings that fit the client. `hello`: the limits of small TLS stacks.
//! - `device`: a device's stream after the handshake.

mod by_name;
mod clients;
mod device;
mod directory;
mod error;
mod handshake;
pub(crate) mod hello;

use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};

use arc_swap::ArcSwap;
use tessera_frontend::Peer;
use tessera_http_server::{READ_AGAIN_EVERY, WatchedCertificate, WatchedFiles};
use tokio::net::TcpStream;
use tokio_rustls::rustls;
use tokio_rustls::rustls::crypto::{CryptoProvider, aws_lc_rs};
use tokio_rustls::rustls::pki_types::UnixTime;
use tokio_rustls::rustls::server::danger::ClientCertVerifier;
use tokio_rustls::rustls::server::{
    ProducesTickets, ServerConfig, ServerConnection, ServerSessionMemoryCache,
    StoresServerSessions, WebPkiClientVerifier,
};
use tokio_rustls::rustls::{HandshakeKind, version};
use tokio_util::sync::CancellationToken;

use self::by_name::CertificatesByName;
use self::clients::Clients;
pub use self::device::TlsDevice;
use self::directory::CertificateDirectory;
pub use self::error::CertificateError;
use self::handshake::{Configs, HTTP, MQTT};
use crate::listen_on::Carrier;
use crate::options::{CertificateIssuer, ClientCertificates, ListenerOptions};
use crate::peer;

/// How often the warning about an expired certificate or revocation list is repeated.
const WARN_AGAIN_EVERY: Duration = Duration::from_secs(3_600);
/// Sessions of clients that know no tickets, which are small devices with TLS 1.2. Each takes about 200 bytes.
const STORED_SESSIONS_MAX: usize = 4_096;

/// What an encrypted port shows and demands.
#[derive(Debug)]
pub(crate) struct TlsPort {
    fixed: FixedSettings,
    files: parking_lot::Mutex<Files>,
    current: ArcSwap<CurrentSettings>,
}

/// What stays when files change. So a client may continue a session that it began before.
#[derive(Debug)]
struct FixedSettings {
    provider: Arc<CryptoProvider>,
    /// What the handshake may name as the protocol inside TLS (ALPN), the preferred one first.
    protocols: [&'static [u8]; 2],
    /// Whether clients that offer only HTTP are asked for a certificate like others.
    asks_http_clients: bool,
    issuer: Option<Arc<dyn CertificateIssuer>>,
    ticketer: Option<Arc<dyn ProducesTickets>>,
    sessions: Arc<dyn StoresServerSessions>,
}

/// What comes from files.
#[derive(Debug)]
struct Files {
    certificates: Vec<WatchedCertificate>,
    directory: Option<CertificateDirectory>,
    clients: WatchedFiles<Arc<Clients>>,
    /// The last warnings about dates and unusable files, and when they were logged.
    warned: Option<(Vec<String>, Instant)>,
}

/// What new connections get.
#[derive(Debug)]
struct CurrentSettings {
    configs: Configs,
    clients: Arc<Clients>,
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
        let certificates = certificates.map(|files| files.clone().load(&provider));
        let directory = options.certificate_directory.as_ref();
        let directory = directory.map(|path| CertificateDirectory::open(path, &provider));
        let mut files = Files {
            directory: directory.transpose()?,
            certificates: certificates.collect::<Result<_, _>>()?,
            clients: clients::load(&options.client_certificates, &provider)?,
            warned: None,
        };
        files.warn_of_faults();
        let prefers_http = options.on.carrier == Carrier::SecureWebSocket;
        let is_optional = options.client_certificates == ClientCertificates::Optional;
        let ticketer = options.session_tickets.then(aws_lc_rs::Ticketer::new);
        let fixed = FixedSettings {
            protocols: if prefers_http {
                [HTTP, MQTT]
            } else {
                [MQTT, HTTP]
            },
            asks_http_clients: prefers_http || !is_optional,
            issuer: options.issuer.clone(),
            ticketer: ticketer.transpose().map_err(CertificateError::Settings)?,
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
        let is_new = files.read_again();
        files.warn_of_faults();
        if !is_new {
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
        let stream = current.configs.accept(stream).await?;
        current.note(stream.get_ref().1, peer)?;
        Ok(TlsDevice::new(stream))
    }
}

impl Files {
    /// `true`: something is new.
    fn read_again(&mut self) -> bool {
        let directory = self.directory.as_mut();
        let is_listed_anew = directory.is_some_and(CertificateDirectory::list_again);
        let found = self.directory.iter_mut();
        let found = found.flat_map(CertificateDirectory::certificates_mut);
        let certificates = self.certificates.iter_mut().chain(found);
        let renewed = certificates.filter_map(|one| read_again(one).then_some(()));
        // All are read, whatever the first one says.
        let renewed = renewed.count() > 0;
        read_again(&mut self.clients) || renewed || is_listed_anew
    }

    /// The certificates in the directory.
    fn found(&self) -> impl Iterator<Item = &WatchedCertificate> {
        let directory = self.directory.iter();
        directory.flat_map(CertificateDirectory::certificates)
    }

    /// Certificates and revocation lists also expire while their files stay the same.
    fn warn_of_faults(&mut self) {
        let now = UnixTime::now().as_secs();
        let certificates = self.certificates.iter().chain(self.found());
        let unusable = self.directory.iter().flat_map(CertificateDirectory::faults);
        let faults = certificates.flat_map(|files| files.faults(now));
        let faults = faults.chain(unusable.cloned());
        let faults: Vec<_> = faults.chain(self.clients.value().faults(now)).collect();
        let warned = self.warned.as_ref();
        if warned.is_some_and(|(same, at)| *same == faults && at.elapsed() < WARN_AGAIN_EVERY) {
            return;
        }
        for fault in &faults {
            tracing::warn!("{fault}");
        }
        self.warned = Some((faults, Instant::now()));
    }

    fn current(&self, fixed: &FixedSettings) -> Result<CurrentSettings, rustls::Error> {
        let certificates = self.certificates.iter().map(WatchedFiles::value).cloned();
        let certificates = CertificatesByName::new(certificates.collect(), fixed.issuer.clone());
        let found = self.found().map(WatchedFiles::value);
        let certificates = Arc::new(certificates.with_named(found));
        let builder = ServerConfig::builder_with_provider(Arc::clone(&fixed.provider))
            .with_protocol_versions(&[&version::TLS13, &version::TLS12])?;
        let config = |verifier: Arc<dyn ClientCertVerifier>| {
            let builder = builder.clone().with_client_cert_verifier(verifier);
            builder.with_cert_resolver(Arc::clone(&certificates) as _)
        };
        let clients = Arc::clone(self.clients.value());
        let usual = config(Arc::clone(&clients) as _);
        let for_http = match fixed.asks_http_clients {
            true => usual.clone(),
            false => config(WebPkiClientVerifier::no_client_auth()),
        };
        let configs = Configs {
            // That is the default of rustls.
            no_tickets: Arc::clone(&usual.ticketer),
            usual: fixed.apply_to(usual),
            for_http: fixed.apply_to(for_http),
        };
        Ok(CurrentSettings { configs, clients })
    }
}

/// Returns whether the value is new. If the files cannot be used, the value stays, and a warning says so once.
fn read_again<T>(files: &mut WatchedFiles<T>) -> bool {
    let is_new = files.read_again().unwrap_or_else(|error| {
        let error = CertificateError::from(error);
        tracing::warn!(%error, "the files of before stay in use");
        false
    });
    if is_new {
        tracing::info!(files = ?files.paths(), "new connections use the new files");
    }
    is_new
}

impl FixedSettings {
    fn apply_to(&self, mut config: ServerConfig) -> Arc<ServerConfig> {
        config.alpn_protocols = self.protocols.map(<[u8]>::to_vec).into();
        // A device that comes back continues its TLS session, which costs the server far less.
        config.session_storage = Arc::clone(&self.sessions);
        if let Some(ticketer) = &self.ticketer {
            config.ticketer = Arc::clone(ticketer);
        }
        // One is enough for the next connection.
        config.send_tls13_tickets = self.ticketer.is_some().into();
        Arc::new(config)
    }
}

impl CurrentSettings {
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
        if Clients::is_proved(first) {
            let certificates = [first].into_iter().chain(others);
            peer::add_certificates(peer, certificates.map(AsRef::as_ref));
        }
        Ok(())
    }
}
