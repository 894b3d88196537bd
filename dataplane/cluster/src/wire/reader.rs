//! Turns the bytes of a connection into frames.

use bytes::Bytes;

use super::frame::{Frame, FrameError, HEAD_BYTES_MAX};

const LENGTH_BYTES: usize = 4;
/// Size of the buffer for short frames. TLS gives at most as much at once.
const BUFFER_BYTES: usize = 16 * 1024;

/// Reads frames: put bytes into [`space`](Self::space), then call [`next_frame`](Self::next_frame)
/// until it has none.
///
/// It holds one buffer of fixed size, and one frame that does not fit there.
#[derive(Debug)]
pub(crate) struct FrameReader {
    /// The longest frame, without its length.
    frame_bytes_max: usize,
    buffer: Box<[u8]>,
    /// The part of the buffer that was not read yet.
    start: usize,
    end: usize,
    long: Option<LongFrame>,
}

/// A frame that is longer than the buffer.
#[derive(Debug)]
struct LongFrame {
    bytes: Vec<u8>,
    filled: usize,
}

impl FrameReader {
    /// `body_bytes_max`: the longest request or answer.
    pub(crate) fn new(body_bytes_max: usize) -> Self {
        Self {
            frame_bytes_max: HEAD_BYTES_MAX + body_bytes_max,
            buffer: vec![0; BUFFER_BYTES].into(),
            start: 0,
            end: 0,
            long: None,
        }
    }

    /// Changes the length of the longest request or answer.
    pub(crate) const fn allow(&mut self, body_bytes_max: usize) {
        self.frame_bytes_max = HEAD_BYTES_MAX + body_bytes_max;
    }

    /// Where the next bytes go. Not empty after `next_frame` has returned no frame.
    pub(crate) fn space(&mut self) -> &mut [u8] {
        match &mut self.long {
            Some(long) => &mut long.bytes[long.filled..],
            None => &mut self.buffer[self.end..],
        }
    }

    /// Says how many bytes were put into the space.
    pub(crate) fn filled(&mut self, count: usize) {
        match &mut self.long {
            Some(long) => long.filled += count,
            None => self.end += count,
        }
    }

    /// `None`: more bytes are needed.
    pub(crate) fn next_frame(&mut self) -> Result<Option<Frame>, FrameError> {
        if let Some(long) = &self.long {
            if long.filled < long.bytes.len() {
                return Ok(None);
            }
            return self.long.take().map(LongFrame::read).transpose();
        }
        let waiting = &self.buffer[self.start..self.end];
        let Some((length, rest)) = waiting.split_first_chunk::<LENGTH_BYTES>() else {
            self.make_space();
            return Ok(None);
        };
        let length = self.check(u32::from_le_bytes(*length))?;
        if let Some(frame) = rest.get(..length) {
            // A copy, so that a short request that waits does not keep the whole buffer.
            let frame = Frame::read(frame, |at| Bytes::copy_from_slice(&frame[at..]))?;
            self.start += LENGTH_BYTES + length;
            return Ok(Some(frame));
        }
        if LENGTH_BYTES + length > self.buffer.len() {
            self.long = Some(LongFrame::begin(length, rest));
            self.start = self.end;
        }
        self.make_space();
        Ok(None)
    }

    fn check(&self, length: u32) -> Result<usize, FrameError> {
        let max = self.frame_bytes_max;
        let length = usize::try_from(length).unwrap_or(usize::MAX);
        if length > max {
            return Err(FrameError::TooLong { length, max });
        }
        Ok(length)
    }

    /// Moves what was not read to the start of the buffer.
    fn make_space(&mut self) {
        self.buffer.copy_within(self.start..self.end, 0);
        self.end -= self.start;
        self.start = 0;
    }
}

impl LongFrame {
    fn begin(length: usize, first: &[u8]) -> Self {
        let mut bytes = vec![0; length];
        bytes[..first.len()].copy_from_slice(first);
        Self {
            bytes,
            filled: first.len(),
        }
    }

    fn read(self) -> Result<Frame, FrameError> {
        let bytes = Bytes::from(self.bytes);
        Frame::read(&bytes, |at| bytes.slice(at..))
    }
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::super::{Outcome, Service, WriteQueue};
    use super::*;

    const BODY_BYTES_MAX: usize = 40_000;

