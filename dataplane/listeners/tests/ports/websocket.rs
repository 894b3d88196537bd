//! MQTT in WebSocket frames: packets may be cut anywhere, and wrong frames are told from others.

use std::time::Duration;

use tessera_listeners::Carrier::{SecureWebSocket, WebSocket};
use tessera_mqtt::{Message, Packet, ProtocolVersion, Publish, TopicName};
use tokio::net::TcpSocket;
use tokio::time::timeout;

use crate::broker::{Broker, CARRIERS, connect};
use crate::line::{BINARY, Line, Neighbour, PING, bytes_of, frame};

const V5: ProtocolVersion = ProtocolVersion::V5;
const PINGREQ: [u8; 2] = [0xC0, 0];
const PINGRESP: [u8; 2] = [0xD0, 0];

/// First bytes of frames that are parts of messages.
const BINARY_BEGINS: u8 = 0x02;
const CONTINUES: u8 = 0x00;
const ENDS: u8 = 0x80;
const TEXT: u8 = 0x81;

/// Messages that a client sends to itself while another one floods the server.
const EXCHANGES: usize = 100;

fn connect_bytes(client: &str) -> Vec<u8> {
    bytes_of(&Packet::Connect(Box::new(connect(V5, client))), V5)
}

#[tokio::test]
async fn packets_may_be_cut_into_frames_in_any_way() {
    let broker = Broker::start().await;
    let packets = [&connect_bytes("cut")[..], &PINGREQ, &PINGREQ].concat();
    let (first, rest) = packets.split_at(9);
    let (second, third) = rest.split_at(20);
    let single: Vec<u8> = packets
        .iter()
        .flat_map(|byte| frame(BINARY, &[*byte]))
        .collect();
    let one_message = [
        frame(BINARY_BEGINS, first),
        frame(PING, b"between"),
        frame(CONTINUES, second),
        frame(CONTINUES, b""),
        frame(ENDS, third),
    ];
    let with_empty_ones = [
        frame(BINARY, b""),
        frame(BINARY, first),
        frame(BINARY, b""),
        frame(BINARY, rest),
    ];
    for carrier in [WebSocket, SecureWebSocket] {
        for bytes in [
            frame(BINARY, &packets),
            single.clone(),
            one_message.concat(),
            with_empty_ones.concat(),
        ] {
            let mut line = Line::open(&broker, carrier).await;
            line.send_raw(&bytes).await.unwrap();
            let mut answer = Vec::new();
            while !answer.ends_with(&[PINGRESP, PINGRESP].concat()) {
                let more = line.receive().await;
                assert!(
                    !more.is_empty(),
                    "{answer:02x?}, then {:?}",
                    line.close_code
                );
                answer.extend(more);
            }
            assert_eq!((answer[0], answer[3]), (0x20, 0), "CONNACK comes first");
        }
    }
    broker.stop().await;
}

#[tokio::test]
async fn a_large_message_passes_every_port_also_as_one_frame() {
    let broker = Broker::start_for_packets_of(16 << 20).await;
    let payload = (0..=250).collect::<Vec<u8>>().repeat(12_000);
    let message = Message::new(TopicName::try_from("t").unwrap(), payload);
    let publish = bytes_of(&Packet::Publish(Publish::new(message, None)), V5);
    let subscribe = [0x82, 7, 0, 1, 0, 0, 1, b't', 0];
    for carrier in CARRIERS {
        let mut line = Line::open(&broker, carrier).await;
        for (request, answer) in [(&connect_bytes("large")[..], 0x20), (&subscribe, 0x90)] {
            line.send(request).await.unwrap();
            assert_eq!(line.receive().await[0], answer);
        }
        line.send(&publish).await.unwrap();
        let mut received = Vec::new();
        while received.len() < publish.len() {
            let more = line.receive().await;
            assert!(!more.is_empty(), "{carrier:?} was closed");
            received.extend(more);
        }
        assert!(received == publish, "{carrier:?}");
    }
    broker.stop().await;
}

