//! What is wrong in a packet's frame or in CONNECT gets its answer on every kind of port, and nobody else notices.

use std::rc::Rc;

use tessera_listeners::Carrier;
use tessera_mqtt::{Packet, ProtocolVersion};
use tokio::task::{JoinSet, LocalSet};

use crate::broker::{Broker, CARRIERS, connect};
use crate::line::{Line, Neighbour, bytes_of};

/// The codec's table of hostile packets. Its first lines explain it.
const REACTIONS: &str = include_str!("../../../../libs/mqtt/tests/codec/data/reactions.txt");
/// The limit for which that table is written.
const PACKET_BYTES_MAX: u64 = 1 << 20;
/// The rows about frames and CONNECT have numbers up to this one.
const LAST_ROW: u8 = 47;
/// Rows with this in their name are about limits that the codec's tests set. The front end has others.
const OTHER_LIMITS: &str = "of the test";
/// Longer packets are not sent byte by byte.
const SINGLE_BYTES_MAX: usize = 200;
/// Clients that send at the same time on each port. Some cases wait for a timeout of the server: a packet that begins with
/// a capital letter could be the start of an HTTP request.
const CLIENTS: usize = 8;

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
    let broker = Rc::new(Broker::start_for_packets_of(PACKET_BYTES_MAX).await);
    let cases: Rc<[Case]> = cases().into();
    assert!(cases.len() > 200, "{}", cases.len());
    let (local, mut clients) = (LocalSet::new(), JoinSet::new());
    for carrier in CARRIERS {
        for client in 0..CLIENTS {
            let share = run_share(Rc::clone(&broker), Rc::clone(&cases), carrier, client);
            clients.spawn_local_on(share, &local);
        }
    }
    local.run_until(clients.join_all()).await;
    Rc::into_inner(broker).unwrap().stop().await;
}

/// Each packet is sent as a whole and byte by byte. This runs one client's share of that, beside a neighbour of its own.
async fn run_share(broker: Rc<Broker>, cases: Rc<[Case]>, carrier: Carrier, client: usize) {
    let mut neighbour = Neighbour::connect(&broker, carrier, &format!("neighbour-{client}")).await;
    let runs = cases.iter().flat_map(|case| {
        let whole = case.bytes.len();
        let single = if whole > SINGLE_BYTES_MAX { whole } else { 1 };
        [(case, whole), (case, single)]
    });
    for (case, piece) in runs.skip(client).step_by(CLIENTS) {
        case.run(&broker, carrier, piece, client).await;
        neighbour.exchange().await;
    }
}

impl Case {
    async fn run(&self, broker: &Broker, carrier: Carrier, piece: usize, client: usize) {
        let what = format!("{} over {carrier:?}, {piece} bytes at once", self.what);
        let mut line = Line::open(broker, carrier).await;
        if !self.is_first {
            let client_id = format!("{carrier:?}-{client}");
            let connect = Packet::Connect(Box::new(connect(self.version, &client_id)));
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
                // A packet of 128 bytes or more needs a second byte for its length.
                let code_at = code_at + usize::from(said.get(1).is_some_and(|len| *len >= 0x80));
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
