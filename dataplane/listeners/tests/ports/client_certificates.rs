//! Which certificates of clients a port accepts.

use tessera_listeners::{Carrier, ClientCertificates, ListenerOptions};
use tokio::time::{Instant, sleep};
use tokio_rustls::rustls::version;

use crate::authority::{Authority, Identity};
use crate::client::{Client, TIMEOUT};
use crate::harness::Port;
use crate::names::on;

#[tokio::test]
async fn optional_certificates_may_come_from_anybody_or_be_missing() {
    let servers = Authority::new("servers");
    let (files, _) = servers.write("server.pem", &["localhost"]);
    let mut options = ListenerOptions::new(on(Carrier::Tls), vec![files]);
    options.client_certificates = ClientCertificates::Optional;
    let mut port = Port::open(options);

    let (own, _) = Authority::new("somebody").issue(&["sensor"], 7, 4_000);
    let client = Client::new(&servers, Some(own.clone()));
    client.connect(port.address, "localhost").await.unwrap();
    let details = port.peer().await.details.unwrap();
    assert_eq!(details.certificates, [own.certificate.to_vec()]);

    let client = Client::new(&servers, None);
    client.connect(port.address, "localhost").await.unwrap();
    assert!(port.peer().await.details.unwrap().certificates.is_empty());
    port.close().await;
}

#[tokio::test]
async fn required_certificates_must_be_valid_and_not_revoked() {
    let servers = Authority::new("servers");
    let devices = Authority::new("devices");
    let (files, _) = servers.write("server.pem", &["localhost"]);
    let mut options = ListenerOptions::new(on(Carrier::Tls), vec![files]);
    options.client_certificates = ClientCertificates::Required {
        authorities: devices.file(),
        revocation_lists: vec![devices.revoke(&[13])],
    };
    let mut port = Port::open(options);
    let (good, _) = devices.issue(&["good"], 7, 4_000);
    let good = Client::new(&servers, Some(good));
    good.connect(port.address, "localhost").await.unwrap();
    port.peer().await;
    let refused = [
        None,
        Some(devices.issue(&["revoked"], 13, 4_000).0),
        Some(devices.issue(&["expired"], 8, 2_021).0),
        Some(servers.issue(&["foreign"], 9, 4_000).0),
    ];
    for own in refused {
        let client = Client::new(&servers, own);
        assert!(client.connect(port.address, "localhost").await.is_err());
    }

    // The list of revoked certificates is read again. A session that is continued is checked too.
    devices.revoke(&[7, 13]);
    let begin = Instant::now();
    while good.connect(port.address, "localhost").await.is_ok() {
        port.peer().await;
        assert!(
            begin.elapsed() < TIMEOUT,
            "the revoked certificate is still accepted"
        );
        sleep(std::time::Duration::from_millis(20)).await;
    }
    port.close().await;
}

#[tokio::test]
async fn an_optional_certificate_counts_only_if_the_handshake_has_proved_its_key() {
    let (servers, devices) = (Authority::new("servers"), Authority::new("devices"));
    let mut port = open(&servers, ClientCertificates::Optional);
    let version_1 = devices.issue_version_1(7, "ec -pkeyopt ec_paramgen_curve:P-256");
    let with_other_key = |certificate| Identity {
        certificate,
        key: devices.issue(&["other"], 8, 4_000).0.key,
    };
    let unsupported = ["rsa:1024", "ec -pkeyopt ec_paramgen_curve:secp256k1"]
        .map(|key| devices.issue_version_1(9, key).certificate);
    for version in [&version::TLS12, &version::TLS13] {
        let client = |own| Client::with_version(&servers, Some(own), version);
        for own in [version_1.clone(), devices.issue(&["expired"], 8, 2_021).0] {
            client(own.clone())
                .connect(port.address, "localhost")
                .await
                .unwrap();
            let details = port.peer().await.details.unwrap();
            assert_eq!(details.certificates, [own.certificate.to_vec()]);
            let forger = client(with_other_key(own.certificate));
            assert!(forger.connect(port.address, "localhost").await.is_err());
        }
        let unreadable = b"no certificate".to_vec().into();
        for certificate in unsupported.iter().cloned().chain([unreadable]) {
            let client = client(with_other_key(certificate));
            for is_resumed in [false, true] {
                let device = client.connect(port.address, "localhost").await.unwrap();
                assert_eq!(device.has_resumed(), is_resumed);
                assert!(port.peer().await.details.unwrap().certificates.is_empty());
            }
        }
    }
    port.close().await;
}

