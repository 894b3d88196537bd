//! What a `ClientHello` says about the limits of a small TLS stack, and records that such a stack can read.
//!
//! rustls ignores the extensions with which a client limits the size of records, and does not show them. So they are
//! read here. The server keeps to the limit without confirming it, which rustls cannot do.

/// The content type of handshake records.
const HANDSHAKE: u8 = 0x16;
/// How the server's handshake records begin: content type and version.
const HANDSHAKE_HEADER: [u8; 3] = [HANDSHAKE, 3, 3];
/// Bytes of content that TLS allows in a record.
const RECORD_BYTES_MAX: u16 = 16_384;
/// The extension of RFC 6066.
const MAX_FRAGMENT_LENGTH: [u8; 2] = [0, 1];
/// The extension of RFC 8449, which replaces it.
const RECORD_SIZE_LIMIT: [u8; 2] = [0, 28];
/// The smallest limit that RFC 8449 allows.
const RECORD_SIZE_LIMIT_MIN: u16 = 64;
/// `TLS_AES_128_CCM_8_SHA256`, a suite for constrained devices.
const CCM_8: [u8; 2] = [0x13, 0x05];

/// What a client cannot take.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct ClientLimits {
    /// Bytes of content in a record, if that is less than TLS allows.
    pub(crate) record_bytes_max: Option<u16>,
    /// Its stack looks like one for microcontrollers. Several of those end the connection at a TLS 1.3 ticket: wolfSSL
    /// has room for a nonce of 8 bytes, and rustls sends 32. No extension says so, but they leave out the session id
    /// that other stacks send for middleboxes, or offer a suite for constrained devices. A wrong guess costs the client
    /// a full handshake at its next connection.
    pub(super) is_embedded: bool,
}

impl ClientLimits {
    /// Reads the first bytes of a client. Whether they are valid is for rustls to say.
    pub(crate) fn of(received: &[u8]) -> Self {
        Self::read(&handshake_bytes(received).0).unwrap_or_default()
    }

    fn read(mut message: &[u8]) -> Option<Self> {
        let hello = &mut message;
        // The message's type and length, the version, and the random bytes.
        hello.split_off(..4 + 2 + 32)?;
        let session_id = vector(hello, 1)?;
        let (suites, _) = vector(hello, 2)?.as_chunks();
        let _compression_methods = vector(hello, 1)?;
        let mut extensions = vector(hello, 2)?;
        let (mut fragment_length, mut size_limit) = (None, None);
        while let Some((kind, mut rest)) = extensions.split_first_chunk() {
            match (*kind, vector(&mut rest, 2)?) {
                (MAX_FRAGMENT_LENGTH, [code @ 1..=4]) => fragment_length = Some(256 << code),
                // With TLS 1.3, the limit includes a byte for the content type.
                (RECORD_SIZE_LIMIT, &[high, low]) => {
                    size_limit =
                        Some(u16::from_be_bytes([high, low]).max(RECORD_SIZE_LIMIT_MIN) - 1);
                }
                _ => {}
            }
            extensions = rest;
        }
        let limit = size_limit.or(fragment_length);
        Some(Self {
            record_bytes_max: limit.filter(|bytes| *bytes < RECORD_BYTES_MAX),
            is_embedded: session_id.is_empty() || suites.contains(&CCM_8),
        })
    }
}

/// The server's first flight, with each unencrypted handshake message in a record of its own.
///
/// rustls cuts a flight into records wherever the limit falls, and Mbed TLS cannot join the parts of a message. A message
/// above the limit stays whole for the same reason. That does not harm `BearSSL`, which needs no buffer for unencrypted
/// records.
pub(super) fn one_record_per_message(flight: &[u8]) -> Vec<u8> {
    let (messages, others) = handshake_bytes(flight);
    let (mut messages, mut records) = (&messages[..], Vec::with_capacity(flight.len()));
    while let Some((_kind, mut rest)) = messages.split_first() {
        let length = vector(&mut rest, 3).map_or(messages.len(), |body| 4 + body.len());
        let (message, rest) = messages.split_at(length);
        for content in message.chunks(RECORD_BYTES_MAX.into()) {
            let [.., high, low] = content.len().to_be_bytes();
            records.extend(HANDSHAKE_HEADER.into_iter().chain([high, low]));
            records.extend(content);
        }
        messages = rest;
    }
    records.extend(others);
    records
}

