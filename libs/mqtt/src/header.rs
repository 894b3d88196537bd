//! The fixed header. Checks the type, the direction, the flags, the length and the limit, in this
//! order, before the body is read.

use bytes::{Buf as _, Bytes, BytesMut};

use crate::cursor::{Context, Role};
use crate::error::Fault;
use crate::packet_type::PacketType;
use crate::reason::ReasonCode;
use crate::sink::read_varint;
use crate::values::ProtocolVersion;

/// The length of the packet that `bytes` begin with, as its fixed header announces it. `None`: the header is incomplete
/// or malformed.
pub fn packet_len(bytes: &[u8]) -> Option<usize> {
    let (remaining, len) = read_varint(bytes.get(1..)?).ok()??;
    Some(1 + len + usize::try_from(remaining).ok()?)
}

/// A checked fixed header.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Header {
    pub(crate) packet: PacketType,
    pub(crate) flags: u8,
    /// Length of the header.
    pub(crate) len: usize,
    /// Length of the whole packet.
    pub(crate) packet_len: usize,
}

impl Header {
    /// Reads the header of a packet after CONNECT. Returns `None` if it is not complete.
    #[inline(always)]
    pub(crate) fn read(first: u8, buf: &[u8], context: Context<'_>) -> Result<Option<Self>, Fault> {
        let (packet, flags) = split_first(first)?;
        // Most packets are PUBLISH, which both sides may send.
        if packet == PacketType::Publish {
            check_publish_flags(flags)?;
        } else {
            check_direction(packet, context)?;
            check_flags(packet, flags, context.version)?;
        }
        let Some(header) = Self::with_length(packet, flags, buf)? else {
            return Ok(None);
        };
        header.check_limit(context.limits.packet_bytes_max)?;
        Ok(Some(header))
    }

    /// Reads the header of the first packet, which must be CONNECT. Its limit is checked later.
    pub(crate) fn read_connect(first: u8, buf: &[u8]) -> Result<Option<Self>, Fault> {
        let (packet, flags) = split_first(first)?;
        if packet != PacketType::Connect {
            return Err(Fault::protocol("the first packet is not CONNECT"));
        }
        check_flags(packet, flags, ProtocolVersion::V5)?;
        Self::with_length(packet, flags, buf)
    }

    /// Checks the length of the whole packet.
    pub(crate) fn check_limit(self, bytes_max: u32) -> Result<(), Fault> {
        let max = usize::try_from(bytes_max).unwrap_or(usize::MAX);
        if self.packet_len <= max {
            return Ok(());
        }
        let text = "the packet is too large";
        Err(Fault::bounded(ReasonCode::PacketTooLarge, text, max))
    }

    /// Takes a complete packet from the buffer, and returns its body.
    pub(crate) fn take_body(self, buf: &mut BytesMut) -> Bytes {
        let mut body = buf.split_to(self.packet_len).freeze();
        body.advance(self.len);
        body
    }

    fn with_length(packet: PacketType, flags: u8, buf: &[u8]) -> Result<Option<Self>, Fault> {
        let Some((remaining, len)) = read_varint(&buf[1..])? else {
            return Ok(None);
        };
        let too_long = |_| Fault::malformed("a length that is too large for this machine");
        Ok(Some(Self {
            packet,
            flags,
            len: 1 + len,
            packet_len: 1 + len + usize::try_from(remaining).map_err(too_long)?,
        }))
    }
}

#[inline]
fn split_first(first: u8) -> Result<(PacketType, u8), Fault> {
    let packet = PacketType::from_number(first >> 4);
    let packet = packet.ok_or_else(|| Fault::malformed("packet type 0 is reserved"))?;
    Ok((packet, first & 0x0F))
}

/// Whether the peer may send packets of this type.
fn check_direction(packet: PacketType, context: Context<'_>) -> Result<(), Fault> {
    let (to_server, is_v5) = (context.role == Role::Server, context.version.is_v5());
    let allowed = match packet {
        PacketType::Publish
        | PacketType::PubAck
        | PacketType::PubRec
        | PacketType::PubRel
        | PacketType::PubComp => true,
        PacketType::Subscribe | PacketType::Unsubscribe | PacketType::PingReq => to_server,
        PacketType::ConnAck | PacketType::SubAck | PacketType::UnsubAck | PacketType::PingResp => {
            !to_server
        }
        PacketType::Disconnect => to_server || is_v5,
        PacketType::Auth if !is_v5 => return Err(Fault::malformed("packet type 15 is reserved")),
        PacketType::Auth => true,
        PacketType::Connect if to_server => return Err(Fault::protocol("a second CONNECT")),
        PacketType::Connect => false,
    };
    if allowed {
        return Ok(());
    }
    Err(Fault::protocol(
        "a packet that only the other side may send",
    ))
}

/// Whether the flags in the first byte have the values that the standard requires (MQTT-2.1.3-1).
fn check_flags(packet: PacketType, flags: u8, version: ProtocolVersion) -> Result<(), Fault> {
    let fixed = packet.first_byte() & 0x0F;
    // In MQTT 3.1, all packets with QoS 1 can be marked as sent again.
    let v31_dup = version == ProtocolVersion::V31 && fixed == 0b0010 && flags == 0b1010;
    if flags == fixed || v31_dup {
        return Ok(());
    }
    Err(Fault::malformed(
        "reserved flags of the fixed header are wrong",
    ))
}

/// Whether the flags of a PUBLISH are allowed.
const fn check_publish_flags(flags: u8) -> Result<(), Fault> {
    match flags & 0b0110 {
        0b0110 => Err(Fault::malformed("QoS 3 does not exist")),
        0 if flags & 0b1000 != 0 => Err(Fault::malformed("DUP is set although the QoS is 0")),
        _ => Ok(()),
    }
}
