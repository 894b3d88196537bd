//! What the client trusts and shows in a TLS handshake.

use std::io;
use std::sync::{Arc, OnceLock};

use rustls_platform_verifier::Verifier;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::crypto::aws_lc_rs;
use tokio_rustls::rustls::pki_types::ServerName;
use tokio_rustls::rustls::sign::SingleCertAndKey;
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

/// Options for TLS. Cheap to clone.
#[derive(Clone, Default)]
pub(crate) struct Tls {
    /// The only authorities that are trusted (PEM). None: those of the system.
    authorities: Option<Arc<[u8]>>,
    identity: Option<Arc<Identity>>,
    /// Made for the first connection. The next ones use it again and so continue their TLS session.
    config: Arc<OnceLock<Arc<ClientConfig>>>,
}

/// Both in PEM form.
struct Identity {
    chain: Vec<u8>,
    key: Vec<u8>,
}

impl Tls {
    pub(crate) fn trust_only(&mut self, authorities: &[u8]) {
        self.authorities = Some(authorities.into());
        self.config = Arc::default();
    }

    pub(crate) fn show(&mut self, chain: &[u8], key: &[u8]) {
        self.identity = Some(Arc::new(Identity {
            chain: chain.to_owned(),
            key: key.to_owned(),
        }));
        self.config = Arc::default();
    }

    pub(crate) async fn connect(
        &self,
        host: &str,
        protocol: &[u8],
        stream: TcpStream,
    ) -> io::Result<TlsStream<TcpStream>> {
        let name = ServerName::try_from(host.to_owned()).map_err(invalid)?;
        let config = match self.config.get() {
            Some(config) => config,
            None => {
                let config = self.client_config(protocol)?;
                self.config.get_or_init(|| Arc::new(config))
            }
        };
        TlsConnector::from(Arc::clone(config))
            .connect(name, stream)
            .await
    }

    fn client_config(&self, protocol: &[u8]) -> io::Result<ClientConfig> {
        let provider = Arc::new(aws_lc_rs::default_provider());
        let builder = ClientConfig::builder_with_provider(Arc::clone(&provider))
            .with_safe_default_protocol_versions()
            .map_err(invalid)?;
        let builder = match &self.authorities {
            Some(pem) => builder.with_root_certificates(roots(pem)?),
            None => {
                let verifier = Verifier::new(Arc::clone(&provider)).map_err(invalid)?;
                builder
                    .dangerous()
                    .with_custom_certificate_verifier(Arc::new(verifier))
            }
        };
        let mut config = match &self.identity {
            Some(identity) => {
                let own = tessera_pem::certified_key(&identity.chain, &identity.key, &provider);
                let own = own.map_err(|error| {
                    invalid(format!("the client's certificate cannot be used: {error}"))
                })?;
                builder.with_client_cert_resolver(Arc::new(SingleCertAndKey::from(own)))
            }
            None => builder.with_no_client_auth(),
        };
        config.alpn_protocols = vec![protocol.to_owned()];
        Ok(config)
    }
}

fn roots(pem: &[u8]) -> io::Result<RootCertStore> {
    let mut roots = RootCertStore::empty();
    for certificate in crate::authorities::read(pem).map_err(invalid)? {
        roots.add(certificate).map_err(invalid)?;
    }
    Ok(roots)
}

fn invalid(error: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidInput, error)
}
