//! Clients that speak another protocol than the port, or ask for something else over HTTP.

use std::io;

use tessera_listeners::Carrier::{self, SecureWebSocket, Tcp, Tls, WebSocket};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::broker::{Broker, CARRIERS};
use crate::client::TIMEOUT;
use crate::line::{Neighbour, Stream, secured};

const MQTT: &[u8] = b"\x10\x0d\0\x04MQTT\x04\x02\0\x3c\0\x01c";
const CLIENT_HELLO: &[u8] = b"\x16\x03\x01\x02\0\x01\0\x01\xfc\x03\x03";
const HTTP: &[u8] = b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n";
const SSH: &[u8] = b"SSH-2.0-OpenSSH_9.9\r\n";

/// The request of a client that does everything right.
const REQUEST: &str = "GET /mqtt HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\
                       Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\
                       Sec-WebSocket-Protocol: mqtt\r\n\r\n";

#[tokio::test]
async fn who_speaks_another_protocol_than_the_port_is_closed_at_once() {
    let broker = Broker::start().await;
    for (carrier, others) in [
        (Tcp, [CLIENT_HELLO, HTTP, SSH]),
        (Tls, [MQTT, HTTP, SSH]),
        (WebSocket, [MQTT, CLIENT_HELLO, SSH]),
        (SecureWebSocket, [MQTT, HTTP, SSH]),
    ] {
        let mut neighbour = Neighbour::connect(&broker, carrier, "neighbour").await;
        for bytes in others {
            let stream = TcpStream::connect(broker.address(carrier)).await.unwrap();
            let answer = answer(Box::new(stream), bytes).await;
            assert!(answer.unwrap_or_default().is_empty(), "{carrier:?}");
            neighbour.exchange().await;
        }
    }
    broker.stop().await;
}

#[tokio::test]
async fn who_leaves_within_a_handshake_leaves_nothing() {
    let broker = Broker::start().await;
    for carrier in CARRIERS {
        let mut neighbour = Neighbour::connect(&broker, carrier, "neighbour").await;
        let first = match carrier {
            Tcp => &MQTT[..5],
            WebSocket => &REQUEST.as_bytes()[..40],
            Tls | SecureWebSocket => CLIENT_HELLO,
        };
        let mut stream = TcpStream::connect(broker.address(carrier)).await.unwrap();
        stream.write_all(first).await.unwrap();
        stream.shutdown().await.unwrap();
        // The server closes its side too. TLS may say why before.
        let mut said = Vec::new();
        let ending = timeout(TIMEOUT, stream.read_to_end(&mut said)).await;
        drop(ending.unwrap());
        neighbour.exchange().await;
    }
    // It ends only when nobody is on the way to MQTT any more.
    broker.stop().await;
}

#[tokio::test]
async fn a_request_that_is_not_for_mqtt_is_told_what_is_wrong() {
    let broker = Broker::start().await;
    let without = |line| REQUEST.replace(line, "");
    let long = format!("\r\nCookie: {}\r\n\r\n", "x".repeat(1 << 20));
    let cases = [
        (
            "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n".to_owned(),
            "400",
        ),
        (without("Sec-WebSocket-Protocol: mqtt\r\n"), "400"),
        (REQUEST.replace("Protocol: mqtt", "Protocol: chat"), "400"),
        (without("Sec-WebSocket-Version: 13\r\n"), "400"),
        (without("Upgrade: websocket\r\n"), "400"),
        (REQUEST.replace("GET", "POST"), "400"),
        (REQUEST.replace("HTTP/1.1", "FTP"), "400"),
        (REQUEST.replace("\r\n\r\n", &long), "431"),
    ];
    for carrier in [WebSocket, SecureWebSocket] {
        let mut neighbour = Neighbour::connect(&broker, carrier, "neighbour").await;
        for (request, status) in &cases {
            let start: String = request.chars().take(300).collect();
            let answer = ask(&broker, carrier, request).await;
            let answer = answer.unwrap_or_else(|error| panic!("{carrier:?} {start}: {error}"));
            let expected = format!("HTTP/1.1 {status} ");
            assert!(answer.starts_with(&expected), "{start}: {answer}");
            neighbour.exchange().await;
        }
    }
    broker.stop().await;
}

async fn ask(broker: &Broker, carrier: Carrier, request: &str) -> io::Result<String> {
    let stream = TcpStream::connect(broker.address(carrier)).await?;
    let stream = secured(broker, carrier, stream).await;
    let answer = answer(stream, request.as_bytes()).await?;
    Ok(String::from_utf8(answer).unwrap())
}

/// Sends this and returns what the server says until it closes the connection.
async fn answer(stream: Box<dyn Stream>, bytes: &[u8]) -> io::Result<Vec<u8>> {
    let (mut reader, mut writer) = tokio::io::split(stream);
    let sending = async {
        // The server may close its side before it has read everything.
        drop(writer.write_all(bytes).await);
        drop(writer.flush().await);
    };
    let mut answer = Vec::new();
    let reading = reader.read_to_end(&mut answer);
    let both = async { tokio::join!(sending, reading) };
    let ((), read) = timeout(TIMEOUT, both).await.unwrap();
    read?;
    Ok(answer)
}
