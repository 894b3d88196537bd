//! What the server knows of a device before its CONNECT: where it is, and which names and certificate it has used.

use tessera_listeners::{Carrier, ListenOn, ListenerOptions};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::authority::Authority;
use crate::client::{Client, Device, TIMEOUT};
use crate::harness::Port;
use crate::line::Stream;

/// The first line of the answer to a WebSocket request that is accepted.
pub(crate) const SWITCHING: &str = "HTTP/1.1 101 Switching Protocols";

pub(crate) fn on(carrier: Carrier) -> ListenOn {
    let address = "127.0.0.1:0".parse().unwrap();
    ListenOn { carrier, address }
}

/// Sends the request of a WebSocket client. Returns the first line of the answer.
pub(crate) async fn request(
    stream: &mut (impl AsyncRead + AsyncWrite + Unpin),
    host: &str,
) -> String {
    request_with(stream, "/mqtt", &format!("Host: {host}")).await
}

/// The same with a path, and with headers beside those of WebSocket.
pub(crate) async fn request_with(
    stream: &mut (impl AsyncRead + AsyncWrite + Unpin),
    path: &str,
    headers: &str,
) -> String {
    let request = format!(
        "GET {path} HTTP/1.1\r\n{headers}\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\
         Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\
         Sec-WebSocket-Protocol: mqtt\r\n\r\n"
    );
    stream.write_all(request.as_bytes()).await.unwrap();
    stream.flush().await.unwrap();
    let mut answer = Vec::new();
    while !answer.ends_with(b"\r\n\r\n") {
        let byte = timeout(TIMEOUT, stream.read_u8()).await.unwrap();
        answer.push(byte.unwrap());
    }
    let answer = String::from_utf8(answer).unwrap();
    answer.lines().next().unwrap().to_owned()
}

#[tokio::test]
async fn the_names_in_tls_and_in_the_websocket_request_are_told() {
    let authority = Authority::new("servers");
    let (files, _) = authority.write("server.pem", &["localhost", "*.mqtt.test"]);
    let client = Client::new(&authority, None);

    let mut tls = Port::open(ListenerOptions::new(on(Carrier::Tls), vec![files.clone()]));
    client.connect(tls.address, "Acme.mqtt.test").await.unwrap();
    assert_eq!(tls.server_names().await, ["acme.mqtt.test"]);
    tls.close().await;

    let mut plain = Port::open(ListenerOptions::new(on(Carrier::Tcp), Vec::new()));
    let mut device = Device(TcpStream::connect(plain.address).await.unwrap());
    device.exchange().await.unwrap();
    let peer = plain.peer().await;
    assert_eq!(peer.address, device.0.local_addr().unwrap());
    assert!(peer.details.is_none());
    plain.close().await;

    let mut websocket = Port::open(ListenerOptions::new(on(Carrier::WebSocket), Vec::new()));
    for (host, expected) in [
        ("Acme.mqtt.test:8083", &["acme.mqtt.test"][..]),
        ("127.0.0.1:8083", &[]),
        ("[::1]:8083", &[]),
    ] {
        let mut stream = TcpStream::connect(websocket.address).await.unwrap();
        assert_eq!(
            request(&mut stream, host).await,
            "HTTP/1.1 101 Switching Protocols"
        );
        assert_eq!(websocket.server_names().await, expected);
    }
    websocket.close().await;

    let options = ListenerOptions::new(on(Carrier::SecureWebSocket), vec![files]);
    let mut secure = Port::open(options);
    for (host, expected) in [
        ("acme.mqtt.test", &["acme.mqtt.test"][..]),
        ("beta.mqtt.test", &["acme.mqtt.test", "beta.mqtt.test"]),
    ] {
        let stream = TcpStream::connect(secure.address).await.unwrap();
        let mut device = client.handshake(stream, "acme.mqtt.test").await.unwrap();
        assert_eq!(
            request(&mut device.0, host).await,
            "HTTP/1.1 101 Switching Protocols"
        );
        assert_eq!(secure.server_names().await, expected);
    }
    secure.close().await;
}

