//! Which certificates of a server each choice of the customer accepts.

#![allow(clippy::unwrap_used, reason = "a test that fails says where")]

use std::sync::Arc;

use rcgen::KeyPair;
use tessera_egress::testing::MadeUpNames;
use tessera_egress::testing::certificates::{Kind, TestCertificate};
use tessera_egress::{AllowedNetworks, Connector, IpNet, TlsOptions};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::crypto::aws_lc_rs::default_provider;
use tokio_rustls::rustls::pki_types::PrivateKeyDer;
use tokio_rustls::rustls::sign::{CertifiedKey, SingleCertAndKey};
use tokio_rustls::rustls::{ALL_VERSIONS, ServerConfig, SupportedProtocolVersion};

const CONNECTED: &str = "connected";
const NOT_TRUSTED: &str = "is not trusted";
const NAMELESS: [Kind; 2] = [Kind::CommonNameOnly, Kind::Version1];
const ALL: [Kind; 3] = [Kind::Named, Kind::CommonNameOnly, Kind::Version1];

/// What the customer has entered.
#[derive(Clone, Copy)]
enum Choice<'a> {
    Nothing,
    Certificate(&'a TestCertificate),
    CaOnly(&'a TestCertificate),
}

/// A worker, whose operator trusts these authorities.
struct Client(Connector);

impl Client {
    fn trusting(authorities: &[Vec<u8>]) -> Self {
        let networks = AllowedNetworks::from_iter(["127.0.0.1/32".parse::<IpNet>().unwrap()]);
        let names = Arc::new(MadeUpNames::default());
        Self(Connector::new(names, networks, authorities, None))
    }

    /// The server shows `chain`, and has the key of its first certificate.
    async fn expect(&self, chain: &[&TestCertificate], choice: Choice<'_>, expected: &str) {
        self.expect_with_key(chain, &chain[0].key, choice, expected)
            .await;
    }

    async fn expect_with_key(
        &self,
        chain: &[&TestCertificate],
        key: &KeyPair,
        choice: Choice<'_>,
        expected: &str,
    ) {
        let pem = match choice {
            Choice::Nothing => None,
            Choice::Certificate(entered) | Choice::CaOnly(entered) => Some(entered.pem()),
        };
        let options = TlsOptions {
            ca_certificate: pem.as_deref(),
            verify_ca_only: matches!(choice, Choice::CaOnly(_)),
            identity: None,
        };
        for version in ALL_VERSIONS {
            let said = self.connect(server(chain, key, version), options).await;
            assert!(said.contains(expected), "{version:?}: {said}");
        }
    }

    async fn connect(&self, server: TlsAcceptor, options: TlsOptions<'_>) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let serving = async { server.accept(listener.accept().await?.0).await };
        let connecting = self.0.connect("localhost", port, Some(options));
        let (outcome, _served) = tokio::join!(connecting, serving);
        outcome.map_or_else(|error| error.to_string(), |_| CONNECTED.into())
    }
}

fn server(
    chain: &[&TestCertificate],
    key: &KeyPair,
    version: &'static SupportedProtocolVersion,
) -> TlsAcceptor {
    let provider = Arc::new(default_provider());
    let key = PrivateKeyDer::try_from(key.serialize_der()).unwrap();
    let key = provider.key_provider.load_private_key(key).unwrap();
    let identity = CertifiedKey::new(chain.iter().map(|one| one.der.clone()).collect(), key);
    let config = ServerConfig::builder_with_provider(provider)
        .with_protocol_versions(&[version])
        .unwrap()
        .with_no_client_auth()
        .with_cert_resolver(Arc::new(SingleCertAndKey::from(identity)));
    TlsAcceptor::from(Arc::new(config))
}

fn authority() -> TestCertificate {
    TestCertificate::new(Kind::Authority, "authority", None)
}

#[tokio::test]
async fn without_a_choice_the_error_names_the_cause_and_both_ways() {
    let ca = authority();
    let client = Client::trusting(&[ca.der.to_vec()]);
    for (kind, name, cause) in [
        (Kind::Version1, "localhost", "has X.509 version 1"),
        (Kind::CommonNameOnly, "localhost", "only a common name"),
        (Kind::Named, "other.example", "does not have this host"),
    ] {
        let own = TestCertificate::new(kind, name, Some(&ca));
        for choice in [Choice::Nothing, Choice::Certificate(&ca)] {
            for expected in [cause, "server's own certificate", "verify only the CA"] {
                client.expect(&[&own], choice, expected).await;
            }
        }
    }
    let named = TestCertificate::new(Kind::Named, "localhost", Some(&ca));
    for choice in [Choice::Nothing, Choice::Certificate(&ca)] {
        client.expect(&[&named], choice, CONNECTED).await;
    }
}

#[tokio::test]
async fn a_pinned_certificate_is_accepted_under_any_name_and_no_other_is() {
    let (client, ca) = (Client::trusting(&[]), authority());
    for kind in ALL.into_iter().chain([Kind::Authority]) {
        for issuer in [Some(&ca), None] {
            let [own, twin] = [(); 2].map(|()| TestCertificate::new(kind, "instance", issuer));
            for choice in [Choice::Certificate(&own), Choice::CaOnly(&own)] {
                client.expect(&[&own], choice, CONNECTED).await;
                client.expect(&[&twin, &own], choice, "failed").await;
            }
        }
    }
}

#[tokio::test]
async fn verifying_only_the_ca_accepts_what_it_has_signed_and_nothing_else() {
    let (ca, namesake) = (authority(), authority());
    let between = TestCertificate::new(Kind::Authority, "between", Some(&ca));
    let old_root = TestCertificate::new(Kind::Version1, "old root", None);
    // The authorities of the system and of the operator do not count.
    let client = Client::trusting(&[namesake.der.to_vec()]);
    for kind in ALL {
        for (root, issuer, expected) in [
            (&ca, &ca, CONNECTED),
            (&ca, &between, CONNECTED),
            (&old_root, &old_root, CONNECTED),
            (&ca, &namesake, NOT_TRUSTED),
            (&ca, &old_root, NOT_TRUSTED),
        ] {
            let own = TestCertificate::new(kind, "instance", Some(issuer));
            let choice = Choice::CaOnly(root);
            client.expect(&[&own, issuer], choice, expected).await;
        }
    }
}

#[tokio::test]
async fn the_certificate_of_a_server_vouches_for_no_other() {
    let (client, ca) = (Client::trusting(&[]), authority());
    for leaf in ALL.map(|kind| TestCertificate::new(kind, "leaf", Some(&ca))) {
        for kind in ALL {
            let own = TestCertificate::new(kind, "localhost", Some(&leaf));
            for entered in [&ca, &leaf] {
                let chain = [&own, &leaf];
                client
                    .expect(&chain, Choice::CaOnly(entered), NOT_TRUSTED)
                    .await;
                client
                    .expect(&chain, Choice::Certificate(entered), "failed")
                    .await;
            }
        }
    }
}

#[tokio::test]
async fn no_choice_accepts_an_expired_certificate_or_a_server_without_the_key() {
    let (client, ca) = (Client::trusting(&[]), authority());
    for kind in NAMELESS {
        let old = TestCertificate::valid_until(1990, kind, "instance", Some(&ca));
        for choice in [Choice::Certificate(&old), Choice::CaOnly(&ca)] {
            client.expect(&[&old], choice, "has expired").await;
        }
    }
    let other_key = KeyPair::generate().unwrap();
    for own in ALL.map(|kind| TestCertificate::new(kind, "localhost", Some(&ca))) {
        for choice in [Choice::Certificate(&own), Choice::CaOnly(&ca)] {
            client
                .expect_with_key(&[&own], &other_key, choice, "the private key")
                .await;
        }
    }
}

#[tokio::test]
async fn the_authority_is_found_in_a_large_bundle() {
    let ca = authority();
    let (own, bundle) = (
        TestCertificate::new(Kind::Named, "localhost", Some(&ca)),
        ca.in_bundle(256 << 10),
    );
    let options = TlsOptions {
        ca_certificate: Some(&bundle),
        ..TlsOptions::default()
    };
    let server = server(&[&own], &own.key, ALL_VERSIONS[0]);
    assert_eq!(
        Client::trusting(&[]).connect(server, options).await,
        CONNECTED
    );
}
