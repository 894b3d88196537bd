//! TLS 1.3 between nodes, with certificates in both directions.

use std::sync::Arc;

use tessera_tenancy::NodeId;
use time::OffsetDateTime;
use tokio_rustls::rustls::client::Resumption;
use tokio_rustls::rustls::crypto::{CryptoProvider, aws_lc_rs};
use tokio_rustls::rustls::pki_types::{
    CertificateDer, InvalidDnsNameError, ServerName, TrustAnchor,
};
use tokio_rustls::rustls::server::{VerifierBuilderError, WebPkiClientVerifier};
use tokio_rustls::rustls::{self, ClientConfig, RootCertStore, ServerConfig, version};

use crate::key::{ClusterKey, KeyError, node_name};
use crate::keys::ClusterKeys;

/// A node signs a new certificate for itself when the date is so far from that of its last one, in either direction.
const RENEWED_AFTER: time::Duration = time::Duration::HOUR;

/// Why a node has no certificate.
#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    /// It could not be signed.
    #[error(transparent)]
    Key(#[from] KeyError),
    /// The TLS library refuses it.
    #[error(transparent)]
    Tls(#[from] rustls::Error),
    /// The TLS library refuses the cluster's authority.
    #[error(transparent)]
    Authority(#[from] VerifierBuilderError),
}

/// What a node shows, and whom it believes.
#[derive(Debug)]
pub(crate) struct TlsConfigs {
    pub(crate) keys: ClusterKeys,
    /// To call others.
    pub(crate) client: Arc<ClientConfig>,
    /// To be called.
    pub(crate) server: Arc<ServerConfig>,
    signed_at: OffsetDateTime,
}

impl TlsConfigs {
    /// With a new certificate.
    pub(crate) fn new(keys: ClusterKeys, node: NodeId) -> Result<Self, TlsError> {
        let provider = Arc::new(aws_lc_rs::default_provider());
        let roots = keys.accepted().map(|key| key.anchor().clone()).collect();
        let roots = Arc::new(RootCertStore { roots });
        Ok(Self {
            signed_at: OffsetDateTime::now_utc(),
            client: Arc::new(client_config(keys.used(), node, &roots, &provider)?),
            server: Arc::new(server_config(keys.used(), node, roots, provider)?),
            keys,
        })
    }

    /// Whether the certificates are old, or were signed by a clock that has been set since.
    pub(crate) fn needs_renewal(&self, now: OffsetDateTime) -> bool {
        (now - self.signed_at).abs() >= RENEWED_AFTER
    }
}

fn client_config(
    key: &ClusterKey,
    node: NodeId,
    roots: &Arc<RootCertStore>,
    provider: &Arc<CryptoProvider>,
) -> Result<ClientConfig, TlsError> {
    let shown = key.certify(node, OffsetDateTime::now_utc())?;
    let mut config = ClientConfig::builder_with_provider(Arc::clone(provider))
        .with_protocol_versions(&[&version::TLS13])?
        .with_root_certificates(Arc::clone(roots))
        .with_client_auth_cert(vec![shown.certificate], shown.key)?;
    // Each connection proves again who its ends are.
    config.resumption = Resumption::disabled();
    Ok(config)
}

fn server_config(
    key: &ClusterKey,
    node: NodeId,
    roots: Arc<RootCertStore>,
    provider: Arc<CryptoProvider>,
) -> Result<ServerConfig, TlsError> {
    let shown = key.certify(node, OffsetDateTime::now_utc())?;
    let callers = WebPkiClientVerifier::builder_with_provider(roots, Arc::clone(&provider));
    let mut config = ServerConfig::builder_with_provider(provider)
        .with_protocol_versions(&[&version::TLS13])?
        .with_client_cert_verifier(callers.allow_unauthenticated().build()?)
        .with_single_cert(vec![shown.certificate], shown.key)?;
    config.send_tls13_tickets = 0;
    Ok(config)
}

/// To call any member without a certificate.
pub(crate) fn guest_config(authority: TrustAnchor<'static>) -> Result<ClientConfig, TlsError> {
    let provider = Arc::new(aws_lc_rs::default_provider());
    let roots = vec![authority];
    let mut config = ClientConfig::builder_with_provider(provider)
        .with_protocol_versions(&[&version::TLS13])?
        .with_root_certificates(RootCertStore { roots })
        .with_no_client_auth();
    config.resumption = Resumption::disabled();
    Ok(config)
}

/// The name that the certificate of a node must have. So a connection to an address that another node
/// has now fails.
pub(crate) fn expected_name(node: NodeId) -> Result<ServerName<'static>, InvalidDnsNameError> {
    ServerName::try_from(node_name(node))
}

/// Whether the certificates of a caller belong to this node.
pub(crate) fn is_certificate_of(certificates: Option<&[CertificateDer<'_>]>, node: NodeId) -> bool {
    let Some(certificate) = certificates.and_then(<[_]>::first) else {
        return false;
    };
    let certificate = webpki::EndEntityCert::try_from(certificate);
    let (Ok(certificate), Ok(name)) = (certificate, expected_name(node)) else {
        return false;
    };
    certificate.verify_is_valid_for_subject_name(&name).is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_certificate_is_renewed_when_it_is_old_or_the_clock_was_set_back() {
        let keys = ClusterKeys::from_pem(&ClusterKey::generate().unwrap().to_pem()).unwrap();
        let tls = TlsConfigs::new(keys, NodeId(1)).unwrap();
        let after = |minutes| tls.needs_renewal(tls.signed_at + time::Duration::minutes(minutes));
        assert_eq!([-60, -59, 59, 60].map(after), [true, false, false, true]);
    }
}
