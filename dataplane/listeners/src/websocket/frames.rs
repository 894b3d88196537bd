//! Reads the frames of a WebSocket client (RFC 6455, 5) as their bytes arrive. No I/O.
//!
//! MQTT is a stream of bytes that may be cut into frames anywhere. So no frame has to be complete before its bytes are
//! passed on, and a frame of any size takes no memory here. The limits of MQTT packets bound the rest.

use std::io::Cursor;

use tokio_tungstenite::tungstenite::protocol::frame::FrameHeader;
use tokio_tungstenite::tungstenite::protocol::frame::coding::{CloseCode, Control, Data, OpCode};

/// Bytes of a frame with data: the largest packet that MQTT can have.
const FRAME_BYTES_MAX: u64 = 268_435_460;
/// Bytes of a control frame (RFC 6455, 5.5).
const CONTROL_BYTES_MAX: u64 = 125;

/// What the next bytes of the client are.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Input<'a> {
    /// Bytes of MQTT, without their mask.
    Data(&'a [u8]),
    /// A ping with this content, which the answer repeats.
    Ping(&'a [u8]),
    /// The client closes the connection. The answer has this code.
    Close(Option<CloseCode>),
    /// A header or a pong.
    Skipped,
}

/// The state between two reads.
#[derive(Debug, Default)]
pub(crate) struct FrameReader {
    /// Bytes of the present frame that have not been read.
    remaining: usize,
    /// The mask, beginning with the byte for the next byte of the frame.
    mask: [u8; 4],
    /// A message has begun, and its last frame has not.
    is_within_message: bool,
}

impl FrameReader {
    /// Reads the beginning of `bytes`, with at most `data_max` bytes of MQTT. Returns how many bytes that was, or `None`
    /// if more are needed. The error is the code with which the connection is to be closed.
    pub(crate) fn read<'a>(
        &mut self,
        bytes: &'a mut [u8],
        data_max: usize,
    ) -> Result<Option<(usize, Input<'a>)>, CloseCode> {
        if self.remaining > 0 {
            let len = self.remaining.min(bytes.len()).min(data_max);
            self.remaining -= len;
            let data = unmask(&mut bytes[..len], &mut self.mask);
            return Ok((len > 0).then_some((len, Input::Data(data))));
        }
        let mut cursor = Cursor::new(&*bytes);
        let Some((header, len)) =
            FrameHeader::parse(&mut cursor).map_err(|_| CloseCode::Protocol)?
        else {
            return Ok(None);
        };
        let mut mask = header.mask.ok_or(CloseCode::Protocol)?;
        let (header_len, len) = (
            usize::try_from(cursor.position()).unwrap_or(usize::MAX),
            self.check(&header, len)?,
        );
        let OpCode::Control(control) = header.opcode else {
            (self.remaining, self.mask, self.is_within_message) = (len, mask, !header.is_final);
            return Ok(Some((header_len, Input::Skipped)));
        };
        let Some(content) = bytes.get_mut(header_len..header_len + len) else {
            return Ok(None);
        };
        let content = unmask(content, &mut mask);
        let input = match control {
            Control::Ping => Input::Ping(content),
            Control::Close => Input::Close(close_code(content)?),
            Control::Pong | Control::Reserved(_) => Input::Skipped,
        };
        Ok(Some((header_len + len, input)))
    }

    /// Returns the length of a frame that may come now.
    fn check(&self, header: &FrameHeader, len: u64) -> Result<usize, CloseCode> {
        let is_allowed = match header.opcode {
            OpCode::Data(Data::Text) => return Err(CloseCode::Unsupported),
            OpCode::Data(Data::Binary) => !self.is_within_message,
            OpCode::Data(Data::Continue) => self.is_within_message,
            OpCode::Control(Control::Close | Control::Ping | Control::Pong) => {
                header.is_final && len <= CONTROL_BYTES_MAX
            }
            OpCode::Data(Data::Reserved(_)) | OpCode::Control(Control::Reserved(_)) => false,
        };
        // No extension is ever agreed, so none of its bits may be set.
        if !is_allowed || header.rsv1 || header.rsv2 || header.rsv3 {
            return Err(CloseCode::Protocol);
        }
        usize::try_from(len)
            .ok()
            .filter(|_| len <= FRAME_BYTES_MAX)
            .ok_or(CloseCode::Size)
    }
}

