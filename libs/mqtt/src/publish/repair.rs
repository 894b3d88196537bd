//! Makes a PUBLISH acceptable that a server has sent with invalid properties, or that is too large.
//!
//! Some servers pass such messages on. A client that closed the connection would get the same message
//! again whenever it resumed its session.

use bytes::{BufMut as _, BytesMut};

use super::read::{qos_of, section_of, split_packet_id};
use crate::header::packet_len;
use crate::limits::DecodeLimits;
use crate::packet_type::PacketType;
use crate::property;
use crate::scan::{PropertyContext, Seen, is_forwarded, property_len, scan};
use crate::sink::{put_varint, read_varint, varint_len};
use crate::{ProtocolVersion, Qos};

/// Rewrites the PUBLISH of MQTT 5 at the start of `buf` without its invalid and its repeated properties. Returns whether
/// there were any. If the packet is something else, or is damaged elsewhere, the buffer is unchanged.
pub fn remove_invalid_properties(buf: &mut BytesMut) -> bool {
    repaired(buf).map(|repaired| *buf = repaired).is_some()
}

/// The PUBLISH that `buf` begins with, without its properties and its payload. `None` until its packet identifier has arrived.
pub fn emptied_publish(buf: &[u8], version: ProtocolVersion) -> Option<BytesMut> {
    let (first, rest) = buf.split_first()?;
    let (_, length_len) = read_varint(rest).ok()??;
    let body = &rest[length_len..];
    let topic_len = usize::from(u16::from_be_bytes(*body.first_chunk()?));
    let id_len = if qos_of(*first) == Qos::AtMostOnce {
        0
    } else {
        2
    };
    let head = body.get(..2 + topic_len + id_len)?;
    let no_properties: &[u8] = if version.is_v5() { &[0] } else { &[] };
    let mut out = BytesMut::from(&[*first][..]);
    put_varint(
        &mut out,
        u32::try_from(head.len() + no_properties.len()).ok()?,
    );
    out.put_slice(head);
    out.put_slice(no_properties);
    Some(out)
}

fn repaired(buf: &[u8]) -> Option<BytesMut> {
    let (frame, later) = buf.split_at_checked(packet_len(buf)?)?;
    let (first, rest) = frame.split_first()?;
    if PacketType::from_number(first >> 4) != Some(PacketType::Publish) {
        return None;
    }
    let (_, length_len) = read_varint(rest).ok()??;
    let body = &rest[length_len..];
    let (_topic, rest) = property::split_field(body)?;
    let (_id, rest) = split_packet_id(qos_of(*first), rest).ok()?;
    let section = section_of(frame, frame.len() - rest.len()).ok()?;
    let (head, payload) = (&body[..body.len() - rest.len()], &frame[section.end..]);
    let kept = valid_properties(&frame[section.clone()]);
    if kept.len() == section.len() {
        return None;
    }
    let kept_len = u32::try_from(kept.len()).ok()?;
    let body_len = head.len() + varint_len(kept_len) + kept.len() + payload.len();
    let mut out = BytesMut::with_capacity(buf.len());
    out.put_u8(*first);
    put_varint(&mut out, u32::try_from(body_len).ok()?);
    out.put_slice(head);
    put_varint(&mut out, kept_len);
    for part in [&kept[..], payload, later] {
        out.put_slice(part);
    }
    Some(out)
}

/// Ends at a property whose length is unknown or wrong.
fn valid_properties(mut section: &[u8]) -> Vec<u8> {
    let (mut kept, mut seen) = (Vec::new(), Seen::default());
    while let Some(&identifier) = section.first()
        && belongs_in_publish(identifier)
        && let Some((one, rest)) = section.split_at_checked(property_len(section))
    {
        let may_repeat = matches!(
            identifier,
            property::USER_PROPERTY | property::SUBSCRIPTION_ID
        );
        if scan(one, PropertyContext::ToClient, &DecodeLimits::UNLIMITED).is_ok()
            && (may_repeat || seen.insert(identifier).is_ok())
        {
            kept.extend_from_slice(one);
        }
        section = rest;
    }
    kept
}

const fn belongs_in_publish(identifier: u8) -> bool {
    is_forwarded(identifier)
        || matches!(
            identifier,
            property::MESSAGE_EXPIRY | property::TOPIC_ALIAS | property::SUBSCRIPTION_ID
        )
}

#[cfg(test)]
mod tests {
    use super::*;

    const CONTENT_TYPE: &[u8] = b"\x03\0\x01t";
    const USER: &[u8] = b"\x26\0\x01a\0\x01b";
    const PINGRESP: &[u8] = b"\xd0\0";

    /// A PUBLISH of QoS 1, and another packet after it.
    fn packets(properties: &[&[u8]]) -> BytesMut {
        let section = properties.concat();
        let len = u8::try_from(section.len()).unwrap();
        let head = [0x32, len + 8, 0, 1, b'a', 0, 7, len];
        BytesMut::from(&[&head, &section[..], b"on", PINGRESP].concat()[..])
    }

    #[test]
    fn only_the_invalid_property_is_removed() {
        let odd: [&[u8]; 6] = [
            b"\x08\0\0",
            b"\x08\0\x03a/#",
            b"\x01\x02",
            b"\x0b\0",
            b"\x26\0\x01\xff\0\0",
            CONTENT_TYPE,
        ];
        for property in odd {
            let mut buf = packets(&[USER, CONTENT_TYPE, property, USER]);
            assert!(remove_invalid_properties(&mut buf), "{property:?}");
            assert_eq!(buf, packets(&[USER, CONTENT_TYPE, USER]));
            assert!(!remove_invalid_properties(&mut buf));
        }
    }

    #[test]
    fn nothing_is_read_after_a_property_of_unknown_length() {
        for property in [&b"\x7f"[..], b"\x09\xff\xff"] {
            let mut buf = packets(&[CONTENT_TYPE, property, USER]);
            assert!(remove_invalid_properties(&mut buf));
            assert_eq!(buf, packets(&[CONTENT_TYPE]));
        }
    }

    #[test]
    fn no_damage_causes_a_panic() {
        let whole = packets(&[USER, b"\x01\x02", b"\x0b\x81\x01"]);
        for at in 0..whole.len() {
            remove_invalid_properties(&mut BytesMut::from(&whole[..at]));
            for byte in 0..=u8::MAX {
                let mut buf = whole.clone();
                buf[at] = byte;
                remove_invalid_properties(&mut buf);
            }
        }
    }
}
