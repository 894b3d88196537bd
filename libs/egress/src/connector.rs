//! Opens connections to the databases and brokers that customers entered.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io};

use rustls_platform_verifier::Verifier;
use tessera_pem::{ServerFault, ServerTrust};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::crypto::aws_lc_rs::default_provider;
use tokio_rustls::rustls::pki_types::CertificateDer;
use tokio_rustls::rustls::{self, CertificateError, ClientConfig};

use crate::endpoint::{Endpoint, EndpointRefused};
use crate::lookup::{CheckedLookup, Resolver};
use crate::networks::AllowedNetworks;
use crate::proxy::{ADDRESSES_MAX, OutboundProxy};
use crate::url::AddressScope;

/// How long each step may take: the lookup, connecting to one address, and the TLS handshake.
const STEP_TIME_MAX: Duration = Duration::from_secs(5);
/// What a customer can do about a certificate whose name cannot be verified.
const WAYS_WITHOUT_NAME: &str = "to accept it, enter the server's own certificate as the CA certificate, or enter its \
    CA and choose to verify only the CA (`verify_ca_only`)";

/// What an open connection can do.
pub trait Transport: AsyncRead + AsyncWrite + fmt::Debug + Send + Sync + Unpin {}

impl<T: AsyncRead + AsyncWrite + fmt::Debug + Send + Sync + Unpin> Transport for T {}

/// An open connection, with or without TLS.
pub type Stream = Box<dyn Transport>;

/// What a customer has entered for TLS, in PEM form. `Debug` shows none of it.
#[derive(Clone, Copy, Default)]
pub struct TlsOptions<'a> {
    /// The only authorities to trust. Without it, those of the system and of the operator are trusted. A server whose own
    /// certificate is among them is accepted under any name.
    pub ca_certificate: Option<&'a str>,
    /// Accepts any certificate that `ca_certificate` has issued, whatever its name. Without that, it has no effect.
    pub verify_ca_only: bool,
    /// The client's certificate chain and its private key.
    pub identity: Option<(&'a str, &'a str)>,
}

impl fmt::Debug for TlsOptions<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TlsOptions").finish_non_exhaustive()
    }
}

/// Why there is no connection. The texts are for the customer who entered the address.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ConnectError {
    /// The host or port is not accepted.
    #[error(transparent)]
    Refused(#[from] EndpointRefused),
    /// The name has no address, or a forbidden one. A customer must not learn which names the operator's network has.
    #[error("the host {0} was not found, or its IP address is not allowed")]
    NoAddress(String),
    /// The same for an endpoint that would be refused on the public internet.
    #[error(
        "the host {0} was not found in a network that the operator allows; elsewhere, TLS, a public host name and an allowed port are required"
    )]
    NoPrivateAddress(String),
    /// Nobody has accepted the connection.
    #[error("cannot connect to {to}: {reason}")]
    NoConnection {
        /// The host and port.
        to: String,
        /// What went wrong with its first address.
        reason: String,
    },
    /// A certificate is not valid, or the server does not speak TLS.
    #[error("the TLS connection to {to} failed: {reason}")]
    Tls {
        /// The host and port.
        to: String,
        /// What went wrong.
        reason: String,
    },
}

/// Looks a name up, checks the answers, and connects to exactly these. Cheap to clone.
#[derive(Clone)]
pub struct Connector {
    lookup: CheckedLookup,
    proxy: Option<OutboundProxy>,
    /// Shared by all connections, because it holds all authorities of the system.
    system_trust: Result<Arc<Verifier>, rustls::Error>,
}

impl fmt::Debug for Connector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Connector").finish_non_exhaustive()
    }
}

impl Connector {
    /// Reaches `networks` directly, and the public internet through `proxy` if there is one. It trusts `authorities`
    /// (DER) besides those of the system.
    #[must_use]
    pub fn new(
        resolver: Arc<dyn Resolver>,
        networks: AllowedNetworks,
        authorities: &[Vec<u8>],
        proxy: Option<OutboundProxy>,
    ) -> Self {
        let authorities = authorities.iter().cloned().map(CertificateDer::from);
        let verifier = Verifier::new_with_extra_roots(authorities, Arc::new(default_provider()));
        Self {
            lookup: CheckedLookup::new(resolver, networks),
            proxy,
            system_trust: verifier.map(Arc::new),
        }
    }

    /// The private networks that it may reach.
    #[must_use]
    pub const fn networks(&self) -> &AllowedNetworks {
        &self.lookup.networks
    }

