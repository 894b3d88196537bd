//! Clients that do not go on. Time is simulated: it jumps to the next timer when nobody has anything to do.

use std::time::Duration;

use tessera_listeners::{Carrier, ListenerOptions};
use tessera_mqtt::{Packet, ProtocolVersion};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::time::Instant;

use crate::authority::Authority;
use crate::broker::{Broker, CARRIERS, connect};
use crate::harness::Port;
use crate::line::{BINARY, Line, Neighbour, bytes_of, frame};
use crate::names::on;

#[tokio::test(start_paused = true)]
async fn each_phase_has_a_time_limit() {
    let authority = Authority::new("servers");
    let (files, _) = authority.write("server.pem", &["localhost"]);
    let open = |carrier| ListenerOptions::new(on(carrier), vec![files.clone()]);
    let mut proxied = open(Carrier::Tcp);
    proxied.proxies = vec!["127.0.0.1/32".parse().unwrap()];
    for (options, sent, seconds) in [
        (open(Carrier::Tcp), &b""[..], 10),
        (open(Carrier::Tls), b"", 30),
        (open(Carrier::WebSocket), b"", 10),
        (open(Carrier::SecureWebSocket), b"", 30),
        (open(Carrier::Tls), b"\x16\x03\x01", 60),
        (open(Carrier::WebSocket), b"GET /mqtt HTTP/1.1\r\n", 10),
        (proxied, b"PROXY TCP4 192.0.2.1 ", 5),
    ] {
        let carrier = options.on.carrier;
        let port = Port::open(options);
        let begin = Instant::now();
        let mut stream = TcpStream::connect(port.address).await.unwrap();
        stream.write_all(sent).await.unwrap();
        // A reset is an end too.
        drop(stream.read_to_end(&mut Vec::new()).await);
        let waited = begin.elapsed();
        let limit = Duration::from_secs(seconds);
        assert!(waited >= limit, "{carrier:?} {sent:?}: {waited:?}");
        assert!(
            waited < limit + Duration::from_secs(1),
            "{carrier:?} {sent:?}: {waited:?}"
        );
        port.close().await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_client_that_says_nothing_after_its_tls_handshake_is_closed() {
    let broker = Broker::start().await;
    let mut line = Line::open(&broker, Carrier::Tls).await;
    let begin = Instant::now();
    assert!(line.receive().await.is_empty());
    assert!(begin.elapsed() < Duration::from_secs(11));
    broker.stop().await;
}

/// Pause of a client that sends byte by byte.
const DRIP_PAUSE: Duration = Duration::from_secs(3);

#[tokio::test(start_paused = true)]
async fn single_bytes_do_not_lengthen_a_phase() {
    let broker = Broker::start().await;
    let hello = [&b"\x16\x03\x01\x02\0\x01\0\x01\xfc\x03\x03"[..], &[7; 32]].concat();
    let request = b"GET /mqtt HTTP/1.1\r\nHost: localhost\r\n";
    for (carrier, bytes, seconds) in [
        (Carrier::Tls, &hello[..], 60),
        (Carrier::WebSocket, request, 10),
    ] {
        let stream = TcpStream::connect(broker.address(carrier)).await.unwrap();
        ends_in_time(
            stream,
            bytes.iter().map(|byte| vec![*byte]),
            carrier,
            seconds,
        )
        .await;
    }
    let connect = connect(ProtocolVersion::V5, "slow");
    let connect = bytes_of(&Packet::Connect(Box::new(connect)), ProtocolVersion::V5);
    for carrier in CARRIERS {
        let mut neighbour = Neighbour::connect(&broker, carrier, "neighbour").await;
        let line = Line::open(&broker, carrier).await;
        let has_frames = matches!(carrier, Carrier::WebSocket | Carrier::SecureWebSocket);
        let pieces = connect.iter().map(|byte| match has_frames {
            true => frame(BINARY, &[*byte]),
            false => vec![*byte],
        });
        ends_in_time(line.stream, pieces, carrier, 10).await;
        neighbour.exchange().await;
    }
    broker.stop().await;
}

/// Sends piece by piece with pauses. The server closes the connection `seconds` after the first one.
async fn ends_in_time(
    stream: impl AsyncRead + AsyncWrite,
    pieces: impl Iterator<Item = Vec<u8>>,
    carrier: Carrier,
    seconds: u64,
) {
    let begin = Instant::now();
    let (mut reader, mut writer) = tokio::io::split(stream);
    let dripping = async {
        for piece in pieces {
            writer.write_all(&piece).await.unwrap();
            writer.flush().await.unwrap();
            tokio::time::sleep(DRIP_PAUSE).await;
        }
    };
    let mut said = Vec::new();
    tokio::select! {
        () = dripping => panic!("{carrier:?}: the server waits for ever"),
        // A reset is an end too.
        _end = reader.read_to_end(&mut said) => {}
    }
    let waited = begin.elapsed();
    assert!(
        waited >= Duration::from_secs(seconds),
        "{carrier:?}: {waited:?}"
    );
    assert!(
        waited < Duration::from_secs(seconds + 2),
        "{carrier:?}: {waited:?}"
    );
}
