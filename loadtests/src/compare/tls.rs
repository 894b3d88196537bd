//! TLS for clients. All brokers get the same work: TLS 1.3 with one cipher suite and one kind of key exchange.

use std::io::{Read, Write};
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;

use anyhow::Context as _;
use tokio_rustls::rustls::client::Resumption;
use tokio_rustls::rustls::crypto::CryptoProvider;
use tokio_rustls::rustls::crypto::aws_lc_rs::{cipher_suite, default_provider, kx_group};
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName};
use tokio_rustls::rustls::version::TLS13;
use tokio_rustls::rustls::{ClientConfig, ClientConnection, RootCertStore, StreamOwned};

/// Whether a client continues the TLS session of its last connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Sessions {
    New,
    Resumed,
}

/// Opens TLS connections. Clones share the sessions that they can resume.
#[derive(Debug, Clone)]
pub(crate) struct TlsClient(Arc<ClientConfig>);

impl TlsClient {
    pub(crate) fn new(ca_file: &Path, sessions: Sessions) -> anyhow::Result<Self> {
        let reading = || format!("reading {}", ca_file.display());
        let mut trusted = RootCertStore::empty();
        for certificate in CertificateDer::pem_file_iter(ca_file).with_context(reading)? {
            trusted.add(certificate.with_context(reading)?)?;
        }
        let provider = CryptoProvider {
            cipher_suites: vec![cipher_suite::TLS13_AES_128_GCM_SHA256],
            kx_groups: vec![kx_group::X25519],
            ..default_provider()
        };
        let mut config = ClientConfig::builder_with_provider(Arc::new(provider))
            .with_protocol_versions(&[&TLS13])?
            .with_root_certificates(trusted)
            .with_no_client_auth();
        if sessions == Sessions::New {
            config.resumption = Resumption::disabled();
        }
        Ok(Self(Arc::new(config)))
    }

    /// Does the handshake. The socket must block.
    pub(crate) fn shake_hands<S: Read + Write>(
        &self,
        mut socket: S,
        broker: SocketAddr,
    ) -> anyhow::Result<StreamOwned<ClientConnection, S>> {
        let name = ServerName::from(broker.ip());
        let mut connection = ClientConnection::new(Arc::clone(&self.0), name)?;
        connection
            .complete_io(&mut socket)
            .context("the TLS handshake")?;
        Ok(StreamOwned::new(connection, socket))
    }
}
