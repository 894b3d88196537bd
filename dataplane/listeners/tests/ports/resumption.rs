//! A device that comes back continues its TLS session. The server knows as much of it as before.

use tessera_listeners::{Carrier, ClientCertificates, ListenerOptions};
use tokio_rustls::rustls::version;

use crate::authority::Authority;
use crate::client::Client;
use crate::harness::Port;
use crate::names::on;

#[tokio::test]
async fn a_continued_session_has_the_same_name_and_certificate() {
    let authority = Authority::new("servers");
    let (files, _) = authority.write("server.pem", &["localhost", "acme.test"]);
    let mut options = ListenerOptions::new(on(Carrier::Tls), vec![files]);
    options.client_certificates = ClientCertificates::Optional;
    let mut port = Port::open(options);
    for version in [&version::TLS12, &version::TLS13] {
        let (own, _) = authority.issue(&["sensor"], 7, 4_000);
        let client = Client::with_version(&authority, Some(own.clone()), version);
        for is_resumed in [false, true] {
            let device = client.connect(port.address, "acme.test").await.unwrap();
            assert_eq!(device.has_resumed(), is_resumed, "{version:?}");
            let details = port.peer().await.details.unwrap();
            assert_eq!(details.server_names, ["acme.test"]);
            assert_eq!(details.certificates, [own.certificate.to_vec()]);
        }
        // What was agreed under one name is not valid under another one.
        let device = client.connect(port.address, "localhost").await.unwrap();
        assert!(!device.has_resumed());
        assert_eq!(port.server_names().await, ["localhost"]);
    }
    port.close().await;
}

#[tokio::test]
async fn without_tickets_only_tls_1_2_continues_a_session() {
    let authority = Authority::new("servers");
    let (files, _) = authority.write("server.pem", &["localhost"]);
    let mut options = ListenerOptions::new(on(Carrier::Tls), vec![files]);
    options.session_tickets = false;
    let mut port = Port::open(options);
    for (version, continues) in [(&version::TLS12, true), (&version::TLS13, false)] {
        let client = Client::with_version(&authority, None, version);
        for is_resumed in [false, continues] {
            let device = client.connect(port.address, "localhost").await.unwrap();
            assert_eq!(device.has_resumed(), is_resumed, "{version:?}");
            port.peer().await;
        }
    }
    port.close().await;
}
