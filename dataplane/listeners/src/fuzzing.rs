//! What must hold for all bytes that a port reads before MQTT. The fuzz target `websocket` runs it.

#![allow(clippy::unwrap_used, reason = "a broken invariant must panic")]

mod stream;

use std::io::Cursor;
use std::net::SocketAddr;

use tessera_frontend::Peer;
use tokio::io::AsyncReadExt as _;
use tokio::runtime::{Builder, Runtime};
use tokio_tungstenite::tungstenite::protocol::frame::coding::CloseCode;
use tokio_tungstenite::tungstenite::protocol::{Role, WebSocketConfig};
use tokio_tungstenite::tungstenite::{Message, WebSocket};

use crate::first_bytes::Protocol;
use crate::tls::hello::ClientLimits;
use crate::websocket::WebSocketDevice;
use crate::{peer, proxy};
use stream::Recorded;

const PROXY_ADDRESS: &str = "10.0.0.1:1";
const PROXIES: &str = "10.0.0.0/8";
const REQUEST: &[u8] = b"GET /mqtt HTTP/1.1\r\nHost: Acme.example:443\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n\
    Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Protocol: chat, mqtt\r\n\
    X-Forwarded-For: 203.0.113.9, [2001:db8::1]:5, 10.0.0.2\r\n\r\n";

thread_local! {
    static RUNTIME: Runtime = Builder::new_current_thread().enable_time().build().unwrap();
}

/// The input is a letter for the reader, the size of the pieces in which the bytes arrive, and the bytes. Returns whether
/// they are accepted.
pub fn check(input: &[u8]) -> bool {
    let Some((&[reader, piece], sent)) = input.split_first_chunk() else {
        return false;
    };
    let piece = usize::from(piece) + 1;
    RUNTIME.with(|runtime| match reader {
        b'p' => runtime.block_on(check_proxy_header(sent, piece)),
        b'r' => runtime.block_on(check_request(sent, piece)),
        b'f' => runtime.block_on(check_frames(sent, piece)),
        b'h' => check_client_hello(sent, piece),
        _ => false,
    })
}

/// What the handshakes have noted about a device.
#[derive(Debug, PartialEq, Eq)]
struct Noted {
    address: SocketAddr,
    server_names: Vec<String>,
}

impl From<Peer> for Noted {
    fn from(peer: Peer) -> Self {
        let (address, server_names) = (peer.address, peer.details.unwrap_or_default().server_names);
        // Limits and lock-outs count by address, so an address must have one form.
        assert_eq!(address.ip(), address.ip().to_canonical());
        assert!(
            server_names
                .iter()
                .all(|name| !name.is_empty() && *name == name.to_ascii_lowercase())
        );
        Self {
            address,
            server_names,
        }
    }
}

fn proxy_peer() -> Peer {
    peer::at(PROXY_ADDRESS.parse().unwrap())
}

/// The reader takes the header, and not a byte of what follows it.
async fn check_proxy_header(sent: &[u8], piece: usize) -> bool {
    let read = async |sent: &[u8], piece| {
        let (mut stream, mut peer) = (Recorded::new(sent, piece), proxy_peer());
        proxy::read_header(&mut stream, &mut peer).await.ok()?;
        Some((Noted::from(peer), stream.bytes_read()))
    };
    let whole = read(sent, usize::MAX).await;
    assert_eq!(read(sent, piece).await, whole, "the pieces matter");
    let Some((_, length)) = whole else {
        return false;
    };
    assert_eq!(read(&sent[..length], piece).await, whole);
    assert_eq!(read(&sent[..length - 1], piece).await, None);
    true
}

/// What became of a connection.
#[derive(Debug, PartialEq, Eq)]
struct Outcome {
    noted: Noted,
    /// The answer to the request.
    answer: Vec<u8>,
    /// The bytes for MQTT, and whether they ended without an error. `None`: the request was refused.
    payload: Option<(Vec<u8>, bool)>,
}

async fn connect(sent: &[u8], piece: usize, proxies: &[ipnet::IpNet]) -> Outcome {
    let (stream, mut peer) = (Recorded::new(sent, piece), proxy_peer());
    let written = stream.written();
    let device = WebSocketDevice::accept(stream, &mut peer, proxies).await;
    let answer = written.lock().clone();
    let mut payload = None;
    if let Ok(mut device) = device {
        let mut bytes = Vec::new();
        let is_clean = device.read_to_end(&mut bytes).await.is_ok();
        payload = Some((bytes, is_clean));
    }
    Outcome {
        noted: peer.into(),
        answer,
        payload,
    }
}

async fn check_request(sent: &[u8], piece: usize) -> bool {
    if Protocol::of(sent) != Protocol::Http {
        return false;
    }
    let proxies = [PROXIES.parse().unwrap()];
    let proxied = connect(sent, usize::MAX, &proxies).await;
    assert_eq!(
        connect(sent, piece, &proxies).await,
        proxied,
        "the pieces matter"
    );
    let direct = connect(sent, usize::MAX, &[]).await;
    assert_eq!(
        direct.noted.address,
        proxy_peer().address,
        "a stranger has chosen its address"
    );
    assert!(proxied.payload.is_none() || proxied.payload == direct.payload);
    for Outcome {
        answer, payload, ..
    } in [&proxied, &direct]
    {
        assert_eq!(answer.starts_with(b"HTTP/1.1 101 "), payload.is_some());
        assert!(payload.is_some() || answer.is_empty() || answer.starts_with(b"HTTP/1.1 4"));
    }
    proxied.payload.is_some()
}

