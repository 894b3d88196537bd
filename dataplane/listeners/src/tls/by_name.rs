//! Which certificate a client gets.

use std::collections::HashMap;
use std::sync::Arc;

use tessera_pem::Validity;
use tokio_rustls::rustls::SignatureScheme;
use tokio_rustls::rustls::crypto::aws_lc_rs;
use tokio_rustls::rustls::pki_types::UnixTime;
use tokio_rustls::rustls::server::{ClientHello, ResolvesServerCert};
use tokio_rustls::rustls::sign::CertifiedKey;

use crate::options::CertificateIssuer;

/// The certificates of a port. The client's list of signatures decides among those for the same name, so that there
/// may be one with an RSA key for old devices.
#[derive(Debug)]
pub(super) struct CertificatesByName {
    all: Vec<Arc<CertifiedKey>>,
    /// By the names in them, such as `mqtt.example.com` or `*.example.com`.
    by_name: HashMap<String, Vec<Named>>,
    issuer: Option<Arc<dyn CertificateIssuer>>,
}

#[derive(Debug)]
struct Named {
    certificate: Arc<CertifiedKey>,
    validity: Option<Validity>,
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
                same_name.push(Named {
                    certificate: Arc::clone(certificate),
                    validity: certificate.cert.first().and_then(|der| Validity::of(der)),
                });
            }
        }
        self
    }

    /// A certificate that is not valid now is the last choice for its name. Its successor may lie beside it.
    fn choose(
        &self,
        server_name: Option<&str>,
        schemes: &[SignatureScheme],
    ) -> Option<Arc<CertifiedKey>> {
        let is_usable = |one: &CertifiedKey| one.key.choose_scheme(schemes).is_some();
        let now = UnixTime::now().as_secs();
        let is_valid = |one: &Named| {
            one.validity
                .as_ref()
                .is_none_or(|dates| dates.fault(now).is_none())
        };
        let named = |name: &str, must_be_valid: bool| {
            let mut candidates = self.by_name.get(name)?.iter();
            let found = candidates
                .find(|one| is_usable(&one.certificate) && (!must_be_valid || is_valid(one)));
            found.map(|one| Arc::clone(&one.certificate))
        };
        let found = server_name.and_then(|name| {
            let name = name.to_ascii_lowercase();
            let wildcard = |must_be_valid| {
                let (_, parent) = name.split_once('.')?;
                named(&format!("*.{parent}"), must_be_valid)
            };
            named(&name, true)
                .or_else(|| self.issued(&name))
                .or_else(|| wildcard(true))
                .or_else(|| named(&name, false))
                .or_else(|| wildcard(false))
        });
        found.or_else(|| self.all.iter().find(|one| is_usable(one)).cloned())
    }

    fn issued(&self, name: &str) -> Option<Arc<CertifiedKey>> {
        let pem = self.issuer.as_ref()?.issue(name)?.into_bytes();
        let issued = tessera_pem::certified_key(&pem, &pem, &aws_lc_rs::default_provider());
        issued.ok().map(Arc::new)
    }
}

/// Its alternative names, or else its common name, which older devices accept.
fn names(certificate: &CertifiedKey) -> Vec<String> {
    let Ok(first) = certificate.end_entity_cert() else {
        return Vec::new();
    };
    let parsed = webpki::EndEntityCert::try_from(first).ok();
    let names = parsed.iter().flat_map(|parsed| parsed.valid_dns_names());
    let mut names = Vec::from_iter(names.map(str::to_ascii_lowercase));
    if names.is_empty() {
        names.extend(tessera_pem::common_name(first).map(|name| name.to_ascii_lowercase()));
    }
    names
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
        let names: Vec<_> = names.iter().map(|name| (*name).to_owned()).collect();
        signed(&CertificateParams::new(names).unwrap(), algorithm)
    }

    fn signed(
        params: &CertificateParams,
        algorithm: &'static rcgen::SignatureAlgorithm,
    ) -> Arc<CertifiedKey> {
        let key = KeyPair::generate_for(algorithm).unwrap();
        let made = params.self_signed(&key);
        let chain = vec![made.unwrap().der().clone()];
        let key = PrivateKeyDer::try_from(key.serialize_der()).unwrap();
        let provider = aws_lc_rs::default_provider();
        Arc::new(CertifiedKey::from_der(chain, key, &provider).unwrap())
    }

    #[test]
    fn an_expired_certificate_is_the_last_choice_and_a_common_name_counts_without_other_names() {
        let p256 = &rcgen::PKCS_ECDSA_P256_SHA256;
        let names = ["a.test", "b.mqtt.test", "c.test"].map(str::to_owned);
        let mut expired = CertificateParams::new(names).unwrap();
        expired.not_after = rcgen::date_time_ymd(1980, 1, 1);
        let mut old = CertificateParams::default();
        old.distinguished_name
            .push(rcgen::DnType::CommonName, "Old.test");
        let found = [
            signed(&expired, p256),
            certificate(&["a.test", "*.mqtt.test"], p256),
            signed(&old, p256),
        ];
        let by_name = CertificatesByName::new(Vec::new(), None).with_named(found.iter());
        for (name, expected) in [
            ("a.test", 1),
            ("b.mqtt.test", 1),
            ("c.test", 0),
            ("old.test", 2),
        ] {
            let chosen = by_name.choose(Some(name), &[SignatureScheme::ECDSA_NISTP256_SHA256]);
            assert!(Arc::ptr_eq(&chosen.unwrap(), &found[expected]), "{name}");
        }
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
