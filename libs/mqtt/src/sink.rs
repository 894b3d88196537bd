//! Writes lengths, fields and properties to the end of a buffer. Also reads variable byte integers.

use bytes::{BufMut as _, BytesMut};

use crate::error::{EncodeError, Fault};
use crate::packet_type::PacketType;
use crate::property::put_field;
use crate::text::{FIELD_BYTES_MAX, MqttString};
use crate::user_properties::UserProperties;

/// The largest variable byte integer (MQTT 5, 1.5.5), which is also the largest remaining length.
pub(crate) const VARINT_MAX: u32 = 268_435_455;

/// Reads a variable byte integer. Returns it with its length in bytes, or `None` if more bytes are
/// needed.
#[inline]
pub(crate) fn read_varint(bytes: &[u8]) -> Result<Option<(u32, usize)>, Fault> {
    match bytes.first() {
        Some(byte) if *byte < 0x80 => Ok(Some((u32::from(*byte), 1))),
        _ => read_long_varint(bytes),
    }
}

fn read_long_varint(bytes: &[u8]) -> Result<Option<(u32, usize)>, Fault> {
    let mut value = 0;
    for (at, byte) in bytes.iter().take(4).enumerate() {
        value |= u32::from(byte & 0x7F) << (7 * at);
        if byte & 0x80 == 0 {
            if at > 0 && *byte == 0 {
                return Err(Fault::malformed("a length is not in its shortest form"));
            }
            return Ok(Some((value, at + 1)));
        }
    }
    if bytes.len() >= 4 {
        return Err(Fault::malformed("a length has more than four bytes"));
    }
    Ok(None)
}

/// How many bytes a variable byte integer needs.
pub(crate) const fn varint_len(value: u32) -> usize {
    match value {
        0..=0x7F => 1,
        0x80..=0x3FFF => 2,
        0x4000..=0x1F_FFFF => 3,
        _ => 4,
    }
}

/// The bytes of a variable byte integer. Only the first [`varint_len`] are used.
pub(crate) fn varint_bytes(value: u32) -> [u8; 4] {
    if value <= 0x7F {
        return value.to_le_bytes();
    }
    let group = |shift: u32| {
        let more = u32::from(value >> shift > 0x7F) << 7;
        ((value >> shift) & 0x7F | more).to_le_bytes()[0]
    };
    [group(0), group(7), group(14), group(21)]
}

/// Writes a variable byte integer of at most [`VARINT_MAX`].
#[inline]
pub(crate) fn put_varint(out: &mut BytesMut, value: u32) {
    match u8::try_from(value) {
        Ok(byte) if byte < 0x80 => out.put_u8(byte),
        _ => put_long_varint(out, value),
    }
}

#[inline(never)]
fn put_long_varint(out: &mut BytesMut, value: u32) {
    match varint_bytes(value) {
        [first, second, ..] if value < 0x4000 => out.put_slice(&[first, second]),
        bytes => out.put_slice(&bytes[..varint_len(value)]),
    }
}

/// Writes one packet: its first byte, its remaining length and what `body` writes. Writes nothing
/// if there is an error.
#[inline]
pub(crate) fn put_packet(
    out: &mut BytesMut,
    first_byte: u8,
    body: impl FnOnce(&mut BytesMut) -> Result<(), EncodeError>,
) -> Result<(), EncodeError> {
    put_packet_with_expected_len(out, first_byte, 0, body)
}

/// As [`put_packet`], for a body with a known approximate length. The body is moved only if its
/// length needs another number of bytes than expected.
#[inline]
pub(crate) fn put_packet_with_expected_len(
    out: &mut BytesMut,
    first_byte: u8,
    expected_len: usize,
    body: impl FnOnce(&mut BytesMut) -> Result<(), EncodeError>,
) -> Result<(), EncodeError> {
    let start = out.len();
    out.put_u8(first_byte);
    let result = put_prefixed_with_expected_len(out, expected_len, body);
    if result.is_err() {
        out.truncate(start);
    }
    result
}

/// Writes what `body` writes after its length as a variable byte integer.
///
/// One byte is reserved for the length. A body of 128 bytes or more is moved once.
#[inline]
pub(crate) fn put_prefixed(
    out: &mut BytesMut,
    body: impl FnOnce(&mut BytesMut) -> Result<(), EncodeError>,
) -> Result<(), EncodeError> {
    put_prefixed_with_expected_len(out, 0, body)
}

