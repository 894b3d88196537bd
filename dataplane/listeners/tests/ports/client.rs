//! What devices do.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::crypto::aws_lc_rs;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName};
use tokio_rustls::rustls::sign::{CertifiedKey, SingleCertAndKey};
use tokio_rustls::rustls::{
    ClientConfig, HandshakeKind, RootCertStore, SupportedProtocolVersion, version,
};

use crate::authority::{Authority, Identity};

/// How long any step may take. It is longer than the files of certificates need to be read again.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(60);

/// A device that connects over TLS.
#[derive(Clone)]
pub(crate) struct Client(Arc<ClientConfig>);

impl Client {
    pub(crate) fn new(trusted: &Authority, own: Option<Identity>) -> Self {
        Self::with_version(trusted, own, &version::TLS13)
    }

    pub(crate) fn with_version(
        trusted: &Authority,
        own: Option<Identity>,
        version: &'static SupportedProtocolVersion,
    ) -> Self {
        let mut roots = RootCertStore::empty();
        roots.add(trusted.certificate.clone()).unwrap();
        let provider = Arc::new(aws_lc_rs::default_provider());
        let config = ClientConfig::builder_with_provider(provider)
            .with_protocol_versions(&[version])
            .unwrap()
            .with_root_certificates(roots);
        let config = match own {
            Some(Identity { certificate, key }) => {
                // Nothing checks here that the certificate is valid, or that it is this key's.
                let key = aws_lc_rs::sign::any_supported_type(&key).unwrap();
                let own = SingleCertAndKey::from(CertifiedKey::new(vec![certificate], key));
                config.with_client_cert_resolver(Arc::new(own))
            }
            None => config.with_no_client_auth(),
        };
        Self(Arc::new(config))
    }

    /// The same client with these names in ALPN.
    pub(crate) fn offering(mut self, names: &[&str]) -> Self {
        let names = names.iter().map(|name| name.as_bytes().to_vec());
        Arc::make_mut(&mut self.0).alpn_protocols = names.collect();
        self
    }

    pub(crate) async fn connect(
        &self,
        address: SocketAddr,
        name: &'static str,
    ) -> io::Result<Device<TlsStream<TcpStream>>> {
        let stream = TcpStream::connect(address).await?;
        self.connect_over(stream, name).await
    }

    pub(crate) async fn connect_over(
        &self,
        stream: TcpStream,
        name: &'static str,
    ) -> io::Result<Device<TlsStream<TcpStream>>> {
        let mut device = self.handshake(stream, name).await?;
        // With TLS 1.3 the server judges the client's certificate after the client's handshake has ended.
        device.exchange().await?;
        Ok(device)
    }

    pub(crate) async fn handshake(
        &self,
        stream: TcpStream,
        name: &'static str,
    ) -> io::Result<Device<TlsStream<TcpStream>>> {
        let connector = TlsConnector::from(Arc::clone(&self.0));
        let connecting = connector.connect(ServerName::try_from(name).unwrap(), stream);
        Ok(Device(timeout(TIMEOUT, connecting).await.unwrap()?))
    }
}

/// A connection to the port.
pub(crate) struct Device<S>(pub(crate) S);

impl<S: AsyncRead + AsyncWrite + Unpin> Device<S> {
    /// Sends something and gets it back.
    pub(crate) async fn exchange(&mut self) -> io::Result<()> {
        let sent = b"\x10 is how MQTT begins";
        self.0.write_all(sent).await?;
        self.0.flush().await?;
        let mut received = [0; 20];
        timeout(TIMEOUT, self.0.read_exact(&mut received))
            .await
            .unwrap()?;
        assert_eq!(&received, sent);
        Ok(())
    }
}

impl Device<TlsStream<TcpStream>> {
    pub(crate) fn server_certificate(&self) -> CertificateDer<'static> {
        self.0.get_ref().1.peer_certificates().unwrap()[0].clone()
    }

    /// Whether it has continued an earlier session.
    pub(crate) fn has_resumed(&self) -> bool {
        self.0.get_ref().1.handshake_kind() == Some(HandshakeKind::Resumed)
    }
}
