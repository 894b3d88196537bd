//! Control packets.

use crate::ack::Ack;
use crate::auth::Auth;
use crate::connack::ConnAck;
use crate::connect::Connect;
use crate::disconnect::Disconnect;
use crate::packet_type::PacketType;
use crate::publish::{Publish, RefusedPublish};
use crate::subscribe::{SubAck, Subscribe};
use crate::unsubscribe::{UnsubAck, Unsubscribe};

/// A control packet, independent of the version. Fields that a version does not have are empty or
/// contain their default.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Packet {
    /// From the client. The first packet, which is sent only once.
    Connect(Box<Connect>),
    /// From the server. The answer to CONNECT.
    ConnAck(Box<ConnAck>),
    /// From both sides.
    Publish(Publish),
    /// A client's PUBLISH that the server does not accept, although the connection may continue. It
    /// is only decoded, never encoded.
    RefusedPublish(RefusedPublish),
    /// Acknowledges a QoS 1 message.
    PubAck(Ack),
    /// A QoS 2 message was received.
    PubRec(Ack),
    /// A QoS 2 message is released.
    PubRel(Ack),
    /// A QoS 2 message is complete.
    PubComp(Ack),
    /// From the client.
    Subscribe(Subscribe),
    /// From the server. The answer to SUBSCRIBE.
    SubAck(SubAck),
    /// From the client.
    Unsubscribe(Unsubscribe),
    /// From the server. The answer to UNSUBSCRIBE.
    UnsubAck(UnsubAck),
    /// From the client.
    PingReq,
    /// From the server. The answer to PINGREQ.
    PingResp,
    /// From both sides in MQTT 5, otherwise from the client.
    Disconnect(Disconnect),
    /// From both sides. Only MQTT 5.
    Auth(Auth),
}

impl Packet {
    /// Its type.
    pub const fn packet_type(&self) -> PacketType {
        match self {
            Self::Connect(_) => PacketType::Connect,
            Self::ConnAck(_) => PacketType::ConnAck,
            Self::Publish(_) | Self::RefusedPublish(_) => PacketType::Publish,
            Self::PubAck(_) => PacketType::PubAck,
            Self::PubRec(_) => PacketType::PubRec,
            Self::PubRel(_) => PacketType::PubRel,
            Self::PubComp(_) => PacketType::PubComp,
            Self::Subscribe(_) => PacketType::Subscribe,
            Self::SubAck(_) => PacketType::SubAck,
            Self::Unsubscribe(_) => PacketType::Unsubscribe,
            Self::UnsubAck(_) => PacketType::UnsubAck,
            Self::PingReq => PacketType::PingReq,
            Self::PingResp => PacketType::PingResp,
            Self::Disconnect(_) => PacketType::Disconnect,
            Self::Auth(_) => PacketType::Auth,
        }
    }
}
