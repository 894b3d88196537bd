//! What a device shows that can name its tenant without its slug.

use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use tessera_tenancy::{CertificateFingerprint, CredentialRecord, TenantObject};

/// Something that a device shows: who issued its token or certificate, the certificate itself, or a custom domain.
/// Different tenants may know the same.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct LoginHint([u8; 16]);

impl LoginHint {
    /// Tenants with the same hint that a login tries: the earliest. The devices of later ones must name their tenant.
    pub const CANDIDATES_MAX: usize = 16;

    /// The claim `iss` of a token.
    pub fn of_token_issuer(issuer: &str) -> Self {
        Self::new(b"token issuer", issuer.as_bytes())
    }

    /// The issuer that a certificate names: SHA-256 of the name in DER form.
    pub fn of_certificate_issuer(name: &CertificateFingerprint) -> Self {
        Self::new(b"certificate issuer", name.as_bytes())
    }

    /// The key of that issuer: SHA-256 of its identifier.
    pub fn of_authority_key(key_id: &CertificateFingerprint) -> Self {
        Self::new(b"authority key", key_id.as_bytes())
    }

    /// A certificate that a credential accepts.
    pub fn of_certificate(certificate: &CertificateFingerprint) -> Self {
        Self::new(b"certificate", certificate.as_bytes())
    }

    /// The name under which a device knows the server, in lower case.
    pub fn of_server_name(name: &str) -> Self {
        Self::new(b"server name", name.as_bytes())
    }

    pub(crate) const fn as_bytes(&self) -> &[u8; 16] {
        &self.0
    }

    /// The hints that devices of an object show.
    pub(crate) fn of_object(object: &TenantObject) -> Vec<Self> {
        match object {
            TenantObject::TokenIssuer(issuer) => vec![Self::of_token_issuer(&issuer.issuer)],
            TenantObject::CertificateAuthority(authority) => {
                let by_key = authority.key_id.iter().map(Self::of_authority_key);
                let by_name = Self::of_certificate_issuer(&authority.subject);
                by_key.chain([by_name]).collect()
            }
            TenantObject::CustomDomain(domain) => vec![Self::of_server_name(domain.host.as_str())],
            TenantObject::Policy(_)
            | TenantObject::LoginWebhook(_)
            | TenantObject::EventWebhook(_)
            | TenantObject::Ban(_) => Vec::new(),
        }
    }

    /// The hints that devices of a credential may show.
    pub(crate) fn of_credential(record: &CredentialRecord) -> impl Iterator<Item = Self> {
        record.certificates.iter().map(Self::of_certificate)
    }

    fn new(kind: &[u8], value: &[u8]) -> Self {
        let mut hash = Sha256::new();
        hash.update(kind);
        hash.update([0]);
        hash.update(value);
        let digest: [u8; 32] = hash.finalize().into();
        let mut first = [0; 16];
        first.copy_from_slice(&digest[..16]);
        Self(first)
    }
}
