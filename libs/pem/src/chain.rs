//! Puts the certificates of a file into the order that TLS needs.

use rustls::crypto::CryptoProvider;
use rustls::pki_types::CertificateDer;
use rustls::sign::CertifiedKey;
use x509_parser::prelude::{FromDer as _, X509Certificate};
use x509_parser::time::ASN1Time;

use crate::error::PemError;
use crate::sections::{certificates, private_key};

/// Why a certificate file and a key file cannot be used.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CertifiedKeyError {
    /// The certificate file is wrong.
    #[error("the certificate file {0}")]
    Chain(PemError),
    /// The key file is wrong.
    #[error("the key file {0}")]
    Key(PemError),
    /// TLS cannot sign with the key.
    #[error(
        "the private key is damaged, or is not RSA with at least 2048 bits, ECDSA with P-256, P-384 or P-521, or Ed25519"
    )]
    UnsupportedKey,
    /// The files do not belong together.
    #[error("the private key does not match any certificate in the certificate file")]
    Mismatch,
}

/// When a certificate is valid.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Validity {
    subject: String,
    not_before: ASN1Time,
    not_after: ASN1Time,
}

/// A key with its chain: the key's certificate first, then its issuer and so on, whatever the order in the file.
///
/// Unlike [`CertifiedKey::from_der`], it accepts certificates of version 1.
pub fn certified_key(
    chain_file: &[u8],
    key_file: &[u8],
    provider: &CryptoProvider,
) -> Result<CertifiedKey, CertifiedKeyError> {
    let all = certificates(chain_file).map_err(CertifiedKeyError::Chain)?;
    let key = private_key(key_file).map_err(CertifiedKeyError::Key)?;
    let key = provider.key_provider.load_private_key(key);
    let key = key.map_err(|_unsupported| CertifiedKeyError::UnsupportedKey)?;
    let public_key = key.public_key().ok_or(CertifiedKeyError::UnsupportedKey)?;
    let has_key = |der: &CertificateDer<'_>| {
        parse(der).is_some_and(|certificate| certificate.public_key().raw == public_key.as_ref())
    };
    let own = all.iter().position(has_key);
    let chain = ordered(all, own.ok_or(CertifiedKeyError::Mismatch)?);
    Ok(CertifiedKey::new(chain, key))
}

/// The only certificate that has issued none of the others. `None`: they are not one chain.
pub fn end_entity<'a, 'der>(chain: &'a [CertificateDer<'der>]) -> Option<&'a CertificateDer<'der>> {
    let is_issuer = |one: &CertificateDer<'_>| {
        let mut others = chain.iter().filter(|other| other.as_ref() != one.as_ref());
        others.any(|other| names_issuer(other, one))
    };
    let mut ends = chain.iter().filter(|one| !is_issuer(one));
    let first = ends.next()?;
    ends.all(|other| other == first).then_some(first)
}

/// The common name of a certificate of any version.
pub fn common_name(der: &[u8]) -> Option<String> {
    let certificate = parse(der)?;
    let name = certificate.subject().iter_common_name().next()?;
    name.as_str().ok().map(str::to_owned)
}

impl Validity {
    /// `None`: the certificate cannot be read.
    pub fn of(der: &[u8]) -> Option<Self> {
        let certificate = parse(der)?;
        Some(Self {
            subject: certificate.subject().to_string(),
            not_before: certificate.validity().not_before,
            not_after: certificate.validity().not_after,
        })
    }

    /// A sentence that says why the certificate is not valid at this time, if it is not.
    pub fn fault(&self, now_seconds: u64) -> Option<String> {
        let now = i64::try_from(now_seconds).unwrap_or(i64::MAX);
        let (fault, time) = if now > self.not_after.timestamp() {
            ("expired on", self.not_after)
        } else if now < self.not_before.timestamp() {
            ("is not valid before", self.not_before)
        } else {
            return None;
        };
        Some(format!("the certificate {:?} {fault} {time}", self.subject))
    }
}

/// Certificates that are not on the path from `first` come last: a client may need them for another path.
fn ordered(mut rest: Vec<CertificateDer<'static>>, first: usize) -> Vec<CertificateDer<'static>> {
    let mut chain = Vec::with_capacity(rest.len());
    let mut next = Some(first);
    while let Some(at) = next {
        let certificate = rest.remove(at);
        rest.retain(|other| *other != certificate);
        next = rest
            .iter()
            .position(|other| names_issuer(&certificate, other));
        chain.push(certificate);
    }
    chain.extend(rest);
    chain
}

/// Compares names only. Whoever receives the chain verifies the signatures.
fn names_issuer(certificate: &[u8], issuer: &[u8]) -> bool {
    let both = parse(certificate).zip(parse(issuer));
    both.is_some_and(|(one, issuer)| one.issuer().as_raw() == issuer.subject().as_raw())
}

pub(crate) fn parse(der: &[u8]) -> Option<X509Certificate<'_>> {
    let (_, certificate) = X509Certificate::from_der(der).ok()?;
    Some(certificate)
}