/// The device's stream has the binary messages that tungstenite reads. It may have the beginning of one more.
async fn check_frames(frames: &[u8], piece: usize) -> bool {
    let sent = [REQUEST, frames].concat();
    let whole = connect(&sent, usize::MAX, &[]).await;
    assert_eq!(connect(&sent, piece, &[]).await, whole, "the pieces matter");
    let (payload, is_clean) = whole.payload.unwrap();
    assert!(payload.len() <= frames.len());
    let (expected, is_closed) = read_with_tungstenite(frames);
    assert!(payload.starts_with(&expected));
    // The first frame of a text message ends the connection here. tungstenite reads on until that message is complete.
    let may_begin_text = frames.contains(&0x01);
    assert!(!is_closed || is_clean || may_begin_text);
    is_closed
}

/// The bytes of the binary messages, and whether a valid Close frame ended them.
fn read_with_tungstenite(frames: &[u8]) -> (Vec<u8>, bool) {
    let config = WebSocketConfig::default()
        .read_buffer_size(64)
        .max_frame_size(Some(frames.len()));
    // It reads the frames from memory, finds this stream at its end, and writes its answers there.
    let stream: Cursor<Vec<u8>> = Cursor::default();
    let mut socket =
        WebSocket::from_partially_read(stream, frames.to_vec(), Role::Server, Some(config));
    let mut payload = Vec::new();
    loop {
        match socket.read() {
            Ok(Message::Binary(bytes)) => payload.extend(bytes),
            Ok(Message::Ping(_) | Message::Pong(_)) => {}
            // This is also how it reports a code that no client may send.
            Ok(Message::Close(Some(close))) if close.code == CloseCode::Protocol => {
                return (payload, false);
            }
            last => return (payload, matches!(last, Ok(Message::Close(_)))),
        }
    }
}

/// The limits are the same however the message is cut into records, and rustls accepts them.
fn check_client_hello(message: &[u8], piece: usize) -> bool {
    let in_records = |record_bytes| {
        let records = message.chunks(record_bytes).map(|content| {
            let length = u16::try_from(content.len()).unwrap().to_be_bytes();
            [&[0x16, 3, 1], &length[..], content].concat()
        });
        ClientLimits::of(&records.collect::<Vec<_>>().concat())
    };
    let limits = in_records(16_384);
    assert_eq!(in_records(piece), limits, "the records matter");
    for limits in [limits, ClientLimits::of(message)] {
        assert!(
            limits
                .record_bytes_max
                .is_none_or(|bytes| (32..16_384).contains(&bytes))
        );
    }
    limits != ClientLimits::default()
}

/// Inputs that [`check`] accepts.
pub fn seeds() -> Vec<Vec<u8>> {
    let proxy_v2 = b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x13\xc6\x33\x64\x07\x0a\0\0\x01\x30\x39\x22\xb3\x02\0\x04Acmerest";
    // A message in two frames with a ping between them, a message with a length of two bytes, and a Close frame.
    let long = [&b"\x82\xfe\0\x7emask"[..], &[7; 126]].concat();
    let frames = [
        b"\x02\x82maskab\x89\x81maskp\x80\x81maskc",
        &long[..],
        b"\x88\x82\0\0\0\0\x03\xe8",
    ]
    .concat();
    // An empty session id, two suites, and the extensions `max_fragment_length` and `record_size_limit`.
    let hello = [
        &[1, 0, 0, 56][..],
        &[3; 34],
        b"\0\0\x04\x13\x01\x13\x05\x01\0\0\x0b\0\x01\0\x01\x02\0\x1c\0\x02\x04\x01",
    ]
    .concat();
    // The second frame has no mask. The byte before it must arrive nevertheless.
    let request = [REQUEST, b"\x82\x81maska\x82\x01b"].concat();
    let seeds: [(u8, &[u8]); 7] = [
        (b'p', b"PROXY TCP4 198.51.100.7 10.0.0.1 12345 8883\r\nrest"),
        (b'p', b"PROXY TCP6 2001:db8::1 ::1 5 6\r\nrest"),
        (b'p', b"PROXY TCP6 ::ffff:192.0.2.1 ::ffff:10.0.0.1 5 6\r\n"),
        (b'p', proxy_v2),
        (b'r', &request),
        (b'f', &frames),
        (b'h', &hello),
    ];
    seeds
        .map(|(reader, sent)| [&[reader, 6], sent].concat())
        .into()
}

#[cfg(test)]
#[path = "../../../fuzz/seeded.rs"]
mod seeded;

#[test]
fn seeds_and_their_mutants_keep_the_invariants() {
    seeded::run(check, &seeds(), 3_000);
}
