//! Checks the TLS handshake and the server's certificate.

use std::error::Error;
use std::io;
use std::net::IpAddr;
use std::sync::Arc;

use tessera_sdk::mqtt::ServerUrl;
use time::OffsetDateTime;
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::client::WebPkiServerVerifier;
use tokio_rustls::rustls::client::danger::{
    HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier,
};
use tokio_rustls::rustls::crypto::{
    CryptoProvider, aws_lc_rs, verify_tls12_signature, verify_tls13_signature,
};
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use tokio_rustls::rustls::{
    self, ClientConfig, DigitallySignedStruct, ProtocolVersion, RootCertStore, SignatureScheme,
};
use x509_parser::prelude::{FromDer as _, GeneralName, X509Certificate};

use super::network::TIME_LIMIT;
use super::report::{Outcome, Problem};
use crate::commands::mqtt_target::Target;

/// The certificates that the server showed, its own one first.
pub(super) type Shown = Vec<CertificateDer<'static>>;

/// Does the handshake and accepts every certificate, so that it can be described. Nothing else is sent on this
/// connection.
pub(super) async fn handshake(server: &ServerUrl, stream: TcpStream) -> Outcome<Shown> {
    let name = server_name(server.host())?;
    let mut config = accept_all().map_err(|error| internal(&error))?;
    config.alpn_protocols = match server.carrier().is_websocket() {
        true => vec![b"http/1.1".to_vec()],
        false => vec![b"mqtt".to_vec()],
    };
    let connecting = TlsConnector::from(Arc::new(config)).connect(name, stream);
    let connected = timeout(TIME_LIMIT, connecting).await;
    let connected = connected.unwrap_or_else(|_elapsed| Err(io::ErrorKind::TimedOut.into()));
    let stream = connected.map_err(|error| no_handshake(server, &error))?;
    let (_, connection) = stream.get_ref();
    let is_newest = connection.protocol_version() == Some(ProtocolVersion::TLSv1_3);
    let version = if is_newest { "TLS 1.3" } else { "TLS 1.2" };
    let shown = connection.peer_certificates().unwrap_or_default().to_vec();
    Ok((version.to_owned(), shown))
}