#[tokio::test]
async fn every_revocation_list_counts_for_certificates_of_both_versions() {
    let (servers, devices) = (Authority::new("servers"), Authority::new("devices"));
    let read = |path| std::fs::read(path).unwrap();
    let joined = [11, 12].map(|serial| read(devices.revoke(&[serial])).trim_ascii().to_vec());
    std::fs::write(devices.path("joined.pem"), joined.concat()).unwrap();
    let der = tessera_pem::revocation_lists(&read(devices.revoke(&[13]))).unwrap();
    std::fs::write(devices.path("list.crl"), &der[0]).unwrap();
    let required = ClientCertificates::Required {
        authorities: devices.file(),
        revocation_lists: vec![
            devices.path("joined.pem"),
            devices.path("list.crl"),
            devices.revoke_with_version_1(14),
            devices.revoke_until(&[15], 2_022),
        ],
    };
    let mut port = open(&servers, required);
    for serial in 10..=15 {
        let version_1 = devices.issue_version_1(serial, "ec -pkeyopt ec_paramgen_curve:P-256");
        for own in [version_1, devices.issue(&["sensor"], serial, 4_000).0] {
            let client = Client::new(&servers, Some(own));
            let refusal = client.connect(port.address, "localhost").await.err();
            let refusal = refusal.map(|error| error.to_string());
            let revoked = "received fatal alert: CertificateRevoked";
            assert_eq!(refusal.as_deref(), (serial != 10).then_some(revoked));
            if refusal.is_none() {
                port.peer().await;
            }
        }
    }
    // No signature with this key can be verified, so anybody could show the certificate.
    let mut forged = devices.issue(&["sensor"], 10, 4_000).0;
    forged.certificate = devices.issue_version_1(10, "rsa:1024").certificate;
    let forger = Client::new(&servers, Some(forged));
    assert!(forger.connect(port.address, "localhost").await.is_err());
    port.close().await;
}

#[tokio::test]
async fn an_expired_list_and_an_expired_certificate_are_logged() {
    let authority = Authority::new("both");
    let (files, _) = authority.write("server.pem", &["localhost"]);
    std::fs::write(&files.chain, authority.issue(&["localhost"], 1, 2_021).1).unwrap();
    let mut options = ListenerOptions::new(on(Carrier::Tls), vec![files]);
    options.client_certificates = ClientCertificates::Required {
        authorities: authority.file(),
        revocation_lists: vec![authority.revoke_until(&[], 2_022)],
    };
    let log = std::fs::File::create(authority.path("log")).unwrap();
    let subscriber = tracing_subscriber::fmt().with_writer(log).finish();
    let port = tracing::subscriber::with_default(subscriber, || Port::open(options));
    let log = std::fs::read_to_string(authority.path("log")).unwrap();
    for expected in [
        "server.pem: the certificate",
        "expired on Dec 31 00:00:00 2021",
        "revoked.pem: the revocation list of \"CN=both\" expired on Jan  1 00:00:00 2022",
    ] {
        assert!(log.contains(expected), "{log}");
    }
    port.close().await;
}

fn open(servers: &Authority, demand: ClientCertificates) -> Port {
    let (files, _) = servers.write("server.pem", &["localhost"]);
    let mut options = ListenerOptions::new(on(Carrier::Tls), vec![files]);
    options.client_certificates = demand;
    Port::open(options)
}
