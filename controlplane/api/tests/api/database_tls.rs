//! TLS between the control plane and PostgreSQL.

use std::path::Path;

use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
use tessera_api::Control;
use tessera_store::MigrateError;
use tessera_test_postgres::{Server, ServerOptions, Tcp};

use crate::rig::options;

#[tokio::test]
async fn the_database_must_show_a_certificate_of_the_named_authority_for_its_host() {
    let files = tempfile::tempdir().unwrap();
    let folder = files.path();
    for key in ["push.key", "server.key"] {
        std::fs::write(folder.join(key), "11".repeat(32)).unwrap();
    }
    authority(folder, "other");
    let port = tessera_ports::reserve_for_test().unwrap();
    let tcp = tls_port(port, &authority(folder, "right"));
    let _server = Server::start(ServerOptions { tcp, folder: None }).unwrap();
    let start = |host: &str, query: &str| {
        let url = format!("postgres://tessera@{host}:{port}/postgres?{query}");
        Control::start(options(folder, url))
    };
    let trusting = |name: &str| {
        format!(
            "sslmode=verify-full&sslrootcert={}",
            folder.join(name).display()
        )
    };

    for (host, authority, why) in [
        ("127.0.0.1", "other", "UnknownIssuer"),
        ("localhost", "right", "not valid for name"),
        ("127.0.0.1", "missing", "No such file"),
    ] {
        let error = start(host, &trusting(authority)).await.unwrap_err();
        // A start does not wait after this kind of error.
        assert!(
            matches!(error.downcast_ref(), Some(MigrateError::Tls(_))),
            "{error:#}"
        );
        assert!(error.to_string().contains(why), "{error}");
    }
    let plain = start("127.0.0.1", "sslmode=disable").await.unwrap_err();
    assert!(plain.to_string().contains("no encryption"), "{plain}");

    // So this start has migrated the database and filled its pool over TLS.
    start("127.0.0.1", &trusting("right")).await.unwrap();

    let read = |name| std::fs::read_to_string(folder.join(name)).unwrap();
    let joined = format!("\u{feff}{}{}", read("other").trim(), read("right"));
    std::fs::write(folder.join("joined"), joined).unwrap();
    start("127.0.0.1", &trusting("joined")).await.unwrap();
}

/// Creates an authority, and writes its certificate to a file with its name.
fn authority(folder: &Path, name: &str) -> CertifiedIssuer<'static, KeyPair> {
    let mut own = CertificateParams::default();
    own.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    own.distinguished_name.push(DnType::CommonName, name);
    let authority = CertifiedIssuer::self_signed(own, KeyPair::generate().unwrap()).unwrap();
    std::fs::write(folder.join(name), authority.pem()).unwrap();
    authority
}

fn tls_port(port: u16, authority: &CertifiedIssuer<'_, KeyPair>) -> Tcp {
    let key = KeyPair::generate().unwrap();
    let names = CertificateParams::new(["127.0.0.1".to_owned()]).unwrap();
    Tcp::Tls {
        port,
        certificate: names.signed_by(&key, authority).unwrap().pem(),
        key: key.serialize_pem(),
    }
}
