//! Verifies a TLS server, also one whose certificate has only a common name, or version 1.

use std::collections::BTreeSet;
use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::verify_server_name;
use rustls::crypto::{CryptoProvider, WebPkiSupportedAlgorithms};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, Error, OtherError, SignatureScheme,
};
use webpki::KeyUsage;
use x509_parser::x509::X509Version;

use crate::chain::{Validity, parse};
use crate::der::Signed;
use crate::key::PublicKey;
use crate::path;

/// Which certificates a client accepts from a server. With each of these, the server must prove that it has the key.
#[derive(Debug)]
pub enum ServerTrust {
    /// Those that this verifier accepts, such as the system's. It must check the name.
    Verifier(Arc<dyn ServerCertVerifier>),
    /// One of these very certificates, or one for the server's name that one of them has issued.
    Full(Vec<CertificateDer<'static>>),
    /// One of these very certificates, or any that one of them has issued.
    CaOnly(Vec<CertificateDer<'static>>),
    /// Any. This only encrypts.
    Any,
}

/// A reason to refuse a server for which rustls has no words.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ServerFault {
    /// Its name cannot be verified, because version 1 has no extensions.
    #[error(
        "the server's certificate has X.509 version 1, and so no subject alternative name (SAN)"
    )]
    Version1,
    /// Its name cannot be verified.
    #[error("the server's certificate has no subject alternative name (SAN), only a common name")]
    NoAlternativeName,
    /// Such as RSA with 1,024 bits.
    #[error("the key in the server's certificate is too weak, or of an unsupported kind")]
    UnsupportedKey,
    /// Such as SHA-1.
    #[error(
        "the server's certificate is signed with an unsupported algorithm, such as SHA-1; sign it with SHA-256"
    )]
    UnsupportedSignature,
    /// The signature of the handshake is wrong.
    #[error("the server has not proved that it has the private key of its certificate")]
    NoPrivateKey,
}

impl ServerFault {
    /// The one with which a handshake has failed.
    pub fn of(error: &Error) -> Option<Self> {
        let Error::InvalidCertificate(CertificateError::Other(OtherError(cause))) = error else {
            return None;
        };
        cause.downcast_ref().copied()
    }

    /// Whether the certificate would pass if its name were not verified.
    pub const fn is_about_the_name(self) -> bool {
        matches!(self, Self::Version1 | Self::NoAlternativeName)
    }
}

impl From<ServerFault> for Error {
    fn from(fault: ServerFault) -> Self {
        CertificateError::Other(OtherError(Arc::new(fault))).into()
    }
}

impl ServerTrust {
    /// The settings of a client with this trust. It shows `identity` if the server asks for a certificate.
    pub fn client_config(
        self,
        provider: Arc<CryptoProvider>,
        identity: Option<CertifiedKey>,
    ) -> Result<ClientConfig, Error> {
        let verifier = Verifier {
            trust: self,
            algorithms: provider.signature_verification_algorithms,
        };
        let builder = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(verifier));
        Ok(match identity.map(SingleCertAndKey::from) {
            Some(identity) => builder.with_client_cert_resolver(Arc::new(identity)),
            None => builder.with_no_client_auth(),
        })
    }
}

#[derive(Debug)]
struct Verifier {
    trust: ServerTrust,
    algorithms: WebPkiSupportedAlgorithms,
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        own: &CertificateDer<'_>,
        between: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        match &self.trust {
            ServerTrust::Verifier(verifier) => {
                let verified = verifier.verify_server_cert(own, between, name, ocsp, now);
                verified
                    .map_err(|error| check_has_names(own).map_or_else(Into::into, |()| error))?;
            }
            ServerTrust::Full(trusted) | ServerTrust::CaOnly(trusted) if trusted.contains(own) => {
                check_dates(own, now)?;
            }
            ServerTrust::Full(trusted) => {
                check_has_names(own)?;
                check_path(own, between, trusted, now)?;
                verify_server_name(&ParsedCertificate::try_from(own)?, name)?;
            }
            ServerTrust::CaOnly(trusted) => check_path(own, between, trusted, now)?,
            ServerTrust::Any => {}
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        with_key(certificate, |key| {
            key.verify_tls12_signature(message, signed, &self.algorithms)
        })
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        with_key(certificate, |key| {
            key.verify_tls13_signature(message, signed, &self.algorithms)
        })
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

fn with_key(
    certificate: &[u8],
    verify: impl FnOnce(PublicKey<'_>) -> Result<HandshakeSignatureValid, Error>,
) -> Result<HandshakeSignatureValid, Error> {
    let key = PublicKey::of_certificate(certificate).ok_or(ServerFault::UnsupportedKey)?;
    verify(key).map_err(|_wrong| ServerFault::NoPrivateKey.into())
}

/// No authority would make such a certificate pass, so this is the cause to name. Other checks refuse what cannot be read.
fn check_has_names(der: &[u8]) -> Result<(), ServerFault> {
    match parse(der) {
        Some(read) if read.version() == X509Version::V1 => Err(ServerFault::Version1),
        Some(read) if matches!(read.subject_alternative_name(), Ok(None)) => {
            Err(ServerFault::NoAlternativeName)
        }
        Some(_) | None => Ok(()),
    }
}

fn check_dates(der: &[u8], now: UnixTime) -> Result<(), CertificateError> {
    let validity = Validity::of(der).ok_or(CertificateError::BadEncoding)?;
    let fault = validity.fault(now.as_secs());
    fault.map_or(Ok(()), |_| Err(CertificateError::Expired))
}

#[expect(
    clippy::wildcard_enum_match_arm,
    reason = "the library may have new errors"
)]
fn check_path(
    own: &CertificateDer<'_>,
    between: &[CertificateDer<'_>],
    trusted: &[CertificateDer<'_>],
    now: UnixTime,
) -> Result<(), Error> {
    // A provider's bundle has over a hundred certificates. Only those that the server's chain names are parsed.
    let chain = std::iter::once(own).chain(between);
    let issuers = chain.filter_map(|der| Some(Signed::read(der)?.issuer()?.content));
    let issuers = BTreeSet::from_iter(issuers);
    let is_named = |der: &[u8]| {
        let subject = Signed::read(der).and_then(|signed| signed.subject());
        subject.is_some_and(|subject| issuers.contains(subject.content))
    };
    let anchors = trusted.iter().filter(|der| is_named(der) && may_issue(der));
    let anchors = anchors.filter_map(|der| webpki::anchor_from_trusted_cert(der).ok());
    let (anchors, usage) = (Vec::from_iter(anchors), KeyUsage::server_auth());
    let verified = path::verify(own, between, &anchors, now.as_secs(), usage, &|_| Ok(()));
    verified.map_err(|error| match error {
        webpki::Error::CertExpired { .. } | webpki::Error::CertNotValidYet { .. } => {
            CertificateError::Expired.into()
        }
        webpki::Error::RequiredEkuNotFoundContext(_) => CertificateError::InvalidPurpose.into(),
        webpki::Error::UnsupportedSignatureAlgorithmContext(_) => {
            ServerFault::UnsupportedSignature.into()
        }
        _ => CertificateError::UnknownIssuer.into(),
    })
}

/// A pinned certificate of a server is no authority. Old roots do not say what they are, but they have issued themselves.
fn may_issue(der: &[u8]) -> bool {
    parse(der).is_some_and(|read| match read.basic_constraints() {
        Ok(Some(constraints)) => constraints.value.ca,
        Ok(None) => read.subject().as_raw() == read.issuer().as_raw(),
        Err(_) => false,
    })
}
