//! PUBACK, PUBREC, PUBREL and PUBCOMP. They have the same format, but different reason codes.

use bytes::{BufMut as _, Bytes, BytesMut};

use crate::cursor::{Context, Cursor, PACKET_ID_ZERO, read_reason};
use crate::error::{EncodeError, Fault};
use crate::packet_type::PacketType;
use crate::property;
use crate::reason::ReasonCode;
use crate::scan::MISPLACED;
use crate::sink::{put_packet, put_prefixed, put_text_property, put_user_properties};
use crate::text::MqttString;
use crate::user_properties::UserProperties;
use crate::values::{PacketId, ProtocolVersion};

/// An acknowledgement of a PUBLISH, or of another acknowledgement.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Ack {
    /// The packet identifier of the PUBLISH.
    pub packet_id: PacketId,
    /// The result. Always [`ReasonCode::Success`] below MQTT 5.
    pub reason: ReasonCode,
    /// A text for people.
    pub reason_string: Option<MqttString>,
    /// The sender's user properties.
    pub user_properties: UserProperties,
}

impl Ack {
    /// Success, without texts.
    pub const fn new(packet_id: PacketId) -> Self {
        Self::with_reason(packet_id, ReasonCode::Success)
    }

    /// This reason code, without texts.
    pub const fn with_reason(packet_id: PacketId, reason: ReasonCode) -> Self {
        Self {
            packet_id,
            reason,
            reason_string: None,
            user_properties: UserProperties::EMPTY,
        }
    }

    #[inline]
    fn has_properties(&self) -> bool {
        self.reason_string.is_some() || !self.user_properties.is_empty()
    }
}

/// Decodes a body without texts. Returns `None` if it may contain some, or has the wrong length.
pub(crate) fn decode_bare(
    packet: PacketType,
    body: &[u8],
    version: ProtocolVersion,
) -> Result<Option<Ack>, Fault> {
    let (id, reason) = match (body, version) {
        ([high, low], _) => ([*high, *low], ReasonCode::Success),
        ([high, low, reason], ProtocolVersion::V5) => {
            ([*high, *low], read_reason(*reason, packet)?)
        }
        _ => return Ok(None),
    };
    let id = PacketId::new(u16::from_be_bytes(id)).ok_or(PACKET_ID_ZERO)?;
    Ok(Some(Ack::with_reason(id, reason)))
}

/// Decodes all other bodies.
pub(crate) fn decode(packet: PacketType, frame: Bytes, context: Context<'_>) -> Result<Ack, Fault> {
    let mut body = Cursor::new(frame);
    let mut ack = Ack::new(body.packet_id()?);
    if !context.version.is_v5() {
        body.finish()?;
        return Ok(ack);
    }
    ack.reason = body.reason(packet)?;
    let mut section = body.properties(context.limits)?;
    while let Some(identifier) = section.next_identifier()? {
        match identifier {
            property::REASON_STRING => ack.reason_string = section.string()?,
            _ => return Err(MISPLACED),
        }
    }
    ack.user_properties = section.finish();
    body.finish()?;
    Ok(ack)
}

#[inline]
pub(crate) fn encode(
    packet: PacketType,
    ack: &Ack,
    version: ProtocolVersion,
    out: &mut BytesMut,
) -> Result<(), EncodeError> {
    if ack.reason != ReasonCode::Success || ack.has_properties() {
        return encode_any(packet, ack, version, out);
    }
    let [high, low] = ack.packet_id.get().to_be_bytes();
    out.extend_from_slice(&[packet.first_byte(), 2, high, low]);
    Ok(())
}

/// Encodes an acknowledgement that has a reason code or properties to tell.
fn encode_any(
    packet: PacketType,
    ack: &Ack,
    version: ProtocolVersion,
    out: &mut BytesMut,
) -> Result<(), EncodeError> {
    let reason = ack.reason;
    if !reason.is_listed_for(packet) {
        return Err(EncodeError::Reason { packet, reason });
    }
    let refuses = matches!(packet, PacketType::PubAck | PacketType::PubRec) && reason.is_failure();
    if refuses && !version.is_v5() {
        let what = "negative acknowledgement";
        return Err(EncodeError::Version { version, what });
    }
    put_packet(out, packet.first_byte(), |out| {
        out.put_u16(ack.packet_id.get());
        if !version.is_v5() {
            return Ok(());
        }
        out.put_u8(reason.as_u8());
        if !ack.has_properties() {
            return Ok(());
        }
        put_prefixed(out, |out| {
            put_text_property(out, property::REASON_STRING, ack.reason_string.as_ref());
            put_user_properties(out, &ack.user_properties);
            Ok(())
        })
    })
}
