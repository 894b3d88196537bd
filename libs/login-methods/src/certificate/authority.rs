//! An authority that a tenant registered, and the certificates that it issued.

use rustls_pki_types::{CertificateDer, TrustAnchor};
use tessera_pem::PublicKey;
use tessera_tenancy::encoding::to_utf8;
use tessera_tenancy::object::CertificateField;
use tessera_tenancy::{CertificateFingerprint, DeviceUsername};
use x509_parser::certificate::X509Certificate;
use x509_parser::extensions::ParsedExtension;

use super::{
    CHAIN_LEN_MAX, CertificateError, InvalidPem, certificates, end_entity, names, parse, path,
    sha256,
};

/// A certificate that issues others.
#[derive(Debug, Clone)]
pub struct Authority {
    der: CertificateDer<'static>,
    anchor: TrustAnchor<'static>,
    subject: CertificateFingerprint,
    not_before: u64,
    not_after: u64,
}

/// Why a text is not the certificate of an authority.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InvalidAuthority {
    /// No certificate in PEM form.
    #[error(transparent)]
    Form(#[from] InvalidPem),
    /// A private key is there too.
    #[error("the text contains a private key; keep it secret, and send only the certificate")]
    PrivateKey,
    /// Its basic constraints do not say that it is an authority's.
    #[error("the certificate is not a CA certificate: its basic constraints lack `CA:TRUE`")]
    NoAuthority,
    /// Its key usage excludes certificates.
    #[error("the certificate's key usage does not allow it to sign certificates (`keyCertSign`)")]
    KeyUsage,
    /// No signature of it could be verified.
    #[error(
        "the authority's key is not supported: it must be RSA with 2048 to 8192 bits, ECDSA with P-256, P-384 or P-521, \
         or Ed25519"
    )]
    Key,
}

/// Why a certificate does not prove that its sender has the authority's key.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NoPossession {
    /// No certificate in PEM form.
    #[error(transparent)]
    Form(#[from] InvalidPem),
    /// Not signed by the authority.
    #[error("the certificate was not issued by the authority")]
    Issuer,
    /// It has another common name.
    #[error("the certificate's common name (CN) must be the verification code")]
    Code,
}

impl Authority {
    /// Reads the certificate of a registered authority, which is the first one of its text in PEM form.
    pub fn read(pem: &str) -> Result<Self, InvalidAuthority> {
        Self::from_der(certificates(pem)?.first().ok_or(InvalidPem::Form)?)
    }

    /// Reads the authorities in a text that is to be registered. It may be a chain in any order. There is at least one.
    pub fn read_all(pem: &str) -> Result<Vec<Self>, InvalidAuthority> {
        if pem.contains("PRIVATE KEY-----") {
            return Err(InvalidAuthority::PrivateKey);
        }
        let all: Vec<_> = certificates(pem)?.iter().map(Self::from_der).collect();
        if all.iter().any(Result::is_ok) {
            return Ok(all.into_iter().flatten().collect());
        }
        all.into_iter().collect()
    }

    fn from_der(der: &CertificateDer<'static>) -> Result<Self, InvalidAuthority> {
        let certificate = parse(der).ok_or(InvalidPem::Form)?;
        if !certificate.is_ca() {
            return Err(InvalidAuthority::NoAuthority);
        }
        match certificate.key_usage() {
            Ok(Some(usage)) if !usage.value.key_cert_sign() => {
                return Err(InvalidAuthority::KeyUsage);
            }
            Ok(_) => {}
            Err(_) => return Err(InvalidPem::Form.into()),
        }
        PublicKey::of_certificate(der).ok_or(InvalidAuthority::Key)?;
        let anchor = webpki::anchor_from_trusted_cert(der).map_err(|_| InvalidPem::Form)?;
        let (not_before, not_after) = validity(&certificate);
        Ok(Self {
            anchor: anchor.to_owned(),
            subject: sha256(certificate.subject().as_raw()),
            not_before,
            not_after,
            der: der.clone(),
        })
    }

