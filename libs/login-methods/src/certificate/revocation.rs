//! The authorities of a port that requires client certificates, and their revocation lists.
//!
//! webpki consults only the first list of an issuer, and reads no list of version 1, which `openssl ca -gencrl` makes
//! by default. Here every list counts.

use std::collections::HashSet;
use std::sync::OnceLock;

use rustls_pki_types::{CertificateDer, TrustAnchor};
use tessera_pem::PublicKey;
use tessera_pem::der::Element;
use webpki::{Cert, Error, VerifiedPath};
use x509_parser::prelude::{CertificateRevocationList, FromDer as _, ReasonCode};
use x509_parser::time::ASN1Time;

use super::{CertificateError, path};

/// Who may issue the certificates of a port's clients, and which ones are revoked.
#[derive(Debug)]
pub struct PortAuthorities {
    anchors: Vec<TrustAnchor<'static>>,
    lists: Vec<RevocationList>,
}

/// Why a port refuses a client's certificate.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TrustError {
    /// A list names it, or a certificate between it and the authority.
    #[error("the certificate is revoked")]
    Revoked,
    /// It is unknown whether it is revoked.
    #[error("no revocation list with the name of the certificate's issuer has its signature")]
    UnverifiedList,
    /// Anything else.
    #[error(transparent)]
    Certificate(CertificateError),
}

/// Why a revocation list cannot be used.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InvalidList {
    /// It cannot be read.
    #[error("it is not a valid X.509 revocation list")]
    Form,
    /// Its serial numbers may be those of other issuers.
    #[error("an entry has a critical extension; indirect revocation lists are not supported")]
    Indirect,
    /// The authority with the name of its issuer has another key, or the algorithm is not supported.
    #[error("the list of {0:?} is not signed with that authority's key, or is signed with SHA-1")]
    Signature(String),
}

/// When a revocation list should have been replaced by a newer one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NextUpdate {
    issuer: String,
    at: Option<ASN1Time>,
}

#[derive(Debug)]
struct RevocationList {
    der: Vec<u8>,
    /// The content of the issuer's name.
    issuer: Vec<u8>,
    serial_numbers: HashSet<Vec<u8>>,
    /// The key that signed it. That of an intermediate authority is known only when a client has shown it.
    signer: OnceLock<Vec<u8>>,
}

impl PortAuthorities {
    /// Trusts these certificates.
    pub fn new(authorities: &[CertificateDer<'_>]) -> Result<Self, CertificateError> {
        let anchors = authorities.iter().map(|der| {
            let anchor = webpki::anchor_from_trusted_cert(der).map_err(path::explain)?;
            Ok(anchor.to_owned())
        });
        Ok(Self {
            anchors: anchors.collect::<Result<_, CertificateError>>()?,
            lists: Vec::new(),
        })
    }

    /// The content of each authority's name in DER form.
    pub fn subjects(&self) -> impl Iterator<Item = &[u8]> {
        self.anchors.iter().map(|anchor| anchor.subject.as_ref())
    }

    /// Adds a list in DER form. It stays in force after its next update is due: a revocation does not expire.
    pub fn add_revocation_list(&mut self, der: &[u8]) -> Result<NextUpdate, InvalidList> {
        let (_, read) = CertificateRevocationList::from_der(der).map_err(|_| InvalidList::Form)?;
        let list = RevocationList::new(der, &read)?;
        let issuer = read.issuer().to_string();
        let named = self.anchors.iter();
        let mut named = named.filter(|one| *one.subject == *list.issuer).peekable();
        let is_known = named.peek().is_some();
        if is_known && !named.any(|anchor| list.is_signed_by(&webpki::spki_for_anchor(anchor))) {
            return Err(InvalidList::Signature(issuer));
        }
        self.lists.push(list);
        let at = read.next_update();
        Ok(NextUpdate { issuer, at })
    }

    /// Verifies a client's certificate, which may have version 1.
    pub fn verify(
        &self,
        own: &[u8],
        between: &[CertificateDer<'_>],
        now_seconds: u64,
    ) -> Result<(), TrustError> {
        let accepts = |path: &VerifiedPath<'_>| self.check_path(path);
        match path::verify(own, between, &self.anchors, now_seconds, &accepts) {
            Ok(()) => Ok(()),
            Err(Error::CertRevoked) => Err(TrustError::Revoked),
            Err(Error::InvalidCrlSignatureForPublicKey) => Err(TrustError::UnverifiedList),
            Err(error) => Err(TrustError::Certificate(path::explain(error))),
        }
    }

    fn check_path(&self, path: &VerifiedPath<'_>) -> Result<(), Error> {
        let mut certificate: &Cert<'_> = path.end_entity();
        for issuer in path.intermediate_certificates() {
            self.check(certificate, &issuer.subject_public_key_info())?;
            certificate = issuer;
        }
        self.check(certificate, &webpki::spki_for_anchor(path.anchor()))
    }

    /// An issuer need not have a list. Issuers may share a name, so the key decides whose list it is.
    fn check(&self, certificate: &Cert<'_>, issuer_key: &[u8]) -> Result<(), Error> {
        let (mut has_list, mut has_unverified_list) = (false, false);
        let lists = self.lists.iter();
        for list in lists.filter(|list| list.issuer == certificate.issuer()) {
            if !list.is_signed_by(issuer_key) {
                has_unverified_list |= list.signer.get().is_none();
            } else if list.serial_numbers.contains(certificate.serial()) {
                return Err(Error::CertRevoked);
            } else {
                has_list = true;
            }
        }
        if has_unverified_list && !has_list {
            return Err(Error::InvalidCrlSignatureForPublicKey);
        }
        Ok(())
    }
}

impl NextUpdate {
    /// A sentence that says that the list has expired, if it has.
    pub fn fault(&self, now_seconds: u64) -> Option<String> {
        let now = i64::try_from(now_seconds).unwrap_or(i64::MAX);
        let at = self.at.filter(|at| at.timestamp() < now)?;
        Some(format!(
            "the revocation list of {:?} expired on {at}; the certificates in it stay revoked, but later revocations \
             are unknown",
            self.issuer
        ))
    }
}

impl RevocationList {
    fn new(der: &[u8], read: &CertificateRevocationList<'_>) -> Result<Self, InvalidList> {
        let mut serial_numbers = HashSet::new();
        for entry in read.iter_revoked_certificates() {
            if entry.iter_extensions().any(|extension| extension.critical) {
                return Err(InvalidList::Indirect);
            }
            // With this reason, a delta list says that a certificate is no longer on hold.
            if !matches!(entry.reason_code(), Some((_, ReasonCode::RemoveFromCRL))) {
                serial_numbers.insert(entry.raw_serial().to_vec());
            }
        }
        let issuer = Element::read(read.issuer().as_raw()).ok_or(InvalidList::Form)?;
        Ok(Self {
            der: der.to_vec(),
            issuer: issuer.content.to_vec(),
            serial_numbers,
            signer: OnceLock::new(),
        })
    }

    /// A list may have megabytes, so a valid signature is verified only once.
    fn is_signed_by(&self, key: &[u8]) -> bool {
        let is_new = self.signer.get().is_none();
        if is_new && PublicKey::read(key).is_some_and(|key| key.has_issued(&self.der)) {
            self.signer.get_or_init(|| key.to_vec());
        }
        self.signer.get().is_some_and(|signer| signer == key)
    }
}
