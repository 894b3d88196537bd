//! Decodes packets from bytes. Checks which packets are allowed; the types of packets decode their
//! own bodies.

mod publish;

use bytes::{Buf as _, Bytes, BytesMut};

use crate::ack::Ack;
use crate::cursor::{Context, Role};
use crate::decoder::publish::take_publish;
use crate::error::{DecodeError, Fault, LastPacket};
use crate::header::Header;
use crate::limits::DecodeLimits;
use crate::packet::Packet;
use crate::packet_type::PacketType;
use crate::publish::{Checked, refuse};
use crate::scan::Scan;
use crate::values::ProtocolVersion;
use crate::{ack, auth, connack, connect, disconnect, subscribe, unsubscribe};

/// Decodes one direction of one connection.
///
/// ```text
/// server: AwaitConnect ──CONNECT──> Open(version) ──error──> Failed
///              └─────────────────error────────────────────────^
/// client: Open(version) ──error──> Failed
/// ```
#[derive(Debug, Clone)]
pub struct Decoder {
    role: Role,
    state: State,
    /// `None`: the defaults, or [`DecodeLimits::LARGE_PACKETS`]. So most connections need no memory for them.
    limits: Option<Box<DecodeLimits>>,
    has_large_packets: bool,
}

#[derive(Debug, Clone)]
enum State {
    AwaitConnect,
    Open(ProtocolVersion),
    // Boxed, because it is rare, and each connection has a decoder.
    Failed(Box<DecodeError>),
}

impl Decoder {
    /// Decodes what a client sends. The first packet must be CONNECT, which contains the version.
    pub fn server(limits: DecodeLimits) -> Self {
        Self {
            role: Role::Server,
            state: State::AwaitConnect,
            limits: unless_default(limits),
            has_large_packets: false,
        }
    }

    /// Decodes what a server sends to a client with this version.
    pub fn client(version: ProtocolVersion, limits: DecodeLimits) -> Self {
        Self {
            role: Role::Client,
            state: State::Open(version),
            limits: unless_default(limits),
            has_large_packets: false,
        }
    }

    /// The protocol version. `None` before CONNECT and after an error.
    pub const fn version(&self) -> Option<ProtocolVersion> {
        match self.state {
            State::Open(version) => Some(version),
            State::AwaitConnect | State::Failed(_) => None,
        }
    }

    /// The limits, which can be changed when more is known about the client. They apply from the
    /// next packet on.
    pub fn limits_mut(&mut self) -> &mut DecodeLimits {
        let present = *self.limits();
        self.limits.get_or_insert_with(|| Box::new(present))
    }

    /// Changes only the limit for the size of a packet. It allocates nothing for the usual values.
    pub fn set_packet_bytes_max(&mut self, bytes: u32) {
        self.has_large_packets = bytes == DecodeLimits::LARGE_PACKETS.packet_bytes_max;
        if self.limits().packet_bytes_max != bytes {
            self.limits_mut().packet_bytes_max = bytes;
        }
    }

    #[inline]
    fn limits(&self) -> &DecodeLimits {
        match &self.limits {
            Some(own) => own,
            None if self.has_large_packets => &DecodeLimits::LARGE_PACKETS,
            None => &DecodeLimits::DEFAULT,
        }
    }

    /// Takes the next packet from the buffer. Returns `None` if it is not complete; then the buffer
    /// is unchanged.
    ///
    /// The packet shares its bytes with the buffer.
    ///
    /// # Errors
    /// The bytes break a rule of the standard, or a limit. All later calls return the same error.
    pub fn decode(&mut self, buf: &mut BytesMut) -> Result<Option<Packet>, DecodeError> {
        let version = match &self.state {
            State::Open(version) => *version,
            State::AwaitConnect => return self.decode_connect(buf),
            State::Failed(error) => return Err(**error),
        };
        let context = Context {
            version,
            role: self.role,
            limits: self.limits(),
        };
        let Some(first) = buf.first().copied() else {
            return Ok(None);
        };
        let header = match Header::read(first, buf, context) {
            Ok(Some(header)) if buf.len() >= header.packet_len => header,
            Ok(_) => return Ok(None),
            Err(fault) => return Err(self.fail_open(version, fault, first)),
        };
        if header.packet == PacketType::Publish {
            return self.decode_publish(header, version, buf);
        }
        match decode_body(header, buf, context) {
            Ok(packet) => Ok(Some(packet)),
            Err(fault) => Err(self.fail_open(version, fault, first)),
        }
    }

    #[inline]
    fn decode_publish(
        &mut self,
        header: Header,
        version: ProtocolVersion,
        buf: &mut BytesMut,
    ) -> Result<Option<Packet>, DecodeError> {
        let context = Context {
            version,
            role: self.role,
            limits: self.limits(),
        };
        let frame = &mut buf[..header.packet_len];
        let first = frame[0];
        let fault = match Checked::new(header, frame, context) {
            Ok(checked) if checked.has_properties() => {
                let mut found = Scan::default();
                match checked.read_properties(&mut found, frame, context) {
                    Ok(()) => return take_publish(checked, found, buf),
                    Err(fault) => fault,
                }
            }
            Ok(checked) => return take_publish(checked, Scan::default(), buf),
            Err(fault) => fault,
        };
        if !fault.is_of_message || self.role == Role::Client {
            return Err(self.fail_open(version, fault, first));
        }
        match refuse(header, frame, context, fault) {
            Ok(refused) => {
                buf.advance(header.packet_len);
                Ok(Some(Packet::RefusedPublish(refused)))
            }
            Err(fault) => Err(self.fail_open(version, fault, first)),
        }
    }