#[tokio::test]
async fn a_proxy_says_for_whom_it_connects_and_nobody_else_can() {
    let authority = Authority::new("servers");
    let (files, _) = authority.write("server.pem", &["localhost"]);
    let header = b"PROXY TCP4 198.51.100.7 10.0.0.1 12345 8883\r\n";
    for carrier in [Carrier::Tcp, Carrier::Tls] {
        let mut options = ListenerOptions::new(on(carrier), vec![files.clone()]);
        options.proxies = vec!["127.0.0.0/8".parse().unwrap()];
        let mut port = Port::open(options.clone());
        let mut stream = TcpStream::connect(port.address).await.unwrap();
        stream.write_all(header).await.unwrap();
        if carrier == Carrier::Tls {
            let client = Client::new(&authority, None);
            client.connect_over(stream, "localhost").await.unwrap();
        } else {
            Device(stream).exchange().await.unwrap();
        }
        assert_eq!(port.peer().await.address.to_string(), "198.51.100.7:12345");
        // A proxy must send the header.
        let stream = TcpStream::connect(port.address).await.unwrap();
        assert!(Device(stream).exchange().await.is_err());
        port.close().await;

        // For others it is no header.
        options.proxies = vec!["192.0.2.0/24".parse().unwrap()];
        let port = Port::open(options);
        let mut stream = TcpStream::connect(port.address).await.unwrap();
        stream.write_all(header).await.unwrap();
        assert!(Device(stream).exchange().await.is_err());
        port.close().await;
    }
}

#[tokio::test]
async fn x_forwarded_for_counts_only_from_a_proxy_that_sends_no_proxy_header() {
    const HEADERS: &str = "Host: localhost\r\nX-Forwarded-For: 203.0.113.9, 192.0.2.7";
    let authority = Authority::new("servers");
    let (files, _) = authority.write("server.pem", &["localhost"]);
    let client = Client::new(&authority, None);
    let open = |carrier, proxy: &str| {
        let mut options = ListenerOptions::new(on(carrier), vec![files.clone()]);
        options.proxies = vec![proxy.parse().unwrap()];
        Port::open(options)
    };
    let header = "PROXY TCP4 127.0.0.9 127.0.0.1 12345 80\r\n";
    for (proxy, first, expected) in [
        ("127.0.0.0/8", "", "192.0.2.7"),
        ("127.0.0.0/8", header, "127.0.0.9"),
        ("10.0.0.0/8", "", "127.0.0.1"),
    ] {
        for carrier in [Carrier::WebSocket, Carrier::SecureWebSocket, Carrier::Tls] {
            let mut port = open(carrier, proxy);
            let mut stream = TcpStream::connect(port.address).await.unwrap();
            stream.write_all(first.as_bytes()).await.unwrap();
            let mut stream: Box<dyn Stream> = match carrier.is_encrypted() {
                true => Box::new(client.handshake(stream, "localhost").await.unwrap().0),
                false => Box::new(stream),
            };
            assert_eq!(request_with(&mut stream, "/", HEADERS).await, SWITCHING);
            assert_eq!(port.peer().await.address.ip().to_string(), expected);
            port.close().await;
        }
    }

    // A proxy must name the device in one of the two ways.
    let port = open(Carrier::SecureWebSocket, "127.0.0.0/8");
    assert!(client.connect(port.address, "localhost").await.is_err());
    let stream = TcpStream::connect(port.address).await.unwrap();
    let mut device = client.handshake(stream, "localhost").await.unwrap();
    let answer = request(&mut device.0, "localhost").await;
    assert_eq!(answer, "HTTP/1.1 400 Bad Request");
    port.close().await;
}

#[tokio::test]
async fn a_port_gives_its_server_name_to_devices_that_send_none() {
    let mut options = ListenerOptions::new(on(Carrier::Tcp), Vec::new());
    options.server_name = Some("mqtt.acme.example".into());
    let mut port = Port::open(options);
    let stream = TcpStream::connect(port.address).await.unwrap();
    Device(stream).exchange().await.unwrap();
    let details = port.peer().await.details.unwrap();
    assert_eq!(details.server_names, ["mqtt.acme.example"]);
    port.close().await;
}