fn no_handshake(server: &ServerUrl, error: &io::Error) -> Problem {
    let expected = "a server that speaks TLS 1.2 or 1.3";
    let inner = error.get_ref().map(|inner| inner as &(dyn Error + 'static));
    let inner = inner.and_then(|inner| inner.downcast_ref::<rustls::Error>());
    if let Some(rustls::Error::AlertReceived(alert)) = inner {
        return Problem::new(
            format!("the server refuses the TLS handshake: {alert:?}"),
            expected,
            "check the server log",
        );
    }
    if error.kind() == io::ErrorKind::TimedOut {
        let found = "the port accepts connections, but the TLS handshake timed out";
        return Problem::new(found, expected, "check that the port is the one for TLS");
    }
    let plain = server.to_string().replacen("s://", "://", 1);
    Problem::new(
        format!("the port accepts connections, but does not speak TLS ({error})"),
        expected,
        format!(
            "give the port for TLS (usually 8883, or 443 for WebSocket); if the server is on this machine, \
             {plain} works too"
        ),
    )
}

/// Checks the certificate as a device does, and describes it.
pub(super) fn check_certificate(host: &str, shown: &Shown, target: &Target) -> Outcome<()> {
    let certificate = Description::of(shown).ok_or_else(|| {
        let expected = "a server with a certificate";
        Problem::new("the server shows no certificate", expected, "give it one")
    })?;
    let now = OffsetDateTime::now_utc();
    match verify(host, shown, target.authorities.as_deref()) {
        Ok(()) => Ok((certificate.to_string(), ())),
        Err(error) => Err(certificate.problem(host, now, &error)),
    }
}

/// What people can read in a certificate.
struct Description {
    names: Vec<String>,
    issuer: String,
    not_before: OffsetDateTime,
    not_after: OffsetDateTime,
}

impl Description {
    fn of(shown: &Shown) -> Option<Self> {
        let (_, certificate) = X509Certificate::from_der(shown.first()?).ok()?;
        let names = certificate.subject_alternative_name().ok().flatten();
        let names = names.iter().flat_map(|names| &names.value.general_names);
        let validity = certificate.validity();
        Some(Self {
            names: names.filter_map(name).collect(),
            issuer: certificate.issuer().to_string(),
            not_before: validity.not_before.to_datetime(),
            not_after: validity.not_after.to_datetime(),
        })
    }

    fn problem(&self, host: &str, now: OffsetDateTime, error: &rustls::Error) -> Problem {
        let (found, expected, to_do) = if now > self.not_after {
            (
                "it has expired".to_owned(),
                format!("a certificate that is valid on {}", now.date()),
                "renew the server's certificate; if the date is wrong, set the clock of this machine",
            )
        } else if now < self.not_before {
            (
                "it is not valid yet".to_owned(),
                format!("a certificate that is valid on {}", now.date()),
                "set the clock of this machine; if it is right, the server needs another certificate",
            )
        } else if is_wrong_name(error) {
            (
                format!("it is not for {host}"),
                format!("a certificate with the name {host}"),
                "connect to a name that the certificate has, or give the server a certificate with this name",
            )
        } else {
            (
                format!("it is not trusted ({error})"),
                "a certificate from an authority that this machine trusts".to_owned(),
                "give the authority's certificate with --ca-file, and to the device as its CA file; the server \
                 must also send its intermediate certificates",
            )
        };
        Problem::new(format!("{found}: {self}"), expected, to_do)
    }
}

impl std::fmt::Display for Description {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let (from, to) = (self.not_before.date(), self.not_after.date());
        let names = self.names.join(", ");
        write!(
            f,
            "for {names}; issued by {}; valid from {from} to {to}",
            self.issuer
        )
    }
}

fn name(name: &GeneralName<'_>) -> Option<String> {
    if let GeneralName::DNSName(name) = name {
        return Some((*name).to_owned());
    }
    let GeneralName::IPAddress(bytes) = name else {
        return None;
    };
    let v4 = <[u8; 4]>::try_from(*bytes).map(IpAddr::from);
    let address = v4.or_else(|_| <[u8; 16]>::try_from(*bytes).map(IpAddr::from));
    address.ok().map(|address| address.to_string())
}

fn is_wrong_name(error: &rustls::Error) -> bool {
    use rustls::CertificateError::{NotValidForName, NotValidForNameContext};
    matches!(
        error,
        rustls::Error::InvalidCertificate(NotValidForName | NotValidForNameContext { .. })
    )
}

fn verify(host: &str, shown: &Shown, authorities: Option<&[u8]>) -> Result<(), rustls::Error> {
    let general = |error: &dyn std::fmt::Display| rustls::Error::General(error.to_string());
    let name = ServerName::try_from(host).map_err(|error| general(&error))?;
    let provider = Arc::new(aws_lc_rs::default_provider());
    let verifier: Arc<dyn ServerCertVerifier> = match authorities {
        None => Arc::new(rustls_platform_verifier::Verifier::new(provider)?),
        Some(pem) => {
            let mut roots = RootCertStore::empty();
            for authority in tessera_pem::certificates(pem)
                .map_err(|fault| general(&format!("the CA file {fault}")))?
            {
                roots.add(authority)?;
            }
            let builder = WebPkiServerVerifier::builder_with_provider(Arc::new(roots), provider);
            builder.build().map_err(|error| general(&error))?
        }
    };
    let (own, others) = shown
        .split_first()
        .ok_or(rustls::Error::NoCertificatesPresented)?;
    let verified = verifier.verify_server_cert(own, others, &name, &[], UnixTime::now());
    verified.map(drop)
}

fn server_name(host: &str) -> Result<ServerName<'static>, Problem> {
    ServerName::try_from(host.to_owned()).map_err(|error| {
        let found = format!("{host} cannot be in a certificate: {error}");
        Problem::new(found, "a host name or an IP address", "check the address")
    })
}

fn internal(error: &rustls::Error) -> Problem {
    let expected = "TLS to be available on this machine";
    Problem::new(error.to_string(), expected, "report this as a bug")
}

fn accept_all() -> Result<ClientConfig, rustls::Error> {
    let provider = Arc::new(aws_lc_rs::default_provider());
    let builder = ClientConfig::builder_with_provider(Arc::clone(&provider));
    let builder = builder.with_safe_default_protocol_versions()?.dangerous();
    let verifier = Arc::new(AcceptAll(provider));
    Ok(builder
        .with_custom_certificate_verifier(verifier)
        .with_no_client_auth())
}

/// Accepts every certificate: it is checked after the handshake.
#[derive(Debug)]
struct AcceptAll(Arc<CryptoProvider>);

impl ServerCertVerifier for AcceptAll {
    fn verify_server_cert(
        &self,
        _end_entity: &CertificateDer<'_>,
        _intermediates: &[CertificateDer<'_>],
        _server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        _now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        let algorithms = &self.0.signature_verification_algorithms;
        verify_tls12_signature(message, certificate, signature, algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        let algorithms = &self.0.signature_verification_algorithms;
        verify_tls13_signature(message, certificate, signature, algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.signature_verification_algorithms.supported_schemes()
    }
}