    /// Its certificate in DER form.
    pub const fn der(&self) -> &CertificateDer<'static> {
        &self.der
    }

    /// The text to store for it: the one that was `given`, if nodes of all versions read this authority from it.
    pub fn text_to_store(&self, given: String) -> String {
        let own = std::slice::from_ref(&self.der);
        let without_mark = to_utf8(given.as_bytes());
        let is_first = Self::read(&given).is_ok_and(|first| first.der == self.der);
        if is_first && tessera_pem::is_strict(&without_mark, own) {
            return given;
        }
        tessera_pem::encode_certificates(own)
    }

    /// SHA-256 of its name in DER form: the [`super::DeviceCertificate::issuer`] of what it issues.
    pub const fn subject(&self) -> CertificateFingerprint {
        self.subject
    }

    /// SHA-256 of its subject key identifier, if it has one: the [`super::DeviceCertificate::issuer_key`] of what it issues.
    pub fn key_id(&self) -> Option<CertificateFingerprint> {
        parse(&self.der)?.iter_extensions().find_map(|extension| {
            let ParsedExtension::SubjectKeyIdentifier(id) = extension.parsed_extension() else {
                return None;
            };
            Some(sha256(id.0))
        })
    }

    /// Whether another certificate has its name and its key, so that both accept the same devices.
    pub fn is_renewed_by(&self, other: &Self) -> bool {
        self.subject == other.subject
            && self.anchor.subject_public_key_info == other.anchor.subject_public_key_info
    }

    /// Its last second, in Unix time. From then on, no device can log in with it.
    pub const fn not_after(&self) -> u64 {
        self.not_after
    }

    /// Who the device with these certificates is. Its own is the first.
    pub fn verify(
        &self,
        chain: &[Vec<u8>],
        field: CertificateField,
        now_seconds: u64,
    ) -> Result<DeviceUsername, CertificateError> {
        let (device, between) = chain.split_first().ok_or(CertificateError::Missing)?;
        if chain.len() > CHAIN_LEN_MAX {
            let count = chain.len();
            return Err(CertificateError::Count { count });
        }
        if !(self.not_before..=self.not_after).contains(&now_seconds) {
            return Err(CertificateError::Authority);
        }
        let certificate = parse(device).ok_or(CertificateError::Form)?;
        let between: Vec<_> = between.iter().map(|der| der.as_slice().into()).collect();
        let anchors = std::slice::from_ref(&self.anchor);
        path::verify(device, &between, anchors, now_seconds, &|_| Ok(())).map_err(path::explain)?;
        names::username(&certificate, field)
    }

    /// Whether the sender of a certificate has the authority's key: it is issued for the common name `code`.
    ///
    /// Its dates do not matter, as the code is new.
    pub fn proves_possession(
        &self,
        code: &str,
        verification_pem: &str,
    ) -> Result<(), NoPossession> {
        let der = end_entity(verification_pem)?;
        let certificate = parse(&der).ok_or(InvalidPem::Form)?;
        let own = parse(&self.der).ok_or(NoPossession::Issuer)?;
        let is_named = certificate.issuer().as_raw() == own.subject().as_raw();
        // The parser also verifies SHA-1, which is enough for a new code, but not P-521.
        let is_signed = PublicKey::of_certificate(&self.der)
            .is_some_and(|key| key.has_issued(&der))
            || certificate.verify_signature(Some(own.public_key())).is_ok();
        if !is_named || !is_signed {
            return Err(NoPossession::Issuer);
        }
        let is_code = names::common_name(&certificate) == Some(code);
        is_code.then_some(()).ok_or(NoPossession::Code)
    }
}

/// First and last second. Times before 1970 count as 1970.
fn validity(certificate: &X509Certificate<'_>) -> (u64, u64) {
    let validity = certificate.validity();
    let seconds = |time: i64| u64::try_from(time).unwrap_or(0);
    (
        seconds(validity.not_before.timestamp()),
        seconds(validity.not_after.timestamp()),
    )
}
