//! Logins by a client certificate, over TLS.

use std::sync::Arc;

use rcgen::generate_simple_self_signed;
use sha2::{Digest as _, Sha256};
use tessera_listeners::{CertificateFiles, ClientCertificates};
use tessera_tenancy::{CertificateFingerprint, ChangeBody, CredentialRecord, Policy};
use tokio::io::BufReader;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::crypto::aws_lc_rs;
use tokio_rustls::rustls::pki_types::{PrivateKeyDer, ServerName};
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

use super::rig::{Call, Http, Rig, credential_id};

#[tokio::test]
async fn the_connection_of_a_certificate_is_shared_with_no_other_client() {
    let [server, known, unknown] =
        [(); 3].map(|()| generate_simple_self_signed(["localhost".to_owned()]).unwrap());
    let folder = tempfile::tempdir().unwrap();
    let (chain, key) = (
        folder.path().join("server.pem"),
        folder.path().join("server.key"),
    );
    std::fs::write(&chain, server.cert.pem()).unwrap();
    std::fs::write(&key, server.signing_key.serialize_pem()).unwrap();
    let rig = Rig::start_with(|options| {
        options.on = "wss://127.0.0.1:0".parse().unwrap();
        options.certificates = vec![CertificateFiles { chain, key }];
        options.client_certificates = ClientCertificates::Optional;
    })
    .await;
    let mut record = CredentialRecord::new("certified".parse().unwrap(), Policy::AllowAll);
    record.certificates = vec![CertificateFingerprint::from_bytes(
        Sha256::digest(known.cert.der()).into(),
    )];
    rig.change(ChangeBody::Credential {
        id: credential_id("certified"),
        record,
    });

    for (own, expected) in [
        (Some(known), "200 no_receivers"),
        (Some(unknown), "401 unauthenticated"),
        (None, "401 unauthenticated"),
    ] {
        let mut roots = RootCertStore::empty();
        roots.add(server.cert.der().clone()).unwrap();
        let config = ClientConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()));
        let config = config
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_root_certificates(roots);
        let config = match own {
            Some(own) => {
                let key = PrivateKeyDer::try_from(own.signing_key.serialize_der()).unwrap();
                config
                    .with_client_auth_cert(vec![own.cert.der().clone()], key)
                    .unwrap()
            }
            None => config.with_no_client_auth(),
        };
        let (name, stream) = (
            ServerName::try_from("localhost").unwrap(),
            TcpStream::connect(rig.address).await.unwrap(),
        );
        let stream = TlsConnector::from(Arc::new(config))
            .connect(name, stream)
            .await
            .unwrap();
        let call = Call::new("/v1/messages?topic=t", "x").with("Authorization", "");
        assert_eq!(
            Http(BufReader::new(stream)).call(&call).await.summary(),
            expected
        );
    }
}
