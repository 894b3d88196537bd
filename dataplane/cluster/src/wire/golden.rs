//! The bytes of frames in release 3d58365. Its nodes share a cluster with newer ones during an upgrade, so these never change.

use bytes::Bytes;
use tessera_shard::Lane;
use tessera_tenancy::{ClusterId, NodeId, decode_hex, encode_hex};

use super::{Frame, FrameReader, Hello, Outcome, PROTOCOLS, Service, WriteQueue};
use crate::life::Life;

#[test]
fn frames_have_the_released_bytes() {
    let body = || Bytes::from_static(b"\xaa\xbb");
    let call = |service| Frame::Call {
        call: 0x0102,
        service,
        deadline_ms: 1_000,
        request: body(),
    };
    let answer = |outcome| Frame::Response {
        call: 0x0102,
        outcome,
        answer: body(),
    };
    for (frame, released) in [
        (Frame::Hello(body()), "03000000 01 aabb"),
        (
            call(Service::Engine),
            "10000000 02 0201000000000000 01 e8030000 aabb",
        ),
        (
            call(Service::Frontend),
            "10000000 02 0201000000000000 02 e8030000 aabb",
        ),
        (
            call(Service::Members),
            "10000000 02 0201000000000000 03 e8030000 aabb",
        ),
        (
            call(Service::Operators),
            "10000000 02 0201000000000000 04 e8030000 aabb",
        ),
        (
            answer(Outcome::Answered),
            "0c000000 03 0201000000000000 00 aabb",
        ),
        (
            answer(Outcome::Unavailable),
            "0c000000 03 0201000000000000 01 aabb",
        ),
        (Frame::Ping, "01000000 04"),
        (Frame::Pong, "01000000 05"),
        (Frame::OneWay(body()), "03000000 06 aabb"),
    ] {
        let released = released.replace(' ', "");
        let mut queue = WriteQueue::default();
        queue.push(frame.clone());
        assert_eq!(encode_hex(queue.chunk()), released, "{frame:?}");

        let bytes = decode_hex(&released).unwrap();
        let mut reader = FrameReader::new(bytes.len());
        reader.space()[..bytes.len()].copy_from_slice(&bytes);
        reader.filled(bytes.len());
        assert_eq!(reader.next_frame(), Ok(Some(frame)));
    }
}

#[test]
fn a_hello_has_the_released_bytes_and_offers_the_released_protocol() {
    assert!(PROTOCOLS.contains(&1));
    let life = |disk_version, start| Life {
        disk_version,
        start,
    };
    for (lane, code) in [
        (Lane::Urgent, "01"),
        (Lane::Log, "02"),
        (Lane::Messages, "03"),
        (Lane::Bulk, "04"),
    ] {
        let hello = Hello {
            protocols: 1..=2,
            cluster: ClusterId::from_bytes([0xcc; 16]),
            node: NodeId(3),
            life: life(4, 5),
            known_life: life(6, 7),
            lane,
        };
        let fields = [
            "0100 0200 cccccccccccccccccccccccccccccccc 0300000000000000",
            "0400000000000000 0500000000000000 0600000000000000 0700000000000000",
            code,
        ];
        let released = fields.concat().replace(' ', "");
        assert_eq!(encode_hex(&hello.encode()), released);
        assert_eq!(Hello::decode(&decode_hex(&released).unwrap()), Ok(hello));
    }
}