    /// Checks a host and port, and connects to them: with verified TLS, unless `tls` is `None`.
    ///
    /// # Errors
    /// Says which step has failed.
    pub async fn connect(
        &self,
        host: &str,
        port: u16,
        tls: Option<TlsOptions<'_>>,
    ) -> Result<Stream, ConnectError> {
        let to = self.networks().check_endpoint(host, port, tls.is_some())?;
        let stream = self.connect_tcp(&to).await?;
        self.secure(&to, stream, tls.unwrap_or_default()).await
    }

    /// The first half of [`Self::connect`], for protocols that ask for TLS in plain text. [`Self::secure`] must follow.
    ///
    /// # Errors
    /// The name leads to no permitted address, or nobody accepts the connection.
    pub async fn connect_tcp(&self, to: &Endpoint) -> Result<TcpStream, ConnectError> {
        let mut first_reason = None;
        for address in self.addresses(to).await?.into_iter().take(ADDRESSES_MAX) {
            let connecting = self.connect_address(SocketAddr::new(address, to.port));
            let reason = match timeout(STEP_TIME_MAX, connecting).await {
                Ok(Ok(stream)) => return Ok(stream),
                Ok(Err(reason)) => reason,
                Err(_elapsed) => "timed out; check the port and the firewall".to_owned(),
            };
            first_reason.get_or_insert(reason);
        }
        Err(ConnectError::NoConnection {
            to: to.to_string(),
            reason: first_reason.unwrap_or_default(),
        })
    }

    /// Starts TLS if the endpoint uses it. The server must show a certificate that `options` accept.
    ///
    /// # Errors
    /// The options cannot be used, or the handshake has failed.
    pub async fn secure(
        &self,
        to: &Endpoint,
        stream: TcpStream,
        options: TlsOptions<'_>,
    ) -> Result<Stream, ConnectError> {
        if !to.uses_tls() {
            return Ok(Box::new(stream));
        }
        let failed = |reason: String| ConnectError::Tls {
            to: to.to_string(),
            reason,
        };
        let tls = TlsConnector::from(Arc::new(self.tls_config(options).map_err(failed)?));
        let handshake = Box::pin(tls.connect(to.name.clone(), stream));
        match timeout(STEP_TIME_MAX, handshake).await {
            Ok(Ok(stream)) => Ok(Box::new(stream)),
            Ok(Err(error)) => Err(failed(explain_handshake(&error))),
            Err(_elapsed) => Err(failed("timed out; check that this port uses TLS".into())),
        }
    }

    /// At least one, and all of them permitted.
    async fn addresses(&self, to: &Endpoint) -> Result<Vec<IpAddr>, ConnectError> {
        let lookup = CheckedLookup {
            scope: to.scope,
            ..self.lookup.clone()
        };
        let host = to.name.to_str();
        let found = timeout(STEP_TIME_MAX, lookup.addresses(&host)).await;
        let mut found = found.ok().and_then(Result::ok).unwrap_or_default();
        // Many networks and proxies have no IPv6.
        found.sort_by_key(IpAddr::is_ipv6);
        match to.scope {
            _ if !found.is_empty() => Ok(found),
            AddressScope::PublicOrAllowed => Err(ConnectError::NoAddress(host.into())),
            AddressScope::AllowedOnly => Err(ConnectError::NoPrivateAddress(host.into())),
        }
    }

    async fn connect_address(&self, address: SocketAddr) -> Result<TcpStream, String> {
        if let Some(proxy) = &self.proxy
            && !self.networks().contains(address.ip())
        {
            let tunnel = proxy.connect_to(&address.to_string()).await;
            return tunnel
                .map_err(|error| format!("the operator's proxy opens no tunnel: {error}"));
        }
        let stream = TcpStream::connect(address).await;
        stream
            .and_then(|stream| stream.set_nodelay(true).map(|()| stream))
            .map_err(|error| error.kind().to_string())
    }

    fn tls_config(&self, options: TlsOptions<'_>) -> Result<ClientConfig, String> {
        let provider = Arc::new(default_provider());
        let identity = options.identity.map(|(chain, key)| {
            tessera_pem::certified_key(chain.as_bytes(), key.as_bytes(), &provider)
        });
        let identity = identity.transpose().map_err(
            |_unusable| "the client certificate and its key cannot be read, or do not match",
        )?;
        let config = self.trust(options)?.client_config(provider, identity);
        config.map_err(|error| error.to_string())
    }

