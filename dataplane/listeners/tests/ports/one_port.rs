//! An encrypted port serves MQTT and WebSocket, whatever a client says in ALPN.

use tessera_listeners::{Carrier, ClientCertificates, ListenerOptions};
use tokio::net::TcpStream;

use crate::authority::Authority;
use crate::client::Client;
use crate::harness::Port;
use crate::names::{SWITCHING, on, request, request_with};

#[tokio::test]
async fn the_first_bytes_decide_and_an_unknown_alpn_name_is_ignored() {
    let authority = Authority::new("servers");
    let (files, _) = authority.write("server.pem", &["localhost"]);
    for carrier in [Carrier::Tls, Carrier::SecureWebSocket] {
        let mut port = Port::open(ListenerOptions::new(on(carrier), vec![files.clone()]));
        for (offered, agreed) in [
            (&[][..], None),
            (&["mqtt"], Some("mqtt")),
            (&["h2", "http/1.1"], Some("http/1.1")),
            (&["x-other-cloud"], None),
            (&["x-other-cloud", "mqtt"], Some("mqtt")),
        ] {
            let client = Client::new(&authority, None).offering(offered);
            let device = client.connect(port.address, "localhost").await.unwrap();
            let found = device.0.get_ref().1.alpn_protocol();
            assert_eq!(found, agreed.map(str::as_bytes), "{carrier:?} {offered:?}");
            port.peer().await;

            let stream = TcpStream::connect(port.address).await.unwrap();
            let mut browser = client.handshake(stream, "localhost").await.unwrap();
            assert_eq!(request(&mut browser.0, "localhost").await, SWITCHING);
            port.peer().await;
        }
        port.close().await;
    }
}

#[tokio::test]
async fn a_port_for_devices_asks_browsers_for_a_certificate_only_if_it_requires_one() {
    let authority = Authority::new("both");
    let (files, _) = authority.write("server.pem", &["localhost"]);
    let (own, _) = authority.issue(&["sensor"], 7, 4_000);
    let required = ClientCertificates::Required {
        authorities: authority.file(),
        revocation_lists: Vec::new(),
    };
    for (carrier, demand, offered, shown) in [
        (Carrier::Tls, ClientCertificates::Optional, "http/1.1", 0),
        (Carrier::Tls, ClientCertificates::Optional, "mqtt", 1),
        (
            Carrier::SecureWebSocket,
            ClientCertificates::Optional,
            "http/1.1",
            1,
        ),
        (Carrier::Tls, required, "http/1.1", 1),
    ] {
        let mut options = ListenerOptions::new(on(carrier), vec![files.clone()]);
        options.client_certificates = demand;
        let mut port = Port::open(options);
        let client = Client::new(&authority, Some(own.clone())).offering(&[offered]);
        client.connect(port.address, "localhost").await.unwrap();
        let certificates = port.peer().await.details.unwrap().certificates;
        assert_eq!(certificates.len(), shown, "{carrier:?} {offered}");
        port.close().await;
    }
}

#[tokio::test]
async fn a_websocket_may_have_any_path() {
    let mut port = Port::open(ListenerOptions::new(on(Carrier::WebSocket), Vec::new()));
    for path in ["/", "/mqtt", "/mqtt/", "/ws?client=web&v=2"] {
        let mut stream = TcpStream::connect(port.address).await.unwrap();
        let answer = request_with(&mut stream, path, "Host: localhost").await;
        assert_eq!(answer, SWITCHING, "{path}");
        port.peer().await;
    }
    port.close().await;
}