/// The joined content of the handshake records at the beginning, and the bytes after them.
fn handshake_bytes(mut records: &[u8]) -> (Vec<u8>, &[u8]) {
    let mut joined = Vec::new();
    while let Some(([HANDSHAKE, _, _], mut rest)) = records.split_first_chunk::<3>()
        && let Some(content) = vector(&mut rest, 2)
    {
        joined.extend(content);
        records = rest;
    }
    (joined, records)
}

/// Takes bytes whose length stands before them, in `length_bytes` bytes.
fn vector<'a>(bytes: &mut &'a [u8], length_bytes: usize) -> Option<&'a [u8]> {
    let digits = bytes.split_off(..length_bytes)?.iter();
    let length = digits.fold(0, |length, digit| length << 8 | usize::from(*digit));
    bytes.split_off(..length)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with_length(length_bytes: usize, content: &[u8]) -> Vec<u8> {
        let length = content.len().to_be_bytes();
        [&length[length.len() - length_bytes..], content].concat()
    }

    fn records(messages: &[u8], record_bytes: usize) -> Vec<u8> {
        let record = |content| [&HANDSHAKE_HEADER[..], &with_length(2, content)].concat();
        messages.chunks(record_bytes).flat_map(record).collect()
    }

    fn message(kind: u8, body: &[u8]) -> Vec<u8> {
        [vec![kind], with_length(3, body)].concat()
    }

    fn hello(session_id: &[u8], suites: &[u8], extensions: &[u8]) -> Vec<u8> {
        let body = [
            vec![3; 34],
            with_length(1, session_id),
            with_length(2, suites),
            vec![1, 0],
            with_length(2, extensions),
        ];
        message(1, &body.concat())
    }

    #[test]
    fn the_limit_is_found_however_the_hello_is_cut_into_records() {
        for (extensions, expected) in [
            (&[0, 23, 0, 0][..], None),
            (&[0, 23, 0, 0, 0, 1, 0, 1, 1], Some(512)),
            (&[0, 1, 0, 1, 4], Some(4_096)),
            (&[0, 1, 0, 1, 9], None),
            (&[0, 28, 0, 2, 4, 1, 0, 1, 0, 1, 1], Some(1_024)),
            (&[0, 28, 0, 2, 0x40, 1], None),
            (&[0, 28, 0, 2, 0, 0], Some(63)),
        ] {
            for record_bytes in [1, 7, 1_000] {
                let sent = records(&hello(&[7; 32], &[0x13, 1], extensions), record_bytes);
                assert_eq!(ClientLimits::of(&sent).record_bytes_max, expected);
                for length in 0..sent.len() {
                    assert_eq!(ClientLimits::of(&sent[..length]), ClientLimits::default());
                }
            }
        }
    }

    #[test]
    fn an_embedded_stack_sends_no_session_id_or_offers_ccm_8() {
        for (session_id, suites, expected) in [
            (&[7; 32][..], &[0x13, 1, 0, 0x13, 5, 0][..], false),
            (&[7; 32], &[0x13, 1, 0x13, 5], true),
            (&[], &[0x13, 1], true),
        ] {
            let sent = records(&hello(session_id, suites, &[]), 1_000);
            assert_eq!(ClientLimits::of(&sent).is_embedded, expected);
        }
    }

    #[test]
    fn each_message_gets_a_record_and_encrypted_records_stay() {
        let messages = [
            message(2, &[1; 70]),
            message(11, &[2; 20_000]),
            message(14, &[]),
        ];
        let encrypted = b"\x14\x03\x03\0\x01\x01\x16\x03\x03\0\x02ab".to_vec();
        let flight = [records(&messages.concat(), 512), encrypted.clone()].concat();
        let expected = messages.map(|message| records(&message, 16_384)).concat();
        assert_eq!(
            one_record_per_message(&flight),
            [expected, encrypted].concat()
        );
    }
}