    fn trust(&self, options: TlsOptions<'_>) -> Result<ServerTrust, String> {
        let Some(pem) = options.ca_certificate else {
            let system = self.system_trust.as_ref().map_err(ToString::to_string)?;
            return Ok(ServerTrust::Verifier(Arc::<Verifier>::clone(system)));
        };
        let trusted = tessera_pem::certificates(pem.as_bytes())
            .map_err(|fault| format!("the CA certificate {fault}"))?;
        Ok(if options.verify_ca_only {
            ServerTrust::CaOnly(trusted)
        } else {
            ServerTrust::Full(trusted)
        })
    }
}

fn explain_handshake(error: &io::Error) -> String {
    let cause: Option<&rustls::Error> = error.get_ref().and_then(|cause| cause.downcast_ref());
    match cause.and_then(ServerFault::of) {
        Some(fault) if fault.is_about_the_name() => format!("{fault}; {WAYS_WITHOUT_NAME}"),
        Some(fault) => fault.to_string(),
        None => explain_rustls(cause),
    }
}

fn explain_rustls(cause: Option<&rustls::Error>) -> String {
    match cause {
        Some(rustls::Error::InvalidCertificate(
            CertificateError::UnknownIssuer
            | CertificateError::BadSignature
            | CertificateError::Other(_),
        )) => "the server's certificate is not trusted; provide the CA certificate that signed it"
            .into(),
        Some(rustls::Error::InvalidCertificate(
            CertificateError::Expired | CertificateError::ExpiredContext { .. },
        )) => "the server's certificate has expired or is not valid yet".into(),
        Some(rustls::Error::InvalidCertificate(
            CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. },
        )) => format!(
            "the server's certificate does not have this host among its subject alternative names; {WAYS_WITHOUT_NAME}"
        ),
        Some(rustls::Error::InvalidCertificate(CertificateError::InvalidPurpose)) => {
            "the extended key usage of the server's certificate does not include server authentication"
                .into()
        }
        Some(rustls::Error::InvalidMessage(_)) | None => {
            "the server did not answer with TLS; check that this port uses TLS".into()
        }
        Some(other) => other.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::networks::allowing;
    use crate::testing::{MadeUpNames, TestProxy, TestReaction, TestServer};

    async fn server() -> (TestServer, String) {
        let server = TestServer::start("localhost", |_| TestReaction::Silence).await;
        let pem = tessera_pem::encode_certificates(&[server.certificate().into()]);
        (server, pem)
    }

    fn connector(authorities: &[Vec<u8>], proxy: Option<OutboundProxy>) -> Connector {
        Connector::new(
            Arc::new(MadeUpNames::default()),
            allowing(&["127.0.0.1/32"]),
            authorities,
            proxy,
        )
    }

    #[tokio::test]
    async fn a_server_needs_a_trusted_certificate_for_its_host() {
        let ((server, own), (_other, foreign)) = (server().await, server().await);
        let operators = [server.certificate().to_vec()];
        for (host, authorities, ca_certificate, expected) in [
            ("localhost", &operators[..], None, "connected"),
            ("localhost", &[][..], Some(own.as_str()), "connected"),
            ("localhost", &[][..], None, "not trusted"),
            (
                "localhost",
                &operators[..],
                Some(foreign.as_str()),
                "not trusted",
            ),
            (
                "localhost",
                &operators[..],
                Some("text"),
                "has no certificate",
            ),
            ("127.0.0.1", &operators[..], None, "does not have this host"),
        ] {
            let tls = TlsOptions {
                ca_certificate,
                ..TlsOptions::default()
            };
            let outcome = connector(authorities, None)
                .connect(host, server.port(), Some(tls))
                .await;
            let said = outcome.map_or_else(|error| error.to_string(), |_| "connected".into());
            assert!(said.contains(expected), "{said} instead of {expected}");
        }
    }

    #[tokio::test]
    async fn the_proxy_is_asked_for_addresses_outside_the_allowed_networks() {
        let (server, _) = server().await;
        let mut proxy = TestProxy::start(Some(&server)).await;
        let connector = connector(&[], format!("http://{}", proxy.address).parse().ok());
        connector
            .connect("localhost", server.port(), None)
            .await
            .unwrap();
        assert!(proxy.requests.is_empty());
        let outside = std::net::TcpListener::bind("127.0.0.2:0").unwrap();
        let address = outside.local_addr().unwrap();
        connector.connect_address(address).await.unwrap();
        assert_eq!(
            proxy.requests.recv().await.unwrap().line,
            format!("CONNECT {address}")
        );
    }
}
