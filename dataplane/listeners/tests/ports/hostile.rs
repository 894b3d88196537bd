//! What is wrong in a packet's frame or in CONNECT gets its answer on every kind of port, and nobody else notices.

use tessera_listeners::Carrier;
use tessera_mqtt::{Packet, ProtocolVersion};

use crate::broker::{Broker, CARRIERS, connect};
use crate::line::{Line, Neighbour, bytes_of};

/// The codec's table of hostile packets. Its first lines explain it.
const REACTIONS: &str = include_str!("../../../../libs/mqtt/tests/codec/data/reactions.txt");
/// The rows about frames and CONNECT have numbers up to this one.
const LAST_ROW: u8 = 47;
/// Rows with this in their name are about limits that the codec's tests set. The front end has others.
const OTHER_LIMITS: &str = "of the test";
/// Longer packets are not sent byte by byte.
const SINGLE_BYTES_MAX: usize = 200;

/// A packet, and what the server says before it closes the connection.
struct Case {
    what: String,
    version: ProtocolVersion,
    /// The packet comes first. Otherwise it comes after a CONNECT that is accepted.
    is_first: bool,
    bytes: Vec<u8>,
    answer: ExpectedReply,
}

#[derive(Debug, Clone, Copy)]
enum ExpectedReply {
    Nothing,
    /// A packet that begins with this byte, with this code behind its length and flags.
    Packet {
        first: u8,
        code_at: usize,
        code: u8,
    },
}

#[tokio::test]
async fn a_wrong_packet_is_answered_on_every_port_and_disturbs_nobody() {
    let broker = Broker::start().await;
    let cases = cases();
    assert!(cases.len() > 200, "{}", cases.len());
    for carrier in CARRIERS {
        let mut neighbour = Neighbour::connect(&broker, carrier, "neighbour").await;
        for case in &cases {
            let whole = case.bytes.len();
            let single = if whole > SINGLE_BYTES_MAX { whole } else { 1 };
            for piece in [whole, single] {
                case.run(&broker, carrier, piece).await;
            }
            neighbour.exchange().await;
        }
    }
    broker.stop().await;
}

impl Case {
    async fn run(&self, broker: &Broker, carrier: Carrier, piece: usize) {
        let what = format!("{} over {carrier:?}, {piece} bytes at once", self.what);
        let mut line = Line::open(broker, carrier).await;
        if !self.is_first {
            let connect = Packet::Connect(Box::new(connect(self.version, "hostile")));
            line.send(&bytes_of(&connect, self.version)).await.unwrap();
            assert_eq!(line.receive().await.first(), Some(&0x20), "{what}");
        }
        for piece in self.bytes.chunks(piece) {
            // The server may have closed the connection before the last byte.
            if line.send(piece).await.is_err() {
                break;
            }
        }
        let said = line.receive_to_end().await;
        match self.answer {
            ExpectedReply::Nothing => assert!(said.is_empty(), "{what}: {said:02x?}"),
            ExpectedReply::Packet {
                first,
                code_at,
                code,
            } => {
                let found = (said.first().copied(), said.get(code_at).copied());
                assert_eq!(found, (Some(first), Some(code)), "{what}: {said:02x?}");
            }
        }
    }
}

fn cases() -> Vec<Case> {
    let rows = REACTIONS.lines().filter(|row| !row.starts_with('#'));
    let rows = rows.map(|row| row.split(" | ").collect::<Vec<_>>());
    let rows = rows.filter(|cells| {
        cells[0].parse::<u8>().unwrap() <= LAST_ROW && !cells[1].contains(OTHER_LIMITS)
    });
    let cases = rows.flat_map(|cells| {
        let what = format!("{} {}", cells[0], cells[1]);
        [
            case(&what, ProtocolVersion::V5, cells[2], cells[3]),
            case(&what, ProtocolVersion::V311, cells[4], cells[5]),
        ]
    });
    cases.flatten().collect()
}

/// None if the packet does not end the connection.
fn case(what: &str, version: ProtocolVersion, bytes: &str, reaction: &str) -> Option<Case> {
    let after = reaction.strip_prefix("first ");
    let reaction = after.unwrap_or(reaction);
    let packet = |first, code_at, code, radix| ExpectedReply::Packet {
        first,
        code_at,
        code: u8::from_str_radix(code, radix).unwrap(),
    };
    let answer = match reaction.split_once(' ') {
        None if reaction == "close" => ExpectedReply::Nothing,
        Some(("connack", code)) => packet(0x20, 3, code, 16),
        Some(("connack3", code)) => packet(0x20, 3, code, 10),
        Some(("disconnect", code)) => packet(0xE0, 2, code, 16),
        _ => return None,
    };
    Some(Case {
        what: format!("{what}, MQTT {version}"),
        version,
        is_first: after.is_some(),
        bytes: hex(bytes),
        answer,
    })
}

/// Bytes of hexadecimal digits; `xx*n` repeats.
fn hex(text: &str) -> Vec<u8> {
    let words = text.split_whitespace().flat_map(|word| {
        let (digits, times) = word.split_once('*').unwrap_or((word, "1"));
        let pairs = (0..digits.len()).step_by(2);
        let unit = pairs.map(|at| u8::from_str_radix(&digits[at..at + 2], 16).unwrap());
        unit.collect::<Vec<_>>().repeat(times.parse().unwrap())
    });
    words.collect()
}
