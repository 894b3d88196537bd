//! What must hold for all bytes that arrive from another node. The fuzz target `nodes` runs it.

use bytes::Bytes;
use tessera_shard::Lane;
use tessera_tenancy::{ClusterId, NodeId};

use crate::life::Life;
use crate::relay::wire::{Call, Caller, Request, Trail};
use crate::wire::{Frame, FrameError, FrameReader, Hello, Outcome, PROTOCOLS, Service, WriteQueue};

/// More than the reader's buffer, so that frames with a buffer of their own occur.
const BODY_BYTES_MAX: usize = 20_000;
/// The head of a call is so much longer than that of a hello, whose body may take the difference.
const SLACK_BYTES: usize = 13;

/// The input is the size of the pieces in which the bytes arrive, how many times 256 zeros follow them, and the bytes.
/// Returns whether they are whole frames.
pub fn check(input: &[u8]) -> bool {
    let Some((&[piece, padding], sent)) = input.split_first_chunk() else {
        return false;
    };
    let sent = [sent, &vec![0; usize::from(padding) * 256]].concat();
    let (frames, error) = read(&sent, usize::MAX);
    let piece = (usize::from(piece) + 1).max(sent.len() / 256);
    assert_eq!(
        read(&sent, piece),
        (frames.clone(), error),
        "the pieces matter"
    );
    assert_eq!(read(&write(&frames), usize::MAX), (frames.clone(), None));
    frames.iter().for_each(check_frame);
    error.is_none() && !frames.is_empty()
}

fn check_frame(frame: &Frame) {
    match frame {
        Frame::Hello(body) => {
            assert!(body.len() <= BODY_BYTES_MAX + SLACK_BYTES);
            let Ok(hello) = Hello::decode(body) else {
                return;
            };
            assert!(body.starts_with(&hello.encode()));
            if let Ok(common) = hello.common_protocol(hello.cluster) {
                assert!(PROTOCOLS.contains(&common) && hello.protocols.contains(&common));
            }
        }
        Frame::Call { request: body, .. }
        | Frame::Response { answer: body, .. }
        | Frame::OneWay(body) => {
            assert!(body.len() <= BODY_BYTES_MAX + SLACK_BYTES);
            if let Some(request) = Request::decode(body.clone()) {
                assert_eq!(&request.encode(), body);
            }
        }
        Frame::Ping | Frame::Pong => {}
    }
}

/// The frames before the first error, and that error.
fn read(mut bytes: &[u8], piece: usize) -> (Vec<Frame>, Option<FrameError>) {
    let (mut reader, mut frames) = (FrameReader::new(BODY_BYTES_MAX), Vec::new());
    loop {
        match reader.next_frame() {
            Ok(Some(frame)) => frames.push(frame),
            Err(error) => return (frames, Some(error)),
            Ok(None) if bytes.is_empty() => return (frames, None),
            Ok(None) => {
                let space = reader.space();
                assert!((1..=2 * BODY_BYTES_MAX).contains(&space.len()));
                let (next, rest) = bytes.split_at(space.len().min(piece).min(bytes.len()));
                space[..next.len()].copy_from_slice(next);
                reader.filled(next.len());
                bytes = rest;
            }
        }
    }
}

fn write(frames: &[Frame]) -> Vec<u8> {
    let (mut queue, mut bytes) = (WriteQueue::default(), Vec::new());
    frames.iter().for_each(|frame| queue.push(frame.clone()));
    while !queue.is_empty() {
        bytes.extend_from_slice(queue.chunk());
        queue.advance(queue.chunk().len());
    }
    bytes
}

/// Inputs that [`check`] accepts.
pub fn seeds() -> Vec<Vec<u8>> {
    let life = Life {
        disk_version: 3,
        start: 4,
    };
    let hello = Hello {
        protocols: PROTOCOLS,
        cluster: ClusterId::from_bytes([5; 16]),
        node: NodeId(2),
        life,
        known_life: life,
        lane: Lane::Log,
    };
    let call = Frame::Call {
        call: 7,
        service: Service::Engine,
        deadline_ms: 2_000,
        request: Bytes::from_static(b"request"),
    };
    let answer = |answer: Vec<u8>| Frame::Response {
        call: 7,
        outcome: Outcome::Answered,
        answer: answer.into(),
    };
    let short = write(&[
        Frame::Hello(hello.encode()),
        call,
        relayed_call(life),
        Frame::Ping,
        answer(vec![1]),
        Frame::Pong,
        Frame::OneWay(Bytes::from_static(b"request")),
    ]);
    let padding = 70;
    let zeros = usize::from(padding) * 256;
    let long = write(&[Frame::Ping, answer(vec![0; zeros])]);
    vec![
        [&[2, 0], &short[..]].concat(),
        [&[200, padding], &long[..long.len() - zeros]].concat(),
    ]
}

fn relayed_call(life: Life) -> Frame {
    let call = Call {
        to: NodeId(1),
        lane: Lane::Log,
        service: Service::Engine,
        request: Bytes::from_static(b"request"),
    };
    let caller = Caller {
        node: NodeId(3),
        life,
        known_life: life,
    };
    let relays = vec![NodeId(2)];
    Frame::Call {
        call: 8,
        service: Service::Relay,
        deadline_ms: 2_000,
        request: Request::Call(call, Trail { caller, relays }).encode(),
    }
}

#[cfg(test)]
#[path = "../../../fuzz/seeded.rs"]
mod seeded;

#[test]
fn seeds_and_their_mutants_keep_the_invariants() {
    seeded::run(check, &seeds(), 2_000);
}
