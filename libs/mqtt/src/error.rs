//! Why bytes are refused and how to answer them, and why a packet cannot be written.

use std::fmt;

use crate::packet_type::PacketType;
use crate::reason::{ConnectReturnCode, ReasonCode};
use crate::values::{ProtocolVersion, Qos};

/// Why the peer's bytes were refused. Send [`Self::answer`], then close the connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DecodeError {
    /// The reason code.
    pub reason: ReasonCode,
    /// The reason as text. It can be used as a Reason String.
    pub text: &'static str,
    /// The limit that was exceeded, if any.
    pub bound: Option<u64>,
    /// The type of the packet, if it is known.
    pub packet: Option<PacketType>,
    /// What may be sent before closing.
    pub answer: LastPacket,
}

/// What may be sent before the connection is closed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LastPacket {
    /// Nothing: the bytes are not MQTT, or the standard requires that the connection is just
    /// closed.
    Close,
    /// CONNACK of 3.1 and 3.1.1 with this return code.
    ConnAckV3(ConnectReturnCode),
    /// CONNACK of MQTT 5 with the reason of the error.
    ConnAckV5,
    /// DISCONNECT of MQTT 5 with the reason of the error. If the server has not sent CONNACK yet,
    /// it sends CONNACK instead (MQTT-3.14.0-1).
    Disconnect,
}

impl std::error::Error for DecodeError {}

impl fmt::Display for DecodeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(packet) = self.packet {
            write!(f, "{packet}: ")?;
        }
        f.write_str(self.text)?;
        if let Some(bound) = self.bound {
            write!(f, ", the bound is {bound}")?;
        }
        write!(f, " ({})", self.reason)
    }
}

/// What is wrong with the body of a packet. Becomes a [`DecodeError`] when the packet's type is
/// added.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Fault {
    pub(crate) reason: ReasonCode,
    pub(crate) text: &'static str,
    pub(crate) bound: Option<u64>,
    /// Only this message is wrong. The server may refuse it and continue with the connection.
    pub(crate) is_of_message: bool,
}

impl Fault {
    pub(crate) const fn new(reason: ReasonCode, text: &'static str) -> Self {
        Self {
            reason,
            text,
            bound: None,
            is_of_message: false,
        }
    }

    /// The same fault, which concerns only one message.
    pub(crate) const fn of_message(self) -> Self {
        Self {
            is_of_message: true,
            ..self
        }
    }

    #[cold]
    pub(crate) const fn malformed(text: &'static str) -> Self {
        Self::new(ReasonCode::MalformedPacket, text)
    }

    #[cold]
    pub(crate) const fn protocol(text: &'static str) -> Self {
        Self::new(ReasonCode::ProtocolError, text)
    }

    #[cold]
    pub(crate) fn bounded(reason: ReasonCode, text: &'static str, bound: usize) -> Self {
        Self {
            reason,
            text,
            bound: u64::try_from(bound).ok(),
            is_of_message: false,
        }
    }
}

/// Why a packet cannot be written. Nothing was written.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum EncodeError {
    /// The remaining length or a property length would be above 268,435,455.
    #[error("{len} bytes are too many for a packet")]
    PacketTooLong {
        /// The length in bytes.
        len: usize,
    },
    /// A binary field above 65,535 bytes.
    #[error("the {field} has {len} bytes, at most 65535 are allowed")]
    FieldTooLong {
        /// Which.
        field: &'static str,
        /// Its bytes.
        len: usize,
    },
    /// A PUBLISH of QoS 1 or 2 without packet identifier, or of QoS 0 with one or with DUP.
    #[error("a PUBLISH of QoS {} has the wrong packet identifier or DUP", .qos.as_u8())]
    PacketId {
        /// Its QoS.
        qos: Qos,
    },
    /// SUBSCRIBE, SUBACK, UNSUBSCRIBE or UNSUBACK about nothing.
    #[error("a {0} needs at least one entry")]
    Empty(PacketType),
    /// The standard does not allow the reason code in this packet.
    #[error("{packet} does not allow the reason {reason}")]
    Reason {
        /// The packet.
        packet: PacketType,
        /// The code.
        reason: ReasonCode,
    },
    /// The version does not have this feature.
    #[error("MQTT {version} has no {what}")]
    Version {
        /// The version.
        version: ProtocolVersion,
        /// The missing feature.
        what: &'static str,
    },
    /// Two fields contradict each other.
    #[error("{0}")]
    Contradiction(&'static str),
}
