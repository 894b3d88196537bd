//! Which certificate a client gets.

use std::collections::HashMap;
use std::sync::Arc;

use tokio_rustls::rustls::SignatureScheme;
use tokio_rustls::rustls::crypto::aws_lc_rs;
use tokio_rustls::rustls::server::{ClientHello, ResolvesServerCert};
use tokio_rustls::rustls::sign::CertifiedKey;

use crate::options::CertificateIssuer;

/// The certificates of a port. The client's list of signatures decides among those for the same name, so that there
/// may be one with an RSA key for old devices.
#[derive(Debug)]
pub(super) struct CertificatesByName {
    all: Vec<Arc<CertifiedKey>>,
    /// By the names in them, such as `mqtt.example.com` or `*.example.com`.
    by_name: HashMap<String, Vec<Arc<CertifiedKey>>>,
    issuer: Option<Arc<dyn CertificateIssuer>>,
}

impl CertificatesByName {
    pub(super) fn new(
        all: Vec<Arc<CertifiedKey>>,
        issuer: Option<Arc<dyn CertificateIssuer>>,
    ) -> Self {
        let empty = Self {
            all: Vec::new(),
            by_name: HashMap::new(),
            issuer,
        };
        let named = empty.with_named(all.iter());
        Self { all, ..named }
    }

    /// Adds certificates that only clients who ask for their names get, if no former one has that name.
    pub(super) fn with_named<'a>(
        mut self,
        certificates: impl Iterator<Item = &'a Arc<CertifiedKey>>,
    ) -> Self {
        for certificate in certificates {
            for name in names(certificate) {
                let same_name = self.by_name.entry(name).or_default();
                same_name.push(Arc::clone(certificate));
            }
        }
        self
    }

    fn choose(
        &self,
        server_name: Option<&str>,
        schemes: &[SignatureScheme],
    ) -> Option<Arc<CertifiedKey>> {
        let usable = |certificates: &[Arc<CertifiedKey>]| {
            let mut certificates = certificates.iter();
            certificates
                .find(|one| one.key.choose_scheme(schemes).is_some())
                .cloned()
        };
        let named = |name: &str| self.by_name.get(name).and_then(|found| usable(found));
        let found = server_name.and_then(|name| {
            let name = name.to_ascii_lowercase();
            let wildcard = || {
                let (_, parent) = name.split_once('.')?;
                named(&format!("*.{parent}"))
            };
            named(&name)
                .or_else(|| self.issued(&name))
                .or_else(wildcard)
        });
        found.or_else(|| usable(&self.all))
    }

    fn issued(&self, name: &str) -> Option<Arc<CertifiedKey>> {
        let pem = self.issuer.as_ref()?.issue(name)?.into_bytes();
        let issued = tessera_pem::certified_key(&pem, &pem, &aws_lc_rs::default_provider());
        issued.ok().map(Arc::new)
    }
}

/// A certificate that cannot be read here has no names. Clients that ask for none may still get it.
fn names(certificate: &CertifiedKey) -> Vec<String> {
    let parsed = certificate.end_entity_cert().ok();
    let parsed = parsed.and_then(|first| webpki::EndEntityCert::try_from(first).ok());
    let names = parsed.iter().flat_map(|parsed| parsed.valid_dns_names());
    names.map(str::to_ascii_lowercase).collect()
}

impl ResolvesServerCert for CertificatesByName {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let chosen = self.choose(hello.server_name(), hello.signature_schemes());
        // If none fits, as for a client with only CBC suites, the handshake fails. With any certificate, rustls says what
        // the two sides do not have in common; without one, it only denies access.
        chosen.or_else(|| self.all.first().cloned())
    }
}

#[cfg(test)]
mod tests {
    use rcgen::{CertificateParams, KeyPair};
    use tokio_rustls::rustls::pki_types::PrivateKeyDer;

    use super::*;

    fn certificate(
        names: &[&str],
        algorithm: &'static rcgen::SignatureAlgorithm,
    ) -> Arc<CertifiedKey> {
        let key = KeyPair::generate_for(algorithm).unwrap();
        let names: Vec<_> = names.iter().map(|name| (*name).to_owned()).collect();
        let made = CertificateParams::new(names).unwrap().self_signed(&key);
        let chain = vec![made.unwrap().der().clone()];
        let key = PrivateKeyDer::try_from(key.serialize_der()).unwrap();
        let provider = aws_lc_rs::default_provider();
        Arc::new(CertifiedKey::from_der(chain, key, &provider).unwrap())
    }

    #[test]
    fn the_exact_name_comes_before_the_wildcard_and_the_first_certificate_is_for_all_others() {
        let p256 = &rcgen::PKCS_ECDSA_P256_SHA256;
        let certificates = [
            certificate(&["first.test"], p256),
            certificate(&["*.mqtt.test", "mqtt.test"], p256),
            certificate(&["Acme.mqtt.test"], p256),
            certificate(&["mqtt.test"], &rcgen::PKCS_ECDSA_P384_SHA384),
        ];
        let by_name = CertificatesByName::new(certificates.to_vec(), None);
        let p256 = SignatureScheme::ECDSA_NISTP256_SHA256;
        let p384 = SignatureScheme::ECDSA_NISTP384_SHA384;
        for (name, scheme, expected) in [
            (Some("acme.mqtt.test"), p256, Some(2)),
            (Some("ACME.mqtt.test"), p256, Some(2)),
            (Some("beta.mqtt.test"), p256, Some(1)),
            (Some("mqtt.test"), p256, Some(1)),
            (Some("mqtt.test"), p384, Some(3)),
            (Some("a.beta.mqtt.test"), p256, Some(0)),
            (Some("unknown"), p256, Some(0)),
            (None, p256, Some(0)),
            (None, p384, Some(3)),
            (None, SignatureScheme::ED25519, None),
        ] {
            let chosen = by_name.choose(name, &[scheme]);
            let chosen = chosen.map(|chosen| {
                let mut all = certificates.iter();
                all.position(|one| Arc::ptr_eq(one, &chosen)).unwrap()
            });
            assert_eq!(chosen, expected, "{name:?} {scheme:?}");
        }
    }
}
