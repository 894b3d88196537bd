//! CONNECT.

use std::fmt;
use std::num::{NonZeroU16, NonZeroU32};

use bytes::Bytes;

use crate::message::Message;
use crate::text::{ClientId, MqttString};
use crate::user_properties::UserProperties;
use crate::values::ProtocolVersion;

mod read;
mod write;

pub(crate) use read::{decode, sniff_version};
pub(crate) use write::encode;

/// Mosquitto's bridges set this bit in the protocol level of MQTT 3.1 and 3.1.1 (`try_private`). No standard has it.
const BRIDGE_BIT: u8 = 0x80;

/// CONNECT. Fields that a version does not have contain their default.
#[derive(Clone, PartialEq, Eq)]
pub struct Connect {
    /// The client's protocol version.
    pub version: ProtocolVersion,
    /// The client says that it is a bridge of another broker. Only in 3.x, which has no subscription options.
    pub is_bridge: bool,
    /// Clean Start; in 3.x Clean Session.
    pub clean_start: bool,
    /// Keep Alive in seconds; 0 turns it off.
    pub keep_alive_seconds: u16,
    /// The client identifier. `None`: it is empty, and the server assigns one. Never `None` in 3.1,
    /// and in 3.1.1 only with `clean_start`.
    pub client_id: Option<ClientId>,
    /// The message that is published if the connection ends without DISCONNECT.
    pub will: Option<Will>,
    /// The user name.
    pub username: Option<MqttString>,
    /// The password. Only MQTT 5 allows it without a user name.
    pub password: Option<Password>,
    /// Session Expiry Interval in seconds. Default: 0. Always 0 in 3.x, where only `clean_start`
    /// counts.
    pub session_expiry_seconds: u32,
    /// How many QoS 1 and 2 messages the client accepts at the same time. Default: 65,535.
    pub receive_maximum: NonZeroU16,
    /// The largest packet that the client accepts, in bytes; `None`: no limit.
    pub packet_bytes_max: Option<NonZeroU32>,
    /// The highest topic alias that the client accepts. Default: 0, which means none.
    pub topic_alias_maximum: u16,
    /// Whether CONNACK may contain Response Information. Default: no.
    pub request_response_information: bool,
    /// Whether all packets may contain reason strings and user properties. Default: yes. Otherwise
    /// only PUBLISH, CONNACK and DISCONNECT may.
    pub request_problem_information: bool,
    /// The method of an enhanced authentication.
    pub authentication_method: Option<MqttString>,
    /// The first data of the method. Only with a method.
    pub authentication_data: Option<Bytes>,
    /// The client's user properties.
    pub user_properties: UserProperties,
}

impl Connect {
    /// A clean start with a keep alive of 60 seconds. All other fields have their default.
    pub const fn new(version: ProtocolVersion, client_id: Option<ClientId>) -> Self {
        Self {
            version,
            is_bridge: false,
            clean_start: true,
            keep_alive_seconds: 60,
            client_id,
            will: None,
            username: None,
            password: None,
            session_expiry_seconds: 0,
            receive_maximum: NonZeroU16::MAX,
            packet_bytes_max: None,
            topic_alias_maximum: 0,
            request_response_information: false,
            request_problem_information: true,
            authentication_method: None,
            authentication_data: None,
            user_properties: UserProperties::EMPTY,
        }
    }
}

impl fmt::Debug for Connect {
    /// Prints everything except what may be secret.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Connect")
            .field("version", &self.version)
            .field("is_bridge", &self.is_bridge)
            .field("clean_start", &self.clean_start)
            .field("keep_alive_seconds", &self.keep_alive_seconds)
            .field("client_id", &self.client_id)
            .field("will", &self.will)
            .field("username", &self.username)
            .field("password", &self.password)
            .field("session_expiry_seconds", &self.session_expiry_seconds)
            .field("receive_maximum", &self.receive_maximum)
            .field("packet_bytes_max", &self.packet_bytes_max)
            .field("topic_alias_maximum", &self.topic_alias_maximum)
            .field("authentication_method", &self.authentication_method)
            .field("user_properties", &self.user_properties)
            .finish_non_exhaustive()
    }
}

/// A message that the server publishes if the client's connection ends without DISCONNECT.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Will {
    /// The message.
    pub message: Message,
    /// How many seconds to wait before it is published. Default: 0.
    pub delay_seconds: u32,
}

/// A password, which may contain any bytes. It is never printed.
#[derive(Clone, PartialEq, Eq)]
pub struct Password(Bytes);

impl Password {
    /// A password of these bytes. If there are more than 65,535, it cannot be sent.
    pub fn new(bytes: impl Into<Bytes>) -> Self {
        Self(bytes.into())
    }

    /// The bytes.
    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }
}

impl fmt::Debug for Password {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Password(..)")
    }
}