#[tokio::test]
async fn a_wrong_frame_ends_the_connection_with_its_code() {
    let broker = Broker::start().await;
    let unmasked = [&[BINARY, 2][..], &PINGREQ].concat();
    let huge = [&[BINARY, 0xFF][..], &(1_u64 << 40).to_be_bytes(), &[0; 4]].concat();
    let cases = [
        ("text", frame(TEXT, b"hello"), 1003),
        ("no mask", unmasked, 1002),
        (
            "compressed, which was not agreed",
            frame(0xC2, &PINGREQ),
            1002,
        ),
        ("unknown kind", frame(0x83, b""), 1002),
        ("end of no message", frame(ENDS, &PINGREQ), 1002),
        ("ping in parts", frame(0x09, b""), 1002),
        ("ping of 126 bytes", frame(PING, &[0; 126]), 1002),
        ("a terabyte", huge, 1009),
    ];
    for carrier in [WebSocket, SecureWebSocket] {
        let mut neighbour = Neighbour::connect(&broker, carrier, "neighbour").await;
        for is_connected in [false, true] {
            for (what, bytes, code) in &cases {
                let mut line = Line::open(&broker, carrier).await;
                if is_connected {
                    line.send(&connect_bytes("wrong")).await.unwrap();
                    assert_eq!(line.receive().await[0], 0x20);
                }
                line.send_raw(bytes).await.unwrap();
                assert!(line.receive_to_end().await.is_empty(), "{what}");
                assert_eq!(line.close_code, Some(*code), "{what}, {is_connected}");
                neighbour.exchange().await;
            }
        }
    }
    broker.stop().await;
}

#[tokio::test]
async fn answers_to_pings_that_nobody_reads_do_not_pile_up() {
    /// Bytes of pings. The buffers of the system take a part of them and of the answers.
    const SENT: usize = 16 << 20;
    const PING_BYTES: usize = 125;
    let broker = Broker::start().await;
    let pings = frame(PING, &[7; PING_BYTES]).repeat(1_000);
    for carrier in [WebSocket, SecureWebSocket] {
        let socket = TcpSocket::new_v4().unwrap();
        socket.set_recv_buffer_size(4_096).unwrap();
        let stream = socket.connect(broker.address(carrier)).await.unwrap();
        let mut line = Line::over(&broker, carrier, stream).await;
        line.send(&connect_bytes("flood")).await.unwrap();
        assert_eq!(line.receive().await[0], 0x20);
        for _ in 0..SENT / PING_BYTES / 1_000 {
            line.send_raw(&pings).await.unwrap();
        }
        line.send(&PINGREQ).await.unwrap();
        assert_eq!(line.receive().await, PINGRESP);
        assert!(line.pong_bytes < SENT / 2, "{}", line.pong_bytes);
    }
    broker.stop().await;
}

#[tokio::test]
async fn a_flood_of_pings_delays_nobody() {
    let broker = Broker::start().await;
    for carrier in CARRIERS {
        let mut neighbour = Neighbour::connect(&broker, carrier, "neighbour").await;
        let line = Line::open(&broker, carrier).await;
        let flood = if matches!(carrier, WebSocket | SecureWebSocket) {
            [frame(PING, b"").repeat(1_000), frame(BINARY, &PINGREQ)].concat()
        } else {
            PINGREQ.repeat(1_000)
        };
        let exchanging = async {
            for _ in 0..EXCHANGES {
                neighbour.exchange().await;
            }
        };
        tokio::select! {
            () = flood_with(line, &flood) => panic!("{carrier:?}: the flood has ended"),
            done = timeout(Duration::from_secs(30), exchanging) => done.unwrap(),
        }
    }
    broker.stop().await;
}

/// Sends this again and again, and reads the answers.
async fn flood_with(mut line: Line, bytes: &[u8]) {
    line.send(&connect_bytes("flood")).await.unwrap();
    assert_eq!(line.receive().await[0], 0x20);
    while line.send_raw(bytes).await.is_ok() && !line.receive().await.is_empty() {}
}