    #[inline(never)]
    fn decode_connect(&mut self, buf: &mut BytesMut) -> Result<Option<Packet>, DecodeError> {
        let Some(first) = buf.first().copied() else {
            return Ok(None);
        };
        let header = match Header::read_connect(first, buf) {
            Ok(Some(header)) => header,
            Ok(None) => return Ok(None),
            Err(fault) => return Err(self.fail(fault, first, LastPacket::Close)),
        };
        let limits = self.limits();
        let bytes_max = limits.connect_bytes_max.min(limits.packet_bytes_max);
        if let Err(fault) = header.check_limit(bytes_max) {
            // The first bytes say whether the client would understand an answer.
            let answer = match connect::sniff_version(&buf[header.len..], fault.reason) {
                Some(answer) => answer,
                None if buf.len() < header.packet_len => return Ok(None),
                None => LastPacket::Close,
            };
            return Err(self.fail(fault, first, answer));
        }
        if buf.len() < header.packet_len {
            return Ok(None);
        }
        match connect::decode(header.take_body(buf), limits) {
            Ok(connect) => {
                self.state = State::Open(connect.version);
                Ok(Some(Packet::Connect(connect)))
            }
            Err(refused) => Err(self.fail(refused.fault, first, refused.answer)),
        }
    }

    #[cold]
    fn fail_open(&mut self, version: ProtocolVersion, fault: Fault, first: u8) -> DecodeError {
        let answer = match version {
            ProtocolVersion::V5 => LastPacket::Disconnect,
            ProtocolVersion::V31 | ProtocolVersion::V311 => LastPacket::Close,
        };
        self.fail(fault, first, answer)
    }

    #[cold]
    fn fail(&mut self, fault: Fault, first: u8, answer: LastPacket) -> DecodeError {
        let error = DecodeError {
            reason: fault.reason,
            text: fault.text,
            bound: fault.bound,
            packet: PacketType::from_number(first >> 4),
            answer,
        };
        self.state = State::Failed(Box::new(error));
        error
    }
}

fn unless_default(limits: DecodeLimits) -> Option<Box<DecodeLimits>> {
    (limits != DecodeLimits::DEFAULT).then(|| Box::new(limits))
}

/// Decodes a complete packet, and takes it from the buffer.
fn decode_body(header: Header, buf: &mut BytesMut, context: Context<'_>) -> Result<Packet, Fault> {
    let packet = header.packet;
    match packet {
        PacketType::PubAck => decode_ack(header, buf, context).map(Packet::PubAck),
        PacketType::PubRec => decode_ack(header, buf, context).map(Packet::PubRec),
        PacketType::PubRel => decode_ack(header, buf, context).map(Packet::PubRel),
        PacketType::PubComp => decode_ack(header, buf, context).map(Packet::PubComp),
        PacketType::PingReq => decode_empty(header, buf).map(|()| Packet::PingReq),
        PacketType::PingResp => decode_empty(header, buf).map(|()| Packet::PingResp),
        PacketType::Connect
        | PacketType::ConnAck
        | PacketType::Publish
        | PacketType::Subscribe
        | PacketType::SubAck
        | PacketType::Unsubscribe
        | PacketType::UnsubAck
        | PacketType::Disconnect
        | PacketType::Auth => decode_rare(packet, header.take_body(buf), context),
    }
}

/// Decodes an acknowledgement. Most have no texts, and then share no part of the buffer.
#[inline(always)]
fn decode_ack(header: Header, buf: &mut BytesMut, context: Context<'_>) -> Result<Ack, Fault> {
    let body = &buf[header.len..header.packet_len];
    if let Some(ack) = ack::decode_bare(header.packet, body, context.version)? {
        buf.advance(header.packet_len);
        return Ok(ack);
    }
    ack::decode(header.packet, header.take_body(buf), context)
}

fn decode_empty(header: Header, buf: &mut BytesMut) -> Result<(), Fault> {
    if header.packet_len > header.len {
        return Err(Fault::malformed("bytes follow the last field"));
    }
    buf.advance(header.packet_len);
    Ok(())
}

#[inline(never)]
fn decode_rare(packet: PacketType, body: Bytes, context: Context<'_>) -> Result<Packet, Fault> {
    Ok(match packet {
        PacketType::ConnAck => Packet::ConnAck(Box::new(connack::decode(body, context)?)),
        PacketType::Subscribe => Packet::Subscribe(subscribe::decode(body, context)?),
        PacketType::SubAck => Packet::SubAck(subscribe::decode_suback(body, context)?),
        PacketType::Unsubscribe => Packet::Unsubscribe(unsubscribe::decode(body, context)?),
        PacketType::UnsubAck => Packet::UnsubAck(unsubscribe::decode_unsuback(body, context)?),
        PacketType::Disconnect => Packet::Disconnect(disconnect::decode(body, context)?),
        PacketType::Auth => Packet::Auth(auth::decode(body, context)?),
        PacketType::Connect
        | PacketType::Publish
        | PacketType::PubAck
        | PacketType::PubRec
        | PacketType::PubRel
        | PacketType::PubComp
        | PacketType::PingReq
        | PacketType::PingResp => {
            return Err(Fault::protocol(
                "a packet that is not allowed at this point",
            ));
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_unusual_size_of_packets_needs_limits_of_its_own() {
        let mut decoder = Decoder::server(DecodeLimits::DEFAULT);
        for (bytes, is_own) in [
            (16 << 20, false),
            (1 << 20, false),
            (9, true),
            (16 << 20, true),
        ] {
            decoder.set_packet_bytes_max(bytes);
            assert_eq!(decoder.limits().packet_bytes_max, bytes);
            assert_eq!(decoder.limits.is_some(), is_own, "{bytes}");
        }
    }
}