/// The code in a client's close frame (RFC 6455, 5.5.1).
fn close_code(content: &[u8]) -> Result<Option<CloseCode>, CloseCode> {
    if content.is_empty() {
        return Ok(None);
    }
    let (code, reason) = content.split_first_chunk().ok_or(CloseCode::Protocol)?;
    std::str::from_utf8(reason).map_err(|_| CloseCode::Invalid)?;
    let code = CloseCode::from(u16::from_be_bytes(*code));
    code.is_allowed()
        .then_some(Some(code))
        .ok_or(CloseCode::Protocol)
}

/// Removes the mask, and turns it for the bytes that follow.
fn unmask<'a>(bytes: &'a mut [u8], mask: &mut [u8; 4]) -> &'a [u8] {
    let (words, rest) = bytes.as_chunks_mut::<4>();
    for word in words {
        *word = (u32::from_ne_bytes(*word) ^ u32::from_ne_bytes(*mask)).to_ne_bytes();
    }
    rest.iter_mut()
        .zip(*mask)
        .for_each(|(byte, mask)| *byte ^= mask);
    mask.rotate_left(rest.len());
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    const MASK: [u8; 4] = [1, 2, 4, 8];

    fn frame(first: u8, content: &[u8]) -> Vec<u8> {
        let masked = content
            .iter()
            .zip(MASK.iter().cycle())
            .map(|(byte, mask)| byte ^ mask);
        let head = [first, 0x80 | u8::try_from(content.len()).unwrap()];
        head.into_iter().chain(MASK).chain(masked).collect()
    }

    #[test]
    fn the_bytes_of_a_frame_are_passed_on_as_they_arrive() {
        let stream = [
            frame(0x02, b"first part, "),
            frame(0x89, b"ping"),
            frame(0x80, b"second part"),
        ]
        .concat();
        for (piece, data_max) in [(1, 99), (3, 99), (7, 2), (99, 5)] {
            let (mut reader, mut unread) = (FrameReader::default(), Vec::new());
            let (mut data, mut pings) = (Vec::new(), Vec::new());
            for piece in stream.chunks(piece) {
                unread.extend_from_slice(piece);
                while let Some((len, input)) = reader.read(&mut unread, data_max).unwrap() {
                    match input {
                        Input::Data(bytes) => data.extend_from_slice(bytes),
                        Input::Ping(bytes) => pings.extend_from_slice(bytes),
                        Input::Close(_) | Input::Skipped => {}
                    }
                    unread.drain(..len);
                }
                assert!(unread.len() < 10, "only a header or a control frame waits");
            }
            assert_eq!(
                (&data[..], &pings[..]),
                (&b"first part, second part"[..], &b"ping"[..])
            );
        }
    }

    #[test]
    fn a_close_frame_is_answered_with_its_code_or_with_what_is_wrong() {
        for (content, expected) in [
            (&b""[..], Ok(None)),
            (b"\x03\xe9bye", Ok(Some(CloseCode::Away))),
            (b"\x03", Err(CloseCode::Protocol)),
            (b"\x03\xed", Err(CloseCode::Protocol)),
            (b"\x03\xe8\xff", Err(CloseCode::Invalid)),
        ] {
            let mut bytes = frame(0x88, content);
            let expected = expected.map(|code| Some((bytes.len(), Input::Close(code))));
            assert_eq!(FrameReader::default().read(&mut bytes, 9), expected);
        }
    }
}
