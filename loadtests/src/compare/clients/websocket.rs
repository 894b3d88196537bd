//! WebSocket, as little of it as MQTT needs: binary frames with MQTT inside.
//!
//! Clients must mask what they send. They do it with zeros, which changes no byte, so it costs the clients nothing and
//! the broker as much as any other mask.

use std::io::{self, Read, Write};
use std::net::SocketAddr;

use anyhow::{Context as _, bail, ensure};

/// The longest answer to a handshake.
const ANSWER_BYTES_MAX: usize = 4_096;
/// First byte of a binary frame that is a whole message.
const BINARY: u8 = 0x82;
/// Second byte of a frame whose length has two bytes, and of one whose length has eight. The highest bit means masked.
const MASKED: u8 = 0x80;
const TWO_BYTES: u8 = 126;
const EIGHT_BYTES: u8 = 127;
const MASK: [u8; 4] = [0; 4];

/// Asks the broker for WebSocket, and waits for its answer.
pub(crate) fn shake_hands(mut stream: impl Read + Write, broker: SocketAddr) -> anyhow::Result<()> {
    let request = format!(
        "GET /mqtt HTTP/1.1\r\nHost: {broker}\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n\
         Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Version: 13\r\n\
         Sec-WebSocket-Protocol: mqtt\r\n\r\n"
    );
    stream.write_all(request.as_bytes())?;
    let mut answer = Vec::new();
    let mut part = [0; ANSWER_BYTES_MAX];
    // After the answer the broker waits for CONNECT, so nothing follows it.
    while !answer.ends_with(b"\r\n\r\n") {
        let read = stream.read(&mut part)?;
        ensure!(read > 0, io::Error::from(io::ErrorKind::UnexpectedEof));
        answer.extend_from_slice(&part[..read]);
        ensure!(answer.len() <= ANSWER_BYTES_MAX, "the answer is too long");
    }
    ensure!(
        answer.starts_with(b"HTTP/1.1 101 "),
        "the broker refused WebSocket: {}",
        String::from_utf8_lossy(&answer)
    );
    Ok(())
}

/// Both directions of one connection.
#[derive(Debug, Default)]
pub(crate) struct WebSocket {
    /// A frame that was not written completely yet.
    frame: Vec<u8>,
    /// The beginning of a received header.
    header: Vec<u8>,
    /// Bytes of the received frame that are still to come.
    left: usize,
}

impl WebSocket {
    /// Returns the frame to write. If there is none, it gets what waits.
    pub(crate) fn wrap(&mut self, waiting: &mut Vec<u8>) -> &mut Vec<u8> {
        if self.frame.is_empty() && !waiting.is_empty() {
            write_header(waiting.len(), &mut self.frame);
            self.frame.append(waiting);
        }
        &mut self.frame
    }

    /// Removes the headers from received bytes. Returns how many bytes remain at their beginning.
    pub(crate) fn unwrap(&mut self, bytes: &mut [u8]) -> anyhow::Result<usize> {
        let (mut read, mut kept) = (0, 0);
        while read < bytes.len() {
            if self.left == 0 {
                self.header.push(bytes[read]);
                read += 1;
                if let Some(length) = length_of(&self.header)? {
                    self.left = length;
                    self.header.clear();
                }
            } else {
                let part = self.left.min(bytes.len() - read);
                bytes.copy_within(read..read + part, kept);
                self.left -= part;
                read += part;
                kept += part;
            }
        }
        Ok(kept)
    }
}

fn write_header(length: usize, out: &mut Vec<u8>) {
    out.push(BINARY);
    match (u8::try_from(length), u16::try_from(length)) {
        (Ok(short), _) if short < TWO_BYTES => out.push(MASKED | short),
        (_, Ok(medium)) => {
            out.push(MASKED | TWO_BYTES);
            out.extend_from_slice(&medium.to_be_bytes());
        }
        (_, Err(_)) => {
            out.push(MASKED | EIGHT_BYTES);
            out.extend_from_slice(&(length as u64).to_be_bytes());
        }
    }
    out.extend_from_slice(&MASK);
}

/// The length of a received frame. `None` if its header is not complete yet.
fn length_of(header: &[u8]) -> anyhow::Result<Option<usize>> {
    let (&first, rest) = header.split_first().context("a header is empty")?;
    if first & 0x0f > 2 {
        bail!("the broker sent a WebSocket frame without MQTT: {first:#x}");
    }
    let length = match rest.split_first() {
        Some((&TWO_BYTES, rest)) => rest
            .first_chunk()
            .map(|long| u16::from_be_bytes(*long).into()),
        Some((&EIGHT_BYTES, rest)) => rest.first_chunk().map(|long| u64::from_be_bytes(*long)),
        Some((&short, _)) => Some(short.into()),
        None => None,
    };
    Ok(length.map(usize::try_from).transpose()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_wrapped_can_be_unwrapped_in_parts_of_any_size() {
        for length in [1, 125, 126, 65_535, 65_536] {
            let mqtt: Vec<u8> = (0..=u8::MAX).cycle().take(length).collect();
            let wire = received(&mqtt, &mqtt);
            for size in [1, 3, 1_000, wire.len()] {
                let mut websocket = WebSocket::default();
                let mut out = Vec::new();
                for part in wire.chunks(size) {
                    let mut part = part.to_vec();
                    let kept = websocket.unwrap(&mut part).unwrap();
                    out.extend_from_slice(&part[..kept]);
                }
                assert_eq!(out, [mqtt.as_slice(), &mqtt].concat(), "{length} in {size}");
            }
        }
    }

    /// The frames that a broker sends: as those of clients, but without mask.
    fn received(first: &[u8], second: &[u8]) -> Vec<u8> {
        let mut wire = Vec::new();
        for payload in [first, second] {
            let mut header = Vec::new();
            write_header(payload.len(), &mut header);
            header.truncate(header.len() - MASK.len());
            header[1] &= !MASKED;
            wire.extend(header);
            wire.extend_from_slice(payload);
        }
        wire
    }

    #[test]
    fn a_frame_is_written_before_the_next_one_begins() {
        let mut websocket = WebSocket::default();
        let mut waiting = b"one".to_vec();
        assert_eq!(websocket.wrap(&mut waiting), b"\x82\x83\0\0\0\0one");
        waiting.extend_from_slice(b"two");
        assert_eq!(websocket.wrap(&mut waiting), b"\x82\x83\0\0\0\0one");
        assert_eq!(waiting, b"two");
        websocket.frame.clear();
        assert_eq!(websocket.wrap(&mut waiting), b"\x82\x83\0\0\0\0two");
    }

    #[test]
    fn a_frame_without_mqtt_is_refused() {
        assert!(WebSocket::default().unwrap(&mut [0x88, 0]).is_err());
    }
}
