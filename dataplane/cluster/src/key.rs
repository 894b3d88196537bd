//! The key of a cluster: a certificate authority that every member has. Each member signs its own
//! certificate with it, in the name of its node id. So nobody hands out certificates, and nothing
//! expires while a cluster is switched off.
//!
//! Only the private key is stored. The authority's certificate follows from it.

use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    KeyUsagePurpose, PKCS_ECDSA_P256_SHA256,
};
use tessera_tenancy::NodeId;
use time::{Duration, OffsetDateTime};
use tokio_rustls::rustls::pki_types::{
    CertificateDer, PrivateKeyDer, PrivatePkcs8KeyDer, TrustAnchor,
};

/// A name in the certificate of every node. A node that joins knows no node id yet.
pub(crate) const MEMBER_NAME: &str = "member.tessera.internal";
/// How long the certificate of a node is valid, from yesterday on, so that clocks may differ.
const NODE_CERTIFICATE_LASTS: Duration = Duration::days(31);

/// Why a key or a certificate could not be made.
#[derive(Debug, thiserror::Error)]
pub enum KeyError {
    /// The key is none, or the certificate could not be signed.
    #[error("the cluster's key cannot be used: {0}")]
    Key(#[from] rcgen::Error),
    /// Tessera makes only keys of the curve P-256.
    #[error("the cluster's key is not an ECDSA key of the curve P-256")]
    OtherKind,
    /// The certificate could not be read.
    #[error("the cluster's certificate cannot be used: {0}")]
    Certificate(#[from] webpki::Error),
}

/// The key of a cluster. Whoever has it can be any node.
pub struct ClusterKey {
    /// What the certificates of all members are checked against.
    anchor: TrustAnchor<'static>,
    issuer: Issuer<'static, KeyPair>,
}

/// What a node shows to others.
pub(crate) struct NodeCertificate {
    pub(crate) certificate: CertificateDer<'static>,
    pub(crate) key: PrivateKeyDer<'static>,
}

impl std::fmt::Debug for ClusterKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("ClusterKey")
    }
}

impl ClusterKey {
    /// Makes the key of a new cluster.
    pub fn generate() -> Result<Self, KeyError> {
        Self::new(new_key()?)
    }

    /// Reads a private key.
    pub fn from_pem(text: &str) -> Result<Self, KeyError> {
        Self::new(KeyPair::from_pem(text)?)
    }

    /// The private key.
    pub fn to_pem(&self) -> String {
        self.issuer.key().serialize_pem()
    }

    fn new(key: KeyPair) -> Result<Self, KeyError> {
        let params = authority_params();
        let authority = params.self_signed(&key)?;
        Ok(Self {
            anchor: webpki::anchor_from_trusted_cert(authority.der())?.to_owned(),
            issuer: Issuer::new(params, key),
        })
    }

    /// The bytes of the private key, to derive other keys from.
    pub(crate) fn secret(&self) -> &[u8] {
        self.issuer.key().serialized_der()
    }

    pub(crate) const fn anchor(&self) -> &TrustAnchor<'static> {
        &self.anchor
    }

    /// Signs a new certificate for a node.
    pub(crate) fn certify(
        &self,
        node: NodeId,
        now: OffsetDateTime,
    ) -> Result<NodeCertificate, KeyError> {
        let mut params = CertificateParams::new([node_name(node), MEMBER_NAME.to_owned()])?;
        params.distinguished_name = rcgen::DistinguishedName::new();
        params.not_before = now - Duration::days(1);
        params.not_after = params.not_before + NODE_CERTIFICATE_LASTS;
        params.extended_key_usages = vec![
            ExtendedKeyUsagePurpose::ServerAuth,
            ExtendedKeyUsagePurpose::ClientAuth,
        ];
        let key = new_key()?;
        let certificate = params.signed_by(&key, &self.issuer)?.der().clone();
        let key = PrivatePkcs8KeyDer::from(key.serialize_der()).into();
        Ok(NodeCertificate { certificate, key })
    }
}

/// The name in the certificate of a node.
pub(crate) fn node_name(node: NodeId) -> String {
    format!("{:016x}.tessera.internal", node.0)
}

/// The kind of key that costs the least in a handshake.
fn new_key() -> Result<KeyPair, rcgen::Error> {
    KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)
}

fn authority_params() -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name = rcgen::DistinguishedName::new();
    params
        .distinguished_name
        .push(DnType::CommonName, "Tessera cluster");
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign];
    params
}
