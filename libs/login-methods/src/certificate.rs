//! Certificates (X.509) that devices show in the TLS handshake, and the authorities that tenants register.
//!
//! A handshake proves that the device has the key of its certificate. Whether the certificate is one that a tenant
//! accepts is decided here, with the authority that the tenant registered. Certificates come in DER form, the
//! device's own first.

mod authority;
mod names;
mod path;
mod revocation;

#[cfg(test)]
mod tests;

use rustls_pki_types::CertificateDer;
use sha2::{Digest as _, Sha256};
use tessera_pem::PemError;
use tessera_pem::search::Search;
use tessera_tenancy::CertificateFingerprint;
use x509_parser::certificate::X509Certificate;
use x509_parser::extensions::ParsedExtension;
use x509_parser::prelude::FromDer as _;

pub use authority::{Authority, InvalidAuthority, NoPossession};
pub use revocation::{InvalidList, NextUpdate, PortAuthorities, TrustError};
pub use tessera_pem::PublicKey;

/// Bytes of a registered certificate in PEM form.
pub const PEM_BYTES_MAX: usize = 8_192;
/// Certificates that a device may show: its own and those between it and the authority.
pub const CHAIN_LEN_MAX: usize = 8;

/// A chain with more bytes can have enough names and name constraints to take long.
const USUAL_CHAIN_BYTES_MAX: usize = 8_192;

/// What a device's certificate says before anybody has verified it: enough to find its tenant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DeviceCertificate {
    /// SHA-256 of the certificate.
    pub fingerprint: CertificateFingerprint,
    /// SHA-256 of its issuer's name in DER form: the [`Authority::subject`] of the authority that issued it.
    pub issuer: CertificateFingerprint,
    /// SHA-256 of its authority key identifier, if it has one: the [`Authority::key_id`] of that authority.
    pub issuer_key: Option<CertificateFingerprint>,
}

/// Why a device's certificate is not accepted: what is wrong, and what was expected.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CertificateError {
    /// The device showed none.
    #[error("the device presented no certificate")]
    Missing,
    /// Over [`CHAIN_LEN_MAX`].
    #[error("the device presented {count} certificates; at most {CHAIN_LEN_MAX} are allowed")]
    Count {
        /// How many there are.
        count: usize,
    },
    /// It cannot be read.
    #[error("the certificate is not a valid X.509 certificate")]
    Form,
    /// An intermediate certificate has no extensions, so nothing says that it may issue others.
    #[error(
        "a certificate in the chain has an old version: the device's own may have version 1 or 3, and an intermediate \
         one needs version 3 with `CA:TRUE`"
    )]
    Version,
    /// Its time is over.
    #[error("the certificate expired at {at} (Unix time); now it is {now}")]
    Expired {
        /// When.
        at: u64,
        /// The time of the check.
        now: u64,
    },
    /// Its time is yet to come.
    #[error("the certificate is valid from {from} (Unix time); now it is {now}")]
    NotYetValid {
        /// From when.
        from: u64,
        /// The time of the check.
        now: u64,
    },
    /// The authority's own time is over, or yet to come.
    #[error("the authority's own certificate is not valid now; register a new one")]
    Authority,
    /// Another authority issued it, if only one with the same name.
    #[error(
        "the certificate was not issued by the registered authority, or a certificate between them is missing"
    )]
    Issuer,
    /// It is for something else, such as servers.
    #[error("the certificate's extended key usage does not include client authentication")]
    Usage,
    /// It is an authority's.
    #[error("the certificate is a CA certificate, not a device certificate")]
    IsAuthority,
    /// The part that is to be the user name is missing, is there more than once, or cannot be one.
    #[error("the certificate's {part} must be the device's username: {fault}")]
    Username {
        /// Which part.
        part: &'static str,
        /// What is wrong.
        fault: String,
    },
    /// Something else that the standard forbids.
    #[error("the certificate is not valid: {0}")]
    Invalid(String),
}

/// Why a text in a request does not have the certificate that is expected.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InvalidPem {
    /// Over [`PEM_BYTES_MAX`].
    #[error("the text has {0} bytes; at most {PEM_BYTES_MAX} are allowed")]
    TooLong(usize),
    /// No certificate can be read from it.
    #[error("the text {0}")]
    Pem(#[from] PemError),
    /// Its Base64 holds something else.
    #[error("the certificate is not a valid X.509 certificate")]
    Form,
    /// It is unclear which certificate is meant.
    #[error("the text has {0} certificates that are not one chain; send one of them")]
    Several(usize),
}

impl DeviceCertificate {
    /// Reads a certificate in DER form.
    pub fn read(der: &[u8]) -> Result<Self, CertificateError> {
        let certificate = parse(der).ok_or(CertificateError::Form)?;
        Ok(Self {
            fingerprint: sha256(der),
            issuer: sha256(certificate.issuer().as_raw()),
            issuer_key: certificate.iter_extensions().find_map(|extension| {
                let ParsedExtension::AuthorityKeyIdentifier(id) = extension.parsed_extension()
                else {
                    return None;
                };
                Some(sha256(id.key_identifier.as_ref()?.0))
            }),
        })
    }

    /// Reads a certificate in PEM form. Its issuers' certificates may be there too, in any order.
    pub fn read_pem(pem: &str) -> Result<Self, InvalidPem> {
        Self::read(&end_entity(pem)?).map_err(|_form| InvalidPem::Form)
    }
}

/// About how many signatures [`Authority::verify`] checks for a chain. `None`: the chain is so large that other work
/// can take longer.
pub fn signatures_to_check(chain: &[Vec<u8>]) -> Option<usize> {
    let Some((device, between)) = chain.split_first() else {
        return Some(0);
    };
    let is_usual = chain.iter().map(Vec::len).sum::<usize>() <= USUAL_CHAIN_BYTES_MAX;
    // A chain with too many paths is refused at once.
    let steps = || Search::plan(device, between).map_or(0, |search| search.steps);
    is_usual.then(|| 1 + steps())
}

/// The certificates of a text. There is at least one.
fn certificates(pem: &str) -> Result<Vec<CertificateDer<'static>>, InvalidPem> {
    if pem.len() > PEM_BYTES_MAX {
        return Err(InvalidPem::TooLong(pem.len()));
    }
    Ok(tessera_pem::certificates(pem.as_bytes())?)
}

/// The certificate of a text, or the last one of the chain in it.
fn end_entity(pem: &str) -> Result<CertificateDer<'static>, InvalidPem> {
    let chain = certificates(pem)?;
    let found = tessera_pem::end_entity(&chain).cloned();
    found.ok_or(InvalidPem::Several(chain.len()))
}

/// The certificate, if nothing follows it.
fn parse(der: &[u8]) -> Option<X509Certificate<'_>> {
    let (rest, certificate) = X509Certificate::from_der(der).ok()?;
    rest.is_empty().then_some(certificate)
}

fn sha256(bytes: &[u8]) -> CertificateFingerprint {
    CertificateFingerprint::from_bytes(Sha256::digest(bytes).into())
}
