//! The acknowledgements that a client sends for its messages.

use tessera_mqtt::{PacketId, PacketType, ReasonCode};

/// The first byte of a PUBACK.
const PUBACK: u8 = (PacketType::PubAck as u8) << 4;

/// The client's acknowledgement of a delivery.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ClientAck {
    /// The type of the acknowledgement.
    pub kind: AckKind,
    /// The packet identifier of the PUBLISH.
    pub packet_id: PacketId,
    /// From 0x80 on the client refuses the message. It counts as acknowledged (MQTT-4.4.0-2).
    pub reason: ReasonCode,
}

impl ClientAck {
    /// The length of a PUBACK without a reason code, in all versions.
    pub const PLAIN_PUBACK_BYTES: usize = 4;

    /// The PUBACKs without a reason code with which these bytes begin. A busy subscriber sends hundreds in a row. The bytes
    /// must follow a packet that the decoder has accepted.
    pub fn plain_pubacks(bytes: &[u8]) -> impl Iterator<Item = Self> {
        let (packets, _) = bytes.as_chunks::<{ Self::PLAIN_PUBACK_BYTES }>();
        packets.iter().map_while(|packet| {
            let [PUBACK, 2, high, low] = *packet else {
                return None;
            };
            Some(Self {
                kind: AckKind::PubAck,
                packet_id: PacketId::new(u16::from_be_bytes([high, low]))?,
                reason: ReasonCode::Success,
            })
        })
    }
}

/// The types of acknowledgements that a client sends for messages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AckKind {
    /// Completes QoS 1.
    PubAck,
    /// The first half of QoS 2.
    PubRec,
    /// Completes QoS 2.
    PubComp,
}

#[cfg(test)]
mod tests {
    use tessera_mqtt::{DecodeLimits, Decoder, Packet, ProtocolVersion};

    use super::*;

    #[test]
    fn a_plain_puback_is_what_the_decoder_reads() {
        for version in [ProtocolVersion::V311, ProtocolVersion::V5] {
            for first in 0..=u8::MAX {
                for rest in [[2, 0, 0], [2, 0, 1], [2, 255, 254], [3, 0, 1], [1, 0, 1]] {
                    let bytes = [first, rest[0], rest[1], rest[2]];
                    let mut decoder = Decoder::client(version, DecodeLimits::default());
                    let decoded = match decoder.decode(&mut bytes[..].into()) {
                        Ok(Some(Packet::PubAck(ack))) => Some((ack.packet_id, ack.reason)),
                        _ => None,
                    };
                    let plain = ClientAck::plain_pubacks(&bytes).next();
                    let plain = plain.map(|ack| (ack.packet_id, ack.reason));
                    assert_eq!(plain, decoded, "{bytes:?}");
                }
            }
        }
    }

    #[test]
    fn a_row_of_plain_pubacks_ends_at_anything_else() {
        let count = |bytes: &[u8]| ClientAck::plain_pubacks(bytes).count();
        assert_eq!(count(b"\x40\x02\0\x01\x40\x02\0\x02\x40\x02\0"), 2);
        assert_eq!(count(b"\x40\x02\0\x01\x50\x02\0\x02\x40\x02\0\x03"), 1);
    }
}
