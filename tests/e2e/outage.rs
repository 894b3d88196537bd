//! After an outage a gateway sends all stored messages at once and ignores the Receive Maximum in CONNACK. Many client
//! libraries do that.

use std::collections::{BTreeMap, BTreeSet};

use rumqttc::QoS;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::clients::{Login, v311};
use crate::dev::{Sandbox, TIMEOUT, text};

const KEPT: u16 = 300;
const TOPIC: &str = "site/log";
/// Not a valid MQTT packet.
const MALFORMED: [u8; 2] = [0, 0];

#[tokio::test]
async fn a_client_can_send_all_stored_messages_at_once_after_an_outage() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let login = Login::of(&dev.ready, 0);
    let mut reader = v311::Client::connect(&login, "reader", false).await;
    reader.subscribe("site/#", QoS::AtLeastOnce).await;

    let mut kept = BTreeSet::from_iter(1..=KEPT);
    Gateway::connect(&login).await.flush(&mut kept, &[]).await;
    assert_eq!(kept.len(), 0, "all are acknowledged on one connection");
    expect_once_each(&mut reader).await;

    // The same with an invalid packet after the messages. All messages must be acknowledged before the close, so that the
    // client need not send them again.
    let mut kept = BTreeSet::from_iter(1..=KEPT);
    let gateway = Gateway::connect(&login).await;
    gateway.flush(&mut kept, &MALFORMED).await;
    assert_eq!(
        kept.len(),
        0,
        "accepted messages are acknowledged before the close"
    );
    expect_once_each(&mut reader).await;
    dev.stop().await;
}

async fn expect_once_each(reader: &mut v311::Client) {
    let mut copies = BTreeMap::<u16, usize>::new();
    for _ in 0..KEPT {
        let message = reader.next().await;
        *copies
            .entry(text(&message.payload).parse().unwrap())
            .or_default() += 1;
    }
    assert!(copies.keys().copied().eq(1..=KEPT));
    // The next message is the new one: there were no further copies.
    reader
        .publish("site/end", QoS::AtLeastOnce, false, "end")
        .await;
    assert_eq!(text(&reader.next().await.payload), "end");
}

/// A client of MQTT 5 that keeps its session.
struct Gateway(TcpStream);

impl Gateway {
    async fn connect(login: &Login) -> Self {
        let mut stream = TcpStream::connect(("127.0.0.1", login.port)).await.unwrap();
        // User name and password; keep alive 60 s; a session expiry of 600 s.
        let head = [
            &field("MQTT")[..],
            &[5, 0b1100_0000, 0, 60, 5, 0x11, 0, 0, 2, 0x58],
        ]
        .concat();
        let texts = ["gateway", &login.username, &login.password].map(field);
        let connect = framed(0x10, &[head, texts.concat()].concat());
        stream.write_all(&connect).await.unwrap();
        let mut gateway = Self(stream);
        let connack = gateway.packet().await;
        assert!(matches!(connack, Some((0x20, body)) if body[1] == 0));
        gateway
    }

    /// Sends all messages in `kept`, followed by `behind`, at once. Removes acknowledged messages from `kept`. Returns when
    /// `kept` is empty or the server has closed the connection.
    async fn flush(mut self, kept: &mut BTreeSet<u16>, behind: &[u8]) {
        let publishes = kept.iter().map(|number| {
            let number_text = number.to_string();
            let body = [
                &field(TOPIC)[..],
                &number.to_be_bytes(),
                &[0],
                number_text.as_bytes(),
            ];
            framed(0x32, &body.concat())
        });
        let mut burst: Vec<u8> = publishes.flatten().collect();
        burst.extend_from_slice(behind);
        self.0.write_all(&burst).await.unwrap();
        while !kept.is_empty() {
            match self.packet().await {
                Some((0x40, body)) => {
                    assert!(body.get(2).is_none_or(|reason| *reason < 0x80), "{body:?}");
                    kept.remove(&u16::from_be_bytes([body[0], body[1]]));
                }
                Some(_) => {}
                None => return,
            }
        }
    }

    /// Reads a short packet and returns its first byte and its body. Returns `None` if the connection is closed.
    async fn packet(&mut self) -> Option<(u8, Vec<u8>)> {
        let read = async {
            let first = self.0.read_u8().await.ok()?;
            let mut body = vec![0; usize::from(self.0.read_u8().await.ok()?)];
            self.0.read_exact(&mut body).await.ok()?;
            Some((first, body))
        };
        timeout(TIMEOUT, read).await.unwrap()
    }
}

/// Encodes a packet with this first byte and body.
fn framed(first: u8, body: &[u8]) -> Vec<u8> {
    let (low, high) = (body.len() % 128, body.len() / 128);
    let bytes = [low, high].map(|digit| u8::try_from(digit).unwrap());
    let length = match bytes {
        [low, 0] => vec![low],
        [low, high] => vec![low | 0x80, high],
    };
    [&[first][..], &length, body].concat()
}

/// Encodes a string: its length, then its bytes.
fn field(text: &str) -> Vec<u8> {
    let length = u16::try_from(text.len()).unwrap();
    [&length.to_be_bytes()[..], text.as_bytes()].concat()
}
