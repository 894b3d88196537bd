//! TLS between the control plane and PostgreSQL.

use std::path::Path;
use std::time::Duration;

use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
use tessera_api::Control;
use tessera_egress::testing::certificates::{Kind, TestCertificate};
use tessera_store::{MigrateError, Store, StoreError, StoreOptions, migrate};
use tessera_test_postgres::{Server, ServerOptions, Tcp};

use crate::postgres::client_program;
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

/// A server, and files for `sslrootcert`: its authority `ca`, `other` of the same name, and its `own` certificate.
struct Setup {
    files: tempfile::TempDir,
    port: u16,
    server: Server,
}

impl Setup {
    fn with_certificate(kind: Kind) -> Self {
        let files = tempfile::tempdir().unwrap();
        let [ca, other] = [(); 2].map(|()| TestCertificate::new(Kind::Authority, "ca", None));
        let own = TestCertificate::new(kind, "project:instance", Some(&ca));
        for (name, text) in [("ca", ca.pem()), ("other", other.pem()), ("own", own.pem())] {
            std::fs::write(files.path().join(name), text).unwrap();
        }
        let port = tessera_ports::reserve_for_test().unwrap();
        let tcp = Tcp::Tls {
            port,
            certificate: own.pem(),
            key: own.key.serialize_pem(),
        };
        let server = Server::start(ServerOptions { tcp, folder: None }).unwrap();
        Self {
            files,
            port,
            server,
        }
    }

    fn url(&self, mode: &str, root: &str) -> String {
        let (port, root) = (self.port, self.files.path().join(root));
        let root = root.display();
        format!("postgres://tessera@127.0.0.1:{port}/postgres?sslmode={mode}&sslrootcert={root}")
    }
}

async fn open(url: String) -> Store {
    migrate(&url).await.unwrap();
    let options = StoreOptions {
        url,
        connections_max: 2,
        timeout: Duration::from_secs(20),
        server_key: crate::rig::Rig::server_key(),
    };
    Store::open(options).await.unwrap()
}

#[tokio::test]
async fn a_certificate_without_alternative_name_needs_a_mode_that_checks_none_or_a_pin() {
    for (kind, cause) in [
        (Kind::Version1, "version 1"),
        (Kind::CommonNameOnly, "only a common name"),
    ] {
        let setup = Setup::with_certificate(kind);
        for (mode, root, why) in [
            ("verify-full", "ca", cause),
            ("verify-full", "ca", "use sslmode=verify-ca"),
            ("verify-full", "ca", "the server's own certificate"),
            ("verify-ca", "other", "UnknownIssuer"),
            ("verify-ca", "missing", "No such file"),
            ("require", "other", "UnknownIssuer"),
        ] {
            let error = migrate(&setup.url(mode, root)).await.unwrap_err();
            assert!(matches!(error, MigrateError::Tls(_)), "{error}");
            assert!(error.to_string().contains(why), "{mode} {root}: {error}");
        }
        // The server takes no connection without TLS.
        for (mode, root) in [
            ("prefer", "missing"),
            ("require", "missing"),
            ("require", "ca"),
            ("verify-ca", "ca"),
            ("verify-ca", "own"),
            ("verify-full", "own"),
        ] {
            open(setup.url(mode, root)).await.close().await;
        }
        // The address that the error recommends also serves for backups.
        let url = setup.url("verify-ca", "ca");
        let dump = client_program("pg_dump", &url, &["--table=plans"]).await;
        assert!(dump.status.success(), "{dump:?}");
    }
}

#[tokio::test]
async fn each_later_connection_is_verified_too_and_its_error_is_told() {
    let setup = Setup::with_certificate(Kind::Version1);
    let store = open(setup.url("verify-ca", "ca")).await;
    assert!(store.listen().await.unwrap().is_notified());
    assert!(store.connect_error().await.is_none());

    let folder = setup.files.path();
    std::fs::copy(folder.join("other"), folder.join("ca")).unwrap();
    let error = store.connect_error().await.unwrap();
    assert!(error.to_string().contains("UnknownIssuer"), "{error}");

    drop(setup.server);
    let error = store.connect_error().await.unwrap();
    assert!(matches!(error, StoreError::Unavailable(_)), "{error}");
    assert!(error.to_string().contains("refused"), "{error}");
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