#[inline]
fn put_prefixed_with_expected_len(
    out: &mut BytesMut,
    expected_len: usize,
    body: impl FnOnce(&mut BytesMut) -> Result<(), EncodeError>,
) -> Result<(), EncodeError> {
    let start = out.len();
    put_varint(out, checked_len(expected_len).unwrap_or(VARINT_MAX));
    let body_start = out.len();
    body(out)?;
    let value = checked_len(out.len() - body_start)?;
    match u8::try_from(value) {
        Ok(byte @ ..0x80) if body_start == start + 1 => out[start] = byte,
        _ => put_long_prefix(out, start, body_start, value),
    }
    Ok(())
}

/// Writes the length of everything from `body_start` on at `start`. Moves the body if necessary.
#[inline(never)]
fn put_long_prefix(out: &mut BytesMut, start: usize, body_start: usize, value: u32) {
    let (prefix, end) = (varint_len(value), out.len());
    let moved_start = start + prefix;
    if moved_start != body_start {
        let moved_end = end - body_start + moved_start;
        out.resize(end.max(moved_end), 0);
        out.copy_within(body_start..end, moved_start);
        out.truncate(moved_end);
    }
    for (place, byte) in out[start..moved_start].iter_mut().zip(varint_bytes(value)) {
        *place = byte;
    }
}

/// Checks that a length fits into a variable byte integer.
pub(crate) fn checked_len(len: usize) -> Result<u32, EncodeError> {
    u32::try_from(len)
        .ok()
        .filter(|value| *value <= VARINT_MAX)
        .ok_or(EncodeError::PacketTooLong { len })
}

/// Checks that a list is not empty.
pub(crate) const fn check_not_empty(len: usize, packet: PacketType) -> Result<(), EncodeError> {
    match len {
        0 => Err(EncodeError::Empty(packet)),
        _ => Ok(()),
    }
}

/// Writes a binary field.
pub(crate) fn put_binary(
    out: &mut BytesMut,
    field: &'static str,
    bytes: &[u8],
) -> Result<(), EncodeError> {
    if bytes.len() > FIELD_BYTES_MAX {
        let len = bytes.len();
        return Err(EncodeError::FieldTooLong { field, len });
    }
    put_field(out, bytes);
    Ok(())
}

/// A property of one byte.
pub(crate) fn put_u8_property(out: &mut BytesMut, identifier: u8, value: u8) {
    out.put_slice(&[identifier, value]);
}

/// A property of two bytes.
pub(crate) fn put_u16_property(out: &mut BytesMut, identifier: u8, value: u16) {
    let [high, low] = value.to_be_bytes();
    out.put_slice(&[identifier, high, low]);
}

/// A property of four bytes.
pub(crate) fn put_u32_property(out: &mut BytesMut, identifier: u8, value: u32) {
    let [a, b, c, d] = value.to_be_bytes();
    out.put_slice(&[identifier, a, b, c, d]);
}

/// Writes a string property, if it is set.
pub(crate) fn put_text_property(out: &mut BytesMut, identifier: u8, text: Option<&MqttString>) {
    if let Some(text) = text {
        out.put_u8(identifier);
        put_field(out, text.as_bytes());
    }
}

/// Writes the user properties of a packet.
pub(crate) fn put_user_properties(out: &mut BytesMut, properties: &UserProperties) {
    if !properties.is_empty() {
        out.extend_from_slice(properties.as_bytes());
    }
}

#[cfg(test)]
mod tests {
    use bytes::{BufMut as _, BytesMut};

    use super::{put_packet_with_expected_len, put_varint};

    #[test]
    fn a_packet_is_the_same_whatever_length_was_expected() {
        let lengths = [0, 1, 127, 128, 16_383, 16_384, 2_097_151, 2_097_152];
        for len in lengths {
            let bytes: Vec<u8> = (0..=u8::MAX).cycle().take(len).collect();
            let mut wanted = BytesMut::from(&b"~\x82"[..]);
            put_varint(&mut wanted, u32::try_from(len).unwrap());
            wanted.put_slice(&bytes);
            for expected_len in lengths.into_iter().chain([usize::MAX]) {
                let mut out = BytesMut::from("~");
                put_packet_with_expected_len(&mut out, 0x82, expected_len, |out| {
                    out.put_slice(&bytes);
                    Ok(())
                })
                .unwrap();
                assert!(out == wanted, "{len} bytes, expected {expected_len}");
            }
        }
    }
}