    fn frames() -> impl Strategy<Value = Frame> {
        let body = prop_oneof![
            4 => vec(any::<u8>(), 0..40),
            1 => (0..BODY_BYTES_MAX).prop_map(|len| vec![7; len]),
        ];
        (0..5, any::<u64>(), any::<u32>(), any::<bool>(), body).prop_map(
            |(kind, call, deadline_ms, is_one, body)| match kind {
                0 => Frame::Hello(body.into()),
                1 => Frame::Call {
                    call,
                    service: if is_one {
                        Service::Engine
                    } else {
                        Service::Frontend
                    },
                    deadline_ms,
                    request: body.into(),
                },
                2 => Frame::Response {
                    call,
                    outcome: if is_one {
                        Outcome::Answered
                    } else {
                        Outcome::Unavailable
                    },
                    answer: body.into(),
                },
                3 => Frame::Ping,
                _ => Frame::Pong,
            },
        )
    }

    /// Gives the reader all bytes, in parts of at most `step`, and collects the frames.
    fn read_all(mut bytes: &[u8], step: usize) -> Result<Vec<Frame>, FrameError> {
        let mut reader = FrameReader::new(BODY_BYTES_MAX);
        let mut frames = Vec::new();
        while !bytes.is_empty() {
            let space = reader.space();
            assert!(!space.is_empty());
            let count = space.len().min(step).min(bytes.len());
            space[..count].copy_from_slice(&bytes[..count]);
            bytes = &bytes[count..];
            reader.filled(count);
            while let Some(frame) = reader.next_frame()? {
                frames.push(frame);
            }
            let held = reader.buffer.len() + reader.long.as_ref().map_or(0, |l| l.bytes.capacity());
            assert!(held <= BUFFER_BYTES + HEAD_BYTES_MAX + BODY_BYTES_MAX);
        }
        Ok(frames)
    }

    fn write_all(frames: &[Frame]) -> Vec<u8> {
        let mut queue = WriteQueue::default();
        frames.iter().for_each(|frame| queue.push(frame.clone()));
        let mut bytes = Vec::new();
        while !queue.is_empty() {
            // Not a whole chunk, as a socket may take it.
            let count = queue.chunk().len().div_ceil(2);
            bytes.extend_from_slice(&queue.chunk()[..count]);
            queue.advance(count);
        }
        bytes
    }

    proptest! {
        #[test]
        fn frames_read_back_however_their_bytes_are_cut(
            frames in vec(frames(), 0..8),
            step in prop_oneof![1..50_usize, 1..70_000_usize],
        ) {
            prop_assert_eq!(read_all(&write_all(&frames), step), Ok(frames));
        }

        #[test]
        fn random_bytes_give_frames_or_an_error_and_take_no_more_memory_than_allowed(
            bytes in vec(prop_oneof![3 => 0..6_u8, 1 => any::<u8>()], 0..3_000),
            step in 1..100_usize,
        ) {
            let _any = read_all(&bytes, step);
        }

        #[test]
        fn damaged_frames_do_no_harm(
            frames in vec(frames(), 1..6),
            at in any::<prop::sample::Index>(),
            byte: u8,
        ) {
            let mut bytes = write_all(&frames);
            let at = at.index(bytes.len());
            bytes[at] = byte;
            let _any = read_all(&bytes, 1_000);
        }
    }

    #[test]
    fn a_frame_that_is_too_long_is_refused_before_it_arrives() {
        let length = u32::try_from(HEAD_BYTES_MAX + BODY_BYTES_MAX + 1).unwrap();
        let refused = read_all(&length.to_le_bytes(), 4);
        assert!(
            matches!(refused, Err(FrameError::TooLong { .. })),
            "{refused:?}"
        );
    }

    #[test]
    fn the_bytes_of_frames_stay_as_they_are() {
        let call = Frame::Call {
            call: 0x0102,
            service: Service::Frontend,
            deadline_ms: 2_000,
            request: Bytes::from_static(b"hi"),
        };
        let answer = Frame::Response {
            call: 3,
            outcome: Outcome::Unavailable,
            answer: Bytes::new(),
        };
        let expected = [
            [16, 0, 0, 0, 2, 2, 1, 0, 0, 0, 0, 0, 0, 2, 0xd0, 7, 0, 0].as_slice(),
            b"hi",
            &[10, 0, 0, 0, 3, 3, 0, 0, 0, 0, 0, 0, 0, 1],
            &[1, 0, 0, 0, 4],
        ];
        assert_eq!(write_all(&[call, answer, Frame::Ping]), expected.concat());
    }
}
